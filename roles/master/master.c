/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The master role: opens the store, the cluster RPC and the HTTP listeners, and notifies its
 * subsystems of leadership changes. Each subsystem has its own directory.
 */
#include "roles/master/master.h"

#include <stdio.h>

#include "net/base/log.h"
#include "net/http/both.h"
#include "net/limits.h"
#include "net/loop/long_turns.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/data/safeguards_base.h"
#include "roles/discovery/overlay.h"
#include "roles/master/adminrouter/adminrouter.h"
#include "roles/master/adminrouter/allowed.h"
#include "roles/master/adminrouter/https.h"
#include "roles/master/backup/backup.h"
#include "roles/master/claims/claims.h"
#include "roles/master/cosmos/cosmos.h"
#include "roles/master/domains/domains.h"
#include "roles/master/exhibitor/exhibitor.h"
#include "roles/master/git/git.h"
#include "roles/master/history/history.h"
#include "roles/master/explain/explain.h"
#include "roles/master/iam/first_admin.h"
#include "roles/master/iam/iam.h"
#include "roles/master/iam/node_certs.h"
#include "roles/master/iam/table.h"
#include "roles/master/quorum/leadership.h"
#include "roles/master/kv/keyval.h"
#include "roles/master/kv/table.h"
#include "roles/master/marathon/marathon.h"
#include "roles/master/marathon/pins.h"
#include "roles/master/mesos/mesos.h"
#include "roles/master/metronome/metronome.h"
#include "roles/master/page/page.h"
#include "roles/master/projects/data_places.h"
#include "roles/master/projects/newer_code.h"
#include "roles/master/projects/projects.h"
#include "roles/master/projects/restored_passwords.h"
#include "roles/master/backup/restore.h"
#include "roles/master/builds/builds.h"
#include "roles/master/overlay/overlay.h"
#include "roles/master/secrets/secrets.h"
#include "roles/master/quorum/quorum.h"
#include "roles/master/reboot/reboot.h"
#include "roles/master/status/status.h"
#include "roles/master/storage/storage.h"
#include "roles/master/tenants/tenants.h"
#include "roles/master/upgrade/upgrade.h"
#include "roles/master/zookeeper/tree.h"
#include "roles/master/zookeeper/zoo_cfg.h"
#include "roles/master/zookeeper/zookeeper.h"
#include "roles/mesos/logged.h"
#include "roles/node/access/callers.h"
#include "roles/node/access/exposure.h"
#include "roles/node/by_hand.h"
#include "roles/node/machine/boot.h"
#include "roles/node/machine/switch.h"
#include "roles/node/identity/clone.h"
#include "roles/node/identity/removed.h"
#include "roles/node/identity/renewal.h"
#include "roles/node/machine/pkgpanda.h"
#include "roles/roles.h"
#include "store/disk.h"

#define ZOO_CFG_BYTES ((size_t)(64 * KIB))
#define ELECTION_MS 2000     /* last resort: quorum/link.c detects disconnects and silence sooner */

