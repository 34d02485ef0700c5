/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keys, certificate requests and signed certificates for services and users. Nodes get theirs from
 * pki_sign and trust a different CA, so nothing issued here can act as a node.
 */
#pragma once

#include "net/base/arena.h"
#include "net/base/err.h"

struct issue_subject {
	const char *cn;              /* the others may be NULL: country, state, locality, organization, unit */
	const char *c, *st, *l, *o, *ou;
};
struct issue_key {
	const char *algo;            /* "ecdsa" or "rsa" */
	int64_t size;                /* 256, 384, 521; 2048 to 4096. 0: 256 or 2048 */
};

/*
 * Create a key and a certificate request, as PEM on the heap. An RSA key takes seconds: call it
 * from a worker. E_INVALID.
 */
int issue_request(const struct issue_subject *s, const struct issue_key *k, const char *hosts, char **out_key, char **out_request, struct err *e);
/* hosts: comma-separated names and addresses; NULL: none. days: validity. */
int issue_sign(const char *ca_cert, const char *ca_key, const char *request, const char *hosts, int days, char **out_cert, struct err *e);
/*
 * Like issue_sign, for a request that somebody else made: it must be signed with its own key, or the
 * result is E_INVALID. The parts that `subject` has replace those of the request; it may be NULL.
 */
int issue_sign_foreign(const char *ca_cert, const char *ca_key, const char *request, const struct issue_subject *subject,
		       const char *hosts, int days, char **out_cert, struct err *e);
/* Names and addresses that a request asks for, comma-separated, in the arena; "" for none. E_MALFORMED. */
int issue_hosts(struct arena *a, const char *request, const char **out, struct err *e);
/* Digests of a certificate or request in its DER form, in upper-case hex. E_MALFORMED. */
struct issue_sums {
	char md5[33], sha1[41];
};
int issue_sums(const char *pem, struct issue_sums *out, struct err *e);
/* The contents of a certificate, in the arena. */
struct issue_facts {
	struct issue_subject subject, issuer;
	const char *serial;          /* decimal */
	const char *hosts;           /* comma-separated */
	const char *key_id, *authority_key_id;       /* "A1:B2:…" */
	const char *renewal_id;      /* its name at its authority (RFC 9773, 4.1); may be NULL */
	const char *algorithm;       /* of the signature */
	int64_t from_us, until_us;
};
int issue_read(struct arena *a, const char *cert, struct issue_facts *out, struct err *e);       /* E_MALFORMED */
/* The validity period of the first certificate of a chain. E_MALFORMED. */
int issue_times(const char *cert, int64_t *out_from_us, int64_t *out_until_us, struct err *e);
