/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/projects/pasted.h"

#include "net/base/text_file.h"
#include "net/dom_json.h"
#include "roles/compose/load/env_file.h"

static int read_body(void *arg, struct arena *a UNUSED, const char *path UNUSED, struct str *out,
		     struct err *e UNUSED)
{
	*out = ((const struct http_req *)arg)->body;
	return 0;
}

/* These get their values with each preview (git/job/deploy.c). */
static void keep_address(struct dom *known)
{
	dom_put_text(known, "DCOS_PREVIEW_HOST", "${DCOS_PREVIEW_HOST}");
	dom_put_text(known, "DCOS_PREVIEW_URL", "${DCOS_PREVIEW_URL}");
}

static void read_as_env_file(struct compose *c, struct dom *into)
{
	const struct variables own = { into, NULL }, known = { c->variables, &own };
	struct dom *file = dom_new(&c->arena, DOM_MAP);
	dom_put_text(file, "path", "/.env");
	env_file_read(c, file, &known, into);
	env_file_drop_settings(into);
}

static void read_literally(struct compose *c, struct str text, struct dom *into)
{
	struct assignments found = { 0 };
	struct err e = { 0 };
	if (text_file_assignments(&c->arena, text, &found, &e) != 0)
		compose_fail(c, NULL, "%s", e.text);
	for (size_t i = 0; i < found.count; i++) {
		struct str value = str_of(found.rows[i]);
		const char *name = arena_str(&c->arena, str_cut(&value, '='));
		dom_put_text(into, name, value.p);
	}
}

void pasted_reply(struct http_req *r)
{
	AUTO_COMPOSE struct compose c = { 0 };
	compose_init(&c, &(struct compose_disk){ .read = read_body, .arg = r }, "/");
	struct dom *answer = dom_new(&c.arena, DOM_MAP);
	struct dom *variables = dom_open(answer, "variables", DOM_MAP);
	if (http_query_bool(r, "previews", false))
		keep_address(c.variables);
	if (http_query_bool(r, "literal", false))
		read_literally(&c, r->body, variables);
	else
		read_as_env_file(&c, variables);
	dom_put(answer, "notes", dom_copy(c.notes));
	http_reply(r, 200, "application/json", str_of(dom_json_text(&c.arena, answer)));
}
