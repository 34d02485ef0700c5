/* SPDX-License-Identifier: Apache-2.0 */
/* One service while it becomes an app. Each file of this folder fills in one subject. */
#pragma once

#include "roles/compose/translate/target.h"

struct compose_service {
	struct compose *compose;
	const struct compose_target *to;
	const char *name, *id;
	const struct dom *in;  /* the service */
	const struct dom *all; /* the project's services */
	struct dom *app, *container, *docker, *labels;
	yyjson_val *running; /* its app in the cluster, or NULL */
	bool several;        /* it may have more than one instance */
	bool exclusive; /* it writes to a volume or takes a node's ports, so two must not overlap */
	bool has_site;
	struct dom *site_hosts; /* the labels HAPROXY_n_VHOST that its sites stand for; or NULL */
	const char *main_host;  /* in a clone: the host that its domain stands for, or NULL */
	const char *original_hosts; /* in a clone: the original's, with commas */
	size_t file_count, file_bytes;
};

/* service.c */
/* A flag of `docker run`. An invalid one is reported at `at`. */
void compose_add_parameter(struct compose_service *s, const struct dom *at, const char *key,
			   const char *value);
/* Makes the value a secret of the app, which readers do not see. Returns `name`. */
const char *compose_add_secret(struct compose_service *s, const char *name, struct str value);
/* Sets row[text_key], or for binary content row.base64. */
void compose_put_content(struct dom *row, const char *text_key, struct str content);
/* Appends `first` and the items after it to the list `out`; hidden ones become secrets. */
void compose_add_words(struct compose_service *s, struct dom *out, const struct dom *first);
struct dom *compose_add_port(struct compose_service *s, int64_t port, const char *protocol);
bool compose_starts_first(const struct compose_service *s);

void compose_check_support(struct compose_service *s);
void compose_translate_process(struct compose_service *s);
void compose_translate_mounts(struct compose_service *s);
void compose_translate_sites(struct compose_service *s);
void compose_translate_network(struct compose_service *s); /* after the sites */
void compose_translate_life(struct compose_service *s);    /* after mounts and network */

/*
 * sites.c: the first host with the fewest labels, unless the clone's own domain is among them.
 * All hosts of the original are appended to `out_all`, with commas.
 */
const char *compose_main_host(struct compose *c, const struct compose_target *to,
			      struct buf *out_all);

/* clone.c */
/* Gives the sites names after the clone's domain, or drops them if it has none. */
void compose_clone_rename(struct compose_service *s, struct dom *sites);
/* Takes from the finished app what it would share with the original, or refuses it. */
void compose_clone_separate(struct compose_service *s);

/* seal.c */
void compose_clone_seal(struct compose_service *s);

/* mounts.c: whether a node's path may have a project's files or sockets */
bool compose_can_hold_data(const char *path);

/* files.c */
void compose_translate_configs(struct compose_service *s); /* and secrets */
/* Sends the source of a bind mount along. Returns how many files it has, or one of these. */
enum { COMPOSE_FILES_MISSING = -1, COMPOSE_FILES_SECRET = -2 };
int compose_add_files(struct compose_service *s, const struct dom *mount, bool seeds);
/* Whether a directory of data would be refused: it is too large or unreadable, or has a key. */
bool compose_is_unsendable(struct compose_service *s, const struct dom *mount);

/* traefik.c */
/* Refuses a host name that is not in ASCII, and returns false then. */
bool compose_check_host(struct compose_service *s, const struct dom *at, const char *host);
/* Appends {hosts, port, edge: {LABEL: value}} for each router to `sites`. */
void compose_read_traefik(struct compose_service *s, struct dom *sites);
/* For sites that come from domains: adds the passwords and address lists of Traefik's routers. */
void compose_keep_traefik(struct compose_service *s, struct dom *sites, bool is_public);
