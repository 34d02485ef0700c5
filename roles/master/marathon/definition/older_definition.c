/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/definition/older_definition.h"

/* 0.5.0 gave the sites of strict projects a last health check of their front page. */
static bool checks_front_page(yyjson_val *app)
{
	yyjson_val *last = yyjson_arr_get_last(yyjson_obj_get(app, "healthChecks"));
	return cstr_eq(json_str(last, "command.argv.0", ""), "dcos-builtin-tool") &&
	       cstr_eq(json_str(last, "command.argv.1", ""), "front-page");
}

char *older_definition_convert(yyjson_doc **doc)
{
	yyjson_val *app = yyjson_doc_get_root(*doc);
	if (!yyjson_obj_get(app, "residency") && !checks_front_page(app))
		return NULL;
	yyjson_mut_doc *copy = yyjson_doc_mut_copy(*doc, NULL);
	yyjson_mut_val *root = yyjson_mut_doc_get_root(copy);
	(void)yyjson_mut_obj_remove_key(root, "residency"); /* replies derive it from the volumes */
	if (checks_front_page(app))
		(void)yyjson_mut_arr_remove_last(yyjson_mut_obj_get(root, "healthChecks"));
	char *json = yyjson_mut_write(copy, 0, NULL);
	yyjson_doc_free(*doc);
	*doc = yyjson_mut_doc_imut_copy(copy, NULL);
	yyjson_mut_doc_free(copy);
	return json;
}
