/* SPDX-License-Identifier: Apache-2.0 */
/* Validates the fields of an app that Marathon does not have. */
#include <netinet/in.h>

#include "net/base/map.h"
#include "net/limits.h"
#include "roles/data/volume_names.h"
#include "roles/discovery/cluster_ports.h"
#include "roles/master/marathon/definition/app.h"
#include "roles/master/marathon/definition/files.h"
#include "roles/master/marathon/definition/spec.h"

static bool is_named_volume(yyjson_val *row)
{
	return cstr_eq(json_str(row, "external.provider", NULL), VOLUME_PROVIDER);
}

static void check_volume(yyjson_val *row, const char *place, struct faults *f)
{
	const char *mode = json_str(row, "fileMode", NULL), *sub = json_str(row, "subPath", NULL);
	if ((mode || json_at(row, "uid") || json_at(row, "gid")) && !json_at(row, "secret"))
		fault_add(f, place, "fileMode, uid and gid are only for a secret");
	if (mode && !files_parse_mode(mode, &(uint32_t){ 0 }))
		fault_add(f, arena_printf(f->arena, "%s/fileMode", place), FILES_MODE_FAULT);
	if ((sub || json_at(row, "noCopy")) && !is_named_volume(row))
		fault_add(f, place, "subPath and noCopy are only for a named volume");
	if (json_at(row, "mustExist") && json_str(row, "hostPath", "")[0] != '/')
		fault_add(f, place, "mustExist is only for an absolute hostPath");
	if (sub && !files_is_plain_path(sub))
		fault_add(f, arena_printf(f->arena, "%s/subPath", place), FILES_PATH_FAULT);
}

/* `other`: the volume or the files that were at its containerPath before, or NULL. */
static const char *target_fault(yyjson_val *row, yyjson_val *other)
{
	const char *path = json_str(row, "containerPath", "");
	if (!files_is_plain_path(path + (path[0] == '/')))
		return "must be a path without . and .. and without a slash at its end";
	if (other && !is_named_volume(other))
		return "is used twice; files can share their path only with a named volume";
	if (other && !json_at(row, "entries") && !json_at(other, "subPath"))
		return "is a single file in a volume, so that volume needs a subPath";
	return NULL;
}

static void check_mounts(yyjson_val *app, struct faults *f)
{
	struct map targets = { .borrows = true };
	dcos_FileTrees trees;
	yyjson_val *row;
	size_t i, n;
	yyjson_arr_foreach(json_at(app, "container.volumes"), i, n, row) {
		check_volume(row, arena_printf(f->arena, "/container/volumes(%zu)", i), f);
		(void)map_put_c(&targets, json_str(row, "containerPath", ""), row);
	}
	yyjson_arr_foreach(json_at(app, "files"), i, n, row) {
		const char *fault = target_fault(
			row, map_put_c(&targets, json_str(row, "containerPath", ""), row));
		if (fault)
			fault_add(f, arena_printf(f->arena, "/files(%zu)/containerPath", i), "%s",
				  fault);
	}
	map_fini(&targets);
	if (n > 0)
		(void)files_read(json_at(app, "files"), f, &trees);
}

static void check_commands(yyjson_val *app, struct faults *f)
{
	yyjson_val *row;
	size_t i, n;
	yyjson_arr_foreach(json_at(app, "healthChecks"), i, n, row) {
		yyjson_val *command = json_at(row, "command");
		if (!command)
			continue;
		const char *place = arena_printf(f->arena, "/healthChecks(%zu)/command", i);
		size_t forms = yyjson_obj_size(command) - (json_at(command, "retries") != NULL);
		if (forms == 0) {
			f->types = true;
			fault_add(f, arena_printf(f->arena, "%s/value", place),
				  "error.path.missing");
		} else if (forms > 1) {
			fault_add(f, place, "give only one of value, argv and image");
		} else if (json_at(command, "argv") && !*json_str(command, "argv.0", "")) {
			fault_add(f, place, "argv must begin with a program");
		} else if (json_at(command, "image") && !json_at(app, "container.docker")) {
			fault_add(f, place, "the app has no image; give value or argv");
		}
	}
}

