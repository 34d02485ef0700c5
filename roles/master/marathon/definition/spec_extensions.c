/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the fields that Marathon does not have into a spec. */
#include "net/base/array.h"
#include "roles/compose/release/data_list.h"
#include "roles/compose/translate/target.h"
#include "roles/data/anchor_volume.h"
#include "roles/data/volume_names.h"
#include "roles/master/marathon/definition/spec.h"
#include "roles/mesos/group_network.h"
#include "roles/mesos/secrets.h"

#define ONCE_RETRIES 3 /* without maxRetries: its deployment has to end */

static const char *add_published(struct arena *a, yyjson_val *port, struct published_ports *out)
{
	yyjson_val *word;
	size_t i, n;
	yyjson_arr_foreach(yyjson_obj_get(port, "publish"), i, n, word) {
		struct published_port p;
		if (!published_parse(str_of(yyjson_get_str(word)), &p))
			return yyjson_get_str(word);
		for (struct str rest = str_of(json_str(port, "protocol", "tcp")); rest.p;) {
			p.udp = str_eq_c(str_cut(&rest, ','), "udp");
			ARRAY_GROW_IN(a, out->rows, out->count, out->cap, 2);
			out->rows[out->count++] = p;
		}
	}
	return NULL;
}

const char *spec_read_published(struct arena *a, yyjson_val *app, struct published_ports *out)
{
	yyjson_val *mappings = json_at(app, "container.portMappings"), *port;
	yyjson_val *ports = mappings ? mappings : yyjson_obj_get(app, "portDefinitions");
	size_t i, n;
	*out = (struct published_ports){ 0 };
	yyjson_arr_foreach(ports, i, n, port) {
		const char *invalid = add_published(a, port, out);
		if (invalid)
			return invalid;
	}
	return NULL;
}

static void read_ends(struct spec *s, yyjson_val *app)
{
	s->run_once = json_bool(app, "runOnce", false);
	const char *condition =
		json_str(app, "restartPolicy.condition", s->run_once ? "never" : "always");
	s->may_end = !cstr_eq(condition, "always");
	if (cstr_eq(condition, "on-failure"))
		s->retries_max = json_int(app, "restartPolicy.maxRetries",
					  s->run_once ? ONCE_RETRIES : INT64_MAX);
	s->at_most_once = cstr_eq(condition, "never") &&
			  cstr_eq(json_str(app, "labels.DCOS_AT_MOST_ONCE", NULL), "true");
	s->unreachable_kept |= s->at_most_once;
	if (!s->run_once && !s->at_most_once)
		return;
	s->upgrade = UPGRADE_ROLLING;
	s->health_min = s->over_max = 0; /* two tasks never run side by side */
	s->rolls_back |= s->run_once;
}

static void read_order(struct spec *s, yyjson_val *list)
{
	yyjson_val *row;
	size_t i, n, count = s->dependency_count + yyjson_arr_size(list);
	if (yyjson_arr_size(list) == 0)
		return;
	const char **all = arena_array(&s->arena, const char *, count);
	memcpy(all, s->dependencies, s->dependency_count * sizeof(*all));
	s->dependencies = all;
	s->start_suffices = arena_array(&s->arena, bool, count);
	yyjson_arr_foreach(list, i, n, row) {
		s->start_suffices[s->dependency_count] =
			cstr_eq(json_str(row, "condition", ""), "started");
		all[s->dependency_count++] = arena_strdup(&s->arena, json_str(row, "app", ""));
	}
}

static void add_mount(struct spec *s, char *name)
{
	struct arena *a = &s->arena;
	struct volume_mount *rows = arena_array(a, struct volume_mount, s->mounts.count + 1);
	rows[0] =
		(struct volume_mount){ name, volume_dir_of_name(a, name) }; /* Docker's come last */
	for (size_t i = 0; i < s->mounts.count; i++)
		rows[i + 1] = s->mounts.rows[i];
	s->mounts = (struct volume_mounts){ rows, s->mounts.count + 1 };
	s->unreachable_kept = true;
}

/* An empty volume keeps the app on the node that has its hostPath, even if it is removed and added again. */
static void add_anchor(struct spec *s)
{
	char *name = arena_printf(&s->arena, "%s" ANCHOR_VOLUME_ENDING, s->id);
	for (size_t i = 0; i < s->mounts.count; i++)
		if (volume_is_anchor(s->mounts.rows[i].name))
			return; /* apps that share a path name their own */
	if (volume_check_name(name, NULL) == 0)
		add_mount(s, s->anchor = name);
}

