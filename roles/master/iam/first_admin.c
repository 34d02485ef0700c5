/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/iam/first_admin.h"

#include <stdio.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/base/rnd.h"
#include "net/protobuf/pb_util.h"
#include "proto/records.pb.h"
#include "roles/master/iam/iam_int.h"

#define WANTED_FILE "admin-wanted" /* in the state directory, until the password is printed */
#define ADMIN       "admin"
#define COMMIT_US   (30 * SEC)

int first_admin_plan(struct master *m, bool founds, struct err *e)
{
	AUTO_FREE char *wanted = node_path(&m->node, WANTED_FILE);
	AUTO_FREE char *chosen = node_path(&m->node, ACCESS_MODE_FILE);
	const char *mode = m->config.security;
	if (!cstr_eq(mode, "strict") && !cstr_eq(mode, "disabled"))
		return err_set(e, E_USAGE, "--security: unknown mode '%s'; give strict or disabled",
			       mode);
	if (!founds || m->config.only || cstr_eq(mode, "disabled") || access(chosen, F_OK) == 0)
		return 0;
	if (node_mkdirs(m->config.common.state_dir, 0755, e) != 0 ||
	    file_write_text(wanted, 0600, "", e) != 0)
		return e->code;
	return closed_remember(&m->node, true, e);
}

/* To standard output, because the log goes into bundles and to collectors. */
static void print_welcome(struct iam *iam)
{
	struct node *n = &iam->master->node;
	AUTO_FREE char *token = NULL;
	printf("The cluster requires a login; root on this machine needs none.\n"
	       "Log in as '" ADMIN "' with the password %s\n"
	       "It is not shown again; `dcos security org users update " ADMIN "` sets another.\n",
	       iam->first_password);
	if (identity_token(n, &token, &(struct err){ 0 }) == 0)
		printf("\nAs root on each agent (add --public for an agent that takes "
		       "visitors):\n\n"
		       "  (umask 077; echo %s >token)\n"
		       "  dcos-node agent --masters %s --join-token-file token\n\n",
		       token, n->ip);
	(void)fflush(stdout);
}

static void first_admin_on_closed(struct iam_commit *c, const struct err *e)
{
	struct iam *iam = c->iam;
	AUTO_FREE char *wanted = node_path(&iam->master->node, WANTED_FILE);
	if (e->code != 0) {
		LOG(ERROR, "the cluster has no administrator", "reason=\"%s\" remedy=\"%s\"",
		    e->text, "dcos security enable");
	} else {
		print_welcome(iam);
		(void)unlink(wanted); /* else the next start prints another password */
	}
	explicit_bzero(iam->first_password, sizeof(iam->first_password));
}

static struct str encoded(struct arena *a, iam_Kind kind, iam_Change change)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	change.has_kind = true;
	change.kind = kind;
	const int rc = pb_write(iam_Change_fields, &change, &bytes, NULL);
	assert(rc == 0);
	return str_n(arena_str(a, buf_view(&bytes)), bytes.len);
}

/* Changes apply in order. After an interruption, those that were made already fail harmlessly. */
void first_admin_create(struct iam *iam)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FREE char *wanted = node_path(&iam->master->node, WANTED_FILE);
	struct store *store = iam->master->store;
	struct scram_keys keys = { .rounds = SCRAM_ROUNDS };
	if (access(wanted, F_OK) != 0 || iam->first_password[0])
		return;
	typed_password_make(iam->first_password);
	rnd_bytes(keys.salt, sizeof(keys.salt));
	scram_keys_make(str_of(iam->first_password), &keys); /* no client is waiting yet */

	const iam_Change user = { .user = &(iam_User){ .uid = ADMIN,
						       .description = "Administrator",
						       .password = login_verifier(&a, &keys) } };
	const iam_Change member = { .gid = SUPERUSERS, .uid = ADMIN };
	const iam_Change strict = { .has_mode = true, .mode = iam_Mode_STRICT };
	store_propose_forget(store, rec_Op_OP_IAM, encoded(&a, iam_Kind_USER_CREATE, user));
	store_propose_forget(store, rec_Op_OP_IAM, encoded(&a, iam_Kind_USER_UPDATE, user));
	store_propose_forget(store, rec_Op_OP_IAM, encoded(&a, iam_Kind_MEMBER_ADD, member));
	iam_commit_start(iam, &iam->first_admin, encoded(&a, iam_Kind_MODE_SET, strict), COMMIT_US,
			 first_admin_on_closed);
}
