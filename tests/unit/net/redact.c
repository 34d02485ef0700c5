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
	becomes("psql postgres://ann:s3cret@db:5432/x", "psql postgres://(left out)");
	becomes("net.ipv4.tcp_fastopen_key = s3cret\na = 1", "net.ipv4.tcp_fastopen_key = (left out)\na = 1");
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
	becomes("amqp://ann:a/@b,'c&d@mq/x y", "amqp://(left out) y");
}

TEST(redact, what_a_message_repeats_of_a_definition_is_left_out)
{
	becomes("run 'app s3cret': No such file", "run '(left out)': No such file");
	becomes("run '/bin/app 'a': s3cret': No such file", "run '(left out)': No such file");
	becomes("run '/bin/app -p's3c\nnext", "run '(left out)\nnext");
	becomes("run '/bin/app': No such file", "run '/bin/app': No such file");
	becomes("run '-ps3cret': No such file", "run '(left out)': No such file");
	becomes("the role 'dns' hangs", "the role 'dns' hangs");
	becomes("fetch '/s3cret': open '/s3cret': gone", "fetch '(left out)': gone");
	becomes("(Task: a) (Command: [app s3c...])", "(Task: a) (Command: (left out)");
	becomes("run '", "run '");
	becomes("exited with status 12: s3cret (a)\nnext", "exited with status 12: (left out)\nnext");
	becomes("GET /s3cret answered 500", "GET /(left out) answered 500");
	becomes("url=\"https://host:8/s3cret\" x", "url=\"https://host:8/(left out)\" x");
	becomes("to=syslog://host:514 x", "to=syslog://host:514 x");
	becomes("path=/a?k=s3cret x", "path=/a?(left out) x");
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
	becomes("echo ann:$apr1$salt$s3cret >f", "echo ann:(left out) >f");
	becomes("echo $1$2 $", "echo $1$2 $");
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

TEST(redact, documents_keep_only_the_texts_of_known_members)
{
	static const char text[] = "{\"id\":\"/db\",\"cmd\":\"run s3cret\",\"args\":[\"app\",\"s3cret\"],"
		"\"env\":{\"A\":\"s3cret\",\"key\":\"s3cret\",\"MY_id\":\"s3cret\",\"B\":{\"secret\":\"name\"}},"
		"\"secrets\":{\"name\":{\"source\":\"db/password\"}},\"unknown\":[[\"s3cret\"]],"
		"\"labels\":{\"DCOS_PACKAGE_OPTIONS\":\"s3cret\",\"name\":\"s3cret\",\"HAPROXY_GROUP\":\"external\"},"
		"\"container\":{\"docker\":{\"parameters\":[{\"key\":\"env\",\"value\":\"X=s3cret\"}]}},"
		"\"healthChecks\":[{\"command\":{\"value\":\"s3cret\"}},{\"path\":\"/s3cret\"}],"
		"\"fetch\":[{\"uri\":\"http://host/s3cret\"}],\"exec\":{\"command\":{\"shell\":\"s3cret\"}},"
		"\"task\":{\"labels\":[{\"key\":\"a\",\"value\":\"s3cret\"},{\"key\":\"VIP_0\",\"value\":\"db:1\"}],"
		"\"container_id\":{\"value\":\"c1\"},\"message\":\"Failed: run 'app\\ns3cret': gone\"},"
		"\"flags\":{\"zk\":\"s3cret\",\"strict\":\"true\",\"gc_delay\":\"1weeks\"},"
		"\"environment\":{\"variables\":[{\"name\":\"A\",\"type\":\"VALUE\",\"value\":\"s3cret\"}]},\"cpus\":1}";
	yyjson_doc *doc = NULL;
	EQ_INT(json_parse(text, strlen(text), &doc, NULL), 0);
	yyjson_mut_doc *m = yyjson_doc_mut_copy(doc, NULL);
	redact_json(m);
	AUTO_FREE char *out = yyjson_mut_write(m, 0, NULL);
	TRUE(!strstr(out, "s3cret"));
	HAS(out, "\"id\":\"/db\"");
	HAS(out, "\"source\":\"db/password\"");
	HAS(out, "\"HAPROXY_GROUP\":\"external\"");
	HAS(out, "\"value\":\"db:1\"");
	HAS(out, "\"value\":\"c1\"");
	HAS(out, "\"strict\":\"true\",\"gc_delay\":\"1weeks\"");
	HAS(out, "\"name\":\"A\",\"type\":\"VALUE\",\"value\":\"(left out)\"");
	HAS(out, "\"cpus\":1");
	yyjson_mut_doc_free(m);
	yyjson_doc_free(doc);
}
