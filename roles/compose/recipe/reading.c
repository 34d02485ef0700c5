/* SPDX-License-Identifier: Apache-2.0 */
#include <ctype.h>

#include "net/base/text_file.h"
#include "net/pattern.h"
#include "roles/compose/recipe/recipe_int.h"

#define VERSION_PARTS 3
#define PART_MAX      9999

static int read_file(const struct recipe *r, const char *path, struct str *out)
{
	const struct compose_disk *disk = &r->request->disk;
	return disk->read(disk->arg, r->arena,
			  arena_printf(r->arena, "%s/%s", r->request->top, path), out,
			  &(struct err){ 0 });
}

bool recipe_has(const struct recipe *r, const char *path)
{
	const int rc = read_file(r, path, &(struct str){ 0 });
	return rc == 0 || rc == E_TOOBIG;
}

const char *recipe_first_of(const struct recipe *r, const char *paths)
{
	for (struct str rest = str_of(paths); rest.p;) {
		const char *path = arena_str(r->arena, str_cut(&rest, ' '));
		if (recipe_has(r, path))
			return path;
	}
	return NULL;
}

/* `pip freeze` in PowerShell writes UTF-16, so all but ASCII is left out. */
const char *recipe_read(const struct recipe *r, const char *path)
{
	AUTO_BUF struct buf lines = BUF_INIT;
	struct str text;
	if (read_file(r, path, &text) != 0)
		return "";
	for (size_t i = 0; i < text.len; i++)
		if (text.p[i] != '\0' && text.p[i] != '\r' &&
		    (isascii(text.p[i]) || cstr_eq(path, "Procfile")))
			buf_putc(&lines, text.p[i]);
	return arena_printf(r->arena, "\n" STR_FMT "\n",
			    STR_ARG(text_file_without_bom(str_of(buf_cstr(&lines)))));
}

int recipe_read_json(const struct recipe *r, const char *path, yyjson_val **out, struct err *e)
{
	struct err why = { 0 };
	struct str text;
	*out = NULL;
	if (read_file(r, path, &text) == 0 &&
	    json_parse_in(r->arena, text_file_without_bom(text), out, &why) != 0)
		return err_set(e, E_INVALID, "%s is not JSON: %s; correct that file", path,
			       why.text);
	return 0;
}

const char *recipe_find(const struct recipe *r, const char *text, const char *regex)
{
	struct pattern valid;
	const int rc = pattern_compile(regex, &valid, &(struct err){ 0 });
	assert(rc == 0); /* a longer one than LIMIT_PATTERN_STEPS would never match */
	pattern_fini(&valid);
	for (struct str lines = str_of(text); lines.len > 0;) {
		AUTO_BUF struct buf marked = BUF_INIT;
		if (pattern_replace(regex, STR("\n$1\n"), str_cut(&lines, '\n'), &marked,
				    &(struct err){ 0 }) <= 0)
			continue;
		struct str rest = buf_view(&marked);
		(void)str_cut(&rest, '\n');
		return arena_str(r->arena, str_cut(&rest, '\n'));
	}
	return NULL;
}

/* ---- versions ---- */

struct recipe_version {
	unsigned parts[VERSION_PARTS], count;
};

/* Takes "8.1.2", "3.x" or "20.*" from the beginning of *text. */
static struct recipe_version take_version(const char **text)
{
	struct recipe_version v = { 0 };
	while (v.count < VERSION_PARTS && isdigit((unsigned char)**text)) {
		char *end;
		const unsigned long part = strtoul(*text, &end, 10);
		v.parts[v.count++] = (unsigned)MIN(part, (unsigned long)PART_MAX);
		*text = end + (*end == '.');
	}
	*text += strcspn(*text, " ,|");
	return v;
}

/* By the parts that both have. */
static int compare(const struct recipe_version *a, const struct recipe_version *b)
{
	for (unsigned i = 0; i < MIN(a->count, b->count); i++)
		if (a->parts[i] != b->parts[i])
			return a->parts[i] < b->parts[i] ? -1 : 1;
	return 0;
}

/* An image has the newest patch of its version. */
static bool fulfils(const struct recipe_version *image, struct str sign,
		    const struct recipe_version *named)
{
	const int order = compare(image, named);
	if (str_eq_c(sign, "^") || (str_starts(sign, STR("~")) && named->count == 2))
		return order >= 0 && image->parts[0] == named->parts[0];
	if (str_starts(sign, STR(">")))
		return order >= 0;
	if (str_starts(sign, STR("<")))
		return order < 0 || (order == 0 && str_eq_c(sign, "<="));
	return str_eq_c(sign, "!=") || named->count == 0 || order == 0;
}

static bool allows(const char *constraint, const struct recipe_version *image)
{
	bool holds = true;
	for (const char *at = constraint; *(at += strspn(at, " ,"));) {
		if (*at == '|') {
			if (holds)
				return true;
			at += strspn(at, "|");
			holds = true;
			continue;
		}
		const struct str sign = str_n(at, strspn(at, "<>=^~!"));
		at += sign.len + strspn(at + sign.len, " v");
		const struct recipe_version named = take_version(&at);
		const bool is_range = cstr_starts(at, " - ");
		holds &= fulfils(image, is_range ? STR(">=") : sign, &named);
		if (is_range) {
			at += strlen(" - ");
			const struct recipe_version last = take_version(&at);
			holds &= fulfils(image, STR("<="), &last);
		}
	}
	return holds;
}

const char *recipe_choose_version(const struct recipe *r, const char *known,
				  const struct dom *constraints)
{
	const char *usual = arena_str(r->arena, str_n(known, strcspn(known, " ")));
	for (struct str rest = str_of(known); rest.p;) {
		const char *name = arena_str(r->arena, str_cut(&rest, ' ')), *at = name;
		const struct recipe_version image = take_version(&at);
		bool fits = true;
		dom_each(constraints, constraint)
			fits &= allows(constraint->text, &image);
		if (fits)
			return name;
	}
	const char *named = recipe_find(r, dom_text(dom_first(constraints), "", NULL),
					strchr(usual, '.') ? "(\\d+\\.\\d+)" : "(\\d+)");
	return named ? named : usual;
}

/* ---- commands ---- */

const char *recipe_command(const struct recipe *r, const char *command)
{
	const bool is_simple =
		!strpbrk(command, ";&|") && !memchr(command, '=', strcspn(command, " "));
	return is_simple ? arena_printf(r->arena, "exec %s", command) : command;
}

bool recipe_has_release(const struct recipe *r)
{
	return recipe_find(r, recipe_read(r, "Procfile"), "^(release) ?:");
}

int recipe_refuse_start(const char *kind, const char *example, struct err *e)
{
	return err_set(e, E_INVALID,
		       "the repository does not say how its %s application starts in production; "
		       "add a file Procfile with a line such as `web: %s`",
		       kind, example);
}
