/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos-node pkgpanda`: manages installed versions with the commands of DC/OS' Pkgpanda. */
#include <stdio.h>

#include "net/base/flag.h"
#include "roles/install/install.h"
#include "roles/node/node.h"
#include "roles/roles.h"
#include "roles/terminal/verb.h"

static const char usage[] =
	"Usage: dcos-node pkgpanda list                           list the installed versions\n"
	"       dcos-node pkgpanda active                         print the active version\n"
	"       dcos-node pkgpanda add FILE                       install another version from a file\n"
	"       dcos-node pkgpanda fetch --repository-url=URL ID  install a version from a master\n"
	"       dcos-node pkgpanda activate ID                    switch to a version (alias: swap)\n"
	"       dcos-node pkgpanda rollback                       switch to the previous version\n"
	"       dcos-node pkgpanda remove ID                      delete an inactive version\n";

static int list(const char *given, const char *url, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct versions v;
	(void)given;
	(void)url;
	versions_read(&a, &v);
	for (size_t i = 0; i < v.count; i++)
		printf("%s%s\n", v.ids[i], cstr_eq(v.active, v.ids[i]) ? "  (active)" : "");
	return v.count > 0
		       ? 0
		       : err_set(e, E_NOTFOUND,
				 "nothing is installed on this machine; run `dcos-node install`");
}

static int active(const char *given, const char *url, struct err *e)
{
	char id[PACKAGE_ID_MAX];
	(void)given;
	(void)url;
	if (!package_active(id))
		return err_set(e, E_NOTFOUND, "nothing is installed on this machine; run `dcos-node install`");
	puts(id);
	return 0;
}

static int add(const char *file, const char *url, struct err *e)
{
	char id[PACKAGE_ID_MAX];
	(void)url;
	int rc = package_add(file, id, e);
	if (rc == 0)
		puts(id);
	return rc;
}

static int fetch(const char *id, const char *url, struct err *e)
{
	return url ? package_fetch(url, id, e)
		   : err_set(e, E_USAGE,
			     "--repository-url is missing: give http://MASTER or another URL that "
			     "serves dcos-node");
}

static int activate(const char *id, const char *url, struct err *e)
{
	(void)url;
	return version_switch(id, e);
}

static int rollback(const char *given, const char *url, struct err *e)
{
	(void)given;
	(void)url;
	return version_roll_back(e);
}

static int remove_one(const char *id, const char *url, struct err *e)
{
	(void)url;
	return package_remove(id, e);
}

static const struct verb {
	const char *name, *word;     /* word: name of the argument; NULL if none */
	bool changes;
	int (*fn)(const char *given, const char *url, struct err *e);
} verbs[] = {
	{ "list",     NULL,   false, list },     { "active",   NULL, false, active },   { "add",  "FILE", true, add },  { "fetch",  "ID", true, fetch },
	{ "activate", "ID",   true,  activate }, { "rollback", NULL, true,  rollback }, { "swap", "ID",   true, activate },
	{ "remove",   "ID",   true,  remove_one },
};

static int run(const char *name, int argc, char **argv, const char *url, struct err *e)
{
	const struct verb *v = verb_find(VERB_TABLE(verbs), name);
	if (!v)
		return verb_unknown(VERB_TABLE(verbs), name, e);
	if (v->word && argc == 0)
		return err_set(e, E_USAGE, "%s: %s is missing%s", name, v->word, strcmp(v->word, "ID") == 0 ? "; `dcos-node pkgpanda list` lists them" : "");
	if (argc > (v->word ? 1 : 0))
		return err_set(e, E_USAGE, "%s: unexpected argument '%s'", name, argv[v->word ? 1 : 0]);
	if (v->changes && geteuid() != 0)
		return err_set(e, E_DENIED, "changing versions needs root; use sudo");
	int rc = v->changes ? machine_lock(e) : 0;
	return rc == 0 ? v->fn(v->word ? argv[0] : NULL, url, e) : rc;
}

int pkgpanda_main(int argc, char **argv)
{
	static const struct flag flags[] = {
		{ "repository-url", FLAG_STRING, 0, NULL, 0, 0, NULL, "of fetch" },
		FLAG_END,
	};
	static const struct flag *const tables[] = { flags, NULL };
	struct { char *url; } c = { NULL };
	struct err e = { 0 };
	int argi;
	if (argc < 2 || verb_asks_help(argc, argv)) {
		(void)fputs(usage, argc < 2 ? stderr : stdout);
		return argc < 2 ? 2 : 0;
	}
	int rc = flag_parse(tables, &c, argc - 2, argv + 2, true, &argi, &e);
	if (rc == 0)
		rc = run(argv[1], argc - 2 - argi, argv + 2 + argi, c.url, &e);
	flag_free(tables, &c);
	return rc == 0 ? 0 : node_die("pkgpanda", &e);
}
