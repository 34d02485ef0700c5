/* SPDX-License-Identifier: Apache-2.0 */
#include "net/limits.h"
#include "roles/master/visitors/dns_update.h"
#include "roles/master/visitors/readiness.h"
#include "tests/lib/test.h"

/* The first edge is the leader's. */
struct three_edges {
	struct readiness all;
	struct edge_readiness edges[3];
	char verdicts[4];
};

static enum edge_answer answer_of(char letter)
{
	if (letter == '-')
		return EDGE_IS_SILENT;
	return letter == 'R' ? EDGE_IS_READY : EDGE_IS_UNREADY;
}

/* Answers and verdicts have a letter for each edge: R ready, u unready, - silent or dead. */
static const char *after(struct three_edges *t, int rounds, const char *public, const char *private)
{
	struct edge_readiness *const edges[] = { &t->edges[0], &t->edges[1], &t->edges[2] };
	for (size_t i = 0; i < 3; i++) {
		edges[i]->is_leader = i == 0;
		edges[i]->at_public = answer_of(public[i]);
		edges[i]->at_private = answer_of(private[i]);
	}
	while (rounds-- > 0)
		readiness_end_round(&t->all, edges, 3);
	for (size_t i = 0; i < 3; i++)
		t->verdicts[i] = "uR-"[readiness_is_dead(edges[i]) ? 2 : edges[i]->ready];
	return t->verdicts;
}

TEST(visitors, a_verdict_changes_after_three_rounds_in_a_row)
{
	struct three_edges t = { 0 };
	(void)after(&t, 2, "R--", "R--");
	FALSE(readiness_is_known(&t.all));
	EQ_STR(after(&t, 1, "RRR", "RRR"), "RRR");
	EQ_STR(after(&t, 2, "Ru-", "Ru-"), "RRR");
	EQ_STR(after(&t, 1, "RRR", "RRR"), "RRR");
	EQ_STR(after(&t, 2, "Ru-", "Ru-"), "RRR");
	EQ_STR(after(&t, 1, "Ru-", "Ru-"), "Ru-");
	EQ_STR(after(&t, 2, "RRR", "RRR"), "Ruu");
	EQ_STR(after(&t, 1, "RRR", "RRR"), "RRR");
}

TEST(visitors, an_edge_without_its_overlay_stays_only_while_none_is_better)
{
	struct three_edges t = { .edges = { { .missed = 0 }, { .missed = 1 }, { .missed = 2 } } };
	EQ_STR(after(&t, 3, "RRR", "RRR"), "Ruu");
	EQ_STR(after(&t, 3, "uRR", "uRR"), "uRu");
	t.edges[2].missed = 1;
	EQ_STR(after(&t, 3, "-RR", "-RR"), "-RR");
}

TEST(visitors, behind_nat_the_private_addresses_decide)
{
	struct three_edges t = { 0 };
	EQ_STR(after(&t, 3, "---", "RRR"), "RRR");
	FALSE(readiness_blames_leader(&t.all));
	EQ_STR(after(&t, 3, "---", "R-R"), "R-R");
	EQ_STR(after(&t, 3, "-RR", "RRR"), "RRR");
}

TEST(visitors, a_cut_public_link_is_blamed_on_the_right_server)
{
	struct three_edges t = { 0 };
	EQ_STR(after(&t, 3, "RR-", "RRR"), "RR-");
	EQ_STR(after(&t, 3, "RRR", "RR-"), "RRR");
	FALSE(readiness_blames_leader(&t.all));
	EQ_STR(after(&t, 3, "R--", "RRR"), "RRR");
	TRUE(readiness_blames_leader(&t.all));
}

/* Returns the refusal, or "". The members, with ' for ", override those of a valid hook. */
static const char *read_hook(struct arena *a, const char *members, struct hook_settings *out)
{
	char *text = arena_printf(a,
				  "{%s, 'provider': 'rfc2136', 'targets': ['a.example.com'], "
				  "'server': '127.0.0.1', 'keyName': 'k', 'token': 'c2VjcmV0'}",
				  members);
	struct err e = { 0 };
	yyjson_val *json;
	for (char *quote; (quote = strchr(text, '\''));)
		*quote = '"';
	EQ_INT(json_parse_in(a, str_of(text), &json, &e), 0);
	return hook_settings_read(a, json, out, &e) == 0 ? "" : arena_strdup(a, e.text);
}

TEST(visitors, wrong_settings_are_refused_with_their_cause)
{
	static const char *const cases[][2] = {
		{ "'provider': 'other'", "no provider" },
		{ "'targets': []", "0 targets" },
		{ "'targets': ['a.example.com&type=MX']", "no DNS name" },
		{ "'targets': ['example.com', 'badexample.com']", "not in the zone" },
		{ "'zone': ''", "not in the zone" },
		{ "'provider': 'hetzner'", "no IPv4 address" },
		{ "'provider': 'webhook', 'server': 'http://127.0.0.1/'", "only over TLS" },
		{ "'server': null", "give --server" },
		{ "'keyName': 'a..b'", "--key-name" },
		{ "'token': 'a\\nb'", "not one word" },
		{ "'token': '?'", "not base64" },
		{ "'ttl': 0", "TTL" },
		{ "'provider': 'cloudflare', 'ttl': 59", "short TTL" },
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct hook_settings s;
	const char *names = "'example.com'";
	for (size_t i = 0; i < ARRAY_LEN(cases); i++)
		HAS(read_hook(&a, cases[i][0], &s), cases[i][1]);
	for (int i = 1; i < LIMIT_HOOK_TARGETS; i++)
		names = arena_printf(&a, "%s, 'n%d.example.com'", names, i);
	EQ_STR(read_hook(&a, arena_printf(&a, "'targets': [%s]", names), &s), "");
	HAS(read_hook(&a, arena_printf(&a, "'targets': [%s, 'x.example.com']", names), &s),
	    "33 targets");
}

TEST(visitors, a_private_address_is_published_only_on_request)
{
	FALSE(hook_takes_address(&(struct hook_settings){ 0 }, "172.31.255.1"));
	TRUE(hook_takes_address(&(struct hook_settings){ 0 }, "203.0.113.11"));
	TRUE(hook_takes_address(&(struct hook_settings){ .takes_private = true }, "10.0.0.1"));
}

TEST(visitors, an_echo_or_a_part_of_the_update_is_no_signed_answer)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf message = BUF_INIT;
	struct hook_settings s;
	struct err e;
	EQ_STR(read_hook(&a, "'ttl': 60", &s), "");
	struct dns_update u = { .settings = &s,
				.addresses = (const char *[]){ "192.0.2.1", NULL },
				.id = 7 };
	dns_update_write(&u, &message);
	EQ_MEM(message.data, "\0\7\x28\0\0\1\0\1\0\2\0\1\7example\3com\0\0\6\0\1", 29);
	for (size_t len = 0; len <= message.len; len++)
		EQ_INT(dns_update_check_answer(&u, str_head(buf_view(&message), len), &e),
		       len < 12 ? E_MALFORMED : E_DENIED);
}
