/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos-node doctor` reports what works on this machine, what does not, and how to fix it.
 * `dcos-node netcheck` runs only the network checks.
 */
#include <stdio.h>
#include <unistd.h>

#include "net/json.h"
#include "net/redact.h"
#include "roles/discovery/netcheck.h"
#include "roles/doctor/checks.h"
#include "roles/doctor/cluster.h"
#include "roles/doctor/deploy.h"
#include "roles/doctor/firewall.h"
#include "roles/node/machine/custom_checks.h"
#include "roles/node/state_dir.h"
#include "roles/node/machine/versions.h"
#include "roles/roles.h"
#include "roles/terminal/term.h"

struct doctor_config {
	struct node_config common;      /* first */
	bool json, netcheck, all, confined, deploy;
	char *checks_file, *outside_name;
};

#define AT(field) offsetof(struct doctor_config, field)
static const struct flag doctor_flags[] = {
	/* name        type         field                  default          min max env               help */
	{ "ip",        FLAG_STRING, AT(common.ip),         NULL,            0,  0,  "DCOS_IP",        "address of this node; detected if not given" },
	{ "state-dir", FLAG_STRING, AT(common.state_dir),  "/var/lib/dcos", 0,  0,  "DCOS_STATE_DIR", "state directory of the node to check" },
	{ "json",      FLAG_BOOL,   AT(json),              "false",         0,  0,  NULL,             "print JSON" },
	{ "checks",    FLAG_STRING, AT(checks_file),       CUSTOM_CHECKS_FILE, 0, 0, "DCOS_CHECK_CONFIG", "file with custom checks" },
	{ "netcheck",  FLAG_BOOL,   AT(netcheck),          "false",         0,  0,  NULL,             "run only the network checks" },
	{ "all",       FLAG_BOOL,   AT(all),               "false",         0,  0,  NULL,             "check all nodes of the attached cluster" },
	{ "confined",  FLAG_BOOL,   AT(confined),          "false",         0,  0,  NULL,             "only checks that work in a confined service" },
	{ "deploy",    FLAG_BOOL,   AT(deploy),            "false",         0,  0,  NULL,             "also pull, build and run a small project, and remove it" },
	{ "outside-name", FLAG_STRING, AT(outside_name),   "example.com",   0,  0,  NULL,             "the name that this project resolves" },
	FLAG_END,
};
static const struct flag *const flag_tables[] = { doctor_flags, NULL };

static const char *const words[] = { "ok", "warning", "PROBLEM", "-" };
static const enum colour colours[] = { COLOUR_GREEN, COLOUR_YELLOW, COLOUR_RED, COLOUR_NONE };

static void print_one(const struct check *c, const struct finding *f, const char *group_before)
{
	AUTO_BUF struct buf word = BUF_INIT;
	AUTO_FREE char *padded = xasprintf("%-8s", words[f->verdict]);
	term_paint(&word, term_coloured(STDOUT_FILENO), colours[f->verdict], padded);
	if (!group_before || strcmp(group_before, c->group) != 0)
		printf("%s%s\n", group_before ? "\n" : "", c->group);
	printf("  %s %-13s %s\n", buf_cstr(&word), c->what, f->detail);
	if (f->remedy[0])
		printf("  %-8s %-13s -> %s\n", "", "", f->remedy);
}

static void write_one(struct jw *w, const struct check *c, const struct finding *f)
{
	static const char *const verdicts[] = { "ok", "warning", "problem", "skipped" };
	jw_obj(w, NULL);
	jw_str(w, "group", c->group);
	jw_str(w, "check", c->what);
	jw_str(w, "verdict", verdicts[f->verdict]);
	jw_str(w, "detail", f->detail);
	jw_str(w, "remedy", f->remedy);
	jw_end(w);
}

static const struct check *const all_checks[] = { machine_checks, netchecks, firewall_checks, node_checks, cluster_checks, NULL };
static const struct check *const network_checks[] = { netchecks, firewall_checks, NULL };
static const struct check *const service_checks[] = { confined_checks, NULL };

struct doctor_report {
	const struct doctor_config *config;
	struct jw json;
	const char *group;              /* of the last finding */
	int problems, warnings;
};

static const char *verdict_of_all(const struct doctor_report *r)
{
	if (r->problems > 0)
		return "Problems found. The lines with an arrow say how to fix them.";
	if (r->warnings > 0 && !r->config->netcheck)
		return "No problems, but warnings. The lines with an arrow say what to do about them.";
	return r->config->netcheck ? "All that a cluster's networks need works here." : "Nothing keeps a cluster from running here.";
}

static void report(void *arg, const struct check *c, struct finding *f)
{
	struct doctor_report *r = arg;
	AUTO_BUF struct buf clean = BUF_INIT;
	if (r->config->deploy) {        /* for bug reports; a finding may quote a log */
		redact_text(str_of(f->detail), &clean);
		(void)snprintf(f->detail, sizeof(f->detail), "%s", buf_cstr(&clean));
	}
	r->problems += f->verdict == CHECK_FAIL;
	r->warnings += f->verdict == CHECK_WARN;
	write_one(&r->json, c, f);
	if (!r->config->json)
		print_one(c, f, r->group);
	(void)fflush(stdout);
	r->group = c->group;
}

/* State of a run of the operator's custom checks, which follow the built-in ones. */
struct custom { struct doctor_report *report; struct custom_checks checks; };

static void report_custom(struct custom *u, const char *name, struct finding *f)
{
	report(u->report, &(struct check){ .group = "Your own checks", .what = name }, f);
}

static void run_custom(void *arg, const char *name, yyjson_val *check)
{
	static const enum verdict verdicts[] = { CHECK_OK, CHECK_WARN, CHECK_FAIL, CHECK_WARN };
	struct custom *u = arg;
	AUTO_BUF struct buf out = { .max = 64 * KIB };
	struct finding f = { .verdict = verdicts[custom_check_run(&u->checks, check, &out)] };
	struct str first = buf_view(&out);
	(void)str_put(f.detail, sizeof(f.detail), str_cut(&first, '\n'));
	if (f.verdict != CHECK_OK)
		(void)str_put(f.remedy, sizeof(f.remedy), str_of(json_str(check, "description", "")));
	report_custom(u, name, &f);
}

/* Returns "master" or "agent"; NULL if both or neither run here, which selects all checks. */
static const char *role_here(const struct node *n)
{
	char note[128];
	bool master = check_serves(n, "master", note);
	return master == check_serves(n, "agent", note) ? NULL : master ? "master" : "agent";
}

/* Unlike custom_checks_load, fails if a file is missing that was named, or has no checks section. */
static int load_customs(const char *path, struct custom_checks *out, struct err *e)
{
	int rc = custom_checks_load(path, out, e);
	yyjson_val *root = yyjson_doc_get_root(out->doc);
	if (rc == 0 && !root && !cstr_eq(path, CUSTOM_CHECKS_FILE))
		return err_set(e, E_NOTFOUND, "'%s' does not exist", path);
	if (yyjson_get_len(root) > 0 && !json_at(root, "node_checks.checks") && !json_at(root, "cluster_checks"))
		return err_set(e, E_MALFORMED, "'%s' lacks {\"node_checks\": {\"checks\": …}}", path);
	return rc;
}

static void run_customs(const struct node *n, struct doctor_report *r)
{
	struct custom u = { .report = r };
	struct err e = { 0 };
	if (load_customs(r->config->checks_file, &u.checks, &e) != 0) {
		struct finding f;
		found(&f, CHECK_WARN, "correct the file; until then its checks do not run", "%s", e.text);
		report_custom(&u, "file", &f);
	}
	custom_checks_each(&u.checks, false, role_here(n), run_custom, &u);
	custom_checks_fini(&u.checks);
}

/* With several interfaces, the cluster may not use that of the default route. */
static void take_installed_address(struct node_config *c)
{
	char ip[INSTALLED_ADDRESS_MAX];
	if (!c->ip && cstr_eq(c->state_dir, "/var/lib/dcos") && installed_address("dns", ip))
		c->ip = xstrdup(ip);
}

/* Runs the checks and returns the number of problems. */
static int run(const struct node *n, const struct doctor_config *c)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct doctor_report r = { .config = c, .json = jw_start(&out) };
	const struct check *const *table = c->netcheck ? network_checks
					 : c->confined ? service_checks : all_checks;
	jw_arr(&r.json, NULL);
	for (; *table; table++) {
		for (const struct check *row = *table; row->what; row++) {
			struct finding f = { .verdict = CHECK_SKIP };
			row->fn(n, &f);
			report(&r, row, &f);
		}
	}
	if (c->deploy)                  /* custom checks may contact and print anything */
		deploy_check(c->outside_name, report, &r);
	else if (!c->netcheck)
		run_customs(n, &r);
	jw_end(&r.json);
	if (c->json)
		printf("%s\n", buf_cstr(&out));
	else
		printf("\n%s\n", verdict_of_all(&r));
	return r.problems;
}

/* --all runs `dcos node doctor`, which knows the cluster's address and credentials. */
static int run_all(bool json)
{
	char *argv[] = { (char *)"dcos", (char *)"node", (char *)"doctor", (char *)"--json", NULL };
	return cli_main(json ? 4 : 3, argv);
}

static int start(const char *role, const char *intro, bool networks, int argc, char **argv)
{
	struct node n;
	struct doctor_config c = { .json = false };
	struct err e = { 0 }, unknown;
	int code, argi;
	if (node_command_init(&n, role, flag_tables, &c, argc, argv, "", intro, &argi, &code)) {
		if (argi != argc) {
			(void)err_set(&e, E_USAGE,
				      "unexpected argument '%s'; `dcos-node %s --help` lists the "
				      "flags",
				      argv[argi], role);
			code = node_die(role, &e);
		} else if (c.all && c.deploy) {
			(void)err_set(&e, E_USAGE, "--deploy runs one project for the whole cluster; leave --all out");
			code = node_die(role, &e);
		} else if (c.all) {
			code = run_all(c.json);
		} else {
			c.netcheck |= networks;
			state_dir_find(&c.common.state_dir);
			take_installed_address(n.config);
			(void)node_find_names(&n, &unknown);             /* the checks report a failure */
			code = run(&n, &c) > 0 ? 1 : 0;
		}
	}
	node_fini(&n);
	flag_free(flag_tables, &c);
	return code;
}

int doctor_main(int argc, char **argv)
{
	return start("doctor",
		     "Checks this machine and its node, and suggests a fix for each problem.\n"
		     "Only --deploy changes anything.",
		     false, argc, argv);
}

int netcheck_main(int argc, char **argv)
{
	return start("netcheck",
		     "Shows which network features work on this machine, what blocks the others, "
		     "and how to fix it.",
		     true, argc, argv);
}
