/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/review/review_int.h"
#include "net/dom_json.h"
#include "roles/compose/load/variables.h"

#define API_PORTS     "3000 3001 3333 4000 5000 5001 8000 8080 8081"
#define ORIGINS       "cors origin origins frontend client"
#define BROWSER_WORDS ORIGINS " callback redirect public external site"
#define PAGE_PORTS    "3000 4200 5173"

/* ---- the domain ---- */

static bool is_nginx(const struct review *r, const struct dom *service)
{
	const struct review_image image = review_image_of(r, service);
	return image.builder ? str_starts(image.program.base, STR("nginx"))
			     : review_runs_one_of(service, "nginx");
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
	dom_each(review_services_of(r), other)
		is_needed |= dom_find(dom_find(other, "depends_on"), service->key) &&
			     !shares_code(other, service);
	if (review_runs_store(r, service) || review_needs_docker(service) ||
	    review_is_step(service))
		return 0;
	if (review_is_companion(service) && (!review_runs_one_of(service, REVIEW_PROXIES) ||
					     review_runs_one_of(service, "exporter")))
		return 0;
	const struct review_image image = review_image_of(r, service);
	/* A pulled image that is no proxy is rather a tool, which a domain would open to all. */
	if (!image.builder && review_builds_any(r) && !review_runs_one_of(service, REVIEW_PROXIES))
		return 0;
	if (dom_find(service, "ports") && review_text_mentions(service->key, REVIEW_FRONTS))
		return review_text_mentions(service->key, REVIEW_PROXIES " proxy") ? 6
		       : review_text_mentions(service->key, "gateway")             ? 4
										   : 5;
	if (dom_find(service, "ports") &&
	    (review_runs_one_of(service, REVIEW_PROXIES) || is_nginx(r, service)))
		return 5;
	if (dom_find(service, "ports"))
		return is_needed ? 2 : review_text_mentions(service->key, "web site") ? 4 : 3;
	if (review_serves_files(r, service))
		return dom_find(service, "expose") ? 4 : 2;
	return !review_port_of(r, service)                                        ? 0
	       : is_needed || review_text_mentions(service->key, REVIEW_BACKENDS) ? 1
										  : 2;
}

/* Whether it is the API that the pages of `site` call, and its port is as open as that of `site`. */
static bool is_public(const struct review *r, const struct dom *service, const struct dom *site)
{
	const char *only = review_text_mentions(site->key, REVIEW_FRONTS)
				   ? review_backend_of(r, site, true)
				   : NULL;
	const struct dom *port = dom_first(dom_find(service, "ports"));
	return dom_find(service, "build") && port && !shares_code(service, site) &&
	       (review_text_mentions(service->key, REVIEW_BACKENDS " app gateway") ||
		(only && cstr_starts(only, arena_printf(r->arena, "%s:", service->key)))) &&
	       !review_text_mentions(site->key, REVIEW_BACKENDS " proxy nginx") &&
	       (!dom_find(port, "host_ip") ||
		dom_find(dom_first(dom_find(site, "ports")), "host_ip"));
}

static void add_domain(const struct review *r, struct dom *remedy, const struct dom *service,
		       const char *host)
{
	const char *port = review_port_of(r, service);
	const bool has_https =
		dom_first(dom_find(service, "ports")) && review_declares_port(service, 443);
	if (has_https && !is_nginx(r, service)) { /* it gets certificates of its own */
		review_edit(remedy, "--set", "%s.x-dcos.edge.TLS_PASSTHROUGH=true", service->key);
		port = "443";
	}
	review_edit(remedy, "--domain", "%s=%s:%s", service->key, host, port ? port : "80");
}

/* An official image without pages, or a build that only adds files to one. */
static bool is_plain_database(const struct review *r, const struct dom *service)
{
	const struct review_image image = review_image_of(r, service);
	struct str base =
		image.builder ? image.program.base : str_of(dom_text(service, "image", ""));
	return image.program.command.len + image.program.entrypoint.len == 0 &&
	       review_is_one_of(arena_str(r->arena, str_cut(&base, ':')),
				REVIEW_SQL_STORES " mongo redis valkey memcached");
}

