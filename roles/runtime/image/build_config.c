/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Builds a new image's config, see build.h. Keeps the base config, unknown fields included, and
 * applies the settings with their Dockerfile meaning. Specification: OCI image-spec 1.0, config.md.
 */
#include "roles/runtime/image/build.h"

#include "net/base/time.h"
#include "net/json.h"
#include "net/limits.h"

struct editor {
	yyjson_mut_doc *doc;
	yyjson_mut_val *config;          /* its "config" */
	struct err *e;
};

static yyjson_mut_val *text(struct editor *d, struct str s) { return yyjson_mut_strncpy(d->doc, s.p, s.len); }

static void put(struct editor *d, yyjson_mut_val *object, const char *key, yyjson_mut_val *value)
{
	(void)yyjson_mut_obj_remove_key(object, key);
	(void)yyjson_mut_obj_add(object, yyjson_mut_str(d->doc, key), value);
}

/* Returns the object under `key`, creating it if needed. */
static yyjson_mut_val *object_in(struct editor *d, yyjson_mut_val *in, const char *key)
{
	yyjson_mut_val *found = yyjson_mut_obj_get(in, key);
	if (yyjson_mut_is_obj(found))
		return found;
	found = yyjson_mut_obj(d->doc);
	put(d, in, key, found);
	return found;
}

static yyjson_mut_val *array_in(struct editor *d, yyjson_mut_val *in, const char *key)
{
	yyjson_mut_val *found = yyjson_mut_obj_get(in, key);
	if (yyjson_mut_is_arr(found))
		return found;
	found = yyjson_mut_arr(d->doc);
	put(d, in, key, found);
	return found;
}

/* Sets a command from exec form (["a","b"]) or shell form. */
static int set_command(struct editor *d, const char *key, const char *value)
{
	AUTO_JSON yyjson_doc *words = NULL;
	if (value[0] != '[') {
		yyjson_mut_val *shell = yyjson_mut_arr(d->doc);
		(void)yyjson_mut_arr_add_str(d->doc, shell, "/bin/sh");
		(void)yyjson_mut_arr_add_str(d->doc, shell, "-c");
		(void)yyjson_mut_arr_append(shell, text(d, str_of(value)));
		put(d, d->config, key, shell);
		return 0;
	}
	int rc = json_parse(value, strlen(value), &words, d->e);
	size_t i, count;
	yyjson_val *word;
	yyjson_arr_foreach(yyjson_doc_get_root(words), i, count, word)
		if (!yyjson_is_str(word))
			rc = err_set(d->e, E_INVALID, "element %zu is not a string", i + 1);
	if (rc != 0)
		return err_wrap(d->e, "%s %s", key, value);
	put(d, d->config, key, yyjson_val_mut_copy(d->doc, yyjson_doc_get_root(words)));
	return 0;
}

/* Adds NAME=VALUE, replacing a variable of the same name. */
static int set_env(struct editor *d, struct str line)
{
	yyjson_mut_val *env = array_in(d, d->config, "Env"), *one;
	ssize_t equals = str_find(line, '=');
	size_t i, count;
	if (equals <= 0)
		return err_set(d->e, E_INVALID,
			       "an environment variable must be NAME=VALUE, not '" STR_FMT "'",
			       STR_ARG(line));
	yyjson_mut_arr_foreach(env, i, count, one) {
		struct str known = str_n(yyjson_mut_get_str(one), yyjson_mut_get_len(one));
		if (!yyjson_mut_is_str(one) || !str_starts(known, str_head(line, (size_t)equals + 1)))
			continue;
		(void)yyjson_mut_arr_replace(env, i, text(d, line));
		return 0;
	}
	(void)yyjson_mut_arr_append(env, text(d, line));
	return 0;
}

static int set_label(struct editor *d, struct str line)
{
	struct str value = line;
	AUTO_FREE char *name = str_dup(str_cut(&value, '='));
	yyjson_mut_val *labels = object_in(d, d->config, "Labels");
	if (!name[0])
		return err_set(d->e, E_INVALID, "a label must be NAME=VALUE, not '" STR_FMT "'", STR_ARG(line));
	(void)yyjson_mut_obj_remove_key(labels, name);
	(void)yyjson_mut_obj_add(labels, text(d, str_of(name)), text(d, value.p ? value : STR("")));
	return 0;
}

