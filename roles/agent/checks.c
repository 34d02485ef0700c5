/* SPDX-License-Identifier: Apache-2.0 */
/* Converts HealthCheck and CheckInfo messages to dcos_ContainerCheck, see checks.h. */
#include "roles/agent/checks.h"

#include "net/base/str.h"
#include "net/limits.h"
#include "roles/runtime/command.h"
#include "roles/mesos/reach_checks.h"
#include "roles/mesos/second_check.h"

#define LOOPBACK "127.0.0.1"
#define SECONDS_MAX 1e9              /* about 30 years; longer times are pointless */

/* nanopb fills in absent times with the defaults from the .proto. */
static int64_t us_of(double seconds)
{
	return seconds > 0 ? (int64_t)(MIN(seconds, SECONDS_MAX) * (double)SEC) : 0;
}

static int64_t interval_of(double seconds) { return MAX(us_of(seconds), LIMIT_CHECK_INTERVAL_US); }

/* ---- COMMAND ---- */

static bool same_name(const char *row, const char *name)
{
	size_t len = strlen(name);
	return strncmp(row, name, len) == 0 && row[len] == '=';
}

/* Copies the task's environment; the check's own variables override it. */
static int build_env(struct arena *a, const mesos_v1_CommandInfo *c, const dcos_ContainerSpec *s, dcos_ContainerCheck *out, struct err *e)
{
	size_t own = c->environment ? c->environment->variables_count : 0;
	out->env = arena_array(a, char *, s->env_count + own + 1);
	for (size_t i = 0; i < s->env_count; i++)
		out->env[out->env_count++] = s->env[i];
	for (size_t i = 0; i < own; i++) {
		const mesos_v1_Environment_Variable *v = &c->environment->variables[i];
		size_t at = 0;
		if (!v->name || !v->name[0] || strchr(v->name, '='))
			return err_set(e, E_INVALID, "an environment variable of the command has an invalid name");
		const char *value = command_variable(a, v, e);
		if (!value)
			return e->code;
		while (at < out->env_count && !same_name(out->env[at], v->name))
			at++;
		out->env[at] = arena_printf(a, "%s=%s", v->name, value);
		out->env_count += at == out->env_count;
	}
	return 0;
}

int checks_command(struct arena *a, const mesos_v1_CommandInfo *c, const dcos_ContainerSpec *s, dcos_ContainerCheck *out, struct err *e)
{
	if (!c || !c->value || !c->value[0])
		return err_set(e, E_INVALID, "the command of a check or session is missing");
	if (c->arguments_count > LIMIT_TASK_ARGS)
		return err_set(e, E_TOOBIG,
			       "the command of a check or session has more than %d arguments",
			       LIMIT_TASK_ARGS);
	out->argv = arena_array(a, char *, c->arguments_count + 3u);
	if (c->shell) {
		out->argv[0] = "/bin/sh";
		out->argv[1] = "-c";
		out->argv[2] = c->value;
		out->argv_count = 3;
		return build_env(a, c, s, out, e);
	}
	out->argv[out->argv_count++] = c->value;
	for (size_t i = 1; i < c->arguments_count; i++)      /* the first one is argv[0] */
		out->argv[out->argv_count++] = c->arguments[i];
	return build_env(a, c, s, out, e);
}

/* ---- HTTP and TCP ---- */

static int build_port(struct arena *a, uint32_t port, bool ipv6, const char *ip, dcos_ContainerCheck *out, struct err *e)
{
	if (port == 0 || port > UINT16_MAX)
		return err_set(e, E_INVALID, "invalid port %u in a check (expected 1 to 65535)", port);
	out->ips = arena_array(a, char *, 2);
	if (ipv6)
		out->ips[out->ips_count++] = "[::1]";
	else if (ip && strcmp(ip, LOOPBACK) != 0)
		out->ips[out->ips_count++] = arena_strdup(a, ip);
	if (!ipv6)
		out->ips[out->ips_count++] = LOOPBACK;
	out->has_port = true;
	out->port = port;
	return 0;
}

static int build_http(struct arena *a, uint32_t port, const char *path, const char *scheme, bool ipv6, const char *ip,
		      dcos_ContainerCheck *out, struct err *e)
{
	int rc = build_port(a, port, ipv6, ip, out, e);
	if (rc != 0)
		return rc;
	out->url = arena_printf(a, "%s://%s:%u%s%s", scheme ? scheme : "http", out->ips[0], port,
				path && path[0] == '/' ? "" : "/", path ? path : "");
	return 0;
}

/* ---- the messages ---- */

static mesos_v1_HealthCheck_Type type_of(const mesos_v1_HealthCheck *h)
{
	if (h->has_type && h->type != mesos_v1_HealthCheck_Type_UNKNOWN)
		return h->type;
	return h->http ? mesos_v1_HealthCheck_Type_HTTP : h->tcp ? mesos_v1_HealthCheck_Type_TCP : mesos_v1_HealthCheck_Type_COMMAND;
}

