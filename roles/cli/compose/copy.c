/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos compose cp`. A tar stream passes between a tool in the container and a child process here;
 * for "-" it is our standard input or output.
 */
#include <sys/stat.h>

#include "roles/cli/compose/instances.h"
#include "roles/cli/compose/piped.h"
#include "roles/runtime/container/parcel.h"

struct copy_end {
	const char *service; /* NULL: this machine */
	const char *path;
};

struct copy_order {
	struct project *project;
	struct copy_end from, to;
};

/* As in Docker, "/a:b" and "./a:b" are local paths. */
static struct copy_end end_of(struct arena *a, const char *word)
{
	struct str path = str_of(word), service = str_cut(&path, ':');
	if (!path.p || word[0] == '/' || word[0] == '.')
		return (struct copy_end){ NULL, word };
	return (struct copy_end){ arena_str(a, service), path.len > 0 ? path.p : "/" };
}

static bool is_stream(struct copy_end end)
{
	return !end.service && cstr_eq(end.path, "-");
}

static int pack_here(const void *arg, int fd, struct err *e)
{
	const struct copy_order *o = arg;
	return parcel_pack(o->from.path, o->project->cli->flags.follow, fd, e);
}

static int unpack_here(const void *arg, int fd, struct err *e)
{
	const struct copy_order *o = arg;
	return parcel_unpack(fd, &(struct parcel_target){ .path = o->to.path }, e);
}

static int copy_out(const struct copy_order *o, const struct service_instance *from, struct err *e)
{
	struct piped local = { .fd = STDOUT_FILENO };
	struct err there = { 0 }, here = { 0 };
	const struct tool_call call = {
		.words = { "pack", o->project->cli->flags.follow ? "follow" : "plain",
			   o->from.path },
		.out_fd = &local.fd,
	};
	if (is_stream(o->to))
		return instances_run_tool(o->project, from, &call, NULL, e);
	if (piped_start(&local, unpack_here, o, false, e) != 0)
		return e->code;
	(void)instances_run_tool(o->project, from, &call, NULL, &there);
	(void)piped_wait(&local, &here);
	return piped_first_cause(&there, &here, e);
}

static int copy_in(const struct copy_order *o, const struct service_instance *to, struct err *e)
{
	static const struct tool_call id = { .words = { "id" }, .as_service = true };
	struct piped local = { .fd = STDIN_FILENO };
	struct err there = { 0 }, here = { 0 };
	const char *owner = "packed";
	if (o->project->cli->flags.compose.archive &&
	    instances_run_tool(o->project, to, &id, &owner, e) != 0)
		return e->code;
	if (cstr_eq(owner, "0:0")) /* as in Docker for a service that names no user */
		owner = "packed";
	const struct tool_call call = {
		.words = { "unpack", is_stream(o->from) ? "archive" : "file", owner, o->to.path },
		.in_fd = &local.fd,
	};
	if (is_stream(o->from))
		return instances_run_tool(o->project, to, &call, NULL, e);
	if (piped_start(&local, pack_here, o, true, e) != 0)
		return e->code;
	/* The tool may finish before it has read the padding at the stream's end. */
	bool unpacked = instances_run_tool(o->project, to, &call, NULL, &there) == 0;
	(void)piped_wait(&local, &here);
	return unpacked ? 0 : piped_first_cause(&here, &there, e);
}

static int copy(const struct copy_order *o, const struct service_instance *instance, struct err *e)
{
	const struct cli_flags *f = &o->project->cli->flags;
	const char *name = instances_name(o->project, instance);
	int rc = f->dry_run      ? 0
		 : o->to.service ? copy_in(o, instance, e)
				 : copy_out(o, instance, e);
	if (rc == 0)
		(void)fprintf(stderr, "%s %s%s%s to %s%s%s\n", f->dry_run ? "Would copy" : "Copied",
			      o->from.service ? name : "", o->from.service ? ":" : "", o->from.path,
			      o->to.service ? name : "", o->to.service ? ":" : "", o->to.path);
	return rc;
}

int compose_cmd_cp(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	struct service_instance *all = NULL;
	if (project_open_running(&p, c, NEEDS_NAME, 0, e) != 0)
		return e->code;
	const struct copy_order o = { &p, end_of(&p.compose.arena, c->args[0]),
				      end_of(&p.compose.arena, c->args[1]) };
	if (!o.from.service == !o.to.service)
		return err_set(e, E_USAGE,
			       "exactly one of the two paths must be in a service; write it as "
			       "SERVICE:PATH");
	if (instances_of(&p, o.to.service ? o.to.service : o.from.service, &all, e) != 0)
		return e->code;
	if (is_stream(o.from) && all->next)
		return err_set(e, E_USAGE,
			       "%s has several instances, and standard input can go only to one; "
			       "choose it with --index",
			       o.to.service);
	/* As in Docker, files go to all instances, and come from the first. */
	for (const struct service_instance *one = all; one; one = o.to.service ? one->next : NULL)
		if (copy(&o, one, e) != 0)
			return e->code;
	return 0;
}
