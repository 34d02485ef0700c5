/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/claims/board.h"

#include "net/base/str.h"

struct board_entry {
	struct claim claim;
	struct arena texts;
};

struct claim_board *board_new(void)
{
	struct claim_board *b = xmalloc(sizeof(*b));
	list_init(&b->claims);
	return b;
}

static void entry_free(struct claim *c)
{
	struct board_entry *entry = container_of(c, struct board_entry, claim);
	list_remove(&c->link);
	arena_fini(&entry->texts);
	free(entry);
}

void board_free(struct claim_board *b)
{
	while (b && !list_empty(&b->claims))
		entry_free(list_entry(list_pop(&b->claims), struct claim, link));
	free(b);
}

struct claim *board_next(const struct claim_board *b, const struct claim *after)
{
	struct list *next = after ? after->link.next : b->claims.next;
	return next == &b->claims ? NULL : list_entry(next, struct claim, link);
}

struct claim *board_find(const struct claim_board *b, const char *project, const char *work)
{
	claim_each(b, c)
		if (cstr_eq(c->project, project) && cstr_eq(c->work, work))
			return c;
	return NULL;
}

/* A person's work that has come after a `down` waits for its end, so its stops spare that work. */
static bool follows_halt(const struct claim_board *b, const struct claim *c)
{
	bool follows = false, is_later = false;
	claim_each(b, other) {
		if (other->kind == CLAIM_HALTS && cstr_eq(other->project, c->project))
			follows = !is_later;
		is_later |= other == c;
	}
	return follows && c->state == CLAIM_WAITING && !c->is_automatic;
}

static const struct claim *find_answer(const struct claim_board *b, const struct claim *wanted,
				       enum claim_answer answer, int64_t now_us)
{
	claim_each(b, c)
		if ((!wanted->project || cstr_eq(c->project, wanted->project)) &&
		    claim_decide(c, wanted, now_us) == answer && !follows_halt(b, c))
			return c;
	return NULL;
}

const struct claim *board_obstacle(const struct claim_board *b, const struct claim *wanted,
				   int64_t now_us)
{
	return find_answer(b, wanted, CLAIM_WAIT, now_us);
}

static void wake_others(const struct claim_board *b, const struct claim *changed)
{
	claim_each(b, c)
		if (c != changed && c->state == CLAIM_WAITING && c->events && c->events->may_ask &&
		    cstr_eq(c->project, changed->project))
			c->events->may_ask(c);
}

static struct claim *add(struct claim_board *b, const struct claim *wanted, int64_t now_us)
{
	struct board_entry *entry = xmalloc(sizeof(*entry));
	*entry = (struct board_entry){ *wanted, ARENA_INIT_LASTING };
	struct claim *c = &entry->claim;
	const char **const texts[] = { &c->project, &c->work, &c->title, &c->user, &c->cancel };
	for (size_t i = 0; i < ARRAY_LEN(texts); i++)
		*texts[i] = arena_strdup(&entry->texts, *texts[i]);
	c->state = CLAIM_WAITING;
	c->since_us = now_us;
	list_push(&b->claims, &c->link);
	return c;
}

struct claim *board_put(struct claim_board *b, const struct claim *wanted, enum claim_state state,
			int64_t now_us)
{
	struct claim *c = board_find(b, wanted->project, wanted->work);
	c = c ? c : add(b, wanted, now_us);
	if (c->state == CLAIM_HELD && (c->kind != wanted->kind || state != CLAIM_HELD))
		wake_others(b, c);
	c->since_us = c->state == state ? c->since_us : now_us;
	c->state = state;
	c->kind = wanted->kind;
	c->is_automatic = wanted->is_automatic;
	c->is_urgent = wanted->is_urgent;
	c->has_stopped_services = wanted->has_stopped_services;
	return c;
}

static void cancel_others(struct claim_board *b, const struct claim *by)
{
	for (const struct claim *c; (c = find_answer(b, by, CLAIM_CANCEL_OTHER, by->since_us));)
		c->events->cancelled(c, by);
}

static void note_passing(struct claim *reader, const struct claim *other)
{
	reader->was_passed |= reader->kind == CLAIM_READS &&
			      (other->kind == CLAIM_DEPLOYS || other->kind == CLAIM_REPLACES);
}

static void grant(struct claim_board *b, const struct claim *wanted, int64_t now_us)
{
	struct claim *held = board_put(b, wanted, CLAIM_HELD, now_us);
	claim_each(b, c) {
		if (c->state != CLAIM_HELD || !cstr_eq(c->project, held->project) ||
		    (c->family != CLAIM_ALONE && c->family == held->family))
			continue;
		note_passing(c, held);
		note_passing(held, c);
	}
	cancel_others(b, held);
}

const struct claim *board_ask(struct claim_board *b, const struct claim *wanted, int64_t now_us)
{
	const struct claim *c = board_find(b, wanted->project, wanted->work);
	if (c && c->state == CLAIM_HELD && c->kind == wanted->kind)
		return NULL;
	c = board_put(b, wanted, CLAIM_WAITING, now_us);
	const struct claim *obstacle = board_obstacle(b, c, now_us);
	if (!obstacle)
		grant(b, c, now_us);
	return obstacle;
}

void board_end(struct claim_board *b, struct claim *c)
{
	if (!c)
		return;
	if (c->state == CLAIM_HELD)
		wake_others(b, c);
	entry_free(c);
}

void board_halt(struct claim_board *b, const char *project, const char *title, const char *app)
{
	const struct claim halt = { .project = project, .kind = CLAIM_HALTS, .title = title };
	cancel_others(b, &halt);
	claim_each(b, c)
		if (app && cstr_eq(c->project, project) && c->events && c->events->stopped &&
		    !follows_halt(b, c))
			c->events->stopped(c, &halt, app);
}

const char *board_describe(struct arena *a, const struct claim *c)
{
	const char *text = c->title;
	if (c->project[0] == '/')
		text = arena_printf(a, "%s of %s", text, c->project);
	if (c->user)
		text = arena_printf(a, "%s by %s", text, c->user);
	if (c->has_stopped_services)
		return arena_printf(a, "%s, which has stopped services and must finish", text);
	return c->cancel ? arena_printf(a, "%s; `%s` cancels that", text, c->cancel) : text;
}