static void warn_of_taken(const struct published_port *p, struct faults *f)
{
	unsigned places = cluster_port_places(p->port, p->udp);
	bool is_local = p->ip4 == INADDR_LOOPBACK;
	if (places & AT_ENTRANCE)
		fault_warn(f,
			   "port %u is not published on servers and masters, which use it; give "
			   "the app a host name instead (`dcos-node help expose`)",
			   p->port);
	else if ((places & AT_EDGE) && (is_local || p->ip4 == INADDR_ANY))
		fault_warn(f,
			   "port %u is not published at 127.0.0.1 of servers and masters, where "
			   "the edge uses it",
			   p->port);
	else if (is_local && (places & AT_LOCALHOST))
		fault_warn(f,
			   "127.0.0.1:%u is not published, as the cluster uses it; choose another "
			   "port",
			   p->port);
	else if (places && places != AT_EDGE && !is_local)
		fault_warn(
			f,
			"port %u is not published to nodes, tasks and the cluster's private "
			"network, "
			"which reach the cluster's own service there; other clients reach the app",
			p->port);
}

static void check_published(yyjson_val *app, struct faults *f)
{
	const char *place =
		json_at(app, "portDefinitions") ? "/portDefinitions" : "/container/portMappings";
	struct published_ports all;
	const char *invalid = spec_read_published(f->arena, app, &all);
	if (invalid)
		fault_add(f, place, "publish needs a port, or an IPv4 address and a port, not '%s'",
			  invalid);
	if (all.count > LIMIT_APP_PUBLISHED_PORTS) {
		fault_add(f, place, "an app can publish %d ports; for more, use the host's network",
			  LIMIT_APP_PUBLISHED_PORTS);
		return;
	}
	for (size_t i = 0; i < all.count; i++)
		warn_of_taken(&all.rows[i], f);
}

static void check_ends(yyjson_val *app, struct faults *f)
{
	const char *condition = json_str(app, "restartPolicy.condition", NULL);
	if (json_bool(app, "runOnce", false) && cstr_eq(condition, "always"))
		fault_add(f, "/restartPolicy/condition",
			  "must be on-failure or never with runOnce");
	if (json_at(app, "restartPolicy.maxRetries") && !cstr_eq(condition, "on-failure"))
		fault_add(f, "/restartPolicy/maxRetries", "is only for the condition on-failure");
}

static void check_every_node(yyjson_val *app, struct faults *f)
{
	yyjson_val *row;
	size_t i, n;
	if (json_int(app, "instances", 1) > 1)
		fault_add(f, "/instances", "must be 1 with everyNode, or 0 to stop the app");
	if (json_bool(app, "runOnce", false) ||
	    !cstr_eq(json_str(app, "restartPolicy.condition", "always"), "always"))
		fault_add(f, "/everyNode",
			  "its tasks are always restarted; remove runOnce and restartPolicy");
	yyjson_arr_foreach(json_at(app, "container.volumes"), i, n, row) {
		yyjson_val *external = json_at(row, "external");
		if (json_at(row, "persistent") || is_named_volume(row) ||
		    (external && !external_is_shared(external)))
			fault_add(f, "/everyNode",
				  "the volume at %s is on one node; use a hostPath",
				  json_str(row, "containerPath", ""));
	}
}

static void check_image_volumes(yyjson_val *app, struct faults *f)
{
	size_t most = LIMIT_VOLUME_NAME_BYTES - strlen(IMAGE_VOLUME_ENDING);
	if (json_at(app, "container.imageVolumes") && strlen(json_str(app, "id", "")) > most)
		fault_add(f, "/container/imageVolumes", "needs an id of at most %zu characters",
			  most);
}

void app_check_extensions(yyjson_mut_val *app, struct faults *f)
{
	AUTO_JSON yyjson_doc *doc = yyjson_mut_val_imut_copy(app, NULL);
	yyjson_val *root = yyjson_doc_get_root(doc);
	const char *executor = json_str(root, "executor", "");
	check_mounts(root, f);
	check_image_volumes(root, f);
	check_commands(root, f);
	check_published(root, f);
	check_ends(root, f);
	if (json_num(root, "cpus", 1) + json_num(root, "mem", 1) + json_num(root, "disk", 0) <= 0)
		fault_warn(f, "it reserves nothing, so its tasks may not start; give it small cpus "
			      "and mem, and resourceLimits to use more");
	if (json_bool(root, "everyNode", false))
		check_every_node(root, f);
	if (json_at(root, "files") && *executor && !cstr_eq(executor, "//cmd"))
		fault_add(f, "/files", "do not reach an app's own executor; use fetch");
}
