/* SPDX-License-Identifier: Apache-2.0 */
/* The steps of a build; see builder_int.h. */
#include <stdio.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "net/base/base64.h"
#include "net/base/file.h"
#include "net/dom_json.h"
#include "roles/builder/builder_int.h"
#include "roles/roles.h"
#include "roles/runtime/build/channel.h"
#include "roles/mesos/background.h"
#include "roles/runtime/build/context.h"

#define DOCKERFILE BUILDER_PRIVATE "/Dockerfile"
#define NO_RULES   BUILDER_PRIVATE "/ignore" /* the client has applied .dockerignore */
#define IMAGE_ID   BUILDER_PRIVATE "/image-id"
#define UNFINISHED BUILD_CACHE "/unfinished" /* exists while buildah may have containers */
/* Docker's default set. buildah's own lacks some that package managers use. */
#define CAPABILITIES                                                                               \
	"AUDIT_WRITE,CHOWN,DAC_OVERRIDE,FOWNER,FSETID,KILL,MKNOD,NET_BIND_SERVICE,SETFCAP,SETGID," \
	"SETPCAP,SETUID,SYS_CHROOT"

/* ---- buildah ---- */

static struct dom *command_of(struct build_program *b, const char *words)
{
	struct dom *command = dom_new(&b->arena, DOM_LIST);
	for (struct str rest = str_of(words); rest.p;)
		dom_put_text(command, NULL, arena_str(&b->arena, str_cut(&rest, ' ')));
	return command;
}

static void builder_on_exit(struct child *c, int wait_status)
{
	struct build_program *b = container_of(c, struct build_program, buildah);
	b->wait_status = wait_status;
	loop_stop(b->loop);
}

/* The kernel kills only the largest process, which buildah reports like any failed step. */
static bool ran_out_of_memory(void)
{
	static const char *const files[] = { "/sys/fs/cgroup/memory.events",
					     "/sys/fs/cgroup/memory/memory.oom_control" };
	for (size_t i = 0; i < ARRAY_LEN(files); i++) {
		AUTO_FREE char *text = NULL;
		if (file_read(files[i], &text, NULL) == 0)
			return strstr(text, "\noom_kill ") && !strstr(text, "\noom_kill 0");
	}
	return false;
}

/* The relay serves meanwhile. out_fd -1 drops the standard output. */
static int run(struct build_program *b, const struct dom *command, int out_fd, struct err *e)
{
	AUTO_FREE char *program = file_program("buildah");
	char **argv = arena_array(&b->arena, char *, command->count + 1), **next = argv;
	struct child_spec spec = CHILD_SPEC_INIT;
	if (!program)
		return err_set(e, E_NOTFOUND,
			       "the builder image has no buildah; name another with `dcos compose "
			       "builds settings image=NAME`");
	dom_each(command, word)
		*next++ = (char *)word->text;
	spec.path = program;
	spec.argv = argv;
	spec.stdout_fd = out_fd;
	spec.stderr_fd = STDERR_FILENO;
	if (child_start(b->loop, &b->buildah, &spec, builder_on_exit, e) != 0)
		return e->code;
	loop_run(b->loop);
	if (b->wait_status != 0 && ran_out_of_memory())
		return err_set(e, E_TOOBIG, "the build ran out of memory; " BUILD_MORE_MEMORY);
	return b->wait_status == 0
		       ? 0
		       : err_set(e, E_IO,
				 "`buildah %s` ended with an error; see the end of the log",
				 argv[1]);
}

/* ---- the steps ---- */

static int receive_files(struct build_program *b, struct err *e)
{
	AUTO_BUF struct buf missing = BUF_INIT;
	struct context_list list = { .arena = &b->arena };
	struct jw w = jw_start(&missing);
	if (context_read(&list, json_at(b->order, "files"), e) != 0 ||
	    context_apply(&list, BUILDER_CONTEXTS, e) != 0)
		return e->code;
	jw_arr(&w, NULL);
	for (size_t i = 0; i < list.count; i++)
		if (!list.rows[i].present)
			jw_int(&w, NULL, (int64_t)i);
	jw_end(&w);
	if (channel_ask(STDOUT_FILENO, "files", buf_view(&missing), e) != 0)
		return e->code;
	for (const struct context_entry *row = list.rows; row < list.rows + list.count; row++) {
		AUTO_FREE char *path = xasprintf(BUILDER_CONTEXTS "/%s", row->path);
		if (!row->present && (channel_read_file(STDIN_FILENO, path, e) != 0 ||
				      context_accept(row, path, e) != 0))
			return e->code;
	}
	return 0;
}

static const struct dom *ordered(struct build_program *b, const char *member)
{
	return dom_json_read(&b->arena, json_at(b->order, member));
}

static int add_secrets(struct build_program *b, struct dom *command, struct err *e)
{
	dom_each(ordered(b, "secrets"), secret) {
		const struct str encoded = str_of(secret->text);
		uint8_t *value = arena_alloc(&b->arena, base64_room(encoded.len));
		size_t len = 0;
		const char *path =
			arena_printf(&b->arena, BUILDER_PRIVATE "/secret-%u", command->count);
		if (!base64_read(encoded, value, &len))
			return err_set(e, E_MALFORMED, "the secret %s is not base64", secret->key);
		if (builder_write(path, str_n((const char *)value, len), e) != 0)
			return e->code;
		dom_put_text(command, NULL,
			     arena_printf(&b->arena, "--secret=id=%s,src=%s", secret->key, path));
	}
	return 0;
}

