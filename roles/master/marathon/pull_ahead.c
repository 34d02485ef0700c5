/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/pull_ahead.h"

#include "net/protobuf/pb_util.h"
#include "proto/volume.pb.h"
#include "roles/master/marathon/data_image.h"
#include "roles/master/marathon/scheduler/pulls.h"
#include "roles/master/mesos/volumes.h"
#include "roles/master/secrets/secrets.h"

#define ASK_US    (200 * MSEC)
#define ANSWER_US (10 * SEC)
#define KEPT_US   MINUTE
#define AWAY_US   (500 * MSEC)

struct wanted_image {
	volume_Ask ask;
	bool may_fail; /* its task may fetch the login */
};

/* A value of marathon.pulls, where decisions read it as a struct pull_status. */
struct app_pull {
	struct pull_status is; /* first */
	struct marathon *ma;
	struct arena arena;
	char *key;
	struct wanted_image *images;
	size_t count; /* those still to pull, from the last */
	bool has_run; /* the agent has the image, and only its digest is wanted */
	bool looks;   /* see pull_ahead_look */
	bool asks_registry;
	struct err err;
	struct rpc_call call;
	struct loop_timer timer;
};

static void pull_free(struct app_pull *p)
{
	if (!p)
		return;
	rpc_call_cancel(&p->call);
	loop_timer_stop(&p->timer);
	arena_fini(&p->arena);
	free(p);
}

static void touch(const struct app_pull *p)
{
	struct app *app = app_find(p->ma, p->is.app_id);
	if (app)
		app_touch(app);
}

static char *key_of(const struct app *app, const char *agent_id, bool looks)
{
	AUTO_FREE char *key = pulls_key(app, agent_id);
	return xasprintf("%s%s", looks ? "look " : "", key);
}

/* NULL if the app has changed meanwhile. */
static const struct spec *spec_of(const struct app_pull *p)
{
	const struct app *app = app_find(p->ma, p->is.app_id);
	AUTO_FREE char *wanted = app && app->spec ? key_of(app, p->is.agent_id, p->looks) : NULL;
	return cstr_eq(wanted, p->key) ? app->spec : NULL;
}

/* ---- asking ---- */

static void on_expired(struct loop_timer *t)
{
	struct app_pull *p = container_of(t, struct app_pull, timer);
	touch(p);
	pull_free(map_remove_c(&p->ma->pulls, p->key));
}

static void end(struct app_pull *p)
{
	p->is.state = p->err.code != 0 ? PULL_FAILED : PULL_DONE;
	p->is.error = p->err.text;
	rpc_call_cancel(&p->call);
	loop_timer_start(p->ma->loop, &p->timer, KEPT_US, on_expired);
	touch(p);
}

/* The agent is away, as all are at first for a new leader. If the app still waits, it asks again. */
static void postpone(struct app_pull *p)
{
	loop_timer_start(p->ma->loop, &p->timer, AWAY_US, on_expired);
}

static void on_due(struct loop_timer *t);

static void on_answer(struct rpc_call *c, struct str reply, const struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct app_pull *p = container_of(c, struct app_pull, call);
	volume_Piece piece;
	if (e->code != 0 && e->code != E_UNSUPPORTED) {
		postpone(p);
		return;
	}
	if (e->code != 0 || pb_read(&a, volume_Piece_fields, reply, &piece, NULL) != 0) {
		end(p);
		return;
	}
	if (piece.code != 0 && !p->images[p->count - 1].may_fail)
		(void)err_set(&p->err, E_IO, "%s", piece.error ? piece.error : "");
	const struct spec *s = p->has_run && piece.data ? spec_of(p) : NULL;
	if (s)
		data_image_record(p->ma, s, pb_bytes_view(piece.data));
	p->count -= piece.end;
	if (p->count == 0 || p->err.code != 0)
		end(p);
	else
		loop_timer_start(p->ma->loop, &p->timer, piece.end ? 0 : ASK_US, on_due);
}

static void on_due(struct loop_timer *t)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	struct app_pull *p = container_of(t, struct app_pull, timer);
	struct rpc_peer *agent = mesos_volumes_peer(p->ma->master->mesos, p->is.agent_id);
	if (!agent) {
		postpone(p);
		return;
	}
	if (!spec_of(p) ||
	    pb_write(volume_Ask_fields, &p->images[p->count - 1].ask, &bytes, NULL) != 0) {
		end(p);
		return;
	}
	/* Calls are dropped silently if this side closes the connection, so their own timeout would not do. */
	loop_timer_start(p->ma->loop, t, ANSWER_US, on_expired);
	rpc_call_start(agent, &p->call, dcos_Method_VOLUME_ASK, buf_view(&bytes), 0, on_answer);
}

/* ---- starting ---- */

static int add_image(struct app_pull *p, const struct spec *s)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	struct arena *a = &p->arena;
	struct str login = { 0 };
	if (!s->image || json_parse(s->json, s->json_len, &doc, &p->err) != 0)
		return p->err.code;
	yyjson_val *app = yyjson_doc_get_root(doc);
	const char *secret = json_str(app, "container.docker.pullConfig.secret", NULL);
	const char *source =
		json_str(yyjson_obj_get(json_at(app, "secrets"), secret), "source", NULL);
	if (source && secret_store_value(p->ma->master->secret_store, a, p->is.app_id, source,
					 &login, &p->err) != 0)
		return err_wrap(&p->err, "credentials for image '%s'", s->image);

	struct wanted_image *image = &p->images[p->count++];
	image->may_fail = !source && json_at(app, "fetch.0") != NULL;
	image->ask = (volume_Ask){
		.verb = volume_Ask_Verb_PULL,
		.session = arena_printf(a, "%s %zu", p->key, p->count),
		.image = arena_strdup(a, data_image_of(p->ma, a, s)),
		.data = source ? pb_bytes_put(a, login) : NULL,
		.refresh =
			p->looks ? p->asks_registry
				 : !p->has_run &&
					   json_bool(app, "container.docker.forcePullImage", false),
		.only_look = p->looks,
	};
	return 0;
}

