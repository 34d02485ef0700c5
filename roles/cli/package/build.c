/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos package build`: turns directories in Universe layout (package.json, config.json,
 * resource.json, command.json, marathon.json.mustache) into one repository document. A numeric
 * directory name is the package's release.
 */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/base64.h"
#include "net/base/file.h"
#include "roles/cli/package/bundle.h"

#define DEPTH_MAX 6                      /* repo/packages/K/kafka/100 */

struct building {
	yyjson_mut_doc *doc;
	yyjson_mut_val *packages;
};

/* Rejects unknown schema types now; at install time they would look like errors in the options. */
static int check_types(yyjson_val *schema, const char *name, struct err *e)
{
	static const char *const types[] = { "string", "integer", "number", "boolean", "object", "array", "null", "any" };
	const char *type = json_str(schema, "type", NULL);
	yyjson_val *key, *below;
	size_t i, n;
	bool known = !type;
	for (i = 0; i < ARRAY_LEN(types); i++)
		known = known || cstr_eq(type, types[i]);
	if (!known)
		return err_set(e, E_INVALID,
			       "%s: unknown type '%s' (expected string, integer, number, boolean, "
			       "object or array)",
			       name, type);
	int rc = 0;
	yyjson_obj_foreach(yyjson_obj_get(schema, "properties"), i, n, key, below)
		if (rc == 0)
			rc = check_types(below, yyjson_get_str(key), e);
	return rc;
}

/* Adds the file MEMBER.json to the definition, if it exists. */
static int add_part(const struct building *b, yyjson_mut_val *package, const char *dir, const char *member, struct err *e)
{
	AUTO_FREE char *path = xasprintf("%s/%s.json", dir, member), *text = NULL;
	AUTO_JSON yyjson_doc *doc = NULL;
	int rc = access(path, F_OK) == 0 ? file_read(path, &text, e) : E_NOTFOUND;
	if (rc == E_NOTFOUND)
		return 0;
	if (rc == 0)
		rc = json_parse(text, strlen(text), &doc, e);
	if (rc == 0 && cstr_eq(member, "config"))
		rc = check_types(yyjson_doc_get_root(doc), "options", e);
	if (rc != 0)
		return err_wrap(e, "'%s'", path);
	yyjson_mut_obj_put(package, yyjson_mut_strcpy(b->doc, member), yyjson_val_mut_copy(b->doc, yyjson_doc_get_root(doc)));
	return 0;
}

/* Whether the schema has an option such as "service.cpus". Free-form objects accept any name. */
static bool has_option(yyjson_mut_val *schema, struct str name)
{
	while (name.p && yyjson_mut_obj_get(schema, "properties")) {
		struct str step = str_cut(&name, '.');
		yyjson_mut_val *below = yyjson_mut_obj_getn(yyjson_mut_obj_get(schema, "properties"), step.p, step.len);
		if (!below)
			return yyjson_mut_is_obj(yyjson_mut_obj_get(schema, "additionalProperties"));
		schema = below;
	}
	return true;
}

/*
 * Warns of misspelt options, which render as empty. Only names in a known group are checked; others
 * may be members of list elements.
 */
static void warn_of_unknown_options(const char *path, const char *template, yyjson_mut_val *schema)
{
	for (const char *at = template; (at = strstr(at, "{{")); at += 2) {
		struct str name = str_trim(str_n(at + 2 + strspn(at + 2, "{#^/&"), strcspn(at + 2 + strspn(at + 2, "{#^/&"), "}")));
		struct str rest = name, group = str_cut(&rest, '.');
		AUTO_FREE char *tag_end = xasprintf(STR_FMT "}}", STR_ARG(name));
		bool repeated = memmem(template, (size_t)(at - template), tag_end, strlen(tag_end));
		if (rest.p && !repeated && !str_eq(name, STR("service.address")) &&
		    yyjson_mut_obj_getn(yyjson_mut_obj_get(schema, "properties"), group.p, group.len) && !has_option(schema, name))
			(void)fprintf(stderr, "Warning: '%s': {{" STR_FMT "}} is not an option in config.json, so it will be empty\n", path,
				      STR_ARG(name));
	}
}

/* Only a package that is just a command needs no template; otherwise the file is misnamed. */
static void warn_of_no_template(yyjson_mut_val *package, const char *dir, const char *path)
{
	AUTO_FREE char *plain = xasprintf("%s/marathon.json", dir);
	bool command = yyjson_mut_obj_get(package, "command") ||
		       yyjson_mut_obj_get(yyjson_mut_obj_get(package, "resource"), "cli");
	if (!yyjson_mut_obj_get(package, "marathon") && (!command || access(plain, F_OK) == 0))
		(void)fprintf(stderr, "Warning: '%s' is missing, so the package has no app\n", path);
}

static int add_template(const struct building *b, yyjson_mut_val *package, const char *dir, struct err *e)
{
	AUTO_FREE char *path = xasprintf("%s/marathon.json.mustache", dir), *text = NULL;
	AUTO_BUF struct buf packed = BUF_INIT;
	if (access(path, F_OK) != 0) {
		warn_of_no_template(package, dir, path);
		return 0;
	}
	int rc = file_read(path, &text, e);
	if (rc != 0)
		return rc;
	warn_of_unknown_options(path, text, yyjson_mut_obj_get(package, "config"));
	base64_write(&packed, str_of(text));
	yyjson_mut_val *marathon = yyjson_mut_obj_add_obj(b->doc, package, "marathon");
	yyjson_mut_obj_add_strcpy(b->doc, marathon, "v2AppMustacheTemplate", buf_cstr(&packed));
	return 0;
}

static int add_package(const struct building *b, const char *dir, struct err *e)
{
	static const char *const needed[] = { "name", "version", "description", "maintainer", "packagingVersion" };
	static const char *const parts[] = { "config", "resource", "command" };
	yyjson_mut_val *holder = yyjson_mut_obj(b->doc);
	const char *slash = strrchr(dir, '/');
	uint64_t release = 0;
	int rc = add_part(b, holder, dir, "package", e);
	yyjson_mut_val *package = yyjson_mut_obj_get(holder, "package");
	for (size_t i = 0; i < ARRAY_LEN(needed) && rc == 0; i++)
		if (!yyjson_mut_is_str(yyjson_mut_obj_get(package, needed[i])))
			rc = err_set(e, E_INVALID,
				     "'%s/package.json' needs the string member \"%s\"", dir,
				     needed[i]);
	for (size_t i = 0; i < ARRAY_LEN(parts) && rc == 0; i++)
		rc = add_part(b, package, dir, parts[i], e);
	if (rc == 0)
		rc = add_template(b, package, dir, e);
	if (rc != 0)
		return rc;
	if (str_u64(str_of(slash ? slash + 1 : dir), &release) || !yyjson_mut_obj_get(package, "releaseVersion"))
		yyjson_mut_obj_put(package, yyjson_mut_str(b->doc, "releaseVersion"), yyjson_mut_uint(b->doc, release));
	yyjson_mut_arr_append(b->packages, package);
	return 0;
}

static int walk(const struct building *b, const char *dir, int depth, struct err *e)
{
	AUTO_FREE char *here = xasprintf("%s/package.json", dir);
	struct dirent **names = NULL;
	int rc = 0;
	if (access(here, F_OK) == 0)
		return add_package(b, dir, e);
	int count = scandir(dir, &names, NULL, alphasort);
	if (count < 0 && errno == ENOTDIR)
		return err_set(e, E_INVALID,
			       "'%s' is a file. Name the directory of the packages; unpack an "
			       "archive first", dir);
	if (count < 0)
		return err_sys(e, "read '%s'", dir);
	for (int i = 0; i < count; i++) {
		AUTO_FREE char *below = xasprintf("%s/%s", dir, names[i]->d_name);
		struct stat st;
		if (rc == 0 && depth < DEPTH_MAX && names[i]->d_name[0] != '.' && stat(below, &st) == 0 && S_ISDIR(st.st_mode))
			rc = walk(b, below, depth + 1, e);
		free(names[i]);
	}
	free(names);
	return rc;
}

int package_build(char *const *dirs, int count, const char *name, const char *file, struct err *e)
{
	struct building b = { .doc = yyjson_mut_doc_new(NULL) };
	yyjson_mut_val *root = yyjson_mut_obj(b.doc);
	int rc = 0;
	b.packages = yyjson_mut_arr(b.doc);
	yyjson_mut_obj_add_str(b.doc, root, "name", name);
	yyjson_mut_obj_add_val(b.doc, root, "packages", b.packages);
	for (int i = 0; i < count && rc == 0; i++) {
		AUTO_FREE char *dir = xstrdup(dirs[i]);
		for (size_t len = strlen(dir); len > 1 && dir[len - 1] == '/'; len--)
			dir[len - 1] = '\0';
		rc = walk(&b, dir, 0, e);
	}
	size_t packages = yyjson_mut_arr_size(b.packages);
	if (rc == 0 && packages == 0)
		rc = err_set(e, E_NOTFOUND, "there is no package.json in '%s' or below", dirs[0]);
	AUTO_FREE char *text = rc == 0 ? yyjson_mut_val_write(root, 0, NULL) : NULL;
	yyjson_mut_doc_free(b.doc);
	if (rc == 0)
		rc = file_write_text(file, 0644, text, e);
	if (rc == 0)
		printf("%s has %zu %s. Add it to the cluster: dcos package load %s\n", file, packages, packages == 1 ? "package" : "packages", file);
	return rc;
}
