/* SPDX-License-Identifier: Apache-2.0 */
/* The ledger is a dcos.FileTree whose entries have a digest as their data. */
#include "roles/runtime/container/merge.h"

#include <dirent.h>
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "net/base/map.h"
#include "net/base/read_whole.h"
#include "net/limits.h"
#include "net/protobuf/pb_util.h"
#include "net/tls/tls.h"
#include "roles/runtime/container/file_tree.h"
#include "roles/runtime/container/paths.h"

#define ABSENT    STR("absent")
#define OTHER     STR("other")  /* nothing that a definition could hold */
#define THEIRS    STR("theirs") /* in the ledger: matches nothing on disk */
#define REMOVED   ".dcos-removed"
#define DIRECTORY STR("directory")
#define READ_MAX  (2 * (size_t)LIMIT_APP_FILES_BYTES)

struct merge {
	struct arena *arena;
	int top_fd;
	const char *base, *target; /* the tree's path in the volume, and in the container */
	uint32_t root;
	bool is_first;      /* nothing was there before */
	struct map written; /* path -> its entry in the old ledger */
	dcos_FileTree ledger;
};

static struct str digest_of(struct arena *a, char kind, struct str bytes)
{
	char *out = arena_alloc(a, 1 + 32);
	out[0] = kind;
	sha256(bytes.p, bytes.len, (uint8_t *)out + 1);
	return str_n(out, 1 + 32);
}

static struct str digest_of_entry(struct arena *a, const dcos_FileEntry *entry)
{
	if (entry->link)
		return digest_of(a, 'l', str_of(entry->link));
	return entry->data ? digest_of(a, 'f', pb_bytes_view(entry->data)) : DIRECTORY;
}

static bool read_file(int top_fd, const char *path, struct buf *out)
{
	struct stat st;
	AUTO_FD int fd = paths_open(top_fd, path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
	return fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) &&
	       (size_t)st.st_size < READ_MAX && read_whole(fd, out) == 0;
}

static struct str digest_on_disk(struct merge *m, const char *path, struct stat *out)
{
	AUTO_BUF struct buf bytes = { .max = READ_MAX };
	AUTO_FD int fd = paths_open(m->top_fd, path, O_PATH | O_NOFOLLOW);
	char link[PATH_MAX];
	if (fd < 0 || fstat(fd, out) != 0)
		return errno == ENOENT ? ABSENT : OTHER;
	if (S_ISDIR(out->st_mode))
		return DIRECTORY;
	ssize_t len = readlinkat(fd, "", link, sizeof(link));
	if (len >= 0)
		return digest_of(m->arena, 'l', str_n(link, (size_t)len));
	return read_file(m->top_fd, path, &bytes) ? digest_of(m->arena, 'f', buf_view(&bytes))
						  : OTHER;
}

/* The owner and mode on disk stay, unless the definition has changed them. */
static int replace(struct merge *m, const char *path, dcos_FileEntry entry,
		   const dcos_FileEntry *old, const struct stat *st, struct err *e)
{
	if (entry.mode == old->mode && !S_ISLNK(st->st_mode))
		entry.mode = st->st_mode;
	if (entry.uid != old->uid || entry.gid != old->gid)
		return file_tree_put(m->top_fd, path, &entry, m->root, e);
	entry.uid = st->st_uid;
	entry.gid = st->st_gid;
	return file_tree_put(m->top_fd, path, &entry, 0, e);
}

