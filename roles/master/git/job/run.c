/* SPDX-License-Identifier: Apache-2.0 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "net/base/base64.h"
#include "net/base/file.h"
#include "net/base/time.h"
#include "net/linux/leave_root.h"
#include "net/tls/transfer.h"
#include "roles/master/git/job/job.h"
#include "roles/master/git/model/forge.h"
#include "roles/node/machine/authorities.h"

#define PIECE_BYTES      ((size_t)(16 * KIB))
#define LAST_WORDS_BYTES (sizeof(((struct err *)NULL)->text) - 1)
#define GRACE_MS         10000 /* for the client to cancel its build */
#define REST_SECONDS     300   /* after a rate limit without Retry-After */
#define REST_SECONDS_MAX 3600
#define REQUEST_SECONDS  30L

struct git_program {
	const char *path, *root; /* root NULL: the machine's */
	const struct dom *words;
	struct dom *variables;
	struct git_io io;
	int64_t most_us;
	bool is_heard; /* all its output is said */
	bool yields;   /* to production */
	char last_words[LAST_WORDS_BYTES + 1];
};

/* A list's items, or a map's as NAME=VALUE. */
static char **vector_of(const struct dom *items)
{
	char **vector = arena_array(items->arena, char *, items->count + 1), **next = vector;
	dom_each(items, item)
		*next++ = item->key ? arena_printf(items->arena, "%s=%s", item->key, item->text)
				    : (char *)item->text;
	return vector;
}

static bool lower_limit(int resource, int64_t most)
{
	const struct rlimit limit = { (rlim_t)most, (rlim_t)most };
	return setrlimit(resource, &limit) == 0 || errno == EPERM; /* it is lower already */
}

static bool confine(const struct git_program *p)
{
	return setpgid(0, 0) == 0 && prctl(PR_SET_PDEATHSIG, (long)SIGKILL) == 0 &&
	       lower_limit(RLIMIT_FSIZE,
			   p->io.file_bytes ? p->io.file_bytes : LIMIT_GIT_PACK_BYTES) &&
	       lower_limit(RLIMIT_DATA, LIMIT_GIT_MEMORY_BYTES) && lower_limit(RLIMIT_CORE, 0) &&
	       (!p->root || chroot(p->root) == 0) && chdir(p->root ? GIT_TREE : "/") == 0 &&
	       leave_root(GIT_USER_ID, 0) && prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) == 0;
}

[[noreturn]] static void become(const struct git_program *p, int out_fd, int err_fd)
{
	const int in_fd = p->io.in_fd > 0 ? p->io.in_fd : open("/dev/null", O_RDONLY | O_CLOEXEC);
	(void)signal(SIGXFSZ, SIG_IGN); /* the program then names the cause */
	if (dup2(in_fd, STDIN_FILENO) >= 0 &&
	    dup2(p->io.out ? out_fd : err_fd, STDOUT_FILENO) >= 0 &&
	    dup2(err_fd, STDERR_FILENO) >= 0 && confine(p))
		(void)execve(p->path, vector_of(p->words), vector_of(p->variables));
	(void)dprintf(err_fd, "the master cannot start %s as user %d: %m\n", p->words->first->text,
		      GIT_USER_ID);
	_exit(127);
}

/* Reads what has arrived, and closes the pipe at its end. */
static void take(int *fd, struct buf *into)
{
	if (poll(&(struct pollfd){ .fd = *fd, .events = POLLIN }, 1, 0) <= 0)
		return;
	uint8_t *room = buf_room(into, PIECE_BYTES);
	const ssize_t got = room ? read(*fd, room, PIECE_BYTES) : 0;
	if (got > 0)
		buf_grew(into, (size_t)got);
	else
		(void)close(MOVE_FD(*fd));
}

/* Takes the whole lines from `heard`. Git names a cause first, and the client last. */
static void pass_on(struct git_job *j, struct git_program *p, struct buf *heard, bool is_last)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const ssize_t end = str_rfind(buf_view(heard), '\n');
	const size_t len =
		is_last || (end < 0 && heard->len >= PIECE_BYTES) ? heard->len : (size_t)(end + 1);
	struct str rest = str_of(git_wire_text(&a, str_head(buf_view(heard), len), len));
	if (p->is_heard && len > 0)
		git_leader_say(j, "%.*s", (int)rest.len - str_ends(rest, STR("\n")), rest.p);
	while (rest.len > 0) {
		const struct str line = str_trim(str_cut(&rest, '\n'));
		if (line.len > 0 && (p->is_heard || !cstr_starts(p->last_words, "fatal:")))
			(void)str_put(p->last_words, sizeof(p->last_words),
				      str_of(git_wire_text(&a, line, LAST_WORDS_BYTES)));
	}
	buf_drop(heard, len);
}

