/* SPDX-License-Identifier: Apache-2.0 */
/* Tasks as Marathon's JSON, with the results of their health, readiness and generic checks. */
#include "roles/master/marathon/api/out.h"

#include "net/base/time.h"
#include "roles/master/marathon/health.h"
#include "roles/master/marathon/model.h"
#include "roles/master/marathon/reservations.h"
#include "roles/mesos/task.h"

bool instance_counts_as_running(const struct instance *i)
{
	return i->state == mesos_v1_TaskState_TASK_RUNNING || i->state == mesos_v1_TaskState_TASK_KILLING;
}

static void time_member(struct jw *w, const char *key, int64_t us)
{
	if (us != 0)
		jw_time(w, key, us);
}

/* Checks without a result are not listed, as in Marathon. */
static void health_results(struct jw *w, const struct instance *i)
{
	jw_arr(w, "healthCheckResults");
	for (size_t k = 0; k < i->check_count; k++) {
		const mesos_v1_CheckResult *c = &i->checks[k];
		if (!c->healthy && !health_check_failed(i, k))
			continue;
		jw_obj(w, NULL);
		jw_bool(w, "alive", c->healthy);
		jw_int(w, "consecutiveFailures", c->consecutive_failures);
		time_member(w, "firstSuccess", c->first_success_us);
		time_member(w, "lastSuccess", c->last_success_us);
		time_member(w, "lastFailure", c->last_failure_us);
		if (c->cause)
			jw_str(w, "lastFailureCause", c->cause);
		jw_str(w, "instanceId", i->task_id);
		jw_end(w);
	}
	jw_end(w);
}

static void check_result(struct jw *w, const struct instance *i)
{
	static const struct { const char *kind, *value; } names[] = {
		[mesos_v1_CheckInfo_Type_COMMAND] = { "command", "exitCode" },
		[mesos_v1_CheckInfo_Type_HTTP] = { "http", "statusCode" },
		[mesos_v1_CheckInfo_Type_TCP] = { "tcp", "succeeded" },
	};
	mesos_v1_CheckInfo_Type type = i->check_type;
	if (type == mesos_v1_CheckInfo_Type_UNKNOWN)
		return;
	jw_obj(w, "checkResult");
	jw_obj(w, names[type].kind);
	if (type == mesos_v1_CheckInfo_Type_TCP)
		jw_bool(w, names[type].value, i->check_value != 0);
	else
		jw_int(w, names[type].value, i->check_value);
	jw_end(w);
	jw_end(w);
}

void out_addresses(struct jw *w, const struct instance *i)
{
	bool own = i->app->spec && i->app->spec->network != NETWORK_HOST;
	jw_arr(w, "ipAddresses");
	for (size_t k = 0; k < (own ? i->ip_count : 1); k++) {
		const char *ip = own ? i->ips[k] : i->agent_ip;
		jw_obj(w, NULL);
		jw_str(w, "ipAddress", ip);
		jw_str(w, "protocol", strchr(ip, ':') ? "IPv6" : "IPv4");
		jw_end(w);
	}
	jw_end(w);
	jw_arr(w, "ports");
	for (size_t k = 0; k < i->port_count; k++)
		if (i->ports[k] != 0)
			jw_int(w, NULL, i->ports[k]);
	jw_end(w);
}

void out_volumes(struct jw *w, const struct instance *i)
{
	const struct spec *s = i->app->spec;
	jw_arr(w, "localVolumes");
	for (size_t k = 0; s && i->reservation && k < s->volume_count; k++) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		jw_obj(w, NULL);
		jw_str(w, "containerPath", s->volumes[k].path);
		jw_str(w, "persistenceId", reservation_volume_id(&a, i->app, s->volumes[k].path, i->reservation));
		jw_end(w);
	}
	jw_end(w);
}

void out_domain(struct jw *w, const struct instance *i, const char *region_key, const char *zone_key)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct place at = { .hostname = i->host, .attributes = i->attributes, .attribute_count = i->attribute_count };
	const char *region = place_value(&a, at, "@region"), *zone = place_value(&a, at, "@zone");
	if (region)
		jw_str(w, region_key, region);
	if (zone)
		jw_str(w, zone_key, zone);
}

void out_task(struct jw *w, const char *key, const struct instance *i, unsigned embed)
{
	const struct spec *s = i->app->spec;
	jw_obj(w, key);
	jw_str(w, "id", i->task_id);
	jw_str(w, "appId", i->app->id);
	jw_str(w, "host", i->host);
	out_addresses(w, i);
	jw_arr(w, "servicePorts");
	for (size_t k = 0; s && k < s->port_count; k++)
		jw_int(w, NULL, s->ports[k]);
	jw_end(w);
	jw_str(w, "slaveId", i->agent_id);
	jw_str(w, "state", i->killing && instance_counts_as_running(i) ? "TASK_KILLING" : task_state_name(i->state));
	jw_time(w, "stagedAt", i->staged_us);
	if (i->started_us)
		jw_time(w, "startedAt", i->started_us);
	if ((embed & EMBED_WAITING) && s && s->ready_us > 0 && i->visible)
		jw_int(w, "readyForSeconds", (loop_unix_us(i->app->ma->loop) - i->visible_us) / SEC);
	jw_str(w, "version", i->version);
	jw_str(w, "role", i->role);
	out_domain(w, i, "region", "zone");
	health_results(w, i);
	check_result(w, i);
	out_volumes(w, i);
	jw_end(w);
}

/* Writes the readiness check results of the current configuration's tasks. */
void out_readiness(struct jw *w, const struct app *app)
{
	jw_arr(w, "readinessCheckResults");
	for (size_t k = 0; app->spec && app->spec->readiness_name && k < app->instance_count; k++) {
		const struct instance *i = app->instances[k];
		bool answered = i->readiness_status != 0;
		if (!i->check_reads_readiness || (!answered && !instance_running(i)) || !instance_current(i, app->spec))
			continue;
		jw_obj(w, NULL);
		jw_str(w, "name", app->spec->readiness_name);
		jw_str(w, "taskId", i->task_id);
		jw_bool(w, "ready", !i->awaits_readiness);
		if (app->spec->readiness_kept) {
			jw_obj(w, "lastResponse");
			/* Marathon reports 504 if there is no response */
			jw_int(w, "status", answered ? i->readiness_status : 504);
			jw_end(w);
		}
		jw_end(w);
	}
	jw_end(w);
}
