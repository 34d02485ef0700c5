/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Parses config.yaml by the rules of DC/OS' installer. Unneeded keys, such as log_directory, are
 * accepted.
 */
#include "roles/install/site_int.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/map.h"
#include "net/tls/sha512_crypt.h"
#include "net/yaml_dom.h"
#include "roles/install/acme_settings.h"

const char *const site_file_names[SITE_FILES] = {
	"ip-detect", "ip-detect-public", "fault-domain-detect",
	"proxy-env", "docker-config", "checks", "role-flags",
};

static int64_t get_int(struct site *s, struct site_problems *p, const char *key, int64_t fallback, int64_t min, int64_t max)
{
	const char *text = site_text(s, key, NULL);
	int64_t n = fallback;
	if (text && (!str_i64(str_of(text), &n) || n < min || n > max))
		site_problem(p, key, arena_printf(&s->arena, "has to be a number from %lld to %lld, not '%s'", (long long)min, (long long)max, text));
	return n;
}

/* ---- lists of machines: a YAML list, a JSON list in a string, or addresses separated by commas or blanks ---- */

static void add_host(struct site *s, struct site_problems *p, const char *key, const char *text, enum machine_kind kind, int64_t port)
{
	struct str rest = str_of(text), ip = str_cut(&rest, ':');
	struct site_host h = { .ip = arena_str(&s->arena, str_trim(ip)), .port = port, .kind = kind };
	struct in_addr in;
	uint64_t own_port;
	if (rest.p && str_u64(rest, &own_port) && own_port > 0 && own_port < 65536)
		h.port = (int64_t)own_port;
	if (inet_pton(AF_INET, h.ip, &in) != 1) {
		site_problem(p, key, arena_printf(&s->arena, "'%s' is not an IPv4 address", text));
		return;
	}
	for (size_t i = 0; i < s->count; i++)
		if (strcmp(s->hosts[i].ip, h.ip) == 0) {
			site_problem(p, key, arena_printf(&s->arena, "%s is given twice; for a master that runs tasks, name it only in server_list", h.ip));
			return;
		}
	if (s->count == SITE_HOSTS_MAX)
		site_problem(p, key, "more than 1000 machines; add the rest with `dcos-node install agent`");
	else
		s->hosts[s->count++] = h;
}

static void add_hosts(struct site *s, struct site_problems *p, const char *key, enum machine_kind kind, int64_t port)
{
	yyjson_val *list = site_structure(s, key), *row;
	size_t i, max;
	yyjson_arr_foreach(list, i, max, row) {
		const char *text = site_text_of(s, row, NULL);
		if (text)                        /* templates may leave an empty item */
			add_host(s, p, key, arena_strdup(&s->arena, text), kind, port);
	}
	if (yyjson_is_str(list)) {
		char *text = arena_strdup(&s->arena, yyjson_get_str(list)), *at = NULL;
		for (char *word = strtok_r(text, ", \t\r\n", &at); word; word = strtok_r(NULL, ", \t\r\n", &at))
			add_host(s, p, key, word, kind, port);
	}
}

/* A load balancer lets machines join, but SSH needs the address of each master. */
static void read_balancer(struct site *s, struct site_problems *p)
{
	s->balancer = site_text(s, "exhibitor_address", NULL);
	if (!s->balancer)
		site_problem(p, "exhibitor_address", "is missing: give the balancer's address");
	site_problem(p, "master_list", "is missing: steps over SSH need the masters' addresses, "
		     "also with master_http_loadbalancer; --genconf works without them");
}

static void read_hosts(struct site *s, struct site_problems *p)
{
	int64_t port = get_int(s, p, "ssh_port", 22, 1, 65535);
	size_t before = p->count;
	s->hosts = arena_array(&s->arena, struct site_host, SITE_HOSTS_MAX);
	add_hosts(s, p, "server_list", MACHINE_SERVER, port);
	s->server_count = s->count;
	add_hosts(s, p, "master_list", MACHINE_MASTER, port);
	s->master_count = s->count;
	bool balanced = cstr_starts(site_text(s, "master_discovery", ""), "master_http_load");
	if (s->master_count == 0 && p->count == before && balanced)
		read_balancer(s, p);
	else if (s->master_count == 0 && p->count == before)
		site_problem(p, "master_list", "Must set master_list, no way to calculate value.");
	else if (s->master_count > 0 && (s->master_count % 2 == 0 || s->master_count > 7))
		site_problem(p, s->server_count > 0 ? "server_list" : "master_list",
			     arena_printf(&s->arena, "has %zu masters; a majority decides, so there should be 1, 3, 5 or 7",
					  s->master_count));
	add_hosts(s, p, "agent_list", MACHINE_AGENT, port);
	add_hosts(s, p, "public_agent_list", MACHINE_PUBLIC_AGENT, port);
}

/* ---- the rest ---- */

