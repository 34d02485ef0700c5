/* SPDX-License-Identifier: Apache-2.0 */
/*
 * SCRAM-SHA-256 (RFC 5802, RFC 7677) without I/O: the server's password record, and the four
 * messages in which each side proves that it knows the password or the record. The same record can
 * also verify a plain password.
 */
#pragma once

#include "net/base/arena.h"
#include "net/base/err.h"
#include "net/base/str.h"

#define SCRAM_ROUNDS 600000              /* OWASP's recommendation for PBKDF2-HMAC-SHA256 */
#define SCRAM_ROUNDS_MIN 4096            /* RFC 7677, 4 */
#define SCRAM_ROUNDS_MAX 10000000        /* the most that a client accepts from a server */
#define SCRAM_SALT_BYTES 16

/* The server's record. Neither the password nor a client's proof can be derived from it. */
struct scram_keys {
	uint32_t rounds;
	uint8_t salt[SCRAM_SALT_BYTES];
	uint8_t stored_key[32], server_key[32];
	const char *crypt;           /* borrowed; if set, keys derive from the crypt(3) hash with this setting (sha512_crypt.h) */
};

/*
 * One block of PBKDF2-HMAC-SHA256 (RFC 8018, 5.2). SCRAM_ROUNDS take tens of milliseconds, or half
 * a second on old processors: call it from a worker.
 */
void scram_hash(struct str password, struct str salt, uint32_t rounds, uint8_t out[32]);
/*
 * Derive the keys. The caller sets keys->rounds, keys->salt and keys->crypt (may be NULL). As slow
 * as scram_hash.
 */
void scram_keys_make(struct str password, struct scram_keys *keys);
bool scram_keys_check(struct str password, const struct scram_keys *keys);
/* Keys for an unknown user: no password matches them, and the salt is the same each time. */
void scram_keys_fake(struct str secret, const char *name, struct scram_keys *out);

/* Compare in constant time. */
bool bytes_same(const void *a, const void *b, size_t len);

/* ---- the server ---- */

/*
 * The client's first message: user name (in arena a) and nonce. On E_MALFORMED, the text is RFC
 * 5802's error name.
 */
struct scram_first {
	struct str header;           /* "n,," or "y,,", as sent */
	struct str bare;             /* the rest, as sent */
	struct str user, nonce;
};
int scram_first_read(struct arena *a, struct str message, struct scram_first *out, struct err *e);
/* Build the server's challenge in arena a. server_nonce is appended to the client's nonce. */
char *scram_challenge(struct arena *a, const struct scram_first *first, const char *server_nonce, const struct scram_keys *keys);
/*
 * Verify the client's proof against the two earlier messages. On success *out_answer is the final
 * message, which authenticates the server. E_DENIED: "e=invalid-proof". The keys may be dummies for
 * an unknown user.
 */
int scram_finish(struct arena *a, const struct scram_first *first, const char *challenge, struct str final, const struct scram_keys *keys,
		 char **out_answer, struct err *e);

/* ---- the client ---- */

struct scram_client {
	const char *bare, *nonce;    /* of the first message */
	uint8_t server_signature[32];
};
char *scram_client_first(struct arena *a, const char *user, struct scram_client *c);
/*
 * Build the client's proof; as slow as scram_hash. E_DENIED: the round count is out of range, or
 * the nonce is not this client's.
 */
int scram_client_final(struct arena *a, struct scram_client *c, const char *password, struct str challenge, char **out, struct err *e);
/* Whether the server has proved that it holds the password's record, and so is not an impostor. */
bool scram_client_check(const struct scram_client *c, struct str answer);
