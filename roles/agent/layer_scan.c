/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/layer_scan.h"

#include <dirent.h>
#include <fnmatch.h>
#include <sys/stat.h>

#include "net/base/log.h"
#include "net/base/time.h"
#include "roles/compose/release/data_list.h"
#include "roles/data/databases.h"
#include "roles/data/kept_files.h"
#include "roles/runtime/container/paths.h"

#define WAL_SUFFIX  "-wal"
#define WAL_MAGIC   "\x37\x7f\x06"
#define DEPTH_MAX   64
#define CLOCK_US    SEC /* file systems round their times */
#define HEAD_BYTES  1024
#define PILE_FILES  3
#define BLOCK_BYTES 512 /* of st_blocks */

/* Patterns for whole paths, in which * matches slashes too. */
/* clang-format off */
static const char *const scratch[] = {
	"/tmp", "/run", "/var/tmp", "/var/run", "/var/cache", "/etc/hosts", "/etc/hostname", "/etc/resolv.conf",
	"*/__pycache__", "*/.cache", "*/.npm", "*/.pki", "*/.*_history", "*.pid", "*/celerybeat-schedule*", NULL,
};
/* These go to the trash, but they are no database and no pile. */
static const char *const transient[] = {
	"*/tmp/*", "*/temp/*", "*/cache/*", "*/log/*", "*/logs/*", "*.log", "*.log.*", "*/sessions/*",
	"*/storage/framework/*", "*/node_modules/*", "*/.ipython/*", NULL,
};
/* Some databases name their files *.log, so one of the second list is a log only if it is text. */
static const char *const logs[] = {
	"/var/log/*", "*/log/*.log", "*/logs/*.log", "*/log/*.log.*", "*/logs/*.log.*", "*debug.log", "*error.log",
	"*/error_log", "*access.log", "*/nohup.out", "*/core.[0-9]*[0-9]", NULL,
};
static const char *const maybe_logs[] = {
	"*.log", "*.log[.-]*", "*[_-]log", "*/log", "*.out", "*.err", "*/log/*", "*/logs/*", "*/log.txt", NULL,
};
/* Each directory in these is a row of its own, even where the image leaves them empty. */
static const char *const standard[] = {
	"/etc", "/home", "/media", "/mnt", "/opt", "/root", "/srv", "/usr", "/usr/local", "/var",
	"/var/lib", "/var/log", "/var/www", NULL,
};
/* clang-format on */

struct layer_walk {
	struct arena *arena;
	struct layer_scan how;
	volume_Layer *layer;
	int64_t until_us;
};

/* The row that a directory's files count for. */
struct layer_place {
	volume_Written sum;
	int64_t late_files;
	bool is_whole; /* it takes in the directories below */
};

static bool matches(const char *const *patterns, const char *path)
{
	while (*patterns && fnmatch(*patterns, path, 0) != 0)
		patterns++;
	return *patterns;
}

/* "" is the root. */
static DIR *open_directory(int parent_fd, const char *path)
{
	AUTO_FD int fd = paths_open_plain(parent_fd, path[0] ? path : ".", O_RDONLY | O_DIRECTORY);
	DIR *d = fd >= 0 ? fdopendir(fd) : NULL;
	if (d)
		(void)MOVE_FD(fd);
	return d;
}

/* ---- the image ---- */

