/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A rollback that keeps some of today's variables: all of them on request, and otherwise the logins
 * of databases, which do not return with the code. The earlier files are translated with the earlier
 * variables and with the kept ones, and only the difference is applied to the restored definitions.
 * Today's domains stay in the same way.
 *
 * A value that is kept from an env file must win over the earlier file, as a stored variable does.
 * So it is among the release's `stored`, but `kept` names it, and the next files end it.
 */
#include "net/base/parse.h"
#include "net/dom_json.h"
#include "roles/compose/release/losses.h"
#include "roles/compose/release/passwords.h"
#include "roles/compose/release/plan_int.h"
#include "roles/compose/translate/translate.h"

static const char *const origins[] = { "files", "stored", "shell" }; /* the last wins */

/* A map of the values that count. */
static struct dom *values_of(struct arena *a, yyjson_val *variables)
{
	struct dom *values = dom_new(a, DOM_MAP);
	for (size_t i = 0; i < ARRAY_LEN(origins); i++)
		dom_each(dom_json_read(a, json_at(variables, origins[i])), variable)
			dom_put_text(values, variable->key, variable->text);
	return values;
}

static const char *value_in(const struct dom *values, const char *name)
{
	return dom_text(dom_find(values, name), "", NULL);
}

/* Today's values that differ, except those that describe the machine which had the files. */
static struct dom *find_newer(struct release_plan *p, const struct dom *earlier)
{
	struct dom *newer = values_of(&p->compose.arena, p->in->standing.variables);
	dom_each(newer, variable)
		if (cstr_eq(variable->text, value_in(earlier, variable->key)) ||
		    !plan_can_store(variable->key) || cstr_eq(variable->key, "HOME") ||
		    cstr_eq(variable->key, "PWD"))
			dom_remove(newer, variable);
	return newer;
}

static const char *today_in(const struct release_plan *p, const char *origin, const char *name)
{
	return yyjson_get_str(yyjson_obj_get(json_at(p->in->standing.variables, origin), name));
}

static bool is_unset(const struct release_plan *p, const char *name)
{
	return !today_in(p, "shell", name) && !today_in(p, "stored", name) &&
	       !today_in(p, "files", name);
}

static void add_unset(const struct release_plan *p, struct dom *newer)
{
	dom_each(dom_json_read(newer->arena, json_at(p->in->restored.variables, "stored")),
		 variable)
		dom_put_text(newer, variable->key, is_unset(p, variable->key) ? "" : NULL);
}

static bool was_kept(const struct release_plan *p, const char *name)
{
	return yyjson_obj_get(json_at(p->in->standing.variables, "kept"), name);
}

static bool is_of_env_file(const struct release_plan *p, const char *name)
{
	return !today_in(p, "shell", name) && today_in(p, "files", name) &&
	       (!today_in(p, "stored", name) || was_kept(p, name));
}

static void keep_from_env_file(struct dom *variables, const char *name, const char *value)
{
	dom_put_text(dom_open(variables, "stored", DOM_MAP), name, value);
	dom_put_text(dom_open(variables, "files", DOM_MAP), name, value);
	dom_put_bool(dom_open(variables, "kept", DOM_MAP), name, true);
}

static bool is_as_standing(const struct release_plan *p)
{
	return p->in->kind == RELEASE_VARIABLES || p->in->is_edit;
}

void plan_pass_on_kept(struct release_plan *p)
{
	struct dom *stored = dom_find(p->variables, "stored");
	dom_each(stored, variable) {
		if (!was_kept(p, variable->key) || dom_find(p->in->order.variables, variable->key))
			continue;
		if (is_as_standing(p))
			keep_from_env_file(p->variables, variable->key, variable->text);
		else
			dom_remove(stored, variable);
	}
}

static struct dom *variables_with(struct release_plan *p, struct arena *a, const struct dom *kept)
{
	struct dom *variables = dom_json_read(a, p->in->restored.variables);
	struct dom *stored = dom_open(variables, "stored", DOM_MAP),
		   *shell = dom_open(variables, "shell", DOM_MAP),
		   *marked = dom_find(variables, "kept");
	dom_each(kept, variable) {
		const char *name = variable->key;
		dom_remove(shell, dom_find(shell, name));
		dom_remove(marked, today_in(p, "stored", name) ? dom_find(marked, name) : NULL);
		dom_remove(stored, is_unset(p, name) ? dom_find(stored, name) : NULL);
		dom_put_text(shell, name, today_in(p, "shell", name));
		dom_put_text(stored, name, today_in(p, "stored", name));
		if (is_of_env_file(p, name))
			keep_from_env_file(variables, name, variable->text);
	}
	dom_sort(stored);
	return variables;
}

