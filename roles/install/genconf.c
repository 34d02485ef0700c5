/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each script uses the files beside it. People who come from DC/OS download only the script, so a
 * script that is alone, or beside another version, gets the files from bootstrap_url.
 */
#include "roles/install/genconf.h"

#include <errno.h>
#include <stdio.h>

#include "roles/install/remote.h"
#include "roles/node/node.h"

#define SERVE "genconf/serve/"
#define UPGRADE_SCRIPT "dcos_node_upgrade.sh"

/* Follows the lines url=URL and digest=SHA256. */
static const char fetch_script[] =
	"here=$(dirname \"$0\")\n"
	"fail() { echo \"${0##*/}: $*\" >&2; exit 1; }\n"
	"need() { :; }\n"
	"fits() { [ -f \"$here/dcos-node\" ] && sha256sum <\"$here/dcos-node\" | grep -q $digest; }\n"
	"if ! fits; then\n"
	"\t[ -n \"$url\" ] || fail 'dcos-node is missing or another version: copy all of " SERVE "'\n"
	"\there=$(mktemp -d /opt/dcos_install.XXXXXX) || fail 'run it as root'\n"
	"\ttrap 'rm -r \"$here\"' EXIT\n"
	"\tneed() {\n"
	"\t\tcurl -fsSLo \"$here/$1\" \"$url/$1\" || fail \"cannot get $url/$1:\" \\\n"
	"\t\t\t'let the server read it, or copy all of " SERVE "'\n"
	"\t}\n"
	"\tneed dcos-node\n"
	"\tfits || fail \"$url has another version: get this script again\"\n"
	"\tchmod 755 \"$here/dcos-node\"\n"
	"fi\n";

/*
 * Follows the lines masters=A,B,C, first=yes|no and superuser=FILE. Accepts the flags of DC/OS'
 * script, which needed no token. Behind a load balancer, --first says which master is the first.
 */
static const char install_script[] =
	"only=\n"
	"for word; do\n"
	"\tshift\n"
	"\tcase $word in\n"
	"\t-d | --disable-preflight | --no-block-dcos-setup) ;;\n"
	"\t-p | --preflight-only) only=--preflight ;;\n"
	"\t--first) first=yes ;;\n"
	"\t*) set -- \"$@\" \"$word\" ;;\n"
	"\tesac\n"
	"done\n"
	"kind=${1:?master, slave or slave_public; or server}\n"
	"[ \"$kind\" = server ] && part=master || part=$kind\n"
	"shift\n"
	"case \" $* \" in\n"
	"*' --join'*) set -- --masters \"$masters\" \"$@\" ;;\n"
	"*)\n"
	"\t[ \"$part$first$only\" != masterno ] || [ -e " STATE_DIR "/identity/cert.pem ] ||\n"
	"\t\tfail 'give --first on one master, and --join FILE on the others'\n"
	"\tfor ip in $(echo \"$masters\" | cut -s -d, -f2- | tr , ' '); do\n"
	"\t\t[ -z \"$only\" ] && [ ! -e " STATE_DIR "/identity/cert.pem ] || break\n"
	"\t\t! grep -A1 -wF \"$ip\" /proc/net/fib_trie | grep -q 'host LOCAL' ||\n"
	"\t\t\tfail \"only ${masters%%,*} founds the cluster; give --join FILE with the\" \\\n"
	"\t\t\t\t\"token that 'dcos-node install token master' prints there\"\n"
	"\tdone\n"
	"\t[ \"$part$superuser\" != masteryes ] || need superuser\n"
	"\t[ ! -e \"$here/superuser\" ] || set -- --superuser \"$here/superuser\" \"$@\" ;;\n"
	"esac\n";

/* Write a file that the scripts need. If text is NULL, remove any old copy. */
static int serve_file(const char *name, int mode, const char *text, struct err *e)
{
	AUTO_FREE char *path = xasprintf(SERVE "%s", name);
	if (text)
		return file_write_text(path, mode, text, e);
	return unlink(path) == 0 || errno == ENOENT ? 0 : err_sys(e, "remove '%s'", path);
}