/* Whether a container has taken the directory over, or has put something into it. */
static bool is_in_use(struct merge *m, const char *path, const dcos_FileEntry *old,
		      const struct stat *st)
{
	AUTO_FD int fd = paths_open(m->top_fd, path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
	DIR *dir = fd >= 0 ? fdopendir(MOVE_FD(fd)) : NULL;
	bool used = !dir || st->st_uid != old->uid + m->root;
	for (const struct dirent *de; !used && (de = readdir(dir));) {
		const char *inner = str_of(old->path).len > 0
					    ? arena_printf(m->arena, "%s/%s", old->path, de->d_name)
					    : de->d_name;
		used = de->d_name[0] != '.' && !map_find_c(&m->written, inner);
	}
	if (dir)
		(void)closedir(dir);
	return used;
}

static bool same_entry(const dcos_FileEntry *a, const dcos_FileEntry *b)
{
	return str_eq(pb_bytes_view(a->data), pb_bytes_view(b->data)) && a->mode == b->mode &&
	       a->uid == b->uid && a->gid == b->gid;
}

static bool is_journal(const char *path)
{
	static const char *const endings[] = { "-wal", "-shm",          "-journal", ".wal",
					       ".aof", ".aof.manifest", ".rdb" };
	for (size_t i = 0; i < ARRAY_LEN(endings); i++)
		if (str_ends(str_of(path), str_of(endings[i])))
			return true;
	return false;
}

static int merge_entry(struct merge *m, const dcos_FileEntry *entry, struct err *e)
{
	AUTO_FREE char *path = file_tree_path(m->base, entry);
	const dcos_FileEntry *old = map_find(&m->written, str_of(entry->path));
	const struct str wanted = digest_of_entry(m->arena, entry);
	dcos_FileEntry *noted = &m->ledger.entries[m->ledger.entries_count++];
	struct stat st = { 0 };
	*noted = *entry;
	noted->link = NULL;
	noted->data = pb_bytes_put(m->arena, wanted);

	const struct str now = digest_on_disk(m, path, &st);
	bool is_new = str_eq(now, ABSENT) && (!old || cstr_eq(path, m->base));
	bool journal = entry->data && is_journal(path);
	if (journal || str_starts(pb_bytes_view(entry->data), STR("SQLite format 3"))) {
		/* A database is never replaced, so its digest in the ledger matches no file. */
		noted->data = pb_bytes_put(m->arena, digest_of(m->arena, 'd', wanted));
		if (!is_new && !journal && !str_eq(now, wanted) && !(old && same_entry(old, noted)))
			(void)dprintf(STDERR_FILENO,
				      MERGE_NOTICE
				      "the volume keeps its own version of the database "
				      "'%s'; to start from "
				      "the new one, take the app down and remove the volume: `dcos "
				      "volume remove`\n",
				      path);
		if (!is_new || (journal && !m->is_first))
			return 0;
	}
	if (is_new)
		return file_tree_put(m->top_fd, path, entry, m->root, e);
	if (old && same_entry(old, noted))
		return 0;
	if (old && str_eq(now, pb_bytes_view(old->data)) &&
	    !(S_ISDIR(st.st_mode) && is_in_use(m, path, old, &st)))
		return replace(m, path, *entry, old, &st, e);
	/* Once the user has copied the new file in, a return to the old one is an edit too. */
	if (old && !(entry->data && str_eq(now, wanted)))
		*noted = *old;
	else if (!str_eq(wanted, DIRECTORY))
		noted->data = pb_bytes_put(m->arena, THEIRS);
	if (str_eq(now, wanted))
		return 0;
	AUTO_FREE char *inside = file_tree_path(m->target, entry);
	(void)dprintf(STDERR_FILENO, MERGE_NOTICE_KEPT "%s\n", inside);
	return 0;
}

/* A directory stays if a container has put something into it. Files are kept beside `base`. */
static void remove_if_unchanged(struct merge *m, const dcos_FileEntry *old)
{
	AUTO_FREE char *path = file_tree_path(m->base, old), *above = xstrdup(path);
	struct stat st = { 0 };
	if (!str_eq(digest_on_disk(m, path, &st), pb_bytes_view(old->data)))
		return;
	const char *dir = dirname(above), *name = basename(path);
	AUTO_FD int dir_fd = paths_open(m->top_fd, dir, O_PATH | O_DIRECTORY), to_fd = -1;
	if (S_ISDIR(st.st_mode) || cstr_eq(m->base, "."))
		(void)unlinkat(dir_fd, name, S_ISDIR(st.st_mode) ? AT_REMOVEDIR : 0);
	else if (paths_make_dir(m->top_fd, arena_printf(m->arena, REMOVED "/%s", dir), &to_fd,
				&(struct err){ 0 }) == 0)
		(void)renameat(dir_fd, name, to_fd, name);
}

bool merge_is_bare(const dcos_FileTree *tree)
{
	for (size_t i = 0; i < tree->entries_count; i++) {
		struct str path = str_of(tree->entries[i].path);
		if (pb_bytes_view(tree->entries[i].data).len > 0 &&
		    !str_starts(str_from(path, (size_t)(str_rfind(path, '/') + 1)), STR(".")))
			return false;
	}
	return true;
}

/* Removes what the tree has no more, or has as another kind. The rest goes into m->written. */
static void sort_out(struct merge *m, const dcos_FileTree *old, const dcos_FileTree *tree)
{
	struct map wanted = { 0 };
	const bool removes = !merge_is_bare(tree);
	for (size_t i = 0; i < tree->entries_count; i++)
		(void)map_put(&wanted, str_of(tree->entries[i].path), &tree->entries[i]);
	for (size_t i = old->entries_count; i-- > 0;) {
		dcos_FileEntry *was = &old->entries[i];
		const dcos_FileEntry *is = map_find(&wanted, str_of(was->path));
		if (is && (!is->data && !is->link) == str_eq(pb_bytes_view(was->data), DIRECTORY))
			(void)map_put(&m->written, str_of(was->path), was);
		else if (removes)
			remove_if_unchanged(m, was);
	}
	map_fini(&wanted);
}

static int write_ledger(struct merge *m, const char *name, struct str before, struct err *e)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	int rc = pb_write(dcos_FileTree_fields, &m->ledger, &bytes, e);
	if (rc != 0 || str_eq(before, buf_view(&bytes)))
		return rc;
	const dcos_FileEntry file = { .data = pb_bytes_put(m->arena, buf_view(&bytes)),
				      .mode = 0600 };
	return file_tree_put(m->top_fd, name, &file, m->root, e);
}

