/* SPDX-License-Identifier: Apache-2.0 */
#include <ctype.h>

#include "net/dom_json.h"
#include "net/json.h"
#include "roles/compose/review/review_int.h"

#define SCRIPT_DEPTH 3
#define SCRIPTS_MAX  10
#define PATH_BYTES   200
#define WORD_GAPS    " \t\r\n\"',[];&|"
/* Files that an image may copy and still lack the program. */
#define NO_CODE      "txt json lock toml yaml yml conf cfg ini sh mod sum Gemfile Pipfile npmrc"
#define UNSERVED                                                                                   \
	"scripts script seed seeds tools e2e cypress docs dev development proxy vite webpack "     \
	"vitest playwright"
#define DOCKER_PLACES   "docker dockerfile dockerfiles deploy deployment infra build ci ops"
#define SPRING_PROFILES "prod production docker"
#define SPRING_NAMES    "SPRING_DATASOURCE_URL SPRING_DATASOURCE_USERNAME SPRING_DATASOURCE_PASSWORD"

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

/* Replaces the first variable in the word, if the Dockerfile has given it a value. */
static void expand(struct dom *word, const struct dom *variables)
{
	const char *sign = strchr(word->text, '$'), *name = sign ? sign + 1 + (sign[1] == '{') : "";
	const size_t len = strspn(name, REVIEW_CAPITALS "abcdefghijklmnopqrstuvwxyz");
	const struct dom *value = dom_find(variables, arena_str(word->arena, str_n(name, len)));
	if (sign && value && strlen(value->text) < PATH_BYTES &&
	    (sign[1] != '{' || name[len] == '}'))
		word->text = arena_printf(word->arena, "%.*s%s%s", (int)(sign - word->text),
					  word->text, value->text, name + len + (sign[1] == '{'));
}

