/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/access/callers.h"

#include "net/base/log.h"
#include "roles/node/access/policy.h"

static bool audits_permitted;

void callers_audit_permitted(bool on) { audits_permitted = on; }

/* name: of the certificate; NULL: there is none. */
static const char *caller_of(const struct rpc_peer *p, const char *name)
{
	if (!rpc_peer_is_trusted(p))
		return CALLER_STRANGER;
	if (!name)
		return CALLER_LOCAL;
	return cstr_starts(name, "master/") ? CALLER_MASTER : CALLER_NODE;
}

static void audit(const struct rpc_peer *p, const char *name, const char *method,
		  const struct permission *needed, bool allowed, const char *why)
{
	enum log_level level = !allowed || (audits_permitted && name) ? LOG_INFO : LOG_DEBUG;
	char from[SOCK_ADDR_TEXT];
	struct sock_addr addr;
	if (level > log_get_level())
		return;
	rpc_peer_addr(p, &addr);
	sock_addr_host(&addr, from);
	log_write(level, "audit",
		  "result=%s uid=\"%s\" action=\"%s\" rid=\"%s\" permission=%s authorizer=rpc srcip=%s reason=\"%s\"",
		  allowed ? "allow" : "deny", name ? name : "anonymous", method, needed->rid,
		  may_name(needed->action), from, why);
}

int callers_authorize(const struct rpc_peer *p, const struct rpc_method *m, struct err *e)
{
	const struct permission *needed = permission_find(m->permission);
	struct reason why;
	char text[256];
	if (!needed || needed->by != BY_RPC)
		return err_set(e, E_DENIED, "RPC method %s has an unknown permission", m->name);
	const char *name = rpc_peer_name(p, text, sizeof(text)) ? text : NULL;
	bool allowed = policy_allows(policy_of_callers(), caller_of(p, name), needed->rid, needed->action, &why);
	audit(p, name, m->name, needed, allowed, why.text);
	if (allowed)
		return 0;
	if (!rpc_peer_is_trusted(p))
		return err_set(e, E_UNAUTHORIZED,
			       "RPC method %s needs a certificate of this cluster; join it first", m->name);
	return err_set(e, E_DENIED, "only masters may call %s; run the command as root on a master", m->name);
}
