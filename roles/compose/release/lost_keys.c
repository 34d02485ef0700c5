/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/release/lost_keys.h"

#include "net/dom_json.h"
#include "roles/compose/release/losses.h"
#include "roles/compose/release/migrations.h"
#include "roles/compose/release/plan_int.h"

/* The usual images read these only when they create the database. */
static const char *const first_passwords[] = {
	"POSTGRES_PASSWORD", "MARIADB_PASSWORD",    "MARIADB_ROOT_PASSWORD",
	"MYSQL_PASSWORD",    "MYSQL_ROOT_PASSWORD", "MONGO_INITDB_ROOT_PASSWORD",
};

/* What a rollback has kept ends with the next files. */
void lost_keys_load_standing(const struct release_plan *p, struct compose *c,
			     struct compose_source *files)
{
	yyjson_val *source =
		p->in->kind == RELEASE_VARIABLES ? p->in->source : p->in->standing_source;
	compose_source_open(c, files, source);
	struct dom *variables = dom_json_read(&c->arena, p->in->standing.variables);
	struct dom *stored = dom_find(variables, "stored");
	dom_each(dom_find(variables, "kept"), name)
		dom_remove(stored, dom_find(stored, name->key));
	if (source)
		(void)plan_load(c, files, p->in->name, variables);
}

static const struct dom *environment_of(const struct compose *c, const char *service)
{
	return dom_find(dom_find(dom_find(c->model, "services"), service), "environment");
}

static const char *value_in(const struct dom *environment, const char *name)
{
	const struct dom *value = dom_find(environment, name);
	return value && value->text ? value->text : "";
}

/* Two checkouts have the same file at different paths. */
static bool is_missed(struct release_plan *p, struct compose *standing, const char *file)
{
	struct compose *c = &p->compose;
	const char *name = compose_relative(standing, standing->directory, file);
	return dom_lists(c->missed_files, compose_path(c, c->directory, name));
}

static void check_env_files(struct release_plan *p, struct compose *standing, const char *service)
{
	struct dom *lost = dom_new(&p->compose.arena, DOM_MAP);
	const char *file = NULL;
	dom_each(environment_of(standing, service), old) {
		if (!old->text || !old->text[0] || !old->file ||
		    dom_find(standing->stored, old->key) ||
		    value_in(environment_of(&p->compose, service), old->key)[0] ||
		    (old->marks & COMPOSE_ASKED) /* named in `environment`: see from_files.c */ ||
		    !is_missed(p, standing, old->file))
			continue;
		dom_put_bool(lost, old->key, true);
		file = compose_relative(standing, standing->directory, old->file);
	}
	if (file)
		plan_take_away(
			p,
			(struct plan_loss){ LOSS_KEY, plan_list_keys(p, lost),
					    "put that file back, or take it out of env_file" },
			"%s would lose %s, because %s is missing", service, plan_list_keys(p, lost),
			file);
}

static bool runs_on_database(const struct release_plan *p, const struct dom *app)
{
	AUTO_FREE char *of_image = xasprintf("%s" COMPOSE_IMAGE_VOLUME, dom_text(app, "id", ""));
	if (migrations_database_of(app) != DATABASE_NONE && compose_has_volume(&p->to, of_image))
		return true;
	dom_each(dom_at(app, "container.volumes"), row)
		if ((migrations_database_of(app) != DATABASE_NONE ||
		     cstr_eq(dom_text(row, "containerPath", ""), "/data/db")) &&
		    cstr_eq(dom_text(row, "mode", ""), "RW") &&
		    (dom_find(row, "hostPath")
			     ? compose_find_app(&p->to, dom_text(app, "id", "")) != NULL
			     : compose_has_volume(&p->to, dom_text(row, "external.name", ""))))
			return true;
	return false;
}

/* Returns "" if only the old password works, another text if only the new one does, and else NULL. */
static yyjson_val *ask_database(struct release_plan *p, const char *service, const char *name,
				const char *old, const char *now)
{
	const char *login = arena_printf(&p->compose.arena, "%s.%s", service, name);
	struct dom *question = dom_open(p->new_passwords, login, DOM_MAP);
	dom_put_text(question, "service", service);
	dom_put_text(question, "user", strstr(name, "_ROOT_") ? "root" : "");
	dom_put_text(question, "old", arena_strdup(question->arena, old));
	dom_put_text(question, "new", now);
	return yyjson_obj_get(json_at(p->in->order, "databaseLogins"), login);
}

static void check_password(struct release_plan *p, const struct compose *standing,
			   const char *service, const char *name)
{
	const char *old = value_in(environment_of(standing, service), name),
		   *now = value_in(environment_of(&p->compose, service), name);
	if (!old[0] || !now[0] || cstr_eq(old, now))
		return;
	yyjson_val *answer = ask_database(p, service, name, old, now);
	if (yyjson_get_len(answer) > 0)
		return;
	const char *remedy =
		answer ? "keep the old value, or first change the password in the database itself"
		       : "keep the old value, or accept this once the database itself has the new "
			 "one";
	plan_take_away(p, (struct plan_loss){ LOSS_KEY, name, remedy },
		       "the database %s was created with another %s, and does not take the new "
		       "one, so its clients may be locked out",
		       service, name);
}

static bool may_lose_keys(struct release_plan *p)
{
	dom_each(p->apps, app)
		if (plan_touches(p, dom_text(app, "id", ""), "") &&
		    (p->compose.missed_files->first || runs_on_database(p, app)))
			return true;
	return false;
}

void lost_keys_check(struct release_plan *p)
{
	if (p->in->kind == RELEASE_ROLLBACK || p->to.clone || !p->in->standing.head ||
	    !may_lose_keys(p))
		return;
	AUTO_COMPOSE struct compose standing;
	struct compose_source files;
	lost_keys_load_standing(p, &standing, &files);
	dom_each(p->apps, app) {
		check_env_files(p, &standing, plan_service_in(app));
		for (size_t i = 0; i < ARRAY_LEN(first_passwords) && runs_on_database(p, app); i++)
			check_password(p, &standing, plan_service_in(app), first_passwords[i]);
	}
}
