/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/mesos/task_cause.h"

#include <signal.h>

/* clang-format off */
static const struct wording {
	enum task_cause_kind kind;
	const char *code, *start;
	const char *from, *to; /* what surrounds the detail; NULL: the line's own end */
} wordings[] = {
	{ CAUSE_LAUNCH,  "launch",  SAYS_LAUNCH_FAILED,                             ": ", NULL },
	{ CAUSE_MEMORY,  "memory",  SAYS_OUT_OF_MEMORY,                             ": ", NULL },
	{ CAUSE_HEALTH,  "health",  SAYS_CHECK_FAILED,                              ": ", NULL },
	{ CAUSE_HEALTH,  "health",  SAYS_CHECK_KILLED,                              ": ", " (Command " },
	{ CAUSE_IMAGE_VOLUMES, "machine", SAYS_IMAGE_VOLUMES,                       NULL, NULL },
	/* Mesos' own words */
	{ CAUSE_MACHINE, "machine", "Executor terminated",                          NULL, NULL },
	{ CAUSE_MACHINE, "machine", "Unreachable agent re-reregistered",            NULL, NULL },
	{ CAUSE_MACHINE, "machine", "Agent has been marked gone",                   NULL, NULL },
	{ CAUSE_MACHINE, "machine", "Task is unknown to the agent",                 NULL, NULL },
	{ CAUSE_MACHINE, "machine", "Reconciliation: ",                             NULL, NULL },
	{ CAUSE_OTHER,   "other",   "",                                             NULL, NULL },
};
/* clang-format on */

/* These two leave *text as it is, and return false, if it lacks the mark. */
static bool keep_after(struct str *text, const char *mark)
{
	const char *at = mark ? memmem(text->p, text->len, mark, strlen(mark)) : NULL;
	if (at)
		*text = str_from(*text, (size_t)(at - text->p) + strlen(mark));
	return at != NULL;
}

static bool keep_before(struct str *text, const char *mark)
{
	const char *at = mark ? memmem(text->p, text->len, mark, strlen(mark)) : NULL;
	if (at)
		text->len = (size_t)(at - text->p);
	return at != NULL;
}

struct task_cause task_cause_of(const char *message)
{
	struct str line = message ? str_n(message, strcspn(message, "\n")) : STR("");
	const struct wording *w = wordings;
	while (!str_starts(line, str_of(w->start)))
		w++;
	struct task_cause cause = { w->kind, w->code, line, STR(""),
				    str_ends(line, STR(SAYS_NODE_IS_SHORT)) };
	(void)keep_after(&cause.detail, w->from);
	(void)keep_before(&cause.detail, w->to);
	if (keep_after(&line, SAYS_SECRET_BEFORE) && keep_before(&line, SAYS_SECRET_MISSING))
		cause.secret = line;
	return cause;
}

int task_cause_exit_code(const char *message)
{
	struct task_cause cause = task_cause_of(message);
	uint64_t status;
	if (cause.kind == CAUSE_MEMORY)
		return 128 + SIGKILL;
	if (keep_after(&cause.detail, SAYS_EXITED) && str_u64(cause.detail, &status) &&
	    status <= 255)
		return (int)status;
	if (keep_after(&cause.detail, SAYS_SIGNALLED))
		for (int number = 1; number <= SIGSYS; number++)
			if (str_starts(cause.detail, str_of(strsignal(number))))
				return 128 + number;
	return 1;
}
