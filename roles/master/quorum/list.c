/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the members for other subsystems: address, connection state and leadership. */
#include "roles/master/quorum/quorum_int.h"

static int by_host(const void *a, const void *b) { return strcmp(((const struct quorum_master *)a)->host, ((const struct quorum_master *)b)->host); }

size_t quorum_masters(struct quorum *q, struct quorum_master out[STORE_MEMBERS_MAX])
{
	struct store_member all[STORE_MEMBERS_MAX];
	struct master_row self;
	size_t count = store_members(q->m->store, all);
	quorum_self(q, &self);
	for (size_t i = 0; i < count; i++) {
		const struct store_member *m = &all[i];
		const struct link *l = links_find(q, m->address);
		const struct master_row *row = m->self ? &self : l ? &l->is : book_find(quorum_book(q), m->address);
		/* admitted but never seen: only the key is known */
		const char *where = row && row->ip[0] ? row->ip : m->address;
		out[i] = (struct quorum_master){ .voter = m->voter, .leads = m->leads, .self = m->self, .connected = m->self || l };
		const char *id = m->self ? q->m->id : l ? l->life : "";
		out[i].lags = l && l->lags;
		out[i].feature_level = row ? row->feature_level : 0;
		out[i].mesos_port = row ? row->mesos_port : 0;
		out[i].marathon_port = row ? row->marathon_port : 0;
		(void)str_put(out[i].trouble, sizeof(out[i].trouble), str_of(m->self ? q->trouble : l ? l->trouble : ""));
		if (l)
			memcpy(out[i].public_ip, l->public_ip, sizeof(l->public_ip));
		(void)str_put(out[i].id, sizeof(out[i].id), str_of(id));
		(void)str_put(out[i].name, sizeof(out[i].name), str_of(row ? row->name : ""));
		(void)str_put(out[i].host, sizeof(out[i].host), str_of(where));
	}
	qsort(out, count, sizeof(*out), by_host);
	return count;
}

struct rpc_peer *quorum_peer(struct quorum *q, const char *ip)
{
	list_each(&q->links.links, it)
		if (cstr_eq(list_entry(it, struct link, link)->is.ip, ip))
			return list_entry(it, struct link, link)->peer;
	return NULL;
}