#define AT(field) offsetof(struct master_config, field)
static const struct flag master_flags[] = {
	/* name                       type           field                        default   min  max    env                                help */
	{ "port",                     FLAG_PORT,     AT(mesos_port),              "5050",   1,   65535, "MESOS_PORT",                      FLAG_UNDER("Ports") "Mesos API" },
	{ "marathon-port",            FLAG_PORT,     AT(marathon_port),           "8080",   1,   65535, "DCOS_MARATHON_PORT",              "Marathon API" },
	{ "metronome-port",           FLAG_PORT,     AT(metronome_port),          "9000",   1,   65535, "DCOS_METRONOME_PORT",             "Metronome API: scheduled jobs" },
	{ "marathon-tls-port",        FLAG_PORT,     AT(marathon_tls_port),       "8443",   0,   65535, "DCOS_MARATHON_TLS_PORT",          "Marathon's second port in strict mode; 0: none" },
	{ "metronome-tls-port",       FLAG_PORT,     AT(metronome_tls_port),      "9443",   0,   65535, "DCOS_METRONOME_TLS_PORT",         "the same for Metronome" },
	{ "adminrouter-port",         FLAG_PORT,     AT(adminrouter_port),        "80",     1,   65535, "DCOS_ADMINROUTER_PORT",           "Admin Router: web page and all APIs" },
	{ "adminrouter-tls-port",     FLAG_PORT,     AT(adminrouter_tls_port),    "443",    0,   65535, "DCOS_ADMINROUTER_TLS_PORT",       "Admin Router over TLS; 0 disables it" },
	{ "adminrouter-ip",           FLAG_STRING,   AT(adminrouter_ip),          NULL,     0,   0,     "DCOS_ADMINROUTER_IP",             "0.0.0.0: open both ports on all addresses, despite --ip" },
	{ "allowed-networks",         FLAG_STRING,   AT(allowed_networks),        NULL,     0,   0,     "DCOS_ALLOWED_NETWORKS",           "only these networks and the cluster itself may use both ports" },
	{ "edge-dir",                 FLAG_STRING,   AT(edge_dir),                NULL,     0,   0,     "DCOS_EDGE_DIR",                   "on a server: directory shared with the edge on ports 80 and 443" },
	{ "tls-old-clients",          FLAG_BOOL,     AT(tls_old_clients),         "false",  0,   0,     "DCOS_TLS_OLD_CLIENTS",            "also accept ciphers without forward secrecy or AEAD" },
	{ "https-only",               FLAG_BOOL,     AT(https_only),              "false",  0,   0,     "DCOS_HTTPS_ONLY",                 "redirect programs to that port in permissive mode too" },
	{ "tls-cert",                 FLAG_STRING,   AT(tls_cert),                NULL,     0,   0,     "DCOS_TLS_CERT",                   "certificate chain file for that port; reloaded every hour" },
	{ "tls-key",                  FLAG_STRING,   AT(tls_key),                 NULL,     0,   0,     "DCOS_TLS_KEY",                    "private key file of that certificate" },
	{ "acme-names",               FLAG_STRING,   AT(acme_names),              NULL,     0,   0,     "DCOS_ACME_NAMES",                 "get a certificate for these comma-separated names" },
	{ "acme-directory",           FLAG_STRING,   AT(acme_directory),          "https://acme-v02.api.letsencrypt.org/directory", 0, 0, "DCOS_ACME_DIRECTORY", "ACME directory" },
	{ "acme-contact",             FLAG_STRING,   AT(acme_contact),            NULL,     0,   0,     "DCOS_ACME_CONTACT",               "email address for the authority; on a server, switches HTTPS on" },
	{ "acme-ca",                  FLAG_STRING,   AT(acme_ca),                 NULL,     0,   0,     "DCOS_ACME_CA",                    "CA file for the ACME server (default: the system's)" },
	{ "acme-dns-hook",            FLAG_STRING,   AT(acme_dns_hook),           NULL,     0,   0,     "DCOS_ACME_DNS_HOOK",              "program that publishes TXT records, for wildcards" },
	{ "rpc-port",                 FLAG_PORT,     AT(rpc_port),                "5060",   1,   65535, "DCOS_RPC_PORT",                   "RPC between nodes (mutual TLS)" },
	{ "zookeeper-port",           FLAG_PORT,     AT(zookeeper.port),          "2181",   0,   65535, "DCOS_ZOOKEEPER_PORT",             FLAG_UNDER("ZooKeeper and Exhibitor") "ZooKeeper's clients; 0: none" },
	{ "zookeeper-tls-port",       FLAG_PORT,     AT(zookeeper.tls_port),      "0",      0,   65535, "DCOS_ZOOKEEPER_TLS_PORT",         "ZooKeeper clients with TLS certificates; 0 disables it" },
	{ "zookeeper-tick",           FLAG_DURATION, AT(zookeeper.tick_us),       "2secs",  10 * MSEC, HOUR, "DCOS_ZOOKEEPER_TICK",      "sessions last 2 to 20 ticks, unless limited below" },
	{ "zookeeper-min-session-timeout", FLAG_DURATION, AT(zookeeper.min_session_us), "0secs", 0, DAY, "DCOS_ZOOKEEPER_MIN_SESSION_TIMEOUT", "shortest session timeout; 0: 2 ticks" },
	{ "zookeeper-max-session-timeout", FLAG_DURATION, AT(zookeeper.max_session_us), "0secs", 0, DAY, "DCOS_ZOOKEEPER_MAX_SESSION_TIMEOUT", "longest session timeout; 0: 20 ticks" },
	{ "zookeeper-max-connections", FLAG_INT,     AT(zookeeper.max_connections), "0",    0,   1000000, "DCOS_ZOOKEEPER_MAX_CONNECTIONS", "connections per client address; 0: no limit" },
	{ "zookeeper-max-buffer",     FLAG_BYTES,    AT(zookeeper.max_buffer_bytes), "1MB", 4 * KIB, LIMIT_ZK_FRAME_MAX_BYTES, "DCOS_ZOOKEEPER_MAX_BUFFER", "maximum request size, which also limits node size" },
	{ "zookeeper-super-digest",   FLAG_STRING,   AT(zookeeper.super_digest),  NULL,     0,   0,     "DCOS_ZOOKEEPER_SUPER_DIGEST",     "superuser as USER:DIGEST, in ZooKeeper's format" },
	{ "zookeeper-words",          FLAG_STRING,   AT(zookeeper.words),         "*,-wchp,-wchc", 0, 0,  "DCOS_ZOOKEEPER_WORDS",            "four-letter words to allow; -NAME excludes one" },
	{ "zookeeper-enforce-quota",  FLAG_BOOL,     AT(zookeeper.enforce_quota), "false",  0,   0,     "DCOS_ZOOKEEPER_ENFORCE_QUOTA",    "reject writes that exceed a hard quota" },
	{ "zookeeper-read-only",      FLAG_BOOL,     AT(zookeeper.read_only),     "false",  0,   0,     "DCOS_ZOOKEEPER_READ_ONLY",        "serve read-only clients while there is no leader" },
	{ "only",                     FLAG_STRING,   AT(only),                    NULL,     0,   0,     "DCOS_MASTER_ONLY",                "run only this part of a master: zookeeper" },
	{ "exhibitor-port",           FLAG_PORT,     AT(exhibitor_port),          "8181",   0,   65535, "DCOS_EXHIBITOR_PORT",             "Exhibitor's API and page; 0: only at /exhibitor/" },
	{ "exhibitor-admin-password", FLAG_STRING,   AT(exhibitor_password),      NULL,     0,   0,     "DCOS_EXHIBITOR_ADMIN_PASSWORD",   "require login as admin with this password" },
	{ "agent-ping-timeout",       FLAG_DURATION, AT(agent_ping_timeout_us),   "15secs", SEC, HOUR,  "MESOS_AGENT_PING_TIMEOUT",        FLAG_UNDER("Agents") "timeout for an agent's reply to a ping" },
	{ "max-agent-ping-timeouts",  FLAG_INT,      AT(max_agent_ping_timeouts), "20",     1,   1000,  "MESOS_MAX_AGENT_PING_TIMEOUTS",   "missed pings after which an agent is unreachable" },
	{ "agent-reregister-rate",    FLAG_INT,      AT(agent_reregister_rate),   "0",      0,   1000000, "DCOS_AGENT_REREGISTER_RATE",    "agents a second that a new leader readmits; 0: automatic" },
	{ "agent-removal-rate-limit", FLAG_STRING,   AT(agent_removal_rate_limit), "100/1mins", 0, 0, "MESOS_AGENT_REMOVAL_RATE_LIMIT",  "most agents to remove, N/TIME; 0: no limit" },
	{ "recovery-agent-removal-limit", FLAG_STRING, AT(recovery_agent_removal_limit), "100%", 0, 0, "MESOS_RECOVERY_AGENT_REMOVAL_LIMIT", "remove no agents if more than this share is missing" },
	{ "replace-lost-after",       FLAG_DURATION, AT(replace_lost_us),         "55secs", 0,   HOUR,  "MARATHON_REPLACE_LOST_AFTER",     "delay before replacing app instances of a lost agent" },
	{ "offer-timeout",            FLAG_DURATION, AT(offer_timeout_us),        "2mins",  SEC, DAY,   "MESOS_OFFER_TIMEOUT",             FLAG_UNDER("Offers and roles") "rescind an offer that is not answered in this time" },
	{ "min-allocatable-resources", FLAG_STRING,  AT(min_allocatable),         "cpus:0.01;mem:32;ports:1", 0, 0, "MESOS_MIN_ALLOCATABLE_RESOURCES", "smallest offer" },
	{ "role-sorter",              FLAG_STRING,   AT(role_sorter),             "drf",    0,   0,     "MESOS_ROLE_SORTER",               "order of roles: drf (by their shares) or random" },
	{ "framework-sorter",         FLAG_STRING,   AT(framework_sorter),        "drf",    0,   0,     "MESOS_FRAMEWORK_SORTER",          "order of the frameworks of a role: drf or random" },
	{ "mesos-role",               FLAG_STRING,   AT(mesos_role),              "slave_public", 0, 0,  "MARATHON_MESOS_ROLE",             "role of Marathon's apps whose group has none" },
	{ "new-group-enforce-role",   FLAG_STRING,   AT(new_group_enforce_role),  "off",    0,   0,     "MARATHON_NEW_GROUP_ENFORCE_ROLE", "top: give new top-level groups their own role; or off" },
	{ "instance-task-ids",        FLAG_BOOL,     AT(instance_task_ids),       "false",  0,   0,     "MARATHON_INSTANCE_TASK_IDS",      "name tasks APP.instance-UUID._app.1, as DC/OS' GUI expects" },
	{ "whitelist",                FLAG_STRING,   AT(whitelist),               NULL,     0,   0,     "MESOS_WHITELIST",                 "file of host names, one per line: offer only these agents" },
	{ "domain",                   FLAG_TEXT,     AT(domain),                  NULL,     0,   0,     "MESOS_DOMAIN",                    "region and zone of this master as JSON" },
	{ "overlay-networks",         FLAG_TEXT,     AT(overlay_networks),        OVERLAY_DEFAULT, 0, 0,     "DCOS_OVERLAY_NETWORKS",           "overlay networks, NAME=IP/N,…" },
	{ "private-range",            FLAG_STRING,   AT(private_range),           NULL,     0,   0,     "DCOS_PRIVATE_RANGE",              "of projects in a new cluster, or off (default: a free one)" },
	{ "overlay-isolation",        FLAG_BOOL,     AT(overlay_isolation),       "true",   0,   0,     "DCOS_OVERLAY_ISOLATION",          "keep containers of different networks apart" },
	{ "overlay-encryption",       FLAG_STRING,   AT(overlay_encryption),      NULL,     0,   0,     "DCOS_OVERLAY_ENCRYPTION",         "on (WireGuard) or off (default: unchanged, initially off)" },
	{ "compare-masters-every",    FLAG_DURATION, AT(compare_us),              "10mins",  SEC, DAY,   "DCOS_COMPARE_MASTERS_EVERY",      FLAG_UNDER("Masters") "how often masters compare their state" },
	{ "security",                 FLAG_STRING,   AT(security),                "strict", 0,   0,     "DCOS_SECURITY",                   FLAG_UNDER("Security") "disabled: a new cluster requires no login" },
	{ "safeguards",               FLAG_STRING,   AT(safeguards),              "on",     0,   0,     "DCOS_SAFEGUARDS",                 "of a new cluster: on, releases (no timers) or off" },
	{ "credentials",              FLAG_STRING,   AT(credentials),             NULL,     0,   0,     "MESOS_CREDENTIALS",               "file of principals and secrets, as Mesos JSON or lines" },
	{ "acls",                     FLAG_STRING,   AT(acls),                    NULL,     0,   0,     "MESOS_ACLS",                      "Mesos' access control lists: JSON, or a file" },
	{ "rate-limits",              FLAG_STRING,   AT(rate_limits),             NULL,     0,   0,     "MESOS_RATE_LIMITS",               "calls per second by principal: RateLimits JSON, or a file" },
	{ "authenticate-frameworks",  FLAG_BOOL,     AT(authenticate_frameworks), "false",  0,   0,     "MESOS_AUTHENTICATE_FRAMEWORKS",   "require authentication of schedulers built on libmesos" },
	{ "authenticate-http-frameworks", FLAG_BOOL, AT(authenticate_http_frameworks), "false", 0, 0, "MESOS_AUTHENTICATE_HTTP_FRAMEWORKS", "require authentication of schedulers over HTTP" },
	{ "authenticate-http-readonly", FLAG_BOOL,   AT(authenticate_http_readonly), "false", 0, 0,  "MESOS_AUTHENTICATE_HTTP_READONLY", "require HTTP basic authentication for read-only endpoints" },
	{ "authenticate-http-readwrite", FLAG_BOOL,  AT(authenticate_http_readwrite), "false", 0, 0, "MESOS_AUTHENTICATE_HTTP_READWRITE", "require HTTP basic authentication for read-write endpoints" },
	{ "require-peer-address-ip-match", FLAG_BOOL, AT(match_peer_ip),          "false",  0,   0,     "LIBPROCESS_REQUIRE_PEER_ADDRESS_IP_MATCH", "refuse schedulers whose IP differs from the one in their pid" },
	FLAG_END,
};
static const struct flag *const flag_tables[] = { node_flags, master_flags, NULL };

