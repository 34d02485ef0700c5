/* SPDX-License-Identifier: Apache-2.0 */
/* What this file misses, the running service shows (dist/docs/compose-written.md). */
#include "roles/compose/recipe/recipe_int.h"

#define DIRECTORIES_MAX 10
#define UPLOADS         "^(?:.*/)?([uU]ploads?|uploaded_\\w+|media|mediafiles|attachments)$"
#define TAKES_UPLOADS                                                                              \
	"multer|formidable|fileupload|request.files|UploadFile|move_uploaded_file|FormFile|"       \
	"MultipartFile|writeFile"
#define INDIRECTIONS_MAX 3
#define PHP_DIRECTORY    "['\"]([\\w./-]*\\w)/[\\w-]*['\"${]"
#define PLAIN_PATH       "^(\\w[\\w./-]*)$"
#define BESIDE_FILE      "(__dirname|__DIR__|__file__|root_path|basedir)"
#define RELATIVE_SQLITE  "^(?:sqlite\\S*?:///|file:)?(?:\\./)?(\\w[\\w/-]*\\.(?:db|sqlite3?))$"
#define PATH_LETTERS     "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-./"

/* Appends the names of `path`. Returns false if they lead above the top. */
static bool walk(struct buf *to, struct str path)
{
	while (path.len > 0) {
		const struct str name = str_cut(&path, '/');
		if (str_eq_c(name, "..") && to->len == 0)
			return false;
		if (str_eq_c(name, ".."))
			to->len = (size_t)str_rfind(buf_view(to), '/');
		else if (name.len > 0 && !str_eq_c(name, "."))
			buf_printf(to, "/" STR_FMT, STR_ARG(name));
	}
	return true;
}

/* The line with the definition of the constant that begins its path, and of that only the default. */
static const char *expanded(const struct recipe *r, const char *file, const char *line)
{
	const char *name = recipe_find(
		r, line, "(?:(?:join|resolve)\\( *|= *\\(?)([a-zA-Z]\\w{0,30})(?: *,| / )");
	const char *value =
		name ? recipe_find(r, recipe_read(r, file),
				   arena_printf(r->arena, "^[a-z ]*%s(?:: \\w+)? *= *(.*)", name))
		     : NULL;
	if (!value)
		return line;
	const char *fallback = recipe_find(r, value, "env.*?(?:\\|\\||\\?\\?| or |,) *(.*)");
	const char *at = strstr(
		strchr(line, '=') && strstr(strchr(line, '='), name) ? strchr(line, '=') : line,
		name);
	return arena_printf(r->arena, "%.*sjoin(%s%s", (int)(at - line), line,
			    fallback ? fallback : value, at + strlen(name));
}

/* How far above a file the directory is that a line derives from __file__. */
static const char *parents_in(const struct recipe *r, const char *line)
{
	const char *path = "";
	for (const char *at = strstr(line, "__file__") ? line : ""; *at; at++)
		if (cstr_starts(at, "dirname(") || cstr_starts(at, ".parent"))
			path = arena_printf(r->arena, "%s/..", path);
	return path[0] ? path : "/..";
}

/*
 * The path that a hit's line spells, which ends with the hit's text: a literal, or literals that are
 * joined to the file's own directory or to the working directory. NULL if it is anything else.
 */
static const char *path_in(const struct recipe *r, const struct dom *hit)
{
	AUTO_BUF struct buf path = BUF_INIT;
	const char *file = dom_text(hit, "file", "");
	const char *line = expanded(r, file, expanded(r, file, dom_text(hit, "line", "")));
	if (recipe_find(r, line, "((join|Path)\\(['\"]/|parents\\[)"))
		return NULL;
	const char *last = dom_text(hit, "text", ""), *beside = recipe_find(r, line, BESIDE_FILE);
	const char *anchor =
		beside ? beside : recipe_find(r, line, "(cwd\\(\\)|BASE_DIR|(join|Path)\\(['\"])");
	if (!anchor)
		return last[0] == '/' ||
				       recipe_find(r, line,
						   "(join\\(|resolve\\(| / |\\+|\\{\\w+\\})") ||
				       !walk(&path, str_of(last)) || path.len == 0
			       ? NULL
			       : arena_str(r->arena, str_from(buf_view(&path), 1));
	if (cstr_eq(anchor, "BASE_DIR") && strchr(file, '/')) /* it may be that file's directory */
		return NULL;
	bool is_inside = walk(
		&path,
		str_of(beside ? arena_printf(r->arena, "%s%s", file, parents_in(r, line)) : ""));
	for (const char *at = strstr(line, anchor); is_inside && (at = strpbrk(at, "'\""));) {
		const struct str literal = str_n(at + 1, strspn(at + 1, PATH_LETTERS));
		if (literal.p[literal.len] != *at || !walk(&path, literal))
			return NULL;
		/* Compiled TypeScript runs in another directory than src. */
		const bool moves = beside && str_ends(str_of(file), STR(".ts")) &&
				   str_starts(buf_view(&path), STR("/src/"));
		if (str_ends(literal, str_of(last)))
			return path.len > 0 && !moves
				       ? arena_str(r->arena, str_from(buf_view(&path), 1))
				       : NULL;
		at += literal.len + strlen("''");
	}
	return NULL;
}

