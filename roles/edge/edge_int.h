/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Declarations shared by the files of the edge. The edge owns its services, fronts (listening
 * ports) and client connections; a service owns its servers. Removed services, servers and fronts
 * stay allocated until the last request or connection through them has ended.
 *
 *   edge.c     the role: flags, start, stop                sub.c      the subscription to lb, acknowledgements
 *   services.c services, servers, fronts of the table      pick.c     which server takes a request
 *   refs.c     reference counts, connection limit          client.c   clients' addresses
 *   front.c    listening, accepting                        conn.c     one client's HTTP connection
 *   head.c     rewriting of HTTP heads                     back.c     pooled connections to servers
 *   answer.c   forwarding of responses                     relay.c    bytes both ways: TCP mode, WebSocket
 *   front_h2.c clients' connections by HTTP/2              stats.c    port 9090, with metrics.c
 *   certs_acme.c  certificates by ACME                     log.c      the access log
 *   guard.c    rates and passwords                         certs.c    certificates
 *   canary.c   a share of requests for a newer app         workers.c  the processes; each has a struct edge
 *   shared.c   counters and state shared by all workers
 *   upgrade.c  starts workers of a new executable          handover.c passes listening sockets to them
 *   greeting.c who serves a new connection                 hello.c    the name in its first bytes
 *   rights.c   gives up root                               site.c     proxies, header rules, gzip
 *   forward_auth.c    asks another app whether to admit a request
 *   admit.c    a request's service and its rules           reply.c    the edge's own responses
 *   report.c   the apps' traffic, for the GUI and alerts
 *   aside.c    follows the order to step aside            detour.c   names the visitor to another server
 *   last_pages.c      error pages of apps without tasks
 *   hold.c     requests that wait for a successor          busy.c     keeps busy old instances from being stopped
 *   rewrite.c  redirects and paths by regular expressions  app_log.c  failures and requests, for the apps' logs
 *   proxy_protocol.c  the client's address from an upstream proxy
 */
#pragma once

#include <netinet/in.h>

#include "net/http/acme.h"
#include "net/http/parser.h"
#include "net/stream.h"
#include "net/tls/tls.h"
#include "roles/discovery/edge_bundle.h"
#include "roles/discovery/edge_labels.h"
#include "roles/discovery/private_range.h"
#include "roles/edge/handover.h"
#include "roles/edge/head.h"
#include "roles/edge/shared.h"
#include "store/view.h"

struct edge;

struct edge_client {
	struct in6_addr ip;             /* IPv4 addresses are mapped */
	uint16_t port;
	struct in6_addr to;             /* the address that it connected to: the edge's, or that of a PROXY header */
	uint16_t to_port;               /* 0: `to` is not known yet */
	bool unknown;                   /* `ip` is that of a proxy whose PROXY header did not count */
};

/* What the leading master knows of the requests that run on a draining server. */
enum edge_busy { EDGE_BUSY_UNTOLD, EDGE_BUSY_TELLING, EDGE_BUSY_COUNTED, EDGE_BUSY_UNKNOWN };

/* A backend in use. */
struct edge_server {
	unsigned refs;                  /* one for the service, one per request or connection */
	struct edge_svc *svc;           /* holds a reference */
	char *key, *name;
	char cookie[11];                /* value of the sticky cookie */
	struct sock_addr addr;
	bool up, draining;
	bool gone;                      /* removed from the table */
	bool seen;                      /* in the table being applied */
	bool keeps;                     /* it was seen to leave a connection open after a response */
	struct list idle;               /* struct edge_back */
	struct loop_timer expiry;       /* closes those that have been idle too long */
	struct h2 *h2;                  /* for http2; owned while it takes requests; may be NULL */
	struct tls_ctx *tls;            /* owned; verifies it by BACKEND_CA; NULL: not needed yet */
	unsigned busy;                  /* running requests, without tunnels and mode tcp */
	enum edge_busy told;
	struct edge_slot *slot;         /* held */
	struct edge_counts *counts;     /* this worker's, in the slot */
};

