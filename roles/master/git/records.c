/* SPDX-License-Identifier: Apache-2.0 */
/* A record is one sealed value, dcos/git/ID. */
#include "net/base/log.h"
#include "net/protobuf/pb_util.h"
#include "net/tls/tls.h"
#include "roles/compose/release/record.h"
#include "roles/master/git/git_int.h"
#include "roles/master/iam/delegate.h"
#include "roles/master/kv/call.h"
#include "roles/master/kv/table.h"
#include "roles/master/projects/projects.h"

#define RECORD_KEYS  "dcos/git"
#define SECRET_BYTES 20
#define RECORD_LEVEL 8

struct git_write {
	struct list link;
	struct loop *loop;
	struct call *call; /* NULL: it has ended */
	struct err outcome;
	struct loop_defer finish;
	void (*done)(void *arg, const struct err *e);
	void *arg;
};

static struct git_project *project_new(struct git *g, const char *id, yyjson_val *json)
{
	struct git_project *p = xmalloc(sizeof(*p));
	*p = (struct git_project){
		.git = g, .id = xstrdup(id), .arena = ARENA_INIT_LASTING, .due_us = INT64_MAX
	};
	p->record = dom_json_read(&p->arena, json);
	(void)map_put_c(&g->projects, id, p);
	return p;
}

static void project_free(struct git_project *p)
{
	assert(p->pushes == 0);
	assert(!p->is_checking);
	(void)map_remove_c(&p->git->projects, p->id);
	arena_fini(&p->arena);
	free(p->id);
	free(p);
}

int git_record_open(struct git *g, const char *id, struct git_project **out, struct err *e)
{
	uint8_t secret[SECRET_BYTES];
	char text[2 * SECRET_BYTES + 1];
	struct git_project *p = map_find_c(&g->projects, id);
	if (!p && map_count(&g->projects) >= LIMIT_GIT_PROJECTS)
		return err_set(
			e, E_TOOBIG,
			"%d projects use git already; remove one with `dcos compose down --purge`",
			LIMIT_GIT_PROJECTS);
	if (!p)
		p = project_new(g, id, NULL);
	if (!dom_find(p->record, "secret")) {
		rnd_bytes(secret, sizeof(secret));
		hex_encode(secret, sizeof(secret), text);
		dom_put_text(p->record, "secret", arena_strdup(&p->arena, text));
	}
	dom_put_text(p->record, "id", p->id);
	dom_put_number(p->record, "level", RECORD_LEVEL);
	dom_remove(p->record, dom_find(p->record, "forgotten"));
	*out = p;
	return 0;
}

bool git_record_is_empty(const struct git_project *p)
{
	return !dom_find(p->record, "settings") &&
	       !dom_first(dom_at(p->record, "state.deployments"));
}

/* ---- logins ---- */

bool git_record_needs_login(const struct dom *record, const char *use)
{
	if (cstr_eq(use, "follow"))
		return dom_at(record, "settings.repository");
	return dom_at(record, "settings.previews") || git_agenda_count_previews(record) > 0;
}

const char *git_record_login_user(const struct git_project *p, struct arena *a, const char *use)
{
	const char *token = dom_text(dom_find(dom_find(p->record, "logins"), use), "token", NULL);
	return token ? access_identify(iam_access(p->git->master->iam), a, str_of(token)) : NULL;
}

void git_record_revoke_login(struct git_project *p, const char *use)
{
	struct dom *logins = dom_find(p->record, "logins");
	const char *uid = git_record_login_user(p, &p->arena, use);
	if (uid)
		delegate_drop(p->git->master->iam, uid);
	if (cstr_eq(use, "previews"))
		git_preview_tokens_drop(p, false);
	dom_remove(logins, dom_find(logins, use));
}

/* ---- writing ---- */

static void write_on_finish(struct loop_defer *d)
{
	struct git_write *w = container_of(d, struct git_write, finish);
	list_remove(&w->link);
	if (w->done)
		w->done(w->arg, &w->outcome);
	else if (w->outcome.code != 0)
		LOG(WARN, "a record of git is not stored until its next change", "error=\"%s\"",
		    w->outcome.text);
	free(w);
}

static void write_on_done(struct call *c, const keyval_Answer *a UNUSED, const struct err *e)
{
	struct git_write *w = c->user;
	w->call = NULL;
	w->outcome = *e;
	loop_defer(w->loop, &w->finish, write_on_finish);
}

