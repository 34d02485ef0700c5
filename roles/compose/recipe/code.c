/* SPDX-License-Identifier: Apache-2.0 */
#include <ctype.h>

#include "roles/compose/recipe/recipe_int.h"

#define FILES_MAX    2000
#define CODE_MAX     300
#define DEPTH_MAX    9
#define FILE_BYTES   (100 * KIB) /* a larger file is generated */
#define SEARCH_BYTES (2 * MIB)
#define HITS_MAX     20
#define NAMES_MAX    64

#define INSTALLED "/node_modules/|/vendor/|/site-packages/|/__pycache__/|/.git/|/.next/"
#define PROGRAMS  ".js .mjs .cjs .ts .py .php .go .rb .java .kt /bin/www"
#define PAGES     ".js .mjs .ts .jsx .tsx .vue .svelte .astro /index.html"
#define SETTINGS  ".prisma .properties .yml .yaml .toml .ini /config.json /appsettings.json"
/* Paths of code that no server runs in production. */
#define UNSERVED                                                                                   \
	"/test|/__tests__/|.test.|.spec.|.d.ts|.min.js|/dist/|/build/|/migrations/|/static/|"      \
	"/assets/|/docs/|/scripts/|/seed|compose|lock.|/."

/* Where the first of the '|'-separated words that the text has begins, or NULL. */
static const char *find_any(struct str text, const char *words)
{
	const char *first = NULL;
	for (struct str rest = str_of(words); rest.p && text.len > 0;) {
		const struct str word = str_cut(&rest, '|');
		const char *at = memmem(text.p, text.len, word.p, word.len);
		first = at && (!first || at < first) ? at : first;
	}
	return first;
}

static bool ends_with_any(const char *path, const char *endings)
{
	for (struct str rest = str_of(endings); rest.p;)
		if (str_ends(str_of(path), str_cut(&rest, ' ')))
			return true;
	return false;
}

static unsigned depth_of(struct str path)
{
	unsigned depth = 0;
	for (size_t i = 0; i < path.len; i++)
		depth += path.p[i] == '/';
	return depth;
}

struct dom *recipe_index(struct arena *a, const char *top, struct str paths)
{
	struct dom *index = dom_new(a, DOM_MAP);
	struct dom *files = dom_open(index, "files", DOM_LIST),
		   *code = dom_open(index, "code", DOM_LIST),
		   *pages = dom_open(index, "pages", DOM_LIST);
	for (unsigned depth = 0; depth < DEPTH_MAX; depth++)
		for (struct str rest = paths; rest.len > 0 && files->count < FILES_MAX;) {
			const struct str name = str_cut(&rest, '\0');
			if (depth_of(name) != depth || !str_is_text(name))
				continue;
			AUTO_FREE char *path = xasprintf("%s/" STR_FMT, top, STR_ARG(name));
			const char *own = path + strlen(top);
			if (find_any(str_of(own), INSTALLED) || strpbrk(own, "\r\n`"))
				continue;
			const char *kept = dom_put_text(files, NULL, arena_strdup(a, path))->text;
			if (code->count < CODE_MAX && ((ends_with_any(own, PROGRAMS " " SETTINGS) &&
							!find_any(str_of(own), UNSERVED)) ||
						       ends_with_any(own, "/.env /.env.example")))
				dom_put_text(code, NULL, kept);
			if (ends_with_any(own, PAGES) && !find_any(str_of(own), UNSERVED))
				dom_put_text(pages, NULL, kept);
		}
	return index;
}

const char *recipe_own_path(const struct recipe_request *request, const struct dom *file)
{
	const size_t len = cstr_eq(request->top, "/") ? 0 : strlen(request->top);
	return strncmp(file->text, request->top, len) == 0 && file->text[len] == '/'
		       ? file->text + len + 1
		       : NULL;
}

const char *recipe_file_ending(const struct recipe_request *request, const char *ending)
{
	dom_each(dom_find(request->index, "files"), file)
		if (recipe_own_path(request, file) && str_ends(str_of(file->text), str_of(ending)))
			return recipe_own_path(request, file);
	return NULL;
}

bool recipe_has_code_in(const struct recipe_request *request, const char *directory)
{
	dom_each(dom_find(request->index, "files"), file) {
		const char *path = recipe_own_path(request, file);
		if (path && cstr_starts(path, directory) && path[strlen(directory)] == '/' &&
		    ends_with_any(path, PROGRAMS " .tsx .jsx .vue .prisma .css"))
			return true;
	}
	return false;
}

