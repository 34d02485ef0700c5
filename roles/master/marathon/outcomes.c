/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/outcomes.h"

#include "net/base/log.h"
#include "roles/master/kv/call.h"
#include "roles/master/kv/table.h"
#include "roles/master/marathon/cancel.h"
#include "roles/master/marathon/irreversible.h"

#define OUTCOME_KEYS  "dcos/deployments-ended/" /* guarded, see kv/request.c */
#define OUTCOMES_KEPT 64
#define APPS_NAMED    100

/* ---- the list, newest first ---- */

static void add(struct marathon *ma, struct str id, struct str json)
{
	AUTO_ARENA struct arena scratch = ARENA_INIT;
	struct ended_deployment **at = &ma->outcomes;
	yyjson_val *v = NULL;
	if (json_parse_in(&scratch, json, &v, NULL) != 0 ||
	    !deployment_outcome_read(&scratch, json_at(v, "outcome")))
		return;
	struct ended_deployment *d = xmalloc(sizeof(*d));
	*d = (struct ended_deployment){ .arena = ARENA_INIT_LASTING,
					.unix_us = json_int(v, "time", 0) };
	d->id = arena_str(&d->arena, id);
	d->scope = arena_strdup(&d->arena, json_str(v, "scope", "/"));
	d->outcome = deployment_outcome_read(&d->arena, json_at(v, "outcome"));
	while (*at && (*at)->unix_us > d->unix_us)
		at = &(*at)->older;
	d->older = *at;
	*at = d;
}

static void drop(struct ended_deployment **at)
{
	struct ended_deployment *d = *at;
	*at = d->older;
	arena_fini(&d->arena);
	free(d);
}

/* The link that leads to it, or the list's end. */
static struct ended_deployment **link_to(struct marathon *ma, const char *id)
{
	struct ended_deployment **at = &ma->outcomes;
	while (*at && !cstr_eq((*at)->id, id))
		at = &(*at)->older;
	return at;
}

static bool load_one(void *arg, struct str key, struct str row)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	keyval_Item item;
	if (!str_starts(key, STR(OUTCOME_KEYS)))
		return false;
	if (table_item(&a, key, row, &item, &(struct err){ 0 }) == 0)
		add(arg, str_from(key, strlen(OUTCOME_KEYS)), pb_bytes_view(item.value));
	return true;
}

void outcomes_load(struct marathon *ma)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e = { 0 };
	if (ma->master->keyval &&
	    (store_read(ma->store, &txn, &e) != 0 ||
	     kv_each(txn, &keyval_rows, STR(OUTCOME_KEYS), load_one, ma, &e) != 0))
		LOG(WARN, "the causes of past rollbacks are unknown", "error=\"%s\"", e.text);
}

void outcomes_clear(struct marathon *ma)
{
	while (ma->outcomes)
		drop(&ma->outcomes);
}

/* ---- what a change does to a deployment ---- */

/* row: what the change does to the app, or NULL. */
static void count_app(struct deployment_outcome *o, const struct deployment *d,
		      const struct app *app, const struct change_row *row, bool undoes)
{
	const struct spec *now = app ? app->spec : NULL, *after = row ? row->after : now;
	const char *config = after ? after->last_config_change_at : "";
	const bool is_newer = strcmp(config, d->version) > 0;
	const bool changes = !cstr_eq(config, now ? now->last_config_change_at : "");
	if (row && (undoes || (changes && !is_newer)))
		o->reverted++;
	else if (is_newer)
		o->replaced++;
	else
		o->remaining++;
}

/* rows: app id -> its struct change_row. */
static struct deployment_outcome outcome_of(struct arena *a, const struct change *c,
					    const struct map *rows, const struct deployment *d)
{
	const bool undoes = c->undoes && cstr_eq(c->ended[0], d->id);
	const bool is_automatic = undoes && !c->req && d->cause;
	struct deployment_outcome o = { .kept = dom_new(a, DOM_LIST),
					.siblings = dom_new(a, DOM_MAP) };
	for (const struct original *x = d->originals; x < d->originals + d->original_count; x++) {
		const struct app *app = app_find(c->ma, x->id);
		count_app(&o, d, app, map_find_c(rows, x->id), undoes);
		if (is_automatic && x->version && o.kept->count < APPS_NAMED &&
		    irreversible_since(app, d, x->version)) {
			dom_put_text(o.kept, NULL, x->id);
			dom_put_text(o.siblings, x->id, irreversible_sibling(app, d, x->version));
		}
	}
	if (is_automatic) {
		o.kind = o.kept->first ? ENDED_PARTLY_ROLLED_BACK : ENDED_ROLLED_BACK;
		o.cause = *d->cause;
		o.undone_by = c->deployment_id;
		o.undone_at = c->version;
	} else if (d->step < d->step_count) {
		o.kind = undoes || !c->deployment ? ENDED_CANCELLED : ENDED_REPLACED;
	}
	return o;
}

static const char *scope_of(struct arena *a, const struct deployment *d)
{
	const char *scope = d->original_count > 0 ? d->originals[0].id : "/";
	for (size_t i = 1; i < d->original_count; i++)
		while (!path_within(d->originals[i].id, scope))
			scope = path_parent(a, scope);
	return scope;
}

