/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as an upstream's answer: cached without harm, and what the cache gives back, fresh or stale, still answers the query. */
#include "net/base/time.h"
#include "net/dns_wire.h"
#include "roles/dns/cache.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const int64_t ages_us[] = { 0, 10 * SEC, 12 * HOUR };
	static uint8_t out[DNS_TCP_MAX];
	uint8_t query[DNS_UDP_MIN], address[16];
	size_t query_len = dns_query_write(query, sizeof(query), 1, "a.example", DNS_A);
	(void)dns_address(data, size, DNS_A, address);
	(void)dns_address(data, size, DNS_AAAA, address);
	if (!dns_answers(data, size, query, query_len))
		return 0;
	struct dns_cache *c = dns_cache_new((size_t)MIB);
	dns_cache_put(c, query, query_len, data, size, 0);
	for (size_t i = 0; i < ARRAY_LEN(ages_us); i++) {
		size_t n = dns_cache_get(c, query, query_len, true, ages_us[i], out, sizeof(out));
		assert(n <= size);
		assert(n == 0 || dns_answers(out, n, query, query_len));
	}
	dns_cache_free(c);
	return 0;
}
