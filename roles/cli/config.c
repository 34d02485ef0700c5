/* SPDX-License-Identifier: Apache-2.0 */
/* See config.h. clusters/<id>/ holds dcos.toml, an empty file `attached`, and `masters`. */
#include "roles/cli/config.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/base64.h"
#include "net/base/file.h"
#include "net/base/time.h"
#include "net/jwt.h"
#include "net/tls/tls.h"
#include "roles/cli/cli.h"
#include "roles/node/access/access.h"
#include "roles/node/by_hand.h"
#include "roles/node/machine/versions.h"
#include "roles/node/access/root_token.h"
#include "store/disk.h"

#define TIMEOUT_SECONDS_MAX 86400
#define MASTERS_BYTES_MAX 4096
#define MASTERS_AGE_US HOUR              /* lifetime of the cached list of masters */
#define FEW_AGE_US (10 * SEC)            /* the same with under three masters: more may be joining */

static int clusters_dir(char **out, struct err *e)
{
	const char *dir = getenv("DCOS_DIR");
	AUTO_FREE char *home = file_home();
	if (!dir && !home)
		return err_set(e, E_USAGE,
			       "you have no home directory; set HOME, or set DCOS_DIR to a "
			       "directory for the dcos command's settings");
	*out = dir ? xasprintf("%s/clusters", dir) : xasprintf("%s/.dcos/clusters", home);
	return 0;
}

int cluster_each(bool (*fn)(void *arg, struct cluster *cl), void *arg, struct err *e)
{
	AUTO_FREE char *clusters = NULL;
	int rc = clusters_dir(&clusters, e);
	if (rc != 0)
		return rc;
	DIR *d = opendir(clusters);
	bool more = true;
	for (struct dirent *entry; d && more && (entry = readdir(d));) {
		if (entry->d_name[0] == '.')
			continue;
		AUTO_FREE char *dir = xasprintf("%s/%s", clusters, entry->d_name);
		AUTO_FREE char *mark = xasprintf("%s/attached", dir);
		AUTO_FREE char *toml = xasprintf("%s/dcos.toml", dir);
		struct cluster *cl = xcalloc(1, sizeof(*cl));
		struct err unreadable = { 0 };
		*cl = (struct cluster){ .id = entry->d_name, .dir = dir, .attached = access(mark, F_OK) == 0 };
		(void)settings_load(&cl->settings, toml, &unreadable);   /* `config show` reports the error */
		more = fn(arg, cl);
		settings_fini(&cl->settings);
		free(cl);
	}
	if (d)
		(void)closedir(d);
	return 0;
}

/* ---- the attached cluster ---- */

struct cluster_choice {
	const char *wanted;      /* $DCOS_CLUSTER or NULL */
	char *first, *chosen;    /* directories */
	size_t count, attached;
};

static bool choose(void *arg, struct cluster *cl)
{
	struct cluster_choice *c = arg;
	bool match = c->wanted ? strcmp(cl->id, c->wanted) == 0 || strcmp(settings_get(&cl->settings, KEY_NAME, ""), c->wanted) == 0
			       : cl->attached;
	if (c->count++ == 0)
		c->first = xstrdup(cl->dir);
	if (match && c->attached++ == 0)
		c->chosen = xstrdup(cl->dir);
	return true;
}

int config_path(char **out, struct err *e)
{
	struct cluster_choice c = { .wanted = getenv("DCOS_CLUSTER") };
	int rc = cluster_each(choose, &c, e);
	AUTO_FREE char *first = c.first;
	AUTO_FREE char *chosen = c.chosen;
	if (rc != 0)
		return rc;
	if (c.attached > 1)
		return err_set(e, E_CONFLICT, c.wanted ? "multiple clusters are named '%s'" : "multiple clusters are attached", c.wanted);
	const char *dir = chosen ? chosen : !c.wanted && c.count == 1 ? first : NULL;
	if (!dir && c.wanted)
		return err_set(e, E_NOTFOUND,
			       "no cluster is named '%s'; `dcos cluster list` shows the known "
			       "clusters",
			       c.wanted);
	if (!dir && access(INSTALLED_ROLES, F_OK) == 0)
		return err_set(e, E_NOTFOUND, "no cluster is attached. Please run `dcos cluster setup http://MASTER` with the address of a master of this "
			       "machine's cluster");
	if (!dir && c.count == 0)
		return err_set(e, E_NOTFOUND, "no cluster is attached. Please run `dcos cluster setup http://MASTER` with the address of one of its masters, "
			       "or start one on this machine with `dcos-node up`");
	if (!dir)
		return err_set(e, E_NOTFOUND, "no cluster is attached. Please run `dcos cluster attach <cluster-name>`, "
			       "or start one with `dcos-node up`");
	*out = xasprintf("%s/dcos.toml", dir);
	return 0;
}

