/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Repairs replication and removes unused blobs, periodically and after the nodes change:
 *
 *   IDLE --due--> READ the manifests, page by page --> CHECK each local blob --> IDLE
 *
 * A referenced blob is copied to its homes, and then dropped if this node is not one of them. An
 * old unreferenced blob is deleted. If the masters do not answer, all blobs count as referenced.
 */
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/log.h"
#include "net/base/map.h"
#include "net/protobuf/pb_util.h"
#include "roles/registry/registry.h"

#define PAGE 1000
#define EXTRA_US (10 * MINUTE)           /* keep surplus copies this long for pending reads */

struct tidy {
	struct registry_node *registry;
	struct loop_timer timer;
	bool soon, busy, again;
	struct map named;                /* digests that manifests refer to */
	bool known;                      /* `named` is complete */
	struct meta_ask ask;
	keyval_List list;
	char *after;
	char **mine;                     /* digests of the local blobs */
	size_t count, next;
	struct replication spread;
	size_t removed;
};

static void on_due(struct loop_timer *t);

static void sleep_for(struct tidy *t, int64_t delay_us) { loop_timer_start_lazy(t->registry->node.loop, &t->timer, delay_us, on_due); }

static void forget(struct tidy *t)
{
	map_clear(&t->named);
	for (size_t i = 0; i < t->count; i++)
		free(t->mine[i]);
	free(MOVE(t->mine));
	free(MOVE(t->after));
	t->count = t->next = 0;
}

static void finish(struct tidy *t)
{
	if (t->removed > 0)
		LOG(INFO, "removed blobs that this node no longer needs", "count=%zu", t->removed);
	forget(t);
	t->busy = false;
	sleep_for(t, t->again ? t->registry->config.settle_us : t->registry->config.tidy_us);
	t->again = false;
}

/* ---- checking each blob ---- */

static void look_next(struct tidy *t);

static int64_t age_us(const struct registry_node *d, const char *digest)
{
	AUTO_FREE char *path = blob_path(d, digest);
	struct stat st;
	return stat(path, &st) == 0 ? loop_unix_us(d->node.loop) - st.st_mtime * SEC : 0;
}

static void drop(struct tidy *t, const char *digest)
{
	AUTO_FREE char *path = blob_path(t->registry, digest);
	t->removed += unlink(path) == 0;
}

static void on_spread(struct replication *s)
{
	struct tidy *t = container_of(s, struct tidy, spread);
	if (s->have >= s->wanted && !s->own_home && age_us(t->registry, s->digest) > EXTRA_US)
		drop(t, s->digest);
	look_next(t);
}

static void look_next(struct tidy *t)
{
	struct registry_node *d = t->registry;
	while (t->next < t->count) {
		const char *digest = t->mine[t->next++];
		if (!t->known || map_find_c(&t->named, digest)) {
			spread_start(&t->spread, d, digest, true, on_spread);
			return;
		}
		if (age_us(d, digest) > d->config.keep_us)
			drop(t, digest);
	}
	finish(t);
}

static void look_at_all(struct tidy *t)
{
	t->mine = blob_list(t->registry, &t->count);
	look_next(t);
}

/* ---- reading the manifests ---- */

static void read_page(struct tidy *t);

static void on_page(struct meta_ask *q, const keyval_Answer *a, const struct err *e)
{
	struct tidy *t = container_of(q, struct tidy, ask);
	for (size_t i = 0; e->code == 0 && i < a->items_count; i++) {
		AUTO_ARENA struct arena arena = ARENA_INIT;
		struct names_manifest m = { .type = NULL };
		struct err broken = { 0 };
		struct str rest = pb_bytes_view(a->items[i].value);
		(void)str_cut(&rest, '\n');
		if (names_manifest(&arena, rest, &m, &broken) != 0)
			t->known = false;        /* its references are unknown */
		for (size_t j = 0; j < m.count; j++)
			(void)map_put_c(&t->named, m.blobs[j], t);
	}
	t->known = t->known && e->code == 0;
	if (e->code != 0 || !a->next) {
		look_at_all(t);
		return;
	}
	free(t->after);
	t->after = xstrdup(a->next);
	read_page(t);
}

static void read_page(struct tidy *t)
{
	t->list = (keyval_List){ .prefix = META_MANIFESTS, .after = t->after, .has_recurse = true, .recurse = true, .has_values = true, .values = true,
				 .has_limit = true, .limit = PAGE };
	t->ask = (struct meta_ask){ .call = { .list = &t->list }, .done = on_page };
	meta_start(t->registry->meta, &t->ask);
}

static void on_due(struct loop_timer *timer)
{
	struct tidy *t = container_of(timer, struct tidy, timer);
	t->busy = t->known = true;
	t->soon = false;
	t->removed = 0;
	read_page(t);
}

/* ---- lifecycle ---- */

void tidy_soon(struct tidy *t)
{
	t->again = t->again || t->busy;
	if (t->busy || t->soon)
		return;
	t->soon = true;
	sleep_for(t, t->registry->config.settle_us);
}

struct tidy *tidy_new(struct registry_node *d)
{
	struct tidy *t = xcalloc(1, sizeof(*t));
	t->registry = d;
	sleep_for(t, d->config.tidy_us);
	return t;
}

void tidy_free(struct tidy *t)
{
	if (!t)
		return;
	loop_timer_stop(&t->timer);
	spread_cancel(&t->spread);
	meta_cancel(&t->ask);
	forget(t);
	map_fini(&t->named);
	free(t);
}
