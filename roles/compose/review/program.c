/* SPDX-License-Identifier: Apache-2.0 */
#include "net/json.h"
#include "roles/compose/review/review_int.h"

#define SCRIPT_DEPTH 3
#define SCRIPTS_MAX  10
#define WORD_GAPS    " \t\r\n\"',[];&|"
/* Files that an image may copy and still lack the program. */
#define NO_CODE      "txt json lock toml yaml yml conf cfg ini sh mod sum Gemfile Pipfile npmrc"
#define CAPITALS     "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"
#define SPRING_NAMES "SPRING_DATASOURCE_URL SPRING_DATASOURCE_USERNAME SPRING_DATASOURCE_PASSWORD"
#define UPLOADS      "uploads upload media mediafiles attachments"

static const char *verb_of(const struct dom *instruction)
{
	return instruction->first->text;
}

static const char *name_of(const char *path)
{
	return strrchr(path, '/') ? strrchr(path, '/') + 1 : path;
}

/* ---- the image ---- */

static const struct dom *builder_of(struct compose *c, const struct dom *service)
{
	const struct dom *const all[] = { dom_find(c->model, "services"), c->inactive };
	if (dom_find(service, "build"))
		return service;
	for (size_t i = 0; i < ARRAY_LEN(all); i++)
		dom_each(all[i], other)
			if (dom_find(other, "build") &&
			    cstr_eq(compose_image_name(c, other), compose_image_name(c, service)))
				return other;
	return NULL;
}

const char *review_dockerfile_path(const struct review *r, const struct dom *service)
{
	return compose_path(r->compose, dom_text(service, "build.context", "/"),
			    dom_text(service, "build.dockerfile", "."));
}

struct review_image review_image_of(const struct review *r, const struct dom *service)
{
	struct compose *c = r->compose;
	struct review_image image = { .builder = builder_of(c, service), .workdir = "/" };
	const char *target = dom_text(image.builder, "build.target", NULL);
	if (!image.builder)
		return image;
	image.context =
		compose_path(c, c->directory, dom_text(image.builder, "build.context", "."));
	image.dockerfile =
		str_of(dom_text(image.builder, "build.dockerfile_inline",
				review_read(r, review_dockerfile_path(r, image.builder))));
	image.program = exposed_read_program(image.dockerfile, target);
	image.instructions = exposed_read_instructions(&c->arena, image.dockerfile, target);
	dom_each(image.instructions, instruction)
		if (cstr_eq(verb_of(instruction), "WORKDIR"))
			image.workdir = compose_path(c, image.workdir, instruction->last->text);
	return image;
}

bool review_is_source(const struct review *r, const struct dom *service, const struct dom *mount)
{
	const struct dom *builder = builder_of(r->compose, service);
	return builder && cstr_eq(dom_text(mount, "type", ""), "bind") &&
	       cstr_eq(compose_path(r->compose, "/", dom_text(mount, "source", "")),
		       compose_path(r->compose, r->compose->directory,
				    dom_text(builder, "build.context", ".")));
}

static bool is_copy(const struct dom *instruction)
{
	return cstr_eq(verb_of(instruction), "COPY") || cstr_eq(verb_of(instruction), "ADD");
}

/* What comes from another image is a tool, and what comes from a stage may be the program. */
static bool copies_code(const struct dom *instruction)
{
	for (const struct dom *word = instruction->first->next;
	     is_copy(instruction) && word && word->next; word = word->next) {
		const char *name = name_of(word->text), *ending = strrchr(name, '.');
		if (cstr_starts(word->text, "--from=") &&
		    (strpbrk(word->text, ":/") || review_text_mentions(word->text, "composer")))
			return false;
		if (!strchr("-<", word->text[0]) &&
		    !review_text_mentions(ending ? ending : name, NO_CODE))
			return true;
	}
	return false;
}

bool review_has_command(const struct dom *service)
{
	return dom_is(dom_find(service, "command"), DOM_LIST);
}

