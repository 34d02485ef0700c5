/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/irreversible.h"

#include "roles/master/marathon/records.h"
#include "roles/master/marathon/scheduler/decide.h"
#include "roles/node/own_registry.h"

static bool may_have_converted(const struct app *app, const struct deployment *d,
			       const char *version)
{
	struct spec *old = NULL;
	if (!app)
		return false;
	const struct cluster_facts facts = model_facts(app->ma);
	if (!decide_keeps_version(&facts, d, app, NULL))
		return false; /* whatever the old version is, which takes long to load */
	if (version)
		(void)records_version(app->ma, app->id, version, &old, &(struct err){ 0 });
	bool keeps = decide_keeps_version(&facts, d, app, old);
	spec_free(old);
	return keeps;
}

/* Compose calls the images that it builds REGISTRY/GROUP/NAME. */
static bool serves_built_image(const struct app *app)
{
	const struct spec *s = app ? app->spec : NULL;
	if (!s || s->run_once || !s->image || !s->managed_by ||
	    !cstr_starts(s->managed_by, "compose:"))
		return false;
	struct str rest = str_of(s->image);
	AUTO_FREE char *registry = str_dup(str_cut(&rest, '/'));
	return registry_is_own(registry) &&
	       str_starts(rest, str_n(s->id + 1, (size_t)(strrchr(s->id, '/') - s->id)));
}

const char *irreversible_sibling(const struct app *app, const struct deployment *d,
				 const char *version)
{
	if (!version || !serves_built_image(app) || may_have_converted(app, d, version))
		return NULL;
	for (const struct original *o = d->originals; o < d->originals + d->original_count; o++) {
		const struct app *other = app_find(app->ma, o->id);
		if (o->version && serves_built_image(other) &&
		    cstr_eq(other->spec->image, app->spec->image) &&
		    may_have_converted(other, d, o->version))
			return o->id;
	}
	return NULL;
}

bool irreversible_since(const struct app *app, const struct deployment *d, const char *version)
{
	return may_have_converted(app, d, version) || irreversible_sibling(app, d, version);
}
