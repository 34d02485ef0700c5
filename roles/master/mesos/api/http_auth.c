/* SPDX-License-Identifier: Apache-2.0 */
/*
 * HTTP basic authentication (RFC 7617) of Mesos' endpoints in three realms, each with a flag. Principals and secrets are those of
 * --credentials, which drivers use with CRAM-MD5, too. Source: Mesos' master.cpp (routes, initialize) and libprocess'
 * BasicAuthenticator.
 */
#include "roles/master/iam/iam.h"
#include "roles/master/mesos/mesos_int.h"

enum realm { REALM_NONE, REALM_SCHEDULER, REALM_READONLY, REALM_READWRITE, REALM_COUNT };

static const struct {
	const char *name;
	size_t wanted;               /* offset of its bool in struct master_config */
} realms[REALM_COUNT] = {
	[REALM_SCHEDULER] = { "mesos-master-scheduler", offsetof(struct master_config, authenticate_http_frameworks) },
	[REALM_READONLY]  = { "mesos-master-readonly",  offsetof(struct master_config, authenticate_http_readonly) },
	[REALM_READWRITE] = { "mesos-master-readwrite", offsetof(struct master_config, authenticate_http_readwrite) },
};

static bool wanted(const struct master_config *c, enum realm realm)
{
	return realm != REALM_NONE && *(const bool *)((const char *)c + realms[realm].wanted);
}

/* Mesos assigns realms by path, not by method, so reading a writable path is REALM_READWRITE. */
static enum realm realm_of(const struct route *row)
{
	static const char *const changed_too[] = { "/logging/toggle", "/maintenance/schedule", "/quota", "/weights" };
	if (strcmp(row->permission, "public") == 0)
		return REALM_NONE;
	if (strcmp(row->permission, "mesos:scheduler") == 0)
		return REALM_SCHEDULER;
	if (cstr_starts(row->path, "/kv/"))      /* not of Mesos; one permission covers all methods */
		return row->methods == GET ? REALM_READONLY : REALM_READWRITE;
	for (size_t i = 0; i < ARRAY_LEN(changed_too); i++)
		if (str_ends(str_of(row->path), str_of(changed_too[i])))
			return REALM_READWRITE;
	return permission_find(row->permission)->action == MAY_READ ? REALM_READONLY : REALM_READWRITE;
}

const char *http_auth_principal(const struct mesos *ms, struct http_req *r)
{
	if (!wanted(&ms->master->config, realm_of(r->route)))
		return NULL;
	return credentials_check(&ms->credentials, &r->arena, http_req_header(r, "Authorization"));
}

/* ---- the route guard ---- */

static void refuse(struct http_req *r)
{
	http_set_header(r, "WWW-Authenticate", "Basic realm=\"%s\"", realms[realm_of(r->route)].name);
	http_reply(r, 401, NULL, STR(""));
}

/* Discard the body of a refused request. */
static const struct route refusal = { .fn = refuse, .body_max = HTTP_BODY_STREAM };

const struct route *http_auth_guard(void *ms, struct http_req *r)
{
	const struct master *m = ((const struct mesos *)ms)->master;
	enum realm realm = realm_of(r->route);
	if (!wanted(&m->config, realm) || http_auth_principal(ms, r))
		return NULL;
	/* The log role of this node reads the metrics as root. */
	bool is_root = cstr_eq(access_subject(mesos_door(ms), r).uid, LOCAL_ROOT);
	return realm == REALM_READONLY && is_root ? NULL : &refusal;
}

const char *http_auth_known(void *ms, struct http_req *r)
{
	return credentials_check(&((const struct mesos *)ms)->credentials, &r->arena, http_req_header(r, "Authorization"));
}

const struct access_door *mesos_door(const struct mesos *ms) { return iam_door(ms->master->iam, IAM_MESOS); }

bool mesos_permits(struct http_req *r, enum mesos_action action, const char *object)
{
	return access_permits_action(mesos_door(r->arg), r, action, object);
}

int mesos_read_credentials(struct mesos *ms, struct err *e)
{
	const struct master_config *c = &ms->master->config;
	if (acls_read(c->acls, &ms->acls, e) != 0)
		return e->code;
	if (mesos_door(ms))
		access_use_acls(mesos_door(ms)->access, ms->acls);
	if (c->credentials)
		return credentials_read(c->credentials, &ms->credentials, e);
	for (enum realm realm = REALM_NONE; realm < REALM_COUNT; realm++)
		if (wanted(c, realm))
			return err_set(e, E_USAGE, "authentication for '%s' needs --credentials",
				       realms[realm].name);
	return 0;
}