static const char *command_line(const struct review *r, const struct dom *service,
				const struct review_image *image)
{
	AUTO_BUF struct buf line = BUF_INIT;
	const struct dom *entrypoint = dom_find(service, "entrypoint"),
			 *command = dom_find(service, "command");
	if (!dom_is(entrypoint, DOM_LIST))
		buf_str(&line, image->program.entrypoint);
	dom_each(entrypoint, word)
		buf_printf(&line, " %s", word->text);
	buf_putc(&line, ' ');
	if (!dom_is(entrypoint, DOM_LIST) && !dom_is(command, DOM_LIST))
		buf_str(&line, image->program.command);
	dom_each(command, word)
		buf_printf(&line, " %s", word->text);
	return arena_strdup(r->arena, buf_cstr(&line));
}

bool review_has_program(const struct review *r, const struct dom *service, const char *target)
{
	const struct review_image image = review_image_of(r, service);
	const char *workdir = "/";
	bool has_code = false, has_build_result = false;
	dom_each(image.instructions, instruction) {
		const char *path = compose_path(r->compose, workdir, instruction->last->text);
		if (cstr_eq(verb_of(instruction), "WORKDIR"))
			workdir = path;
		if (!copies_code(instruction))
			continue;
		if (review_is_within(path, target) || strchr(path, '$'))
			return true;
		has_code = true;
		has_build_result |= cstr_starts(instruction->first->next->text, "--from=");
	}
	/* The code is elsewhere in the image. A base image's web server may still expect it at `target`. */
	return has_code &&
	       (has_build_result || image.program.command.len > 0 ||
		image.program.entrypoint.len > 0) &&
	       !review_is_within(dom_text(service, "working_dir", image.workdir), target) &&
	       !strstr(command_line(r, service, &image), arena_printf(r->arena, "%s/", target));
}

/* ---- scripts ---- */

static const char *read_in(const struct review *r, const char *context, const char *path)
{
	return review_read(r, arena_printf(r->arena, "%s/%s", context, path));
}

/* The committed shell script that has this path in the image, or NULL. */
static const char *find_script(const struct review *r, const struct review_image *image,
			       const char *path)
{
	const char *text = NULL;
	dom_each(image->instructions, instruction)
		if (!text && is_copy(instruction) && instruction->count > 2) {
			const struct dom *source = instruction->first;
			while (source->next != instruction->last)
				source = source->next;
			if (cstr_eq(name_of(source->text), name_of(path)) ||
			    cstr_eq(name_of(instruction->last->text), name_of(path)))
				text = read_in(r, image->context, source->text);
		}
	for (const char *tail = path; !text && tail; tail = strchr(tail + 1, '/'))
		text = read_in(r, image->context, tail);
	const struct str first = str_n(text, text ? strcspn(text, "\r\n") : 0);
	return str_ends(str_of(path), STR(".sh")) ||
			       (str_starts(first, STR("#!")) && str_ends(first, STR("sh")))
		       ? text
		       : NULL;
}

struct review_scripts {
	const struct review *review;
	const struct review_image *image;
	yyjson_val *of_package; /* `scripts` of package.json, or NULL */
	struct dom *seen;
	struct buf text;
};

static void add_called(struct review_scripts *s, const char *text, int depth)
{
	bool names_script = false;
	buf_printf(&s->text, "%s\n", text);
	while (depth < SCRIPT_DEPTH && s->seen->count < SCRIPTS_MAX &&
	       *(text += strspn(text, WORD_GAPS))) {
		const char *word = arena_str(s->seen->arena, str_n(text, strcspn(text, WORD_GAPS)));
		const bool is_path = depth == 0 || str_ends(str_of(word), STR(".sh"));
		const char *called = names_script
					     ? yyjson_get_str(yyjson_obj_get(s->of_package, word))
				     : is_path ? find_script(s->review, s->image, word)
					       : NULL;
		text += strlen(word);
		names_script = dom_lists(s->seen, word) ? false
			       : names_script           ? cstr_eq(word, "run")
					      : review_text_mentions(word, "npm yarn pnpm bun");
		if (called && !dom_lists(s->seen, word)) {
			dom_put_text(s->seen, NULL, word);
			add_called(s, called, depth + 1);
		}
	}
}

const char *review_program_text(const struct review *r, const struct dom *service)
{
	const struct review_image image = review_image_of(r, service);
	const char *line = command_line(r, service, &image);
	yyjson_val *package = NULL;
	if (!image.builder)
		return line;
	const char *manifest = read_in(r, image.context, "package.json");
	if (manifest) /* a build reports its faults */
		(void)json_parse_in(&r->compose->arena, str_of(manifest), &package, NULL);
	struct review_scripts s = { r, &image, json_at(package, "scripts"),
				    dom_new(&r->compose->arena, DOM_LIST), BUF_INIT };
	add_called(&s, line, 0);
	line = arena_strdup(&r->compose->arena, buf_cstr(&s.text));
	buf_fini(&s.text);
	return line;
}

