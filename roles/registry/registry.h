/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The cluster's image registry: the OCI distribution API on port 5000 of every node. Names and manifests are in the masters'
 * key-value service below "dcos/registry/". Each blob is a file on two nodes. Internal to this role.
 * Each file calls only those below it:
 *
 *   registry.c   flags, routes, the list of nodes
 *   manifests.c  manifests, lists of names
 *   uploads.c    blobs from clients
 *   downloads.c  blobs to clients
 *   tidy.c       replaces lost copies, removes blobs that no manifest names
 *   hand_over.c  copies all blobs away from a node that is retired
 *   copies.c     blobs from node to node
 *   blobs.c      the files of this node
 *   meta.c       requests to the masters
 *   refuse.c     error responses
 */
#pragma once

#include "net/base/list.h"
#include "net/http/http.h"
#include "proto/keyval.pb.h"
#include "roles/node/masters/kv_client.h"
#include "roles/node/node.h"
#include "roles/runtime/image/names.h"
#include "roles/registry/places.h"

struct registry_config {
	struct node_config common;
	uint16_t port;
	char *listen;                    /* FLAG_LIST */
	double headroom;
	int64_t keep_us, tidy_us, settle_us;
};

struct registry_node {
	struct node node;
	struct registry_config config;
	struct http_routes routes;
	const struct access_door *door;  /* borrowed */
	struct http_server *http[8];
	size_t http_count;
	struct tls_ctx *tls;             /* TLS on the same ports; NULL: no certificate yet */
	char *blobs, *uploads;           /* directories */

	struct places places;            /* nodes that hold blobs */
	struct places inactive;          /* agents that are drained or away; they may still pass theirs on */
	struct view_watch watch;
	struct loop_timer places_timer;
	int64_t places_due_us;           /* earliest time to reread the nodes */

	struct meta *meta;
	struct list sessions;            /* struct upload */
	size_t session_count;
	struct list arriving;            /* struct incoming_copy: incoming copies */
	struct tidy *tidy;
};

extern const struct route registry_routes[];     /* arg: struct registry_node */

/* ---- refuse.c ---- */
/* Sends {"errors":[{"code":…,"message":…}]} with the HTTP status for the code. */
void registry_refuse(struct http_req *r, const char *code, const char *fmt, ...) PRINTF(3, 4);
void registry_refuse_err(struct http_req *r, const struct err *e);
/* Parses a digest into hex. Returns false after sending an error. */
bool registry_digest(struct http_req *r, struct str text, char out[NAMES_DIGEST]);
bool registry_repo(struct http_req *r);                 /* validates params[0]; false: error sent */

/* ---- meta.c ---- */
struct meta_ask {
	struct meta *meta;
	struct list link;                /* while queued or in flight */
	keyval_Call call;                /* its data must stay valid until done */
	bool again;                      /* retrying as a local read on any master */
	/* a is valid only during the call */
	void (*done)(struct meta_ask *q, const keyval_Answer *a, const struct err *e);
};
struct meta *meta_new(struct registry_node *d);
void meta_free(struct meta *m);                      /* NULL ok */
void meta_start(struct meta *m, struct meta_ask *q);
void meta_cancel(struct meta_ask *q);                /* no-op if not queued; a change may still apply */

/* ---- blobs.c ---- */
char *blob_path(const struct registry_node *d, const char *digest);          /* heap */
int64_t blob_size(const struct registry_node *d, const char *digest);        /* -1: not on this node */
char **blob_list(const struct registry_node *d, size_t *out_count);          /* digests; all on the heap */
void blob_touch(const struct registry_node *d, const char *digest);          /* resets its age, delaying removal */
/* whether the disk has enough free space */
bool blob_room(const struct registry_node *d, struct err *e);

/* Syncs a complete temporary file and renames it to its digest. Allocated by the caller. */
struct blob_keep {
	struct work work;
	struct registry_node *registry;
	char *temp;                      /* owned */
	char digest[NAMES_DIGEST];
	struct err err;
	void (*done)(struct blob_keep *k);
};
void blob_keep_start(struct blob_keep *k, struct registry_node *d, char *temp, const char *digest, void (*done)(struct blob_keep *k));

/* ---- downloads.c ---- */
void blob_get(struct http_req *r);                   /* GET and HEAD from clients */
void blob_get_here(struct http_req *r);              /* from other nodes: local blobs only */

/* ---- copies.c ---- */
struct sock_addr registry_addr(const struct registry_node *d, uint32_t ip4);     /* of that node */

/* A search for a node that has a blob. Allocated and zeroed by the caller. */
struct seek {
	struct registry_node *registry;
	char digest[NAMES_DIGEST];
	bool use;                        /* touch the blob when found */
	uint32_t order[PLACES_SEEN];
	size_t count, next;
	struct http_call *call;
	struct loop_timer later;
	bool found;
	uint32_t ip4;                    /* the node that has it; 0: this node */
	int64_t size;
	void (*done)(struct seek *s);
};
void seek_start(struct seek *s, struct registry_node *d, const char *digest, bool use, void (*done)(struct seek *s));
void seek_cancel(struct seek *s);                    /* no-op once finished */

/* Replicates a local blob to other nodes. Allocated and zeroed by the caller. */
struct replication {
	struct registry_node *registry;
	char digest[NAMES_DIGEST];
	size_t wanted, have;             /* copies; with `homes`, including a local home */
	size_t arriving;                 /* nodes that are getting it from another one */
	bool homes;                      /* copy to all homes; false: to any other nodes */
	bool own_home;
	uint32_t order[PLACES_SEEN];
	size_t count, next;
	struct http_call *call;
	struct loop_timer later;
	void (*done)(struct replication *s);
};
void spread_start(struct replication *s, struct registry_node *d, const char *digest, bool homes, void (*done)(struct replication *s));
void spread_cancel(struct replication *s);
void copy_take(struct http_req *r);                  /* POST from a peer: fetch this blob from it */
void copies_stop(struct registry_node *d);

/* ---- uploads.c ---- */
void upload_begin(struct http_req *r);
void upload_patch(struct http_req *r);
void upload_commit(struct http_req *r);
void upload_status(struct http_req *r);
void upload_delete(struct http_req *r);
void uploads_stop(struct registry_node *d);

/* ---- manifests.c ---- */
void manifest_get(struct http_req *r);
void manifest_put(struct http_req *r);
void manifest_delete(struct http_req *r);
void list_tags(struct http_req *r);
void list_repos(struct http_req *r);
void list_referrers(struct http_req *r);

/* ---- hand_over.c ---- */
void hand_over_start(struct http_req *r);

/* ---- tidy.c ---- */
struct tidy *tidy_new(struct registry_node *d);
void tidy_free(struct tidy *t);                      /* NULL ok */
void tidy_soon(struct tidy *t);                      /* call when the set of nodes changes */
