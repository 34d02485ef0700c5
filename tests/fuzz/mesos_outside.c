/* SPDX-License-Identifier: Apache-2.0 */
/* Small parsers of the master and its HTTP server: the first byte picks an Authorization header, --rate-limits, or a body that is gzip. */
#include "net/http/gzip.h"
#include "roles/master/mesos/mesos_int.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void prove(struct str header, struct err *e)
{
	struct arena arena = ARENA_INIT;
	struct credentials c = { 0 };
	if (credentials_parse(STR("ops s3cret\nempty\n"), &c, e) == 0)
		(void)credentials_check(&c, &arena, header);
	credentials_fini(&c);
	arena_fini(&arena);
}

static void limit(struct str json, struct err *e)
{
	struct rates r = { 0 };
	struct turn t;
	if (rates_parse(json, &r, e) != 0)
		return;
	for (int i = 0; i < 3; i++)
		if (rates_take(&r, i == 0 ? NULL : "p", "f", (size_t)i * MIB, i, &t, e) == 0 && t.due_us > i)
			rates_end(&r, &t);
	rates_fini(&r);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct err e = { 0 };
	struct buf out;
	if (size == 0)
		return 0;
	struct str rest = str_n((const char *)data + 1, size - 1);
	buf_init(&out, MIB);
	if (data[0] % 3 == 0)
		prove(rest, &e);
	else if (data[0] % 3 == 1)
		limit(rest, &e);
	else
		(void)gzip_read(rest, &out, &e);
	buf_fini(&out);
	return 0;
}
