/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/release/record.h"

#include "roles/compose/release/rollout.h"

static bool has_state(const struct dom *release, const char *state)
{
	return cstr_eq(dom_text(release, "state", ""), state);
}

struct dom *project_record_new(struct arena *a, const char *id, const char *name)
{
	struct dom *record = dom_new(a, DOM_MAP);
	dom_put_text(record, "id", arena_strdup(a, id));
	dom_put_text(record, "name", arena_strdup(a, name));
	dom_open(record, "releases", DOM_LIST);
	dom_open(record, "parts", DOM_MAP);
	dom_open(record, "digests", DOM_MAP);
	dom_open(record, "pulled", DOM_MAP);
	return record;
}

struct dom *project_record_add(struct dom *record, const char *kind, const char *state)
{
	struct dom *release = dom_open(dom_find(record, "releases"), NULL, DOM_MAP);
	double number = dom_number(record, "last", 0) + 1;
	dom_put_number(record, "last", number);
	dom_put_number(release, "number", number);
	dom_put_text(release, "kind", kind);
	dom_put_text(release, "state", state);
	dom_open(release, "parts", DOM_MAP);
	return release;
}

int64_t project_record_number(const struct dom *release)
{
	return (int64_t)dom_number(release, "number", 0);
}

struct dom *project_record_find(const struct dom *record, int64_t number)
{
	dom_each(dom_find(record, "releases"), release)
		if (project_record_number(release) == number)
			return release;
	return NULL;
}

static struct dom *newest(const struct dom *record, int64_t below,
			  bool (*is)(const struct dom *release))
{
	struct dom *found = NULL;
	dom_each(dom_find(record, "releases"), release)
		if (project_record_number(release) < below && is(release))
			found = release;
	return found;
}

static bool has_result(const struct dom *release)
{
	return dom_at(release, "parts.result");
}

struct dom *project_record_standing(const struct dom *record)
{
	return newest(record, INT64_MAX, has_result);
}

struct dom *project_record_standing_before(const struct dom *record, int64_t number)
{
	return newest(record, number, has_result);
}

bool project_record_is_pending(const struct dom *release)
{
	return has_state(release, RELEASE_WAITING) || has_state(release, RELEASE_DEPLOYING);
}

struct dom *project_record_first_pending(const struct dom *record)
{
	dom_each(dom_find(record, "releases"), release)
		if (project_record_is_pending(release))
			return release;
	return NULL;
}

size_t project_record_count_pending(const struct dom *record)
{
	size_t count = 0;
	dom_each(dom_find(record, "releases"), release)
		count += project_record_is_pending(release);
	return count;
}

bool project_record_can_restore(const struct dom *release)
{
	return has_result(release) && dom_first(dom_find(release, "services"));
}

static bool is_good(const struct dom *release)
{
	return has_state(release, RELEASE_SUCCEEDED) && project_record_can_restore(release);
}

static bool has_changed(const struct dom *release)
{
	return has_result(release) && dom_true(release, "changed");
}

/*
 * After a failure that is the last good release, even if it runs again already: a script that rolls
 * back after every failed `up` must not go further. Otherwise it is the last good one before the
 * release that brought today's services. A rollback counts as the release that it has restored.
 */
struct dom *project_record_previous(const struct dom *record)
{
	const struct dom *last = dom_find(record, "releases")->last;
	if (!has_state(last, RELEASE_SUCCEEDED))
		return newest(record, INT64_MAX, is_good);
	const struct dom *origin = newest(record, INT64_MAX, has_changed);
	int64_t before = project_record_number(origin);
	while (dom_find(origin, "restores")) {
		before = (int64_t)dom_number(origin, "restores", 0);
		origin = newest(record, before + 1, has_changed);
		before = origin ? project_record_number(origin) : before;
	}
	return newest(record, before, is_good);
}

static void write_brief_release(struct jw *w, const char *key, const struct dom *release)
{
	static const char *const texts[] = { "kind", "via",    "state",  "created",
					     "user", "author", "commit", "message" };
	if (!release)
		return;
	jw_obj(w, key);
	jw_int(w, "number", project_record_number(release));
	for (size_t i = 0; i < ARRAY_LEN(texts); i++)
		if (dom_find(release, texts[i]))
			jw_str(w, texts[i], dom_text(release, texts[i], ""));
	if (dom_find(release, "reason") && !has_state(release, RELEASE_SUCCEEDED))
		jw_str(w, "reason", dom_text(release, "reason", ""));
	jw_end(w);
}

