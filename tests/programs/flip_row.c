/* SPDX-License-Identifier: Apache-2.0 */
/*
 * flip_row DIR KEY: changes a bit of what stands under KEY in the key-value service's table of a stopped master's state, behind the
 * back of the state machine, with a right checksum: as a fault of the program would.
 */
#include <stdio.h>

#include "store/kv.h"

static const struct kv_table rows = { .name = "kv", .version = 1 };
static const struct kv_table *const tables[] = { &rows, NULL };

static int flip(struct kv_txn *txn, void *arg, struct err *e)
{
	struct str v;
	int rc = kv_get(txn, &rows, str_of(arg), &v, e);
	if (rc != 0)
		return rc;
	AUTO_FREE char *copy = str_dup(v);
	copy[v.len - 1] ^= 1;
	return kv_put(txn, &rows, str_of(arg), str_n(copy, v.len), e);
}

int main(int argc, char **argv)
{
	struct kv_options o = { .durable = true, .map_bytes = (size_t)GIB, .tables = tables };
	struct kv *kv;
	struct err e = { 0 };
	if (argc != 3) {
		(void)fputs("usage: flip_row DIR KEY\n", stderr);
		return 2;
	}
	int rc = kv_open(argv[1], &o, &kv, &e);
	if (rc == 0) {
		rc = kv_update(kv, flip, argv[2], &e);
		kv_close(kv);
	}
	if (rc != 0)
		(void)fprintf(stderr, "flip_row: %s\n", e.text);
	return rc != 0;
}
