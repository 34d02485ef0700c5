/* SPDX-License-Identifier: Apache-2.0 */
/* Offers, and the schedulers' replies to them. */
#pragma once

#include "roles/master/mesos/model/model.h"

#define OFFERS_AT_ONCE 250               /* per run of the allocator, and per event: a few milliseconds */

/* ---- offers.c ---- */
/* runs the allocator and sends its offers */
void offers_make(struct model *m);
void offers_drop_of_framework(struct model *m, struct framework *f);              /* silently */
void offers_rescind(struct model *m, struct offer *o);
void offers_rescind_of_agent(struct model *m, struct agent *a);

/* ---- offers_calls.c ---- */
void offers_accept(struct model *m, struct framework *f, const mesos_v1_scheduler_Call_Accept *call);
void offers_decline(struct model *m, struct framework *f, const mesos_v1_scheduler_Call_Decline *call);

/* ---- offer_rules.c: offer rules of the operator and frameworks, for the allocator ---- */
void rules_of_operator(struct model *m);
/* call after setting its roles */
void rules_of_framework(struct model *m, const struct framework *f);
/* the agent must have a slot */
void rules_of_agent(struct model *m, const struct agent *a);
/* Restricts offers to agents with these host names, one per line. */
void rules_whitelist(struct model *m, struct str hosts);
/* Whether the host name, attributes or domain changed, which frameworks select agents by. */
bool rules_choice_changed(const mesos_v1_AgentInfo *x, const mesos_v1_AgentInfo *y);