static void read_data(struct spec *s, yyjson_val *app)
{
	const char *image_volumes = json_str(app, "container.imageVolumes", NULL);
	yyjson_val *row;
	size_t i, n;
	s->irreversible = json_bool(app, "upgradeStrategy.irreversible", false) && !s->run_once;
	s->keeps_image_volumes =
		image_volumes && s->image && s->instances <= 1 && !s->every_node && !s->run_once;
	s->shares_image_volume = cstr_eq(image_volumes, "share");
	if (s->irreversible && s->instances <= 1 && !s->every_node && mounts_host_data(app))
		add_anchor(s);
	s->writes_data = mounts_have_docker(&s->mounts) || mounts_host_data(app);
	yyjson_arr_foreach(json_at(app, "container.volumes"), i, n, row)
		s->writes_data |= !json_at(row, "hostPath") && !json_at(row, "secret") &&
				  cstr_eq(json_str(row, "mode", ""), "RW");
}

static bool extends_container(const struct spec *s, yyjson_val *app)
{
	yyjson_val *row;
	size_t i, n;
	yyjson_arr_foreach(json_at(app, "container.volumes"), i, n, row)
		if (json_at(row, "fileMode") || json_at(row, "uid") || json_at(row, "gid") ||
		    json_at(row, "mustExist"))
			return true;
	yyjson_arr_foreach(json_at(app, "healthChecks"), i, n, row)
		if (json_at(row, "command.image"))
			return true;
	return group_network_is(s->network_name) || json_at(app, "files") ||
	       json_at(app, "container.imageVolumes") ||
	       (json_at(app, "secrets") && strstr(s->json, SECRET_WORD_OPEN));
}

static bool has_extensions(const struct spec *s, yyjson_val *app)
{
	yyjson_val *name, *row;
	size_t i, n;
	yyjson_obj_foreach(json_at(app, "secrets"), i, n, name, row)
		if (cstr_starts(json_str(row, "source", ""), SECRET_SEALED))
			return true;
	yyjson_arr_foreach(json_at(app, "healthChecks"), i, n, row)
		if (json_at(row, "command.argv"))
			return true;
	return s->extends_container || s->may_end || s->every_node || s->start_suffices ||
	       s->irreversible || s->ready_us > 0 || s->published.count > 0 ||
	       !json_bool(app, "portVariables", true);
}

static bool keeps_files(const struct spec *s, yyjson_val *labels)
{
	return s->is_service && s->image && !json_at(labels, COMPOSE_RUN_LABEL) &&
	       !json_at(labels, COMPOSE_SCHEDULE_LABEL) &&
	       !data_list_label_excludes(json_str(labels, DATA_LIST_LABEL, NULL), "/");
}

void spec_read_extensions(struct spec *s, yyjson_val *app)
{
	s->every_node = json_bool(app, "everyNode", false);
	if (s->every_node) /* read_constraints leaves room for one */
		s->constraints[s->constraint_count++] =
			(struct constraint){ "hostname", OP_UNIQUE, NULL };
	s->any_agent |= s->every_node;
	s->ready_us = json_int(app, "upgradeStrategy.readySeconds", 0) * SEC;
	s->is_service = json_at(app, "labels." COMPOSE_PROJECT_LABEL) != NULL;
	s->is_copy = json_at(app, "labels." COMPOSE_CLONE_LABEL) != NULL;
	s->keeps_files = keeps_files(s, json_at(app, "labels"));
	/* Not 0, because Mesos has no limit without a request. */
	if (s->is_service && s->cpus_milli <= COMPOSE_CPUS_DEFAULT_MILLI)
		s->cpus_milli = MIN(s->cpus_milli, (int64_t)1);
	if (s->is_service) /* Docker awaits a check's answer */
		s->first_check_us = json_int(app, "healthChecks.0.timeoutSeconds", 0) * SEC;
	read_ends(s, app);
	read_order(s, yyjson_obj_get(app, "startAfter"));
	read_data(s, app);
	(void)spec_read_published(&s->arena, app, &s->published); /* they were validated */
	s->extends_container = extends_container(s, app);
	s->has_extensions = has_extensions(s, app);
}

void spec_add_image_volume(struct spec *s)
{
	struct arena *a = &s->arena;
	if (!s->keeps_image_volumes || s->image_volume)
		return;
	char *name = arena_printf(a, "%s" IMAGE_VOLUME_ENDING, s->id);
	add_mount(s, name);
	s->image_volume = name;
	s->writes_data = true;
	if (!s->shares_image_volume) /* read_claims leaves room for one */
		s->claims[s->claim_count++] = arena_printf(a, VOLUME_PROVIDER " %s", name);
}
