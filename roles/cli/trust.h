/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How `dcos` verifies servers. A setting is a file with authorities, "true" for those of the system
 * and the one stored for the cluster, or "false". Without a setting it is "true".
 */
#pragma once

#include "roles/cli/cli.h"
#include "roles/cli/settings.h"

#define KEY_VERIFY   "core.ssl_verify"
#define CA_FILE      "dcos_ca.crt"      /* beside a cluster's dcos.toml */
#define KEY_VERIFIES "cluster.verifies" /* without it, the `dcos` of 0.6.0 would not verify */
#define TRUST_ADVICE                                                                               \
	"run `dcos cluster setup URL` with a name in the certificate, and with --ca-certs FILE "   \
	"if its authority is private; with DCOS_URL, set DCOS_SSL_VERIFY to that file"

/* The path of CA_FILE. The caller frees it. */
char *trust_file(const char *toml);
/*
 * The setting for the cluster at `url`, from the environment or else from s, the contents of `toml`
 * (NULL: none). Returns NULL for plain HTTP without a setting: see client_use_tls.
 */
const char *trust_setting(const char *url, struct cli_settings *s);
/* Appends the authorities of a setting; none for "false". */
int trust_read(const char *setting, const char *toml, struct buf *pem, struct err *e);
/* Puts a setting into effect for later requests. more_pem: a further authority, or NULL. */
int trust_apply(struct cli *c, const char *setting, const char *toml, const char *more_pem,
		struct err *e);
/* The same for a cluster's own setting. Warns if it is unverified and nobody has asked for that. */
int trust_cluster(struct cli *c, struct cli_settings *s, const char *toml, struct err *e);
/* Call before each request: HTTPS is verified even if no cluster's settings were loaded. */
int trust_prepare(struct cli *c, const char *url, struct err *e);
