/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/release/data_list.h"

#include "net/dom_json.h"
#include "roles/data/databases.h"
#include "tests/lib/test.h"

static const struct dom *parse(struct arena *a, const char *quoted)
{
	char *text = arena_strdup(a, quoted);
	yyjson_val *v = NULL;
	for (char *p = text; (p = strchr(p, '\''));)
		*p = '"';
	EQ_INT(json_parse_in(a, str_of(text), &v, NULL), 0);
	return dom_json_read(a, v);
}

TEST(data_list, sockets_caches_and_what_is_only_read_are_no_data)
{
	static const char apps[] =
		"[{'id':'/p/web','labels':{'DCOS_NO_DATA':'/x, /cache/'},'container':{'volumes':["
		"{'containerPath':'/cache','hostPath':'/srv/cache','mode':'RW'},"
		"{'containerPath':'/cached','hostPath':'/srv/photos','mode':'RW'},"
		"{'containerPath':'/a','hostPath':'/srv/read','mode':'RO'},"
		"{'containerPath':'/b','hostPath':'/run/dbus','mode':'RW'},"
		"{'containerPath':'/c','external':{'name':'/named'},'mode':'RW'},"
		"{'external':{'name':'nas:/d','provider':'nfs'},'mode':'RW'}]}}]";
	static const char volumes[] = "[{'name':'/p/own','state':'READY','users':['/p/web']},"
				      "{'name':'/p/both','state':'READY','users':['/q/web']},"
				      "{'name':'/p/db:data','state':'READY','kind':'APP'},"
				      "{'name':'/p/old:data','state':'TRASH','kind':'APP'},"
				      "{'name':'/q/db:data','state':'READY','kind':'APP'}]";
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct data_entry *list = data_list("/p", parse(&a, apps), parse(&a, volumes));
	EQ_STR(list->name, "/p/own");
	EQ_STR(data_list_left_out(&a, list, data_is_in_clones), "/p/db:data, /srv/photos, nas:/d");
	EQ_STR(data_list_left_out(&a, list, data_is_in_points),
	       "/p/both, /p/db:data, /srv/photos, nas:/d");
}

TEST(data_list, one_services_label_does_not_speak_for_another_that_writes)
{
	static const char apps[] =
		"[{'id':'/p/web','container':{'volumes':["
		"{'containerPath':'/a','external':{'name':'/p/uploads'},'mode':'RW'},"
		"{'containerPath':'/b','hostPath':'/srv/photos','mode':'RW'},"
		"{'containerPath':'/c','external':{'name':'/p/small'},'mode':'RO'}]}},"
		"{'id':'/p/thumbs','labels':{'DCOS_NO_DATA':'/'},'container':{'volumes':["
		"{'containerPath':'/a','external':{'name':'/p/uploads'},'mode':'RW'},"
		"{'containerPath':'/b','hostPath':'/srv/photos','mode':'RW'},"
		"{'containerPath':'/c','external':{'name':'/p/small'},'mode':'RW'}]}}]";
	static const char volumes[] =
		"[{'name':'/p/uploads','state':'READY'},{'name':'/p/small','state':'READY'}]";
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct data_entry *list = data_list("/p", parse(&a, apps), parse(&a, volumes));
	TRUE(data_list_find(list, "/p/uploads") != NULL);
	TRUE(data_list_find(list, "/p/small") == NULL);
	EQ_STR(data_list_find(list, "/srv/photos")->app, "/p/web");
}

TEST(data_list, points_hold_packages_and_named_volumes_that_no_other_project_uses)
{
	static const char apps[] =
		"[{'id':'/p/db','labels':{'DCOS_PACKAGE_NAME':'postgresql'}},"
		"{'id':'/p/web','container':{'volumes':["
		"{'containerPath':'/a','external':{'name':'/mine'},'mode':'RW'},"
		"{'containerPath':'/b','external':{'name':'/both'},'mode':'RW'}]}}]";
	static const char volumes[] =
		"[{'name':'/p/db:data','state':'READY','kind':'APP','users':['/p/db']},"
		"{'name':'/p/app:data','state':'READY','kind':'APP','users':['/p/app']},"
		"{'name':'/mine','state':'READY','users':['/p/web']},"
		"{'name':'/both','state':'READY','users':['/p/web','/q/web']}]";
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct data_entry *list = data_list("/p", parse(&a, apps), parse(&a, volumes));
	EQ_INT(data_list_find(list, "/mine")->place, DATA_NAMED_VOLUME);
	EQ_INT(data_list_find(list, "/p/db:data")->place, DATA_PACKAGE);
	EQ_STR(data_list_left_out(&a, list, data_is_in_points), "/p/app:data, /both");
	EQ_STR(data_list_left_out(&a, list, data_is_in_clones), "/p/app:data");
}

#define OLD "00000a\n00000b\n00000c\n00000d\n"
#define NEW "f0000a\nf0000b\nf0000c\nf0000d\n"

TEST(data_list, only_the_loss_of_most_rows_counts)
{
	static const struct {
		struct database_size before, now;
		bool has_vanished;
	} rows[] = {
		{ { 0, 0, NULL }, { 0, 0, NULL }, false },
		{ { 1, 1, NULL }, { 0, 0, NULL }, true },
		{ { 3, 90, NULL }, { 1, 90, NULL }, false },    /* merged tables */
		{ { 9, 1500, NULL }, { 8, 500, NULL }, false }, /* a queue has drained */
		{ { 4, 30, NULL }, { 2, 2, NULL }, true },
		{ { 2, 1020, NULL },
		  { 1, 20, NULL },
		  true }, /* only the list of migrations is left */
		{ { 4, 11, OLD }, { 2, 30, "00000a\n" NEW }, true }, /* emptied, and filled again */
		{ { 4, 11, OLD }, { 2, 30, OLD NEW }, false },       /* merged, and grown */
		{ { 4, 11, OLD }, { 4, 11, NEW }, false },           /* sessions come and go */
		{ { 4, 11, NULL }, { 2, 30, NEW }, false },
		{ { 4, 11, OLD }, { 2, 30, NULL }, false },
		{ { 4, 11, "00000a\n00000b\n" }, { 2, 9, NEW }, false }, /* too few texts to tell */
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		EQ_INT(databases_have_vanished(rows[i].before, rows[i].now), rows[i].has_vanished);
}

TEST(data_list, a_full_sample_says_nothing_about_higher_marks)
{
	AUTO_BUF struct buf low = BUF_INIT;
	const struct database_size before = { 4, 11, NEW };
	for (unsigned i = 0; i < 127; i++)
		buf_printf(&low, "%06x\n", i);
	EQ_INT(databases_have_vanished(before, (struct database_size){ 2, 900, buf_cstr(&low) }),
	       true);
	buf_puts(&low, "000fff\n");
	EQ_INT(databases_have_vanished(before, (struct database_size){ 2, 900, buf_cstr(&low) }),
	       false);
}
