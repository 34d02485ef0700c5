/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/timing.h"

#include "tests/lib/test.h"

static void put(void *arg, const struct metric_value *v) { buf_printf(arg, "%s=%g ", v->name, v->value); }

static void tells(const struct timing *t, const char *want)
{
	AUTO_BUF struct buf out = BUF_INIT;
	timing_tell(t, "t_ms", "", put, &out);
	EQ_STR(buf_cstr(&out), want);
}

TEST(timing, tells_the_last_time_and_where_all_lie)
{
	struct timing t = { .count = 0 };
	tells(&t, "");
	for (int ms = 101; ms > 0; ms--)
		timing_add(&t, ms * 1000);
	tells(&t, "t_ms=1 t_ms/count=101 t_ms/min=1 t_ms/max=101 t_ms/p50=51 t_ms/p90=91 t_ms/p95=96 t_ms/p99=100 t_ms/p999=100.9 t_ms/p9999=100.99 ");
}

TEST(timing, forgets_the_oldest)
{
	struct timing t = { .count = 0 };
	for (int i = 0; i < TIMING_COUNT + 1; i++)
		timing_add(&t, i == 0 ? SEC : 2000);
	tells(&t, "t_ms=2 t_ms/count=1000 t_ms/min=2 t_ms/max=2 t_ms/p50=2 t_ms/p90=2 t_ms/p95=2 t_ms/p99=2 t_ms/p999=2 t_ms/p9999=2 ");
}