#define METHODS_MAX 56

struct listeners {
	struct http_routes mesos_routes, marathon_routes, metronome_routes, adminrouter_routes, exhibitor_routes;
	struct allowed_networks *allowed;
	struct http_server *mesos, *marathon, *metronome, *adminrouter, *exhibitor;
	struct https *https;
	struct renewal renewal;          /* of the certificate on the RPC port */
	struct rpc_method methods[METHODS_MAX];
	struct rpc_handlers handlers;
	struct rpc_server *rpc;
};

/* ---- RPC methods outside the subsystems ---- */

/* The whole view has the definitions of all tasks, so it is only for masters. */
static void on_view_subscribe(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	static const struct rpc_method whole = { .name = "view-subscribe", .permission = "rpc:state-read" };
	struct master *m = rpc_peer_arg(p);
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewSubscribe asked;
	struct err e = { 0 };
	if (req && pb_read(&a, dcos_ViewSubscribe_fields, payload, &asked, &e) == 0 && asked.all &&
	    callers_authorize(p, &whole, &e) != 0)
		rpc_fail(req, &e);
	else
		view_serve(m->node.view, p, req, payload);
}

static void on_view_applied(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct master *m = rpc_peer_arg(p);
	if (!req)
		view_on_applied(m->node.view, p, payload);
}

