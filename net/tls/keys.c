/* SPDX-License-Identifier: Apache-2.0 */
#include "net/tls/keys.h"

int key_generate(mbedtls_pk_context *key, psa_key_type_t type, size_t bits, struct err *e)
{
	psa_key_attributes_t attributes = PSA_KEY_ATTRIBUTES_INIT;
	psa_key_id_t id = PSA_KEY_ID_NULL;
	psa_set_key_type(&attributes, type);
	psa_set_key_bits(&attributes, bits);
	psa_set_key_usage_flags(&attributes, PSA_KEY_USAGE_EXPORT);
	int rc = psa_generate_key(&attributes, &id);
	if (rc == 0)
		rc = mbedtls_pk_copy_from_psa(id, key);
	(void)psa_destroy_key(id);
	if (rc != 0)
		return err_set(e, E_IO, "make a key of %zu bits: error %d of the TLS library", bits,
			       rc);
	return 0;
}

int key_parse(mbedtls_pk_context *key, const char *pem)
{
	const uint8_t *text = (const uint8_t *)pem;
	return WITH_RANDOM(mbedtls_pk_parse_key, key, text, strlen(pem) + 1, NULL, 0);
}

psa_key_type_t key_public_type(const mbedtls_pk_context *key)
{
	psa_key_attributes_t attributes = PSA_KEY_ATTRIBUTES_INIT;
	if (mbedtls_pk_get_psa_attributes(key, PSA_KEY_USAGE_VERIFY_HASH, &attributes) != 0)
		return PSA_KEY_TYPE_NONE;
	return psa_get_key_type(&attributes);
}

psa_status_t key_import(psa_key_type_t type, psa_algorithm_t algorithm, psa_key_usage_t usage,
			const uint8_t *bytes, size_t len, psa_key_id_t *out)
{
	psa_key_attributes_t attributes = PSA_KEY_ATTRIBUTES_INIT;
	psa_set_key_type(&attributes, type);
	psa_set_key_algorithm(&attributes, algorithm);
	psa_set_key_usage_flags(&attributes, usage);
	return psa_import_key(&attributes, bytes, len, out);
}
