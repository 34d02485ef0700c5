/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dcos-node: finds the role by argv[0] or the first word and hands over. A symlink named after a role or one of its aliases
 * is that role, as in busybox.
 */
#include <errno.h>
#include <link.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "gen/version.h"
#include "net/base/buf.h"
#include "net/base/closest.h"
#include "net/base/err.h"
#include "net/base/file.h"
#include "net/base/str.h"
#include "net/http/gzip.h"
#include "roles/cli/reference.h"
#include "roles/node/access/callers.h"
#include "roles/roles.h"
#include "roles/terminal/manual.h"

/* Made by dist/scripts/libraries and compressed. */
extern const unsigned char licenses[];
extern const size_t licenses_len;

static const struct role *role_find(const char *name)
{
	for (const struct role *r = roles; r->name; r++) {
		if (strcmp(r->name, name) == 0)
			return r;
		for (size_t i = 0; i < ARRAY_LEN(r->aliases) && r->aliases[i]; i++)
			if (strcmp(r->aliases[i], name) == 0)
				return r;
	}
	return NULL;
}

static int version_main(void)
{
	printf("dcos-node %s\n", DCOS_NODE_VERSION);
	return 0;
}

static int licenses_main(void)
{
	AUTO_BUF struct buf text = BUF_INIT;
	struct err e = { 0 };
	if (gzip_read(str_n((const char *)licenses, licenses_len), &text, &e) != 0) {
		(void)fprintf(stderr, "dcos-node licenses: %s\n", e.text);
		return err_exit(e.code);
	}
	return fwrite(text.data, 1, text.len, stdout) == text.len && fflush(stdout) == 0 ? 0 : 1;
}

static int usage_main(FILE *out)
{
	AUTO_FREE char *dcos = file_program("dcos");
	(void)fprintf(out, "dcos-node %s: DC/OS in one file. Try first:\n%s"
		"  dcos-node up --detach        start a cluster on this machine\n"
		"  dcos compose up -d           run compose.yaml on it (`dcos-node help compose`)\n\n"
		"Usage: dcos-node COMMAND [FLAG…]; COMMAND --help lists its flags\n", DCOS_NODE_VERSION,
		dcos ? "" : "  dcos-node install-links DIR  make the `dcos` command; DIR: /usr/local/bin\n");
	for (const struct role *r = roles; r->name; r++)
		if (!r->hidden)
			(void)fprintf(out, "  %-14s %s\n", r->name, r->help);
	(void)fprintf(out, "  %-14s %s\n", "install-links",
		      "create the symlinks `dcos`, `mesos-master`, … in DIR");
	(void)fprintf(out, "  %-14s %s\n", "licenses", "print the licences of the included libraries");
	(void)fprintf(out, "  %-14s %s\n", "help TOPIC",
		      "the manual: begin with `tutorial`; `index` lists all topics");
	return out == stdout ? 0 : 2;
}

/* Report an unknown command or topic, and suggest the closest valid one. */
static int unknown_main(const char *word, bool topic)
{
	struct closest c = { .to = str_of(word) };
	AUTO_BUF struct buf pages = BUF_INIT;
	struct str all = manual_read(&pages), rest = all;
	struct manual_page page;
	char topics[256][32];
	for (const struct role *r = roles; r->name; r++)
		if (!r->hidden)
			closest_try(&c, r->name);
	for (size_t i = 0; topic && i < ARRAY_LEN(topics) && manual_next(&rest, &page); i++)
		if (str_put(topics[i], sizeof(topics[i]), page.topic))
			closest_try(&c, topics[i]);
	if (c.word)
		(void)fprintf(stderr, "dcos-node: no %s '%s', did you mean %s?\n", topic ? "topic" : "role", word, c.word);
	else
		(void)fprintf(stderr, "dcos-node: no %s '%s'; run `dcos-node%s` to list them\n",
			      topic ? "topic" : "role", word, topic ? " help index" : "");
	if (topic)
		manual_print_mentions(all, word);
	return 2;
}

