/* SPDX-License-Identifier: Apache-2.0 */
/* Access policies for tests. */
#pragma once

#include "roles/node/access/policy.h"

static inline void stage_policy(struct fact_set *f, const iam_Policy *msg)
{
	AUTO_BUF struct buf list = BUF_INIT;
	policy_list_facts(msg, &list);
	facts_stage_lists(f, STR(""), buf_view(&list));
}
