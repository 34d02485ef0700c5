/* SPDX-License-Identifier: Apache-2.0 */
/* Declarations shared by the files of the dns role. */
#pragma once

#include "net/base/rnd.h"
#include "net/http/http.h"
#include "roles/node/access/insiders.h"
#include "roles/node/node.h"
#include "roles/discovery/records_view.h"

struct forwarder;
struct dns;

struct dns_config {
	struct node_config common;       /* first */
	uint16_t port, mesos_dns_port, http_port;
	char *listen, *upstream, *transfer_to, *clients;     /* FLAG_LIST */
	int64_t rate_limit;              /* UDP queries per second and address; 0: unlimited */
	bool mesos_dns;
};

/* Usage of UDP clients, indexed by address hash. Clients with the same hash share their limits. */
#define DNS_CLIENTS 4096
struct dns_client {
	int64_t due_us;                  /* when its next query is due at the allowed rate */
	unsigned forwarded;              /* queries that wait for an upstream */
};

/* One address and port, UDP and TCP (listen.c). */
struct dns_listener {
	struct dns *dns;                 /* borrowed */
	int udp_fd, tcp_fd;
	struct loop_fd *udp_watch, *tcp_watch;
	struct loop_timer tcp_retry;     /* resumes accepting */
	struct list udp_askers;          /* forwarded queries; the forwarder bounds them */
	struct list held;                /* queries that came too early (group_names.h) */
	struct list tcp_askers;
	size_t held_count, tcp_count;
	int64_t tcp_idle_us;             /* also how long a client may read nothing */
	bool outward;                    /* at the node's address: see audience.h */
	bool only_ours;                  /* Mesos-DNS' port: other names are refused */
};

#define DNS_UDP_BATCH 16                 /* datagrams per system call */

struct dns {
	struct node node;
	struct dns_config config;
	struct records_view names;
	struct forwarder *forwarder;
	struct upstream_watch *upstreams;
	struct tls_ctx *tls;             /* for upstreams; NULL if none uses TLS */
	struct dns_listener listeners[8];
	size_t listener_count;
	struct http_routes routes;
	struct http_server *http;
	struct dns_client clients[DNS_CLIENTS];
	struct rnd order;                /* of records; a counter would fall in step with A and AAAA pairs */
	struct insiders insiders;
	bool ready;
	uint8_t in[DNS_UDP_BATCH][DNS_UDP_MAX];  /* UDP queries, each then replaced by its answer */
	uint8_t out[DNS_TCP_MAX];        /* the answer being written */
};

/* ---- listen.c ---- */
/*
 * Listen on ip:port and answer from d->names. Other names are forwarded unless only_ours is set.
 * Errors: E_INVALID, E_BUSY, E_IO, E_TOOBIG.
 */
int dns_listen(struct dns *d, const char *ip, uint16_t port, bool only_ours, struct err *e);
void dns_listeners_close(struct dns *d);

/* ---- api.c ---- */
extern const struct route mesos_dns_routes[];    /* arg: struct dns * */
