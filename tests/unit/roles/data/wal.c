/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/data/wal.h"

#include "net/base/rnd.h"
#include "roles/data/postgres.h"
#include "store/kv.h"
#include "tests/lib/test.h"

#define SEGMENT  ((uint32_t)MIB)
#define START    ((uint64_t)SEGMENT)
#define YEAR2000 (946684800 * SEC)

/* Two segments from START on, written as PostgreSQL does. */
static struct {
	uint8_t bytes[2 * SEGMENT];
	uint64_t lsn, previous;
} log_;

static void put(uint64_t lsn, uint64_t value, size_t len)
{
	memcpy(log_.bytes + (lsn - START), &value, len);
}

static void enter_page(uint32_t rest, uint16_t flags)
{
	put(log_.lsn, 0xD110, 2);
	put(log_.lsn + 2, flags | (rest > 0), 2);
	put(log_.lsn + 8, log_.lsn, 8);
	put(log_.lsn + 16, rest, 4);
	log_.lsn += log_.lsn % SEGMENT == 0 ? 40 : 24;
}

static void begin(void)
{
	memset(&log_, 0, sizeof(log_));
	log_.lsn = START;
}

/* Returns its end. commit_s: seconds since the year 2000, or 0. */
static uint64_t add_record(uint32_t length, uint8_t manager, uint8_t info, int64_t commit_s)
{
	AUTO_FREE uint8_t *r = xcalloc(1, length);
	const int64_t time = commit_s * SEC;
	if (log_.lsn % WAL_PAGE_BYTES == 0)
		enter_page(0, 0);
	memcpy(r, &length, 4);
	memcpy(r + 8, &log_.previous, 8);
	r[16] = info;
	r[17] = manager;
	if (commit_s != 0) {
		r[24] = 255;
		memcpy(r + 26, &time, 8);
	}
	const uint32_t crc = crc32c(crc32c(0, r + 24, length - 24), r, 20);
	memcpy(r + 20, &crc, 4);
	log_.previous = log_.lsn;
	for (uint32_t i = 0; i < length; i++) {
		if (log_.lsn % WAL_PAGE_BYTES == 0)
			enter_page(length - i, 0);
		put(log_.lsn++, r[i], 1);
	}
	return log_.lsn = (log_.lsn + 7) & ~(uint64_t)7;
}

static uint64_t add_data(uint32_t length)
{
	return add_record(length, 10, 0, 0);
}

static uint64_t add_commit(int64_t second)
{
	return add_record(34, 1, 0, second);
}

static bool read_page(void *arg UNUSED, uint64_t lsn, uint8_t out[WAL_PAGE_BYTES])
{
	if (lsn < START || lsn >= START + sizeof(log_.bytes))
		return false;
	memcpy(out, log_.bytes + (lsn - START), WAL_PAGE_BYTES);
	return true;
}

static struct wal_end scan(int64_t until_unix_us, uint64_t until_from_lsn)
{
	const struct wal_reader r = { SEGMENT, read_page, NULL, until_unix_us, until_from_lsn };
	return wal_scan(&r, START + 40);
}

TEST(wal, records_of_any_length_are_followed_across_pages_and_segments)
{
	struct rnd rnd;
	rnd_seed(&rnd, 1);
	begin();
	while (log_.lsn < START + SEGMENT + SEGMENT / 2)
		(void)add_data(24 + (uint32_t)rnd_below(&rnd, rnd_below(&rnd, 50) ? 90 : 20000));
	EQ_INT(scan(INT64_MAX, 0).lsn, log_.lsn);
}

TEST(wal, a_scan_stops_before_the_first_later_commit)
{
	begin();
	(void)add_commit(10);
	const uint64_t before = add_data(100);
	const uint64_t after = add_commit(20);
	const struct wal_end end = scan(YEAR2000 + 19 * SEC, 0);
	TRUE(end.stopped);
	EQ_INT(end.lsn, before);
	EQ_INT(end.commit_us, YEAR2000 + 10 * SEC);
	EQ_INT(scan(YEAR2000 + 20 * SEC, 0).lsn, after);
	EQ_INT(scan(YEAR2000 + 19 * SEC, after).lsn, after);
}

