/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/quorum/own_client.h"

#include <signal.h>

#include "net/base/file.h"
#include "roles/master/master.h"
#include "roles/node/access/root_token.h"

#define NOWHERE "/proc/none" /* the client must neither find root's settings nor store any */

char *own_client_root_token(struct master *m)
{
	return root_token_read(str_of(store_cluster_id(m->store)));
}

int own_client_start(struct master *m, const char *token, struct child_spec spec, struct child *c,
		     void (*exited)(struct child *c, int wait_status), struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	char *envp[] = {
		arena_printf(&a, "DCOS_URL=http://%s:%u", m->node.ip, m->config.adminrouter_port),
		arena_printf(&a, "DCOS_ACS_TOKEN=%s", token ? token : ""),
		"DCOS_DIR=" NOWHERE,
		"HOME=" NOWHERE,
		NULL,
	};
	spec.envp = envp;
	spec.pdeathsig = SIGKILL;
	return child_start(m->node.loop, c, &spec, exited, e);
}
