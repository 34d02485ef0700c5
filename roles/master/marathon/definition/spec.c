/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/definition/spec.h"

#include <math.h>

#include "net/base/map.h"
#include "net/json.h"
#include "roles/master/marathon/definition/older_definition.h"
#include "roles/mesos/hidden.h"
#include "roles/mesos/secrets.h"

#define MILLI_MAX 1e15     /* in thousandths: far above any machine, far below INT64_MAX */

static int64_t milli(yyjson_val *app, const char *member)
{
	return llround(MIN(json_num(app, member, 0) * 1000, MILLI_MAX));
}

static void read_edge(struct spec *s, yyjson_val *app)
{
	yyjson_val *labels = yyjson_obj_get(app, "labels"), *volumes = json_at(app, "container.volumes"), *key, *row;
	size_t i, n;
	s->edge_group = arena_strdup(&s->arena, json_str(labels, "HAPROXY_GROUP", NULL));
	yyjson_obj_foreach(labels, i, n, key, row)
		if (cstr_starts(yyjson_get_str(key), "HAPROXY_") && yyjson_is_str(row))
			s->edge_labels = true;
	yyjson_arr_foreach(volumes, i, n, row) {
		yyjson_val *secret = yyjson_obj_get(yyjson_obj_get(app, "secrets"), json_str(row, "secret", ""));
		if (cstr_eq(json_str(secret, "source", NULL), SECRET_EDGE))
			s->certified_groups = arena_strdup(&s->arena, json_str(labels, "DCOS_EDGE_GROUPS", "external"));
	}
}

static int64_t seconds(yyjson_val *app, const char *path)
{
	return (int64_t)(MIN(json_num(app, path, 0), 1e10) * (double)SEC);
}

static const char **strings(struct arena *a, yyjson_val *list, size_t *out_count)
{
	const char **out = arena_array(a, const char *, yyjson_arr_size(list) + 1);
	yyjson_val *v;
	size_t i, n;
	*out_count = yyjson_arr_size(list);
	yyjson_arr_foreach(list, i, n, v)
		out[i] = arena_strdup(a, yyjson_get_str(v));
	return out;
}

static const char *const constraint_ops[] = {
	[OP_UNIQUE] = "UNIQUE", [OP_CLUSTER] = "CLUSTER", [OP_GROUP_BY] = "GROUP_BY", [OP_LIKE] = "LIKE", [OP_UNLIKE] = "UNLIKE",
	[OP_MAX_PER] = "MAX_PER", [OP_IS] = "IS",
};

const char *constraint_op_name(enum constraint_op op) { return constraint_ops[op]; }

static enum constraint_op constraint_op(const char *word)
{
	for (size_t i = 0; i < ARRAY_LEN(constraint_ops); i++)
		if (cstr_eq(constraint_ops[i], word))
			return (enum constraint_op)i;
	return OP_UNIQUE;
}

static struct constraint *read_constraints(struct arena *a, yyjson_val *list, size_t *out_count)
{
	struct constraint *out = arena_array(a, struct constraint, yyjson_arr_size(list) + 1);
	yyjson_val *row;
	size_t i, n;
	*out_count = yyjson_arr_size(list);
	yyjson_arr_foreach(list, i, n, row) {
		out[i] = (struct constraint){
			.field = arena_strdup(a, json_str(row, "0", "")),
			.op = constraint_op(json_str(row, "1", "")),
			.value = arena_strdup(a, json_str(row, "2", NULL)),
		};
	}
	return out;
}

static void read_networks(struct spec *s, yyjson_val *list)
{
	yyjson_val *row;
	size_t i, n;
	yyjson_arr_foreach(list, i, n, row) {
		const char *mode = json_str(row, "mode", "host");
		s->network = strcmp(mode, "host") == 0 ? NETWORK_HOST : strcmp(mode, "container") == 0 ? NETWORK_CONTAINER : NETWORK_BRIDGE;
		if (!s->network_name)
			s->network_name = arena_strdup(&s->arena, json_str(row, "name", NULL));
	}
}

