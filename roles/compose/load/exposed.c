/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/load/exposed.h"

#include <ctype.h>

#include "net/base/text_file.h"

#define STAGES_MAX       64 /* later ones replace the last */
#define INSTRUCTIONS_MAX 500
#define WORDS_MAX        100

struct exposed_stage {
	struct str name;
	struct exposed_port found;
	struct exposed_program program;
	uint64_t lineage; /* a bit for its own position, and for each stage on which it builds */
	bool has_own_command;
};

static bool contains(struct str text, const char *part)
{
	return text.len > 0 && memmem(text.p, text.len, part, strlen(part));
}

bool exposed_names_80(struct str text)
{
	for (size_t start = 0, end = 0; end <= text.len; end++) {
		if (end < text.len && (isalnum((unsigned char)text.p[end]) || text.p[end] == '.'))
			continue;
		if (end - start == 2 && str_starts(str_from(text, start), STR("80")))
			return true;
		start = end + 1;
	}
	return false;
}

static bool is_comment(struct str line)
{
	return str_starts(str_trim(line), STR("#"));
}

/* Skips the lines of comments within an instruction. */
static struct str next_word(struct str *text)
{
	static const char gaps[] = " \t\r\n\\\"'";
	size_t len = 0;
	while (text->len > 0 && strchr(gaps, text->p[0])) {
		struct str rest = str_from(*text, 1);
		const struct str line = text->p[0] == '\n' ? str_cut(&rest, '\n') : STR("");
		*text = str_from(*text, 1 + (is_comment(line) ? line.len : 0));
	}
	while (len < text->len && !strchr(gaps, text->p[len]))
		len++;
	const struct str word = str_head(*text, len);
	*text = str_from(*text, len);
	return word;
}

static struct str next_line(struct str *text)
{
	const struct str line = str_cut(text, '\n');
	return str_ends(line, STR("\r")) ? str_head(line, line.len - 1) : line;
}

/* With the lines that continue it; empty for a comment. */
static struct str next_instruction(struct str *text)
{
	const char *start = text->p;
	struct str line = next_line(text);
	if (is_comment(line) || str_trim(line).len == 0)
		return STR("");
	while (text->len > 0 &&
	       (str_ends(str_trim(line), STR("\\")) || is_comment(line) || str_trim(line).len == 0))
		line = next_line(text);
	return str_n(start, (size_t)(line.p + line.len - start));
}

/* Without a line that ends it, `<<` was something else, such as a shift. */
static void skip_document(struct str *text, struct str end, bool may_indent)
{
	for (struct str rest = *text; end.len > 0 && rest.len > 0;) {
		const struct str line = next_line(&rest);
		if (str_eq(may_indent ? str_trim(line) : line, end)) {
			*text = rest;
			return;
		}
	}
}

/* The here-documents that an instruction's words open, as with <<END or 3<<-"END". */
static struct str next_documents(struct str *text, struct str words)
{
	const struct str before = *text;
	for (struct str word; (word = next_word(&words)).len > 0;) {
		word = str_from(word, isdigit((unsigned char)word.p[0]) ? 1 : 0);
		if (!str_starts(word, STR("<<")))
			continue;
		const bool may_indent = str_starts(word, STR("<<-"));
		const struct str end = str_from(word, may_indent ? 3 : 2);
		skip_document(text, end.len > 0 ? end : next_word(&words), may_indent);
	}
	return str_head(before, before.len - text->len);
}

static void add_ports(struct exposed_port *found, struct str words)
{
	for (struct str word; (word = next_word(&words)).len > 0;) {
		uint64_t port = 0;
		const bool is_number = str_u64(str_cut(&word, '/'), &port) && port <= UINT16_MAX;
		if ((word.p && !str_ieq(word, STR("tcp"))) || (is_number && port == 443))
			continue;
		if (is_number && (found->port == 0 || port == 80))
			found->port = (uint16_t)port;
		found->is_unclear |= !is_number || port != found->port;
	}
}

