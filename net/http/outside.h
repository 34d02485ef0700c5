/* SPDX-License-Identifier: Apache-2.0 */
/* Addresses and headers of services outside the cluster, as people write them. Pure. */
#pragma once

#include "net/base/arena.h"
#include "net/base/err.h"

/* The parts of "scheme://user:password@host/path". The login is percent-decoded. */
struct outside_url {
	const char *url;             /* without the login */
	const char *user, *password; /* NULL: no login */
};

/* Allocates in the arena. E_INVALID; the message does not repeat the URL. */
int outside_url_read(struct arena *a, const char *text, struct outside_url *out, struct err *e);
/* "Authorization: Basic …", or NULL without a login. */
const char *outside_login_header(struct arena *a, const struct outside_url *u);
/* Makes "Name: value" of that or of "Name=value". E_INVALID; the message does not repeat it. */
int outside_header_read(struct arena *a, struct str text, const char **out, struct err *e);
