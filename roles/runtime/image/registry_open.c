/* SPDX-License-Identifier: Apache-2.0 */
/* Sets up registries from an image's name and the agent's settings, see registry_open.h. */
#include "roles/runtime/image/registry_open.h"

#include <dirent.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "net/base/base64.h"
#include "roles/runtime/host/read.h"
#include "roles/runtime/image/image.h"

#define PEM_BYTES_MAX MIB
#define CONFIG_BYTES_MAX MIB
#define HELPER_BYTES_MAX (64 * KIB)
#define HELPER_SECONDS 30
#define MIRRORS_MAX 16
#define DOCKER_HUB "docker.io"
#define DOCKER_HUB_SERVER "registry-1.docker.io"

/* Concatenates the directory's files with this suffix. Finding none is not an error. */
static int read_ending(const char *dir, const char *ending, struct buf *out, struct err *e)
{
	DIR *d = opendir(dir);
	struct dirent *de;
	int rc = 0;
	while (d && rc == 0 && (de = readdir(d))) {
		AUTO_FREE char *path = xasprintf("%s/%s", dir, de->d_name);
		if (de->d_name[0] == '.' || !str_ends(str_of(de->d_name), str_of(ending)))
			continue;
		rc = read_path(path, PEM_BYTES_MAX, out, e);
		buf_putc(out, '\n');
	}
	if (d)
		(void)closedir(d);
	return rc;
}

/* Reads the client certificate: the alphabetically first NAME.cert and its NAME.key. */
static int read_pair(const char *dir, struct buf *cert, struct buf *key, struct err *e)
{
	DIR *d = opendir(dir);
	struct dirent *de;
	char first[NAME_MAX + 1] = "";
	while (d && (de = readdir(d)))
		if (de->d_name[0] != '.' && str_ends(str_of(de->d_name), STR(".cert")) && (!first[0] || strcmp(de->d_name, first) < 0))
			(void)str_put(first, sizeof(first), str_of(de->d_name));
	if (d)
		(void)closedir(d);
	if (!first[0])
		return 0;
	AUTO_FREE char *cert_path = xasprintf("%s/%s", dir, first);
	AUTO_FREE char *key_path = xasprintf("%.*s.key", (int)(strlen(cert_path) - strlen(".cert")), cert_path);
	int rc = read_path(cert_path, PEM_BYTES_MAX, cert, e);
	return rc != 0 ? rc : read_path(key_path, PEM_BYTES_MAX, key, e);
}

/*
 * Sets up TLS. As in Docker, DIR/HOST:PORT has CAs (*.crt) and a client certificate (*.cert,
 * *.key).
 */
static int open_tls(const dcos_ImageJob *job, const char *bundle, struct registry *r, struct err *e)
{
	AUTO_BUF struct buf authorities = BUF_INIT, cert = BUF_INIT, key = BUF_INIT;
	AUTO_FREE char *dir = xasprintf("%s/%s", job->certs_dir ? job->certs_dir : "/etc/docker/certs.d", r->host);
	struct tls_config config = { .verify = TLS_VERIFY_REQUIRED };
	struct err missing = { 0 };
	(void)read_authorities(bundle, &authorities, &missing);
	buf_putc(&authorities, '\n');
	int rc = read_ending(dir, ".crt", &authorities, e);
	if (rc == 0)
		rc = read_pair(dir, &cert, &key, e);
	if (rc != 0)
		return rc;
	if (authorities.len <= 1)
		return err_set(e, E_UNSUPPORTED, "no CA certificates to verify registry '%s': %s",
			       r->host, missing.text);
	config.ca_pem = buf_cstr(&authorities);
	config.cert_pem = cert.len > 0 && key.len > 0 ? buf_cstr(&cert) : NULL;
	config.key_pem = config.cert_pem ? buf_cstr(&key) : NULL;
	rc = tls_ctx_new(&config, &r->tls, e);
	return rc == 0 ? 0 : err_wrap(e, "certificates for registry '%s'", r->host);
}

/* ---- credentials ---- */

