/* SPDX-License-Identifier: Apache-2.0 */
#include <ctype.h>

#include "net/dom_json.h"
#include "roles/compose/recipe/recipe.h"
#include "roles/compose/review/review_int.h"
#include "roles/mesos/dev_servers.h"

/* System packages that a recipe's image has too, or that only served the build or a script that waits. */
#define USUAL_PACKAGES                                                                             \
	"build essential base gcc g make musl libc libc6 libpq libffi libssl openssl jpeg "        \
	"libjpeg "                                                                                 \
	"zlib zlib1g python python3 py3 postgresql default libmysqlclient mariadb pkg config "     \
	"curl "                                                                                    \
	"wget git bash vim nano netcat ca linux tzdata gettext procps zip unzip libzip libpng "    \
	"libonig libxml2 libicu libfreetype6 libjpeg62 libwebp oniguruma icu freetype nodejs npm " \
	"sqlite3 libsqlite3 sqlite gnupg locales jpegoptim optipng pngquant gifsicle libonig5 "    \
	"libxslt libcurl4 mysql shadow sudo autoconf pkgconfig less htop openssh yarn libxpm "     \
	"libgd"
#define USUAL_VARIABLES                                                                            \
	"path port pip poetry npm node flask chokidar watchpack debian lang lc composer host "     \
	"hostname user folder dir home ci next tz uid gid puid pgid apache"

/* Whether the Dockerfile installs a tool that the program may call. PHP's recipe finds its own libraries. */
static bool installs_tools(const struct review_image *image)
{
	const bool is_php = str_starts(image->program.base, STR("php:"));
	dom_each(image->instructions, instruction) {
		bool is_manager = false, is_list = false;
		dom_each(cstr_eq(instruction->first->text, "RUN") ? instruction : NULL, word) {
			const char *text = word->text;
			if (is_list && !strpbrk(text, "&|;\\") && !strchr("-.", text[0]) &&
			    !(is_php && cstr_starts(text, "lib")) &&
			    !review_text_mentions(text, USUAL_PACKAGES))
				return true;
			is_manager |= review_text_mentions(text, "apt apk yum dnf");
			is_list |= is_manager && (cstr_eq(text, "install") || cstr_eq(text, "add"));
			if (strpbrk(text, "&|;"))
				is_manager = is_list = false;
		}
	}
	return false;
}

/* A server for development may pass the browser's requests on to a backend; a site's files cannot. */
static bool is_proxy(const struct review *r, const char *context)
{
	static const char *const files[][2] = {
		{ "package.json", "\"proxy\"" },  { "package.json", "proxy-" },
		{ "vite.config.js", "proxy" },    { "vite.config.ts", "proxy" },
		{ "vue.config.js", "proxy" },     { "angular.json", "proxyConfig" },
		{ "webpack.config.js", "proxy" },
	};
	for (size_t i = 0; i < ARRAY_LEN(files); i++)
		if (strstr(review_read_in(r, context, files[i][0]), files[i][1]))
			return true;
	return false;
}

/* A recipe migrates and collects static files. Other commands of Django would be lost. */
static bool has_own_steps(const char *program)
{
	for (const char *at = program; (at = strstr(at, "manage.py"));) {
		char command[32];
		at += strlen("manage.py");
		at += strspn(at, " \"',");
		if (!str_put(command, sizeof(command), str_n(at, strcspn(at, " \"',;&\r\n"))) ||
		    !review_text_mentions(command, "runserver migrate collectstatic wait"))
			return true;
	}
	return false;
}

/* Any other mount may hold data, and stays. */
static bool is_code(const struct review *r, const struct dom *service, const struct dom *mount)
{
	const char *source = dom_text(mount, "source", "");
	const char *context = review_image_of(r, service).code;
	if (cstr_eq(dom_text(mount, "type", ""), "volume"))
		return review_text_mentions(dom_text(mount, "target", ""), REVIEW_INSTALLED_CODE);
	return review_is_source(r, service, mount) || mount == review_mounted_program(r, service) ||

	       (context && cstr_eq(source, compose_path(r->compose, context, "src")));
}

/* Whether the Dockerfile declares data or settings, which a recipe would lack. */
static bool declares_more(const struct review_image *image)
{
	dom_each(image->instructions, instruction) {
		if (cstr_eq(instruction->first->text, "VOLUME"))
			return true;
		dom_each(cstr_eq(instruction->first->text, "ENV") ? instruction : NULL, word) {
			const char *name =
				arena_str(word->arena, str_n(word->text, strcspn(word->text, "=")));
			if ((word == instruction->first->next || strchr(word->text, '=')) &&
			    !cstr_starts(name, "PYTHON") &&
			    !review_text_mentions(name, USUAL_VARIABLES))
				return true;
		}
	}
	return false;
}