enum pull_purpose { FOR_LAUNCH, FOR_DIGEST, FOR_LOOK, FOR_REGISTRY };

static void start(struct marathon *ma, const struct app *app, const char *agent_id, const char *key,
		  enum pull_purpose purpose)
{
	const struct spec *s = app->spec;
	struct app_pull *p = xcalloc(1, sizeof(*p));
	*p = (struct app_pull){ .ma = ma,
				.arena = ARENA_INIT,
				.has_run = purpose == FOR_DIGEST,
				.looks = purpose >= FOR_LOOK,
				.asks_registry = purpose == FOR_REGISTRY };
	p->key = arena_strdup(&p->arena, key);
	p->is = (struct pull_status){
		.app_id = arena_strdup(&p->arena, app->id),
		.agent_id = arena_strdup(&p->arena, agent_id),
		/* A look must not count as a pull in the decisions of scheduler/pulls.h. */
		.config = arena_strdup(&p->arena, p->looks ? "" : s->last_config_change_at),
		.state = PULL_RUNNING,
	};
	p->images = arena_array(&p->arena, struct wanted_image, s->member_count + 1);
	(void)map_put_c(&p->ma->pulls, key, p);
	int rc = add_image(p, s);
	for (size_t i = 0; rc == 0 && i < s->member_count; i++)
		rc = add_image(p, s->members[i].app);
	if (rc != 0 || p->count == 0)
		end(p);
	else
		loop_timer_start(p->ma->loop, &p->timer, 0, on_due);
}

void pull_ahead_start(struct marathon *ma, const struct app *app, const char *agent_id)
{
	AUTO_FREE char *key = pulls_key(app, agent_id);
	if (!map_find_c(&ma->pulls, key))
		start(ma, app, agent_id, key, FOR_LAUNCH);
}

int pull_ahead(struct app *app, const char *agent_id, struct err *e)
{
	const struct cluster_facts facts = model_facts(app->ma);
	const char *error = NULL;
	enum pull_state state = pulls_state(&facts, app, agent_id, &error);
	if (state == PULL_UNKNOWN)
		pull_ahead_start(app->ma, app, agent_id);
	if (state == PULL_FAILED)
		return err_set(e, E_IO, "%s", error);
	return state == PULL_DONE ? 0 : PULL_GOES_ON;
}

static int look(const struct app *app, const char *agent_id, enum pull_purpose purpose,
		struct err *e)
{
	AUTO_FREE char *key = key_of(app, agent_id, true);
	const struct app_pull *p = map_find_c(&app->ma->pulls, key);
	if (!p)
		start(app->ma, app, agent_id, key, purpose);
	if (!p || p->is.state == PULL_RUNNING)
		return PULL_GOES_ON;
	int rc = p->is.state == PULL_FAILED ? err_set(e, E_IO, "%s", p->is.error) : 0;
	pull_free(map_remove_c(&app->ma->pulls, key));
	return rc;
}

void pull_ahead_forget(const struct app *app, const char *agent_id)
{
	AUTO_FREE char *key = pulls_key(app, agent_id);
	pull_free(map_remove_c(&app->ma->pulls, key));
}

bool pull_ahead_retry(const struct app *app)
{
	bool found = false;
	for (size_t k = 0; app->spec && k < app->instance_count; k++) {
		AUTO_FREE char *key = pulls_key(app, app->instances[k]->agent_id);
		const struct app_pull *p = map_find_c(&app->ma->pulls, key);
		if (!p || p->err.code == 0)
			continue;
		pull_free(map_remove_c(&app->ma->pulls, key));
		found = true;
	}
	return found;
}

void pull_ahead_learn_digest(const struct instance *i)
{
	struct app *app = i->app;
	if (!app->spec || !app->ma->master->volumes || !instance_running(i) ||
	    !instance_current(i, app->spec) || !data_image_is_due(app->ma, app->spec))
		return;
	AUTO_FREE char *key = pulls_key(app, i->agent_id);
	pull_ahead_forget(app, i->agent_id);
	start(app->ma, app, i->agent_id, key, FOR_DIGEST);
}

const char *pull_ahead_failure(const struct app *app)
{
	if (app->waits != WAIT_IMAGE)
		return NULL;
	const struct cluster_facts facts = model_facts(app->ma);
	return pulls_failure(&facts, app);
}

void pull_ahead_clear(struct marathon *ma)
{
	map_each(&ma->pulls, entry)
		pull_free(entry->value);
	map_fini(&ma->pulls);
}

int pull_ahead_look(const struct app *app, const char *agent_id, struct err *e)
{
	return look(app, agent_id, FOR_LOOK, e);
}

int pull_ahead_ask_registry(const struct app *app, const char *agent_id, struct err *e)
{
	return look(app, agent_id, FOR_REGISTRY, e);
}
