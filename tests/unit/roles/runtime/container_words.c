/* SPDX-License-Identifier: Apache-2.0 */
/* What `dcos-node container` reads and writes: flags, volumes, --format and the lines of its logs. */
#include "roles/runtime/cli/log_entry.h"
#include "roles/runtime/cli/words.h"
#include "roles/mesos/docker_volume.h"
#include "roles/terminal/format.h"
#include "tests/lib/test.h"

/* ---- flags ---- */

struct given {
	const char *memory, *name;
	bool input, terminal;
	struct word_list env;
};
#define AT(field) offsetof(struct given, field)
static const struct word table[] = {
	{ "env", 'e', WORD_LIST, AT(env), "" }, { "interactive", 'i', WORD_ON, AT(input), "" }, { "memory", 'm', WORD_TEXT, AT(memory), "" },
	{ "name", '\0', WORD_TEXT, AT(name), "" }, { "tty", 't', WORD_ON, AT(terminal), "" }, WORD_END,
};
#undef AT

TEST(container_flags, are_written_in_all_the_ways_that_docker_takes)
{
	char *argv[] = { "run", "-it=false", "-eA=1", "-e=B=2", "-e", "C=3", "--env=D=4", "-m=64m", "--name", "web", "image", "-x" };
	struct given *g = xcalloc(1, sizeof(*g));
	struct err e = { 0 };
	int at;
	EQ_INT(words_read(table, g, ARRAY_LEN(argv), argv, &at, &e), 0);
	EQ_STR((const char *)argv[at], "image");
	TRUE(g->input && !g->terminal);
	EQ_STR(g->memory, "64m");
	EQ_STR(g->name, "web");
	EQ_INT(g->env.count, 4);
	EQ_STR(g->env.rows[1], "B=2");
	free(g);
}

TEST(container_flags, a_mistyped_one_is_told_with_the_closest)
{
	static const struct { const char *word, *says; } rows[] = {
		{ "--memroy=1", "did you mean '--memory'?" }, { "-x", "'-x'" }, { "--name", "needs a value" }, { "--tty=perhaps", "true or false" },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		char *argv[] = { "run", (char *)rows[i].word };
		struct given *g = xcalloc(1, sizeof(*g));
		struct err e = { 0 };
		int at;
		EQ_INT(words_read(table, g, ARRAY_LEN(argv), argv, &at, &e), E_USAGE);
		HAS(e.text, rows[i].says);
		free(g);
	}
}

/* ---- volumes ---- */

TEST(docker_volume, sources_are_paths_names_or_none)
{
	static const struct { const char *text; enum docker_volume_kind kind; const char *source, *target; bool read_only, no_copy; } rows[] = {
		{ "/a:/b",            DOCKER_VOLUME_PATH, "/a",   "/b", false, false },
		{ "./a:/b:ro,z",      DOCKER_VOLUME_PATH, "./a",  "/b", true,  false },
		{ "data:/b:nocopy",   DOCKER_VOLUME_NAME, "data", "/b", false, true },
		{ "data:/b/:cached",  DOCKER_VOLUME_NAME, "data", "/b/", false, false },
		{ "/b",               DOCKER_VOLUME_OWN,  NULL,   "/b", false, false },
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct docker_volume v;
		struct err e = { 0 };
		EQ_INT(docker_volume_read(&a, rows[i].text, &v, &e), 0);
		EQ_INT(v.kind, rows[i].kind);
		TRUE(cstr_eq(v.source, rows[i].source) || (!v.source && !rows[i].source));
		EQ_STR((const char *)v.target, rows[i].target);
		EQ_INT(v.read_only, rows[i].read_only);
		EQ_INT(v.no_copy, rows[i].no_copy);
	}
}

TEST(docker_volume, what_would_hide_the_image_or_mean_nothing_is_refused)
{
	static const char *const rows[] = { "/a:/", "/a://./", "/a:b", "/a:/b/../..", ":/b", "", "a b:/c", "/a:/b:rx" };
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct docker_volume v;
		struct err e = { 0 };
		if (docker_volume_read(&a, rows[i], &v, &e) == 0)
			FAIL("taken: %s", rows[i]);
	}
}

TEST(docker_volume, mounts_say_their_type)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct docker_volume v;
	struct err e = { 0 };
	EQ_INT(docker_mount_read(&a, "type=bind,src=/a,dst=/b,readonly", &v, &e), 0);
	TRUE(v.kind == DOCKER_VOLUME_PATH && v.must_exist && v.read_only);
	EQ_INT(docker_mount_read(&a, "source=data,target=/b", &v, &e), 0);
	TRUE(v.kind == DOCKER_VOLUME_NAME && !v.read_only);
	EQ_INT(docker_mount_read(&a, "type=tmpfs,target=/b,tmpfs-size=1m,tmpfs-mode=0700", &v, &e), 0);
	EQ_INT(v.tmpfs.size_bytes, MIB);
	EQ_INT(v.tmpfs.mode, 0700);
	EQ_INT(docker_mount_read(&a, "type=bind,source=data,target=/b", &v, &e), E_INVALID);
	EQ_INT(docker_mount_read(&a, "type=bind,source=/a", &v, &e), E_INVALID);
	EQ_INT(docker_mount_read(&a, "type=bind,source=/a,target=/b,colour=red", &v, &e), E_INVALID);
}

