/* SPDX-License-Identifier: Apache-2.0 */
/* The steps of a change of a password; see password_int.h. */
#include <stdio.h>

#include "net/base/rnd.h"
#include "net/dom_json.h"
#include "net/tls/tls.h"
#include "roles/cli/compose/instances.h"
#include "roles/cli/compose/job/password_int.h"
#include "roles/cli/compose/secrets.h"
#include "roles/cli/verdicts.h"
#include "roles/data/known_passwords.h"
#include "roles/data/volume_names.h"

#define RANDOM_BYTES  16 /* as hex digits, which need no quoting anywhere */
#define KNOWN_MAX     50
#define LOOK_EVERY_US (200 * MSEC)
#define ANSWER_US     (20 * SEC)
#define RESTART_US    (5 * MINUTE)

/* ---- which database ---- */

/* A release in progress, as that of an interrupted change, may still change the variables. */
static int await_releases(struct project *p, struct err *e)
{
	for (bool is_first = true;; is_first = false, client_pause(p->cli, LOOK_EVERY_US)) {
		answer_fini(&p->stored);
		p->stored = (struct answer){ 0 };
		if (project_ask_stored(p, false, e) != 0)
			return e->code;
		long long pending = 0;
		yyjson_val *release;
		size_t i, n;
		yyjson_arr_foreach(json_at(answer_json(&p->stored), "releases"), i, n, release)
			pending = json_at(release, "ended") ? pending
							    : json_int(release, "number", 0);
		if (pending == 0)
			return project_fetch(p, e);
		if (p->cli->interrupted)
			return err_set(e, E_CLOSED, "interrupted");
		if (is_first)
			(void)fprintf(stderr, "Waiting for release %lld; `%s cancel` ends it\n",
				      pending, project_command(p));
	}
}

/* A client may have the image and the variables of its database, so only the processes tell. */
static void find_databases(struct rotation *r)
{
	r->databases = dom_new(r->arena, DOM_MAP);
	for (const struct service_instance *one = instances_running(r->project); one;
	     one = one->next) {
		const struct database_engine *engine = NULL;
		if (one->number == 1) /* one that cannot be asked cannot be changed either */
			(void)instances_find_engine(r->project, one, &engine, &(struct err){ 0 });
		if (engine == &database_engines[ENGINE_POSTGRES] ||
		    engine == &database_engines[ENGINE_MYSQL])
			dom_put_number(r->databases, arena_strdup(r->arena, one->service),
				       engine == &database_engines[ENGINE_MYSQL]
					       ? DATABASE_MYSQL
					       : DATABASE_POSTGRES);
	}
}

/* Maps the name of each database to the app of a package, or else to "". */
static struct dom *list_choices(struct rotation *r)
{
	const struct project *p = r->project;
	struct dom *choices = dom_new(r->arena, DOM_MAP);
	dom_each(r->databases, database)
		dom_put_text(choices, database->key, "");
	dom_each(dom_json_read(r->arena, p->to.apps), app) {
		const char *id = dom_text(app, "id", "");
		if (members_is_package(p->to.group, compose_find_app(&p->to, id)) &&
		    rotation_read_package(app, &(struct password_account){ 0 }))
			dom_put_text(choices, strrchr(id, '/') + 1, id);
	}
	return choices;
}

static int choose_database(struct rotation *r, project_Password *wanted, struct err *e)
{
	AUTO_BUF struct buf names = BUF_INIT;
	if (wanted->package)
		return 0;
	find_databases(r);
	const struct dom *choices = list_choices(r);
	const struct dom *chosen = wanted->service       ? dom_find(choices, wanted->service)
				   : choices->count == 1 ? choices->first
							 : NULL;
	if (chosen) {
		wanted->service = (char *)chosen->key;
		wanted->package = chosen->text[0] ? (char *)chosen->text : NULL;
		return 0;
	}
	if (wanted->service || !choices->first)
		return err_set(e, E_NOTFOUND,
			       "no PostgreSQL, MySQL or MariaDB runs in %.100s; see `%s ps`",
			       wanted->service ? wanted->service : r->project->name,
			       project_command(r->project));
	dom_each(choices, choice)
		buf_printf(&names, "%s%s", names.len > 0 ? ", " : "", choice->key);
	return err_set(e, E_USAGE, "the project has several databases; name one of these: %.300s",
		       buf_cstr(&names));
}

/* ---- the known passwords ---- */

