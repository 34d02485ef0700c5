/* SPDX-License-Identifier: Apache-2.0 */
/* Describes the masters in the format of Exhibitor's cluster and config endpoints. */
#include <stdio.h>

#include "gen/version.h"
#include "net/tls/tls.h"
#include "roles/master/exhibitor/exhibitor_int.h"
#include "roles/master/quorum/quorum.h"
#include "roles/master/zookeeper/zookeeper.h"
#include "roles/node/machine/public_ip.h"

/* InstanceStateTypes */
enum { DOWN = 1, NOT_SERVING = 2, SERVING = 3 };
static const char *const states[] = { [DOWN] = "down", [NOT_SERVING] = "not serving", [SERVING] = "serving" };

struct ensemble {
	struct quorum_master rows[STORE_MEMBERS_MAX];
	size_t count;
	bool led;
};

static struct ensemble ensemble(struct master *m)
{
	struct ensemble all = { 0 };
	all.count = quorum_masters(m->quorum, all.rows);
	for (size_t i = 0; i < all.count; i++)
		all.led |= all.rows[i].leads;
	return all;
}

static int state_of(const struct ensemble *all, const struct quorum_master *m) { return !m->connected ? DOWN : all->led ? SERVING : NOT_SERVING; }

static const struct quorum_master *self(const struct ensemble *all)
{
	for (size_t i = 0; i < all->count; i++)
		if (all->rows[i].self)
			return &all->rows[i];
	return &all->rows[0];
}

/* This route needs no login, and a site behind a CDN hides its servers' addresses. */
static bool knows_public_address(const struct http_req *r, const struct master *m)
{
	char own[INET_ADDRSTRLEN];
	struct str authority = http_req_header(r, "Host");
	return authority.p && public_ip_read(&m->node, own) && str_eq_c(str_cut(&authority, ':'), own);
}

