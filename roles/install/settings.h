/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The settings of `install`. They are saved in /opt/mesosphere/etc/install.conf, so a repeated run
 * needs no flags.
 */
#pragma once

#include <netinet/in.h>

#include "net/base/flag.h"
#include "roles/install/install.h"

struct settings {
	char *config;          /* settings file of an earlier installation */
	char *ip;              /* as given */
	bool ip_is_new;        /* given on this command line */
	char *address;         /* current address, set by settings_complete */
	char *node;
	char *cluster;
	char *masters;         /* FLAG_LIST, or comma-separated */
	bool masters_are_new;  /* given on this command line */
	char *token;           /* from `join`, set by settings_complete; or NULL */
	char *join;            /* file with a token; "-": standard input */
	char *upstream;        /* FLAG_LIST */
	char *resolvers;       /* FLAG_LIST; default for upstream */
	char *role_flags;      /* FLAG_LIST: "ROLE.FLAG=VALUE" */
	char *role_flags_file; /* more of them, one per line */
	char *ip_detect;       /* script that prints the address */
	char *ip_detect_public, *fault_domain_detect;    /* scripts to run and copy */
	char *public_ip, *domain;           /* their results, set by settings_complete; or NULL */
	char *proxy_env, *docker_config, *checks;        /* files to copy */
	char *superuser;       /* file with the administrator's NAME:HASH; "-": stdin */
	char *administrator;   /* its hash and name, a line each */
	char *security;        /* mode of a new cluster: "permissive" … */
	bool security_changed; /* since an earlier installation */
	char *cluster_network; /* FLAG_LIST; see settings_nodes */
	char *given_public_ip;
	char *page_names;      /* --domain */
	bool page_names_are_new, contact_is_new, directory_is_new;       /* given on this command line */
	char *acme_contact, *acme_directory, *acme_ca;
	char *registry_mirrors;             /* FLAG_LIST */
	bool firewall, firewall_is_named;   /* the latter: by a flag of this command line */
	bool guards_host_ports;             /* the agent has to, because the firewall does not */
	bool is_public;
	int64_t expires_us;    /* of `install token`; 0: the default */
	bool as_line;          /* of `install token` */
	char *safeguards;      /* what a new cluster has without a command */
	bool is_first;         /* this run has found nothing installed */
	bool https;            /* a new cluster of servers orders certificates */
	bool start;
	bool all_roles;        /* see foreground.h */
	bool names_kind;       /* the command line has `server`, `master` or `agent` */
	bool preflight;
	bool no_keys, rehearse, without_log;        /* of --restore */
	bool has_recovery_file, is_partial;         /* what --restore names; some of it is damaged */
	bool recover, take_over, yes;       /* see recover.c and take_over.h */
	char *restore, *passphrase_file;
};
extern const struct flag settings_flags[], settings_once_flags[];

/* Parse the flags, with the saved settings as defaults. *argi as in flag_parse. */
int settings_read(struct settings *s, int argc, char **argv, int *argi, struct err *e);
void settings_free(struct settings *s);
/* Whether lines of NAME=VALUE hold a password, by a name or as part of a URL. */
bool settings_have_password(const char *lines);
/* Return the value of a flag such as "master.tls-cert", or NULL. The caller frees it. */
char *settings_role_flag(const char *role_flags, const char *name);
/* Whether the firewall admits each member, and the rest of settings_nodes only to the port for joining. */
bool settings_admit_members(const struct settings *s);
/* Return the addresses of the cluster's nodes, comma-separated; "" if unknown. The caller frees them. */
char *settings_nodes(const struct settings *s);
/* Run the scripts, find address and resolvers, normalize lists, and read the token. E_USAGE. */
int settings_complete(struct settings *s, enum machine_kind k, struct err *e);
/* Whether the default route leaves by a public address. */
bool settings_sees_public_address(void);
/* Fill in only `address`. E_NOTFOUND. */
int settings_find_address(struct settings *s, struct err *e);
/*
 * Run an ip-detect script. The caller frees *out_ip. E_INVALID if the script prints no local
 * address.
 */
int settings_detect_ip(const char *script, char **out_ip, struct err *e);
/* Whether the role's installed address has a problem. If so, write "problem; remedy" to out. */
bool settings_address_trouble(const char *role, char *out, size_t size);
/*
 * Check that all roles accept these settings, and change nothing but to create the edge's access
 * log. E_USAGE; the role prints its reason to stderr.
 */
int settings_check(const struct settings *s, enum machine_kind k, struct err *e);
/*
 * Write install.conf and one config file per role. Marks the roles whose file has changed as outdated;
 * *out_changed: a file has that any role may read.
 */
int settings_write(const struct settings *s, enum machine_kind k, bool *out_changed, struct err *e);
/* The files that the config files are made from, install.conf first. NULL-terminated. */
extern const char *const settings_sources[];
/* Record what ip-detect-public printed in the state directory. */
int settings_write_public_ip(const struct settings *s, struct err *e);

/* ---- join.c ---- */

/*
 * Print a warning for each of --masters that does not answer for this machine's cluster. If none
 * does: E_CONFLICT if one belongs to another cluster, else E_TIMEOUT.
 */
int join_check(const struct settings *s, struct err *e);
/* Ask the masters whether they would accept the token and the name, and spend nothing. E_DENIED, E_CONFLICT. */
int join_check_token(const struct settings *s, enum machine_kind k, struct err *e);

/* ---- recover.c ---- */

/* Check that --recover or --restore applies here. again: already installed. E_USAGE. */
int recover_check(struct settings *s, enum machine_kind k, bool again, struct err *e);
/* Call it before the services start. A backup's cluster name replaces the default one. */
int recover_state(struct settings *s, struct err *e);
/* With a recovery file, once the services run: the volumes, the old servers and the verdicts. */
int recover_data(const struct settings *s, enum machine_kind k, struct err *e);

/* ---- close.c ---- */

/* Before the services start, close a new node, and record that a new cluster needs an administrator. */
int close_plan(const struct settings *s, enum machine_kind k, struct err *e);
/* Check the file of --superuser and keep its contents. E_INVALID. */
int close_read_superuser(struct settings *s, enum machine_kind k, struct err *e);
/* Accept a changed --security only if the running cluster has that mode already. E_USAGE. */
int close_check_mode(const struct settings *s, struct err *e);
/* Whether the cluster requires logins, as far as this machine knows. */
bool close_is_in_effect(void);
/* Create the administrator and require logins, if close_plan recorded that. */
int close_cluster(const struct settings *s, struct err *e);

/* Generate the config file of one service; pure. */
void settings_role_text(const struct settings *s, enum machine_kind k, const struct service *row, struct buf *out);