static const char *note_name(struct rotation *r)
{
	return arena_printf(r->arena, "%s" KNOWN_PASSWORDS_ENDING, r->app + 1);
}

static int read_known(struct rotation *r, struct err *e)
{
	struct str text = { 0 };
	r->known = dom_new(r->arena, DOM_LIST);
	if (secrets_read(r->project->cli, r->arena, note_name(r), &text, e) != 0)
		return e->code;
	for (struct str rest = text; rest.len > 0 && r->known->count < KNOWN_MAX;)
		dom_put_text(r->known, NULL, arena_str(r->arena, str_cut(&rest, '\n')));
	return 0;
}

static int note_fresh(struct rotation *r, struct err *e)
{
	AUTO_BUF struct buf text = BUF_INIT;
	struct dom *known = dom_new(r->arena, DOM_LIST);
	dom_put_text(known, NULL, r->fresh);
	dom_put_text(known, NULL, cstr_eq(r->old, r->fresh) ? NULL : r->old);
	dom_each(r->known, earlier)
		if (known->count < KNOWN_MAX && !dom_lists(known, earlier->text))
			dom_put_text(known, NULL, earlier->text);
	r->known = known;
	dom_each(known, password)
		buf_printf(&text, "%s\n", password->text);
	return secrets_write(r->project->cli, note_name(r), buf_cstr(&text), e);
}

/* ---- the change ---- */

static const char *generate(struct arena *a)
{
	uint8_t random[RANDOM_BYTES];
	char *text = arena_alloc(a, 2 * sizeof(random) + 1);
	rnd_bytes(random, sizeof(random));
	hex_encode(random, sizeof(random), text);
	return text;
}

int rotation_check_leftovers(struct rotation *r, const char *better, struct err *e)
{
	AUTO_BUF struct buf places = BUF_INIT;
	dom_each(r->change.left, place)
		buf_printf(&places, "%s%s", places.len > 0 ? ", " : "", place->text);
	if (places.len == 0 || r->wanted->accept_losses || cstr_eq(r->old, r->fresh))
		return 0;
	return work_refuse(
		r->work, "old-password",
		arena_printf(r->arena,
			     "the old password is also in %.200s, and would stay there, so nothing "
			     "was changed. If a client logs in with that, let it read %s",
			     buf_cstr(&places), better),
		"else add --yes", e);
}

static int give_fresh(struct rotation *r, struct err *e)
{
	if (rotation_alter(r, r->fresh, r->old, ANSWER_US, e) != 0)
		return e->code;
	for (const struct password_account *one = r->accounts; one; one = one->next)
		if (!one->is_guessed || one == r->accounts)
			work_tell(r->work, "changed", one->database,
				  "Changed the password of %s in %s", one->user, one->database);
	return 0;
}

/* All sites may fail once the database has the new password, so its release cannot tell which had worked. */
static int note_answering(struct rotation *r, struct err *e)
{
	const struct verdicts_wait wait = { .project = r->project->to.group,
					    .began_us = loop_now_us(r->project->cli->loop),
					    .timeout_us = ANSWER_US };
	struct dom *rows;
	if (verdicts_await(r->project->cli, &wait, r->arena, &rows, e) != 0)
		return e->code;
	r->answering = dom_new(r->arena, DOM_MAP);
	dom_each(rows, row)
		if (verdicts_row_is(row, "working") && dom_first(dom_find(row, "sites")))
			dom_put_bool(r->answering, row->key, true);
	return 0;
}

/* Gives the database the password that its clients have, which is r->old afterwards. */
static int follow_clients(struct rotation *r, const struct rotation_source *source, struct err *e)
{
	if (await_releases(r->project, e) != 0 || source->find(r, e) != 0)
		return e->code;
	return rotation_alter(r, r->old, r->fresh, RESTART_US, e);
}

/* A release is not rolled back if the failing site is one that it has left unchanged. */
static int return_to(struct rotation *r, const struct rotation_source *source, const char *original,
		     struct err *e)
{
	if (follow_clients(r, source, e) != 0 || cstr_eq(r->old, original))
		return e->code;
	puts("Returning to the old password");
	r->fresh = original;
	r->answering = NULL;
	if (rotation_alter(r, r->fresh, r->old, ANSWER_US, e) != 0)
		return e->code;
	(void)source->spread(r, &(struct err){ 0 }); /* the clients' password tells */
	return follow_clients(r, source, e);
}

