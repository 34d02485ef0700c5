/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos-node image`: manages local images with Docker's commands. It can share a running agent's
 * store.
 */
#include "roles/runtime/image/cmd.h"

#include <locale.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/address.h"
#include "net/base/file.h"
#include "net/json.h"
#include "roles/runtime/host/dir_tree.h"
#include "roles/roles.h"
#include "roles/terminal/table.h"
#include "roles/terminal/verb.h"

#define AGENT_STORE "/var/lib/mesos/slave/store"

#define AT(field) offsetof(struct image_cmd_config, field)
static const struct flag image_flags[] = {
	/* name                 type         field              default                       min max env                       help */
	{ "store-dir",          FLAG_STRING, AT(store_dir),     AGENT_STORE,                  0, 0, "MESOS_DOCKER_STORE_DIR", "directory of the agent's image store" },
	{ "image-dir",          FLAG_LIST,   AT(image_dir),     NULL,                         0, 0, "DCOS_IMAGE_DIR",         "directory of OCI layouts and `docker save` archives, searched first" },
	{ "docker-config",      FLAG_STRING, AT(docker_config), NULL,                         0, 0, "MESOS_DOCKER_CONFIG",    "Docker's config.json, or its path (default: ~/.docker/config.json)" },
	{ "insecure-registry",  FLAG_LIST,   AT(insecure),      NULL,                         ADDRESS_REGISTRY, 0, "DCOS_INSECURE_REGISTRY", "HOST[:PORT] or network of registries without valid TLS" },
	{ "own-registry",       FLAG_STRING, AT(own_registry),  NULL,                         ADDRESS_HOST_PORT, 0, "DCOS_OWN_REGISTRY",      "HOST:PORT of the cluster's registry (default: from DNS)" },
	{ "own-registry-ca",    FLAG_STRING, AT(own_ca),        NULL,                         0, 0, "DCOS_OWN_REGISTRY_CA",   "the cluster's CA certificate; its registry is then reached by HTTPS" },
	{ "own-registry-token", FLAG_STRING, AT(own_token),     NULL,                         0, 0, "DCOS_OWN_REGISTRY_TOKEN", "login for --own-registry; prefer the variable" },
	{ "registry-mirror",    FLAG_LIST,   AT(mirrors),       NULL,                         0, 0, "DCOS_REGISTRY_MIRROR",   "mirror URL to try before Docker Hub" },
	{ "ca-bundle",          FLAG_STRING, AT(ca_bundle),     NULL,                         0, 0, "SSL_CERT_FILE",          "CA certificates for registries (default: the system's)" },
	FLAG_END,
};
static const struct flag save_flags[] = {
	{ "output",             FLAG_STRING, AT(output),        NULL,                         0, 0, NULL,                     "-o: the archive to write (default: stdout)" },
	FLAG_END,
};
static const struct flag load_flags[] = {
	{ "input",              FLAG_STRING, AT(input),         NULL,                         0, 0, NULL,                     "-i: `docker save` archive, OCI archive or layout (default: stdin)" },
	FLAG_END,
};
static const struct flag list_flags[] = {
	{ "json",               FLAG_BOOL,   AT(json),          "false",                      0, 0, NULL,                     "print JSON, as `inspect` does" },
	FLAG_END,
};
static const struct flag prune_flags[] = {
	{ "all",                FLAG_BOOL,   AT(all),           "false",                      0, 0, NULL,                     "-a: remove all unused images, not only unnamed data" },
	{ "force",              FLAG_BOOL,   AT(force),         "false",                      0, 0, NULL,                     "-f: do not ask for confirmation" },
	{ "exclude",            FLAG_LIST,   AT(excluded),      NULL,                         0, 0, NULL,                     "image to keep; repeat" },
	FLAG_END,
};
static const struct flag build_flags[] = {
	{ "tag",                FLAG_STRING, AT(tag),           NULL,                         0, 0, NULL,                     "-t: name of the new image" },
	{ "push",               FLAG_BOOL,   AT(push),          "false",                      0, 0, NULL,                     "push the image afterwards" },
	{ "file",               FLAG_STRING, AT(file),          NULL,                         0, 0, NULL,                     "-f: the Dockerfile (default: the directory's)" },
	{ "build-arg",          FLAG_LIST,   AT(build_args),    NULL,                         0, 0, NULL,                     "NAME=VALUE for its ARG; repeat" },
	{ "target",             FLAG_STRING, AT(target),        NULL,                         0, 0, NULL,                     "its stage to build" },
	{ "builder",            FLAG_STRING, AT(builder),       NULL,                         0, 0, "DCOS_BUILDER",           "docker, podman or buildah (default: the first found)" },
	{ "builder-flag",       FLAG_LIST,   AT(builder_flags), NULL,                         0, 0, NULL,                     "one more argument for it, as in --builder-flag=--no-cache; repeat" },
	{ "digest-file",        FLAG_STRING, AT(digest_file),   NULL,                         0, 0, NULL,                     "write the image's digest to this file" },
	{ "from",               FLAG_STRING, AT(from),          NULL,                         0, 0, NULL,                     FLAG_UNDER("Packing the directory instead") "base image (default: none)" },
	{ "entrypoint",         FLAG_STRING, AT(entrypoint),    NULL,                         0, 0, NULL,                     "entry point: [\"program\",\"arg\"], or a shell command" },
	{ "cmd",                FLAG_STRING, AT(cmd),           NULL,                         0, 0, NULL,                     "default command or arguments, in the same forms" },
	{ "env",                FLAG_LIST,   AT(env),           NULL,                         0, 0, NULL,                     "-e: NAME=VALUE; repeat" },
	{ "label",              FLAG_LIST,   AT(labels),        NULL,                         0, 0, NULL,                     "-l: NAME=VALUE; repeat" },
	{ "expose",             FLAG_LIST,   AT(expose),        NULL,                         0, 0, NULL,                     "PORT[/udp]; repeat" },
	{ "workdir",            FLAG_STRING, AT(workdir),       NULL,                         0, 0, NULL,                     "-w: working directory" },
	{ "user",               FLAG_STRING, AT(user),          NULL,                         0, 0, NULL,                     "-u: user to run as" },
	{ "keep-owners",        FLAG_BOOL,   AT(keep_owners),   "false",                      0, 0, NULL,                     "keep the files' owners (default: root owns all)" },
	FLAG_END,
};
#undef AT

static const struct { const char *letter, *flag; } letters[] = {
	{ "-o", "--output" }, { "-i", "--input" }, { "-a", "--all" }, { "-f", "--force" }, { "-t", "--tag" },
	{ "-e", "--env" }, { "-l", "--label" }, { "-w", "--workdir" }, { "-u", "--user" },
};

static int64_t size_of(const struct image *image)
{
	int64_t bytes = 0;
	struct stat st;
	for (size_t i = 0; i < image->layers.count; i++) {
		bool packed = stat(image->layers.rows[i], &st) == 0 && S_ISREG(st.st_mode);
		bytes += packed ? st.st_size : dir_tree_bytes(image->layers.rows[i]);
	}
	return bytes;
}

static void put_image(struct jw *w, const struct image_entry *entry)
{
	AUTO_BUF struct buf text = BUF_INIT;
	image_write(&text, &entry->image);
	jw_obj(w, NULL);
	jw_str(w, "name", entry->ref);
	jw_str(w, "source", entry->source);
	jw_time(w, "since", entry->unix_s * SEC);
	jw_int(w, "size", size_of(&entry->image));
	jw_raw(w, "image", buf_view(&text));
	jw_end(w);
}

static int print_json(struct image_cmd *c, struct buf *json, struct err *e)
{
	yyjson_val *v;
	int rc = json_parse_in(&c->arena, buf_view(json), &v, e);
	buf_reset(json);
	if (rc == 0)
		json_write(json, v, true);
	(void)puts(buf_cstr(json));
	return rc;
}

static int list_json(struct image_cmd *c, const struct image_entry *all, size_t count, struct err *e)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_arr(&w, NULL);
	for (size_t i = 0; i < count; i++)
		put_image(&w, &all[i]);
	jw_end(&w);
	return print_json(c, &out, e);
}

static void add_row(struct image_cmd *c, const struct image_entry *entry, struct table *t)
{
	struct arena *a = &c->arena;
	struct str ref = str_of(image_ref_short(entry->ref));
	ssize_t at = str_find(ref, '@'), end = at >= 0 ? at : str_rfind(ref, ':');
	bool unnamed = cstr_starts(entry->ref, IMAGE_UNNAMED), pulled = cstr_starts(entry->source, "sha256:");
	const char *digest = entry->image.manifest ? entry->image.manifest : pulled ? entry->source + strlen("sha256:") : NULL;
	const char *name = unnamed ? "<none>" : arena_str(a, str_head(ref, (size_t)end)), *tag = unnamed || at >= 0 ? "<none>" : ref.p + end + 1;
	table_add(t, (const char *[]){ name, tag, digest ? arena_printf(a, "%.12s", digest) : NULL,
				       arena_printf(a, "%lld MB", (long long)((size_of(&entry->image) + MIB - 1) / MIB)) });
}

static int list(struct image_cmd *c, struct err *e)
{
	struct image_entry *all;
	size_t count = image_store_list(&c->arena, c->config->store_dir, &all);
	if (c->config->json)
		return list_json(c, all, count, e);
	struct table *t = table_new("<REPOSITORY|<TAG|<IMAGE ID|<SIZE");
	for (size_t i = 0; i < count; i++)
		add_row(c, &all[i], t);
	table_print(t);
	table_free(t);
	return 0;
}

static int inspect(struct image_cmd *c, struct err *e)
{
	struct image_entry entry;
	AUTO_BUF struct buf out = BUF_INIT;
	if (!image_store_find(&c->arena, c->config->store_dir, c->ref, &entry))
		return err_set(e, E_NOTFOUND,
			       "no image '%s' in '%s'; `dcos-node image pull` downloads it", c->ref,
			       c->config->store_dir);
	struct jw w = jw_start(&out);
	put_image(&w, &entry);
	return print_json(c, &out, e);
}

static void say_removed(const char *ref) { printf("Deleted: %s\n", image_ref_short(ref)); }

static int remove_image(struct image_cmd *c, struct err *e)
{
	int rc = image_store_remove(&c->arena, c->config->store_dir, c->ref, e);
	if (rc == 0)
		say_removed(c->ref);
	return rc;
}

/* Adds another name for an image, like `docker tag`. */
static int tag(struct image_cmd *c, struct err *e)
{
	const char *store = c->config->store_dir;
	struct image_entry entry;
	char *ref = NULL;
	AUTO_FD int lock = image_store_enter(store, false, true, e);
	int rc = lock < 0 ? e->code : image_ref_normalize(&c->arena, str_of(c->words[1]), &ref, e);
	if (rc != 0)
		return rc;
	if (!image_store_find(&c->arena, store, c->ref, &entry))
		return err_set(e, E_NOTFOUND, "no image '%s' in '%s'", c->ref, store);
	if (!entry.image.manifest)
		return err_set(e, E_NOTFOUND,
			       "image '%s' is stored only in unpacked form; `dcos-node image pull` "
			       "fetches the original layers",
			       c->ref);
	image_store_memorise(store, ref, arena_printf(&c->arena, "sha256:%s", entry.image.manifest), &entry.image);
	return 0;
}

static bool agrees(const struct image_cmd *c)
{
	if (c->config->force || !isatty(STDIN_FILENO))
		return true;
	printf("This removes %s. Continue? [y/N] ", c->config->all
							 ? "all images that no container uses, also the loaded images of stopped services"
							 : "all image data that no name refers to");
	(void)fflush(stdout);
	int answer = getchar();
	return answer == 'y' || answer == 'Y';
}

static int prune(struct image_cmd *c, struct err *e)
{
	AUTO_BUF struct buf keep = BUF_INIT;
	struct image_prune p = { .store = c->config->store_dir, .all = c->config->all, .removed = say_removed };
	for (struct str rest = str_of(c->config->excluded ? c->config->excluded : ""); rest.p && rest.len > 0;) {
		char *ref;
		if (image_ref_normalize(&c->arena, str_cut(&rest, '\n'), &ref, e) != 0)
			return e->code;
		buf_printf(&keep, "%s\n", ref);
	}
	p.keep = buf_cstr(&keep);
	if (!agrees(c))
		return 0;
	int rc = image_store_prune(&p, e);
	if (rc == 0)
		printf("Total reclaimed space: %lld MB\n", (long long)(p.bytes / MIB));
	return rc;
}

static const struct image_verb {
	const char *name, *words;
	size_t min, max;                 /* number of arguments */
	bool named;                      /* the first argument is an image name */
	const struct flag *flags;        /* verb-specific flags; NULL: none */
	int (*fn)(struct image_cmd *c, struct err *e);
} verbs[] = {
	{ "pull",    "NAME",      1, 1,        true,  NULL,        image_cmd_pull },
	{ "push",    "NAME",      1, 1,        true,  NULL,        image_cmd_push },
	{ "digest",  "NAME",      1, 1,        true,  NULL,        image_cmd_digest },
	{ "ports",   "NAME",      1, 1,        true,  NULL,        image_cmd_ports },
	{ "tags",    "NAME",      1, 1,        true,  NULL,        image_cmd_tags },
	{ "build",   "DIRECTORY", 1, 1,        false, build_flags, image_cmd_build },
	{ "save",    "NAME…",     1, SIZE_MAX, true,  save_flags,  image_cmd_save },
	{ "load",    "",          0, 0,        false, load_flags,  image_cmd_load },
	{ "tag",     "NAME NEW",  2, 2,        true,  NULL,        tag },
	{ "ls",      "",          0, 0,        false, list_flags,  list },
	{ "inspect", "NAME",      1, 1,        true,  NULL,        inspect },
	{ "rm",      "NAME",      1, 1,        true,  NULL,        remove_image },
	{ "prune",   "",          0, 0,        false, prune_flags, prune },
};

/* Returns the first argument that is a verb, or NULL. */
static const struct image_verb *find_verb(int argc, char **argv)
{
	const struct image_verb *v = NULL;
	for (int i = 1; i < argc && !v; i++)
		v = verb_find(VERB_TABLE(verbs), argv[i]);
	return v;
}

static void spell_out(const struct image_verb *v, int argc, char **argv)
{
	for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++)
		for (size_t j = 0; j < ARRAY_LEN(letters); j++)
			if (strcmp(letters[j].letter, argv[i]) == 0)
				argv[i] = v && v->flags == build_flags && argv[i][1] == 'f' ? "--file" : (char *)letters[j].flag;
}

static int run(struct image_cmd *c, const struct image_verb *v, int argc, char **argv, struct err *e)
{
	if (!v || argc < 1 || strcmp(argv[0], v->name) != 0)
		return verb_unknown(VERB_TABLE(verbs), argc > 0 ? argv[0] : NULL, e);
	c->words = argv + 1;
	c->word_count = (size_t)argc - 1;
	if (c->word_count < v->min || c->word_count > v->max)
		return err_set(e, E_USAGE,
			       "usage: dcos-node image %s%s%s; see `dcos-node image %s --help`",
			       v->name, v->words[0] ? " " : "", v->words, v->name);
	if (v->named && image_ref_normalize(&c->arena, str_of(c->words[0]), &c->ref, e) != 0)
		return e->code;
	if (v->named)
		c->ref = image_store_name(&c->arena, c->config->store_dir, c->words[0], c->ref);
	return v->fn(c, e);
}

/* Only root can use the agent's store. The others get one in which they can build and push. */
static int choose_store(struct image_cmd_config *config, struct err *e)
{
	AUTO_FREE char *home = file_home();
	if (geteuid() == 0 || !cstr_eq(config->store_dir, AGENT_STORE) || access(AGENT_STORE, W_OK) == 0)
		return 0;
	if (!home)
		return err_set(e, E_USAGE, "you have no home directory for images; give --store-dir");
	free(config->store_dir);
	config->store_dir = xasprintf("%s/.local/share/dcos-node/images", home);
	AUTO_FREE char *mark = xasprintf("%s/" IMAGE_STORE_PACKED, config->store_dir);
	int rc = node_mkdirs(config->store_dir, 0700, e);
	return rc != 0 || access(mark, F_OK) == 0 ? rc : file_write_text(mark, 0600, "", e);
}

int image_main(int argc, char **argv)
{
	const struct image_verb *v = find_verb(argc, argv);
	const struct flag *const tables[] = { v && v->flags ? v->flags : image_flags, v && v->flags ? image_flags : NULL, NULL };
	struct node n;
	struct image_cmd_config config = { .store_dir = NULL };
	struct image_cmd c = { .config = &config, .arena = ARENA_INIT };
	struct err e = { 0 };
	int code, argi;
	AUTO_FREE char *words = v ? xasprintf("%s %s", v->name, v->words)
				  : xstrdup("pull|push|inspect|rm NAME | build DIRECTORY | save NAME…\n"
					    "       | digest|ports|tags NAME | load | tag NAME NEW | ls | prune");
	(void)setlocale(LC_CTYPE, "C.UTF-8");    /* for file names in archives */
	spell_out(v, argc, argv);
	if (node_command_init(&n, "image", tables, &config, argc, argv, words,
			      "Manage this machine's images: pull, push, build, save and load. A "
			      "verb's --help lists its flags.",
			      &argi, &code)) {
		int rc = choose_store(&config, &e);
		if (rc == 0)
			rc = run(&c, v, argc - argi, argv + argi, &e);
		code = rc == 0 ? 0 : node_die("image", &e);
	}
	node_fini(&n);
	arena_fini(&c.arena);
	flag_free(tables, &config);
	return code;
}

int image_by_hand(struct arena *a, const char *given, bool may_pull, bool refresh, const char *holder, struct image *out, struct err *e)
{
	static const struct flag *const tables[] = { image_flags, NULL };
	struct image_cmd_config config = { .store_dir = NULL };
	struct image_cmd c = { .config = &config, .arena = ARENA_INIT };
	struct err not_built_in = { 0 };
	char *ref = NULL;
	int argi, rc = flag_parse(tables, &config, 0, NULL, false, &argi, e);
	if (rc == 0)
		rc = image_ref_normalize(a, str_of(given), &ref, e);
	if (rc == 0)
		ref = c.ref = image_store_name(a, config.store_dir, given, ref);
	if (rc == 0 && image_builtin(a, config.store_dir, ref, out, &not_built_in) != 0) {
		/* blocks removal until the image is held */
		AUTO_FD int store = image_store_enter(config.store_dir, false, true, e);
		rc = store < 0 ? e->code : image_cmd_prepare(&c, a, may_pull, refresh, out, e);
		if (rc == 0)
			rc = node_mkdirs(holder, 0711, e);
		if (rc == 0)
			rc = image_store_hold(config.store_dir, strrchr(holder, '/') + 1, holder, out, e);
	}
	flag_free(tables, &config);
	return rc;
}