/* ---- recording ---- */

static void outcome_on_stored(struct call *c UNUSED, const keyval_Answer *a UNUSED,
			      const struct err *e)
{
	if (e->code != 0)
		LOG(WARN, "only this leader knows the outcome of a deployment", "error=\"%s\"",
		    e->text);
}

/* json.p NULL deletes it. */
static void propose_value(struct marathon *ma, const char *id, struct str json)
{
	AUTO_FREE char *key = xasprintf(OUTCOME_KEYS "%s", id);
	if (!ma->master->keyval)
		return;
	struct call *c = call_new(ma->master->keyval);
	call_add_op(c, json.p ? keyval_OpKind_PUT : keyval_OpKind_DELETE, key, json);
	c->done = outcome_on_stored;
	call_start(c);
}

static void forget(struct marathon *ma, struct ended_deployment **at)
{
	propose_value(ma, (*at)->id, str_n(NULL, 0));
	drop(at);
}

static void make_room(struct marathon *ma)
{
	struct ended_deployment **at = &ma->outcomes;
	for (size_t n = 1; *at && n < OUTCOMES_KEPT; n++)
		at = &(*at)->older;
	while (*at)
		forget(ma, at);
}

/* Whether an earlier change in flight, or an earlier row of `c`, ends the same deployment. */
static bool is_ending(const struct change *c, size_t at)
{
	list_each(&c->ma->changes, it) {
		const struct change *other = list_entry(it, struct change, link);
		for (size_t i = 0; i < (other == c ? at : other->ended_count); i++)
			if (cstr_eq(other->ended[i], c->ended[at]))
				return true;
	}
	return false;
}

static void record(const struct change *c, const struct map *rows, size_t at)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf json = BUF_INIT;
	const struct deployment *d = deployment_find(c->ma, c->ended[at]);
	struct ended_deployment **earlier = link_to(c->ma, c->ended[at]);
	if (!d || (*earlier && is_ending(c, at)))
		return;
	if (*earlier) /* its change was lost */
		forget(c->ma, earlier);
	const struct deployment_outcome o = outcome_of(&a, c, rows, d);
	if (o.kind == ENDED_FINISHED && o.replaced == 0)
		return;
	struct jw w = jw_start(&json);
	jw_obj(&w, NULL);
	jw_int(&w, "time", loop_unix_us(c->ma->loop));
	jw_str(&w, "scope", scope_of(&a, d));
	deployment_outcome_write(&w, "outcome", &o);
	jw_end(&w);
	make_room(c->ma);
	add(c->ma, str_of(d->id), buf_view(&json));
	propose_value(c->ma, d->id, buf_view(&json));
}

void outcomes_record(const struct change *c)
{
	struct map rows = { .borrows = true };
	for (size_t i = 0; c->ended_count > 0 && i < c->count; i++)
		(void)map_put_c(&rows, c->rows[i].id, &c->rows[i]);
	for (size_t i = 0; i < c->ended_count; i++)
		record(c, &rows, i);
	map_fini(&rows);
}

/* ---- reading ---- */

const struct ended_deployment *outcomes_find(struct marathon *ma, const char *id)
{
	return deployment_find(ma, id) ? NULL : *link_to(ma, id);
}

const struct ended_deployment *outcomes_undone_by(const struct marathon *ma, const char *rollback)
{
	const struct ended_deployment *d = ma->outcomes;
	while (d && !cstr_eq(d->outcome->undone_by, rollback) &&
	       !cstr_eq(d->outcome->undone_at, rollback))
		d = d->older;
	return d;
}

static struct deployment_outcome as_shown(struct marathon *ma, const struct http_req *r,
					  const struct ended_deployment *d)
{
	struct deployment_outcome o = *d->outcome;
	if (r && !marathon_shows(ma, r, d->scope)) {
		o.cause = (struct deployment_cause){ .code = BLAME_HIDDEN };
		o.kept = o.siblings = NULL;
	}
	return o;
}

const char *outcomes_reason(struct marathon *ma, struct http_req *r,
			    const struct ended_deployment *d)
{
	AUTO_BUF struct buf text = BUF_INIT;
	const struct deployment_outcome o = as_shown(ma, r, d);
	deployment_cause_say(&text, &o.cause, NULL);
	dom_each(o.kept, id) {
		deployment_outcome_say_kept(&text, &o, id->text, NULL);
		buf_printf(&text,
			   ". If the old version can use that data, run `dcos marathon app "
			   "rollback %s`",
			   id->text);
	}
	return arena_strdup(&r->arena, buf_cstr(&text));
}

void outcomes_write(struct marathon *ma, const struct http_req *r, const char *id, struct jw *w)
{
	const struct ended_deployment *d = outcomes_find(ma, id);
	struct deployment_outcome o = { .kind = ENDED_FINISHED };
	if (d)
		o = as_shown(ma, r, d);
	if (d || (!deployment_find(ma, id) && !cancel_is_recent(ma, id)))
		deployment_outcome_write(w, "outcome", &o);
}
