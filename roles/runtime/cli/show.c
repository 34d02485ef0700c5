/* SPDX-License-Identifier: Apache-2.0 */
/* `ps`, `inspect` and `logs` for local containers, in the formats of Docker's client. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/time.h"
#include "net/json.h"
#include "roles/runtime/cli/container_cli.h"
#include "roles/runtime/cli/log_entry.h"
#include "roles/terminal/format.h"
#include "roles/terminal/term.h"

#define COMMAND_SHOWN 22
#define LOOK_MS 50

/* ---- ps ---- */

struct list_options {
	bool all, ids_only, whole, json, last, ignored;
	const char *format, *count;
	struct word_list filters;
};
#define AT(field) offsetof(struct list_options, field)
const struct word list_words[] = {
	{ "all",      'a',  WORD_ON,   AT(all),      "include stopped containers" },
	{ "filter",   'f',  WORD_LIST, AT(filters),  "KEY=VALUE; KEY is ancestor, exited, id, label, name, network, status, volume" },
	{ "format",   '\0', WORD_TEXT, AT(format),   "output template, such as '{{.Names}} {{.Status}}', or json" },
	{ "json",     '\0', WORD_ON,   AT(json),     "print JSON, as `inspect` does" },
	{ "last",     'n',  WORD_TEXT, AT(count),    "show the N newest containers, running or not" },
	{ "latest",   'l',  WORD_ON,   AT(last),     "show the newest container, running or not" },
	{ "no-trunc", '\0', WORD_ON,   AT(whole),    "do not truncate ids and commands" },
	{ "quiet",    'q',  WORD_ON,   AT(ids_only), "print only ids" },
	{ "size",     's',  WORD_ON,   AT(ignored),  NULL },
	WORD_END,
};
#undef AT

static const char *state_of(const struct local_container *c)
{
	return c->running && c->row.has_pid ? "running" : c->running && c->row.has_restarts ? "restarting" : c->row.has_finished_us ? "exited" : "created";
}

/* Whether a label matches `wanted`, which is NAME=VALUE or just NAME. */
static bool has_label(const struct local_container *c, struct str wanted)
{
	bool found = false;
	for (size_t i = 0; i < c->row.labels_count; i++) {
		struct str label = str_of(c->row.labels[i]), value = label, name = str_cut(&value, '=');
		found |= str_eq(label, wanted) || str_eq(name, wanted);
	}
	return found;
}

static bool has_volume(const struct local_container *c, const char *wanted)
{
	bool found = false;
	for (size_t i = 0; i < c->row.spec->mounts_count; i++) {
		const dcos_ContainerMount *m = &c->row.spec->mounts[i];
		found |= cstr_eq(m->target, wanted) || cstr_eq(m->source, wanted) || (m->source && m->fill && cstr_eq(strrchr(m->source, '/') + 1, wanted));
	}
	return found;
}

/* Returns whether the container matches one filter, or -1 for an unknown key. */
static int fits(const struct local_container *c, struct str key, const char *value)
{
	AUTO_FREE char *code = xasprintf("%d", c->row.exit_code);
	if (str_eq_c(key, "name"))
		return strstr(c->row.name, value[0] == '^' || value[0] == '/' ? value + 1 : value) != NULL;
	if (str_eq_c(key, "id"))
		return cstr_starts(c->row.id, value);
	if (str_eq_c(key, "status"))
		return strcmp(state_of(c), value) == 0;
	if (str_eq_c(key, "label"))
		return has_label(c, str_of(value));
	if (str_eq_c(key, "ancestor"))
		return cstr_starts(c->row.image, value) && strchr(":@", c->row.image[strlen(value)]);
	if (str_eq_c(key, "exited"))
		return c->row.has_finished_us && strcmp(code, value) == 0;
	if (str_eq_c(key, "network"))
		return cstr_eq(c->row.network ? c->row.network : "host", value);
	return str_eq_c(key, "volume") ? has_volume(c, value) : -1;
}