/* Parses `given`, which is JSON or a path. NULL: the Docker client's config.json, if it exists. */
static int read_config(struct arena *a, const char *given, yyjson_val **out, struct err *e)
{
	const char *home = getenv("HOME"), *dir = getenv("DOCKER_CONFIG");
	const char *path = given ? given : dir && dir[0] ? arena_printf(a, "%s/config.json", dir)
							 : arena_printf(a, "%s/.docker/config.json", home ? home : "/root");
	AUTO_BUF struct buf text = BUF_INIT;
	if (cstr_starts(path, "file://"))
		path += strlen("file://");
	bool is_path = !str_starts(str_trim(str_of(path)), STR("{"));
	int rc = is_path ? read_path(path, CONFIG_BYTES_MAX, &text, e) : 0;
	if (rc == E_NOTFOUND && !given) {
		*e = (struct err){ 0 };
		return 0;
	}
	if (rc == 0)
		rc = json_parse_in(a, is_path ? buf_view(&text) : str_of(path), out, e);
	return rc == 0 ? 0 : err_wrap(e, "credentials for registries");
}

/*
 * Returns the task's own credentials, or NULL: from the image's secret, or fetched into the sandbox
 * (docker.tar.gz with .docker/config.json, as is usual with Marathon, or the plain file). Only
 * logins are used from them, never credential helpers.
 */
static yyjson_val *read_task_config(struct arena *a, const char *login, const char *sandbox)
{
	struct err unused = { 0 };
	yyjson_val *given = NULL;
	if (login && json_parse_in(a, str_of(login), &given, &unused) == 0)
		return given;
	static const char *const names[] = { ".docker/config.json", "config.json", ".dockercfg" };
	for (size_t i = 0; i < ARRAY_LEN(names) && sandbox; i++) {
		AUTO_BUF struct buf text = BUF_INIT;
		struct err ignored = { 0 };
		yyjson_val *root = NULL;
		if (read_below(sandbox, names[i], CONFIG_BYTES_MAX, &text, &ignored) == 0 && json_parse_in(a, buf_view(&text), &root, &ignored) == 0)
			return root;
	}
	return NULL;
}

[[noreturn]] static void run_helper(const char *program, int in, int out)
{
	if (dup2(in, STDIN_FILENO) >= 0 && dup2(out, STDOUT_FILENO) >= 0) {
		(void)alarm(HELPER_SECONDS);     /* survives the exec */
		(void)execlp(program, program, "get", (char *)NULL);
	}
	_exit(127);
}

/* Runs `docker-credential-NAME get`: server name on stdin, {"Username", "Secret"} on stdout. */
static int ask_helper(struct arena *a, const char *name, const char *server, struct registry_login *out, struct err *e)
{
	const char *program = arena_printf(a, "docker-credential-%s", name);
	AUTO_BUF struct buf text = BUF_INIT, basic = BUF_INIT;
	AUTO_FD int in = memfd_create("server", MFD_CLOEXEC);
	int ends[2], status = 0;
	yyjson_val *answer = NULL;
	if (strchr(name, '/') || in < 0 || write(in, server, strlen(server)) < 0 || lseek(in, 0, SEEK_SET) != 0 || pipe2(ends, O_CLOEXEC) != 0)
		return err_sys(e, "start '%s'", program);
	pid_t pid = fork();
	if (pid == 0)
		run_helper(program, in, ends[1]);
	(void)close(ends[1]);
	int rc = pid < 0 ? err_sys(e, "start '%s'", program) : read_fd(ends[0], program, HELPER_BYTES_MAX, &text, e);
	(void)close(ends[0]);
	if (pid > 0)
		(void)waitpid(pid, &status, 0);
	if (rc != 0)
		return rc;
	if (!WIFEXITED(status) || WEXITSTATUS(status) == 127)
		return err_set(e, E_NOTFOUND, "cannot run the credential helper '%s'", program);
	if (status != 0) {                       /* continue anonymously, as Docker does */
		struct str said = str_trim(buf_view(&text));
		out->failure = arena_printf(a, "'%s' failed (%.150s)", program,
					    said.len > 0 ? arena_str(a, str_cut(&said, '\n')) : "no message");
		return 0;
	}
	rc = json_parse_in(a, buf_view(&text), &answer, e);
	const char *user = json_str(answer, "Username", ""), *secret = json_str(answer, "Secret", "");
	if (strcmp(user, "<token>") == 0)
		out->identity_token = arena_strdup(a, secret);
	else if (user[0]) {
		base64_write(&basic, str_of(arena_printf(a, "%s:%s", user, secret)));
		out->basic = arena_strdup(a, buf_cstr(&basic));
	}
	return rc == 0 ? 0 : err_wrap(e, "output of '%s'", program);
}

