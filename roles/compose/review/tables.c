/* SPDX-License-Identifier: Apache-2.0 */
/* Without a tool for migrations, a developer has imported a script. The official images do that once. */
#include <ctype.h>

#include "roles/compose/review/review_int.h"

#define FIRST_SCRIPTS   "/docker-entrypoint-initdb.d"
#define NAME_LETTERS    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-"
#define MIGRATION_TOOLS "drizzle alembic flyway prisma supabase artisan manage.py"
#define MIGRATIONS      "migrations migration migrate"
#define STEPS_MAX       60
#define MAKES_TABLES                                                                               \
	"CREATE TABLE|create table|create_all|.sync(|synchronize|ddl-auto|AutoMigrate|.sql"

/* Without its lines of comment, and with a line break before each line. "" for any other file. */
static const char *read_script(const struct review *r, const char *path)
{
	AUTO_BUF struct buf code = BUF_INIT;
	for (struct str rest =
		     str_of(str_ends(str_of(path), STR(".sql")) ? review_read(r, path) : NULL);
	     rest.len > 0;) {
		const struct str line = str_trim(str_cut(&rest, '\n'));
		if (!str_starts(line, STR("--")) && !str_starts(line, STR("INSERT ")) &&
		    !str_starts(line, STR("(")))
			buf_printf(&code, "\n" STR_FMT, STR_ARG(line));
	}
	return arena_strdup(r->arena, buf_cstr(&code));
}

static unsigned count_tables(const char *script)
{
	unsigned count = 0;
	for (const char *at = script; (at = strcasestr(at, "CREATE TABLE")); at++)
		count++;
	return count;
}

/* The name after the last of these words, or "". */
static const char *name_after(const struct review *r, const char *script, const char *words)
{
	const char *name = "";
	for (const char *at = script; (at = strcasestr(at, words)); at++)
		name = at + strlen(words) + strspn(at + strlen(words), " `\"");
	return arena_str(r->arena, str_n(name, strspn(name, NAME_LETTERS)));
}

/* It has no `paths` if the server would not run the scripts without an error. */
static struct review_schema read_schema(const struct review *r, const struct dom *steps,
					bool is_mysql)
{
	AUTO_BUF struct buf all = BUF_INIT;
	const struct review_schema none = { .name = "", .owner = "" };
	struct dom *paths = dom_new(r->arena, DOM_LIST);
	dom_each(steps, step) {
		if (steps->count > STEPS_MAX || strpbrk(step->text, "\"\\:$"))
			return none;
		buf_puts(&all, read_script(r, step->text));
		dom_put_text(paths, NULL,
			     compose_relative(r->compose, r->compose->directory, step->text));
	}
	const char *script = buf_cstr(&all);
	const char *creation = strcasestr(script, "CREATE DATABASE");
	const char *name = name_after(r, script, is_mysql ? "\nUSE " : "\n\\c ");
	const bool is_foreign =
		is_mysql ? strcasestr(script, "SERIAL PRIMARY") ||
				   review_text_mentions(script,
							"bigserial timestamptz jsonb nvarchar")
			 : (creation && !name[0]) || strcasestr(script, "AUTO_INCREMENT") ||
				   strchr(script, '`');
	if (is_foreign || strcasestr(script, "\nGRANT ") ||
	    review_text_mentions(script, "AUTOINCREMENT auth.users"))
		return none;
	return (struct review_schema){
		.paths = paths,
		.tables = count_tables(script),
		.name = name,
		.owner = name_after(r, script, " OWNER TO "),
		/* PostgreSQL cannot drop the database in which the script begins. */
		.creates = creation && !(is_mysql && strcasestr(script, "DROP DATABASE IF")) &&
			   !review_text_mentions(
				   arena_str(r->arena, str_n(creation, strcspn(creation, ";"))),
				   "exists"),
	};
}

/* Whether a tool or the program itself migrates, and would stumble over tables that exist. */
static bool has_migrator(const struct review *r, const struct recipe_request *code)
{
	dom_each(dom_find(r->index, "files"), file)
		if (review_text_mentions(file->text, MIGRATION_TOOLS) ||
		    (review_text_mentions(file->text, MIGRATIONS) &&
		     strstr(file->text, "/resources/")))
			return true;
	return review_usual_migration(r, code->top) ||
	       recipe_search(r->arena, code, "migrations", "(migrations)")->first;
}

