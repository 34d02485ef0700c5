/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/projects/inputs.h"

#include "roles/compose/load/source_inputs.h"
#include "roles/master/projects/projects_int.h"

#define PACKED_BYTES_MAX (32 * KIB) /* they are unpacked on the loop */

yyjson_val *projects_inputs(struct projects *ps, const char *id, struct arena *a)
{
	AUTO_BUF struct buf text = BUF_INIT;
	const struct project_record *record = projects_record(ps, id, a);
	const struct release *release = project_record_standing(record);
	yyjson_val *source = NULL, *variables = NULL, *inputs = NULL;
	struct jw w = jw_start(&text);
	struct err e = { 0 };
	if (!release || !release->parts[PART_SOURCE] ||
	    dom_number(dom_find(record->parts, release->parts[PART_SOURCE]), "bytes", 0) >
		    PACKED_BYTES_MAX ||
	    stored_read_json(ps, record, release, PART_SOURCE, a, &source, &e) != 0 ||
	    stored_read_json(ps, record, release, PART_VARIABLES, a, &variables, &e) != 0)
		return NULL;
	source_inputs_write(source, json_at(variables, "shell"), &w, NULL);
	return json_parse_in(a, buf_view(&text), &inputs, &e) == 0 ? inputs : NULL;
}
