/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/layer_data.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>

#include "net/dom_json.h"
#include "roles/cli/client_int.h"
#include "roles/cli/volumes.h"
#include "roles/compose/release/data_list.h"
#include "roles/compose/release/plan.h"
#include "roles/runtime/container/parcel.h"
#include "roles/runtime/container/stray_database.h"

#define SEARCH_US       (5 * SEC) /* a container that hangs must not hold up its repair */
#define TIMEOUTS_MAX    2         /* a whole server may hang */
#define COPIES_MAX      4
#define SCRATCH         "/tmp"
#define LINE_OF_WORKDIR 2 /* in the search's answer */

/* The search enters no mounted directory, but sees a file that is mounted by itself. */
static bool is_mounted(struct project *p, const struct dom *app, const char *path)
{
	dom_each(dom_at(app, "container.volumes"), mount)
		if (cstr_eq(compose_path(&p->compose, "/", dom_text(mount, "containerPath", "")),
			    path))
			return true;
	return false;
}

/* A container that has ended has no files to lose. */
static bool still_runs(struct project *p, const struct service_instance *one)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path =
		client_path(COMPOSE_MARATHON "/v2/apps", json_str(one->app, "id", ""), "/tasks");
	if (client_get(p->cli, path, &a, &(struct err){ 0 }) != 0)
		return true;
	dom_each(dom_json_read(&p->facts, json_at(answer_json(&a), "tasks")), task)
		if (cstr_eq(dom_text(task, "id", ""), json_str(one->task, "id", NULL)))
			return cstr_eq(dom_text(task, "state", ""), "TASK_RUNNING");
	return false;
}

struct dom *layer_data_find(struct project *p, const struct service_instance *one, struct err *why)
{
	const struct tool_call call = { .words = { "database" },
					.as_service = true,
					.timeout_us = SEARCH_US };
	const int64_t usual_us = p->cli->timeout_us;
	const char *text = "";
	p->cli->timeout_us = SEARCH_US;
	const int rc = one->number == 1 ? instances_run_tool(p, one, &call, &text, why) : 0;
	p->cli->timeout_us = usual_us;
	if (rc == 0 || (rc != E_TIMEOUT && rc != E_DENIED && !still_runs(p, one)))
		*why = (struct err){ 0 };
	const struct dom *app = dom_json_read(&p->facts, one->app);
	struct dom *paths = dom_new(&p->facts, DOM_LIST);
	struct str rest = str_of(text);
	for (int line = 1; rest.len > 0; line++) {
		const char *path = arena_str(&p->facts, str_cut(&rest, '\n'));
		if (line != LINE_OF_WORKDIR && path[0] == '/' &&
		    !data_list_excludes(dom_find(p->services, one->service), path) &&
		    !data_list_excludes(app, path) && !is_mounted(p, app, path))
			dom_put_text(paths, NULL, path);
	}
	return paths;
}

/* ---- copying the files ---- */

static int open_scratch(int *out_fd, struct err *e)
{
	char path[] = SCRATCH "/dcos-XXXXXX";
	*out_fd = mkostemp(path, O_CLOEXEC);
	return *out_fd < 0 || unlink(path) != 0 ? err_sys(e, "create a file in " SCRATCH) : 0;
}

/* The caller closes *out_fd, also after an error. */
static int fetch(struct project *p, const struct service_instance *one, const char *path,
		 int *out_fd, struct err *e)
{
	const struct tool_call pack = { .words = { "pack", "plain", path },
					.as_service = true,
					.out_fd = out_fd };
	if (open_scratch(out_fd, e) != 0 || instances_run_tool(p, one, &pack, NULL, e) != 0)
		return e->code;
	return lseek(*out_fd, 0, SEEK_SET) != 0 ? err_sys(e, "read the copy") : 0;
}

static int operate(struct project *p, volume_Operation o, int fd, struct err *e)
{
	const bool was_quiet = p->cli->flags.quiet;
	p->cli->flags.quiet = true;
	const int rc = cli_volumes_run(p->cli, &o, fd, NULL, e);
	p->cli->flags.quiet = was_quiet;
	return rc;
}

/* The service's other volumes are on its present server. */
static int import(struct project *p, const struct service_instance *one, const char *volume, int fd,
		  struct err *e)
{
	const volume_Operation o = { .type = volume_Operation_Type_IMPORT,
				     .volume = (char *)volume,
				     .node = (char *)json_str(one->task, "slaveId", NULL) };
	return operate(p, o, fd, e);
}

