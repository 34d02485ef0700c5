/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/standby.h"

#include "net/base/log.h"
#include "net/base/time.h"
#include "roles/master/marathon/change.h"
#include "roles/master/marathon/data_image.h"
#include "roles/master/marathon/failing.h"
#include "roles/master/marathon/pull_ahead.h"
#include "roles/master/marathon/scheduler/constraints.h"
#include "roles/master/volume_index/volume_index.h"
#include "roles/mesos/group_network.h"
#include "roles/node/access/host_needs.h"

#define GRACE_S       300 /* for the checkpoint of its shutdown */
#define FAILURES_MOST 2
#define UPDATE_US     (5 * MINUTE) /* for the standby to run a new image, and to catch up */

static struct app *find_defined(struct marathon *ma, const char *id)
{
	struct app *app = id ? app_find(ma, id) : NULL;
	return app && app->spec ? app : NULL;
}

static bool only_reads(const struct spec *s, const char *volume)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_val *app = NULL, *row;
	size_t i, n, mounts = 0, readers = 0;
	(void)json_parse_in(&a, str_of(s->json), &app, NULL); /* it was parsed before */
	yyjson_arr_foreach(json_at(app, "container.volumes"), i, n, row) {
		if (!cstr_eq(json_str(row, "external.name", NULL), volume))
			continue;
		mounts++;
		readers += cstr_eq(json_str(row, "mode", ""), "RO");
	}
	return mounts > 0 && readers == mounts;
}

const char *standby_only_service(struct marathon *ma, const volume_Volume *v)
{
	const struct app *found = NULL;
	for (size_t i = 0; i < v->users_count; i++) {
		const struct app *app = find_defined(ma, v->users[i]);
		if (!app || app->spec->run_once || app->spec->at_most_once ||
		    (v->users_count > 1 && only_reads(app->spec, v->name)))
			continue;
		if (found || app->spec->instances > 1 || !app->spec->image)
			return NULL;
		found = app;
	}
	return found ? found->id : NULL;
}

static const struct instance *find_running(const struct app *app, const char *agent_id)
{
	for (size_t k = 0; app && k < app->instance_count; k++) {
		const struct instance *i = app->instances[k];
		if (instance_running(i) && !i->killing &&
		    (!agent_id || cstr_eq(i->agent_id, agent_id)))
			return i;
	}
	return NULL;
}

const char *standby_running_task(struct marathon *ma, const char *app_id, const char *agent_id)
{
	const struct instance *i = find_running(find_defined(ma, app_id), agent_id);
	return i ? i->task_id : NULL;
}

bool standby_service_fails(struct marathon *ma, const char *app_id)
{
	const struct app *app = find_defined(ma, app_id);
	return app && app_wanted(app) > 0 && !app->deployment && !find_running(app, NULL) &&
	       app_fails(app) && app->failure.times > FAILURES_MOST;
}

int standby_find_primary(struct marathon *ma, const protect_StandbyApp *wanted, char **out_ip,
			 uint32_t *out_port, struct err *e)
{
	const struct app *app = find_defined(ma, wanted->of_app);
	const struct instance *i = find_running(app, NULL);
	if (!i)
		return err_set(e, E_BUSY, "%s does not run", wanted->of_app);
	const struct spec *s = app->spec;
	*out_ip = s->network == NETWORK_CONTAINER && i->ip_count > 0 ? i->ips[0] : i->agent_ip;
	*out_port = s->network == NETWORK_BRIDGE ? 0 : wanted->port;
	for (size_t k = 0; s->network == NETWORK_BRIDGE && k < MIN(s->port_count, i->port_count);
	     k++)
		if (s->mappings[k].container == wanted->port)
			*out_port = i->ports[k];
	if (!*out_ip || *out_port == 0)
		return err_set(
			e, E_UNSUPPORTED,
			"other servers cannot reach port %u of %s; add a port mapping with a "
			"hostPort",
			(unsigned)wanted->port, app->id);
	return 0;
}

/* ---- the definition ---- */

