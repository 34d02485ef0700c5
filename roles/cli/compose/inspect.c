/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos compose top`, `port`, `images` and `version`, with Docker's columns and fields. */
#include <sys/sysmacros.h>
#include <sys/types.h>
#include <time.h>

#include "gen/version.h"
#include "net/base/time.h"
#include "roles/cli/compose/instances.h"
#include "roles/cli/compose/rows.h"

/* The release of Docker Compose whose files and commands these follow. Scripts compare it. */
#define FOLLOWED_VERSION "5.5.1"

#define PTS_MAJOR       136
#define SHORT_ID_DIGITS 12

/* ---- top ---- */

static const char *start_text(struct arena *a, int64_t age_us)
{
	const time_t start = (time_unix_us() - age_us) / SEC;
	struct tm local;
	char text[16] = "";
	if (localtime_r(&start, &local))
		(void)strftime(text, sizeof(text), age_us < DAY ? "%H:%M" : "%b%d", &local);
	return arena_strdup(a, text);
}

/* As `ps -ef` shows it. */
static void add_process(struct dom *rows, const struct service_instance *in, yyjson_val *process)
{
	struct arena *a = rows->arena;
	struct dom *row = dom_open(rows, NULL, DOM_MAP);
	const double age = json_num(process, "ageSeconds", 0);
	const long long used = (long long)json_num(process, "cpuSeconds", 0);
	const long long percent = age < 1 ? 0 : 100 * used / (long long)age;
	const dev_t tty = (dev_t)json_int(process, "tty", 0);
	dom_put_text(row, "service", in->service);
	dom_put_number(row, "number", (double)in->number);
	if (json_int(process, "uid", 0) == 0)
		dom_put_text(row, "uid", "root");
	else
		dom_put_number(row, "uid", json_num(process, "uid", 0));
	dom_put_number(row, "pid", json_num(process, "pid", 0));
	dom_put_number(row, "parent", json_num(process, "parent", 0));
	dom_put_number(row, "share", (double)percent);
	dom_put_text(row, "start", start_text(a, (int64_t)age * SEC));
	dom_put_text(row, "tty",
		     major(tty) == PTS_MAJOR ? arena_printf(a, "pts/%u", minor(tty)) : "?");
	dom_put_text(
		row, "time",
		arena_printf(a, "%02lld:%02lld:%02lld", used / 3600, used / 60 % 60, used % 60));
	dom_put_text(row, "command", json_str(process, "command", ""));
}

int compose_cmd_top(struct cli *c, struct err *e)
{
	static const struct tool_call call = { .words = { "ps" } };
	AUTO_PROJECT struct project p = { 0 };
	if (project_open_running(&p, c, NEEDS_NAME, c->argc, e) != 0)
		return e->code;
	struct dom *rows = dom_new(&p.compose.arena, DOM_LIST);
	for (const struct service_instance *one = instances_running(&p); one; one = one->next) {
		const char *lines = NULL;
		if (instances_run_tool(&p, one, &call, &lines, e) != 0)
			return e->code;
		for (struct str rest = str_of(lines); rest.len > 0;) {
			yyjson_val *process;
			if (json_parse_in(rows->arena, str_cut(&rest, '\n'), &process, e) != 0)
				return e->code;
			add_process(rows, one, process);
		}
	}
	if (rows->first)
		rows_print_table(rows, "<SERVICE|<#|<UID|<PID|<PPID|<C|<STIME|<TTY|<TIME|<CMD",
				 "service|number|uid|pid|parent|share|start|tty|time|command");
	return 0;
}

/* ---- port ---- */

int compose_cmd_port(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	struct service_instance *instance = NULL;
	const char *protocol = c->flags.compose.protocol ? c->flags.compose.protocol : "tcp";
	uint64_t port = 0;
	if (!str_u64(str_of(c->args[1]), &port) || port == 0 || port > UINT16_MAX)
		return err_set(e, E_USAGE, "a port is a number from 1 to 65535, not '%s'",
			       c->args[1]);
	if (project_open_running(&p, c, NEEDS_NAME, 1, e) != 0 ||
	    instances_of(&p, c->args[0], &instance, e) != 0)
		return e->code;
	dom_each(project_publishers(&p, instance->app, instance->task), row) {
		const char *address = dom_text(row, "URL", "");
		if (!address[0] || dom_number(row, "TargetPort", 0) != (double)port ||
		    !str_ieq(str_of(dom_text(row, "Protocol", "")), str_of(protocol)))
			continue;
		printf(strchr(address, ':') ? "[%s]:%s\n" : "%s:%s\n", address,
		       dom_text(row, "PublishedPort", ""));
		return 0;
	}
	return err_set(
		e, E_NOTFOUND,
		"%s does not publish port %s/%s; `dcos compose ps` shows its ports and domains",
		c->args[0], c->args[1], protocol);
}

/* ---- images ---- */

static void add_image(struct project *p, struct dom *rows, yyjson_val *app, int64_t number)
{
	struct arena *a = rows->arena;
	struct dom *row = dom_open(rows, NULL, DOM_MAP);
	struct str digest = str_of(json_str(app, "container.docker.image", ""));
	struct str name = str_cut(&digest, '@');
	const ssize_t colon = str_rfind(name, ':');
	const bool has_tag = colon > str_rfind(name, '/');
	const struct service_instance named = { .service = project_service_of(p, app),
						.number = number };
	dom_put_text(row, "ID", digest.p ? digest.p : "");
	dom_put_text(row, "ContainerName", instances_name(p, &named));
	dom_put_text(row, "Repository",
		     arena_str(a, has_tag ? str_head(name, (size_t)colon) : name));
	dom_put_text(row, "Tag",
		     has_tag ? arena_str(a, str_from(name, (size_t)colon + 1)) : "latest");
	dom_put_text(row, "Platform", "linux/amd64");
}

/* Takes "sha256:" and all but the first digits off each ID. */
static void shorten_ids(struct dom *rows, size_t digits)
{
	dom_each(rows, row) {
		struct str hex = str_of(dom_text(row, "ID", ""));
		(void)str_cut(&hex, ':');
		if (hex.p)
			dom_put_text(row, "ID",
				     arena_str(row->arena, str_head(hex, MIN(hex.len, digits))));
		else
			dom_remove(row, dom_find(row, "ID"));
	}
}

int compose_cmd_images(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	yyjson_val *app;
	size_t i, n;
	if (rows_check_format(c, NULL, e) != 0 ||
	    project_open_running(&p, c, NEEDS_NAME, c->argc, e) != 0)
		return e->code;
	struct dom *rows = dom_new(&p.compose.arena, DOM_LIST);
	yyjson_arr_foreach(p.to.apps, i, n, app) {
		const int64_t count =
			MAX((int64_t)yyjson_arr_size(json_at(app, "tasks")), (int64_t)1);
		for (int64_t k = 1;
		     project_selects(&p, app) && !project_is_one_off(app) && k <= count; k++)
			add_image(&p, rows, app, k);
	}
	if (c->flags.json && !c->flags.quiet) {
		puts(project_json(rows));
		return 0;
	}
	shorten_ids(rows, c->flags.quiet ? SIZE_MAX : SHORT_ID_DIGITS);
	if (c->flags.quiet)
		rows_print_column(rows, "ID");
	else
		rows_print_table(rows, "<CONTAINER|~REPOSITORY|<TAG|<PLATFORM|<IMAGE ID",
				 "ContainerName|Repository|Tag|Platform|ID");
	return 0;
}

/* ---- version ---- */

int compose_cmd_version(struct cli *c, struct err *e)
{
	const char *format = c->flags.format;
	AUTO_FREE char *version =
		xasprintf(FOLLOWED_VERSION "-dcos.%.*s", (int)strcspn(DCOS_NODE_VERSION, " "),
			  DCOS_NODE_VERSION);
	if (format && !cstr_eq(format, "json") && !cstr_eq(format, "pretty"))
		return err_set(e, E_USAGE, "--format takes pretty or json, not '%s'", format);
	if (c->flags.quiet)
		puts(version);
	else if (cstr_eq(format, "json"))
		printf("{\"version\":\"v%s\"}\n", version);
	else
		printf("dcos compose version v%s\n", version);
	return 0;
}