/* json NULL deletes the record. */
static struct git_write *write_start(const struct git_project *p, const char *json)
{
	AUTO_FREE char *key = xasprintf(RECORD_KEYS "%s", p->id);
	AUTO_BUF struct buf sealed = BUF_INIT;
	struct git *g = p->git;
	struct git_write *w = xcalloc(1, sizeof(*w));
	w->loop = g->master->node.loop;
	list_push(&g->writes, &w->link);
	if (json &&
	    seal_write_by_key(g->key, str_of(key), str_of(json), &sealed, &w->outcome) != 0) {
		loop_defer(w->loop, &w->finish, write_on_finish);
		return w;
	}
	w->call = call_new(g->master->keyval);
	w->call->done = write_on_done;
	w->call->user = w;
	call_add_op(w->call, json ? keyval_OpKind_PUT : keyval_OpKind_DELETE, key,
		    buf_view(&sealed));
	call_start(w->call);
	return w;
}

static void keep_only_rows(const struct dom *record, struct dom *by_row)
{
	dom_each(by_row, item)
		if (!git_agenda_row(record, item->key))
			dom_remove(by_row, item);
}

struct git_write *git_record_save(struct git_project *p,
				  void (*done)(void *arg, const struct err *e), void *arg)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	keep_only_rows(p->record, dom_find(p->record, "logs"));
	keep_only_rows(p->record, dom_at(p->record, "wishes.remove"));
	dom_each(dom_find(p->record, "logins"), login)
		if (!git_record_needs_login(p->record, login->key))
			git_record_revoke_login(p, login->key);

	/* Changes only add to an arena, so the record moves to a fresh one. */
	yyjson_val *json = dom_json_value(&a, p->record);
	arena_reset(&p->arena);
	p->record = dom_json_read(&p->arena, json);
	struct git_write *w = write_start(p, dom_json_text(&a, p->record));
	w->done = done;
	w->arg = arg;
	return w;
}

void git_record_abandon(struct git_write *w)
{
	if (w)
		w->done = NULL;
}

void git_record_delete(struct git_project *p)
{
	(void)write_start(p, NULL);
	project_free(p);
}

/* ---- all of them ---- */

/* Before 0.7.0, a project that runs only published images did not have to say so. The next save stores the result. */
static void convert(struct git_project *p)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	if (dom_find(p->record, "level"))
		return;
	dom_put_number(p->record, "level", RECORD_LEVEL);
	const struct release *standing =
		project_record_standing(projects_record(p->git->master->projects, p->id, &a));
	const struct dom *services = standing ? standing->services : NULL;
	const char *built = arena_printf(&a, ":5000%s/", p->id);
	dom_each(services, service)
		if (strstr(dom_text(service, "image", ""), built) &&
		    !cstr_eq(dom_text(service, "image", ""), dom_text(service, "name", "")))
			return;
	if (dom_first(services))
		dom_put_text(dom_open(p->record, "settings", DOM_MAP), "images", "published");
}

static bool load_one(void *arg, struct str key, struct str row)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf text = BUF_INIT;
	struct git *g = arg;
	struct err e = { 0 };
	keyval_Item item;
	yyjson_val *json;
	if (!str_starts(key, STR(RECORD_KEYS "/")))
		return false;
	const char *id = arena_str(&a, str_from(key, strlen(RECORD_KEYS)));
	if (table_item(&a, key, row, &item, &e) == 0 &&
	    seal_open_by_key(g->key, key, pb_bytes_view(item.value), &text, &e) == 0 &&
	    json_parse_in(&a, buf_view(&text), &json, &e) == 0)
		(void)project_new(g, id, json);
	else /* as after a restore without keys */
		LOG(ERROR, "a project's settings for git are unreadable; set them again",
		    "id=%s error=\"%s\"", id, e.text);
	return true;
}

int git_records_load(struct git *g, struct err *e)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	assert(map_count(&g->projects) == 0);
	if (identity_derive(&g->master->node, IDENTITY_CLUSTER, "git", g->key, e) != 0 ||
	    store_read(g->master->store, &txn, e) != 0)
		return e->code;
	return kv_each(txn, &keyval_rows, STR(RECORD_KEYS "/"), load_one, g, e);
}

void git_records_convert(struct git *g)
{
	map_each(&g->projects, entry)
		convert(entry->value);
}

void git_records_unload(struct git *g)
{
	for (struct list *it; (it = list_pop(&g->writes));) {
		struct git_write *w = list_entry(it, struct git_write, link);
		call_cancel(w->call);
		loop_defer_cancel(&w->finish);
		w->outcome = g->trouble;
		write_on_finish(&w->finish);
	}
	map_each(&g->projects, entry)
		project_free(entry->value);
	explicit_bzero(g->key, sizeof(g->key));
}