static void read_resolvers(struct site *s, struct site_problems *p)
{
	yyjson_val *list = site_structure(s, "resolvers"), *row;
	AUTO_BUF struct buf out = BUF_INIT;
	size_t i, max, before = p->count;
	if (site_text_of(s, list, NULL) && !yyjson_is_arr(list))
		site_problem(p, "resolvers", "has to be a list of addresses, such as [8.8.8.8, 8.8.4.4]");
	yyjson_arr_foreach(list, i, max, row) {
		const char *text = site_text_of(s, row, "");
		if (cstr_starts(text, "198.51.100.") && p->count == before)
			site_problem(p, "resolvers", "198.51.100.x is the cluster's own name "
				     "server, which would ask itself; list those of your network");
		buf_printf(&out, "%s%s", out.len > 0 ? "\n" : "", text);
	}
	s->upstream = str_of(arena_strdup(&s->arena, buf_cstr(&out)));
}

/*
 * Find a file named in config.yaml. Names are relative to the parent of genconf/, as in DC/OS,
 * whose containerized installer saw that directory as /genconf. We also look beside config.yaml.
 */
static const char *find_file(struct site *s, const char *config_path, const char *name)
{
	struct str dir = str_head(str_of(config_path), (size_t)(str_rfind(str_of(config_path), '/') + 1));
	if (cstr_starts(name, "/genconf/") && access(name, R_OK) != 0)
		name++;
	const char *tries[] = {
		name, arena_printf(&s->arena, STR_FMT "%s", STR_ARG(dir), name), arena_printf(&s->arena, STR_FMT "../%s", STR_ARG(dir), name),
	};
	for (size_t i = 0; i < ARRAY_LEN(tries); i++)
		if (access(tries[i], R_OK) == 0)
			return tries[i];
	return NULL;
}

/* DC/OS pastes ip_detect_contents into another YAML file, so people quote the script twice. */
static const char *unquoted(struct site *s, const char *text)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	struct err e = { 0 };
	if (!text || (text[0] != '"' && text[0] != '\'') || yaml_read(str_of(text), &doc, &e) != 0)
		return text;
	return arena_strdup(&s->arena, site_text_of(s, yyjson_doc_get_root(doc), text));
}

/* Convert CRLF to LF; a script saved on Windows would not start otherwise. */
static const char *without_cr(struct site *s, const char *text)
{
	return text_to_unix(arena_strdup(&s->arena, text));
}

/* Read the script that PREFIX_contents or PREFIX_filename gives. NULL if there is none. */
static const char *read_script(struct site *s, const char *config_path, const char *prefix,
			       const char *usual_name, struct site_problems *p)
{
	const char *key = arena_printf(&s->arena, "%s_filename", prefix);
	const char *alias = arena_printf(&s->arena, "%s_path", prefix);
	const char *name = site_text(s, key, site_text(s, alias, ""));
	const char *script = site_text(s, arena_printf(&s->arena, "%s_contents", prefix), NULL);
	AUTO_FREE char *text = NULL;
	if (script)
		return without_cr(s, unquoted(s, script));
	if (!name[0] && !usual_name)
		return NULL;
	const char *path = find_file(s, config_path, name[0] ? name : usual_name);
	if (path && file_read(path, &text, NULL) == 0)
		return without_cr(s, text);
	if (name[0] || path)
		site_problem(p, key,
			     arena_printf(&s->arena, "'%s' cannot be read", name[0] ? name : path));
	return NULL;
}

/* As in DC/OS Enterprise, genconf/fault-domain-detect is used unless it is switched off. */
static const char *read_fault_domain(struct site *s, const char *config_path,
				     struct site_problems *p)
{
	static const char key[] = "fault_domain_enabled";
	size_t before = p->count;
	if (site_get(s, key) && !site_is_true(s, key))
		return "";
	const char *script = read_script(s, config_path, "fault_domain_detect",
					 "genconf/fault-domain-detect", p);
	if (!script && site_get(s, key) && p->count == before)
		site_problem(p, key, "is true, but genconf/fault-domain-detect is missing");
	return script;
}

static void read_scripts(struct site *s, const char *config_path, struct site_problems *p)
{
	const char *script = read_script(s, config_path, "ip_detect", "genconf/ip-detect", p);
	s->files[SITE_IP_DETECT] = script && script[0] ? script : NULL;
	s->files[SITE_IP_DETECT_PUBLIC] = read_script(s, config_path, "ip_detect_public", NULL, p);
	s->files[SITE_FAULT_DOMAIN_DETECT] = read_fault_domain(s, config_path, p);
}

static void read_key(struct site *s, const char *config_path, struct site_problems *p)
{
	const char *name = site_text(s, "ssh_key_path", NULL);
	s->key = find_file(s, config_path, name ? name : "genconf/ssh_key");
	if (name && !s->key)
		site_problem(p, "ssh_key_path", arena_printf(&s->arena, "'%s' cannot be read; leave ssh_key_path out to use ssh-agent", name));
	struct stat st;
	if (s->key && stat(s->key, &st) == 0 && st.st_uid == getuid() && (st.st_mode & 077) != 0)        /* ssh's own rule */
		site_problem(p, "ssh_key_path", arena_printf(&s->arena, "ssh ignores a key that others can read: chmod 600 %s", s->key));
}

