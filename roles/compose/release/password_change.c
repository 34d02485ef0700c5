/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/release/password_change.h"

#include "net/dom_json.h"
#include "roles/compose/release/passwords.h"
#include "roles/compose/release/plan_int.h"

#define PROBE          "dcosProbe7c1f0c5e" /* stands for the new password */
#define LETTERS        "abcdefghijklmnopqrstuvwxyz"
#define SAFE_IN_URLS   LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~"
#define DISTINCT_BYTES 8

/* A place at which the files give a password to a database or to one of its clients. */
struct password_use {
	const char *name; /* as of a login */
	const char *database, *user, *password;
	const char *account; /* all else of the login */
	bool is_first;       /* see first_passwords */
	struct password_use *next;
};

/* ---- the files, with some variables changed ---- */

struct changed_files {
	struct compose compose;
	struct compose_source source;
};

static void changed_files_fini(struct changed_files *f)
{
	compose_fini(&f->compose);
}
#define AUTO_CHANGED_FILES __attribute__((cleanup(changed_files_fini)))

/* Changes the variables as `env set` does. `changed` may be NULL. */
static bool load(const struct password_plan *change, const struct dom *changed,
		 struct changed_files *out)
{
	compose_source_open(&out->compose, &out->source, change->source);
	struct dom *variables = dom_json_read(&out->compose.arena, change->variables);
	struct dom *shell = dom_find(variables, "shell");
	dom_each(changed, variable) {
		dom_remove(shell, dom_find(shell, variable->key));
		dom_put_text(dom_open(variables, "stored", DOM_MAP), variable->key, variable->text);
	}
	return plan_load(&out->compose, &out->source, change->name, variables) == 0;
}

static enum database_kind kind_of(const struct password_plan *change, const char *database)
{
	return (enum database_kind)dom_number(dom_find(change->databases, database), "", 0);
}

static const struct password_use *find_use(const struct password_use *uses, const char *name)
{
	while (uses && !cstr_eq(uses->name, name))
		uses = uses->next;
	return uses;
}

static void add_use(struct arena *a, struct password_use **uses, struct password_use use)
{
	while (*uses)
		uses = &(*uses)->next;
	*uses = arena_new(a, struct password_use);
	**uses = use;
}

static void add_first_uses(const struct password_plan *change, struct compose *c,
			   const char *database, struct password_use **uses)
{
	struct arena *a = change->arena;
	for (const struct first_password *row = first_passwords; row->user; row++) {
		const char *name = NULL, *password = passwords_read_first(c, database, row, &name);
		const char *user = passwords_first_user(c, database, row);
		if (row->kind == kind_of(change, database) && password[0] && user[0])
			add_use(a, uses,
				(struct password_use){
					.name = arena_printf(a, "%s.%s", database, name),
					.database = database,
					.user = arena_strdup(a, user),
					.password = arena_strdup(a, password),
					.account = arena_strdup(a, user),
					.is_first = true });
	}
}

/* A client may name an alias or a pool of connections, so an unknown host counts as the wanted one. */
static const char *database_of(const struct password_plan *change,
			       const struct database_login *login)
{
	struct str host = str_of(login->parts[LOGIN_HOST]), owner = str_of(login->name);
	const struct str named = host.len > 0 ? str_cut(&host, ':') : str_cut(&owner, '.');
	dom_each(change->databases, database)
		if (str_eq_c(named, database->key))
			return database->key;
	return change->database;
}

static const char *usual_user(const struct password_use *uses, const char *database)
{
	while (uses && !(uses->is_first && cstr_eq(uses->database, database)))
		uses = uses->next;
	return uses ? uses->user : "";
}

static struct password_use *list_uses(const struct password_plan *change, struct compose *c)
{
	struct password_use *uses = NULL;
	dom_each(change->databases, database)
		add_first_uses(change, c, database->key, &uses);
	for (const struct database_login *login = passwords_list_logins(change->arena, c); login;
	     login = login->next) {
		const char *database = database_of(change, login), *user = login->parts[LOGIN_USER];
		if (login->is_sql && !find_use(uses, login->name))
			add_use(change->arena, &uses,
				(struct password_use){ .name = login->name,
						       .database = database,
						       .user = user[0] ? user
								       : usual_user(uses, database),
						       .password = login->parts[LOGIN_PASSWORD],
						       .account = login->account });
	}
	return uses;
}

/* ---- accounts and variables ---- */

static bool has_account(const struct password_plan *change, const struct password_use *use)
{
	for (const struct password_account *one = change->accounts; one; one = one->next)
		if (cstr_eq(one->database, use->database) && cstr_eq(one->user, use->user))
			return true;
	return false;
}

