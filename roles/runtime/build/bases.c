/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/build/bases.h"

#include <ctype.h>

#include "net/base/text_file.h"
#include "net/limits.h"

#define NAME_BYTES_MAX 1024
#define MOUNT          "--mount="

struct base_search {
	const struct dom *arguments;
	struct dom *defaults, *stages, *found;
	struct dom *untyped;      /* the options of mounts without a type */
	const char *document_end; /* within an unquoted here-document of COPY; else NULL */
	const char *pitfall;
	bool in_stage, mounts_stage;
};

static struct str next_word(struct str *rest)
{
	size_t len = 0;
	*rest = str_trim(*rest);
	while (len < rest->len && !isblank((unsigned char)rest->p[len]))
		len++;
	const struct str word = str_head(*rest, len);
	*rest = str_from(*rest, len);
	return word;
}

/* Takes NAME, {NAME} or {NAME:-FALLBACK} from *rest, and returns its value. */
static struct str take_variable(const struct base_search *s, struct str *rest)
{
	const bool braced = str_starts(*rest, STR("{"));
	struct str text = braced ? str_from(str_cut(rest, '}'), 1) : *rest;
	size_t len = 0;
	while (len < text.len && (isalnum((unsigned char)text.p[len]) || text.p[len] == '_'))
		len++;
	AUTO_FREE char *name = str_dup(str_head(text, len));
	const struct dom *given = dom_find(s->arguments, name);
	const char *value = dom_text(given ? given : dom_find(s->defaults, name), "", "");
	text = str_from(text, len);
	if (!braced)
		*rest = text;
	return braced && !value[0] && str_starts(text, STR(":-")) ? str_from(text, 2)
								  : str_of(value);
}

static const char *expand(const struct base_search *s, struct str word)
{
	AUTO_BUF struct buf out = { .max = NAME_BYTES_MAX };
	while (word.len > 0) {
		const char c = word.p[0];
		word = str_from(word, 1);
		if (c == '$')
			buf_str(&out, take_variable(s, &word));
		else if (c != '"' && c != '\'')
			buf_putc(&out, c);
	}
	return buf_ok(&out) && out.len > 0 ? arena_str(s->found->arena, buf_view(&out)) : "";
}

/* Returns false if the word names a stage. */
static bool add_image(struct base_search *s, struct str word)
{
	const char *name = expand(s, word);
	bool is_stage = name[strspn(name, "0123456789")] == '\0' || cstr_eq(name, "scratch");
	dom_each(s->stages, stage)
		is_stage |= str_ieq(str_of(stage->text), str_of(name));
	if (!is_stage && !dom_lists(s->found, name) && s->found->count < LIMIT_BUILD_NAMES)
		dom_put_text(s->found, NULL, name);
	return !is_stage;
}

static void read_mount(struct base_search *s, struct str options)
{
	struct str type = { 0 };
	bool of_stage = false;
	for (struct str rest = options; rest.p;) {
		struct str value = str_cut(&rest, ','), name = str_cut(&value, '=');
		type = str_eq_c(name, "type") ? value : type;
		of_stage |= str_eq_c(name, "from") && !add_image(s, value);
	}
	s->mounts_stage |= of_stage && (!type.p || str_eq_c(type, "bind"));
	if (!type.p && s->untyped->count < LIMIT_BUILD_NAMES)
		dom_put_text(s->untyped, NULL, arena_str(s->untyped->arena, options));
}

static void read_flag(struct base_search *s, struct str flag)
{
	if (str_starts(flag, STR(MOUNT)))
		read_mount(s, str_from(flag, strlen(MOUNT)));
	else if (str_eq_c(str_cut(&flag, '='), "--from"))
		(void)add_image(s, flag);
}

static const char *with_types(const struct base_search *s, const char *rest)
{
	AUTO_BUF struct buf out = BUF_INIT;
	for (const char *at; (at = strstr(rest, MOUNT));) {
		at += strlen(MOUNT);
		AUTO_FREE char *options = str_dup(str_n(at, strcspn(at, " \t\r\n\\")));
		buf_append(&out, rest, (size_t)(at - rest));
		buf_printf(&out, "%s%s", dom_lists(s->untyped, options) ? "type=bind," : "",
			   options);
		rest = at + strlen(options);
	}
	return arena_printf(s->found->arena, "%s%s", buf_cstr(&out), rest);
}

static void find_pitfall(struct base_search *s, struct str rest)
{
	bool excludes = false, has_source = false;
	if (s->document_end) {
		if (memmem(rest.p, rest.len, "\\$", 2))
			s->pitfall = "keeps the backslash of \\$ in a here-document of COPY; quote "
				     "its delimiter, and write a plain $";
		if (str_eq_c(str_trim(rest), s->document_end))
			s->document_end = NULL;
		return;
	}
	if (!str_ieq(next_word(&rest), STR("COPY")))
		return;
	for (struct str word; (word = next_word(&rest)).len > 0;) {
		excludes |= str_starts(word, STR("--exclude="));
		has_source |= str_starts(word, STR("--from="));
		if (str_starts(word, STR("<<")) && isalnum((unsigned char)word.p[word.len - 1]))
			s->document_end = arena_str(s->found->arena,
						    str_from(word, word.p[2] == '-' ? 3 : 2));
	}
	if (excludes && has_source)
		s->pitfall = "may ignore --exclude in COPY --from; delete those files in the "
			     "earlier stage";
}

static void read_instruction(struct base_search *s, struct str rest)
{
	struct arena *a = s->found->arena;
	const struct str verb = next_word(&rest);
	struct str word = next_word(&rest);
	for (; str_starts(word, STR("--")); word = next_word(&rest))
		read_flag(s, word);
	if (str_ieq(verb, STR("FROM"))) {
		s->in_stage = true;
		(void)add_image(s, word);
		if (str_ieq(next_word(&rest), STR("AS")) && s->stages->count < LIMIT_BUILD_NAMES)
			dom_put_text(s->stages, NULL, arena_str(a, next_word(&rest)));
	}
	for (; str_ieq(verb, STR("ARG")) && !s->in_stage && word.len > 0; word = next_word(&rest)) {
		const struct str name = str_cut(&word, '=');
		if (word.p && s->defaults->count < LIMIT_BUILD_NAMES)
			dom_put_text(s->defaults, arena_str(a, name), expand(s, word));
	}
}

struct dockerfile_reading bases_find(struct arena *a, struct str dockerfile,
				     const struct dom *arguments)
{
	AUTO_BUF struct buf instruction = BUF_INIT;
	struct base_search s = { .arguments = arguments,
				 .defaults = dom_new(a, DOM_MAP),
				 .stages = dom_new(a, DOM_LIST),
				 .untyped = dom_new(a, DOM_LIST),
				 .found = dom_new(a, DOM_LIST) };
	struct str rest = text_file_without_bom(dockerfile);
	while (rest.p) {
		struct str line = str_cut(&rest, '\n');
		line = str_trim(str_head(line, line.len - str_ends(line, STR("\r"))));
		if (line.len == 0 || line.p[0] == '#')
			continue;
		const bool continues = str_ends(line, STR("\\"));
		buf_str(&instruction, str_head(line, line.len - continues));
		buf_putc(&instruction, ' ');
		if (continues)
			continue;
		find_pitfall(&s, buf_view(&instruction));
		read_instruction(&s, buf_view(&instruction));
		buf_reset(&instruction);
	}
	return (struct dockerfile_reading){ s.found, with_types(&s, arena_str(a, dockerfile)),
					    s.mounts_stage, s.pitfall };
}
