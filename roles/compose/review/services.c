/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/review/review_int.h"

#define STORES "postgres postgis mysql mariadb mongo redis valkey memcached rabbitmq minio"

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

bool review_is_store(const struct dom *service)
{
	return review_mentions(dom_find(service, "image"), STORES);
}

static void check_source(const struct review *r, const struct dom *service)
{
	AUTO_BUF struct buf flags = BUF_INIT;
	dom_each(dom_find(service, "volumes"), mount)
		if (is_source(r, service, mount))
			add_change(r, &flags, service, "volumes.", dom_text(mount, "target", ""));
	if (flags.len > 0)
		(r->is_first && r->is_strict ? compose_obstruct : compose_warn)(
			r->compose, service,
			"%s mounts its source, which hides the files that its image has there. To "
			"remove the mount, run `%s remote%s`",
			service->key, r->command, buf_cstr(&flags));
}

static bool needs_docker(const struct dom *service)
{
	return has_mount(service, "source", "/var/run/docker.sock") ||
	       has_mount(service, "source", "/run/docker.sock");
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
	AUTO_BUF struct buf flags = BUF_INIT;
	struct compose *c = r->compose;
	if (!dom_find(service, "build") || !cstr_eq(context_of(r, service), c->directory) ||
	    !c->stored->first || takes_variables(c, service))
		return;
	review_add_flag(r, &flags, "--set",
			arena_printf(r->arena, "%s.env_file=.env", service->key));
	compose_warn(c, service,
		     "%s gets no stored variable, and its image has no .env. If its program reads "
		     "that file, run `%s remote%s`",
		     service->key, r->command, buf_cstr(&flags));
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
		if (r->is_first && needs_docker(service)) {
			compose_warn(r->compose, service,
				     "%s needs a Docker daemon. To leave the service out, run `%s "
				     "remote --set %s=`",
				     service->key, r->command, service->key);
			dom_put_text(needless, NULL, service->key);
			continue;
		}
		check_source(r, service);
		if (r->is_first) {
			check_server_paths(r, service);
			check_dot_env(r, service);
		}
	}
	if (r->is_first) {
		check_shared_names(r, "volumes");
		check_shared_names(r, "networks");
	}
	return needless;
}
