/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/job/service_image.h"

#define LOOK_US      (200 * MSEC)
#define SERVICES_MAX 16

/* The service may have been renamed since the backup, or its volume removed. */
static int fetch_image(struct volume_job *j, volume_Volume saved, struct job_node node,
		       uint32_t skipped, char **out)
{
	volume_Volume *live = select_matching(j->arena, &j->all, saved.name, select_is_live).rows;
	const volume_Call call = { .verb = volume_Call_Verb_IMAGE,
				   .agent_id = node.agent_id,
				   .volumes = live ? live : &saved,
				   .volumes_count = 1,
				   .skipped = skipped };
	for (volume_Answer answer;; master_client_pause(&j->client, LOOK_US)) {
		if (leader_call(j, &call, j->arena, &answer) != 0)
			return j->err.code;
		*out = answer.image;
		if (*out)
			return 0;
	}
}

/* The files hold no database, or another attempt could check them. */
static bool refuses_check(int code)
{
	return code == E_NOTFOUND || code == E_BUSY || code == E_NOSPACE || code == E_CLOSED;
}

int service_image_open(struct volume_job *j, const volume_Volume *saved, struct job_node node,
		       volume_Ask ask, struct remote_copier *out)
{
	struct err likeliest = { 0 };
	for (uint32_t skipped = 0;; skipped++) {
		const int missing = fetch_image(j, *saved, node, skipped, &ask.image);
		const int rc = missing != 0 ? E_UNSUPPORTED : remote_open(j, node, ask, out);
		if (rc == 0 || refuses_check(rc))
			return rc;
		if (skipped == 0)
			likeliest = j->err;
		if ((missing != 0 && missing != E_IO) ||
		    skipped == SERVICES_MAX) /* E_IO: a failed pull */
			break;
	}
	j->err = likeliest;
	return E_UNSUPPORTED;
}
