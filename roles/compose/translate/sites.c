/* SPDX-License-Identifier: Apache-2.0 */
/* A service's public names become labels for the edge. Each site has a port mapping of its own. */
#include "net/base/parse.h"
#include "roles/compose/load/exposed.h"
#include "roles/compose/remedy.h"
#include "roles/compose/translate/service_int.h"
#include "roles/discovery/edge_rules.h"
#include "roles/mesos/probe_labels.h"
#include "roles/mesos/reach_checks.h"

#define HOST_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-*"
#define SITES_MAX    64
#define HTTPS_PORT   443

/* HOST[:PORT][/PATH]. Names with the same port and path are one site. */
static void add_domain(struct compose_service *s, struct dom *sites, const struct dom *at,
		       struct str text)
{
	struct arena *a = sites->arena;
	struct str rest =
		str_starts(text, STR("https://")) ? str_from(text, strlen("https://")) : text;
	struct str digits = str_cut(&rest, '/');
	const char *host = arena_str(a, str_cut(&digits, ':')),
		   *port = digits.p ? arena_str(a, digits) : "";
	const char *path = rest.len > 0 ? arena_printf(a, "/" STR_FMT, STR_ARG(rest)) : "";
	if (!compose_check_host(s, at, host))
		return;
	if (!host[0] || host[strspn(host, HOST_LETTERS)] || (digits.p && !port[0])) {
		compose_fail(s->compose, at,
			     "'" STR_FMT "' is not a domain such as shop.example.com, or with the "
			     "container's port, shop.example.com:8000",
			     STR_ARG(text));
		return;
	}
	struct dom *site = sites->first;
	while (site && !(cstr_eq(dom_text(site, "port", ""), port) &&
			 cstr_eq(dom_text(site, "edge.PATH", ""), path)))
		site = site->next;
	if (!site)
		site = dom_put(sites, NULL, dom_from(at, DOM_MAP, NULL));
	struct dom *edge = dom_open(site, "edge", DOM_MAP);
	dom_put_text(dom_open(site, "hosts", DOM_LIST), NULL, host);
	dom_put_text(site, "port", port[0] ? port : NULL);
	dom_put_text(edge, "PATH", path[0] ? path : NULL);
	dom_put_text(edge, "REDIRECT_TO_HTTPS", "true");
}

static void add_domains(struct compose_service *s, struct dom *sites, const struct dom *at,
			const char *list)
{
	for (struct str rest = str_of(list), one;
	     sites->count <= SITES_MAX && parse_item(&rest, &one);)
		add_domain(s, sites, at, one);
}

/* The service that a --domain without one means: the only one that looks like a site. */
static const char *obvious_service(const struct dom *services)
{
	const char *found = NULL;
	dom_each(services, service) {
		if (!dom_find(service, "ports") && !dom_find(service, "expose") &&
		    !dom_at(service, "x-dcos.domain") && services->count > 1)
			continue;
		if (found || (services->count > 1 &&
			      dom_find(dom_first(dom_find(service, "ports")), "host_ip")))
			return NULL;
		found = service->key;
	}
	return found;
}

/* What the lines of --domain say about this service; NULL: nothing. */
static const char *domains_for(struct compose_service *s, const char *lines, bool must_exist)
{
	AUTO_BUF struct buf own = BUF_INIT;
	for (struct str rest = str_of(lines); rest.len > 0;) {
		struct str line = str_cut(&rest, '\n'), domain = line, name;
		const char *service = parse_pair(line, &name, &domain)
					      ? arena_str(s->app->arena, name)
					      : obvious_service(s->all);
		if (must_exist && !dom_find(s->all, service))
			compose_obstruct(
				s->compose, NULL,
				"the domain '" STR_FMT
				"' names none of the project's services; write SERVICE=HOST",
				STR_ARG(line));
		if (cstr_eq(service, s->name))
			buf_printf(&own, "," STR_FMT, STR_ARG(domain));
	}
	return own.len > 0 ? arena_strdup(s->app->arena, buf_cstr(&own) + 1) : NULL;
}

/* HOST[:PORT][/PATH] without the port, which visitors do not see. */
static const char *address_of(struct arena *a, struct str domain)
{
	if (str_starts(domain, STR("https://")))
		domain = str_from(domain, strlen("https://"));
	struct str host = str_cut(&domain, '/');
	return arena_printf(a, "%s/%s", arena_str(a, str_cut(&host, ':')), arena_str(a, domain));
}