/* buildah would give the node's proxy to every step, and so sooner or later to the log. */
static bool proxy_has_login(void)
{
	for (char **variable = environ; *variable; variable++)
		if (strcasestr(*variable, "_proxy=") && strchr(*variable, '@'))
			return true;
	return false;
}

/* Docker's format, because OCI's has no HEALTHCHECK and no SHELL. */
static int build(struct build_program *b, struct err *e)
{
	struct arena *a = &b->arena;
	struct dom *command = command_of(
		b, "buildah build --layers --force-rm --format=docker --cap-add=" CAPABILITIES
		   " --file=" DOCKERFILE " --ignorefile=" NO_RULES " --iidfile=" IMAGE_ID);
	if (builder_write(DOCKERFILE, str_of(json_str(b->order, "dockerfile", "")), e) != 0 ||
	    builder_write(NO_RULES, STR(".dcos-ignores-nothing\n"), e) != 0 ||
	    add_secrets(b, command, e) != 0)
		return e->code;
	dom_put_text(command, NULL, proxy_has_login() ? "--http-proxy=false" : NULL);
	dom_each(ordered(b, "flags"), flag)
		dom_put_text(command, NULL, flag->text);
	dom_each(ordered(b, "contexts"), top)
		dom_put_text(command, NULL,
			     arena_printf(a, "--build-context=%s=" BUILDER_CONTEXTS "/%s", top->key,
					  dom_text(top, "", "")));
	dom_put_text(command, NULL,
		     arena_printf(a, BUILDER_CONTEXTS "/%s", json_str(b->order, "context", "")));

	if (access(UNFINISHED, F_OK) == 0) /* a failure only leaves them in the bounded cache */
		(void)run(b, command_of(b, "buildah rm --all"), -1, &(struct err){ 0 });
	if (builder_write(UNFINISHED, STR(""), e) != 0 || run(b, command, STDERR_FILENO, e) != 0)
		return e->code;
	return file_remove_tree(UNFINISHED, e);
}

static int push(struct build_program *b, struct err *e)
{
	AUTO_FREE char *id = NULL;
	struct dom *command =
		command_of(b, "buildah push --quiet --tls-verify=false --compression-level=1");
	if (file_read(IMAGE_ID, &id, e) != 0)
		return e->code;
	id[strcspn(id, "\n")] = '\0';
	dom_put_text(command, NULL, id);
	dom_put_text(command, NULL, "docker://" BUILDER_RELAY "/result");
	if (run(b, command, STDERR_FILENO, e) != 0)
		return e->code;
	return channel_ask_text(STDOUT_FILENO, "manifest", b->manifest, e);
}

static int serve(struct build_program *b, struct err *e)
{
	static int (*const steps[])(struct build_program * b,
				    struct err * e) = { builder_setup_cache, builder_setup_buildah,
							receive_files, build, push };
	struct http_routes routes = { 0 };
	struct http_server *relay = NULL;
	struct sock_addr at;
	http_routes_add(&routes, builder_relay_routes, b);
	if (channel_read_json(STDIN_FILENO, &b->arena, &b->order, e) != 0 ||
	    sock_addr_parse(&at, "127.0.0.1", BUILDER_RELAY_PORT, e) != 0)
		return e->code;
	int rc = http_listen(b->loop, &at, NULL, &routes, &relay, e);
	for (size_t i = 0; i < ARRAY_LEN(steps) && rc == 0; i++)
		rc = steps[i](b, e);
	http_server_free(relay);
	return rc;
}

int builder_main(int argc, char **argv UNUSED)
{
	const char *sandbox = getenv("MESOS_SANDBOX"), *memory_mb = getenv(BUILD_ENV_MEMORY_MB);
	struct err e = { 0 };
	char unread[4 * KIB];
	if (argc != 1 || !sandbox || !memory_mb || access(BUILD_PROGRAM, X_OK) != 0) {
		(void)fputs("dcos-node builder runs only in the task of a build; use `dcos compose "
			    "build --builder cluster`\n",
			    stderr);
		return 2;
	}
	struct build_program b = { .loop = loop_new(), .arena = ARENA_INIT };
	b.outbox = arena_printf(&b.arena, "%s/" BUILD_OUTBOX, sandbox);
	(void)umask(022);
	background_yield_disk();
	(void)fprintf(stderr, "The build may use %s MB of memory\n", memory_mb);
	if (serve(&b, &e) != 0)
		(void)channel_ask_text(STDOUT_FILENO, "error", str_of(e.text),
				       NULL); /* it may have left */
	while (read(STDIN_FILENO, unread, sizeof(unread)) > 0)
		;
	(void)file_remove_tree(b.outbox, NULL); /* else it goes with the sandbox */
	arena_fini(&b.arena);
	loop_free(b.loop);
	return 0;
}
