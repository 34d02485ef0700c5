/* SPDX-License-Identifier: Apache-2.0 */
/* When certificates are ordered. */
#include "roles/master/domains/plan.h"

#include "tests/lib/test.h"

TEST(domains_plan, only_names_of_the_DNS_are_ordered)
{
	static const char *const others[] = {
		"intranet", "10.0.0.1", "a_b.example", "a.example.", "*.com", "a.marathon.mesos", ""
	};
	TRUE(domain_is_certifiable("*.xn--caf-dma.example"));
	for (size_t i = 0; i < ARRAY_LEN(others); i++)
		FALSE(domain_is_certifiable(others[i]));
}

TEST(domains_plan, a_name_fails_at_most_five_times_in_an_hour_even_if_its_DNS_flaps)
{
	domains_Record r = { 0 };
	for (int64_t now_us = 0; now_us < HOUR; now_us += SEC) {
		const bool reached = now_us / SEC % 2;
		if (domain_allowed_us(&r, reached) <= now_us)
			domain_note_attempt(&r, reached, now_us);
	}
	EQ_INT(r.attempts, 4);
}

TEST(domains_plan, mended_DNS_ends_our_pause_but_not_that_of_the_authority)
{
	const domains_Record r = { .astray = true, .retry_us = DAY, .held_us = HOUR };
	EQ_INT(domain_allowed_us(&r, false), DAY);
	EQ_INT(domain_allowed_us(&r, true), HOUR);
}

TEST(domains_plan, an_own_certificate_wins_and_gets_a_successor_a_week_before_its_end)
{
	struct domain_shelf s = { .settings.directory = "real" };
	domains_Record own = { .pem = "", .hosts = "x.test,*.a.test", .until_us = 365 * DAY };
	domains_Record next = {
		.pem = "", .directory = "real", .renew_us = 418 * DAY, .until_us = 448 * DAY
	};
	(void)map_put_c(&s.own, "x.test", &own);
	EQ_INT(domain_due_us(&s, "www.a.test", DAY), 358 * DAY);
	EQ_INT(domain_due_us(&s, "a.test", DAY), 0);
	(void)map_put_c(&s.ordered, "www.a.test", &next);
	TRUE(domain_served(&s, "www.a.test", 364 * DAY) == &own);
	TRUE(domain_served(&s, "www.a.test", 366 * DAY) == &next);
	EQ_INT(domain_due_us(&s, "www.a.test", 366 * DAY), 418 * DAY);
	next.directory = "staging";
	EQ_INT(domain_due_us(&s, "www.a.test", 366 * DAY), 358 * DAY);
	map_fini(&s.own);
	map_fini(&s.ordered);
}
