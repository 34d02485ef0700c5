/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The user's known clusters: directories below $DCOS_DIR or ~/.dcos, each with a dcos.toml. One is
 * attached. The environment overrides the file. Layout and keys follow DC/OS' CLI.
 */
#pragma once

#include "roles/cli/cli.h"
#include "roles/cli/settings.h"
#include "roles/cli/trust.h"

#define INSTALLED_ROLES "/etc/mesosphere/roles"     /* exists on nodes set up by `dcos-node install` */

#define KEY_TOKEN "core.dcos_acs_token"
#define KEY_PRINCIPAL "core.mesos_principal"
#define KEY_SECRET "core.mesos_secret"
#define KEY_URL "core.dcos_url"
#define KEY_NAME "cluster.name"
#define KEY_MARATHON_URL "marathon.url"
#define KEY_JOB_URL "job.url"

struct cluster {
	const char *id, *dir;
	struct cli_settings settings;
	bool attached;           /* has the `attached` file */
};

/*
 * Sets core.dcos_url (the first URL) and cluster.name in clusters/<id>/dcos.toml, keeping other
 * keys. Then saves all masters' URLs and attaches the cluster.
 */
int config_register(const char *cluster_id, const char *name, const char *const *urls, size_t count, struct err *e);
/* Atomically writes the masters' URLs to <dir>/masters, one per line. */
int config_save_masters(const char *dir, const char *const *urls, size_t count, struct err *e);
/* Whether the command runs on an installed master, and talks to that master. */
bool config_asks_own_master(const struct cli *c);
/* Removes token, principal and secret. Returns false if there were none. */
bool config_log_out(struct cli_settings *s);
/*
 * Call when the stored token is rejected, as after a password change. For root on a master, drops
 * it and switches to the machine's local token. Returns false if there is none or it is already in
 * use.
 */
bool config_log_in_locally(struct cli *c);
/* Formats the certificate's SHA-256 as "AB:CD:…", like browsers and openssl. */
#define FINGERPRINT_TEXT 96
int config_fingerprint(const char *pem, char out[FINGERPRINT_TEXT], struct err *e);
/* Saves c->authority and c->own_url, if they are set, in a cluster's settings. */
int config_save_tls(const struct cli *c, const char *toml, struct err *e);
/* Changes all URLs to HTTPS on that port. */
void cli_use_tls_port(struct cli *c, unsigned port);
/* Whether the cluster is saved with the HTTPS form of this HTTP URL. */
bool config_has_tls(const char *cluster_id, const char *url);
/* Directs requests to the masters of the cluster configured in `dir`. */
void cli_use_cluster(struct cli *c, const char *dir, const char *url);
int config_attach(const char *cluster_id, struct err *e);
/*
 * Gets the path (heap) of the attached cluster's dcos.toml. DCOS_CLUSTER, an ID or a name,
 * overrides the `attached` file. E_NOTFOUND, E_CONFLICT.
 */
int config_path(char **out, struct err *e);
/*
 * The same for the cluster that requests go to. With DCOS_URL that is the one which has a master
 * there, so that a stored login never reaches another server.
 */
int config_path_in_use(char **out, struct err *e);
/* Calls fn for each cluster until it returns false. Unreadable settings appear empty. */
int cluster_each(bool (*fn)(void *arg, struct cluster *cl), void *arg, struct err *e);
/* E_CONFLICT: another cluster has the name. */
int config_rename(const char *cluster_id, const char *name, struct err *e);
/* Deletes a cluster's directory. */
int cluster_remove(const char *cluster_id, struct err *e);
/* Returns the i-th key that `config keys` lists, or NULL after the last. */
const char *config_key(size_t i);
