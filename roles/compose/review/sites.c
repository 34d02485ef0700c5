/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/review/review_int.h"
#include "net/dom_json.h"
#include "roles/compose/load/variables.h"

#define BACKENDS "api backend back server"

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
	if (review_runs_store(r, service) || review_needs_docker(service))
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
	return !review_port_of(r, service)                                 ? 0
	       : is_needed || review_text_mentions(service->key, BACKENDS) ? 1
									   : 2;
}

/* Whether it is the API that the pages of `site` call, and its port is as open as that of `site`. */
static bool is_public(const struct dom *service, const struct dom *site)
{
	const struct dom *port = dom_first(dom_find(service, "ports"));
	return dom_find(service, "build") && port && !shares_code(service, site) &&
	       review_text_mentions(service->key, BACKENDS " app gateway") &&
	       !review_text_mentions(site->key, BACKENDS " proxy nginx") &&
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
		has_only_stores &= review_is_store(service) &&
				   !review_runs_one_of(service, "minio rabbitmq") &&
				   !strchr(dom_text(service, "image", ""), '/');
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
		if (other != site && is_public(other, site) && rank_as_site(r, other) > 0)
			add_domain(r, remedy, other,
				   arena_printf(r->arena, "%s.%s", other->key, r->domains));
}

/* ---- addresses of a developer's machine ---- */

/* The name under which visitors reach the service that publishes this port, or NULL. */
static const char *host_for(const struct review *r, struct str published)
{
	dom_each(review_services_of(r), service)
		dom_each(dom_find(service, "ports"), port)
			for (struct str rest = str_of(r->domains);
			     rest.len > 0 &&
			     str_eq_c(published, dom_text(port, "published", ""));) {
				struct str host = str_cut(&rest, '\n');
				if (str_find(host, '=') < 0
					    ? review_services_of(r)->count == 1
					    : str_eq_c(str_cut(&host, '='), service->key))
					return arena_str(r->arena, str_cut(&host, ':'));
			}
	return NULL;
}

/* In a visitor's browser, localhost is the visitor's own machine. */
static void check_links(const struct review *r, const struct dom *service, const char *section)
{
	static const char mark[] = "http://localhost:";
	dom_each(dom_at(service, section), variable) {
		const char *value = dom_text(variable, "", ""), *at = strstr(value, mark);
		if (!at || (variable->marks & COMPOSE_OF_STORED) || strpbrk(value, "$@"))
			continue;
		const struct str port =
			str_n(at + strlen(mark), strspn(at + strlen(mark), "0123456789"));
		const char *host = host_for(r, port);
		if (!host)
			continue;
		const char *changed = arena_printf(r->arena, "%.*shttps://%s%s", (int)(at - value),
						   value, host, port.p + port.len);
		struct dom *finding =
			review_find(r, service, "%s of %s has %s" STR_FMT " in its %s",
				    variable->key, service->key, mark, STR_ARG(port), section);
		review_edit(review_remedy(finding, "let %s of %s name %s", variable->key,
					  service->key, host),
			    "--set", "%s.%s.%s=%s", service->key, section, variable->key,
			    dom_json_text(r->arena, dom_from(finding, DOM_TEXT, changed)));
	}
}

void review_sites(const struct review *r)
{
	check_domain(r);
	dom_each(review_services_of(r), service) {
		if (review_is_store(service))
			continue;
		check_links(r, service, "environment");
		check_links(r, service, "build.args");
	}
}
