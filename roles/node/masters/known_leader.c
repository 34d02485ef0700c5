/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/masters/known_leader.h"

#include "net/protobuf/pb_util.h"

struct leader_search {
	struct arena *arena;
	dcos_ViewMaster *row;
	bool found;
};

static bool try_master(void *search, struct str key UNUSED, struct str value)
{
	struct leader_search *s = search;
	s->found = pb_read(s->arena, dcos_ViewMaster_fields, value, s->row, NULL) == 0 &&
		   s->row->leader && s->row->ip;
	return !s->found;
}

bool known_leader(struct view *view, struct arena *a, dcos_ViewMaster *out)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct leader_search s = { .arena = a, .row = out };
	return view && view_begin(view, &txn, NULL) == 0 &&
	       view_each(txn, dcos_ViewTable_VIEW_MASTER, try_master, &s, NULL) == 0 && s.found;
}
