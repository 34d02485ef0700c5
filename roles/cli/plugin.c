/* SPDX-License-Identifier: Apache-2.0 */
/* See plugin.h. Layout, environment and names: pkg/plugin/manager.go and pkg/cmd/dcos.go of dcos-cli 0.6. */
#include "roles/cli/plugin.h"

#include <archive.h>
#include <archive_entry.h>
#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <locale.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>

#include "gen/version.h"
#include "net/base/array.h"
#include "net/base/file.h"
#include "net/limits.h"
#include "net/tls/tls.h"
#include "roles/cli/config.h"
#include "roles/node/node.h"

/* ---- installed plugins ---- */

/* <directory of the attached cluster>/subcommands */
static int plugins_dir(struct arena *a, const char **out, struct err *e)
{
	AUTO_FREE char *toml = NULL;
	int rc = config_path(&toml, e);
	if (rc == 0)
		*out = arena_printf(a, "%.*s/subcommands", (int)(strrchr(toml, '/') - toml), toml);
	return rc;
}

/* Whether `name` is safe as a plugin's directory name. */
static bool is_name(const char *name)
{
	for (const char *p = name; *p; p++)
		if (!isalnum((unsigned char)*p) && !strchr("._-", *p))
			return false;
	return name[0] && name[0] != '.';
}

static struct str unquoted(struct str v)
{
	bool quoted = v.len >= 2 && (v.p[0] == '"' || v.p[0] == '\'') && v.p[v.len - 1] == v.p[0];
	return quoted ? str_head(str_from(v, 1), v.len - 2) : v;
}

/* Parses the plugin's name and its [[commands]]. */
static void read_toml(struct arena *a, const char *env, struct str text, struct plugin *p)
{
	struct plugin_command other = { 0 }, *command = NULL;
	while (text.p && text.len > 0) {
		struct str line = str_trim(str_cut(&text, '\n'));
		ssize_t eq = str_find(line, '=');
		if (str_starts(line, STR("[[commands]]")))
			command = p->count < PLUGIN_COMMANDS_MAX ? &p->commands[p->count++] : &other;
		else if (line.len > 0 && line.p[0] == '[')
			command = &other;
		if (eq <= 0 || line.p[0] == '[')
			continue;
		struct str key = str_trim(str_head(line, (size_t)eq));
		const char *value = arena_str(a, unquoted(str_trim(str_from(line, (size_t)eq + 1))));
		if (!command && str_eq_c(key, "name"))
			p->name = value;
		else if (command && str_eq_c(key, "name"))
			command->name = value;
		else if (command && str_eq_c(key, "description"))
			command->description = value;
		else if (command && str_eq_c(key, "path"))
			command->path = value[0] == '/' ? value : arena_printf(a, "%s/%s", env, value);
	}
}

/* Drops commands without a name or a path. */
static void drop_incomplete(struct plugin *p)
{
	size_t kept = 0;
	for (size_t i = 0; i < p->count; i++)
		if (p->commands[i].name && p->commands[i].path)
			p->commands[kept++] = p->commands[i];
	p->count = kept;
}

/* Without a plugin.toml: each program bin/dcos-NAME is a command. */
static void find_programs(struct arena *a, const char *env, struct plugin *p)
{
	const char *bin = arena_printf(a, "%s/bin", env);
	DIR *d = opendir(bin);
	struct dirent *de;
	while (d && p->count < PLUGIN_COMMANDS_MAX && (de = readdir(d)))
		if (cstr_starts(de->d_name, "dcos-"))
			p->commands[p->count++] = (struct plugin_command){
				.name = arena_strdup(a, de->d_name + strlen("dcos-")), .path = arena_printf(a, "%s/%s", bin, de->d_name),
			};
	if (d)
		(void)closedir(d);
}

static void read_plugin(struct arena *a, const char *dir, const char *name, struct plugin *out)
{
	const char *env = arena_printf(a, "%s/%s/env", dir, name);
	AUTO_FREE char *toml = NULL, *package = NULL;
	struct err ignored = { 0 };
	*out = (struct plugin){ .name = name };
	if (file_read(arena_printf(a, "%s/plugin.toml", env), &toml, &ignored) == 0)
		read_toml(a, env, str_of(toml), out);
	drop_incomplete(out);
	if (out->count == 0)
		find_programs(a, env, out);
	if (file_read(arena_printf(a, "%s/%s/package.json", dir, name), &package, &ignored) == 0)
		(void)json_parse_in(a, str_of(arena_strdup(a, package)), &out->package, &ignored);
}

