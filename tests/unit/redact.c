/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/lib/test.h"

#include "net/redact.h"

static void becomes(const char *text, const char *want)
{
	AUTO_BUF struct buf out = BUF_INIT;
	redact_text(str_n(test_edge(text, strlen(text)), strlen(text)), &out);
	EQ_STR(buf_cstr(&out), want);
}

TEST(redact, secrets_in_text_are_left_out)
{
	becomes("psql postgres://ann:s3cret@db:5432/x", "psql postgres://ann:(left out)@db:5432/x");
	becomes("see http://host:80/a:b@c", "see http://host:80/a:b@c");
	becomes("run --db-password=s3cret --port=80", "run --db-password=(left out) --port=80");
	becomes("run --password s3cret --port 80", "run --password (left out) --port 80");
	becomes("DB_PASS=s3cret;API_KEY='s3cret'", "DB_PASS=(left out);API_KEY='(left out)'");
	becomes("{\"accessToken\": \"s3cret\", \"a\": 1}", "{\"accessToken\": \"(left out)\", \"a\": 1}");
	becomes("Authorization: Basic czNjcmV0 and", "Authorization: Basic (left out) and");
	becomes("Authorization: token=s3cret", "Authorization: token=(left out)");
	becomes("a -----BEGIN RSA PRIVATE KEY-----\nMII\n-----END RSA", "a (left out)-----END RSA");
	becomes("x=eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.eyJ1aWQiOiJhIn0.c2ln", "x=(left out)");
}

TEST(redact, a_password_is_left_out_whatever_it_contains)
{
	becomes("PASSWORD='a b;c' run", "PASSWORD='(left out)' run");
	becomes("{\"token\": \"a\\\" b\"} x", "{\"token\": \"(left out)\"} x");
	becomes("run --password=a,b&c} --port=80", "run --password=(left out) --port=80");
	becomes("amqp://ann:a@b,c&d@mq/x", "amqp://ann:(left out)@mq/x");
	becomes("GET /a?token=s3cret&b=1&sig=s3cret", "GET /a?token=(left out)&b=1&sig=(left out)");
}

TEST(redact, password_options_of_common_programs_are_known)
{
	becomes("redis-server --requirepass s3cret", "redis-server --requirepass (left out)");
	becomes("curl -s -u 'ann:a b' http://x", "curl -s -u '(left out)' http://x");
	becomes("mysqladmin -uroot -ps3cret ping", "mysqladmin -uroot -p(left out) ping");
	becomes("mysql\nmkdir -p x; python3 -u y", "mysql\nmkdir -p x; python3 -u y");
	becomes("curl -u", "curl -u");
}

TEST(redact, hashes_and_tokens_are_known_by_their_form)
{
	becomes("user ann password $6$salt$s3cret/s3cret. x", "user ann password (left out) x");
	becomes("echo 'ann:$apr1$salt$s3cret' >f", "echo 'ann:(left out)' >f");
	becomes("echo $1$2 $", "echo $1$2 $");
	becomes("https://s3crets3crets3cret@host:8/1", "https://(left out)@host:8/1");
	becomes("https://s3crets3crets3cret:@host", "https://(left out)@host");
	becomes("ssh://git@host/x", "ssh://git@host/x");
	becomes("https://hooks.slack.com/services/s3cret x", "https://hooks.slack.com/(left out) x");
	becomes("WEBHOOK_URL=https://host/s3cret x", "WEBHOOK_URL=(left out) x");
	becomes("REDISCLI_AUTH=s3cret x", "REDISCLI_AUTH=(left out) x");
}

TEST(redact, other_text_stays)
{
	becomes("", "");
	becomes("the password is wrong, the token has expired", "the password is wrong, the token has expired");
	becomes("secret", "secret");
	becomes("password=", "password=");
	becomes("2026-01-01T00:00:00Z INFO  agent: ready tasks=3", "2026-01-01T00:00:00Z INFO  agent: ready tasks=3");
	becomes("--join-token-file=/a/token: it is gone", "--join-token-file=/a/token: it is gone");
	becomes("::::://", "::::://");
}

TEST(redact, values_of_apps_are_left_out_their_names_stay)
{
	static const char text[] = "{\"id\":\"/db\",\"cmd\":\"run --token=s3cret\","
		"\"args\":[\"redis-cli\",\"-a\",\"s3cret\",\"--password\",\"s3cret x\",\"-n\",\"shown\"],"
		"\"argv\":[\"mysql\",\"-ps3cret\"],\"env\":{\"A\":\"s3cret\",\"key\":\"s3cret\",\"B\":{\"secret\":\"name\"}},"
		"\"secrets\":{\"name\":{\"source\":\"db/password\"}},\"labels\":{\"DCOS_PACKAGE_OPTIONS\":\"s3cret\",\"tier\":\"one\"},"
		"\"container\":{\"docker\":{\"parameters\":[{\"key\":\"env\",\"value\":\"X=s3cret\"}]}},"
		"\"edge\":{\"HAPROXY_0_AUTH\":\"r:u:s3cret\",\"traefik.auth.basic\":\"u:s3cret\"},"
		"\"edge2\":[{\"key\":\"HAPROXY_0_AUTH\",\"value\":\"r:u:s3cret\"}],"
		"\"labels2\":[{\"key\":\"db_password\",\"value\":\"s3cret\"}],"
		"\"variables\":[{\"name\":\"x\"}],\"environment\":{\"variables\":[{\"name\":\"A\",\"type\":\"VALUE\",\"value\":\"s3cret\"}]},\"cpus\":1}";
	yyjson_doc *doc = NULL;
	EQ_INT(json_parse(text, strlen(text), &doc, NULL), 0);
	yyjson_mut_doc *m = yyjson_doc_mut_copy(doc, NULL);
	redact_json(m);
	AUTO_FREE char *out = yyjson_mut_write(m, 0, NULL);
	TRUE(!strstr(out, "s3cret"));
	HAS(out, "\"id\":\"/db\"");
	HAS(out, "\"source\":\"db/password\"");
	HAS(out, "\"tier\":\"one\"");
	HAS(out, "\"name\":\"A\",\"type\":\"VALUE\",\"value\":\"(left out)\"");
	HAS(out, "\"-n\",\"shown\"]");
	HAS(out, "\"cpus\":1");
	yyjson_mut_doc_free(m);
	yyjson_doc_free(doc);
}
