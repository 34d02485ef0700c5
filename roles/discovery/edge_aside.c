/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/discovery/edge_aside.h"

#include <errno.h>
#include <glob.h>
#include <unistd.h>

#include "net/base/buf.h"
#include "net/base/file.h"

#define ASIDE_FILE    "aside"
#define DETOUR_FILE   "detour"
#define LEADER_FILE   "leader"
#define OWN_APPS_FILE "apps"
#define APPS_PREFIX   "apps-" /* and the address of a server */
#define AHEAD_US      MINUTE  /* a later time is from another boot */

static int write_order(const char *dir, const char *name, int64_t until_us, const char *content,
		       struct err *e)
{
	AUTO_FREE char *path = xasprintf("%s/%s", dir, name);
	AUTO_FREE char *next = xasprintf("%s/.%s", dir, name);
	AUTO_FREE char *text = xasprintf("%lld %s", (long long)until_us, content);
	if (until_us != 0)
		return file_replace(next, path, 0644, str_of(text), e);
	return unlink(path) == 0 || errno == ENOENT ? 0 : err_sys(e, "remove '%s'", path);
}

/* Returns the content of an order that is in force, or NULL. The caller frees it. */
static char *order_content(const char *dir, const char *name, int64_t now_us)
{
	AUTO_FREE char *path = xasprintf("%s/%s", dir, name);
	AUTO_FREE char *text = NULL;
	int64_t until_us;
	if (file_read(path, &text, NULL) != 0)
		return NULL;
	struct str rest = str_of(text);
	const bool is_in_force = str_i64(str_cut(&rest, ' '), &until_us) && until_us > now_us &&
				 until_us < now_us + AHEAD_US;
	return is_in_force && rest.p ? str_dup(rest) : NULL;
}

static bool read_order(const char *dir, const char *name, int64_t now_us,
		       char address[SOCK_ADDR_TEXT])
{
	AUTO_FREE char *content = order_content(dir, name, now_us);
	return content && str_put(address, SOCK_ADDR_TEXT, str_of(content));
}

int edge_aside_order(const char *dir, int64_t until_us, struct err *e)
{
	return write_order(dir, ASIDE_FILE, until_us, "-", e);
}

bool edge_aside_is_ordered(const char *dir, int64_t now_us)
{
	char unused[SOCK_ADDR_TEXT];
	return read_order(dir, ASIDE_FILE, now_us, unused);
}

int edge_aside_note_leader(const char *dir, int64_t until_us, struct err *e)
{
	return write_order(dir, LEADER_FILE, until_us, "-", e);
}

bool edge_aside_knows_leader(const char *dir, int64_t now_us)
{
	char unused[SOCK_ADDR_TEXT];
	return read_order(dir, LEADER_FILE, now_us, unused);
}

int edge_aside_offer_detour(const char *dir, int64_t until_us, const struct sock_addr *server,
			    struct err *e)
{
	char address[SOCK_ADDR_TEXT];
	sock_addr_host(server, address);
	return write_order(dir, DETOUR_FILE, until_us, address, e);
}

void edge_aside_detour(const char *dir, int64_t now_us, char out[SOCK_ADDR_TEXT])
{
	if (!read_order(dir, DETOUR_FILE, now_us, out))
		out[0] = '\0';
}

int edge_aside_note_apps(const char *dir, int64_t until_us, const struct sock_addr *server,
			 char *const *apps, size_t count, struct err *e)
{
	AUTO_BUF struct buf lines = BUF_INIT;
	char name[sizeof(APPS_PREFIX) + SOCK_ADDR_TEXT] = APPS_PREFIX;
	if (server)
		sock_addr_host(server, name + strlen(APPS_PREFIX));
	buf_putc(&lines, '\n');
	for (size_t i = 0; i < count; i++)
		buf_printf(&lines, "%s\n", apps[i]);
	return write_order(dir, server ? name : OWN_APPS_FILE, until_us, buf_cstr(&lines), e);
}

bool edge_aside_find_app(const char *dir, int64_t now_us, const char *app, char out[SOCK_ADDR_TEXT])
{
	AUTO_FREE char *own = order_content(dir, OWN_APPS_FILE, now_us);
	AUTO_FREE char *line = xasprintf("\n%s\n", app);
	AUTO_FREE char *pattern = xasprintf("%s/" APPS_PREFIX "*", dir);
	glob_t files;
	bool found = false;
	if (!own || strstr(own, line) || glob(pattern, 0, NULL, &files) != 0)
		return false;
	for (size_t i = 0; i < files.gl_pathc && !found; i++) {
		const char *name = strrchr(files.gl_pathv[i], '/') + 1;
		AUTO_FREE char *theirs = order_content(dir, name, now_us);
		found = theirs && strstr(theirs, line) &&
			str_put(out, SOCK_ADDR_TEXT, str_of(name + strlen(APPS_PREFIX)));
	}
	globfree(&files);
	return found;
}