static void read_ports(struct spec *s, yyjson_val *app)
{
	bool own = s->network != NETWORK_HOST;
	yyjson_val *list = own ? json_at(app, "container.portMappings") : yyjson_obj_get(app, "portDefinitions"), *row;
	size_t i, n;
	s->port_count = yyjson_arr_size(list);
	s->ports = arena_array(&s->arena, uint32_t, s->port_count + 1);
	s->mappings = own ? arena_array(&s->arena, struct port_mapping, s->port_count + 1) : NULL;
	yyjson_arr_foreach(list, i, n, row) {
		s->ports[i] = (uint32_t)json_int(row, own ? "servicePort" : "port", 0);
		if (own)
			s->mappings[i] = (struct port_mapping){ json_int(row, "hostPort", -1), (uint32_t)json_int(row, "containerPort", 0) };
	}
}

size_t spec_agent_ports(const struct spec *s)
{
	size_t n = 0;
	for (size_t i = 0; i < s->port_count; i++)
		n += !s->mappings || s->mappings[i].host >= 0;
	return n;
}

static void read_roles(struct spec *s, yyjson_val *list)
{
	s->roles = strings(&s->arena, list, &s->role_count);
	if (s->role_count > 0)
		return;
	/* --default_accepted_resource_roles of DC/OS */
	s->roles[0] = "*";
	s->role_count = 1;
}

const char *external_driver(yyjson_val *external)
{
	const char *provider = json_str(external, "provider", "");
	return strcmp(provider, "dvdi") != 0 ? provider
					     : yyjson_get_str(yyjson_obj_get(yyjson_obj_get(external, "options"), EXTERNAL_DRIVER_OPTION));
}

const char *external_option(const char *provider, const char *key)
{
	size_t len = strlen(provider);
	return cstr_starts(key, provider) && key[len] == '/' ? key + len + 1 : NULL;
}

bool external_is_shared(yyjson_val *external)
{
	const char *csi_mode = json_str(external, "options.capability.accessMode", "");
	bool usual = cstr_eq(external_driver(external), "nfs") || cstr_starts(csi_mode, "MULTI_NODE");
	return json_bool(external, "shared", usual);
}

static struct persistent read_volume(struct arena *a, yyjson_val *row)
{
	yyjson_val *how = yyjson_obj_get(row, "persistent");
	const char *type = json_str(how, "type", "root");
	struct persistent out = {
		.path = arena_strdup(a, json_str(row, "containerPath", "")), .size_milli = milli(how, "size"),
		.type = strcmp(type, "mount") == 0 ? DISK_MOUNT : strcmp(type, "path") == 0 ? DISK_PATH : DISK_ROOT,
		.max_milli = yyjson_obj_get(how, "maxSize") ? milli(how, "maxSize") : INT64_MAX,
		.profile = arena_strdup(a, json_str(how, "profileName", NULL)),
	};
	out.constraints = read_constraints(a, yyjson_obj_get(how, "constraints"), &out.constraint_count);
	return out;
}

static void read_claims(struct spec *s, yyjson_val *list)
{
	yyjson_val *row, *external;
	size_t i, n;
	s->claims = arena_array(&s->arena, const char *, yyjson_arr_size(list) + 1);
	yyjson_arr_foreach(list, i, n, row)
		if ((external = yyjson_obj_get(row, "external")) && !external_is_shared(external))
			s->claims[s->claim_count++] = arena_printf(&s->arena, "%s %s", external_driver(external), json_str(external, "name", ""));
}

static void read_env_secrets(struct spec *s, yyjson_val *env, yyjson_val *secrets)
{
	yyjson_val *key, *name;
	yyjson_obj_iter it = yyjson_obj_iter_with(env);
	struct map by_name = { .borrows = true };
	yyjson_val *secret;
	size_t i, n;
	yyjson_obj_foreach(secrets, i, n, key, secret)
		(void)map_put_c(&by_name, yyjson_get_str(key), secret);
	s->env_secrets = arena_array(&s->arena, const char *, yyjson_obj_size(env) + 1);
	while ((key = yyjson_obj_iter_next(&it))) {
		if (!(name = yyjson_obj_get(yyjson_obj_iter_get_val(key), "secret")))
			continue;
		const char *source = json_str(map_find(&by_name, str_n(yyjson_get_str(name), yyjson_get_len(name))), "source", NULL);
		if (source)
			s->env_secrets[s->env_secret_count++] = arena_strdup(&s->arena, source);
	}
	map_fini(&by_name);
}

