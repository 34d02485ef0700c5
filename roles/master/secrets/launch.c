/* SPDX-License-Identifier: Apache-2.0 */
/* Resolves secret references at launch, so each new task gets the current values. */
#include "net/base/log.h"
#include "net/limits.h"
#include "net/protobuf/pb_util.h"
#include "net/tls/bcrypt.h"
#include "net/tls/tls.h"
#include "proto/cluster.pb.h"
#include "roles/master/domains/domains.h"
#include "roles/master/iam/workload.h"
#include "roles/master/kv/table.h"
#include "roles/master/marathon/stored/version_rows.h"
#include "roles/master/secrets/definitions.h"
#include "roles/master/secrets/sealed.h"
#include "roles/master/secrets/secrets_int.h"
#include "roles/mesos/secrets.h"
#include "roles/mesos/task_cause.h"

#define HASHES_MAX 2                     /* per task: each takes a millisecond of the loop */

struct secret_store *secret_store_new(struct master *m)
{
	struct secret_store *v = xcalloc(1, sizeof(*v));
	v->master = m;
	if (identity_derive(&m->node, IDENTITY_CLUSTER, "secrets", v->key, &v->trouble) != 0)
		LOG(ERROR, "no secrets can be read", "reason=%s", v->trouble.text);
	return v;
}

void secret_store_free(struct secret_store *v)
{
	if (v)
		explicit_bzero(v->key, sizeof(v->key));
	free(v);
}

bool secret_store_is_sealed(struct kv_txn *state)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	keyval_Item item;
	struct err e = { 0 };
	return table_get(state, &a, SECRET_SEAL, &item, &e) == 0;
}

struct lookup {
	struct secret_store *secret_store;
	struct kv_txn *txn;
	struct arena *arena;
	const char *framework, *service, *task;          /* task: "FRAMEWORK/TASK" */
	size_t bytes;                    /* of all values so far */
	size_t hashes;
	const mesos_v1_Secret *files;    /* the task's, or NULL */
	bool failed;
};

/* Generates an identity token for the task; these are not stored. */
static int prove(struct lookup *l, mesos_v1_Secret *s, struct err *e)
{
	struct str text;
	const char *app = arena_printf(l->arena, "/%s", l->service + (l->service[0] == '/'));
	int rc = workload_proof(l->secret_store->master->iam, s->reference->name + strlen(SECRET_IDENTITY), l->framework, l->task, app, &text, e);
	if (rc != 0)
		return rc;
	s->value = arena_new(l->arena, mesos_v1_Secret_Value);
	s->value->data = pb_bytes_put(l->arena, text);
	return 0;
}

static int give(struct lookup *l, mesos_v1_Secret *s, struct str value, struct err *e)
{
	if ((l->bytes += value.len) > LIMIT_TASK_SECRETS_BYTES)
		return err_set(e, E_TOOBIG, "the task's secrets total more than %d bytes", LIMIT_TASK_SECRETS_BYTES);
	s->value = arena_new(l->arena, mesos_v1_Secret_Value);
	s->value->data = pb_bytes_put(l->arena, value);
	return 0;
}

static int give_files(struct lookup *l, mesos_v1_Secret *s, struct err *e)
{
	AUTO_BUF struct buf trees = BUF_INIT;
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *version = s->reference->name + strlen(SECRET_FILES);
	rec_App row;
	if (version_read(l->txn, &a, l->service, version, &row, e) != 0)
		return err_wrap(e, "read version %s of %s", version, l->service);
	definition_open(l->secret_store, &a, &row);
	int rc = version_write_files(&row, &trees, e);
	return rc != 0 ? rc : give(l, s, buf_view(&trees), e);
}

/* Who may ask for it is decided with the definition (host_needs.c) or the launch (approve.c). */
static int give_bundle(struct lookup *l, mesos_v1_Secret *s, struct err *e)
{
	AUTO_BUF struct buf text = BUF_INIT;
	domains_write_secret(l->secret_store->master->domains, &text);
	return give(l, s, buf_view(&text), e);
}

/* Replaces a value by its hash. The salt is stable, so a file changes only with its secret. */
static int hash(struct lookup *l, const char *name, pb_bytes_array_t **value, struct err *e)
{
	struct str key = str_n((const char *)l->secret_store->key, sizeof(l->secret_store->key));
	uint8_t salt[32];
	char text[BCRYPT_TEXT];
	if (++l->hashes > HASHES_MAX)
		return err_set(e, E_TOOBIG, "a task can have at most %d hashed secrets", HASHES_MAX);
	hmac_sha256(key, str_of(arena_printf(l->arena, "bcrypt salt of %s", name)), salt);
	if (!bcrypt_quick(str_n((const char *)(*value)->bytes, (*value)->size), salt, text))
		return err_set(e, E_INVALID, "secret '%s' cannot be hashed: bcrypt takes text of at most "
			       "%d bytes", name, BCRYPT_PASSWORD_MAX);
	*value = pb_bytes_put(l->arena, str_of(text));
	return 0;
}

