/* SPDX-License-Identifier: Apache-2.0 */
#include "net/yaml_dom.h"
#include "roles/compose/load/exposed.h"
#include "roles/compose/review/review_int.h"

#define FIRST ". Do that first, because the other messages are about the present files"

static struct dom *services_of(const struct review *r)
{
	return dom_find(r->compose->model, "services");
}

/* ---- which files ---- */

static const char *find_compose_file(const struct review *r, const char *infix)
{
	static const char *const stems[] = { "compose", "docker-compose" };
	static const char *const endings[] = { "yaml", "yml" };
	for (size_t i = 0; i < ARRAY_LEN(stems); i++)
		for (size_t k = 0; k < ARRAY_LEN(endings); k++) {
			const char *name =
				arena_printf(r->arena, "%s%s.%s", stems[i], infix, endings[k]);
			if (review_read(r, name))
				return name;
		}
	return NULL;
}

/* The number of the file's services if all have an image or a build, else 0. */
static unsigned count_complete(const struct review *r, const char *file)
{
	const struct dom *documents = yaml_dom_read(r->arena, file, str_of(review_read(r, file)),
						    &(unsigned){ 0 }, &(struct err){ 0 });
	const struct dom *services = dom_find(dom_first(documents), "services");
	dom_each(services, service)
		if (!dom_find(service, "image") && !dom_find(service, "build"))
			return 0;
	return services ? services->count : 0;
}

static bool advise_production_files(const struct review *r)
{
	static const char *const infixes[] = { ".prod", ".production", "-prod", ".deploy" };
	const char *base = find_compose_file(r, ""), *own = NULL;
	for (size_t i = 0; !own && i < ARRAY_LEN(infixes); i++)
		own = find_compose_file(r, infixes[i]);
	if (!own)
		return false;
	const unsigned in_base = base ? count_complete(r, base) : 0;
	const bool is_whole = !base || (in_base > 0 && count_complete(r, own) >= in_base);
	(r->is_strict ? compose_obstruct : compose_warn)(
		r->compose, NULL,
		"%s seems meant for production, and is not used; run `%s remote%s%s -f %s`" FIRST,
		own, r->command, is_whole ? "" : " -f ", is_whole ? "" : base, own);
	return true;
}

static bool has_dockerfile(const struct review *r)
{
	dom_each(r->candidates, file)
		if (strstr(file->text, "Dockerfile"))
			return true;
	return false;
}

static void check_code_is_built(const struct review *r)
{
	dom_each(services_of(r), service)
		if (dom_find(service, "build"))
			return;
	if (review_read(r, "Dockerfile"))
		compose_warn(r->compose, NULL,
			     "no service builds the Dockerfile, so no image has the code of this "
			     "commit. "
			     "Give a service 'build: .' in the production file, or deploy the "
			     "Dockerfile alone "
			     "with `%s remote --dockerfile Dockerfile`",
			     r->command);
	else if (has_dockerfile(r))
		compose_warn(
			r->compose, NULL,
			"no service builds one of the repository's Dockerfiles, so no image has "
			"the code of this commit; give a service 'build:' in the production file");
}

/* ---- variables ---- */

static void check_unset(const struct review *r)
{
	AUTO_BUF struct buf names = BUF_INIT;
	dom_each(r->compose->unset, name)
		if (r->is_first || dom_true(name, ""))
			review_add_flag(r, &names, "", name->key);
	if (names.len > 0)
		compose_warn(r->compose, NULL,
			     "to store the variables that are not set, export them and run `%s env "
			     "set%s`",
			     r->command, buf_cstr(&names));
}

static void check_secrets(const struct review *r)
{
	AUTO_BUF struct buf names = BUF_INIT;
	struct compose *c = r->compose;
	const char *template = review_env_template(r);
	dom_each(c->variables, variable)
		if (variable->file && variable->text[0] &&
		    !dom_find(r->stand_ins, compose_relative(c, c->cwd, variable->file)) &&
		    review_mentions(dom_from(variable, DOM_TEXT, variable->key), "secret password"))
			review_add_flag(r, &names, "", variable->key);
	if (names.len > 0)
		compose_warn(c, NULL,
			     "all readers of the repository know the secrets in its .env; export "
			     "your own, and run `%s env set%s`",
			     r->command, buf_cstr(&names));
	if (template && !c->stored->first && !c->env_files->first && !c->is_obstructed)
		compose_warn(c, NULL,
			     "no variable is stored. Write production's .env after %s, and run `%s "
			     "env set --env-file .env`",
			     template, r->command);
}

/* ---- the domain ---- */