static int add_health(struct arena *a, const mesos_v1_HealthCheck *h, const char *ip, dcos_ContainerSpec *s, struct err *e)
{
	const mesos_v1_NetworkInfo_Protocol v6 = mesos_v1_NetworkInfo_Protocol_IPv6;
	dcos_ContainerCheck *c = &s->checks[s->checks_count++];
	*c = (dcos_ContainerCheck){
		.has_type = true, .type = type_of(h), .has_delay_us = true, .delay_us = us_of(h->delay_seconds),
		.has_interval_us = true, .interval_us = interval_of(h->interval_seconds),
		.has_timeout_us = true, .timeout_us = us_of(h->timeout_seconds),
		.has_grace_us = true, .grace_us = us_of(h->grace_period_seconds),
		.has_failures_max = true, .failures_max = h->consecutive_failures,
	};
	if (c->type == mesos_v1_HealthCheck_Type_COMMAND)
		return checks_command(a, h->command, s, c, e);
	if (c->type == mesos_v1_HealthCheck_Type_HTTP && h->http)
		return build_http(a, h->http->port, h->http->path, h->http->scheme, h->http->protocol == v6, ip, c, e);
	if (c->type == mesos_v1_HealthCheck_Type_TCP && h->tcp)
		return build_port(a, h->tcp->port, h->tcp->protocol == v6, ip, c, e);
	return err_set(e, E_INVALID, "a health check lacks the settings that its type requires");
}

static int add_general(struct arena *a, const mesos_v1_CheckInfo *g, const char *ip, dcos_ContainerSpec *s, struct err *e)
{
	dcos_ContainerCheck *c = &s->checks[s->checks_count++];
	*c = (dcos_ContainerCheck){
		.has_type = true, .type = (mesos_v1_HealthCheck_Type)g->type, .has_general = true, .general = true,
		.has_delay_us = true, .delay_us = us_of(g->delay_seconds), .has_interval_us = true, .interval_us = interval_of(g->interval_seconds),
		.has_timeout_us = true, .timeout_us = us_of(g->timeout_seconds),
	};
	if (g->type == mesos_v1_CheckInfo_Type_COMMAND && g->command)
		return checks_command(a, g->command->command, s, c, e);
	if (g->type == mesos_v1_CheckInfo_Type_HTTP && g->http)
		return build_http(a, g->http->port, g->http->path, g->http->dcos_scheme, false, ip, c, e);
	if (g->type == mesos_v1_CheckInfo_Type_TCP && g->tcp)
		return build_port(a, g->tcp->port, false, ip, c, e);
	return err_set(e, E_INVALID, "a check lacks the settings that its type requires");
}
/* The two enumerations have the same values. */
static_assert((int)mesos_v1_CheckInfo_Type_COMMAND == (int)mesos_v1_HealthCheck_Type_COMMAND, "COMMAND");
static_assert((int)mesos_v1_CheckInfo_Type_HTTP == (int)mesos_v1_HealthCheck_Type_HTTP, "HTTP");
static_assert((int)mesos_v1_CheckInfo_Type_TCP == (int)mesos_v1_HealthCheck_Type_TCP, "TCP");

/* Leaves the checks that Marathon has marked only their first address, which is the task's. */
static void drop_loopback(const mesos_v1_Labels *labels, dcos_ContainerSpec *s)
{
	uint64_t marked = 0;
	for (size_t i = 0; labels && i < labels->labels_count; i++)
		if (cstr_eq(labels->labels[i].key, REACH_CHECKS_LABEL))
			(void)str_u64(str_of(labels->labels[i].value), &marked);
	for (size_t i = 0; i < s->checks_count; i++, marked >>= 1)
		if (marked & 1 && s->checks[i].ips_count > 1)
			s->checks[i].ips_count = 1;
}

int checks_build(struct arena *a, const mesos_v1_TaskInfo *task, const char *ip, dcos_ContainerSpec *out, struct err *e)
{
	size_t count = (task->health_check != NULL) + (size_t)task->dcos_health_checks_count + (task->check != NULL);
	const mesos_v1_Labels *labels = task->check && task->discovery ? task->discovery->labels : NULL;
	mesos_v1_CheckInfo second;
	bool has_second = second_check_get(a, labels, &mesos_v1_CheckInfo_json, &second);
	int rc = 0;
	if (count + has_second > LIMIT_TASK_CHECKS)
		return err_set(e, E_TOOBIG, "the task has more than %d checks", LIMIT_TASK_CHECKS);
	out->checks = arena_array(a, dcos_ContainerCheck, count + 2);
	if (task->health_check)
		rc = add_health(a, task->health_check, ip, out, e);
	for (size_t i = 0; i < task->dcos_health_checks_count && rc == 0; i++)
		rc = add_health(a, &task->dcos_health_checks[i], ip, out, e);
	if (task->discovery)
		drop_loopback(task->discovery->labels, out);
	if (task->check && rc == 0)
		rc = add_general(a, task->check, ip, out, e);
	if (has_second && rc == 0)
		rc = add_general(a, &second, ip, out, e);
	return rc;
}