bool recipe_has_files_in(struct arena *a, const struct recipe_request *request,
			 const char *directory)
{
	const struct recipe r = { .request = request, .arena = a };
	const char *prefix = arena_printf(a, "%s/", directory);
	dom_each(dom_find(request->index, "files"), file) {
		const char *path = recipe_own_path(request, file);
		if (path && cstr_starts(path, prefix) &&
		    !recipe_find(&r, path, "(/\\.git\\w+|/\\.keep|\\.(db|sqlite3?)(-\\w+)?)$"))
			return true;
	}
	return false;
}

/* ---- uploads ---- */

static void add_directory(const struct recipe *r, struct dom *found, const char *path)
{
	if (!recipe_find(r, path, PLAIN_PATH) || strchr(path, '.') || cstr_starts(path, "test") ||
	    found->count >= DIRECTORIES_MAX || recipe_has_code_in(r->request, path))
		return;
	dom_each(found, other)
		if (cstr_starts(path, other->text) && strchr("/", path[strlen(other->text)]))
			return;
	dom_put_text(found, NULL, path);
}

/* Where a call of move_uploaded_file puts the file: the directory in its line, or in the variable that it names. */
static const char *target_of_php(const struct recipe *r, const struct dom *hit)
{
	AUTO_BUF struct buf path = BUF_INIT;
	const char *file = dom_text(hit, "file", "");
	const char *value = recipe_find(r, dom_text(hit, "line", ""), "_file *\\([^,]+,(.*)");
	for (int i = 0; i < INDIRECTIONS_MAX && !recipe_find(r, value, PHP_DIRECTORY); i++) {
		const char *name = recipe_find(r, value, "\\$(\\w{1,30})");
		value = name ? recipe_find(r, recipe_read(r, file),
					   arena_printf(r->arena, "\\$%s *=(.*[/$].*)", name))
			     : NULL;
	}
	const char *directory = recipe_find(r, value, PHP_DIRECTORY);
	if (!directory || strstr(value, "dirname(") ||
	    (directory[0] == '/' && !strstr(value, "__DIR__")) ||
	    !walk(&path, str_of(arena_printf(r->arena, "%s/../%s", file, directory))) ||
	    path.len == 0)
		return NULL;
	return arena_str(r->arena, str_from(buf_view(&path), 1));
}

struct dom *recipe_upload_directories(struct arena *a, const struct recipe_request *request)
{
	const struct recipe r = { .request = request, .arena = a };
	struct dom *found = dom_new(a, DOM_LIST);
	for (struct str rest = str_of(recipe_read(&r, ".gitignore")); rest.len > 0;) {
		struct str line = str_cut(&rest, '\n');
		while (line.len > 0 && strchr(" */", line.p[line.len - 1]))
			line.len--;
		const char *path = arena_str(a, str_from(line, str_starts(line, STR("/"))));
		if ((strstr(path, "pload") || strstr(path, "media") || strstr(path, "attach")) &&
		    recipe_find(&r, path, UPLOADS))
			add_directory(&r, found, path);
	}
	if (!recipe_first_hit(&r, TAKES_UPLOADS, "(.)"))
		return found;
	dom_each(dom_find(request->index, "files"), file) {
		const char *path = recipe_own_path(request, file);
		if (path && strstr(path, "ploads/"))
			add_directory(&r, found, recipe_find(&r, path, "^((?:.*?/)?[uU]ploads)/"));
	}
	dom_each(recipe_search(a, request, "dest|null,|UPLOAD_|upload_|uploadDir|uploadsDir|_dir",
			       "(?:dest\\w*:|\\(null,|(?:UPLOAD|upload|target)\\w*['\"\\]]* *=).*"
			       "['\"]([\\w./-]+?)/?['\"][)}; ,]*$"),
		 hit) {
		const char *path = path_in(&r, hit);
		if (path && (strcasestr(path, "upload") || strchr(path, '/')))
			add_directory(&r, found, path);
	}
	dom_each(recipe_search(a, request, "move_uploaded_file", "(.)"), hit)
		add_directory(&r, found, target_of_php(&r, hit));
	return found;
}

