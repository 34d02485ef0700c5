/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/cli/words.h"

#include <signal.h>

#include "net/base/closest.h"
#include "net/base/parse.h"

static int set(const struct word *w, void *out, const char *value, struct err *e)
{
	void *at = (char *)out + w->offset;
	struct word_list *list = at;
	switch (w->kind) {
	case WORD_TEXT:
		*(const char **)at = value;
		return 0;
	case WORD_ON:
		*(bool *)at = true;
		return !value || parse_bool(str_of(value), at)
			       ? 0
			       : err_set(e, E_USAGE, "--%s: expected true or false, got '%s'",
					 w->name, value);
	case WORD_LIST:
		if (list->count == WORD_LIST_MAX)
			return err_set(e, E_TOOBIG, "more than %d uses of --%s", WORD_LIST_MAX, w->name);
		list->rows[list->count++] = value;
	}
	return 0;
}

static int unknown(const struct word *table, struct str name, const char *given, struct err *e)
{
	struct closest c = { .to = name };
	for (; table->name; table++)
		closest_try(&c, table->name);
	return c.word ? err_set(e, E_USAGE, "unknown flag '%s'; did you mean '--%s'?", given, c.word)
		      : err_set(e, E_USAGE, "unknown flag '%s'; --help lists the flags", given);
}

/* "--name", "--name=value", "--name value" */
static int read_long(const struct word *table, void *out, int argc, char **argv, int *at, struct err *e)
{
	const char *given = argv[*at];
	struct str value = str_of(given + 2), name = str_cut(&value, '=');
	const struct word *w = table;
	while (w->name && !str_eq_c(name, w->name))
		w++;
	if (!w->name)
		return unknown(table, name, given, e);
	if (value.p || w->kind == WORD_ON)
		return set(w, out, value.p, e);
	return ++*at < argc ? set(w, out, argv[*at], e) : err_set(e, E_USAGE, "flag '%s' needs a value", given);
}

/* "-it", "-eA=b", "-e=A=b", "-e A=b" */
static int read_letters(const struct word *table, void *out, int argc, char **argv, int *at, struct err *e)
{
	const char *given = argv[*at];
	for (const char *letter = given + 1; *letter; letter++) {
		const struct word *w = table;
		while (w->name && w->letter != *letter)
			w++;
		if (!w->name)
			return err_set(e, E_USAGE,
				       "unknown flag '-%c' in '%s'; --help lists the flags",
				       *letter, given);
		bool last = letter[1] == '\0', assigned = letter[1] == '=';
		if (w->kind != WORD_ON && last && ++*at >= argc)
			return err_set(e, E_USAGE, "flag '%s' needs a value", given);
		if (w->kind != WORD_ON || assigned)
			return set(w, out, last ? argv[*at] : letter + 1 + assigned, e);
		if (set(w, out, NULL, e) != 0)
			return e->code;
	}
	return 0;
}

int words_read(const struct word *table, void *out, int argc, char **argv, int *out_at, struct err *e)
{
	int at = 1, rc = 0;
	for (; at < argc && rc == 0 && argv[at][0] == '-' && argv[at][1]; at++) {
		if (strcmp(argv[at], "--") == 0) {
			at++;
			break;
		}
		rc = argv[at][1] == '-' ? read_long(table, out, argc, argv, &at, e) : read_letters(table, out, argc, argv, &at, e);
	}
	*out_at = at;
	return rc;
}

void words_help(const struct word *table, struct buf *out)
{
	for (; table->name; table++)
		if (table->help)
			(void)buf_printf(out, "  %c%c --%-16s %s\n", table->letter ? '-' : ' ', table->letter ? table->letter : ' ', table->name, table->help);
}

int word_signal(const char *text)
{
#define ROW(name) [SIG##name] = #name
	static const char *const names[] = {
		ROW(HUP), ROW(INT), ROW(QUIT), ROW(ILL), ROW(TRAP), ROW(ABRT), ROW(BUS), ROW(FPE), ROW(KILL), ROW(USR1), ROW(SEGV), ROW(USR2),
		ROW(PIPE), ROW(ALRM), ROW(TERM), ROW(STKFLT), ROW(CHLD), ROW(CONT), ROW(STOP), ROW(TSTP), ROW(TTIN), ROW(TTOU), ROW(URG),
		ROW(XCPU), ROW(XFSZ), ROW(VTALRM), ROW(PROF), ROW(WINCH), ROW(IO), ROW(PWR), ROW(SYS),
	};
#undef ROW
	uint64_t number;
	struct str name = str_from(str_of(text), cstr_starts(text, "SIG") ? 3 : 0);
	if (str_u64(name, &number))
		return number > 0 && number < NSIG ? (int)number : -1;
	for (size_t i = 1; i < ARRAY_LEN(names); i++)
		if (names[i] && str_ieq(name, str_of(names[i])))
			return (int)i;
	return -1;
}