struct edge_svc {
	unsigned refs;                  /* one for the edge and per server, front and request */
	struct edge *edge;
	char *key, *name, *app;
	bool http2;                     /* its servers speak HTTP/2 */
	bool http, sticky, redirect_to_https, hsts;
	struct edge_rules rules;        /* its strings are in `texts` */
	struct arena texts;
	char *version;                  /* owned; the app's version; NULL: unknown */
	struct edge_slot *canary;       /* held; this version's slot; NULL: not a canary */
	uint8_t passwords[8][32];       /* digests of recently accepted passwords */
	size_t password_next;
	struct edge_server **servers;   /* owned array, sorted by key */
	size_t server_count;
	int64_t replaced_until_us;      /* its last server was stopped, and a successor may come until then */
	bool seen;
	struct edge_slot *slot;         /* held */
	struct edge_counts *counts;     /* this worker's, in the slot */
};

enum edge_front_kind { FRONT_SERVICE, FRONT_VHOST, FRONT_APP_ID };

struct edge_front {
	struct list link;               /* in edge.fronts */
	unsigned refs;                  /* one for the edge, one per connection */
	struct edge *edge;
	enum edge_front_kind kind;
	uint16_t port;
	char port_text[6];
	uint32_t ip4;                   /* listening address; 0: one of the edge's */
	bool public;                    /* that is edge.listen, not edge.internal */
	bool accept_proxy;              /* connections begin with PROXY protocol */
	struct tls_ctx *tls;            /* borrowed; NULL: plain */
	struct edge_svc *svc;           /* FRONT_SERVICE; holds a reference */
	int fd;                         /* -1: closed */
	struct edge_slot *claim;        /* held while listening; claims the port */
	struct loop_fd *watch;
	bool seen;
	bool failed;                    /* listen failed; retried at the next change */
};

struct edge_times {
	int64_t connect_us, head_us, idle_us, server_us, tunnel_us;
};

struct edge_sub;

struct edge {
	struct loop *loop;
	struct edge_shared shared;
	struct edge_times times;
	uint64_t max_connections;       /* of this worker */
	char *groups;
	bool strict, http_https, app_ids;
	bool sets_source;               /* see edge_options */
	uint16_t http_port, https_port, app_id_port, stats_port;
	struct sock_addr listen;        /* address of the virtual hosts; its port is unused */
	struct sock_addr internal;      /* that of the other ports */
	bool refuses_strangers;         /* at the statistics and the port of app ids; see edge_is_stranger */
	struct sock_addr router;        /* where Admin Router takes connections */
	int router_fd;                  /* for passing them; -1: this is no server */
	const char *bundle_path;        /* borrowed; NULL: the masters give this edge nothing */
	struct edge_bundle bundle;      /* without its certificates */
	struct arena bundle_texts;
	uint8_t ticket_secret[32];      /* the bundle's */
	struct tls_ctx *tls;            /* owned; NULL: no certificate */
	struct tls_ctx *backend_tls;    /* owned; for BACKEND_TLS */
	struct edge_proxies proxies;    /* of services that name none */
	bool certified;                 /* `tls` is no mere placeholder, or the cluster orders certificates */
	const char *cert_paths;         /* borrowed; comma-separated files and directories */
	const char *acme_dir;           /* borrowed; NULL: this edge orders no certificates itself */
	uint64_t certs_mark;            /* fingerprint of those files */
	unsigned certs_version, proof_version;      /* the board's versions that this worker has applied */
	struct loop_timer certs_look;
	struct edge_acme *acme;         /* owned; NULL: ACME is disabled */
	char thumbprint[ACME_THUMBPRINT_SIZE];      /* of its account; answers challenges */
	struct map own_certs;           /* struct own_cert (certs.c): per-service certificates */
	bool accept_proxy;              /* on 80 and 443 */
	struct edge_log *log;           /* owned; NULL: none */
	struct edge_app_log *app_log;   /* owned */
	bool trace;                     /* requests without a traceparent get one */
	size_t checks;                  /* password checks in progress */
	struct list greetings;          /* struct greeting, oldest first */