static int listen_to(struct git_job *j, struct git_program *p, int *out_fd, int *err_fd,
		     struct err *e)
{
	AUTO_BUF struct buf heard = BUF_INIT;
	const int64_t end_us = time_now_us() + p->most_us;
	int64_t asked_us = time_now_us();
	while (*out_fd >= 0 || *err_fd >= 0) {
		if (p->yields && time_now_us() - asked_us >= SEC) {
			if (j->production_waits(j))
				return err_set(
					e, GIT_E_YIELD,
					"Production goes first; this preview continues afterwards");
			asked_us = time_now_us();
		}
		if (git_leader_wait(j, (int[]){ *out_fd, *err_fd }, e) != 0)
			return e->code;
		if (time_now_us() > end_us)
			return err_set(e, E_TIMEOUT,
				       "%s has not ended after %lld minutes; try again",
				       p->words->first->text, p->most_us / MINUTE);
		take(out_fd, p->io.out ? p->io.out : &heard);
		take(err_fd, &heard);
		pass_on(j, p, &heard, *err_fd < 0);
		if (p->io.out && !buf_ok(p->io.out))
			return err_set(
				e, E_TOOBIG,
				"the repository has too many files or branches; remove some");
	}
	return 0;
}

static void interrupt(pid_t pid)
{
	AUTO_FD int fd = (int)syscall(SYS_pidfd_open, pid, 0);
	(void)kill(pid, SIGINT);
	(void)poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, GRACE_MS);
	(void)kill(-pid, SIGKILL);
}

static bool open_pipe(int *out_read, int *out_write)
{
	int ends[2] = { -1, -1 };
	const bool is_open = pipe2(ends, O_CLOEXEC) == 0;
	*out_read = ends[0];
	*out_write = ends[1];
	return is_open;
}

static int run(struct git_job *j, struct git_program *p, struct err *e)
{
	AUTO_FD int out_fd = -1, its_out_fd = -1, err_fd = -1, its_err_fd = -1;
	const char *name = p->words->first->text;
	int status = -1;
	const pid_t pid =
		open_pipe(&out_fd, &its_out_fd) && open_pipe(&err_fd, &its_err_fd) ? fork() : -1;
	if (pid < 0)
		return err_sys(e, "start %s", name);
	if (pid == 0)
		become(p, its_out_fd, its_err_fd);
	(void)close(MOVE_FD(its_out_fd));
	(void)close(MOVE_FD(its_err_fd));

	const int rc = listen_to(j, p, &out_fd, &err_fd, e);
	if (rc != 0)
		interrupt(pid);
	(void)waitpid(pid, &status, 0); /* a failure leaves -1 */
	if (rc != 0 || status == 0)
		return rc;
	if (WIFSIGNALED(status))
		return err_set(e, E_IO, "%s was killed by signal %d; try again", name,
			       WTERMSIG(status));
	return err_set(e, p->is_heard ? GIT_E_SAID : E_IO, "%s", p->last_words);
}

/* ---- git ---- */

/* clang-format off */
static const char *const git_config[][2] = {
	{ "core.bigFileThreshold",        "16m" },   /* these three bound its memory */
	{ "pack.threads",                 "1" },
	{ "pack.windowMemory",            "32m" },
	{ "transfer.unpackLimit",         "1" },     /* one file, which RLIMIT_FSIZE bounds */
	{ "gc.autoDetach",                "false" }, /* cache.c collects, within a turn */
	{ "gc.autoPackLimit",             "20" },
	{ "gc.pruneExpire",               "now" },
	{ "maintenance.auto",             "false" },
	{ "receive.autogc",               "false" },
	{ "receive.advertiseAtomic",      "false" },
	{ "receive.advertisePushOptions", "true" },
	{ "receive.denyDeleteCurrent",    "ignore" },
	{ "receive.shallowUpdate",        "true" },  /* CI systems make shallow clones */
	{ "http.followRedirects",         "false" }, /* the token is for one address */
	{ "http.lowSpeedLimit",           "1" },
	{ "http.lowSpeedTime",            "60" },
};
/* clang-format on */

/* Other users can read a command line, but not an environment. */
static void configure(struct dom *variables, const char *key, const char *value)
{
	const int n = (int)dom_number(variables, "GIT_CONFIG_COUNT", 0);
	dom_put_text(variables, arena_printf(variables->arena, "GIT_CONFIG_KEY_%d", n), key);
	dom_put_text(variables, arena_printf(variables->arena, "GIT_CONFIG_VALUE_%d", n), value);
	dom_put_number(variables, "GIT_CONFIG_COUNT", n + 1);
}