/* The caller closes *out_fd, also after an error. */
static int join(const struct parcel_part *parts, size_t count, int *out_fd, struct err *e)
{
	if (open_scratch(out_fd, e) != 0 || parcel_join(parts, count, *out_fd, e) != 0)
		return e->code;
	return lseek(*out_fd, 0, SEEK_SET) != 0 ? err_sys(e, "read the copy") : 0;
}

static const char *const sqlite_suffixes[] = { "", "-wal", "-journal" };

/* Fetched archives, which their owner closes. */
struct layer_parts {
	struct parcel_part *rows;
	size_t count;
};

/* Only the database's own files: the directory of a SQLite file may hold the whole program, and mounts. */
static int fetch_database(struct project *p, const struct service_instance *one, const char *path,
			  const char *place, struct layer_parts *parts, struct err *e)
{
	const bool is_directory = str_ends(str_of(path), STR(STRAY_DATABASE_DIRECTORY));
	if (is_directory)
		path = arena_printf(&p->facts, "%s/.", compose_path(&p->compose, path, ".."));
	for (size_t i = 0; i < (is_directory ? 1 : ARRAY_LEN(sqlite_suffixes)); i++) {
		AUTO_FD int file = -1;
		const int rc =
			fetch(p, one, arena_printf(&p->facts, "%s%s", path, sqlite_suffixes[i]),
			      &file, e);
		if (rc == 0)
			parts->rows[parts->count++] = (struct parcel_part){ MOVE_FD(file), place };
		else if (rc != E_IO || i == 0)
			return rc;
	}
	return 0;
}

/* The files of the first database's directory are at the top, and each other database has a numbered directory. */
static int fetch_databases(struct project *p, const struct service_instance *one,
			   const struct dom *paths, struct layer_parts *parts, struct err *e)
{
	const char *first = compose_path(&p->compose, paths->first->text, "..");
	int number = 1;
	parts->rows = arena_array(&p->facts, struct parcel_part,
				  paths->count * ARRAY_LEN(sqlite_suffixes));
	dom_each(paths, path) {
		const bool is_apart = !cstr_eq(compose_path(&p->compose, path->text, ".."), first);
		const char *place =
			is_apart ? arena_printf(&p->facts, "database-%d", ++number) : ".";
		if (fetch_database(p, one, path->text, place, parts, e) != 0)
			return e->code;
	}
	return 0;
}

static int put_in_trash(struct project *p, const struct service_instance *one,
			const struct dom *paths, const char *volume, struct err *e)
{
	AUTO_FD int fd = -1;
	const volume_Operation removal = { .type = volume_Operation_Type_REMOVE,
					   .volume = (char *)volume };
	struct layer_parts parts = { 0 };
	if (compose_has_volume(&p->to, volume))
		return err_set(e, E_CONFLICT, "the volume %s exists", volume);
	const bool failed =
		fetch_databases(p, one, paths, &parts, e) || join(parts.rows, parts.count, &fd, e);
	for (size_t i = 0; i < parts.count; i++)
		(void)close(parts.rows[i].fd);
	return failed || import(p, one, volume, fd, e) || operate(p, removal, -1, e) ? e->code : 0;
}

/* ---- the guard ---- */

/* The innermost mount of the new files that holds the path, or NULL. */
static const struct dom *new_mount(struct project *p, const char *service, const char *path)
{
	const struct dom *found = NULL;
	dom_each(dom_find(dom_find(p->services, service), "volumes"), mount) {
		const char *target = compose_path(&p->compose, "/", dom_text(mount, "target", ""));
		if (cstr_starts(path, target) && strchr("/", path[strlen(target)]) &&
		    strlen(target) > strlen(dom_text(found, "target", "")))
			found = mount;
	}
	return found;
}

/* NULL unless the mount is of a whole volume of the cluster. */
static const char *volume_of(struct project *p, const struct service_instance *one,
			     const struct dom *mount)
{
	struct compose *c = &p->compose;
	const char *key = dom_text(mount, "source", NULL);
	if (!cstr_eq(dom_text(mount, "type", ""), "volume") || dom_at(mount, "volume.subpath"))
		return NULL;
	if (!key)
		return compose_volume_for(c, json_str(one->app, "id", ""),
					  compose_path(c, "/", dom_text(mount, "target", "")) + 1);
	const struct dom *declared = dom_find(dom_find(c->model, "volumes"), key);
	return dom_find(declared, "driver_opts") ? NULL : compose_volume_name(c, &p->to, declared);
}

