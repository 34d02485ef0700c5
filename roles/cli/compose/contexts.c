/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/contexts.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/sendfile.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "net/dom_json.h"
#include "roles/cli/compose/layers.h"
#include "roles/compose/release/for_docker.h"
#include "roles/runtime/image/image.h"
#include "roles/runtime/image/unpack.h"

#define FILES_ARCHIVE "files.tar"
#define LINKS_ARCHIVE "links.tar"

struct context {
	struct project *project;
	struct arena *arena;
	const char *service, *directory;
	const char *repository; /* "/v2/shop/web" */
	struct buf dockerfile;
};

static const char *path_in(const struct context *x, const char *name)
{
	return arena_printf(x->arena, "%s/%s", x->directory, name);
}

/* ---- the Dockerfile ---- */

static void put_quoted(struct buf *out, struct str text)
{
	buf_putc(out, '"');
	for (size_t i = 0; i < text.len; i++)
		buf_printf(out, strchr("\\\"$", text.p[i]) ? "\\%c" : "%c", text.p[i]);
	buf_putc(out, '"');
}

static void put_pair(struct context *x, const char *verb, struct str name, const char *value)
{
	if (strchr(value, '\n')) {
		compose_warn(&x->project->compose, NULL,
			     "the image of %s loses its %s " STR_FMT
			     ", which has several lines; set it in compose.yaml",
			     x->service, verb, STR_ARG(name));
		return;
	}
	buf_printf(&x->dockerfile, "%s " STR_FMT "=", verb, STR_ARG(name));
	put_quoted(&x->dockerfile, str_of(value));
	buf_putc(&x->dockerfile, '\n');
}

static void put_line(struct context *x, const char *verb, const char *text)
{
	if (text && text[0] && !strchr(text, '\n'))
		buf_printf(&x->dockerfile, "%s %s\n", verb, text);
}

static void put_health(struct context *x, const struct dom *check)
{
	static const char *const times[][2] = { { "Interval", "interval" },
						{ "Timeout", "timeout" },
						{ "StartPeriod", "start-period" } };
	struct dom *words = dom_find(check, "Test");
	const char *form = dom_text(dom_first(words), "", "");
	if (!cstr_starts(form, "CMD") || !words->first->next)
		return;
	buf_puts(&x->dockerfile, "HEALTHCHECK");
	for (size_t i = 0; i < ARRAY_LEN(times); i++)
		if (dom_number(check, times[i][0], 0) > 0)
			buf_printf(&x->dockerfile, " --%s=%.0fms", times[i][1],
				   dom_number(check, times[i][0], 0) / 1e6);
	if (dom_number(check, "Retries", 0) > 0)
		buf_printf(&x->dockerfile, " --retries=%.0f", dom_number(check, "Retries", 0));
	dom_remove(words, words->first);
	buf_printf(&x->dockerfile,
		   cstr_eq(form, "CMD") ? " CMD %s\n" : " CMD [\"/bin/sh\",\"-c\",%s]\n",
		   dom_json_text(x->arena, cstr_eq(form, "CMD") ? words : words->first));
}

static void put_config(struct context *x, const struct dom *config)
{
	dom_each(dom_find(config, "Env"), line) {
		struct str value = str_of(dom_text(line, "", ""));
		const struct str name = str_cut(&value, '=');
		put_pair(x, "ENV", name, value.p ? value.p : "");
	}
	dom_each(dom_find(config, "Labels"), label)
		put_pair(x, "LABEL", str_of(label->key), dom_text(label, "", ""));
	dom_each(dom_find(config, "ExposedPorts"), port)
		put_line(x, "EXPOSE", port->key);
	dom_each(dom_find(config, "Volumes"), volume) {
		struct dom *one = dom_new(x->arena, DOM_LIST);
		dom_put_text(one, NULL, volume->key);
		put_line(x, "VOLUME", dom_json_text(x->arena, one));
	}
	put_line(x, "WORKDIR", dom_text(config, "WorkingDir", NULL));
	put_line(x, "USER", dom_text(config, "User", NULL));
	put_line(x, "STOPSIGNAL", dom_text(config, "StopSignal", NULL));
	put_health(x, dom_find(config, "Healthcheck"));
	if (dom_first(dom_find(config, "Entrypoint")))
		put_line(x, "ENTRYPOINT", dom_json_text(x->arena, dom_find(config, "Entrypoint")));
	if (dom_first(dom_find(config, "Cmd")))
		put_line(x, "CMD", dom_json_text(x->arena, dom_find(config, "Cmd")));
}

/* ---- an image of the cluster's registry ---- */

static int get_json(struct context *x, const char *kind, const char *reference, struct str *out,
		    struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	struct cli *c = x->project->cli;
	c->accept = "Accept: */*";
	const int rc = client_get(
		c, arena_printf(x->arena, "%s/%s/%s", x->repository, kind, reference), &a, e);
	c->accept = NULL;
	if (rc == 0)
		*out = str_of(arena_str(x->arena, str_n(a.body, a.len)));
	return rc;
}

static const char *reference_of(const struct context *x, const struct image_blob *blob)
{
	return arena_printf(x->arena, "sha256:%s", blob->digest);
}

