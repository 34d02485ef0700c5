/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/review/review_int.h"

#define DEVELOPMENT "dev development"
#define RELOADERS   "dev runserver nodemon watch reload inspect"
#define LIBRARIES   "node_modules bundle vendor venv"
#define TOOLS       "adminer phpmyadmin pgadmin4 mongo-express mailhog maildev mailpit mailcatcher"
#define STORES      "postgres postgis mysql mariadb mongo redis valkey memcached rabbitmq minio"

static void add_change(const struct review *r, struct buf *flags, const struct dom *service,
		       const char *section, const char *key)
{
	review_add_flag(r, flags, "--set",
			arena_printf(r->arena, "%s.%s%s=", service->key, section, key));
}

static void add_volume(const struct review *r, struct buf *flags, const struct dom *service,
		       const char *target)
{
	review_add_flag(r, flags, "--set",
			arena_printf(r->arena, "%s.volumes.%s=%s", service->key, target, target));
}

static bool has_mount(const struct dom *service, const char *key, const char *path)
{
	dom_each(dom_find(service, "volumes"), mount)
		if (cstr_eq(dom_text(mount, key, ""), path))
			return true;
	return false;
}

static const char *context_of(const struct review *r, const struct dom *service)
{
	return compose_path(r->compose, r->compose->directory,
			    dom_text(service, "build.context", "."));
}

static bool is_source(const struct review *r, const struct dom *service, const struct dom *mount)
{
	return dom_find(service, "build") && cstr_eq(dom_text(mount, "type", ""), "bind") &&
	       cstr_eq(compose_path(r->compose, "/", dom_text(mount, "source", "")),
		       context_of(r, service));
}

static bool mounts_source(const struct review *r, const struct dom *service)
{
	dom_each(dom_find(service, "volumes"), mount)
		if (is_source(r, service, mount))
			return true;
	return false;
}

static bool has_other_dockerfile(const struct review *r, const struct dom *service)
{
	return review_mentions(dom_at(service, "build.dockerfile"), DEVELOPMENT) &&
	       review_read(r, compose_path(r->compose, context_of(r, service), "Dockerfile"));
}

bool review_is_development(const struct review *r, const struct dom *service)
{
	return mounts_source(r, service) || has_other_dockerfile(r, service) ||
	       review_mentions(dom_at(service, "build.target"), DEVELOPMENT);
}

bool review_is_store(const struct dom *service)
{
	return review_mentions(dom_find(service, "image"), STORES);
}

/* A volume for libraries would hide those of each new image. */
static void undo_development(const struct review *r, const struct dom *service, struct buf *flags)
{
	static const char *const programs[] = { "command", "entrypoint" };
	static const char *const maps[] = { "environment", "build.args" };
	const bool is_replaced = has_other_dockerfile(r, service);
	dom_each(dom_find(service, "volumes"), mount)
		if (is_source(r, service, mount) ||
		    review_mentions(dom_find(mount, "target"), LIBRARIES))
			add_change(r, flags, service, "volumes.", dom_text(mount, "target", ""));
	const char *data = review_data_directory(
		r, compose_path(r->compose, context_of(r, service), "Dockerfile"));
	if (data && r->is_first && !has_mount(service, "target", data))
		add_volume(r, flags, service, data);
	if (is_replaced)
		add_change(r, flags, service, "build.", "dockerfile");
	if (review_mentions(dom_at(service, "build.target"), DEVELOPMENT))
		add_change(r, flags, service, "build.", "target");
	for (size_t i = 0; i < ARRAY_LEN(programs); i++) {
		const struct dom *program = dom_find(service, programs[i]);
		if (review_mentions(program, RELOADERS) ||
		    (dom_first(program) && is_replaced && dom_find(service, "ports")))
			add_change(r, flags, service, "", programs[i]);
	}
	for (size_t i = 0; i < ARRAY_LEN(maps); i++)
		dom_each(dom_at(service, maps[i]), value)
			if (cstr_eq(value->text, "development"))
				review_add_flag(r, flags, "--set",
						arena_printf(r->arena, "%s.%s.%s=production",
							     service->key, maps[i], value->key));
	if (review_mentions(dom_find(service, "labels"), "localhost"))
		add_change(r, flags, service, "", "labels");
}

static void check_development(const struct review *r, const struct dom *service)
{
	AUTO_BUF struct buf flags = BUF_INIT;
	if (!(r->is_first ? review_is_development(r, service) : mounts_source(r, service)))
		return;
	undo_development(r, service, &flags);
	(r->is_first && r->is_strict ? compose_obstruct : compose_warn)(
		r->compose, service,
		"%s %s for development. To run its final image, whose files each push replaces, "
		"run `%s remote%s`",
		service->key, mounts_source(r, service) ? "mounts its source, as" : "is built",
		r->command, buf_cstr(&flags));
}

static bool runs_stage_for_development(const struct dom *service)
{
	return review_mentions(dom_at(service, "build.target"), DEVELOPMENT) &&
	       !dom_first(dom_find(service, "command")) &&
	       !dom_first(dom_find(service, "entrypoint"));
}

