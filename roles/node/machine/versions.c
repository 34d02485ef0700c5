/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/machine/versions.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "net/base/file.h"
#include "roles/node/keeper.h"

#define PREFIX "dcos-node--"
#define ID_DIGITS_MIN 12

bool version_id_ok(struct str id)
{
	if (!str_starts(id, STR(PREFIX)) || id.len == strlen(PREFIX) || id.len >= PACKAGE_ID_MAX)
		return false;
	for (size_t i = 0; i < id.len; i++)
		if (str_find(STR("0123456789abcdefghijklmnopqrstuvwxyz.-+~"), id.p[i]) < 0)
			return false;
	return true;
}

/* The id ends with the first 24 digits of the SHA-256, or 12 if an older version installed it. */
bool version_has_digest(const char *id, const char *digest)
{
	struct str all = str_of(id), digits = str_from(all, (size_t)(str_rfind(all, '-') + 1));
	return digits.len >= ID_DIGITS_MIN && str_starts(str_of(digest), digits);
}

bool version_running(const char *state_dir, char out_id[PACKAGE_ID_MAX])
{
	AUTO_FREE char *self = realpath("/proc/self/exe", NULL);
	const char *at = self ? strstr(self, "/packages/" PREFIX) : NULL;
	if (!at || access(EXECUTABLE, X_OK) != 0 || !cstr_eq(state_dir, INSTALLED_STATE_DIR))
		return false;
	at += strlen("/packages/");
	return str_put(out_id, PACKAGE_ID_MAX, str_n(at, strcspn(at, "/")));
}

bool versions_locked(void)
{
	struct flock lock = { .l_type = F_RDLCK };
	AUTO_FD int fd = open(INSTALL_LOCK_FILE, O_RDONLY | O_CLOEXEC);
	return fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

bool version_link_read(const char *link, char out_id[PACKAGE_ID_MAX])
{
	char to[4096];
	ssize_t n = readlink(link, to, sizeof(to) - 1);
	if (n <= 0)
		return false;
	struct str path = str_n(to, (size_t)n);
	return str_put(out_id, PACKAGE_ID_MAX, str_from(path, (size_t)(str_rfind(path, '/') + 1)));
}

/* A directory without its executable is left over from an interrupted installation. */
static int is_version(const struct dirent *row)
{
	AUTO_FREE char *file = xasprintf(PACKAGES_DIR "/%s/bin/dcos-node", row->d_name);
	return version_id_ok(str_of(row->d_name)) && access(file, F_OK) == 0;
}

void versions_read(struct arena *a, struct versions *out)
{
	char active[PACKAGE_ID_MAX];
	struct dirent **rows;
	int count = scandir(PACKAGES_DIR, &rows, is_version, alphasort);
	*out = (struct versions){ .count = count > 0 ? (size_t)count : 0 };
	if (version_link_read(ACTIVE_DIR "/dcos-node", active))
		out->active = arena_strdup(a, active);
	out->ids = arena_array(a, const char *, out->count + 1);
	for (int i = 0; i < count; i++) {
		out->ids[i] = arena_strdup(a, rows[i]->d_name);
		free(rows[i]);
	}
	if (count >= 0)
		free(rows);
}

bool versions_have(const struct versions *v, struct str id)
{
	for (size_t i = 0; i < v->count; i++)
		if (str_eq_c(id, v->ids[i]))
			return true;
	return false;
}

bool versions_switching(void)
{
	AUTO_FD int fd = open(PACKAGES_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0;
}

bool installed_setting(const char *role, const char *name, char *out, size_t size)
{
	AUTO_FREE char *path = xasprintf(CONF_DIR "/%s.conf", role);
	AUTO_FREE char *text = NULL;
	bool found = false;
	if (keeper_read(path, &text, NULL) != 0)
		return false;
	for (struct str rest = str_of(text); rest.p && rest.len > 0;) {
		struct str value = str_cut(&rest, '\n');
		if (str_eq_c(str_trim(str_cut(&value, '=')), name))
			found = str_put(out, size, str_trim(value));
	}
	return found;
}

bool installed_address(const char *role, char out[INSTALLED_ADDRESS_MAX])
{
	return installed_setting(role, "ip", out, INSTALLED_ADDRESS_MAX);
}
