/* SPDX-License-Identifier: Apache-2.0 */
/* These remedies keep a repository's Dockerfile, and add lines to a copy of it. */
#include "net/base/shell.h"
#include "net/dom_json.h"
#include "net/json.h"
#include "roles/compose/load/variables.h"
#include "roles/compose/review/review_int.h"

#define MIGRATES      "migrate migration:run db:prepare upgrade push"
#define PLAIN_LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-./:=,"
#define PATH_LETTERS  "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-./"
#define MADE_DATA     "data db uploads upload media mediafiles attachments instance backups"
#define NO_DATA       "tmp temp cache test tests usr etc nginx"
/* From a variable's name to the end of its default. */
#define DEFAULT_OF_VARIABLE                                                                        \
	"[eE]nv\\w*(?:\\.get)?\\W+([A-Z_]+(?:['\"], *|['\"\\]) ]*(?:\\|\\||\\?\\?|or) "            \
	"*)['\"][\\w./-]+)['\"]"

static bool can_amend(const struct review *r, const struct dom *service)
{
	const struct review_image image = review_image_of(r, service);
	return image.builder == service && !review_has_recipe(service) &&
	       image.dockerfile.len > 0 && str_is_text(image.dockerfile);
}

static void amend(const struct review *r, struct dom *remedy, const struct dom *service,
		  const char *lines)
{
	const struct str text = review_image_of(r, service).dockerfile;
	const char *target = dom_text(service, "build.target", NULL);
	dom_put_bool(remedy, "keepsProgram", true);
	if (!lines[0])
		return;
	if (target)
		review_edit(remedy, "--set", "%s.build.target=", service->key);
	review_set_dockerfile(
		remedy, service,
		arena_printf(r->arena, STR_FMT "\n%s%s", STR_ARG(text),
			     target ? arena_printf(r->arena, "FROM %s\n", target) : "", lines));
	if (strstr(lines, "DJANGO_SETTINGS_MODULE") &&
	    dom_at(service, "environment.DJANGO_SETTINGS_MODULE"))
		review_set_variable(remedy, service->key, "DJANGO_SETTINGS_MODULE",
				    "production_settings");
}

/* Whether a mount or a VOLUME has this path of the image. */
static bool is_mounted(const struct review *r, const struct dom *service, const char *path)
{
	dom_each(dom_find(service, "volumes"), mount)
		if (review_is_within(path, dom_text(mount, "target", "?")))
			return true;
	dom_each(review_image_of(r, service).instructions, instruction)
		dom_each(cstr_eq(instruction->first->text, "VOLUME") ? instruction : NULL, word)
			if (review_is_within(path, word->text) || strchr(word->text, '$'))
				return true;
	return false;
}

/* Workers share its code. */
static bool is_main_program(const struct review *r, const struct dom *service)
{
	const struct dom *first = NULL;
	dom_each(review_services_of(r), other)
		if (dom_find(other, "build") &&
		    cstr_eq(review_image_of(r, other).code, review_image_of(r, service).code) &&
		    (!first || (!review_port_of(r, first) && review_port_of(r, other))))
			first = other;
	return dom_find(service, "build") && (service == first || dom_find(service, "ports")) &&
	       !review_serves_files(r, service);
}

/* What comes before a command of Python, so that it finds the application's packages. */
static const char *runner_of(const struct review *r, const struct dom *service)
{
	const char *program = review_program_text(r, service);
	return review_text_mentions(program, "poetry")   ? "poetry run "
	       : review_text_mentions(program, "pipenv") ? "pipenv run "
	       : review_text_mentions(program, "uv")     ? "uv run "
							 : "";
}

/* Its `home` is NULL if the Dockerfile does not show where the code is. */
static struct recipe_image describe_image(const struct review *r, const struct dom *service)
{
	const struct review_image image = review_image_of(r, service);
	const struct recipe_request code = review_code_of(r, service);
	const char *django = recipe_django_directory(&code);
	struct recipe_image found = {
		.home = review_path_in_image(
			r, &image, compose_path(r->compose, image.code, django ? django : ".")),
		.port = review_port_of(r, service),
		.pip = strstr(arena_str(r->arena, image.dockerfile), "uv sync") ||
				       runner_of(r, service)[0] == 'u'
			       ? "uv pip"
			       : arena_printf(r->arena, "%spip", runner_of(r, service)),
	};
	if (!found.home && !cstr_eq(image.workdir, "/") && !strchr(image.workdir, '$'))
		found.home = image.workdir;
	dom_each(image.instructions, instruction)
		if (cstr_eq(instruction->first->text, "USER"))
			found.user = instruction->last->text;
	return found;
}

