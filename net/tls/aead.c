/* SPDX-License-Identifier: Apache-2.0 */
#include "net/tls/aead.h"

#include "net/tls/keys.h"

struct crypting {
	psa_key_id_t key;
	psa_aead_operation_t operation;
	size_t done; /* bytes of output so far */
};

static void crypting_fini(struct crypting *c)
{
	(void)psa_aead_abort(&c->operation);
	(void)psa_destroy_key(c->key);
}

/* Everything but the tag. `usage` is PSA_KEY_USAGE_ENCRYPT or PSA_KEY_USAGE_DECRYPT. */
static psa_status_t crypting_run(struct crypting *c, psa_key_usage_t usage, const struct aead *a,
				 struct str in, uint8_t *out)
{
	psa_aead_operation_t *op = &c->operation;
	*c = (struct crypting){ .operation = psa_aead_operation_init() };
	psa_status_t status =
		key_import(PSA_KEY_TYPE_AES, PSA_ALG_GCM, usage, a->key, AEAD_KEY_BYTES, &c->key);
	if (status == PSA_SUCCESS && usage == PSA_KEY_USAGE_ENCRYPT)
		status = psa_aead_encrypt_setup(op, c->key, PSA_ALG_GCM);
	else if (status == PSA_SUCCESS)
		status = psa_aead_decrypt_setup(op, c->key, PSA_ALG_GCM);
	if (status == PSA_SUCCESS)
		status = psa_aead_set_nonce(op, a->nonce, AEAD_NONCE_BYTES);
	if (status == PSA_SUCCESS && a->bound.len > 0)
		status = psa_aead_update_ad(op, (const uint8_t *)a->bound.p, a->bound.len);
	if (status == PSA_SUCCESS && in.len > 0)
		status = psa_aead_update(op, (const uint8_t *)in.p, in.len, out, in.len, &c->done);
	return status;
}

bool aead_encrypt(const struct aead *a, struct str in, uint8_t *out,
		  uint8_t out_tag[AEAD_TAG_BYTES])
{
	struct crypting c;
	size_t rest, tag_len;
	psa_status_t status = crypting_run(&c, PSA_KEY_USAGE_ENCRYPT, a, in, out);
	if (status == PSA_SUCCESS)
		status = psa_aead_finish(&c.operation, out + c.done, in.len - c.done, &rest,
					 out_tag, AEAD_TAG_BYTES, &tag_len);
	crypting_fini(&c);
	return status == PSA_SUCCESS;
}

bool aead_decrypt(const struct aead *a, struct str in, const uint8_t tag[AEAD_TAG_BYTES],
		  uint8_t *out)
{
	struct crypting c;
	size_t rest;
	psa_status_t status = crypting_run(&c, PSA_KEY_USAGE_DECRYPT, a, in, out);
	if (status == PSA_SUCCESS)
		status = psa_aead_verify(&c.operation, out + c.done, in.len - c.done, &rest, tag,
					 AEAD_TAG_BYTES);
	crypting_fini(&c);
	if (status != PSA_SUCCESS)
		explicit_bzero(out, in.len);
	return status == PSA_SUCCESS;
}
