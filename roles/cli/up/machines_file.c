/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads dcos-vagrant's VagrantConfig.yaml as the nodes of a local cluster. It maps each name to a
 * `type` (master, agent-private, agent-public, boot), an `ip`, `cpus`, and `memory` and
 * `memory-reserved` in MB. Nodes are numbered in file order. Boot machines are ignored.
 */
#include <arpa/inet.h>

#include "net/json.h"
#include "net/yaml_dom.h"
#include "roles/cli/cli.h"
#include "roles/cli/up/up.h"

static void add_resources(struct buf *out, char kind, int64_t number, yyjson_val *machine)
{
	double cpus = json_num(machine, "cpus", 0);
	int64_t memory = json_int(machine, "memory", 0) - json_int(machine, "memory-reserved", 0);
	if (cpus <= 0 && memory <= 0)
		return;
	buf_printf(out, "%s%c%lld=", out->len > 0 ? "\n" : "", kind, (long long)number);
	if (cpus > 0)
		buf_printf(out, "cpus:%g%s", cpus, memory > 0 ? ";" : "");
	if (memory > 0)
		buf_printf(out, "mem:%lld", (long long)memory);
}

/* The file as far as it has been read. */
struct machines {
	struct up_config *config;
	struct buf resources;
	uint32_t net4;                   /* the /24 network of its addresses; 0: it has none */
};

static int add_address(struct machines *m, uint8_t *out_part, const char *name, const char *ip, struct err *e)
{
	struct in_addr in = { 0 };
	(void)inet_pton(AF_INET, ip, &in);
	uint32_t part = ntohl(in.s_addr) & 0xff, net4 = ntohl(in.s_addr) - part;
	if (part == 0 || part == 0xff || (m->net4 && m->net4 != net4))
		return err_set(e, E_INVALID, "machine '%s' cannot have the ip '%s': all need addresses "
			       "in one /24 network", name, ip);
	m->net4 = net4;
	*out_part = (uint8_t)part;
	return 0;
}

static int add_machine(struct machines *m, const char *name, yyjson_val *machine, struct err *e)
{
	struct up_config *c = m->config;
	const struct { const char *type; enum node_kind kind; char letter; int64_t *count; } types[] = {
		{ "master",        NODE_MASTER,       'm', &c->masters },
		{ "agent-private", NODE_AGENT,        'a', &c->agents },
		{ "agent-public",  NODE_PUBLIC_AGENT, 'p', &c->public_agents },
	};
	const char *type = json_str(machine, "type", ""), *ip = json_str(machine, "ip", NULL);
	for (size_t i = 0; i < ARRAY_LEN(types); i++) {
		if (strcmp(type, types[i].type) != 0)
			continue;
		int64_t number = ++*types[i].count;
		if (types[i].kind != NODE_MASTER)
			add_resources(&m->resources, types[i].letter, number, machine);
		if (!ip || number > PLAN_AGENTS_MAX)
			return 0;
		return add_address(m, &c->host_parts[types[i].kind][number - 1], name, ip, e);
	}
	if (strcmp(type, "boot") == 0)
		return 0;
	return err_set(e, E_INVALID, "machine '%s' has the unknown type '%s' (expected master, "
		       "agent-private, agent-public or boot)", name, type);
}

/* --subnet replaces the file's network, and --resources those of one agent. */
static void fill_flags(struct machines *m)
{
	struct up_config *c = m->config;
	if (m->net4 && strcmp(c->subnet, SUBNET_DEFAULT) == 0) {
		free(c->subnet);
		c->subnet = xasprintf("%u.%u.%u.0/24", m->net4 >> 24, m->net4 >> 16 & 0xff, m->net4 >> 8 & 0xff);
	}
	if (m->resources.len == 0)
		return;
	if (c->node_resources)
		buf_printf(&m->resources, "\n%s", c->node_resources);
	free(c->node_resources);
	c->node_resources = buf_take(&m->resources);
}

int up_read_machines(struct up_config *c, struct err *e)
{
	AUTO_BUF struct buf text = BUF_INIT;
	AUTO_JSON yyjson_doc *doc = NULL;
	struct machines m = { .config = c, .resources = BUF_INIT };
	yyjson_val *name, *machine;
	size_t i, max;
	int rc = cli_read_file(c->machines, &text, e);
	if (rc != 0)
		return rc;
	rc = yaml_read(buf_view(&text), &doc, e);
	c->masters = c->agents = c->public_agents = 0;
	yyjson_obj_foreach(yyjson_doc_get_root(doc), i, max, name, machine)
		if (rc == 0)
			rc = add_machine(&m, yyjson_get_str(name), machine, e);
	if (rc == 0 && c->masters == 0)
		rc = err_set(e, E_INVALID, "no machine has the type master");
	if (rc == 0 && (c->masters > PLAN_MASTERS_MAX || c->agents > PLAN_AGENTS_MAX || c->public_agents > 30))
		rc = err_set(e, E_TOOBIG, "more than 7 masters, 100 agents or 30 public agents");
	if (rc == 0)
		fill_flags(&m);
	buf_fini(&m.resources);
	return rc == 0 ? 0 : err_wrap(e, "%s", c->machines);
}
