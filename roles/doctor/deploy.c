/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/doctor/deploy.h"

#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "gen/version.h"
#include "net/base/file.h"
#include "net/base/read_whole.h"
#include "net/base/rnd.h"
#include "net/base/spawn.h"
#include "net/base/time.h"
#include "net/redact.h"

#define GROUP     "A real project"
#define DATABASE  "postgres:17-bookworm"
#define BASE      "busybox:1"
#define STEP_US   (10 * MINUTE)
#define LOOK_US   (50 * MSEC)
#define WORDS_MAX 10

#define COMPOSE_FILE                                                                               \
	"services:\n"                                                                              \
	"  db:\n"                                                                                  \
	"    image: " DATABASE "\n"                                                                \
	"    environment: {POSTGRES_PASSWORD: '%s'}\n"                                             \
	"    tmpfs: [/var/lib/postgresql/data]\n"                                                  \
	"    healthcheck:\n"                                                                       \
	"      {test: [CMD, pg_isready, -h, 127.0.0.1], interval: 1s, start_period: 2m}\n"         \
	"  client:\n"                                                                              \
	"    build: client\n"                                                                      \
	"    init: true\n"
#define DOCKERFILE "FROM " BASE "\nRUN echo built >/built\nCMD [\"sleep\", \"3600\"]\n"
#define QUERY      "PGPASSWORD=$POSTGRES_PASSWORD psql -h db -U postgres -c 'CREATE TABLE t AS SELECT 1'"

enum step_id {
	STEP_CLUSTER,
	STEP_PULL,
	STEP_QUERY,
	STEP_NAME,
	STEP_BUILD,
	STEP_NETWORK,
	STEP_REMOVE
};
#define AFTER(id) (1u << STEP_##id)

/* clang-format off */
static const struct deploy_step {
	const char *what;
	unsigned needs;
	const char *words[WORDS_MAX]; /* of `dcos compose` */
	const char *success, *remedy;
} steps[] = {
	[STEP_CLUSTER] = { "cluster", 0, { "ls" },
		"the cluster answers dcos-node " DCOS_NODE_VERSION,
		"run this as root on a master, or after `dcos cluster setup`" },
	[STEP_PULL] = { "pull", AFTER(CLUSTER), { "up", "--wait", "--wait-timeout=8m", "--pull=always", "db" },
		DATABASE " was pulled, and is healthy",
		"the nodes must reach Docker Hub or their --registry-mirror: `dcos-node help images`" },
	[STEP_QUERY] = { "database", AFTER(PULL), { "exec", "-T", "db", "sh", "-c", (QUERY) },
		"PostgreSQL takes a write under its service's name",
		"run `dcos-node netcheck` on the nodes" },
	[STEP_NAME] = { "outside name", AFTER(PULL), { "exec", "-T", "db", "sh", "-c", "getent hosts \"$0\" || ! echo \"$0 does not resolve in a container\"" },
		"a container resolves an outside name",
		"see `dcos status` and `dcos-node help networks-dns`; --outside-name tries another name" },
	[STEP_BUILD] = { "build", AFTER(CLUSTER), { "up", "--wait", "--wait-timeout=8m", "--builder=cluster", "client" },
		"the cluster has built a Dockerfile from " BASE ", and runs the image",
		"see \"If a build fails\" in `dcos-node help builds`" },
	[STEP_NETWORK] = { "network", AFTER(PULL) | AFTER(BUILD), { "exec", "-T", "client", "sh", "-c", "test -s /built && nc -w 10 db 5432 </dev/null" },
		"the built container reaches the database",
		"see `dcos-node help firewall`" },
	[STEP_REMOVE] = { "removal", AFTER(CLUSTER), { "down", "--volumes", "--purge" },
		"the project is removed",
		"`dcos compose ls` shows its name; run `dcos compose -p NAME down --purge`" },
};
/* clang-format on */

struct sample_project {
	char dir[32], name[32];
	const char *outside_name;
	unsigned passed; /* a bit for each step */
};

static volatile sig_atomic_t interrupted;

static void on_interrupt(int signo UNUSED)
{
	interrupted = true;
}

