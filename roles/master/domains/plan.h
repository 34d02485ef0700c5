/* SPDX-License-Identifier: Apache-2.0 */
/* Decides which name needs a certificate, and when to order it. Pure; times are Unix microseconds. */
#pragma once

#include "net/base/arena.h"
#include "net/base/err.h"
#include "net/base/map.h"
#include "proto/domains.pb.h"

#define DOMAIN_NAME_SIZE 254

/* The stored state. */
struct domain_shelf {
	struct arena arena; /* owns the records and all strings */
	domains_Settings settings;
	bool has_settings;       /* they are stored, and not taken from flags */
	struct map ordered, own; /* name -> domains_Record */
};

/* Whether an authority can certify the name: a DNS name with a dot, which may be a wildcard. */
bool domain_is_certifiable(const char *name);
/* The certificate that edges serve for the name, or NULL. It has expired only if all have. */
const domains_Record *domain_served(const struct domain_shelf *s, const char *name, int64_t now_us);
/* Until when a wildcard or the operator's certificate saves the name an order; 0: none does. */
int64_t domain_covered_until_us(const struct domain_shelf *s, const char *name, int64_t now_us);
/* When the name needs a new certificate; 0 if it has none. */
int64_t domain_due_us(const struct domain_shelf *s, const char *name, int64_t now_us);
/* The earliest time of the next order. r may be NULL. reached: the name leads to this cluster. */
int64_t domain_allowed_us(const domains_Record *r, bool reached);
/* Count an order that is about to begin. */
void domain_note_attempt(domains_Record *r, bool reached, int64_t now_us);
/* Make the record of a chain with its key, in the arena. directory NULL: it is the operator's. */
int domain_record_of(struct arena *a, const char *pem, const char *directory, domains_Record *out,
		     struct err *e);
