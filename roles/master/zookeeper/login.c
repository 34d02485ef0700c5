/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The cluster's access control for ZooKeeper clients, in addition to node ACLs (access.c). In a
 * strict cluster a client must authenticate with a token or a node's certificate. A user who logged
 * in with a token is "dcos:USER" in ACLs. services.c has the exceptions.
 */
#include "roles/master/iam/iam.h"
#include "roles/master/zookeeper/zookeeper_int.h"

static const struct iam *iam_of(const struct zookeeper *zk) { return zk->master ? zk->master->iam : NULL; }

bool zk_wants_login(const struct zookeeper *zk) { return iam_is_strict(iam_of(zk)); }

bool zk_client_login(struct zk_client *c, struct str auth)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct iam *iam = iam_of(c->zk);
	struct str token = auth, user = str_cut(&token, ':');
	const char *uid = iam && token.p ? access_identify(iam_access(iam), &a, token) : NULL;
	if (!uid || !str_eq_c(user, uid))
		return false;
	zk_client_is(c, STR("dcos"), user);
	c->audited = 0;
	return true;
}

/*
 * Log a decision and return it. A client may send thousands of operations in a second, so those
 * after its first read and its first change are routine.
 */
static bool audit(struct zk_client *c, const struct zk_op *op, struct str body, struct audit_line *line)
{
	struct jute j = jute_of(body);
	if (line->allowed && op->kind == ZK_OP_OTHER)
		return true;
	line->rid = "dcos:zookeeper";
	line->may = op->kind == ZK_OP_CHANGE ? MAY_UPDATE : MAY_READ;
	line->authorizer = "zookeeper";
	line->action = op->name;
	line->object = op->fields[0] == 'P' ? jute_buffer(&j) : STR("");
	line->from = c->address;
	access_audit(iam_access(iam_of(c->zk)), line, c->audited & line->may);
	c->audited |= line->allowed ? line->may : 0;
	return line->allowed;
}

static bool permit(struct zk_client *c, const struct zk_op *op, struct str body, const char *uid, const char *why)
{
	return audit(c, op, body, &(struct audit_line){ .allowed = true, .uid = uid, .reason = why });
}

bool zk_client_may(struct zk_client *c, const struct zk_op *op, struct str body)
{
	struct audit_line line = { .uid = NULL };
	if (!zk_wants_login(c->zk) || op->type == ZK_CLOSE_SESSION)
		return true;
	for (size_t i = 0; i < c->ids.count; i++) {
		if (str_eq(c->ids.rows[i].scheme, STR("super")))
			return permit(c, op, body, "super", "ZooKeeper's superuser");
		if (str_eq(c->ids.rows[i].scheme, STR("x509")))
			return permit(c, op, body, c->ids.rows[i].id.p, "has a certificate");
		if (str_eq(c->ids.rows[i].scheme, STR("dcos")))
			line.uid = c->ids.rows[i].id.p;
	}
	if (!line.uid && zk_service_may(c, op, body))
		return permit(c, op, body, NULL, "needs no login");
	if (c->service.state == ZK_SERVICE_ASKING)
		return false;                    /* not final, so the audit log gets no line yet */
	const char *permission = op->kind == ZK_OP_CHANGE ? "zookeeper:write" : "zookeeper:read";
	(void)access_allows(iam_access(iam_of(c->zk)), permission, &line);
	return audit(c, op, body, &line);
}