/* Applies the filters: those with the same key are ORed, different keys are ANDed. */
static int passes(const struct local_container *c, const struct word_list *filters, bool *out, struct err *e)
{
	*out = true;
	for (size_t i = 0; i < filters->count; i++) {
		struct str value = str_of(filters->rows[i]), key = str_cut(&value, '=');
		bool any = false;
		for (size_t k = 0; k < filters->count; k++) {
			struct str other = str_of(filters->rows[k]);
			if (!str_eq(str_cut(&other, '='), key))
				continue;
			int fit = other.p ? fits(c, key, other.p) : -1;
			if (fit < 0)
				return err_set(e, E_USAGE,
					       "--filter: expected KEY=VALUE with KEY ancestor, "
					       "exited, id, label, name, network, status or "
					       "volume, got '%s'",
					       filters->rows[k]);
			any |= fit;
		}
		*out &= any;
	}
	return 0;
}

/* Formats a duration, such as "3 minutes", in the largest unit that fits at least twice. */
static void age(int64_t us, char out[32])
{
	static const struct { const char *name; int64_t us; } units[] = {
		{ "weeks", WEEK }, { "days", DAY }, { "hours", HOUR }, { "minutes", MINUTE }, { "seconds", 0 },
	};
	size_t i = 0;
	while (us < 2 * units[i].us)
		i++;
	(void)snprintf(out, 32, "%lld %s", (long long)(us / (units[i].us ? units[i].us : SEC)), units[i].name);
}

static void status_text(const struct local_container *c, int64_t now_us, char out[64])
{
	char time[32];
	if (strcmp(state_of(c), "restarting") == 0) {
		age(now_us - c->row.finished_us, time);
		(void)snprintf(out, 64, "Restarting (%d) %s ago", c->row.exit_code, time);
	} else if (c->running) {
		age(now_us - c->row.started_us, time);
		(void)snprintf(out, 64, "Up %s", time);
	} else if (c->row.has_finished_us) {
		age(now_us - c->row.finished_us, time);
		(void)snprintf(out, 64, "Exited (%d) %s ago", c->row.exit_code, time);
	} else {
		(void)snprintf(out, 64, "Created");
	}
}

static void command_text(const dcos_ContainerSpec *s, struct buf *out)
{
	for (size_t i = 0; i < s->argv_count; i++) {
		AUTO_FREE char *word = text_escape_line(str_of(s->argv[i]));
		(void)buf_printf(out, "%s%s", i > 0 ? " " : "", word);
	}
}

static void put_row(const struct local_container *c, const struct list_options *how, int64_t now_us)
{
	AUTO_BUF struct buf command = BUF_INIT, ports = BUF_INIT;
	char since[32], status[64];
	age(now_us - c->row.created_us, since);
	status_text(c, now_us, status);
	command_text(c->row.spec, &command);
	ports_list(c, &ports);
	if (!how->whole && command.len > COMMAND_SHOWN) {
		command.len = COMMAND_SHOWN - 3;
		(void)buf_puts(&command, "...");
	}
	printf("%-*.*s   %-24s %-*s %-16s %-28s %-24s %s\n", how->whole ? 64 : 12, how->whole ? 64 : 12, c->row.id, c->row.image, COMMAND_SHOWN,
	       buf_cstr(&command), arena_printf((struct arena *)&c->arena, "%s ago", since), status, buf_cstr(&ports), c->row.name);
}

/* Writes a `ps` row as an object with the field names of Docker's templates. */
static void put_fields(struct jw *w, const struct local_container *c, const struct list_options *how, int64_t now_us)
{
	struct arena *a = (struct arena *)&c->arena;
	AUTO_BUF struct buf command = BUF_INIT, ports = BUF_INIT, labels = BUF_INIT, mounts = BUF_INIT;
	char since[32], status[64];
	age(now_us - c->row.created_us, since);
	status_text(c, now_us, status);
	command_text(c->row.spec, &command);
	ports_list(c, &ports);
	for (size_t i = 0; i < c->row.labels_count; i++)
		(void)buf_printf(&labels, "%s%s", i > 0 ? "," : "", c->row.labels[i]);
	for (size_t i = 0; i < c->row.spec->mounts_count; i++)
		(void)buf_printf(&mounts, "%s%s", i > 0 ? "," : "", c->row.spec->mounts[i].source ? c->row.spec->mounts[i].source : "");
	bool cut = command.len > COMMAND_SHOWN && !how->whole;
	int shown = cut ? COMMAND_SHOWN - 3 : (int)command.len;
	jw_obj(w, NULL);
	jw_str(w, "ID", arena_printf(a, "%.*s", how->whole ? 64 : 12, c->row.id));
	jw_str(w, "Names", c->row.name);
	jw_str(w, "Image", c->row.image);
	jw_str(w, "Command", arena_printf(a, "\"%.*s%s\"", shown, buf_cstr(&command), cut ? "…" : ""));
	jw_time(w, "CreatedAt", c->row.created_us);
	jw_str(w, "RunningFor", arena_printf(a, "%s ago", since));
	jw_str(w, "Ports", buf_cstr(&ports));
	jw_str(w, "State", state_of(c));
	jw_str(w, "Status", status);
	jw_str(w, "Labels", buf_cstr(&labels));
	jw_str(w, "Mounts", buf_cstr(&mounts));
	jw_str(w, "Networks", c->row.network ? c->row.network : "host");
	jw_str(w, "Size", "0B");
	jw_end(w);
}

