/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/install/web/config.h"

#include <sys/stat.h>

#include "net/yaml_dom.h"
#include "roles/install/site.h"

static const char sample[] =
	"cluster_name: DC/OS\n"
	"bootstrap_url: file:///opt/dcos_install_tmp\n"
	"exhibitor_storage_backend: static\n"
	"master_discovery: static\n"
	"resolvers: [8.8.8.8, 8.8.4.4]\n"
	"ssh_port: 22\n";

int web_config_create(const char *path, struct err *e)
{
	return access(path, F_OK) == 0 ? 0 : file_write_text(path, 0644, sample, e);
}

static int read_config(const char *path, yyjson_doc **out, struct err *e)
{
	AUTO_FREE char *text = NULL;
	int rc = file_read(path, &text, e);
	if (rc == 0)
		rc = yaml_read(str_of(text), out, e);
	if (rc == 0 && !yyjson_is_obj(yyjson_doc_get_root(*out)))
		rc = err_set(e, E_MALFORMED, "expected lines of the form `key: value`");
	return rc == 0 ? 0 : err_wrap(e, "%s", path);
}

/* ---- files that the page shows as text ---- */

static const struct { const char *field, *path_key, *name; int mode; } files[] = {
	{ "ssh_key",          "ssh_key_path",   "ssh_key",   0600 },
	{ "ip_detect_script", "ip_detect_path", "ip-detect", 0644 },
};

static char *file_beside(const char *config, const char *name)
{
	struct str path = str_of(config);
	return xasprintf(STR_FMT "%s", (int)(str_rfind(path, '/') + 1), path.p, name);
}

int web_config_show(const char *path, struct buf *out, struct err *e)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	yyjson_val *key, *value;
	size_t i, max;
	int rc = read_config(path, &doc, e);
	if (rc != 0)
		return rc;
	struct jw w = jw_start(out);
	jw_obj(&w, NULL);
	yyjson_obj_foreach(yyjson_doc_get_root(doc), i, max, key, value) {
		AUTO_BUF struct buf text = BUF_INIT;
		json_write(&text, value, false);
		jw_raw(&w, yyjson_get_str(key), buf_view(&text));
	}
	for (size_t f = 0; f < ARRAY_LEN(files); f++) {
		AUTO_FREE char *file = file_beside(path, files[f].name);
		AUTO_FREE char *text = NULL;
		(void)file_read(file, &text, NULL);
		jw_str(&w, files[f].field, text);
	}
	jw_end(&w);
	return 0;
}

/* ---- problems ---- */

/* Some settings have several keys; report a problem under the key that was sent. */
static const struct { const char *key, *field; } other_names[] = {
	{ "ssh_key_path",       "ssh_key" },
	{ "ip_detect_path",     "ip_detect_script" },
	{ "ip_detect_filename", "ip_detect_script" },
	{ "ip_detect_contents", "ip_detect_path" },
};

static const char *field_of(const char *key, yyjson_val *sent)
{
	const char *field = key;
	for (size_t i = 0; i < ARRAY_LEN(other_names); i++)
		if (strcmp(key, other_names[i].key) == 0 && (!sent || yyjson_obj_get(sent, other_names[i].field)))
			field = other_names[i].field;
	return !sent || yyjson_obj_get(sent, field) ? field : NULL;
}

/*
 * Write the problems as JSON. sent: report only these keys (NULL: all). known: problems already
 * found in other fields, or NULL.
 */
static int check(const char *path, struct str text, yyjson_val *sent, const struct site_problems *known, struct buf *out, struct err *e)
{
	struct site s;
	struct site_problems problems;
	size_t count = known ? known->count : 0;
	int rc = site_parse(&s, path, text, &problems, e);
	struct jw w = jw_start(out);
	jw_obj(&w, NULL);
	for (size_t i = 0; i < count; i++)
		jw_str(&w, known->rows[i].key, known->rows[i].message);
	for (size_t i = 0; i < problems.count && rc == 0; i++) {
		const char *field = field_of(problems.rows[i].key, sent);
		if (!field)
			continue;
		jw_str(&w, field, problems.rows[i].message);
		count++;
	}
	jw_end(&w);
	site_fini(&s);
	if (rc != 0)
		return rc;
	return count == 0 ? 0 : err_set(e, E_INVALID, "%zu settings are wrong or missing", count);
}