/* Adds to the failure in *e how the database is left. */
static int undo(struct rotation *r, const struct rotation_source *source, struct err *e)
{
	const char *cause = arena_printf(r->arena, "%s%s", e->text, e->text[0] ? "; " : "");
	const char *original = r->old;
	struct err why = { 0 };
	if (return_to(r, source, original, &why) != 0)
		return err_set(
			e, E_IO,
			"%.200sthe database may refuse its clients now (%.200s); repeat this "
			"command",
			cause, why.text);
	return err_set(
		e, E_IO, "%.200s%s", cause,
		cstr_eq(r->old, original)
			? "the password is as before, in the database and for its clients. If "
			  "one keeps it in a file, see `dcos-node help passwords`"
			: "the new password holds, but not all its clients work");
}

static const struct rotation_source *source_of(const project_Password *wanted)
{
	return wanted->package ? &rotation_of_package : &rotation_of_variables;
}

static int change(struct rotation *r, project_Password *wanted, struct err *e)
{
	r->fresh = wanted->value ? wanted->value : generate(r->arena);
	if (choose_database(r, wanted, e) != 0 || source_of(wanted)->find(r, e) != 0)
		return e->code;
	if (strchr(r->old, '\n'))
		return err_set(
			e, E_UNSUPPORTED,
			"today's password has several lines; change it in the database itself");
	if (read_known(r, e) != 0 || source_of(wanted)->check(r, e) != 0 ||
	    rotation_alter(r, r->old, r->old, ANSWER_US, e) != 0 ||
	    (!wanted->package && note_answering(r, e) != 0) || note_fresh(r, e) != 0)
		return e->code;
	if (give_fresh(r, e) != 0 || source_of(wanted)->spread(r, e) != 0)
		return undo(r, source_of(wanted), e);
	return 0;
}

/* ---- after a restore ---- */

static int await_database(struct rotation *r, project_Password *wanted, struct err *e)
{
	struct cli *c = r->project->cli;
	const int64_t end_us = loop_now_us(c->loop) + RESTART_US;
	while (project_fetch(r->project, e) != 0 || choose_database(r, wanted, e) != 0) {
		if (loop_now_us(c->loop) >= end_us || c->interrupted ||
		    json_int(compose_find_app(&r->project->to, r->app), "instances", 0) == 0)
			return e->code;
		*e = (struct err){ 0 };
		client_pause(c, LOOK_EVERY_US);
	}
	return 0;
}

static int mend_database(struct rotation r, const struct dom *app, struct err *e)
{
	static char *const users[] = { NULL, "root" };
	r.app = dom_text(app, "id", "/");
	project_Password wanted = {
		.service = (char *)dom_text(app, "labels." COMPOSE_SERVICE_LABEL,
					    strrchr(r.app, '/') + 1),
		.only_mends = true,
	};
	r.wanted = &wanted;
	if (read_known(&r, e) != 0 || !r.known->first || await_database(&r, &wanted, e) != 0)
		return e->code;
	for (size_t i = 0; i < ARRAY_LEN(users); i++) {
		wanted.user = users[i];
		if (source_of(&wanted)->find(&r, &(struct err){ 0 }) != 0)
			continue; /* the cluster has no password of that user */
		if (rotation_alter(&r, r.old, r.old, RESTART_US, e) != 0)
			return e->code;
		work_tell(r.work, "changed", r.app, "%s in %s has today's password",
			  r.accounts->user, r.accounts->database);
	}
	return 0;
}

static int mend(const struct rotation *r, struct err *e)
{
	dom_each(dom_json_read(r->arena, r->project->to.apps), app) {
		struct err why = { 0 };
		if (dom_number(app, "instances", 0) > 0 &&
		    volume_is_in(dom_text(app, "id", ""), r->project->to.group) &&
		    mend_database(*r, app, &why) != 0)
			*e = why;
	}
	return e->code;
}

int work_password(struct project_work *w, struct project *p, struct err *e)
{
	project_Password wanted =
		w->wanted->password ? *w->wanted->password : (project_Password){ 0 };
	struct rotation r = { .work = w, .project = p, .arena = &p->facts, .wanted = &wanted };
	if (wanted.only_mends)
		return project_ask_stored(p, false, e) != 0 || project_fetch(p, e) != 0
			       ? e->code
			       : mend(&r, e);
	return await_releases(p, e) != 0 ? e->code : change(&r, &wanted, e);
}
