/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/review/review_int.h"
#include "roles/mesos/dev_servers.h"

#define MADE_NAMES REVIEW_DATA_NAMES " log logs cache tmp static staticfiles" /* start empty */

bool review_has_mount(const struct dom *service, const char *key, const char *path)
{
	dom_each(dom_find(service, "volumes"), mount)
		if (cstr_eq(dom_text(mount, key, ""), path))
			return true;
	return false;
}

static bool has_port(const struct dom *service)
{
	return dom_first(dom_find(service, "ports")) || dom_first(dom_find(service, "expose"));
}

bool review_declares_port(const struct dom *service, unsigned port)
{
	dom_each(dom_find(service, "ports"), row)
		if (strtoul(dom_text(row, "target", ""), NULL, 10) == port)
			return true;
	dom_each(dom_find(service, "expose"), row)
		if (strtoul(row->text, NULL, 10) == port)
			return true;
	return !has_port(service);
}

bool review_is_store(const struct dom *service)
{
	return review_mentions(dom_find(service, "image"), REVIEW_STORES) &&
	       !review_mentions(dom_find(service, "image"), "express commander exporter backup mc");
}

bool review_runs_store(const struct review *r, const struct dom *service)
{
	return review_is_store(service) ||
	       review_text_mentions(arena_str(r->arena, review_image_of(r, service).program.base),
				    REVIEW_STORES);
}

bool review_serves_files(const struct review *r, const struct dom *service)
{
	return review_text_mentions(arena_str(r->arena, review_image_of(r, service).program.base),
				    REVIEW_PROXIES);
}

bool review_is_step(const struct dom *service)
{
	return !dom_find(service, "ports") &&
	       review_text_mentions(
		       service->key,
		       "pre-start migrate migration migrations migrator seed init setup");
}

bool review_needs_docker(const struct dom *service)
{
	return review_has_mount(service, "source", "/var/run/docker.sock") ||
	       review_has_mount(service, "source", "/run/docker.sock");
}

/* ---- the program ---- */

/* A worker's command is what makes it another program than its image's. */
static bool may_reset_command(const struct review *r, const struct dom *service)
{
	const char *context = review_image_of(r, service).code;
	if (!context || !review_has_command(service))
		return false;
	dom_each(has_port(service) ? NULL : review_services_of(r), other)
		if (other != service && cstr_eq(review_image_of(r, other).code, context))
			return false;
	return true;
}

/* Under Docker, the mount has kept the uploads. A volume over installed packages would keep old ones. */
void review_add_unmount(const struct review *r, struct dom *remedy, const struct dom *service,
			const char *target)
{
	review_edit(remedy, "--set", "%s.volumes.%s=", service->key, target);
	dom_each(dom_find(service, "volumes"), mount) {
		const char *path = dom_text(mount, "target", "");
		if (cstr_eq(dom_text(mount, "type", ""), "volume") &&
		    review_is_within(path, target) &&
		    review_text_mentions(strrchr(path, '/'), REVIEW_INSTALLED_CODE))
			review_edit(remedy, "--set", "%s.volumes.%s=", service->key, path);
	}
	dom_each(review_upload_directories(r, service), name) {
		const char *path = compose_path(r->compose, target, name->text);
		if (review_has_mount(service, "target", path))
			continue;
		/* As a relative path, it is one volume for all services that had the mount. */
		review_edit(
			remedy, "--set", "%s.volumes.%s=./%s:%s", service->key, path,
			compose_relative(r->compose, r->compose->directory,
					 compose_path(r->compose, review_image_of(r, service).code,
						      name->text)),
			path);
		dom_put_text(remedy, "effect",
			     arena_printf(r->arena, "%s, and keep %s in a volume",
					  dom_text(remedy, "effect", ""), path));
	}
}