static void add_account(struct password_plan *change, const struct password_use *use)
{
	struct password_account **end = &change->accounts;
	while (*end)
		end = &(*end)->next;
	*end = arena_new(change->arena, struct password_account);
	**end = (struct password_account){ .database = use->database,
					   .kind = kind_of(change, use->database),
					   .user = use->user,
					   .is_guessed = !use->is_first };
}

/* In a shared env file, the database's own password may seem to be that of another user. */
static bool is_doubtful(const struct password_use *uses, const struct password_use *use)
{
	while (uses && !(uses->is_first && cstr_eq(uses->password, use->password)))
		uses = uses->next;
	return uses && !use->is_first;
}

static int find_wanted(struct password_plan *change, const struct password_use *uses, struct err *e)
{
	const char *user = change->user ? change->user : usual_user(uses, change->database);
	const struct password_use *found = NULL;
	for (const struct password_use *use = uses; use && user[0]; use = use->next)
		if (cstr_eq(use->database, change->database) && cstr_eq(use->user, user) &&
		    use->password[0] && (!found || is_doubtful(uses, found)))
			found = use;
	if (found) {
		change->old = found->password;
		add_account(change, found);
		return 0;
	}
	return err_set(e, E_NOTFOUND,
		       "the files of %s show no password of %s%.80s in %s; name another user, or "
		       "see `dcos-node help passwords`",
		       change->name, user[0] ? "the user " : "a user", user, change->database);
}

static void add_suspects(const struct password_plan *change, const struct dom *variables,
			 struct dom *suspects)
{
	struct arena *a = change->arena;
	dom_each(variables, variable)
		if (variable->text && plan_can_store(variable->key) &&
		    !dom_find(suspects, variable->key) &&
		    (cstr_eq(variable->text, change->old) ||
		     cstr_eq(passwords_in_url(a, variable->text), change->old)))
			dom_put_text(suspects, arena_strdup(a, variable->key),
				     arena_strdup(a, variable->text));
}

/* A stored variable also replaces a line of an `env_file`, and the default in ${NAME:-default}. */
static struct dom *find_suspects(const struct password_plan *change, const struct compose *c)
{
	struct dom *suspects = dom_new(change->arena, DOM_MAP);
	add_suspects(change, c->variables, suspects);
	dom_each(dom_find(c->model, "services"), service)
		add_suspects(change, dom_find(service, "environment"), suspects);
	dom_each(c->missed, unset)
		if (plan_can_store(unset->key) && !dom_true(unset, ""))
			dom_put_text(suspects, arena_strdup(change->arena, unset->key),
				     change->old);
	return suspects;
}

static struct dom *values_with(const struct password_plan *change, const struct dom *holders,
			       const char *password)
{
	struct dom *values = dom_new(change->arena, DOM_MAP);
	dom_each(holders, holder)
		dom_put_text(
			values, holder->key,
			cstr_eq(holder->text, change->old)
				? password
				: passwords_replace_in_url(change->arena, holder->text, password));
	return values;
}

static bool gets_probe(const struct password_plan *change, const struct password_use *before,
		       const struct password_use *after)
{
	after = find_use(after, before->name);
	return after && cstr_eq(before->password, change->old) && cstr_eq(after->password, PROBE);
}

/* The uses with the holders changed, and with one more variable. */
static const struct password_use *list_changed(const struct password_plan *change,
					       const struct dom *more)
{
	AUTO_CHANGED_FILES struct changed_files files;
	struct dom *holders = dom_copy(change->holders);
	if (more)
		dom_put_text(holders, more->key, more->text);
	return load(change, values_with(change, holders, PROBE), &files)
		       ? list_uses(change, &files.compose)
		       : NULL;
}

/*
 * A variable is a holder if it changes a use that the other holders do not reach: one that is made from
 * those must not be stored. All accounts that it serves change with it.
 */
static bool take_suspect(struct password_plan *change, const struct password_use *uses,
			 const struct dom *suspect)
{
	const struct password_use *without = list_changed(change, NULL),
				  *with = list_changed(change, suspect);
	bool is_holder = false;
	for (const struct password_use *use = uses; use; use = use->next)
		is_holder |= has_account(change, use) && gets_probe(change, use, with) &&
			     !gets_probe(change, use, without);
	if (!is_holder)
		return false;
	dom_put_text(change->holders, suspect->key, suspect->text);
	for (const struct password_use *use = uses; use; use = use->next)
		if (use->user[0] && !has_account(change, use) && gets_probe(change, use, with))
			add_account(change, use);
	return true;
}

