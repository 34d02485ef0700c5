/* SPDX-License-Identifier: Apache-2.0 */
/* All that a pusher, a forge or a user of the API can send about git. */
#include "roles/compose/load/exposed.h"
#include "roles/master/git/model/agenda.h"
#include "roles/master/git/model/forge.h"
#include "roles/master/git/model/production.h"
#include "roles/master/git/model/settings.h"
#include "roles/master/git/model/wire.h"
#include "roles/master/marathon/definition/ids.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct str in = str_n((const char *)data, size);
	struct dom *record = dom_new(&a, DOM_MAP);
	struct err e = { 0 };
	yyjson_val *patch;
	(void)git_wire_read_push(&a, in, &(struct git_push){ 0 }, &e);
	(void)git_wire_read_remarks(&a, in);
	(void)git_wire_default_branch(&a, in);
	(void)git_wire_measure_tree(in, &(struct git_tree_size){ 0 }, &e);
	assert(exposed_read(in, "a").port != 443);
	const char *text = git_wire_text(&a, in, LIMIT_RELEASE_TEXT_BYTES);
	assert(str_is_text(str_of(text)) && !strpbrk(text, "\r\033"));
	if (forge_url_is_plain(text))
		assert(strstr(forge_api(&a, forge_find("gitea"), text), "/repos/"));
	struct dom *settings = dom_new(&a, DOM_MAP);
	if (json_parse_in(&a, in, &patch, &e) == 0 &&
	    git_settings_merge(settings, patch, &e) == 0) {
		(void)production_build(&a, production_text(&a, settings, size % 2));
		(void)production_to_load(&a, settings, true, true);
	}
	dom_put_text(record, "id", "/shop");
	for (const char *name, *commit; git_wire_next_branch(&a, &in, &name, &commit);)
		assert(!path_fault(git_agenda_preview(record, name, commit).project));
	return 0;
}
