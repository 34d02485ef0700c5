/* SPDX-License-Identifier: Apache-2.0 */
/* The queue of unconfirmed records, see resume.h. Pure. */
#include "roles/mesos/resume.h"

static struct resume_record *record_at(const struct resume_queue *q, const struct list *link)
{
	return link == &q->records ? NULL : list_entry(link, struct resume_record, link);
}

void resume_keep(struct resume_queue *q, struct str record)
{
	struct resume_record *r = xmalloc(sizeof(*r) + record.len);
	r->number = ++q->last;
	r->len = record.len;
	memcpy(r->bytes, record.p, record.len);
	list_push(&q->records, &r->link);
	q->bytes += r->len + RESUME_RECORD_BYTES;
}

void resume_confirm(struct resume_queue *q, uint64_t number)
{
	while (!list_empty(&q->records) && record_at(q, q->records.next)->number <= number) {
		struct resume_record *r = record_at(q, list_pop(&q->records));
		assert(q->bytes >= r->len + RESUME_RECORD_BYTES);
		q->bytes -= r->len + RESUME_RECORD_BYTES;
		free(r);
	}
}

const struct resume_record *resume_after(const struct resume_queue *q, uint64_t number)
{
	const struct resume_record *found = NULL, *r = record_at(q, q->records.prev);
	for (; r && r->number > number; r = record_at(q, r->link.prev))
		found = r;
	return found;
}

const struct resume_record *resume_next(const struct resume_queue *q,
					const struct resume_record *r)
{
	return record_at(q, r->link.next);
}