	struct edge_table table;        /* the current table */
	struct map services;            /* key -> struct edge_svc */
	struct map last_pages;          /* host -> struct last_page (last_pages.c) */
	struct map app_ids_map;         /* lower-case app ID -> its first edge_svc in mode http */
	struct list fronts, conns;      /* conns: struct edge_conn */
	struct list held;               /* struct edge_conn that wait for a server, oldest first */
	struct loop_timer hold_look;
	struct list relays;             /* struct edge_relay */
	struct list h2_fronts;          /* struct edge_h2_front */
	struct http_routes stats_routes;
	struct http_server *stats;
	struct edge_sub *sub;
	struct loop_timer report_timer;
	struct http_call *report;       /* on its way, or NULL */
	struct http_call *busy_report;  /* likewise */
	void (*drained)(struct edge *e);        /* called when a draining server is idle; may be NULL */
	struct loop_timer retry;        /* retries failed listens */
	struct loop_timer accept_retry; /* runs while accept_paused */
	bool accept_paused, stopping, short_of_memory;
	int64_t memory_warning_us;      /* not before */
	bool waits_for_table;           /* before it listens */
	struct edge_handover handover;
	int64_t fetches_until_us;       /* lb may keep the ports of an earlier edge until then */
	bool retired;                   /* replaced: it only finishes its connections */
	bool has_table;                 /* a table has arrived from lb */
	const char *master_dir;         /* borrowed; NULL: this is no server */
	bool aside;                     /* this server is cut off, and its public ports are closed */
	char detour[SOCK_ADDR_TEXT];    /* another server that is cut off and still serves, or "" */
	struct loop_timer aside_look;
	struct visitor_source visitors; /* as lb says */
	struct edge_proxies of_node;    /* senders of PROXY lines, as lb says */
	struct arena of_node_text;      /* holds them */
	bool node_drains;               /* this node is about to stop */
	struct buf scratch;             /* a head being written */
	struct edge_slot *slot;         /* held; totals of the whole edge */
	struct edge_counts *counts;     /* this worker's, in the slot */
	uint64_t tables;                /* number of tables applied */
};

/* For events that every worker sees: only the first one logs them. */
#define EDGE_LOG(e, ...) do { if ((e)->shared.worker == 0) LOG(__VA_ARGS__); } while (0)

#define EDGE_NO_TIMEOUT_US (365 * DAY)
#define EDGE_REPORT_PATH "/edge/v1/traffic"      /* lb passes it to the leading master */

#define EDGE_READY_PATH "/_dcos/ready"
static inline bool edge_is_ready_path(struct str target) { return str_eq(str_cut(&target, '?'), STR(EDGE_READY_PATH)); }
/* Without its certificates a server's edge keeps its ports closed, so clients try another server. */
static inline bool edge_awaits_master(const struct edge *e) { return e->router_fd >= 0 && !e->bundle.ticket_secret; }

/* ---- client.c ---- */
struct edge_client edge_client_new(uint32_t ip4, uint16_t port);
struct edge_client edge_client_of(const struct sock_addr *peer);
/* Whether the client has a public address, and --internal-addr has not opened the inner ports to it. */
bool edge_is_stranger(const struct edge *e, const struct edge_client *c);
#define EDGE_STRANGER_TEXT "This port refuses public addresses; the edge's --internal-addr opens it"
uint32_t edge_client_ip4(const struct edge_client *c);         /* 0: it has an IPv6 address */
/* Return an ID for the client: its IPv4 address, or a hash of its IPv6 /64 network. */
uint32_t edge_client_id(const struct edge_client *c);
/* The address for apps and allowed networks: 0.0.0.0 if the client is `unknown`. So is the text. */
struct in6_addr edge_client_address(const struct edge_client *c);
void edge_client_text(const struct edge_client *c, char out[INET6_ADDRSTRLEN]);
bool edge_client_allowed(const struct edge_client *c, const struct edge_rules *r);