static void copy_member(struct jw *w, yyjson_val *from, const char *key)
{
	AUTO_BUF struct buf json = BUF_INIT;
	if (!yyjson_obj_get(from, key))
		return;
	json_write(&json, yyjson_obj_get(from, key), false);
	jw_raw(w, key, buf_view(&json));
}

static void write_parameter(struct jw *w, const char *key, const char *value)
{
	jw_obj(w, NULL);
	jw_str(w, "key", key);
	jw_str(w, "value", value);
	jw_end(w);
}

static void write_container(struct jw *w, const protect_StandbyApp *wanted, const char *image)
{
	jw_obj(w, "container");
	jw_str(w, "type", "DOCKER");
	jw_obj(w, "docker");
	jw_str(w, "image", image);
	jw_arr(w, "parameters");
	write_parameter(w, "user", wanted->user);
	write_parameter(w, "stop-signal", "SIGINT");
	jw_end(w);
	jw_end(w);
	jw_arr(w, "volumes");
	jw_obj(w, NULL);
	jw_str(w, "containerPath", wanted->path);
	jw_str(w, "mode", "RW");
	jw_obj(w, "external");
	jw_str(w, "provider", VOLUME_PROVIDER);
	jw_str(w, "name", wanted->volume);
	for (int depth = 0; depth < 4; depth++)
		jw_end(w);
}

/* Of the networks' labels only `reach`, as others may give the app further names. */
static void write_networks(struct jw *w, const struct spec *s, yyjson_val *primary)
{
	yyjson_val *network;
	size_t i, n;
	jw_arr(w, "networks");
	yyjson_arr_foreach(json_at(primary, "networks"), i, n, network) {
		jw_obj(w, NULL);
		copy_member(w, network, "mode");
		copy_member(w, network, "name");
		if (json_at(network, "labels." GROUP_LABEL_REACH)) {
			jw_obj(w, "labels");
			copy_member(w, json_at(network, "labels"), GROUP_LABEL_REACH);
			jw_end(w);
		}
		jw_end(w);
	}
	jw_end(w);
	if (s->network == NETWORK_HOST)
		jw_raw(w, "portDefinitions", STR("[]"));
}

static void write_definition(struct buf *out, struct arena *a, const struct app *app,
			     const protect_StandbyApp *wanted)
{
	static const char *const inherited[] = { "cpus", "mem", "resourceLimits", "role",
						 "acceptedResourceRoles" };
	struct jw w = jw_start(out);
	yyjson_val *primary = NULL;
	(void)json_parse_in(a, str_of(app->spec->json), &primary, NULL); /* it was parsed before */
	jw_obj(&w, NULL);
	jw_str(&w, "id", wanted->id);
	jw_str(&w, "cmd", wanted->command);
	for (size_t i = 0; i < ARRAY_LEN(inherited); i++)
		copy_member(&w, primary, inherited[i]);
	write_container(&w, wanted, data_image_of(app->ma, a, app->spec));
	write_networks(&w, app->spec, primary);
	jw_obj(&w, "env");
	for (size_t i = 0; i < wanted->env_count; i++) {
		struct str value = str_of(wanted->env[i]);
		const char *name = arena_str(a, str_cut(&value, '='));
		jw_strn(&w, name, value);
	}
	jw_end(&w);
	jw_obj(&w, "labels");
	jw_str(&w, STANDBY_LABEL, app->id);
	copy_member(&w, json_at(primary, "labels"), HOST_LIMITS_LABEL);
	jw_end(&w);
	jw_int(&w, "taskKillGracePeriodSeconds", GRACE_S);
	jw_int(&w, "maxLaunchDelaySeconds", 10);
	jw_str(&w, "unreachableStrategy", "disabled");
	jw_raw(&w, "upgradeStrategy",
	       STR("{\"minimumHealthCapacity\":0,\"maximumOverCapacity\":0}"));
	jw_end(&w);
}