/* Finds a login: the task's, else the agent's from credHelpers, its own entry or credsStore. */
static int find_login(struct arena *a, yyjson_val *own, yyjson_val *config, struct registry *r, struct err *e)
{
	if (registry_login_find(a, own, r->host, &r->login) || !config)
		return 0;
	bool hub = strcmp(r->host, DOCKER_HUB_SERVER) == 0;
	const char *server = hub ? "https://index.docker.io/v1/" : r->host;
	const char *helper = yyjson_get_str(yyjson_obj_get(yyjson_obj_get(config, "credHelpers"), server));
	if (registry_login_find(a, config, r->host, &r->login) && !helper)
		return 0;
	helper = helper ? helper : json_str(config, "credsStore", NULL);
	return helper && helper[0] ? ask_helper(a, helper, server, &r->login, e) : 0;
}

struct registry_logins {
	yyjson_val *task, *agent;        /* NULL: none */
};

/* A mirror's path goes before /v2, as in Docker. What follows a /v2 of its own is a project. */
static void set_path(struct arena *a, struct str path, struct registry *r)
{
	bool is_project = false;
	const char *project = "";
	r->prefix = "";
	while (path.p) {
		struct str part = str_cut(&path, '/');
		if (!is_project && str_eq_c(part, "v2"))
			is_project = true;
		else if (part.len > 0 && is_project)
			project = arena_printf(a, "%s" STR_FMT "/", project, STR_ARG(part));
		else if (part.len > 0)
			r->prefix = arena_printf(a, "%s/" STR_FMT, r->prefix, STR_ARG(part));
	}
	r->ref.repo = arena_printf(a, "%s%s", project, r->ref.repo);
}

static int add(struct arena *a, const dcos_ImageJob *job, const struct registry_logins *logins, const struct registry_ref *ref, struct str host,
	       struct registry_list *out, struct err *e)
{
	struct registry *r = &out->rows[out->count++];
	*r = (struct registry){ .arena = a, .ref = *ref };
	if (str_starts(host, STR("https://")))
		host = str_from(host, strlen("https://"));
	else if (str_starts(host, STR("http://"))) {
		host = str_from(host, strlen("http://"));
		r->insecure = r->plain = true;
	}
	r->host = arena_str(a, str_cut(&host, '/'));
	set_path(a, host, r);
	r->insecure = r->insecure || registry_listed(job->insecure, r->host);
	const char *bundle = job->ca_bundle, *named = r->host;
	if (find_login(a, logins->task, logins->agent, r, e) != 0)
		return e->code;
	if (registry_leads_to_own(r->host, job->own_registry, job->masters)) {
		r->insecure = r->plain = !job->own_ca;
		bundle = job->own_ca;
		r->authorization = job->own_login;
		r->host = job->own_registry && job->own_registry[0] ? job->own_registry : strchr(r->host, ':') ? r->host
											    : arena_printf(a, "%s:5000", r->host);
	}
	bool known = r->login.basic || r->login.identity_token;
	int rc = known || strcmp(named, r->host) == 0 ? 0 : find_login(a, logins->task, logins->agent, r, e);
	return rc != 0 || r->insecure ? rc : open_tls(job, bundle, r, e);
}

