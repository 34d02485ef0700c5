/* SPDX-License-Identifier: Apache-2.0 */
/* The time for parsing depends on the number of values much more than on the length of the text. */
#include "net/json_request.h"

#include "net/limits.h"

/* Each value but the outermost follows a comma, or is the first in its list or object. */
static bool has_too_many(struct str text)
{
	size_t values = 1;
	for (size_t i = 0; i < text.len && values <= LIMIT_JSON_VALUES; i++) {
		char c = text.p[i];
		values += c == ',' || c == '[' || c == '{';
		if (c == '"')
			i = json_string_end(text, i);
	}
	return values > LIMIT_JSON_VALUES;
}

int json_parse_request(struct str body, yyjson_doc **out, struct err *e)
{
	if (body.len > LIMIT_JSON_VALUES && has_too_many(body))
		return err_set(e, E_TOOBIG, "the request has more than %d JSON values; split it into "
			       "several requests", LIMIT_JSON_VALUES);
	return json_parse(body.p, body.len, out, e);
}