/* ---- inspect, with Docker's field names ---- */

/* Writes a time, or Go's zero time if unset, which is what scripts test for. */
static void put_moment(struct jw *w, const char *key, bool known, int64_t us)
{
	if (known)
		jw_time(w, key, us);
	else
		jw_str(w, key, "0001-01-01T00:00:00Z");
}

static void put_labels(struct jw *w, const struct local_container *c)
{
	jw_obj(w, "Labels");
	for (size_t i = 0; i < c->row.labels_count; i++) {
		struct str value = str_of(c->row.labels[i]), name = str_cut(&value, '=');
		jw_str(w, arena_str((struct arena *)&c->arena, name), value.p);
	}
	jw_end(w);
}

static void put_state(struct jw *w, const struct local_container *c)
{
	const dcos_StandaloneContainer *row = &c->row;
	jw_obj(w, "State");
	jw_str(w, "Status", state_of(c));
	jw_bool(w, "Running", c->running);
	jw_bool(w, "Restarting", strcmp(state_of(c), "restarting") == 0);
	jw_bool(w, "Paused", false);
	jw_bool(w, "Dead", false);
	jw_bool(w, "OOMKilled", row->out_of_memory);
	jw_int(w, "Pid", c->running ? row->pid : 0);
	jw_int(w, "ExitCode", row->exit_code);
	jw_str(w, "Error", row->error ? row->error : "");
	put_moment(w, "StartedAt", row->has_started_us, row->started_us);
	put_moment(w, "FinishedAt", row->has_finished_us, row->finished_us);
	jw_end(w);
}

static void put_texts(struct jw *w, const char *key, char *const *rows, size_t count)
{
	jw_arr(w, key);
	for (size_t i = 0; i < count; i++)
		jw_str(w, NULL, rows[i]);
	jw_end(w);
}

static void put_networks(struct jw *w, const struct local_container *c)
{
	const mesos_v1_NetworkInfo *n = c->running && c->row.networks_count > 0 ? c->row.networks : NULL;
	const char *ip = n && n->ip_addresses_count > 0 ? n->ip_addresses->ip_address : "";
	jw_obj(w, "NetworkSettings");
	jw_str(w, "IPAddress", ip);
	ports_put(w, "Ports", c, false);
	jw_obj(w, "Networks");
	jw_obj(w, c->row.network ? c->row.network : "host");
	jw_str(w, "IPAddress", ip);
	jw_end(w);
	jw_end(w);
	jw_end(w);
}

