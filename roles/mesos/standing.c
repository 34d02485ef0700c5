/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/mesos/standing.h"

#include "net/base/arena.h"
#include "net/base/map.h"

void standing_in_touch(struct standing *s, int64_t now_us)
{
	s->touch_us = now_us;
	s->aside_until_us = 0;
}

bool standing_answered(struct standing *s, int64_t asked_us, bool out, bool yield)
{
	if (asked_us <= s->touch_us || asked_us < s->asked_us)
		return false;
	s->asked_us = asked_us;
	/* Without `yield` the lease runs out, so that a changing answer does not flap the ports. */
	if (!out)
		s->aside_until_us = 0;
	else if (yield)
		s->aside_until_us = asked_us + STANDING_LEASE_US;
	return true;
}

bool standing_is_aside(const struct standing *s, int64_t now_us)
{
	return now_us < s->aside_until_us;
}

/* How well one side of the cut can serve a site; greater is better. */
enum fitness { LACKS_SITE, LACKS_DATA, LACKS_HELPER, LACKS_NOTHING };

struct project_fitness {
	enum fitness here, there;
};

/* "/shop" for "/shop/web", and "" for "/web". */
static struct str project_of(const char *app_id)
{
	const char *slash = app_id[0] ? strchr(app_id + 1, '/') : NULL;
	return str_n(app_id, slash ? (size_t)(slash - app_id) : 0);
}

static void add_app(struct arena *a, struct map *projects, const struct standing_app *app)
{
	struct project_fitness *p = map_find(projects, project_of(app->id));
	const enum fitness without = app->has_data ? LACKS_DATA : LACKS_HELPER;
	if (!p) {
		p = arena_new(a, struct project_fitness);
		*p = (struct project_fitness){ LACKS_NOTHING, LACKS_NOTHING };
		(void)map_put(projects, project_of(app->id), p);
	}
	if (app->there && !app->here)
		p->here = MIN(p->here, without);
	if (app->here && !app->there)
		p->there = MIN(p->there, without);
}

/*
 * With a site that is worse here, the node yields. With none, it stays only for a site that is
 * better here, such as one whose database it has: closing would take that site down altogether.
 */
bool standing_should_yield(const struct standing_app *apps, size_t count)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct map projects = { 0 };
	bool worse = false, better = false, any = false;
	for (size_t i = 0; i < count; i++)
		add_app(&a, &projects, &apps[i]);
	for (size_t i = 0; i < count; i++) {
		const struct project_fitness *p = map_find(&projects, project_of(apps[i].id));
		const enum fitness here = apps[i].here ? p->here : LACKS_SITE;
		const enum fitness there = apps[i].there ? p->there : LACKS_SITE;
		if (!apps[i].is_site)
			continue;
		/* A side without the site's data cannot serve it either. */
		worse |= here < there && there > LACKS_DATA;
		better |= here > there && here > LACKS_DATA;
		any |= there > LACKS_SITE;
	}
	map_fini(&projects);
	return worse || (any && !better);
}

unsigned standing_score(const struct standing_app *apps, size_t count)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct map projects = { 0 };
	unsigned score = 0;
	for (size_t i = 0; i < count; i++)
		add_app(&a, &projects, &apps[i]);
	for (size_t i = 0; i < count; i++) {
		const struct project_fitness *p = map_find(&projects, project_of(apps[i].id));
		if (apps[i].is_site && apps[i].here)
			score += p->here - LACKS_DATA;
	}
	map_fini(&projects);
	return score;
}
