/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/safeguards/defaults.h"

#include "net/dom_json.h"
#include "net/protobuf/pb_util.h"
#include "roles/master/kv/table.h"

/* NULL if the key is missing. */
static yyjson_val *read_key(const struct master *m, struct arena *a, const char *key,
			    uint64_t *out_revision)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e = { 0 };
	keyval_Item item;
	yyjson_val *json = NULL;
	if (!m->keyval || store_read(m->store, &txn, &e) != 0 ||
	    table_get(txn, a, key, &item, &e) != 0)
		return NULL;
	(void)json_parse_in(a, pb_bytes_view(item.value), &json, &e); /* a leader wrote it */
	*out_revision = item.revision;
	return json;
}

struct safeguard_choices safeguards_read(const struct master *m, struct arena *a)
{
	struct safeguard_choices c = { 0 };
	yyjson_val *base = read_key(m, a, SAFEGUARDS_BASE_KEY, &(uint64_t){ 0 });
	c.named = dom_json_read(a, read_key(m, a, SAFEGUARDS_KEY, &c.revision));
	c.base = json_str(base, "base", m->config.safeguards);
	c.is_base_stored = base;
	c.timers_s = json_int(base, "timers", SAFEGUARDS_TIMERS_UNDATED);
	return c;
}

bool safeguards_are_named(const struct safeguard_choices *c, enum safeguard_id id, bool is_on)
{
	return dom_find(dom_find(c->named, is_on ? "on" : "off"), safeguards[id].name);
}

static bool holds_by_itself(const struct safeguard_choices *c, enum safeguard_id id)
{
	const bool is_on = cstr_eq(c->base, SAFEGUARDS_BASE_ON);
	if (safeguards[id].start == GUARD_WITH_TIMERS)
		return is_on && c->timers_s == 0;
	return safeguards[id].start == GUARD_AT_ONCE &&
	       (is_on || cstr_eq(c->base, SAFEGUARDS_BASE_RELEASES));
}

bool safeguards_hold(const struct safeguard_choices *c, enum safeguard_id id, const char *project)
{
	if (project && dom_find(dom_find(c->named, "except"), project))
		return false;
	return safeguards_are_named(c, id, true) ||
	       (!safeguards_are_named(c, id, false) && holds_by_itself(c, id));
}

bool safeguards_hold_now(const struct master *m, enum safeguard_id id, const char *project)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct safeguard_choices c = safeguards_read(m, &a);
	return safeguards_hold(&c, id, project);
}
