/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/names.h"

#include "roles/compose/translate/target.h"

bool names_are_ids(void)
{
	const char *names = getenv("DCOS_COMPOSE_NAMES");
	return names ? !cstr_eq(names, "services") : !isatty(STDOUT_FILENO);
}

char *names_to_id(const char *name)
{
	AUTO_COMPOSE struct compose c = { 0 };
	const char *slash = strrchr(name, '/');
	if (!slash || name[0] == '/' || !slash[1])
		return NULL;
	compose_init(&c, &(struct compose_disk){ 0 }, "/");
	const char *group = arena_printf(&c.arena, "/%.*s", (int)(slash - name), name);
	return xstrdup(compose_id(&c, group, slash + 1));
}
