/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/password.h"

#include "roles/cli/commands/package_dump.h"
#include "roles/cli/compose/operation.h"
#include "roles/cli/compose/project_int.h"
#include "roles/cli/progress.h"

#define FILE_BYTES (4 * KIB)

/* *out stays NULL unless the flags give one. */
static int read_given(struct cli *c, char **out, struct err *e)
{
	AUTO_BUF struct buf text = { .max = FILE_BYTES };
	const char *file = c->flags.password_file;
	if (!file)
		return c->flags.password_env ? login_secret(c, out, e) : 0;
	if (cli_read_file(cstr_eq(file, "-") ? NULL : file, &text, e) != 0)
		return e->code;
	*out = str_dup(str_n(buf_cstr(&text), strcspn(buf_cstr(&text), "\r\n")));
	return 0;
}

static int change(struct cli *c, const char *group, const char *name, project_Password wanted,
		  struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FREE char *given = NULL;
	project_Result result;
	if (read_given(c, &given, e) != 0)
		return e->code;
	if (given && !given[0])
		return err_set(e, E_USAGE, "the new password is empty; give none for a random one");
	wanted.value = given;
	const project_Operation o = { .type = project_Operation_Type_PASSWORD,
				      .name = (char *)name,
				      .group = (char *)group,
				      .password = &wanted };
	return cli_wait_result(c, operation_run(c, &o, &a, &result, e));
}

int compose_cmd_password(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	if (project_open_stored(&p, c, false, e) != 0)
		return e->code;
	return change(c, compose_path(&p.compose, p.to.group, ".."), p.name,
		      (project_Password){ .service = c->argc > 0 ? c->args[0] : NULL,
					  .user = c->flags.user,
					  .accept_losses = c->flags.yes },
		      e);
}

/* The operation claims the project around the package; outside of any group, the app itself. */
static int cmd_package_password(struct cli *c, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	if (package_choose_app(c, e) != 0)
		return e->code;
	char *id = arena_printf(&a, "/%s", c->flags.app_id + (c->flags.app_id[0] == '/'));
	const struct str whole = str_of(id),
			 parent = str_head(whole, (size_t)str_rfind(whole, '/'));
	const struct str claimed = parent.len > 0 ? parent : whole;
	const size_t slash = (size_t)str_rfind(claimed, '/');
	return change(c, arena_str(&a, str_head(claimed, MAX(slash, (size_t)1))),
		      arena_str(&a, str_from(claimed, slash + 1)),
		      (project_Password){ .package = id, .accept_losses = c->flags.yes }, e);
}

/* clang-format off */
static const struct flag package_flags[] = {
	{ "app-id", FLAG_STRING, FLAG_AT(app_id), NULL, 0, 0, NULL, "ID of the package's app" }, FLAGS_NEW_PASSWORD, FLAG_END,
};
const struct command package_password_commands[] = {
	{ "package password", "<package>", 1, 1, package_flags, cmd_package_password, "Change a database's password, also for its clients" },
	CMD_END,
};
/* clang-format on */
