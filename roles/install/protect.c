/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/install/protect.h"

#include <net/if.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/parse.h"
#include "roles/discovery/netcheck.h"
#include "roles/discovery/overlay.h"
#include "roles/node/identity/own_user.h"

#define ENCRYPTION "master.overlay-encryption"

void protect_network(struct settings *s, enum machine_kind k)
{
	AUTO_FREE char *given = settings_role_flag(s->role_flags, ENCRYPTION);
	const bool founds = !s->join && !s->restore && access(STATE_DIR "/identity", F_OK) != 0;
	if (!(has_edge(k) || s->all_roles) || !founds || given || !netcheck_has_wireguard())
		return;
	AUTO_FREE char *others = s->role_flags;
	s->role_flags = others && others[0] ? xasprintf(ENCRYPTION "=on\n%s", others)
					    : xstrdup(ENCRYPTION "=on");
}

/* Whether every user can list the directory and reach it; true if it does not exist. */
static bool is_open_to_all(const char *dir)
{
	AUTO_FREE char *path = realpath(dir, NULL);
	struct stat st;
	for (mode_t needed = S_IROTH | S_IXOTH; path && path[0]; needed = S_IXOTH) {
		if (stat(path, &st) != 0 || (st.st_mode & needed) != needed)
			return false;
		*strrchr(path, '/') = '\0';
	}
	return true;
}

int protect_roles(struct err *e)
{
	if (is_open_to_all(STATE_DIR) && is_open_to_all(WORK_DIR))
		return file_write_text(STATE_DIR "/" OWN_USERS_FILE, 0644, "", e);
	printf("Only root can enter " STATE_DIR " or " WORK_DIR
	       ", so dns, log and registry run as root.\n");
	return 0;
}

void protect_print_login(const char *host)
{
	AUTO_FREE char *ca = NULL;
	uint8_t digest[32];
	struct err e;
	if (file_read(STATE_DIR "/identity/ca.pem", &ca, &e) != 0 ||
	    pki_cert_sha256(ca, digest, &e) != 0)
		return;
	printf("  your computer  dcos cluster setup https://%.*s   (if it asks, the fingerprint "
	       "is:)\n    ",
	       (int)strcspn(host, ","), host);
	for (size_t i = 0; i < sizeof(digest); i++)
		printf("%02X%c", digest[i], i + 1 < sizeof(digest) ? ':' : '\n');
}

void protect_print_network(const struct settings *s, enum machine_kind k)
{
	AUTO_FREE char *given = settings_role_flag(s->role_flags, ENCRYPTION);
	bool on = false;
	if (if_nametoindex(OVERLAY_BLOCK_DEVICE) != 0)
		printf("  WARNING        The cluster uses WireGuard, which does not work here: "
		       "containers on this\n"
		       "                 machine are cut off from the others. Run `dcos-node "
		       "netcheck`, and keep\n"
		       "                 apps away until it passes: dcos node deactivate %s\n",
		       s->address);
	else if (!has_edge(k) && !(s->all_roles && has_master(k)))
		return;
	else if (!netcheck_has_wireguard())
		printf("  encryption     none for apps' traffic between machines: this kernel has "
		       "no WireGuard;\n"
		       "                 see `dcos-node help security-network`\n");
	else if (given && parse_bool(str_of(given), &on) && on)
		printf("  encryption     WireGuard between machines, which needs UDP port 64000\n");
}