/* ---- refs.c ---- */
void edge_svc_ref(struct edge_svc *s);
void edge_svc_unref(struct edge_svc *s);
void edge_server_ref(struct edge_server *s);
void edge_server_unref(struct edge_server *s);
void edge_front_unref(struct edge_front *f);
/* Stop accepting connections for a moment, or until edge_accept_again. */
void edge_accept_off(struct edge *e);
/* Resume accepting connections if there is room. Call it after a connection has ended. */
void edge_accept_again(struct edge *e);
/* Let the kernel find out that the peer of a connection without a timeout has vanished. -1 ok. */
void edge_probe_peer(int fd);

/* ---- services.c ---- */
/* Take ownership of `t` and update the services, servers and fronts to match it. */
void edge_services_apply(struct edge *e, struct edge_table *t);
void edge_services_close(struct edge *e);
/* `tls` replaces `old`, for virtual hosts or a service. With a first certificate, more ports may open. */
void edge_services_tls_changed(struct edge *e, const struct tls_ctx *old, struct tls_ctx *tls);
/* Why a balancer should send no clients here, or NULL. */
const char *edge_not_ready(const struct edge *e);
/* Close the public ports, or open them again. */
void edge_services_set_aside(struct edge *e, bool aside);
/* Whether no draining server has a running request. */
bool edge_services_drained(const struct edge *e);
static inline struct edge_svc *edge_svc_of(const struct edge_route *r) { return r->service->user; }

/* ---- last_pages.c ---- */
/* Call it before `next` replaces the table. */
void edge_last_pages_keep(struct edge *e, const struct edge_table *next);
const char *edge_last_page(const struct edge *e, struct str host);     /* NULL: none */
void edge_last_pages_free(struct edge *e);

/* ---- canary.c ---- */
/*
 * Choose the route's service, or for a share of requests its canary, unless that has failed. A
 * sticky cookie in `h` keeps the client where it is.
 */
struct edge_svc *edge_svc_for(struct edge *e, const struct edge_route *r, const struct http_headers *h);
/* Count a canary's response, and revert the canary if too many are errors. */
void edge_svc_judge(struct edge_svc *s, int status);

/* ---- front.c ---- */
struct edge_front *edge_front_new(struct edge *e, enum edge_front_kind kind, uint16_t port, struct tls_ctx *tls);
int edge_front_listen(struct edge_front *f, struct err *e);
/* Stop accepting, but leave idle connections open: closing one could lose a request on its way. */
void edge_front_unlisten(struct edge_front *f);
/* The same, after accepting the clients that wait: closing the socket would reset them. */
void edge_front_finish(struct edge_front *f);
/* The same, but the port stays open for the next edge (edge_ports.h). */
void edge_front_leave(struct edge_front *f);
/* Stop listening. Existing connections close after their current request. */
void edge_front_close(struct edge_front *f);

/* ---- pick.c ---- */
unsigned edge_svc_up(const struct edge_svc *s);       /* number of servers that accept requests */
/* Why no server takes a request, after `attempts` servers were tried. */
const char *edge_svc_why_none(const struct edge_svc *s, size_t attempts);
/* Pick the next eligible server that is not in `tried`. Returns NULL if there is none. */
struct edge_server *edge_pick(struct edge_svc *s, struct edge_server *const *tried, size_t tried_count, int64_t now_us);
/* Like edge_pick, but with BALANCE_SOURCE a client keeps its server while that is available. */
struct edge_server *edge_pick_for(struct edge_svc *s, uint32_t client_id, struct edge_server *const *tried, size_t tried_count, int64_t now_us);
/* Return the server that the cookie names if it is eligible, else NULL. */
struct edge_server *edge_pick_sticky(struct edge_svc *s, struct str cookie);
void edge_server_failed(struct edge_server *s, int64_t now_us);
void edge_server_worked(struct edge_server *s);
/*
 * Count the start and end of a request or TCP connection for the server, its service and the edge.
 */
void edge_server_begin(struct edge_server *s, bool request, int64_t now_us);
void edge_server_end(struct edge_server *s, bool request);
/* Turn a running request into a tunnel or stream, which edge_server_end(s, false) ends later. */
void edge_server_tunnel(struct edge_server *s);

