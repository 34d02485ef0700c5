/* SPDX-License-Identifier: Apache-2.0 */
/*
 * STATE/git/HASH is a project's directory, and the lock on it is the project's turn:
 *
 *     repository/   bare. It only saves transfers, and may be removed between turns
 *     work/         exists only during a turn
 *
 * A push to production claims the next turn by a lock on the project's byte of STATE/git/.claims.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <sys/file.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "net/base/file.h"
#include "net/tls/tls.h"
#include "roles/master/git/job/job.h"

#define HASH_BYTES  16
#define BLOCK_BYTES 512 /* of st_blocks */

/* EINVAL: a user namespace with a single user, whom leave_root keeps. */
int git_cache_make_dir(const char *path, bool is_for_user, struct err *e)
{
	if ((mkdir(path, is_for_user ? 0755 : 0750) != 0 && errno != EEXIST) ||
	    (lchown(path, is_for_user ? GIT_USER_ID : 0, GIT_USER_ID) != 0 && errno != EINVAL))
		return err_sys(e, "make '%s' on the leading master", path);
	return 0;
}

/*
 * A local cluster's state may lie below a directory that only root can enter, so it is shown
 * elsewhere. An installed master may not mount, and does not need to.
 */
static const char *within_reach(const char *path)
{
	const bool is_shown = unshare(CLONE_NEWNS) == 0 &&
			      mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) == 0 &&
			      mount(path, "/tmp", NULL, MS_BIND, NULL) == 0;
	return is_shown ? "/tmp" : path;
}

int git_cache_locate(struct git_job *j, struct err *e)
{
	uint8_t sum[32];
	char name[2 * HASH_BYTES + 1];
	if (git_cache_make_dir(j->caches, false, e) != 0)
		return e->code;
	sha256(j->id, strlen(j->id), sum);
	hex_encode(sum, HASH_BYTES, name);
	memcpy(&j->claim_at, sum, sizeof(j->claim_at));
	j->claim_at &= INT64_MAX / 2;
	j->caches = within_reach(j->caches);
	j->home = arena_printf(&j->arena, "%s/%s", j->caches, name);
	j->git_dir = arena_printf(&j->arena, "%s/repository", j->home);
	j->work = arena_printf(&j->arena, "%s/work", j->home);
	j->jail = arena_printf(&j->arena, "%s/root", j->work);
	return 0;
}