static bool is_flagged(struct compose_service *s, struct str domain)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *address = address_of(&a, domain);
	for (struct str rest = str_of(s->to->domains); rest.len > 0;) {
		struct str line = str_cut(&rest, '\n'), list = line, one;
		(void)parse_pair(line, &(struct str){ 0 }, &list); /* the service is optional */
		while (parse_item(&list, &one))
			if (cstr_eq(address_of(&a, one), address))
				return true;
	}
	return false;
}

/* Those of an earlier `up` stay, unless --domain gives them to another service. */
static const char *earlier_domains(struct compose_service *s)
{
	AUTO_BUF struct buf kept = BUF_INIT;
	const char *earlier = json_str(s->running, "labels." COMPOSE_DOMAINS_LABEL, "");
	bool has_moved = false;
	for (struct str rest = str_of(earlier), one; parse_item(&rest, &one);)
		if (is_flagged(s, one))
			has_moved = true;
		else
			buf_printf(&kept, "%s" STR_FMT, kept.len > 0 ? "," : "", STR_ARG(one));
	return arena_strdup(s->app->arena, has_moved ? buf_cstr(&kept) : earlier);
}

/* Domains from a flag replace those of the files. */
static struct dom *read_sites(struct compose_service *s, const char *flagged)
{
	struct dom *sites = dom_new(s->app->arena, DOM_LIST);
	if (flagged && flagged[0])
		add_domains(s, sites, s->in, flagged);
	else
		dom_each(dom_at(s->in, "x-dcos.domain"), domain)
			add_domains(s, sites, domain, domain->text);
	if (!sites->first)
		compose_read_traefik(s, sites);
	return sites;
}

/* The sites that a clone's service would have in the original. */
static struct dom *original_sites(struct compose_service *s)
{
	return read_sites(s, domains_for(s, s->to->clone.domains, false));
}

static size_t count_labels(const char *host)
{
	size_t count = 1;
	for (; *host; host++)
		count += *host == '.';
	return count;
}

static void add_host(struct buf *hosts, struct str host)
{
	for (struct str rest = buf_view(hosts), one; parse_item(&rest, &one);)
		if (str_eq(one, host))
			return;
	buf_printf(hosts, "%s" STR_FMT, hosts->len > 0 ? "," : "", STR_ARG(host));
}

const char *compose_main_host(struct compose *c, const struct compose_target *to,
			      struct buf *out_all)
{
	const struct dom *services = dom_find(c->model, "services");
	const char *main = NULL, *domain = to->clone.domain;
	bool names_domain = false;
	dom_each(to->clone.of ? services : NULL, service) {
		struct compose_service s = { .compose = c,
					     .to = to,
					     .name = service->key,
					     .in = service,
					     .all = services,
					     .app = dom_new(&c->arena, DOM_MAP) };
		dom_each(compose_fits(c) ? original_sites(&s) : NULL, site)
			dom_each(dom_find(site, "hosts"), host) {
				names_domain |= cstr_eq(host->text, domain);
				add_host(out_all, str_of(host->text));
				if (!main || count_labels(host->text) < count_labels(main))
					main = host->text;
			}
	}
	for (struct str rest = str_of(to->clone.hosts), host; parse_item(&rest, &host);)
		add_host(out_all, host);
	if (domain && !main && !obvious_service(services))
		compose_advise(
			c, NULL,
			(struct compose_remedy){
				"domain-unplaced", domain,
				arena_printf(&c->arena, "name the service by --domain SERVICE=%s",
					     domain) },
			"no service has a domain, so %s leads nowhere", domain);
	return names_domain ? domain : domain ? main : NULL;
}

/* The copy of a trial keeps the original's sites, under labels that only the probe reads. */
static bool is_only_probed(const struct compose_service *s)
{
	return s->to->clone.trial && !s->to->clone.domain;
}

static struct dom *sites_of_clone(struct compose_service *s)
{
	struct dom *sites = original_sites(s);
	if (is_only_probed(s))
		return sites;
	compose_clone_rename(s, sites);
	if (!s->main_host && cstr_eq(obvious_service(s->all), s->name))
		add_domains(s, sites, s->in, s->to->clone.domain ? s->to->clone.domain : "");
	return sites;
}

static bool has_https_port(const struct compose_service *s)
{
	dom_each(dom_find(s->in, "ports"), port)
		if (cstr_eq(dom_text(port, "target", ""), "443") &&
		    cstr_eq(dom_text(port, "protocol", "tcp"), "tcp"))
			return true;
	return false;
}

