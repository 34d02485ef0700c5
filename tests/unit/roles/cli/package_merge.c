/* SPDX-License-Identifier: Apache-2.0 */
/* What stays in the catalogue when packages are loaded after others. */
#include "roles/cli/package/bundle.h"
#include "tests/lib/test.h"

/* "NAME VERSION RELEASE, …" of both documents merged. */
static char *merged(const char *old, const char *new)
{
	AUTO_JSON yyjson_doc *before = yyjson_read(old, strlen(old), 0), *after = yyjson_read(new, strlen(new), 0);
	yyjson_mut_doc *doc = yyjson_mut_doc_new(NULL);
	yyjson_mut_val *out = packages_merge(doc, yyjson_doc_get_root(before), yyjson_doc_get_root(after)), *p;
	AUTO_BUF struct buf text = BUF_INIT;
	size_t i, n;
	buf_puts(&text, yyjson_mut_get_str(yyjson_mut_obj_get(out, "name")));
	yyjson_mut_arr_foreach(yyjson_mut_obj_get(out, "packages"), i, n, p)
		buf_printf(&text, ", %s %s %lld", yyjson_mut_get_str(yyjson_mut_obj_get(p, "name")), yyjson_mut_get_str(yyjson_mut_obj_get(p, "version")),
			   (long long)yyjson_mut_get_sint(yyjson_mut_obj_get(p, "releaseVersion")));
	yyjson_mut_doc_free(doc);
	return xstrdup(buf_cstr(&text));
}

#define P(name, version, release) "{\"name\":\"" name "\",\"version\":\"" version "\",\"releaseVersion\":" release "}"
#define LIST(packages) "{\"name\":\"own\",\"packages\":[" packages "]}"

static void expect(const char *old, const char *new, const char *want)
{
	AUTO_FREE char *got = merged(old, new);
	EQ_STR(got, want);
}

TEST(package_merge, packages_loaded_before_stay)
{
	expect("null", LIST(P("a", "1", "0")), "own, a 1 0");
	expect(LIST(P("a", "1", "0")), LIST(P("b", "1", "0")), "own, a 1 0, b 1 0");
}

TEST(package_merge, the_same_version_is_replaced)
{
	expect(LIST(P("a", "1", "4") "," P("b", "1", "0")), LIST(P("a", "1", "5")), "own, b 1 0, a 1 5");
}

TEST(package_merge, the_highest_release_of_a_version_in_one_file_wins)
{
	expect("null", LIST(P("a", "1", "10") "," P("a", "1", "11") "," P("a", "1", "9")),
	       "own, a 1 11");
}

TEST(package_merge, a_version_whose_number_is_taken_becomes_the_newest)
{
	expect(LIST(P("a", "1.0", "0")), LIST(P("a", "1.1", "0")), "own, a 1.0 0, a 1.1 1");
	expect(LIST(P("a", "1.0", "0") "," P("a", "1.1", "1")), LIST(P("a", "1.2", "0")), "own, a 1.0 0, a 1.1 1, a 1.2 2");
	expect(LIST(P("a", "1.0", "0") "," P("a", "1.1", "1")), LIST(P("a", "1.1", "0")), "own, a 1.0 0, a 1.1 1");        /* again */
	expect(LIST(P("a", "1.0", "0")), LIST(P("a", "2.0", "0") "," P("a", "2.1", "1")), "own, a 1.0 0, a 2.0 1, a 2.1 2");
}
