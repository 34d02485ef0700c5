/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/install/aliases.h"

#include <errno.h>

#include "roles/node/machine/components.h"
#include "roles/node/node.h"

/* Not UNIT_DIR: releases before 0.4.0 stop each unit there that they do not know. */
#define ALIAS_PARENT "/usr/local/lib/systemd"
#define ALIAS_DIR    ALIAS_PARENT "/system"

static bool has_alias(const struct component *c, unsigned kinds)
{
	return c->place == ON_ALL || (c->place == ON_MASTERS && has_master(kinds)) ||
	       (c->place == ON_AGENTS && has_agent(kinds));
}

/* The file of the unit that contains `c`; NULL if there is none, or if `c` is that unit. */
static const char *target_of(struct arena *a, const struct component *c, unsigned kinds)
{
	for (const struct service *s = services; s->unit; s++) {
		if (!service_runs_on(s, kinds) || !cstr_eq(s->role, c->role))
			continue;
		const char *unit = arena_printf(a, "%s.service", s->unit);
		return cstr_eq(unit, c->unit) ? NULL : arena_printf(a, UNIT_DIR "/%s", unit);
	}
	return NULL;
}

/* Whether the path is free, or holds an alias of ours. */
static bool is_ours(const char *path)
{
	char target[sizeof(UNIT_DIR "/dcos-")] = "";
	if (readlink(path, target, sizeof(target) - 1) < 0)
		return errno == ENOENT;
	return cstr_eq(target, UNIT_DIR "/dcos-");
}

void aliases_write(unsigned kinds)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err ignored;
	if (kinds != 0)
		(void)node_mkdirs(ALIAS_DIR, 0755, &ignored);
	for (const struct component *c = components; c->unit; c++) {
		const char *path = arena_printf(&a, ALIAS_DIR "/%s", c->unit);
		const char *target = has_alias(c, kinds) ? target_of(&a, c, kinds) : NULL;
		if (!is_ours(path))
			continue;
		if (target)
			(void)link_replace(target, path, &ignored);
		else
			(void)unlink(path);
	}
	if (kinds == 0 && rmdir(ALIAS_DIR) == 0)
		(void)rmdir(ALIAS_PARENT);
}
