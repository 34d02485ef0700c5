/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos-node master-project FD [OUTPUT_FD]` reads a project.Operation from standard input, and writes its project.Result to FD. */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/resource.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/base/read_whole.h"
#include "net/dom_json.h"
#include "net/limits.h"
#include "net/linux/leave_root.h"
#include "roles/cli/compose/job/database_logins.h"
#include "roles/cli/compose/job/saved_wal.h"
#include "roles/cli/compose/job/schemas.h"
#include "roles/cli/compose/job/trial_checks.h"
#include "roles/cli/compose/outdated.h"
#include "roles/roles.h"

#define OUTPUT_BYTES (16 * MIB) /* of a program in a container, which is kept in memory */

/* ---- the small jobs: `input` -> `found` ---- */

/* -> {schemas} */
static int job_schemas(struct project *p, struct dom *input UNUSED, struct dom *result,
		       struct err *e)
{
	if (project_fetch(p, e) != 0)
		return e->code;
	dom_put(result, "schemas", schemas_read(p));
	return 0;
}

/* -> {unblocked} */
static int job_unblock(struct project *p, struct dom *input UNUSED, struct dom *result,
		       struct err *e)
{
	if (project_fetch(p, e) != 0)
		return e->code;
	dom_put(result, "unblocked", schemas_unblock(p));
	return 0;
}

/* -> {warnings} */
static int job_collations(struct project *p, struct dom *input UNUSED, struct dom *result,
			  struct err *e)
{
	if (project_fetch(p, e) != 0)
		return e->code;
	dom_put(result, "warnings", schemas_warn_of_collations(p));
	return 0;
}

/* -> {images} */
static int job_check(struct project *p, struct dom *logins, struct dom *result,
		     struct err *e UNUSED)
{
	dom_put(result, "images", outdated_rows(p, logins));
	return 0;
}

static int job_discard(struct project *p, struct dom *input UNUSED, struct dom *result UNUSED,
		       struct err *e)
{
	return trial_discard(p, e);
}

static int job_memory(struct project *p, struct dom *input UNUSED, struct dom *result UNUSED,
		      struct err *e)
{
	struct project_trial t = { .original = p, .copy.cli = p->cli, .arena = &p->facts };
	if (project_fetch(p, e) != 0)
		return e->code;
	return trial_check_memory(&t) ? 0 : err_set(e, E_NOSPACE, "%s", t.reason);
}

static int (*const small_jobs[_project_Operation_Type_ARRAYSIZE])(struct project *p,
								  struct dom *input,
								  struct dom *result,
								  struct err *e) = {
	[project_Operation_Type_CHECK] = job_check,
	[project_Operation_Type_COLLATIONS] = job_collations,
	[project_Operation_Type_DISCARD] = job_discard,
	[project_Operation_Type_LOGINS] = database_logins_job,
	[project_Operation_Type_MEMORY] = job_memory,
	[project_Operation_Type_SCHEMAS] = job_schemas,
	[project_Operation_Type_UNBLOCK] = job_unblock,
	[project_Operation_Type_WAL] = saved_wal_job,
};

static int run_small_job(struct project_work *w, struct project *p, struct err *e)
{
	struct dom *found = dom_new(w->arena, DOM_MAP);
	yyjson_val *input = NULL;
	if (!small_jobs[w->wanted->type])
		return err_set(e, E_INVALID, "the operation has no type");
	if (project_require_stored(p, e) != 0 ||
	    (w->wanted->input &&
	     json_parse_in(&p->facts, str_of(w->wanted->input), &input, e) != 0))
		return e->code;
	const int rc = small_jobs[w->wanted->type](p, dom_json_read(&p->facts, input), found, e);
	w->result.found = (char *)dom_json_text(w->arena, found);
	return rc;
}

/* ---- all work ---- */

static int dispatch(struct project_work *w, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	const project_Operation *o = w->wanted;
	if (o->type == project_Operation_Type_PROOF)
		return work_prove(w, e);
	if (o->type == project_Operation_Type_RECOVERY)
		return work_recover(w, e);
	if (o->type == project_Operation_Type_WAL && !o->name)
		return saved_wal_of_packages(w, e);
	if (project_open_at(&p, w->cli, o->group, o->name, e) != 0)
		return e->code;
	if (o->type == project_Operation_Type_TRIAL)
		return work_try(w, &p, e);
	if (o->type == project_Operation_Type_DUMP)
		return work_dump(w, &p, e);
	if (o->type == project_Operation_Type_PASSWORD)
		return work_password(w, &p, e);
	return o->type == project_Operation_Type_DOWN ? work_down(w, &p, e)
						      : run_small_job(w, &p, e);
}

/* The new client has no flags, and finds the cluster as any command does. */
static project_Result run(struct project_work w, struct loop *loop, bool *out_interrupted)
{
	struct cli c = { .loop = loop };
	project_Operation o = *w.wanted;
	project_Proof proof = { 0 };
	project_Down down = { 0 };
	project_Recovery recovery = { 0 };
	struct err e = { 0 };
	o.proof = o.proof ? o.proof : &proof;
	o.down = o.down ? o.down : &down;
	o.recovery = o.recovery ? o.recovery : &recovery;
	w.wanted = &o;
	w.cli = &c;
	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	client_catch_interrupt(&c);
	if (dispatch(&w, &e) != 0)
		w.result.error = arena_strdup(w.arena, e.text[0] ? e.text : "see the errors above");
	*out_interrupted = c.interrupted;
	cli_fini(&c);
	return w.result;
}

project_Result operation_do_here(struct cli *c, const project_Operation *o, struct arena *a)
{
	const project_Result result =
		run((struct project_work){ .arena = a, .wanted = o, .is_here = true }, c->loop,
		    &c->interrupted);
	client_catch_interrupt(c);
	return result;
}

/* A check needs root for the agent's mirrors; each of its requests to a registry gives root up. */
static int confine(const project_Operation *o, struct err *e)
{
	AUTO_FD int score_fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
	const bool leaves_root = geteuid() == 0 && o->type != project_Operation_Type_CHECK;
	(void)file_write_all(score_fd, STR("500")); /* in place of the master's own */
	if (setrlimit(RLIMIT_FSIZE, &(struct rlimit){ OUTPUT_BYTES, OUTPUT_BYTES }) != 0 ||
	    chdir("/") != 0 || (leaves_root && !leave_root(COMPOSE_CHECKOUT_UID, 0)))
		return err_sys(e, "confine the leading master's client");
	return 0;
}

static int read_order(struct arena *a, project_Operation *out, struct err *e)
{
	AUTO_BUF struct buf text = { .max = 4 * LIMIT_RELEASE_BYTES };
	if (read_whole(STDIN_FILENO, &text) != 0)
		return err_sys(e, "read the order");
	if (pb_json_parse(a, &project_Operation_json, buf_cstr(&text), text.len, out, e) != 0)
		return e->code;
	if (setenv("DCOS_COMPOSE_NAMES", out->prints_ids ? "ids" : "services", 1) != 0)
		return err_sys(e, "choose the names");
	return confine(out, e);
}

static int take_descriptor(const char *word)
{
	uint64_t fd;
	return str_u64(str_of(word), &fd) && fd <= INT32_MAX &&
			       fcntl((int)fd, F_SETFD, FD_CLOEXEC) == 0
		       ? (int)fd
		       : -1;
}

int master_project_main(int argc, char **argv)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf text = BUF_INIT;
	project_Operation o;
	struct err e = { 0 };
	project_Result result = { .error = e.text };
	const int fd = argc == 2 || argc == 3 ? take_descriptor(argv[1]) : -1;
	const int output_fd = argc == 3 ? take_descriptor(argv[2]) : -1;
	if (fd < 0) {
		(void)fputs(
			"dcos-node master-project is started by the master; see `dcos-node help "
			"operations`\n",
			stderr);
		return 2;
	}
	(void)signal(SIGPIPE, SIG_IGN);
	log_set_level(LOG_ERROR);
	struct loop *loop = loop_new();
	if (read_order(&a, &o, &e) == 0)
		result = run(
			(struct project_work){ .arena = &a, .wanted = &o, .output_fd = output_fd },
			loop, &(bool){ false });
	loop_free(loop);
	return pb_json_write(&text, &project_Result_json, &result) != 0 ||
	       file_write_all(fd, buf_view(&text)) != 0;
}
