/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/job/database_logins.h"

#include <sys/mman.h>

#include "net/base/file.h"
#include "net/dom_json.h"
#include "roles/cli/compose/instances.h"
#include "roles/compose/release/migrations.h"
#include "roles/compose/release/passwords.h"

#define ATTEMPT_US (10 * SEC)
#define WORKS      "works"
#define REFUSED    "refused"

/* clang-format off */
/* They connect by the service's name, $0, because images trust connections from their loopback. */
#define READ_PARTS "for part in user host port name password; do IFS= read -r $part; done\n"
static const char *const scripts[] = {
	[DATABASE_POSTGRES] = READ_PARTS
		"unset PGHOSTADDR PGSERVICE\n"
		"said=$(PGHOST=${host:-$0} PGPORT=${port:-${PGPORT:-5432}} PGUSER=${user:-${POSTGRES_USER:-postgres}} "
		"PGDATABASE=${name:-template1} PGPASSWORD=$password PGCONNECT_TIMEOUT=3 psql -Xwc '' 2>&1) && echo " WORKS "\n"
		"case $said in *'authentication failed'* | *'does not exist'* | *'not permitted to log in'*) echo " REFUSED "; esac\n",
	[DATABASE_MYSQL] = READ_PARTS
		"case $host in *:*) port=${host#*:} host=${host%:*}; esac\n"
		"said=$(MYSQL_PWD=$password \"$(command -v mariadb || echo mysql)\" --no-defaults --connect-timeout=3 --host=\"${host:-$0}\" "
		"--port=\"${port:-3306}\" --user=\"${user:-${MARIADB_USER:-${MYSQL_USER:-root}}}\" "
		"${name:+\"--database=$name\"} -e 'DO 1' 2>&1) && echo " WORKS "\n"
		"case $said in *'ERROR 104'[459]*) echo " REFUSED "; esac\n",
};
/* clang-format on */

static const char *try_in(struct project *p, const struct service_instance *one, struct str parts)
{
	const enum database_kind kind = migrations_database_of(dom_json_read(&p->facts, one->app));
	AUTO_FD int in_fd = memfd_create("login", MFD_CLOEXEC);
	const char *answer = "";
	if (one->number != 1 || kind >= ARRAY_LEN(scripts) || !scripts[kind] ||
	    file_write_all(in_fd, parts) != 0 || lseek(in_fd, 0, SEEK_SET) != 0)
		return answer;
	const struct tool_call shell = { .program = "/bin/sh",
					 .words = { "-c", scripts[kind], one->service },
					 .as_service = true,
					 .timeout_us = ATTEMPT_US,
					 .in_fd = &in_fd };
	(void)instances_run_tool(p, one, &shell, &answer,
				 &(struct err){ 0 }); /* it stays unknown */
	return answer;
}

/* WORKS, REFUSED or "". Services share logins, so `known` remembers the answers. */
static const char *try_login(struct project *p, const struct database_login *login,
			     struct dom *known)
{
	AUTO_BUF struct buf parts = BUF_INIT;
	for (size_t i = 0; i < LOGIN_PARTS; i++)
		buf_printf(&parts, "%s\n", login->parts[i]);
	struct dom *answer = dom_find(known, buf_cstr(&parts));
	if (answer)
		return answer->text;
	answer = dom_put_text(known, arena_str(known->arena, buf_view(&parts)), "");
	for (const struct service_instance *one = instances_running(p);
	     one && !cstr_eq(answer->text, WORKS); one = one->next) {
		const char *said = try_in(p, one, buf_view(&parts));
		answer->text = said[0] ? said : answer->text;
	}
	return answer->text;
}

static int read_logins(struct project *p, double number, const struct database_login **out,
		       struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = client_path(
		COMPOSE_API "/releases", p->to.group,
		arena_printf(&p->facts, "?embed=source&whole=true&number=%.0f", number));
	if (client_get(p->cli, path, &a, e) != 0)
		return e->code;
	AUTO_COMPOSE struct compose c;
	struct compose_source source;
	compose_source_open(&c, &source, json_at(answer_json(&a), "source"));
	c.variables = dom_json_read(&c.arena, json_at(answer_json(&a), "variables.shell"));
	c.stored = dom_json_read(&c.arena, json_at(answer_json(&a), "variables.stored"));
	(void)compose_source_load(&c, &source, p->name); /* an adopted release has only variables */
	*out = passwords_list_logins(&p->facts, &c);
	return 0;
}

/* If both work, as with a database that trusts everybody, a new password is not judged. */
static const char *choose(struct project *p, const struct database_login *old,
			  const struct database_login *today, struct dom *known)
{
	const char *of_old = try_login(p, old, known), *of_today = try_login(p, today, known);
	if (cstr_eq(of_old, REFUSED) && cstr_eq(of_today, WORKS))
		return today->account;
	if (cstr_eq(of_old, WORKS) && cstr_eq(of_today, REFUSED))
		return "";
	return cstr_eq(old->account, today->account) ? NULL : "?";
}

static const char *try_password(struct project *p, const struct dom *question)
{
	const char *parts =
		arena_printf(&p->facts, "%s\n\n\n\n%s\n", dom_text(question, "user", ""),
			     dom_text(question, "new", ""));
	for (const struct service_instance *one = instances_running(p); one; one = one->next)
		if (one->number == 1 && cstr_eq(one->service, dom_text(question, "service", "")))
			return try_in(p, one, str_of(parts));
	return "";
}

static int try_passwords(struct project *p, const struct dom *questions, struct dom *logins,
			 struct err *e)
{
	if (project_fetch(p, e) != 0)
		return e->code;
	dom_each(questions, question)
		if (cstr_eq(try_password(p, question), WORKS))
			dom_put_text(logins, question->key, WORKS);
	return 0;
}

int database_logins_job(struct project *p, struct dom *input, struct dom *result, struct err *e)
{
	const struct database_login *earlier = NULL, *current = NULL;
	struct dom *logins = dom_open(result, "logins", DOM_MAP),
		   *known = dom_new(&p->facts, DOM_MAP);
	if (dom_find(input, "passwords"))
		return try_passwords(p, dom_find(input, "passwords"), logins, e);
	if (read_logins(p, dom_number(input, "restores", 0), &earlier, e) != 0 ||
	    read_logins(p, json_num(answer_json(&p->stored), "current", 0), &current, e) != 0 ||
	    project_fetch(p, e) != 0)
		return e->code;
	for (const struct database_login *old = earlier; old; old = old->next) {
		const struct database_login *today = passwords_find_login(current, old->name);
		if (today && !passwords_same_login(old, today))
			dom_put_text(logins, old->name, choose(p, old, today, known));
	}
	return 0;
}
