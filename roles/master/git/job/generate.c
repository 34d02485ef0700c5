/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/base64.h"
#include "net/base/rnd.h"
#include "net/tls/tls.h"
#include "roles/master/git/job/job.h"

#define VALUE_BYTES 32

/* Digits and letters fit into a URL and a shell. Laravel takes only a key of its own form. */
static void write_line(struct buf *lines, const char *name, const uint8_t bytes[VALUE_BYTES])
{
	char hex[2 * VALUE_BYTES + 1];
	hex_encode(bytes, VALUE_BYTES, hex);
	buf_printf(lines, "\n%s=%s", name, cstr_eq(name, "APP_KEY") ? "base64:" : hex);
	if (cstr_eq(name, "APP_KEY"))
		base64_write(lines, str_n((const char *)bytes, VALUE_BYTES));
}

const char *git_generate_lines(struct git_job *j, yyjson_val *production, const char *preview)
{
	AUTO_BUF struct buf lines = BUF_INIT;
	dom_each(dom_at(j->record, "settings.generate"), name) {
		const struct str stored = str_of(yyjson_get_str(
			yyjson_obj_get(json_at(production, "variables.stored"), name->text)));
		uint8_t bytes[VALUE_BYTES];
		if (stored.len == 0)
			rnd_bytes(bytes, sizeof(bytes));
		else if (preview)
			hmac_sha256(stored, str_of(preview), bytes);
		else
			continue;
		write_line(&lines, name->text, bytes);
	}
	return arena_strdup(&j->arena, buf_cstr(&lines));
}
