/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/log_reason.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "net/base/time.h"
#include "roles/node/presence.h"

#define TAIL_BYTES (64 * 1024)
#define HEAD_BYTES 40             /* covers a line's time and level */
#define OUTAGE "logs wait until they can be forwarded"     /* see roles/log/logs/log_forward.c */
#define OUTAGE_OVER "logs are forwarded again"

static bool has_level(struct str line, const char *level)
{
	return memmem(line.p, MIN(line.len, (size_t)HEAD_BYTES), level, strlen(level)) != NULL;
}

/* Return the text after the role in "TIME LEVEL role: message field=value …". */
static struct str message_of(struct str line)
{
	ssize_t colon = str_find(str_from(line, MIN(line.len, (size_t)25)), ':');
	return colon < 0 ? line : str_trim(str_from(line, 25 + (size_t)colon + 1));
}

/* Notes the lines below the level ERROR that an operator still has to hear of. */
static void note_incident(struct str line, struct str message, struct log_reason *out)
{
	if (str_starts(message, STR(PRESENCE_CRASHED)))
		(void)time_parse_iso(str_cut(&line, ' '), &out->crashed_unix_us);
	else if (str_starts(message, STR(OUTAGE)))
		(void)str_put(out->error, sizeof(out->error), message);
	else if (str_starts(message, STR(OUTAGE_OVER)) && cstr_starts(out->error, OUTAGE))
		out->error[0] = '\0';
}

bool log_reason_find(struct str log, const char *role, struct log_reason *out)
{
	AUTO_FREE char *ended = xasprintf("dcos-node %s: ", role);
	bool found = false;
	out->error[0] = '\0';
	out->crashed_unix_us = 0;
	while (log.p && log.len > 0) {
		struct str line = str_cut(&log, '\n');
		struct str message = message_of(line);
		bool fatal = str_starts(line, str_of(ended));
		note_incident(line, message, out);
		if (fatal || has_level(line, " ERROR ") || has_level(line, " WARN ")) {
			struct str text = fatal ? str_from(line, strlen(ended)) : message;
			(void)snprintf(out->text, sizeof(out->text), STR_FMT, STR_ARG(text));
			out->fatal = fatal;
			out->warning = !fatal && has_level(line, " WARN ");
			if (!fatal && !out->warning)
				(void)str_put(out->error, sizeof(out->error), text);
			found = true;
		} else if (has_level(line, " INFO ") && str_starts(message, STR("ready "))) {
			found = false;
			out->error[0] = '\0';
		}
	}
	return found;
}

bool log_reason_read(const char *state_dir, const char *role, struct log_reason *out)
{
	AUTO_FREE char *path = xasprintf("%s/%s.log", state_dir, role);
	AUTO_FREE char *text = xmalloc(TAIL_BYTES);
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	struct stat st;
	if (fd < 0 || fstat(fd, &st) != 0)
		return false;
	ssize_t n = pread(fd, text, TAIL_BYTES, MAX(st.st_size - TAIL_BYTES, (off_t)0));
	return n > 0 && log_reason_find(str_n(text, (size_t)n), role, out);
}
