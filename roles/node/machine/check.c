/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/machine/check.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "roles/node/presence.h"

void found(struct finding *f, enum verdict v, const char *remedy, const char *fmt, ...)
{
	va_list ap;
	f->verdict = v;
	va_start(ap, fmt);
	(void)vsnprintf(f->detail, sizeof(f->detail), fmt, ap);      /* may truncate */
	va_end(ap);
	(void)str_put(f->remedy, sizeof(f->remedy), str_of(v == CHECK_OK ? "" : remedy));
}

void check_read(const char *path, char *out, size_t size)
{
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t n = fd >= 0 ? read(fd, out, size - 1) : 0;
	out[n > 0 ? n : 0] = '\0';
}

int check_apart(int namespaces, int (*fn)(void))
{
	pid_t pid = fork();
	int status = 0;
	if (pid == 0) {
		int flags = namespaces | (geteuid() == 0 ? 0 : CLONE_NEWUSER);
		_exit(unshare(flags) != 0 ? errno : fn());
	}
	while (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR)
		;
	return pid > 0 && WIFEXITED(status) ? WEXITSTATUS(status) : EAGAIN;
}

struct role_search {
	const char *role;
	char *note;
	bool there;
};

static void look_at(void *arg, const struct presence *p)
{
	struct role_search *s = arg;
	if (!p->alive || strcmp(p->role, s->role) != 0)
		return;
	s->there = true;
	(void)str_put(s->note, sizeof(p->note), str_of(p->note));
}

bool check_serves(const struct node *n, const char *role, char note[128])
{
	struct role_search s = { .role = role, .note = note };
	presence_each(n->config->state_dir, look_at, &s);
	return s.there;
}