static int get_manifest(struct context *x, const char *image, struct image_manifest *out,
			struct err *e)
{
	struct str digest = str_of(strchr(image, '/')), tag = str_cut(&digest, '@'), text = { 0 };
	x->repository = arena_printf(x->arena, "/v2%s", arena_str(x->arena, str_cut(&tag, ':')));
	const char *reference = digest.p ? digest.p : tag.p ? tag.p : "latest";
	for (size_t depth = 0; depth <= IMAGE_INDEXES; depth++) {
		struct image_blob chosen;
		if (get_json(x, "manifests", reference, &text, e) != 0)
			return e->code;
		if (image_parse_index(x->arena, text, NULL, &chosen, &(struct err){ 0 }) != 0)
			break;
		reference = reference_of(x, &chosen);
	}
	return image_parse_manifest(x->arena, text, out, e);
}

static int download_layer(struct context *x, const struct image_blob *layer, const char *to,
			  struct err *e)
{
	char digest[IMAGE_DIGEST_SIZE];
	const char *path =
		arena_printf(x->arena, "%s/blobs/%s", x->repository, reference_of(x, layer));
	if (client_download(x->project->cli, path, to, e) != 0 || unpack_digest(to, digest, e) != 0)
		return e->code;
	return cstr_eq(digest, layer->digest)
		       ? 0
		       : err_set(e, E_CORRUPT, "a layer is damaged; try again");
}

static int write_files(struct context *x, const struct image_manifest *m, struct err *e)
{
	const char **layers = arena_array(x->arena, const char *, m->layer_count + 1);
	for (size_t i = 0; i < m->layer_count; i++) {
		layers[i] = path_in(x, arena_printf(x->arena, "layer-%zu", i));
		if (download_layer(x, &m->layers[i], layers[i], e) != 0)
			return e->code;
	}
	if (layers_flatten(layers, m->layer_count, path_in(x, FILES_ARCHIVE), e) != 0)
		return e->code;
	for (size_t i = 0; i < m->layer_count; i++)
		(void)unlink(layers[i]); /* it only takes room */
	return 0;
}

/* `written` maps images to their archives, since several services often share one. */
static int copy_image(struct context *x, const char *image, struct dom *written, struct err *e)
{
	struct image_manifest manifest;
	struct str text = { 0 };
	yyjson_val *config;
	if (get_manifest(x, image, &manifest, e) != 0 ||
	    get_json(x, "blobs", reference_of(x, &manifest.config), &text, e) != 0 ||
	    json_parse_in(x->arena, text, &config, e) != 0)
		return e->code;
	const char *earlier = dom_text(dom_find(written, image), "", NULL);
	if (!earlier || link(earlier, path_in(x, FILES_ARCHIVE)) != 0) {
		printf("Copying the image of %s\n", x->service);
		(void)fflush(stdout);
		if (write_files(x, &manifest, e) != 0)
			return e->code;
	}
	dom_put_text(written, image, path_in(x, FILES_ARCHIVE));
	buf_puts(&x->dockerfile, "FROM scratch\nADD " FILES_ARCHIVE " /\n");
	put_config(x, dom_json_read(x->arena, json_at(config, "config")));
	return 0;
}

/* ---- directories ---- */

static int open_context(struct context *x, struct project *p, const char *parent,
			const char *service, struct err *e)
{
	*x = (struct context){
		.project = p, .arena = &p->facts, .service = service, .dockerfile = BUF_INIT
	};
	x->directory = arena_printf(x->arena, "%s/%s", parent, service);
	(void)mkdir(parent, 0755); /* it may exist */
	return mkdir(x->directory, 0755) != 0 ? err_sys(e, "create '%s'", x->directory) : 0;
}

static int fill_context(struct context *x, const struct dom *build, struct dom *written,
			struct err *e)
{
	const char *image = dom_text(build, "from", "");
	if (!for_docker_is_own_image(image))
		put_line(x, "FROM", image);
	else if (copy_image(x, image, written, e) != 0)
		return err_wrap(e, "copy the image of %s", x->service);
	if (dom_find(build, "links")) {
		put_line(x, "ADD", LINKS_ARCHIVE " /");
		if (layers_write_links(dom_find(build, "links"), path_in(x, LINKS_ARCHIVE), e) != 0)
			return e->code;
	}
	return file_write(path_in(x, "Dockerfile"), 0644, buf_view(&x->dockerfile), e);
}

int contexts_write(struct project *p, const struct dom *builds, const char *parent, struct err *e)
{
	struct dom *written = dom_new(&p->facts, DOM_MAP);
	dom_each(builds, build) {
		struct context x;
		const bool fails = open_context(&x, p, parent, build->key, e) != 0 ||
				   fill_context(&x, build, written, e) != 0;
		buf_fini(&x.dockerfile);
		if (fails)
			return e->code;
	}
	return 0;
}

int contexts_write_unpacker(struct project *p, const char *parent, struct err *e)
{
	struct context x;
	if (open_context(&x, p, parent, FOR_DOCKER_UNPACK, e) != 0)
		return e->code;
	AUTO_FD int from = open("/proc/self/exe", O_RDONLY | O_CLOEXEC);
	AUTO_FD int to = open(path_in(&x, "dcos-node"), O_WRONLY | O_CREAT | O_CLOEXEC, 0755);
	for (ssize_t n; (n = sendfile(to, from, NULL, GIB)) != 0;)
		if (n < 0)
			return err_sys(e, "copy this program into '%s'", x.directory);
	return file_write_text(path_in(&x, "Dockerfile"), 0644,
			       "FROM scratch\nCOPY dcos-node /\n"
			       "CMD [\"/dcos-node\", \"copies\", \"unpack\", \"/data\"]\n",
			       e);
}
