/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The cluster's access control for ZooKeeper clients, in addition to node ACLs (access.c). In a
 * strict cluster a client must authenticate with a token or a node's certificate. A user who logged
 * in with a token is "dcos:USER" in ACLs. services.c has the exceptions.
 */
#include "net/base/log.h"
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
 * Log a permitted operation and return true. A client may send thousands in a second, so only its
 * first read and its first change have the level INFO.
 */
static bool permit(struct zk_client *c, const struct zk_op *op, const char *uid, const char *why)
{
	AUTO_BUF struct buf name = BUF_INIT;
	enum may may = op->kind == ZK_OP_CHANGE ? MAY_UPDATE : MAY_READ;
	enum log_level level = c->audited & may ? LOG_DEBUG : LOG_INFO;
	if (op->kind == ZK_OP_OTHER || level > log_get_level())
		return true;
	c->audited |= may;
	buf_json_cstr(&name, uid);
	log_write(level, "audit",
		  "result=allow uid=%s action=\"%s\" rid=dcos:zookeeper permission=%s authorizer=zookeeper "
		  "client=%s reason=\"%s\"", buf_cstr(&name), op->name, may_name(may), c->address, why);
	return true;
}

bool zk_client_may(struct zk_client *c, const struct zk_op *op, struct str body)
{
	const char *uid = NULL;
	if (!zk_wants_login(c->zk) || op->type == ZK_CLOSE_SESSION)
		return true;
	for (size_t i = 0; i < c->ids.count; i++) {
		if (str_eq(c->ids.rows[i].scheme, STR("super")))
			return permit(c, op, "super", "ZooKeeper's superuser");
		if (str_eq(c->ids.rows[i].scheme, STR("x509")))
			return permit(c, op, c->ids.rows[i].id.p, "has a certificate");
		if (str_eq(c->ids.rows[i].scheme, STR("dcos")))
			uid = c->ids.rows[i].id.p;
	}
	if (!uid && zk_service_may(c, op, body))
		return permit(c, op, "anonymous", "needs no login");
	if (c->service.state == ZK_SERVICE_ASKING)
		return false;                    /* not final, so the audit log gets no line yet */
	const char *permission = op->kind == ZK_OP_CHANGE ? "zookeeper:write" : "zookeeper:read";
	return access_allows(iam_access(iam_of(c->zk)), uid, permission, c->address) &&
	       permit(c, op, uid, "granted");
}