/* The fields `node`, `publicIp`, `voter` and `trouble` are our extensions. */
void cluster_status(struct http_req *r)
{
	struct exhibitor *ex = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct ensemble all = ensemble(ex->master);
	struct jw w = jw_start(&out);
	jw_arr(&w, NULL);
	for (size_t i = 0; i < all.count; i++) {
		int state = state_of(&all, &all.rows[i]);
		jw_obj(&w, NULL);
		jw_int(&w, "code", state);
		jw_str(&w, "description", states[state]);
		jw_str(&w, "hostname", all.rows[i].host);
		if (all.rows[i].name[0])
			jw_str(&w, "node", all.rows[i].name);
		if (all.rows[i].public_ip[0] && knows_public_address(r, ex->master))
			jw_str(&w, "publicIp", all.rows[i].public_ip);
		jw_bool(&w, "isLeader", all.rows[i].leads);
		jw_bool(&w, "voter", all.rows[i].voter);
		if (all.rows[i].trouble[0])
			jw_str(&w, "trouble", all.rows[i].trouble);
		jw_end(&w);
	}
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

void cluster_list(struct http_req *r)
{
	struct exhibitor *ex = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct ensemble all = ensemble(ex->master);
	int port = ex->master->config.zookeeper.port;
	if (!http_accepts(r, "application/json") && http_accepts(r, "application/x-www-form-urlencoded")) {
		(void)buf_printf(&out, "count=%zu", all.count);
		for (size_t i = 0; i < all.count; i++)
			(void)buf_printf(&out, "&server%zu=%s", i, all.rows[i].host);
		(void)buf_printf(&out, "&port=%d", port);
		http_reply(r, 200, "application/x-www-form-urlencoded", buf_view(&out));
		return;
	}
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_arr(&w, "servers");
	for (size_t i = 0; i < all.count; i++)
		jw_str(&w, NULL, all.rows[i].host);
	jw_end(&w);
	jw_int(&w, "port", port);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

/* ---- requests about one master, possibly another ---- */

/*
 * Replies, wrapped if the request named a master: {"response": …, "errorMessage": "", "success":
 * true}.
 */
static void reply_of(struct http_req *r, bool wrapped, struct str json, const char *error)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (!wrapped) {
		http_reply(r, 200, "application/json", json);
		return;
	}
	jw_obj(&w, NULL);
	jw_raw(&w, "response", json);
	jw_str(&w, "errorMessage", error);
	jw_bool(&w, "success", !error[0]);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static void not_reached(struct http_req *r, void *arg, bool sent, const struct err *e)
{
	(void)arg;
	(void)sent;
	reply_of(r, true, STR("{}"), e->text);
}

/*
 * Returns false if `host` is this master. Otherwise proxies the request to that master, or rejects
 * it if there is none, and returns true.
 */
static bool sent_on(struct http_req *r, struct str host)
{
	struct exhibitor *ex = r->arg;
	struct ensemble all = ensemble(ex->master);
	struct sock_addr to;
	struct err e = { 0 };
	if (host.len == 0 || str_eq(host, STR("localhost")) || str_eq_c(host, self(&all)->host))
		return false;
	for (size_t i = 0; i < all.count; i++) {
		if (!str_eq_c(host, all.rows[i].host) || sock_addr_parse(&to, all.rows[i].host, ex->master->config.exhibitor_port, &e) != 0)
			continue;
		struct proxy_spec spec = { .to = &to, .failed = not_reached, .timeout_us = 10 * SEC, .connect_timeout_us = 3 * SEC,
					   .peers = ex->master->node.peers,
					   .path_and_query = arena_printf(&r->arena, STR_FMT, STR_ARG(r->path)) };
		http_proxy(r, &spec);
		return true;
	}
	reply_of(r, true, STR("{}"), "there is no such master");
	return true;
}

void cluster_state(struct http_req *r)
{
	struct exhibitor *ex = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct ensemble all = ensemble(ex->master);
	int state = state_of(&all, self(&all));
	if (sent_on(r, r->params[0]))
		return;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_obj(&w, "switches");
	jw_bool(&w, "restarts", true);
	jw_bool(&w, "cleanup", true);
	jw_bool(&w, "backups", false);
	jw_end(&w);
	jw_int(&w, "state", state);
	jw_str(&w, "description", states[state]);
	jw_bool(&w, "isLeader", self(&all)->leads);
	jw_end(&w);
	reply_of(r, r->params[0].len > 0, buf_view(&out), "");
}

void cluster_word(struct http_req *r)
{
	struct exhibitor *ex = r->arg;
	AUTO_BUF struct buf answer = BUF_INIT, out = BUF_INIT;
	if (sent_on(r, r->params[1]))
		return;
	if (!zookeeper_word(ex->master->zookeeper, r->params[0], &answer))
		(void)buf_puts(&answer, "* unknown *");
	(void)buf_json_str(&out, buf_view(&answer));
	reply_of(r, r->params[1].len > 0, buf_view(&out), "");
}

/* Turns the numeric lines of mntr, "zk_NAME\tVALUE", into one JSON object. */
void cluster_metrics(struct http_req *r)
{
	struct exhibitor *ex = r->arg;
	AUTO_BUF struct buf text = BUF_INIT, out = BUF_INIT;
	struct jw w = jw_start(&out);
	(void)zookeeper_word(ex->master->zookeeper, STR("mntr"), &text);
	jw_obj(&w, NULL);
	for (struct str rest = buf_view(&text); rest.len > 0;) {
		struct str line = str_cut(&rest, '\n'), name = str_cut(&line, '\t');
		double value;
		if (str_starts(name, STR("zk_")) && str_f64(line, &value))
			jw_num(&w, arena_str(&r->arena, str_from(name, strlen("zk_"))), value);
	}
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

void cluster_log(struct http_req *r)
{
	AUTO_BUF struct buf text = BUF_INIT, out = BUF_INIT;
	if (sent_on(r, r->params[0]))
		return;
	journal_read(r->arg, &text);
	(void)buf_json_str(&out, buf_view(&text));
	reply_of(r, r->params[0].len > 0, buf_view(&out), "");
}

/* ---- settings ---- */

static void put_servers(struct jw *w, const struct ensemble *all)
{
	AUTO_BUF struct buf spec = BUF_INIT;
	for (size_t i = 0; i < all->count; i++)
		(void)buf_printf(&spec, "%s%s%zu:%s", i > 0 ? "," : "", all->rows[i].voter ? "" : "O:", i + 1, all->rows[i].host);
	jw_strn(w, "serversSpec", buf_view(&spec));
}

static void put_config(struct master *m, const struct ensemble *all, struct jw *w)
{
	AUTO_FREE char *data = node_path(&m->node, "master/kv");
	AUTO_FREE char *log = node_path(&m->node, "master/log");
	AUTO_FREE char *tick = xasprintf("%lld", (long long)(m->config.zookeeper.tick_us / MSEC));
	AUTO_FREE char *connections = xasprintf("%lld", (long long)m->config.zookeeper.max_connections);
	jw_bool(w, "rollInProgress", false);
	jw_str(w, "rollStatus", "n/a");
	jw_int(w, "rollPercentDone", 0);
	jw_str(w, "hostname", self(all)->host);
	jw_int(w, "serverId", self(all) - all->rows + 1);
	jw_str(w, "zookeeperInstallDirectory", "");
	jw_str(w, "zookeeperDataDirectory", data);
	jw_str(w, "zookeeperLogDirectory", log);
	put_servers(w, all);
	jw_int(w, "clientPort", m->config.zookeeper.port);
	jw_int(w, "connectPort", m->config.rpc_port);
	jw_int(w, "electionPort", m->config.rpc_port);
	jw_int(w, "observerThreshold", 0);
	jw_int(w, "autoManageInstances", 0);
	jw_obj(w, "zooCfgExtra");
	jw_str(w, "tickTime", tick);
	jw_str(w, "maxClientCnxns", connections);
	jw_end(w);
	jw_obj(w, "controlPanel");
	jw_end(w);
}

void cluster_config(struct http_req *r)
{
	struct exhibitor *ex = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct ensemble all = ensemble(ex->master);
	struct jw w = jw_start(&out);
	uint8_t sum[20];
	char tag[2 * sizeof(sum) + 3];
	jw_obj(&w, NULL);
	jw_str(&w, "version", "dcos-node " DCOS_NODE_VERSION);
	jw_bool(&w, "running", state_of(&all, self(&all)) == SERVING);
	jw_bool(&w, "backupActive", false);
	jw_bool(&w, "standaloneMode", all.count == 1);
	jw_str(&w, "extraHeadingText", ex->master->config.common.cluster);
	jw_bool(&w, "nodeMutationsAllowed", true);
	jw_obj(&w, "config");
	put_config(ex->master, &all, &w);
	jw_end(&w);
	jw_end(&w);
	sha1(out.data, out.len, sum);
	for (size_t i = 0; i < sizeof(sum); i++)
		(void)snprintf(tag + 1 + 2 * i, 3, "%02x", sum[i]);
	tag[0] = tag[sizeof(tag) - 2] = '"';
	tag[sizeof(tag) - 1] = '\0';
	http_set_header(r, "ETag", "%s", tag);
	if (str_eq_c(http_req_header(r, "If-None-Match"), tag))
		http_reply(r, 304, NULL, STR(""));
	else
		http_reply_json(r, 200, &out);
}
