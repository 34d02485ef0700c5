/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos backup recovery-file`, and `dcos backup recover`, which is what `install --restore` does
 * with that file once the cluster's state is back:
 *
 *   restore the volumes -> name code that is newer than its data
 *     -> ask whether the old servers are gone -> give the verdicts
 *
 * Each step looks at the cluster first, so the command can be repeated.
 */
#include <stdio.h>

#include "net/base/file.h"
#include "net/base/spawn.h"
#include "net/base/time.h"
#include "net/dom_json.h"
#include "roles/cli/verdicts.h"
#include "roles/cli/volumes.h"
#include "roles/compose/release/trial_rules.h"
#include "roles/mesos/proofs.h"
#include "roles/mesos/recovery_file.h"

#define PROJECTS_PATH "/dcos/v1/compose/projects"
#define AGENT_US      MINUTE
#define PROBE_US      (20 * SEC)
#define SERVICES_US   (5 * MINUTE) /* tasks wait a minute for their former server, then pull */

#define DCOS(...) ((const char *const[]){ "dcos", __VA_ARGS__, NULL })

struct recovery_run {
	struct cli *cli;
	struct arena *arena;
	struct recovery_file file;
	struct dom *projects; /* each with "fitting", if its data is of that earlier release */
	int64_t restored_us;
	bool is_partial;
};

/* Any failure has been printed, and makes the recovery partial. */
static bool run_dcos(struct recovery_run *r, const char *const *argv)
{
	const struct spawn_spec spec = { .path = "/proc/self/exe",
					 .argv = argv,
					 .fds = { SPAWN_NULL, STDOUT_FILENO, STDERR_FILENO } };
	(void)fflush(stdout);
	const bool has_worked = spawn_run(spec, NULL) == 0;
	r->is_partial |= !has_worked;
	return has_worked;
}

static int get(struct recovery_run *r, const char *path, struct dom **out, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	if (client_get(r->cli, path, &a, e) != 0)
		return e->code;
	*out = dom_json_read(r->arena, answer_json(&a));
	return 0;
}

static volume_Operation off_site(const struct recovery_run *r, volume_Operation_Type type)
{
	return (volume_Operation){ .type = type,
				   .store = STORE_OFF_SITE,
				   .passphrase = r->file.passphrase,
				   .restic_env = r->file.env,
				   .restic_env_count = (pb_size_t)r->file.env_count };
}

/* ---- nodes ---- */

/* Maps the agents' ids to their host names. */
static int list_nodes(struct recovery_run *r, struct dom **out, struct err *e)
{
	struct dom *all;
	if (get(r, "/mesos/slaves", &all, e) != 0)
		return e->code;
	*out = dom_new(r->arena, DOM_MAP);
	dom_each(dom_find(all, "slaves"), node)
		if (dom_true(node, "active"))
			dom_put_text(*out, dom_text(node, "id", ""),
				     dom_text(node, "hostname", ""));
	return 0;
}

/* The same for all other agents that the cluster knows. */
static int list_old_nodes(struct recovery_run *r, struct dom **out, struct err *e)
{
	struct dom *active, *known;
	if (get(r, "/mesos/registrar(1)/registry", &known, e) != 0 ||
	    list_nodes(r, &active, e) != 0)
		return e->code;
	*out = dom_new(r->arena, DOM_MAP);
	dom_each(dom_at(known, "slaves.slaves"), node)
		dom_put_text(*out, dom_text(node, "info.id.value", ""),
			     dom_text(node, "info.hostname", ""));
	dom_each(dom_at(known, "unreachable.slaves"), node)
		dom_put_text(*out, dom_text(node, "id.value", ""), dom_text(node, "hostname", ""));
	dom_each(active, node)
		dom_remove(*out, dom_find(*out, node->key));
	return 0;
}

static int await_agent(struct recovery_run *r, struct err *e)
{
	const int64_t end_us = time_now_us() + AGENT_US;
	for (struct dom *nodes; list_nodes(r, &nodes, e) == 0; client_pause(r->cli, SEC / 4)) {
		if (nodes->first)
			return 0;
		if (time_now_us() > end_us)
			return err_set(e, E_NOTFOUND,
				       "no agent could take the volumes; add one that has restic, "
				       "then repeat this command");
	}
	return e->code;
}

/* ---- code that fits the data ---- */

static bool is_within(const struct dom *volume, const struct dom *project)
{
	const char *name = dom_text(volume, "name", ""), *id = dom_text(project, "id", "");
	return cstr_starts(name, id) && name[strlen(id)] == '/' && !dom_find(volume, "standby_of");
}

/* A database whose log is replayed has the rows of the newest release. */
static bool gets_data_of_backup(const struct recovery_run *r, const struct dom *project,
				const struct dom *volumes)
{
	bool has_volume = false;
	dom_each(volumes, v) {
		if (!is_within(v, project))
			continue;
		if (cstr_eq(dom_text(v, "protection", ""), "POSTGRES") &&
		    !r->cli->flags.without_log)
			return false;
		has_volume = true;
	}
	return has_volume;
}

/* The newest backup with a volume of the project, or NULL. */
static const struct dom *find_backup(const struct dom *backups, const struct dom *project)
{
	dom_each(backups, b)
		dom_each(dom_find(b, "volumes"), v)
			if (is_within(v, project))
				return b;
	return NULL;
}

static bool began_between(const struct dom *releases, int64_t from_us, int64_t until_us)
{
	bool found = false;
	dom_each(releases, release) {
		int64_t created_us = 0;
		(void)time_parse_iso(str_of(dom_text(release, "created", "")), &created_us);
		found = created_us > from_us && created_us < until_us;
	}
	return found; /* of the newest release */
}

static struct dom *list_backups(struct recovery_run *r)
{
	AUTO_ANSWER struct answer a = { 0 };
	const volume_Operation list = off_site(r, volume_Operation_Type_BACKUP_LIST);
	struct err e = { 0 };
	if (cli_volumes_run(r->cli, &list, -1, &a, &e) == 0)
		return dom_json_read(r->arena, json_at(answer_json(&a), "backups"));
	(void)fprintf(stderr, "Some code may be newer than its data: %s\n", e.text);
	r->is_partial = true;
	return dom_new(r->arena, DOM_LIST);
}

static int find_fitting_releases(struct recovery_run *r, struct err *e)
{
	struct dom *volumes, *stored, *backups = NULL;
	if (get(r, VOLUMES_PATH, &volumes, e) != 0)
		return e->code;
	dom_each(r->projects, project) {
		AUTO_FREE char *path = client_path(PROJECTS_PATH, dom_text(project, "id", ""), "");
		char when[32];
		if (!gets_data_of_backup(r, project, dom_find(volumes, "volumes")))
			continue;
		if (get(r, path, &stored, e) != 0)
			return e->code;
		const struct dom *releases = dom_find(stored, "releases");
		if (!dom_first(releases) || !releases->first->next)
			continue;
		backups = backups ? backups : list_backups(r);
		const int64_t saved_us =
			(int64_t)dom_number(find_backup(backups, project), "unix_us", 0);
		time_iso(saved_us, when);
		const int64_t number =
			trial_rules_release_at(dom_json_value(r->arena, releases), when);
		if (number != 0 && number != (int64_t)dom_number(stored, "current", 0) &&
		    began_between(releases, saved_us, r->restored_us))
			dom_put_text(project, "fitting",
				     arena_printf(r->arena, "%lld", (long long)number));
	}
	return 0;
}

static const char *project_flag(const struct recovery_run *r, const struct dom *project)
{
	return arena_printf(r->arena, "--project-name=%s", dom_text(project, "name", ""));
}

static const char *group_flag(const struct recovery_run *r, const struct dom *project)
{
	const struct str id = str_of(dom_text(project, "id", "/"));
	return arena_printf(r->arena, "--group=%.*s", (int)MAX(str_rfind(id, '/'), (ssize_t)1),
			    id.p);
}

static bool has_lost_volume(const struct dom *project, const struct dom *volumes)
{
	dom_each(volumes, v)
		if (is_within(v, project) && (cstr_eq(dom_text(v, "state", ""), "UNREACHABLE") ||
					      cstr_eq(dom_text(v, "state", ""), "MISSING")))
			return true;
	return false;
}

/* ---- volumes ---- */

/* Nothing is stopped or rolled back here: both would wait for the tasks of the old servers. */
static int review_projects(struct recovery_run *r, struct err *e)
{
	struct dom *volumes;
	if (get(r, VOLUMES_PATH, &volumes, e) != 0)
		return e->code;
	dom_each(r->projects, p) {
		dom_put_bool(p, "lacks", has_lost_volume(p, dom_find(volumes, "volumes")));
		if (dom_find(p, "fitting") && !dom_true(p, "lacks"))
			printf("Warning: the data of %s is of release %s, and its code is newer. "
			       "To return the code too, run `dcos compose rollback %s %s %s`\n",
			       dom_text(p, "id", ""), dom_text(p, "fitting", ""),
			       project_flag(r, p), group_flag(r, p), dom_text(p, "fitting", ""));
	}
	return 0;
}

static int restore_volumes(struct recovery_run *r, bool *out_are_back, struct err *e)
{
	volume_Operation restore = off_site(r, volume_Operation_Type_BACKUP_RESTORE);
	struct err why = { 0 };
	restore.without_log = r->cli->flags.without_log;
	if (await_agent(r, e) != 0 || find_fitting_releases(r, e) != 0)
		return e->code;
	*out_are_back = cli_volumes_run(r->cli, &restore, -1, NULL, &why) == 0;
	if (!*out_are_back)
		(void)fprintf(stderr, "%s\n", why.text);
	r->is_partial |= !*out_are_back;
	return review_projects(r, e);
}

/* ---- the old servers ---- */

/* If the former server of the store is gone, an empty store begins on another. */
static char *choose_store(struct recovery_run *r, const struct dom *nodes, const char *former)
{
	struct str dir = str_of(former);
	const struct str node = str_cut(&dir, ':');
	dom_each(nodes, n)
		if (str_eq_c(node, n->text))
			return (char *)former;
	return arena_printf(r->arena, "%s:" STR_FMT, nodes->first ? nodes->first->text : "",
			    STR_ARG(dir));
}

/* The schedule takes the file's repository and key, which may be newer than the restored ones. */
static int resume_backups(struct recovery_run *r, struct err *e)
{
	const char *repository = recovery_file_value(&r->file, "RESTIC_REPOSITORY");
	volume_Operation set = { .type = volume_Operation_Type_BACKUP_SCHEDULE,
				 .force = true, /* the file stays valid */
				 .passphrase = r->file.passphrase,
				 .restic_env = arena_array(r->arena, char *, r->file.env_count) };
	const char *usual = arena_printf(r->arena, "RESTIC_PASSWORD=%s", r->file.passphrase);
	struct dom *overview, *nodes;
	if (get(r, "/dcos/v1/backups", &overview, e) != 0 || list_nodes(r, &nodes, e) != 0)
		return e->code;
	set.store = choose_store(r, nodes, dom_text(overview, "schedule.store", ""));
	if (!cstr_eq(repository, dom_text(overview, "schedule.restic", "")))
		set.restic = (char *)repository;
	for (char **line = r->file.env; line < r->file.env + r->file.env_count; line++)
		if (!cstr_starts(*line, "RESTIC_REPOSITORY=") && !cstr_eq(*line, usual))
			set.restic_env[set.restic_env_count++] = *line;
	if (cli_volumes_run(r->cli, &set, -1, NULL, e) != 0)
		return err_wrap(e, "backups stay paused");
	printf("Backups go on, into %s and off site\n", set.store);
	return 0;
}

/* Resuming the backups comes last, as it ends the recovery. */
static int succeed_old_servers(struct recovery_run *r, const struct dom *old, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	struct dom *hooks;
	dom_each(old, node) {
		if (!run_dcos(r, DCOS("node", "decommission", "--yes", node->key)))
			return err_set(e, E_IO,
				       "the old server %s was not removed; repeat this command",
				       node->text);
		printf("Removed the old server %s\n", node->text);
	}
	if (get(r, "/dcos/v1/address-hooks", &hooks, e) != 0)
		return e->code;
	dom_each(hooks, hook)
		if (cstr_eq(dom_text(hook, "state", ""), "paused"))
			(void)run_dcos(
				r, DCOS("domain", "hook", "resume", dom_text(hook, "name", "")));
	if (client_call(r->cli, PUT, "/kv/v1/keys/" RECOVERY_KEY_CONFIRMED,
			arena_printf(r->arena, "%lld", (long long)r->restored_us), NULL, &a,
			e) != 0)
		return e->code;
	return resume_backups(r, e);
}

static bool are_gone(struct recovery_run *r, const struct dom *old)
{
	AUTO_BUF struct buf question = BUF_INIT;
	buf_puts(&question, "Are all old servers gone for good");
	dom_each(old, node)
		buf_printf(&question, "%s%s%s", node == old->first ? " (" : ", ", node->text,
			   node->next ? "" : ")");
	buf_puts(&question, "? This cluster then takes over their backups and DNS hooks.");
	return (r->cli->flags.yes || isatty(STDIN_FILENO)) &&
	       cli_confirm(r->cli, buf_cstr(&question), &(struct err){ 0 }) == 1;
}

/* ---- verdicts ---- */

static bool all_work(const struct dom *rows)
{
	dom_each(rows, row)
		if (!verdicts_row_is(row, "working") &&
		    !cstr_eq(dom_text(row, "evidence", ""), "idle"))
			return false;
	return true;
}

/* A site fails its probe while the services behind it start, so a failure counts only at the end. */
static int await_project(struct recovery_run *r, const struct dom *project, int64_t end_us,
			 struct dom **out_rows, struct err *e)
{
	const struct verdicts_wait w = { .project = dom_text(project, "id", ""),
					 .timeout_us = PROBE_US };
	for (; verdicts_await(r->cli, &w, r->arena, out_rows, e) == 0; client_pause(r->cli, SEC))
		if (all_work(*out_rows) || dom_true(project, "lacks") || time_now_us() > end_us)
			return 0;
	return e->code;
}

static int print_verdicts(struct recovery_run *r, struct err *e)
{
	const int64_t end_us = time_now_us() + SERVICES_US;
	struct table *t = table_new("<PROJECT|<SERVICE|~SITE|<VERDICT|<EVIDENCE");
	int rc = 0;
	puts("Waiting for the services, at most five minutes");
	(void)fflush(stdout);
	dom_each(r->projects, project) {
		struct dom *rows = NULL;
		rc = rc != 0 ? rc : await_project(r, project, end_us, &rows, e);
		r->is_partial |= !all_work(rows);
		dom_each(rows, row) {
			const struct dom *site = dom_first(dom_find(row, "sites"));
			table_add(t, (const char *[]){ dom_text(project, "id", ""), row->key,
						       dom_text(site, "site", ""),
						       dom_text(row, "verdict", ""),
						       dom_text(row, "reason", "") });
		}
	}
	table_print(t);
	table_free(t);
	return rc;
}

/* ---- commands ---- */

static int begin(struct recovery_run *r, struct dom **out_progress, struct err *e)
{
	struct dom *listed;
	if (recovery_file_read(r->arena, r->cli->args[0], &r->file, e) != 0 ||
	    get(r, RECOVERY_PATH, out_progress, e) != 0 ||
	    get(r, PROJECTS_PATH "?brief=true", &listed, e) != 0)
		return e->code;
	if (!cstr_eq(dom_text(*out_progress, "cluster_id", ""), r->file.cluster_id))
		return err_set(e, E_CONFLICT,
			       "'%s' belongs to another cluster; on a server without an "
			       "installation, give it to `dcos-node install server --restore`",
			       r->cli->args[0]);
	r->restored_us = (int64_t)dom_number(*out_progress, "restored_us", 0);
	r->projects = dom_find(listed, "projects");
	return 0;
}

/* The first backup in the new store runs on after this command. `dcos status` reports a failure. */
static int begin_backup(struct recovery_run *r, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	return client_call(r->cli, POST, VOLUMES_PATH "/operations", "{\"type\":\"BACKUP_CREATE\"}",
			   NULL, &a, e);
}

static int cmd_recover(struct cli *c, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct recovery_run r = { .cli = c, .arena = &a };
	struct dom *progress = NULL, *old = NULL;
	bool are_back = true;
	if (begin(&r, &progress, e) != 0)
		return e->code;
	const bool is_pending = dom_true(progress, "pending");
	if (!is_pending)
		puts("This cluster makes its own backups, so nothing is left to recover.");
	else if (restore_volumes(&r, &are_back, e) != 0 || list_old_nodes(&r, &old, e) != 0)
		return e->code;
	const bool takes_over = is_pending && !dom_true(progress, "rehearsal");
	const bool may_end = are_back || c->flags.abandon_volumes;
	const bool ends = takes_over && may_end && are_gone(&r, old);
	if ((ends && succeed_old_servers(&r, old, e) != 0) || print_verdicts(&r, e) != 0 ||
	    (ends && begin_backup(&r, e) != 0))
		return e->code;
	if (takes_over && !ends)
		printf("\nBackups and DNS hooks stay paused, as the old servers may still run. "
		       "Once those are gone for good,\n%srun: dcos backup recover --yes %s\n",
		       may_end ? "" : "and the causes above are removed (or add --partial), ",
		       c->args[0]);
	c->exit_code = r.is_partial ? RECOVERY_EXIT_PARTIAL : 0;
	return 0;
}

static int cmd_recovery_file(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	const char *file = c->argc > 0 && !cstr_eq(c->args[0], "-") ? c->args[0] : NULL;
	const int rc = client_get(c, RECOVERY_FILE_PATH, &a, e);
	if (rc == E_NOTFOUND)
		return err_set(e, E_UNSUPPORTED,
			       "the leading master is older than 0.6.0, and has no recovery file; "
			       "see `dcos-node help upgrades`");
	if (rc != 0)
		return rc;
	if (!file) {
		(void)fwrite(a.body, 1, a.len, stdout);
		return 0;
	}
	if (file_write(file, 0600, str_n(a.body, a.len), e) != 0)
		return e->code;
	printf("Wrote '%s'. It opens all backups and secrets: keep it outside the cluster, as in a "
	       "password manager.\n",
	       file);
	return 0;
}

/* clang-format off */
static const struct flag recover_flags[] = {
	{ "partial",     FLAG_BOOL, FLAG_AT(abandon_volumes), NULL, 0, 0, NULL, "resume the backups although some volumes are not back" },
	{ "without-log", FLAG_BOOL, FLAG_AT(without_log),     NULL, 0, 0, NULL, "restore databases as of the backup, without their later commits" },
	{ "yes",         FLAG_BOOL, FLAG_AT(yes),             NULL, 0, 0, NULL, "the old servers are gone for good" },
	FLAG_END,
};
const struct command recover_commands[] = {
	{ "backup recover",       "<file>",   1, 1, recover_flags, cmd_recover,       "Finish `install --restore` with a recovery file" },
	{ "backup recovery-file", "[<file>]", 0, 1, NULL,          cmd_recovery_file, "Write the one file that brings the cluster back" },
	CMD_END,
};
/* clang-format on */