/* --domain HOST is enough only if the project has a single port. */
static void check_domain(const struct review *r)
{
	const struct dom *site = NULL;
	unsigned best = 0, ports = 0;
	if (!r->domains || !r->domains[0] || strpbrk(r->domains, "=:/,\n"))
		return;
	dom_each(review_services_of(r), service) {
		const unsigned rank = rank_as_site(r, service);
		dom_each(dom_find(service, "ports"), port)
			ports += dom_find(port, "host_ip") || rank == 0 ? 2 : 1;
		ports += dom_find(service, "expose") != NULL;
		site = rank > best ? service : site;
		best = MAX(best, rank);
	}
	bool has_only_stores = true;
	dom_each(review_services_of(r), service)
		has_only_stores &= is_plain_database(r, service);
	if (has_only_stores)
		dom_put_bool(
			review_find(
				r, NULL,
				"the commit has only databases, and none can be the site of %s; "
				"add the application as a service",
				r->domains),
			"fails", true);
	dom_each(site ? NULL : review_services_of(r), service)
		if (review_mentions(dom_find(service, "labels"), "host")) {
			struct dom *finding =
				review_find(r, NULL, "Traefik's labels name the sites already");
			review_edit(review_remedy(finding, "drop the domain"), "--domain", "%s",
				    "");
			return;
		}
	/* The translation knows a lone service's EXPOSE, but not its variable PORT. */
	if (!site || (ports == 1 ? dom_find(site, "ports") || dom_find(site, "expose")
				 : ports == 0 && review_services_of(r)->count == 1 &&
					   !review_port_variable(r, site)))
		return;
	struct dom *remedy = review_remedy(
		review_find(r, NULL, "the domain names no service and port"),
		"lead %s to %s, which seems to be the main site", r->domains, site->key);
	add_domain(r, remedy, site, r->domains);
	dom_each(review_services_of(r), other)
		if (other != site && is_public(r, other, site) && rank_as_site(r, other) > 0)
			add_domain(r, remedy, other,
				   arena_printf(r->arena, "%s.%s", other->key, r->domains));
}

/* ---- addresses of a developer's machine ---- */

/* The name under which visitors reach the service, or NULL. */
static const char *host_of(const struct review *r, const struct dom *service)
{
	for (struct str rest = str_of(r->domains); service && rest.len > 0;) {
		struct str host = str_cut(&rest, '\n');
		if (str_find(host, '=') < 0 ? (dom_find(service, "ports") || r->is_dockerfile) &&
						      rank_as_site(r, service) > 0
					    : str_eq_c(str_cut(&host, '='), service->key))
			return arena_str(r->arena, str_cut(&host, ':'));
	}
	return NULL;
}

/* The service that a developer has found at this port, or NULL. *out_own is that service's port. */
static const struct dom *service_at(const struct review *r, const char *port, const char **out_own)
{
	dom_each(review_services_of(r), service) {
		dom_each(dom_find(service, "ports"), row)
			if (cstr_eq(port, dom_text(row, "published", "?"))) {
				*out_own = dom_text(row, "target", port);
				return service;
			}
	}
	*out_own = port;
	dom_each(review_services_of(r), service)
		if (!review_is_step(service) && cstr_eq(port, review_port_of(r, service)))
			return service;
	return NULL;
}

/* The other one, if two built services have a domain: the pages and their API. */
static const struct dom *peer_of(const struct review *r, const struct dom *service)
{
	const struct dom *found = NULL;
	unsigned count = 0;
	dom_each(review_services_of(r), other)
		if (other != service && dom_find(other, "build") && host_of(r, other)) {
			found = other;
			count++;
		}
	return count == 1 && host_of(r, service) ? found : NULL;
}