static void find_holders(struct password_plan *change, const struct password_use *uses,
			 const struct dom *suspects)
{
	for (bool has_grown = true; has_grown;) {
		has_grown = false;
		dom_each(suspects, suspect)
			if (!dom_find(change->holders, suspect->key))
				has_grown |= take_suspect(change, uses, suspect);
	}
}

/* ---- what the variables do not reach ---- */

/* A stored variable replaces the lines of its name in all env files. */
static bool is_overwritten(const struct password_plan *change, const struct password_use *before,
			   const struct password_use *after)
{
	return after && !cstr_eq(before->password, change->old) &&
	       !cstr_eq(before->password, after->password);
}

static int check_reach(struct password_plan *change, const struct password_use *uses,
		       const struct password_use *changed, struct err *e)
{
	for (const struct password_use *use = uses; use; use = use->next) {
		if (is_overwritten(change, use, find_use(changed, use->name)))
			return err_set(
				e, E_UNSUPPORTED,
				"%.120s has another login under the same variable's name, so "
				"nothing was changed; rename one of the variables, and deploy that",
				use->name);
		if (!has_account(change, use) || !cstr_eq(use->password, change->old))
			continue;
		if (!gets_probe(change, use, changed))
			return err_set(
				e, E_UNSUPPORTED,
				"%.120s has its password from a file, not from a variable, so "
				"nothing "
				"was changed. %s, store today's password with `dcos compose env "
				"set "
				"DB_PASSWORD`, and deploy that; see `dcos-node help passwords`",
				use->name,
				str_ends(str_of(use->name), STR("_FILE"))
					? "Give its secret `environment: DB_PASSWORD`"
					: "Write ${DB_PASSWORD} in the password's place");
		if (!cstr_eq(use->account, find_use(changed, use->name)->account))
			return err_set(e, E_UNSUPPORTED,
				       "the variable behind %.120s also names a user, host or "
				       "database, so nothing was changed; give the password a "
				       "variable of its own, and deploy that",
				       use->name);
		if (use->is_first)
			dom_put_text(change->logins, use->name, use->user);
	}
	return 0;
}

/* A plain word, such as "postgres", is in many places by chance. */
static bool is_distinct(const char *password)
{
	return strlen(password) >= DISTINCT_BYTES && password[strspn(password, LETTERS)];
}

static void search_value(struct password_plan *change, const struct dom *value, const char *place)
{
	dom_each(value, part)
		search_value(change, part, place);
	if (!value->text)
		return;
	if (strstr(value->text, "://") && strstr(value->text, PROBE) &&
	    !dom_find(change->holders, value->key ? value->key : ""))
		change->pasted = place;
	if (is_distinct(change->old) && strstr(value->text, change->old) &&
	    !dom_lists(change->left, place))
		dom_put_text(change->left, NULL, place);
}

/* Another account may have the same password from a variable of its own. */
static bool is_of_other_account(const struct password_plan *change, const struct password_use *uses,
				const char *place)
{
	const struct password_use *use = find_use(uses, place);
	return use && !has_account(change, use);
}

static void search_service(struct password_plan *change, const struct password_use *uses,
			   const struct dom *service)
{
	dom_each(service, member) {
		const bool is_environment = cstr_eq(member->key, "environment");
		dom_each(is_environment ? member : NULL, variable) {
			const char *place =
				arena_printf(change->arena, "%s.%s", service->key, variable->key);
			if (!is_of_other_account(change, uses, place))
				search_value(change, variable, place);
		}
		if (!is_environment)
			search_value(
				change, member,
				arena_printf(change->arena, "%s.%s", service->key, member->key));
	}
}

static bool is_name_of_key(const char *name)
{
	static const char *const parts[] = { "key", "salt", "pepper", "crypt", "jwt" };
	for (size_t i = 0; i < ARRAY_LEN(parts); i++)
		if (strcasestr(name, parts[i]) && !strcasestr(name, "pass") &&
		    !strcasestr(name, "keycloak"))
			return true;
	return false;
}

/* What a key has encrypted or signed would be lost with it. */
static int check_keys(const struct password_plan *change, const struct password_use *uses,
		      const struct dom *service, struct err *e)
{
	dom_each(dom_find(service, "environment"), variable) {
		const char *place =
			arena_printf(change->arena, "%s.%s", service->key, variable->key);
		if (cstr_eq(variable->text, PROBE) && is_name_of_key(variable->key) &&
		    !find_use(uses, place) && !dom_find(change->holders, variable->key))
			return err_set(e, E_UNSUPPORTED,
				       "the password's variable also gives the key %.120s, so "
				       "nothing was changed; give the key a variable of its own "
				       "with today's value, and deploy that",
				       place);
	}
	return 0;
}