/* Where the directory of a database goes. Without a volume, `obstacle` may say why. */
struct layer_heir {
	const char *directory, *volume;
	const char *subpath; /* NULL: the whole volume */
	const char *obstacle;
};

/* The files of ./data could be a developer's database, or new code, so nothing is mixed with them. */
static struct layer_heir find_heir(struct project *p, yyjson_val *plan,
				   const struct service_instance *one, const char *path)
{
	const struct dom *mount = new_mount(p, one->service, path);
	struct layer_heir heir = { .directory = compose_path(&p->compose, "/",
							     dom_text(mount, "target", "")),
				   .volume = volume_of(p, one, mount) };
	yyjson_val *row;
	size_t i, n;
	yyjson_arr_foreach(json_at(plan, "subpaths"), i, n, row) {
		if (!cstr_eq(json_str(row, "app", ""), json_str(one->app, "id", "")) ||
		    !cstr_eq(json_str(row, "target", ""), heir.directory) ||
		    cstr_eq(heir.directory, path))
			continue;
		if (json_bool(row, "bringsFiles", false))
			heir.obstacle = "the project's directory has files of its own";
		else
			heir.volume = json_str(row, "volume", NULL);
		heir.subpath = json_str(row, "subpath", NULL);
	}
	return heir;
}

static bool have_same_bytes(int a, int b)
{
	char of_a[16 * KIB], of_b[sizeof(of_a)];
	for (off_t at = 0;;) {
		const ssize_t n = pread(a, of_a, sizeof(of_a), at);
		if (n < 0 || pread(b, of_b, sizeof(of_b), at) != n ||
		    memcmp(of_a, of_b, (size_t)n) != 0)
			return false;
		if (n == 0)
			return true;
		at += n;
	}
}

/* The service keeps running, so only two equal copies show that no write has torn them. */
static int fetch_at_rest(struct project *p, const struct service_instance *one, const char *path,
			 int *out_fd, bool *out_is_torn, struct err *e)
{
	if (fetch(p, one, path, out_fd, e) != 0)
		return e->code;
	for (int attempt = 0; attempt < COPIES_MAX; attempt++) {
		AUTO_FD int earlier = MOVE_FD(*out_fd);
		if (fetch(p, one, path, out_fd, e) != 0)
			return e->code;
		if (have_same_bytes(earlier, *out_fd))
			return 0;
	}
	*out_is_torn = true;
	return 0;
}

/* Replaces the archive *fd, which the caller closes. */
static int move_below(const char *subpath, int *fd, struct err *e)
{
	AUTO_FD int whole = MOVE_FD(*fd);
	return join(&(struct parcel_part){ whole, subpath }, 1, fd, e);
}

static int take_over(struct project *p, const struct service_instance *one, struct layer_heir heir,
		     struct err *e)
{
	const char *directory = heir.directory, *volume = heir.volume;
	AUTO_FD int fd = -1;
	bool may_be_torn = false;
	if (fetch_at_rest(p, one, arena_printf(&p->facts, "%s/.", directory), &fd, &may_be_torn,
			  e) != 0 ||
	    (heir.subpath && move_below(heir.subpath, &fd, e) != 0) ||
	    import(p, one, volume, fd, e) != 0)
		return err_set(e, e->code,
			       "nothing was deployed, as the database in %.100s of %s cannot be "
			       "copied: %.200s; "
			       "to deploy without it, add --force, or push with -o force",
			       directory, one->service, arena_strdup(&p->facts, e->text));
	compose_warn(&p->compose, NULL,
		     "the new volume %s has taken over %s of %s, with its database; what the old "
		     "container writes from now on is lost%s",
		     volume, directory, one->service,
		     may_be_torn ? ". The service wrote during the copy, so check the database"
				 : "");
	return 0;
}

static bool is_refused(const struct project *p, const struct dom *order)
{
	return json_bool(answer_json(&p->stored), "strict", false) && !dom_find(order, "restore") &&
	       !p->cli->flags.force && !p->cli->flags.yes;
}

