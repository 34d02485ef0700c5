/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/docker.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <signal.h>

#include "net/base/file.h"
#include "net/json.h"
#include "roles/cli/compose/piped.h"
#include "roles/node/machine/program_output.h"

#define ASK_US      (30 * SEC)
#define DO_US       DAY       /* a container may take long to stop */
#define ANSWER_MARK "answer:" /* tells answers from warnings, which come in the same stream */
#define MOUNTED     "source"
#define CHUNK_BYTES ((size_t)(128 * KIB))

bool docker_is_present(void)
{
	const char *runtime = getenv("XDG_RUNTIME_DIR");
	AUTO_FREE char *program = file_program("docker");
	AUTO_FREE char *rootless = xasprintf("%s/docker.sock", runtime ? runtime : "/run");
	return program && (getenv("DOCKER_HOST") || access("/var/run/docker.sock", F_OK) == 0 ||
			   access(rootless, F_OK) == 0);
}

struct dom *docker_words(struct arena *a, const char *const *words)
{
	struct dom *list = dom_new(a, DOM_LIST);
	for (; *words; words++)
		dom_put_text(list, NULL, *words);
	return list;
}

static char **argv_of(const struct dom *command)
{
	char **argv = arena_array(command->arena, char *, command->count + 2), **next = argv;
	*next++ = "docker";
	dom_each(command, word)
		*next++ = (char *)word->text;
	return argv;
}

static int run(const struct dom *command, int64_t timeout_us, struct buf *out, struct err *e)
{
	int status;
	if (program_output(argv_of(command), NULL, timeout_us, out, &status, e) != 0)
		return e->code;
	struct str said = buf_view(out);
	said.len -= str_ends(said, STR("\n"));
	if (status == 0)
		return 0;
	return err_set(e, E_IO, "`docker %s` failed: " STR_FMT, command->first->text,
		       STR_ARG(status < 0 ? STR("the engine does not answer") : said));
}

int docker_do(const struct dom *command, struct err *e)
{
	AUTO_BUF struct buf said = BUF_INIT;
	return run(command, DO_US, &said, e);
}

int docker_ask(const struct dom *command, const char *field, struct dom **out, struct err *e)
{
	AUTO_BUF struct buf said = BUF_INIT;
	struct arena *a = command->arena;
	struct dom *formatted = dom_copy(command), *answers = dom_new(a, DOM_LIST);
	dom_put_text(formatted, NULL, arena_printf(a, "--format=" ANSWER_MARK "{{%s}}", field));
	if (run(formatted, ASK_US, &said, e) != 0)
		return e->code;
	for (struct str rest = buf_view(&said); rest.len > 0;) {
		struct str line = str_cut(&rest, '\n');
		if (str_starts(line, STR(ANSWER_MARK)))
			dom_put_text(answers, NULL,
				     arena_str(a, str_from(line, strlen(ANSWER_MARK))));
	}
	*out = answers;
	return 0;
}

yyjson_val *docker_inspect(struct arena *a, const char *kind, const char *name)
{
	struct dom *answers = NULL;
	struct err ignored = { 0 };
	yyjson_val *object = NULL;
	if (name[0] != '-' &&
	    docker_ask(DOCKER_WORDS(a, kind, "inspect", name), "json .", &answers, &ignored) == 0 &&
	    answers->first)
		(void)json_parse_in(a, str_of(answers->first->text), &object, &ignored);
	return object;
}

/* ---- reading files ---- */

struct docker_packer {
	struct arena arena;
	struct archive *out;
	const char *name; /* of the empty image, and of the container that mounts a source */
	char *chunk;
	const struct docker_source *sources;
};

static int archive_failed(struct archive *a, struct err *e)
{
	const char *why = archive_error_string(a);
	return err_set(e, archive_errno(a) == EPIPE ? E_CLOSED : E_IO,
		       "cannot pass Docker's files on: %s", why ? why : "the archive is damaged");
}

/* Docker's archive has everything below the name MOUNTED. */
static char *moved_path(const char *place, const char *path)
{
	return xasprintf("%s%s", place, path + strcspn(path, "/"));
}

/* In Docker, a mount hides what the volume around it has at that place. */
static bool is_hidden(const struct docker_packer *p, const char *place, const char *path)
{
	for (const struct docker_source *s = p->sources; s; s = s->next)
		if (strlen(s->place) > strlen(place) && cstr_starts(path, s->place) &&
		    strchr("/", path[strlen(s->place)]))
			return true;
	return false;
}