static bool names_80(const struct dom *t)
{
	dom_each(t, child)
		if (names_80(child))
			return true;
	return t && exposed_names_80(str_of(t->text));
}

static struct exposed_port read_dockerfile(struct compose_service *s)
{
	static const char *const overriding[] = { "command", "entrypoint", "environment",
						  "build.args" };
	struct compose *c = s->compose;
	const char *file = dom_text(s->in, "build.dockerfile", NULL);
	const char *path =
		file ? compose_path(c, dom_text(s->in, "build.context", ""), file) : NULL;
	struct str text = str_of(dom_text(s->in, "build.dockerfile_inline", ""));
	if (path && c->disk.read(c->disk.arg, &c->arena, path, &text, &(struct err){ 0 }) != 0)
		return (struct exposed_port){ 0 }; /* a build reports that */
	struct exposed_port found = exposed_read(text, dom_text(s->in, "build.target", NULL));
	if (!dom_find(s->in, "build"))
		found.port = (uint16_t)dom_number(s->in, EXPOSED_KEY, 0);
	for (size_t i = 0; i < ARRAY_LEN(overriding); i++)
		found.may_be_80 |= names_80(dom_at(s->in, overriding[i]));
	return found;
}

/* Without a build, the Dockerfile may be newer than the image. 0: there is no port to keep. */
static int64_t port_of_running_image(struct compose_service *s)
{
	const struct dom *image = dom_find(s->to->images, compose_image_name(s->compose, s->in));
	if (!image || !cstr_eq(image->text, json_str(s->running, "container.docker.image", "")))
		return 0;
	return strtol(json_str(s->running, "labels." EXPOSED_LABEL, ""), NULL, 10);
}

static int64_t follow_dockerfile(struct compose_service *s, const struct dom *site, int64_t port)
{
	dom_put_text(s->labels, EXPOSED_LABEL, arena_printf(site->arena, "%lld", (long long)port));
	compose_inform(s->compose, site, "%s: its domain leads to port %lld, the EXPOSE of its %s",
		       s->name, (long long)port, dom_find(s->in, "build") ? "Dockerfile" : "image");
	return port;
}

/* The Dockerfile's EXPOSE decides, unless the service or the project's defaults may mean 80. */
static int64_t undeclared_port(struct compose_service *s, const struct dom *site)
{
	const struct exposed_port found = read_dockerfile(s);
	const int64_t kept = port_of_running_image(s);
	const bool has_followed = json_at(s->running, "labels." EXPOSED_LABEL);
	const bool follows =
		has_followed || (!json_at(s->to->defaults, "port") && !found.may_be_80);
	const char *example =
		found.port != 0 ? arena_printf(site->arena, "%u", found.port) : "PORT";
	if (kept != 0)
		return follow_dockerfile(s, site, kept);
	if (found.port == 80)
		return 80;
	if (follows && found.is_unclear)
		compose_fail(
			s->compose, site,
			"the Dockerfile of %s exposes several ports or a variable; add the port "
			"for its domain to the service, as in 'expose: [%s]'",
			s->name, example);
	else if (follows && found.port != 0)
		return follow_dockerfile(s, site, found.port);
	else
		compose_warn(s->compose, site,
			     "%s declares no port, so its domain leads to 80; for another, add "
			     "'expose: [%s]'",
			     s->name, example);
	/* A new label would restart a service that runs. */
	if (!json_at(s->running, "labels.HAPROXY_0_VHOST") ||
	    json_at(s->running, "labels." REACH_GUESS_LABEL))
		dom_put_text(s->labels, REACH_GUESS_LABEL, "80");
	return 80;
}

/* Ports that web applications have beside their site: SSH, mail, DNS, MQTT, AMQP. */
static bool is_other_protocol(int64_t port)
{
	static const uint16_t known[] = { 22, 25, 53, 465, 587, 993, 1025, 1883, 2222, 5672 };
	for (size_t i = 0; i < ARRAY_LEN(known); i++)
		if (known[i] == port)
			return true;
	return false;
}

/* Its only TCP port, or that which it publishes as 80, or 80 itself. */
static int64_t usual_port(struct compose_service *s, const struct dom *site)
{
	static const char *const lists[] = { "ports", "expose" };
	int64_t found = 0;
	bool several = false;
	for (size_t i = 0; i < ARRAY_LEN(lists); i++)
		dom_each(dom_find(s->in, lists[i]), port) {
			const char *text = dom_text(port, "target", port->text);
			int64_t number = strtol(text, NULL, 10);
			if (strstr(dom_text(port, "protocol", text), "udp"))
				continue;
			if (number == 80 || cstr_eq(dom_text(port, "published", ""), "80"))
				return number;
			several |= found != 0 && found != number;
			if (found == 0 || is_other_protocol(found))
				found = number;
		}
	if (several)
		compose_obstruct(
			s->compose, site,
			"%s has several ports; say which its domain leads to, as in 'x-dcos: "
			"HOST:%lld'",
			s->name, (long long)found);
	return found != 0 ? found : undeclared_port(s, site);
}