/* Where browsers reach the API of these pages: at its own domain, or else through the site; or NULL. */
static const char *api_host_of(const struct review *r, const struct dom *pages)
{
	const struct recipe_request code = review_code_of(r, pages);
	bool has_api = !review_serves_files(r, pages) && !recipe_is_frontend(r->arena, &code);
	dom_each(review_services_of(r), other)
		has_api |= other != pages && dom_find(other, "build") && review_port_of(r, other);
	return peer_of(r, pages) ? host_of(r, peer_of(r, pages))
	       : has_api         ? review_first_host(r)
				 : NULL;
}

/* RABBITMQ_HOST means the service rabbitmq. */
static const struct dom *service_named_by(const struct review *r, const char *variable)
{
	const char *word = arena_str(r->arena, str_n(variable, strcspn(variable, "_")));
	dom_each(word[0] && review_text_mentions(variable, "host endpoint") ? review_services_of(r)
									    : NULL,
		 service)
		if (review_is_companion(service) &&
		    (review_text_mentions(service->key, word) || review_runs_one_of(service, word)))
			return service;
	return NULL;
}

/* An address on localhost in a variable's value. */
struct local_link {
	const char *start, *end; /* NULL if it has none */
	const char *scheme;      /* "http", "ws" or "" */
	const char *port;        /* or "" */
};

static struct local_link find_link(const struct review *r, const char *value)
{
	const char *host = strstr(value, "localhost") ? strstr(value, "localhost")
						      : strstr(value, "127.0.0.1");
	const struct str before = str_n(value, host ? (size_t)(host - value) : 0);
	const char *scheme = str_ends(before, STR("http://")) ? "http"
			     : str_ends(before, STR("ws://")) ? "ws"
							      : "";
	const char *end = host ? host + strlen("localhost") : NULL;
	if (!host || (!scheme[0] && host != value) || strpbrk(value, "$@*") ||
	    !strchr(":/,\" ", *end))
		return (struct local_link){ 0 };
	const struct str port = str_n(end + 1, *end == ':' ? strspn(end + 1, "0123456789") : 0);
	return (struct local_link){ scheme[0] ? host - strlen(scheme) - strlen("://") : host,
				    port.len > 0 ? port.p + port.len : end, scheme,
				    arena_str(r->arena, port) };
}

/* What replaces the link, or NULL. An example's port may be one that its author has used without Docker. */
static const char *address_for(const struct review *r, const struct dom *service, const char *name,
			       const struct local_link *link)
{
	const char *port = link->port, *host = NULL;
	const struct dom *meant = port[0] || link->scheme[0]
					  ? service_at(r, port[0] ? port : "80", &port)
					  : service_named_by(r, name);
	const bool is_for_browsers =
		review_is_public(name) || review_text_mentions(name, BROWSER_WORDS);
	if (link->scheme[0] && meant)
		host = host_of(r, meant);
	if (link->scheme[0] && !host && (!meant || dom_find(meant, "build")))
		host = review_is_public(name) && review_names_api(name) ? api_host_of(r, service)
		       : review_text_mentions(name, "callback redirect") && !meant
			       ? host_of(r, service)
		       : is_for_browsers && !meant && !review_names_api(name) ? review_first_host(r)
									      : NULL;
	if (host)
		return arena_printf(r->arena, "%ss://%s", link->scheme, host);
	if (!meant || meant == service || is_for_browsers || !review_image_of(r, service).builder ||
	    dom_find(service, "network_mode"))
		return NULL;
	return arena_printf(r->arena, "%s%s%s%s%s", link->scheme, link->scheme[0] ? "://" : "",
			    meant->key, port[0] ? ":" : "", port);
}

