/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos-node upgrade --dry-run`: asks a cluster of the previous release for its projects, and prints
 * what this executable would change for them (upgrade_changes.h), and which values it would keep.
 */
#include <stdio.h>

#include "gen/version.h"
#include "net/dom_json.h"
#include "roles/cli/cli.h"
#include "roles/cli/commands/upgrade_changes.h"
#include "roles/compose/release/kept_defaults.h"
#include "roles/compose/translate/target.h"
#include "roles/node/kept_flags.h"
#include "store/cluster_id.h"

#define PROJECTS "/dcos/v1/compose/projects"

struct preview {
	struct cli *cli;
	struct arena arena;
	struct upgraded cluster;
	yyjson_val *projects, *git, *backups;
	struct buf text; /* the lines about one subject */
	bool has_printed;
};

/* A cluster without git answers with an error that this allows, and so with no projects. */
static int fetch(struct preview *p, const char *path, yyjson_val **out, struct err *e)
{
	static const int absent[] = { 404, 501, 0 };
	AUTO_ANSWER struct answer a = { 0 };
	if (client_call(p->cli, GET, path, NULL, absent, &a, e) != 0)
		return e->code;
	*out = NULL;
	return a.status == 200 ? json_parse_in(&p->arena, str_n(a.body, a.len), out, e) : 0;
}

static void add_changes(struct preview *p, const struct upgrade_change *rows,
			const struct upgraded *u)
{
	for (const struct upgrade_change *row = rows; row->change; row++)
		if (u->began < row->since && (!row->touches || row->touches(u)))
			buf_printf(&p->text, "  - %s.\n    Step: %s.\n", row->change, row->step);
}

static void print_subject(struct preview *p, const char *subject)
{
	if (p->text.len > 0)
		printf("\n%s\n%s", subject, buf_cstr(&p->text));
	p->has_printed |= p->text.len > 0;
	buf_reset(&p->text);
}

static void print_cluster(struct preview *p)
{
	add_changes(p, cluster_changes, &p->cluster);
	print_subject(p, "The cluster");
	for (const struct kept_flag *row = kept_flags; row->flag; row++)
		if (p->cluster.began < row->since)
			buf_printf(&p->text, "  --%s: %s%s.\n", row->flag, row->effect,
				   row->safe ? "; `dcos status` warns of that" : "");
	print_subject(p, "Each machine keeps those of these flags that matter there, in "
			 "/var/lib/dcos/ROLE.conf");
}

static yyjson_val *apps_of(struct preview *p, const char *id)
{
	struct dom *own = dom_new(&p->arena, DOM_LIST);
	const char *set = arena_printf(&p->arena, "compose:%s", id);
	yyjson_val *app;
	size_t i, n;
	yyjson_arr_foreach(p->cluster.apps, i, n, app)
		if (cstr_eq(json_str(app, "managedBy", ""), set))
			dom_put(own, NULL, dom_json_read(&p->arena, app));
	return dom_json_value(&p->arena, own);
}

static void add_kept_defaults(struct preview *p, const struct upgraded *u)
{
	const struct older_project project = { u->began, p->cluster.began, u->apps };
	const struct dom *kept = kept_defaults_of(&p->arena, &project);
	for (const struct kept_default *row = kept_defaults; row->name; row++)
		if (dom_find(kept, row->name))
			buf_printf(&p->text,
				   "  - As before, %s.\n    Step: None; `dcos compose defaults "
				   "reset %s` ends that.\n",
				   row->effect, row->name);
}

static int print_project(struct preview *p, const char *id, struct err *e)
{
	AUTO_FREE char *path = client_path(PROJECTS, id, "");
	struct upgraded u = { .id = id,
			      .apps = apps_of(p, id),
			      .git = compose_find_app(&(struct compose_target){ .apps = p->git },
						      id),
			      .has_logins = p->cluster.has_logins };
	if (fetch(p, path, &u.project, e) != 0)
		return e->code;
	u.began = (uint32_t)json_int(u.project, "began", 0);
	add_changes(p, project_changes, &u);
	add_kept_defaults(p, &u);
	print_subject(p, arena_printf(&p->arena, "The project %s", id + 1));
	return 0;
}

static int survey(struct preview *p, struct err *e)
{
	yyjson_val *metadata, *security, *apps, *projects, *git, *backups;
	if (fetch(p, "/metadata", &metadata, e) != 0 ||
	    fetch(p, "/dcos/v1/security", &security, e) != 0 ||
	    fetch(p, "/service/marathon/v2/apps", &apps, e) != 0 ||
	    fetch(p, PROJECTS "?brief=true", &projects, e) != 0 ||
	    fetch(p, "/dcos/v1/backups", &backups, e) != 0 ||
	    fetch(p, "/dcos/v1/git/projects", &git, e) != 0)
		return e->code;
	p->cluster = (struct upgraded){
		.began = cluster_id_level(json_str(metadata, "CLUSTER_ID", "")),
		.apps = json_at(apps, "apps"),
		.has_logins = !cstr_eq(json_str(security, "mode", ""), "disabled"),
		.has_backups = json_at(backups, "schedule") != NULL,
	};
	p->projects = json_at(projects, "projects");
	p->git = json_at(git, "projects");
	return 0;
}

static int print_all(struct preview *p, struct err *e)
{
	const struct str own = str_n(DCOS_NODE_VERSION, strcspn(DCOS_NODE_VERSION, " "));
	yyjson_val *version, *project;
	size_t i, n;
	if (fetch(p, "/dcos-metadata/dcos-version.json", &version, e) != 0)
		return e->code;
	const char *running = json_str(version, "bootstrap-id", "an unknown version");
	if (str_starts(str_of(running), own)) {
		printf("The master runs " STR_FMT " already, so an upgrade changes no behaviour.\n",
		       STR_ARG(own));
		return 0;
	}
	if (survey(p, e) != 0)
		return e->code;
	printf("What the upgrade from %s to " STR_FMT " changes:\n", running, STR_ARG(own));
	print_cluster(p);
	yyjson_arr_foreach(p->projects, i, n, project)
		if (print_project(p, json_str(project, "id", "/"), e) != 0)
			return e->code;
	printf("\n%sThis command has changed nothing. See also `dcos-node help upgrade-notes`.\n",
	       p->has_printed ? "" : "No changed default touches this cluster. ");
	return 0;
}

static int cmd_preview(struct cli *c, struct err *e)
{
	struct preview p = { .cli = c, .arena = ARENA_INIT, .text = BUF_INIT };
	const int rc = print_all(&p, e);
	buf_fini(&p.text);
	arena_fini(&p.arena);
	return rc;
}

/* clang-format off */
const struct command upgrade_commands[] = {
	{ "__upgrade", "", 0, 0, NULL, cmd_preview, "Print what this version changes, for `dcos-node upgrade --dry-run`" },
	CMD_END,
};
/* clang-format on */
