/* SPDX-License-Identifier: Apache-2.0 */
/* Answers of upstreams that are kept: for how long, for whom, and how they look later. */
#include "roles/dns/cache.h"

#include <stdio.h>

#include "net/base/time.h"
#include "tests/lib/test.h"

static struct dns_cache *cache;
static uint8_t query[300], answer[600], got[600];
static size_t query_len, answer_len;

/* Ask for a name and have it answered: with an address, or without any and a SOA record. */
static void answered(const char *name, uint32_t ttl, uint32_t negative_ttl, enum dns_rcode rcode, int64_t now_us)
{
	struct dns_query q;
	struct dns_writer w;
	query_len = dns_query_write(query, sizeof(query), 1, name, DNS_A);
	EQ_INT(dns_query_parse(query, query_len, &q, NULL), 0);
	dns_answer_begin(&w, answer, sizeof(answer), &q);
	if (ttl > 0)
		TRUE(dns_put_a(&w, DNS_ANSWER, name, ttl, 0x0a000001));
	if (negative_ttl > 0)
		TRUE(dns_put_soa(&w, DNS_AUTHORITY, "example", 3600, "ns.example", "root.example", (uint32_t[]){ 1, 2, 3, 4, negative_ttl }));
	answer_len = dns_answer_end(&w, &q, false, true, rcode);
	dns_cache_put(cache, query, query_len, answer, answer_len, now_us);
}

/* Length of what is kept for the name, asked with the id 7. */
static size_t known(const char *name, bool stale, int64_t now_us)
{
	uint8_t again[300];
	size_t n = dns_query_write(again, sizeof(again), 7, name, DNS_A);
	n = dns_cache_get(cache, again, n, stale, now_us, got, sizeof(got));
	EQ_INT(n == 0 || (got[0] == 0 && got[1] == 7 && dns_answers(got, n, again, dns_query_write(again, sizeof(again), 7, name, DNS_A))), 1);
	return n;
}

static uint32_t first_ttl(size_t question_name_len)
{
	const uint8_t *at = got + DNS_HEADER + question_name_len + 4 + 2 + 4;    /* a pointer, type and class in front */
	return (uint32_t)at[0] << 24 | (uint32_t)at[1] << 16 | (uint32_t)at[2] << 8 | at[3];
}

TEST(dns_cache, an_answer_is_kept_as_long_as_it_says_and_grows_old)
{
	cache = dns_cache_new(100000);
	answered("a.example", 60, 0, DNS_NOERROR, 0);
	EQ_INT(known("A.Example", false, 20 * SEC), answer_len);
	EQ_INT(first_ttl(11), 40);
	EQ_INT(known("b.example", false, 20 * SEC), 0);
	EQ_INT(known("a.example", false, 60 * SEC), 0);
	EQ_INT(known("a.example", true, 60 * SEC), answer_len);
	EQ_INT(first_ttl(11), CACHE_STALE_TTL);
	EQ_INT(known("a.example", true, 60 * SEC + DAY), 0);
	dns_cache_free(cache);
}

TEST(dns_cache, after_a_failure_the_expired_answer_is_served_at_once_for_30_seconds)
{
	cache = dns_cache_new(100000);
	answered("a.example", 60, 0, DNS_NOERROR, 0);
	dns_cache_failed(cache, query, query_len, 100 * SEC);
	EQ_INT(known("a.example", false, 129 * SEC), answer_len);
	EQ_INT(first_ttl(11), CACHE_STALE_TTL);
	EQ_INT(known("a.example", false, 130 * SEC), 0);
	dns_cache_free(cache);
}

TEST(dns_cache, the_cookie_of_one_client_is_not_given_to_another)
{
	static const uint8_t opt[] = { 0, 0, 41, 4, 208, 0, 0, 0, 0, 0, 12, 0, 10, 0, 8, 1, 2, 3, 4, 5, 6, 7, 8 };
	cache = dns_cache_new(100000);
	answered("a.example", 60, 0, DNS_NOERROR, 0);
	memcpy(answer + answer_len, opt, sizeof(opt));
	answer[11] = 1;
	dns_cache_put(cache, query, query_len, answer, answer_len + sizeof(opt), 0);
	EQ_INT(known("a.example", false, SEC), answer_len + 11);
	EQ_MEM(got + answer_len, ((uint8_t[]){ 0, 0, 41, 4, 208, 0, 0, 0, 0, 0, 0 }), 11);
	dns_cache_free(cache);
}

TEST(dns_cache, who_asks_whether_an_answer_is_authentic_does_not_get_one_that_does_not_tell)
{
	cache = dns_cache_new(100000);
	answered("a.example", 60, 0, DNS_NOERROR, 0);
	query[3] |= 0x20;                        /* AD: RFC 6840, 5.7 */
	EQ_INT(dns_cache_get(cache, query, query_len, false, SEC, got, sizeof(got)), 0);
	dns_cache_free(cache);
}

TEST(dns_cache, that_a_name_does_not_exist_is_kept_as_its_zone_says)
{
	cache = dns_cache_new(100000);
	answered("none.example", 0, 30, DNS_NXDOMAIN, 0);
	EQ_INT(known("none.example", false, 29 * SEC), answer_len);
	EQ_INT(got[3] & 15, DNS_NXDOMAIN);
	EQ_INT(known("none.example", false, 30 * SEC), 0);
	answered("unsaid.example", 0, 0, DNS_NXDOMAIN, 0);       /* no SOA record: not kept */
	EQ_INT(known("unsaid.example", true, 0), 0);
	answered("broken.example", 60, 0, DNS_SERVFAIL, 0);
	EQ_INT(known("broken.example", true, 0), 0);
	dns_cache_free(cache);
}

TEST(dns_cache, the_longest_unused_make_room)
{
	char name[32];
	cache = dns_cache_new(20000);
	for (int i = 0; i < 1000; i++) {
		(void)snprintf(name, sizeof(name), "n%d.example", i);
		answered(name, 60, 0, DNS_NOERROR, 0);
		TRUE(known("n0.example", false, 0) > 0);
	}
	EQ_INT(known("n1.example", true, 0), 0);
	TRUE(known("n999.example", false, 0) > 0);
	dns_cache_free(cache);
}