/* Returns the values of ENV and ARG, and puts them into the later instructions. */
static struct dom *expand_instructions(const struct dom *instructions)
{
	struct dom *variables = dom_new(instructions->arena, DOM_MAP);
	dom_each(instructions, instruction) {
		const bool defines = review_text_mentions(verb_of(instruction), "ENV ARG");
		dom_each(instruction, word)
			expand(word, variables);
		for (const struct dom *word = instruction->first->next; defines && word;
		     word = word->next) {
			struct str value = str_of(word->text);
			const char *name = arena_str(word->arena, str_cut(&value, '='));
			const bool is_apart =
				value.len == 0 && word->next && !strchr(word->next->text, '=');
			word = is_apart ? word->next : word;
			dom_put_text(variables, name, is_apart ? word->text : value.p);
		}
	}
	return variables;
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

static bool has_manifest(const struct review *r, const char *directory)
{
	for (struct str rest = STR(REVIEW_MANIFESTS " composer.json index.php"); rest.p;)
		if (r->disk.read(r->disk.arg, r->arena,
				 compose_path(r->compose, directory,
					      arena_str(&r->compose->arena, str_cut(&rest, ' '))),
				 &(struct str){ 0 }, &(struct err){ 0 }) == 0)
			return true;
	return false;
}

/* The application that a service mounts into an image without code; or NULL. */
static const char *mounted_code_of(const struct review *r, const struct dom *service,
				   const struct review_image *image)
{
	dom_each(image->instructions, instruction)
		if (copies_code(instruction))
			return NULL;
	dom_each(str_starts(image->program.base, STR("php:")) ? dom_find(service, "volumes") : NULL,
		 mount) {
		const char *source = compose_path(r->compose, "/", dom_text(mount, "source", ""));
		if (cstr_eq(dom_text(mount, "type", ""), "bind") &&
		    review_is_within(source, r->compose->cwd) && has_manifest(r, source))
			return cstr_eq(source, image->context) ? NULL : source;
	}
	return NULL;
}

/*
 * The only directory that a Dockerfile copies, or the part of a workspace in which its program runs,
 * if that has the packages; else its context.
 */
static const char *code_of(const struct review *r, const struct review_image *image)
{
	const char *name = recipe_only_copied(&r->compose->arena, image->dockerfile);
	if (name && has_manifest(r, compose_path(r->compose, image->context, name)))
		return compose_path(r->compose, image->context, name);
	for (const char *at = image->workdir + 1; !name && (at = strchr(at, '/'));) {
		const char *member = compose_path(r->compose, image->context, ++at);
		if (review_read(r, compose_path(r->compose, member, "package.json")))
			return member;
	}
	return image->context;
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
	image.variables = expand_instructions(image.instructions);
	if (str_starts(image.program.base, STR("php:")))
		image.workdir = "/var/www/html";
	dom_each(image.instructions, instruction)
		if (cstr_eq(verb_of(instruction), "WORKDIR"))
			image.workdir = compose_path(c, image.workdir, instruction->last->text);
	image.code = code_of(r, &image);
	const char *mounted =
		cstr_eq(image.code, image.context) ? mounted_code_of(r, service, &image) : NULL;
	image.is_mounted = mounted;
	image.code = mounted ? mounted : image.code;
	return image;
}

const char *review_base_of(const struct review *r, const struct dom *service)
{
	const struct review_image image = review_image_of(r, service);
	return image.builder ? arena_str(&r->compose->arena, image.program.base)
			     : dom_text(service, "image", "");
}

bool review_is_source(const struct review *r, const struct dom *service, const struct dom *mount)
{
	const struct review_image image = review_image_of(r, service);
	const char *source = compose_path(r->compose, "/", dom_text(mount, "source", ""));
	return cstr_eq(dom_text(mount, "type", ""), "bind") &&
	       (cstr_eq(source, image.context) ||
		(cstr_eq(source, image.code) && !image.is_mounted));
}

const char *review_path_in_image(const struct review *r, const struct review_image *image,
				 const char *directory)
{
	struct compose *c = r->compose;
	const char *workdir = str_starts(image->program.base, STR("php:")) ? "/var/www/html" : "/";
	const char *found = NULL;
	dom_each(image->instructions, instruction) {
		const char *target = compose_path(c, workdir, instruction->last->text);
		if (cstr_eq(verb_of(instruction), "WORKDIR"))
			workdir = target;
		for (const struct dom *word = instruction->first->next;
		     is_copy(instruction) && word && word->next &&
		     !cstr_starts(word->text, "--from");
		     word = word->next) {
			const char *source = compose_path(
				c, image->context, arena_printf(&c->arena, "./%s", word->text));
			if (review_is_within(directory, source))
				found = compose_path(c, target,
						     compose_relative(c, source, directory));
		}
	}
	return found && !strchr(found, '$') ? found : NULL;
}

/* How many sources of COPY and ADD the commit has in that directory. */
static unsigned count_sources(const struct review *r, struct str dockerfile, const char *directory)
{
	unsigned count = 0;
	while (dockerfile.len > 0) {
		const char *line = arena_str(r->arena, str_trim(str_cut(&dockerfile, '\n')));
		if ((!cstr_starts(line, "COPY ") && !cstr_starts(line, "ADD ")) ||
		    strstr(line, "--from"))
			continue;
		for (const char *at = strchr(line, ' '); *(at += strspn(at, WORD_GAPS));) {
			at += cstr_starts(at, "./") ? strlen("./") : 0;
			const struct str start = str_n(at, strcspn(at, WORD_GAPS "*"));
			const char *path =
				arena_printf(r->arena, "%s/" STR_FMT, directory, STR_ARG(start));
			bool is_found = false;
			at += strcspn(at, WORD_GAPS);
			dom_each(start.len > 1 && at[strspn(at, WORD_GAPS)]
					 ? dom_find(r->index, "files")
					 : NULL,
				 file)
				is_found |= start.p[start.len] == '*' || str_ends(start, STR("/"))
						    ? cstr_starts(file->text, path)
						    : review_is_within(file->text, path);
			count += is_found;
		}
	}
	return count;
}

const char *review_find_context(const struct review *r, const char *top, const char *dockerfile)
{
	struct str text = STR(""), directory = str_of(dockerfile);
	const char *found = top;
	unsigned best = 0;
	(void)r->disk.read(r->disk.arg, r->arena, dockerfile, &text,
			   &(struct err){ 0 }); /* then it copies nothing */
	const size_t top_len = cstr_eq(top, "/") ? 0 : strlen(top);
	while (directory.len > top_len) {
		directory.len = (size_t)str_rfind(directory, '/');
		const char *path = arena_str(r->arena, directory);
		const bool is_likely = !strchr(dockerfile + directory.len + 1, '/') &&
				       !review_text_mentions(path + top_len, DOCKER_PLACES);
		const unsigned rank = 2 * count_sources(r, text, path) + is_likely;
		found = rank > best ? (path[0] ? path : top) : found;
		best = MAX(best, rank);
	}
	return found;
}

bool review_has_recipe(const struct dom *service)
{
	return recipe_is_one(dom_text(service, "build.dockerfile_inline", ""));
}

const char *review_port_variable(const struct review *r, const struct dom *service)
{
	const char *port = dom_text(service, "environment.PORT",
				    dom_text(review_image_of(r, service).variables, "PORT", NULL));
	return port && str_u64(str_of(port), &(uint64_t){ 0 }) ? port : NULL;
}

const char *review_port_of(const struct review *r, const struct dom *service)
{
	const struct review_image image = review_image_of(r, service);
	const unsigned exposed =
		exposed_read(image.dockerfile, dom_text(image.builder, "build.target", NULL)).port;
	const char *first = NULL;
	dom_each(dom_find(service, "ports"), port) {
		const char *target = dom_text(port, "target", "");
		if (cstr_eq(target, "80") || strtoul(target, NULL, 10) == exposed)
			return target;
		first = first ? first : target;
	}
	return first ? first
		     : dom_text(dom_first(dom_find(service, "expose")), "",
				exposed != 0 ? arena_printf(r->arena, "%u", exposed)
					     : review_port_variable(r, service));
}

bool review_has_command(const struct dom *service)
{
	return dom_is(dom_find(service, "command"), DOM_LIST);
}

const char *review_command_of(const struct review *r, const struct dom *service)
{
	return review_has_command(service)
		       ? dom_json_text(r->arena, dom_find(service, "command"))
		       : arena_str(r->arena, review_image_of(r, service).program.command);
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

/* After `COPY src .`, the command `node src/app.js` finds its file only in the mount. */
static bool misses_script(const struct review *r, const struct dom *service,
			  const struct review_image *image, const char *target)
{
	const char *workdir = dom_text(service, "working_dir", image->workdir);
	for (const char *at = review_program_text(r, service); *(at += strspn(at, WORD_GAPS));) {
		const char *word = arena_str(r->arena, str_n(at, strcspn(at, WORD_GAPS)));
		const char *file = compose_path(r->compose, image->context, word);
		at += strlen(word);
		if (!review_text_mentions(strrchr(word, '.'), "js mjs cjs ts py sh") ||
		    !cstr_eq(workdir, target) || !review_read(r, file))
			continue;
		const char *copy = review_path_in_image(r, image, file);
		if (copy && strchr(word + 2, '/') &&
		    !review_is_within(compose_path(r->compose, target, word), copy))
			return true;
	}
	return false;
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
			return !misses_script(r, service, &image, target);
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

const struct dom *review_mounted_program(const struct review *r, const struct dom *service)
{
	static const char *const manifests[][2] = {
		{ "node", "package.json" },     { "python", "requirements.txt" },
		{ "python", "pyproject.toml" }, { "php", "composer.json" },
		{ "php", "index.php" },
	};
	const struct review_image image = review_image_of(r, service);
	struct str base = str_of(review_base_of(r, service));
	const struct str language = str_cut(&base, ':');
	dom_each(dom_find(service, "volumes"), mount) {
		const char *source = dom_text(mount, "source", "");
		for (size_t i = 0; i < ARRAY_LEN(manifests); i++)
			if (str_eq_c(language, manifests[i][0]) &&
			    review_is_within(source, r->compose->cwd) &&
			    review_read_in(r, source, manifests[i][1])[0] &&
			    !review_is_source(r, service, mount) &&
			    !review_has_program(r, service, dom_text(mount, "target", "")) &&
			    !review_path_in_image(r, &image, source))
				return mount;
	}
	return NULL;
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
	dom_each(!text && !strchr(path, '/') && str_ends(str_of(path), STR(".sh"))
			 ? dom_find(r->index, "files")
			 : NULL,
		 file)
		if (!text && cstr_eq(name_of(file->text), path) &&
		    review_path_in_image(r, image, file->text))
			text = review_read(r, file->text); /* in a directory of PATH */
	const struct str first = str_n(text, text ? strcspn(text, "\r\n") : 0);
	return str_ends(str_of(path), STR(".sh")) ||
			       (str_starts(first, STR("#!")) &&
				review_text_mentions(arena_str(r->arena, first),
						     "sh bash ash dash zsh"))
		       ? text
		       : NULL;
}

/* The script as the image has it, after a line `RUN sed -i 's|OLD|NEW|'` with plain texts. */
static const char *as_edited(const struct review *r, const struct review_image *image,
			     const char *script)
{
	const char *at = strstr(arena_str(&r->compose->arena, image->dockerfile), "RUN sed -i 's|");
	struct str rest = str_of(at && script ? at + strlen("RUN sed -i 's|") : NULL);
	const char *old = arena_str(&r->compose->arena, str_cut(&rest, '|'));
	const struct str new = str_cut(&rest, '|');
	at = old[0] && rest.p ? strstr(script, old) : NULL;
	return at ? arena_printf(&r->compose->arena, "%.*s" STR_FMT "%s", (int)(at - script),
				 script, STR_ARG(new), at + strlen(old))
		  : script;
}

const char *review_script_with(const struct review *r, const struct dom *service, const char *text)
{
	const struct review_image image = review_image_of(r, service);
	for (const char *at = command_line(r, service, &image); *(at += strspn(at, WORD_GAPS));) {
		const char *word = arena_str(r->arena, str_n(at, strcspn(at, WORD_GAPS)));
		const char *script = find_script(r, &image, word);
		if (script && strstr(script, text))
			return word;
		at += strlen(word);
	}
	return NULL;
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
				     : is_path ? as_edited(s->review, s->image,
							   find_script(s->review, s->image, word))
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
	const char *manifest = read_in(r, image.code, "package.json");
	if (manifest) /* a build reports its faults */
		(void)json_parse_in(&r->compose->arena, str_of(manifest), &package, NULL);
	struct review_scripts s = { r, &image, json_at(package, "scripts"),
				    dom_new(&r->compose->arena, DOM_LIST), BUF_INIT };
	add_called(&s, line, 0);
	line = arena_strdup(&r->compose->arena, buf_cstr(&s.text));
	buf_fini(&s.text);
	return line;
}

struct recipe_request review_code_of(const struct review *r, const struct dom *service)
{
	const struct review_image image = review_image_of(r, service);
	struct dom *variables = dom_new(&r->compose->arena, DOM_MAP);
	dom_put_text(variables, "DJANGO_SETTINGS_MODULE",
		     dom_text(image.variables, "DJANGO_SETTINGS_MODULE", NULL));
	dom_each(dom_find(service, "environment"), variable)
		dom_put_text(variables, variable->key, dom_text(variable, "", ""));
	return (struct recipe_request){ .disk = r->disk,
					.top = image.builder ? image.code : "?",
					.variables = variables,
					.index = r->index };
}

struct dom *review_upload_directories(const struct review *r, const struct dom *service)
{
	const struct recipe_request code = review_code_of(r, service);
	return recipe_upload_directories(r->arena, &code);
}

/* ---- variables that the code reads ---- */

/*
 * process.env.A, getenv("A"), environ.get("A"), config("A"), Spring's ${A}, Pydantic's `A: str`;
 * `{ A, B } = process.env`; the usual names of a database's address, however they are read;
 * Django's helpers, which read DATABASE_URL; and addresses on localhost, whose name is ":PORT".
 */
const char review_reading_regex[] =
	"(([eE]nv(iron|::var)?|ENV)(\\.[a-z]+)?[.([]|[cC]onfig(Service)?(\\.get[A-Za-z]*(<[a-z]+>)?"
	")?"
	"\\(|\\$\\{)[\"']?[A-Z][A-Z0-9_]+|^ +[A-Z][A-Z0-9_]+: (str|int|[A-Za-z]+Dsn)|"
	"^ +(database|db|postgres|mysql|mongo|mongodb|redis|jwt|secret)_[a-z_]+: "
	"([sS][a-zA-Z]*tr|int|"
	"[A-Za-z]+Dsn)|[A-Z][A-Z0-9_, ]+\\} *= *process\\.env|"
	"DATABASE_URL|MONGO(DB)?_UR[IL]|dj_database_url\\.config|django_heroku\\.settings|env\\.db|"
	"://(localhost|127\\.0\\.0\\.1):[0-9]+";

void review_note_names(struct dom *names, struct str match)
{
	if (str_ends(match, STR("process.env"))) {
		for (struct str list = str_cut(&match, '}'); list.len > 0;)
			dom_put_bool(names, arena_str(names->arena, str_trim(str_cut(&list, ','))),
				     true);
		return;
	}
	if (str_starts(match, STR("://"))) {
		dom_put_bool(names, strrchr(arena_str(names->arena, match), ':'), true);
		return;
	}
	const bool is_field = str_starts(match, STR(" "));
	char *text = arena_str(names->arena, is_field ? str_cut(&match, ':') : match);
	for (char *at = text; is_field && *at; at++) /* Pydantic ignores the case */
		*at = (char)toupper((unsigned char)*at);
	const char *start = text + strlen(text);
	while (start > text && strchr(REVIEW_CAPITALS, start[-1]))
		start--;
	dom_put_bool(names, *start ? start : "DATABASE_URL", true);
}

/* clang-format off */
static const struct { const char *file, *text, *names; } frameworks[] = {
	{ "artisan",          "",                "APP_KEY APP_URL" },
	{ "symfony.lock",     "",                "APP_SECRET" },
	{ "config/database.yml", "",             "DATABASE_URL SECRET_KEY_BASE" },
	{ "package.json",     "\"next-auth\"",   "AUTH_SECRET NEXTAUTH_SECRET NEXTAUTH_URL" },
	{ "package.json",     "/adapter-node\"", "ORIGIN" },
	{ "package.json",     "\"better-auth\"", "BETTER_AUTH_SECRET BETTER_AUTH_URL" },
	{ "pom.xml",          "data-mongodb",    "SPRING_DATA_MONGODB_URI" },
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
		dom_each(review_is_within(compose_path(c, c->cwd, file->key), image.code) ? file
											  : NULL,
			 name)
			dom_put_bool(names, name->key, true);
	for (size_t i = 0; i < ARRAY_LEN(frameworks); i++) {
		const char *text = review_read_in(r, image.code, frameworks[i].file);
		for (struct str rest = str_of(frameworks[i].names);
		     rest.p && text[0] && strstr(text, frameworks[i].text);)
			dom_put_bool(names, arena_str(&c->arena, str_cut(&rest, ' ')), true);
	}
	/* The settings that a recipe adds to Django's. */
	for (const char *at = dom_text(image.builder, "build.dockerfile_inline", "");
	     (at = strstr(at, "getenv(\""));) {
		at += strlen("getenv(\"");
		dom_put_bool(names, arena_str(&c->arena, str_n(at, strspn(at, REVIEW_CAPITALS))),
			     true);
	}
	return names;
}

bool review_is_served(const struct review *r, const struct review_image *image, const char *file)
{
	return review_is_within(compose_path(r->compose, r->compose->cwd, file), image->code) &&
	       !review_text_mentions(file, UNSERVED);
}

bool review_requires(const struct review *r, const struct review_image *image, const char *name)
{
	dom_each(dom_find(image->variables, name) ? NULL : r->read_names, file) {
		const bool reads = dom_find(file, name) && review_is_served(r, image, file->key);
		const char *line = reads ? review_line_with(r, file->key, name) : "";
		const char *after = strcasestr(line, "env") && strstr(line, name)
					    ? strstr(line, name) + strlen(name)
					    : "=";
		if (!strpbrk(line, "|?&") && !strchr(after, '=') && !strstr(after, "', ") &&
		    !strstr(after, "\", ") && !review_text_mentions(line, "if or default"))
			return true;
	}
	return false;
}

struct dom *review_placeholders_of(const struct review *r, const struct dom *service)
{
	const struct review_image image = review_image_of(r, service);
	struct dom *names = dom_new(r->arena, DOM_MAP);
	dom_each(image.builder ? dom_find(r->index, "files") : NULL, file) {
		const char *name = name_of(file->text);
		if (!review_is_within(file->text, image.code) ||
		    !strstr(file->text, "/src/main/resources/application") ||
		    !(cstr_starts(name, "application.") ||
		      review_text_mentions(name, SPRING_PROFILES)))
			continue;
		for (struct str rest = str_of(review_read(r, file->text)); rest.len > 0;) {
			struct str line = str_cut(&rest, '\n');
			for (const char *at = arena_str(r->arena, str_cut(&line, '#'));
			     (at = strstr(at, "${"));) {
				at += strlen("${");
				const char *used =
					arena_str(r->arena, str_n(at, strspn(at, REVIEW_CAPITALS)));
				if (used[0] && at[strlen(used)] == '}' &&
				    !dom_find(image.variables, used))
					dom_put_bool(names, used, true);
			}
		}
	}
	return names;
}
