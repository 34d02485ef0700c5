/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/api/http_auth.h"

#include <stdlib.h>

#include "net/base/log.h"
#include "roles/mesos/credentials.h"
#include "roles/node/access/access.h"

int agent_auth_read(struct agent *a, struct err *e)
{
	struct agent_config *c = &a->config;
	if (c->http_credentials) {
		a->credentials = xcalloc(1, sizeof(*a->credentials));
		return credentials_read(c->http_credentials, a->credentials, e);
	}
	if (!c->authenticate_http_readonly && !c->authenticate_http_readwrite)
		return 0;
	/* Masters read the same variables, and an agent may share their environment. */
	if (!getenv("MESOS_AUTHENTICATE_HTTP_READONLY") && !getenv("MESOS_AUTHENTICATE_HTTP_READWRITE"))
		return err_set(e, E_USAGE, "--authenticate-http-%s needs --http-credentials",
			       c->authenticate_http_readonly ? "readonly" : "readwrite");
	LOG(WARN, "ignoring MESOS_AUTHENTICATE_HTTP_*", "reason=%s", "--http-credentials is not set");
	c->authenticate_http_readonly = c->authenticate_http_readwrite = false;
	return 0;
}

void agent_auth_free(struct agent *a)
{
	if (a->credentials)
		credentials_fini(a->credentials);
	free(MOVE(a->credentials));
}

const char *agent_auth_principal(void *agent, struct http_req *r)
{
	const struct credentials *known = ((const struct agent *)agent)->credentials;
	return known ? credentials_check(known, &r->arena, http_req_header(r, "Authorization")) : NULL;
}

/* The realm that this route needs now, or NULL. Executors have tokens of their own. */
static const char *realm_of(const struct agent_config *c, const struct route *row)
{
	struct str path = str_of(row->path);
	if (cstr_eq(row->permission, "agent:executor") || str_ends(path, STR("/health")) ||
	    str_ends(path, STR("/version")))
		return NULL;
	if (row->methods & POST)
		return c->authenticate_http_readwrite ? "mesos-agent-readwrite" : NULL;
	return c->authenticate_http_readonly ? "mesos-agent-readonly" : NULL;
}

static void refuse(struct http_req *r)
{
	const struct agent *a = r->arg;
	http_set_header(r, "WWW-Authenticate", "Basic realm=\"%s\"", realm_of(&a->config, r->route));
	http_reply(r, 401, NULL, STR(""));
}

const struct route *agent_auth_guard(void *agent, struct http_req *r)
{
	static const struct route refusal = { .fn = refuse, .body_max = HTTP_BODY_STREAM };
	const struct agent *a = agent;
	if (!realm_of(&a->config, r->route) || agent_auth_principal(agent, r))
		return NULL;
	/* The other roles of this node read the agent's state as root. */
	return cstr_eq(access_subject(a->door, r).uid, LOCAL_ROOT) ? NULL : &refusal;
}