static void add_edits(const struct review *r, struct dom *remedy, const struct dom *service,
		      const char *recipe)
{
	static const char *const replaced[] = { "build.target", "command", "entrypoint",
						"working_dir", "user" };
	struct dom *build = dom_new(r->arena, DOM_MAP);
	recipe_put_build(build, recipe);
	for (size_t i = 0; i < ARRAY_LEN(replaced); i++)
		if (dom_text(service, replaced[i], NULL) || dom_first(dom_at(service, replaced[i])))
			review_edit(remedy, "--set", "%s.%s=", service->key, replaced[i]);
	review_set_dockerfile(remedy, service, recipe);
	/* Caddy's image has no other client than wget. */
	if (strstr(recipe, "FROM caddy:") && dom_find(service, "healthcheck"))
		review_edit(remedy, "--set", "%s.healthcheck.test=wget -qO- 127.0.0.1:$$PORT",
			    service->key);
	review_edit(remedy, "--set", "%s.init=true", service->key);
	dom_each(dom_find(build, "args"), name) {
		const struct dom *given = dom_find(dom_find(service, "environment"), name->text);
		const char *value = given && given->text ? review_expression(r, given) : NULL;
		if (value)
			review_edit(remedy, "--set", "%s.build.args.%s=%s", service->key,
				    name->text,
				    dom_json_text(r->arena, dom_from(build, DOM_TEXT, value)));
	}
}

/* Whether nginx keeps data, or does more than a recipe's Apache would. */
static bool has_own_duties(const struct review *r, const struct dom *nginx)
{
	dom_each(dom_find(nginx, "volumes"), mount)
		if (cstr_eq(dom_text(mount, "type", ""), "volume"))
			return true;
	dom_each(dom_find(r->index, "files"), file) {
		bool is_its = dom_find(nginx, "build") && strstr(file->text, ".conf");
		dom_each(dom_find(nginx, "volumes"), mount)
			is_its |= strstr(dom_text(mount, "target", ""), "nginx") &&
				  review_is_within(file->text, dom_text(mount, "source", "?"));
		if (is_its &&
		    review_text_mentions(review_read(r, file->text), "proxy_pass auth_basic allow"))
			return true;
	}
	return false;
}

/* The nginx that passes requests for the code in `directory` on to the service's PHP-FPM, or NULL. */
static const struct dom *front_of(const struct review *r, const struct dom *service,
				  const char *directory)
{
	if (!review_text_mentions(review_base_of(r, service), "fpm"))
		return NULL;
	dom_each(review_services_of(r), other)
		dom_each(review_text_mentions(review_base_of(r, other), "nginx")
				 ? dom_find(other, "volumes")
				 : NULL,
			 mount) {
			const char *source =
				compose_path(r->compose, "/", dom_text(mount, "source", ""));
			if (cstr_eq(source, directory) ||
			    cstr_eq(source, compose_path(r->compose, directory, "public")))
				return has_own_duties(r, other) ? NULL : other;
		}
	return NULL;
}

/* Whether the recipe would do all that the service does now. */
static bool can_replace(const struct review *r, const struct dom *service, const char *directory,
			const char *recipe)
{
	const char *base = review_base_of(r, service);
	if (strstr(recipe, "FROM php:"))
		return !cstr_starts(base, "node") &&
		       (front_of(r, service, directory) ||
			dev_server_in(review_program_text(r, service)) ||
			(review_mounted_program(r, service) &&
			 review_text_mentions(base, "apache")));
	if (strstr(recipe, "FROM caddy:"))
		return !recipe_publishes_files(recipe) &&
		       (!is_proxy(r, directory) || strstr(recipe, "reverse_proxy"));
	return !(cstr_starts(base, "node") && strstr(recipe, "FROM python:"));
}