static int write_project(struct sample_project *p, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	char id[37], password[37];
	rnd_uuid4(id);
	rnd_uuid4(password);
	(void)snprintf(p->name, sizeof(p->name), "doctor-%.8s", id);
	if (!mkdtemp(p->dir))
		return err_sys(e, "create a directory in /tmp");
	int rc = node_mkdirs(arena_printf(&a, "%s/client", p->dir), 0755, e);
	if (rc == 0)
		rc = file_write_text(arena_printf(&a, "%s/client/Dockerfile", p->dir), 0644,
				     DOCKERFILE, e);
	if (rc == 0)
		rc = file_write_text(arena_printf(&a, "%s/compose.yaml", p->dir), 0600,
				     arena_printf(&a, COMPOSE_FILE, password), e);
	return rc;
}

/* Returns whether the command has succeeded. */
static bool run_command(const char *const argv[], struct buf *said)
{
	AUTO_FD int output = memfd_create("output", MFD_CLOEXEC);
	const pid_t pid = spawn_start(&(struct spawn_spec){ .path = "/proc/self/exe",
							    .argv = argv,
							    .fds = { SPAWN_NULL, output, output },
							    .is_detached = true });
	const int64_t end_us = time_now_us() + STEP_US;
	int status = -1;
	for (; pid > 0 && waitpid(pid, &status, WNOHANG) == 0; (void)usleep(LOOK_US))
		if (interrupted || time_now_us() > end_us)
			(void)kill(-pid, SIGKILL);
	if (lseek(output, 0, SEEK_SET) == 0)
		(void)read_whole(output, said); /* a part still helps */
	if (interrupted || time_now_us() > end_us)
		buf_puts(said, interrupted ? "\ninterrupted" : "\nno result in ten minutes");
	return status == 0;
}

/* A command names the cause in its last lines. Secrets go first, as a cut could disguise them. */
static void found_failure(struct finding *f, const char *remedy, struct str said)
{
	AUTO_BUF struct buf clean = BUF_INIT;
	redact_text(said, &clean);
	struct str last = str_trim(buf_view(&clean));
	while (last.len >= sizeof(f->detail) && str_find(last, '\n') >= 0)
		(void)str_cut(&last, '\n');
	found(f, CHECK_FAIL, remedy, STR_FMT, STR_ARG(last));
	for (char *c = f->detail; *c; c++)
		if ((unsigned char)*c < ' ')
			*c = *c == '\n' ? '|' : ' ';
}

static void run_step(struct sample_project *p, enum step_id id, struct finding *f)
{
	AUTO_BUF struct buf said = BUF_INIT;
	AUTO_FREE char *file = xasprintf("%s/compose.yaml", p->dir);
	const struct deploy_step *step = &steps[id];
	const char *argv[WORDS_MAX + 8] = { "dcos", "compose", "-p", p->name, "-f", file };
	size_t count = id == STEP_CLUSTER ? 2 : 6;
	for (const char *const *word = step->words; *word; word++)
		argv[count++] = *word;
	argv[count] = id == STEP_NAME ? p->outside_name : NULL;
	if (id == STEP_REMOVE) {
		(void)signal(SIGINT, SIG_IGN);
		(void)signal(SIGHUP, SIG_IGN);
		interrupted = false;
	}
	if (interrupted) {
		found(f, CHECK_FAIL, "", "interrupted");
	} else if ((p->passed & step->needs) != step->needs) {
		found(f, CHECK_SKIP, "", "not tried, because an earlier step has failed");
	} else if (run_command(argv, &said)) {
		p->passed |= 1u << id;
		found(f, CHECK_OK, "", "%s", step->success);
	} else {
		found_failure(f, step->remedy, buf_view(&said));
	}
}

void deploy_check(const char *outside_name, deploy_reporter *report, void *arg)
{
	struct sample_project p = { .dir = "/tmp/dcos-doctor-XXXXXX",
				    .outside_name = outside_name };
	struct finding f = { 0 };
	struct err e = { 0 };
	(void)signal(SIGINT, on_interrupt);
	(void)signal(SIGTERM, on_interrupt);
	(void)signal(SIGHUP, on_interrupt);
	if (write_project(&p, &e) != 0) {
		found(&f, CHECK_FAIL, "make room in /tmp", "%s", e.text);
		report(arg, &(struct check){ .group = GROUP, .what = "files" }, &f);
	}
	for (enum step_id id = STEP_CLUSTER; id <= STEP_REMOVE && e.code == 0; id++) {
		run_step(&p, id, &f);
		report(arg, &(struct check){ .group = GROUP, .what = steps[id].what }, &f);
	}
	(void)file_remove_tree(p.dir, NULL);
}