static int pass_entry(struct docker_packer *p, struct archive *in, struct archive_entry *entry,
		      const char *place, struct err *e)
{
	const char *link = archive_entry_hardlink(entry);
	AUTO_FREE char *path = moved_path(place, archive_entry_pathname(entry));
	AUTO_FREE char *target = link ? moved_path(place, link) : NULL;
	if (is_hidden(p, place, path))
		return 0;
	archive_entry_copy_pathname(entry, path);
	if (target)
		archive_entry_copy_hardlink(entry, target);
	if (archive_write_header(p->out, entry) < ARCHIVE_WARN)
		return archive_failed(p->out, e);
	for (ssize_t n; (n = archive_read_data(in, p->chunk, CHUNK_BYTES)) != 0;)
		if (n < 0 || archive_write_data(p->out, p->chunk, (size_t)n) != n)
			return archive_failed(n < 0 ? in : p->out, e);
	return 0;
}

static int pass_entries(struct docker_packer *p, int fd, const char *place, struct err *e)
{
	struct archive *in = archive_read_new();
	struct archive_entry *entry;
	(void)archive_read_support_format_tar(in);
	int status = archive_read_open_fd(in, fd, CHUNK_BYTES), rc = 0;
	while (rc == 0 && (status == ARCHIVE_OK || status == ARCHIVE_WARN)) {
		status = archive_read_next_header(in, &entry);
		if (status == ARCHIVE_OK || status == ARCHIVE_WARN)
			rc = pass_entry(p, in, entry, place, e);
	}
	if (rc == 0 && status != ARCHIVE_EOF)
		rc = archive_failed(in, e);
	while (rc == 0 && read(fd, p->chunk, CHUNK_BYTES) > 0) /* the padding at the end */
		;
	(void)archive_read_free(in);
	return rc;
}

static int become_docker(const void *command, int fd, struct err *e)
{
	if (dup2(fd, STDOUT_FILENO) >= 0)
		(void)execvp("docker", argv_of(command));
	return err_sys(e, "run docker");
}

/* In --mount, a field with a comma or a quote is written as in CSV. */
static const char *mount_flag(struct arena *a, const struct docker_source *s)
{
	AUTO_BUF struct buf flag = BUF_INIT;
	buf_printf(&flag, "--mount=type=%s,readonly,target=/" MOUNTED ",\"source=",
		   s->volume ? "volume,volume-nocopy" : "bind");
	for (const char *c = s->volume ? s->volume : s->path; *c; c++)
		buf_printf(&flag, *c == '"' ? "\"%c" : "%c", *c);
	return arena_printf(a, "%s\"", buf_cstr(&flag));
}

static int pack_source(struct docker_packer *p, const struct docker_source *s, struct err *e)
{
	struct arena *a = &p->arena;
	struct piped copy = { .fd = -1 };
	struct err ended = { 0 };
	if (docker_do(DOCKER_WORDS(a, "create", "--name", p->name, "--network=none",
				   mount_flag(a, s), p->name, "never-started"),
		      e) != 0)
		return e->code;
	int rc = piped_start(&copy, become_docker,
			     DOCKER_WORDS(a, "cp", arena_printf(a, "%s:/" MOUNTED, p->name), "-"),
			     true, e);
	if (rc == 0) {
		rc = pass_entries(p, copy.fd, s->place, e);
		if (piped_wait(&copy, &ended) != 0 && rc == 0)
			rc = err_set(e, E_IO, "`docker cp` could not read %s; see above",
				     s->volume ? s->volume : s->path);
	}
	(void)docker_do(DOCKER_WORDS(a, "rm", p->name), &ended); /* the next create tells */
	return rc;
}

int docker_pack(const void *sources, int fd, struct err *e)
{
	AUTO_FREE char *chunk = xmalloc(CHUNK_BYTES);
	AUTO_FREE char *name = xasprintf("dcos-reader-%d", (int)getpid());
	struct docker_packer p = { ARENA_INIT, archive_write_new(), name, chunk, sources };
	struct err ignored = { 0 };
	/* After Ctrl-C or a hang-up the reader leaves, and this process cleans up. */
	(void)signal(SIGINT, SIG_IGN);
	(void)signal(SIGHUP, SIG_IGN);
	(void)archive_write_set_format_pax(p.out);
	(void)archive_write_set_format_option(p.out, "pax", "xattrheader", "SCHILY");
	int rc = archive_write_open_fd(p.out, fd) != ARCHIVE_OK
			 ? archive_failed(p.out, e)
			 : docker_do(DOCKER_WORDS(&p.arena, "import", "/dev/null", name), e);
	for (const struct docker_source *s = sources; rc == 0 && s; s = s->next)
		rc = pack_source(&p, s, e);
	if (rc == 0 && archive_write_close(p.out) != ARCHIVE_OK)
		rc = archive_failed(p.out, e);
	if (rc != 0)
		(void)archive_write_fail(p.out); /* a failed archive must not get a proper end */
	(void)archive_write_free(p.out);
	(void)docker_do(DOCKER_WORDS(&p.arena, "rmi", name), &ignored); /* it is empty */
	arena_fini(&p.arena);
	return rc;
}
