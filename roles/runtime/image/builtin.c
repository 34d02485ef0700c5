/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Built-in images, which need no archive or network. Each has one layer, a skeleton of directories.
 * The program is this executable, mounted over an empty file in the skeleton, so it needs no copy
 * and shares its pages. The executable picks its behavior by the name it runs under.
 */
#include "roles/runtime/image/image.h"
#include "net/base/file.h"
#include "net/base/read_whole.h"
#include "roles/node/machine/authorities.h"
#include "roles/node/node.h"

#include <errno.h>
#include <fcntl.h>
#include <link.h>
#include <sys/stat.h>

static const struct builtin { const char *ref, *program, *entrypoint[3], *cmd[2]; bool authorities; } images[] = {
	/* reference                                     program                   entry point                   command */
	{ "docker.io/mhausenblas/simpleservice:0.3.0", "/usr/bin/simpleservice", { NULL },                      { "simpleservice" }, false },
	{ "docker.io/mesosphere/marathon-lb:v1.14.2",  "/usr/bin/marathon-lb",   { "marathon-lb", "--edge" },   { NULL },            true },
};

static const struct { const char *path; mode_t mode; } dirs[] = {
	{ "", 0755 }, { "/dev", 0755 }, { "/etc", 0755 }, { "/mnt", 0755 }, { "/proc", 0755 }, { "/root", 0700 },
	{ "/sys", 0755 }, { "/tmp", 01777 }, { "/usr", 0755 }, { "/usr/bin", 0755 }, { "/etc/ssl", 0755 },
};
static const struct { const char *path, *text; } files[] = {
	{ "/etc/passwd", "root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/:/bin/false\n" },
	{ "/etc/group", "root:x:0:\nnogroup:x:65534:\n" },
};

static int make_file(const char *layer, const char *path, const char *text, struct err *e)
{
	AUTO_FREE char *full = xasprintf("%s%s", layer, path);
	AUTO_FD int fd = open(full, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0755);
	return fd < 0 || write(fd, text, strlen(text)) < 0 ? err_sys(e, "write '%s'", full) : 0;
}

/* The image trusts whom its machine trusts. A program that needs the file reports its absence. */
static void copy_authorities(const char *layer)
{
	AUTO_BUF struct buf pem = BUF_INIT;
	AUTO_FREE char *path = xasprintf("%s/etc/ssl/cert.pem", layer), *next = xasprintf("%s.%d", path, getpid());
	struct err e;
	if (read_authorities(NULL, &pem, &e) == 0)
		(void)file_replace(next, path, 0644, buf_view(&pem), &e);
}

#ifdef __GLIBC__                         /* the sanitizers' executable needs its shared libraries in the image */
static int copy_library(struct dl_phdr_info *library, size_t size, void *layer)
{
	(void)size;
	AUTO_FREE char *path = xasprintf("%s%s", (char *)layer, library->dlpi_name);
	if (library->dlpi_name[0] != '/' || access(path, F_OK) == 0)
		return 0;
	AUTO_FREE char *next = xasprintf("%s.%d", path, getpid());
	AUTO_FREE char *dir = xasprintf("%.*s", (int)(strrchr(path, '/') - path), path);
	AUTO_FD int fd = open(library->dlpi_name, O_RDONLY | O_CLOEXEC);
	AUTO_BUF struct buf bytes = BUF_INIT;
	struct err e;
	if (read_whole(fd, &bytes) == 0 && node_mkdirs(dir, 0755, &e) == 0)
		(void)file_replace(next, path, 0755, buf_view(&bytes), &e);      /* the loader names what is missing */
	return 0;
}

static void copy_libraries(const char *layer) { (void)dl_iterate_phdr(copy_library, (void *)layer); }
#else
static void copy_libraries(const char *layer) { (void)layer; }
#endif

static int make_layer(const char *layer, const struct builtin *b, struct err *e)
{
	int rc = 0;
	for (size_t i = 0; i < ARRAY_LEN(dirs); i++) {
		AUTO_FREE char *path = xasprintf("%s%s", layer, dirs[i].path);
		if ((mkdir(path, dirs[i].mode) != 0 && errno != EEXIST) || chmod(path, dirs[i].mode) != 0)
			return err_sys(e, "create '%s'", path);
	}
	for (size_t i = 0; i < ARRAY_LEN(files) && rc == 0; i++)
		rc = make_file(layer, files[i].path, files[i].text, e);
	if (b->authorities)
		copy_authorities(layer);
	copy_libraries(layer);
	return rc != 0 ? rc : make_file(layer, b->program, "", e);
}

static struct image_strings words(struct arena *a, const char *const *rows, size_t most)
{
	struct image_strings out = { arena_array(a, char *, most), 0 };
	while (out.count < most && rows[out.count]) {
		out.rows[out.count] = arena_strdup(a, rows[out.count]);
		out.count++;
	}
	return out;
}

static const struct builtin *find(const char *ref)
{
	for (size_t i = 0; i < ARRAY_LEN(images); i++)
		if (strcmp(ref, images[i].ref) == 0)
			return &images[i];
	return NULL;
}

int image_builtin(struct arena *a, const char *store, const char *ref, struct image *out, struct err *e)
{
	static const char *const env[] = { "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin" };
	const struct builtin *b = find(ref);
	if (!b)
		return err_set(e, E_NOTFOUND, "'%s' is not built in", ref);
	char *layer = arena_printf(a, "%s/builtin-%s", store, strrchr(b->program, '/') + 1);
	int rc = node_mkdirs(store, 0755, e);      /* the store may not exist yet */
	if (rc == 0)
		rc = make_layer(layer, b, e);
	if (rc != 0)
		return rc;
	*out = (struct image){ .program = arena_strdup(a, b->program) };
	out->layers = words(a, (const char *[]){ layer }, 1);
	out->config.entrypoint = words(a, b->entrypoint, ARRAY_LEN(b->entrypoint));
	out->config.cmd = words(a, b->cmd, ARRAY_LEN(b->cmd));
	out->config.env = words(a, env, ARRAY_LEN(env));
	return 0;
}