static void read_volumes(struct spec *s, yyjson_val *list)
{
	yyjson_val *row;
	size_t i, n;
	s->volumes = arena_array(&s->arena, struct persistent, yyjson_arr_size(list) + 1);
	s->volumes_by_size = arena_array(&s->arena, size_t, yyjson_arr_size(list) + 1);
	yyjson_arr_foreach(list, i, n, row) {
		if (!yyjson_obj_get(row, "persistent"))
			continue;
		struct persistent *v = &s->volumes[s->volume_count];
		size_t at = s->volume_count++;
		*v = read_volume(&s->arena, row);
		s->volumes_milli += v->size_milli;
		s->root_milli += v->type == DISK_ROOT ? v->size_milli : 0;
		for (; at > 0 && s->volumes[s->volumes_by_size[at - 1]].size_milli < v->size_milli; at--)
			s->volumes_by_size[at] = s->volumes_by_size[at - 1];
		s->volumes_by_size[at] = s->volume_count - 1;
	}
}

/* Marks Marathon's own check types. Mesos-style checks report nothing during the grace period. */
static void read_health_checks(struct spec *s, yyjson_val *checks)
{
	yyjson_val *check;
	size_t i, n;
	yyjson_arr_foreach(checks, i, n, check) {
		const char *protocol = json_str(check, "protocol", "HTTP");
		if (i < 64 && strcmp(protocol, "COMMAND") != 0 && !cstr_starts(protocol, "MESOS_"))
			s->early_checks |= 1ull << i;
	}
	s->health_check_count = yyjson_arr_size(checks);
}

/* There is at most one (app_validate). */
static void read_readiness(struct spec *s, yyjson_val *check)
{
	yyjson_val *codes = yyjson_obj_get(check, "httpStatusCodesForReady"), *code;
	size_t i, n;
	s->readiness_name = arena_strdup(&s->arena, json_str(check, "name", NULL));
	s->readiness_kept = json_bool(check, "preserveLastResponse", false);
	s->readiness_code_count = yyjson_arr_size(codes);
	s->readiness_codes = arena_array(&s->arena, uint32_t, s->readiness_code_count + 1);
	yyjson_arr_foreach(codes, i, n, code)
		s->readiness_codes[i] = (uint32_t)yyjson_get_sint(code);
}

static void read_upgrade(struct spec *s, yyjson_val *strategy)
{
	const char *kind = json_str(strategy, "kind", "rolling");
	s->health_min = json_num(strategy, "minimumHealthCapacity", 1);
	s->over_max = json_num(strategy, "maximumOverCapacity", 1);
	s->upgrade = strcmp(kind, "canary") == 0 ? UPGRADE_CANARY : strcmp(kind, "blueGreen") == 0 ? UPGRADE_BLUE_GREEN : UPGRADE_ROLLING;
	s->canaries = json_int(strategy, "canaryInstances", 1);
	s->observe_us = (int64_t)(MIN(json_num(strategy, "observeSeconds", s->upgrade == UPGRADE_ROLLING ? 0 : OBSERVE_SECONDS), 1e10) * (double)SEC);
	s->rolls_back = json_bool(strategy, "rollback", s->upgrade != UPGRADE_ROLLING);
	s->deadline_us = seconds(strategy, "deadlineSeconds");
}

