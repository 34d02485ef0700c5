/* SPDX-License-Identifier: Apache-2.0 */
/* packages_merge, see bundle.h. */
#include "roles/cli/package/bundle.h"

static bool same(yyjson_mut_val *a, yyjson_mut_val *b, const char *member)
{
	const char *x = yyjson_mut_get_str(yyjson_mut_obj_get(a, member)), *y = yyjson_mut_get_str(yyjson_mut_obj_get(b, member));
	return x && y && cstr_eq(x, y);
}

static int64_t release_of(yyjson_mut_val *package)
{
	yyjson_mut_val *release = yyjson_mut_obj_get(package, "releaseVersion");
	return yyjson_mut_is_int(release) ? yyjson_mut_get_sint(release) : 0;
}

/*
 * Adds a package, replacing the same version. If another version has its release number, it keeps
 * its version's previous number or becomes the newest. Successive builds from one directory can
 * thus coexist.
 */
static void add(yyjson_mut_doc *doc, yyjson_mut_val *packages, yyjson_mut_val *new)
{
	int64_t release = release_of(new), newest = -1, before = -1;
	yyjson_mut_arr_iter it = yyjson_mut_arr_iter_with(packages);
	bool taken = false;
	for (yyjson_mut_val *p; (p = yyjson_mut_arr_iter_next(&it));) {
		if (!same(p, new, "name"))
			continue;
		newest = MAX(newest, release_of(p));
		if (same(p, new, "version")) {
			before = release_of(p);
			yyjson_mut_arr_iter_remove(&it);
		} else {
			taken = taken || release_of(p) == release;
		}
	}
	if (taken)
		yyjson_mut_obj_put(new, yyjson_mut_str(doc, "releaseVersion"), yyjson_mut_sint(doc, before >= 0 ? before : newest + 1));
	yyjson_mut_arr_append(packages, new);
}

/* Whether `list` has a higher release of the package's version, as Universe often does. */
static bool is_superseded(yyjson_mut_val *list, yyjson_mut_val *package)
{
	yyjson_mut_val *p;
	size_t i, n;
	yyjson_mut_arr_foreach(list, i, n, p)
		if (same(p, package, "name") && same(p, package, "version") &&
		    release_of(p) > release_of(package))
			return true;
	return false;
}

yyjson_mut_val *packages_merge(yyjson_mut_doc *doc, yyjson_val *old, yyjson_val *new)
{
	yyjson_mut_val *out = yyjson_val_mut_copy(doc, new), *packages = yyjson_mut_arr(doc);
	yyjson_val *had = json_at(old, "packages"), *p;
	size_t i, n;
	yyjson_arr_foreach(had, i, n, p)
		yyjson_mut_arr_append(packages, yyjson_val_mut_copy(doc, p));
	yyjson_mut_val *loaded = yyjson_mut_obj_get(out, "packages"), *package;
	yyjson_mut_arr_foreach(loaded, i, n, package)
		if (!is_superseded(loaded, package))
			add(doc, packages, yyjson_mut_val_mut_copy(doc, package));
	yyjson_mut_obj_put(out, yyjson_mut_str(doc, "packages"), packages);
	return out;
}