/* The script, or if it has a number, all such of its directory in their order, but for those that undo. */
static struct dom *find_steps(const struct review *r, const char *path)
{
	struct dom *steps = dom_new(r->arena, DOM_MAP);
	const size_t len = (size_t)(strrchr(path, '/') + 1 - path);
	dom_each(isdigit((unsigned char)path[len]) ? dom_find(r->index, "files") : NULL, file) {
		const char *name = strncmp(file->text, path, len) == 0 ? file->text + len : "";
		const size_t digits = strspn(name, "0123456789");
		if (digits > 0 && !strchr(name, '/') && str_ends(str_of(name), STR(".sql")) &&
		    !review_text_mentions(name, "down undo rollback"))
			dom_put_text(steps, arena_printf(r->arena, "%03zu%s", digits, name),
				     file->text);
	}
	if (!steps->first)
		dom_put_text(steps, "", path);
	dom_sort(steps);
	return steps;
}

/* Of several scripts, the one with the most tables counts. If it has a number, its series does. */
struct review_schema review_find_schema(const struct review *r, const struct dom *service,
					bool is_mysql, const char *name, bool may_create)
{
	const struct recipe_request code = review_code_of(r, service);
	struct review_schema found = { .name = "", .owner = "" };
	const struct dom *steps = NULL;
	const char *unfit = NULL;
	dom_each(has_migrator(r, &code) ? NULL : dom_find(r->index, "files"), file) {
		if (dom_lists(steps, file->text) ||
		    count_tables(read_script(r, file->text)) <= found.tables)
			continue;
		steps = find_steps(r, file->text);
		const struct review_schema one = read_schema(r, steps, is_mysql);
		unfit = compose_relative(r->compose, r->compose->cwd, file->text);
		if (!one.paths || (one.creates && !(may_create && one.name[0])) ||
		    (one.owner[0] && !may_create) ||
		    (name && one.name[0] && !cstr_eq(name, one.name)))
			continue;
		found = one;
	}
	found.unfit = found.paths ? NULL : unfit;
	return found;
}

/* The images run their scripts in the order of the names. */
void review_mount_schema(struct dom *remedy, const char *server, const struct review_schema *schema)
{
	unsigned number = 0;
	dom_each(schema->paths, path) {
		const char *target =
			schema->paths->count == 1
				? FIRST_SCRIPTS "/schema.sql"
				: arena_printf(remedy->arena, FIRST_SCRIPTS "/%02u.sql", ++number);
		review_edit(remedy, "--set", "%s.volumes.%s=\"./%s:%s:ro\"", server, target,
			    path->text, target);
	}
}

const char *review_describe_schema(const struct review *r, const struct review_schema *schema)
{
	return schema->paths->count == 1
		       ? schema->paths->first->text
		       : arena_printf(r->arena, "a single run of %s to %s",
				      schema->paths->first->text, schema->paths->last->text);
}

void review_tables(const struct review *r, const struct dom *service, const struct dom *server,
		   bool is_mysql, const char *name)
{
	const struct recipe_request code = review_code_of(r, service);
	if (!name || dom_find(server, "build") ||
	    review_mentions(dom_find(server, "volumes"), "initdb"))
		return;
	dom_each(review_services_of(r), other)
		if (review_text_mentions(review_program_text(r, other), "sql psql migrate"))
			return;
	const struct review_schema schema = review_find_schema(r, service, is_mysql, name, false);
	if ((!schema.paths && !schema.unfit) ||
	    recipe_search(r->arena, &code, MAKES_TABLES, "(.)")->first)
		return;
	struct dom *finding = review_find(r, NULL, "nothing creates the tables of %s", server->key);
	if (schema.unfit)
		dom_put_text(
			finding, "otherwise",
			arena_printf(
				r->arena,
				"import %s yourself, as a new server would not run it unchanged",
				schema.unfit));
	else
		review_mount_schema(review_remedy(finding, "let %s create the tables of %s",
						  review_describe_schema(r, &schema), server->key),
				    server->key, &schema);
}
