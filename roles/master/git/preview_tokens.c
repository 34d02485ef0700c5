/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The previews' login covers their whole group, and never meets a branch's files. Those are deployed
 * by a delegate of the same maker, whose rights on the group are narrowed to the one preview.
 */
#include "net/tls/tls.h"
#include "roles/master/git/git_int.h"
#include "roles/master/iam/delegate.h"
#include "roles/master/marathon/definition/ids.h"

#define TOKEN_NAME "git.preview" /* no user can give a token this name */
#define HASH_BYTES 12

static const char *group_of(struct arena *a, const struct git_project *p)
{
	return arena_printf(a, "%s" GIT_PREVIEWS_SUFFIX, p->id);
}

/* A hash, because the preview's id may be too long for a user. */
static char *uid_for(struct arena *a, const char *parent, const char *preview)
{
	const char *both = arena_printf(a, "%s %s", parent, preview);
	char hex[2 * HASH_BYTES + 1];
	uint8_t sum[32];
	sha256(both, strlen(both), sum);
	hex_encode(sum, HASH_BYTES, hex);
	return arena_printf(a, "%s@git-preview", hex);
}

static void narrow(struct arena *a, iam_Delegation *d, const char *preview)
{
	for (size_t i = 0; i < d->rids_count; i++) {
		const char *path = strchr(d->rids[i], '/');
		if (cstr_eq(path, d->project))
			d->rids[i] = arena_printf(a, "%.*s%s", (int)(path - d->rids[i]), d->rids[i],
						  preview);
	}
	d->project = arena_strdup(a, preview);
	d->name = TOKEN_NAME;
}

/* The delegate stays the same, since an earlier release may still run with its token. */
void git_preview_token_reply(const struct git_project *p, struct http_req *r, const char *parent,
			     const char *preview)
{
	struct iam *iam = p->git->master->iam;
	iam_User own = { .uid = uid_for(&r->arena, parent, preview) }, *all = NULL;
	struct err e = { 0 };
	size_t count = 0;
	if (delegate_list(iam, &r->arena, &all, &count, &e) != 0) {
		http_reply_err(r, &e);
		return;
	}
	for (size_t i = 0; i < count; i++) {
		if (cstr_eq(all[i].uid, own.uid)) {
			delegate_renew(iam, r, own.uid);
			return;
		}
		if (cstr_eq(all[i].uid, parent))
			own.delegation = all[i].delegation;
	}
	if (!own.delegation) {
		http_reply_message(
			r, 403, "the previews' token was revoked; run `dcos compose previews on`");
		return;
	}
	narrow(&r->arena, own.delegation, preview);
	delegate_create(iam, r, &own);
}

void git_preview_tokens_drop(const struct git_project *p, bool only_ended)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct iam *iam = p->git->master->iam;
	iam_User *all = NULL;
	size_t count = 0;
	(void)delegate_list(iam, &a, &all, &count, &(struct err){ 0 }); /* nobody holds them */
	for (size_t i = 0; i < count; i++) {
		const iam_Delegation *d = all[i].delegation;
		if (cstr_eq(d->name, TOKEN_NAME) &&
		    cstr_eq(path_parent(&a, d->project), group_of(&a, p)) &&
		    !(only_ended && git_agenda_row(p->record, d->project)))
			delegate_drop(iam, all[i].uid);
	}
}
