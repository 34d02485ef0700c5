/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A new cluster admits only root until it has an administrator. CLOSING records, across
 * interruptions, that the administrator has yet to be created. Line 1 is the password hash and line
 * 2 the name; an empty file means `admin` with a generated password, which is printed.
 *
 *   no cluster --close_plan--> CLOSING --services ready--> `dcos security enable`
 *              --printed--> no CLOSING
 *
 * If the command is interrupted after closing the cluster, nobody has seen the password, so the
 * next run sets a new one.
 */
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>

#include "net/base/time.h"
#include "net/tls/sha512_crypt.h"
#include "roles/install/install.h"
#include "roles/install/settings.h"
#include "roles/node/access/access.h"
#include "roles/node/closed.h"

#define CLOSING STATE_DIR "/close-cluster"

static bool is_new(void) { return access(STATE_DIR "/identity/cert.pem", F_OK) != 0; }
static bool founds(const struct settings *s, enum machine_kind k) { return has_master(k) && !s->masters && is_new(); }

static bool needs_administrator(const struct settings *s, enum machine_kind k)
{
	bool unfinished = s->superuser && access(CLOSING, F_OK) == 0;
	return (founds(s, k) || unfinished) && strcmp(s->security, "disabled") != 0;
}

/* NAME:HASH, as in /etc/shadow. */
int close_read_superuser(struct settings *s, enum machine_kind k, struct err *e)
{
	AUTO_FREE char *text = NULL;
	struct str setting;
	if (!needs_administrator(s, k))
		return 0;
	int rc = file_read_given(s->superuser, &text, e);
	if (rc != 0)
		return err_wrap(e, "--superuser");
	struct str rest = str_of(text), hash = str_trim(str_cut(&rest, '\n')), name = str_cut(&hash, ':');
	if (name.len == 0 || !hash.p || !sha512_crypt_is_hash(hash, &setting))
		return err_set(e, E_INVALID,
			       "--superuser: expected a line NAME:HASH, with a hash from "
			       "`dcos-node install --hash-password`");
	s->administrator = xasprintf(STR_FMT "\n" STR_FMT "\n", STR_ARG(hash), STR_ARG(name));
	return 0;
}

static int mark_closed(bool closed, struct err *e)
{
	struct node_config config = { .state_dir = (char *)STATE_DIR };
	struct node n = { .config = &config };
	return closed_remember(&n, closed, e);
}

int close_plan(const struct settings *s, enum machine_kind k, struct err *e)
{
	bool closes = needs_administrator(s, k);
	if (!closes && s->superuser && has_master(k))
		printf("--superuser is ignored: it applies only to a new cluster with logins.\n");
	/* A node that joins learns from the masters if their cluster is open. */
	int rc = is_new() ? mark_closed(closes || !founds(s, k), e) : 0;
	if (rc != 0 || !closes)
		return rc;
	return file_write_text(CLOSING, 0600, s->administrator ? s->administrator : "", e);
}

static bool has_files(const char *dir)
{
	DIR *d = opendir(dir);
	bool found = false;
	for (struct dirent *row; d && !found && (row = readdir(d));)
		found = row->d_name[0] != '.';
	if (d)
		(void)closedir(d);
	return found;
}

/*
 * Wait for the local root token, which the master writes once it has a signing key. The user's next
 * command needs it.
 */
static void wait_for_root_token(void)
{
	for (int64_t end = time_now_us() + services_patience(); time_now_us() < end && !has_files(LOCAL_TOKENS);)
		(void)usleep(20000);
}

int close_check_mode(const struct settings *s, struct err *e)
{
	const char *const argv[] = { (BIN_DIR "/dcos"), "security", "status", NULL };
	AUTO_BUF struct buf mode = BUF_INIT;
	struct err ignored = { 0 };
	AUTO_FREE char *line = xasprintf("%s\n", s->security);
	if (!s->security_changed || (program_run_dcos(argv, &mode, &ignored) == 0 && cstr_eq(buf_cstr(&mode), line)))
		return 0;
	return err_set(e, E_USAGE,
		       "--security applies only to a new cluster; to change this one, first run "
		       "`dcos security enable strict` (or `permissive`) or `dcos security disable`");
}

bool close_is_in_effect(void)
{
	struct node_config config = { .state_dir = (char *)STATE_DIR };
	struct node n = { .config = &config };
	return closed_recall(&n);
}

int close_cluster(const struct settings *s, struct err *e)
{
	const char *argv[] = { (BIN_DIR "/dcos"), "security", "enable", s->security, "--reset", NULL, NULL, NULL };
	AUTO_FREE char *text = NULL;
	if (close_is_in_effect())
		wait_for_root_token();
	if (file_read(CLOSING, &text, NULL) != 0)
		return 0;
	struct str rest = str_of(text), hash = str_cut(&rest, '\n');
	AUTO_FREE char *name = str_dup(str_cut(&rest, '\n'));
	AUTO_FREE char *name_flag = xasprintf("--username=%s", name);
	if (hash.len > 0) {
		argv[5] = "--password-file=" CLOSING;
		argv[6] = name_flag;
	}
	int status = program_run_dcos(argv, NULL, e);
	if (status != 0)
		return status < 0 ? status
				  : err_set(e, E_IO,
					    "the cluster is running but has no administrator; "
					    "repeat `dcos-node install`");
	wait_for_root_token();
	if (hash.len > 0)
		printf("Log in as '%s' with the password that you chose.\n", name);
	return unlink(CLOSING) == 0 ? 0 : err_sys(e, "remove '%s'", CLOSING);
}
