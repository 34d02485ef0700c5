/* SPDX-License-Identifier: Apache-2.0 */
#include "net/limits.h"
#include "net/protobuf/pb_util.h"
#include "roles/master/secrets/secret.h"
#include "tests/lib/test.h"

static const uint8_t key[SEAL_KEY_BYTES] = "masters know it";

TEST(secrets_secret, is_opened_as_it_was_sealed_and_under_its_own_name_only)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e = { 0 };
	rec_Secret s = { .value = pb_bytes_put(&a, STR("open sesame")), .author = "bob" }, out;
	char *name = secret_key(&a, STR("/dev/my"));
	keyval_Item item = { .key = name };
	EQ_STR(name, "dcos/secrets/default/dev/my");
	EQ_INT(secret_seal(key, name, &s, &a, &item.value, &e), 0);
	FALSE(memmem(item.value->bytes, item.value->size, "sesame", 6));
	EQ_INT(secret_open(key, &item, &a, &out, &e), 0);
	EQ_STR(pb_bytes_view(out.value), "open sesame");
	EQ_STR(out.author, "bob");
	item.key = secret_key(&a, STR("dev/other"));
	EQ_INT(secret_open(key, &item, &a, &out, &e), E_DENIED);
	HAS(e.text, "cannot decrypt secret 'dev/other'");
}

TEST(secrets_secret, the_limit_is_a_value_of_the_store)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e;
	pb_bytes_array_t *sealed;
	char *bytes = arena_array(&a, char, LIMIT_SECRET_BYTES + 1);
	rec_Secret s = { .value = pb_bytes_put(&a, str_n(bytes, LIMIT_SECRET_BYTES)) };
	EQ_INT(secret_seal(key, "dcos/secrets/default/x", &s, &a, &sealed, &e), 0);
	TRUE(sealed->size <= LIMIT_KV_VALUE_BYTES);
	s.value = pb_bytes_put(&a, str_n(bytes, LIMIT_SECRET_BYTES + 1));
	EQ_INT(secret_seal(key, "dcos/secrets/default/x", &s, &a, &sealed, &e), E_TOOBIG);
}

/* The documentation's examples of spaces, and the edges of names. */
TEST(secrets_secret, is_for_services_in_its_directory_or_below)
{
	static const struct { const char *path, *service; bool allowed; } rows[] = {
		{ "group/secret",      "/marathon-user/service", false },
		{ "group/secret",      "/group/hdfs/service",    true },
		{ "group/hdfs/secret", "/group/spark/service",   false },
		{ "hdfs/secret",       "/hdfs",                  true },
		{ "hdfs/secret",       "/hdfs2",                 false },
		{ "hdfs/secret",       "hdfs",                   true },
		{ "a/b/secret",        "/a",                     false },
		{ "secret",            "/anybody",               true },
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct err e = { 0 };
		if ((secret_check_space(secret_key(&a, str_of(rows[i].path)), rows[i].service, &e) == 0) != rows[i].allowed)
			FAIL("%s for %s: %s", rows[i].path, rows[i].service, e.text);
	}
}

TEST(secrets_secret, a_name_may_say_that_the_value_is_base64)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e;
	pb_bytes_array_t *value = pb_bytes_put(&a, STR("AAEC\n"));
	EQ_INT(secret_for_task("dcos/secrets/default/dev/__dcos_base64__x", &a, &value, &e), 0);
	TRUE(str_eq(pb_bytes_view(value), STR("\0\1\2")));
	EQ_INT(secret_for_task("dcos/secrets/default/dev/__dcos_base64__x", &a, &value, &e), E_INVALID);
	EQ_INT(secret_for_task("dcos/secrets/default/__dcos_base64__x/y", &a, &value, &e), 0);
}

TEST(secrets_secret, base64_may_have_several_lines)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e;
	pb_bytes_array_t *value = pb_bytes_put(&a, STR("AAEC\nAwQF\r\nBg==\r\n"));
	EQ_INT(secret_for_task("dcos/secrets/default/__dcos_base64__x", &a, &value, &e), 0);
	TRUE(str_eq(pb_bytes_view(value), STR("\0\1\2\3\4\5\6")));
}

TEST(secrets_secret, json_changes_what_it_names)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e;
	rec_Secret s = { .has_binary = true, .binary = true, .description = "old", .author = "bob" };
	EQ_INT(secret_read_json(&a, STR("{\"value\":\"a\\u0000b\",\"description\":\"new\",\"labels\":[\"x\"]}"), &s, &e), 0);
	FALSE(s.binary);
	secret_write_json(&s, &out);
	EQ_STR(buf_cstr(&out), "{\"author\":\"bob\",\"description\":\"new\",\"labels\":[\"x\"],\"value\":\"a\\u0000b\"}");
	EQ_INT(secret_read_json(&a, STR("{\"value\":1}"), &s, &e), E_MALFORMED);
	EQ_INT(secret_read_json(&a, STR("{\"labels\":[1]}"), &s, &e), E_MALFORMED);
	EQ_INT(secret_read_json(&a, STR("[]"), &s, &e), E_MALFORMED);
}