/* ---- the masters' URLs ---- */

/* Adds a URL without its trailing slashes. The scheme defaults to http. */
static void add_url(struct cli *c, struct str url)
{
	while (url.len > 0 && url.p[url.len - 1] == '/')
		url.len--;
	if (url.len > 0 && c->url_count < CLI_URLS_MAX)
		c->urls[c->url_count++] = xasprintf("%s" STR_FMT, !memmem(url.p, url.len, "://", 3) ? "http://" : "", STR_ARG(url));
}

static void forget_urls(struct cli *c)
{
	for (size_t i = 0; i < c->url_count; i++)
		free(c->urls[i]);
	c->url_count = 0;
}

static bool has_url(const struct cli *c, const char *url)
{
	for (size_t i = 0; i < c->url_count; i++)
		if (strcmp(c->urls[i], url) == 0)
			return true;
	return false;
}

/* Loads the cached masters, but only if they include core.dcos_url, which may have been edited. */
static void load_masters(struct cli *c, const char *toml)
{
	AUTO_FREE char *dir = xstrdup(toml);
	*strrchr(dir, '/') = '\0';
	AUTO_FREE char *path = xasprintf("%s/masters", dir);
	char text[MASTERS_BYTES_MAX];
	struct stat st;
	AUTO_FREE char *own = MOVE(c->urls[0]);
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t n = fd >= 0 && fstat(fd, &st) == 0 ? read(fd, text, sizeof(text)) : -1;
	c->url_count = 0;
	struct str rest = str_n(text, n > 0 ? (size_t)n : 0);
	while (rest.p && rest.len > 0)
		add_url(c, str_trim(str_cut(&rest, '\n')));
	c->dir = MOVE(dir);
	c->own_url = MOVE(own);
	if (n > 0 && has_url(c, c->own_url)) {
		c->urls_old = time_unix_us() - st.st_mtim.tv_sec * SEC > (c->url_count < 3 ? FEW_AGE_US : MASTERS_AGE_US);
		return;
	}
	forget_urls(c);
	add_url(c, str_of(c->own_url));
}

int config_save_masters(const char *dir, const char *const *urls, size_t count, struct err *e)
{
	AUTO_FREE char *path = xasprintf("%s/masters", dir);
	AUTO_BUF struct buf text = BUF_INIT;
	for (size_t i = 0; i < count; i++)
		buf_printf(&text, "%s\n", urls[i]);
	return file_write(path, 0600, buf_view(&text), e);
}

/* ---- the cluster at DCOS_URL ---- */

struct cluster_at {
	struct url wanted;
	char *toml;              /* NULL: no known cluster is there */
	bool tls;                /* it is known by HTTPS */
};

static bool has_usual_port(const struct url *u) { return u->port == (u->tls ? 443 : 80); }

static bool same_server(const struct url *a, const struct url *b)
{
	return str_ieq(a->host, b->host) && str_eq(a->path_query, b->path_query) &&
	       (a->tls == b->tls ? a->port == b->port : has_usual_port(a) && has_usual_port(b));
}

/* Addresses are reused, so the attached cluster comes first. */
static bool match_url(void *arg, struct cluster *cl)
{
	struct cluster_at *at = arg;
	struct cli known = { 0 };
	struct url u;
	cli_use_cluster(&known, cl->dir, settings_get(&cl->settings, KEY_URL, ""));
	for (size_t i = 0; i < known.url_count && (!at->toml || cl->attached); i++) {
		if (!url_parse(known.urls[i], &u) || !same_server(&u, &at->wanted))
			continue;
		free(at->toml);
		at->toml = xasprintf("%s/dcos.toml", cl->dir);
		at->tls = u.tls;
	}
	cli_fini(&known);
	return true;
}