static struct dom *copy_for(struct release_plan *p, const struct dom *t)
{
	AUTO_ARENA struct arena scratch = ARENA_INIT;
	return t ? dom_json_read(&p->compose.arena, dom_json_value(&scratch, t)) : NULL;
}

/* The earlier files with these variables of today. Both members are NULL if that is impossible. */
struct retranslation {
	struct dom *services, *apps;
};

static struct retranslation translate_onto(struct release_plan *p, const struct dom *kept,
					   yyjson_val *running)
{
	AUTO_COMPOSE struct compose c;
	struct compose_source source;
	struct compose_target to = p->to;
	compose_source_open(&c, &source, p->in->source);
	if (!p->in->source ||
	    plan_load(&c, &source, p->in->name, variables_with(p, &c.arena, kept)) != 0)
		return (struct retranslation){ 0 };
	struct dom *names = dom_new(&c.arena, DOM_LIST), *images = dom_new(&c.arena, DOM_MAP);
	dom_each(dom_find(c.model, "services"), service) {
		const char *image = dom_text(dom_find(p->services, service->key), "image", NULL);
		dom_put_text(names, NULL, image ? service->key : NULL);
		dom_put_text(images, compose_image_name(&c, service), image);
	}
	to.apps = running;
	to.services = names;
	to.images = images;
	to.pasted = compose_source_is_pasted(&source);
	const struct dom *apps = dom_find(compose_translate(&c, &to), "apps");
	if (c.failed)
		return (struct retranslation){ 0 };
	return (struct retranslation){ copy_for(p, dom_find(c.model, "services")),
				       copy_for(p, apps) };
}

static struct retranslation translate_with(struct release_plan *p, const struct dom *kept)
{
	return translate_onto(p, kept, p->to.apps);
}

/* ---- which variables stay ---- */

static bool is_in_other_image(const struct release_plan *p, const char *value,
			      const struct dom *services)
{
	dom_each(services, service) {
		const char *image = dom_text(service, "image", "");
		if (strstr(image, value) &&
		    !cstr_eq(image, dom_text(dom_find(p->services, service->key), "name", image)))
			return true;
	}
	return false;
}

/* A variable such as TAG is part of the code. A short value may be in an image's name by chance. */
static bool chooses_image(struct release_plan *p, const struct dom *variable,
			  const struct dom *services)
{
	struct dom *alone = dom_new(variable->arena, DOM_MAP);
	dom_put_text(alone, variable->key, variable->text);
	return is_in_other_image(p, variable->text, services) &&
	       is_in_other_image(p, variable->text, translate_with(p, alone).services);
}

/* To undo only the last change of variables is the purpose of such a rollback. */
static bool undoes_more(const struct release_plan *p)
{
	const int64_t named = p->in->order.restore;
	return plan_returns_code(p) || (named != 0 && named + 1 < p->in->last_good);
}

static bool returns_more_than_variables(const struct release_plan *p)
{
	return p->in->order.restoreData || plan_returns_code(p);
}

/* A password of a release that has failed may never have been the right one. */
static bool keeps_passwords(const struct release_plan *p)
{
	return returns_more_than_variables(p) &&
	       json_int(p->in->restored.head, "number", 0) < p->in->last_good;
}

/* ---- logins ---- */

static const struct database_login *logins_with(struct release_plan *p, struct arena *a,
						const struct dom *kept)
{
	AUTO_COMPOSE struct compose c;
	struct compose_source source;
	compose_source_open(&c, &source, p->in->source);
	/* Without usable files, the variables alone still show their logins. */
	(void)plan_load(&c, &source, p->in->name, variables_with(p, &c.arena, kept));
	return passwords_list_logins(a, &c);
}

/* Maps the name of each login to those of the `newer` variables that change it. */
static struct dom *find_makers(struct release_plan *p, const struct database_login *earlier,
			       const struct dom *newer)
{
	struct dom *makers = dom_new(newer->arena, DOM_MAP);
	dom_each(earlier ? newer : NULL, variable) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		struct dom *alone = dom_new(&a, DOM_MAP);
		dom_put_text(alone, variable->key, variable->text);
		const struct database_login *changed = logins_with(p, &a, alone);
		for (const struct database_login *old = earlier; old; old = old->next)
			if (!passwords_same_login(old, passwords_find_login(changed, old->name)))
				dom_put_text(dom_open(makers, old->name, DOM_MAP), variable->key,
					     variable->text);
	}
	return makers;
}