static void put_container(struct jw *w, const struct local_container *c)
{
	const dcos_ContainerSpec *s = c->row.spec;
	jw_obj(w, NULL);
	jw_str(w, "Id", c->row.id);
	jw_time(w, "Created", c->row.created_us);
	jw_str(w, "Path", s->argv_count > 0 ? s->argv[0] : "");
	put_texts(w, "Args", s->argv + 1, s->argv_count > 0 ? s->argv_count - 1u : 0);
	put_state(w, c);
	jw_str(w, "Name", c->row.name);
	jw_int(w, "RestartCount", c->row.restarts);
	jw_str(w, "LogPath", arena_printf((struct arena *)&c->arena, "%s/log", c->dir));
	jw_obj(w, "HostConfig");
	jw_bool(w, "AutoRemove", c->row.remove);
	jw_bool(w, "Privileged", s->privileged);
	jw_int(w, "Memory", s->mem_bytes);
	jw_int(w, "NanoCpus", s->cpus_milli * 1000000);
	jw_str(w, "NetworkMode", c->row.network ? c->row.network : "host");
	ports_put(w, "PortBindings", c, true);
	jw_obj(w, "RestartPolicy");
	jw_str(w, "Name", c->row.restart ? c->row.restart : "no");
	jw_int(w, "MaximumRetryCount", c->row.restart_max);
	jw_end(w);
	jw_end(w);
	put_networks(w, c);
	jw_arr(w, "Mounts");
	for (size_t i = 0; i < s->mounts_count; i++) {
		bool named = s->mounts[i].fill && s->mounts[i].source;
		jw_obj(w, NULL);
		jw_str(w, "Type", named ? "volume" : "bind");
		jw_str(w, "Name", named ? strrchr(s->mounts[i].source, '/') + 1 : NULL);
		jw_str(w, "Source", s->mounts[i].source);
		jw_str(w, "Destination", s->mounts[i].target);
		jw_bool(w, "RW", !s->mounts[i].read_only);
		jw_end(w);
	}
	jw_end(w);
	jw_obj(w, "Config");
	jw_str(w, "Hostname", s->hostname ? s->hostname : "");
	jw_str(w, "User", s->user ? s->user : "");
	put_texts(w, "Env", s->env, s->env_count);
	jw_str(w, "Image", c->row.image);
	jw_str(w, "WorkingDir", s->workdir ? s->workdir : "");
	jw_bool(w, "Tty", s->tty != NULL);
	jw_bool(w, "OpenStdin", s->takes_input);
	put_labels(w, c);
	jw_end(w);
	jw_end(w);
}

static int print_json(struct buf *json, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf text = BUF_INIT;
	yyjson_val *v;
	int rc = json_parse_in(&a, buf_view(json), &v, e);
	if (rc != 0)
		return rc;
	json_write(&text, v, true);
	printf("%s\n", buf_cstr(&text));
	return 0;
}

/* Prints each element of the JSON array with the template. */
static int print_formatted(const char *format, struct buf *json, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf text = BUF_INIT;
	yyjson_val *rows;
	int rc = json_parse_in(&a, buf_view(json), &rows, e);
	if (rc == 0)
		rc = format_rows(&a, format, rows, &text, e);
	(void)fputs(rc == 0 ? buf_cstr(&text) : "", stdout);
	return rc;
}

static void print_headings(const struct list_options *how)
{
	printf("%-*s   %-24s %-*s %-16s %-28s %-24s %s\n", how->whole ? 64 : 12, "CONTAINER ID", "IMAGE", COMMAND_SHOWN, "COMMAND",
	       "CREATED", "STATUS", "PORTS", "NAMES");
}

static void show_one(const struct local_container *c, const struct list_options *how, struct jw *w)
{
	if (how->ids_only)
		printf("%.*s\n", how->whole ? 64 : 12, c->row.id);
	else if (how->format)
		put_fields(w, c, how, time_unix_us());
	else if (how->json)
		put_container(w, c);
	else
		put_row(c, how, time_unix_us());
}