/* Files such as .keep only bring a directory into an image. */
static bool has_files(int parent_fd, const char *path, int depth)
{
	DIR *d = depth < DEPTH_MAX ? open_directory(parent_fd, path) : NULL;
	bool found = false;
	struct stat st;
	for (const struct dirent *de; d && !found && (de = readdir(d));)
		if (de->d_name[0] != '.' &&
		    fstatat(dirfd(d), de->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0)
			found = S_ISDIR(st.st_mode) ? has_files(dirfd(d), de->d_name, depth + 1)
						    : S_ISREG(st.st_mode) && st.st_size > 0;
	if (d)
		(void)closedir(d);
	return found;
}

static bool has_code(const volume_Layer *layer, const char *path)
{
	bool found = !path[0];
	for (size_t i = layer->image_count; !found && i-- > 0;) {
		AUTO_FD int fd = open(layer->image[i], O_PATH | O_DIRECTORY | O_CLOEXEC);
		found = has_files(fd, path + 1, 0);
	}
	return found;
}

/* ---- databases ---- */

/* The container may put a device in the file's place at any time, and opening that has effects. */
static int open_regular(int dir_fd, const char *name, int flags)
{
	AUTO_FD int place_fd = openat(dir_fd, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	AUTO_FREE char *link = xasprintf("/proc/self/fd/%d", place_fd);
	struct stat st;
	if (fstat(place_fd, &st) != 0 || !S_ISREG(st.st_mode))
		return -1;
	return open(link, flags | O_NONBLOCK | O_CLOEXEC);
}

static bool starts_with(int dir_fd, const char *name, const char *magic)
{
	AUTO_FD int fd = open_regular(dir_fd, name, O_RDONLY);
	char head[sizeof(SQLITE_MAGIC) - 1];
	return fd >= 0 && read(fd, head, sizeof(head)) == sizeof(head) &&
	       memcmp(head, magic, strlen(magic)) == 0;
}

static void add_database(struct layer_walk *w, struct str path, const char *holder)
{
	volume_Layer *l = w->layer;
	for (size_t i = 0; i < l->databases_count; i++)
		if (str_eq_c(path, l->databases[i].path))
			return;
	if (path.len > 0 && l->databases_count < LAYER_SCAN_DATABASES_MAX)
		l->databases[l->databases_count++] =
			(volume_Written){ .path = arena_str(w->arena, path),
					  .holder = arena_strdup(w->arena, holder) };
}

/*
 * Redis is left out, as it writes its file also when it is only a cache. Until a checkpoint, SQLite
 * may have written nothing but its WAL.
 */
static void examine(struct layer_walk *w, int dir_fd, const char *path, const volume_Written *place)
{
	const struct database_engine *engine = databases_by_file(path);
	const struct str whole = str_of(path);
	const char *name = strrchr(path, '/') + 1, *holder = place->has_code ? NULL : place->path;
	if (engine && engine->count) {
		AUTO_FREE char *directory =
			str_dup(str_head(whole, whole.len - strlen(engine->markers[0])));
		add_database(w, str_of(directory),
			     holder && cstr_starts(directory, holder) ? holder : directory);
	} else if (str_ends(whole, STR(WAL_SUFFIX)) && starts_with(dir_fd, name, WAL_MAGIC)) {
		add_database(w, str_head(whole, whole.len - strlen(WAL_SUFFIX)), holder);
	} else if (starts_with(dir_fd, name, SQLITE_MAGIC)) {
		add_database(w, whole, holder);
	}
}

/* ---- the walk ---- */

/* A file with an older date is the image's with a new owner, or was copied in. */
static void add_file(struct layer_walk *w, int dir_fd, const char *path, const struct stat *st,
		     struct layer_place *place)
{
	const int64_t written_us = st->st_mtim.tv_sec * SEC + st->st_mtim.tv_nsec / 1000;
	place->sum.files++;
	place->sum.bytes += st->st_size;
	if (written_us < w->layer->since_us - CLOCK_US || matches(transient, path))
		return;
	place->late_files += w->how.ready_unix_us != 0 && written_us > w->how.ready_unix_us;
	if (str_is_text(str_of(path)))
		examine(w, dir_fd, path, &place->sum);
}

static void add_directory(struct layer_walk *w, const struct layer_place *place)
{
	volume_Layer *l = w->layer;
	size_t at = l->directories_count;
	for (; at > 0 && l->directories[at - 1].bytes < place->sum.bytes; at--)
		l->directories[at] = l->directories[at - 1]; /* the array has one row to spare */
	if (at == KEPT_DIRECTORIES_MAX)
		return;
	const char *path = place->sum.path[0] ? place->sum.path : "/";
	l->directories[at] = place->sum;
	l->directories[at].path = arena_strdup(w->arena, path);
	l->directories[at].piles_up = place->late_files >= PILE_FILES;
	l->directories_count += l->directories_count < KEPT_DIRECTORIES_MAX;
}

/* `outer` is the row of the directory above, or NULL. */
static void walk(struct layer_walk *w, int parent_fd, const char *directory,
		 struct layer_place *outer, int depth)
{
	const char *name = outer ? strrchr(directory, '/') + 1 : "";
	DIR *d = depth < DEPTH_MAX ? open_directory(parent_fd, name) : NULL;
	const bool is_own = !outer || (!outer->is_whole && str_is_text(str_of(name)));
	struct layer_place own = { .sum.path = (char *)directory }, *place = is_own ? &own : outer;
	struct stat st;
	w->layer->partial |= depth >= DEPTH_MAX;
	if (!d)
		return;
	own.sum.has_code = is_own && has_code(w->layer, directory);
	own.is_whole = !own.sum.has_code && !matches(standard, directory);
	for (const struct dirent *de; time_now_us() < w->until_us && (de = readdir(d));) {
		AUTO_FREE char *path = xasprintf("%s/%s", directory, de->d_name);
		if (cstr_eq(de->d_name, ".") || cstr_eq(de->d_name, "..") ||
		    matches(scratch, path) || data_list_label_excludes(w->layer->no_data, path) ||
		    fstatat(dirfd(d), de->d_name, &st, AT_SYMLINK_NOFOLLOW) != 0)
			continue;
		if (S_ISDIR(st.st_mode))
			walk(w, dirfd(d), path, place, depth + 1);
		else if (S_ISREG(st.st_mode) && st.st_size > 0)
			add_file(w, dirfd(d), path, &st, place);
	}
	(void)closedir(d);
	if (own.sum.files > 0)
		add_directory(w, &own);
}

void layer_scan(struct arena *a, struct layer_scan how, volume_Layer *layer)
{
	struct layer_walk w = { a, how, layer, time_now_us() + how.patience_us };
	layer->directories = arena_array(a, volume_Written, KEPT_DIRECTORIES_MAX + 1);
	layer->databases = arena_array(a, volume_Written, LAYER_SCAN_DATABASES_MAX);
	layer->directories_count = layer->databases_count = 0;
	layer->partial = false;
	walk(&w, how.upper_fd, "", NULL, 0);
	layer->partial |= time_now_us() >= w.until_us;
}

/* ---- waste ---- */

/* A writer keeps its offset in a log that was emptied, so that may begin with a hole. */
static bool is_text_file(int dir_fd, const char *name, const struct stat *st)
{
	AUTO_FD int fd = open_regular(dir_fd, name, O_RDONLY);
	char text[HEAD_BYTES];
	const off_t first = lseek(fd, 0, SEEK_DATA);
	const off_t places[] = { first > 0 ? first + st->st_blksize : 0, st->st_size - HEAD_BYTES };
	for (size_t i = 0; i < ARRAY_LEN(places); i++)
		if (pread(fd, text, sizeof(text), places[i]) != sizeof(text) ||
		    memchr(text, '\0', sizeof(text)))
			return false;
	return true;
}

/* A log is emptied, and not deleted: its writer has it open, and so would keep the space. */
static void empty_log(int dir_fd, const char *path, const struct stat *st)
{
	const char *name = strrchr(path, '/') + 1;
	if (!matches(logs, path) && !(matches(maybe_logs, path) && is_text_file(dir_fd, name, st)))
		return;
	AUTO_FD int fd = open_regular(dir_fd, name, O_WRONLY | O_TRUNC);
	if (fd >= 0)
		LOG(WARN, "emptied a container's log on a full disk", "bytes=%lld",
		    (long long)st->st_size);
}

static int64_t sweep(struct layer_sweep how, int parent_fd, const char *directory, bool is_waste,
		     int depth)
{
	const char *name = depth > 0 ? strrchr(directory, '/') + 1 : "";
	DIR *d = depth < DEPTH_MAX ? open_directory(parent_fd, name) : NULL;
	int64_t bytes = 0;
	struct stat st;
	for (const struct dirent *de; d && (de = readdir(d));) {
		AUTO_FREE char *path = xasprintf("%s/%s", directory, de->d_name);
		if (cstr_eq(de->d_name, ".") || cstr_eq(de->d_name, "..") ||
		    fstatat(dirfd(d), de->d_name, &st, AT_SYMLINK_NOFOLLOW) != 0)
			continue;
		const bool goes = is_waste || matches(scratch, path) ||
				  data_list_label_excludes(how.no_data, path);
		if (S_ISDIR(st.st_mode))
			bytes += sweep(how, dirfd(d), path, goes, depth + 1);
		else if (!S_ISREG(st.st_mode) || st.st_size == 0)
			continue;
		else if (!goes && st.st_blocks * BLOCK_BYTES >= how.log_bytes)
			empty_log(dirfd(d), path, &st);
		else if (goes && (!how.deletes || unlinkat(dirfd(d), de->d_name, 0) == 0))
			bytes += st.st_blocks * BLOCK_BYTES;
	}
	if (d)
		(void)closedir(d);
	return bytes;
}

int64_t layer_scan_waste(const char *upper, struct layer_sweep how)
{
	AUTO_FD int fd = open(upper, O_PATH | O_DIRECTORY | O_CLOEXEC);
	return sweep(how, fd, "", false, 0);
}
