/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos image`: the cluster's registry, through Admin Router with the login of `dcos`. */
#include <stdio.h>

#include "roles/cli/image_build.h"
#include "roles/cli/marathon.h"
#include "roles/terminal/amounts.h"

#define IMAGES_PATH  "/dcos/v1/images"
#define SHORT_DIGEST 19 /* "sha256:" and 12 digits */

static int cmd_build(struct cli *c, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct image_order order = { .context = c->argc > 0 ? c->args[0] : ".",
				     .dockerfile = c->flags.file,
				     .target = c->flags.stage,
				     .build_args = c->flags.build_args };
	const char *pinned;
	if (!c->flags.name)
		return err_set(e, E_USAGE, "the image has no name; give one, as in -t shop/web:1");
	if (image_full_name(&a, c->flags.name, &order.name, e) != 0 ||
	    image_build_and_push(c, &a, &order, &pinned, e) != 0)
		return e->code;
	printf("Apps and jobs name it %s\n", order.name);
	return 0;
}

/* ---- list, remove ---- */

/* Its names are "shop/web:1" for each tag, and last "shop/web@sha256:0123456789ab". Then NULL. */
static const char *name_at(struct arena *a, yyjson_val *image, size_t i)
{
	const char *repository = json_str(image, "repository", "");
	yyjson_val *tags = json_at(image, "tags");
	if (i > yyjson_arr_size(tags))
		return NULL;
	if (i < yyjson_arr_size(tags))
		return arena_printf(a, "%s:%s", repository,
				    yyjson_get_str(yyjson_arr_get(tags, i)));
	return arena_printf(a, "%s@%.*s", repository, SHORT_DIGEST, json_str(image, "digest", ""));
}

static int cmd_list(struct cli *c, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_ANSWER struct answer all = { 0 };
	size_t i, n;
	if (client_get(c, IMAGES_PATH, &all, e) != 0)
		return e->code;
	yyjson_val *images = json_at(answer_json(&all), "images"), *row;
	struct table *t = table_new("<IMAGE|<DIGEST|SIZE");
	yyjson_arr_foreach(images, i, n, row) {
		const char *digest =
			arena_printf(&a, "%.*s", SHORT_DIGEST, json_str(row, "digest", ""));
		const char *size = amounts_bytes(&a, json_int(row, "bytes", 0));
		for (size_t k = 0; k == 0 || k < yyjson_arr_size(json_at(row, "tags")); k++)
			table_add(t, (const char *[]){ name_at(&a, row, k), digest, size });
	}
	table_sort(t, 0);
	if (c->flags.json)
		print_json(images);
	else
		table_print(t);
	table_free(t);
	return 0;
}

static yyjson_val *find_image(struct arena *a, yyjson_val *images, const char *wanted)
{
	yyjson_val *row;
	const char *name;
	size_t i, n;
	yyjson_arr_foreach(images, i, n, row) {
		for (size_t k = 0; (name = name_at(a, row, k)); k++)
			if (strchr(name, '@') ? cstr_starts(wanted, name) : cstr_eq(wanted, name))
				return row;
	}
	return NULL;
}

/* Whether a string in this JSON text ends with one of the image's names. */
static bool is_named_in(struct arena *a, const char *json, yyjson_val *image)
{
	const char *name;
	for (size_t k = 0; (name = name_at(a, image, k)); k++) {
		const int bare = (int)strcspn(name, ":");
		if (strstr(json, arena_printf(a, ":5000/%s\"", name)) ||
		    (cstr_eq(name + bare, ":latest") &&
		     strstr(json, arena_printf(a, ":5000/%.*s\"", bare, name))))
			return true;
	}
	return strstr(json, arena_printf(a, "@%s\"", json_str(image, "digest", ""))) != NULL;
}

static bool is_kept_by_project(struct arena *a, yyjson_val *projects, yyjson_val *image)
{
	AUTO_BUF struct buf kept = BUF_INIT;
	yyjson_val *project;
	size_t i, n;
	yyjson_arr_foreach(projects, i, n, project)
		json_write(&kept, project, false);
	return is_named_in(a, buf_cstr(&kept), image);
}

/* The app would run on, and fail only when it next moves. */
static int check_unused(struct cli *c, struct arena *a, yyjson_val *image, struct err *e)
{
	static const char *const lists[] = { MARATHON "/v2/apps", MARATHON "/v2/pods",
					     "/service/metronome/v1/jobs",
					     "/dcos/v1/compose/projects" };
	for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
		AUTO_ANSWER struct answer all = { 0 };
		if (client_call(c, GET, lists[i], NULL, (const int[]){ 403, 404, 501, 0 }, &all,
				e) != 0)
			return e->code;
		yyjson_val *projects = json_at(answer_json(&all), "projects");
		if (is_kept_by_project(a, projects, image))
			return err_set(e, E_CONFLICT,
				       "%s belongs to a release, and a rollback would need it; "
				       "give --force "
				       "to remove it all the same",
				       name_at(a, image, 0));
		if (!projects && is_named_in(a, all.body, image))
			return err_set(e, E_CONFLICT,
				       "%s is in use by %s; change those first, or give --force",
				       name_at(a, image, 0), strrchr(lists[i], '/') + 1);
	}
	return 0;
}

/* Nothing else may go with it. */
static int check_alone(struct arena *a, yyjson_val *images, yyjson_val *image, struct err *e)
{
	yyjson_val *other, *part;
	size_t i, n, k, m;
	if (yyjson_arr_size(json_at(image, "tags")) > 1)
		return err_set(e, E_CONFLICT,
			       "%s and %s are one image; --force removes all its tags",
			       name_at(a, image, 0), name_at(a, image, 1));
	yyjson_arr_foreach(images, i, n, other)
		yyjson_arr_foreach(json_at(other, "parts"), k, m, part)
			if (yyjson_equals(part, json_at(image, "digest")))
				return err_set(e, E_CONFLICT,
					       "%s is a part of %s; remove that first",
					       name_at(a, image, 0), name_at(a, other, 0));
	return 0;
}

static int remove_image(struct cli *c, const char *given, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_ANSWER struct answer all = { 0 }, done = { 0 };
	const char *name;
	if (image_full_name(&a, given, &name, e) != 0 || client_get(c, IMAGES_PATH, &all, e) != 0)
		return e->code;
	yyjson_val *images = json_at(answer_json(&all), "images");
	yyjson_val *image = find_image(&a, images, strchr(name, '/') + 1);
	if (!image)
		return err_set(e, E_NOTFOUND,
			       "there is no image '%s'; name it as `dcos image list` does", given);
	if (!c->flags.force &&
	    (check_alone(&a, images, image, e) != 0 || check_unused(c, &a, image, e) != 0))
		return e->code;
	const char *path =
		arena_printf(&a, "/dcos/v1/registry/%s/manifests/%s",
			     json_str(image, "repository", ""), json_str(image, "digest", ""));
	return client_call(c, DELETE, path, NULL, NULL, &done, e);
}

static int cmd_remove(struct cli *c, struct err *e)
{
	int rc = 0;
	for (int i = 0; i < c->argc && rc == 0; i++)
		rc = remove_image(c, c->args[i], e);
	return rc;
}

/* clang-format off */
static const struct flag json_flags[] = { FLAG_JSON, FLAG_END };
static const struct flag remove_flags[] = {
	{ "force", FLAG_BOOL, FLAG_AT(force), "false", 0, 0, NULL, "also if it is in use or has further tags" },
	FLAG_END,
};
static const struct flag build_flags[] = {
	{ "tag",       FLAG_STRING, FLAG_AT(name),       NULL, 0, 0, NULL, "name of the image, such as shop/web:1" },
	{ "t",         FLAG_STRING, FLAG_AT(name),       NULL, 0, 0, NULL, NULL },
	{ "file",      FLAG_STRING, FLAG_AT(file),       NULL, 0, 0, NULL, "the Dockerfile (default: that of the directory)" },
	{ "f",         FLAG_STRING, FLAG_AT(file),       NULL, 0, 0, NULL, NULL },
	{ "build-arg", FLAG_LIST,   FLAG_AT(build_args), NULL, 0, 0, NULL, "NAME=VALUE for its ARG; repeat" },
	{ "target",    FLAG_STRING, FLAG_AT(stage),      NULL, 0, 0, NULL, "its stage to build" },
	FLAG_END,
};
const struct command image_commands[] = {
	/* words         args             min max flags        fn         help */
	{ "image",       "",              0,  0,  NULL,        NULL,      "Bring your own images into the cluster" },
	{ "image build", "[<directory>]", 0,  1,  build_flags, cmd_build, "Build a Dockerfile with docker, podman or buildah, and push the image" },
	{ "image list",  "",              0,  0,  json_flags,  cmd_list,  "List the images of the cluster's registry" },
	{ "image remove", "<image>...",   1,  999, remove_flags, cmd_remove, "Remove images from it" },
	CMD_END,
};
/* clang-format on */
