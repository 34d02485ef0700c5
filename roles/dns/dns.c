/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The dns role: answers queries for the cluster's zones from this node's view and forwards the
 * rest. It listens on UDP and TCP port 53 of 198.51.100.1 to .3 (Spartan's addresses), or of the
 * --listen addresses. On masters it also serves the node's own address for clients outside the
 * cluster, Mesos-DNS' port 61053, and Mesos-DNS' HTTP API on 8123.
 */
#include "net/base/address.h"
#include "net/base/log.h"
#include "net/linux/netlink.h"
#include "roles/dns/audience.h"
#include "roles/dns/dns.h"
#include "roles/dns/forward.h"
#include "roles/dns/upstream_watch.h"
#include "roles/node/access/access.h"
#include "roles/node/identity/role_identity.h"
#include "roles/node/machine/authorities.h"
#include "roles/node/machine/outside_names.h"
#include "roles/node/machine/versions.h"
#include "roles/node/masters/leader_client.h"
#include "roles/node/machine/public_ip.h"
#include "roles/node/identity/own_user.h"
#include "roles/roles.h"

#define AT(field) offsetof(struct dns_config, field)
static const struct flag dns_flags[] = {
	/* name             type        field               default min  max    env                      help */
	{ "port",           FLAG_PORT,  AT(port),           "53",   1,   65535, "DCOS_DNS_PORT",         FLAG_UNDER("Names") "DNS port, UDP and TCP" },
	{ "listen",         FLAG_LIST,  AT(listen),         NULL,   0,   0,     "DCOS_DNS_LISTEN",       "address to listen on (repeat); default 198.51.100.1, .2 and .3" },
	{ "upstream",       FLAG_LIST,  AT(upstream),       NULL,   0,   0,     "DCOS_DNS_UPSTREAM",     "name server for other names: [ZONE=][tls://]IP[:PORT][#NAME] (repeat)" },
	{ "transfer-to",    FLAG_LIST,  AT(transfer_to),    NULL,   ADDRESS_IP, 0, "DCOS_DNS_TRANSFER_TO", "name server that may copy the zone mesos by AXFR (repeat)" },
	{ "clients",        FLAG_LIST,  AT(clients),        NULL,   0,   0,     "DCOS_DNS_CLIENTS",      "range besides the nodes that may resolve all names at a master (repeat)" },
	{ "rate-limit",     FLAG_INT,   AT(rate_limit),     "0",    0,   1000000, "DCOS_DNS_RATE_LIMIT", "UDP queries per second and client; 0: no limit" },
	{ "mesos-dns",      FLAG_BOOL,  AT(mesos_dns),      "false", 0,  0,     NULL,                    "also serve Mesos-DNS' ports, as masters do" },
	{ "mesos-dns-port", FLAG_PORT,  AT(mesos_dns_port), "61053", 1,  65535, "DCOS_MESOS_DNS_PORT",   "port of Mesos-DNS, UDP and TCP" },
	{ "http-port",      FLAG_PORT,  AT(http_port),      "8123", 1,   65535, "DCOS_MESOS_DNS_HTTP_PORT", "HTTP API of Mesos-DNS" },
	FLAG_OWN_USER,
	FLAG_END,
};
static const struct flag *const flag_tables[] = { node_flags, dns_flags, NULL };

static const char default_listen[] = "198.51.100.1\n198.51.100.2\n198.51.100.3";

/* Add the names that follow from the node's own files, which exist once the node has joined. */
static void add_own_names(struct dns *d)
{
	AUTO_FREE char *ca = NULL;
	char ip[INET_ADDRSTRLEN];
	struct err ignored = { 0 };
	if (role_identity_read(&d->node, "ca.pem", &ca, &ignored) == 0)
		(void)cluster_key(ca, d->names.records.cluster_key, &ignored);
	records_put_public_ip(&d->names.records, public_ip_read(&d->node, ip));
}

static void on_names(struct records_view *v)
{
	struct dns *d = container_of(v, struct dns, names);
	if (d->ready || d->names.records.leader_ip4 == 0)
		return;
	add_own_names(d);
	d->ready = true;
	node_ready(&d->node);
}

/* ---- start ---- */

/* Add 198.51.100.1-3 to a dummy interface "spartan", as in DC/OS, or to lo if that fails. */
static int add_spartan_addresses(struct err *e)
{
	const char *dev = "spartan";
	struct err ignored = { 0 };
	if (nl_dummy_add(dev, &ignored) != 0 || nl_link_up(dev, &ignored) != 0)
		dev = "lo";
	int rc = nl_link_up(dev, e);
	for (uint32_t i = 1; i <= 3 && rc == 0; i++)
		rc = nl_addr_add(dev, 0xc6336400u + i, 32, e);
	return rc == 0 ? 0 : err_wrap(e, "add 198.51.100.1-3 to '%s'", dev);
}

static int each_line(struct dns *d, const char *lines, int (*fn)(struct dns *d, const char *line, struct err *e), struct err *e)
{
	struct str rest = str_of(lines ? lines : "");
	int rc = 0;
	while (rest.p && rest.len > 0 && rc == 0) {
		AUTO_FREE char *line = str_dup(str_cut(&rest, '\n'));
		rc = fn(d, line, e);
	}
	return rc;
}

static int add_listener(struct dns *d, const char *ip, struct err *e) { return dns_listen(d, ip, d->config.port, false, e); }
static int add_upstream(struct dns *d, const char *text, struct err *e) { return forwarder_add(d->forwarder, text, e); }

/* Verify TLS upstreams against the same certificate authorities as HTTPS. */
static int trust_system(struct dns *d, struct err *e)
{
	AUTO_BUF struct buf pem = BUF_INIT;
	int rc = read_authorities(getenv("SSL_CERT_FILE"), &pem, e);
	if (rc == 0)
		rc = tls_ctx_new(&(struct tls_config){ .verify = TLS_VERIFY_REQUIRED, .ca_pem = buf_cstr(&pem) }, &d->tls, e);
	forwarder_set_tls(d->forwarder, d->tls);
	return rc;
}

static int start_mesos_dns(struct dns *d, struct err *e)
{
	struct sock_addr a;
	size_t first = d->listener_count;
	int rc = d->config.listen ? 0 : dns_listen(d, d->node.ip, d->config.port, false, e);
	if (rc == 0)
		rc = dns_listen(d, d->node.ip, d->config.mesos_dns_port, true, e);
	if (rc == 0)
		rc = sock_addr_parse(&a, d->node.ip, d->config.http_port, e);
	for (size_t i = first; i < d->listener_count; i++)
		d->listeners[i].outward = true;
	http_routes_add(&d->routes, mesos_dns_routes, d);
	access_attach(&d->node, &d->routes, "mesos-dns");
	return rc == 0 ? http_listen(d->node.loop, &a, NULL, &d->routes, &d->http, e) : rc;
}

/* It gets no key, so lb, the agent or the master must follow the view for it. */
static const struct own_user dns_user = {
	.id = DNS_USER_ID, .applies_view = true,
	.rights = { .files = { { OUTSIDE_NAMES_FILE, true } }, .jobs = { role_identity_token_job } },
};

/* Whether `install` took all upstreams from the machine. Only root may be able to read that. */
static bool has_detected_upstreams(const struct dns *d)
{
	char last[256];
	return cstr_eq(d->config.common.config, CONF_DIR "/dns.conf") &&
	       !installed_setting("install", "upstream", last, sizeof(last)) &&
	       installed_setting("install", "resolvers", last, sizeof(last)) &&
	       str_ends(str_of(d->config.upstream), str_of(last));
}

static int start(struct dns *d, struct err *e)
{
	const char *listen = d->config.listen ? d->config.listen : default_listen;
	const bool detected = has_detected_upstreams(d);
	rnd_seed_os(&d->order);
	d->forwarder = forwarder_new(d->node.loop, FORWARD_TIMEOUT_US);
	int rc = audience_check_flag(d->config.clients, e);
	if (rc == 0 && !d->config.listen)
		rc = add_spartan_addresses(e);
	if (rc == 0)
		rc = each_line(d, d->config.upstream, add_upstream, e);
	if (rc == 0 && forwarder_wants_tls(d->forwarder))
		rc = trust_system(d, e);
	if (rc == 0)
		rc = own_user_become(&d->node, &dns_user, e);
	if (rc == 0)
		rc = each_line(d, listen, add_listener, e);
	if (rc == 0 && d->config.mesos_dns)
		rc = start_mesos_dns(d, e);
	if (rc != 0)
		return rc;
	d->upstreams = upstream_watch_start(&d->node, d->forwarder, detected);
	records_view_start(&d->names, &d->node, "dns", on_names);
	if (node_master_count(&d->node) > 0 && !keeper_runs())
		view_follower_start(&d->node);
	return 0;
}

static void stop(struct dns *d)
{
	view_follower_stop(&d->node);
	http_server_free(d->http);
	dns_listeners_close(d);
	insiders_fini(&d->insiders);
	upstream_watch_free(d->upstreams);
	forwarder_free(d->forwarder);
	tls_ctx_free(d->tls);
	records_view_stop(&d->names);
}

/* For `install`, which would otherwise save upstreams that this role cannot start with. */
static int check_upstreams(struct dns *d)
{
	struct err e = { 0 };
	d->forwarder = forwarder_new(NULL, FORWARD_TIMEOUT_US);
	int rc = each_line(d, d->config.upstream, add_upstream, &e);
	forwarder_free(d->forwarder);
	if (rc != 0)
		(void)err_wrap(&e, "--upstream");
	else
		rc = audience_check_flag(d->config.clients, &e);
	return rc == 0 ? 0 : node_die("dns", &e);
}

int dns_main(int argc, char **argv)
{
	struct dns *d = xcalloc(1, sizeof(*d));
	struct err e = { 0 };
	int code;
	if (node_init(&d->node, "dns", flag_tables, &d->config, argc, argv,
		      "Resolves names of tasks, virtual IPs and nodes, and forwards other queries.", &code)) {
		if (start(d, &e) != 0)
			exit(node_die("dns", &e));
		code = node_run(&d->node);
		stop(d);
		node_fini(&d->node);
	} else if (code == 0 && getenv(NODE_ONLY_CHECK)) {
		code = check_upstreams(d);
	}
	flag_free(flag_tables, &d->config);
	free(d);
	return code;
}
