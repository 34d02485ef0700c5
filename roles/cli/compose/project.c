/* SPDX-License-Identifier: Apache-2.0 */
/* Loads a project, and tells which apps of the cluster are its own. */
#include <stdio.h>

#include "net/base/parse.h"
#include "roles/cli/compose/disk.h"
#include "roles/cli/compose/project_int.h"
#include "roles/cli/volumes.h"
#include "roles/compose/load/load.h"

static void print_note(const struct dom *note, enum colour colour, const char *heading)
{
	term_print(stderr, term_coloured(STDERR_FILENO), colour, heading);
	if (dom_find(note, "file"))
		(void)fprintf(stderr, " %s:%s:", dom_text(note, "file", ""),
			      dom_text(note, "line", ""));
	(void)fprintf(stderr, " %s\n", dom_text(note, "message", ""));
}

int project_report(struct project *p, struct err *e)
{
	const struct dom *first = p->last_note ? p->last_note->next : p->compose.notes->first;
	p->last_note = p->compose.notes->last;
	for (const struct dom *note = first; note; note = note->next)
		if (cstr_eq(dom_text(note, "level", ""), "warning"))
			print_note(note, COLOUR_YELLOW, "Warning:");
	for (const struct dom *note = first; note; note = note->next)
		if (cstr_eq(dom_text(note, "level", ""), "error"))
			print_note(note, COLOUR_RED, "Error:");
	return p->compose.failed ? err_set(e, E_INVALID, "%s", "") : 0;
}

void project_print_infos(const struct project *p, const char *service)
{
	dom_each(p->compose.notes, note) {
		struct str rest = str_of(dom_text(note, "message", ""));
		if (cstr_eq(dom_text(note, "level", ""), "info") &&
		    (!service || str_eq_c(str_cut(&rest, ':'), service)))
			puts(dom_text(note, "message", ""));
	}
}

static int load(struct project *p, enum project_needs needs, struct err *e)
{
	const struct cli_flags *f = &p->cli->flags;
	const struct compose_request request = {
		.files = f->compose.files,
		.env_files = f->compose.env_files,
		.profiles = f->compose.profiles,
		.name = f->compose.project,
		.directory = f->compose.directory,
		.services = p->named,
		.only_name = needs == NEEDS_NAME,
	};
	/* As in Docker, a name without a file means the running project, wherever the user is. */
	p->name = request.name;
	if (needs != NEEDS_FILES && request.name && !request.files && !f->compose.volumes)
		return 0;
	int rc = compose_load(&p->compose, &request);
	p->name = dom_text(p->compose.variables, "COMPOSE_PROJECT_NAME", NULL);
	p->services = dom_find(p->compose.model, "services");
	if (rc == E_NOTFOUND && (needs == NEEDS_FILES || !p->name))
		return err_set(e, rc,
			       "there is no compose.yaml in this directory or above; name a file "
			       "with -f%s",
			       needs == NEEDS_FILES ? "" : ", or a running project with -p");
	return project_report(p, e);
}

int project_open(struct project *p, struct cli *c, enum project_needs needs, int named,
		 struct err *e)
{
	AUTO_FREE char *cwd = getcwd(NULL, 0);
	const struct compose_disk disk = compose_local_disk(&p->files);
	struct arena *a = &p->compose.arena;
	if (!cwd)
		return err_sys(e, "find the current directory");
	if (c->flags.grace && !str_u64(str_of(c->flags.grace), &(uint64_t){ 0 }))
		return err_set(e, E_USAGE, "--timeout takes a number of seconds, not '%s'",
			       c->flags.grace);
	p->cli = c;
	compose_init(&p->compose, &disk, cwd);
	for (char **variable = environ; *variable; variable++) {
		struct str name, value;
		if (parse_pair(str_of(*variable), &name, &value))
			dom_put_text(p->compose.variables, arena_str(a, name), arena_str(a, value));
	}
	p->named = dom_new(a, DOM_LIST);
	for (int i = 0; i < named; i++)
		dom_put_text(p->named, NULL, c->args[i]);
	if (load(p, needs, e) != 0)
		return e->code;

	const char *parent = c->flags.compose.group;
	p->to.group = compose_id(&p->compose,
				 parent ? parent
					: dom_text(p->compose.variables, "DCOS_COMPOSE_GROUP", "/"),
				 p->name);
	p->to.domains = c->flags.compose.domains;
	p->to.replaces = c->flags.force;
	return 0;
}

void project_close(struct project *p)
{
	answer_fini(&p->apps);
	answer_fini(&p->volumes);
	map_fini(&p->files);
	compose_fini(&p->compose);
}

/* ---- in the cluster ---- */

static bool has_external(const struct project *p, const char *section)
{
	dom_each(dom_find(p->compose.model, section), entry)
		if (dom_true(entry, "external"))
			return true;
	return false;
}

int project_fetch(struct project *p, struct err *e)
{
	AUTO_BUF struct buf path = BUF_INIT;
	buf_puts(&path, MARATHON "/v2/"
				 "apps?embed=waiting&embed=apps.tasks&embed=apps.counts&embed=apps."
				 "deployments&embed=apps.lastTaskFailure&id=");
	url_encode(&path, str_of(compose_path(&p->compose, p->to.group,
					      has_external(p, "networks") ? ".." : ".")));
	answer_fini(&p->apps);
	int rc = client_get(p->cli, buf_cstr(&path), &p->apps, e);
	p->to.apps = json_at(answer_json(&p->apps), "apps");
	return rc;
}

