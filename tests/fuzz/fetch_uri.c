/* SPDX-License-Identifier: Apache-2.0 */
/* URIs of tasks and redirects of servers: refused, or a source and a name that stays in the sandbox; a URL that can be asked for. */
#include "net/http/http.h"
#include "net/http/redirect.h"
#include "net/limits.h"
#include "roles/agent/fetch/plan.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	AUTO_ARENA struct arena a = { .max = 64 * MIB };
	struct str rest = str_n((const char *)data, size);
	struct str first = str_cut(&rest, '\n');
	char *uri = arena_str(&a, first), *other = rest.p ? arena_str(&a, rest) : NULL;
	mesos_v1_CommandInfo_URI row = { .value = uri, .output_file = other, .extract = true, .has_cache = true, .cache = true };
	mesos_v1_CommandInfo c = { .uris = &row, .uris_count = 1 };
	dcos_FetchJob job = { .user = "u" };
	struct err e = { 0 };
	if (fetch_plan(&a, &c, "/cache", &job, &e) == 0) {
		struct str name = str_of(job.items[0].output);
		while (name.p) {
			struct str part = str_cut(&name, '/');
			assert(part.len > 0 && !str_eq(part, STR(".")) && !str_eq(part, STR("..")));
		}
		assert(job.items[0].uri[0] == '/' || strstr(job.items[0].uri, "://"));
	} else {
		assert(e.text[0]);
	}
	char *next = other ? redirect_resolve(&a, uri, str_of(other)) : NULL;
	struct url url;
	if (next)
		assert(url_parse(next, &url));
	return 0;
}
