/* SPDX-License-Identifier: Apache-2.0 */
/*
 * history FILE   fills the file with a busy service's month, and prints the nanoseconds of CPU time
 *                in which an edge counts one request
 */
#include <stdio.h>
#include <time.h>

#include "roles/log/metrics/tally_file.h"

#define REQUESTS 200000

int main(int argc, char **argv)
{
	struct app_tally t = { 0 };
	struct err e = { 0 };
	char path[] = "/shop/?/orders/4711?page=2";
	const time_t now_sec = time(NULL);
	const clock_t start = clock();
	assert(argc == 2);
	for (int i = 0; i < REQUESTS; i++) {
		path[strlen("/shop/")] = (char)('a' + i % 26);
		tally_count_request(&t, STR("GET"), str_of(path), i % 1000 == 0, (int64_t)i * 10);
	}
	printf("%.0f\n", (double)(clock() - start) / CLOCKS_PER_SEC * 1e9 / REQUESTS);
	for (size_t i = FIGURE_CPUS; i < FIGURE_COUNT; i++)
		t.figures.of[i] = 0.5F;
	t.figures.of[FIGURE_SAMPLES] = 6;
	for (time_t at = now_sec - (time_t)31 * 86400; at < now_sec && e.code == 0; at += 60) {
		t.first_sec = (uint32_t)at;
		(void)tally_file_add(argv[1], &t, &e);
	}
	(void)fputs(e.text, stderr);
	return e.code != 0;
}
