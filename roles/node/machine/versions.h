/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lists the versions that `dcos-node install` has put on this machine, in Pkgpanda's layout:
 *
 *   /opt/mesosphere/packages/dcos-node--VERSION-DIGEST/bin/dcos-node
 *   /opt/mesosphere/active/dcos-node    symlink to the active version
 */
#pragma once

#include "net/base/arena.h"
#include "net/base/str.h"

#define OPT_DIR      "/opt/mesosphere"
#define PACKAGES_DIR OPT_DIR "/packages"
#define ACTIVE_DIR   OPT_DIR "/active"
#define CONF_DIR     OPT_DIR "/etc"
#define BIN_DIR      OPT_DIR "/bin"
#define EXECUTABLE   BIN_DIR "/dcos-node"
#define RUN_DIR      "/run/dcos"
#define EDGE_DIR     "/run/dcos-edge"    /* where a server's master and edge meet */
#define INSTALLED_STATE_DIR "/var/lib/dcos"
#define ACTIVATION_LOG INSTALLED_STATE_DIR "/pkgpanda.log"    /* of switches that a role starts */
#define INSTALL_LOCK_FILE "/run/dcos-install.lock"
#define FIREWALL_UNDO CONF_DIR "/firewall.undo"    /* commands that remove the rules of `install` */

#define PACKAGE_ID_MAX 96
#define INSTALLED_ADDRESS_MAX 16         /* IPv4 */

struct versions {
	const char **ids;        /* sorted */
	size_t count;            /* 0: nothing is installed */
	const char *active;      /* NULL: none */
};
/* Read the installed versions into the arena. */
void versions_read(struct arena *a, struct versions *out);
bool versions_have(const struct versions *v, struct str id);
/* Whether id is a well-formed package id, and thus a safe file name. */
bool version_id_ok(struct str id);
/* Whether the id ends with the start of this SHA-256, given in hexadecimal. */
bool version_has_digest(const char *id, const char *digest);
/* Get the package id of this process. False if it is no role of an installed machine. */
bool version_running(const char *state_dir, char out_id[PACKAGE_ID_MAX]);
/* Whether another process installs, upgrades or uninstalls this machine. */
bool versions_locked(void);
/* Read the package id that a symlink points to. */
bool version_link_read(const char *link, char out_id[PACKAGE_ID_MAX]);
/* Whether an upgrade is restarting the services. It holds a lock on PACKAGES_DIR meanwhile. */
bool versions_switching(void);
/* Get the last value that `install` has given this flag of the role. */
bool installed_setting(const char *role, const char *name, char *out, size_t size);
/* Get the address that `install` has given this role. */
bool installed_address(const char *role, char out[INSTALLED_ADDRESS_MAX]);