/* Where apps share a directory, one that was not updated must not bring the old files back. */
static bool is_outdated(const dcos_FileTree *tree, const dcos_FileTree *ledger)
{
	return tree->config && ledger->config && !cstr_eq(tree->app, ledger->app) &&
	       strcmp(tree->config, ledger->config) < 0;
}

int merge_files(int volume_fd, const dcos_ContainerMount *mount, uint32_t root, struct err *e)
{
	const char *base = mount->within ? mount->source : ".";
	const dcos_FileTree *tree = mount->files;
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf before = { .max = READ_MAX };
	AUTO_FD int top_fd = openat(volume_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct merge m = {
		.arena = &a, .top_fd = top_fd, .base = base, .target = mount->target, .root = root
	};
	char name[] = ".dcos-files-0123456789abcdef";
	dcos_FileTree old;
	if (top_fd < 0 || flock(top_fd, LOCK_EX) != 0)
		return err_sys(e, "lock the volume");
	hex_encode((const uint8_t *)digest_of(&a, 'b', str_of(base)).p + 1, 8,
		   strrchr(name, '-') + 1);
	if (!read_file(top_fd, name, &before) ||
	    pb_read(&a, dcos_FileTree_fields, buf_view(&before), &old, NULL) != 0)
		old = (dcos_FileTree){ 0 };
	if (is_outdated(tree, &old))
		return 0;

	m.ledger = (dcos_FileTree){ .app = tree->app, .config = tree->config };
	m.is_first =
		before.len == 0 && (cstr_eq(base, ".") || faccessat(top_fd, base, F_OK, 0) != 0);
	sort_out(&m, &old, tree);
	m.ledger.entries = arena_array(&a, dcos_FileEntry, tree->entries_count + 1);
	int rc = 0;
	for (size_t i = 0; i < tree->entries_count && rc == 0; i++)
		rc = merge_entry(&m, &tree->entries[i], e);
	map_fini(&m.written);
	return rc != 0 ? rc : write_ledger(&m, name, buf_view(&before), e);
}
