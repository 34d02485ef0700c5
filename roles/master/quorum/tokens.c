/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/quorum/tokens.h"

#include "roles/node/identity/identity_files.h"

#define TIMED              "00000000"
#define REVOKED            "ffffffff"
#define KEY_DIGITS         64
#define ID_DIGITS          12
#define LASTING_ID         "lasting"
#define LIFE_MIN_US        MINUTE
#define MASTER_LIFE_MAX_US (30 * DAY)
#define AGENT_LIFE_MAX_US  (366 * DAY)
#define TIMED_MAX          (LIMIT_MASTER_TOKENS / 2) /* leaves room for masters and revocations */

/* The rows that are neither expired nor spent. */
struct token_rows {
	struct arena *arena;
	int64_t now_us;
	rec_MasterToken rows[LIMIT_MASTER_TOKENS];
	size_t count;
};

static bool take_row(void *arg, struct str key, struct str value)
{
	struct token_rows *all = arg;
	rec_MasterToken *t = &all->rows[all->count];
	if (key.len == KEY_DIGITS &&
	    pb_read(all->arena, rec_MasterToken_fields, value, t, NULL) == 0 &&
	    t->expires_us > all->now_us && !t->used_by)
		all->count++;
	return all->count < ARRAY_LEN(all->rows);
}

static int read_rows(struct quorum *q, struct arena *a, struct token_rows *out, struct err *e)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	*out = (struct token_rows){ .arena = a, .now_us = loop_unix_us(q->m->node.loop) };
	int rc = store_read(q->m->store, &txn, e);
	return rc == 0 ? kv_each(txn, &tokens_table, STR(""), take_row, out, e) : rc;
}

static const char *key_of(struct arena *a, const struct join_token *t)
{
	const char *mark = t->kind == JOIN_MASTER ? "" : t->kind == JOIN_NODE ? REVOKED : TIMED;
	return arena_printf(a, "%s%s", mark, t->digest + strlen(mark));
}

static char *id_of(const rec_MasterToken *t)
{
	return t->digest + KEY_DIGITS - ID_DIGITS;
}

static bool has_row(const struct token_rows *all, const struct join_token *t)
{
	const char *key = key_of(all->arena, t);
	for (size_t i = 0; i < all->count; i++)
		if (cstr_eq(all->rows[i].digest, key))
			return true;
	return false;
}

/* ---- checking ---- */

static int check_master(struct quorum *q, const char *text, struct err *e)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct join_token token;
	int rc = join_token_read(str_of(text), JOIN_MASTER, &token, e);
	if (rc == 0)
		rc = store_read(q->m->store, &txn, e);
	return rc == 0 ? book_check_token(txn, token.digest, "", loop_unix_us(q->m->node.loop), e)
		       : rc;
}

static int check_agent(struct quorum *q, const char *text, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct token_rows all;
	struct join_token token;
	if (join_token_read(str_of(text), JOIN_NODE, &token, NULL) != 0)
		return err_set(e, E_DENIED, "the join token is not this cluster's");
	if (read_rows(q, &a, &all, e) != 0)
		return e->code;
	if (token.kind == JOIN_NODE_TIMED)
		return has_row(&all, &token)
			       ? 0
			       : err_set(e, E_DENIED,
					 "the join token has expired, was revoked, or is mistyped");
	if (has_row(&all, &token))
		return err_set(
			e, E_DENIED,
			"the lasting join token was revoked, so it takes one with --expires");
	return identity_check_token(&q->m->node, text, e);
}

int tokens_check(struct quorum *q, const char *text, bool master, struct err *e)
{
	return master ? check_master(q, text, e) : check_agent(q, text, e);
}

/* ---- requests ---- */

static int read_lasting(struct quorum *q, struct join_token *out, struct err *e)
{
	AUTO_FREE char *text = NULL;
	int rc = identity_token(&q->m->node, &text, e);
	return rc == 0 ? join_token_read(str_of(text), JOIN_NODE, out, e) : rc;
}

static void list(const struct token_rows *all, const struct join_token *lasting, tokens_Reply *out)
{
	out->rows = arena_array(all->arena, tokens_Row, all->count + 1);
	if (!has_row(all, lasting))
		out->rows[out->rows_count++] = (tokens_Row){ .id = (char *)LASTING_ID };
	for (const rec_MasterToken *t = all->rows; t < all->rows + all->count; t++) {
		if (cstr_starts(t->digest, REVOKED))
			continue;
		out->rows[out->rows_count++] = (tokens_Row){
			.id = id_of(t),
			.has_for_master = true,
			.for_master = !cstr_starts(t->digest, TIMED),
			.has_expires_unix_us = true,
			.expires_unix_us = t->expires_us,
		};
	}
}

static int revoke_row(const struct token_rows *all, const char *id, struct buf *out_change,
		      struct err *e)
{
	for (const rec_MasterToken *t = all->rows; t < all->rows + all->count; t++) {
		if (cstr_starts(t->digest, REVOKED) || !cstr_eq(id_of(t), id))
			continue;
		book_write_token(t->digest, 0, out_change);
		return 0;
	}
	return err_set(e, E_NOTFOUND,
		       "no valid token has the id '%.20s'; `dcos-node master tokens` lists them",
		       id);
}

static int check_request(const struct token_rows *all, const tokens_Request *in, struct err *e)
{
	if (!in->has_agents_expires_us)
		return in->expires_us >= LIFE_MIN_US && in->expires_us <= MASTER_LIFE_MAX_US
			       ? 0
			       : err_set(e, E_INVALID,
					 "a master token must be valid for between one minute and "
					 "30 days");
	if (in->agents_expires_us < LIFE_MIN_US || in->agents_expires_us > AGENT_LIFE_MAX_US)
		return err_set(
			e, E_INVALID,
			"a token for agents must be valid for between one minute and a year");
	if (all->count >= TIMED_MAX)
		return err_set(e, E_TOOBIG,
			       "%zu tokens are valid already; one serves any number of agents, and "
			       "`dcos-node master revoke ID` removes others",
			       all->count);
	return 0;
}

static void make(const struct token_rows *all, const uint8_t ca_sha256[32],
		 const tokens_Request *in, tokens_Reply *out, struct buf *out_change)
{
	bool agents = in->has_agents_expires_us;
	struct join_token token;
	join_token_make(agents ? JOIN_NODE_TIMED : JOIN_MASTER, ca_sha256, &token);
	out->token = arena_strdup(all->arena, token.text);
	out->has_expires_unix_us = true;
	out->expires_unix_us = all->now_us + (agents ? in->agents_expires_us : in->expires_us);
	book_write_token(key_of(all->arena, &token), out->expires_unix_us, out_change);
}

int tokens_answer(struct quorum *q, struct arena *a, const tokens_Request *in, tokens_Reply *out,
		  struct buf *out_change, struct err *e)
{
	struct token_rows all;
	struct join_token lasting;
	if (read_rows(q, a, &all, e) != 0 || read_lasting(q, &lasting, e) != 0)
		return e->code;
	if (in->list) {
		list(&all, &lasting, out);
		return 0;
	}
	if (cstr_eq(in->revoke, LASTING_ID)) {
		book_write_token(key_of(a, &lasting), INT64_MAX, out_change);
		return 0;
	}
	if (in->revoke)
		return revoke_row(&all, in->revoke, out_change, e);
	int rc = check_request(&all, in, e);
	if (rc == 0)
		make(&all, lasting.ca_sha256, in, out, out_change);
	return rc;
}
