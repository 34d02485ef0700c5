/* SPDX-License-Identifier: Apache-2.0 */
#include "net/yaml_dom.h"
#include "tests/lib/test.h"

TEST(yaml, the_installer_reads_as_python_does)
{
	static const char *const rows[][2] = {
		{ "", "{}" },
		{ "[yes, Off, 'on', ~, nULL]", "[true,false,\"on\",null,null]" },
		{ "[0, -7, 022, 1.10, 2.0, 10.0.0.1, 1e3]",
		  "[0,-7,\"022\",1.1,2.0,\"10.0.0.1\",\"1e3\"]" },
		{ "a: 1\nb: &x [2]\na: *x", "{\"a\":[2],\"b\":[2]}" },
		{ "a: 1\n---\n[", "{\"a\":1}" },
	};
	struct err e = { 0 };
	yyjson_doc *doc;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		EQ_INT(yaml_read(str_of(rows[i][0]), &doc, &e), 0);
		AUTO_FREE char *json = yyjson_write(doc, 0, NULL);
		yyjson_doc_free(doc);
		EQ_STR(json, rows[i][1]);
	}
	EQ_INT(yaml_read(STR("a:\n\tb: 1"), &doc, &e), E_MALFORMED);
	EQ_STR(e.text, "line 2: YAML allows no tab here; indent with spaces");
}