/* Returns the lock's descriptor; -1 if another job has the turn, or has removed the directory. */
static int try_turn(const char *home)
{
	AUTO_FD int fd = open(home, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct stat locked, named;
	const bool is_ours = flock(fd, LOCK_EX | LOCK_NB) == 0 && fstat(fd, &locked) == 0 &&
			     stat(home, &named) == 0 && locked.st_ino == named.st_ino;
	return is_ours ? MOVE_FD(fd) : -1;
}

static bool is_deploying(const struct git_job *j)
{
	AUTO_FD int turn_fd = try_turn(j->home);
	return turn_fd < 0 && access(j->jail, F_OK) == 0 && access(j->git_dir, F_OK) == 0;
}

static int open_claims(const struct git_job *j)
{
	AUTO_FREE char *path = xasprintf("%s/.claims", j->caches);
	return open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
}

bool git_cache_is_claimed(struct git_job *j)
{
	AUTO_FD int fd = open_claims(j);
	struct flock claim = { .l_type = F_WRLCK, .l_start = j->claim_at, .l_len = 1 };
	return fcntl(fd, F_OFD_GETLK, &claim) == 0 && claim.l_type != F_UNLCK;
}

int git_cache_take_turn(struct git_job *j, enum git_turn kind, struct err *e)
{
	AUTO_FD int claim_fd = kind == GIT_TURN_FIRST ? open_claims(j) : -1;
	const struct flock claim = { .l_type = F_RDLCK, .l_start = j->claim_at, .l_len = 1 };
	if (kind == GIT_TURN_FIRST && fcntl(claim_fd, F_OFD_SETLK, &claim) != 0)
		return err_sys(e, "claim the project's turn on the leading master");
	for (int tries = 0;; tries++) {
		if (git_cache_make_dir(j->home, false, e) != 0)
			return e->code;
		if (kind == GIT_TURN_TO_READ && is_deploying(j))
			return 0;
		if (kind == GIT_TURN_FIRST || !git_cache_is_claimed(j))
			j->turn_fd = try_turn(j->home);
		if (j->turn_fd >= 0)
			break;
		if (tries == 1)
			git_leader_say(j, "Waiting for another deployment of %s", j->id);
		if (git_leader_wait(j, (int[]){ -1, -1 }, e) != 0)
			return e->code;
	}
	/* A job that was killed in its turn may have left git's locks, or half a file. */
	if (access(j->work, F_OK) == 0 &&
	    (file_remove_tree(j->git_dir, e) != 0 || file_remove_tree(j->work, e) != 0))
		return e->code;
	return git_cache_make_dir(j->work, false, e) != 0 ? e->code : git_leader_read_record(j, e);
}

int git_cache_create(struct git_job *j, struct err *e)
{
	assert(j->turn_fd >= 0);
	if (access(arena_printf(&j->arena, "%s/objects", j->git_dir), F_OK) == 0)
		return 0;
	if (git_cache_make_dir(j->git_dir, true, e) != 0)
		return e->code;
	return git_run(j, GIT_WORDS("init", "-q", "--bare", "--template=", "--object-format=sha1"),
		       NULL, e);
}

int git_cache_has_room(const struct git_job *j, int64_t bytes, struct err *e)
{
	struct statvfs disk;
	if (statvfs(j->caches, &disk) != 0)
		return err_sys(e, "measure the leading master's disk");
	if ((int64_t)(disk.f_bavail * disk.f_frsize) < bytes + LIMIT_GIT_SPARE_BYTES)
		return err_set(
			e, E_NOSPACE,
			"the leading master's disk has less than %lld MB free; make room there",
			(bytes + LIMIT_GIT_SPARE_BYTES) / MIB);
	return 0;
}

/* The room that a directory takes; 0 if it is missing. */
static int64_t bytes_below(int parent_fd, const char *name)
{
	DIR *dir =
		fdopendir(openat(parent_fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
	int64_t bytes = 0;
	struct stat st;
	if (!dir)
		return 0;
	for (const struct dirent *entry; (entry = readdir(dir));)
		if (entry->d_name[0] != '.' &&
		    fstatat(dirfd(dir), entry->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0)
			bytes += S_ISDIR(st.st_mode) ? bytes_below(dirfd(dir), entry->d_name)
						     : st.st_blocks * BLOCK_BYTES;
	(void)closedir(dir);
	return bytes;
}

/* The projects' directories, the most recently used first. */
static struct dom *list_homes(struct git_job *j)
{
	struct dom *homes = dom_new(&j->arena, DOM_MAP);
	DIR *dir = opendir(j->caches);
	struct stat st;
	if (!dir)
		return NULL;
	for (const struct dirent *entry; (entry = readdir(dir));) {
		const char *home = arena_printf(&j->arena, "%s/%s", j->caches, entry->d_name);
		if (entry->d_name[0] != '.' && stat(home, &st) == 0)
			dom_put_text(homes,
				     arena_printf(&j->arena, "%lld%s",
						  (long long)(INT64_MAX - st.st_mtime), home),
				     home);
	}
	(void)closedir(dir);
	dom_sort(homes);
	return homes;
}

static void evict(struct git_job *j)
{
	int64_t bytes = bytes_below(AT_FDCWD, j->home);
	dom_each(list_homes(j), home) {
		AUTO_FD int turn_fd = try_turn(home->text);
		bytes += turn_fd >= 0 ? bytes_below(turn_fd, ".") : 0;
		if (turn_fd >= 0 && bytes > LIMIT_GIT_CACHES_BYTES)
			(void)file_remove_tree(home->text, NULL);
	}
}

/* What cannot be removed here is tried again in a later turn. */
void git_cache_end_turn(struct git_job *j)
{
	if (j->turn_fd < 0)
		return;
	const bool is_bad =
		j->has_grown &&
		(git_run(j, GIT_WORDS("gc", "--auto", "--quiet"), NULL, &(struct err){ 0 }) != 0 ||
		 bytes_below(AT_FDCWD, j->git_dir) > LIMIT_GIT_PACK_BYTES);
	(void)file_remove_tree(is_bad || dom_true(j->record, "forgotten") ? j->home : j->work,
			       NULL);
	if (j->has_grown)
		evict(j);
	(void)close(MOVE_FD(j->turn_fd));
}