/* ---- commands ---- */

/* The service's command or entrypoint as a script for the shell; NULL if that would show a secret. */
static const char *script_of(const struct review *r, const struct dom *own, struct str of_image)
{
	AUTO_BUF struct buf line = BUF_INIT;
	const struct dom *words = own;
	yyjson_val *json;
	if (!dom_is(own, DOM_LIST)) {
		AUTO_BUF struct buf joined = BUF_INIT;
		while (of_image.len > 0) {
			struct str part = str_cut(&of_image, '\n');
			while (part.len > 0 && strchr("\r \\", part.p[part.len - 1]))
				part.len--;
			buf_printf(&joined, "%s" STR_FMT, joined.len > 0 ? " " : "",
				   STR_ARG(str_trim(part)));
		}
		const char *text = arena_strdup(r->arena, buf_cstr(&joined));
		if (text[0] != '[' ||
		    json_parse_in(r->arena, str_of(text), &json, &(struct err){ 0 }) != 0)
			return text;
		words = dom_json_read(r->arena, json);
	}
	dom_each(words, word) {
		if (!word->text || (word->marks & COMPOSE_HIDDEN))
			return NULL;
		const bool is_plain =
			word->text[0] && !word->text[strspn(word->text, PLAIN_LETTERS)];
		buf_printf(&line, "%s%s", line.len > 0 ? " " : "",
			   is_plain ? word->text : shell_quote(r->arena, word->text));
	}
	if (words->count == 3 && review_text_mentions(words->first->text, "sh bash") &&
	    cstr_eq(words->first->next->text, "-c"))
		return words->last->text;
	return arena_strdup(r->arena, buf_cstr(&line));
}

struct review_start {
	const char *key;    /* "command" or "entrypoint" */
	const char *script; /* or NULL */
};

/* An entry point that is a script of the commit runs the command; any other is a part of it. */
static struct review_start start_of(const struct review *r, const struct dom *service)
{
	const struct review_image image = review_image_of(r, service);
	const struct dom *own = dom_find(service, "entrypoint");
	const char *entrypoint = script_of(r, own, image.program.entrypoint);
	const char *command = script_of(r, dom_find(service, "command"),
					dom_is(own, DOM_LIST) ? STR("") : image.program.command);
	if (entrypoint && command && !entrypoint[0] && !command[0] &&
	    str_starts(image.program.base, STR("php:")))
		command = strstr(arena_str(r->arena, image.program.base), "fpm") ? "php-fpm"
			  : strstr(arena_str(r->arena, image.program.base), "apache")
				  ? "apache2-foreground"
				  : "";
	if (!entrypoint || !command)
		return (struct review_start){ 0 };
	if (!entrypoint[0] ||
	    (command[0] && (strstr(entrypoint, "entry") || strstr(entrypoint, ".sh"))))
		return (struct review_start){ "command", command[0] ? command : NULL };
	return (struct review_start){ "entrypoint",
				      arena_printf(r->arena, "%s %s", entrypoint, command) };
}

static void set_start(struct dom *remedy, const struct dom *service, const char *key,
		      const char *before, const char *script)
{
	const bool is_simple = !strpbrk(script, ";&|\n") && !cstr_starts(script, "exec ") &&
			       !memchr(script, '=', strcspn(script, " "));
	review_set_script(remedy, service->key, key,
			  arena_printf(remedy->arena, "%s%s" STR_FMT, before,
				       is_simple ? "exec " : "",
				       STR_ARG(str_trim(str_of(script)))));
	if (cstr_eq(key, "entrypoint") && review_has_command(service))
		review_edit(remedy, "--set", "%s.command=", service->key);
}

/* ---- the remedies ---- */

/* A mount would hide the settings. */
static const char *django_lines(const struct review *r, const struct dom *service)
{
	const struct recipe_request code = review_code_of(r, service);
	const struct recipe_image image = describe_image(r, service);
	if (!image.home || is_mounted(r, service, image.home) ||
	    strstr(dom_text(service, "build.dockerfile_inline", ""), "production_settings"))
		return "";
	const char *lines = recipe_amend_django(r->arena, &code, &image);
	/* A mount may have the SQLite file that those settings would replace. */
	dom_each(strstr(lines, "/sqlite/") ? dom_find(service, "volumes") : NULL, mount)
		if (!review_mentions(dom_find(mount, "target"), "static staticfiles media"))
			return "";
	return lines;
}

