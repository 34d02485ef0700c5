/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/timeline/timeline.h"

#include <stdarg.h>
#include <stdio.h>

void timeline_add(struct timeline *s, int64_t unix_us, const char *fmt, ...)
{
	char text[1024];
	va_list ap;
	if (unix_us == 0)
		return;
	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof(text), words_choose(s->arena, s->words, fmt), ap);      /* truncation is fine: only people read it */
	va_end(ap);
	text[strcspn(text, "\n")] = '\0';          /* drop later lines, such as statistics */
	if (s->count == s->cap) {
		size_t cap = MAX(2 * s->cap, (size_t)16);
		struct moment *v = arena_array(s->arena, struct moment, cap);
		if (s->count > 0)
			memcpy(v, s->v, s->count * sizeof(*v));
		s->v = v;
		s->cap = cap;
	}
	size_t at = s->count++;
	for (; at > 0 && s->v[at - 1].unix_us > unix_us; at--)
		s->v[at] = s->v[at - 1];
	s->v[at] = (struct moment){ unix_us, arena_strdup(s->arena, text) };
}

void timeline_write(struct timeline *s, struct jw *w)
{
	jw_arr(w, "timeline");
	for (size_t i = 0; i < s->count; i++) {
		jw_obj(w, NULL);
		jw_time(w, "time", s->v[i].unix_us);
		jw_str(w, "event", s->v[i].what);
		jw_end(w);
	}
	jw_end(w);
}
