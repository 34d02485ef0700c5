/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/data/wal.h"

#include <inttypes.h>
#include <stdio.h>

#include "store/kv.h"

#define PAGE_HEADER_BYTES      24
#define LONG_PAGE_HEADER_BYTES 40
#define PAGE_CONTINUES         0x1 /* it begins with the rest of a record */
#define PAGE_OVERWRITES        0x8 /* the rest of that record was lost in a crash */
#define RECORD_HEADER_BYTES    24
#define RECORD_CRC_AT          20
#define RECORD_HEAD_BYTES      64 /* enough for the header and a transaction's time */
#define MANAGER_LOG            0
#define MANAGER_TRANSACTION    1
#define INFO_SWITCH            0x40 /* the rest of the segment is unused */
#define INFO_COMMIT            0x00
#define INFO_PREPARE           0x10
#define INFO_COMMIT_PREPARED   0x30
#define INFO_ABORT_PREPARED    0x40
#define PREPARE_TIME_AT        16
#define EPOCH_UNIX_US          (946684800 * SEC) /* PostgreSQL counts from the year 2000 */

static uint64_t little_endian(const void *bytes, size_t at, size_t len)
{
	uint64_t n = 0;
	while (len-- > 0)
		n = n << 8 | ((const uint8_t *)bytes)[at + len];
	return n;
}

/* ---- names ---- */

static bool parse_hex(struct str s, uint32_t *out)
{
	static const char digits[] = "0123456789ABCDEF";
	*out = 0;
	for (size_t i = 0; i < s.len; i++) {
		const char *digit = strchr(digits, s.p[i]);
		if (!digit || !*digit)
			return false;
		*out = *out << 4 | (uint32_t)(digit - digits);
	}
	return s.len > 0 && s.len <= 8;
}

bool wal_is_segment_size(uint64_t bytes)
{
	return bytes >= MIB && bytes <= GIB && (bytes & (bytes - 1)) == 0;
}

void wal_segment_name(uint32_t timeline, uint64_t lsn, uint32_t segment_bytes,
		      char out[WAL_NAME_BYTES])
{
	(void)snprintf(out, WAL_NAME_BYTES, "%08" PRIX32 "%08" PRIX32 "%08" PRIX32, timeline,
		       (uint32_t)(lsn >> 32), (uint32_t)lsn / segment_bytes);
}

bool wal_segment_parse(struct str name, uint32_t segment_bytes, uint32_t *out_timeline,
		       uint64_t *out_lsn)
{
	uint32_t high, low;
	if (name.len != 24 || !parse_hex(str_n(name.p, 8), out_timeline) ||
	    !parse_hex(str_n(name.p + 8, 8), &high) || !parse_hex(str_n(name.p + 16, 8), &low))
		return false;
	*out_lsn = ((uint64_t)high << 32) + (uint64_t)low * segment_bytes;
	return true;
}

void wal_history_name(uint32_t timeline, char out[WAL_NAME_BYTES])
{
	(void)snprintf(out, WAL_NAME_BYTES, "%08" PRIX32 ".history", timeline);
}

uint32_t wal_history_parse(struct str name)
{
	uint32_t timeline;
	const bool ok = name.len == 16 && str_ends(name, STR(".history")) &&
			parse_hex(str_head(name, 8), &timeline);
	return ok ? timeline : 0;
}

/* ---- timelines ---- */

/* A line is "TIMELINE <tab> HIGH/LOW <tab> REASON". Others are comments or empty. */
static bool next_ancestor(struct str *rest, uint32_t *out_timeline, uint64_t *out_end_lsn)
{
	while (rest->len > 0) {
		struct str line = str_cut(rest, '\n');
		uint64_t timeline;
		uint32_t high, low;
		if (!str_u64(str_cut(&line, '\t'), &timeline) || timeline > UINT32_MAX ||
		    !parse_hex(str_cut(&line, '/'), &high) ||
		    !parse_hex(str_cut(&line, '\t'), &low))
			continue;
		*out_timeline = (uint32_t)timeline;
		*out_end_lsn = (uint64_t)high << 32 | low;
		return true;
	}
	return false;
}

uint32_t wal_timeline_at(struct wal_history h, uint64_t lsn)
{
	uint32_t timeline;
	uint64_t end_lsn;
	while (next_ancestor(&h.text, &timeline, &end_lsn))
		if (lsn < end_lsn)
			return timeline;
	return h.timeline;
}

