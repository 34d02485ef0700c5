/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/job/recall.h"

int recall_volume(struct volume_job *j, const volume_Volume *v, struct recalled_volume **all)
{
	char *dir = v->dir;
	const volume_Ask ask = { .verb = volume_Ask_Verb_RECALL,
				 .sources = &dir,
				 .sources_count = 1,
				 .until_us = j->operation->at_us };
	struct remote_copier best = { 0 }, found;
	if (!v->copy_id && !v->follows)
		return 0;
	for (struct job_node node = { 0 }; leader_next_node(j, &node) == 0;) {
		const int rc = remote_open(j, node, ask, &found);
		if (rc == 0 && found.first.unix_us > best.first.unix_us)
			best = found;
		if (rc != 0 && rc != E_NOTFOUND && rc != E_UNSUPPORTED &&
		    v->state == volume_Volume_State_READY && cstr_eq(node.agent_id, v->agent_id))
			return err_wrap(&j->err, "the snapshots of %s cannot be read", v->name);
	}
	if (!best.session)
		return 0;
	struct volume_list one = { 0 };
	select_add(j->arena, &one, v)->used_bytes = best.bytes;
	struct recalled_volume *r = arena_new(j->arena, struct recalled_volume);
	*r = (struct recalled_volume){
		.backup = { .unix_us = best.first.unix_us,
			    .volumes = one.rows,
			    .volumes_count = 1 },
		.archive = best,
		.next = *all,
	};
	*all = r;
	return 0;
}

struct recalled_volume *recall_find(struct volume_job *j, struct recalled_volume *all,
				    const char *word)
{
	const struct volume_list named = select_matching(j->arena, &j->all, word, select_is_live);
	for (; all && named.count == 1; all = all->next)
		if (cstr_eq(all->backup.volumes->id, named.rows->id))
			return all;
	return NULL;
}