/* Returns the path (heap) of the settings of the known cluster at this URL, or NULL. */
static char *find_by_url(const char *url, bool *out_tls)
{
	struct cli given = { 0 };
	struct cluster_at at = { .toml = NULL };
	add_url(&given, str_of(url));
	if (given.url_count > 0 && url_parse(given.urls[0], &at.wanted))
		(void)cluster_each(match_url, &at, NULL);        /* without a home none is known */
	cli_fini(&given);
	*out_tls = at.tls;
	return at.toml;
}

int config_path_in_use(char **out, struct err *e)
{
	const char *url = getenv("DCOS_URL");
	bool tls;
	if (!url)
		return config_path(out, e);
	*out = find_by_url(url, &tls);
	return *out ? 0 : err_set(e, E_NOTFOUND, "DCOS_URL names a cluster that is not set up; run "
				  "`dcos cluster setup %s`", url);
}

/* ---- credentials ---- */

void cli_be(struct cli *c, const char *principal, const char *secret)
{
	AUTO_FREE char *plain = xasprintf("%s:%s", principal ? principal : "", secret ? secret : "");
	AUTO_BUF struct buf line = BUF_INIT;
	free(MOVE(c->authorization));
	if (!principal)
		return;
	buf_puts(&line, "Authorization: Basic ");
	base64_write(&line, str_of(plain));
	c->authorization = buf_take(&line);
}

bool config_log_out(struct cli_settings *s)
{
	bool token = settings_remove(s, KEY_TOKEN), principal = settings_remove(s, KEY_PRINCIPAL);
	return settings_remove(s, KEY_SECRET) || token || principal;
}

/*
 * Reads the root-only token that a local master keeps, so that root need not log in. It is looked
 * up by cluster ID and so is never sent to another cluster.
 */
static char *local_token(const char *toml)
{
	struct str dir = str_of(toml);
	if (!toml)
		return NULL;
	dir = str_head(dir, (size_t)str_rfind(dir, '/'));
	return root_token_await(str_from(dir, (size_t)str_rfind(dir, '/') + 1));
}

bool config_log_in_locally(struct cli *c)
{
	AUTO_SETTINGS struct cli_settings s = { 0 };
	AUTO_FREE char *path = NULL;
	struct err e = { 0 };
	if (getenv("DCOS_ACS_TOKEN") || getenv("DCOS_USERNAME") || getenv("DCOS_URL") || config_path(&path, &e) != 0 || settings_load(&s, path, &e) != 0)
		return false;
	AUTO_FREE char *local = local_token(path);
	if (!local || (c->authorization && str_ends(str_of(c->authorization), str_of(local))) || !settings_remove(&s, KEY_TOKEN))
		return false;
	(void)settings_save(&s, path, &e);       /* on failure, the next command retries */
	cli_be_token(c, local);
	return true;
}

static bool is_token_of(const char *token, const char *uid)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct jwt parsed;
	if (jwt_read(&a, str_of(token), &parsed, &(struct err){ 0 }) != 0)
		return false;
	yyjson_doc *claims = yyjson_read(parsed.claims.p, parsed.claims.len, 0);
	bool same = cstr_eq(uid, json_str(yyjson_doc_get_root(claims), "uid", NULL));
	yyjson_doc_free(claims);
	return same;
}

const char *config_variable(const char *name)
{
	const char *value = getenv(name);
	return value && value[0] ? value : NULL;
}

/* With DCOS_URL the variables say who acts, whoever else has logged in on this account. */
static const char *stored_token(struct cli_settings *s)
{
	const char *token = settings_get(s, KEY_TOKEN, NULL), *uid = getenv("DCOS_USERNAME");
	bool named = getenv("DCOS_URL") && uid && (config_variable("DCOS_PASSWORD") || config_variable("DCOS_PRIVATE_KEY_PATH"));
	return token && named && !is_token_of(token, uid) ? NULL : token;
}

/*
 * Loads credentials; the environment overrides the file, whose own apply only to its cluster.
 * A token comes before any password: scripts leave the variables for `dcos auth login` exported.
 */
static void load_login(struct cli *c, struct cli_settings *s, const char *toml)
{
	const char *token = getenv("DCOS_ACS_TOKEN"), *principal = getenv("DCOS_USERNAME"), *secret = getenv("DCOS_PASSWORD");
	if (!token)
		token = stored_token(s);
	AUTO_FREE char *local = token || principal || settings_get(s, KEY_PRINCIPAL, NULL) ? NULL : local_token(toml);
	token = token ? token : local;
	if (token)
		c->authorization = xasprintf("Authorization: token=%s", token);
	else
		cli_be(c, principal ? principal : settings_get(s, KEY_PRINCIPAL, NULL), secret ? secret : settings_get(s, KEY_SECRET, NULL));
}

