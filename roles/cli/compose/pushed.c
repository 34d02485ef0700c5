/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/pushed.h"

#include <stdio.h>

#include "net/dom_json.h"
#include "roles/cli/compose/instances.h"
#include "roles/cli/compose/stand_ins.h"
#include "roles/runtime/container/stray_database.h"

/* The volume is filled before the service mounts it, so no open database is overwritten. */
static void print_way(struct project *p, const char *service, const char *directory,
		      const struct dom *kept)
{
	AUTO_BUF struct buf flags = BUF_INIT;
	const char *command = project_command(p);
	struct dom *volume = dom_new(&p->facts, DOM_MAP);
	volume->key = compose_volume_key(&p->facts, directory);
	dom_put_text(volume, "name", arena_printf(&p->facts, "%s_%s", p->name, volume->key));
	const char *name = compose_volume_name(&p->compose, &p->to, volume);
	dom_each(kept, path)
		buf_printf(&flags, " --volume %s", dom_text(path, "", ""));
	buf_printf(&flags, " --volume %s", directory);
	if (!dom_true(p->stand_ins, "isDockerfile")) {
		name = compose_volume_for(
			&p->compose, compose_id(&p->compose, p->to.group, service), directory + 1);
		buf_reset(&flags);
		buf_printf(&flags, " --set %s.volumes.%s=%s", service, directory, directory);
	}
	(void)fprintf(stderr,
		      "Let nobody write to the database until the next push has ended, and run:\n"
		      "  %s cp %s:%s/. - | dcos volume import %s -\n"
		      "  %s remote%s\n",
		      command, service, directory, name, command, buf_cstr(&flags));
}

/* `found` begins with a database's path and the program's working directory, on two lines. */
static void guard(struct project *p, const char *service, struct str found, const struct dom *kept)
{
	const char *database = arena_str(&p->facts, str_cut(&found, '\n'));
	const char *directory = compose_path(&p->compose, database, "..");
	if (str_ends(str_of(database), STR(STRAY_DATABASE_DIRECTORY)))
		return; /* only layer_data_guard judges them */
	dom_each(dom_find(dom_find(p->services, service), "volumes"), mount)
		if (cstr_starts(database,
				arena_printf(&p->facts, "%s/", dom_text(mount, "target", ""))))
			return;
	if (p->cli->flags.force) {
		compose_warn(&p->compose, NULL, "this push discards the database %s", database);
		return;
	}
	if (cstr_eq(directory, "/") || str_eq_c(str_cut(&found, '\n'), directory))
		(void)fprintf(stderr,
			      "A volume at %s would hide new code. Save the database with `%s cp "
			      "%s:%s .`, move it to a "
			      "volume of its own with `dcos volume "
			      "import`, and push with -o force.\n",
			      directory, project_command(p), service, database);
	else
		print_way(p, service, directory, kept);
	compose_obstruct(
		&p->compose, NULL,
		"this push would discard the database %.200s, which is in no volume. Keep "
		"it as shown above, or let pushes keep nothing with `%s remote --volume ''`",
		database, project_command(p));
}

int pushed_add_to_order(struct project *p, struct dom *order, struct err *e)
{
	const struct tool_call call = { .words = { "database" }, .as_service = true };
	const char *text = getenv("DCOS_INHERITED");
	yyjson_val *inherited = NULL;
	stand_ins_print_facts(p);
	if (!text)
		return 0;
	if (json_parse_in(&p->facts, str_of(text), &inherited, e) != 0)
		return err_wrap(e, "DCOS_INHERITED");
	dom_put(order, "inherited", dom_json_read(&p->facts, inherited));
	const struct dom *kept = dom_at(order, "inherited.volumes");
	if (!kept)
		return 0;
	for (const struct service_instance *one = instances_running(p); one; one = one->next) {
		const char *database = "";
		struct err why = { 0 };
		if (!dom_find(dom_find(p->services, one->service), "build"))
			continue;
		/* A container that is crashing must not hold up its repair. */
		if (instances_run_tool(p, one, &call, &database, &why) != 0)
			compose_warn(&p->compose, NULL, "%s was not searched for a database: %s",
				     one->service, why.text);
		else if (database[0] == '/')
			guard(p, one->service, str_of(database), kept);
	}
	return 0;
}

int pushed_refuse(struct project *p, struct dom *order, struct err *e)
{
	(void)project_release(p, order, true, &(struct err){ 0 }); /* a refusal adds its notes */
	p->compose.failed = true;
	return project_report(p, e);
}
