/* SPDX-License-Identifier: Apache-2.0 */
/* Sets passwords with the database's own client, in its container. Each user changes their own. */
#include <sys/mman.h>

#include "net/base/file.h"
#include "roles/cli/compose/instances.h"
#include "roles/cli/compose/job/password_int.h"

#define ATTEMPT_US (60 * SEC)
#define PAUSE_US   (500 * MSEC)
#define CHANGED    "changed"
#define REFUSED    "refused"
#define REMOTE     "remote"

/* clang-format off */
/*
 * The input has the user, the new password, the same for SQL, and then the passwords to try. Images
 * trust their socket and loopback, so $0 may demand a login that proves the password.
 */
#define READ_INPUT \
	"for part in user new literal; do IFS= read -r $part; done\n" \
	"while IFS= read -r line; do set -- \"$@\" \"$line\"; done\n" \
	"hosts=$(cat /proc/sys/kernel/hostname) outcome= port=\n" \
	"[ \"$0\" = " REMOTE " ] || hosts=\"localhost 127.0.0.1 $hosts\"\n" \
	"fail() { printf '%s\\n' \"${said%% near *}\" >&2; exit 1; }\n"
#define PRINT_OUTCOME "[ -n \"$outcome\" ] || fail\n" "echo $outcome\n"

static const char *const scripts[] = {
	/* \password sends only a hash, so no setting makes the server log the password. */
	[DATABASE_POSTGRES] = READ_INPUT
		"unset PGHOSTADDR PGSERVICE PGOPTIONS\n"
		"export PGUSER=\"$user\" PGDATABASE=template1 PGCONNECT_TIMEOUT=5\n"
		"for host in $hosts; do for password; do\n"
		"  said=$(printf '%s\\n' \"$new\" \"$new\" | PGHOST=${host#localhost} PGPASSWORD=$password psql -Xwc '\\password' 2>&1) &&\n"
		"    outcome=" CHANGED " && break 2\n"
		"  case $said in *'authentication failed'* | *'does not exist'*) outcome=" REFUSED " ;; *) break ;; esac\n"
		"done; done\n"
		PRINT_OUTCOME,
	/* A user may have an account for each host, as root@localhost and root@%. */
	[DATABASE_MYSQL] = READ_INPUT
		"sql() {\n"
		"  printf '%s\\n' \"$1\" | MYSQL_PWD=$password \"$(command -v mariadb || echo mysql)\" -NB --connect-timeout=5 \\\n"
		"    --default-character-set=utf8mb4 --host=\"$host\" ${port:+\"--port=$port\"} --user=\"$user\" 2>&1\n"
		"}\n"
		"for host in $hosts; do for password in \"$@\"; do\n"
		"  [ \"$port\" != 0 ] || break 2\n"
		"  if said=$(sql \"SELECT concat('port=', @@port, '=', version())\"); then\n"
		"    case $said in *MariaDB*) value=\"PASSWORD('$literal')\" ;; *) value=\"'$literal'\" ;; esac\n"
		"    next=${said##*port=}\n"
		"    said=$(sql \"SET sql_mode = ''; SET PASSWORD = $value\") || fail\n"
		"    outcome=" CHANGED " port=${next%%=*}\n"
		"    break\n"
		"  fi\n"
		"  case $host$said in *'ERROR 1045'*) outcome=${outcome:-" REFUSED "} ;; 127.0.0.1*'ERROR 20'*) fail ;; *) break ;; esac\n"
		"done; done\n"
		PRINT_OUTCOME,
};
/* clang-format on */

static void write_input(const struct rotation *r, const char *user, const char *password,
			const char *likely, struct buf *out)
{
	buf_printf(out, "%s\n%s\n", user, password);
	for (const char *p = password; *p; p++) {
		if (*p == '\'' || *p == '\\')
			buf_putc(out, *p);
		buf_putc(out, *p);
	}
	buf_printf(out, "\n%s\n", likely);
	dom_each(r->known, known)
		if (!cstr_eq(known->text, likely))
			buf_printf(out, "%s\n", known->text);
}

/* E_DENIED: it takes no known password. E_NOTFOUND: it is stopped. */
static int attempt(struct rotation *r, const struct password_account *account, struct str input,
		   struct err *e)
{
	struct project *p = r->project;
	const char *name = account->database, *said = "";
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FD int in_fd = memfd_create("passwords", MFD_CLOEXEC);
	AUTO_FREE char *path = marathon_path(
		"/v2/apps", name[0] == '/' ? name : compose_id(&p->compose, p->to.group, name), "");
	if (file_write_all(in_fd, input) != 0 || lseek(in_fd, 0, SEEK_SET) != 0)
		return err_sys(e, "write a file in memory");
	if (client_get(p->cli, path, &a, e) != 0)
		return e->code;
	yyjson_val *app = json_at(answer_json(&a), "app"), *task = json_at(app, "tasks.0");
	if (!cstr_eq(json_str(task, "state", ""), "TASK_RUNNING"))
		return err_set(e, json_int(app, "instances", 0) == 0 ? E_NOTFOUND : E_BUSY,
			       "the database %s does not run; start it, and try again", name);
	const struct service_instance one = { .service = strrchr(json_str(app, "id", "/"), '/') + 1,
					      .task_id = json_str(task, "id", ""),
					      .number = 1,
					      .app = app,
					      .task = task };
	const bool is_remote = account->is_guessed ||
			       (r->wanted->only_mends && account->kind == DATABASE_POSTGRES);
	const struct tool_call shell = {
		.program = "/bin/sh",
		.words = { "-c", scripts[account->kind], is_remote ? REMOTE : "sh" },
		.as_service = true,
		.timeout_us = ATTEMPT_US,
		.in_fd = &in_fd,
	};
	if (instances_run_tool(p, &one, &shell, &said, e) != 0)
		return e->code = E_IO;
	if (cstr_eq(said, CHANGED) || (account->is_guessed && account != r->accounts))
		return 0;
	return err_set(e, E_DENIED,
		       "%s takes no password of %s that the cluster knows; in the database, give "
		       "that user the password that its clients have, and try again",
		       name, account->user);
}

int rotation_alter(struct rotation *r, const char *password, const char *likely,
		   int64_t patience_us, struct err *e)
{
	struct cli *c = r->project->cli;
	const int64_t end_us = loop_now_us(c->loop) + patience_us;
	for (const struct password_account *account = r->accounts; account;) {
		AUTO_BUF struct buf input = BUF_INIT;
		write_input(r, account->user, password, likely, &input);
		*e = (struct err){ 0 };
		const int rc = attempt(r, account, buf_view(&input), e);
		if (rc == 0)
			account = account->next;
		else if (rc == E_DENIED || rc == E_NOTFOUND || c->interrupted ||
			 loop_now_us(c->loop) >= end_us)
			return rc;
		else
			client_pause(c, PAUSE_US);
	}
	return 0;
}