static void on_who_leads(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct master *m = rpc_peer_arg(p);
	leadership_serve(m->lead, p, req, payload);
}

static void on_renew(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct master *m = rpc_peer_arg(p);
	renewal_serve(&m->node, p, req, payload);
}

static void on_secrets_ask(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	secret_store_serve(rpc_peer_arg(p), mesos_agent_id(p), req, payload);
}

static void on_boot(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct master *m = rpc_peer_arg(p);
	boot_serve(&m->node, req, payload);
}

static void on_switch(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct master *m = rpc_peer_arg(p);
	switch_serve(&m->node, req, payload);
}

static const struct rpc_method master_methods[] = {
	{ dcos_Method_MACHINE_BOOT,      "machine-boot",      on_boot,           "rpc:quorum-write" },
	{ dcos_Method_MACHINE_SWITCH,    "machine-switch",    on_switch,         "rpc:quorum-write" },
	{ dcos_Method_UPGRADE_CALL,      "upgrade-call",      upgrade_serve_call, "rpc:quorum-write" },
	{ dcos_Method_UPGRADE_REPORT,    "upgrade-report",    upgrade_serve_report, "rpc:report" },
	{ dcos_Method_VIEW_SUBSCRIBE,    "view-subscribe",    on_view_subscribe, "rpc:view-read" },
	{ dcos_Method_VIEW_APPLIED,      "view-applied",      on_view_applied,   "rpc:view-read" },
	{ dcos_Method_WHO_LEADS,         "who-leads",         on_who_leads,      "rpc:view-read" },
	{ dcos_Method_BACKUP,            "backup",            backups_serve,     "rpc:state-read" },
	{ dcos_Method_OVERLAY_KEY,       "overlay-key",       overlay_serve_key, "rpc:report" },
	{ dcos_Method_CERTIFICATE_RENEW, "certificate-renew", on_renew,          "rpc:renew" },
	{ dcos_Method_VOLUME_REPORT,     "volume-report",     storage_serve_report, "rpc:report" },
	{ dcos_Method_VOLUME_CALL,       "volume-call",       storage_serve_call, "rpc:state-write" },
	{ dcos_Method_SECRETS_ASK,       "secrets-ask",       on_secrets_ask,    "rpc:secrets" },
	{ dcos_Method_PINNED_IMAGES,     "pinned-images",     pins_serve,        "rpc:report" },
};

static void on_rpc_opened(struct rpc_peer *p)
{
	struct master *m = rpc_peer_arg(p);
	struct sock_addr from;
	char host[SOCK_ADDR_TEXT];
	rpc_peer_addr(p, &from);
	sock_addr_host(&from, host);
	/* Production may still dial this address, and would accept the rehearsal's certificate. */
	if (m->node.rehearsal && !cstr_eq(host, m->node.ip))
		rpc_peer_close(p);
	else
		iam_node_opened(m->iam, p);
}

/* Also called when this side closes the connection. */
static void on_rpc_gone(struct rpc_peer *p)
{
	struct master *m = rpc_peer_arg(p);
	iam_node_closed(m->iam, p);
	storage_peer_gone(m->storage, p);
}

static void on_rpc_closed(struct rpc_peer *p, const struct err *e)
{
	struct master *m = rpc_peer_arg(p);
	view_serve_closed(m->node.view, p);
	leadership_peer_closed(m->lead, p);
	quorum_peer_closed(m->quorum, p, e);
	mesos_agent_gone(m->mesos, p);
	backups_gone(m->backups, p);
	keyval_peer_gone(m->keyval, p);
}

/* Tell a removed node why its connection is closed. Only agents act on this. */
static void tell_removed(struct rpc_peer *p)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	dcos_AgentShutdown msg = { .message = (char *)"Agent has been marked gone" };
	if (pb_write(dcos_AgentShutdown_fields, &msg, &out, &e) == 0)
		rpc_send(p, dcos_Method_AGENT_SHUTDOWN, buf_view(&out));
}

static void drop_node(struct rpc_peer *p, const struct err *why)
{
	tell_removed(p);
	rpc_peer_break(p, why);
}

/* ---- leading ---- */

/* Called once the registry has been read. */
static void on_prepared(void *arg)
{
	struct master *m = arg;
	m->leads = true;
	m->elected_unix_us = loop_unix_us(m->node.loop);
	LOG(INFO, LOGGED_LEADING, "master=%s ip=%s term=%llu", m->id, m->node.ip, (unsigned long long)store_term(m->store));
	view_new_term(m->node.view, store_term(m->store));
	if (!m->config.only) {
		mesos_lead(m->mesos, true);
		marathon_lead(m->marathon, true);
		metronome_lead(m->metronome, true);
		claims_lead(m, true);
		storage_lead(m->storage, true);
		builds_lead(m->builds, true);
		history_lead(m->history, true);
		page_lead(m->page, true);
		projects_lead(m->projects, true);
		git_lead(m->git, true);
		status_lead(m->status, true);
		reboot_lead(m->reboot, true);
		upgrade_lead(m->upgrade, true);
		zookeeper_publish(m->zookeeper, true);
	}
	keyval_lead(m->keyval, true);
	iam_lead(m->iam, true);
	overlay_lead(m->overlay, !m->config.only);
	leadership_set(m->lead, true);       /* last, so that held requests find the subsystems ready */
	node_ready(&m->node);
}