int show_list(const struct local_dirs *dirs, int argc, char **argv, struct err *e)
{
	struct list_options *how = xcalloc(1, sizeof(*how));
	struct local_container *all = NULL;
	AUTO_BUF struct buf json = BUF_INIT;
	struct jw w = jw_start(&json);
	uint64_t most = UINT64_MAX;
	int at, rc = words_read(list_words, how, argc, argv, &at, e);
	if (rc == 0 && at < argc)
		rc = err_set(e, E_USAGE, "`ps`: unexpected argument '%s'; --help lists its flags", argv[at]);
	if (rc == 0 && how->count && !str_u64(str_of(how->count), &most))
		rc = err_set(e, E_USAGE, "--last: expected a number, got '%s'", how->count);
	most = how->last ? 1 : most;
	size_t count = rc == 0 ? local_list(dirs->containers, &all) : 0;
	if (rc == 0 && !how->ids_only && !how->json && !how->format)
		print_headings(how);
	jw_arr(&w, NULL);
	for (size_t i = 0; i < count; i++) {
		bool wanted = false;
		if (rc == 0)
			rc = passes(&all[i], &how->filters, &wanted, e);
		/* a state filter or --last includes stopped containers */
		bool shown = how->all || all[i].running || how->last || how->count;
		for (size_t k = 0; k < how->filters.count; k++)
			shown |= cstr_starts(how->filters.rows[k], "status=") || cstr_starts(how->filters.rows[k], "exited=");
		if (wanted && shown && most > 0) {
			most--;
			show_one(&all[i], how, &w);
		}
		local_free(&all[i]);
	}
	jw_end(&w);
	free(all);
	if (rc == 0 && how->format && !how->ids_only)
		rc = print_formatted(how->format, &json, e);
	else if (rc == 0 && how->json)
		rc = print_json(&json, e);
	free(how);
	return rc;
}

struct inspect {
	const char *format, *type;
	bool size;
};
#define AT(field) offsetof(struct inspect, field)
const struct word inspect_words[] = {
	{ "format", 'f',  WORD_TEXT, AT(format), "output template, such as '{{.State.Running}}'" },
	{ "size",   's',  WORD_ON,   AT(size),   NULL },
	{ "type",   '\0', WORD_TEXT, AT(type),   NULL },
	WORD_END,
};
#undef AT

int show_inspect(const struct local_dirs *dirs, int argc, char **argv, struct err *e)
{
	struct inspect how = { .format = NULL };
	AUTO_BUF struct buf json = BUF_INIT;
	struct jw w = jw_start(&json);
	int at, rc = words_read(inspect_words, &how, argc, argv, &at, e);
	if (rc == 0 && at >= argc)
		rc = err_set(e, E_USAGE, "missing container name; usage: dcos-node container inspect NAME…");
	jw_arr(&w, NULL);
	for (int i = at; i < argc && rc == 0; i++) {
		struct local_container c;
		rc = local_find(dirs->containers, argv[i], &c, e);
		if (rc != 0)
			break;
		put_container(&w, &c);
		local_free(&c);
	}
	jw_end(&w);
	return rc != 0 ? rc : how.format ? print_formatted(how.format, &json, e) : print_json(&json, e);
}

/* ---- logs ---- */

struct log_how {
	bool follow, times;
	const char *tail, *since;
	int64_t tail_lines, since_us;    /* -1: all */
};
#define AT(field) offsetof(struct log_how, field)
const struct word log_words[] = {
	{ "follow",     'f',  WORD_ON,   AT(follow), "follow the output until the container exits" },
	{ "since",      '\0', WORD_TEXT, AT(since),  "only lines since a duration (10m) or time (2026-01-31T12:00:00Z)" },
	{ "tail",       'n',  WORD_TEXT, AT(tail),   "only the last N lines" },
	{ "timestamps", 't',  WORD_ON,   AT(times),  "prefix each line with its time" },
	WORD_END,
};
#undef AT

static void put_entry(const struct log_how *how, const struct output_entry *entry)
{
	int64_t at_us = 0;
	FILE *to = entry->is_err ? stderr : stdout;
	if (how->since_us > 0 && (!time_parse_iso(entry->time, &at_us) || at_us < how->since_us))
		return;
	if (how->times)
		(void)fprintf(to, STR_FMT " ", STR_ARG(entry->time));
	(void)fwrite(entry->text.data, 1, entry->text.len, to);
}

struct output_reader {
	const struct local_container *c;
	FILE *file;
	struct buf line;                 /* incomplete last line */
	struct output_entry entry;
};

static FILE *open_log(const struct local_container *c, const char *name)
{
	AUTO_FREE char *path = xasprintf("%s/%s", c->dir, name);
	return fopen(path, "re");
}

/* Prints all complete lines up to the current end of the file. */
static void read_on(struct output_reader *r, const struct log_how *how)
{
	char piece[16 * KIB];
	while (r->file && fgets(piece, sizeof(piece), r->file)) {
		(void)buf_puts(&r->line, piece);
		if (r->line.len == 0 || r->line.data[r->line.len - 1] != '\n')
			continue;
		if (log_entry_read(buf_view(&r->line), &r->entry))
			put_entry(how, &r->entry);
		buf_reset(&r->line);
	}
	if (r->file)
		clearerr(r->file);
}