static void search_file(const struct recipe *r, const char *path, struct str text,
			const char *words, const char *regex, struct dom *hits)
{
	while (hits->count < HITS_MAX && find_any(text, words)) {
		const size_t offset = (size_t)(find_any(text, words) - text.p);
		text = str_from(text, (size_t)(str_rfind(str_head(text, offset), '\n') + 1));
		struct str line = str_cut(&text, '\n');
		line.len -= str_ends(line, STR("\r"));
		if (strchr("#*", str_trim(line).p[0]) || str_starts(str_trim(line), STR("//")) ||
		    line.len > KIB)
			continue;
		const char *whole = arena_str(r->arena, line),
			   *group = recipe_find(r, whole, regex);
		if (!group)
			continue;
		struct dom *hit = dom_open(hits, NULL, DOM_MAP);
		dom_put_text(hit, "file", path);
		dom_put_text(hit, "line", whole);
		dom_put_text(hit, "text", group);
	}
}

static struct dom *search(struct arena *a, const struct recipe_request *request, const char *list,
			  const char *words, const char *regex)
{
	const struct recipe r = { .request = request, .arena = a };
	struct dom *hits = dom_new(a, DOM_LIST);
	size_t bytes = 0;
	dom_each(dom_find(request->index, list), file) {
		const char *path = recipe_own_path(request, file);
		struct str text;
		if (!path || bytes > SEARCH_BYTES ||
		    request->disk.read(request->disk.arg, a, file->text, &text,
				       &(struct err){ 0 }) != 0)
			continue;
		bytes += text.len;
		if (text.len <= FILE_BYTES)
			search_file(&r, path, text, words, regex, hits);
	}
	return hits;
}

struct dom *recipe_search(struct arena *a, const struct recipe_request *request, const char *words,
			  const char *regex)
{
	return search(a, request, "code", words, regex);
}

struct dom *recipe_search_pages(struct arena *a, const struct recipe_request *request,
				const char *words, const char *regex)
{
	return search(a, request, "pages", words, regex);
}

const struct dom *recipe_first_hit(const struct recipe *r, const char *words, const char *regex)
{
	return recipe_search(r->arena, r->request, words, regex)->first;
}

static void note_names(struct str text, const char *before, const char *prefixes, struct dom *names)
{
	while (names->count < NAMES_MAX && find_any(text, before)) {
		text = str_from(text, (size_t)(find_any(text, before) - text.p) + strlen(before));
		size_t len = 0;
		while (len < text.len &&
		       (isalnum((unsigned char)text.p[len]) || text.p[len] == '_'))
			len++;
		for (struct str rest = str_of(prefixes); rest.p;)
			if (str_starts(text, str_cut(&rest, ' ')))
				dom_put_bool(names, arena_str(names->arena, str_head(text, len)),
					     true);
	}
}

struct dom *recipe_find_names(const struct recipe *r, const char *prefixes)
{
	const struct compose_disk *disk = &r->request->disk;
	struct dom *names = dom_new(r->arena, DOM_MAP);
	size_t bytes = 0;
	dom_each(r->request->variables, variable)
		note_names(str_of(arena_printf(r->arena, " %s", variable->key)), " ", prefixes,
			   names);
	dom_each(dom_find(r->request->index, "files"), file) {
		const char *path = recipe_own_path(r->request, file);
		struct str text;
		if (path && (cstr_starts(path, ".env") || cstr_starts(path, "env.")))
			note_names(str_of(recipe_read(r, path)), "\n", prefixes, names);
		if (!path || bytes > 2 * SEARCH_BYTES || !ends_with_any(file->text, PAGES) ||
		    disk->read(disk->arg, r->arena, file->text, &text, &(struct err){ 0 }) != 0)
			continue;
		bytes += text.len;
		note_names(text, "env.", prefixes, names);
		note_names(text, "env?.", prefixes, names);
	}
	return names;
}

const char *recipe_find_function(const struct recipe *r)
{
	dom_each(dom_find(r->request->index, "code"), file) {
		const char *path = recipe_own_path(r->request, file);
		if (!path || !(cstr_starts(path, "api/") || cstr_starts(path, "functions/") ||
			       cstr_starts(path, "netlify/")))
			continue;
		if (find_any(str_of(recipe_read(r, path)),
			     "process.env|function handler|exports.handler|const "
			     "handler|onRequest|(req,|Flask(|FastAPI("))
			return path;
	}
	return NULL;
}
