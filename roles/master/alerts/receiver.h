/* SPDX-License-Identifier: Apache-2.0 */
/* Where alerts go, and which ones. Pure. */
#pragma once

#include "net/http/outside.h"
#include "roles/master/problems/problems.h"

enum alert_format {
	ALERT_JSON,
	ALERT_SLACK,
	ALERT_DISCORD,
	ALERT_NTFY,
	ALERT_ALERTMANAGER,
	ALERT_EMAIL,
	ALERT_HEARTBEAT,
	ALERT_TEAMS,
	ALERT_TELEGRAM,
	ALERT_FORMATS,
};
extern const char *const alert_format_names[ALERT_FORMATS];

/* Lists end with NULL. */
struct alert_receiver {
	enum alert_format format;
	struct outside_url address; /* a secret, as are the headers */
	const char *host;
	const char **headers;
	const char *group; /* only the apps and jobs in it; NULL: the whole cluster */
	enum severity least;
	bool is_calm;           /* by its own choice; see calm.h */
	bool wants_releases;    /* also the good ones */
	const char *chat;       /* of Telegram */
	const char *from, **to; /* of an e-mail */
};

/* Reads {"url", "format", "group", "severity", "calm", "releases", "headers", "from", "to"} into `a`. */
int receiver_read(struct arena *a, struct str json, struct alert_receiver *out, struct err *e);
/* Writes the members that are no secrets. */
void receiver_write(struct jw *w, const struct alert_receiver *r);
/* A report is sent once, to those who take warnings, and has no end. */
bool receiver_is_report(const struct problem_rule *rule);
bool receiver_wants(const struct alert_receiver *r, const struct problem *p);