/* A task's login may have expired. The agent's own login, if it has another one, is tried then. */
static void add_with_agents_login(struct arena *a, const dcos_ImageJob *job, yyjson_val *config, const struct registry_ref *ref,
				  struct str host, struct registry_list *out)
{
	const struct registry_logins logins = { .agent = config };
	const struct registry_login *tried = &out->rows[out->count - 1].login, *own = &out->rows[out->count].login;
	struct err ignored = { 0 };              /* the task's login may still work */
	int rc = add(a, job, &logins, ref, host, out, &ignored);
	bool is_other = (own->basic && !cstr_eq(own->basic, tried->basic)) || (own->identity_token && !cstr_eq(own->identity_token, tried->identity_token));
	if (rc != 0 || !is_other)
		tls_ctx_free(out->rows[--out->count].tls);
}

int registry_open(struct arena *a, const dcos_ImageJob *job, struct registry_list *out, struct err *e)
{
	struct registry_ref ref;
	struct str mirrors = str_of(job->mirrors ? job->mirrors : "");
	struct registry_logins logins = { .task = read_task_config(a, job->login, job->sandbox) };
	int rc = registry_ref_split(a, job->image, &ref, e);
	if (rc == 0)
		rc = read_config(a, job->docker_config, &logins.agent, e);
	if (rc != 0)
		return rc;
	bool hub = strcmp(ref.host, DOCKER_HUB) == 0;
	out->rows = arena_array(a, struct registry, MIRRORS_MAX + 2);
	while (rc == 0 && hub && mirrors.p && out->count < MIRRORS_MAX) {
		struct str one = str_trim(str_cut(&mirrors, '\n'));
		if (one.len > 0)
			rc = add(a, job, &logins, &ref, one, out, e);
	}
	const struct str host = hub ? STR(DOCKER_HUB_SERVER) : str_of(ref.host);
	if (rc == 0)
		rc = add(a, job, &logins, &ref, host, out, e);
	if (rc == 0 && logins.task && logins.agent)
		add_with_agents_login(a, job, logins.agent, &ref, host, out);
	return rc;
}

int registry_export_login(struct arena *a, const char *image, const char **out, struct err *e)
{
	AUTO_BUF struct buf text = BUF_INIT;
	struct registry r = { .arena = a };
	yyjson_val *config = NULL;
	char *normal;
	if (image_ref_normalize(a, str_of(image), &normal, e) != 0 || registry_ref_split(a, normal, &r.ref, e) != 0 || read_config(a, NULL, &config, e) != 0)
		return e->code;
	r.host = strcmp(r.ref.host, DOCKER_HUB) == 0 ? DOCKER_HUB_SERVER : r.ref.host;
	if (find_login(a, NULL, config, &r, e) != 0)
		return e->code;
	struct jw w = jw_start(&text);
	jw_obj(&w, NULL);
	jw_obj(&w, "auths");
	jw_obj(&w, r.host);
	jw_str(&w, "auth", r.login.basic ? r.login.basic : "");
	jw_str(&w, "identitytoken", r.login.identity_token ? r.login.identity_token : "");
	for (int depth = 3; depth > 0; depth--)
		jw_end(&w);
	*out = r.login.basic || r.login.identity_token ? arena_strdup(a, buf_cstr(&text)) : NULL;
	return 0;
}

int registry_enter_network(struct arena *a, const dcos_ImageJob *job, struct err *e)
{
	struct registry_ref ref;
	int rc = registry_ref_split(a, job->image, &ref, e);
	if (rc != 0 || !job->netns || registry_leads_to_own(ref.host, job->own_registry, job->masters))
		return rc;
	AUTO_FD int fd = open(job->netns, O_RDONLY | O_CLOEXEC);
	return fd < 0 || setns(fd, CLONE_NEWNET) != 0
		       ? err_sys(e, "enter network namespace '%s' to reach registries", job->netns)
		       : 0;
}

int registry_be_nobody(struct err *e)
{
	const unsigned id = REGISTRY_NOBODY;
	if (geteuid() != 0)
		return 0;
	if (setgroups(0, NULL) != 0 || setresgid(id, id, id) != 0 || setresuid(id, id, id) != 0)
		return err_sys(e, "drop privileges before connecting to a registry");
	return 0;
}
