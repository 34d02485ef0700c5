/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/request_lines.h"

#include "net/base/array.h"
#include "roles/cli/commands/node_round.h"

struct request_line {
	const char *time; /* ISO times sort as text */
	struct str message;
	size_t order;
};

struct request_line_list {
	struct request_line *rows;
	size_t count;
};

static int by_time(const void *a, const void *b)
{
	const struct request_line *x = a, *y = b;
	const int order = strcmp(x->time, y->time);
	return order != 0 ? order : x->order < y->order ? -1 : 1;
}

static void ask(struct node_round *r, const struct round_node *n, const struct request_lines *l)
{
	AUTO_BUF struct buf path = BUF_INIT;
	const char *newest = map_find_c(&l->newest, n->name);
	buf_printf(&path, "%s/logs/v2/search/requests?limit=%lld&name=", n->api,
		   (long long)l->limit);
	url_encode(&path, str_of(l->of));
	if (newest)
		buf_printf(&path, "&since=%s", newest);
	else if (l->since_us > 0)
		buf_printf(&path, "&since=%lld.0", (long long)(l->since_us / SEC));
	if (l->until_us > 0)
		buf_printf(&path, "&until=%lld.%06lld", (long long)(l->until_us / SEC),
			   (long long)(l->until_us % SEC));
	(void)node_round_ask(r, n, buf_cstr(&path));
}

static void take_news(struct request_lines *l, const struct round_question *q,
		      struct request_line_list *all)
{
	const char *before = map_find_c(&l->newest, q->node), *newest = NULL;
	yyjson_val *lines = json_at(yyjson_doc_get_root(q->doc), "lines"), *line;
	size_t i, n;
	yyjson_arr_foreach(lines, i, n, line) {
		const char *time = json_str(line, "time", "");
		if (before && strcmp(time, before) <= 0)
			continue;
		ARRAY_GROW_ONE(all->rows, all->count);
		all->rows[all->count] =
			(struct request_line){ time, str_of(json_str(line, "message", "")),
					       all->count };
		all->count++;
		newest = time;
	}
	if (newest)
		free(map_put_c(&l->newest, q->node, xstrdup(newest)));
}

/* A message is "TIME app=ID TEXT". */
static void hand_on(const struct request_lines *l, const struct request_line *line)
{
	struct str text = line->message;
	(void)str_cut(&text, '=');
	AUTO_FREE char *app = str_dup(text.p ? str_cut(&text, ' ') : STR(""));
	if (text.p)
		l->found(l->arg, line->time, app, text);
}

void request_lines_read(struct cli *c, struct request_lines *l)
{
	struct node_round r = { 0 };
	struct request_line_list all = { 0 };
	if (node_round_init(&r, c, &(struct err){ 0 }) == 0) {
		for (size_t i = r.master_count; i < r.node_count; i++)
			if (!r.nodes[i].lost)
				ask(&r, &r.nodes[i], l);
		node_round_wait(&r);
	}
	for (size_t i = 0; i < r.question_count; i++)
		take_news(l, r.questions[i], &all);
	if (all.count > 0)
		qsort(all.rows, all.count, sizeof(*all.rows), by_time);
	for (size_t i = all.count - MIN(all.count, (size_t)l->limit); i < all.count; i++)
		hand_on(l, &all.rows[i]);
	free(all.rows);
	node_round_fini(&r);
}

void request_lines_fini(struct request_lines *l)
{
	map_each(&l->newest, entry)
		free(entry->value);
	map_fini(&l->newest);
}
