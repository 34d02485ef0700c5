/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/identity/own_user.h"

#include <dirent.h>
#include <fcntl.h>
#include <grp.h>
#include <sys/prctl.h>

#include "net/base/log.h"
#include "net/base/parse.h"
#include "net/linux/leave_root.h"
#include "roles/node/closed.h"
#include "store/view_reader.h"

#define TREE_DEPTH 2 /* as of registry/blobs/DIGEST */

static bool is_wanted(const struct node *n)
{
	AUTO_FREE char *mark = node_path(n, OWN_USERS_FILE);
	const char *flag = n->config->own_user;
	bool on;
	return flag && parse_bool(str_of(flag), &on) ? on : access(mark, F_OK) == 0;
}

/* Takes fd. The user may have put links into the tree, so none is followed. */
static bool give_tree(int fd, uid_t id, int depth)
{
	DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
	if (!dir)
		return false;
	bool ok = fchown(fd, id, id) == 0;
	for (struct dirent *entry; ok && (entry = readdir(dir));) {
		const char *name = entry->d_name;
		if (name[0] == '.')
			continue;
		int below = depth > 1 ? openat(fd, name,
					       O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
				      : -1;
		ok = below >= 0 ? give_tree(below, id, depth - 1)
				: fchownat(fd, name, id, id, AT_SYMLINK_NOFOLLOW) == 0;
	}
	(void)closedir(dir);
	return ok;
}

/* At each start, since a restore or an earlier release may have added files as root. */
static int give_dirs(const struct node *n, const struct own_user *user, struct err *e)
{
	for (size_t i = 0; i < ARRAY_LEN(user->dirs) && user->dirs[i]; i++) {
		AUTO_FREE char *path = node_path(n, "%s", user->dirs[i]);
		if (node_mkdirs(path, 0700, e) != 0)
			return e->code;
		if (!give_tree(open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC), user->id,
			       TREE_DEPTH))
			return err_sys(e, "give '%s' to user %u", path, user->id);
	}
	return 0;
}

static int start_keeper(struct node *n, struct keeper_rights rights, struct err *e)
{
	AUTO_FREE char *serving = node_path(n, "serving");
	AUTO_FREE char *presence = xasprintf("serving/%s", n->role);
	const struct keeper_file common[] = { { presence, true },
					      { "identity/ca.pem", false },
					      { ACCESS_MODE_FILE, false } };
	size_t count = 0;
	while (count < KEEPER_FILES_MAX && rights.files[count].pattern)
		count++;
	assert(count + ARRAY_LEN(common) <= KEEPER_FILES_MAX);
	memcpy(rights.files + count, common, sizeof(common));
	rights.dir = n->config->state_dir;
	rights.arg = n;
	return node_mkdirs(serving, 0755, e) == 0 ? keeper_start(&rights, e) : e->code;
}

int own_user_become(struct node *n, const struct own_user *user, struct err *e)
{
	if (!is_wanted(n) || geteuid() != 0)
		return node_open_view(n, e);
	if (start_keeper(n, user->rights, e) != 0 || give_dirs(n, user, e) != 0 ||
	    node_open_view(n, e) != 0 || view_only_read(n->view, e) != 0 ||
	    (user->applies_view && view_admit_group(n->view, user->id, e) != 0))
		return e->code;
	const struct group *group = user->group ? getgrnam(user->group) : NULL;
	if (!leave_root(user->id, group ? group->gr_gid : 0) ||
	    prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) != 0)
		return err_sys(e, "give up root (--own-user=off keeps it)");
	if (access(n->config->state_dir, R_OK | X_OK) != 0)
		return err_set(
			e, E_DENIED,
			"user %u cannot enter '%s'; give it and the directories above it mode 755, "
			"or set %s.own-user=off",
			user->id, n->config->state_dir, n->role);
	LOG(INFO, "gave up root", "user=%u", user->id);
	return 0;
}
