/* SPDX-License-Identifier: Apache-2.0 */
#include "net/dom_json.h"
#include "roles/compose/release/plan_int.h"
#include "roles/compose/release/points.h"
#include "roles/compose/release/record.h"
#include "tests/lib/test.h"

#define VOLUMES                                                                                    \
	"[{'name':'/p/"                                                                            \
	"db','state':'READY','history':'h','replicas':[{'kind':'LOG','state':'FOLLOWING'}]},"      \
	"{'name':'/p/"                                                                             \
	"files','state':'READY'},{'name':'/p/safe','state':'READY','subvolume':'s'},"              \
	"{'name':'/p/shared','state':'READY','users':['/q/web']},{'name':'/p/sub/"                 \
	"x','state':'READY'},"                                                                     \
	"{'name':'/p/db-standby','state':'READY','standby_of':'/p/db'},"                           \
	"{'name':'/p/db','state':'TRASH','point':'b'},{'name':'/p/"                                \
	"db','state':'TRASH','point':'c'}]"
#define POINTS                                                                                     \
	"[{'id':'expired','of':1,'before':2,'volumes':['/p/db']},"                                 \
	"{'id':'b','of':2,'before':3,'volumes':['/p/"                                              \
	"db']},{'id':'c','of':2,'before':4,'volumes':['/p/db']}]"
#define DATABASE                                                                                   \
	"[{'id':'/p/db','tasksRunning':1,'container':{'docker':{'image':'%s'},'volumes':"          \
	"[{'containerPath':'/var/lib/postgresql/data','external':{'name':'%s'}}]}}]"

struct point_case {
	struct release_input in;
	struct release_plan plan;
};

static yyjson_val *parse(struct arena *a, const char *quoted)
{
	char *text = arena_strdup(a, quoted);
	yyjson_val *v = NULL;
	for (char *p = text; (p = strchr(p, '\''));)
		*p = '"';
	EQ_INT(json_parse_in(a, str_of(text), &v, NULL), 0);
	return v;
}

/* Plans the change of a running postgres:15 on /p/db. The caller frees c->plan.compose. */
static struct release_plan *plan_with(struct point_case *c, const char *order, const char *image,
				      const char *volume)
{
	struct release_plan *p = &c->plan;
	struct arena *a = &p->compose.arena;
	*c = (struct point_case){ .in = { .name = "p", .group = "/p" },
				  .plan = { .in = &c->in, .to.group = "/p" } };
	compose_init(&p->compose, &(struct compose_disk){ 0 }, "/");
	c->in.restored.head = parse(a, order);
	EQ_INT(pb_json_read(a, &release_Order_json, c->in.restored.head, &c->in.order,
			    &(struct err){ 0 }),
	       0);
	c->in.points = dom_json_read(a, parse(a, POINTS));
	c->in.point = dom_json_read(a, parse(a, "{'id':'new'}"));
	p->to.volumes = parse(a, VOLUMES);
	p->to.apps = parse(a, arena_printf(a, DATABASE, "postgres:15", "/p/db"));
	p->apps = dom_json_read(a, parse(a, arena_printf(a, DATABASE, image, volume)));
	p->changes = parse(a, "[{'id':'/p/db','fields':[{'field':'container.docker.image'}]}]");
	plan_find_upgrades(p);
	plan_choose_point(p);
	return p;
}

TEST(points, a_saved_wal_replaces_the_copy_unless_the_release_itself_asks_for_one)
{
	struct point_case c;
	struct release_plan *p = plan_with(&c, "{'saveData':true}", "postgres:15.1", "/p/db");
	struct arena *a = &p->compose.arena;
	TRUE(!dom_find(p->point, "logged"));
	c.in.guards.has_chosen_points = true;
	c.in.order = (release_Order){ 0 };
	plan_choose_point(p);
	EQ_STR(dom_json_text(a, dom_find(p->point, "logged")), "[\"/p/db\"]");
	FALSE(dom_lists(dom_find(plan_save_point(p)->body, "sources"), "/p/db"));
	FALSE(dom_true(p->point, "automatic"));
	compose_fini(&p->compose);
}

TEST(points, an_automatic_point_takes_only_the_log_and_snapshots)
{
	struct point_case c;
	struct release_plan *p = plan_with(&c, "{}", "postgres:15.1", "/p/db");
	EQ_STR(dom_json_text(&p->compose.arena, dom_find(p->point, "logged")), "[\"/p/db\"]");
	EQ_STR(dom_json_text(&p->compose.arena, dom_find(plan_save_point(p)->body, "sources")),
	       "[\"/p/safe\"]");
	EQ_INT(p->compose.notes->count, 0);
	compose_fini(&p->compose);
}

TEST(points, a_database_is_copied_while_its_log_has_no_base_backup)
{
	struct point_case c;
	struct release_plan *p = plan_with(&c, "{}", "postgres:15.1", "/p/db");
	struct arena *a = &p->compose.arena;
	p->to.volumes = parse(
		a, "[{'name':'/p/db','state':'READY','history':'h','replicas':[{'kind':'LOG'}]}]");
	plan_choose_point(p);
	TRUE(!dom_find(p->point, "logged"));
	EQ_STR(dom_json_text(a, dom_find(plan_save_point(p)->body, "sources")), "[\"/p/db\"]");
	compose_fini(&p->compose);
}

TEST(points, a_retry_copies_only_own_volumes_and_keeps_the_first_point)
{
	struct point_case c;
	struct release_plan *p = plan_with(&c, "{'saveData':true}", "postgres:15.1", "/p/db");
	const struct dom *operation = plan_save_point(p)->body;
	EQ_STR(dom_json_text(&p->compose.arena, dom_find(operation, "sources")),
	       "[\"/p/db\",\"/p/files\",\"/p/safe\"]");
	EQ_STR(dom_text(operation, "kept_point", ""), "b");
	compose_fini(&p->compose);
}