/* The service keeps its port, so that its siblings and its domain still find it. */
void review_offer_recipe(const struct review *r, struct dom *finding, const struct dom *service)
{
	const struct review_image image = review_image_of(r, service);
	const struct dom *mounted = review_mounted_program(r, service);
	struct recipe_request request = review_code_of(r, service);
	if (mounted)
		request.top = compose_path(r->compose, "/", dom_text(mounted, "source", ""));
	request.backend = review_backend_of(r, service, is_proxy(r, request.top));
	/* A recipe has Apache in its place. */
	const struct dom *front = front_of(r, service, request.top);
	const char *port = front ? "8080" : review_port_of(r, service), *recipe;
	if ((image.builder ? image.builder != service : !mounted) || !port ||
	    dom_at(service, "build.dockerfile_inline") || installs_tools(&image) ||
	    declares_more(&image) || has_own_steps(review_program_text(r, service)) ||
	    recipe_write(r->arena, &request, &recipe, &(struct err){ 0 }) != 0 ||
	    !can_replace(r, service, request.top, recipe))
		return;
	/* A recipe's program runs in its own directory, and would miss data beside its earlier place. */
	const char *place = dom_text(mounted, "target", image.workdir);
	const bool moves = !cstr_eq(place, strstr(recipe, "FROM php:") ? "/var/www/app" : "/app");
	dom_each(moves ? dom_find(service, "volumes") : NULL, mount)
		if (!is_code(r, service, mount) &&
		    review_is_within(dom_text(mount, "target", ""), place))
			return;
	struct dom *remedy =
		review_remedy(finding, "build %s by a recipe for production, in place of its %s",
			      service->key, image.builder ? "Dockerfile" : "image");
	if (mounted || !cstr_eq(image.code, image.context))
		review_set_context(r, remedy, service, request.top);
	add_edits(r, remedy, service, recipe);
	if (front) {
		dom_put_text(remedy, "drops", arena_strdup(r->arena, front->key));
		dom_put_text(remedy, "effect",
			     arena_printf(r->arena, "%s and of %s", dom_text(remedy, "effect", ""),
					  front->key));
		review_edit(remedy, "--set", "%s=", front->key);
		review_edit(remedy, "--set", "%s.ports=", service->key);
		review_edit(remedy, "--set", "%s.expose=!override [%s]", service->key, port);
	}
	if (!cstr_eq(dom_text(service, "environment.PORT", ""), port))
		review_set_variable(remedy, service->key, "PORT", port);
	dom_each(dom_find(service, "volumes"), mount)
		if (review_is_source(r, service, mount) && !moves)
			review_add_unmount(r, remedy, service, dom_text(mount, "target", ""));
		else if (is_code(r, service, mount))
			review_edit(remedy, "--set", "%s.volumes.%s=", service->key,
				    dom_text(mount, "target", ""));
}

/* ---- a Dockerfile that copies what a developer has built before ---- */

/* clang-format off */
static const struct artifact {
	const char *directory, *manifest, *text;
	const char *base, *base_end; /* with Java's version between them, if there is an end */
	const char *command;
} artifacts[] = {
	{ "target",     "pom.xml",      "",          "maven:3-eclipse-temurin-", "",     "mvn -B -DskipTests package" },
	{ "build/libs", "gradlew",      "",          "eclipse-temurin:",         "-jdk", "sh gradlew --no-daemon assemble && rm -f build/libs/*-plain.jar" },
	{ "dist",       "package.json", "\"build\"", "node:26",                  NULL,   "npm install && npm run build" },
	{ "build",      "package.json", "\"build\"", "node:26",                  NULL,   "npm install && npm run build" },
};
/* clang-format on */

/* The line's only source, as a path from the context, if it is a plain COPY or ADD. */
static const char *source_in(const struct review *r, struct str line, const struct dom *arguments)
{
	const struct str verb = str_cut(&line, ' ');
	line = str_trim(line);
	const char *source = arena_str(r->arena, str_cut(&line, ' '));
	if ((!str_eq_c(verb, "COPY") && !str_eq_c(verb, "ADD")) || strchr("-[<", source[0]) ||
	    str_find(str_trim(line), ' ') >= 0)
		return NULL;
	const char *name = source + strspn(source, "${");
	if (source[0] == '$')
		source = dom_text(
			dom_find(arguments, arena_str(r->arena, str_n(name, strcspn(name, "}")))),
			"", "");
	return compose_path(r->compose, "/", source) + 1;
}