const char *recipe_data_directory(struct arena *a, const struct dom *variable)
{
	const struct recipe r = { .arena = a };
	const bool is_directory = recipe_find(
		&r, variable->key, "(DATA|DB|UPLOAD|MEDIA|STORAGE)\\w*_(DIR|FOLDER|PATH)$");
	const char *path =
		recipe_find(&r, variable->text,
			    "^(?:sqlite\\S*?:///|file:)?(/[\\w/-]*\\w)/[\\w-]+\\.(db|sqlite3?)$");
	path = path || !is_directory ? path : recipe_find(&r, variable->text, "^(/[\\w/-]*\\w)/?$");
	return path && !cstr_starts(path, "/tmp") ? path : NULL;
}

/* ---- SQLite ---- */

/* Flask-SQLAlchemy 3 keeps a relative SQLite file in `instance`, and earlier ones beside the application's module. */
static const char *sqlite_in(const struct recipe *r, const struct dom *hit)
{
	const char *path = path_in(r, hit);
	if ((!recipe_python_requires(r, "flask-sqlalchemy") &&
	     !recipe_python_requires(r, "flask_sqlalchemy")) ||
	    !recipe_find(r, dom_text(hit, "line", ""), "['\"=](sqlite:///[\\w.])"))
		return path;
	if (!recipe_find(r, recipe_read(r, "requirements.txt"),
			 "^([Ff]lask.[SQLAsqla]{4}lchemy==[012])"))
		return "instance";
	const char *module = dom_text(recipe_first_hit(r, "Flask(", "(= *Flask\\()"), "file", NULL);
	const char *package = recipe_find(r, module, "^(.+/)");
	return path && package ? arena_printf(r->arena, "%s%s", package, path) : path;
}

static const char *file_of_prisma(const struct recipe *r)
{
	const char *schema = recipe_read(r, "prisma/schema.prisma");
	if (!strstr(schema, "\"sqlite\""))
		return NULL;
	const char *name =
		recipe_find(r,
			    arena_printf(r->arena, "%s%s\n%s%s", schema,
					 dom_text(r->request->variables, "DATABASE_URL", ""),
					 recipe_read(r, ".env"), recipe_read(r, ".env.example")),
			    "^[^#/]*file:(?:\\./)?(\\w[\\w/-]*\\.\\w+)");
	/* Since Prisma 7, the schema has no address, and a path begins at the top. */
	return arena_printf(r->arena, "%s%s",
			    recipe_find(r, schema, "^\\s*(url) *=") ? "prisma/" : "",
			    name ? name : "dev.db");
}

const char *recipe_find_sqlite(struct arena *a, const struct recipe_request *request)
{
	const struct recipe r = { .request = request, .arena = a };
	if (file_of_prisma(&r))
		return file_of_prisma(&r);
	if (recipe_has(&r, "artisan")) {
		const char *example =
			recipe_find(&r, recipe_read(&r, ".env.example"), "^DB_CONNECTION=(\\w+)");
		return cstr_eq(dom_text(request->variables, "DB_CONNECTION", example), "sqlite")
			       ? "database/database.sqlite"
			       : NULL;
	}
	if (recipe_django_start(&r) || !recipe_first_hit(&r, "sqlite|SQLite", "(.)"))
		return NULL;
	dom_each(recipe_python_requires(&r, "flask") ? NULL : request->variables, variable) {
		const char *path = recipe_find(&r, variable->text, RELATIVE_SQLITE);
		if (path && !strstr(variable->key, "TEST"))
			return path;
	}
	dom_each(recipe_search(a, request, ".db|.sqlite",
			       "(?:['\"]|^\\w+=|sqlite\\S*?:///|sqlite:)([\\w./"
			       "-]+\\.(?:db|sqlite3?))(?:['\"]|$)"),
		 hit) {
		const char *path = sqlite_in(&r, hit);
		const bool is_module =
			recipe_find(&r, dom_text(hit, "line", ""), "(require\\(|import |from )");
		if (recipe_find(&r, path, PLAIN_PATH) && !is_module)
			return path;
	}
	return NULL;
}

