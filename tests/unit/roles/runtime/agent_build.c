/* SPDX-License-Identifier: Apache-2.0 */
/* What an image that is built says of itself. */
#include "net/json.h"
#include "net/limits.h"
#include "roles/runtime/image/build.h"
#include "tests/lib/test.h"

#define DIFF "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"

static yyjson_val *built(struct arena *a, const char *below, struct build_settings s)
{
	AUTO_BUF struct buf out = BUF_INIT;
	yyjson_val *root = NULL;
	struct err e = { 0 };
	EQ_INT(build_config(a, below ? str_of(below) : str_n(NULL, 0), &s, DIFF, &out, &e), 0);
	EQ_INT(json_parse_in(a, buf_view(&out), &root, &e), 0);
	return root;
}

TEST(agent_build, an_image_of_nothing_is_for_this_kind_of_machine)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_val *c = built(&a, NULL, (struct build_settings){ .cmd = "run it", .unix_s = 86400 });
	EQ_STR(json_str(c, "architecture", ""), "amd64");
	EQ_STR(json_str(c, "created", ""), "1970-01-02T00:00:00.000Z");
	EQ_STR(json_str(c, "config.Cmd.0", ""), "/bin/sh");
	EQ_STR(json_str(c, "config.Cmd.2", ""), "run it");
	EQ_STR(json_str(c, "rootfs.diff_ids.0", ""), "sha256:" DIFF);
}

TEST(agent_build, what_the_image_below_says_stays_unless_it_is_said_anew)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_val *c = built(&a, "{\"author\":\"x\",\"config\":{\"Entrypoint\":[\"old\"],\"Cmd\":[\"gone\"],\"Env\":[\"A=1\",\"AB=2\"],"
				  "\"StopSignal\":\"TERM\"},"
				  "\"rootfs\":{\"diff_ids\":[\"sha256:1\"]}}",
			      (struct build_settings){ .entrypoint = "[\"new\",\"one\"]", .env = "A=3\nC=4", .expose = "53/udp", .labels = "k=v=w" });
	EQ_STR(json_str(c, "author", ""), "x");
	EQ_STR(json_str(c, "config.StopSignal", ""), "TERM");
	EQ_STR(json_str(c, "config.Entrypoint.1", ""), "one");
	TRUE(json_at(c, "config.Cmd") == NULL);          /* an entry point forgets it, as in a Dockerfile */
	EQ_STR(json_str(c, "config.Env.0", ""), "A=3");
	EQ_STR(json_str(c, "config.Env.1", ""), "AB=2");
	EQ_STR(json_str(c, "config.Env.2", ""), "C=4");
	TRUE(json_at(c, "config.ExposedPorts.53/udp") != NULL);
	EQ_STR(json_str(c, "config.Labels.k", ""), "v=w");
	EQ_INT(yyjson_arr_size(json_at(c, "rootfs.diff_ids")), 2);
}

static int refused(struct build_settings s)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	return build_config(&a, str_n(NULL, 0), &s, DIFF, &out, &e);
}

TEST(agent_build, settings_that_mean_nothing_are_refused)
{
	EQ_INT(refused((struct build_settings){ .cmd = "[1]" }), E_INVALID);
	EQ_INT(refused((struct build_settings){ .cmd = "[\"a" }), E_MALFORMED);
	EQ_INT(refused((struct build_settings){ .env = "=x" }), E_INVALID);
	EQ_INT(refused((struct build_settings){ .labels = "=x" }), E_INVALID);
	EQ_INT(refused((struct build_settings){ .expose = "65536" }), E_INVALID);
	EQ_INT(refused((struct build_settings){ .expose = "80/sctp" }), E_INVALID);
	EQ_INT(refused((struct build_settings){ .expose = "65535" }), 0);
}

TEST(agent_build, layers_are_bounded)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf below = BUF_INIT, out = BUF_INIT;
	struct build_settings s = { .cmd = NULL };
	struct err e = { 0 };
	buf_puts(&below, "{\"rootfs\":{\"diff_ids\":[\"1\"");
	for (int i = 2; i < LIMIT_IMAGE_LAYERS; i++)
		buf_puts(&below, ",\"1\"");
	size_t at = below.len;
	buf_puts(&below, "]}}");
	EQ_INT(build_config(&a, buf_view(&below), &s, DIFF, &out, &e), 0);
	below.len = at;
	buf_puts(&below, ",\"1\"]}}");
	EQ_INT(build_config(&a, buf_view(&below), &s, DIFF, &out, &e), E_TOOBIG);
}
