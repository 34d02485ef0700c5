/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/log.h"
#include "roles/master/builds/builds_int.h"
#include "roles/master/projects/named_images.h"

/* The records stay for tidy.c, because a clone may run their images. */
static void builds_on_purge(void *arg, const char *project)
{
	struct builds *bs = arg;
	builds_each(bs, b) {
		if (!build_is_of(b, project))
			continue;
		build_end(bs, b, BUILD_CANCELLED, "the project was removed");
		build_set(bs, b, "purged", "true");
	}
	builds_publish_caches(bs);
}

struct builds *builds_new(struct master *m)
{
	struct builds *bs = xcalloc(1, sizeof(*bs));
	bs->master = m;
	list_init(&bs->all);
	return bs;
}

void builds_lead(struct builds *bs, bool leads)
{
	if (!bs)
		return;
	sched_client_stop(&bs->client);
	loop_timer_stop(&bs->step);
	loop_timer_stop(&bs->tidy);
	call_cancel(MOVE(bs->saving_id));
	call_cancel(MOVE(bs->removing));
	builds_unload(bs);
	if (!leads)
		return;
	projects_on_purge(bs->master->projects, builds_on_purge, bs);
	bs->trouble.code = 0;
	if (identity_derive(&bs->master->node, IDENTITY_CLUSTER, "builds", bs->key, &bs->trouble) !=
		    0 ||
	    builds_load(bs, &bs->trouble) != 0) {
		LOG(ERROR, "no build can run", "reason=%s", bs->trouble.text);
		return;
	}
	builds_publish_caches(bs);
	if (bs->client.id) /* a cluster that has never built has no such framework */
		builds_wake(bs);
	if (!list_empty(&bs->all))
		builds_tidy_soon(bs);
}

void builds_free(struct builds *bs)
{
	if (!bs)
		return;
	builds_lead(bs, false);
	explicit_bzero(bs->key, sizeof(bs->key));
	free(bs);
}