static void on_role(void *arg, bool leads)
{
	struct master *m = arg;
	zookeeper_lead(m->zookeeper, leads);
	if (leads && m->config.only)
		on_prepared(m);
	else if (leads)
		mesos_prepare(m->mesos, on_prepared, m);
	if (leads)
		return;
	if (m->leads)
		LOG(INFO, LOGGED_NOT_LEADING, "master=%s ip=%s term=%llu", m->id, m->node.ip, (unsigned long long)store_term(m->store));
	m->leads = false;
	zookeeper_publish(m->zookeeper, false);
	upgrade_lead(m->upgrade, false);
	reboot_lead(m->reboot, false);
	status_lead(m->status, false);
	claims_lead(m, false);
	projects_lead(m->projects, false);
	git_lead(m->git, false);
	history_lead(m->history, false);
	builds_lead(m->builds, false);
	storage_lead(m->storage, false);
	metronome_lead(m->metronome, false);
	marathon_lead(m->marathon, false);
	mesos_lead(m->mesos, false);
	keyval_lead(m->keyval, false);
	iam_lead(m->iam, false);
	overlay_lead(m->overlay, false);
	page_lead(m->page, false);
	leadership_set(m->lead, false);
}

/* ---- start ---- */

static const struct metric rpc_metrics[] = {
	{ METRIC_COUNTER, "rpc/handshakes_full",    offsetof(struct tls_counts, full),    "connections", "connections opened with a full TLS handshake" },
	{ METRIC_COUNTER, "rpc/handshakes_resumed", offsetof(struct tls_counts, resumed), "connections", "connections resumed with a session ticket from any master" },
};

static int open_store(struct master *m, struct err *e)
{
	AUTO_FREE char *dir = node_path(&m->node, "master");
	struct store_config c = { .dir = dir, .address = m->node.identity.fingerprint, .join = !identity_founds(&m->node),
				  .net = quorum_net(m->quorum), .election_ms = ELECTION_MS };
	int rc = node_mkdirs(dir, 0700, e);
	if (rc == 0)
		rc = quorum_check_mark(m, dir, e);
	return rc != 0 ? rc : store_open(m->node.loop, &c, &m->store, e);
}

static int listen_http(struct master *m, uint16_t port, const struct http_routes *routes, struct http_server **out, struct err *e)
{
	struct sock_addr a;
	int rc = https_address(m, port, &a, e);
	if (rc == 0)
		rc = http_listen(m->node.loop, &a, NULL, routes, out, e);
	if (rc == 0)
		http_server_take_tls(*out, m->node.identity.server);     /* for other nodes, unless https_also follows */
	return rc;
}

static void add_methods(struct listeners *ls, const struct rpc_method *rows, size_t count)
{
	assert(ls->handlers.count + count <= METHODS_MAX);
	for (size_t i = 0; i < count; i++)
		ls->methods[ls->handlers.count++] = rows[i];
}

static int listen_rpc(struct master *m, struct listeners *ls, struct err *e)
{
	struct sock_addr a;
	ls->handlers = (struct rpc_handlers){
		.methods = ls->methods, .opened = on_rpc_opened, .closed = on_rpc_closed,
		.refused = quorum_peer_refused, .gone = on_rpc_gone,
	};
	add_methods(ls, master_methods, ARRAY_LEN(master_methods));
	add_methods(ls, mesos_rpc_methods, mesos_rpc_method_count);
	add_methods(ls, quorum_rpc_methods, quorum_rpc_method_count);
	add_methods(ls, keyval_rpc_methods, keyval_rpc_method_count);
	add_methods(ls, zookeeper_rpc_methods, zookeeper_rpc_method_count);
	add_methods(ls, iam_rpc_methods, iam_rpc_method_count);
	iam_drop_nodes(m->iam, drop_node);
	renewal_start(&ls->renewal, &m->node, NULL);
	int rc = sock_addr_parse(&a, m->node.ip, m->config.rpc_port, e);
	return rc != 0 ? rc : rpc_listen(m->node.loop, &a, m->node.identity.server, &ls->handlers, m, &ls->rpc, e);
}

static int listen_behind_edge(struct master *m, struct listeners *ls, struct err *e)
{
	struct http_server *server;
	if (!ls->https)
		return err_set(e, E_USAGE, "--edge-dir needs a free --adminrouter-tls-port");
	int rc = https_behind_edge(ls->https, &ls->adminrouter_routes, &server, e);
	if (rc == 0)
		adminrouter_watch(m->adminrouter, server);
	return rc;
}

