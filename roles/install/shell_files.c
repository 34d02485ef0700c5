/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the links and scripts by which shells, and scripts for DC/OS, find its programs and logs. */
#include "roles/install/install.h"

#include <stdio.h>
#include <sys/stat.h>

#include "roles/node/dcos_version.h"
#include "roles/node/node.h"

/* Links in a directory that open shells and sudo already have in PATH. */
static const struct { const char *path, *to; } shell_links[] = {
	{ "/usr/local/bin/dcos-node", EXECUTABLE },
	{ "/usr/local/bin/dcos", BIN_DIR "/dcos" },
};

void shell_files_remove_links(void)
{
	for (size_t i = 0; i < ARRAY_LEN(shell_links); i++) {
		char to[256];
		ssize_t n = readlink(shell_links[i].path, to, sizeof(to) - 1);
		if (n > 0 && str_eq_c(str_n(to, (size_t)n), shell_links[i].to))
			(void)unlink(shell_links[i].path);
	}
}

#define EXPORT_PATH "export PATH=\"$PATH:" BIN_DIR "\"\n"

#define SHOW_STATUS "#!/bin/sh\nexec " EXECUTABLE " services status\n"
#define IN_ACTIVE   "../active/dcos-node/"

/* Write the files by which scripts for DC/OS find its programs. */
static int write_environment(struct err *e)
{
	static const struct { const char *path; int mode; const char *text; } files[] = {
		{ OPT_DIR "/environment",        0644, "PATH=" BIN_DIR ":/usr/bin:/bin:/sbin\n" },
		{ OPT_DIR "/environment.export", 0644, EXPORT_PATH },
		{ BIN_DIR "/add_dcos_path.sh",   0644, EXPORT_PATH },
		{ BIN_DIR "/dcos-shell",         0755,
		  "#!/bin/sh\n" EXPORT_PATH "[ $# -gt 0 ] || set -- \"${SHELL:-sh}\"\nexec \"$@\"\n" },
		{ BIN_DIR "/3dt",                0755, SHOW_STATUS },
	};
	int rc = 0;
	for (size_t i = 0; i < ARRAY_LEN(files) && rc == 0; i++)
		rc = file_write_text(files[i].path, files[i].mode, files[i].text, e);
	if (rc == 0 && access("/etc/profile.d", F_OK) == 0)
		rc = file_write_text("/etc/profile.d/dcos.sh", 0644, EXPORT_PATH, e);
	return rc;
}

/*
 * These files lie in the active package, so their links lead nowhere after a rollback. Older
 * versions would take bin/pkgpanda for DC/OS itself, and detect_ip_public for the operator's script.
 */
static int write_package_files(struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf version = BUF_INIT;
	dcos_version_write(&version);
	const struct { const char *name; int mode; const char *text; } files[] = {
		{ "etc/dcos-version.json", 0644, buf_cstr(&version) },
		{ "bin/dcos-diagnostics",  0755, SHOW_STATUS },
		{ "bin/detect_ip_public",  0755, "#!/bin/sh\nexec " BIN_DIR "/detect_ip\n" },
		{ "bin/pkgpanda",          0755,
		  "#!/bin/sh\n[ \"$1\" = uninstall ] || set -- pkgpanda \"$@\"\nexec " EXECUTABLE " \"$@\"\n" },
	};
	int rc = node_mkdirs(ACTIVE_DIR "/dcos-node/etc", 0755, e);
	if (rc == 0)
		rc = node_mkdirs(CONF_DIR, 0755, e);
	for (size_t i = 0; i < ARRAY_LEN(files) && rc == 0; i++) {
		const char *name = files[i].name;
		rc = file_write_text(arena_printf(&a, ACTIVE_DIR "/dcos-node/%s", name), files[i].mode,
				     files[i].text, e);
		(void)symlink(arena_printf(&a, IN_ACTIVE "%s", name), arena_printf(&a, OPT_DIR "/%s", name));
	}
	return rc;
}

bool shell_files_is_default(const char *path)
{
	char to[sizeof(IN_ACTIVE)] = "";
	return readlink(path, to, sizeof(to) - 1) > 0 && strcmp(to, IN_ACTIVE) == 0;
}

/* Make the log of Mesos available where DC/OS has it, unless a file is there. */
static int link_log(bool master, struct err *e)
{
	const char *dir = master ? STATE_DIR "/mesos/log" : "/var/log/mesos";
	AUTO_FREE char *path = xasprintf("%s/mesos-%s.log", dir, master ? "master" : "agent");
	int rc = node_mkdirs(dir, 0755, e);
	if (rc == 0)
		(void)symlink(master ? STATE_DIR "/master.log" : STATE_DIR "/agent.log", path);
	return rc;
}

int shell_files_link_log(enum machine_kind k, struct err *e)
{
	int rc = has_master(k) ? link_log(true, e) : 0;
	return rc == 0 && has_agent(k) ? link_log(false, e) : rc;
}

/* A copy of an inactive version in place of the link would run old code on the new state. */
static void refresh_copy(const char *path)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	char digest[PACKAGE_DIGEST_MAX];
	struct err e = { 0 };
	struct versions v;
	struct stat st;
	versions_read(&a, &v);
	if (v.count < 2 || lstat(path, &st) != 0 || !S_ISREG(st.st_mode) || package_digest(path, digest, &e) != 0)
		return;
	for (size_t i = 0; i < v.count; i++)
		if (!cstr_eq(v.ids[i], v.active) && version_has_digest(v.ids[i], digest) &&
		    file_copy(EXECUTABLE, path, 0755, &e) != 0)
			(void)fprintf(stderr, "warning: %s stays at another version: %s\n", path, e.text);
}

/* Make `dcos` and `dcos-node` available in every shell. */
int shell_files_write(struct err *e)
{
	static const char *const names[] = { "dcos", "mesos-master", "mesos-agent", "mesos-dns" };
	int rc = node_mkdirs(BIN_DIR, 0755, e);
	if (rc == 0)
		rc = link_replace(IN_ACTIVE "bin/dcos-node", EXECUTABLE, e);
	for (size_t i = 0; i < ARRAY_LEN(names) && rc == 0; i++) {
		AUTO_FREE char *path = xasprintf(BIN_DIR "/%s", names[i]);
		rc = link_replace("dcos-node", path, e);
	}
	for (size_t i = 0; i < ARRAY_LEN(shell_links) && rc == 0; i++)
		(void)symlink(shell_links[i].to, shell_links[i].path);       /* never replaces an existing program */
	if (rc == 0)
		refresh_copy(shell_links[0].path);
	if (rc == 0)
		rc = write_package_files(e);
	return rc == 0 ? write_environment(e) : rc;
}