/* ---- HTTPS ---- */

int config_fingerprint(const char *pem, char out[FINGERPRINT_TEXT], struct err *e)
{
	uint8_t digest[32];
	int rc = pki_cert_sha256(pem, digest, e);
	for (size_t i = 0; rc == 0 && i < sizeof(digest); i++)
		(void)snprintf(out + 3 * i, 4, "%02X%s", digest[i], i + 1 < sizeof(digest) ? ":" : "");
	return rc;
}

int config_save_tls(const struct cli *c, const char *toml, struct err *e)
{
	AUTO_SETTINGS struct cli_settings s = { 0 };
	AUTO_FREE char *path = trust_file(toml);
	int rc = settings_load(&s, toml, e);
	if (rc == 0 && c->authority)
		rc = file_write_text(path, 0600, c->authority, e);
	if (rc == 0 && c->authority)
		rc = settings_put(&s, KEY_VERIFY, str_of(path), true, e);
	if (rc == 0 && c->own_url)
		rc = settings_put(&s, KEY_URL, str_of(c->own_url), true, e);
	return rc == 0 ? settings_save(&s, toml, e) : rc;
}

static void use_tls_port(char **url, unsigned port)
{
	struct url u;
	if (!*url || !url_parse(*url, &u))
		return;
	char *secure = port == 443 ? xasprintf("https://" STR_FMT, STR_ARG(u.host))
				   : xasprintf("https://" STR_FMT ":%u", STR_ARG(u.host), port);
	free(*url);
	*url = secure;
}

void cli_use_tls_port(struct cli *c, unsigned port)
{
	for (size_t i = 0; i < c->url_count; i++)
		use_tls_port(&c->urls[i], port);
	use_tls_port(&c->own_url, port);
}

bool config_has_tls(const char *cluster_id, const char *url)
{
	AUTO_SETTINGS struct cli_settings s = { 0 };
	AUTO_FREE char *clusters = NULL;
	struct err e = { 0 };
	if (clusters_dir(&clusters, &e) != 0)
		return false;
	AUTO_FREE char *toml = xasprintf("%s/%s/dcos.toml", clusters, cluster_id);
	AUTO_FREE char *secure = xasprintf("https%s", url + strlen("http"));
	return settings_load(&s, toml, &e) == 0 && cstr_eq(settings_get(&s, KEY_URL, ""), secure);
}

/* ---- on a master, root needs no cluster setup ---- */

/* Admin Router's own port, which answers also while a server's edge does not. */
static char *installed_router(void)
{
	char ip[INSTALLED_ADDRESS_MAX], port[8], *by_hand = NULL;
	if (!installed_address("master", ip))
		return file_read(BY_HAND_ROUTER, &by_hand, NULL) == 0 ? by_hand : NULL;
	if (!installed_setting("master", "adminrouter-port", port, sizeof(port)))
		return xstrdup(ip);
	return xasprintf("%s:%s", ip, port);
}

static bool load_installed(struct cli *c)
{
	AUTO_FREE char *address = installed_router();
	AUTO_FREE char *token = root_token_await(ROOT_TOKEN_OF_ANY);
	if (!address || getenv("DCOS_CLUSTER"))
		return false;
	add_url(c, str_of(address));
	if (token)
		cli_be_token(c, token);               /* an open cluster has none */
	return true;
}

bool config_asks_own_master(const struct cli *c)
{
	AUTO_FREE char *address = installed_router();
	return address && c->url_count == 1 && cstr_eq(strstr(c->urls[0], "://") + strlen("://"), address);
}

/* Settings that point a command to another Marathon or Metronome than the cluster's own. */
static const struct { const char *command, *key, *variable, *path; } services[] = {
	{ "marathon", KEY_MARATHON_URL, "DCOS_MARATHON_URL", "/service/marathon/" },
	{ "apply",    KEY_MARATHON_URL, "DCOS_MARATHON_URL", "/service/marathon/" },
	{ "job",      KEY_JOB_URL,      "DCOS_JOB_URL",      "/service/metronome/" },
};

