/* SPDX-License-Identifier: Apache-2.0 */
/* What CNI plugins print and what administrators write: results, configurations, ranges of addresses. */
#include "roles/runtime/network/config.h"
#include "roles/runtime/network/pool.h"
#include "roles/runtime/network/result.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf out = BUF_INIT;
	const struct cni_told told = { STR("[]"), STR("{}"), STR("{}") };
	struct str text = str_n((const char *)data, size);
	struct cni_network n;
	struct cni_result r, again;
	struct pool_range range;
	struct err e = { 0 };
	yyjson_val *v;
	if (json_parse_in(&a, text, &v, &e) != 0)
		return 0;
	if (cni_network_parse(&a, text, &n, &e) == 0)
		for (size_t i = 0; i < n.plugin_count; i++)
			(void)cni_request(&out, &n, i, &told, &e);
	if (pool_range_read(v, &range, &e) == 0)
		assert(pool_next(&range, range.last) >= range.first);
	buf_reset(&out);
	if (cni_result_read(&a, v, &r, &e) != 0)
		return 0;
	cni_result_write(&out, "1.0.0", &r);
	assert(cni_result_parse(&a, buf_view(&out), &again, &e) == 0);       /* what we say we understand */
	assert(again.ip_count == r.ip_count);
	return 0;
}
