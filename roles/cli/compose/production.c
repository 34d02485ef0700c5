/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/production.h"

#include <fcntl.h>
#include <stdio.h>

#include "net/base/file.h"
#include "net/base/spawn.h"

#define ENDING ".yaml"

static void write_list(struct buf *out, const char *label, yyjson_val *list)
{
	yyjson_val *item;
	size_t i, n;
	yyjson_arr_foreach(list, i, n, item)
		buf_printf(out, "%s %s\n", label, json_str(item, "", ""));
}

/* The settings beside the file, one a line. */
static void write_sources(struct buf *out, yyjson_val *project)
{
	yyjson_val *path, *value;
	size_t i, n;
	write_list(out, "Applies to", json_at(project, "production.files"));
	write_list(out, "Profile", json_at(project, "production.profiles"));
	write_list(out, "Domain", json_at(project, "domains"));
	yyjson_obj_foreach(json_at(project, "standIns"), i, n, path, value)
		buf_printf(out, "Stand-in %s\n", yyjson_get_str(path));
	if (cstr_eq(json_str(project, "images", ""), "published"))
		buf_puts(out, "Images are published, so a commit need not change what runs\n");
	write_list(out, "Limited to the rights of", json_at(project, "production.editors"));
}

void production_print(yyjson_val *project)
{
	AUTO_BUF struct buf sources = BUF_INIT;
	const char *text = json_str(project, "production.text", "");
	write_sources(&sources, project);
	(void)fputs(buf_cstr(&sources), stderr);
	(void)fputs(text, stdout);
}

/* ---- changes ---- */

/* How many lines come before this one; SIZE_MAX if the text lacks it. */
static size_t distance_to(struct str text, struct str line)
{
	for (size_t count = 0; text.len > 0; count++)
		if (str_eq(str_cut(&text, '\n'), line))
			return count;
	return SIZE_MAX;
}

static struct str first_line(struct str text)
{
	return str_cut(&text, '\n');
}

static size_t indent_of(struct str line)
{
	size_t count = 0;
	while (count < line.len && line.p[count] == ' ')
		count++;
	return count;
}

/* Prints those of the unchanged lines before `line` that are the keys above it. */
static void print_keys_above(struct str unchanged, struct str line)
{
	struct str key = { 0 };
	for (struct str rest = unchanged; rest.len > 0;) {
		const struct str one = str_cut(&rest, '\n');
		key = indent_of(one) < indent_of(line) && str_ends(one, STR(":")) ? one : key;
	}
	if (!key.p)
		return;
	print_keys_above(str_head(unchanged, (size_t)(key.p - unchanged.p)), key);
	(void)fprintf(stderr, "  " STR_FMT "\n", STR_ARG(key));
}

static void print_difference(struct str old, struct str new)
{
	struct str shown_until = new;
	while (old.len > 0 || new.len > 0) {
		const size_t added = old.len > 0 ? distance_to(new, first_line(old)) : SIZE_MAX;
		if (added == 0) {
			(void)str_cut(&old, '\n');
			(void)str_cut(&new, '\n');
			continue;
		}
		const bool is_added = old.len == 0 || (added != SIZE_MAX &&
						       added < distance_to(old, first_line(new)));
		const struct str unchanged = str_head(shown_until, shown_until.len - new.len);
		const struct str line = str_cut(is_added ? &new : &old, '\n');
		print_keys_above(unchanged, line);
		(void)fprintf(stderr, "%c " STR_FMT "\n", is_added ? '+' : '-', STR_ARG(line));
		shown_until = new;
	}
}

static void write_all(struct buf *out, yyjson_val *project)
{
	write_sources(out, project);
	if (json_bool(project, "production.chosen", false) || json_at(project, "set"))
		buf_puts(out, json_str(project, "production.text", ""));
}

bool production_print_changes(yyjson_val *before, yyjson_val *after)
{
	AUTO_BUF struct buf old = BUF_INIT, new = BUF_INIT;
	write_all(&old, before);
	write_all(&new, after);
	print_difference(buf_view(&old), buf_view(&new));
	return !str_eq(buf_view(&old), buf_view(&new));
}

/* ---- the editor ---- */

int production_run_editor(struct arena *a, const char *text, const char **out_path, struct err *e)
{
	const char *directory = getenv("TMPDIR");
	char *path = arena_printf(a, "%s/production-XXXXXX" ENDING, directory ? directory : "/tmp");
	if (!isatty(STDIN_FILENO) && !getenv("VISUAL") && !getenv("EDITOR"))
		return err_set(
			e, E_USAGE,
			"an editor needs a terminal; use `dcos compose production set FILE`");
	AUTO_FD int fd = mkostemps(path, strlen(ENDING), O_CLOEXEC);
	if (fd < 0 || file_write_all(fd, str_of(text)) != 0)
		return err_sys(e, "write %s", path);
	const char *const argv[] = {
		"sh", "-c",
		"eval \"${VISUAL:-${EDITOR:-$(command -v editor || echo vi)}}\" '\"$0\"'", path,
		NULL
	};
	if (spawn_run((struct spawn_spec){ .argv = argv, .fds = { 0, 1, 2 } }, NULL) != 0) {
		(void)unlink(path);
		return err_set(e, E_IO,
			       "the editor has failed, so nothing was stored; EDITOR names another "
			       "editor");
	}
	*out_path = path;
	return 0;
}
