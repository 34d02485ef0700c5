/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Compiles a pattern into an NFA by recursive descent (Thompson's construction). Jumps are
 * relative, so a fragment can be moved to insert a step before it, or copied to repeat it.
 */
#include "net/pattern.h"

#include <ctype.h>

#include "net/base/str.h"
#include "net/limits.h"

#define DEPTH_MAX 32                 /* of groups */
#define GROUPS 10                    /* that a replacement can name; 0 is the whole match */
#define REPEAT_MAX 1000              /* as RE2 */

/* Consume a byte; fork, preferring `to`; jump; assert the start or the end; note a group's bound. */
enum { TAKE, BOTH, GO, START, END, MARK };

struct parser {
	const char *p;
	struct pattern out;
	int depth;
	unsigned groups;             /* the next group's number; 0: groups are not marked */
	bool lazy;                   /* the quantifier that was read last */
	struct err *e;
};

static int alternatives(struct parser *x);

static int bad(struct parser *x, const char *what) { return err_set(x->e, E_INVALID, "%s", what); }

/* ---- steps ---- */

static int emit(struct parser *x, struct pattern_step step)
{
	if (x->out.step_count == LIMIT_PATTERN_STEPS)
		return err_set(x->e, E_TOOBIG, "it is too complex: more than %d steps", LIMIT_PATTERN_STEPS);
	x->out.steps[x->out.step_count++] = step;
	return 0;
}

/* Insert a step at position `at`. */
static int insert(struct parser *x, size_t at, struct pattern_step step)
{
	int rc = emit(x, step);
	if (rc != 0)
		return rc;
	memmove(&x->out.steps[at + 1], &x->out.steps[at], (x->out.step_count - 1 - at) * sizeof(step));
	x->out.steps[at] = step;
	return 0;
}

static int emit_set(struct parser *x, const uint32_t set[8])
{
	int rc = emit(x, (struct pattern_step){ .kind = TAKE, .to = 1, .set = (uint16_t)x->out.set_count });
	if (rc == 0)
		memcpy(x->out.sets[x->out.set_count++], set, sizeof(x->out.sets[0]));
	return rc;
}

/* ---- sets of bytes ---- */

static void set_add(uint32_t set[8], unsigned from, unsigned to)
{
	for (unsigned c = from; c <= to; c++)
		set[c / 32] |= 1u << c % 32;
}

static bool set_has(const uint32_t set[8], uint8_t c) { return set[c / 32] >> c % 32 & 1; }

static void set_add_text(uint32_t set[8], const char *bytes)
{
	for (; *bytes; bytes++)
		set_add(set, (uint8_t)*bytes, (uint8_t)*bytes);
}

static void set_invert(uint32_t set[8])
{
	for (int i = 0; i < 8; i++)
		set[i] = ~set[i];
}

/* Parse an escape after its backslash. *out_one is the byte, or -1 for a class. */
static int escape(struct parser *x, uint32_t set[8], int *out_one)
{
	static const char plain[] = "tnrfva", meant[] = "\t\n\r\f\v\a";
	uint32_t class[8] = { 0 };
	char c = *x->p;
	const char *known = c ? strchr(plain, c) : NULL;
	*out_one = -1;
	if (c == '\0')
		return bad(x, "it ends with a backslash");
	x->p++;
	if (c == 'd' || c == 'D' || c == 'w' || c == 'W')
		set_add(class, '0', '9');
	if (c == 'w' || c == 'W') {
		set_add(class, 'a', 'z');
		set_add(class, 'A', 'Z');
		set_add(class, '_', '_');
	}
	if (c == 's' || c == 'S')
		set_add_text(class, "\t\n\f\r ");
	if (c == 'D' || c == 'W' || c == 'S')
		set_invert(class);
	if (strchr("dDwWsS", c)) {
		for (int i = 0; i < 8; i++)
			set[i] |= class[i];
		return 0;
	}
	if (!known && ((c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z')))
		return err_set(x->e, E_INVALID, "\\%c is not supported", c);
	*out_one = (uint8_t)(known ? meant[known - plain] : c);
	set_add(set, (unsigned)*out_one, (unsigned)*out_one);
	return 0;
}

static int named_class(struct parser *x, uint32_t set[8])
{
	static const struct { const char *name; const char *ranges; } names[] = {      /* pairs of first and last */
		{ "[:alpha:]", "azAZ" }, { "[:digit:]", "09" }, { "[:alnum:]", "azAZ09" }, { "[:upper:]", "AZ" }, { "[:lower:]", "az" },
		{ "[:space:]", "\t\r  " }, { "[:punct:]", "!/:@[`{~" }, { "[:xdigit:]", "09afAF" }, { "[:word:]", "azAZ09__" },
	};
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		if (!cstr_starts(x->p, names[i].name))
			continue;
		for (const char *r = names[i].ranges; *r; r += 2)
			set_add(set, (uint8_t)r[0], (uint8_t)r[1]);
		x->p += strlen(names[i].name);
		return 0;
	}
	return bad(x, "unknown class in [: :]");
}

/* Parse one member of a class. *out is its byte, or -1 if it matches several. */
static int class_member(struct parser *x, uint32_t set[8], int *out)
{
	*out = -1;
	if (*x->p == '[' && x->p[1] == ':')
		return named_class(x, set);
	char c = *x->p++;
	if (c == '\\')
		return escape(x, set, out);
	*out = (uint8_t)c;
	set_add(set, (uint8_t)c, (uint8_t)c);
	return 0;
}

static int class(struct parser *x)
{
	uint32_t set[8] = { 0 };
	bool inverted = *x->p == '^';
	x->p += inverted;
	for (const char *first = x->p; *x->p != ']' || x->p == first;) {
		int from, to;
		if (*x->p == '\0')
			return bad(x, "unmatched [");
		if (class_member(x, set, &from) != 0)
			return x->e->code;
		if (*x->p != '-' || x->p[1] == ']' || x->p[1] == '\0')
			continue;
		x->p++;
		if (class_member(x, set, &to) != 0)
			return x->e->code;
		if (from < 0 || to < from)
			return bad(x, "invalid range in []");
		set_add(set, (unsigned)from, (unsigned)to);
	}
	x->p++;
	if (inverted)
		set_invert(set);
	return emit_set(x, set);
}

/* ---- grammar ---- */

static int mark(struct parser *x, unsigned number, bool end)
{
	if (number == 0 || number >= GROUPS)
		return 0;
	return emit(x, (struct pattern_step){ .kind = MARK, .to = 1, .set = (uint16_t)(2 * number + end) });
}

static int group(struct parser *x)
{
	const unsigned number = x->groups > 0 && !cstr_starts(x->p, "?:") ? x->groups++ : 0;
	if (cstr_starts(x->p, "?:")) {
		x->p += 2;
	} else if (cstr_starts(x->p, "?P<") || (cstr_starts(x->p, "?<") && x->p[2] != '=' && x->p[2] != '!')) {
		x->p += strcspn(x->p, ">");
		x->p += *x->p == '>';
	} else if (*x->p == '?') {
		return bad(x, "flags and look-around in (? are not supported");
	}
	if (++x->depth > DEPTH_MAX)
		return bad(x, "its groups are nested too deeply");
	if (mark(x, number, false) != 0 || alternatives(x) != 0 || mark(x, number, true) != 0)
		return x->e->code;
	if (*x->p != ')')
		return bad(x, "unmatched (");
	x->depth--;
	x->p++;
	return 0;
}

static int atom(struct parser *x)
{
	uint32_t set[8] = { 0 };
	int one;
	char c = *x->p++;
	switch (c) {
	case '(':
		return group(x);
	case '[':
		return class(x);
	case '^':
		return emit(x, (struct pattern_step){ .kind = START, .to = 1 });
	case '$':
		return emit(x, (struct pattern_step){ .kind = END, .to = 1 });
	case '*': case '+': case '?':
		return bad(x, "there is nothing to repeat");
	case '.':
		set_add(set, '\n', '\n');
		set_invert(set);
		return emit_set(x, set);
	case '\\':
		return escape(x, set, &one) != 0 ? x->e->code : emit_set(x, set);
	default:
		set_add(set, (uint8_t)c, (uint8_t)c);
		return emit_set(x, set);
	}
}

/* Parse {n}, {n,} or {n,m}; *most is -1 if unbounded. Returns false for a literal brace. */
static bool braces(struct parser *x, long *least, long *most)
{
	const char *p = x->p + 1;
	char *end;
	if (*p < '0' || *p > '9')
		return false;
	*least = *most = strtol(p, &end, 10);
	if (*end == ',') {
		p = end + 1;
		*most = *p == '}' ? -1 : *p >= '0' && *p <= '9' ? strtol(p, &end, 10) : -2;
		end = *p == '}' ? (char *)p : end;
	}
	if (*end != '}' || *most == -2)
		return false;
	x->p = end + 1;
	return true;
}

static int copy(struct parser *x, size_t from, size_t len)
{
	for (size_t i = 0; i < len; i++)
		if (emit(x, x->out.steps[from + i]) != 0)
			return x->e->code;
	return 0;
}

/* Make the steps from `at` on optional (`?`), or with `again` a loop (`*`). */
static int optional(struct parser *x, size_t at, bool again)
{
	int16_t len = (int16_t)(x->out.step_count - at);
	const int16_t enter = 1, skip = (int16_t)(len + (again ? 2 : 1));
	int rc = insert(x, at, (struct pattern_step){ .kind = BOTH, .to = x->lazy ? skip : enter, .or_to = x->lazy ? enter : skip });
	return rc == 0 && again ? emit(x, (struct pattern_step){ .kind = GO, .to = (int16_t)(-len - 1) }) : rc;
}

/* Repeat the steps from `at` on, `least` to `most` times. */
static int repeat(struct parser *x, size_t at, long least, long most)
{
	size_t len = x->out.step_count - at, unit = at;
	if (least > REPEAT_MAX || most > REPEAT_MAX || (most >= 0 && most < least))
		return bad(x, "invalid repeat count in {}");
	if (most == 0)
		x->out.step_count = at;
	if (len == 0 || most == 0)
		return 0;
	for (long i = 1; i < least; i++)
		if (copy(x, at, len) != 0)
			return x->e->code;
	for (long i = MAX(least, 1L); i < most; i++) {       /* optional copies, each skippable on its own */
		size_t next = x->out.step_count;
		if (copy(x, unit, len) != 0 || optional(x, next, false) != 0)
			return x->e->code;
		unit = next + 1;
	}
	if (least == 0)
		return optional(x, at, most < 0);
	size_t next = x->out.step_count;
	return most >= 0 ? 0 : copy(x, at, len) != 0 ? x->e->code : optional(x, next, true);
}

/* Parse `*`, `+`, `?` or braces, if present. */
static bool quantifier(struct parser *x, long *least, long *most)
{
	char c = *x->p;
	*least = c == '+';
	*most = c == '?' ? 1 : -1;
	if (c == '*' || c == '+' || c == '?')
		x->p++;
	else if (c != '{' || !braces(x, least, most))
		return false;
	x->lazy = *x->p == '?';
	x->p += x->lazy;
	return true;
}

static int sequence(struct parser *x)
{
	while (*x->p && *x->p != '|' && *x->p != ')') {
		size_t at = x->out.step_count, sets = x->out.set_count;
		long least, most;
		if (atom(x) != 0)
			return x->e->code;
		if (quantifier(x, &least, &most) && repeat(x, at, least, most) != 0)
			return x->e->code;
		if (x->out.step_count == at)         /* after {0}; there must never be more sets than steps */
			x->out.set_count = sets;
	}
	return 0;
}

static int alternatives(struct parser *x)
{
	size_t at = x->out.step_count;
	int rc = sequence(x);
	if (rc != 0 || *x->p != '|')
		return rc;
	x->p++;
	rc = insert(x, at, (struct pattern_step){ .kind = BOTH, .to = 1, .or_to = (int16_t)(x->out.step_count - at + 2) });
	size_t jump = x->out.step_count;
	if (rc == 0)
		rc = emit(x, (struct pattern_step){ .kind = GO });
	if (rc == 0)
		rc = alternatives(x);
	if (rc == 0)
		x->out.steps[jump].to = (int16_t)(x->out.step_count - jump);
	return rc;
}

/* *groups: see struct parser. */
static int compile(const char *text, unsigned *groups, struct pattern *out, struct err *e)
{
	struct err why = { 0 };
	struct pattern_step steps[LIMIT_PATTERN_STEPS];
	uint32_t sets[LIMIT_PATTERN_STEPS][8];
	struct parser x = { .p = text, .out = { .steps = steps, .sets = sets }, .groups = *groups, .e = e ? e : &why };
	int rc = alternatives(&x);
	if (rc == 0 && *x.p)
		rc = bad(&x, "unmatched )");
	if (rc != 0)
		return rc;
	size_t step_bytes = x.out.step_count * sizeof(*steps), set_bytes = x.out.set_count * sizeof(*sets);
	*groups = x.groups;
	*out = x.out;
	out->steps = memcpy(xmalloc(step_bytes), steps, step_bytes);
	out->sets = memcpy(xmalloc(set_bytes), sets, set_bytes);
	return 0;
}

int pattern_compile(const char *text, struct pattern *out, struct err *e) { return compile(text, &(unsigned){ 0 }, out, e); }

void pattern_fini(struct pattern *p)
{
	free(p->steps);
	free(p->sets);
	*p = (struct pattern){ 0 };
}

/* ---- matching ---- */

/* The set of steps that wait for a byte. `ended`: the end of the pattern was reached. */
struct states {
	uint16_t at[LIMIT_PATTERN_STEPS + 1];
	size_t count;
	bool ended;
};

/* Add the epsilon closure of step `from`. `seen` marks visited steps with the round's number. */
static void follow(const struct pattern *p, struct states *s, uint32_t *seen, uint32_t round, size_t from, bool start, bool end)
{
	uint16_t stack[LIMIT_PATTERN_STEPS + 1];
	size_t depth = 0;
	stack[depth++] = (uint16_t)from;
	while (depth > 0) {
		size_t i = stack[--depth];
		const struct pattern_step *step = &p->steps[i];
		s->ended |= i == p->step_count;
		if (i == p->step_count || seen[i] == round)
			continue;
		seen[i] = round;
		if (step->kind == TAKE)
			s->at[s->count++] = (uint16_t)i;
		else if ((step->kind != START || start) && (step->kind != END || end))
			stack[depth++] = (uint16_t)((int)i + step->to);
		if (step->kind == BOTH)
			stack[depth++] = (uint16_t)((int)i + step->or_to);
	}
}

bool pattern_matches(const struct pattern *p, const char *text)
{
	struct states now = { 0 }, next;
	uint32_t seen[LIMIT_PATTERN_STEPS] = { 0 }, round = 1;
	follow(p, &now, seen, round, 0, true, *text == '\0');
	for (; *text && now.count > 0; text++) {
		next.count = 0;
		next.ended = false;
		round++;
		for (size_t i = 0; i < now.count; i++)
			if (set_has(p->sets[p->steps[now.at[i]].set], (uint8_t)*text))
				follow(p, &next, seen, round, now.at[i] + 1u, false, text[1] == '\0');
		now = next;
	}
	return *text == '\0' && now.ended;
}

/* ---- replacing ---- */

#define UNSET UINT32_MAX

/*
 * A search by backtracking, which finds the match that Perl and Go prefer. No step is tried twice at
 * one position, so the time stays linear.
 */
struct pattern_search {
	const struct pattern *p;
	struct str text;
	uint8_t *tried;              /* a bit for each step at each position */
	struct buf choices;          /* a stack of struct pattern_choice */
	uint32_t bounds[2 * GROUPS];
	size_t work;
};

/* Where to go on after a failure. With `undoes`, only the bound number `step` is set back to `at`. */
struct pattern_choice {
	uint32_t at;
	uint16_t step;
	bool undoes;
};

static void push(struct pattern_search *s, size_t step, uint32_t at, bool undoes)
{
	const struct pattern_choice choice = { at, (uint16_t)step, undoes };
	(void)buf_append(&s->choices, &choice, sizeof(choice));      /* bounded by LIMIT_PATTERN_WORK */
}

/* Set whether a step was tried at a position. Returns what was set before. */
static bool set_tried(struct pattern_search *s, size_t step, size_t at, bool tried)
{
	const size_t n = at * s->p->step_count + step;
	const uint8_t bit = (uint8_t)(1u << n % 8), before = s->tried[n / 8];
	s->tried[n / 8] = tried ? before | bit : before & (uint8_t)~bit;
	return before & bit;
}

/* Follow the preferred steps, and push the others. Returns true at the end of the pattern. */
static bool advance(struct pattern_search *s, size_t i, uint32_t at)
{
	while (i < s->p->step_count) {
		const struct pattern_step *step = &s->p->steps[i];
		if (++s->work > LIMIT_PATTERN_WORK || set_tried(s, i, at, true) ||
		    (step->kind == START && at > 0) || (step->kind == END && at < s->text.len))
			return false;
		if (step->kind == TAKE && (at == s->text.len || !set_has(s->p->sets[step->set], (uint8_t)s->text.p[at++])))
			return false;
		if (step->kind == BOTH)
			push(s, (size_t)((ptrdiff_t)i + step->or_to), at, false);
		if (step->kind == MARK) {
			push(s, step->set, s->bounds[step->set], true);
			s->bounds[step->set] = at;
		}
		i = (size_t)((ptrdiff_t)i + step->to);
	}
	s->bounds[1] = at;
	return true;
}

static bool match_at(struct pattern_search *s, uint32_t start)
{
	struct pattern_choice choice;
	memset(s->bounds, 0xff, sizeof(s->bounds));
	s->bounds[0] = start;
	buf_reset(&s->choices);
	push(s, 0, start, false);
	while (s->choices.len > 0) {
		s->choices.len -= sizeof(choice);
		memcpy(&choice, s->choices.data + s->choices.len, sizeof(choice));
		if (choice.undoes)
			s->bounds[choice.step] = choice.at;
		else if (advance(s, choice.step, choice.at))
			return true;
	}
	return false;
}

/* Cut what follows a '$' off *rest. Returns the group that it names, or -1. Go reads $1x as ${1x}. */
static int take_group(struct str *rest)
{
	const bool braced = str_starts(*rest, STR("{"));
	const struct str name = str_from(*rest, braced), after = str_from(name, name.len > 0);
	const bool ends = braced ? str_starts(after, STR("}"))
				 : after.len == 0 || !(isalnum((unsigned char)after.p[0]) || after.p[0] == '_');
	if (name.len == 0 || !isdigit((unsigned char)name.p[0]) || !ends)
		return -1;
	*rest = str_from(after, braced);
	return name.p[0] - '0';
}

/* Returns false if the replacement names a group that is not among the first `groups`. */
static bool expand(const struct pattern_search *s, struct str rest, unsigned groups, struct buf *out)
{
	for (;;) {
		(void)buf_str(out, str_cut(&rest, '$'));
		if (!rest.p)
			return true;
		if (str_starts(rest, STR("$"))) {
			(void)buf_putc(out, '$');
			rest = str_from(rest, 1);
			continue;
		}
		const int group = take_group(&rest);
		if (group < 0 || (unsigned)group >= groups)
			return false;
		const uint32_t *bounds = &s->bounds[2 * (size_t)group];
		if (bounds[1] != UNSET)
			(void)buf_str(out, str_n(s->text.p + bounds[0], bounds[1] - bounds[0]));
	}
}

/* An empty match directly after another one does not count. */
static bool replace_all(struct pattern_search *s, struct str replacement, struct buf *out)
{
	bool any = false;
	uint32_t copied = 0;
	for (uint32_t at = 0; at <= s->text.len && s->work <= LIMIT_PATTERN_WORK; ) {
		if (!match_at(s, at) || (any && s->bounds[1] == copied)) {
			at++;
			continue;
		}
		(void)buf_str(out, str_n(s->text.p + copied, at - copied));
		(void)expand(s, replacement, GROUPS, out);           /* checked by the caller */
		any = true;
		copied = s->bounds[1];
		at = MAX(copied, at + 1);
		for (size_t i = 0; i < s->p->step_count; i++)        /* the next match may begin here */
			(void)set_tried(s, i, copied, false);
	}
	(void)buf_str(out, str_from(s->text, copied));
	return any;
}

int pattern_replace(const char *regex, struct str replacement, struct str text, struct buf *out, struct err *e)
{
	AUTO_BUF struct buf unused = BUF_INIT;
	struct pattern p;
	struct pattern_search s = { .p = &p, .text = text, .choices = BUF_INIT };
	unsigned groups = 1;
	assert(text.len < UNSET);
	memset(s.bounds, 0xff, sizeof(s.bounds));
	int rc = compile(regex, &groups, &p, e);
	if (rc != 0)
		return rc;
	if (expand(&s, replacement, groups, &unused)) {
		s.tried = xcalloc((text.len + 1) * p.step_count / 8 + 1, 1);
		rc = replace_all(&s, replacement, out);
	} else {
		rc = err_set(e, E_INVALID, "its replacement has a $ that names none of its groups; write ${1} to ${9}");
	}
	if (s.work > LIMIT_PATTERN_WORK || !buf_ok(out))
		rc = err_set(e, E_TOOBIG, "the text is too long");
	free(s.tried);
	buf_fini(&s.choices);
	pattern_fini(&p);
	return rc;
}