/* In a visitor's browser, localhost is the visitor's own machine; in a service, it is that service. */
static void check_links(const struct review *r, const struct dom *service, const char *section)
{
	dom_each(dom_at(service, section), variable) {
		const char *value = dom_text(variable, "", ""), *name = variable->key;
		const struct local_link link = find_link(r, value);
		if (!link.start || (variable->marks & COMPOSE_OF_STORED))
			continue;
		const char *address = address_for(r, service, name, &link);
		if (!address && !(review_is_public(name) && link.scheme[0]))
			continue;
		struct dom *finding =
			review_find(r, service, "%s of %s has %.*s in its %s", name, service->key,
				    (int)(link.end - link.start), link.start, section);
		dom_put_text(finding, "otherwise",
			     review_has_recipe(service)
				     ? arena_printf(r->arena,
						    "export an address that visitors reach, and "
						    "run `%s env set %s`",
						    r->command, name)
				     : "give it an address that visitors reach");
		if (!address)
			continue;
		const char *changed = arena_printf(r->arena, "%.*s%s%s", (int)(link.start - value),
						   value, address, link.end);
		review_edit(
			review_remedy(finding, "let %s of %s name %s", name, service->key, address),
			"--set", "%s.%s.%s=%s", service->key, section, name,
			dom_json_text(r->arena, dom_from(finding, DOM_TEXT, changed)));
	}
}

/* ---- variables that a build copies into the pages ---- */

/* The directory of the package whose code reads such variables, or NULL. */
static const char *pages_of(const struct review *r, const struct review_image *image)
{
	struct compose *c = r->compose;
	dom_each(r->read_names, file)
		dom_each(review_is_served(r, image, file->key) ? file : NULL, name) {
			const char *path = compose_path(c, c->cwd, file->key);
			while (review_is_public(name->key) && review_is_within(path, image->code) &&
			       path[1]) {
				path = compose_path(c, path, "..");
				if (review_read_in(r, path, "package.json")[0])
					return review_is_within(path, image->code) ? path : NULL;
			}
		}
	return NULL;
}

/* What the build finds in its Dockerfile or in an env file, or NULL. */
static const char *built_in_value(const struct review *r, const struct review_image *image,
				  const char *pages, const char *name)
{
	const char *defined = arena_printf(r->arena, " %s=", name),
		   *at = strstr(image->dockerfile.p, defined);
	if (at && !strchr("$\"\r\n", at[strlen(defined)]))
		return arena_str(r->arena, str_n(at, strcspn(at, "\n")));
	const char *ignored =
		arena_printf(r->arena, "%s\n", review_read_in(r, image->context, ".dockerignore"));
	const bool ignores_all = strstr(ignored, ".env*") || strstr(ignored, ".env.*");
	const struct dom *found = dom_find(
		review_read_lines(
			r, ignores_all ? NULL : compose_path(r->compose, pages, ".env.production")),
		name);
	if (!found && !strstr(ignored, ".env*") && !strstr(ignored, ".env\n") &&
	    !strstr(ignored, ".env\r"))
		found = dom_find(review_read_lines(r, compose_path(r->compose, pages, ".env")),
				 name);
	return dom_text(found, "", NULL);
}

static bool has_local_default(const struct review *r, const struct review_image *image,
			      const char *name)
{
	dom_each(r->read_names, file)
		if (dom_find(file, name) && review_is_served(r, image, file->key) &&
		    review_text_mentions(review_line_with(r, file->key, name), REVIEW_LOCAL))
			return true;
	return false;
}

static const char *stored_value(const struct review *r, const char *name)
{
	return arena_printf(r->arena, "\"${%s:-}\"", name);
}

/* The value of --set for the build's argument; NULL if the build does without. */
static const char *argument_for(const struct review *r, const struct dom *service,
				const char *pages, const struct dom *offered)
{
	const struct review_image image = review_image_of(r, service);
	const char *name = offered->key, *known = built_in_value(r, &image, pages, name);
	const struct dom *own = dom_find(dom_find(service, "environment"), name),
			 *given = dom_find(dom_at(service, "build.args"), name);
	const bool is_needed =
		known ? review_text_mentions(known, REVIEW_LOCAL)
		      : review_requires(r, &image, name) || has_local_default(r, &image, name);
	const char *value = NULL;
	if (dom_text(given, "", "")[0] || dom_find(r->compose->stored, name))
		return given ? NULL : stored_value(r, name);
	if (known && !is_needed)
		return NULL;
	if (dom_text(own, "", "")[0] &&
	    (!review_names_api(name) || cstr_starts(own->text, "https://")))
		value = review_expression(r, own);
	/* A web server may pass an empty address on. */
	else if (review_names_api(name) && api_host_of(r, service) &&
		 (is_needed || (given && !review_serves_files(r, service))))
		value = offered->text;
	return value                 ? dom_json_text(r->arena, dom_from(offered, DOM_TEXT, value))
	       : is_needed && !given ? stored_value(r, name)
				     : NULL;
}