TEST(wal, records_after_the_last_wanted_commit_are_not_settled)
{
	begin();
	const uint64_t base = add_data(100);
	const uint64_t wanted = add_commit(10);
	(void)add_data(100);
	EQ_INT(scan(YEAR2000 + 19 * SEC, base).settled_lsn, wanted);
	(void)add_commit(20);
	EQ_INT(scan(YEAR2000 + 19 * SEC, base).settled_lsn, wanted);
	EQ_INT(scan(YEAR2000 + 9 * SEC, base).settled_lsn, base);
}

TEST(wal, a_history_contains_the_files_of_its_ancestors)
{
	const struct wal_history h = { 3, STR("1\t0/3000100\tfirst\n\n2\t1/0\tsecond\n") };
	struct wal_history ancestor;
	size_t at = 0;
	TRUE(wal_history_next(h, &at, &ancestor));
	EQ_INT(ancestor.timeline, 1);
	TRUE(wal_history_next(h, &at, &ancestor));
	EQ_INT(ancestor.timeline, 2);
	TRUE(str_eq_c(ancestor.text, "1\t0/3000100\tfirst\n"));
	FALSE(wal_history_next(h, &at, &ancestor));
}

TEST(wal, a_damaged_record_differs_from_one_that_is_unfinished)
{
	begin();
	const uint64_t whole = add_data(100);
	(void)add_data(10000);
	log_.bytes[5000] ^= 1;
	EQ_INT(scan(INT64_MAX, 0).wants_lsn, whole);
	memset(log_.bytes + WAL_PAGE_BYTES, 0, WAL_PAGE_BYTES);
	EQ_INT(scan(INT64_MAX, 0).lsn, whole);
	EQ_INT(scan(INT64_MAX, 0).wants_lsn, START + WAL_PAGE_BYTES);
}

TEST(wal, a_record_that_a_crash_has_torn_is_passed_over)
{
	begin();
	(void)add_data(100);
	const uint64_t previous = log_.previous;
	(void)add_data(10000);
	log_.lsn = START + WAL_PAGE_BYTES;
	log_.previous = previous;
	enter_page(0, 0x8);
	const uint64_t end = add_data(42);
	EQ_INT(scan(INT64_MAX, 0).lsn, end);
}

TEST(wal, a_switch_skips_the_rest_of_its_segment)
{
	begin();
	(void)add_record(24, 0, 0x40, 0);
	EQ_INT(scan(INT64_MAX, 0).lsn, START + SEGMENT);
	log_.lsn = START + SEGMENT;
	const uint64_t end = add_data(50);
	EQ_INT(scan(INT64_MAX, 0).lsn, end);
}

TEST(wal, a_segment_is_named_after_the_last_timeline_that_has_written_to_it)
{
	const struct wal_history h = { 3, STR("1\t0/3000100\tno reason\n\n2\t1/0\tanother\n") };
	char name[WAL_NAME_BYTES];
	uint64_t lsn;
	EQ_INT(wal_timeline_at(h, 0x30000ff), 1);
	EQ_INT(wal_timeline_at(h, 0x3000100), 2);
	EQ_INT(wal_timeline_of_segment(h, 0x3000000, 16 * MIB), 2);
	EQ_INT(wal_timeline_of_segment(h, 0xffffffff, 16 * MIB), 2);
	EQ_INT(wal_timeline_at(h, 0x100000000), 3);
	FALSE(wal_timeline_end(h, 3, &lsn));
	wal_segment_name(3, 0x1ab000005, 16 * MIB, name);
	EQ_STR(name, "0000000300000001000000AB");
	EQ_INT(wal_history_parse(STR("0000001A.history")), 26);
}

TEST(wal, a_detached_database_keeps_the_settings_of_its_user)
{
	AUTO_BUF struct buf out = BUF_INIT;
	postgres_conf_detached(
		STR("work_mem = '7MB'\nsynchronous_standby_names = 'dcos_standby_7'\n"
		    "primary_conninfo = 'user=dcos_standby'\n"
		    "synchronous_standby_names = 'mine'\n"),
		&out);
	EQ_STR(buf_cstr(&out), "work_mem = '7MB'\nsynchronous_standby_names = 'mine'\n");
}