static int listen_all(struct master *m, struct listeners *ls, struct err *e)
{
	mesos_routes_add(&ls->mesos_routes, m->mesos);
	keyval_mesos_routes_add(&ls->mesos_routes, m->keyval);
	http_routes_add(&ls->mesos_routes, domains_node_routes, m->domains);
	http_routes_add(&ls->mesos_routes, pkgpanda_change_routes, NULL);
	http_routes_add(&ls->mesos_routes, adminrouter_metrics_routes, m->adminrouter);
	exhibitor_metrics_routes_add(&ls->mesos_routes, m->exhibitor);
	marathon_routes_add(&ls->marathon_routes, m->marathon);
	metronome_routes_add(&ls->metronome_routes, m->metronome);
	adminrouter_routes_add(&ls->adminrouter_routes, m->adminrouter);
	http_routes_add(&ls->adminrouter_routes, iam_routes, m->iam);
	http_routes_add(&ls->adminrouter_routes, tenant_routes, m);
	http_routes_add(&ls->adminrouter_routes, iam_group_routes, m->iam);
	http_routes_add(&ls->adminrouter_routes, iam_ca_routes, m->iam);
	http_routes_add(&ls->adminrouter_routes, keyval_routes, m->keyval);
	http_routes_add(&ls->adminrouter_routes, secret_store_routes, m->secret_store);
	http_routes_add(&ls->adminrouter_routes, domains_routes, m->domains);
	http_routes_add(&ls->adminrouter_routes, build_routes, m->builds);
	http_routes_add(&ls->adminrouter_routes, cosmos_routes, m->cosmos);
	http_routes_add(&ls->adminrouter_routes, history_routes, m->history);
	http_routes_add(&ls->adminrouter_routes, page_routes, m->page);
	http_routes_add(&ls->adminrouter_routes, project_routes, m->projects);
	http_routes_add(&ls->adminrouter_routes, git_routes, m->git);
	http_routes_add(&ls->adminrouter_routes, explain_routes, m);
	http_routes_add(&ls->adminrouter_routes, storage_routes, m->storage);
	http_routes_add(&ls->adminrouter_routes, reboot_routes, m->reboot);
	http_routes_add(&ls->adminrouter_routes, upgrade_routes, m->upgrade);
	status_routes_add(&ls->adminrouter_routes, &ls->mesos_routes, m->status);
	exhibitor_routes_add(&ls->exhibitor_routes, m->exhibitor);
	mesos_serve_drivers(m->mesos, &ls->mesos_routes);
	const unsigned fronts = cstr_eq(m->config.adminrouter_ip, "0.0.0.0") ? EXPOSURE_FRONT4 : 0;
	exposure_watch(iam_access(m->iam), m->config.edge_dir ? EXPOSURE_FRONT4 | EXPOSURE_FRONT6 : fronts);
	access_guard(&ls->mesos_routes, iam_door(m->iam, IAM_MESOS));
	access_guard(&ls->marathon_routes, iam_door(m->iam, IAM_MARATHON));
	access_guard(&ls->metronome_routes, iam_door(m->iam, IAM_METRONOME));
	access_guard(&ls->adminrouter_routes, iam_door(m->iam, IAM_ADMINROUTER));
	access_guard(&ls->exhibitor_routes, iam_door(m->iam, IAM_EXHIBITOR));
	ls->allowed = allowed_networks_new(m, &ls->adminrouter_routes);
	int rc = mesos_read_credentials(m->mesos, e);
	if (rc == 0)
		rc = mesos_read_rates(m->mesos, e);
	if (rc == 0 && !m->config.only)
		rc = listen_http(m, m->config.mesos_port, &ls->mesos_routes, &ls->mesos, e);
	if (rc == 0 && !m->config.only)
		rc = listen_http(m, m->config.marathon_port, &ls->marathon_routes, &ls->marathon, e);
	if (rc == 0 && !m->config.only)
		rc = listen_http(m, m->config.metronome_port, &ls->metronome_routes, &ls->metronome, e);
	if (rc == 0 && !m->config.only)
		rc = listen_http(m, m->config.adminrouter_port, &ls->adminrouter_routes, &ls->adminrouter, e);
	struct https_config https = { m->config.adminrouter_tls_port, m->config.tls_cert, m->config.tls_key,
				      { m->config.acme_names, m->config.acme_directory, m->config.acme_contact, m->config.acme_ca } };
	if (rc == 0 && !m->config.only)
		rc = https_listen(m, &ls->adminrouter_routes, &https, &ls->https, e);
	if (rc == 0 && m->config.https_only && !ls->https)
		rc = err_set(e, E_USAGE, "--https-only needs a free --adminrouter-tls-port");
	adminrouter_watch(m->adminrouter, ls->adminrouter);
	if (ls->https) {
		adminrouter_watch(m->adminrouter, https_server(ls->https));
		iam_has_tls(m->iam, https.port);
		https_also(ls->https, ls->mesos);
		https_also(ls->https, ls->marathon);
		https_also(ls->https, ls->metronome);
		https_when_strict(ls->https, m->config.marathon_tls_port, &ls->marathon_routes);
		https_when_strict(ls->https, m->config.metronome_tls_port, &ls->metronome_routes);
	}
	if (rc == 0 && m->config.edge_dir)
		rc = listen_behind_edge(m, ls, e);
	if (rc == 0 && m->config.exhibitor_port != 0)
		rc = listen_http(m, m->config.exhibitor_port, &ls->exhibitor_routes, &ls->exhibitor, e);
	if (ls->https && ls->exhibitor)
		https_also(ls->https, ls->exhibitor);
	if (rc == 0)
		rc = zookeeper_listen(m->zookeeper, e);
	return rc == 0 ? listen_rpc(m, ls, e) : rc;
}

/*
 * Start the store. If its state is corrupt and there are other masters, restart the process to
 * fetch the state from them.
 */
static int start_store(struct master *m, struct err *e)
{
	AUTO_FREE char *dir = node_path(&m->node, "master");
	int rc = store_start(m->store, e);
	if (rc == E_CORRUPT) {
		store_close(MOVE(m->store));
		rc = quorum_forget(m, dir, e);
		if (rc == 0)
			rc = node_start_again(&m->node, m->argv, e);
	}
	if (rc == 0)
		identity_founded(&m->node);
	return rc;
}

static void on_masters_changed(struct master *m) { mesos_masters_changed(m->mesos); }

static void on_node_signed(struct master *m, const char *cert_pem, const struct rpc_peer *joining)
{
	char name[128];
	uint8_t key[32];
	int64_t end_us;
	struct err e;
	if (pki_cert_read(cert_pem, name, sizeof(name), &end_us, &e) == 0 && pki_cert_key_sha256(cert_pem, key, &e) == 0)
		node_certs_note(m->iam, key, name, joining);
}