static int give_sealed(struct lookup *l, mesos_v1_Secret *s, struct err *e)
{
	struct str value;
	if (sealed_open(l->secret_store, l->arena, l->service, s->reference->name, &value, e) != 0)
		return e->code;
	pb_bytes_array_t *bytes = pb_bytes_put(l->arena, value);
	int rc = s->reference->key ? hash(l, s->reference->name, &bytes, e) : 0;
	return rc != 0 ? rc : give(l, s, pb_bytes_view(bytes), e);
}

static int look_up(struct lookup *l, mesos_v1_Secret *s, struct err *e)
{
	keyval_Item item;
	rec_Secret secret;
	char *key = secret_key(l->arena, str_of(s->reference->name));
	if (cstr_starts(s->reference->name, SECRET_IDENTITY))
		return prove(l, s, e);
	if (s == l->files && cstr_starts(s->reference->name, SECRET_FILES))
		return give_files(l, s, e);
	if (secret_store_is_sealed(l->txn))
		return err_set(e, E_DENIED, SEALED_TEXT);
	if (cstr_eq(s->reference->name, SECRET_EDGE))
		return give_bundle(l, s, e);
	if (s->reference->key && !cstr_eq(s->reference->key, "bcrypt"))
		return err_set(e, E_UNSUPPORTED,
			       "secret '%s' has no keys: remove the key from the reference",
			       s->reference->name);
	if (cstr_starts(s->reference->name, SECRET_SEALED))
		return give_sealed(l, s, e);
	int rc = secret_check_space(key, l->service, e);
	if (rc == 0)
		rc = table_get(l->txn, l->arena, key, &item, e);
	if (rc == E_NOTFOUND)
		return err_set(e, E_NOTFOUND, SAYS_SECRET_BEFORE "%s" SAYS_SECRET_MISSING, s->reference->name);
	if (rc == 0)
		rc = secret_open(l->secret_store->key, &item, l->arena, &secret, e);
	if (rc == 0)
		rc = secret_for_task(key, l->arena, &secret.value, e);
	if (rc == 0 && s->reference->key)
		rc = hash(l, s->reference->name, &secret.value, e);
	if (rc == 0 && (l->bytes += secret.value->size) > LIMIT_TASK_SECRETS_BYTES)
		rc = err_set(e, E_TOOBIG, "the task's secrets total more than %d bytes", LIMIT_TASK_SECRETS_BYTES);
	if (rc != 0)
		return rc;
	s->value = arena_new(l->arena, mesos_v1_Secret_Value);
	s->value->data = secret.value;
	return 0;
}

static void fill_in(void *arg, mesos_v1_Secret *s)
{
	struct lookup *l = arg;
	struct err e = l->secret_store->trouble;
	if (!s->reference || (e.code == 0 && look_up(l, s, &e) == 0))
		return;
	s->dcos_missing = arena_strdup(l->arena, e.text);
	l->failed = true;
}

bool secret_store_fill(struct secret_store *v, struct kv_txn *txn, struct arena *a, const mesos_v1_FrameworkInfo *framework, mesos_v1_TaskInfo *task)
{
	struct lookup l = {
		.secret_store = v, .txn = txn, .arena = a, .service = secrets_space(framework, task), .framework = framework->id ? framework->id->value : NULL,
		.task = arena_printf(a, "%s/%s", framework->id ? framework->id->value : "", task->task_id ? task->task_id->value : ""),
		.files = task->dcos_files,
	};
	secrets_each(mesos_v1_TaskInfo_fields, task, fill_in, &l);
	return !l.failed;
}

int secret_store_value(struct secret_store *v, struct arena *a, const char *app_id, const char *source, struct str *out, struct err *e)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	mesos_v1_Secret s = { .reference = &(mesos_v1_Secret_Reference){ .name = (char *)source } };
	if (v->trouble.code != 0 || cstr_starts(source, SECRET_IDENTITY) || cstr_eq(source, SECRET_EDGE))
		return err_set(e, E_DENIED, "secret '%s' cannot be read", source);
	if (store_read(v->master->store, &txn, e) != 0 ||
	    look_up(&(struct lookup){ .secret_store = v, .txn = txn, .arena = a, .service = app_id }, &s, e) != 0)
		return e->code;
	*out = pb_bytes_view(s.value->data);
	return 0;
}

void secret_store_launch(struct secret_store *v, struct rpc_peer *agent, struct str launch)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	AUTO_BUF struct buf out = BUF_INIT;
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e = { 0 };
	dcos_TaskLaunch msg;
	int rc = pb_read(&arena, dcos_TaskLaunch_fields, launch, &msg, &e);
	if (rc == 0)
		rc = store_read(v->master->store, &txn, &e);
	if (rc == 0) {
		(void)secret_store_fill(v, txn, &arena, msg.framework, msg.task);
		rc = pb_write(dcos_TaskLaunch_fields, &msg, &out, &e);
	}
	if (rc != 0)
		LOG(ERROR, "launching a task without its secrets", "reason=%s", e.text);
	rpc_send(agent, dcos_Method_TASK_LAUNCH, rc == 0 ? buf_view(&out) : launch);
}