/* Why production needs no such service, or NULL. */
static const char *why_needless(const struct review *r, const struct dom *service)
{
	if (review_mentions(dom_find(service, "volumes"), "docker.sock"))
		return "needs a Docker daemon";
	if (review_mentions(dom_find(service, "image"), TOOLS) ||
	    review_mentions(dom_at(service, "build.dockerfile"), TOOLS))
		return "is a tool for developers";
	for (const struct dom *other = dom_find(r->compose->model, "services")->first;
	     other != service && runs_stage_for_development(service); other = other->next)
		if (runs_stage_for_development(other) &&
		    cstr_eq(context_of(r, other), context_of(r, service)) &&
		    cstr_eq(dom_text(other, "build.dockerfile", ""),
			    dom_text(service, "build.dockerfile", "")))
			return "is a second development stage of one Dockerfile";
	return NULL;
}

static bool takes_variables(const struct dom *service)
{
	dom_each(dom_find(service, "environment"), variable)
		if (variable->marks & COMPOSE_HIDDEN)
			return true;
	return false;
}

/* Under Docker, such a program finds .env in its image or in its mounted source. */
static void check_dot_env(const struct review *r, const struct dom *service)
{
	AUTO_BUF struct buf flags = BUF_INIT;
	struct compose *c = r->compose;
	if (!dom_find(service, "build") || !cstr_eq(context_of(r, service), c->directory) ||
	    !c->stored->first || takes_variables(service))
		return;
	review_add_flag(r, &flags, "--set",
			arena_printf(r->arena, "%s.env_file=.env", service->key));
	compose_warn(c, service,
		     "%s gets no stored variable, and its image has no .env. If its program reads "
		     "that file, run `%s remote%s`",
		     service->key, r->command, buf_cstr(&flags));
}

static void advise_variable(const struct review *r, const struct dom *service, const char *section,
			    const struct dom *value, const char *finding)
{
	AUTO_BUF struct buf name = BUF_INIT, flags = BUF_INIT;
	if (value->marks & COMPOSE_HIDDEN)
		return;
	review_add_flag(r, &name, "", value->key);
	review_add_flag(r, &flags, "--set",
			arena_printf(r->arena, "%s.%s.%s=$%s", service->key, section, value->key,
				     value->key));
	compose_warn(
		r->compose, value,
		"%s has %s. Export production's value, and run `%s env set%s` and `%s remote%s`",
		service->key, finding, r->command, buf_cstr(&name), r->command, buf_cstr(&flags));
}

static void check_fixed_values(const struct review *r, const struct dom *service)
{
	dom_each(dom_at(service, "build.args"), arg)
		if (review_mentions(arg, "http://localhost http://127.0.0.1"))
			advise_variable(r, service, "build.args", arg,
					"an address that visitors cannot reach");
	dom_each(dom_find(service, "environment"), value) {
		const struct dom *name = dom_from(value, DOM_TEXT, value->key);
		if (dom_text(value, "", "")[0] && review_mentions(name, "secret") &&
		    !review_mentions(name, "file"))
			advise_variable(r, service, "environment", value, "a committed secret");
	}
}

/* A deploy token may mount no path of a server. */
static void check_server_paths(const struct review *r, const struct dom *service)
{
	AUTO_BUF struct buf flags = BUF_INIT;
	dom_each(dom_find(service, "volumes"), mount) {
		const char *path = dom_text(mount, "source", ""),
			   *target = dom_text(mount, "target", "");
		unsigned users = 0;
		if (path[0] != '/' || (dom_find(mount, "source")->marks & COMPOSE_LOCAL) ||
		    cstr_starts(path, r->compose->cwd))
			continue;
		dom_each(dom_find(r->compose->model, "services"), other)
			users += has_mount(other, "source", path);
		if (cstr_eq(path, "/etc/localtime") || cstr_eq(path, "/etc/timezone"))
			add_change(r, &flags, service, "volumes.", target);
		else if (users == 1 && !dom_true(mount, "read_only"))
			add_volume(r, &flags, service, target);
	}
	if (flags.len > 0)
		compose_warn(r->compose, service,
			     "%s mounts paths of the server. If it needs no file that is there "
			     "now, run `%s remote%s`",
			     service->key, r->command, buf_cstr(&flags));
}

static void check_shared_names(const struct review *r, const char *section)
{
	struct compose *c = r->compose;
	dom_each(dom_find(c->model, section), entry) {
		const char *own =
			arena_printf(r->arena, "%s_%s", dom_text(c->model, "name", ""), entry->key);
		if (!dom_true(entry, "external") && !cstr_eq(dom_text(entry, "name", own), own))
			compose_warn(c, entry,
				     "the key 'name' puts %s outside of the project. Unless "
				     "another project "
				     "shares it, run `%s remote --set %s.%s.name=`",
				     entry->key, r->command, section, entry->key);
	}
}

struct dom *review_services(const struct review *r)
{
	struct dom *needless = dom_new(r->arena, DOM_LIST);
	dom_each(dom_find(r->compose->model, "services"), service) {
		const char *why = r->is_first ? why_needless(r, service) : NULL;
		if (why) {
			compose_warn(r->compose, service,
				     "%s %s. To leave the service out, run `%s remote --set %s=`",
				     service->key, why, r->command, service->key);
			dom_put_text(needless, NULL, service->key);
			continue;
		}
		check_development(r, service);
		if (r->is_first) {
			check_server_paths(r, service);
			check_dot_env(r, service);
			check_fixed_values(r, service);
		}
	}
	if (r->is_first) {
		check_shared_names(r, "volumes");
		check_shared_names(r, "networks");
	}
	return needless;
}
