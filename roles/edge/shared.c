/* SPDX-License-Identifier: Apache-2.0 */
/* The mapping has its maximum size from the start; only touched pages use memory. */
#include "roles/edge/shared.h"

#include <errno.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/mman.h>

#include "net/base/log.h"
#include "net/base/rnd.h"
#include "net/base/time.h"
#include "net/limits.h"
#include "net/tls/tls.h"

#define SLOTS_MAX (3 * LIMIT_EDGE_ROWS)
#define BUCKETS 8192
#define CLIENT_BITS 16
#define CLIENT_PLACES 4                  /* table entries probed per client */

/* A client of a service with a rate limit, and when its next request is due at that rate. */
struct client {
	uint64_t id;
	int64_t due_us;
};

struct edge_memory {
	pthread_mutex_t locks[EDGE_LOCKS];
	struct edge_board board;
	uint64_t multiplier;             /* random and odd, so clients cannot force collisions */
	uint32_t used, free;             /* high-water mark; 1-based head of the free list */
	bool warned_full;
	uint32_t buckets[BUCKETS];       /* first slot of each bucket; 1-based */
	struct client clients[(1 << CLIENT_BITS) + CLIENT_PLACES];
	alignas(struct edge_slot) char slots[];
};

static size_t slot_bytes(const struct edge_shared *s)
{
	return sizeof(struct edge_slot) + s->workers * sizeof(struct edge_counts);
}

static size_t memory_bytes(const struct edge_shared *s)
{
	return sizeof(struct edge_memory) + SLOTS_MAX * slot_bytes(s);
}

/* ---- the mapping ---- */

static int map_memory(struct edge_shared *s, struct err *e)
{
	void *at = mmap(NULL, memory_bytes(s), PROT_READ | PROT_WRITE, MAP_NORESERVE | MAP_SHARED, s->fd, 0);
	if (at == MAP_FAILED)
		return err_sys(e, "map the memory that the edge's workers share");
	s->memory = at;
	s->board = &s->memory->board;
	return 0;
}

static void init_locks(struct edge_memory *m)
{
	pthread_mutexattr_t a;
	pthread_mutexattr_init(&a);
	pthread_mutexattr_setpshared(&a, PTHREAD_PROCESS_SHARED);
	pthread_mutexattr_setrobust(&a, PTHREAD_MUTEX_ROBUST);
	for (size_t i = 0; i < EDGE_LOCKS; i++)
		pthread_mutex_init(&m->locks[i], &a);
	pthread_mutexattr_destroy(&a);
}

int edge_shared_create(struct edge_shared *s, unsigned workers, struct err *e)
{
	assert(workers > 0 && workers <= EDGE_WORKERS_MAX);
	*s = (struct edge_shared){ .workers = workers, .fd = memfd_create("edge", MFD_CLOEXEC) };
	if (s->fd < 0 || ftruncate(s->fd, (off_t)memory_bytes(s)) != 0)
		return err_sys(e, "create shared memory for %u workers", workers);
	int rc = map_memory(s, e);
	if (rc != 0)
		return rc;
	init_locks(s->memory);
	rnd_bytes(&s->memory->multiplier, sizeof(s->memory->multiplier));
	s->memory->multiplier |= 1;
	rnd_bytes(s->board->ticket_secret, sizeof(s->board->ticket_secret));
	return 0;
}

int edge_shared_join(struct edge_shared *s, int fd, unsigned worker, unsigned workers, struct err *e)
{
	assert(worker < workers && workers <= EDGE_WORKERS_MAX);
	*s = (struct edge_shared){ .worker = worker, .workers = workers, .fd = fd };
	return map_memory(s, e);
}

void edge_shared_close(struct edge_shared *s)
{
	if (s->memory)
		(void)munmap(MOVE(s->memory), memory_bytes(s));
	if (s->fd >= 0)
		(void)close(MOVE_FD(s->fd));
}

/* The mutexes are robust, so a worker that dies with one does not block the others. */
void edge_shared_lock(const struct edge_shared *s, enum edge_lock lock)
{
	if (s->workers > 1 && pthread_mutex_lock(&s->memory->locks[lock]) == EOWNERDEAD)
		pthread_mutex_consistent(&s->memory->locks[lock]);
}

void edge_shared_unlock(const struct edge_shared *s, enum edge_lock lock)
{
	if (s->workers > 1)
		pthread_mutex_unlock(&s->memory->locks[lock]);
}

/* ---- slots ---- */

static struct edge_slot *slot_at(const struct edge_shared *s, uint32_t number)
{
	assert(number > 0 && number <= s->memory->used);
	return (struct edge_slot *)(void *)(s->memory->slots + (number - 1) * slot_bytes(s));
}

/* Return the link that points to the slot with this ID, or the 0 that ends its bucket. */
static uint32_t *link_of(const struct edge_shared *s, const uint64_t id[2])
{
	uint32_t *link = &s->memory->buckets[id[0] % BUCKETS];
	while (*link != 0 && memcmp(slot_at(s, *link)->id, id, 2 * sizeof(*id)) != 0)
		link = &slot_at(s, *link)->next;
	return link;
}