static int define(struct arena *a, const struct app *primary, const protect_StandbyApp *wanted,
		  char **out_json, struct err *e)
{
	AUTO_BUF struct buf text = BUF_INIT;
	const struct app_roles roles = { .usual = primary->spec->role,
					 .valid = { primary->spec->role } };
	struct faults f = { .arena = a };
	yyjson_mut_doc *doc = json_new_in(a);
	yyjson_val *given;
	write_definition(&text, a, primary, wanted);
	if (json_parse_in(a, buf_view(&text), &given, e) != 0)
		return e->code;
	yyjson_mut_val *app = app_read(doc, yyjson_val_mut_copy(doc, given), "/", &f);
	if (app)
		app = app_complete(doc, app, &roles, &f);
	if (app && !f.types)
		app_check(app, &roles, &f);
	if (!app || f.count > 0)
		return err_set(e, E_INVALID, "the app %s cannot be defined: %s %s", wanted->id,
			       f.count > 0 ? f.rows[0].path : "",
			       f.count > 0 ? f.rows[0].text : "");
	*out_json = yyjson_mut_val_write(app, 0, NULL);
	return 0;
}

/* ---- updates of the image ---- */

static bool is_standby(const struct spec *s)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_val *app;
	return json_parse_in(&a, str_of(s->json), &app, NULL) == 0 &&
	       json_at(app, "labels." STANDBY_LABEL);
}

const struct app *standby_find(struct marathon *ma, const char *app_id)
{
	const bool at_root = strrchr(app_id, '/') == app_id;
	AUTO_FREE char *id = xasprintf("%s-standby%s", app_id, at_root ? "/server" : "");
	const struct app *standby = find_defined(ma, id);
	return standby && is_standby(standby->spec) ? standby : NULL;
}

const struct app *standby_of(const struct app *app)
{
	return standby_find(app->ma, app->id);
}

bool standby_is_wanted(struct marathon *ma, const char *app_id, const struct spec *s)
{
	const struct volume_index *x = ma->master->volumes;
	bool is_wanted = false;
	for (size_t i = 0; i < s->mounts.count; i++)
		is_wanted |= volume_index_wants_standby(x, s->mounts.rows[i].name);
	for (size_t i = 0; i < s->volume_count; i++) {
		AUTO_FREE char *name = xasprintf("%s:%s", app_id, s->volumes[i].path);
		is_wanted |= volume_index_wants_standby(x, name);
	}
	return is_wanted && !s->run_once && !s->at_most_once;
}

static bool has_image_of(const struct app *standby, const struct app *app)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	return cstr_eq(standby->spec->image, data_image_of(app->ma, &a, app->spec));
}

/* Whether an old instance still serves, on a volume that has a standby close behind. */
static bool could_switch(const struct app *app)
{
	const struct spec *s = app->spec;
	if (!s || !app->deployment || !s->image || s->instances != 1 || app->instance_count != 1 ||
	    s->mounts.count + s->volume_count == 0)
		return false;
	const struct instance *i = app->instances[0];
	const char *key = s->mounts.count > 0 ? s->mounts.rows[0].name : i->reservation;
	return key && instance_ready(i) && !instance_current(i, s) &&
	       volume_index_is_switchable(app->ma->master->volumes, key);
}

static bool may_run_beside(const struct spec *s, const struct instance *i)
{
	const struct place at = { .hostname = i->host,
				  .attributes = i->attributes,
				  .attribute_count = i->attribute_count };
	return !i->leaving && i->state != mesos_v1_TaskState_TASK_UNREACHABLE &&
	       constraints_hold(s, NULL, at);
}

static bool fails_on_standby(const struct app *app)
{
	const struct app *standby = could_switch(app) ? standby_of(app) : NULL;
	return standby && has_image_of(standby, app) &&
	       standby->spec->unix_us > app->deployment->unix_us && app_fails(standby) &&
	       standby->failure.times >= FAILURES_MOST;
}

/* Other images may convert the files in their entry point, which the standby does not run. */
bool standby_rejects_image(const struct app *app)
{
	if (!fails_on_standby(app))
		return false;
	const char *image = app->spec->image, *slash = strrchr(image, '/');
	const char *name = slash ? slash + 1 : image;
	return str_eq_c(str_n(name, strcspn(name, ":@")), "postgres");
}

