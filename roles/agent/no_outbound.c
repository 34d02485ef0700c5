/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/no_outbound.h"

#include <sys/stat.h>

#include "net/base/log.h"
#include "net/linux/nft.h"
#include "net/linux/nft_watch.h"
#include "roles/node/rehearsal.h"

#define KNOWN_FLOW    0x06 /* ct state established, related */
#define PRIORITY      0    /* of filters */
#define CGROUP_LEVELS 8    /* a cgroup namespace hides how deep the tasks' cgroup is */

struct no_outbound {
	uint64_t cgroup_id;
	struct nft_watch *watch; /* owned */
};

static void end_rule_passing(struct nft *t)
{
	nft_verdict(t, NFT_RETURN);
	nft_rule_end(t);
}

static void pass_towards(struct nft *t, const char *chain, const char *link, size_t compared_bytes)
{
	nft_rule(t, chain);
	nft_meta(t, NFT_META_OIFNAME, NFT_REG_1);
	nft_cmp(t, NFT_CMP_EQ, NFT_REG_1, link, compared_bytes);
	end_rule_passing(t);
}

static void begin_chain(struct nft *t, const char *chain, enum nft_hook hook)
{
	const uint32_t none = 0;
	nft_chain(t, chain, "filter", hook, PRIORITY);
	nft_rule(t, chain);
	nft_ct(t, NFT_CT_STATE, NFT_REG_1);
	nft_mask(t, NFT_REG_1, KNOWN_FLOW);
	nft_cmp(t, NFT_CMP_NEQ, NFT_REG_1, &none, sizeof(none));
	end_rule_passing(t);

	pass_towards(t, chain, "lo", sizeof("lo"));
	/* The names of all links to containers begin like this. */
	pass_towards(t, chain, "ucr-br", strlen("ucr-br"));
	pass_towards(t, chain, "m-", strlen("m-"));
}

static int make_rules(const struct no_outbound *n, struct err *e)
{
	struct nft t;
	nft_begin_family(&t, REHEARSAL_RULES_FAMILY, REHEARSAL_RULES_TABLE, 0);
	begin_chain(&t, "forward", NFT_HOOK_FORWARD);
	nft_rule(&t, "forward");
	nft_reject(&t);
	nft_rule_end(&t);

	begin_chain(&t, "output", NFT_HOOK_OUTPUT);
	for (uint32_t level = 1; level <= CGROUP_LEVELS; level++) {
		nft_rule(&t, "output");
		nft_cgroup(&t, level, NFT_REG_1);
		nft_cmp(&t, NFT_CMP_EQ, NFT_REG_1, &n->cgroup_id, sizeof(n->cgroup_id));
		nft_reject(&t);
		nft_rule_end(&t);
	}
	return nft_commit(&t, "keep the tasks of a rehearsal from other machines", e);
}

/* A firewall that reloads may flush all tables. */
static void no_outbound_on_change(void *n)
{
	struct err e = { 0 };
	if (make_rules(n, &e) != 0)
		LOG(ERROR, "the tasks of this rehearsal can reach other machines", "reason=%s",
		    e.text);
}

static int find_cgroup(const struct agent *a, uint64_t *out_id, struct err *e)
{
	AUTO_FREE char *dir = xasprintf("%s%s", a->cgroups.v2, a->config.common.cgroup);
	struct stat st;
	if (!a->config.isolate || !a->cgroups.v2[0])
		return err_set(e, E_UNSUPPORTED, "the tasks are in no group of cgroup2");
	if (stat(dir, &st) != 0)
		return err_sys(e, "find the cgroup '%s'", dir);
	*out_id = st.st_ino;
	return 0;
}

int no_outbound_start(const struct agent *a, struct no_outbound **out, struct err *e)
{
	AUTO_FREE struct no_outbound *n = xcalloc(1, sizeof(*n));
	*out = NULL;
	if (!a->node.rehearsal)
		return 0;
	if (find_cgroup(a, &n->cgroup_id, e) != 0 || make_rules(n, e) != 0)
		return err_wrap(e, "a rehearsal needs Linux 5.13 with cgroup2 and nft_socket");
	n->watch = nft_watch_new(a->node.loop, REHEARSAL_RULES_TABLE, no_outbound_on_change, n);
	*out = MOVE(n);
	return 0;
}

void no_outbound_free(struct no_outbound *n)
{
	if (n)
		nft_watch_free(n->watch);
	free(n);
}