uint32_t wal_timeline_of_segment(struct wal_history h, uint64_t lsn, uint32_t segment_bytes)
{
	return wal_timeline_at(h, lsn | (segment_bytes - 1));
}

bool wal_timeline_end(struct wal_history h, uint32_t ancestor, uint64_t *out_lsn)
{
	uint32_t timeline;
	while (next_ancestor(&h.text, &timeline, out_lsn))
		if (timeline == ancestor)
			return true;
	return false;
}

bool wal_history_next(struct wal_history h, size_t *offset, struct wal_history *out_ancestor)
{
	struct str rest = str_from(h.text, *offset);
	uint64_t end_lsn;
	out_ancestor->text = str_head(h.text, *offset);
	const bool found = next_ancestor(&rest, &out_ancestor->timeline, &end_lsn);
	*offset = h.text.len - rest.len;
	return found;
}

/* ---- the control file and pages ---- */

bool wal_control_parse(struct str file, struct wal_control *out)
{
	if (file.len < WAL_CONTROL_BYTES)
		return false;
	*out = (struct wal_control){ .system = little_endian(file.p, 0, 8),
				     .written_unix_s = (int64_t)little_endian(file.p, 24, 8),
				     .checkpoint_lsn = little_endian(file.p, 32, 8),
				     .timeline = (uint32_t)little_endian(file.p, 48, 4) };
	return out->system != 0 && out->checkpoint_lsn != 0 && out->timeline != 0;
}

static bool has_magic(const void *page)
{
	return little_endian(page, 1, 1) == 0xD1;
}

uint32_t wal_segment_size(struct str page)
{
	if (page.len < LONG_PAGE_HEADER_BYTES || !has_magic(page.p) ||
	    little_endian(page.p, 36, 4) != WAL_PAGE_BYTES)
		return 0;
	const uint64_t bytes = little_endian(page.p, 32, 4);
	return wal_is_segment_size(bytes) ? (uint32_t)bytes : 0;
}

/* ---- records ---- */

struct wal_cursor {
	const struct wal_reader *reader;
	uint64_t lsn;      /* of the next byte */
	uint64_t page_lsn; /* of `page`; UINT64_MAX: none */
	uint8_t *page;
};

struct wal_record {
	uint64_t lsn;
	uint8_t head[RECORD_HEAD_BYTES];
};

enum wal_outcome { WAL_WHOLE, WAL_ABANDONED, WAL_UNFINISHED, WAL_INVALID };

/* A recycled segment has the pages of an earlier one, with their old addresses. */
static bool load_page(struct wal_cursor *c)
{
	const uint64_t page_lsn = c->lsn - c->lsn % WAL_PAGE_BYTES;
	if (page_lsn == c->page_lsn)
		return true;
	const bool ok = c->reader->read(c->reader->arg, page_lsn, c->page) && has_magic(c->page) &&
			little_endian(c->page, 8, 8) == page_lsn;
	c->page_lsn = ok ? page_lsn : UINT64_MAX;
	return ok;
}

/* Passes the header of the next page, on which `rest` bytes of a record must continue. */
static enum wal_outcome enter_page(struct wal_cursor *c, uint32_t rest)
{
	if (!load_page(c))
		return WAL_UNFINISHED;
	const uint64_t flags = little_endian(c->page, 2, 2);
	if (rest > 0 && (flags & PAGE_OVERWRITES))
		return WAL_ABANDONED;
	if ((flags & PAGE_CONTINUES ? little_endian(c->page, 16, 4) : 0) != rest)
		return WAL_INVALID;
	c->lsn +=
		c->lsn % c->reader->segment_bytes == 0 ? LONG_PAGE_HEADER_BYTES : PAGE_HEADER_BYTES;
	return WAL_WHOLE;
}