void review_offer_django(const struct review *r, struct dom *finding, const struct dom *service)
{
	const char *lines = can_amend(r, service) ? django_lines(r, service) : "";
	if (lines[0])
		amend(r,
		      review_remedy(finding, "give Django in %s settings for production",
				    service->key),
		      service, lines);
}

void review_offer_server(const struct review *r, struct dom *finding, const struct dom *service)
{
	if (!can_amend(r, service))
		return;
	const struct recipe_request code = review_code_of(r, service);
	const struct review_start start = start_of(r, service);
	struct recipe_image image = describe_image(r, service);
	image.home = image.home ? image.home : ".";
	struct recipe_swap swap = recipe_swap_server(r->arena, &code, &image, start.script);
	const char *script = NULL;
	if (!swap.old) {
		swap = recipe_swap_server(r->arena, &code, &image, review_program_text(r, service));
		script = swap.old ? review_script_with(r, service, swap.old) : NULL;
		if (!script || strpbrk(swap.old, "|'[*\\") || strpbrk(swap.new, "|&\"\\"))
			return;
	}
	struct dom *remedy =
		review_remedy(finding, "start %s %s", service->key,
			      swap.new[0] ? "by a server for production" : "without --reload");
	const char *lines =
		arena_printf(r->arena, "%s%s", swap.lines,
			     strstr(swap.old, "runserver") ? django_lines(r, service) : "");
	if (script) {
		AUTO_BUF struct buf plain = BUF_INIT;
		for (const char *at = swap.new; *at; at++)
			buf_putc(&plain, *at == '\'' ? '"' : *at);
		lines = arena_printf(
			r->arena, "%s%sRUN sed -i 's|%s|%s|' $(command -v %s || echo %s)\n%s",
			lines, image.user ? "USER root\n" : "", swap.old, buf_cstr(&plain), script,
			script, image.user ? arena_printf(r->arena, "USER %s\n", image.user) : "");
	} else {
		const char *at = strstr(start.script, swap.old);
		set_start(remedy, service, start.key, "",
			  arena_printf(r->arena, "%.*s%s%s", (int)(at - start.script), start.script,
				       swap.new, at + strlen(swap.old)));
	}
	amend(r, remedy, service, lines);
}

/* Composer's packages would still be missing. */
void review_offer_copy(const struct review *r, struct dom *finding, const struct dom *service,
		       const char *target)
{
	const struct review_image image = review_image_of(r, service);
	const char *user = can_amend(r, service) ? describe_image(r, service).user : NULL;
	bool installs = !review_read_in(r, image.context, "package.json")[0] &&
			!review_read_in(r, image.context, "composer.json")[0];
	dom_each(image.instructions, instruction)
		installs |= cstr_eq(instruction->first->text, "COPY") &&
			    review_mentions(instruction, "json");
	if (!can_amend(r, service) || !installs || !cstr_eq(image.code, image.context))
		return;
	struct dom *remedy = review_remedy(
		finding, "copy the source into the image of %s, and remove its mount at %s",
		service->key, target);
	amend(r, remedy, service,
	      arena_printf(r->arena, "COPY %s. %s\n",
			   user ? arena_printf(r->arena, "--chown=%s ", user) : "", target));
	review_add_unmount(r, remedy, service, target);
}

/* Only for what the service just reads, because its volume would have kept what it writes. */
void review_offer_contents(const struct review *r, struct dom *finding, const struct dom *service,
			   const struct dom *mount)
{
	struct compose *c = r->compose;
	const struct review_image image = review_image_of(r, service);
	const char *source = dom_text(mount, "source", ""), *target = dom_text(mount, "target", "");
	const bool is_pulled = !image.builder;
	if (is_pulled ? !dom_find(service, "image")
		      : !can_amend(r, service) || !review_is_within(source, image.context))
		return;
	const char *context = is_pulled ? c->cwd : image.context;
	const char *line = arena_printf(r->arena, "COPY %s %s\n",
					compose_relative(c, context, source), target);
	struct dom *remedy = review_remedy(finding, "copy %s into the image of %s",
					   compose_relative(c, c->cwd, source), service->key);
	review_edit(remedy, "--set", "%s.volumes.%s=", service->key, target);
	if (!is_pulled) {
		amend(r, remedy, service, line);
		return;
	}
	review_set_context(r, remedy, service, context);
	review_set_dockerfile(
		remedy, service,
		arena_printf(r->arena, "FROM %s\n%s", dom_text(service, "image", ""), line));
}

