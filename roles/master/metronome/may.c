/* SPDX-License-Identifier: Apache-2.0 */
/* See may.h. A job is judged as the app that its runs become. */
#include "roles/master/metronome/may.h"

#include "roles/master/iam/iam.h"
#include "roles/master/marathon/created_networks.h"
#include "roles/master/marathon/scheduler/confine.h"
#include "roles/master/marathon/scheduler/host_use.h"
#include "roles/master/metronome/metronome_int.h"

static const struct access_door *door_of(const struct http_req *r)
{
	return iam_door(((const struct metronome *)r->arg)->master->iam, IAM_METRONOME);
}

bool job_may_see(const struct metronome *me, struct http_req *r, const struct job *j)
{
	const struct access_door *door = iam_door(me->master->iam, IAM_METRONOME);
	const struct job_definition *d = j->definition;
	if (access_sees(door, r, permission_of_job(&r->arena, str_of(d->id)), MAY_READ))
		return true;
	return d->app &&
	       access_sees(door, r, arena_printf(&r->arena, PERMISSION_APPS ":%s", d->app), MAY_READ);
}

unsigned job_embed(struct http_req *r, const struct job *j, unsigned embed)
{
	const char *rid = permission_of_job(&r->arena, str_of(j->definition->id));
	return access_sees(door_of(r), r, rid, MAY_UPDATE) ? embed | EMBED_VALUES : embed;
}

bool job_refuses_reader(struct http_req *r, const char *id)
{
	const struct job *j = job_find(r->arg, id);
	const char *rid = permission_of_job(&r->arena, str_of(id));
	if (j ? job_may_see(r->arg, r, j) : access_sees(door_of(r), r, rid, MAY_READ))
		return false;
	return !access_permits(door_of(r), r, rid, MAY_READ);
}

/* NULL: d is NULL or cannot be read. */
static struct spec *spec_of(const struct job_definition *d)
{
	struct err ignored = { 0 };
	return d ? definition_spec(d, "run", NULL, 0, &ignored) : NULL;
}

void job_set_user(struct http_req *r, yyjson_mut_doc *doc, yyjson_mut_val *job,
		  const struct job_definition *before)
{
	yyjson_mut_val *run = yyjson_mut_obj_get(job, "run");
	bool has_image = yyjson_mut_is_obj(yyjson_mut_obj_get(run, "docker")) ||
			 yyjson_mut_is_obj(yyjson_mut_obj_get(run, "ucr"));
	const char *id = yyjson_mut_get_str(yyjson_mut_obj_get(job, "id"));
	struct spec *old = spec_of(before);
	const struct confine_request request = { door_of(r), r, id ? job_run_path(&r->arena, id, "run") : NULL, old, false };
	confine_definition(&request, doc, job, run);
	created_networks_apply(((struct metronome *)r->arg)->store, doc, run);
	if (!has_image && host_use_sets_user(door_of(r), r, old))
		host_use_set_user(doc, run);
	spec_free(old);
}

bool job_may_define(struct http_req *r, const struct job_definition *d,
		    const struct job_definition *before)
{
	if (host_use_is_free(door_of(r), r))
		return true;
	struct spec *new = spec_of(d), *old = spec_of(before);
	bool same = new && old && strcmp(new->json, old->json) == 0;
	bool permitted = same || (new ? host_use_permits(door_of(r), r, new, d->id) &&
					confine_permits(&(struct confine_request){ door_of(r), r, new->id, old, false }, new, d->id)
				      : access_permits(door_of(r), r, PERMISSION_HOST, MAY_FULL));
	spec_free(new);
	spec_free(old);
	return permitted;
}

bool job_refuses_change(struct http_req *r, const struct job_definition *d)
{
	if (d->app)
		http_reply_message(r, 409,
				   "The job %s is the schedule of the service %s; change that in its Compose "
				   "file, or run it with other variables by `dcos compose run`",
				   d->id, d->app);
	return d->app;
}
