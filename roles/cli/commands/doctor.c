/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos node doctor`: reports problems on the nodes and how to fix them. All nodes are queried in
 * parallel; each runs `dcos-node doctor --confined` (roles/log/health/checks_api.c). This command adds
 * what a node cannot detect itself: that it does not answer, or that its clock differs from the
 * master's. The cluster's list of problems follows.
 */
#include <stdio.h>

#include "net/base/time.h"
#include "roles/cli/commands/node_find.h"
#include "roles/cli/commands/status.h"

#define SKEW_US (5 * SEC)                /* clocks that differ by more are reported */
#define CHECKS "/system/checks/v1"

struct question {
	struct client_stream stream;
	struct buf answer;
	int64_t answered_us;             /* monotonic */
};

/* One node, allocated in the visit's arena. */
struct patient {
	struct list link;
	const char *name;
	bool lost;                       /* not queried: the master reports it as lost */
	struct question doctor, clock;
};

struct visit {
	struct cli *cli;
	struct arena arena;
	struct client_streams *streams;
	struct list patients;
	char masters[MASTERS_MAX][64];
	size_t master_count;
	const char *no_agents;           /* why the agents cannot be listed; NULL: they can */
	int64_t began_us;                /* monotonic */
	struct buf json;
	struct jw w;
	size_t nodes, problems, warnings;
};

/* ---- asking ---- */

static void on_piece(struct client_stream *stream, struct str piece)
{
	struct question *q = stream->arg;
	buf_str(&q->answer, piece);
	q->answered_us = time_now_us();
}

static void ask(struct visit *v, struct question *q, const char *checks, const char *what)
{
	q->answer = (struct buf)BUF_INIT;
	q->stream = (struct client_stream){
		.path = arena_printf(&v->arena, "%s/%s", checks, what), .piece = on_piece, .arg = q,
		.probe = arena_printf(&v->arena, "%s/clock", checks),
	};
	client_streams_add(v->streams, &q->stream);
}

/* `checks` is the path of the node's checks API, or NULL if the node is lost. */
static void add_patient(struct visit *v, const char *name, const char *checks)
{
	struct patient *p = arena_new(&v->arena, struct patient);
	*p = (struct patient){ .name = arena_strdup(&v->arena, name), .lost = !checks };
	list_push(&v->patients, &p->link);
	if (!checks)
		return;
	ask(v, &p->clock, checks, "clock");
	ask(v, &p->doctor, checks, "doctor");
}

static bool is_master(const struct visit *v, const char *host)
{
	for (size_t i = 0; i < v->master_count; i++)
		if (strcmp(v->masters[i], host) == 0)
			return true;
	return false;
}

/* only: the address of one master. NULL, or a name that is not in the list: all. */
static void add_masters(struct visit *v, const char *only)
{
	if (v->master_count <= 1) {
		add_patient(v, v->master_count > 0 ? v->masters[0] : "master", CHECKS);
		return;
	}
	for (size_t i = 0; i < v->master_count; i++) {
		AUTO_FREE char *checks = client_path("/system/v1/master", v->masters[i], "/checks/v1");
		if (!only || !is_master(v, only) || strcmp(v->masters[i], only) == 0)
			add_patient(v, v->masters[i], checks);
	}
}

static int add_nodes(struct visit *v, struct err *e)
{
	struct cli *c = v->cli;
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_MACHINE struct machine one = { .ip = NULL };
	yyjson_val *agent;
	size_t i, n;
	v->master_count = machines_masters(c, v->masters);
	int rc = c->argc > 0 ? machine_find(c, c->args[0], &one, e) : 0;
	if (rc == 0)
		rc = client_get(c, "/mesos/slaves", &a, e);
	if (rc == 0) {
		machines_add_absent(c, &a);
	} else if (rc == E_IO && c->argc == 0 && c->url_count > 1) {     /* masters need no leader */
		v->no_agents = arena_strdup(&v->arena, e->text);
		*e = (struct err){ 0 };
	} else {
		return rc;
	}
	v->began_us = time_now_us();
	if (!one.agent_id)
		add_masters(v, one.ip);
	yyjson_arr_foreach(json_at(answer_json(&a), "slaves"), i, n, agent) {
		const char *id = json_str(agent, "id", "");
		AUTO_FREE char *checks = client_path("/system/v1/agent", id, "/checks/v1");
		if (!one.ip || cstr_eq(id, one.agent_id))
			add_patient(v, json_str(agent, "hostname", ""),
				    json_bool(agent, "lost", false) ? NULL : checks);
	}
	return 0;
}

static bool all_answered(struct visit *v)
{
	list_each_safe(&v->patients, it) {
		const struct patient *p = list_entry(it, struct patient, link);
		if (!p->lost && !(p->doctor.stream.ended && p->clock.stream.ended))
			return false;
	}
	return true;
}

static yyjson_val *answer_of(struct visit *v, const struct question *q)
{
	yyjson_val *root = NULL;
	if (q->stream.err.code == 0 && q->answer.len > 0)
		(void)json_parse_in(&v->arena, buf_view(&q->answer), &root, NULL);
	return root;
}

/* ---- findings ---- */

/* JSON output has all findings; text output only warnings and problems. */
static void report(struct visit *v, const struct patient *p, const char *check, const char *verdict,
		   const char *detail, const char *remedy)
{
	bool problem = strcmp(verdict, "problem") == 0, warning = strcmp(verdict, "warning") == 0;
	v->problems += problem;
	v->warnings += warning;
	jw_obj(&v->w, NULL);
	jw_str(&v->w, "node", p->name);
	jw_str(&v->w, "check", check);
	jw_str(&v->w, "verdict", verdict);
	jw_str(&v->w, "detail", detail);
	jw_str(&v->w, "remedy", remedy);
	jw_end(&v->w);
	if (v->cli->flags.json || !(problem || warning))
		return;
	printf("%-15s  %s  %-11s  %s\n", p->name, problem ? "PROBLEM" : "warning", check, detail);
	if (remedy[0])
		printf("%39s-> %s\n", "", remedy);
}

/* Offset of a node's clock from our monotonic clock: a range, because of latency. */
struct offset { int64_t least_us, most_us; };

static bool offset_of(struct visit *v, const struct patient *p, struct offset *out)
{
	int64_t unix_us = json_int(answer_of(v, &p->clock), "unix_us", 0);
	*out = (struct offset){ unix_us - p->clock.answered_us, unix_us - v->began_us };
	return unix_us > 0;
}

static void compare_clocks(struct visit *v, const struct patient *p, const struct patient *first)
{
	struct offset own, other;
	if (!offset_of(v, p, &own) || !offset_of(v, first, &other))
		return;
	int64_t ahead_us = own.least_us - other.most_us, behind_us = other.least_us - own.most_us;
	if (MAX(ahead_us, behind_us) <= SKEW_US)
		return;
	const char *detail = arena_printf(&v->arena, "%lld seconds %s the clock of %s",
		(long long)(MAX(ahead_us, behind_us) / SEC), ahead_us > 0 ? "ahead of" : "behind", first->name);
	report(v, p, "clock", "warning", detail, "start chrony, ntpd or systemd-timesyncd on both");
}

static void report_patient(struct visit *v, const struct patient *p, const struct patient *first)
{
	yyjson_val *findings = answer_of(v, &p->doctor), *f;
	size_t i, n;
	v->nodes++;
	if (!yyjson_is_arr(findings))
		report(v, p, "node", "problem", p->lost ? "the node does not answer"
		       : arena_printf(&v->arena, "the checks could not be run: %s", p->doctor.stream.err.text),
		       arena_printf(&v->arena, "run `dcos explain %s`, and `dcos-node doctor` on the "
				    "node%s", p->name,
				    p->lost ? "; `dcos node decommission` removes it for good" : ""));
	yyjson_arr_foreach(findings, i, n, f)
		report(v, p, json_str(f, "check", ""), json_str(f, "verdict", ""),
		       json_str(f, "detail", ""), json_str(f, "remedy", ""));
	compare_clocks(v, p, first);
}

/* Clusters of earlier releases have no such list. A lost node is reported already. */
static void report_cluster(struct visit *v)
{
	AUTO_ANSWER struct answer a = { 0 };
	yyjson_val *p;
	size_t i, n;
	(void)client_get(v->cli, PROBLEMS_PATH, &a, &(struct err){ 0 });
	yyjson_arr_foreach(json_at(answer_json(&a), "problems"), i, n, p) {
		const char *code = json_str(p, "code", "");
		bool critical = cstr_eq(json_str(p, "severity", ""), "critical");
		if (!cstr_eq(code, "node-lost"))
			report(v, &(struct patient){ .name = json_str(p, "object", "") }, code,
			       critical ? "problem" : "warning", json_str(p, "cause", ""),
			       json_str(p, "remedy", ""));
	}
}

static void report_all(struct visit *v)
{
	const struct patient *first = NULL;
	v->w = jw_start(&v->json);
	jw_arr(&v->w, NULL);
	if (v->no_agents)
		report(v, &(struct patient){ .name = "cluster" }, "agents", "problem",
		       "they cannot be listed, and are not checked", v->no_agents);
	list_each_safe(&v->patients, it) {
		const struct patient *p = list_entry(it, struct patient, link);
		first = first ? first : p;
		report_patient(v, p, first);
	}
	if (!v->no_agents && v->cli->argc == 0)
		report_cluster(v);
	jw_end(&v->w);
	if (v->cli->flags.json)
		puts(buf_cstr(&v->json));
	else
		printf("%sNodes checked: %zu. Problems: %zu. Warnings: %zu.\n",
		       v->problems + v->warnings > 0 ? "\n" : "", v->nodes, v->problems, v->warnings);
	v->cli->exit_code = v->problems > 0;
}

static int cmd_doctor(struct cli *c, struct err *e)
{
	struct visit v = { .cli = c, .arena = ARENA_INIT, .json = BUF_INIT };
	list_init(&v.patients);
	v.streams = client_streams_new(c);
	int rc = add_nodes(&v, e);
	while (rc == 0 && !c->interrupted && !all_answered(&v))
		client_streams_run(v.streams, SEC);
	if (rc == 0 && c->interrupted)
		rc = err_set(e, E_IO, "interrupted before all nodes had answered");
	if (rc == 0)
		report_all(&v);
	client_streams_free(v.streams);
	list_each_safe(&v.patients, it) {
		struct patient *p = list_entry(it, struct patient, link);
		buf_fini(&p->doctor.answer);
		buf_fini(&p->clock.answer);
	}
	buf_fini(&v.json);
	arena_fini(&v.arena);
	return rc;
}

static const struct flag doctor_flags[] = { FLAG_JSON, FLAG_END };
const struct command doctor_commands[] = {
	/* words         args        min max flags         fn          help */
	{ "node doctor", "[<node>]", 0,  1,  doctor_flags, cmd_doctor,
	  "Check all nodes, or one, for problems and suggest fixes" },
	CMD_END,
};
