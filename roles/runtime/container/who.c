/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/container/who.h"

#define ID_MAX INT32_MAX     /* -1 means "unchanged" to setuid, and high ids cause trouble */

/* One line of either file: "name:password:id:…". */
struct passwd_entry {
	struct str name, rest;
	uint64_t id;
};

/* Parses the next valid line. Returns false at the end. */
static bool next_entry(struct str *file, struct passwd_entry *out)
{
	while (file->p && file->len > 0) {
		struct str line = str_cut(file, '\n');
		out->name = str_cut(&line, ':');
		(void)str_cut(&line, ':');
		struct str id = str_cut(&line, ':');
		out->rest = line;
		if (out->name.len > 0 && id.p && str_u64(id, &out->id) && out->id <= ID_MAX)
			return true;
	}
	return false;
}

/* Whether s consists of digits with an optional sign. */
static bool is_number(struct str s)
{
	size_t i = s.len > 0 && (s.p[0] == '-' || s.p[0] == '+');
	if (i == s.len)
		return false;
	while (i < s.len && s.p[i] >= '0' && s.p[i] <= '9')
		i++;
	return i == s.len;
}

static int read_id(struct str text, const char *what, uint64_t *out, struct err *e)
{
	if (str_u64(text, out) && *out <= ID_MAX)
		return 0;
	return err_set(e, E_INVALID, "'" STR_FMT "' is not a valid %s id", STR_ARG(text), what);
}

/* Finds an entry by id if text is a number, else by name. */
static bool find_entry(struct str file, struct str text, uint64_t id, struct passwd_entry *out)
{
	bool number = is_number(text);
	while (next_entry(&file, out))
		if (number ? out->id == id : str_eq(out->name, text))
			return true;
	return false;
}

static int find_group(struct str file, struct str text, gid_t *out, struct err *e)
{
	struct passwd_entry entry;
	uint64_t id = 0;
	if (is_number(text)) {
		int rc = read_id(text, "group", &id, e);
		*out = (gid_t)id;
		return rc;
	}
	if (!find_entry(file, text, 0, &entry))
		return err_set(e, E_INVALID, "unknown group '" STR_FMT "'", STR_ARG(text));
	*out = (gid_t)entry.id;
	return 0;
}

static void add_groups(struct str file, struct str user, struct who *out)
{
	struct passwd_entry entry;
	while (out->group_count < WHO_GROUPS_MAX && next_entry(&file, &entry)) {
		bool member = false;
		while (entry.rest.p && !member)
			member = str_eq(str_trim(str_cut(&entry.rest, ',')), user);
		if (member)
			out->groups[out->group_count++] = (gid_t)entry.id;
	}
}

/* Parses the rest of a passwd line: "gid:comment:home:shell". */
static void take_entry(struct passwd_entry *entry, struct who *out)
{
	uint64_t gid = 0;
	out->uid = (uid_t)entry->id;
	if (str_u64(str_cut(&entry->rest, ':'), &gid) && gid <= ID_MAX)
		out->gid = (gid_t)gid;
	(void)str_cut(&entry->rest, ':');
	struct str home = str_cut(&entry->rest, ':');
	if (home.len > 0 && !str_put(out->home, sizeof(out->home), home))
		(void)str_put(out->home, sizeof(out->home), STR("/"));
}

int who_find(struct str passwd, struct str group, const char *text, struct who *out, struct err *e)
{
	struct str group_name = str_of(text ? text : "");
	struct str name = str_cut(&group_name, ':');
	struct passwd_entry entry;
	uint64_t id = 0;
	if (name.len == 0)
		name = STR("0");
	if (is_number(name) && read_id(name, "user", &id, e) != 0)
		return e->code;
	*out = (struct who){ .uid = (uid_t)id, .home = "/" };
	if (find_entry(passwd, name, id, &entry)) {
		take_entry(&entry, out);
		if (group_name.len == 0)
			add_groups(group, entry.name, out);
	} else if (!is_number(name) && !str_eq_c(name, "root")) {        /* root exists even without /etc/passwd */
		return err_set(e, E_INVALID, "No such user '" STR_FMT "' in /etc/passwd", STR_ARG(name));
	}
	return group_name.len > 0 ? find_group(group, group_name, &out->gid, e) : 0;
}

int who_add_group(struct str group, const char *text, struct who *w, struct err *e)
{
	if (w->group_count == WHO_GROUPS_MAX)
		return err_set(e, E_TOOBIG, "a user has more than %d groups", WHO_GROUPS_MAX);
	gid_t *added = &w->groups[w->group_count];
	const gid_t *same = w->groups;
	if (find_group(group, str_of(text), added, e) != 0)
		return e->code;
	while (*same != *added)
		same++;
	w->group_count += same == added;         /* unless the user has it already */
	return 0;
}