/* ---- back.c ---- */
struct edge_conn;
struct edge_back_events {
	void (*open)(struct edge_conn *c);
	void (*data)(struct edge_conn *c);             /* also called at EOF */
	void (*drained)(struct edge_conn *c);
	void (*closed)(struct edge_conn *c, const struct err *e);
};
struct edge_back {
	struct list link;               /* in the server's idle list */
	struct edge_server *server;     /* holds a reference */
	struct stream *stream;          /* owned */
	struct http_parser parser;
	struct edge_conn *conn;         /* the client using it; NULL: idle */
	const struct edge_back_events *events;
	int64_t idle_since_us;
	bool used;                      /* has carried a request before */
	bool open;
	bool patient;                   /* see edge_back_be_patient */
	bool eof;
	bool broken;                    /* the rest of its input is forwarded even to a slow client */
};
/*
 * Return an idle or new connection to the server, with events for `c`. `fresh` excludes connections
 * that the server might be closing just now.
 */
struct edge_back *edge_back_take(struct edge_server *s, const struct edge_back_events *events, struct edge_conn *c, bool fresh);
/* Return the context for connections to the server, or NULL for plain ones. */
struct tls_ctx *edge_back_tls(struct edge_server *s);
/* The response will take long and cannot be repeated, so a few lost probes must not end it. */
void edge_back_be_patient(struct edge_back *b);
struct stream *edge_back_connect(struct edge_server *s, const struct stream_events *events, void *arg);
/* Return the connection to the idle pool, or close it if it cannot be reused. */
void edge_back_keep(struct edge_back *b);
void edge_back_free(struct edge_back *b);      /* NULL ok */
void edge_back_drop_idle(struct edge_server *s);

/* ---- conn.c ---- */
#define EDGE_ROOM_CONNECTIONS 500       /* idle connections closed per batch at the limit */
void edge_conn_new(struct edge_front *f, int fd, const struct edge_client *peer);
/* Close each of the front's connections as soon as it has no running request. */
void edge_conn_end_soon(struct edge_front *f);
/* Whether a request that began before that time still runs. Event streams never end, so they do not count. */
bool edge_conn_runs_since(const struct edge *e, int64_t since_us);
void edge_conn_cut_all(struct edge *e);
/* Close a batch of idle connections, longest idle first. Returns false if all are busy. */
bool edge_conn_make_room(struct edge *e);
/* Return since when the longest idle HTTP/1 connection has been idle; INT64_MAX: none is. */
int64_t edge_conn_idle_since_us(const struct edge *e);

/* ---- front_h2.c ---- */
/* Receives a request as an open HTTP/1.1 stream without events, and takes ownership of it. */
typedef void edge_h2_request_fn(struct edge_front *f, struct stream *client, const struct edge_client *peer);
/* Take over a client connection that speaks HTTP/2, including its buffered input. */
void edge_h2_new(struct edge_front *f, struct stream *client, const struct edge_client *peer, edge_h2_request_fn *request);
/* Refuse new requests on the front's HTTP/2 connections, or close all of them at once. */
void edge_h2_end_soon(struct edge_front *f);
void edge_h2_cut_all(struct edge *e);
/* Close a batch of the connections that have been idle since `since_us`. Returns false if none has. */
bool edge_h2_make_room(struct edge *e, int64_t since_us);

/* ---- relay.c ---- */
/* Relay a connection to a service in mode tcp. Takes ownership of `fd`. */
void edge_relay_accept(struct edge_front *f, struct edge_svc *svc, int fd, const struct edge_client *peer);
/*
 * Join the streams into a tunnel that counts as a connection of the server. Takes ownership of both
 * streams and of the request's server reference.
 */
void edge_relay_tunnel(struct edge_server *s, const struct edge_client *peer, struct stream *client, struct stream *server);
/* Relay a connection to another server's edge, after the bytes of `first`. Takes ownership of `fd`. */
void edge_relay_detour(struct edge_front *f, int fd, const struct sock_addr *to, struct str first);
void edge_relay_close_all(struct edge *e);