int web_config_check(const char *path, struct buf *out, struct err *e)
{
	AUTO_FREE char *text = NULL;
	int rc = file_read(path, &text, e);
	return rc == 0 ? check(path, str_of(text), NULL, NULL, out, e) : rc;
}

/* ---- changes ---- */

/* The first characters of every OpenSSH key without a passphrase: its cipher is "none". */
#define OPENSSH_HEADER "-----BEGIN OPENSSH PRIVATE KEY-----"
#define OPENSSH_PLAIN  "b3BlbnNzaC1rZXktdjEAAAAABG5vbmUA"

static const char *key_problem(const char *text)
{
	if (!strstr(text, "PRIVATE KEY-----"))
		return "is not a private key, which begins with \"-----BEGIN\"; convert a PuTTY "
		       "key with `puttygen KEY.ppk -O private-openssh`";
	if (strstr(text, "ENCRYPTED") || (strstr(text, OPENSSH_HEADER) && !strstr(text, OPENSSH_PLAIN)))
		return "has a passphrase; add it to ssh-agent with `ssh-add` before the installer is started, and leave this empty";
	return NULL;
}

/* Save a submitted file, or set *problem if its text is invalid. */
static int write_sent_file(const char *config, size_t f, yyjson_val *value, yyjson_mut_doc *doc, const char **problem, struct err *e)
{
	const char *text = yyjson_get_str(value);
	if (!text || !text[strspn(text, " \t\r\n")])
		return 0;                           /* the field was left empty */
	*problem = strcmp(files[f].field, "ssh_key") == 0 ? key_problem(text) : NULL;
	if (*problem)
		return 0;
	/* ssh refuses keys without a newline at the end, or with CRs. */
	AUTO_BUF struct buf lines = BUF_INIT;
	for (struct str rest = str_of(text); rest.p && rest.len > 0;) {
		struct str line = str_cut(&rest, '\n');
		line.len -= line.len > 0 && line.p[line.len - 1] == '\r';
		buf_printf(&lines, STR_FMT "\n", STR_ARG(line));
	}
	AUTO_FREE char *file = file_beside(config, files[f].name);
	int rc = file_write(file, files[f].mode, buf_view(&lines), e);
	if (rc == 0)
		(void)yyjson_mut_obj_put(yyjson_mut_doc_get_root(doc), yyjson_mut_strcpy(doc, files[f].path_key), yyjson_mut_strcpy(doc, file));
	return rc;
}

/* Write one line per key. JSON values are valid YAML. */
static void write_yaml(yyjson_mut_doc *doc, struct buf *out)
{
	yyjson_doc *all = yyjson_mut_doc_imut_copy(doc, NULL);
	yyjson_val *key, *value;
	size_t i, max;
	yyjson_obj_foreach(yyjson_doc_get_root(all), i, max, key, value) {
		buf_printf(out, "%s: ", yyjson_get_str(key));
		json_write(out, value, false);
		buf_putc(out, '\n');
	}
	yyjson_doc_free(all);
}

static bool is_key(const char *name)
{
	return name[0] && strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-") == strlen(name);
}

static int take(const char *path, yyjson_val *sent, yyjson_mut_doc *doc, struct site_problems *out, struct err *e)
{
	yyjson_val *key, *value;
	size_t i, max;
	yyjson_obj_foreach(sent, i, max, key, value) {
		const char *name = yyjson_get_str(key),
			   *problem = is_key(name)
					      ? NULL
					      : "is not a valid key: use letters, digits and _";
		size_t f = 0;
		int rc = 0;
		while (f < ARRAY_LEN(files) && strcmp(name, files[f].field) != 0)
			f++;
		if (f < ARRAY_LEN(files))
			rc = write_sent_file(path, f, value, doc, &problem, e);
		else if (!problem)
			(void)yyjson_mut_obj_put(yyjson_mut_doc_get_root(doc), yyjson_mut_strcpy(doc, name), yyjson_val_mut_copy(doc, value));
		if (rc != 0)
			return rc;
		if (problem && out->count < SITE_PROBLEMS_MAX)
			out->rows[out->count++] = (struct site_problem){ name, problem };
	}
	return 0;
}

