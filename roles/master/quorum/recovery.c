/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/quorum/recovery.h"

#include "roles/master/quorum/quorum_int.h"

int64_t quorum_recovered_us(struct quorum *q)
{
	return quorum_book(q)->recovered_us;
}

bool quorum_is_recovering(const struct quorum *q)
{
	return q->recovered;
}

int quorum_read_fellows(struct kv_txn *txn, const char *ip, struct quorum_fellows *out,
			struct err *e)
{
	struct book book;
	bool is_known = false;
	if (book_read(txn, &book, e) != 0)
		return e->code;
	out->count = 0;
	for (const struct master_row *r = book.rows; r < book.rows + book.count; r++)
		if (cstr_eq(r->ip, ip))
			is_known = true;
		else
			out->count += sock_addr_parse(&out->rows[out->count], r->ip, r->rpc_port,
						      &(struct err){ 0 }) == 0;
	out->count = is_known ? out->count : 0;
	return 0;
}