/* The account to keep, as cli/compose/job/database_logins.h reports it; NULL if that is unknown. */
static const char *answer_for(const struct release_plan *p, const char *login)
{
	return dom_text(dom_find(p->in->order.databaseLogins, login), "", NULL);
}

/* Another user or host leaves the earlier login valid, but a new password alone replaces it. */
static bool wants_today(const struct release_plan *p, const struct database_login *old,
			const struct database_login *today)
{
	if (!today || !today->parts[LOGIN_PASSWORD][0])
		return false;
	if (answer_for(p, old->name))
		return cstr_eq(answer_for(p, old->name), today->account);
	return cstr_eq(old->account, today->account) && keeps_passwords(p);
}

static void remove_all(struct dom *map, const struct dom *names)
{
	dom_each(names, name)
		dom_remove(map, dom_find(map, name->key));
}

/* Logins may share variables, so one that returns can take others along. */
static void return_partial_logins(const struct dom *makers, struct dom *kept)
{
	for (unsigned before = 0; before != kept->count;) {
		before = kept->count;
		dom_each(makers, login)
			dom_each(login, variable)
				if (!dom_find(kept, variable->key))
					remove_all(kept, login);
	}
}

/* Returns those of the `newer` variables that stay. All that make a login go into `of_logins`. */
static struct dom *choose_logins(struct release_plan *p, const struct dom *newer,
				 struct dom *of_logins)
{
	const struct database_login *earlier = logins_with(p, newer->arena, NULL),
				    *today = logins_with(p, newer->arena, newer);
	const struct dom *makers = find_makers(p, earlier, newer);
	struct dom *kept = dom_new(newer->arena, DOM_MAP), *refused = dom_copy(kept);
	struct dom *doubted = dom_copy(kept), *proven = dom_copy(kept);
	dom_each(makers, login) {
		const char *answer = answer_for(p, login->key);
		const bool stays = (returns_more_than_variables(p) || answer) &&
				   wants_today(p, passwords_find_login(earlier, login->key),
					       passwords_find_login(today, login->key));
		dom_each(login, variable) {
			dom_put_text(kept, variable->key, stays ? variable->text : NULL);
			if (answer)
				dom_put_bool(stays                  ? proven
					     : cstr_eq(answer, "?") ? doubted
								    : refused,
					     variable->key, true);
			dom_put_bool(of_logins, variable->key, true);
		}
	}
	remove_all(doubted, proven);
	remove_all(kept, doubted);
	remove_all(kept, refused);
	return_partial_logins(makers, kept);
	return kept;
}

/* ---- applying them ---- */

/* Changes `target` as `before` differs from `after`. */
static void apply_difference(struct dom *target, const struct dom *before, const struct dom *after)
{
	dom_each(before, old)
		if (!dom_find(after, old->key))
			dom_remove(target, dom_find(target, old->key));
	dom_each(after, member) {
		const struct dom *old = dom_find(before, member->key);
		struct dom *own = dom_find(target, member->key);
		if (dom_is(old, DOM_MAP) && dom_is(member, DOM_MAP) && dom_is(own, DOM_MAP))
			apply_difference(own, old, member);
		else if (!plan_is_same(old, member))
			dom_put(target, member->key, dom_copy(member));
	}
}

static bool keep(struct release_plan *p, const struct dom *kept)
{
	const struct dom *before = translate_with(p, NULL).apps,
			 *after = translate_with(p, kept).apps;
	if (!before || !after)
		return false;
	dom_each(p->apps, app)
		apply_difference(app, plan_find_service(before, plan_service_in(app)),
				 plan_find_service(after, plan_service_in(app)));
	p->variables = variables_with(p, &p->compose.arena, kept);
	return true;
}

static void keep_passwords(struct release_plan *p, const struct dom *kept)
{
	const long long number = (long long)json_int(p->in->restored.head, "number", 0);
	if (!keep(p, kept)) {
		compose_warn(&p->compose, NULL,
			     "%s returns to its value of release %lld, but a database keeps "
			     "its password; if logins fail, run `dcos compose env set` and `up`",
			     plan_list_keys(p, kept), number);
		return;
	}
	dom_each(kept, variable)
		dom_put_text(p->kept_passwords, NULL, variable->key);
	compose_warn(&p->compose, NULL,
		     "%s keeps today's value, because a database's password does not "
		     "return with the code; `dcos compose rollback --with-variables %lld` returns "
		     "it too",
		     plan_list_keys(p, kept), number);
}