int project_open_running(struct project *p, struct cli *c, enum project_needs needs, int named,
			 struct err *e)
{
	if (project_open(p, c, needs, named, e) != 0 || project_fetch(p, e) != 0)
		return e->code;
	dom_each(p->named, name)
		if (!project_app(p, name->text))
			return err_set(e, E_NOTFOUND,
				       "the project %s has no service '%s' in the cluster; see "
				       "`dcos compose ps -a`",
				       p->name, name->text);
	return 0;
}

/* An older master would ignore the fields that keep data safe. */
#define LOGINS_LEVEL 5

static int check_cluster(struct project *p, struct err *e)
{
	static const int allow[] = { ANY_STATUS, 0 }; /* an open cluster has no tenants */
	AUTO_ANSWER struct answer limits = { 0 }, quotas = { 0 };
	int rc = client_get(p->cli, "/dcos/v1/compose", &limits, e);
	if (rc == E_NOTFOUND)
		return err_set(e, E_UNSUPPORTED,
			       "the cluster is too old for Compose projects; see `dcos-node help "
			       "upgrades`");
	if (rc == 0)
		rc = client_call(p->cli, GET, "/dcos/v1/quotas", NULL, allow, &quotas, e);
	p->keeps_logins = json_int(answer_json(&limits), "featureLevel", 0) >= LOGINS_LEVEL;
	p->to.tenant = compose_is_of_tenant(p->to.group, json_at(answer_json(&quotas), "array"));
	return rc;
}

static bool may_mount_host_paths(const struct project *p)
{
	dom_each(p->services, service)
		dom_each(dom_find(service, "volumes"), mount) {
			const struct dom *source = dom_find(mount, "source");
			if (cstr_starts(dom_text(source, "", ""), "/") &&
			    !(source->marks & COMPOSE_LOCAL))
				return true;
		}
	dom_each(dom_find(p->compose.model, "volumes"), volume)
		if (dom_find(volume, "driver_opts"))
			return true;
	return p->cli->flags.compose.mounts;
}

/* That list can be long, and not everybody may read it. */
static bool has_one_agent(struct cli *c)
{
	AUTO_ANSWER struct answer a = { 0 };
	return client_get(c, "/mesos/slaves", &a, &(struct err){ 0 }) == 0 &&
	       yyjson_arr_size(json_at(answer_json(&a), "slaves")) == 1;
}

int project_survey(struct project *p, struct err *e)
{
	if (project_fetch(p, e) != 0 || check_cluster(p, e) != 0)
		return e->code;
	p->to.several_nodes = may_mount_host_paths(p) && !has_one_agent(p->cli);
	answer_fini(&p->volumes);
	int rc = cli_volumes_get(p->cli, NULL, &p->volumes, e);
	p->to.volumes = json_at(answer_json(&p->volumes), "volumes");
	if (rc == 0 && !p->to.volumes) /* an empty list is left out */
		rc = json_parse_in(&p->compose.arena, STR("[]"), &p->to.volumes, e);
	return rc;
}

const char *project_service_of(const struct project *p, yyjson_val *app)
{
	struct str id = str_of(json_str(app, "id", "/"));
	bool inside =
		str_eq_c(str_head(id, (size_t)MAX(str_rfind(id, '/'), (ssize_t)0)), p->to.group);
	if (!inside || !cstr_eq(json_str(app, "labels." COMPOSE_PROJECT_LABEL, NULL), p->name))
		return NULL;
	return json_str(app, "labels." COMPOSE_SERVICE_LABEL, NULL);
}

bool project_selects(const struct project *p, yyjson_val *app)
{
	const char *service = project_service_of(p, app);
	return service && (!p->named->first || dom_lists(p->named, service));
}

bool project_is_one_off(yyjson_val *app)
{
	return json_at(app, "labels." COMPOSE_RUN_LABEL);
}

bool project_is_orphan(const struct project *p, yyjson_val *app)
{
	const char *service = project_service_of(p, app);
	return service && p->services && !project_is_one_off(app) &&
	       !dom_find(p->services, service) && !dom_find(p->compose.inactive, service);
}

yyjson_val *project_app(struct project *p, const char *service)
{
	yyjson_val *app = compose_find_app(&p->to, compose_id(&p->compose, p->to.group, service));
	return cstr_eq(project_service_of(p, app), service) ? app : NULL;
}

const char *project_stopping(struct project *p, const char *path)
{
	const char *seconds = p->cli->flags.grace;
	return seconds ? arena_printf(&p->compose.arena, "%s%cgracePeriodSeconds=%s", path,
				      strchr(path, '?') ? '&' : '?', seconds)
		       : path;
}

static void add_dependencies(const struct project *p, const char *id, struct dom *needed)
{
	yyjson_val *rows = json_at(compose_find_app(&p->to, id), "startAfter"), *row;
	size_t i, n;
	yyjson_arr_foreach(rows, i, n, row)
		if (!dom_lists(needed, json_str(row, "app", "")))
			add_dependencies(p,
					 dom_put_text(needed, NULL, json_str(row, "app", ""))->text,
					 needed);
}

struct dom *project_take_dependants(struct project *p, struct dom *ids)
{
	struct dom *needed = dom_new(ids->arena, DOM_LIST), *taken = dom_copy(needed);
	dom_each(ids, id)
		add_dependencies(p, id->text, needed);
	dom_each(ids, id) {
		if (dom_lists(needed, id->text) &&
		    (id->next || taken->first)) /* even a circle ends */
			continue;
		dom_put_text(taken, NULL, id->text);
		dom_remove(ids, id);
	}
	return taken;
}

const char *project_json(const struct dom *t)
{
	AUTO_BUF struct buf text = BUF_INIT;
	dom_write_json(t, &text);
	return arena_str(t->arena, buf_view(&text));
}