static int add_repository(struct git_job *j, struct dom *variables, struct err *e)
{
	AUTO_BUF struct buf header = BUF_INIT;
	const struct dom *repository = dom_at(j->record, "settings.repository");
	const struct forge *forge = forge_find(dom_text(repository, "forge", NULL));
	const char *token = dom_text(repository, "token", NULL),
		   *authority = dom_text(repository, "authority", NULL);
	if (token) {
		buf_puts(&header, "Authorization: Basic ");
		base64_write(&header,
			     str_of(arena_printf(&j->arena, "%s:%s",
						 forge ? forge->git_user : "oauth2", token)));
		configure(variables, "http.extraHeader", arena_str(&j->arena, buf_view(&header)));
	}
	if (!authority || j->turn_fd < 0)
		return 0;
	const char *path = arena_printf(&j->arena, "%s/authority.pem", j->home);
	configure(variables, "http.sslCAInfo", path);
	return file_replace(arena_printf(&j->arena, "%s.new", path), path, 0644, str_of(authority),
			    e);
}

int git_run(struct git_job *j, const char *const *words, const struct git_io *io, struct err *e)
{
	static const char *const inherited[] = { "PATH",     "http_proxy",  "https_proxy",
						 "no_proxy", "HTTPS_PROXY", "NO_PROXY" };
	AUTO_FREE char *path = file_program("git");
	struct dom *all = dom_new(&j->arena, DOM_LIST), *variables = dom_new(&j->arena, DOM_MAP);
	struct git_program p = { .path = path,
				 .words = all,
				 .variables = variables,
				 .io = io ? *io : (struct git_io){ 0 },
				 .most_us = LIMIT_GIT_PROGRAM_US };
	if (!path)
		return err_set(
			e, E_UNSUPPORTED,
			"the leading master has no git; run `apt install git` on every master");
	for (dom_put_text(all, NULL, "git"); *words; words++)
		dom_put_text(all, NULL, *words);
	for (size_t i = 0; i < ARRAY_LEN(inherited); i++)
		dom_put_text(variables, inherited[i], getenv(inherited[i]));
	for (size_t i = 0; i < ARRAY_LEN(git_config); i++)
		configure(variables, git_config[i][0], git_config[i][1]);
	dom_put_text(variables, "GIT_DIR", j->git_dir);
	dom_put_text(variables, "GIT_INDEX_FILE", arena_printf(&j->arena, "%s/tmp/index", j->jail));
	dom_put_text(variables, "GIT_CONFIG_NOSYSTEM", "1");
	dom_put_text(variables, "GIT_NO_REPLACE_OBJECTS", "1");
	dom_put_text(variables, "GIT_TERMINAL_PROMPT", "0");
	dom_put_text(variables, "GIT_ALLOW_PROTOCOL", "http:https");
	return add_repository(j, variables, e) != 0 ? e->code : run(j, &p, e);
}

/* ---- the client ---- */

int git_run_client(struct git_job *j, const struct dom *words, const struct dom *variables,
		   const char *token, bool yields, struct err *e)
{
	AUTO_BUF struct buf report = { .max = LIMIT_GIT_LISTING_BYTES };
	struct git_program p = {
		.path = "/proc/self/exe",
		.root = j->jail,
		.words = words,
		.variables = variables ? dom_copy(variables) : dom_new(&j->arena, DOM_MAP),
		.io.file_bytes = 2 * LIMIT_GIT_TREE_BYTES,
		.io.out = dom_lists(words, "--json") ? &report : NULL,
		.most_us = LIMIT_GIT_DEPLOY_US,
		.is_heard = true,
		.yields = yields,
	};
	dom_put_text(p.variables, "HOME", "/tmp");
	dom_put_text(p.variables, "PWD", GIT_TREE);
	dom_put_text(p.variables, "DCOS_URL", j->cluster_url);
	dom_put_text(p.variables, "DCOS_ACS_TOKEN", token);
	dom_put_text(p.variables, "DCOS_COMPOSE_NAMES", "services");
	dom_put_text(p.variables, "DCOS_COMPOSE_HIDE", "DCOS_ACS_TOKEN");
	const int rc = run(j, &p, e);
	yyjson_val *outcome;
	if (report.len > 0 && json_parse_in(&j->arena, buf_view(&report), &outcome, NULL) == 0 &&
	    git_agenda_row(j->record, j->id))
		dom_put_text(git_agenda_row(j->record, j->id), "missingPermission",
			     json_str(outcome, "missingPermission", NULL));
	return rc;
}

