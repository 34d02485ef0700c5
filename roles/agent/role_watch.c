/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/role_watch.h"

#include <unistd.h>

#include "roles/node/machine/boot.h"
#include "roles/node/machine/versions.h"
#include "roles/node/presence.h"

/* The masters miss a master by themselves, and `log` asks the edge. */
static const char *const watched[] = { "dns", "lb", "log", "registry" };

static const char *trouble_of(const char *role)
{
	AUTO_FREE char *settings = xasprintf(CONF_DIR "/%s.conf", role);
	const struct presence p = presence_of(INSTALLED_STATE_DIR, role);
	if (access(settings, F_OK) != 0)
		return NULL;
	if (!p.role[0])
		return "does not run";
	if (!cstr_eq(role, "log"))
		return NULL;
	return !p.alive ? "has died" : p.hangs ? "hangs" : NULL;
}

static void role_watch_on_look(struct problem_report *r)
{
	AUTO_BUF struct buf cause = BUF_INIT;
	for (size_t i = 0; i < ARRAY_LEN(watched); i++) {
		const char *trouble = trouble_of(watched[i]);
		if (trouble)
			buf_printf(&cause, "%sits role '%s' %s", cause.len > 0 ? ", " : "",
				   watched[i], trouble);
	}
	if (cause.len > 0)
		problem_report_add(r, "component-down", r->node->hostname, buf_cstr(&cause));
}

void role_watch_start(struct problem_report *r, struct node *n)
{
	if (cstr_eq(n->config->state_dir, INSTALLED_STATE_DIR))
		problem_report_start(r, n, role_watch_on_look);
}