/* `words` is [--FLAG...] BASE [AS NAME]. */
static struct exposed_stage begin_stage(const struct exposed_stage *earlier, size_t count,
					struct str words)
{
	static const char *const servers[] = { "apache", "caddy",     "httpd",
					       "nginx",  "openresty", "wordpress" };
	struct exposed_stage stage = { 0 };
	struct str base = next_word(&words);
	while (str_starts(base, STR("--")))
		base = next_word(&words);
	for (size_t i = 0; i < ARRAY_LEN(servers); i++)
		stage.found.may_be_80 |=
			contains(base, servers[i]) && !contains(base, "unprivileged");
	stage.program.base = base;
	for (size_t i = 0; i < count; i++)
		if (str_ieq(earlier[i].name, base)) {
			stage.found = earlier[i].found;
			stage.program = earlier[i].program;
			stage.lineage = earlier[i].lineage;
		}
	stage.name = str_ieq(next_word(&words), STR("AS")) ? next_word(&words) : STR("");
	stage.program.stage = stage.name;
	return stage;
}

static void note_program(struct exposed_stage *stage, struct str verb, struct str words)
{
	struct exposed_program *program = &stage->program;
	program->copies |= str_ieq(verb, STR("COPY")) || str_ieq(verb, STR("ADD")) ||
			   contains(words, "--mount");
	if (str_ieq(verb, STR("CMD"))) {
		program->command = str_trim(words);
		stage->has_own_command = true;
	} else if (str_ieq(verb, STR("ENTRYPOINT"))) {
		program->entrypoint = str_trim(words);
		program->command.len = stage->has_own_command ? program->command.len : 0;
	} else if (str_ieq(verb, STR("EXPOSE"))) {
		program->ports = str_trim(words);
	}
}

static struct exposed_stage read_stage(struct str dockerfile, const char *target)
{
	struct exposed_stage stages[STAGES_MAX] = { { .name = STR("") } };
	size_t at = 0;
	dockerfile = text_file_without_bom(dockerfile);
	while (dockerfile.len > 0) {
		struct str words = next_instruction(&dockerfile);
		const struct str verb = next_word(&words);
		if (str_ieq(verb, STR("FROM"))) {
			if (target && target[0] && str_ieq(stages[at].name, str_of(target)))
				break;
			const struct exposed_stage next = begin_stage(stages, at + 1, words);
			at = MIN(at + 1, ARRAY_LEN(stages) - 1);
			stages[at] = next;
			stages[at].lineage |= UINT64_C(1) << at;
			continue;
		}
		note_program(&stages[at], verb, words);
		if (str_ieq(verb, STR("EXPOSE")))
			add_ports(&stages[at].found, words);
		stages[at].found.may_be_80 |= exposed_names_80(words);
		stages[at].found.may_be_80 |= exposed_names_80(next_documents(&dockerfile, words));
	}
	stages[at].found.may_be_80 |= stages[0].found.may_be_80; /* an ARG before the first stage */
	return stages[at];
}

struct exposed_port exposed_read(struct str dockerfile, const char *target)
{
	return read_stage(dockerfile, target).found;
}

struct exposed_program exposed_read_program(struct str dockerfile, const char *target)
{
	return read_stage(dockerfile, target).program;
}

static void add_instruction(struct dom *all, struct str verb, struct str words)
{
	struct dom *row = dom_open(all, NULL, DOM_LIST);
	char *name = arena_str(all->arena, verb);
	for (char *p = name; *p; p++)
		*p = (char)toupper((unsigned char)*p);
	dom_put_text(row, NULL, name);
	for (struct str word; row->count < WORDS_MAX && (word = next_word(&words)).len > 0;)
		if (word.len > 1 || !strchr("[,]", word.p[0])) /* of the form with JSON */
			dom_put_text(row, NULL, arena_str(all->arena, word));
}

struct dom *exposed_read_instructions(struct arena *a, struct str dockerfile, const char *target)
{
	const uint64_t lineage = read_stage(dockerfile, target).lineage;
	struct dom *all = dom_new(a, DOM_LIST);
	size_t at = 0;
	dockerfile = text_file_without_bom(dockerfile);
	while (dockerfile.len > 0 && all->count < INSTRUCTIONS_MAX) {
		struct str words = next_instruction(&dockerfile);
		const struct str verb = next_word(&words);
		if (str_ieq(verb, STR("FROM")))
			at = MIN(at + 1, (size_t)STAGES_MAX - 1);
		else if (verb.len > 0 && (lineage >> at & 1))
			add_instruction(all, verb, words);
		(void)next_documents(&dockerfile, words);
	}
	return all;
}