static const char *listed(struct project *p, const struct dom *paths)
{
	AUTO_BUF struct buf text = BUF_INIT;
	dom_each(paths, path)
		buf_printf(&text, "%s%s", text.len > 0 ? " and " : "", path->text);
	return arena_strdup(&p->facts, buf_cstr(&text));
}

static void discard(struct project *p, const struct service_instance *one, const struct dom *paths)
{
	const char *trash = arena_printf(&p->facts, "%s.discarded", json_str(one->app, "id", ""));
	struct err why = { E_BUSY, "another release is under way" };
	/* An import would wait for the release that this one may have to repair. */
	const bool is_idle =
		json_at(yyjson_arr_get_last(json_at(answer_json(&p->stored), "releases")), "ended");
	const char *sequel =
		is_idle && put_in_trash(p, one, paths, trash, &why) == 0
			? arena_printf(&p->facts,
				       "For 7 days, `dcos volume restore %s` brings its files back",
				       trash)
			: arena_printf(&p->facts, "It was not saved: %s", why.text);
	compose_warn(&p->compose, NULL,
		     "this release discards the database %s in the container of %s, as any restart "
		     "would. %s",
		     listed(p, paths), one->service, sequel);
}

/*
 * Takes the databases that a new volume has taken over out of `paths`. A volume takes one directory,
 * which `filled` maps it to.
 */
static int fill_volumes(struct project *p, yyjson_val *plan, const struct service_instance *one,
			struct dom *paths, struct dom *filled, struct err *e)
{
	dom_each(paths, path) {
		const struct layer_heir heir = find_heir(p, plan, one, path->text);
		const char *source = arena_printf(&p->facts, "%s:%s", one->service, heir.directory);
		const struct dom *taken = heir.volume ? dom_find(filled, heir.volume) : NULL;
		if (heir.obstacle)
			compose_warn(&p->compose, NULL,
				     "the mount at %s does not take over %s of %s, as %s",
				     heir.directory, path->text, one->service, heir.obstacle);
		if (!heir.volume)
			continue;
		if (taken ? !cstr_eq(taken->text, source)
			  : compose_has_volume(&p->to, heir.volume)) {
			compose_warn(
				&p->compose, NULL,
				"the volume %s exists already, so %s starts on that volume's data, "
				"without the rows of %s",
				heir.volume, one->service, path->text);
		} else if (taken || take_over(p, one, heir, e) == 0) {
			dom_put_text(filled, heir.volume, source);
			dom_remove(paths, path);
		} else if (!p->cli->flags.force) {
			return e->code;
		}
	}
	return 0;
}

static bool is_in_use(const struct project *p, const char *volume)
{
	yyjson_val *v;
	size_t i, n;
	yyjson_arr_foreach(p->to.volumes, i, n, v)
		if (cstr_eq(json_str(v, "name", ""), volume) &&
		    !cstr_eq(json_str(v, "state", ""), "TRASH") && json_at(v, "users.0"))
			return true;
	return false;
}

/* A volume that exists may be of a release that has failed after its takeover. */
static int check_strictly(struct project *p, yyjson_val *plan, const struct service_instance *one,
			  const struct dom *paths, struct err *e)
{
	dom_each(paths, path) {
		const char *volume = find_heir(p, plan, one, path->text).volume;
		if (!volume || is_in_use(p, volume))
			return err_set(e, E_CONFLICT,
				       "the project is strict, and this release would discard the "
				       "database %.200s "
				       "of %s, which is in no volume; mount a new named volume at "
				       "its directory, "
				       "list the path in the service's label " DATA_LIST_LABEL
				       ", add --yes, or push with -o yes",
				       path->text, one->service);
		if (compose_has_volume(&p->to, volume))
			return err_set(
				e, E_CONFLICT,
				"the project is strict, and %s would start on the existing volume "
				"%s, without "
				"its database %.100s; for a new volume that takes it over, run "
				"`dcos volume remove %s`, or else add --yes, or push with -o yes",
				one->service, volume, path->text, volume);
	}
	return 0;
}

static bool is_replaced(struct project *p, yyjson_val *plan, const struct service_instance *one)
{
	const struct compose_target changes = { .apps = json_at(plan, "changes") };
	yyjson_val *change = compose_find_app(&changes, json_str(one->app, "id", ""));
	return (change && !release_plan_only_scales(change)) ||
	       dom_lists(dom_json_read(&p->facts, json_at(plan, "restarts")), one->service);
}

