/* SPDX-License-Identifier: Apache-2.0 */
/* The machines of a cluster and how to reach them, from DC/OS' config.yaml. */
#pragma once

#include "net/base/arena.h"
#include "net/json.h"
#include "roles/install/install.h"

#define SITE_HOSTS_MAX 1000

struct site_host {
	const char *ip;
	int64_t port;                  /* of sshd */
	enum machine_kind kind;
};

/* Files copied to every machine. `install` has a flag of the same name for each. */
enum site_file {
	SITE_IP_DETECT, SITE_IP_DETECT_PUBLIC, SITE_FAULT_DOMAIN_DETECT,    /* scripts */
	SITE_PROXY_ENV, SITE_DOCKER_CONFIG, SITE_CHECKS, SITE_ROLE_FLAGS, SITE_FILES
};
extern const char *const site_file_names[SITE_FILES];

struct site {
	struct arena arena;
	yyjson_doc *config;            /* all keys, including unused ones */
	const char *cluster, *user, *key, *ssh_options, *security;
	const char *bootstrap_url;     /* where machines find genconf/serve/, or "" */
	const char *superuser;         /* administrator's "NAME:HASH"; NULL: admin, generated password */
	const char *files[SITE_FILES]; /* contents; "" removes the file, NULL keeps it */
	struct str upstream;           /* lines */
	struct str role_flags;         /* lines ROLE.FLAG=VALUE; those with passwords: `files` */
	const char *note;              /* warning about an overridden key, or NULL */
	const char *twice;             /* warning about a duplicate key, or NULL */
	const char *unused;            /* ignored keys, joined by ", ", or NULL */
	const char *advice;            /* lines that say what to do instead of some of them */
	const char *balancer;          /* load balancer in place of master_list, or NULL */
	int64_t parallelism, timeout_us;
	struct site_host *hosts;       /* masters first */
	size_t count, master_count, server_count;    /* servers count as masters too */
	bool security_is_default;      /* then an existing cluster keeps its mode */
};

/* An invalid key and its message, which is printed or shown beside the web installer's field. */
struct site_problem { const char *key, *message; };
#define SITE_PROBLEMS_MAX 32
struct site_problems {
	struct site_problem rows[SITE_PROBLEMS_MAX];
	size_t count;
};

/* For "%zu %s": 1 machine, 2 machines. */
#define COUNT_MACHINES(n) (n), (n) == 1 ? "machine" : "machines"

/*
 * Read config.yaml; fails unless it exists and is YAML. Invalid keys go to *out_problems, with
 * strings in the site's arena.
 */
int site_read(struct site *s, const char *path, struct site_problems *out_problems, struct err *e);
/* Like site_read, but from text. Files that it names are looked up relative to `path`. */
int site_parse(struct site *s, const char *path, struct str text, struct site_problems *out_problems, struct err *e);
void site_fini(struct site *s);
