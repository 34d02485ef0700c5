/* SPDX-License-Identifier: Apache-2.0 */
/* Derives a task's log rotation limits from flags and environment, see log_rules.h. */
#include "roles/agent/log_rules.h"

#include "net/base/parse.h"
#include "net/limits.h"

#define BYTES_MIN (4 * KIB)

static struct str find(const dcos_ContainerSpec *s, const char *name)
{
	size_t len = strlen(name);
	for (size_t i = 0; i < s->env_count; i++)
		if (strncmp(s->env[i], name, len) == 0 && s->env[i][len] == '=')
			return str_of(s->env[i] + len + 1);
	return str_n(NULL, 0);
}

static int read_size(const dcos_ContainerSpec *s, const char *name, int64_t *out, struct err *e)
{
	struct str text = str_trim(find(s, name));
	if (!text.p)
		return 0;
	if (!parse_size(text, out) || *out < BYTES_MIN)
		return err_set(e, E_INVALID,
			       "%s: expected a size of at least 4KB, such as 10MB, got '" STR_FMT
			       "'",
			       name, STR_ARG(text));
	return 0;
}

/* Reads the "rotate N" line from logrotate options and ignores the other lines. */
static int read_options(const dcos_ContainerSpec *s, const char *name, int64_t *out, struct err *e)
{
	struct str rest = find(s, name);
	while (rest.p) {
		struct str line = str_trim(str_cut(&rest, '\n'));
		struct str word = str_cut(&line, ' ');
		if (!str_eq(word, STR("rotate")))
			continue;
		line = str_trim(line.p ? line : STR(""));
		if (!str_i64(line, out) || *out < 0 || *out > LIMIT_LOG_FILES)
			return err_set(e, E_INVALID,
				       "%s: rotate expects a number from 0 to %d, got '" STR_FMT "'",
				       name, LIMIT_LOG_FILES, STR_ARG(line));
	}
	return 0;
}

static int read_stream(struct arena *a, const dcos_ContainerSpec *s, const char *stream, int64_t bytes, int64_t files,
		       dcos_ContainerLog **out, struct err *e)
{
	int64_t asked = bytes;
	/* An invalid value under this name is ignored, so that stored apps with one still start. */
	const char *name = arena_printf(a, "CONTAINER_LOGGER_LOGROTATE_MAX_%s_SIZE", stream);
	if (read_size(s, name, &asked, &(struct err){ 0 }) == 0)
		bytes = asked;
	int rc = read_size(s, arena_printf(a, "CONTAINER_LOGGER_MAX_%s_SIZE", stream), &bytes, e);
	if (rc == 0)
		rc = read_options(s, arena_printf(a, "CONTAINER_LOGGER_LOGROTATE_%s_OPTIONS", stream), &files, e);
	*out = arena_new(a, dcos_ContainerLog);
	**out = (dcos_ContainerLog){ .has_max_bytes = true, .max_bytes = bytes, .has_files = true, .files = (uint32_t)files };
	return rc;
}

int log_rules_build(struct arena *a, int64_t bytes, int64_t files, dcos_ContainerSpec *out, struct err *e)
{
	int rc = read_stream(a, out, "STDOUT", bytes, files, &out->log_stdout, e);
	return rc != 0 ? rc : read_stream(a, out, "STDERR", bytes, files, &out->log_stderr, e);
}
