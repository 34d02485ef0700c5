/* SPDX-License-Identifier: Apache-2.0 */
/* The password of a project's own database, which its clients get from variables by a release. */
#include <stdio.h>

#include "net/dom_json.h"
#include "roles/cli/compose/job/password_int.h"

#define LOOK_EVERY_US (200 * MSEC)
#define RETURN_US     MINUTE
#define STEADY_S      2

int rotation_read_release(struct rotation *r, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	struct project *p = r->project;
	AUTO_FREE char *path =
		client_path(COMPOSE_API "/releases", p->to.group, "?embed=source&whole=true");
	yyjson_val *release;
	if (project_require_stored(p, e) != 0 || client_get(p->cli, path, &a, e) != 0 ||
	    json_parse_in(r->arena, str_n(a.body, a.len), &release, e) != 0)
		return e->code;
	r->change = (struct password_plan){ .arena = r->arena,
					    .name = p->name,
					    .source = json_at(release, "source"),
					    .variables = json_at(release, "variables"),
					    .databases = r->databases,
					    .database = r->wanted->service,
					    .user = r->wanted->user };
	return 0;
}

static int find(struct rotation *r, struct err *e)
{
	struct project *p = r->project;
	if (rotation_read_release(r, e) != 0 || password_change_plan(&r->change, e) != 0)
		return e->code;
	r->app = compose_id(&p->compose, p->to.group, r->change.database);
	r->old = r->change.old;
	r->accounts = r->change.accounts;
	return 0;
}

static release_Order *order_of(struct rotation *r)
{
	release_Order *order = project_order(r->project);
	order->variables = password_change_variables(&r->change, r->fresh);
	order->databaseLogins = dom_copy(r->change.logins);
	order->answering = r->answering;
	order->newPassword = true;
	PB_SET(order, saveData, false);
	PB_SET(order, acceptLosses, r->wanted->accept_losses);
	PB_SET(order, steadySeconds, STEADY_S);
	return order;
}

static int post(struct rotation *r, const char *query, struct answer *out, struct err *e)
{
	struct project *p = r->project;
	if (client_call(p->cli, POST, arena_printf(r->arena, COMPOSE_API "/releases%s", query),
			release_order_text(r->arena, order_of(r)), (const int[]){ 422, 0 }, out,
			e) != 0)
		return e->code;
	if (out->status != 422)
		return 0;
	dom_each(dom_json_read(r->arena, json_at(answer_json(out), "plan.notes")), note)
		if (cstr_eq(dom_text(note, "level", ""), "warning") && !dom_find(note, "file"))
			work_warn(r->work, "key", p->to.group, dom_text(note, "message", ""), NULL);
	return err_set(e, E_INVALID, "%s", json_str(answer_json(out), "message", "it was refused"));
}

static int check(struct rotation *r, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	if (password_change_check(r->fresh, r->change.pasted, e) != 0 ||
	    rotation_check_leftovers(r, "the variable", e) != 0)
		return e->code;
	return post(r, "?dryRun=true", &a, e);
}

/* The old version needs the old password to come back, so the database follows a rollback at once. */
static int await_release(struct rotation *r, int64_t number, struct err *e)
{
	struct project *p = r->project;
	AUTO_FREE char *path =
		client_path(COMPOSE_API "/releases", p->to.group,
			    arena_printf(r->arena, "?number=%lld", (long long)number));
	for (bool has_returned = false; !p->cli->interrupted; client_pause(p->cli, LOOK_EVERY_US)) {
		AUTO_ANSWER struct answer a = { 0 };
		if (client_get(p->cli, path, &a, e) != 0)
			return e->code;
		if (json_at(answer_json(&a), "release.ended"))
			return 0;
		if (!has_returned && json_at(answer_json(&a), "release.withdrawn"))
			has_returned = rotation_alter(r, r->old, r->fresh, RETURN_US,
						      &(struct err){ 0 }) == 0;
	}
	return err_set(e, E_CLOSED, "interrupted");
}

static int spread(struct rotation *r, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	struct project *p = r->project;
	if (post(r, "", &a, e) != 0)
		return e->code;
	const int64_t number = json_int(answer_json(&a), "release.number", 0);
	if (a.status == 201) {
		printf("Release %lld restarts the services that use it\n", (long long)number);
		r->work->result.release = number;
		if (await_release(r, number, e) != 0 ||
		    project_follow_release(p, order_of(r), number, e) != 0)
			return e->code;
	}
	const struct dom *plain = r->change.holders->first; /* the others are URLs */
	while (plain->next && !cstr_eq(plain->text, r->old))
		plain = plain->next;
	work_tell(r->work, "stored", plain->key, "`%s env list --values` shows the password in %s",
		  project_command(p), plain->key);
	return 0;
}

const struct rotation_source rotation_of_variables = { find, check, spread };
