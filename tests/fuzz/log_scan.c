/* SPDX-License-Identifier: Apache-2.0 */
/* A query in a line of its own, then a log: text, field and level are looked for, and each line that is found is one of the log. */
#include "roles/log/logs/scan.h"

struct all { struct str text; size_t before; struct log_query *q; };

static bool on_line(void *arg, size_t offset, struct str line)
{
	struct all *a = arg;
	int64_t at;
	assert(offset >= a->before && offset + line.len <= a->text.len && line.p == a->text.p + offset);
	assert(offset == 0 || a->text.p[offset - 1] == '\n');
	assert(str_find(line, '\n') < 0 && scan_find(line, a->q->text, a->q->fold) >= 0);
	(void)scan_time(line, INT64_MAX / 2, &at);
	a->before = offset + 1;
	return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct str rest = str_n((const char *)data, size), words = str_cut(&rest, '\n');
	struct log_query q = { .text = str_cut(&words, '\t') };
	struct all a = { .text = rest, .q = &q };
	q.fold = scan_folds(q.text);
	q.fields[0].name = words.p ? str_cut(&words, '=') : STR("");
	q.fields[0].value = words.p ? words : STR("");
	q.field_count = q.fields[0].name.len > 0;
	q.severity = scan_severity_of(q.fields[0].value);
	if (rest.p)
		scan_lines(rest, &q, on_line, &a);
	return 0;
}
