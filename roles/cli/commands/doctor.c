/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos node doctor`: reports problems on the nodes and how to fix them. All nodes are queried in
 * parallel; each runs `dcos-node doctor --confined` (roles/log/health/checks_api.c). This command adds
 * what a node cannot detect itself: that it does not answer, or that its clock differs from the
 * master's. The cluster's list of problems follows. The exit status judges only the machines.
 */
#include <stdio.h>

#include "net/base/time.h"
#include "roles/cli/commands/node_find.h"
#include "roles/cli/commands/node_round.h"
#include "roles/cli/commands/status.h"

#define SKEW_US (5 * SEC)                /* clocks that differ by more are reported */

/* One node, allocated in the visit's arena. */
struct patient {
	struct list link;
	const char *name;
	bool lost;                       /* not queried: the master reports it as lost */
	const struct round_question *doctor, *clock;
};

struct visit {
	struct cli *cli;
	struct arena arena;
	struct node_round round;
	struct list patients;
	const char *no_agents;           /* why the agents cannot be listed; NULL: they can */
	int64_t began_us;                /* monotonic */
	struct buf json;
	struct jw w;
	size_t nodes, problems, warnings;
};

/* ---- asking ---- */

static void add_patient(struct visit *v, const struct round_node *n)
{
	struct patient *p = arena_new(&v->arena, struct patient);
	*p = (struct patient){ .name = n->name, .lost = n->lost };
	list_push(&v->patients, &p->link);
	if (n->lost)
		return;
	p->clock = node_round_ask(&v->round, n, arena_printf(&v->arena, "%s/clock", n->checks));
	p->doctor = node_round_ask(&v->round, n, arena_printf(&v->arena, "%s/doctor", n->checks));
}

/* A master by an address that is not in the list stands for all masters. */
static bool is_meant(const struct node_round *r, const struct round_node *n, const struct machine *one)
{
	if (one->agent_id || n->agent_id)
		return cstr_eq(n->agent_id, one->agent_id);
	return cstr_eq(n->name, one->ip) || !node_round_has_master(r, one->ip);
}

static int add_nodes(struct visit *v, struct err *e)
{
	struct cli *c = v->cli;
	struct node_round *r = &v->round;
	AUTO_MACHINE struct machine one = { .ip = NULL };
	if (c->argc > 0 && machine_find(c, c->args[0], &one, e) != 0)
		return e->code;
	if (node_round_init(r, c, e) != 0) {
		if (c->argc > 0 || !node_round_lacks_leader(r, e))
			return e->code;
		v->no_agents = arena_strdup(&v->arena, e->text);
		*e = (struct err){ 0 };
	}
	if (r->tenant)
		return err_set(e, E_DENIED, "checking nodes needs the permission dcos:adminrouter:ops:mesos; "
			       "`dcos status` shows the problems of your apps");
	v->began_us = time_now_us();
	for (const struct round_node *n = r->nodes; n < r->nodes + r->node_count; n++)
		if (one.ip ? is_meant(r, n, &one) : !n->on_master || n->lost)
			add_patient(v, n);
	return 0;
}

static yyjson_val *answer_of(const struct round_question *q) { return q ? yyjson_doc_get_root(q->doc) : NULL; }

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
	int64_t unix_us = json_int(answer_of(p->clock), "unix_us", 0);
	if (unix_us > 0)
		*out = (struct offset){ unix_us - p->clock->answered_us, unix_us - v->began_us };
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
	yyjson_val *findings = answer_of(p->doctor), *f;
	size_t i, n;
	v->nodes++;
	if (!yyjson_is_arr(findings))
		report(v, p, "node", "problem", p->lost ? "the node does not answer"
		       : arena_printf(&v->arena, "the checks could not be run: %s", p->doctor->stream.err.text),
		       arena_printf(&v->arena, "run `dcos explain %s`, and `dcos-node doctor` on the "
				    "node%s", p->name,
				    p->lost ? "; `dcos node decommission` removes it for good" : ""));
	yyjson_arr_foreach(findings, i, n, f)
		report(v, p, json_str(f, "check", ""), json_str(f, "verdict", ""),
		       json_str(f, "detail", ""), json_str(f, "remedy", ""));
	compare_clocks(v, p, first);
}

/* An app that is down says nothing about the machines; `dcos status` fails for it. */
static bool fails_a_machine(yyjson_val *problem)
{
	const char *kind = json_str(problem, "kind", "");
	return cstr_eq(json_str(problem, "severity", ""), "critical") &&
	       (cstr_eq(kind, "node") || cstr_eq(kind, "master"));
}

/* A lost node is reported already. */
static void report_cluster(struct visit *v)
{
	AUTO_ANSWER struct answer a = { 0 };
	yyjson_val *p;
	size_t i, n;
	(void)client_get(v->cli, PROBLEMS_PATH, &a, &(struct err){ 0 });
	yyjson_arr_foreach(json_at(answer_json(&a), "problems"), i, n, p) {
		const char *code = json_str(p, "code", "");
		if (!cstr_eq(code, "node-lost"))
			report(v, &(struct patient){ .name = json_str(p, "object", "") }, code,
			       fails_a_machine(p) ? "problem" : "warning", json_str(p, "cause", ""),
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
	int rc = add_nodes(&v, e);
	node_round_wait(&v.round);
	if (rc == 0 && c->interrupted)
		rc = err_set(e, E_IO, "interrupted before all nodes had answered");
	if (rc == 0)
		report_all(&v);
	node_round_fini(&v.round);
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
