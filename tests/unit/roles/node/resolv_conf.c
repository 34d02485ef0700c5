/* SPDX-License-Identifier: Apache-2.0 */
/* The machine's file of name servers, while ours stand in it and after that. */
#include "roles/node/machine/resolv_conf.h"

#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "net/base/file.h"
#include "net/resolv.h"
#include "tests/lib/test.h"

static char *path(const char *name) { return xasprintf("%s/%s", test_dir(), name); }

static void holds(const char *file, const char *text)
{
	AUTO_FREE char *got = NULL;
	EQ_INT(file_read(file, &got, NULL), 0);
	EQ_STR(got, text);
}

TEST(resolv_conf, what_is_no_name_server_stays)
{
	AUTO_BUF struct buf out = BUF_INIT;
	const char *before = "# by dhclient\nsearch example.com\n nameserver 10.0.0.1\noptions edns0\nnameserver 10.0.0.2";
	resolv_conf_text(str_of(before), "198.51.100.1\n198.51.100.2", NULL, &out);
	const char *text = strchr(buf_cstr(&out), '\n') + 1;          /* behind the mark */
	EQ_STR(text, "search example.com\noptions edns0\noptions timeout:2 attempts:3\nnameserver 198.51.100.1\nnameserver 198.51.100.2\n");
}

TEST(resolv_conf, search_domains_replace_those_of_the_machine)
{
	AUTO_BUF struct buf out = BUF_INIT;
	resolv_conf_text(STR("domain lan\nsearch example\n"), "198.51.100.1", "a.corp corp", &out);
	EQ_STR(strchr(buf_cstr(&out), '\n') + 1,
	       "search a.corp corp\noptions timeout:2 attempts:3\nnameserver 198.51.100.1\n");
}

TEST(resolv_conf, lines_are_read_with_tabs_comments_and_windows_line_ends)
{
	static const struct { const char *line, *value; enum resolv_kind kind; } rows[] = {
		{ "nameserver 10.0.0.1", "10.0.0.1", RESOLV_SERVER },
		{ " nameserver\t127.0.0.53 # note: a stub\n", "127.0.0.53", RESOLV_SERVER },
		{ "nameserver  ::1\r\n", "::1", RESOLV_SERVER },
		{ "nameserver", "", RESOLV_SERVER },
		{ "nameservers 10.0.0.1", "10.0.0.1", RESOLV_OTHER },
		{ "domain lan", "lan", RESOLV_SEARCH },
		{ "search\ta b", "a", RESOLV_SEARCH },
		{ "options ndots:2", "ndots:2", RESOLV_OPTIONS },
		{ ";nameserver", "", RESOLV_COMMENT },
		{ "\r\n", "", RESOLV_COMMENT },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct str rest = str_of(rows[i].line);
		struct resolv_entry one;
		TRUE(resolv_next(&rest, &one));
		EQ_INT(one.kind, rows[i].kind);
		TRUE(str_eq_c(one.value, rows[i].value));
		TRUE(!resolv_next(&rest, &one));
	}
}

TEST(resolv_conf, the_file_of_before_comes_back)
{
	AUTO_FREE char *file = path("resolv.conf");
	struct err e = { 0 };
	EQ_INT(file_write_text(file, 0640, "nameserver 10.0.0.1\n", &e), 0);
	FALSE(resolv_conf_is_ours(file));
	EQ_INT(resolv_conf_take(file, "198.51.100.1", NULL, &e), 0);
	TRUE(resolv_conf_is_ours(file));
	EQ_INT(resolv_conf_give_back(file, &e), 0);
	struct stat st;
	EQ_INT(stat(file, &st), 0);
	EQ_INT(st.st_mode & 0777, 0640);
	holds(file, "nameserver 10.0.0.1\n");
	EQ_INT(resolv_conf_give_back(file, &e), 0);
	holds(file, "nameserver 10.0.0.1\n");
}

TEST(resolv_conf, a_link_comes_back_as_a_link_and_its_file_is_not_touched)
{
	AUTO_FREE char *file = path("resolv.conf"), *stub = path("stub");
	char to[64] = "";
	struct err e = { 0 };
	EQ_INT(file_write_text(stub, 0644, "nameserver 127.0.0.53\n", &e), 0);
	EQ_INT(symlink("stub", file), 0);
	EQ_INT(resolv_conf_take(file, "198.51.100.1", NULL, &e), 0);
	holds(stub, "nameserver 127.0.0.53\n");
	EQ_INT(resolv_conf_give_back(file, &e), 0);
	EQ_INT(readlink(file, to, sizeof(to) - 1), 4);
	EQ_STR(to, "stub");
}

TEST(resolv_conf, what_another_program_writes_meanwhile_counts)
{
	AUTO_FREE char *file = path("resolv.conf"), *aside = path("resolv.conf" RESOLV_CONF_BEFORE);
	struct err e = { 0 };
	EQ_INT(file_write_text(file, 0644, "nameserver 10.0.0.1\n", &e), 0);
	EQ_INT(resolv_conf_take(file, "198.51.100.1", NULL, &e), 0);
	EQ_INT(file_write_text(file, 0644, "nameserver 10.0.0.9\n", &e), 0);      /* as dhclient does */
	EQ_INT(resolv_conf_take(file, "198.51.100.1", NULL, &e), 0);
	holds(aside, "nameserver 10.0.0.9\n");
	EQ_INT(file_write_text(file, 0644, "nameserver 10.0.0.7\n", &e), 0);
	EQ_INT(resolv_conf_give_back(file, &e), 0);
	holds(file, "nameserver 10.0.0.7\n");
	TRUE(access(aside, F_OK) != 0);
}

TEST(resolv_conf, where_there_was_none_there_is_none_again)
{
	AUTO_FREE char *file = path("resolv.conf");
	struct err e = { 0 };
	EQ_INT(resolv_conf_take(file, "198.51.100.1", NULL, &e), 0);
	TRUE(resolv_conf_is_ours(file));
	EQ_INT(resolv_conf_give_back(file, &e), 0);
	TRUE(access(file, F_OK) != 0);
}

TEST(resolv_conf, a_link_whose_file_does_not_exist_yet_comes_back)
{
	AUTO_FREE char *file = path("resolv.conf");
	char to[64] = "";
	struct err e = { 0 };
	EQ_INT(symlink("stub", file), 0);
	EQ_INT(resolv_conf_take(file, "198.51.100.1", NULL, &e), 0);
	EQ_INT(resolv_conf_give_back(file, &e), 0);
	EQ_INT(readlink(file, to, sizeof(to) - 1), 4);
}

TEST(resolv_conf, upstreams_of_zones_leave_other_names_to_the_machine)
{
	TRUE(resolv_conf_is_needed(NULL));
	TRUE(resolv_conf_is_needed("corp=192.0.2.1\nlab=tls://192.0.2.2#lab"));
	TRUE(!resolv_conf_is_needed("corp=192.0.2.1\n192.0.2.2"));
}