static int start(struct master *m, struct listeners *ls, struct err *e)
{
	int rc = node_open_view(&m->node, e);
	if (rc == 0)
		rc = view_claim(m->node.view, e);
	rnd_uuid4(m->id);
	m->masters_changed = on_masters_changed;
	m->node_signed = on_node_signed;
	m->quorum = quorum_new(m);
	if (rc == 0)
		rc = open_store(m, e);
	if (rc != 0)
		return rc;
	metrics_add(&m->node.metrics, (struct metric_set){ rpc_metrics, ARRAY_LEN(rpc_metrics), tls_ctx_counts(m->node.identity.server), NULL, NULL, NULL });
	quorum_attach(m->quorum);
	m->lead = leadership_new(m);
	m->iam = iam_new(m);
	m->overlay = overlay_new(m);
	m->mesos = mesos_new(m);
	m->marathon = marathon_new(m);
	m->metronome = metronome_new(m);
	m->history = history_new(m);
	m->keyval = keyval_new(m);
	keyval_set_doors(m->keyval, iam_door(m->iam, IAM_ADMINROUTER), iam_door(m->iam, IAM_MESOS));
	m->secret_store = secret_store_new(m);
	m->domains = domains_new(m);
	m->zookeeper = zookeeper_new(m);
	m->exhibitor = exhibitor_new(m);
	m->builds = builds_new(m);
	m->cosmos = cosmos_new(m);
	m->page = page_new(m);
	m->claims = board_new();
	m->projects = projects_new(m);
	m->git = git_new(m);
	m->reboot = reboot_new(m);
	m->upgrade = upgrade_new(m);
	m->status = status_new(m);
	m->adminrouter = adminrouter_new(m);
	m->backups = backups_new(m);
	m->storage = storage_new(m, projects_running_release, projects_add_logged_points, newer_code_warning,
				 data_places_of_backups, restored_passwords_mend);
	store_on_role(m->store, on_role, m);
	rc = listen_all(m, ls, e);
	if (rc == 0)
		rc = start_store(m, e);
	if (rc == 0) {
		by_hand_tell_router(&m->node, m->config.only ? 0 : m->config.adminrouter_port);
		iam_start(m->iam);
		domains_start(m->domains);
		quorum_start(m->quorum);
		leadership_start(m->lead);
	}
	return rc;
}

/* ---- identity, before anything else ---- */

static void start_or_die(struct master *m)
{
	struct err e = { 0 };
	if (start(m, m->listeners, &e) != 0)
		exit(node_die("master", &e));    /* leave half-started subsystems to the kernel */
}

static void on_joined(struct node *n)
{
	struct master *m = container_of(n, struct master, node);
	LOG(INFO, "joined", "node=%s key=%s", n->name, n->identity.fingerprint);
	start_or_die(m);
}

/*
 * Refuse to create a cluster if --masters names others: it would be a second cluster beside theirs.
 */
static int check_founds(struct master *m, struct err *e)
{
	struct sock_addr a;
	char host[SOCK_ADDR_TEXT];
	for (size_t i = 0; i < node_master_count(&m->node); i++) {
		int rc = node_master_addr(&m->node, i, &a, e);
		if (rc != 0 && rc != E_NOTFOUND)
			return rc;
		(void)str_put(host, sizeof(host), STR("others"));
		if (rc == 0)
			sock_addr_host(&a, host);
		if (strcmp(host, m->node.ip) != 0 || sock_addr_port(&a) != m->config.rpc_port)
			return err_set(e, E_USAGE,
				       "this master belongs to no cluster yet: give --join "
				       "TOKEN-FILE HOST to join that of %s, or omit --masters to "
				       "create a new one",
				       host);
	}
	return 0;
}

static int check_only(const char *only, struct err *e)
{
	return !only || strcmp(only, "zookeeper") == 0
		       ? 0
		       : err_set(e, E_USAGE, "--only: unknown part '%s' (expected zookeeper)", only);
}

static bool is_clone(struct master *m, struct err *why)
{
	struct sock_addr own;
	if (sock_addr_parse(&own, m->node.ip, m->config.rpc_port, why) == 0)
		clone_look_for_original(&m->node, &own);
	return clone_check(m->config.common.state_dir, why) != 0;
}

static void begin(struct master *m)
{
	struct err e = { 0 };
	bool member = identity_exists(&m->node);
	int rc = check_only(m->config.only, &e);
	if (rc == 0)
		rc = mesos_removal_pause(m->config.agent_removal_rate_limit, &m->config.agent_removal_pause_us, &e);
	if (rc == 0)
		rc = mesos_missing_max(m->config.recovery_agent_removal_limit, &m->config.missing_max, &e);
	if (rc == 0)
		rc = mesos_sorter(m->config.role_sorter, &m->config.random_roles, &e);
	if (rc == 0)
		rc = mesos_sorter(m->config.framework_sorter, &m->config.random_frameworks, &e);
	if (rc == 0)
		rc = marathon_check_flags(&m->config, &e);
	if (rc == 0)
		rc = domains_check_flags(&m->config, &e);
	if (rc == 0)
		rc = rules_check_minimum(m->config.min_allocatable, &e);
	if (rc == 0)
		rc = rules_region(m->config.domain, &m->config.region, &e);
	if (rc == 0)
		rc = overlay_check(&m->config, &e);
	if (rc == 0)
		rc = allowed_networks_check(&m->config, &e);
	if (rc == 0)
		rc = zookeeper_check(&m->config.zookeeper, &e);
	if (rc == 0)
		rc = restore_check(&m->node, &e);
	if (rc == 0 && member && quorum_is_excluded(m)) {
		LOG(ERROR, "this master stays idle: the cluster continues without it", "remedy=\"`dcos-node install token master` on another master "
		    "prints what takes this machine in again\"");
		removed_master_idles(&m->node);
		return;
	}
	if (rc == 0 && !member && m->config.common.join_token_file) {
		identity_start_master(&m->node, on_joined);
		return;
	}
	if (rc == 0 && !member)
		rc = check_founds(m, &e);
	if (rc == 0)
		rc = safeguards_base_check(m->config.safeguards, &e);
	if (rc == 0)
		rc = first_admin_plan(m, !member, &e);
	if (rc == 0)
		rc = identity_master(&m->node, &e);
	if (rc != 0)
		exit(node_die("master", &e));
	if (is_clone(m, &e))
		LOG(ERROR, "this master stays idle", "reason=%s", e.text);
	else
		start_or_die(m);
}

