/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/names.h"

#include "roles/compose/translate/target.h"

#define NOT_IN_JOBS "/_ABCDEFGHIJKLMNOPQRSTUVWXYZ"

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

char *names_to_job(const char *name)
{
	AUTO_COMPOSE struct compose c = { 0 };
	AUTO_BUF struct buf id = BUF_INIT;
	const char separator = strchr(name, '/') ? '/' : '.';
	if (!strchr(name, separator) || !strpbrk(name, NOT_IN_JOBS) ||
	    name[strspn(name, NOT_IN_JOBS "abcdefghijklmnopqrstuvwxyz0123456789.-")])
		return xstrdup(name);
	compose_init(&c, &(struct compose_disk){ 0 }, "/");
	for (struct str rest = str_of(name); rest.p;) {
		const char *part = arena_str(&c.arena, str_cut(&rest, separator));
		if (!part[0])
			return xstrdup(name);
		buf_printf(&id, "%s%s", id.len > 0 ? "." : "", compose_id(&c, "/", part) + 1);
	}
	return xstrdup(buf_cstr(&id));
}