static int load_service(struct cli *c, struct cli_settings *s, struct err *e)
{
	for (size_t i = 0; c->command && i < ARRAY_LEN(services); i++) {
		const char *url = getenv(services[i].variable);
		struct url parsed;
		url = url ? url : settings_get(s, services[i].key, "");
		if (!cstr_starts(c->command, services[i].command) || !*url)
			continue;
		if (!url_parse(url, &parsed))
			return err_set(e, E_INVALID, "%s must be a URL, not '%s'", services[i].key, url);
		free(c->service_url);
		c->service_url = xasprintf("%s%s", url, str_ends(str_of(url), STR("/")) ? "" : "/");
		c->service_path = services[i].path;
	}
	return 0;
}

static int load_cluster(struct cli *c, struct err *e)
{
	AUTO_SETTINGS struct cli_settings s = { 0 };
	const char *env_url = getenv("DCOS_URL"), *env_timeout = getenv("DCOS_TIMEOUT");
	bool known_by_tls = false;
	AUTO_FREE char *path = env_url ? find_by_url(env_url, &known_by_tls) : NULL;
	int64_t seconds;
	int rc = env_url ? 0 : config_path(&path, e);
	if (rc == E_NOTFOUND && load_installed(c)) {
		*e = (struct err){ 0 };
		return load_service(c, &s, e);
	}
	if (rc == 0 && path)
		rc = settings_load(&s, path, e);
	if (rc == 0)
		rc = load_service(c, &s, e);
	if (rc != 0)
		return rc;
	const char *url = env_url ? env_url : settings_get(&s, KEY_URL, NULL);
	const char *timeout = env_timeout ? env_timeout : settings_get(&s, "core.timeout", NULL);
	if (!url || !url[0])
		return err_set(e, E_NOTFOUND, "'%s' has no core.dcos_url; `dcos config set core.dcos_url http://…` sets it", path ? path : "DCOS_URL");
	if (timeout && (!str_i64(str_of(timeout), &seconds) || seconds < 1 || seconds > TIMEOUT_SECONDS_MAX))
		return err_set(e, E_INVALID, "the timeout must be 1 to %d seconds, not '%s'",
			       TIMEOUT_SECONDS_MAX, timeout);
	add_url(c, str_of(url));
	if (c->url_count == 0)
		return err_set(e, E_INVALID, "'%s' is not a valid cluster URL", url);
	if (!env_url)
		load_masters(c, path);
	else if (known_by_tls && cstr_starts(c->urls[0], "http://"))
		cli_use_tls_port(c, 443);        /* its stored token must not travel in plain text */
	load_login(c, &s, env_url ? NULL : path);
	if (timeout)
		c->timeout_us = seconds * SEC;
	return trust_cluster(c, &s, path, e);
}

int cli_url(struct cli *c, const char **out, struct err *e)
{
	int rc = c->url_count > 0 ? 0 : load_cluster(c, e);
	if (rc == 0)
		*out = c->urls[0];
	return rc;
}

void cli_use_url(struct cli *c, const char *url)
{
	forget_urls(c);
	free(MOVE(c->dir));
	free(MOVE(c->own_url));
	add_url(c, str_of(url));
}

void cli_use_cluster(struct cli *c, const char *dir, const char *url)
{
	AUTO_FREE char *toml = xasprintf("%s/dcos.toml", dir);
	cli_use_url(c, url);
	if (c->url_count > 0)
		load_masters(c, toml);
}

void cli_prefer_url(struct cli *c, size_t index)
{
	char *url = c->urls[index];
	memmove(&c->urls[1], &c->urls[0], index * sizeof(c->urls[0]));
	c->urls[0] = url;
}

int cli_set_urls(struct cli *c, const char *const *urls, size_t count, struct err *e)
{
	assert(count > 0);
	forget_urls(c);
	for (size_t i = 0; i < count; i++)
		if (!has_url(c, urls[i]))
			add_url(c, str_of(urls[i]));
	if (!c->dir)
		return 0;
	if (!has_url(c, c->own_url))
		add_url(c, str_of(c->own_url));     /* see load_masters */
	return config_save_masters(c->dir, (const char *const *)c->urls, c->url_count, e);
}

void cli_fini(struct cli *c)
{
	forget_urls(c);
	free(c->dir);
	free(c->own_url);
	free(c->service_url);
	free(c->authorization);
	free(c->authority);
}