static int by_name(const void *a, const void *b) { return strcmp(((const struct plugin *)a)->name, ((const struct plugin *)b)->name); }

void plugins_read(struct arena *a, struct plugin **out, size_t *out_count)
{
	const char *dir = NULL;
	struct err ignored = { 0 };
	struct dirent *de;
	size_t room = 0;
	*out = NULL;
	*out_count = 0;
	DIR *d = plugins_dir(a, &dir, &ignored) == 0 ? opendir(dir) : NULL;
	while (d && (de = readdir(d))) {
		if (!is_name(de->d_name))
			continue;
		ARRAY_GROW_IN(a, *out, *out_count, room, 16);
		struct plugin *p = &(*out)[(*out_count)++];
		const char *name = arena_strdup(a, de->d_name);
		read_plugin(a, dir, name, p);
		p->name = name;          /* `plugin remove` needs the directory's name */
	}
	if (d)
		(void)closedir(d);
	if (*out_count > 0)
		qsort(*out, *out_count, sizeof(**out), by_name);
}

/* ---- installing ---- */

/* Reads a local file, or fetches a URL. */
static int get_content(struct cli *c, const char *from, struct buf *out, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	const char *of_cluster = strstr(from, "/package/resource?url=");     /* proxied by the master */
	if (!cstr_starts(from, "http://") && !cstr_starts(from, "https://"))
		return cli_read_file(from, out, e);
	int rc = client_get(c, of_cluster ? of_cluster : from, &a, e);
	if (rc == 0)
		buf_append(out, a.body, a.len);
	return rc;
}

static int check_digest(struct str content, const char *from, const char *expected, struct err *e)
{
	uint8_t digest[32];
	char hex[65];
	sha256(content.p, content.len, digest);
	for (size_t i = 0; i < sizeof(digest); i++)
		(void)snprintf(hex + 2 * i, 3, "%02x", digest[i]);
	return strcasecmp(hex, expected) == 0 ? 0 : err_set(e, E_CORRUPT, "'%s' is damaged: its SHA-256 is %s, expected %s", from, hex, expected);
}

/* Returns an entry's path below env, or NULL if it would escape. */
static const char *place_of(struct arena *a, const char *env, const char *name)
{
	for (struct str rest = str_of(name); rest.p && rest.len > 0;)
		if (str_eq_c(str_cut(&rest, '/'), ".."))
			return NULL;
	return name[0] == '/' ? NULL : arena_printf(a, "%s/%s", env, name);
}

static int unzip_file(struct archive *in, const char *path, mode_t mode, struct err *e)
{
	AUTO_FREE char *parent = xasprintf("%.*s", (int)(strrchr(path, '/') - path), path);
	int rc = node_mkdirs(parent, 0755, e);
	AUTO_FD int fd = rc == 0 ? open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, (mode & 0777) | 0600) : -1;
	if (rc != 0 || fd < 0)
		return rc != 0 ? rc : err_sys(e, "create '%s'", path);
	return archive_read_data_into_fd(in, fd) == ARCHIVE_OK ? 0 : err_set(e, E_IO, "unpack '%s': %s", path, archive_error_string(in));
}

/* Extracts regular files only, so that no link can lead out of the directory. */
static int unzip(struct arena *a, struct str content, const char *env, struct err *e)
{
	struct archive *in = archive_read_new();
	struct archive_entry *entry;
	int rc = 0, got = ARCHIVE_EOF;
	(void)setlocale(LC_CTYPE, "C.UTF-8");            /* for non-ASCII file names */
	(void)archive_read_support_format_zip(in);
	if (archive_read_open_memory(in, content.p, content.len) != ARCHIVE_OK)
		rc = err_set(e, E_MALFORMED, "cannot read the zip archive: %s", archive_error_string(in));
	while (rc == 0 && ((got = archive_read_next_header(in, &entry)) == ARCHIVE_OK || got == ARCHIVE_WARN)) {
		const char *name = archive_entry_pathname(entry), *path = name ? place_of(a, env, name) : NULL;
		if (!path)
			rc = err_set(e, E_MALFORMED,
				     "the zip archive has an entry with an unsafe path: '%s'",
				     name ? name : "?");
		else if (archive_entry_filetype(entry) == AE_IFREG)
			rc = unzip_file(in, path, archive_entry_perm(entry), e);
	}
	if (rc == 0 && got != ARCHIVE_EOF)
		rc = err_set(e, E_MALFORMED, "the zip archive is damaged: %s", archive_error_string(in));
	(void)archive_read_free(in);
	return rc;
}