/* Keep the file's owner and mode: it may hold passwords. */
static int replace_config(const char *path, struct str text, struct err *e)
{
	struct stat st;
	if (stat(path, &st) != 0)
		return err_sys(e, "read '%s'", path);
	int rc = file_write(path, (int)(st.st_mode & 0777), text, e);
	if (rc == 0)
		(void)!lchown(path, st.st_uid, st.st_gid);       /* only root may */
	return rc;
}

int web_config_change(const char *path, struct str changes, struct buf *out, struct err *e)
{
	AUTO_JSON yyjson_doc *before = NULL;
	AUTO_JSON yyjson_doc *sent = NULL;
	AUTO_BUF struct buf text = BUF_INIT;
	struct site_problems problems = { .count = 0 };
	int rc = json_parse(changes.p, changes.len, &sent, e);
	if (rc == 0 && !yyjson_is_obj(yyjson_doc_get_root(sent)))
		rc = err_set(e, E_MALFORMED, "a JSON object with keys of config.yaml is expected");
	if (rc == 0)
		rc = read_config(path, &before, e);
	if (rc != 0)
		return rc;
	yyjson_mut_doc *doc = yyjson_doc_mut_copy(before, NULL);
	rc = take(path, yyjson_doc_get_root(sent), doc, &problems, e);
	write_yaml(doc, &text);
	yyjson_mut_doc_free(doc);
	if (rc == 0)
		rc = check(path, buf_view(&text), yyjson_doc_get_root(sent), &problems, out, e);
	return rc == 0 ? replace_config(path, buf_view(&text), e) : rc;
}

/* ---- other queries of the page ---- */

int web_config_is_advanced(const char *path, bool *out, struct err *e)
{
	static const struct { const char *key, *usual; } keys[] = {
		{ "bootstrap_url", "file:///opt/dcos_install_tmp" }, { "exhibitor_storage_backend", "static" }, { "master_discovery", "static" },
		{ "docker_remove_delay", NULL }, { "gc_delay", NULL }, { "roles", NULL }, { "weights", NULL },
	};
	AUTO_JSON yyjson_doc *doc = NULL;
	int rc = read_config(path, &doc, e);
	*out = false;
	for (size_t i = 0; i < ARRAY_LEN(keys) && rc == 0; i++) {
		yyjson_val *v = yyjson_obj_get(yyjson_doc_get_root(doc), keys[i].key);
		*out = *out || (v && !cstr_eq(yyjson_get_str(v), keys[i].usual));
	}
	return rc;
}

int web_config_success(const char *path, struct buf *out, bool *out_complete, struct err *e)
{
	struct site s;
	struct site_problems problems;
	int rc = site_read(&s, path, &problems, e);
	if (rc != 0) {
		site_fini(&s);
		return rc;
	}
	const char *address = json_str(yyjson_doc_get_root(s.config), "public_ip_address", "");
	bool complete = s.master_count > 0 && s.count + s.server_count > s.master_count;
	if (!address[0] && s.master_count > 0)
		address = s.hosts[0].ip;
	bool tls = s.server_count > 0 && !cstr_eq(s.security, "disabled");
	AUTO_FREE char *url = xasprintf("%s://%s", tls ? "https" : "http", address);
	struct jw w = jw_start(out);
	jw_obj(&w, NULL);
	jw_str(&w, "success", complete ? url : "");
	jw_int(&w, "master_count", complete ? (int64_t)s.master_count : 0);
	jw_int(&w, "agent_count", complete ? (int64_t)(s.count + s.server_count - s.master_count) : 0);
	jw_end(&w);
	site_fini(&s);
	*out_complete = complete;
	return 0;
}