static enum wal_outcome read_record(struct wal_cursor *c, struct wal_record *out)
{
	if (c->lsn % WAL_PAGE_BYTES == 0 ? enter_page(c, 0) != WAL_WHOLE : !load_page(c))
		return WAL_INVALID;
	*out = (struct wal_record){ .lsn = c->lsn };
	const uint32_t length = (uint32_t)little_endian(c->page, c->lsn % WAL_PAGE_BYTES, 4);
	uint32_t crc = 0;
	if (length < RECORD_HEADER_BYTES)
		return WAL_INVALID;
	for (uint32_t done = 0, n; done < length; done += n, c->lsn += n) {
		const enum wal_outcome entry =
			c->lsn % WAL_PAGE_BYTES == 0 ? enter_page(c, length - done) : WAL_WHOLE;
		if (entry != WAL_WHOLE)
			return entry;
		const uint32_t at = (uint32_t)(c->lsn % WAL_PAGE_BYTES);
		const uint32_t of_header =
			done < RECORD_HEADER_BYTES ? RECORD_HEADER_BYTES - done : 0;
		n = MIN(length - done, WAL_PAGE_BYTES - at);
		if (done < RECORD_HEAD_BYTES)
			memcpy(out->head + done, c->page + at, MIN(n, RECORD_HEAD_BYTES - done));
		if (n > of_header)
			crc = crc32c(crc, c->page + at + of_header, n - of_header);
	}
	c->lsn = (c->lsn + 7) & ~(uint64_t)7;
	crc = crc32c(crc, out->head, RECORD_CRC_AT);
	return crc == little_endian(out->head, RECORD_CRC_AT, 4) ? WAL_WHOLE : WAL_INVALID;
}

static bool is_transaction(const struct wal_record *r, uint8_t kind)
{
	return r->head[17] == MANAGER_TRANSACTION && (r->head[16] & 0x70) == kind;
}

static bool is_commit(const struct wal_record *r)
{
	return is_transaction(r, INFO_COMMIT) || is_transaction(r, INFO_COMMIT_PREPARED);
}

/* Of a commit or a step of a two-phase commit, else 0. The data follows up to three tagged headers. */
static int64_t transaction_time(const struct wal_record *r)
{
	enum { TOP_XID = 252, ORIGIN = 253, LONG_DATA = 254, SHORT_DATA = 255 };
	const bool prepares = is_transaction(r, INFO_PREPARE);
	size_t at = RECORD_HEADER_BYTES;
	if (!is_commit(r) && !prepares && !is_transaction(r, INFO_ABORT_PREPARED))
		return 0;
	at += r->head[at] == ORIGIN ? 3 : 0;
	at += r->head[at] == TOP_XID ? 5 : 0;
	if (r->head[at] < LONG_DATA)
		return 0;
	at += r->head[at] == SHORT_DATA ? 2 : 5;
	at += prepares ? PREPARE_TIME_AT : 0;
	return (int64_t)(little_endian(r->head, at, 8) + EPOCH_UNIX_US);
}

struct wal_end wal_scan(const struct wal_reader *r, uint64_t lsn)
{
	AUTO_FREE uint8_t *page = xmalloc(WAL_PAGE_BYTES);
	struct wal_cursor c = { .reader = r, .lsn = lsn, .page_lsn = UINT64_MAX, .page = page };
	struct wal_end end = { .lsn = lsn, .wants_lsn = lsn, .settled_lsn = lsn };
	assert(wal_is_segment_size(r->segment_bytes));
	for (uint64_t previous_lsn = 0; c.lsn % 8 == 0;) {
		struct wal_record record;
		const enum wal_outcome outcome = read_record(&c, &record);
		if (outcome == WAL_ABANDONED)
			continue;
		if (outcome == WAL_UNFINISHED)
			end.wants_lsn = c.lsn;
		if (outcome != WAL_WHOLE ||
		    (previous_lsn != 0 && little_endian(record.head, 8, 8) != previous_lsn))
			break;
		const int64_t unix_us = transaction_time(&record);
		end.stopped = unix_us > r->until_unix_us && record.lsn >= r->until_from_lsn;
		if (end.stopped)
			break;
		if (record.head[17] == MANAGER_LOG && (record.head[16] & 0xF0) == INFO_SWITCH)
			c.lsn = ((c.lsn - 1) | (r->segment_bytes - 1)) + 1;
		previous_lsn = record.lsn;
		end.lsn = end.wants_lsn = c.lsn;
		if (unix_us != 0 || record.lsn < r->until_from_lsn)
			end.settled_lsn = c.lsn;
		if (unix_us != 0 && is_commit(&record))
			end.commit_us = unix_us;
	}
	return end;
}