/* ---- log.c ---- */
/* Open the access log; "-" is standard output. Returns NULL and sets *e on error. */
struct edge_log *edge_log_new(struct edge *edge, const char *path);      /* a file that cannot be opened is tried again */
void edge_log_free(struct edge_log *l);        /* NULL ok */

/* ---- app_log.c ---- */
struct edge_app_log *edge_app_log_new(struct edge *e);
void edge_app_log_free(struct edge_app_log *l);
/* Report a failure of a connection that is no HTTP request. */
void edge_app_log_failure(const struct edge_svc *s, const struct edge_client *client, const char *reason);

/* ---- certs.c ---- */
/* Load the certificates from the environment and e->cert_paths, and watch those paths. */
int edge_certs_load(struct edge *e, struct err *err);
/* Return a service's own certificate. Logs an error and returns NULL if it is unusable. */
struct tls_ctx *edge_certs_of(struct edge *e, const char *path, bool http);
/* Read all certificates again, in all workers. Open connections keep theirs. */
int edge_certs_again(struct edge *e, struct err *err);
/* Reload if another worker has seen a change. Call it before accepting a TLS connection. */
void edge_certs_follow(struct edge *e);
/* All workers answer ACME's tls-alpn-01 with this certificate from now on. */
void edge_certs_prove(struct edge *e, const char *cert_pem, const char *key_pem);
/* Open port 443 although there is no certificate yet. */
int edge_certs_open(struct edge *e, struct err *err);
void edge_certs_free(struct edge *e);

/* ---- certs_acme.c ---- */
struct edge_acme_config { const char *directory, *contact, *ca_file, *dir; };    /* ca_file NULL: the system's */
/* NULL and *e on error */
struct edge_acme *edge_acme_new(struct edge *edge, const struct edge_acme_config *c, struct err *e);
void edge_acme_free(struct edge_acme *a);      /* NULL ok */
void edge_acme_look(struct edge_acme *a);      /* check for new virtual hosts; NULL ok */

/* ---- rights.c ---- */
/* Keep no right but that to bind ports. `own_dir` (may be NULL) is created for the new user. */
int edge_rights_drop(const char *own_dir, struct err *e);

/* ---- greeting.c ---- */
/* Serve an accepted connection, or pass it to Admin Router. Takes ownership of `fd`. */
void edge_greet(struct edge_front *f, int fd, const struct edge_client *peer);
/* Close those that came before that time and are still undecided. Returns false if there is none. */
bool edge_greetings_close(struct edge *e, int64_t before_us);

/* ---- proxy_protocol.c ---- */
#define EDGE_PROXY_LINE_MAX 108
/* Write the PROXY header (version 1) for a server and return its length. */
size_t edge_proxy_line(char out[EDGE_PROXY_LINE_MAX], const struct edge_client *from);
/*
 * Parse a PROXY header and set *from if it names a client. Returns its length, 0 if more bytes are
 * needed, or -1 if it is invalid.
 */
int edge_proxy_parse(const uint8_t *bytes, size_t len, struct edge_client *from);

/* ---- sub.c ---- */
void edge_sub_start(struct edge *e, const char *urls);        /* one URL per line, tried in turn */
void edge_sub_free(struct edge_sub *s);
/* The subscription state of the worker that is furthest behind. */
struct edge_sub_state {
	const char *url;
	bool connected;
	int64_t age_us;                 /* since the table was known to be current; -1: never */
};
struct edge_sub_state edge_sub_state(const struct edge_sub *s);

/* ---- aside.c ---- */
void edge_aside_follow(struct edge *e);               /* until e->aside_look is stopped */

/* ---- report.c ---- */
void edge_report_start(struct edge *e);               /* in the first worker */
void edge_report_stop(struct edge *e);

/* ---- busy.c ---- */
/* Call it when a server has begun to drain, or has ended its last request. */
void edge_busy_report(struct edge *e);

/* ---- metrics.c ---- */
void edge_metrics_get(struct http_req *r);            /* arg: the edge */

/* ---- stats.c ---- */
int edge_stats_listen(struct edge *e, struct err *err);