static bool builds_pages(const struct review *r, const struct dom *service,
			 const struct review_image *image)
{
	dom_each(review_text_mentions(service->key, REVIEW_BACKENDS) ? review_services_of(r) : NULL,
		 other)
		if (other != service && !review_is_step(other) && !shares_code(other, service) &&
		    cstr_eq(review_image_of(r, other).code, image->code))
			return false;
	return image->builder == service && !review_has_recipe(service) && image->dockerfile.p &&
	       str_is_text(image->dockerfile) &&
	       review_text_mentions(image->dockerfile.p, "build") &&
	       review_text_mentions(image->dockerfile.p, "npm npx yarn pnpm bun") &&
	       (review_port_of(r, service) || review_serves_files(r, service));
}

/* Each stage needs its own ARG, and an ENV would win over that. */
static const char *with_arguments(const struct review *r, struct str dockerfile,
				  const struct dom *names)
{
	AUTO_BUF struct buf text = BUF_INIT;
	while (dockerfile.len > 0) {
		const struct str line = str_cut(&dockerfile, '\n');
		bool is_replaced = false;
		dom_each(names, name)
			is_replaced |= str_starts(line, str_of(arena_printf(r->arena, "ENV %s=http",
									    name->text))) &&
				       str_find(line, '\\') < 0;
		if (!is_replaced)
			buf_printf(&text, STR_FMT "\n", STR_ARG(line));
		dom_each(str_ieq(str_head(line, MIN(line.len, strlen("FROM "))), STR("FROM "))
				 ? names
				 : NULL,
			 name)
			buf_printf(&text, "ARG %s\n", name->text);
	}
	return arena_strdup(r->arena, buf_cstr(&text));
}

/* A developer's build has found them in an env file that git ignores. */
static void check_arguments(const struct review *r, const struct dom *service)
{
	AUTO_BUF struct buf shown = BUF_INIT, open = BUF_INIT;
	const struct review_image image = review_image_of(r, service);
	const char *pages = builds_pages(r, service, &image) ? pages_of(r, &image) : NULL;
	if (!pages)
		return;
	const char *host = api_host_of(r, service);
	const struct dom *api = peer_of(r, service) ? peer_of(r, service) : service;
	struct dom *values = dom_new(r->arena, DOM_MAP), *undeclared = dom_new(r->arena, DOM_LIST);
	dom_each(review_arguments_of(r, pages, api,
				     arena_printf(r->arena, "https://%s", host ? host : "")),
		 name) {
		const char *value = argument_for(r, service, pages, name);
		const bool is_declared =
			strstr(image.dockerfile.p, arena_printf(r->arena, "ARG %s", name->key));
		if (!value && (is_declared || !dom_find(dom_at(service, "build.args"), name->key)))
			continue;
		dom_put_text(values, name->key, value);
		dom_put_text(undeclared, NULL, is_declared ? NULL : name->key);
		review_add_name(r, &shown, name->key);
		if (cstr_eq(value, stored_value(r, name->key)) &&
		    !dom_find(r->compose->stored, name->key))
			review_add_name(r, &open, name->key);
	}
	if (shown.len == 0)
		return;
	struct dom *remedy = review_remedy(
		review_find(r, NULL, "the pages of %s read variables that their build lacks:%s",
			    service->key, buf_cstr(&shown)),
		"build %s with%s%s%s", service->key, buf_cstr(&shown),
		open.len > 0 ? ". Store these yourself, if you need them:" : "", buf_cstr(&open));
	dom_put_bool(remedy, "keepsProgram", true);
	dom_each(values, value)
		review_edit(remedy, "--set", "%s.build.args.%s=%s", service->key, value->key,
			    value->text);
	if (undeclared->first)
		review_set_dockerfile(remedy, service,
				      with_arguments(r, image.dockerfile, undeclared));
}

