/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/first_file.h"

#include <fcntl.h>
#include <glob.h>
#include <stdio.h>

#include "net/base/file.h"
#include "net/base/text_file.h"
#include "net/yaml_dom.h"
#include "roles/cli/compose/disk.h"
#include "roles/compose/load/load.h"
#include "roles/compose/recipe/recipe.h"

#define FILE_NAME "compose.yaml"

/* A folder may be anything, even a home directory, so only its outer levels are listed. */
static struct dom *index_folder(struct arena *a)
{
	static const char *const levels[] = { "*", "*/*", "*/*/*" };
	AUTO_BUF struct buf paths = BUF_INIT;
	for (size_t i = 0; i < ARRAY_LEN(levels); i++) {
		glob_t found;
		if (glob(levels[i], GLOB_MARK, NULL, &found) != 0)
			break;
		for (size_t k = 0; k < found.gl_pathc; k++)
			if (!str_ends(str_of(found.gl_pathv[k]), STR("/")))
				buf_printf(&paths, "%s%c", found.gl_pathv[k], '\0');
		globfree(&found);
	}
	return recipe_index(a, ".", buf_view(&paths));
}

/* *out is a service for the current directory. Errors as from recipe_write. */
static int describe_folder(struct arena *a, struct dom **out, struct err *e)
{
	struct map cache = { 0 };
	const struct recipe_request request = { .disk = compose_local_disk(&cache),
						.top = ".",
						.index = index_folder(a) };
	const int rc = recipe_describe_service(a, &request, out, e);
	map_fini(&cache);
	return rc;
}

bool first_file_is_possible(void)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	return describe_folder(&a, &(struct dom *){ NULL }, &(struct err){ 0 }) != E_NOTFOUND;
}

static bool finds_files(const struct cli_flags *f, const char *cwd)
{
	struct map cache = { 0 };
	const struct compose_disk disk = compose_local_disk(&cache);
	if (f->compose.files || f->compose.directory || f->compose.env_files ||
	    f->compose.from_docker || getenv("COMPOSE_FILE") || getenv("DCOS_STAND_INS"))
		return true;
	AUTO_COMPOSE struct compose c;
	compose_init(&c, &disk, cwd);
	const bool found = compose_find_files(&c, &(struct compose_request){ 0 })->first;
	map_fini(&cache);
	return found;
}

int first_file_draft(struct project *p, struct cli *c, struct arena *a, const char **out,
		     struct err *e)
{
	AUTO_FREE char *cwd = getcwd(NULL, 0);
	AUTO_BUF struct buf text = BUF_INIT;
	struct dom *file = dom_new(a, DOM_MAP), *web = NULL;
	struct err why = { 0 };
	*out = NULL;
	if (!cwd || finds_files(&c->flags, cwd) || describe_folder(a, &web, &why) == E_NOTFOUND)
		return 0;
	if (!web)
		return err_set(e, why.code, "%s", why.text);
	dom_put_text(web, "pull_policy", "build");
	dom_put(dom_open(file, "services", DOM_MAP), "web", web);
	yaml_dom_write_tagged(file, &text);
	*out = arena_str(a, buf_view(&text));
	struct str *content = arena_new(a, struct str);
	*content = str_of(*out);
	(void)map_put_c(&p->files, arena_printf(a, "%s/" FILE_NAME, cwd[1] ? cwd : ""), content);
	return 0;
}

static int create(const char *name, const char *text, struct err *e)
{
	AUTO_FD int fd = open(name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
	return fd < 0 || file_write_all(fd, str_of(text)) != 0 ? err_sys(e, "write %s", name) : 0;
}

/* A recipe copies the whole folder, and must leave out what a push would. */
static int ignore_as_git(struct err *e)
{
	AUTO_FREE char *of_git = NULL;
	AUTO_BUF struct buf rules = BUF_INIT;
	if (access("Dockerfile", F_OK) == 0 || access(".dockerignore", F_OK) == 0)
		return 0;
	(void)file_read(".gitignore", &of_git, &(struct err){ 0 }); /* it may have none */
	buf_puts(&rules, ".git\n**/.env\n**/node_modules\n");
	for (struct str rest = text_file_without_bom(str_of(of_git)); rest.len > 0;) {
		struct str line = str_cut(&rest, '\n');
		while (line.len > 0 && strchr("\r /", line.p[line.len - 1]))
			line.len--;
		const bool negates = str_starts(line, STR("!"));
		line = str_from(line, negates);
		if (line.len > 0 && line.p[0] != '#')
			buf_printf(&rules, "%s%s" STR_FMT "\n", negates ? "!" : "",
				   str_find(line, '/') < 0 ? "**/" : "", STR_ARG(line));
	}
	buf_puts(&rules, "!.env.production\n"); /* which a build by npm mounts */
	(void)fputs("A new .dockerignore leaves out what git ignores\n", stderr);
	return create(".dockerignore", buf_cstr(&rules), e);
}

int first_file_keep(struct project *p, const char *text, struct err *e)
{
	const struct cli_flags *f = &p->cli->flags;
	yyjson_val *app;
	size_t i, n;
	yyjson_arr_foreach(f->force ? NULL : p->to.apps, i, n, app)
		if (project_service_of(p, app))
			return err_set(
				e, E_CONFLICT,
				"there is no compose.yaml in this directory or above, and %s "
				"runs already; deploy it as before, or add --force to replace "
				"it by this folder",
				p->name);
	(void)fprintf(stderr, "There is no " FILE_NAME ", so this one %s written here:\n%s\n",
		      f->dry_run ? "would be" : "is", recipe_indented(&p->facts, text));
	if (f->dry_run)
		return 0;
	return ignore_as_git(e) != 0 ? e->code : create(FILE_NAME, text, e);
}