static const struct artifact *find_lacking(const struct review *r, const char *context,
					   const char *source)
{
	for (const struct artifact *a = artifacts; source && a < artifacts + ARRAY_LEN(artifacts);
	     a++) {
		const char *manifest = review_read_in(r, context, a->manifest);
		if (review_is_within(source, a->directory) && manifest[0] &&
		    strstr(manifest, a->text) &&
		    r->disk.list(r->disk.arg, &r->compose->arena,
				 compose_path(r->compose, context, a->directory),
				 &(struct compose_entry *){ NULL },
				 &(struct err){ 0 }) == E_NOTFOUND)
			return a;
	}
	return NULL;
}

/* The first release with long-term support that is as new as the image's Java. */
static unsigned java_of(struct str tag)
{
	static const unsigned versions[] = { 8, 11, 17, 21, 25 };
	(void)str_cut(&tag, ':');
	unsigned named = 0;
	for (size_t i = 0; i < tag.len && (named == 0 || isdigit((unsigned char)tag.p[i])); i++)
		named = isdigit((unsigned char)tag.p[i])
				? named % 100 * 10 + (unsigned)(tag.p[i] - '0')
				: 0;
	for (size_t i = 0; named > 0 && i < ARRAY_LEN(versions); i++)
		if (versions[i] >= named)
			return versions[i];
	return 17;
}

/* Writes the Dockerfile with such lines copying from the stage `package`, which is still to be added. */
static const struct artifact *redirect_copies(const struct review *r,
					      const struct review_image *image, struct buf *head,
					      struct buf *stages)
{
	const struct artifact *found = NULL;
	struct dom *arguments = dom_new(r->arena, DOM_MAP);
	for (struct str rest = image->dockerfile; rest.len > 0;) {
		struct str line = str_cut(&rest, '\n');
		line.len -= str_ends(line, STR("\r"));
		struct str value =
			str_from(line, str_starts(line, STR("ARG ")) ? strlen("ARG ") : line.len);
		const char *name = arena_str(r->arena, str_cut(&value, '='));
		dom_put_text(arguments, name,
			     dom_text(dom_find(dom_at(image->builder, "build.args"), name), "",
				      value.p ? arena_str(r->arena, value) : NULL));
		const char *source = source_in(r, str_trim(line), arguments);
		const struct artifact *lacking = find_lacking(r, image->context, source);
		struct buf *out = stages->len > 0 || str_starts(line, STR("FROM ")) ? stages : head;
		found = lacking ? lacking : found;
		line = lacking ? str_trim(line) : line;
		if (lacking)
			buf_printf(out, "COPY --from=package /src/%s" STR_FMT "\n", source,
				   STR_ARG(str_from(line, (size_t)str_rfind(line, ' '))));
		else
			buf_printf(out, STR_FMT "\n", STR_ARG(line));
	}
	return found;
}

/* Git ignores these files, and the image does not need them. */
static void check_env_copies(const struct review *r, const struct dom *service,
			     const struct review_image *image)
{
	AUTO_BUF struct buf kept = BUF_INIT;
	const char *lacking = NULL;
	for (struct str rest = image->dockerfile; rest.len > 0;) {
		struct str line = str_cut(&rest, '\n');
		line.len -= str_ends(line, STR("\r"));
		const char *source = source_in(r, str_trim(line), NULL);
		if (source &&
		    (cstr_starts(source, ".env") || str_ends(str_of(source), STR("/.env")) ||
		     cstr_eq(source, "next-env.d.ts")) &&
		    !strpbrk(source, "*?") &&
		    !dom_lists(dom_find(r->index, "files"),
			       compose_path(r->compose, image->context, source)))
			lacking = source;
		else
			buf_printf(&kept, STR_FMT "\n", STR_ARG(line));
	}
	if (!lacking || !str_is_text(image->dockerfile))
		return;
	struct dom *remedy = review_remedy(
		review_find(r, service, "the Dockerfile of %s copies %s, which the commit lacks",
			    service->key, lacking),
		"build %s without the line that copies %s", service->key, lacking);
	dom_put_bool(remedy, "keepsProgram", true);
	review_set_dockerfile(remedy, service, arena_strdup(r->arena, buf_cstr(&kept)));
}

