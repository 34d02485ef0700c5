/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as PostgreSQL's log, control file and history: a scan ends, and within the input. */
#include "roles/data/wal.h"

/* Gives each page a valid magic and address, which a fuzzer would rarely find. */
static bool read_page(void *arg, uint64_t lsn, uint8_t out[WAL_PAGE_BYTES])
{
	const struct str *input = arg;
	const size_t at = (size_t)(lsn / WAL_PAGE_BYTES) * 64;
	if (at >= input->len)
		return false;
	memset(out, 0, WAL_PAGE_BYTES);
	memcpy(out, input->p + at, MIN(input->len - at, (size_t)WAL_PAGE_BYTES));
	out[1] = 0xD1;
	memcpy(out + 8, &lsn, sizeof(lsn));
	return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct str input = str_n((const char *)data, size);
	const struct wal_reader reader = { MIB, read_page, &input, 0, 0 };
	const struct wal_history history = { 9, input };
	struct wal_control control;
	char name[WAL_NAME_BYTES];
	uint32_t timeline;
	uint64_t lsn;
	const struct wal_end end = wal_scan(&reader, 0);
	assert(end.lsn <= end.wants_lsn && end.lsn % 8 == 0);
	assert(wal_segment_size(input) == 0 || wal_is_segment_size(wal_segment_size(input)));
	assert(!wal_control_parse(input, &control) || control.timeline != 0);
	(void)wal_timeline_of_segment(history, size, MIB);
	(void)wal_timeline_end(history, 1, &lsn);
	if (wal_segment_parse(input, MIB, &timeline, &lsn)) {
		wal_segment_name(timeline, lsn, MIB, name);
		assert(strlen(name) == input.len);
	}
	return 0;
}