static void search_file(struct password_plan *change, struct compose *c, const char *path)
{
	struct compose_entry *f = NULL;
	struct str text;
	struct err unread = { 0 }; /* a path of the server, or one that became a volume */
	if (c->disk.list(c->disk.arg, &c->arena, path, &f, &unread) != 0 &&
	    c->disk.read(c->disk.arg, &c->arena, path, &text, &unread) == 0)
		f = &(struct compose_entry){ .path = "", .content = text };
	for (; f; f = f->next) {
		const char *file = compose_path(c, path, f->path);
		const char *place = compose_relative(c, c->directory, file);
		if (f->content.len > 0 && !dom_lists(c->env_files, file) &&
		    !dom_lists(change->left, place) &&
		    memmem(f->content.p, f->content.len, change->old, strlen(change->old)))
			dom_put_text(change->left, NULL, arena_strdup(change->arena, place));
	}
}

static void search_files(struct password_plan *change, struct compose *c)
{
	static const char *const sections[] = { "configs", "secrets" };
	dom_each(dom_find(c->model, "services"), service)
		dom_each(dom_find(service, "volumes"), mount)
			if (cstr_eq(dom_text(mount, "type", ""), "bind"))
				search_file(change, c, dom_text(mount, "source", "/"));
	for (size_t i = 0; i < ARRAY_LEN(sections); i++)
		dom_each(dom_find(c->model, sections[i]), declared)
			if (dom_text(declared, "file", NULL))
				search_file(change, c, dom_text(declared, "file", NULL));
}

int password_change_plan(struct password_plan *change, struct err *e)
{
	AUTO_CHANGED_FILES struct changed_files today = { 0 }, changed = { 0 };
	change->accounts = NULL;
	change->holders = dom_new(change->arena, DOM_MAP);
	change->logins = dom_new(change->arena, DOM_MAP);
	change->left = dom_new(change->arena, DOM_LIST);
	if (!change->source || !load(change, NULL, &today))
		return err_set(
			e, E_NOTFOUND,
			"the cluster does not have the files of %s; " COMPOSE_NEEDS_DIRECTORY,
			change->name);
	const struct password_use *uses = list_uses(change, &today.compose);
	if (find_wanted(change, uses, e) != 0)
		return e->code;
	find_holders(change, uses, find_suspects(change, &today.compose));
	(void)load(change, values_with(change, change->holders, PROBE),
		   &changed); /* checked next */
	if (check_reach(change, uses, list_uses(change, &changed.compose), e) != 0)
		return e->code;
	dom_each(dom_find(changed.compose.model, "services"), service) {
		if (check_keys(change, uses, service, e) != 0)
			return e->code;
		search_service(change, uses, service);
	}
	if (is_distinct(change->old))
		search_files(change, &changed.compose);
	return 0;
}

void password_change_find_copies(struct password_plan *change)
{
	AUTO_CHANGED_FILES struct changed_files today = { 0 };
	struct arena *a = change->arena;
	change->left = dom_new(a, DOM_LIST);
	if (!change->source || !load(change, NULL, &today))
		return;
	dom_each(dom_find(today.compose.model, "services"), service)
		dom_each(dom_find(service, "environment"), variable) {
			const char *value = dom_text(variable, "", "");
			if (!dom_find(dom_at(service, "x-dcos.packages"), variable->key) &&
			    (cstr_eq(passwords_in_url(a, value), change->old) ||
			     (is_distinct(change->old) && strstr(value, change->old))))
				dom_put_text(change->left, NULL,
					     arena_printf(a, "%s.%s", service->key, variable->key));
		}
}

struct dom *password_change_variables(const struct password_plan *change, const char *password)
{
	return values_with(change, change->holders, password);
}

int password_change_check(const char *password, const char *pasted, struct err *e)
{
	bool is_printable = true;
	for (const char *p = password; *p; p++)
		is_printable &= *p >= ' ' && *p <= '~';
	if (!password[0] || strlen(password) > PASSWORD_BYTES_MAX || !is_printable)
		return err_set(
			e, E_INVALID,
			"a password has 1 to %d printable characters of ASCII; give another, "
			"or none for a random one",
			PASSWORD_BYTES_MAX);
	if (pasted && password[strspn(password, SAFE_IN_URLS)])
		return err_set(e, E_INVALID,
			       "%.120s puts the password into a URL as it is; give one of letters, "
			       "digits and -._~, or none for a random one",
			       pasted);
	return 0;
}