static void read_definition(struct spec *s, yyjson_val *app)
{
	s->instances = json_int(app, "instances", 1);
	s->cpus_milli = milli(app, "cpus");
	s->mem_milli = milli(app, "mem");
	s->mem_limit_milli = MAX(milli(app, "resourceLimits.mem"), s->mem_milli);
	s->disk_milli = milli(app, "disk");
	s->gpus_milli = milli(app, "gpus");
	s->any_agent = cstr_eq(yyjson_get_str(yyjson_obj_get(yyjson_obj_get(app, "labels"), "GPU_SCHEDULING_BEHAVIOR")), "unrestricted");
	s->is_package = json_at(app, "labels.DCOS_PACKAGE_NAME") != NULL;
	s->follows_secrets = cstr_eq(yyjson_get_str(yyjson_obj_get(yyjson_obj_get(app, "labels"), "DCOS_RESTART_ON_SECRET_CHANGE")), "true");
	read_env_secrets(s, yyjson_obj_get(app, "env"), yyjson_obj_get(app, "secrets"));
	s->backoff_us = seconds(app, "backoffSeconds");
	s->backoff_max_us = seconds(app, "maxLaunchDelaySeconds");
	s->backoff_factor = json_num(app, "backoffFactor", 1.15);
	read_upgrade(s, yyjson_obj_get(app, "upgradeStrategy"));
	s->oldest_first = cstr_eq(json_str(app, "killSelection", ""), "OLDEST_FIRST");
	s->unreachable_kept = yyjson_is_str(yyjson_obj_get(app, "unreachableStrategy"));
	s->inactive_after_us = seconds(app, "unreachableStrategy.inactiveAfterSeconds");
	s->expunge_after_us = seconds(app, "unreachableStrategy.expungeAfterSeconds");
	read_edge(s, app);
	s->image = arena_strdup(&s->arena, json_str(app, "container.docker.image", NULL));
	s->managed_by = arena_strdup(&s->arena, json_str(app, "managedBy", NULL));
	const char *executor = json_str(app, "executor", "");
	s->executor = *executor && !cstr_eq(executor, "//cmd") ? arena_strdup(&s->arena, executor) : NULL;
	s->require_ports = json_bool(app, "requirePorts", false);
	s->dependencies = strings(&s->arena, yyjson_obj_get(app, "dependencies"), &s->dependency_count);
	read_health_checks(s, yyjson_obj_get(app, "healthChecks"));
	read_readiness(s, yyjson_arr_get_first(yyjson_obj_get(app, "readinessChecks")));
	read_volumes(s, yyjson_obj_get(yyjson_obj_get(app, "container"), "volumes"));
	read_claims(s, yyjson_obj_get(yyjson_obj_get(app, "container"), "volumes"));
	s->mounts = mounts_read(&s->arena, s->id, app);
	s->unreachable_kept |= s->mounts.count > 0;      /* a replacement could only start beside it */
	read_networks(s, yyjson_obj_get(app, "networks"));
	read_ports(s, app);
	s->role = arena_strdup(&s->arena, json_str(app, "role", ROLE_BEFORE_ROLES));
	read_roles(s, yyjson_obj_get(app, "acceptedResourceRoles"));
	s->constraints = read_constraints(&s->arena, yyjson_obj_get(app, "constraints"), &s->constraint_count);
	spec_read_extensions(s, app);
}

/* managedBy is the last member (app.c). Quotes inside strings are escaped, so they cannot match. */
static size_t known_len(const struct spec *s)
{
	static const char key[] = ",\"managedBy\":\"";
	const char *last = NULL;
	for (const char *at = s->managed_by ? strstr(s->json, key) : NULL; at; at = strstr(at + 1, key))
		last = at;
	return last ? (size_t)(last - s->json) : s->json_len - 1;
}

static int new_spec(const rec_App *r, bool is_member, struct spec **out, struct err *e);

static int read_members(struct spec *s, yyjson_val *list, struct err *e)
{
	yyjson_val *row;
	size_t i, n;
	s->members = arena_array(&s->arena, struct spec_member, yyjson_arr_size(list) + 1);
	yyjson_arr_foreach(list, i, n, row) {
		AUTO_FREE char *json = yyjson_val_write(yyjson_obj_get(row, "app"), 0, NULL);
		struct spec_member *m = &s->members[i];
		rec_App r = spec_record(s);
		r.json = json;
		m->name = arena_strdup(&s->arena, json_str(row, "name", ""));
		if (new_spec(&r, true, &m->app, e) != 0)
			return -1;
		s->member_count++;
	}
	return 0;
}