bool standby_goes_first(const struct app *app)
{
	const struct app *standby = could_switch(app) ? standby_of(app) : NULL;
	if (!standby)
		return false;
	const struct spec *s = app->spec;
	const int64_t begun_us = app->deployment->unix_us;
	const int64_t most_us = s->deadline_us > 0 ? MIN(s->deadline_us / 2, UPDATE_US) : UPDATE_US;
	if (loop_unix_us(app->ma->loop) - begun_us > most_us ||
	    (standby->instance_count > 0 && !may_run_beside(s, standby->instances[0])))
		return false;
	if (!has_image_of(standby, app))
		return find_running(standby, NULL) != NULL;
	return standby->spec->unix_us > begun_us && !fails_on_standby(app);
}

void standby_note_turn(const struct app *app, bool is_due)
{
	struct volume_index *x = app->ma->master->volumes;
	if (is_due)
		(void)map_put_c(&x->updates, app->id, x);
	else if (x)
		(void)map_remove_c(&x->updates, app->id);
}

protect_Watch_Update standby_update(struct marathon *ma, const char *app_id)
{
	const struct app *app = find_defined(ma, app_id);
	if (!app || !map_find_c(&ma->master->volumes->updates, app->id) || !standby_goes_first(app))
		return protect_Watch_Update_NO_UPDATE;
	const struct app *standby = standby_of(app);
	const struct instance *i = find_running(standby, NULL);
	return i && instance_current(i, standby->spec) && has_image_of(standby, app)
		       ? protect_Watch_Update_SWITCHOVER
		       : protect_Watch_Update_STANDBY_FIRST;
}

/* ---- changes ---- */

static void standby_on_changed(struct change *c UNUSED, const struct err *e)
{
	if (e->code != 0)
		LOG(WARN, "the change of a standby's app is not recorded, trying again",
		    "reason=\"%s\"", e->text);
}

static void start(struct change *c)
{
	if (change_must_wait(c))
		change_free(c);
	else
		change_start(c, standby_on_changed);
}

static int put_version(struct marathon *ma, const char *id, char *json, const struct spec *before,
		       struct err *e)
{
	struct change *c = change_new(ma, NULL);
	struct spec *next;
	char now[32];
	const int64_t now_us = change_version_us(c);
	time_iso(now_us, now);
	const rec_App record = { .id = (char *)id,
				 .version = now,
				 .json = json,
				 .has_unix_us = true,
				 .unix_us = now_us,
				 .has_first_us = true,
				 .first_us = before ? before->first_us : now_us,
				 .last_scaling_at = now,
				 .last_config_change_at = now };
	if (spec_new(&record, &next, e) != 0) {
		change_free(c);
		return e->code;
	}
	change_put(c, next);
	start(c);
	return 0;
}

int standby_put(struct marathon *ma, const protect_StandbyApp *wanted, const char *agent_id,
		struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FREE char *json = NULL;
	struct app *primary = find_defined(ma, wanted->of_app);
	const struct app *now = find_defined(ma, wanted->id);
	if (now && !is_standby(now->spec))
		return err_set(e, E_CONFLICT,
			       "the standby needs the id of the app %s; remove that app",
			       wanted->id);
	/* Any other update of the primary may still be rolled back. */
	const bool goes_first =
		standby_update(ma, wanted->of_app) == protect_Watch_Update_STANDBY_FIRST;
	if (!primary || !agent_id || (now && primary->deployment && !goes_first))
		return 0;
	if (define(&a, primary, wanted, &json, e) != 0)
		return e->code;
	if (now && cstr_eq(now->spec->json, json))
		return 0;
	/* Only the primary's app has the login for the image. */
	const int pulled = pull_ahead(primary, agent_id, e);
	if (pulled != 0)
		return pulled == PULL_GOES_ON ? 0 : pulled;
	return put_version(ma, wanted->id, json, now ? now->spec : NULL, e);
}

int standby_remove(struct marathon *ma, const char *id, struct err *e UNUSED)
{
	const struct app *app = find_defined(ma, id);
	if (!app || !is_standby(app->spec))
		return 0;
	struct change *c = change_new(ma, NULL);
	change_remove(c, id);
	start(c);
	return 0;
}