/* ---- data ---- */

/* The directory, unless a volume there would hide files of the commit; or NULL. */
static const char *as_place(const struct review *r, const char *path,
			    const struct recipe_request *code, const char *home)
{
	if (!path || path[strspn(path, PATH_LETTERS)])
		return NULL;
	path = compose_path(r->compose, home, path);
	const char *own = compose_relative(r->compose, home, path);
	const bool is_inner = review_is_within(path, home);
	return review_is_within(home, path) ||
			       review_text_mentions(is_inner ? own : path, NO_DATA) ||
			       (is_inner && recipe_has_files_in(r->arena, code, own))
		       ? NULL
		       : path;
}

/* The directory in which a variable puts SQLite or other data; or NULL. */
static const char *directory_in(const struct review *r, const struct dom *variable)
{
	if (!variable->text || (variable->marks & COMPOSE_OF_STORED))
		return NULL;
	const bool is_relative = review_text_mentions(variable->key, REVIEW_DATA_NAMES) &&
				 review_text_mentions(strrchr(variable->key, '_'),
						      "dir directory folder path root") &&
				 variable->text[0] && variable->text[0] != '/' &&
				 !strchr(variable->text + 1, '.');
	return is_relative ? variable->text : recipe_data_directory(r->arena, variable);
}

/* Maps what declares a directory for data to that: a variable, its default in the code, or a mkdir. */
static struct dom *find_places(const struct review *r, const struct dom *service, const char *home)
{
	const struct review_image image = review_image_of(r, service);
	const struct recipe_request code = review_code_of(r, service);
	struct dom *values = dom_new(r->arena, DOM_MAP), *places = dom_new(r->arena, DOM_MAP);
	dom_each(recipe_search(r->arena, &code, "_DIR|_FOLDER|_PATH", DEFAULT_OF_VARIABLE), hit) {
		const char *text = dom_text(hit, "text", ""), *end = text + strlen(text);
		while (!strchr("'\"", end[-1]))
			end--;
		dom_put_text(values,
			     arena_str(r->arena, str_n(text, strspn(text, REVIEW_CAPITALS))), end);
	}
	const struct dom *const layers[] = { image.variables, dom_find(service, "environment") };
	for (size_t i = 0; i < ARRAY_LEN(layers); i++)
		dom_each(layers[i], variable)
			if (dom_text(variable, "", "")[0])
				dom_put_text(values, variable->key, variable->text)->marks =
					variable->marks;
	dom_each(values, value)
		dom_put_text(places, value->key, as_place(r, directory_in(r, value), &code, home));
	dom_each(image.instructions, instruction) {
		bool is_made = false;
		dom_each(instruction, word) {
			const char *path = compose_path(r->compose, home, word->text);
			if (is_made && review_is_one_of(strrchr(path, '/') + 1, MADE_DATA))
				dom_put_text(places, arena_printf(r->arena, "%u", places->count),
					     as_place(r, path, &code, home));
			is_made = cstr_eq(word->text, "mkdir") ||
				  (is_made && !strpbrk(word->text, "&|;"));
		}
	}
	return places;
}

/* A new volume belongs to root, unless the image has its directory. */
static void add_directory(const struct review *r, struct dom *remedy, const struct dom *service,
			  const char *path)
{
	const char *user = can_amend(r, service) ? describe_image(r, service).user : NULL;
	bool is_made = review_text_mentions(review_base_of(r, service), "distroless scratch");
	dom_each(review_image_of(r, service).instructions, instruction)
		is_made |= review_mentions(instruction, "mkdir") &&
			   review_mentions(instruction, strrchr(path, '/') + 1);
	if (user && !review_is_one_of(user, "root 0") && !is_made)
		amend(r, remedy, service,
		      arena_printf(r->arena, "USER 0\nRUN mkdir -p %s && chown %s %s\nUSER %s\n",
				   path, user, path, user));
}