/* Tags of early access remain. */
static void check_java(const struct review *r, const struct dom *service,
		       const struct review_image *image)
{
	AUTO_BUF struct buf text = BUF_INIT;
	bool is_gone = false;
	for (struct str rest = image->dockerfile; rest.len > 0;) {
		struct str line = str_cut(&rest, '\n');
		line.len -= str_ends(line, STR("\r"));
		if (str_starts(line, STR("FROM openjdk:"))) {
			line = str_from(line, strlen("FROM "));
			const struct str base = str_cut(&line, ' ');
			buf_printf(&text, "FROM eclipse-temurin:%u-jdk%s%s", java_of(base),
				   review_text_mentions(arena_str(r->arena, base), "alpine")
					   ? "-alpine"
					   : "",
				   line.len > 0 ? " " : "");
			is_gone |= !review_text_mentions(arena_str(r->arena, base), "ea");
		}
		buf_printf(&text, STR_FMT "\n", STR_ARG(line));
	}
	if (!is_gone || !str_is_text(image->dockerfile))
		return;
	struct dom *remedy = review_remedy(
		review_find(r, service,
			    "%s is built on openjdk, most of whose tags Docker Hub has removed",
			    service->key),
		"build %s on eclipse-temurin", service->key);
	dom_put_bool(remedy, "keepsProgram", true);
	review_set_dockerfile(remedy, service, arena_strdup(r->arena, buf_cstr(&text)));
}

/* The developer has run the build before `docker build`, and `COPY . .` has taken its result. */
static void check_unbuilt_start(const struct review *r, const struct dom *service,
				const struct review_image *image)
{
	const char *text = arena_str(r->arena, image->dockerfile);
	if (!strstr(review_program_text(r, service), "dist/") || strstr(text, "--from") ||
	    review_text_mentions(
		    arena_printf(r->arena, "%s %s", text, review_program_text(r, service)),
		    "build tsc compile") ||
	    strstr(review_read_in(r, image->context, "package.json"), "install\":") ||
	    !find_lacking(r, image->context, "dist"))
		return;
	struct dom *finding = review_find(
		r, service, "%s starts a program in dist, which nothing builds", service->key);
	dom_put_text(finding, "otherwise",
		     "add `RUN npm install && npm run build` to its Dockerfile");
	review_offer_recipe(r, finding, service);
}

/* These images start an interpreter's prompt, which ends at once. */
static void check_command(const struct review *r, const struct dom *service,
			  const struct review_image *image)
{
	const char *program = review_program_text(r, service);
	if (program[strspn(program, " \n")] || (!str_starts(image->program.base, STR("node:")) &&
						!str_starts(image->program.base, STR("python:"))))
		return;
	struct dom *finding = review_find(r, service, "%s has no command", service->key);
	dom_put_bool(finding, "silent", true); /* facts.c has the warning */
	review_offer_recipe(r, finding, service);
}

void review_artifacts(const struct review *r, const struct dom *service)
{
	AUTO_BUF struct buf head = BUF_INIT, stages = BUF_INIT;
	const struct review_image image = review_image_of(r, service);
	const char *own = compose_relative(r->compose, r->compose->cwd,
					   compose_path(r->compose, image.context, "Dockerfile"));
	if (dom_at(service, "build.dockerfile_inline") && dom_lists(r->changed, own))
		review_find(
			r, NULL,
			"this commit changes %s, but %s is built from dockerfile_inline; change "
			"that in the production file",
			own, service->key);
	if (r->is_first && r->index) {
		check_env_copies(r, service, &image);
		check_java(r, service, &image);
		check_unbuilt_start(r, service, &image);
		check_command(r, service, &image);
	}
	const struct artifact *a = r->is_first ? redirect_copies(r, &image, &head, &stages) : NULL;
	if (!a)
		return;
	struct dom *finding =
		review_find(r, service, "the Dockerfile of %s copies %s, which the commit lacks",
			    service->key, a->directory);
	dom_put_text(finding, "otherwise", "add a stage that builds it to the Dockerfile");
	const char *ignored = review_read_in(r, image.context, ".dockerignore");
	if (cstr_starts(ignored, "*\n") || strstr(ignored, "\n*\n") || strstr(ignored, "src") ||
	    strstr(buf_cstr(&stages), "--from=0") || !str_is_text(image.dockerfile))
		return;
	const char *version = a->base_end ? arena_printf(r->arena, "%u%s",
							 java_of(image.program.base), a->base_end)
					  : "";
	struct dom *remedy = review_remedy(
		finding, "build %s from a copy of its Dockerfile, with a stage that makes %s",
		service->key, a->directory);
	dom_put_bool(remedy, "keepsProgram", true);
	review_set_dockerfile(
		remedy, service,
		arena_printf(r->arena, "%sFROM %s%s AS package\nWORKDIR /src\nCOPY . .\nRUN %s\n%s",
			     buf_cstr(&head), a->base, version, a->command, buf_cstr(&stages)));
}
