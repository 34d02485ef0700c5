/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos signal`: DC/OS' telemetry report, in the format of dcos-signal. It is built locally from
 * the cluster's APIs. `show` prints all of it; only `send` transmits it, to the given URL.
 */
#include <stdio.h>

#include "roles/cli/cli.h"

struct signal_report {
	struct jw w;
	const char *cluster_id, *version, *variant;
};

static void begin_event(struct signal_report *r, const char *key, const char *event)
{
	jw_obj(&r->w, key);
	jw_str(&r->w, "event", event);
	jw_str(&r->w, "anonymousId", r->cluster_id);
	jw_str(&r->w, "userId", "");
	jw_obj(&r->w, "properties");
	jw_str(&r->w, "source", "cluster");
	jw_str(&r->w, "customerKey", "");
	jw_str(&r->w, "licenseId", "");
	jw_str(&r->w, "clusterId", r->cluster_id);
	jw_str(&r->w, "environmentVersion", r->version);
	jw_str(&r->w, "variant", r->variant);
	jw_str(&r->w, "platform", "onprem");
	jw_str(&r->w, "provider", "onprem");
}

static void end_event(struct signal_report *r)
{
	jw_end(&r->w);
	jw_end(&r->w);
}

/* Adds each component's total and unhealthy node counts. */
static void add_health(struct signal_report *r, yyjson_val *health)
{
	yyjson_val *key, *unit, *node;
	size_t i, n, k, nodes;
	begin_event(r, "diagnostics", "health");
	yyjson_obj_foreach(json_at(health, "Units"), i, n, key, unit) {
		int64_t unhealthy = 0;
		AUTO_FREE char *name = xstrdup(yyjson_get_str(key));
		for (char *p = name; *p; p++)
			*p = *p == '.' ? '-' : *p;
		yyjson_arr_foreach(json_at(unit, "Nodes"), k, nodes, node)
			unhealthy += json_int(node, "Health", 0) != 0;
		AUTO_FREE char *total = xasprintf("health-unit-%s-total", name);
		AUTO_FREE char *ill = xasprintf("health-unit-%s-unhealthy", name);
		jw_int(&r->w, total, (int64_t)yyjson_arr_size(json_at(unit, "Nodes")));
		jw_int(&r->w, ill, unhealthy);
	}
	end_event(r);
}

static void add_frameworks(struct signal_report *r, yyjson_val *frameworks)
{
	yyjson_val *row;
	size_t i, n;
	jw_arr(&r->w, "frameworks");
	yyjson_arr_foreach(frameworks, i, n, row) {
		jw_obj(&r->w, NULL);
		jw_str(&r->w, "name", json_str(row, "name", ""));
		jw_end(&r->w);
	}
	jw_end(&r->w);
}

static void add_packages(struct signal_report *r, yyjson_val *packages)
{
	yyjson_val *row;
	size_t i, n;
	begin_event(r, "cosmos", "package_list");
	jw_arr(&r->w, "package_list");
	yyjson_arr_foreach(packages, i, n, row) {
		yyjson_val *definition = json_at(row, "packageInformation.packageDefinition");
		jw_obj(&r->w, NULL);
		jw_str(&r->w, "appId", json_str(row, "appId", ""));
		jw_obj(&r->w, "packageInformation");
		jw_obj(&r->w, "packageDefinition");
		jw_str(&r->w, "name", json_str(definition, "name", ""));
		jw_str(&r->w, "version", json_str(definition, "version", ""));
		jw_end(&r->w);
		jw_end(&r->w);
		jw_end(&r->w);
	}
	jw_end(&r->w);
	end_event(r);
}

static void add_mesos(struct signal_report *r, yyjson_val *frameworks, yyjson_val *metrics)
{
	static const struct { const char *name, *metric; } rows[] = {
		{ "cpu_total", "master/cpus_total" }, { "cpu_used", "master/cpus_used" }, { "mem_total", "master/mem_total" },
		{ "mem_used", "master/mem_used" }, { "disk_total", "master/disk_total" }, { "disk_used", "master/disk_used" },
		{ "task_count", "master/tasks_running" }, { "framework_count", "master/frameworks_active" },
		{ "agents_connected", "master/slaves_connected" }, { "agents_active", "master/slaves_active" },
	};
	begin_event(r, "mesos", "mesos_track");
	add_frameworks(r, json_at(frameworks, "frameworks"));
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		jw_num(&r->w, rows[i].name, yyjson_get_num(yyjson_obj_get(metrics, rows[i].metric)));
	end_event(r);
}

static int list_packages(struct cli *c, struct answer *out, struct err *e)
{
	c->content_type = "Content-Type: application/vnd.dcos.package.list-request+json;charset=utf-8;version=v1";
	c->accept = "Accept: application/vnd.dcos.package.list-response+json;charset=utf-8;version=v1";
	int rc = client_call(c, POST, "/package/list", "{}", NULL, out, e);
	c->content_type = c->accept = NULL;
	return rc;
}

static int make_report(struct cli *c, struct buf *out, struct err *e)
{
	AUTO_ANSWER struct answer metadata = { 0 }, version = { 0 }, health = { 0 }, frameworks = { 0 }, metrics = { 0 }, packages = { 0 };
	const struct { const char *path; struct answer *answer; } parts[] = {
		{ "/metadata", &metadata }, { "/dcos-metadata/dcos-version.json", &version }, { "/system/health/v1/report?cache=0", &health },
		{ "/mesos/frameworks", &frameworks }, { "/mesos/metrics/snapshot", &metrics },
	};
	int rc = 0;
	for (size_t i = 0; i < ARRAY_LEN(parts) && rc == 0; i++)
		rc = client_get(c, parts[i].path, parts[i].answer, e);
	if (rc == 0)
		rc = list_packages(c, &packages, e);
	if (rc != 0)
		return rc;
	struct signal_report r = { jw_start(out), json_str(answer_json(&metadata), "CLUSTER_ID", ""), json_str(answer_json(&version), "version", ""),
			    json_str(answer_json(&version), "dcos-variant", "") };
	jw_obj(&r.w, NULL);
	add_health(&r, answer_json(&health));
	add_packages(&r, json_at(answer_json(&packages), "packages"));
	add_mesos(&r, answer_json(&frameworks), answer_json(&metrics));
	jw_end(&r.w);
	return 0;
}

static int cmd_show(struct cli *c, struct err *e)
{
	AUTO_BUF struct buf out = BUF_INIT;
	int rc = make_report(c, &out, e);
	if (rc != 0)
		return rc;
	AUTO_JSON yyjson_doc *doc = yyjson_read((const char *)out.data, out.len, 0);
	print_json(yyjson_doc_get_root(doc));
	return 0;
}

static int cmd_send(struct cli *c, struct err *e)
{
	static const int any[] = { ANY_STATUS, 0 };
	AUTO_BUF struct buf out = BUF_INIT;
	AUTO_ANSWER struct answer a = { 0 };
	struct url url;
	if (!url_parse(c->args[0], &url))
		return err_set(e, E_USAGE, "'%s' is not a URL such as https://example.com/report", c->args[0]);
	int rc = make_report(c, &out, e);
	if (rc == 0)
		rc = client_call(c, POST, c->args[0], buf_cstr(&out), any, &a, e);
	if (rc != 0)
		return rc;
	if (a.status >= 300 && a.status != 303)          /* 303 follows a POST that took effect */
		return err_set(e, E_IO, "%s did not accept the report: HTTP %d: %.300s", c->args[0], a.status,
			       a.status < 400 ? "use the URL to which it redirects" : a.body);
	printf("Sent %zu bytes to %s\n", out.len, c->args[0]);
	return 0;
}

const struct command signal_commands[] = {
	/* words       args    min max flags fn        help */
	{ "signal",      "",      0, 0, NULL, NULL,     "Report the cluster's size, frameworks, packages and health" },
	{ "signal send", "<url>", 1, 1, NULL, cmd_send, "Send the report to a URL; it is never sent automatically" },
	{ "signal show", "",      0, 0, NULL, cmd_show, "Show the report" },
	CMD_END,
};
