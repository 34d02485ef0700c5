/* SPDX-License-Identifier: Apache-2.0 */
#include "net/dom_json.h"

static struct dom *read_scalar(struct arena *a, yyjson_val *v)
{
	AUTO_BUF struct buf text = BUF_INIT;
	const struct dom origin = { .arena = a };
	if (yyjson_is_null(v))
		return dom_new(a, DOM_NULL);
	if (yyjson_is_str(v))
		return dom_from(&origin, DOM_TEXT, arena_strdup(a, yyjson_get_str(v)));
	json_write(&text, v, false);
	return dom_from(&origin, yyjson_is_bool(v) ? DOM_BOOL : DOM_NUMBER,
			arena_str(a, buf_view(&text)));
}

struct dom *dom_json_read(struct arena *a, yyjson_val *v)
{
	yyjson_val *key, *child;
	size_t i, n;
	if (v && !yyjson_is_ctn(v))
		return read_scalar(a, v);
	struct dom *t = dom_new(a, yyjson_is_arr(v) ? DOM_LIST : DOM_MAP);
	yyjson_arr_foreach(v, i, n, child)
		dom_put(t, NULL, dom_json_read(a, child));
	yyjson_obj_foreach(v, i, n, key, child)
		dom_put(t, arena_strdup(a, yyjson_get_str(key)), dom_json_read(a, child));
	return t;
}

const char *dom_json_text(struct arena *a, const struct dom *t)
{
	AUTO_BUF struct buf text = BUF_INIT;
	if (!t)
		return NULL;
	dom_write_json(t, &text);
	return arena_str(a, buf_view(&text));
}

yyjson_val *dom_json_value(struct arena *a, const struct dom *t)
{
	AUTO_BUF struct buf text = BUF_INIT;
	yyjson_val *v = NULL;
	if (t)
		dom_write_json(t, &text);
	return t && json_parse_in(a, buf_view(&text), &v, NULL) == 0 ? v : NULL;
}