static bool passes_tls(const struct dom *edge)
{
	return edge_label_true(str_of(dom_text(edge, "TLS_PASSTHROUGH", "")));
}

static bool speaks_tls(const struct dom *edge)
{
	return passes_tls(edge) || edge_label_true(str_of(dom_text(edge, "BACKEND_TLS", ""))) ||
	       dom_find(edge, "BACKEND_CA");
}

/* Caddy redirects all requests at its port 80 to HTTPS, so a domain that leads there loops. */
static int64_t choose_port(struct compose_service *s, const struct dom *site)
{
	if (has_https_port(s) && speaks_tls(dom_find(site, "edge")))
		return HTTPS_PORT;
	const int64_t port = usual_port(s, site);
	if (has_https_port(s) && port != HTTPS_PORT)
		compose_warn(s->compose, site,
			     "the edge ends HTTPS for %s and sends HTTP to its port %lld. If %s is "
			     "a proxy with "
			     "certificates of its own, write 'x-dcos: {domain: %s, edge: "
			     "{TLS_PASSTHROUGH: true}}'",
			     s->name, (long long)port, s->name,
			     dom_first(dom_find(site, "hosts"))->text);
	return port;
}

/* A service's own labels win over the project's, and both over its defaults. */
static void add_labels(struct compose_service *s, const struct dom *site, struct dom *edge)
{
	dom_put_text(edge, "DEFAULTS", json_at(s->to->defaults, "DEFAULTS") ? NULL : "caddy");
	dom_each(dom_at(s->compose->model, "x-dcos.edge"), label)
		if (!dom_find(edge, label->key) || cstr_eq(label->key, "DEFAULTS"))
			dom_put_text(edge, label->key, label->text);
	dom_each(dom_at(s->in, "x-dcos.edge"), label)
		dom_put_text(edge, label->key, label->text);
	if (dom_find(site, "rule") && cstr_eq(dom_text(edge, "DEFAULTS", ""), "caddy"))
		dom_put_text(edge, "DEFAULTS", "traefik");
}

static void add_site(struct compose_service *s, struct dom *site, unsigned index)
{
	AUTO_BUF struct buf hosts = BUF_INIT;
	struct dom *edge = dom_open(site, "edge", DOM_MAP);
	const char *prefix = is_only_probed(s) ? PROBE_TRIED_SITE : "HAPROXY";
	int64_t port = 0;
	dom_each(dom_find(site, "hosts"), host)
		buf_printf(&hosts, "%s%s", host->text, host->next ? "," : "");
	dom_put_text(edge, "GROUP", dom_text(s->compose->model, "x-dcos.edge.GROUP", "external"));
	dom_put_text(edge, "VHOST", arena_strdup(site->arena, buf_cstr(&hosts)));
	dom_put_text(s->site_hosts, arena_printf(site->arena, "%s_%u_VHOST", prefix, index),
		     dom_text(edge, "VHOST", ""));
	add_labels(s, site, edge);

	if (!dom_find(site, "port"))
		port = choose_port(s, site);
	else if (!str_i64(str_of(dom_text(site, "port", "")), &port) || port < 1 ||
		 port > UINT16_MAX)
		compose_fail(s->compose, site,
			     "%s: the port of a domain is a number from 1 to 65535", s->name);
	compose_add_port(s, port, "tcp");
	if (port == HTTPS_PORT && !json_at(s->to->defaults, "BACKEND_TLS") && !speaks_tls(edge) &&
	    !dom_find(edge, "BACKEND_TLS") && !dom_find(site, "rule"))
		dom_put_text(edge, "BACKEND_TLS", "true");

	if (edge->count > SITES_MAX) {
		compose_fail(s->compose, site, "%s has more than %d labels for the edge", s->name,
			     SITES_MAX);
		return;
	}
	dom_each(edge, label)
		dom_put_text(s->labels,
			     arena_printf(site->arena, "%s_%u_%s", prefix, index, label->key),
			     arena_strdup(site->arena, label->text));
}