/* Once the service has run, the mount's volume may hold data. */
static void check_source(const struct review *r, const struct dom *service, const char *target)
{
	const char *name = service->key;
	struct dom *finding = review_find(
		r, service,
		"%s mounts its source at %s, which hides the files that its image has there", name,
		target);
	if (!review_has_program(r, service, target))
		dom_put_text(finding, "otherwise",
			     arena_printf(r->arena,
					  "the program is only in that mount, which takes at most "
					  "2 MB. Add the line `COPY . %s` to the Dockerfile",
					  target));
	if (!r->is_first)
		return;
	dom_put_bool(finding, "blocks", true);
	/* Without the mount, the web server in front would still lack what a build makes. */
	const bool has_front = review_text_mentions(review_base_of(r, service), "fpm");
	if (has_front)
		review_offer_recipe(r, finding, service);
	review_add_unmount(r, review_remedy(finding, "remove the mount of %s at %s", name, target),
			   service, target);
	if (may_reset_command(r, service)) {
		struct dom *remedy = review_remedy(
			finding, "remove the mount of %s at %s, and run its image's command", name,
			target);
		review_add_unmount(r, remedy, service, target);
		review_edit(remedy, "--set", "%s.command=", name);
	}
	if (!has_front)
		review_offer_recipe(r, finding, service);
	review_offer_copy(r, finding, service, target);
}

/* Beside a Dockerfile.dev, the plain one is for production, and often has another port. */
static void offer_other_dockerfile(const struct review *r, struct dom *finding,
				   const struct dom *service, bool resets)
{
	const char *name = service->key, *own = dom_text(service, "build.dockerfile", "Dockerfile");
	const char *text = review_read(
		r, compose_path(r->compose, dom_text(service, "build.context", "/"), "Dockerfile"));
	if (!text || !review_text_mentions(own, "dev development local"))
		return;
	const struct exposed_port found = exposed_read(str_of(text), NULL);
	const unsigned port = found.port != 0 ? found.port : found.may_be_80 ? 80 : 0;
	struct dom *remedy = review_remedy(finding, "build %s from Dockerfile, not %s", name, own);
	review_edit(remedy, "--set", "%s.build.dockerfile=Dockerfile", name);
	if (dom_at(service, "build.target"))
		review_edit(remedy, "--set", "%s.build.target=", name);
	if (resets)
		review_edit(remedy, "--set", "%s.command=", name);
	if (port == 0 || review_declares_port(service, port) || !r->domains ||
	    strchr(r->domains, ':'))
		return;
	review_edit(remedy, "--set", "%s.ports=", name);
	review_edit(remedy, "--set", "%s.expose=[%u]", name, port);
}

static void check_server(const struct review *r, const struct dom *service)
{
	const char *name = service->key, *program = review_program_text(r, service);
	const struct recipe_request code = review_code_of(r, service);
	const char *server = dev_server_in(program);
	server = server || !recipe_runs_flask(r->arena, &code, program) ? server
									: "Flask's app.run()";
	if (!server)
		return;
	struct dom *finding = review_find(r, service, "%s starts a server for development", name);
	dom_put_text(finding, "otherwise",
		     arena_printf(r->arena,
				  "its command or a script of that has %s. Give the service a "
				  "command for production in the production file",
				  server));
	const bool resets = may_reset_command(r, service);
	if (resets)
		review_edit(review_remedy(finding, "run the command of the image in %s, not %s",
					  name, server),
			    "--set", "%s.command=", name);
	offer_other_dockerfile(r, finding, service, resets);
	if (dom_at(service, "build.target")) {
		struct dom *remedy = review_remedy(
			finding, "run the Dockerfile's last stage in %s, not %s", name, server);
		review_edit(remedy, "--set", "%s.build.target=", name);
		if (resets)
			review_edit(remedy, "--set", "%s.command=", name);
	}
	review_offer_server(r, finding, service);
	review_offer_recipe(r, finding, service);
}

