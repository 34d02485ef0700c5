/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/zookeeper/words.h"
#include "tests/lib/test.h"

TEST(zookeeper_words, the_last_item_that_names_a_word_counts_and_srvr_is_always_there)
{
	TRUE(zk_word_allowed("*,-wchp,-wchc", STR("mntr")));
	FALSE(zk_word_allowed("*,-wchp,-wchc", STR("wchp")));
	TRUE(zk_word_allowed("stat, ruok", STR("ruok")));
	FALSE(zk_word_allowed("stat, ruok", STR("mntr")));
	TRUE(zk_word_allowed("stat", STR("srvr")));
	FALSE(zk_word_allowed("*,-srvr", STR("srvr")));
	FALSE(zk_word_allowed("", STR("stat")));
}

TEST(zookeeper_words, a_list_with_a_word_that_does_not_exist_is_refused)
{
	struct err e = { 0 };
	EQ_INT(zk_words_check("*,-wchp,-wchc", &e), 0);
	EQ_INT(zk_words_check("", &e), 0);
	EQ_INT(zk_words_check("ruok,stats", &e), E_USAGE);
	EQ_STR(e.text, "--zookeeper-words: unknown word 'stats' (expected one such as ruok, stat or mntr)");
}

TEST(zookeeper_words, an_average_latency_has_four_decimals)
{
	struct zk_counts n = { .answered = 3, .latency_us = 1000 };
	NEAR(zk_latency_ms(&n), 0.3333, 1e-9);
	n = (struct zk_counts){ 0 };
	NEAR(zk_latency_ms(&n), 0, 0);
}