TEST(docker_volume, tmpfs_takes_the_options_of_mount)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ContainerTmpfs t;
	struct err e = { 0 };
	EQ_INT(docker_tmpfs_read(&a, "/run:rw,uid=1000,gid=50,mode=700,size=64k,exec", &t, &e), 0);
	TRUE(t.uid == 1000 && t.gid == 50 && t.mode == 0700 && t.size_bytes == 64 * KIB && t.exec && !t.read_only);
	EQ_INT(docker_tmpfs_read(&a, "/run:mode=9", &t, &e), E_INVALID);
	EQ_INT(docker_tmpfs_read(&a, "/run:suid", &t, &e), E_INVALID);
}

/* ---- templates ---- */

static const char object[] = "{\"Id\":\"x1\",\"State\":{\"Running\":true,\"ExitCode\":0},\"Names\":[\"a\",\"b\"],\"Labels\":{\"k\":\"v\",\"a.b\":\"w\"},"
			     "\"Ports\":{\"80/tcp\":[{\"HostPort\":\"8080\"}]}}";

static char *format(struct arena *a, const char *text, struct err *e)
{
	AUTO_BUF struct buf out = BUF_INIT;
	yyjson_val *v;
	EQ_INT(json_parse_in(a, str_of(object), &v, e), 0);
	return format_print(a, text, v, &out, e) == 0 ? arena_strdup(a, buf_cstr(&out)) : "";
}

TEST(format, prints_what_docker_prints)
{
	static const struct { const char *text, *out; } rows[] = {
		{ "{{.Id}} {{.State.Running}}", "x1 true" }, { "{{json .State}}", "{\"Running\":true,\"ExitCode\":0}" },
		{ "{{.Names}} {{.Labels}}", "[a b] map[k:v a.b:w]" }, { "{{.None.At.All}}", "<no value>" },
		{ "{{range .Names}}<{{.}}>{{end}}", "<a><b>" }, { "{{range $i, $n := .Names}}{{$i}}{{$n}}{{$.Id}} {{end}}", "0ax1 1bx1 " },
		{ "{{range $k, $v := .Labels}}{{$k}}={{$v}};{{end}}", "k=v;a.b=w;" }, { "{{index .Labels \"a.b\"}}", "w" },
		{ "{{(index (index .Ports \"80/tcp\") 0).HostPort}}", "8080" }, { "{{if .State.Health}}h{{else}}none{{end}}", "none" },
		{ "{{if eq .Id \"x2\" \"x1\"}}yes{{end}}", "yes" }, { "{{if .None}}a{{else if .Id}}b{{else}}c{{end}}", "b" },
		{ "{{range .None}}a{{else}}empty{{end}}", "empty" }, { "{{with .State}}{{.ExitCode}}{{end}}", "0" },
		{ "{{.Id | printf \"%s-%s\" \"a\"}}\\t{{len .Names}}", "a-x1\t2" }, { "{{join .Names \",\" | upper}}", "A,B" },
		{ "a {{- .Id -}} b", "ax1b" }, { "{{if not (and .Id .None)}}{{range .Names}}{{if eq . \"b\"}}{{.}}{{end}}{{end}}{{end}}", "b" },
		{ "{{if .None}}{{range .Names}}{{.}}{{end}}x{{end}}y", "y" }, { "json", object },
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct err e = { 0 };
		const char *out = format(&a, rows[i].text, &e);
		if (e.code != 0 || strcmp(out, rows[i].out) != 0)
			FAIL("%s gives '%s', not '%s' (%s)", rows[i].text, out, rows[i].out, e.text);
	}
}

TEST(format, a_template_that_is_none_is_told)
{
	static const char *const rows[] = {
		"{{.Id", "{{if .Id}}", "{{end}}", "{{range .Names}}", "{{nonsense .Id}}", "{{$x}}", "{{\"open}}", "{{(.Id}}", "{{}}",
		"{{.Id .Id}}", "{{|}}", "{{.Id |}}",
		"{{else}}", "{{if}}{{end}}", "{{((((((((((((((((((.Id))))))))))))))))))}}",
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct err e = { 0 };
		(void)format(&a, rows[i], &e);
		if (e.code != E_USAGE)
			FAIL("taken: %s", rows[i]);
	}
}

TEST(format, tables_have_headings_and_aligned_columns)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	yyjson_val *rows;
	EQ_INT(json_parse_in(&a, STR("[{\"ID\":\"1\",\"RunningFor\":\"long\"},{\"ID\":\"22222\",\"RunningFor\":\"\"}]"), &rows, &e), 0);
	EQ_INT(format_rows(&a, "table {{.ID}}\\t{{.RunningFor}}", rows, &out, &e), 0);
	EQ_STR(buf_cstr(&out), "ID      RUNNING FOR\n1       long\n22222   \n");
}

/* ---- logs ---- */

TEST(container_log, bytes_come_out_as_they_went_in)
{
	static const char text[] = "a\"b\\c\t\x01\x00\xff\xc3\x28 \xe2\x82\xac\r\n";
	AUTO_BUF struct buf line = BUF_INIT;
	struct output_entry out = { .text = BUF_INIT };
	log_entry_write(&line, true, str_n(text, sizeof(text) - 1), "2026-01-31T12:00:00Z");
	TRUE(log_entry_read(buf_view(&line), &out));
	TRUE(out.is_err && str_eq_c(out.time, "2026-01-31T12:00:00Z"));
	EQ_INT(out.text.len, sizeof(text) - 1);
	EQ_INT(memcmp(out.text.data, text, sizeof(text) - 1), 0);
	for (size_t cut = 0; cut + 2 < line.len; cut++)          /* a line that the power cut off is none */
		TRUE(!log_entry_read(str_head(buf_view(&line), cut), &out));
	buf_fini(&out.text);
}
