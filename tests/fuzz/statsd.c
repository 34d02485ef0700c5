/* SPDX-License-Identifier: Apache-2.0 */
/* Datagrams that a task sends, split at NULs: what they add up to is valid JSON within its bounds. */
#include "net/json.h"
#include "net/limits.h"
#include "roles/node/metrics/statsd_metrics.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct statsd_metrics m = { .refused = 0 };
	struct str rest = str_n((const char *)data, size);
	AUTO_BUF struct buf out = BUF_INIT;
	AUTO_JSON yyjson_doc *doc = NULL;
	while (rest.p)
		statsd_take(&m, str_cut(&rest, '\0'));
	assert(m.bytes <= LIMIT_STATSD_BYTES);
	struct jw w = jw_start(&out);
	jw_arr(&w, NULL);
	statsd_write(&m, &w);
	jw_end(&w);
	statsd_fini(&m);
	int rc = json_parse((const char *)out.data, out.len, &doc, NULL);
	assert(rc == 0);
	return 0;
}