/* `places` are further directories, by their paths in the image. */
static void check_uploads(const struct review *r, const struct dom *service, const char *home,
			  const struct dom *places)
{
	const struct review_image image = review_image_of(r, service);
	struct dom *names = review_upload_directories(r, service);
	if (review_read_in(r, image.code, "artisan")[0])
		dom_put_text(names, NULL, "storage/app");
	dom_each(review_has_recipe(service) ? NULL : places, place)
		dom_put_text(names, NULL, place->text);
	dom_each(names, name) {
		const char *path = review_path_in_image(
			r, &image, compose_path(r->compose, image.code, name->text));
		path = path ? path : compose_path(r->compose, home, name->text);
		if (is_mounted(r, service, path))
			continue;
		struct dom *remedy = review_remedy(
			review_find(r, NULL, "each push would discard the files of %s in %s",
				    service->key, path),
			"keep %s of %s in a volume", path, service->key);
		add_directory(r, remedy, service, path);
		if (r->is_dockerfile && cstr_eq(service->key, "web"))
			review_edit(remedy, "--volume", "%s", path);
		else
			review_edit(remedy, "--set", "%s.volumes.%s=%s", service->key, path, path);
	}
}

void review_data(const struct review *r, const struct dom *service)
{
	if (!is_main_program(r, service))
		return;
	const struct recipe_request code = review_code_of(r, service);
	const struct recipe_image image = describe_image(r, service);
	if (!image.home)
		return;
	const struct dom *places = find_places(r, service, image.home);
	check_uploads(r, service, image.home, places);
	dom_each(places, place) /* the code has only a default */
		if (review_text_mentions(place->key, "data db database sqlite"))
			return;
	const char *file = can_amend(r, service) ? recipe_find_sqlite(r->arena, &code) : NULL;
	if (!file ||
	    (review_has_sql_server(service) &&
	     !strstr(review_read_in(r, code.top, "package.json"), "better-sqlite3")) ||
	    is_mounted(r, service, compose_path(r->compose, image.home, file)) ||
	    strstr(dom_text(service, "build.dockerfile_inline", ""), "/sqlite\n"))
		return;
	dom_each(review_services_of(r), other) /* the file is rather that one's */
		if (other != service && dom_first(dom_find(other, "volumes")) &&
		    cstr_eq(review_image_of(r, other).code, code.top))
			return;
	struct dom *finding = review_find(r, NULL, "%s keeps SQLite in %s, which is in no volume",
					  service->key, file);
	amend(r, review_remedy(finding, "keep %s of %s in a volume", file, service->key), service,
	      recipe_amend_sqlite(r->arena, &code, &image));
}

/* ---- migrations ---- */

/* Whether SQLAlchemy's create_all runs. Beside Alembic, it is often left in a function that nothing uses. */
static bool creates_tables(const struct review *r, const struct recipe_request *code)
{
	dom_each(recipe_search(r->arena, code, "create_all", "(create_all)"), hit) {
		const char *text = review_read_in(r, code->top, dom_text(hit, "file", ""));
		const char *line = dom_text(hit, "line", ""), *call = strstr(text, line),
			   *name = NULL;
		for (const char *at = text; call && (at = strstr(at, "def ")) && at < call; at++)
			name = at + strlen("def ");
		if (!name || line[0] != ' ')
			return true;
		name = arena_str(r->arena, str_n(name, strcspn(name, "(")));
		if (!review_text_mentions(name, "db tables") ||
		    recipe_search(r->arena, code, name, "(.)")->count > 1)
			return true;
	}
	return false;
}

/* Whether a proxy serves Django's static files from a volume that nothing fills. */
static bool lacks_static_files(const struct review *r, const struct dom *service)
{
	const struct recipe_request code = review_code_of(r, service);
	bool is_shared = false;
	dom_each(review_services_of(r), other) {
		if (strstr(review_program_text(r, other), "collectstatic"))
			return false;
		dom_each(other != service ? dom_find(other, "volumes") : NULL, mount)
			is_shared |=
				cstr_eq(dom_text(mount, "type", ""), "volume") &&
				strstr(dom_text(mount, "target", ""), "static") &&
				review_has_mount(service, "source", dom_text(mount, "source", "?"));
	}
	return is_shared && recipe_search(r->arena, &code, "STATIC_ROOT", "^(STATIC_ROOT)")->first;
}