/* The commands that move a file to `kept`, and leave a link. */
static const char *link_to(const struct recipe *r, const char *file, const char *kept)
{
	const char *path = arena_printf(r->arena, "%s/%s", r->home, file);
	return arena_printf(r->arena, " && if [ -e %s ]; then mv %s %s; fi && ln -s %s %s", path,
			    path, kept, kept, path);
}

/* A volume over a directory with code would hide new code, so there the file becomes a link. */
static void keep_sqlite(struct recipe *r)
{
	const char *file = recipe_find_sqlite(r->arena, r->request);
	const char *directory = cstr_eq(file, "instance") ? file : recipe_find(r, file, "^(.+)/");
	const bool is_laravel = recipe_has(r, "artisan");
	if (directory && !is_laravel &&
	    (directory == file || !recipe_has_files_in(r->arena, r->request, directory))) {
		recipe_add_volume(r, directory, "");
	} else if (file) {
		const char *kept = arena_printf(r->arena, "%s/sqlite/%s", r->home,
						file + str_rfind(str_of(file), '/') + 1);
		/* Laravel wants the file to exist, and its server is another user than its build. */
		const char *for_laravel =
			is_laravel
				? arena_printf(r->arena, " && touch %s && chmod -R a+rwX %s/sqlite",
					       kept, r->home)
				: "";
		recipe_add_volume(
			r, "sqlite",
			arena_printf(r->arena, "%s%s", link_to(r, file, kept), for_laravel));
	}
}

/*
 * Whether the hit's line writes the file that it names, or gives it a name under which others do.
 * lowdb's JSONFile does not count: it renames a new file over the link.
 */
static bool is_written(const struct recipe *r, const struct dom *hit)
{
	const char *line = dom_text(hit, "line", ""),
		   *name = recipe_find(r, line, "(\\w{1,50}) *=");
	return recipe_find(r, line,
			   "(writeFile|put_contents|new FileSync|open\\(.*, *['\"][wa])") ||
	       (name &&
		recipe_find(
			r, recipe_read(r, dom_text(hit, "file", "")),
			arena_printf(
				r->arena,
				"((writeFile\\w*|put_contents)\\(\\$?%s,|open\\(%s, *['\"][wa])",
				name, name)));
}

void recipe_keep_data(struct recipe *r)
{
	struct dom *files = dom_new(r->arena, DOM_MAP);
	const char *links = "";
	dom_each(recipe_search(r->arena, r->request, ".json'|.json\"|.csv",
			       "['\"]([\\w./-]+\\.(?:json|csv))['\"]"),
		 hit) {
		const char *path =
			is_written(r, hit) ? recipe_find(r, path_in(r, hit), PLAIN_PATH) : NULL;
		if (path && !strstr(path, "package"))
			dom_put_bool(files, path, true);
	}
	dom_each(files, file) {
		const char *directory = recipe_find(r, file->key, "^(.+)/");
		if (directory)
			links = arena_printf(r->arena, "%s && mkdir -p %s/%s %s/written/%s", links,
					     r->home, directory, r->home, directory);
		links = arena_printf(
			r->arena, "%s%s", links,
			link_to(r, file->key,
				arena_printf(r->arena, "%s/written/%s", r->home, file->key)));
	}
	if (files->first)
		recipe_add_volume(r, "written", links);
	keep_sqlite(r);
}

const char *recipe_amend_sqlite(struct arena *a, const struct recipe_request *request,
				const struct recipe_image *image)
{
	struct recipe r = { .request = request,
			    .arena = a,
			    .home = image->home,
			    .user = image->user,
			    .text = BUF_INIT };
	keep_sqlite(&r);
	return recipe_finish(&r);
}