/* ---- changes ---- */

static bool detach(void *arg, struct cluster *cl)
{
	AUTO_FREE char *mark = xasprintf("%s/attached", cl->dir);
	(void)arg;
	if (cl->attached)
		(void)unlink(mark);    /* it may already be gone */
	return true;
}

int config_attach(const char *cluster_id, struct err *e)
{
	AUTO_FREE char *clusters = NULL;
	int rc = cluster_each(detach, NULL, e);
	if (rc == 0)
		rc = clusters_dir(&clusters, e);
	if (rc != 0)
		return rc;
	AUTO_FREE char *mark = xasprintf("%s/%s/attached", clusters, cluster_id);
	AUTO_FD int fd = open(mark, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	return fd >= 0 ? 0 : err_sys(e, "create '%s'", mark);
}

int config_register(const char *cluster_id, const char *name, const char *const *urls, size_t count, struct err *e)
{
	AUTO_FREE char *clusters = NULL;
	AUTO_SETTINGS struct cli_settings s = { 0 };
	int rc = clusters_dir(&clusters, e);
	if (rc != 0)
		return rc;
	AUTO_FREE char *dir = xasprintf("%s/%s", clusters, cluster_id);
	AUTO_FREE char *toml = xasprintf("%s/dcos.toml", dir);
	rc = node_mkdirs(dir, 0700, e);
	if (rc == 0)
		rc = settings_load(&s, toml, e);
	if (rc == 0)
		rc = settings_put(&s, KEY_VERIFIES, STR("true"), true, e);
	if (rc == 0)
		rc = settings_put(&s, KEY_URL, str_of(urls[0]), true, e);
	if (rc == 0)
		rc = settings_put(&s, KEY_NAME, str_of(name), true, e);
	if (rc == 0)
		rc = settings_save(&s, toml, e);
	if (rc == 0)
		rc = config_save_masters(dir, urls, count, e);
	return rc == 0 ? config_attach(cluster_id, e) : rc;
}

struct name_check {
	const char *id, *name;
	bool taken;
};

static bool check_name(void *arg, struct cluster *cl)
{
	struct name_check *n = arg;
	n->taken = n->taken || (strcmp(cl->id, n->id) != 0 && strcmp(settings_get(&cl->settings, KEY_NAME, ""), n->name) == 0);
	return true;
}

int config_rename(const char *cluster_id, const char *name, struct err *e)
{
	AUTO_FREE char *clusters = NULL;
	AUTO_SETTINGS struct cli_settings s = { 0 };
	struct name_check check = { .id = cluster_id, .name = name };
	if (!name[0] || strpbrk(name, "\"\n"))
		return err_set(e, E_INVALID, "a cluster name must be one line without quotes");
	int rc = cluster_each(check_name, &check, e);
	if (rc == 0 && check.taken)
		rc = err_set(e, E_CONFLICT, "another cluster is named '%s'", name);
	if (rc == 0)
		rc = clusters_dir(&clusters, e);
	if (rc != 0)
		return rc;
	AUTO_FREE char *toml = xasprintf("%s/%s/dcos.toml", clusters, cluster_id);
	rc = settings_load(&s, toml, e);
	if (rc == 0)
		rc = settings_put(&s, KEY_NAME, str_of(name), true, e);
	return rc == 0 ? settings_save(&s, toml, e) : rc;
}

int cluster_remove(const char *cluster_id, struct err *e)
{
	static const char *const files[] = { "attached", "dcos.toml", CA_FILE, "masters" };
	AUTO_FREE char *clusters = NULL;
	int rc = clusters_dir(&clusters, e);
	if (rc != 0)
		return rc;
	AUTO_FREE char *dir = xasprintf("%s/%s", clusters, cluster_id);
	AUTO_FREE char *plugins = xasprintf("%s/subcommands", dir);
	rc = file_remove_tree(plugins, e);
	if (rc != 0)
		return rc;
	for (size_t i = 0; i < ARRAY_LEN(files); i++) {
		AUTO_FREE char *path = xasprintf("%s/%s", dir, files[i]);
		if (unlink(path) != 0 && errno != ENOENT)
			return err_sys(e, "remove '%s'", path);
	}
	return rmdir(dir) == 0 ? 0
			       : err_sys(e,
					 "remove '%s', which contains files that this command did "
					 "not create",
					 dir);
}