/* ---- addresses in the code ---- */

static void add_once(struct dom *facts, const char *key, const char *gap, const char *text)
{
	const char *old = dom_text(facts, key, NULL);
	if (!old || !strstr(old, text))
		dom_put_text(facts, key,
			     old ? arena_printf(facts->arena, "%s%s%s", old, gap, text) : text);
}

/* Whether a variable replaces the address in this line. That of an API's pages may be far from it. */
static bool is_default(const struct review_image *image, const struct dom *file, const char *line,
		       const char *text)
{
	dom_each(file, name)
		if (review_is_public(name->key) && strstr(line, name->key) &&
		    strstr(image->dockerfile.p, name->key))
			return true;
	dom_each(dom_find(image->builder, "environment"), variable)
		if (review_text_mentions(variable->key, ORIGINS) && strcasestr(text, variable->key))
			return true;
	return false;
}

/* Pages call their API on localhost, and the API allows pages from there. */
static void note_links(const struct review *r, const struct dom *service, const struct dom *peer,
		       bool is_site, struct dom *facts)
{
	const struct review_image image = review_image_of(r, service);
	dom_each(r->read_names, file)
		dom_each(strchr(file->key, '.') && review_is_served(r, &image, file->key) ? file
											  : NULL,
			 name) {
			const char *port = name->key + 1;
			const struct dom *meant =
				name->key[0] == ':' ? service_at(r, port, &(const char *){ NULL })
						    : service;
			meant = host_of(r, meant) ? meant : NULL;
			if (meant ? meant != peer
				  : !review_is_one_of(port, is_site ? API_PORTS : PAGE_PORTS))
				continue;
			const char *line = review_line_with(r, file->key, name->key);
			const char *text = review_read_in(r, r->compose->cwd, file->key);
			if (!review_text_mentions(line, "http ws") ||
			    is_default(&image, file, line, text) ||
			    (!is_site && !strcasestr(text, "origin")))
				continue;
			add_once(facts, "ports", "|", port);
			add_once(facts, "files", " -o ",
				 arena_printf(r->arena, "-name '*%s'", strrchr(file->key, '.')));
		}
}

static void check_code_links(const struct review *r, const struct dom *service)
{
	const struct review_image image = review_image_of(r, service);
	const struct dom *peer = peer_of(r, service);
	if (image.builder != service || !peer || !image.dockerfile.p ||
	    !str_is_text(image.dockerfile) || strstr(image.dockerfile.p, "(http|ws)://(localhost"))
		return;
	const bool is_site = cstr_eq(host_of(r, service), review_first_host(r));
	struct dom *facts = dom_new(r->arena, DOM_MAP);
	note_links(r, service, peer, is_site, facts);
	if (!facts->first)
		return;
	struct dom *finding = review_find(r, NULL, "the code of %s lacks the address of %s",
					  service->key, peer->key);
	struct dom *remedy =
		review_remedy(finding, "build %s with the address of %s", service->key, peer->key);
	dom_put_bool(remedy, "keepsProgram", true);
	dom_put_text(facts, "site", host_of(r, peer));
	review_set_dockerfile(remedy, service,
			      recipe_edit_copies(r->arena, image.dockerfile, facts));
}

void review_sites(const struct review *r)
{
	check_domain(r);
	dom_each(review_services_of(r), service) {
		if (review_is_store(service) || review_is_step(service))
			continue;
		check_links(r, service, "environment");
		/* Such a recipe makes these addresses relative, so that a preview calls its own API. */
		if (!strstr(dom_text(service, "build.dockerfile_inline", ""),
			    "reverse_proxy @other"))
			check_links(r, service, "build.args");
		check_arguments(r, service);
		check_code_links(r, service);
	}
}
