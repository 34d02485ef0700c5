/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dcos-node replay FILE: runs the allocator on a master's /allocation document, and compares the
 * offers with those in the file.
 */
#include <stdio.h>

#include "roles/master/mesos/model/offers.h"
#include "roles/master/mesos/model/replay.h"
#include "roles/node/node.h"
#include "roles/roles.h"
#include "roles/terminal/table.h"

static const char usage[] =
	"Usage: dcos-node replay FILE\n"
	"\n"
	"Runs the allocator on a state saved from a master, and prints the offers that it makes.\n"
	"Compared with the offers in the file, + marks a new offer and - a missing one. Use this to test\n"
	"an edited file or another version of this program. The exit status is 1 if the offers differ.\n"
	"\n"
	"    curl http://leader.mesos:5050/allocation >FILE\n";

static bool same(const struct replay_offer *a, const struct replay_offer *b)
{
	return strcmp(a->framework, b->framework) == 0 && strcmp(a->role, b->role) == 0 && strcmp(a->agent, b->agent) == 0 &&
	       strcmp(a->resources, b->resources) == 0;
}

static bool is_in(const struct replay_offers *all, const struct replay_offer *o)
{
	for (size_t i = 0; i < all->count; i++)
		if (same(&all->v[i], o))
			return true;
	return false;
}

static struct replay_offers captured(struct arena *a, yyjson_val *list)
{
	struct replay_offers out = { arena_array(a, struct replay_offer, yyjson_arr_size(list) + 1), 0 };
	yyjson_val *o;
	size_t i, n;
	yyjson_arr_foreach(list, i, n, o)
		out.v[out.count++] = (struct replay_offer){ json_str(o, "framework", ""), json_str(o, "role", ""), json_str(o, "agent", ""),
							    json_str(o, "resources", "") };
	return out;
}

/* Adds table rows, marking the offers that are not in `others`. Returns how many it marked. */
static size_t add_rows(struct table *t, const struct replay_offers *offers, const struct replay_offers *others, const char *mark, bool only_marked)
{
	size_t marked = 0;
	for (size_t i = 0; i < offers->count; i++) {
		const struct replay_offer *o = &offers->v[i];
		bool differs = !is_in(others, o);
		marked += differs;
		if (differs || !only_marked)
			table_add(t, (const char *[]){ differs ? mark : " ", o->framework, o->role, o->agent, o->resources });
	}
	return marked;
}

/* Refuses settings of an edited file that a master would refuse too. */
static int check_settings(yyjson_val *in, struct err *e)
{
	yyjson_val *quota;
	size_t i, n;
	yyjson_arr_foreach(json_at(in, "quotas"), i, n, quota)
		if (strchr(json_str(quota, "role", ""), '/'))
			return err_set(e, E_MALFORMED, "only top-level roles can have a quota, not '%s'",
				       json_str(quota, "role", ""));
	return rules_check_minimum(json_str(in, "min_allocatable", ""), e);
}

static int replay(const char *path, size_t *out_differ, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_read_err why;
	AUTO_JSON yyjson_doc *doc = yyjson_read_file(path, 0, NULL, &why);
	struct replay_offers now;
	if (!doc && why.code == YYJSON_READ_ERROR_FILE_OPEN)
		return err_sys(e, "open '%s'", path);
	if (!doc)
		return err_set(e, E_MALFORMED, "'%s' cannot be read as JSON: %s", path, why.msg);
	if (check_settings(yyjson_doc_get_root(doc), e) != 0 ||
	    replay_run(yyjson_doc_get_root(doc), &a, &now, e) != 0)
		return err_wrap(e, "%s", path);
	struct replay_offers before = captured(&a, json_at(yyjson_doc_get_root(doc), "offers"));
	struct table *t = table_new("< |<FRAMEWORK|<ROLE|<AGENT|<RESOURCES");
	*out_differ = add_rows(t, &now, &before, "+", false) + add_rows(t, &before, &now, "-", true);
	table_print(t);
	table_free(t);
	printf("%zu offers, %zu differences\n", now.count, *out_differ);
	return 0;
}

int replay_main(int argc, char **argv)
{
	struct err e = { 0 };
	size_t differ = 0;
	bool help = argc == 2 && (strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0);
	if (argc != 2 || help) {
		(void)fputs(usage, help ? stdout : stderr);
		return help ? 0 : 2;
	}
	if (replay(argv[1], &differ, &e) != 0)
		return node_die("replay", &e);
	return differ > 0;
}
