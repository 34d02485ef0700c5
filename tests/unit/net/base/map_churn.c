/* SPDX-License-Identifier: Apache-2.0 */
/* Maps whose entries come and go. */
#include <stdio.h>
#include <time.h>

#include "net/base/map.h"
#include "net/base/rnd.h"
#include "tests/lib/test.h"

static double cpu_s(void)
{
	struct timespec t;
	(void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

/* When each time left a longer probe behind, this took minutes. */
TEST(map_churn, a_key_that_comes_and_goes_costs_the_same_each_time)
{
	struct map m = { .borrows = false };
	char key[32];
	for (int i = 0; i < 300000; i++) {
		(void)snprintf(key, sizeof(key), "%d", i);
		(void)map_put_c(&m, key, &m);
	}
	double begin = cpu_s();
	for (int i = 0; i < 200000; i++) {
		TRUE(map_put_c(&m, "again", &m) == NULL);
		TRUE(map_remove_c(&m, "again") == &m);
	}
	TRUE(cpu_s() - begin < 2);
	EQ_INT(map_count(&m), 300000);
	map_fini(&m);
}

TEST(map_churn, entries_are_found_whatever_was_removed_beside_them)
{
	struct map m = { .borrows = false };
	struct rnd rnd;
	bool there[200] = { false };
	rnd_seed(&rnd, test_seed());
	for (size_t round = 0; round < test_rounds(200000); round++) {
		uint8_t key = (uint8_t)rnd_below(&rnd, ARRAY_LEN(there));
		struct str k = str_n((const char *)&key, 1);
		void *had = rnd_below(&rnd, 2) ? map_put(&m, k, &there[key]) : map_remove(&m, k);
		TRUE(had == (there[key] ? &there[key] : NULL));
		there[key] = map_find(&m, k) != NULL;
		key = (uint8_t)rnd_below(&rnd, ARRAY_LEN(there));
		TRUE((map_find(&m, str_n((const char *)&key, 1)) != NULL) == there[key]);
	}
	map_fini(&m);
}
