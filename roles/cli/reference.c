/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/reference.h"

#include "roles/cli/help.h"
#include "roles/compose/load/keys.h"
#include "roles/compose/translate/support.h"

static void write_value(const struct compose_key *key, struct buf *out)
{
	static const char *const words[] = {
		[AS_TEXT] = "text",
		[AS_CHOICE] = "one of",
		[AS_BOOL] = "true or false",
		[AS_INT] = "integer",
		[AS_NUMBER] = "number",
		[AS_BYTES] = "size",
		[AS_DURATION] = "duration",
		[AS_MODE] = "file mode",
		[AS_PATH] = "path",
		[AS_SOURCE] = "path or volume",
		[AS_TARGET] = "path in the container",
		[AS_OBJECT] = "keys",
		[AS_ANY] = "any value",
	};
	buf_puts(out, words[key->type]);
	if (key->choices)
		buf_printf(out, " %s", key->choices);
	if (key->is & (IS_LIST | IS_NAMED))
		buf_puts(out, key->is & IS_LIST ? " (a list)" : " (by name)");
	if (key->fallback)
		buf_printf(out, "; default %s", key->fallback);
	buf_puts(out, key->is & IS_REQUIRED ? "; required." : ".");
}

static void write_key(const struct compose_key *key, const char *parent, struct buf *out)
{
	AUTO_FREE char *path = xasprintf("%s%s", parent, key->name);
	AUTO_FREE char *below =
		xasprintf("%s.%s", path, key->is & (IS_LIST | IS_NAMED) ? "*." : "");
	buf_printf(out, "- `%s`: ", path);
	write_value(key, out);
	const bool has_effect = compose_describe_support(path, out);
	buf_putc(out, '\n');
	for (const struct compose_key *m = key->members; has_effect && m && m->name; m++)
		write_key(m, below, out);
}

static void write_compose_keys(struct buf *out)
{
	for (const struct compose_key *key = compose_file_key.members; key->name; key++) {
		buf_printf(out, "\n## %s\n\n", key->name);
		write_key(key, "", out);
	}
}

static const struct {
	const char *topic;
	void (*write)(struct buf *markdown);
} generated[] = {
	{ "commands", help_markdown },
	{ "compose-keys", write_compose_keys },
};

void reference_print(const struct manual_page *page, bool man)
{
	AUTO_BUF struct buf text = BUF_INIT;
	buf_str(&text, page->text);
	for (size_t i = 0; i < ARRAY_LEN(generated); i++)
		if (str_eq_c(page->topic, generated[i].topic))
			generated[i].write(&text);
	manual_print(&(struct manual_page){ page->topic, page->title, buf_view(&text) }, man);
}