static void stop(struct master *m, struct listeners *ls)
{
	if (!m->store)
		return;                          /* still joining */
	claims_lead(m, false);
	builds_lead(m->builds, false);
	storage_lead(m->storage, false);
	upgrade_lead(m->upgrade, false);
	reboot_lead(m->reboot, false);
	projects_lead(m->projects, false);
	git_lead(m->git, false);
	metronome_lead(m->metronome, false);
	marathon_lead(m->marathon, false);
	mesos_lead(m->mesos, false);
	http_server_free(ls->exhibitor);
	https_free(ls->https);
	http_server_free(ls->adminrouter);
	allowed_networks_free(ls->allowed);
	http_server_free(ls->metronome);
	http_server_free(ls->marathon);
	http_server_free(ls->mesos);
	renewal_stop(&ls->renewal);
	rpc_server_free(ls->rpc);
	leadership_free(m->lead);
	backups_free(m->backups);
	adminrouter_free(m->adminrouter);
	status_free(m->status);
	upgrade_free(m->upgrade);
	reboot_free(m->reboot);
	page_free(m->page);
	projects_free(m->projects);
	git_free(m->git);
	cosmos_free(m->cosmos);
	builds_free(m->builds);
	exhibitor_free(m->exhibitor);
	zookeeper_free(m->zookeeper);
	domains_free(m->domains);
	secret_store_free(m->secret_store);
	keyval_free(m->keyval);
	history_free(m->history);
	metronome_free(m->metronome);
	marathon_free(m->marathon);
	mesos_free(m->mesos);
	iam_free(m->iam);
	overlay_free(m->overlay);
	store_close(m->store);
	quorum_free(m->quorum);
	storage_free(m->storage);        /* last: closing a connection tells it */
	board_free(m->claims);
}

/* argv with shorthands expanded into flags. It is never freed. */
struct master_words {
	char **argv;
	int argc;
};

static void add_word(struct master_words *w, char *word)
{
	w->argv = xrealloc(w->argv, (size_t)(w->argc + 2) * sizeof(*w->argv));
	w->argv[w->argc++] = word;
	w->argv[w->argc] = NULL;
}

static void add_setting(void *arg, const char *flag, struct str line)
{
	if (flag)
		add_word(arg, xstrdup(flag));
	else
		fprintf(stderr, "dcos-node master: zoo.cfg: '" STR_FMT "' has no effect%s\n", STR_ARG(line),
			str_starts(line, STR("server.")) ? ": further masters join with --join TOKEN-FILE HOST" : "");
}

static int add_zoo_cfg(struct master_words *w, const char *path, struct err *e)
{
	AUTO_BUF struct buf text = BUF_INIT;
	int rc = disk_read_file(&disk_real, path, ZOO_CFG_BYTES, &text, e);
	if (rc == 0)
		rc = zoo_cfg_read(buf_view(&text), add_setting, w, e);
	return rc != 0 ? err_wrap(e, "--zoo-cfg '%s'", path) : 0;
}

/*
 * Expand "--join TOKEN-FILE HOST…" to --join-token-file and --masters, and "--zoo-cfg FILE" to the
 * equivalent flags.
 */
static int expand_words(int *argc, char ***argv, struct err *e)
{
	struct master_words w = { 0 };
	int rc = 0;
	for (int i = 0; rc == 0 && i < *argc; i++) {
		if (strcmp((*argv)[i], "--zoo-cfg") == 0 && i + 1 < *argc) {
			rc = add_zoo_cfg(&w, (*argv)[++i], e);
		} else if (strcmp((*argv)[i], "--join") == 0 && i + 1 < *argc) {
			add_word(&w, xasprintf("--join-token-file=%s", (*argv)[++i]));
			while (i + 1 < *argc && (*argv)[i + 1][0] != '-')
				add_word(&w, xasprintf("--masters=%s", (*argv)[++i]));
		} else {
			add_word(&w, (*argv)[i]);
		}
	}
	*argc = w.argc;
	*argv = w.argv;
	return rc;
}

int master_main(int argc, char **argv)
{
	AUTO_BUF struct buf intro = BUF_INIT;
	struct err e = { 0 };
	int code;
	if (quorum_command(argc, argv, &code))
		return code;
	struct master *m = xcalloc(1, sizeof(*m));
	struct listeners *ls = xcalloc(1, sizeof(*ls));
	m->argv = argv;
	m->listeners = ls;
	if (expand_words(&argc, &argv, &e) != 0)
		return node_die("master", &e);
	buf_puts(&intro, "Schedules tasks, keeps the cluster's state and serves its APIs. The first master makes a cluster\n"
		 "with a login; others join with --join FILE HOST (short for --join-token-file FILE --masters HOST).\n"
		 "--all-roles also runs the side roles, at the private address: `dcos-node help roles`.\n"
		 "--only zookeeper runs a ZooKeeper server and nothing else; --zoo-cfg FILE takes its settings.\n\n");
	quorum_command_help(&intro);
	if (!node_init(&m->node, "master", flag_tables, &m->config, argc, argv, buf_cstr(&intro), &code)) {
		flag_free(flag_tables, &m->config);
		free(ls);
		free(m);
		return code;
	}
	long_turns_log(m->node.loop);
	begin(m);
	code = node_run(&m->node);
	stop(m, ls);
	node_fini(&m->node);
	free(m->config.region);
	flag_free(flag_tables, &m->config);
	free(ls);
	free(m);
	return code;
}