/* The command that migrates in an image which the repository's Dockerfile builds, or NULL. */
static const char *migration_of(const struct review *r, const struct dom *service)
{
	const struct recipe_request code = review_code_of(r, service);
	const struct review_image image = review_image_of(r, service);
	if (recipe_django_directory(&code) &&
	    recipe_search(r->arena, &code, "DATABASES", "^(DATABASES)")->first)
		return "python manage.py migrate --noinput";
	/* A log that root has created would be closed to the server. */
	if (review_read_in(r, image.code, "artisan")[0] &&
	    strstr(arena_str(r->arena, image.dockerfile), "composer install") &&
	    (review_has_sql_server(service) || recipe_find_sqlite(r->arena, &code)))
		return "LOG_CHANNEL=stderr php artisan migrate --force";
	if (review_read_in(r, image.code, "db/schema.rb")[0])
		return "bundle exec rails db:create db:migrate";
	const bool is_flask = review_read_in(r, image.code, "migrations/alembic.ini")[0];
	const char *settings = is_flask ? "migrations/alembic.ini" : "alembic.ini";
	if (!review_has_sql_server(service) || !review_read_in(r, image.code, settings)[0] ||
	    !review_path_in_image(r, &image, compose_path(r->compose, image.code, settings)) ||
	    creates_tables(r, &code))
		return NULL;
	return is_flask ? "flask db upgrade" : "alembic upgrade head";
}

/* The image may lack Node's tools for that, so the step gets an image of its own. */
static void offer_step(const struct review *r, const struct dom *service)
{
	const struct recipe_request code = review_code_of(r, service);
	const char *command = review_usual_migration(r, code.top);
	const char *own =
		review_has_recipe(service) ? review_image_of(r, service).dockerfile.p : NULL;
	const char *recipe = command && review_has_sql_server(service)
				     ? recipe_write_step(r->arena, &code, own, command)
				     : NULL;
	if (!recipe || dom_find(review_services_of(r), "migrate"))
		return;
	struct dom *remedy = review_remedy(
		review_find(r, NULL, "nothing migrates the database of %s", service->key),
		"run this before each new version of %s: %s", service->key, command);
	struct dom *step = dom_new(r->arena, DOM_MAP), *build = dom_open(step, "build", DOM_MAP);
	dom_put_text(build, "context",
		     compose_relative(r->compose, r->compose->directory, code.top));
	recipe_put_build(build, recipe);
	review_edit(remedy, "--set", "migrate=%s", dom_json_text(r->arena, step));
	if (own)
		review_edit(remedy, "--set", "migrate.env_file=[{path: .env, required: false}]");
	review_edit(remedy, "--set",
		    "%s.depends_on.migrate.condition=service_completed_successfully", service->key);
}

/* Under Docker, the developer has typed that command. The database may still be starting. */
void review_migrations(const struct review *r, const struct dom *service)
{
	/* dockerfile.c has the step of a recipe that is the whole project. */
	const bool has_recipe = review_has_recipe(service) && !r->is_dockerfile;
	if ((!can_amend(r, service) && !has_recipe) || !is_main_program(r, service))
		return;
	dom_each(review_services_of(r), other)
		if (review_text_mentions(review_program_text(r, other), MIGRATES))
			return;
	const char *command = has_recipe ? NULL : migration_of(r, service),
		   *home = describe_image(r, service).home;
	const struct review_start start = start_of(r, service);
	if (!command)
		offer_step(r, service);
	/* Any other program may migrate by itself, and with another login. */
	if (!command || !home || !start.script ||
	    !review_text_mentions(
		    arena_printf(r->arena, "%s %s", start.script, review_program_text(r, service)),
		    REVIEW_SERVERS " rails"))
		return;
	struct dom *remedy = review_remedy(
		review_find(r, NULL, "nothing migrates the database of %s", service->key),
		"run this at each start of %s: %s", service->key, command);
	const char *before = arena_printf(r->arena, "until (cd %s && %s%s); do sleep 2; done; ",
					  home, runner_of(r, service), command);
	if (lacks_static_files(r, service))
		before = arena_printf(r->arena,
				      "%s(cd %s && %spython manage.py collectstatic --noinput); ",
				      before, home, runner_of(r, service));
	dom_put_bool(remedy, "keepsProgram", true);
	set_start(remedy, service, start.key, before, start.script);
}