static bool replaced(const struct output_reader *r)
{
	struct stat now, ours;
	AUTO_FREE char *path = xasprintf("%s/log", r->c->dir);
	return r->file && stat(path, &now) == 0 && fstat(fileno(r->file), &ours) == 0 && now.st_ino != ours.st_ino;
}

/*
 * Returns the offset of the last *left lines, scanning backwards so that large files are fast.
 * Afterwards *left is the number of lines still needed from the previous file.
 */
static off_t find_tail(FILE *file, int64_t *left)
{
	char piece[64 * KIB];
	struct stat st;
	off_t at = file && fstat(fileno(file), &st) == 0 ? st.st_size : 0;
	int64_t ends = 0;                        /* newlines seen, including the last line's */
	while (at > 0) {
		size_t size = (size_t)MIN(at, (off_t)sizeof(piece));
		if (pread(fileno(file), piece, size, at - (off_t)size) != (ssize_t)size)
			break;
		for (size_t i = size; i-- > 0; )
			if (piece[i] == '\n' && ++ends > *left) {
				*left = 0;
				return at - (off_t)size + (off_t)i + 1;
			}
		at -= (off_t)size;
	}
	*left -= ends;
	return 0;
}

static FILE *open_tail(const struct local_container *c, const char *name, int64_t *left)
{
	FILE *file = open_log(c, name);
	off_t at = *left >= 0 ? find_tail(file, left) : 0;
	if (file)
		(void)fseeko(file, at, SEEK_SET);
	return file;
}

static void print_log(const struct local_container *c, struct log_how *how)
{
	FILE *newest = open_tail(c, "log", &how->tail_lines);
	struct output_reader r = { .c = c, .file = open_tail(c, "log.1", &how->tail_lines), .line = BUF_INIT,
			    .entry.text = BUF_INIT };
	bool ended = !how->follow;
	for (bool old = true; ; ) {
		ended = ended || !local_runs(c);        /* after the exit, read once more */
		read_on(&r, how);
		(void)fflush(stdout);
		if (old || replaced(&r)) {
			if (r.file)
				(void)fclose(r.file);
			r.file = old ? newest : open_log(c, "log");
			old = false;
		} else if (ended) {
			break;
		} else {
			(void)poll(NULL, 0, LOOK_MS);
		}
	}
	if (r.file)
		(void)fclose(r.file);
	buf_fini(&r.line);
	buf_fini(&r.entry.text);
}

void show_follow(const struct local_container *c)
{
	struct log_how how = { .follow = true };
	print_log(c, &how);
}

int show_log(const struct local_dirs *dirs, int argc, char **argv, struct err *e)
{
	struct log_how how = { .follow = false };
	struct local_container c;
	uint64_t tail = 0;
	int at;
	int rc = words_read(log_words, &how, argc, argv, &at, e);
	if (rc == 0 && at != argc - 1)
		rc = err_set(e, E_USAGE,
			     "expected one container name; usage: dcos-node container logs [FLAGS] "
			     "NAME");
	if (rc == 0 && how.tail && strcmp(how.tail, "all") != 0 && !str_u64(str_of(how.tail), &tail))
		rc = err_set(e, E_USAGE, "--tail: expected a number of lines, got '%s'", how.tail);
	if (rc == 0 && how.since && !time_parse_iso(str_of(how.since), &how.since_us)) {
		if (!time_parse_duration(str_of(how.since), &how.since_us))
			rc = err_set(e, E_USAGE,
				     "--since: expected a time or a duration such as 10m, got '%s'",
				     how.since);
		how.since_us = time_unix_us() - how.since_us;
	}
	if (rc == 0)
		rc = local_find(dirs->containers, argv[at], &c, e);
	if (rc != 0)
		return rc;
	how.tail_lines = how.tail && strcmp(how.tail, "all") != 0 ? (int64_t)MIN(tail, (uint64_t)INT64_MAX) : -1;
	print_log(&c, &how);
	local_free(&c);
	return 0;
}