static void check_git(const struct review *r, const struct dom *service)
{
	dom_each(review_image_of(r, service).instructions, instruction)
		if ((cstr_eq(instruction->first->text, "COPY") ||
		     cstr_eq(instruction->first->text, "ADD")) &&
		    !cstr_starts(dom_text(instruction->first->next, "", ""), "--from"))
			for (const struct dom *word = instruction->first; word->next;
			     word = word->next)
				if (review_is_within(compose_path(r->compose, "/", word->text),
						     "/.git") &&
				    !strchr(word->text, '*'))
					dom_put_bool(
						review_find(
							r, service,
							"the Dockerfile of %s copies .git, which "
							"the build of a push does not see; remove "
							"that line",
							service->key),
						"fails", true);
}

/* ---- settings for development ---- */

static void check_django(const struct review *r, const struct dom *service)
{
	const struct recipe_request code = review_code_of(r, service);
	if (!dom_find(service, "build") || review_serves_files(r, service) ||
	    !recipe_django_directory(&code))
		return;
	const char *path = recipe_django_settings(r->arena, &code);
	const char *text = path ? review_read_in(r, code.top, path) : "";
	const char *hosts = strstr(text, "\nALLOWED_HOSTS = [");
	const char *line = hosts ? arena_str(r->arena, str_n(hosts, strcspn(hosts, "]"))) : "*";
	const bool has_only_sqlite =
		strstr(text, "backends.sqlite3") &&
		!review_text_mentions(text,
				      "postgresql mysql postgis DATABASE_URL dj_database_url");
	const char *fault =
		strstr(text, "\nDEBUG = True")
			? "has DEBUG = True, which shows visitors the code and the settings"
		: !strpbrk(line, "*(") && !(r->domains && strstr(line, r->domains))
			? "lacks the domain in ALLOWED_HOSTS, so Django refuses all visitors"
		: has_only_sqlite && !dom_find(service, "volumes") ? "keeps SQLite in no volume"
								   : NULL;
	if (fault &&
	    !strstr(dom_text(service, "build.dockerfile_inline", ""), "production_settings")) {
		struct dom *finding = review_find(r, NULL, "%s %s", path, fault);
		dom_put_text(finding, "otherwise", "change that file");
		review_offer_django(r, finding, service);
	}
	dom_each(has_only_sqlite ? review_services_of(r) : NULL, other)
		if (review_mentions(dom_find(other, "image"), REVIEW_SQL_STORES))
			review_find(
				r, NULL,
				"%s names only SQLite, so the data would not be in the service %s "
				"or its volume; change DATABASES",
				path, other->key);
}

static bool takes_variables(const struct compose *c, const struct dom *service)
{
	dom_each(dom_find(service, "secrets"), use)
		if (dom_find(dom_find(dom_find(c->model, "secrets"), dom_text(use, "source", "")),
			     "environment"))
			return true;
	dom_each(dom_find(service, "environment"), variable)
		if (variable->marks & COMPOSE_HIDDEN)
			return true;
	return false;
}

/* Under Docker, such a program finds .env in its image or in its mounted source. */
static void check_dot_env(const struct review *r, const struct dom *service)
{
	struct compose *c = r->compose;
	if (!dom_find(service, "build") ||
	    !cstr_eq(review_image_of(r, service).context, c->directory) || !c->stored->first ||
	    takes_variables(c, service))
		return;
	struct dom *finding = review_find(
		r, service, "%s gets no stored variable, and its image has no .env", service->key);
	review_edit(review_remedy(finding, "give %s the stored variables", service->key), "--set",
		    "%s.env_file=.env", service->key);
}

/* Any other service may be meant to end. */
static bool is_server(const struct review *r, const struct dom *service)
{
	if (has_port(service) || review_is_store(service) ||
	    (review_services_of(r)->count == 1 && review_port_variable(r, service)))
		return true;
	return !review_is_step(service) &&
	       (dom_find(service, "healthcheck") ||
		(review_port_of(r, service) && !review_has_command(service)) ||
		review_text_mentions(review_command_of(r, service), REVIEW_SERVERS));
}

