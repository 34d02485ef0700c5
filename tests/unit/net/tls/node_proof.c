/* SPDX-License-Identifier: Apache-2.0 */
/* Signatures that carry their certificate, by which nodes know each other over plain HTTP. */
#include "net/tls/proof.h"
#include "net/tls/tls.h"
#include "tests/lib/test.h"

struct signer {
	char *ca, *ca_key, *key, *request, *cert;
};

static void make(struct signer *s, const char *name)
{
	struct err e = { 0 };
	if (pki_ca_new("test", &s->ca, &s->ca_key, &e) != 0 || pki_key_new(&s->key, &e) != 0 || pki_csr_new(s->key, name, &s->request, &e) != 0 ||
	    pki_sign(s->ca, s->ca_key, s->request, name, NULL, 1, &s->cert, &e) != 0)
		FAIL("%s", e.text);
}

static void drop(struct signer *s)
{
	free(s->ca);
	free(s->ca_key);
	free(s->key);
	free(s->request);
	free(s->cert);
}

TEST(node_proof, names_the_signer_and_nobody_else)
{
	struct signer own = { 0 }, foreign = { 0 };
	AUTO_BUF struct buf proof = BUF_INIT, other = BUF_INIT, mixed = BUF_INIT;
	struct err e = { 0 };
	struct proof_signer who;
	make(&own, "node/a1");
	make(&foreign, "node/a1");
	TRUE(proof_sign(own.cert, own.key, STR("until 5"), &proof, &e) == 0);
	TRUE(proof_sign(foreign.cert, foreign.key, STR("until 5"), &other, &e) == 0);
	TRUE(proof_check(own.ca, buf_view(&proof), STR("until 5"), &who, &e) == 0);
	EQ_STR(who.name, "node/a1");
	TRUE(proof_check(own.ca, buf_view(&proof), STR("until 6"), &who, &e) == E_UNAUTHORIZED);
	TRUE(proof_check(own.ca, buf_view(&other), STR("until 5"), &who, &e) == E_UNAUTHORIZED);
	/* The certificate of one, the signature of the other. */
	struct str signature = buf_view(&other), cert = str_cut(&signature, '.');
	struct str rest = buf_view(&proof), good = str_cut(&rest, '.');
	TRUE(cert.len > 0);
	(void)buf_printf(&mixed, STR_FMT "." STR_FMT, STR_ARG(good), STR_ARG(signature));
	TRUE(proof_check(own.ca, buf_view(&mixed), STR("until 5"), &who, &e) == E_UNAUTHORIZED);
	TRUE(proof_check(own.ca, STR("x.y"), STR("until 5"), &who, &e) == E_UNAUTHORIZED);
	TRUE(proof_check(own.ca, STR(""), STR("until 5"), &who, &e) == E_UNAUTHORIZED);
	drop(&own);
	drop(&foreign);
}
