/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/supervisor/host_user.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "net/base/spawn.h"
#include "roles/runtime/host/read.h"

#define ANSWER_BYTES_MAX (64 * 1024)

/* ---- running getent and id ---- */

/* Runs a program and appends its output as separate lines. Appends nothing if it fails. */
static void ask(const char *const argv[], struct buf *out)
{
	AUTO_BUF struct buf answer = { .max = ANSWER_BYTES_MAX };
	if (spawn_run((struct spawn_spec){ .argv = argv, .fds = { STDIN_FILENO, STDOUT_FILENO, SPAWN_NULL } }, &answer) == 0)
		buf_printf(out, "\n" STR_FMT "\n", STR_ARG(buf_view(&answer)));
}

/* Appends the user's groups from id(1) as /etc/group lines with the user as a member. */
static void ask_groups(const char *user, struct buf *group)
{
	AUTO_BUF struct buf ids = BUF_INIT;
	ask((const char *[]){ "id", "-G", "--", user, NULL }, &ids);
	for (const char *at = buf_cstr(&ids); *(at += strspn(at, " \n"));) {
		int digits = (int)strspn(at, "0123456789");
		if (digits == 0)
			return;
		buf_printf(group, "\n%.*s:x:%.*s:%s\n", digits, at, digits, at, user);
		at += digits;
	}
}

int host_user_find(const char *text, struct who *out, bool *asked, struct err *e)
{
	AUTO_BUF struct buf passwd = BUF_INIT;
	AUTO_BUF struct buf group = BUF_INIT;
	struct err ignored = { 0 };
	struct str group_name = str_of(text);
	AUTO_FREE char *user = str_dup(str_cut(&group_name, ':'));
	AUTO_FREE char *of_group = str_dup(group_name);
	(void)read_path("/etc/passwd", ANSWER_BYTES_MAX * 64, &passwd, &ignored);
	(void)read_path("/etc/group", ANSWER_BYTES_MAX * 64, &group, &ignored);
	*asked = false;
	if (who_find(buf_view(&passwd), buf_view(&group), text, out, &ignored) == 0)
		return 0;
	*asked = true;
	ask((const char *[]){ "getent", "passwd", "--", user, NULL }, &passwd);
	if (of_group[0])
		ask((const char *[]){ "getent", "group", "--", of_group, NULL }, &group);
	else
		ask_groups(user, &group);
	return who_find(buf_view(&passwd), buf_view(&group), text, out, e);
}

/* ---- a container's user ---- */

static void give_sandbox(const char *sandbox, const struct who *who)
{
	static const char *const files[] = { ".", "stdout", "stderr" };
	AUTO_FD int dir = open(sandbox, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	for (size_t i = 0; i < ARRAY_LEN(files) && dir >= 0; i++)
		/* on failure the program reports its own write errors */
		(void)!fchownat(dir, files[i], who->uid, who->gid, AT_SYMLINK_NOFOLLOW);
}

static void set_groups(struct arena *a, const struct who *who, dcos_ContainerRights *r)
{
	char **groups = arena_array(a, char *, r->groups_count + who->group_count);
	for (size_t i = 0; i < r->groups_count; i++)
		groups[i] = r->groups[i];
	for (size_t i = 0; i < who->group_count; i++)
		groups[r->groups_count++] = arena_printf(a, "%u", (unsigned)who->groups[i]);
	r->groups = groups;
}

static void set_home(struct arena *a, const char *home, dcos_ContainerSpec *s)
{
	char **env = arena_array(a, char *, s->env_count + 1u);
	for (size_t i = 0; i < s->env_count; i++) {
		if (str_starts(str_of(s->env[i]), STR("HOME=")))
			return;
		env[i] = s->env[i];
	}
	env[s->env_count++] = arena_printf(a, "HOME=%s", home);
	s->env = env;
}

void host_user_resolve(struct arena *a, dcos_ContainerSpec *s)
{
	struct who who;
	struct err ignored = { 0 };
	bool asked;
	if (!s->user || s->layers_count > 0 || s->session || geteuid() != 0 || host_user_find(s->user, &who, &asked, &ignored) != 0 || !asked)
		return;
	s->user = arena_printf(a, "%u:%u", (unsigned)who.uid, (unsigned)who.gid);
	if (s->rights)
		set_groups(a, &who, s->rights);
	set_home(a, who.home, s);
	if (s->sandbox)
		give_sandbox(s->sandbox, &who);
}