/* The container's port at which Docker would deliver plain HTTP, or 0. */
static int64_t plain_port(const struct compose_service *s)
{
	int64_t found = dom_lists(dom_find(s->in, "expose"), "80") ? 80 : 0;
	dom_each(dom_find(s->in, "ports"), port) {
		const int64_t target = strtol(dom_text(port, "target", ""), NULL, 10);
		if (!cstr_eq(dom_text(port, "protocol", "tcp"), "tcp"))
			continue;
		if (cstr_eq(dom_text(port, "published", ""), "80"))
			return target;
		if (target == 80)
			found = target;
	}
	return found;
}

/* Adds the port's mapping unless a site has it. */
static unsigned mapping_index(struct compose_service *s, int64_t port)
{
	unsigned index = 0;
	dom_each(dom_find(s->container, "portMappings"), row) {
		if (dom_number(row, "containerPort", 0) == (double)port)
			return index;
		index++;
	}
	compose_add_port(s, port, "tcp");
	return index;
}

/* A proxy with its own certificates proves its names to the authority by plain HTTP. */
static void route_challenges(struct compose_service *s, const struct dom *sites)
{
	struct arena *a = sites->arena;
	const int64_t port = plain_port(s);
	unsigned index = 0;
	dom_each(port != 0 ? sites : NULL, site) {
		if (passes_tls(dom_find(site, "edge")) && mapping_index(s, port) != index)
			dom_put_text(s->labels,
				     arena_printf(a, "HAPROXY_%u_ACME_PORT_INDEX", index),
				     arena_printf(a, "%u", mapping_index(s, port)));
		index++;
	}
}

static void add_probe(struct compose_service *s)
{
	const struct dom *probe = dom_at(s->in, "x-dcos.probe");
	const char *path = dom_text(probe, "path", NULL), *text = dom_text(probe, "text", "");
	if (path && path[0] != '/')
		compose_fail(s->compose, probe,
			     "the probe of %s has no path of its site; write one such as /status",
			     s->name);
	if (probe && !s->has_site && !dom_find(s->in, "ports") && !s->to->clone.of)
		compose_warn(
			s->compose, probe,
			"x-dcos.probe of %s has no effect without a domain or a published port",
			s->name);
	dom_put_text(s->labels, PROBE_PATH_LABEL, path);
	dom_put_text(s->labels, PROBE_TEXT_LABEL, text[0] ? text : NULL);
}

static void warn_of_overruled(struct compose_service *s, const char *flagged)
{
	dom_each(dom_at(s->in, "x-dcos.domain"), domain) {
		bool is_kept = false;
		for (struct str rest = str_of(flagged), one; parse_item(&rest, &one);)
			is_kept |= str_eq_c(one, domain->text);
		if (!is_kept)
			compose_advise(s->compose, domain,
				       (struct compose_remedy){
					       "domain-overruled", flagged,
					       arena_printf(&s->compose->arena,
							    "`--domain %s=` lets the file decide",
							    s->name) },
				       "%s is not used, because %s was given the name %.200s, "
				       "which wins over the file",
				       domain->text, s->name, flagged);
	}
}

void compose_translate_sites(struct compose_service *s)
{
	const char *flagged = domains_for(s, s->to->domains, true);
	unsigned index = 0;
	if (!flagged)
		flagged = earlier_domains(s);
	dom_put_text(s->labels, COMPOSE_DOMAINS_LABEL, flagged[0] ? flagged : NULL);
	const bool has_own =
		parse_item(&(struct str){ flagged, strlen(flagged) }, &(struct str){ 0 });
	struct dom *sites =
		s->to->clone.of && !has_own ? sites_of_clone(s) : read_sites(s, flagged);

	if (sites->first && !dom_find(sites->first, "rule"))
		compose_keep_traefik(s, sites, has_own || !is_only_probed(s));
	if (has_own && !s->to->clone.of)
		warn_of_overruled(s, flagged);
	s->site_hosts = dom_new(s->app->arena, DOM_MAP);
	s->has_site = sites->first;
	if (sites->count > SITES_MAX)
		compose_fail(s->compose, s->in, "%s has more than %d sites", s->name, SITES_MAX);
	if (!s->has_site && dom_at(s->in, "x-dcos.edge"))
		compose_warn(s->compose, dom_at(s->in, "x-dcos.edge"),
			     "x-dcos.edge of %s has no effect without a domain", s->name);
	dom_each(sites, site)
		if (index < SITES_MAX && compose_fits(s->compose))
			add_site(s, site, index++);
	if (!is_only_probed(s))
		route_challenges(s, sites);
	add_probe(s);
}
