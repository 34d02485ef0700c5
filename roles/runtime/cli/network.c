/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Networks of local containers, built with the agent's code (roles/runtime/network/). The monitor
 * sets one up before the start and tears it down after the exit. If the monitor is killed, the next
 * command that sees the container tears it down. Local containers use their own bridge, because an
 * agent on this machine allocates addresses independently.
 */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <netinet/in.h>
#include <stdio.h>
#include <sys/file.h>

#include "net/base/file.h"
#include "net/protobuf/pb_util.h"
#include "net/resolv.h"
#include "roles/runtime/cli/container_cli.h"
#include "roles/runtime/host/read.h"
#include "roles/runtime/network/attach.h"
#include "roles/runtime/network/result.h"
#include "roles/runtime/network/rules.h"
#include "roles/node/node.h"

#define OTHER "container:"
#define RESOLV_MAX (64 * KIB)
#define NET "172.31.253."
#define SYSTEMD_SERVER 0x7f000035        /* 127.0.0.53, reachable only from the host */
#define SYSTEMD_ASKS "/run/systemd/resolve/resolv.conf"         /* lists its upstream servers */

static const char bridge_json[] =
	"{\"cniVersion\":\"1.0.0\",\"name\":\"bridge\",\"plugins\":["
	"{\"type\":\"bridge\",\"bridge\":\"" LOCAL_BRIDGE "\",\"isGateway\":true,\"ipMasq\":true,\"hairpinMode\":true,"
	"\"ipam\":{\"type\":\"host-local\",\"subnet\":\"" NET "0/24\",\"routes\":[{\"dst\":\"0.0.0.0/0\"}]}},"
	"{\"type\":\"portmap\",\"capabilities\":{\"portMappings\":true}}]}";

static char *hosts_text(struct arena *a, const dcos_StandaloneContainer *row)
{
	char *text = "127.0.0.1 localhost\n";
	for (size_t i = 0; i < row->networks_count; i++)
		for (size_t k = 0; k < row->networks[i].ip_addresses_count; k++)
			text = arena_printf(a, "%s%s %s\n", text, row->networks[i].ip_addresses[k].ip_address, row->spec->hostname);
	return text;
}

/*
 * Reads a resolv.conf for the container, dropping loopback name servers and, on the bridge, IPv6
 * ones. Returns true if a server remains. *out_own4: the first loopback server.
 */
static bool read_names(const char *path, bool on_bridge, struct buf *out, uint32_t *out_own4)
{
	AUTO_BUF struct buf in = BUF_INIT;
	bool any = false;
	if (read_path(path, RESOLV_MAX, &in, &(struct err){ 0 }) != 0)
		return false;
	struct resolv_entry one;
	for (struct str rest = buf_view(&in); resolv_next(&rest, &one); ) {
		bool server = one.kind == RESOLV_SERVER;
		struct str ip = server ? one.value : str_of("");
		bool local = str_starts(ip, STR("127.")) || str_eq(ip, STR("::1"));
		AUTO_FREE char *own = local && *out_own4 == 0 ? str_dup(ip) : NULL;
		(void)cni_ip4(own, out_own4);
		if (local || (on_bridge && str_find(ip, ':') >= 0))
			continue;
		any |= server;
		(void)buf_printf(out, STR_FMT "\n", STR_ARG(one.line));
	}
	return any;
}

/*
 * Sets resolv.conf. If the host uses only a local resolver, forwards queries to it via the bridge.
 */
static int set_names(struct local_container *c, struct err *e)
{
	AUTO_BUF struct buf text = BUF_INIT, systemd = BUF_INIT;
	uint32_t own4 = 0, gateway4 = 0;
	bool on_bridge = strcmp(c->row.network, "bridge") == 0;
	bool any = read_names("/etc/resolv.conf", on_bridge, &text, &own4);
	bool theirs = !any && own4 == SYSTEMD_SERVER && read_names(SYSTEMD_ASKS, on_bridge, &systemd, &own4);
	char **out = &c->row.spec->resolv_conf;
	*out = arena_str(&c->arena, buf_view(theirs ? &systemd : &text));
	if (any || theirs || !on_bridge)
		return 0;
	*out = arena_printf(&c->arena, "nameserver " NET "1\n%s", *out);
	(void)cni_ip4(NET "1", &gateway4);
	return rules_names(LOCAL_BRIDGE, gateway4, own4 ? own4 : INADDR_LOOPBACK, e);
}