/*
 * oauth_enabled: false means a cluster without login. DC/OS Enterprise ignores the key, so its
 * configurations may also name an administrator; we ignore it then too.
 */
static void read_security(struct site *s, struct site_problems *p)
{
	const char *name = site_text(s, "superuser_username", NULL), *hash = site_text(s, "superuser_password_hash", NULL);
	bool login = strcmp(site_text(s, "oauth_enabled", "true"), "false") != 0 || name;
	struct str setting;
	s->security = site_text(s, "security", login ? "strict" : "disabled");
	s->security_is_default = login && !site_text(s, "security", NULL);
	if (strcmp(site_text(s, "oauth_enabled", "true"), "false") == 0 && strcmp(s->security, "disabled") != 0)
		s->note = arena_printf(&s->arena,
				       "the cluster requires a login because %s is set; "
				       "oauth_enabled: false is ignored",
				       name ? "superuser_username" : "security");
	if (strcmp(s->security, "permissive") != 0 && strcmp(s->security, "strict") != 0 && strcmp(s->security, "disabled") != 0)
		site_problem(p, "security", arena_printf(&s->arena, "has to be permissive, strict or disabled, not '%s'", s->security));
	if (!name && !hash)
		return;
	if (!name || !hash)
		site_problem(p, name ? "superuser_password_hash" : "superuser_username",
			     "is missing: the administrator needs both a name and a password hash");
	else if (!sha512_crypt_is_hash(str_of(hash), &setting))
		site_problem(p, "superuser_password_hash", "has to be a hash that `dcos-node install --hash-password` prints: $6$…");
	else if (name[strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_@.")] || !name[0])
		site_problem(p, "superuser_username", "has to be letters, digits and - _ @ .");
	else if (strcmp(s->security, "disabled") == 0)
		site_problem(p, "security",
			     "is disabled, but superuser_username names an administrator: remove "
			     "one of the two keys");
	else
		s->superuser = arena_printf(&s->arena, "%s:%s", name, hash);
}

static size_t line_of(struct str text, const char *at)
{
	size_t line = 1;
	for (const char *c = text.p; c < at; c++)
		line += *c == '\n';
	return line;
}

/*
 * Warn about duplicate keys. YAML parsers keep the last one, which would silently drop the machines
 * of the first.
 */
static void find_twice(struct site *s, struct str text)
{
	struct map keys = { 0 };
	for (struct str rest = text; rest.p && rest.len > 0;) {
		struct str value = str_cut(&rest, '\n'), key = str_cut(&value, ':');
		if (!value.p || key.len == 0 || key.p[0] < 'a' || key.p[0] > 'z')
			continue;
		const char *before = map_put(&keys, key, (void *)(uintptr_t)key.p);
		if (before)
			s->twice = arena_printf(&s->arena, STR_FMT " is given twice, in lines %zu and %zu; the last one counts", STR_ARG(key),
						line_of(text, before), line_of(text, key.p));
	}
	map_fini(&keys);
}

int site_parse(struct site *s, const char *path, struct str text, struct site_problems *out_problems, struct err *e)
{
	*s = (struct site){ .arena = ARENA_INIT };
	*out_problems = (struct site_problems){ .count = 0 };
	int rc = yaml_read(text, &s->config, e);
	if (rc == 0 && !yyjson_is_obj(yyjson_doc_get_root(s->config)))
		rc = err_set(e, E_MALFORMED, "expected lines of the form `key: value`");
	if (rc != 0)
		return err_wrap(e, "%s", path);
	s->cluster = site_text(s, "cluster_name", "dcos");
	s->bootstrap_url = site_text(s, "bootstrap_url", "");
	s->user = site_text(s, "ssh_user", NULL);
	s->ssh_options = site_text(s, "extra_ssh_options", "");
	s->parallelism = get_int(s, out_problems, "ssh_parallelism", 20, 1, 100);
	s->timeout_us = get_int(s, out_problems, "process_timeout", 120, 1, 100000) * SEC;
	const char *contact = site_text(s, "acme_contact", NULL);
	if (contact && !acme_settings_is_email(contact))
		site_problem(out_problems, "acme_contact", "has to be one email address");
	read_hosts(s, out_problems);
	read_resolvers(s, out_problems);
	read_scripts(s, path, out_problems);
	read_key(s, path, out_problems);
	read_security(s, out_problems);
	find_twice(s, text);
	site_read_keys(s, out_problems);
	return 0;
}

int site_read(struct site *s, const char *path, struct site_problems *out_problems, struct err *e)
{
	AUTO_FREE char *text = NULL;
	*s = (struct site){ .arena = ARENA_INIT };
	int rc = file_read(path, &text, e);
	return rc == 0 ? site_parse(s, path, str_of(text), out_problems, e) : rc;
}

void site_fini(struct site *s)
{
	yyjson_doc_free(s->config);
	arena_fini(&s->arena);
}