static int set_port(struct editor *d, struct str line)
{
	struct str protocol = line;
	struct str digits = str_cut(&protocol, '/');
	uint64_t number;
	if (!protocol.p)
		protocol = STR("tcp");
	if (!str_u64(digits, &number) || number == 0 || number > UINT16_MAX || (!str_eq(protocol, STR("tcp")) && !str_eq(protocol, STR("udp"))))
		return err_set(d->e, E_INVALID,
			       "a port must be a number from 1 to 65535 with optional /udp or "
			       "/tcp, not '" STR_FMT "'",
			       STR_ARG(line));
	AUTO_FREE char *port = xasprintf("%d/" STR_FMT, (int)number, STR_ARG(protocol));
	yyjson_mut_val *ports = object_in(d, d->config, "ExposedPorts");
	(void)yyjson_mut_obj_remove_key(ports, port);
	(void)yyjson_mut_obj_add(ports, text(d, str_of(port)), yyjson_mut_obj(d->doc));
	return 0;
}

static int each_line(struct editor *d, const char *lines, int (*fn)(struct editor *d, struct str line))
{
	struct str rest = str_of(lines ? lines : "");
	int rc = 0;
	while (rc == 0 && rest.p && rest.len > 0)
		rc = fn(d, str_cut(&rest, '\n'));
	return rc;
}

static int set_config(struct editor *d, const struct build_settings *s)
{
	int rc = 0;
	if (s->entrypoint) {             /* resets the base image's Cmd */
		(void)yyjson_mut_obj_remove_key(d->config, "Cmd");
		rc = set_command(d, "Entrypoint", s->entrypoint);
	}
	if (rc == 0 && s->cmd)
		rc = set_command(d, "Cmd", s->cmd);
	if (s->workdir)
		put(d, d->config, "WorkingDir", text(d, str_of(s->workdir)));
	if (s->user)
		put(d, d->config, "User", text(d, str_of(s->user)));
	if (rc == 0)
		rc = each_line(d, s->env, set_env);
	if (rc == 0)
		rc = each_line(d, s->labels, set_label);
	return rc == 0 ? each_line(d, s->expose, set_port) : rc;
}

/* Appends a layer and its history entry. */
static int add_layer(struct editor *d, yyjson_mut_val *root, const char *created, const char *diff_id)
{
	yyjson_mut_val *rootfs = object_in(d, root, "rootfs"), *history = array_in(d, root, "history"), *step = yyjson_mut_obj(d->doc);
	yyjson_mut_val *layers = array_in(d, rootfs, "diff_ids");
	AUTO_FREE char *digest = xasprintf("sha256:%s", diff_id);
	if (yyjson_mut_arr_size(layers) >= LIMIT_IMAGE_LAYERS)
		return err_set(d->e, E_TOOBIG, "the base image already has the maximum of %d layers",
			       LIMIT_IMAGE_LAYERS);
	put(d, rootfs, "type", yyjson_mut_str(d->doc, "layers"));
	(void)yyjson_mut_arr_append(layers, text(d, str_of(digest)));
	put(d, step, "created", text(d, str_of(created)));
	put(d, step, "created_by", yyjson_mut_str(d->doc, "dcos-node image build"));
	(void)yyjson_mut_arr_append(history, step);
	return 0;
}

int build_config(struct arena *a, struct str below, const struct build_settings *s, const char *diff_id, struct buf *out, struct err *e)
{
	struct editor d = { .doc = json_new_in(a), .e = e };
	yyjson_val *known = NULL;
	char created[32];
	if (below.p && json_parse_in(a, below, &known, e) != 0)
		return e->code;
	yyjson_mut_val *root = yyjson_is_obj(known) ? yyjson_val_mut_copy(d.doc, known) : yyjson_mut_obj(d.doc);
	yyjson_mut_doc_set_root(d.doc, root);
	d.config = object_in(&d, root, "config");
	time_iso(s->unix_s * SEC, created);
	put(&d, root, "created", text(&d, str_of(created)));
	if (!yyjson_mut_obj_get(root, "architecture"))
		put(&d, root, "architecture", yyjson_mut_str(d.doc, "amd64"));
	if (!yyjson_mut_obj_get(root, "os"))
		put(&d, root, "os", yyjson_mut_str(d.doc, "linux"));
	int rc = set_config(&d, s);
	if (rc == 0)
		rc = add_layer(&d, root, created, diff_id);
	if (rc != 0)
		return rc;
	yyjson_alc memory = json_memory(a);
	size_t len = 0;
	const char *json = yyjson_mut_write_opts(d.doc, 0, &memory, &len, NULL);
	return json && buf_append(out, json, len)
		       ? 0
		       : err_set(e, E_MALFORMED, "the image's configuration must be valid UTF-8");
}