/* Shares the network of a running container. */
static int share(struct local_container *c, const char *name, struct err *e)
{
	AUTO_FREE char *copy = xstrdup(c->dir);
	struct local_container other;
	dcos_ContainerSpec *s = c->row.spec;
	int rc = local_find(dirname(copy), name, &other, e);
	if (rc != 0)
		return rc;
	if (other.running && other.row.has_pid) {
		s->netns = arena_printf(&c->arena, "/proc/%d/ns/net", other.row.pid);
		s->hosts = other.row.spec->hosts ? arena_strdup(&c->arena, other.row.spec->hosts) : NULL;
		s->resolv_conf = other.row.spec->resolv_conf ? arena_strdup(&c->arena, other.row.spec->resolv_conf) : NULL;
	} else {
		rc = err_set(e, E_CONFLICT, "cannot share the network of container '%s': it is not running", name);
	}
	local_free(&other);
	return rc;
}

static int write_bridge(const char *dir, struct err *e)
{
	AUTO_FREE char *path = xasprintf("%s/bridge.conflist", dir), *next = xasprintf("%s/.bridge.%d", dir, (int)getpid());
	int rc = node_mkdirs(dir, 0755, e);
	return rc != 0 || access(path, F_OK) == 0 ? rc : file_replace(next, path, 0644, str_of(bridge_json), e);
}

static void add_ports(struct local_container *c, dcos_NetworkJob *job)
{
	mesos_v1_NetworkInfo *n = c->row.networks;               /* there is exactly one */
	n->ip_addresses_count = n->port_mappings_count = 0;
	n->port_mappings = arena_array(&c->arena, mesos_v1_NetworkInfo_PortMapping, c->row.ports_count + 1u);
	job->host_ips = arena_array(&c->arena, char *, c->row.ports_count + 1u);
	for (size_t i = 0; i < c->row.ports_count; i++) {
		const dcos_PublishedPort *p = &c->row.ports[i];
		job->host_ips[job->host_ips_count++] = p->host_ip ? p->host_ip : "";
		n->port_mappings[n->port_mappings_count++] = (mesos_v1_NetworkInfo_PortMapping){
			.host_port = p->host_port, .container_port = p->container_port, .protocol = p->protocol,
		};
	}
}

static int attach(struct local_container *c, struct err *e)
{
	dcos_StandaloneContainer *row = &c->row;
	AUTO_FREE char *own_config = xasprintf("%s/config", local_run_dir());
	AUTO_BUF struct buf out = BUF_INIT;
	dcos_ContainerNetwork made;
	bool own = strcmp(row->network, "bridge") == 0;
	dcos_NetworkJob job = { .has_action = true, .action = dcos_NetworkAction_NETWORK_ATTACH, .containers = &row->id, .containers_count = 1,
				.wanted = row->networks, .wanted_count = row->networks_count, .dir = local_run_dir(),
				.config_dir = own ? own_config : getenv("MESOS_NETWORK_CNI_CONFIG_DIR"),
				.plugins_dir = own ? NULL : getenv("MESOS_NETWORK_CNI_PLUGINS_DIR") };
	int rc = write_bridge(own_config, e);
	/* serializes port allocation */
	AUTO_FD int lock = rc == 0 ? open(own_config, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
	if (rc == 0 && (lock < 0 || flock(lock, LOCK_EX) != 0))
		rc = err_sys(e, "lock '%s'", own_config);
	if (rc == 0)
		rc = ports_claim(row, e);
	if (rc == 0 && row->networks_count > 0)
		add_ports(c, &job);
	if (rc == 0)
		rc = network_do(&job, &out, e);
	if (rc == 0)
		rc = pb_read(&c->arena, dcos_ContainerNetwork_fields, buf_view(&out), &made, e);
	if (rc != 0)
		return rc;
	for (size_t i = 0; i < made.attachments_count && i < row->networks_count; i++)
		row->networks[i] = *made.attachments[i].info;
	row->spec->netns = arena_printf(&c->arena, "%s/" NETWORK_NAMESPACES "/%s", local_run_dir(), row->id);
	row->spec->hosts = hosts_text(&c->arena, row);
	row->spec->resolv_conf = made.resolv_conf;
	return made.resolv_conf || row->spec->nameservers_count > 0 ? 0 : set_names(c, e);
}

int local_join(struct local_container *c, struct err *e)
{
	dcos_StandaloneContainer *row = &c->row;
	row->spec->netns = row->spec->hosts = row->spec->resolv_conf = NULL;
	if (!row->network || strcmp(row->network, "host") == 0)
		return 0;
	if (cstr_starts(row->network, OTHER))
		return share(c, row->network + strlen(OTHER), e);
	int rc = attach(c, e);
	if (rc == 0 || !row->any_network)
		return rc;
	(void)fprintf(stderr, "dcos-node container: %s; using the host's network instead\n", e->text);
	*e = (struct err){ 0 };
	row->network = "host";
	row->networks_count = 0;
	return 0;
}