/* facts.c has the warning. */
static void check_restart(const struct review *r)
{
	struct dom *remedy = NULL;
	dom_each(review_services_of(r), service) {
		if (dom_find(service, "restart") || dom_at(service, "deploy.restart_policy") ||
		    dom_at(service, "x-dcos.schedule") || !is_server(r, service))
			continue;
		if (!remedy) {
			struct dom *finding = review_find(r, NULL, "nothing restarts a server");
			dom_put_bool(finding, "silent", true);
			remedy = review_remedy(finding, "restart the servers after a crash");
		}
		review_edit(remedy, "--set", "%s.restart=unless-stopped", service->key);
	}
}

/* ---- mounts and names ---- */

/* A deploy token may mount no path of a server. */
static void check_server_path(const struct review *r, const struct dom *service,
			      const struct dom *mount)
{
	const char *path = dom_text(mount, "source", ""), *target = dom_text(mount, "target", "");
	const bool is_zone = cstr_eq(path, "/etc/localtime") || cstr_eq(path, "/etc/timezone");
	unsigned users = 0;
	dom_each(review_services_of(r), other)
		users += review_has_mount(other, "source", path);
	const bool is_file = strchr(strrchr(path, '/'), '.');
	if (!is_zone && (users > 1 || is_file || dom_true(mount, "read_only")))
		return;
	struct dom *finding =
		review_find(r, service, "%s mounts %s of the server", service->key, path);
	struct dom *remedy =
		is_zone ? review_remedy(finding, "remove that mount of %s from %s", path,
					service->key)
			: review_remedy(finding, "give %s a new volume in place of the server's %s",
					service->key, path);
	review_edit(remedy, "--set", "%s.volumes.%s=%s", service->key, target,
		    is_zone ? "" : target);
}

/* The translation warns of a missing file, and of a directory that is only read. */
static void check_lacking(const struct review *r, const struct dom *service,
			  const struct dom *mount)
{
	struct compose *c = r->compose;
	const char *path = dom_text(mount, "source", ""), *target = dom_text(mount, "target", "");
	const char *shown = compose_relative(c, c->cwd, path);
	if (review_is_store(service) || dom_true(mount, "read_only") ||
	    review_text_mentions(shown, MADE_NAMES) || strchr(strrchr(path, '/'), '.') ||
	    r->disk.list(r->disk.arg, &c->arena, path, &(struct compose_entry *){ NULL },
			 &(struct err){ 0 }) != E_NOTFOUND)
		return;
	review_find(
		r, mount,
		"the commit lacks %s, so %s starts with an empty %s, which hides what its image "
		"has there; if it needs files, commit them",
		shown, service->key, target);
}

/* A mount of a part of the code serves a developer's edits. A large one cannot be sent. */
static void check_copied(const struct review *r, const struct dom *service, const struct dom *mount)
{
	const struct review_image image = review_image_of(r, service);
	const struct recipe_request code = review_code_of(r, service);
	const char *source = dom_text(mount, "source", ""), *target = dom_text(mount, "target", "");
	if (!image.builder || !cstr_eq(review_path_in_image(r, &image, source), target) ||
	    review_text_mentions(strrchr(target, '/'), MADE_NAMES) ||
	    !recipe_has_code_in(&code, compose_relative(r->compose, image.code, source)))
		return;
	dom_each(review_services_of(r), other)
		if (review_has_mount(other, "source", source) && !review_image_of(r, other).builder)
			return;
	struct dom *finding = review_find(r, service, "%s mounts code at %s that its image has too",
					  service->key, target);
	review_edit(review_remedy(finding, "remove the mount of %s at %s", service->key, target),
		    "--set", "%s.volumes.%s=", service->key, target);
}

