/* SPDX-License-Identifier: Apache-2.0 */
/* The password of a package's database, which its clients get from secrets when they start. */
#include <stdio.h>

#include "net/dom_json.h"
#include "roles/cli/compose/job/password_int.h"
#include "roles/cli/compose/secrets.h"
#include "roles/cli/progress.h"
#include "roles/compose/release/passwords.h"
#include "roles/compose/translate/package_names.h"

static int list_apps(struct rotation *r, struct dom **out, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	if (client_get(r->project->cli, MARATHON "/v2/apps", &a, e) != 0)
		return e->code;
	*out = dom_json_read(r->arena, json_at(answer_json(&a), "apps"));
	return 0;
}

static const char *source_of(const struct dom *secret)
{
	const char *source = dom_text(secret, "source", "");
	return source + (source[0] == '/');
}

const char *rotation_read_package(const struct dom *app, struct password_account *out)
{
	const struct dom *env = dom_find(app, "env");
	for (const struct first_password *row = first_passwords; row->user; row++)
		for (size_t i = 0; i < ARRAY_LEN(row->variables) && row->variables[i]; i++) {
			const char *key =
				dom_text(dom_find(env, row->variables[i]), "secret", NULL);
			if (!key || row->kind == DATABASE_NONE ||
			    !dom_at(app, "labels." COMPOSE_PACKAGE_LABEL))
				continue;
			*out = (struct password_account){
				.database = dom_text(app, "id", ""),
				.kind = row->kind,
				.user = row->user[0] ? row->user
						     : dom_text(env, row->users[i], "postgres"),
			};
			return source_of(dom_find(dom_find(app, "secrets"), key));
		}
	return NULL;
}

/* Several packages may name one secret. */
static void add_sharers(struct rotation *r, const struct dom *apps, struct password_account *last)
{
	struct password_account other;
	dom_each(apps, app)
		if (cstr_eq(rotation_read_package(app, &other), r->secret) &&
		    !cstr_eq(other.database, r->app)) {
			last = last->next = arena_new(r->arena, struct password_account);
			*last = other;
		}
}

static int find(struct rotation *r, struct err *e)
{
	struct password_account *account = arena_new(r->arena, struct password_account);
	struct dom *apps = NULL;
	struct str old = { 0 };
	r->app = r->wanted->package;
	if (list_apps(r, &apps, e) != 0)
		return e->code;
	dom_each(apps, app)
		if (cstr_eq(dom_text(app, "id", ""), r->app))
			r->secret = rotation_read_package(app, account);
	if (!r->secret)
		return err_set(e, E_UNSUPPORTED,
			       "%.200s is no package of PostgreSQL or MySQL; for other passwords, "
			       "see `dcos-node help packages`",
			       r->app);
	if (r->wanted->user && !cstr_eq(r->wanted->user, account->user))
		return err_set(e, E_NOTFOUND,
			       "the cluster has only the password of %s in %s; leave out --user",
			       account->user, r->app);
	add_sharers(r, apps, account);
	r->accounts = account;
	if (secrets_read(r->project->cli, r->arena, r->secret, &old, e) != 0)
		return e->code;
	r->old = old.p;
	return r->old ? 0
		      : err_set(e, E_NOTFOUND,
				"the secret %s does not exist; create it with today's password",
				r->secret);
}

/* A user may have copied the package's URL into a variable of the project around it. */
static int check(struct rotation *r, struct err *e)
{
	if (password_change_check(r->fresh, NULL, e) != 0 || !project_running(r->project) ||
	    rotation_read_release(r, e) != 0)
		return e->code;
	r->change.old = r->old;
	password_change_find_copies(&r->change);
	return rotation_check_leftovers(
		r,
		arena_printf(r->arena, "the package's URL, by `x-dcos: {packages: {VARIABLE: %s}}`",
			     strrchr(r->app, '/') + 1),
		e);
}

/* See roles/master/cosmos/url_secret.h. */
static int renew_url(struct rotation *r, const char *app, struct dom *secrets, struct err *e)
{
	const char *name = arena_printf(r->arena, "%s-url", app + 1);
	struct str url = { 0 };
	if (secrets_read(r->project->cli, r->arena, name, &url, e) != 0)
		return e->code;
	if (!url.p || !passwords_in_url(r->arena, url.p))
		return 0;
	dom_put_text(secrets, NULL, name);
	return secrets_write(r->project->cli, name,
			     passwords_replace_in_url(r->arena, url.p, r->fresh), e);
}

/* Steps and jobs read the secret when they next run. */
static bool runs_with(const struct dom *app, const struct dom *secrets)
{
	dom_each(dom_find(app, "secrets"), secret)
		if (dom_lists(secrets, source_of(secret)))
			return dom_number(app, "instances", 0) > 0 && !dom_true(app, "runOnce");
	return false;
}

/* All begin before the first is awaited, since each is locked out until then. */
static void restart(struct rotation *r, const struct dom *ids, struct err *out_last)
{
	struct cli *c = r->project->cli;
	struct dom *deployments = dom_new(r->arena, DOM_LIST);
	dom_each(ids, id) {
		AUTO_ANSWER struct answer a = { 0 };
		AUTO_FREE char *path = marathon_path("/v2/apps", id->text, "/restart?force=true");
		struct err e = { 0 };
		work_tell(r->work, "restarted", id->text, "Restarting %s", id->text);
		if (client_call(c, POST, path, "{}", NULL, &a, &e) != 0)
			*out_last = e;
		dom_put_text(
			deployments, NULL,
			arena_strdup(r->arena, json_str(answer_json(&a), "deploymentId", NULL)));
	}
	dom_each(deployments, deployment) {
		AUTO_OUTCOME struct wait_outcome outcome = { 0 };
		struct err e = { 0 };
		if (outcome_await(c, deployment->text, &outcome, &e) != 0)
			*out_last = e;
	}
}

/* The database restarts too, because its dumps and backups log in with its own variable. */
static int spread(struct rotation *r, struct err *e)
{
	struct dom *secrets = dom_new(r->arena, DOM_LIST), *apps = NULL;
	struct dom *clients = dom_copy(secrets), *databases = dom_copy(secrets);
	dom_put_text(secrets, NULL, r->secret);
	if (list_apps(r, &apps, e) != 0 ||
	    secrets_write(r->project->cli, r->secret, r->fresh, e) != 0)
		return e->code;
	for (const struct password_account *one = r->accounts; one; one = one->next) {
		dom_put_text(databases, NULL, one->database);
		if (renew_url(r, one->database, secrets, e) != 0)
			return e->code;
	}
	dom_each(apps, app)
		if (runs_with(app, secrets) && !dom_lists(databases, dom_text(app, "id", "")))
			dom_put_text(clients, NULL, dom_text(app, "id", ""));
	restart(r, clients, e);
	restart(r, databases, e);
	work_tell(r->work, "stored", r->secret, "`dcos security secrets get %s` shows the password",
		  r->secret);
	return e->code;
}

const struct rotation_source rotation_of_package = { find, check, spread };
