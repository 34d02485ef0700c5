/* SPDX-License-Identifier: Apache-2.0 */
/* What the user can do after a release has failed. */
#include "roles/compose/release/migrations.h"
#include "roles/compose/release/points.h"
#include "roles/master/projects/driver_int.h"

static const char *advice_on_data(struct release_driver *d)
{
	const struct release *failed = migrations_unresolved(d->slot->record);
	if (!failed || d->release->replaces_data)
		return points_advice(&d->arena, &d->in, d->release);
	const struct migration_advice advice = migrations_advise(
		&d->arena, d->slot->record, failed, loop_unix_us(d->projects->master->node.loop));
	return arena_printf(&d->arena, ". Warning: %s. Either %s", advice.cause, advice.remedy);
}

/* Nothing rolls a new service back, so a renamed one that fails leaves its predecessor removed. */
static const char *advice_for_removed(struct release_driver *d)
{
	const struct release *good = project_record_find(d->slot->record, d->in.last_good);
	const int parent = (int)(strrchr(d->in.group, '/') - d->in.group);
	if (!good || d->in.kind != RELEASE_FILES || d->rollout->outcome != RELEASE_FAILED ||
	    !d->release->parts[PART_RESULT])
		return "";
	dom_each(good->services, service)
		if (!dom_find(d->release->services, service->key))
			return arena_printf(&d->arena,
					    ". %s was removed; `dcos compose -p %s rollback%s%.*s "
					    "%lld` brings it back",
					    service->key, d->in.name, parent > 0 ? " --group " : "",
					    parent, d->in.group, (long long)good->number);
	return "";
}

const char *driver_advice(struct release_driver *d)
{
	const char *advice = advice_on_data(d);
	if (!advice[0])
		advice = advice_for_removed(d);
	if (!d->unanswered)
		return advice;
	return arena_printf(
		&d->arena,
		". The database %s did not answer, so whether its schema has changed is unknown%s",
		d->unanswered, advice);
}