/* Lay out a plugin in the new directory `dir`. */
static int build(struct arena *a, const struct plugin_source *s, struct str content, const char *dir, struct err *e)
{
	const char *env = arena_printf(a, "%s/env", dir), *bin = arena_printf(a, "%s/bin", env);
	int rc = node_mkdirs(bin, 0755, e);
	if (rc == 0 && str_starts(content, STR("PK\3\4")))
		rc = unzip(a, content, env, e);
	else if (rc == 0)
		rc = file_write(arena_printf(a, "%s/dcos-%s", bin, s->name), 0755, content, e);
	if (rc != 0 || !s->package)
		return rc;
	AUTO_BUF struct buf package = BUF_INIT;
	json_write(&package, s->package, false);
	return file_write(arena_printf(a, "%s/package.json", dir), 0644, buf_view(&package), e);
}

/* Archives made on Windows have no executable bit. */
static int make_executable(const struct plugin *p, struct err *e)
{
	for (size_t i = 0; i < p->count; i++)
		if (chmod(p->commands[i].path, 0755) != 0)
			return err_set(e, E_INVALID, "plugin '%s' has no program for its command '%s'", p->name, p->commands[i].name);
	return p->count > 0 ? 0 : err_set(e, E_INVALID, "plugin '%s' has no commands", p->name);
}

static int put_in_place(const char *from, const char *to, bool replace, struct err *e)
{
	int rc = replace ? file_remove_tree(to, e) : 0;
	if (rc == 0 && rename(from, to) != 0)
		rc = errno == EEXIST || errno == ENOTEMPTY ? err_set(e, E_CONFLICT, "'%s' is already installed; --update replaces it", strrchr(to, '/') + 1)
							   : err_sys(e, "create '%s'", to);
	return rc;
}

/* "dir/hello.zip?x" -> "hello" */
static const char *name_of_file(struct arena *a, const char *from)
{
	const char *slash = strrchr(from, '/');
	char *name = arena_strdup(a, slash ? slash + 1 : from);
	name[strcspn(name, "?#")] = '\0';
	char *dot = strrchr(name, '.');
	if (dot && dot != name)
		*dot = '\0';
	return cstr_starts(name, "dcos-") ? name + strlen("dcos-") : name;
}

int plugin_install(struct cli *c, const struct plugin_source *source, struct arena *a, struct plugin *out, struct err *e)
{
	struct plugin_source s = *source;
	AUTO_BUF struct buf content = { .max = LIMIT_HTTP_BODY_BYTES };
	const char *dir;
	struct err ignored = { 0 };
	s.name = s.name ? s.name : name_of_file(a, s.from);
	if (!is_name(s.name))
		return err_set(e, E_INVALID, "'%s' is not a valid plugin name", s.name);
	int rc = plugins_dir(a, &dir, e);
	if (rc == 0)
		rc = get_content(c, s.from, &content, e);
	if (rc == 0 && content.len == 0)
		rc = err_set(e, E_INVALID, "'%s' is empty", s.from);
	if (rc == 0 && s.sha256)
		rc = check_digest(buf_view(&content), s.from, s.sha256, e);
	if (rc == 0)
		rc = node_mkdirs(dir, 0755, e);
	if (rc != 0)
		return rc;
	char *temp = arena_printf(a, "%s/.%s.XXXXXX", dir, s.name);
	if (!mkdtemp(temp))
		return err_sys(e, "create a directory in '%s'", dir);
	rc = build(a, &s, buf_view(&content), temp, e);
	if (rc == 0) {
		read_plugin(a, dir, strrchr(temp, '/') + 1, out);
		if (!source->name && is_name(out->name))         /* prefer the name in plugin.toml */
			s.name = out->name;
		out->name = s.name;
		rc = make_executable(out, e);
	}
	if (rc == 0 && chmod(temp, 0755) != 0)
		rc = err_sys(e, "change the mode of '%s'", temp);
	if (rc == 0)
		rc = put_in_place(temp, arena_printf(a, "%s/%s", dir, s.name), s.replace, e);
	if (rc != 0)
		(void)file_remove_tree(temp, &ignored);
	else
		read_plugin(a, dir, s.name, out);
	return rc;
}

