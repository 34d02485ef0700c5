/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Container ids, see ids.h. Rules and messages: Mesos' src/common/validation.cpp,
 * src/slave/validation.cpp.
 */
#include "roles/runtime/container/ids.h"

#include <ctype.h>

#include "net/base/buf.h"
#include "net/limits.h"

#define CHOSEN "named-"

static int check_part(const char *id, struct err *e)
{
	if (!id[0])
		return err_set(e, E_INVALID, "ID must not be empty");
	if (strlen(id) > LIMIT_CONTAINER_ID_BYTES)
		return err_set(e, E_INVALID, "ID must not be greater than %d characters", LIMIT_CONTAINER_ID_BYTES);
	if (strcmp(id, ".") == 0 || strcmp(id, "..") == 0)
		return err_set(e, E_INVALID, "'%s' is disallowed", id);
	for (const char *c = id; *c; c++) {
		if (iscntrl((unsigned char)*c) || *c == '/' || *c == '\\')
			return err_set(e, E_INVALID, "'%s' contains invalid characters", id);
		if (*c == '.' || *c == ' ')
			return err_set(e, E_INVALID, "'ContainerID.value' '%s' contains invalid characters", id);
	}
	return 0;
}

int container_id_check(const mesos_v1_ContainerID *id, struct err *e)
{
	int depth = 0;
	for (; id; id = id->parent, depth++) {
		if (depth == LIMIT_CONTAINER_DEPTH)
			return err_set(e, E_TOOBIG,
				       "containers can be nested at most %d levels deep",
				       LIMIT_CONTAINER_DEPTH);
		if (check_part(id->value, e) != 0)
			return depth == 0 ? e->code : err_wrap(e, "'ContainerID.parent' is invalid");
	}
	return 0;
}

char *container_id_text(struct arena *a, const mesos_v1_ContainerID *id)
{
	char *text = id->value;
	for (id = id->parent; id; id = id->parent)
		text = arena_printf(a, "%s.%s", id->value, text);
	return text;
}

mesos_v1_ContainerID *container_id_read(struct arena *a, const char *text)
{
	mesos_v1_ContainerID *id = NULL;
	for (struct str rest = str_of(text); rest.p; ) {
		mesos_v1_ContainerID *inner = arena_new(a, mesos_v1_ContainerID);
		*inner = (mesos_v1_ContainerID){ .value = arena_str(a, str_cut(&rest, '.')), .parent = id };
		id = inner;
	}
	return id;
}

const char *container_id_own(const char *text)
{
	const char *dot = strrchr(text, '.');
	return dot ? dot + 1 : text;
}

size_t container_id_parent(const char *text)
{
	const char *dot = strrchr(text, '.');
	return dot ? (size_t)(dot - text) : 0;
}

static bool is_uuid(const char *name, size_t len) { return len == 36 && strspn(name, "0123456789abcdef-") == 36; }

char *container_id_path(const char *text)
{
	AUTO_BUF struct buf path = BUF_INIT;
	struct str rest = str_of(text);
	struct str top = str_cut(&rest, '.');
	buf_printf(&path, "%s" STR_FMT, is_uuid(top.p, top.len) ? "" : CHOSEN, STR_ARG(top));
	while (rest.p) {
		struct str part = str_cut(&rest, '.');
		buf_printf(&path, "/mesos/" STR_FMT, STR_ARG(part));
	}
	return buf_take(&path);
}

const char *container_id_of_path(const char *name)
{
	return is_uuid(name, strlen(name)) ? name : cstr_starts(name, CHOSEN) ? name + strlen(CHOSEN) : NULL;
}