TEST(points, an_undo_takes_the_first_whole_point_of_its_release)
{
	static const char *const rows[][2] = {
		{ "{'restoreData':true,'number':2}", "b" },
		{ "{'restoreData':true,'number':2,'before':4}", "c" },
		{ "{'restoreData':true,'number':1}", "" },
		{ "{'restoreData':true,'number':1,'before':4}", "" },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct point_case c;
		struct release_plan *p = plan_with(&c, rows[i][0], "postgres:15", "/p/db");
		EQ_STR(dom_text(p->restored_point, "id", ""), rows[i][1]);
		EQ_INT(p->compose.failed, !rows[i][1][0]);
		compose_fini(&p->compose);
	}
}

#define SERVICE(name, after)                                                                       \
	"{'id':'/p/" name "','labels':{'" COMPOSE_PROJECT_LABEL "':'p','" COMPOSE_SERVICE_LABEL    \
	"':'" name "'},'startAfter':[" after "]}"
#define AFTER(name) "{'app':'/p/" name "'}"

TEST(points, an_undo_stops_each_service_before_those_that_it_depends_on)
{
	AUTO_BUF struct buf stopped = BUF_INIT;
	struct point_case c;
	struct release_plan *p =
		plan_with(&c, "{'restoreData':true,'number':2}", "postgres:15", "/p/db");
	struct arena *a = &p->compose.arena;
	p->to.apps = parse(a, arena_printf(a, "[%s,%s,%s,%s]", SERVICE("api", AFTER("db")),
					   SERVICE("db", ""), SERVICE("web", AFTER("api")),
					   SERVICE("worker", AFTER("api") "," AFTER("db"))));
	p->restarts = dom_new(a, DOM_LIST);
	plan_restore_point(p);
	for (const struct plan_step *step = p->steps; step; step = step->next)
		if (step->kind == STEP_STOP_FOR_DATA)
			buf_puts(&stopped, strrchr(step->path, '/'));
	EQ_STR(buf_cstr(&stopped),
	       "/web?force=true/worker?force=true/api?force=true/db?force=true");
	compose_fini(&p->compose);
}

TEST(points, only_a_higher_major_version_on_the_same_volume_is_refused)
{
	static const struct {
		const char *order, *image, *volume;
		bool is_refused;
	} rows[] = {
		{ "{}", "postgres:17.5-alpine", "/p/db", true },
		{ "{}", "docker.io/pgvector/pgvector:pg18@sha256:00", "/p/db", true },
		{ "{}", "postgres:17", "/p/new", false },
		{ "{}", "mine/postgres:17", "/p/db", false },
		{ "{}", "postgres:14", "/p/db", false },
		{ "{}", "postgres:71", "/p/db", false },
		{ "{}", "postgres:17ab03c", "/p/db", false },
		{ "{'force':true}", "postgres:17", "/p/db", false },
		{ "{'upgradePostgres':true}", "postgres:17", "/p/db", false },
		{ "{'upgradePostgres':true}", "postgres:latest", "/p/db", false },
		{ "{'upgradePostgres':true}", "postgres:15.1", "/p/db", true },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct point_case c;
		struct release_plan *p =
			plan_with(&c, rows[i].order, rows[i].image, rows[i].volume);
		EQ_INT(p->compose.failed, rows[i].is_refused);
		compose_fini(&p->compose);
	}
}

TEST(points, the_user_chooses_between_points_that_are_far_apart)
{
	struct point_case c;
	struct release_plan *p =
		plan_with(&c, "{'restoreData':true,'number':2}", "postgres:15", "/p/db");
	dom_put_text(c.in.points->last, "time", "1970-01-01T01:00:01Z");
	plan_choose_point(p);
	EQ_INT(p->compose.failed, true);
	compose_fini(&p->compose);
}

TEST(points, an_automatic_point_displaces_none_that_was_asked_for)
{
	struct point_case c;
	struct release_plan *p = plan_with(&c, "{}", "postgres:15.1", "/p/db");
	EQ_STR(dom_text(plan_save_point(p)->body, "kept_point", ""), "b,c");
	compose_fini(&p->compose);
}

/* The point has the release's number as its id. */
static struct release *add_release(struct project_record *record, enum release_state state, int of)
{
	struct arena *a = record->arena;
	struct release *r = project_record_add(record, RELEASE_FILES, state);
	r->point = dom_json_read(
		a, parse(a, arena_printf(a, "{'id':'%d','of':%d}", (int)r->number, of)));
	return r;
}

TEST(points, a_point_gives_way_only_after_a_good_release_has_saved_later_data)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct project_record *record = project_record_new(&a, "/p", "p");
	(void)project_record_add(record, RELEASE_FILES, RELEASE_SUCCEEDED);
	(void)add_release(record, RELEASE_FAILED, 1);
	(void)add_release(record, RELEASE_SUCCEEDED, 1);
	FALSE(points_may_go(record, "2")); /* the next point may have what release 2 has migrated */
	struct release *next = add_release(record, RELEASE_DEPLOYING, 3);
	FALSE(points_may_go(record, "2"));
	next->state = RELEASE_SUCCEEDED;
	TRUE(points_may_go(record, "2"));
	TRUE(points_may_go(record, "3"));
	FALSE(points_may_go(record, "4"));
	FALSE(points_may_go(record, "unknown"));
	(void)project_record_add(record, RELEASE_ROLLBACK, RELEASE_FAILED);
	FALSE(points_may_go(record, "2"));
}
