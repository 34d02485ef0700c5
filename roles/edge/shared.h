/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Memory shared by all workers of an edge. Each worker has its own table, connections and TLS
 * state; only edge-wide state is here. It holds no pointers, because workers map it at different
 * addresses.
 */
#pragma once

#include <stdatomic.h>

#include "net/base/err.h"

#define EDGE_WORKERS_MAX 64
#define EDGE_PROOF_BYTES 4096

/* What a service's visitors got. wait_us: from the head of each request to that of its answer. */
struct edge_traffic { uint64_t answers, errors, wait_us, doubtful, unanswered, redirects, pages, failed_pages; };      /* see outcomes.c */

/* One worker's counters. Only that worker writes them, so they need no atomic instructions. */
struct edge_counts {
	alignas(64) uint64_t sessions;
	uint64_t requests, bytes_in, bytes_out;
	uint64_t answers[6];             /* by status class: [2] is 2xx, [0] is other */
	uint64_t connect_errors, answer_errors, retries, redispatches, refused;
	struct edge_traffic traffic;
	uint64_t connections;            /* open client connections; edge slot only */
	uint64_t idle;                   /* idle connections to servers */
	uint64_t current;                /* its part of the slot's */
	uint64_t current_max;            /* only in the result of edge_slot_sum */
	int64_t second;                  /* of the latest session, on the loop's clock */
	uint64_t in_second, before_second;       /* sessions in it, and in the second before it */
};

/* The state of one server, service, canary or port, found by name. It lives while a worker holds it. */
struct edge_slot {
	uint64_t id[2];                  /* digest of the name */
	uint32_t next, holders;          /* next: in its bucket or the free list; 1-based */
	atomic_uint current, current_max;        /* requests, or connections in mode tcp */
	atomic_uint turn;                /* a service: its next server in the round robin */
	atomic_uint failures;            /* a server: consecutive failures */
	_Atomic int64_t ejected_until_us;        /* a server: others are preferred until then */
	_Atomic uint64_t answers, errors;        /* a canary; errors: 5xx */
	atomic_bool reverted;            /* a canary: it has failed and gets no more requests */
	struct edge_traffic reported;    /* a service: the sum at the first worker's last report */
	struct edge_counts counts[];     /* one for each worker */
};

enum edge_lock { EDGE_LOCK_SLOTS, EDGE_LOCK_RATES, EDGE_LOCK_PORTS, EDGE_LOCK_PROOF, EDGE_LOCK_LOG, EDGE_LOCKS };

/* State that workers publish for each other. */
struct edge_board {
	struct {
		atomic_bool connected;
		_Atomic int64_t heard_us;        /* when its table was last known to be current; 0: never */
	} lb[EDGE_WORKERS_MAX];
	atomic_bool started;             /* the first worker has found its flags and files in order */
	atomic_bool serving;             /* and has all its ports: this generation has taken over */
	_Atomic int64_t long_request_us; /* before a restart: when a worker last had one */
	atomic_uint certs_version;       /* increases when a certificate or the proof changes */
	uint8_t ticket_secret[32];       /* of TLS sessions; the first worker replaces it daily */
	int64_t ticket_until_us;
	/* The newest certificate for ACME's tls-alpn-01, as PEM. Guarded by EDGE_LOCK_PROOF. */
	unsigned proof_version;
	char proof_cert[EDGE_PROOF_BYTES], proof_key[EDGE_PROOF_BYTES];
};

/* A worker's handle. */
struct edge_shared {
	struct edge_memory *memory;      /* mapped; NULL: closed */
	struct edge_board *board;        /* inside it */
	unsigned worker, workers;        /* this worker's index; the number of workers */
	int fd;                          /* inherited by the workers */
};

int edge_shared_create(struct edge_shared *s, unsigned workers, struct err *e);
/* Map the memory in a worker. Takes ownership of the inherited `fd`. */
int edge_shared_join(struct edge_shared *s, int fd, unsigned worker, unsigned workers, struct err *e);
void edge_shared_close(struct edge_shared *s);
/* Remove the connections and requests of a worker that has died from the counters. */
void edge_shared_forget(const struct edge_shared *s, unsigned worker);
void edge_shared_lock(const struct edge_shared *s, enum edge_lock lock);
void edge_shared_unlock(const struct edge_shared *s, enum edge_lock lock);

/*
 * Hold the slot with this name, creating it zeroed if needed. Returns a private slot if the shared
 * memory is full.
 */
struct edge_slot *edge_slot_take(const struct edge_shared *s, const char *format, ...) PRINTF(2, 3);
void edge_slot_drop(const struct edge_shared *s, struct edge_slot *slot);        /* NULL ok */
/* Return the sum of all workers' counters. */
struct edge_counts edge_slot_sum(const struct edge_shared *s, const struct edge_slot *slot);
void edge_count_session(struct edge_counts *own, int64_t now_us);
/* Estimate the sessions of all workers during the last second. */
uint64_t edge_slot_rate(const struct edge_shared *s, const struct edge_slot *slot, int64_t now_us);

/* Count a client's request to a service. Returns false if it exceeds `rate` per second. */
bool edge_shared_admit(const struct edge_shared *s, const struct edge_slot *service, uint32_t client_id,
		       uint32_t rate, int64_t now_us);
