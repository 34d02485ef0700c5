/* SPDX-License-Identifier: Apache-2.0 */
/* Starts PSA, and gives it the kernel's randomness. */
#include "net/tls/library.h"

#include "net/base/rnd.h"

#ifdef MBEDTLS_PSA_CRYPTO_EXTERNAL_RNG
psa_status_t mbedtls_psa_external_get_random(mbedtls_psa_external_random_context_t *context UNUSED,
					     uint8_t *output, size_t output_size,
					     size_t *output_length)
{
	rnd_bytes(output, output_size);
	*output_length = output_size;
	return PSA_SUCCESS;
}
#endif

/* Before main, since even parsing a certificate needs PSA. This reads and allocates nothing. */
__attribute__((constructor)) static void library_start(void)
{
	psa_status_t status = psa_crypto_init();
	assert(status == PSA_SUCCESS);
}