static unsigned exposed_port_of(const struct review *r, const struct dom *service)
{
	const char *file = dom_text(service, "build.dockerfile", NULL);
	if (!file)
		return 0;
	file = compose_path(r->compose, dom_text(service, "build.context", ""), file);
	return exposed_read(str_of(review_read(r, file)), NULL).port;
}

/* Such a service is a worker or a dashboard of the other, and no proxy in front of it. */
static bool shares_code(const struct dom *a, const struct dom *b)
{
	return dom_find(a, "build") &&
	       cstr_eq(dom_text(a, "build.context", ""), dom_text(b, "build.context", "")) &&
	       cstr_eq(dom_text(a, "build.dockerfile", ""), dom_text(b, "build.dockerfile", ""));
}

/* How likely visitors enter there; 0: not at all. */
static unsigned rank_as_site(const struct review *r, const struct dom *service)
{
	bool is_needed = false;
	dom_each(services_of(r), other)
		is_needed |= dom_find(dom_find(other, "depends_on"), service->key) &&
			     !shares_code(other, service);
	if (review_is_store(service))
		return 0;
	if (dom_find(service, "ports"))
		return is_needed ? 2 : 3;
	return dom_find(service, "expose") || exposed_port_of(r, service) != 0;
}

/* Whether it is the repository's own code, and its port is as open as that of `site`. */
static bool is_public(const struct dom *service, const struct dom *site)
{
	const struct dom *port = dom_first(dom_find(service, "ports"));
	return dom_find(service, "build") && port && !shares_code(service, site) &&
	       (!dom_find(port, "host_ip") ||
		dom_find(dom_first(dom_find(site, "ports")), "host_ip"));
}

static void add_domain(const struct review *r, struct buf *flags, const struct dom *service,
		       const char *host)
{
	const char *port = dom_text(dom_first(dom_find(service, "ports")), "target", "");
	dom_each(dom_find(service, "ports"), other)
		port = cstr_eq(dom_text(other, "target", ""), "443") ? "443" : port;
	if (cstr_eq(port, "443")) /* it has certificates of its own */
		review_add_flag(r, flags, "--set",
				arena_printf(r->arena, "%s.x-dcos.edge.TLS_PASSTHROUGH=true",
					     service->key));
	review_add_flag(
		r, flags, "--domain",
		arena_printf(r->arena, "%s=%s%s%s", service->key, host, port[0] ? ":" : "", port));
}

/* --domain HOST is enough only if the project has a single port. */
static void check_domain(const struct review *r, const struct dom *needless)
{
	AUTO_BUF struct buf flags = BUF_INIT;
	const struct dom *site = NULL;
	unsigned best = 0, ports = 0;
	if (!r->domains || !r->domains[0] || strpbrk(r->domains, "=:/,\n"))
		return;
	dom_each(services_of(r), service) {
		const unsigned rank =
			dom_lists(needless, service->key) ? 0 : rank_as_site(r, service);
		dom_each(dom_find(service, "ports"), port)
			ports += dom_find(port, "host_ip") || rank == 0 ? 2 : 1;
		ports += dom_find(service, "expose") != NULL;
		site = rank > best ? service : site;
		best = MAX(best, rank);
	}
	dom_each(site ? NULL : services_of(r), service)
		if (review_mentions(dom_find(service, "labels"), "host"))
			compose_warn(r->compose, NULL,
				     "Traefik's labels name the sites already; run `%s remote "
				     "--domain ''`",
				     r->command);
	if (!site || ports == 1)
		return;
	add_domain(r, &flags, site, r->domains);
	dom_each(services_of(r), other)
		if (other != site && is_public(other, site) && !dom_lists(needless, other->key))
			add_domain(r, &flags, other,
				   arena_printf(r->arena, "%s.%s", other->key, r->domains));
	compose_warn(
		r->compose, NULL,
		"the domain names no service and port. If %s is the main site, run `%s remote%s`",
		site->key, r->command, buf_cstr(&flags));
}

void review_repository(const struct review *r)
{
	const bool may_choose = r->is_first && !r->has_chosen_files;
	if (may_choose && advise_production_files(r))
		return;
	check_unset(r);
	if (r->compose->failed)
		return;
	const struct dom *needless = r->is_dockerfile ? NULL : review_services(r);
	if (!r->is_first)
		return;
	if (r->is_dockerfile &&
	    services_of(r)->count == 1u + (dom_find(services_of(r), "pre-start") != NULL))
		review_dockerfile(r, dom_find(services_of(r), "web"));
	check_code_is_built(r);
	check_secrets(r);
	check_domain(r, needless);
}
