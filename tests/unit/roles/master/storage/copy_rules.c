/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rules of a second copy, in a model of two nodes that is played by seed, one second at a time.
 * Nodes are cut off, disks go back, leaders change, and the keeper dies within a takeover.
 */
#include "roles/master/storage/job/copy_rules.h"

#include "net/base/rnd.h"
#include "tests/lib/test.h"

struct model_node {
	bool connected, leaving, writes;
	bool has_files;
	int64_t files_us; /* they have all writes until then */
	int64_t lease_us; /* its end */
};

struct copy_model {
	struct rnd rnd;
	struct model_node nodes[2];
	int64_t now_us, granted_us, sent_us;
	int home; /* the node whose files count */
	int copy; /* by the record; equal to `home` between a commit and the end of its claim */
	bool leased, claimed, outdated; /* outdated: a restore has replaced the volumes */
	enum copy_wish wish;
	size_t unasked, switches;
};

static bool one_in(struct copy_model *m, uint64_t n)
{
	return rnd_below(&m->rnd, n) == 0;
}

static bool is_ahead(const struct copy_model *m)
{
	return m->nodes[m->copy].has_files && !m->outdated &&
	       m->sent_us < m->nodes[m->copy].files_us;
}

static void strike(struct copy_model *m)
{
	struct model_node *n = &m->nodes[rnd_below(&m->rnd, 2)];
	if (one_in(m, n->connected ? 30 : 15))
		n->connected = !n->connected;
	if (one_in(m, 100))
		n->leaving = !n->leaving;
	if (one_in(m, 100)) /* a new leader, at times after a long outage */
		m->granted_us = m->now_us += one_in(m, 4) ? HOUR : 0;
	if (one_in(m, 30))
		m->wish = (enum copy_wish)rnd_below(&m->rnd, 3);
	if (!m->claimed && !m->nodes[m->home].connected && one_in(m, 200))
		m->sent_us -= MINUTE; /* its disk goes back */
	if (!m->claimed && m->nodes[m->home].connected && one_in(m, 100))
		m->outdated = true;
}

static void pass_time(struct copy_model *m)
{
	m->now_us += SEC;
	for (int i = 0; i < 2; i++) {
		struct model_node *n = &m->nodes[i];
		if (n->connected && i == m->home && !m->claimed) {
			m->granted_us = m->now_us;
			n->lease_us = m->now_us + VOLUME_LEASE_US * 11 / 10; /* its clock is slow */
			n->writes = true;
		}
		if ((m->leased && m->now_us >= n->lease_us) || (n->connected && i != m->home))
			n->writes = false;
		if (n->writes && i == m->home)
			n->files_us = m->now_us;
	}
	FALSE(m->leased && m->nodes[0].writes && m->nodes[1].writes);
}

static struct copy_facts facts_of(struct copy_model *m)
{
	const struct model_node *home = &m->nodes[m->home], *copy = &m->nodes[m->copy];
	const bool moved = m->home == m->copy, seen = !moved && copy->connected;
	return (struct copy_facts){
		.leased = m->leased,
		.claimed = m->claimed,
		.wish = m->wish,
		.may_restart = true,
		.is_due = one_in(m, 5),
		.unleased_us = m->now_us - m->granted_us,
		.volumes = { .connected = home->connected,
			     .leaving = home->leaving,
			     .ready = home->connected,
			     .some_moved = moved,
			     .all_moved = moved },
		.copy = { .wanted = true,
			  .placed = !moved,
			  .connected = seen,
			  .leaving = copy->leaving,
			  .whole = seen && copy->has_files,
			  .current = !m->outdated,
			  .ahead = seen && home->connected && is_ahead(m),
			  .age_us = m->now_us - copy->files_us },
	};
}

static void send_copy(struct copy_model *m)
{
	TRUE(m->nodes[0].connected && m->nodes[1].connected);
	FALSE(is_ahead(m));
	m->sent_us = m->nodes[m->copy].files_us = m->nodes[m->home].files_us;
	m->nodes[m->copy].has_files = true;
	m->outdated = false;
}

static void claim(struct copy_model *m)
{
	const struct model_node *copy = &m->nodes[m->copy];
	TRUE(copy->has_files);
	m->claimed = true;
	if (m->wish == WISH_AT_A_LOSS)
		return;
	TRUE(m->leased && !m->outdated && !m->nodes[m->home].writes);
	TRUE(m->now_us - copy->files_us <= 10 * MINUTE);
	m->unasked++;
}

/* The keeper may die before the commit, and after it. */
static void finish(struct copy_model *m)
{
	struct model_node *old = &m->nodes[m->home], *next = &m->nodes[m->copy];
	TRUE(m->claimed);
	if (old != next) {
		TRUE(next->connected && next->has_files);
		TRUE(!old->connected || next->files_us == old->files_us ||
		     m->wish == WISH_AT_A_LOSS);
		old->writes &= !old->connected;
		if (one_in(m, 3))
			return;
		old->has_files = false;
		m->home = m->copy;
	}
	if (one_in(m, 3))
		return;
	m->claimed = false;
	m->wish = WISH_NONE;
	m->copy = !m->home;
}

static void play_second(struct copy_model *m)
{
	const struct copy_facts f = facts_of(m);
	const enum copy_step step = copy_rules_decide(&f);
	if (step == COPY_SEND || step == COPY_SWITCH)
		send_copy(m);
	if (step == COPY_CLAIM)
		claim(m);
	if (step == COPY_SWITCH || step == COPY_UNCLAIM) {
		TRUE(m->home != m->copy);
		m->claimed = step == COPY_SWITCH;
		m->switches += step == COPY_SWITCH;
	}
	if (step == COPY_SWITCH || step == COPY_FINISH)
		finish(m);
	if (step == COPY_REFUSE)
		m->wish = WISH_NONE;
	pass_time(m);
}

/* Once the faults end, the services run and the copy follows, unless it is ahead. */
static void calm_down(struct copy_model *m)
{
	for (int i = 0; i < 2; i++) {
		m->nodes[i].connected = true;
		m->nodes[i].leaving = false;
	}
	const int64_t calm_us = m->now_us;
	while (m->now_us < calm_us + 5 * MINUTE)
		play_second(m);
	TRUE(m->nodes[m->home].writes && !m->claimed && m->wish == WISH_NONE);
	TRUE(is_ahead(m) || m->nodes[m->copy].files_us > calm_us);
}

TEST(copy_rules, there_is_one_writer_and_no_loss_without_need)
{
	const uint64_t seed = test_seed();
	size_t unasked = 0, switches = 0;
	for (size_t round = 0; round < test_rounds(200); round++) {
		struct copy_model m = { .nodes[0].has_files = true,
					.copy = 1,
					.leased = round % 4 != 0 };
		rnd_seed(&m.rnd, seed + round);
		for (int second = 0; second < 2000; second++) {
			strike(&m);
			play_second(&m);
		}
		calm_down(&m);
		unasked += m.unasked;
		switches += m.switches;
	}
	TRUE(unasked > 20 && switches > 20);
}

TEST(copy_rules, a_copy_is_given_up_only_while_the_volumes_can_be_read)
{
	struct copy_facts f = { .copy = { .wanted = true, .placed = true, .away_us = HOUR } };
	EQ_INT(copy_rules_decide(&f), COPY_WAIT);
	f.volumes.connected = f.volumes.ready = true;
	EQ_INT(copy_rules_decide(&f), COPY_PLACE);
	f.copy.away_us = MINUTE; /* as during a reboot */
	EQ_INT(copy_rules_decide(&f), COPY_WAIT);
}