/* The translation refuses a large mount. A small one works, but installs no packages. */
static void check_contents(const struct review *r, const struct dom *service,
			   const struct dom *mount)
{
	AUTO_ARENA struct arena listing = ARENA_INIT;
	const char *source = dom_text(mount, "source", "");
	const bool is_program = mount == review_mounted_program(r, service);
	const bool is_large =
		r->disk.list(r->disk.arg, &listing, source, &(struct compose_entry *){ NULL },
			     &(struct err){ 0 }) == E_TOOBIG;
	if (review_is_store(service) || !(is_large || is_program))
		return;
	struct dom *finding =
		review_find(r, NULL, "%s has %s only by a mount", service->key, source);
	dom_put_bool(finding, "silent", true);
	if (is_program && (is_large || !review_read_in(r, source, "index.php")[0] ||
			   review_read_in(r, source, "composer.json")[0]))
		review_offer_recipe(r, finding, service);
	if (is_large && (dom_true(mount, "read_only") ||
			 review_text_mentions(review_base_of(r, service), REVIEW_PROXIES)))
		review_offer_contents(r, finding, service, mount);
}

static void check_mount(const struct review *r, const struct dom *service, const struct dom *mount)
{
	const struct dom *source = dom_find(mount, "source");
	if (!cstr_eq(dom_text(mount, "type", ""), "bind") || dom_text(source, "", "")[0] != '/' ||
	    review_is_source(r, service, mount))
		return;
	const bool is_local =
		(source->marks & COMPOSE_LOCAL) || review_is_within(source->text, r->compose->cwd);
	(is_local ? check_lacking : check_server_path)(r, service, mount);
	if (is_local) {
		check_copied(r, service, mount);
		check_contents(r, service, mount);
	}
}

static void check_shared_names(const struct review *r, const char *section)
{
	struct compose *c = r->compose;
	dom_each(dom_find(c->model, section), entry) {
		const char *own =
			arena_printf(r->arena, "%s_%s", dom_text(c->model, "name", ""), entry->key);
		if (dom_true(entry, "external") || cstr_eq(dom_text(entry, "name", own), own))
			continue;
		struct dom *finding = review_find(
			r, entry, "the key 'name' puts %s outside of the project", entry->key);
		review_edit(review_remedy(finding, "share %s with no other project", entry->key),
			    "--set", "%s.%s.name=", section, entry->key);
	}
}

/* A service with the repository's own code is never left out. */
static void check_docker(const struct review *r, const struct dom *service)
{
	struct dom *finding = review_find(r, service, "%s needs a Docker daemon", service->key);
	if (review_image_of(r, service).builder)
		return;
	struct dom *remedy = review_remedy(finding, "leave out %s, which cannot run", service->key);
	dom_put_text(remedy, "drops", arena_strdup(r->arena, service->key));
	review_edit(remedy, "--set", "%s=", service->key);
}

void review_services(const struct review *r)
{
	/* First, because a recipe may also replace the web server that shares such a mount. */
	dom_each(review_services_of(r), service)
		dom_each(r->is_first &&review_needs_docker(service) ? NULL
								    : dom_find(service, "volumes"),
			 mount)
			if (review_is_source(r, service, mount))
				check_source(r, service, dom_text(mount, "target", ""));
	dom_each(review_services_of(r), service) {
		if (r->is_first && review_needs_docker(service)) {
			check_docker(r, service);
			continue;
		}
		dom_each(r->is_first ? dom_find(service, "volumes") : NULL, mount)
			check_mount(r, service, mount);
		if (dom_find(service, "build")) {
			check_git(r, service);
			review_artifacts(r, service);
		}
		if (!r->is_first)
			continue;
		check_server(r, service);
		check_django(r, service);
		if (!r->is_dockerfile && !review_serves_files(r, service))
			check_dot_env(r, service);
	}
	if (!r->is_first)
		return;
	check_shared_names(r, "volumes");
	check_shared_names(r, "networks");
	check_restart(r);
}