/* Files that may hold passwords are private, so a web server does not hand them out by accident. */
static int serve_files(const struct site *s, struct err *e)
{
	int rc = node_mkdirs(SERVE, 0755, e);
	if (rc == 0)
		rc = file_copy("/proc/self/exe", SERVE "dcos-node", 0755, e);
	if (rc == 0)
		rc = serve_file("superuser", 0600, s->superuser, e);
	for (size_t i = 0; i < SITE_FILES && rc == 0; i++) {
		const char *text = s->files[i];
		bool open = text && (!text[0] || i == SITE_CHECKS ||
				     (i == SITE_PROXY_ENV && !strchr(text, '@')));
		int mode = i <= SITE_FAULT_DOMAIN_DETECT ? 0755 : open ? 0644 : 0600;
		rc = serve_file(site_file_names[i], mode, text, e);
	}
	return rc;
}

static void add_file_flags(struct buf *b, const struct site *s)
{
	for (size_t i = 0; i < SITE_FILES; i++)
		if (s->files[i])
			buf_printf(b, "need %s\nset -- --%s \"$here/%s\" \"$@\"\n",
				   site_file_names[i], site_file_names[i], site_file_names[i]);
}

static void install_text(struct buf *b, struct arena *a, const struct site *s, const char *fetch)
{
	buf_printf(b, "#!/bin/sh\n# dcos_install.sh server|master|slave|slave_public [--join FILE]\n"
		      "# The first master needs no token. It prints those of the others: "
		      "dcos-node install token master|agent.\n%smasters=", fetch);
	for (size_t i = 0; i < s->master_count; i++)
		buf_printf(b, "%s%s", i > 0 ? "," : "", s->hosts[i].ip);
	if (s->balancer)
		buf_puts(b, shell_word(a, s->balancer));
	buf_printf(b, "\nfirst=%s\nsuperuser=%s\n%s", s->balancer ? "no" : "yes",
		   s->superuser ? "yes" : "no", install_script);
	add_file_flags(b, s);
	buf_printf(b, "\"$here/dcos-node\" install \"$kind\" $only %s \"$@\"\n",
		   remote_site_flags(a, s, true));
}

/* In DC/OS, this script is also the way to apply a changed config.yaml. */
static void upgrade_text(struct buf *b, struct arena *a, const struct site *s, const char *fetch)
{
	buf_printf(b, "#!/bin/sh\n# Apply a version and its settings.\n%sset --\n", fetch);
	add_file_flags(b, s);
	buf_printf(b, "\"$here/dcos-node\" upgrade\n\"$here/dcos-node\" install %s \"$@\"\n",
		   remote_site_flags(a, s, false));
}

/* Playbooks take the newest directory below upgrade/, or the URL that we print. */
static int serve_upgrade(struct arena *a, const struct site *s, const char *digest,
			 const char *script, struct err *e)
{
	const char *dir = arena_printf(a, SERVE "upgrade/%.32s", digest);
	const char *name = arena_printf(a, "upgrade/%.32s/" UPGRADE_SCRIPT, digest);
	int rc = node_mkdirs(dir, 0755, e);
	if (rc == 0)
		rc = serve_file(name, 0755, script, e);
	if (rc == 0)
		printf("Node upgrade script URL: %s/%s\n", s->bootstrap_url, name);
	return rc;
}

int genconf(const struct site *s, bool upgrade, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf install = BUF_INIT, next = BUF_INIT;
	char digest[PACKAGE_DIGEST_MAX];
	int rc = package_digest("/proc/self/exe", digest, e);
	if (rc != 0)
		return rc;
	const char *fetch = arena_printf(&a, "set -eu\nurl=%s\ndigest=%s\n%s",
					 shell_word(&a, s->bootstrap_url), digest, fetch_script);
	install_text(&install, &a, s, fetch);
	upgrade_text(&next, &a, s, fetch);
	rc = serve_files(s, e);
	if (rc == 0)
		rc = serve_file("dcos_install.sh", 0755, buf_cstr(&install), e);
	if (rc == 0)
		rc = serve_file(UPGRADE_SCRIPT, 0755, buf_cstr(&next), e);
	if (rc == 0)
		printf(SERVE " is complete: copy the folder to each machine and run %s.\n",
		       upgrade ? UPGRADE_SCRIPT " there, on one master at a time; it applies all "
				 "settings but those for logins" : "dcos_install.sh there");
	return rc == 0 && upgrade && s->bootstrap_url[0]
		       ? serve_upgrade(&a, s, digest, buf_cstr(&next), e) : rc;
}
