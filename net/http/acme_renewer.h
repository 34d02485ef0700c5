/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Orders the certificates that its owner needs, one at a time. After a failure the same names wait
 * four times as long as before, because authorities allow only a few failures an hour.
 */
#pragma once

#include "net/base/map.h"
#include "net/http/acme.h"

/* In its owner's storage. The owner sets the first group of members, and zeroes the rest. */
struct acme_renewer {
	struct loop *loop;
	const char *directory, *contact; /* as in struct acme_config; borrowed */
	int64_t retry_us, retry_max_us;
	/* Returns comma-separated names that need a certificate and do not wait, or NULL. */
	const char *(*next)(struct acme_renewer *r);
	/* Sets `secret` and `tls` before an order. NULL: the owner has set them. */
	int (*prepare)(struct acme_renewer *r, struct err *e);
	/* `pem` has the chain, and then its key. */
	int (*store)(struct acme_renewer *r, const char *hosts, const char *pem, struct err *e);
	void (*prove)(void *renewer, const char *cert_pem, const char *key_pem);
	uint8_t secret[32];
	struct tls_ctx *tls; /* owned; verifies the authority */

	struct acme *order;  /* NULL: none is under way */
	char *hosts;         /* of the last order; owned */
	struct map failures; /* hosts -> struct acme_failure, owned */
	struct loop_timer timer;
};

/* Calls `next` after the delay, and from then on at least once an hour. */
void acme_renewer_look(struct acme_renewer *r, int64_t delay_us);
void acme_renewer_fini(struct acme_renewer *r);
bool acme_renewer_waits(const struct acme_renewer *r, const char *hosts);
/* Whether a certificate is unreadable, or past two thirds of its lifetime. */
bool acme_renewer_is_due(const struct acme_renewer *r, const char *pem);
