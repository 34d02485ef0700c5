/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The client's root directory. Paths and links of a commit are resolved in it, so they lead to
 * nothing of the master. This file runs as root, and therefore follows no link in the tree.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "net/base/read_whole.h"
#include "net/base/shell.h"
#include "roles/compose/recipe/recipe.h"
#include "roles/compose/review/review.h"
#include "roles/master/git/job/job.h"
#include "roles/node/machine/authorities.h"

#define ENTRY_BYTES (4 * KIB) /* that a file takes at least */
#define LINKS_MAX   40        /* in one path, as in Linux */
#define LFS_POINTER "^version https://git-lfs\\.github\\.com/spec/"
#define PATHS_SAID  5
#define NAMES_FOUND 800
#define PATHS_FOUND 12

static const char *inside(struct git_job *j, const char *path)
{
	return arena_printf(&j->arena, "%s%s", j->jail, path);
}

static int create(struct git_job *j, const char *path, mode_t mode, struct str content,
		  struct err *e)
{
	AUTO_FD int fd = open(inside(j, path), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
	if (fd < 0 || fchmod(fd, mode) != 0 || file_write_all(fd, content) != 0)
		return err_sys(e, "write %s for the deployment", path);
	return 0;
}

static int copy_in(struct git_job *j, const char *path, mode_t mode, struct err *e)
{
	AUTO_BUF struct buf content = BUF_INIT;
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	if (read_whole(fd, &content) != 0)
		return errno == ENOENT ? 0 : err_sys(e, "read %s", path);
	return create(j, path, mode, buf_view(&content), e);
}

/* The client starts itself again by /proc/self/exe. For `pull_policy` it asks registries. */
int git_checkout_jail(struct git_job *j, struct err *e)
{
	static const char *const of_root[] = { "",          "/dev",           "/etc",
					       "/etc/ssl",  "/etc/ssl/certs", "/proc",
					       "/proc/self" };
	AUTO_BUF struct buf authorities = BUF_INIT;
	if (file_remove_tree(j->jail, e) != 0)
		return e->code;
	for (size_t i = 0; i < ARRAY_LEN(of_root); i++)
		if (git_cache_make_dir(inside(j, of_root[i]), false, e) != 0)
			return e->code;
	(void)read_authorities(NULL, &authorities, &(struct err){ 0 }); /* few projects need them */
	if (git_cache_make_dir(inside(j, "/tmp"), true, e) != 0 ||
	    git_cache_make_dir(inside(j, GIT_TREE), true, e) != 0 ||
	    copy_in(j, "/proc/self/exe", 0755, e) != 0 ||
	    copy_in(j, "/etc/resolv.conf", 0644, e) != 0 ||
	    create(j, "/dev/null", 0666, STR(""), e) != 0)
		return e->code;
	return create(j, "/etc/ssl/certs/ca-certificates.crt", 0644, buf_view(&authorities), e);
}

/* A few small objects can stand for a huge tree, so it is measured before it is written. */
static int measure(struct git_job *j, const char *commit, struct err *e)
{
	AUTO_BUF struct buf listing = { .max = LIMIT_GIT_LISTING_BYTES };
	struct git_tree_size size;
	if (git_run(j, GIT_WORDS("ls-tree", "-r", "-t", "-l", "-z", commit),
		    &(struct git_io){ .out = &listing }, e) != 0 ||
	    git_wire_measure_tree(buf_view(&listing), &size, e) != 0)
		return e->code;
	return git_cache_has_room(j, size.bytes + (int64_t)size.entries * ENTRY_BYTES, e);
}

static const char *shown_path(struct git_job *j, struct str path)
{
	return git_wire_text(&j->arena, str_cut(&path, '\n'), LIMIT_RELEASE_TEXT_BYTES);
}

static void add_unfetched(struct git_job *j, struct dom *obstacles, struct str path,
			  const char *what)
{
	const char *shown = shown_path(j, path);
	dom_put_text(
		obstacles, NULL,
		arena_printf(&j->arena,
			     "%s is %s, which the cluster does not fetch; commit its content, or "
			     "deploy from a full checkout. If the project runs without it, run "
			     "`echo %s >>.gitattributes` and commit",
			     shown, what,
			     shell_quote(&j->arena,
					 arena_printf(&j->arena, "\"/%s\" export-ignore", shown))));
}

/* A submodule would be an empty directory, and the site would break without an error. */
static int find_submodules(struct git_job *j, struct dom *obstacles, struct err *e)
{
	AUTO_BUF struct buf listing = { .max = LIMIT_GIT_LISTING_BYTES };
	if (git_run(j,
		    GIT_WORDS("-C", inside(j, GIT_TREE), "--work-tree=.", "ls-files", "--stage",
			      "-z", ":(attr:!export-ignore)"),
		    &(struct git_io){ .out = &listing }, e) != 0)
		return e->code;
	for (struct str rest = buf_view(&listing); rest.len > 0;) {
		struct str path = str_cut(&rest, '\0');
		if (str_starts(str_cut(&path, '\t'), STR("160000 ")) &&
		    obstacles->count < PATHS_SAID)
			add_unfetched(j, obstacles, path, "a submodule");
	}
	return 0;
}

/* git grep also fails if nothing matches, but not fatally. */
static int find_lfs(struct git_job *j, struct dom *obstacles, struct err *e)
{
	AUTO_BUF struct buf listing = { .max = LIMIT_GIT_LISTING_BYTES };
	struct err why = { 0 };
	if (git_run(j,
		    GIT_WORDS("-C", inside(j, GIT_TREE), "--work-tree=.", "grep", "--cached",
			      "--threads=1", "-l", LFS_POINTER, "--",
			      ":(attr:filter=lfs !export-ignore)"),
		    &(struct git_io){ .out = &listing }, &why) != 0)
		return why.code == E_IO && !cstr_starts(why.text, "fatal:")
			       ? 0
			       : err_set(e, why.code, "%s", why.text);
	struct str rest = buf_view(&listing);
	for (int i = 0; i < PATHS_SAID && rest.len > 0; i++)
		add_unfetched(j, obstacles, str_cut(&rest, '\n'), "in Git LFS");
	return 0;
}

/* openat2 could do this, but RestrictSUIDSGID in the master's systemd unit forbids that call. */
const char *git_checkout_resolve(struct git_job *j, const char *path)
{
	AUTO_BUF struct buf done = BUF_INIT;
	const size_t root_len = strlen(j->jail);
	unsigned links = 0;
	buf_puts(&done, j->jail);
	for (struct str rest = str_of(path); rest.len > 0;) {
		const struct str name = str_cut(&rest, '/');
		const size_t parent_len = done.len;
		char target[PATH_MAX];
		if (str_eq_c(name, "..") && done.len > root_len)
			done.len = (size_t)str_rfind(buf_view(&done), '/');
		if (name.len == 0 || str_eq_c(name, ".") || str_eq_c(name, ".."))
			continue;
		buf_printf(&done, "/" STR_FMT, STR_ARG(name));
		const ssize_t len = readlink(buf_cstr(&done), target, sizeof(target));
		if (len < 0 && errno == EINVAL)
			continue; /* it exists, and is no link */
		if (len <= 0 || ++links > LINKS_MAX)
			return NULL;
		done.len = target[0] == '/' ? root_len : parent_len;
		rest = str_of(
			arena_printf(&j->arena, "%.*s/" STR_FMT, (int)len, target, STR_ARG(rest)));
	}
	assert(done.len >= root_len);
	return arena_str(&j->arena, buf_view(&done));
}

static int checkout_read(void *job, struct arena *a, const char *path, struct str *out,
			 struct err *e)
{
	AUTO_BUF struct buf content = { .max = LIMIT_YAML_BYTES };
	const char *file = git_checkout_resolve(job, path);
	AUTO_FD int fd = file ? open(file, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC) : -1;
	if (read_whole(fd, &content) != 0)
		return err_set(e, fd >= 0 && errno == EFBIG ? E_TOOBIG : E_NOTFOUND,
			       "cannot read '%s'", path);
	*out = str_n(arena_str(a, buf_view(&content)), content.len);
	return 0;
}

struct compose_disk git_checkout_disk(struct git_job *j)
{
	return (struct compose_disk){ .read = checkout_read, .arg = j };
}

struct dom *git_checkout_find(struct git_job *j, const char *const *patterns)
{
	AUTO_BUF struct buf listing = { .max = LIMIT_GIT_LISTING_BYTES };
	struct dom *found = dom_new(&j->arena, DOM_LIST);
	for (; *patterns && found->count < PATHS_FOUND; patterns++) {
		buf_reset(&listing);
		(void)git_run(j,
			      GIT_WORDS("-C", inside(j, GIT_TREE), "--work-tree=.", "ls-files",
					"-z", arena_printf(&j->arena, ":(glob)%s", *patterns),
					":!.*"),
			      &(struct git_io){ .out = &listing },
			      &(struct err){ 0 }); /* only for advice */
		for (struct str rest = buf_view(&listing);
		     rest.len > 0 && found->count < PATHS_FOUND;) {
			const char *path = shown_path(j, str_cut(&rest, '\0'));
			if (!strchr(path, '`') && !dom_lists(found, path))
				dom_put_text(found, NULL, path);
		}
	}
	return found;
}

const struct dom *git_checkout_index(struct git_job *j)
{
	AUTO_BUF struct buf listing = { .max = LIMIT_GIT_LISTING_BYTES };
	if (j->index)
		return j->index;
	(void)git_run(j, GIT_WORDS("-C", inside(j, GIT_TREE), "--work-tree=.", "ls-files", "-z"),
		      &(struct git_io){ .out = &listing },
		      &(struct err){ 0 }); /* the checkout has just listed them */
	return j->index = recipe_index(&j->arena, GIT_TREE, buf_view(&listing));
}

struct dom *git_checkout_read_names(struct git_job *j)
{
	AUTO_BUF struct buf listing = { .max = LIMIT_GIT_LISTING_BYTES };
	struct dom *files = dom_new(&j->arena, DOM_MAP);
	(void)git_run(j,
		      GIT_WORDS("-C", inside(j, GIT_TREE), "--work-tree=.", "grep", "--threads=1",
				"-IozE", review_reading_regex, "--", "*.js", "*.[cm]js", "*.ts",
				"*.[jt]sx", "*.vue", "*.py", "*.php", "*.go", "*.rb", "*.rs",
				"*.java", "*.kt", "*.prisma", "*application*.properties",
				"*application*.y*ml", ":!*node_modules/*", ":!*vendor/*",
				":!*site-packages/*", ":!*.min.js", ":!*.test.*", ":!*.spec.*",
				":(exclude,glob)**/test*/**"),
		      &(struct git_io){ .out = &listing },
		      &(struct err){ 0 }); /* only for advice; it also fails without a match */
	size_t count = 0;
	for (struct str rest = buf_view(&listing); rest.len > 0 && count < NAMES_FOUND;) {
		struct dom *names = dom_open(files, shown_path(j, str_cut(&rest, '\0')), DOM_MAP);
		count -= names->count;
		review_note_names(names, str_cut(&rest, '\n'));
		count += names->count;
	}
	return files;
}

int git_checkout(struct git_job *j, const char *commit, struct dom *obstacles, struct err *e)
{
	const struct git_io io = { .file_bytes = LIMIT_GIT_TREE_BYTES };
	j->index = NULL;
	if (measure(j, commit, e) != 0 ||
	    git_run(j,
		    GIT_WORDS("--work-tree", inside(j, GIT_TREE), "read-tree", "--reset", "-u",
			      commit),
		    &io, e) != 0 ||
	    find_submodules(j, obstacles, e) != 0 || find_lfs(j, obstacles, e) != 0)
		return e->code;
	return 0;
}

int git_checkout_write(struct git_job *j, const char *path, const char *text, struct err *e)
{
	assert(!cstr_starts(path, GIT_TREE "/"));
	return create(j, path, 0644, str_of(text), e);
}