int plugin_remove(const char *name, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *dir;
	int rc = plugins_dir(&a, &dir, e);
	if (rc != 0)
		return rc;
	const char *path = arena_printf(&a, "%s/%s", dir, name);
	return is_name(name) && access(path, F_OK) == 0 ? file_remove_tree(path, e) : err_set(e, E_NOTFOUND, "no plugin '%s' is installed", name);
}

void plugin_announce(const struct plugin *p)
{
	printf("New commands available: ");
	for (size_t i = 0; i < p->count; i++)
		printf("%s%s", i > 0 ? ", " : "", p->commands[i].name);
	puts("");
}

/* ---- running ---- */

static const struct plugin_command *find_command(struct arena *a, const char *name)
{
	struct plugin *all;
	size_t count;
	plugins_read(a, &all, &count);
	for (size_t i = 0; i < count; i++)
		for (size_t k = 0; k < all[i].count; k++)
			if (cstr_eq(all[i].commands[k].name, name))
				return &all[i].commands[k];
	return NULL;
}

/* "hello.world" of `dcos config set` becomes DCOS_HELLO_WORLD for the command hello. */
static void export_settings(const struct cli_settings *s, const char *command)
{
	AUTO_FREE char *section = xasprintf("%s.", command);
	for (size_t i = 0; i < s->count; i++) {
		if (!cstr_starts(s->rows[i].key, section))
			continue;
		AUTO_FREE char *name = xasprintf("DCOS_%s", s->rows[i].key);
		for (char *p = name; *p; p++)
			*p = *p == '-' || *p == '.' ? '_' : (char)toupper((unsigned char)*p);
		(void)setenv(name, s->rows[i].value, 1);
	}
}

/* Passes the certificate verification settings to the plugin. */
static void export_trust(const char *url, const char *verify)
{
	if (cstr_starts(url, "http://") || !verify || strcmp(verify, "false") == 0) {
		(void)setenv("DCOS_TLS_INSECURE", "1", 1);
		(void)setenv("DCOS_SSL_VERIFY", "false", 0);     /* the SDK's commands read only this */
	} else if (strcmp(verify, "true") != 0) {
		(void)setenv("DCOS_TLS_CA_PATH", verify, 1);
	}
}

static void export_cluster(struct cli *c, const char *command)
{
	static const char header[] = "Authorization: token=";
	AUTO_SETTINGS struct cli_settings s = { 0 };
	AUTO_FREE char *toml = NULL;
	struct err ignored = { 0 };
	const char *url;
	if (cli_url(c, &url, &ignored) != 0)
		return;
	if (config_path_in_use(&toml, &ignored) == 0 && settings_load(&s, toml, &ignored) != 0)
		return;
	bool token = c->authorization && cstr_starts(c->authorization, header);
	export_trust(url, trust_setting(url, &s));
	export_settings(&s, command);
	(void)setenv("DCOS_URL", url, 1);
	(void)setenv("DCOS_ACS_TOKEN", token ? c->authorization + strlen(header) : "", 1);
}

/* Returns a path that runs this executable as `dcos`, creating a symlink if needed. */
static const char *own_command(struct arena *a)
{
	char own[PATH_MAX] = "dcos";
	struct err ignored = { 0 };
	const char *dir;
	(void)readlink("/proc/self/exe", own, sizeof(own) - 1);
	if (str_ends(str_of(own), STR("/dcos")) || plugins_dir(a, &dir, &ignored) != 0)
		return arena_strdup(a, own);
	const char *link = arena_printf(a, "%s/../dcos", dir);
	(void)unlink(link);
	return symlink(own, link) == 0 ? link : arena_strdup(a, own);
}

int plugin_exec(struct cli *c, char *const *words, int count, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct plugin_command *command = find_command(&a, words[0]);
	if (!command)
		return err_set(e, E_NOTFOUND, "no plugin has the command '%s'", words[0]);
	const char **argv = arena_array(&a, const char *, count + 2);
	argv[0] = command->path;
	memcpy(argv + 1, words, (size_t)count * sizeof(*words));
	export_cluster(c, words[0]);
	(void)setenv("DCOS_CLI_EXECUTABLE_PATH", own_command(&a), 1);
	(void)setenv("DCOS_CLI_VERSION", DCOS_NODE_VERSION, 1);
	(void)fflush(stdout);
	(void)signal(SIGPIPE, SIG_DFL);
	(void)execv(command->path, (char *const *)(uintptr_t)argv);
	return err_sys(e, "run '%s'", command->path);
}