struct dom *review_upload_directories(const struct review *r, const char *context)
{
	struct dom *found = dom_new(r->arena, DOM_LIST);
	for (struct str rest = str_of(read_in(r, context, ".gitignore"));
	     rest.len > 0 && found->count < SCRIPTS_MAX;) {
		struct str line = str_cut(&rest, '\n');
		while (line.len > 0 && strchr("\r */", line.p[line.len - 1]))
			line.len--;
		const char *path = arena_str(r->arena, str_from(line, str_starts(line, STR("/"))));
		if (!strpbrk(path, "#!*?[. :'\"\\$") && !strpbrk(name_of(path), "-_") &&
		    review_text_mentions(name_of(path), UPLOADS) && !dom_lists(found, path))
			dom_put_text(found, NULL, path);
	}
	return found;
}

/* ---- variables that the code reads ---- */

/*
 * process.env.A, getenv("A"), environ.get("A"), config("A"), Spring's ${A}, Pydantic's `A: str`;
 * and Django's helpers, which read DATABASE_URL.
 */
const char review_reading_regex[] =
	"(([eE]nv(iron|::var)?|ENV)(\\.[a-z]+)?[.([]|[cC]onfig(Service)?(\\.get[A-Za-z]*(<[a-z]+>)?"
	")?"
	"\\(|\\$\\{)[\"']?[A-Z][A-Z0-9_]+|^ +[A-Z][A-Z0-9_]+: (str|int|[A-Za-z]+Dsn)|"
	"dj_database_url\\.config|django_heroku\\.settings|env\\.db";

struct str review_name_in(struct str match)
{
	const ssize_t colon = str_starts(match, STR(" ")) ? str_find(match, ':') : -1;
	size_t end = colon < 0 ? match.len : (size_t)colon, start = end;
	while (start > 0 && match.p[start - 1] && strchr(CAPITALS, match.p[start - 1]))
		start--;
	return start < end ? str_n(match.p + start, end - start) : STR("DATABASE_URL");
}

/* clang-format off */
static const struct { const char *file, *text, *names; } frameworks[] = {
	{ "artisan",          "",                "APP_KEY APP_URL" },
	{ "config/database.yml", "",             "DATABASE_URL SECRET_KEY_BASE" },
	{ "package.json",     "\"next-auth\"",   "AUTH_SECRET NEXTAUTH_SECRET NEXTAUTH_URL" },
	{ "package.json",     "\"better-auth\"", "BETTER_AUTH_SECRET BETTER_AUTH_URL" },
	{ "pom.xml",          "spring-boot",     SPRING_NAMES },
	{ "build.gradle",     "spring-boot",     SPRING_NAMES },
	{ "build.gradle.kts", "spring-boot",     SPRING_NAMES },
};
/* clang-format on */

struct dom *review_names_of(const struct review *r, const struct dom *service)
{
	struct compose *c = r->compose;
	const struct review_image image = review_image_of(r, service);
	struct dom *names = dom_new(&c->arena, DOM_MAP);
	if (!image.builder)
		return names;
	dom_each(r->read_names, file)
		dom_each(review_is_within(compose_path(c, c->cwd, file->key), image.context) ? file
											     : NULL,
			 name)
			dom_put_bool(names, name->key, true);
	for (size_t i = 0; i < ARRAY_LEN(frameworks); i++) {
		const char *text = review_read_in(r, image.context, frameworks[i].file);
		for (struct str rest = str_of(frameworks[i].names);
		     rest.p && text[0] && strstr(text, frameworks[i].text);)
			dom_put_bool(names, arena_str(&c->arena, str_cut(&rest, ' ')), true);
	}
	/* The settings that a recipe adds to Django's. */
	for (const char *at = dom_text(image.builder, "build.dockerfile_inline", "");
	     (at = strstr(at, "getenv(\""));) {
		at += strlen("getenv(\"");
		dom_put_bool(names, arena_str(&c->arena, str_n(at, strspn(at, CAPITALS))), true);
	}
	return names;
}