/* Allocate a slot and store its number in *link. */
static struct edge_slot *slot_new(const struct edge_shared *s, uint32_t *link)
{
	struct edge_memory *m = s->memory;
	if (m->free == 0 && m->used == SLOTS_MAX) {
		if (!m->warned_full)
			LOG(WARN, "too many servers: statistics of new ones cover one worker only", "max=%d", SLOTS_MAX);
		m->warned_full = true;
		struct edge_slot *own = aligned_alloc(alignof(struct edge_slot), slot_bytes(s));
		assert(own);
		return memset(own, 0, slot_bytes(s));
	}
	uint32_t number = m->free != 0 ? m->free : ++m->used;
	struct edge_slot *slot = slot_at(s, number);
	m->free = slot->next;            /* 0 in a slot that was never used */
	memset(slot, 0, slot_bytes(s));
	*link = number;
	return slot;
}

struct edge_slot *edge_slot_take(const struct edge_shared *s, const char *format, ...)
{
	AUTO_FREE char *name = NULL;
	uint64_t digest[4];
	va_list ap;
	va_start(ap, format);
	int len = vasprintf(&name, format, ap);
	va_end(ap);
	assert(len >= 0);
	sha256(name, (size_t)len, (uint8_t *)digest);

	edge_shared_lock(s, EDGE_LOCK_SLOTS);
	uint32_t *link = link_of(s, digest);
	struct edge_slot *slot = *link != 0 ? slot_at(s, *link) : slot_new(s, link);
	memcpy(slot->id, digest, sizeof(slot->id));
	slot->holders++;
	edge_shared_unlock(s, EDGE_LOCK_SLOTS);
	return slot;
}

void edge_slot_drop(const struct edge_shared *s, struct edge_slot *slot)
{
	if (!slot)
		return;
	if ((uintptr_t)slot - (uintptr_t)s->memory >= memory_bytes(s)) {
		free(slot);              /* a private one */
		return;
	}
	edge_shared_lock(s, EDGE_LOCK_SLOTS);
	assert(slot->holders > 0);
	if (--slot->holders == 0) {
		uint32_t *link = link_of(s, slot->id), number = *link;
		*link = slot->next;
		slot->next = s->memory->free;
		s->memory->free = number;
	}
	edge_shared_unlock(s, EDGE_LOCK_SLOTS);
}

/* Its slots stay held, which wastes a few hundred bytes each until the next generation. */
void edge_shared_forget(const struct edge_shared *s, unsigned worker)
{
	edge_shared_lock(s, EDGE_LOCK_SLOTS);
	for (uint32_t number = 1; number <= s->memory->used; number++) {
		struct edge_slot *slot = slot_at(s, number);
		struct edge_counts *own = &slot->counts[worker];
		slot->current -= (unsigned)own->current;
		own->current = own->connections = own->idle = 0;
	}
	edge_shared_unlock(s, EDGE_LOCK_SLOTS);
}

struct edge_counts edge_slot_sum(const struct edge_shared *s, const struct edge_slot *slot)
{
	struct edge_counts sum = { .current = slot->current, .current_max = slot->current_max };
	uint64_t *to = (uint64_t *)&sum;
	for (unsigned w = 0; w < s->workers; w++) {
		const volatile uint64_t *from = (const uint64_t *)&slot->counts[w];
		for (size_t i = 0; i < offsetof(struct edge_counts, current) / sizeof(*to); i++)
			to[i] += from[i];
	}
	return sum;
}

/* ---- rates ---- */

void edge_count_session(struct edge_counts *own, int64_t now_us)
{
	const int64_t second = now_us / SEC;
	if (second != own->second) {
		own->before_second = second == own->second + 1 ? own->in_second : 0;
		own->in_second = 0;
		own->second = second;
	}
	own->in_second++;
	own->sessions++;
}

/* As in HAProxy: the current second, and the share of the previous one that is still in the window. */
uint64_t edge_slot_rate(const struct edge_shared *s, const struct edge_slot *slot, int64_t now_us)
{
	const uint64_t whole_us = SEC, left_us = (uint64_t)(SEC - now_us % SEC);
	uint64_t sum = 0;
	for (unsigned w = 0; w < s->workers; w++) {
		const volatile struct edge_counts *c = &slot->counts[w];
		const int64_t age = now_us / SEC - c->second;    /* negative if that worker read the clock later */
		if (age <= 0)
			sum += c->in_second * whole_us + c->before_second * (age == 0 ? left_us : whole_us);
		else if (age == 1)
			sum += c->in_second * left_us;
	}
	return (sum + whole_us / 2) / whole_us;
}

/* Find the client's entry, or evict the longest-idle one of its candidate entries. */
static struct client *client_of(struct edge_memory *m, uint64_t id)
{
	struct client *first = &m->clients[id * m->multiplier >> (64 - CLIENT_BITS)], *oldest = first;
	for (struct client *c = first; c < first + CLIENT_PLACES; c++) {
		if (c->id == id)
			return c;
		if (c->due_us < oldest->due_us)
			oldest = c;
	}
	*oldest = (struct client){ .id = id };
	return oldest;
}

/* Allows bursts of one second's worth of requests. */
bool edge_shared_admit(const struct edge_shared *s, const struct edge_slot *service, uint32_t client_id,
		       uint32_t rate, int64_t now_us)
{
	edge_shared_lock(s, EDGE_LOCK_RATES);
	struct client *c = client_of(s->memory, service->id[1] ^ client_id);
	int64_t due_us = MAX(c->due_us, now_us);
	bool admitted = due_us - now_us < SEC;
	if (admitted)
		c->due_us = due_us + SEC / rate;
	edge_shared_unlock(s, EDGE_LOCK_RATES);
	return admitted;
}