static const char *with_role(struct spec *s, const char *json, bool has_it)
{
	return has_it ? arena_strdup(&s->arena, json)
		      : arena_printf(&s->arena, "%.*s,\"role\":\"" ROLE_BEFORE_ROLES "\"}", (int)strlen(json) - 1, json);
}

static int new_spec(const rec_App *r, bool is_member, struct spec **out, struct err *e)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	if (!r->id || !r->version || !r->json || !r->last_scaling_at || !r->last_config_change_at)
		return err_set(e, E_CORRUPT, "record of app '%s' is incomplete", r->id ? r->id : "?");
	if (json_parse(r->json, strlen(r->json), &doc, e) != 0 || !yyjson_is_obj(yyjson_doc_get_root(doc)))
		return err_set(e, E_CORRUPT, "cannot parse the stored definition of app '%s'", r->id);
	struct spec *s = xcalloc(1, sizeof(*s));
	s->arena = (struct arena)ARENA_INIT_LASTING;
	s->id = arena_strdup(&s->arena, r->id);
	s->version = arena_strdup(&s->arena, r->version);
	s->last_scaling_at = arena_strdup(&s->arena, r->last_scaling_at);
	s->last_config_change_at = arena_strdup(&s->arena, r->last_config_change_at);
	s->generation = r->generation ? arena_strdup(&s->arena, r->generation) : s->last_config_change_at;
	AUTO_FREE char *converted = older_definition_convert(&doc);
	s->json = with_role(s, converted ? converted : r->json, is_member || yyjson_obj_get(yyjson_doc_get_root(doc), "role"));
	s->json_len = strlen(s->json);
	s->unix_us = r->unix_us;
	s->first_us = r->has_first_us ? r->first_us : r->unix_us;
	s->checks_reach = r->checks_reach;
	s->replaced = !r->has_replaced_good ? VERSION_UNKNOWN : r->replaced_good ? VERSION_GOOD : VERSION_FAILED;
	read_definition(s, yyjson_doc_get_root(doc));
	s->known_len = known_len(s);
	if (!is_member && read_members(s, yyjson_obj_get(yyjson_doc_get_root(doc), "members"), e) != 0) {
		spec_free(s);
		return -1;
	}
	*out = s;
	return 0;
}

int spec_new(const rec_App *r, struct spec **out, struct err *e) { return new_spec(r, false, out, e); }

void spec_free(struct spec *s)
{
	if (!s)
		return;
	for (size_t i = 0; i < s->member_count; i++)
		spec_free(s->members[i].app);
	arena_fini(&s->arena);
	free(s);
}

rec_App spec_record(const struct spec *s)
{
	return (rec_App){
		.id = (char *)s->id, .version = (char *)s->version, .json = (char *)s->json, .has_unix_us = true, .unix_us = s->unix_us,
		.has_first_us = true, .first_us = s->first_us, .has_checks_reach = s->checks_reach, .checks_reach = s->checks_reach,
		.has_replaced_good = s->replaced != VERSION_UNKNOWN, .replaced_good = s->replaced == VERSION_GOOD,
		.last_scaling_at = (char *)s->last_scaling_at, .last_config_change_at = (char *)s->last_config_change_at,
		.generation = s->keeps_files && !cstr_eq(s->generation, s->last_config_change_at) ? (char *)s->generation : NULL,
	};
}

struct str spec_text(const struct spec *s, bool with_values)
{
	const struct str whole = str_n(s->json, s->json_len);
	if (!with_values && !s->hidden_json.p) {
		struct spec *own = (struct spec *)s;
		AUTO_FREE char *hidden = hidden_in_json(whole);
		own->hidden_json = hidden ? str_of(arena_strdup(&own->arena, hidden)) : whole;
	}
	return with_values ? whole : s->hidden_json;
}

yyjson_mut_val *spec_definition(yyjson_mut_doc *doc, const struct spec *s)
{
	AUTO_JSON yyjson_doc *parsed = NULL;
	if (json_parse(s->json, strlen(s->json), &parsed, NULL) != 0)
		return NULL;
	return yyjson_val_mut_copy(doc, yyjson_doc_get_root(parsed));
}
