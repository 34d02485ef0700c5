/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/reboot/voters.h"

#include "roles/master/quorum/quorum.h"

struct voter_facts voter_facts_of(struct quorum *q, const char *ip)
{
	struct quorum_master all[STORE_MEMBERS_MAX];
	struct voter_facts f = { 0 };
	size_t count = quorum_masters(q, all);
	for (size_t i = 0; i < count; i++) {
		bool sound = all[i].connected && !all[i].trouble[0];
		f.voters += all[i].voter;
		if (!cstr_eq(all[i].host, ip)) {
			f.other_sound_voters += all[i].voter && sound;
			continue;
		}
		f.votes = all[i].voter;
		f.leads = all[i].self;
		f.unsound = !sound;
	}
	return f;
}