/* ---- HTTP ---- */

static size_t request_on_data(char *data, size_t size, size_t count, void *answer)
{
	return buf_append(answer, data, size * count) ? size * count : 0;
}

static const char *authorities_of(const struct git_job *j, struct buf *pem)
{
	buf_puts(pem, dom_text(j->record, "settings.repository.authority", ""));
	if (pem->len == 0)
		(void)read_authorities(NULL, pem,
				       &(struct err){ 0 }); /* TLS then names the cause */
	return buf_cstr(pem);
}

/* GitHub sends no Retry-After when the hourly allowance is used up. */
static size_t request_on_header(char *data, size_t size, size_t count, void *is_used_up)
{
	if (str_ieq(str_n(data, size * count), STR("x-ratelimit-remaining: 0\r\n")))
		*(bool *)is_used_up = true;
	return size * count;
}

static double forge_rest_seconds(const struct git_job *j)
{
	return dom_number(j->record, "state.limitedUntil", 0) - (double)time_unix_us() / SEC;
}

static int refuse_limited(const struct git_job *j, struct err *e)
{
	return err_set(e, E_BUSY, "the forge's rate limit is reached; wait %.0f s",
		       forge_rest_seconds(j));
}

static int note_limit(struct git_job *j, curl_off_t retry_seconds, struct err *e)
{
	const int64_t until = time_unix_us() / SEC +
			      (retry_seconds > 0 ? MIN(retry_seconds, (curl_off_t)REST_SECONDS_MAX)
						 : REST_SECONDS);
	dom_put_number(dom_open(j->record, "state", DOM_MAP), "limitedUntil", (double)until);
	return refuse_limited(j, e);
}

int git_run_request(struct git_job *j, const struct git_request *r, yyjson_val **out, struct err *e)
{
	if (!r->is_own && forge_rest_seconds(j) > 0)
		return refuse_limited(j, e);
	AUTO_BUF struct buf pem = BUF_INIT, answer = { .max = LIMIT_GIT_LISTING_BYTES };
	struct curl_slist *headers = curl_slist_append(NULL, "Content-Type: application/json");
	struct transfer t;
	long status = 0;
	curl_off_t retry_seconds = 0;
	bool is_used_up = false;
	if (r->token)
		headers = curl_slist_append(
			headers, arena_printf(&j->arena, "Authorization: Bearer %s", r->token));
	transfer_init(&t, cstr_starts(r->url, "https:") ? authorities_of(j, &pem) : NULL);
	curl_easy_setopt(t.curl, CURLOPT_URL, r->url);
	curl_easy_setopt(t.curl, CURLOPT_HTTPHEADER, headers);
	curl_easy_setopt(t.curl, CURLOPT_TIMEOUT, REQUEST_SECONDS);
	curl_easy_setopt(t.curl, CURLOPT_WRITEFUNCTION, request_on_data);
	curl_easy_setopt(t.curl, CURLOPT_WRITEDATA, &answer);
	curl_easy_setopt(t.curl, CURLOPT_HEADERFUNCTION, request_on_header);
	curl_easy_setopt(t.curl, CURLOPT_HEADERDATA, &is_used_up);
	if (r->is_own)
		curl_easy_setopt(t.curl, CURLOPT_PROXY, "");
	if (r->body)
		curl_easy_setopt(t.curl, CURLOPT_POSTFIELDS, dom_json_text(&j->arena, r->body));
	const int rc = transfer_run(&t, e);
	curl_easy_getinfo(t.curl, CURLINFO_RESPONSE_CODE, &status);
	curl_easy_getinfo(t.curl, CURLINFO_RETRY_AFTER, &retry_seconds);
	transfer_fini(&t);
	curl_slist_free_all(headers);
	if (rc != 0)
		return rc;
	if (!r->is_own && (status == 429 || (status == 403 && (retry_seconds > 0 || is_used_up))))
		return note_limit(j, retry_seconds, e);
	if (status / 100 != 2 && r->is_own &&
	    json_parse_in(&j->arena, buf_view(&answer), out, NULL) == 0)
		return err_set(e, status == 403 ? E_DENIED : E_BADGATEWAY, "%s",
			       json_str(*out, "message", ""));
	if (status / 100 != 2)
		return err_set(e, E_BADGATEWAY, "%.200s answers %ld", r->url, status);
	return out ? json_parse_in(&j->arena, buf_view(&answer), out, e) : 0;
}
