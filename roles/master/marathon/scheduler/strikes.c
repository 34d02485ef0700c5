/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/scheduler/strikes.h"

#include "net/base/array.h"
#include "net/base/str.h"

#define ROWS_MAX 32 /* what fails on more agents than this is broken itself */

static bool is_recent(const struct strike *row, int64_t now_us)
{
	return now_us - row->last_us < STRIKE_US;
}

static struct strike *row_of(const struct strikes *s, const char *agent_id)
{
	for (size_t i = 0; i < s->count; i++)
		if (cstr_eq(s->rows[i].agent_id, agent_id))
			return &s->rows[i];
	return NULL;
}

void strikes_drop(struct strikes *s, struct strike *row)
{
	free(row->agent_id);
	free(row->launch_error);
	*row = s->rows[--s->count];
}

void strikes_fini(struct strikes *s)
{
	for (size_t i = 0; i < s->count; i++) {
		free(s->rows[i].agent_id);
		free(s->rows[i].launch_error);
	}
	free(s->rows);
	free(s->works[0]);
	free(s->works[1]);
	*s = (struct strikes){ 0 };
}

void strikes_fail(struct strikes *s, const char *agent_id, const char *launch_error, int64_t now_us)
{
	for (size_t i = s->count; i-- > 0;)
		if (!is_recent(&s->rows[i], now_us))
			strikes_drop(s, &s->rows[i]);
	for (size_t i = 0; i < ARRAY_LEN(s->works); i++)
		if (cstr_eq(s->works[i], agent_id))
			free(MOVE(s->works[i]));

	struct strike *row = row_of(s, agent_id);
	if (!row && s->count == ROWS_MAX)
		return;
	if (!row) {
		ARRAY_GROW_ONE(s->rows, s->count);
		row = &s->rows[s->count++];
		*row = (struct strike){ .agent_id = xstrdup(agent_id), .first_us = now_us };
	}
	free(row->launch_error);
	row->launch_error = launch_error ? xstrdup(launch_error) : NULL;
	row->last_us = now_us;
	row->count++;
}

void strikes_work(struct strikes *s, const char *agent_id)
{
	struct strike *row = row_of(s, agent_id);
	if (row && row->launch_error) /* a program that crashed there may still crash again */
		strikes_drop(s, row);
	if (cstr_eq(s->works[0], agent_id) || cstr_eq(s->works[1], agent_id))
		return;
	if (s->works[0]) {
		free(s->works[1]);
		s->works[1] = s->works[0];
	}
	s->works[0] = xstrdup(agent_id);
}

const struct strike *strikes_find(const struct strikes *s, const char *agent_id, int64_t now_us)
{
	const struct strike *row = row_of(s, agent_id);
	return row && is_recent(row, now_us) ? row : NULL;
}

static bool works_somewhere(const struct strikes *s, int64_t now_us)
{
	for (size_t i = 0; i < ARRAY_LEN(s->works); i++)
		if (s->works[i] && !strikes_find(s, s->works[i], now_us))
			return true;
	return false;
}

bool strikes_shun(const struct strikes *s, const char *agent_id, int64_t now_us)
{
	const struct strike *row = strikes_find(s, agent_id, now_us);
	return row && (row->launch_error || row->count > 1) && works_somewhere(s, now_us);
}

const struct strike *strikes_culprit(const struct strikes *s, int64_t now_us)
{
	bool alone = s->count == 1 && s->rows[0].launch_error && is_recent(&s->rows[0], now_us);
	return alone && works_somewhere(s, now_us) ? &s->rows[0] : NULL;
}

bool strikes_excuse(const struct strikes *s, int64_t staged_us)
{
	return s->count == 1 && s->rows[0].launch_error && staged_us <= s->rows[0].first_us;
}
