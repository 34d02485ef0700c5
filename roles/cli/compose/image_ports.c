/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/image_ports.h"

#include "roles/cli/image_build.h"
#include "roles/compose/load/exposed.h"
#include "roles/mesos/reach_checks.h"

static bool may_have_site(const struct project *p, const struct dom *service, yyjson_val *app)
{
	const char *flagged = p->cli->flags.compose.domains;
	for (struct str rest = str_of(flagged); rest.len > 0;) {
		struct str domain = str_cut(&rest, '\n');
		const struct str name = str_cut(&domain, '=');
		if (domain.p ? str_eq_c(name, service->key) : p->services->count == 1)
			return true;
	}
	dom_each(dom_find(service, "labels"), label)
		if (cstr_starts(label->key, "traefik.http.routers."))
			return true;
	return dom_at(service, "x-dcos.domain") || json_at(app, "labels." COMPOSE_DOMAINS_LABEL) ||
	       json_at(project_released(p, service->key), "domains.0");
}

/* 0 if it has none or several, or if the registry does not say. A release then names the port that listens. */
static unsigned ask_registry(struct project *p, const char *image)
{
	AUTO_BUF struct buf lines = BUF_INIT, instruction = BUF_INIT;
	if (image_ask(p->cli, "ports", image, &lines, &(struct err){ 0 }) != 0)
		return 0;
	buf_puts(&instruction, "EXPOSE");
	for (struct str rest = buf_view(&lines); rest.len > 0;) {
		buf_putc(&instruction, ' ');
		buf_str(&instruction, str_cut(&rest, '\n'));
	}
	const struct exposed_port found = exposed_read(buf_view(&instruction), NULL);
	return found.is_unclear ? 0 : found.port;
}

/* A site that works at port 80 stays there, whatever its image says. */
static unsigned port_of(struct project *p, const struct dom *service, yyjson_val *app)
{
	const char *image = dom_text(service, "image", "");
	const unsigned kept =
		(unsigned)strtoul(json_str(app, "labels." EXPOSED_LABEL, ""), NULL, 10);
	const bool serves = json_at(app, "labels.HAPROXY_0_VHOST") &&
			    json_int(app, "container.portMappings.0.containerPort", 0) == 80 &&
			    !(json_at(app, "labels." REACH_GUESS_LABEL) &&
			      json_int(app, "tasksHealthy", 0) == 0);
	if (kept != 0 ? cstr_eq(json_str(project_released(p, service->key), "name", ""), image)
		      : serves)
		return kept;
	const unsigned exposed = ask_registry(p, image);
	return exposed != 0 ? exposed : kept;
}

struct dom *image_ports_find(struct project *p)
{
	struct dom *ports = dom_new(&p->facts, DOM_MAP);
	dom_each(p->services, service) {
		yyjson_val *app = project_app(p, service->key);
		if (project_built_name(p, service) || dom_first(dom_find(service, "ports")) ||
		    dom_first(dom_find(service, "expose")) || !may_have_site(p, service, app))
			continue;
		const unsigned port = port_of(p, service, app);
		if (port == 0)
			continue;
		dom_put_number(ports, service->key, port);
		dom_put_number(service, EXPOSED_KEY, port);
	}
	return ports;
}