/* A clone's data is a copy, and `remote --volume ''` lets pushes keep nothing. */
bool layer_data_may_be_lost(const struct project *p, const struct dom *order)
{
	yyjson_val *record = p->is_stored ? answer_json(&p->stored) : NULL;
	return json_at(record, "releases.0") && !json_at(record, "clone") &&
	       (!dom_true(p->stand_ins, "isDockerfile") || dom_at(order, "inherited.volumes"));
}

/* The databases of a service that the release replaces. */
struct layer_finding {
	struct layer_finding *next;
	const struct service_instance *one;
	struct dom *paths;
};

static struct layer_finding *search_replaced(struct project *p, yyjson_val *plan)
{
	struct layer_finding *first = NULL, **end = &first;
	struct dom *named = p->named;
	p->named = dom_new(&p->facts, DOM_LIST); /* the plan may replace other services too */
	const struct service_instance *one = instances_running(p);
	p->named = named;
	for (int timeouts = 0; one && !p->cli->interrupted; one = one->next) {
		struct err why = { E_TIMEOUT, "other containers have not answered" };
		if (one->number != 1 || !is_replaced(p, plan, one))
			continue;
		struct dom *paths = timeouts < TIMEOUTS_MAX ? layer_data_find(p, one, &why) : NULL;
		timeouts += why.code == E_TIMEOUT;
		if (why.code != 0) {
			compose_warn(&p->compose, NULL, "%s was not searched for a database: %s",
				     one->service, why.text);
			continue;
		}
		*end = arena_new(&p->facts, struct layer_finding);
		**end = (struct layer_finding){ .one = one, .paths = paths };
		end = &(*end)->next;
	}
	return first;
}

/* All refusals come first, since a volume that has been filled grows stale. */
static int guard_replaced(struct project *p, const struct dom *order, yyjson_val *plan,
			  struct err *e)
{
	const struct layer_finding *all = search_replaced(p, plan);
	struct dom *filled = dom_new(&p->facts, DOM_MAP);
	for (const struct layer_finding *f = all; f && is_refused(p, order); f = f->next)
		if (check_strictly(p, plan, f->one, f->paths, e) != 0)
			return e->code;
	for (const struct layer_finding *f = all; f && !p->cli->interrupted; f = f->next) {
		if (fill_volumes(p, plan, f->one, f->paths, filled, e) != 0)
			return e->code;
		if (f->paths->first)
			discard(p, f->one, f->paths);
	}
	return p->cli->interrupted ? err_set(e, E_CONFLICT, "nothing was deployed") : 0;
}

static void guard_on_fatal_signal(struct loop *l UNUSED, int signo, void *arg UNUSED)
{
	(void)signal(signo, SIG_DFL);
	(void)raise(signo);
}

/*
 * A session catches this signal for good. So it is blocked if it was ignored, as under nohup.
 * Returns whether it would have ended the process.
 */
static bool preserve_signal(struct loop *l, int signo)
{
	struct sigaction before;
	sigset_t set;
	if (sigaction(signo, NULL, &before) != 0)
		return false;
	if (before.sa_handler == SIG_IGN && sigemptyset(&set) == 0 && sigaddset(&set, signo) == 0) {
		loop_signal(l, signo, guard_on_fatal_signal,
			    NULL); /* its first handler unblocks it */
		(void)sigprocmask(SIG_BLOCK, &set, NULL);
	}
	return before.sa_handler == SIG_DFL;
}

int layer_data_guard(struct project *p, const struct dom *order, yyjson_val *plan, struct err *e)
{
	struct err ignored = { 0 }; /* the release itself reports a refusal */
	if (json_bool(plan, "refused", false) ||
	    (!json_at(plan, "changes.0") && !json_at(plan, "restarts.0")) ||
	    project_survey(p, &ignored) != 0)
		return 0;
	const bool ends_on_term = preserve_signal(p->cli->loop, SIGTERM),
		   ends_on_hangup = preserve_signal(p->cli->loop, SIGHUP);
	const int rc = guard_replaced(p, order, plan, e);
	if (ends_on_term)
		loop_signal(p->cli->loop, SIGTERM, guard_on_fatal_signal, NULL);
	if (ends_on_hangup)
		loop_signal(p->cli->loop, SIGHUP, guard_on_fatal_signal, NULL);
	return rc;
}
