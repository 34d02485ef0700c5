/* SPDX-License-Identifier: Apache-2.0 */
/* Which releases a project keeps, and to which of them a rollback returns. */
#include "roles/compose/release/record.h"

#include "roles/compose/release/rollout.h"
#include "tests/lib/test.h"

#define PART_BYTES 100

/*
 * A letter for each release: g is good, s is good and has changed nothing, b was rolled back, f has
 * failed halfway, w waits, and a digit is a rollback to that release.
 */
static struct dom *record_of(struct arena *a, const char *history)
{
	arena_init(a, 1 << 20);
	struct dom *record = project_record_new(a, "/p", "p");
	for (const char *h = history; *h; h++) {
		const char *state = *h == 'b'   ? RELEASE_ROLLED_BACK
				    : *h == 'f' ? RELEASE_FAILED
				    : *h == 'w' ? RELEASE_WAITING
						: RELEASE_SUCCEEDED;
		struct dom *release = project_record_add(record, "files", state);
		const char *part = arena_printf(a, "part%d", (int)(h - history));
		dom_put_text(dom_find(release, "parts"), strchr("bw", *h) ? "order" : "result",
			     part);
		dom_put_number(dom_open(dom_find(record, "parts"), part, DOM_MAP), "bytes",
			       PART_BYTES);
		dom_open(dom_open(release, "services", DOM_MAP), "web", DOM_MAP);
		dom_put_bool(release, "changed", *h != 's');
		if (*h >= '1' && *h <= '9')
			dom_put_number(release, "restores", *h - '0');
	}
	return record;
}

static int64_t previous_of(const char *history)
{
	struct arena a;
	int64_t number = project_record_number(project_record_previous(record_of(&a, history)));
	arena_fini(&a);
	return number;
}

static void keeps(const char *history, size_t count, int64_t bytes, const char *numbers)
{
	AUTO_BUF struct buf kept = BUF_INIT;
	struct arena a;
	struct dom *record = record_of(&a, history);
	const struct dom *unused = project_record_trim(record, count, bytes);
	dom_each(dom_find(record, "releases"), release)
		buf_printf(&kept, "%d", (int)project_record_number(release));
	EQ_STR(buf_cstr(&kept), numbers);
	EQ_INT(dom_find(record, "parts")->count, strlen(numbers));
	EQ_INT(unused->count, strlen(history) - strlen(numbers));
	arena_fini(&a);
}

TEST(release_record, a_rollback_returns_to_the_last_good_release_that_differs)
{
	EQ_INT(previous_of("g"), 0);
	EQ_INT(previous_of("gg"), 1);
	EQ_INT(previous_of("ggs"), 1);
	EQ_INT(previous_of("gfg"), 1);
}

TEST(release_record, a_rollback_after_a_failure_goes_no_further_than_the_last_good_release)
{
	EQ_INT(previous_of("ggb"), 2);
	EQ_INT(previous_of("ggfb"), 2);
	EQ_INT(previous_of("f"), 0);
}

TEST(release_record, repeated_rollbacks_go_on_backwards)
{
	EQ_INT(previous_of("ggg2"), 1);
	EQ_INT(previous_of("ggg21"), 0);
	EQ_INT(previous_of("ggg2g"), 4);
}

TEST(release_record, the_oldest_releases_go_with_their_parts)
{
	keeps("ggggg", 3, INT64_MAX, "345");
	keeps("ggggg", 50, 2 * PART_BYTES, "45");
}

TEST(release_record, failures_never_push_out_what_runs_or_waits)
{
	keeps("ggbbbb", 2, INT64_MAX, "26");
	keeps("ggfbww", 1, 0, "2356");
}
