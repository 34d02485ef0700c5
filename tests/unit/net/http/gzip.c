/* SPDX-License-Identifier: Apache-2.0 */
#include "net/http/gzip.h"

#include "tests/lib/test.h"

/* printf 'hello hello hello' | gzip -n */
static const uint8_t hello[] = {
	0x1f, 0x8b, 0x08, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x03, 0xcb, 0x48, 0xcd, 0xc9, 0xc9, 0x57, 0xc8, 0x40, 0x90, 0x00,
	0x80, 0x88, 0xf9, 0xe5, 0x11, 0x00, 0x00, 0x00,
};

static int reads(const void *bytes, size_t len, size_t most, const char *want)
{
	struct buf out;
	struct err e = { 0 };
	buf_init(&out, most);
	int rc = gzip_read(str_n(bytes, len), &out, &e);
	if (rc == 0)
		EQ_STR(buf_cstr(&out), want);
	buf_fini(&out);
	return rc;
}

TEST(gzip, a_body_is_what_it_was_and_no_larger_than_it_may_be)
{
	EQ_INT(reads(hello, sizeof(hello), 18, "hello hello hello"), 0);
	EQ_INT(reads(hello, sizeof(hello), 10, NULL), E_TOOBIG);
}

TEST(gzip, what_is_cut_off_or_no_gzip_is_refused)
{
	for (size_t len = 0; len < sizeof(hello); len++)
		EQ_INT(reads(hello, len, 100, NULL), E_MALFORMED);
	EQ_INT(reads("{\"type\": \"GET_HEALTH\"}", 22, 100, NULL), E_MALFORMED);
}

TEST(gzip, what_is_written_reads_back)
{
	AUTO_BUF struct buf plain = BUF_INIT;
	AUTO_BUF struct buf packed = BUF_INIT;
	AUTO_BUF struct buf small = { .max = 10 };
	for (int i = 0; i < 10000; i++)
		buf_printf(&plain, "{\"id\":\"/app-%d\"}", i);
	EQ_INT(gzip_write(buf_view(&plain), &packed, NULL), 0);
	TRUE(packed.len < plain.len / 3);
	EQ_INT(reads(packed.data, packed.len, plain.len, buf_cstr(&plain)), 0);
	EQ_INT(gzip_write(STR("hello"), &small, NULL), E_TOOBIG);
}