void plan_keep_variables(struct release_plan *p)
{
	const bool keeps_all = p->in->order.keepVariables;
	const struct dom *earlier = values_of(&p->compose.arena, p->in->restored.variables);
	struct dom *kept = find_newer(p, earlier), *lost = dom_new(&p->compose.arena, DOM_MAP);
	const bool was_tried = dom_first(p->in->order.databaseLogins);
	const bool is_undo = p->in->order.restoreData;
	if (!PB_GET(&p->in->order, keepVariables,
		    is_undo ? plan_undo_spares_databases(p) : undoes_more(p) || was_tried))
		return;
	const struct dom *services = kept->first ? translate_with(p, kept).services : NULL;
	add_unset(p, kept);
	struct dom *of_logins = dom_copy(lost);
	const struct dom *staying =
		keeps_all || !kept->first ? NULL : choose_logins(p, kept, of_logins);
	dom_each(kept, variable) {
		const char *name = variable->key;
		const bool is_code = chooses_image(p, variable, services);
		const bool is_password =
			dom_find(of_logins, name) || passwords_find(name, variable->text).len > 0;
		if (keeps_all ? !is_code : dom_find(staying, name) != NULL)
			continue;
		dom_remove(kept, variable);
		if (!is_code && (is_password || today_in(p, "stored", name) || is_unset(p, name)))
			dom_put_bool(lost, name, true);
	}
	if (lost->first && (keeps_all || (undoes_more(p) && !is_undo)))
		plan_take_away(p, (struct plan_loss){ LOSS_KEY, plan_list_keys(p, lost), NULL },
			       "this rollback undoes later changes of the variables %s, which "
			       "`dcos compose rollback --code-only` would keep",
			       plan_list_keys(p, lost));
	if (kept->first && !keeps_all)
		keep_passwords(p, kept);
	else if (kept->first && !keep(p, kept))
		compose_fail(&p->compose, NULL,
			     "the cluster has no files of that release that work with today's %s; "
			     "check the old code out, and run `dcos compose up`",
			     plan_list_keys(p, kept));
}

/* ---- domains ---- */

#define DOMAINS "labels." COMPOSE_DOMAINS_LABEL

/* The running apps with their earlier domains. NULL if none differs, or if a site does not run. */
static yyjson_val *with_earlier_domains(struct release_plan *p)
{
	AUTO_ARENA struct arena scratch = ARENA_INIT;
	bool differs = false;
	dom_each(p->apps, app) {
		yyjson_val *running = plan_app_of(p, plan_service_in(app));
		if (!running && dom_at(app, DOMAINS))
			return NULL;
		differs |= !cstr_eq(json_str(running, DOMAINS, ""), dom_text(app, DOMAINS, ""));
	}
	if (!differs)
		return NULL;
	struct dom *apps = dom_json_read(&scratch, p->to.apps);
	dom_each(apps, app)
		dom_put_text(dom_open(app, "labels", DOM_MAP), COMPOSE_DOMAINS_LABEL,
			     dom_text(plan_definition(p, dom_text(app, "id", "")), DOMAINS, ""));
	return dom_json_value(&p->compose.arena, apps);
}

static void describe_domains(struct release_plan *p, const struct dom *app)
{
	struct dom *row = dom_find(p->services, plan_service_in(app));
	dom_remove(row, dom_find(row, "sites"));
	dom_remove(row, dom_find(row, "domains"));
	for (struct str rest = str_of(dom_text(app, DOMAINS, "")), domain;
	     parse_item(&rest, &domain);)
		dom_put_text(dom_open(row, "domains", DOM_LIST), NULL,
			     arena_str(row->arena, domain));
	dom_each(plan_sites_of(p->apps), site)
		if (cstr_eq(site->text, dom_text(app, "id", "")))
			dom_put_text(dom_open(row, "sites", DOM_LIST), NULL, site->key);
}

void plan_keep_domains(struct release_plan *p)
{
	if (!undoes_more(p))
		return;
	yyjson_val *earlier = with_earlier_domains(p);
	const struct dom *before = earlier ? translate_onto(p, NULL, earlier).apps : NULL;
	const struct dom *after = before ? translate_with(p, NULL).apps : NULL;
	dom_each(after ? p->apps : NULL, app) {
		apply_difference(app, plan_find_service(before, plan_service_in(app)),
				 plan_find_service(after, plan_service_in(app)));
		describe_domains(p, app);
	}
}
