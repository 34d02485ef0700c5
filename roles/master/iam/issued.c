/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/iam/issued.h"

#include "net/base/time.h"
#include "net/protobuf/pb_util.h"
#include "net/tls/issue.h"
#include "roles/master/kv/table.h"

#define KEYS "dcos/certificates/"

/* ---- recording ---- */

static void write_name(struct jw *w, const char *key, const struct issue_subject *s, const char *serial)
{
	const char *const members[][2] = {
		{ "common_name", s->cn }, { "serial_number", serial }, { "country", s->c },
		{ "province", s->st }, { "locality", s->l }, { "organization", s->o },
		{ "organizational_unit", s->ou },
	};
	jw_obj(w, key);
	for (size_t i = 0; i < ARRAY_LEN(members); i++)
		if (members[i][1])
			jw_str(w, members[i][0], members[i][1]);
	jw_end(w);
}

static void describe(const char *cert, const struct issue_facts *f, struct buf *out)
{
	struct jw w = jw_start(out);
	jw_obj(&w, NULL);
	write_name(&w, "subject", &f->subject, f->serial);
	write_name(&w, "issuer", &f->issuer, NULL);
	jw_str(&w, "serial_number", f->serial);
	jw_arr(&w, "sans");
	for (struct str rest = str_of(f->hosts); rest.len > 0;)
		jw_strn(&w, NULL, str_cut(&rest, ','));
	jw_end(&w);
	jw_time(&w, "not_before", f->from_us);
	jw_time(&w, "not_after", f->until_us);
	jw_str(&w, "sigalg", f->algorithm);
	jw_str(&w, "authority_key_id", f->authority_key_id);
	jw_str(&w, "subject_key_id", f->key_id);
	jw_str(&w, "pem", cert);
	/* cfssl's values for a certificate that is not revoked; this API cannot revoke. */
	jw_str(&w, "status", "good");
	jw_str(&w, "reason", "unspecified");
	jw_str(&w, "revoked_at", "0001-01-01T00:00:00Z");
	jw_str(&w, "ca_label", "");
	jw_end(&w);
}

int issued_change(struct arena *a, const char *cert, keyval_Change **out, struct err *e)
{
	AUTO_BUF struct buf json = BUF_INIT;
	struct issue_facts facts;
	if (issue_read(a, cert, &facts, e) != 0)
		return e->code;
	describe(cert, &facts, &json);
	keyval_Op *put = arena_new(a, keyval_Op);
	*put = (keyval_Op){ .has_kind = true, .kind = keyval_OpKind_PUT,
			    .key = arena_printf(a, KEYS "%s", facts.serial),
			    .value = pb_bytes_put(a, buf_view(&json)) };
	*out = arena_new(a, keyval_Change);
	**out = (keyval_Change){ .ops = put, .ops_count = 1 };
	return 0;
}

/* ---- listing ---- */

struct issued_filter {
	const char *serial, *authority;  /* "": any */
	char not_after[32];              /* the earliest; ISO times sort as text */
};

static bool is_wanted(const struct issued_filter *f, const keyval_Item *item)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	struct str text = pb_bytes_view(item->value);
	if (json_parse(text.p, text.len, &doc, NULL) != 0)
		return false;
	yyjson_val *row = yyjson_doc_get_root(doc);
	return (!f->serial[0] || cstr_eq(f->serial, json_str(row, "serial_number", ""))) &&
	       (!f->authority[0] || strcasecmp(f->authority, json_str(row, "authority_key_id", "")) == 0) &&
	       strcmp(json_str(row, "not_after", ""), f->not_after) >= 0;
}

int issued_write(struct kv_txn *txn, yyjson_val *query, int64_t unix_us, struct jw *w, struct err *e)
{
	struct issued_filter f = { json_str(query, "serial", ""), json_str(query, "authority_key_id", ""), "" };
	if (f.serial[strspn(f.serial, "0123456789")] != '\0')
		return err_set(e, E_INVALID, "\"serial\" must be a decimal number in a string");
	if (f.authority[strspn(f.authority, "0123456789abcdefABCDEF:")] != '\0')
		return err_set(e, E_INVALID, "\"authority_key_id\" must be bytes in hex, such as A1:B2:C3");
	if (!json_bool(query, "expired_ok", false))
		time_iso(unix_us, f.not_after);
	AUTO_FREE char *prefix = xasprintf(KEYS "%s", f.serial), *after = NULL;
	do {
		AUTO_ARENA struct arena a = ARENA_INIT;
		const keyval_List list = { .prefix = prefix, .after = after, .recurse = true, .values = true };
		keyval_Answer page = { 0 };
		if (table_list(txn, &a, &list, &page, e) != 0)
			return e->code;
		for (size_t i = 0; i < page.items_count; i++)
			if (page.items[i].value && is_wanted(&f, &page.items[i]))
				jw_raw(w, NULL, pb_bytes_view(page.items[i].value));
		free(after);
		after = page.next ? xstrdup(page.next) : NULL;
	} while (after);
	return 0;
}