void project_record_write_brief(const struct dom *record, struct buf *out)
{
	struct jw w = jw_start(out);
	jw_obj(&w, NULL);
	jw_str(&w, "id", dom_text(record, "id", ""));
	jw_str(&w, "name", dom_text(record, "name", ""));
	if (dom_find(record, "clone"))
		jw_str(&w, "cloneOf", dom_text(record, "clone.of", ""));
	write_brief_release(&w, "current", project_record_standing(record));
	write_brief_release(&w, "newest", dom_find(record, "releases")->last);
	jw_end(&w);
}

/* ---- images ---- */

void project_record_correct(const struct dom *record, struct dom *release, yyjson_val *result)
{
	const struct compose_target cluster = { .apps = json_at(result, "apps") };
	const struct dom *before =
		project_record_standing_before(record, project_record_number(release));
	struct dom *services = dom_find(release, "services");
	dom_each(services, service) {
		yyjson_val *app = compose_find_app(&cluster, dom_text(service, "app", ""));
		const char *image = json_str(app, "container.docker.image", NULL);
		const struct dom *old = dom_find(dom_find(before, "services"), service->key);
		if (!app)
			dom_remove(services, service);
		else if (old && !cstr_eq(image, dom_text(service, "image", "")))
			dom_replace(service, dom_copy(old));
	}
}

static bool names_image(const struct dom *release, const char *image)
{
	dom_each(dom_find(release, "services"), service)
		if (cstr_eq(dom_text(service, "image", ""), image))
			return true;
	return false;
}

/* Whether a service of the release still has another digest for that name. */
static bool lags_behind(const struct dom *release, const struct dom *pulled)
{
	dom_each(dom_find(release, "services"), service)
		if (cstr_eq(dom_text(service, "name", ""), pulled->key) &&
		    !str_ends(str_of(pulled->text), str_of(dom_text(service, "digest", ""))))
			return true;
	return false;
}

void project_record_settle_images(struct dom *record, const struct dom *release)
{
	struct dom *digests = dom_find(record, "digests"), *pulled = dom_find(record, "pulled");
	bool has_succeeded = has_state(release, RELEASE_SUCCEEDED);
	dom_each(has_succeeded ? dom_find(release, "services") : NULL, service) {
		struct str digest = str_of(dom_text(service, "image", ""));
		const char *name = dom_text(service, "name", "");
		if (str_eq_c(str_cut(&digest, '@'), name) && digest.p &&
		    !names_image(release, name))
			dom_put_text(digests, name, digest.p);
	}
	dom_each(cstr_eq(dom_text(release, "kind", ""), "variables") ? NULL : pulled, image)
		if (has_succeeded ? !lags_behind(release, image)
				  : names_image(release, image->text))
			dom_remove(pulled, image);
}

/* ---- bounds ---- */

static bool uses_part(const struct dom *release, const char *id)
{
	return dom_lists(dom_find(release, "parts"), id);
}

/* The name of an image that has never run may mean another image at the next attempt. */
static bool uses_digest(const struct dom *release, const char *name)
{
	dom_each(has_result(release) || project_record_is_pending(release)
			 ? dom_find(release, "services")
			 : NULL,
		 service)
		if (cstr_eq(dom_text(service, "image", ""), name) ||
		    cstr_eq(dom_text(service, "name", ""), name))
			return true;
	return false;
}

/* Moves the members of the record's map `key` that no release uses into `unused`. */
static void sweep(struct dom *record, const char *key,
		  bool (*uses)(const struct dom *release, const char *member), struct dom *unused)
{
	struct dom *map = dom_find(record, key);
	dom_each(map, member) {
		const struct dom *release = dom_first(dom_find(record, "releases"));
		while (release && !uses(release, member->key))
			release = release->next;
		if (release)
			continue;
		dom_remove(map, member);
		dom_put(unused, member->key, member);
	}
}

static int64_t bytes_of(const struct dom *record)
{
	double bytes = 0;
	dom_each(dom_find(record, "parts"), part)
		bytes += dom_number(part, "bytes", 0);
	return (int64_t)bytes;
}

struct dom *project_record_trim(struct dom *record, size_t count, int64_t bytes)
{
	struct dom *releases = dom_find(record, "releases"),
		   *unused = dom_new(record->arena, DOM_MAP);
	const struct dom *standing = project_record_standing(record);
	const struct dom *good = newest(record, INT64_MAX, is_good);
	sweep(record, "parts", uses_part, unused);
	dom_each(releases, release) {
		if (releases->count <= count && bytes_of(record) <= bytes)
			break;
		if (release == standing || release == good || release == releases->last ||
		    project_record_is_pending(release))
			continue;
		dom_remove(releases, release);
		sweep(record, "parts", uses_part, unused);
	}
	sweep(record, "digests", uses_digest, dom_new(record->arena, DOM_MAP));
	return unused;
}