/* `help` alone, `help TOPIC` and `help COMMAND`; `--man` in front prints the source of the manual page. */
static int help_main(int argc, char **argv)
{
	AUTO_BUF struct buf pages = BUF_INIT;
	struct manual_page page;
	bool man = argc > 1 && strcmp(argv[1], "--man") == 0;
	const char *word = argv[man ? 2 : 1];
	char flag[] = "--help=man";
	if (!word)
		return usage_main(stdout);
	if (manual_find(&pages, str_of(word), &page)) {
		reference_print(&page, man);
		return 0;
	}
	const struct role *r = role_find(word);
	if (!r)
		return unknown_main(word, true);
	flag[man ? sizeof(flag) - 1 : strlen("--help")] = '\0';
	char *asked[] = { argv[man ? 2 : 1], flag, NULL };
	return r->main(2, asked);
}

static int link_one(const char *dir, const char *name, const char *target, struct err *e)
{
	AUTO_FREE char *path = xasprintf("%s/%s", dir, name);
	struct stat st;
	if (lstat(path, &st) == 0) {
		if (!S_ISLNK(st.st_mode))
			return err_set(e, E_CONFLICT, "'%s' exists and is not a symlink; move it away first", path);
		(void)unlink(path);   /* symlink() reports any failure */
	}
	if (symlink(target, path) != 0)
		return err_sys(e, "create symlink '%s'", path);
	printf("%s -> %s\n", path, target);
	return 0;
}

/*
 * Whether the executable is in `dir`. Links are relative then, so they survive a move of the
 * directory.
 */
static bool is_in(const char *dir, const char *self)
{
	AUTO_FREE char *path = xasprintf("%s/dcos-node", dir);
	struct stat there, own;
	return lstat(path, &there) == 0 && stat(self, &own) == 0 && there.st_dev == own.st_dev && there.st_ino == own.st_ino;
}

static int install_links_main(int argc, char **argv)
{
	struct err e = { 0 };
	char self[4096];
	if (argc != 2 || argv[1][0] == '-') {
		(void)fputs("usage: dcos-node install-links DIR\n", stderr);
		return 2;
	}
	ssize_t n = readlink("/proc/self/exe", self, sizeof(self) - 1);
	self[n < 0 ? 0 : n] = '\0';
	bool beside = n >= 0 && is_in(argv[1], self);
	int rc = n < 0 ? err_sys(&e, "find this executable through /proc/self/exe") : beside ? 0 : link_one(argv[1], "dcos-node", self, &e);
	for (const struct role *r = roles; r->name && rc == 0; r++)
		for (size_t i = 0; i < ARRAY_LEN(r->aliases) && r->aliases[i] && rc == 0; i++)
			rc = r->hidden ? 0 : link_one(argv[1], r->aliases[i], beside ? "dcos-node" : self, &e);
	if (rc != 0)
		(void)fprintf(stderr, "dcos-node install-links: %s\n", e.text);
	return err_exit(rc);
}

/* musl relocates a static executable, but leaves its constant tables of pointers writable. */
static int protect_tables(struct dl_phdr_info *object, size_t size UNUSED, void *arg UNUSED)
{
	uintptr_t page_mask = ~((uintptr_t)getpagesize() - 1);
	for (size_t i = 0; i < object->dlpi_phnum; i++) {
		const ElfW(Phdr) *segment = &object->dlpi_phdr[i];
		uintptr_t at = object->dlpi_addr + segment->p_vaddr;
		uintptr_t start = at & page_mask, end = (at + segment->p_memsz) & page_mask;
		/* A container's seccomp profile may refuse it; the program works all the same. */
		if (segment->p_type == PT_GNU_RELRO)
			(void)mprotect((void *)start, end - start, PROT_READ);
	}
	return 1; /* stop: the first object is the executable */
}

int main(int argc, char **argv)
{
	(void)dl_iterate_phdr(protect_tables, NULL);
	malloc_keep_pages(true);
	rpc_authorize_by(callers_authorize);
	const char *slash = strrchr(argv[0], '/');
	const struct role *r = role_find(slash ? slash + 1 : argv[0]);
	if (r)
		return r->main(argc, argv);
	if (argc < 2)
		return usage_main(stdout);
	const char *word = argv[1];
	if (strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0)
		return usage_main(stdout);
	if (strcmp(word, "help") == 0)
		return help_main(argc - 1, argv + 1);
	if (strcmp(word, "--version") == 0)
		return version_main();
	if (strcmp(word, "licenses") == 0)
		return licenses_main();
	if (strcmp(word, "install-links") == 0)
		return install_links_main(argc - 1, argv + 1);
	r = role_find(word);
	return r ? r->main(argc - 1, argv + 1) : unknown_main(word, false);
}
