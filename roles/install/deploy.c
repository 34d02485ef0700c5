/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Deploys a cluster. The steps run in sequence, each on many machines in parallel:
 *
 *   find the masters that have already joined a cluster
 *   -> install those, or else the first master, which creates the cluster
 *   -> get tokens from it -> install all other machines
 *
 * Each machine receives the executable and its token over the connection that runs the
 * installation. Finished work is detected, so an interrupted deployment can simply be repeated.
 */
#include "roles/install/deploy.h"

#include <fcntl.h>
#include <stdio.h>
#include <termios.h>

#include "gen/version.h"
#include "net/base/flag.h"
#include "net/base/time.h"
#include "net/tls/sha512_crypt.h"
#include "roles/install/genconf.h"
#include "roles/install/progress.h"
#include "roles/install/public_page.h"
#include "roles/install/web/web.h"
#include "roles/node/node.h"
#include "roles/node/identity/removed.h"

#define PASSWORD_ROUNDS 656000       /* as DC/OS */

struct deploy_config {
	char *config, *progress_dir;
	uint16_t port;
	bool web, offline, genconf, preflight, deploy, postflight, uninstall, validate, hash_password, version, verbose, yes, purge;
	bool set_password, prereqs, no_telemetry;
	char *upgrade_script;
};
#define AT(field) offsetof(struct deploy_config, field)
static const struct flag deploy_flags[] = {
	/* name              type         field              default                min max env   help */
	{ "config-yaml",     FLAG_STRING, AT(config),        CONFIG_DEFAULT,        0, 0,   NULL, "config.yaml of DC/OS' installer; alias: --config" },
	{ "validate-config", FLAG_BOOL,   AT(validate),      "false",               0, 0,   NULL, "only check config.yaml" },
	{ "genconf",         FLAG_BOOL,   AT(genconf),       "false",               0, 0,   NULL, "write genconf/serve/, for machines without SSH" },
	{ "preflight",       FLAG_BOOL,   AT(preflight),     "false",               0, 0,   NULL, "check all machines" },
	{ "deploy",          FLAG_BOOL,   AT(deploy),        "false",               0, 0,   NULL, "install all machines; safe to repeat" },
	{ "postflight",      FLAG_BOOL,   AT(postflight),    "false",               0, 0,   NULL, "check that all services are ready" },
	{ "web",             FLAG_BOOL,   AT(web),           "false",               0, 0,   NULL, "run the installer as a web page" },
	{ "port",            FLAG_PORT,   AT(port),          "9000",                1, 0,   NULL, "port of the web installer; alias: -p" },
	{ "p",               FLAG_PORT,   AT(port),          "9000",                1, 0,   NULL, "the same" },
	{ "offline",         FLAG_BOOL,   AT(offline),       "false",               0, 0,   NULL, "ignored: the installer never downloads anything" },
	{ "progress",        FLAG_STRING, AT(progress_dir),  NULL,                  0, 0,   NULL, "directory for a JSON progress file per step" },
	{ "uninstall",       FLAG_BOOL,   AT(uninstall),     "false",               0, 0,   NULL, "remove DC/OS from all machines; --purge: data too" },
	{ "purge",           FLAG_BOOL,   AT(purge),         "false",               0, 0,   NULL, "see --uninstall" },
	{ "yes",             FLAG_BOOL,   AT(yes),           "false",               0, 0,   NULL, "do not ask for confirmation" },
	{ "hash-password",   FLAG_BOOL,   AT(hash_password), "false",               0, 0,   NULL, "[PASSWORD]: print its hash (sha512-crypt)" },
	{ "set-superuser-password", FLAG_BOOL, AT(set_password), "false",           0, 0,   NULL, "[PASSWORD]: write its hash into config.yaml" },
	{ "generate-node-upgrade-script", FLAG_STRING, AT(upgrade_script), NULL,    0, 0,   NULL, "--genconf, and a script to upgrade from this version" },
	{ "install-prereqs", FLAG_BOOL,   AT(prereqs),       "false",               0, 0,   NULL, "does nothing: there are no prerequisites" },
	{ "cli-telemetry-disabled", FLAG_BOOL, AT(no_telemetry), "false",           0, 0,   NULL, "ignored: the installer sends no telemetry" },
	{ "version",         FLAG_BOOL,   AT(version),       "false",               0, 0,   NULL, "print the version as JSON" },
	{ "verbose",         FLAG_BOOL,   AT(verbose),       "false",               0, 0,   NULL, "show the full output of each machine" },
	{ "v",               FLAG_BOOL,   AT(verbose),       "false",               0, 0,   NULL, "the same" },
	FLAG_END,
};
static const struct flag *const tables[] = { deploy_flags, NULL };

bool deploy_is_meant(int argc, char **argv)
{
	static const char *const words[] = { "config", "genconf", "deploy", "postflight", "uninstall", "validate-config", "hash-password", "version", "web",
					     "set-superuser-password", "generate-node-upgrade-script", "install-prereqs", "cli-telemetry-disabled" };
	for (int i = 1; i < argc; i++)
		for (size_t w = 0; w < ARRAY_LEN(words); w++)
			if (cstr_starts(argv[i], "--") && cstr_starts(argv[i] + 2, words[w]))
				return true;
	if (argc > 2 && (strcmp(argv[1], "-v") == 0 || strcmp(argv[1], "--verbose") == 0 ||
			 strcmp(argv[1], "--offline") == 0))
		return true;
	/*
	 * --preflight checks only this machine if it follows master or agent, or if it is alone and
	 * there is no config.yaml.
	 */
	return argc > 1 && strcmp(argv[1], "--preflight") == 0 && ((argc > 2 && argv[2][0] == '-') || access(CONFIG_DEFAULT, F_OK) == 0);
}

/* ---- remote commands ---- */

/*
 * The state of the masters before the deployment. A cluster keeps its version: installed machines
 * keep theirs (install.c), and new ones fetch it from the first master.
 */
struct found {
	bool joined[SITE_HOSTS_MAX];
	bool namesake[SITE_HOSTS_MAX];   /* a master whose host name another master has too */
	size_t first;                    /* the first joined master; 0 for a new cluster */
	char version[PACKAGE_ID_MAX];    /* its version; "": same as the installer */
	size_t public;                   /* the master with public_ip_address on an interface; else 0 */
};

static const char *with_executable(struct arena *a, const struct site *s, const char *setup,
				   const char *flags)
{
	AUTO_BUF struct buf b = BUF_INIT;
	buf_printf(&b, "install %s", flags);
	for (size_t i = 0; i < SITE_FILES; i++)
		if (s->files[i])
			buf_printf(&b, " --%s $tmp/%s", site_file_names[i], site_file_names[i]);
	return remote_with_file(a, s, setup, buf_cstr(&b));
}

static const char *fetch_version(struct arena *a, const struct site *s, const struct found *f)
{
	if (!f->version[0])
		return "";
	return arena_printf(a, "[ -e " EXECUTABLE " ] || { "
			    "no_proxy=\\* $tmp/dcos-node pkgpanda fetch --repository-url=http://%s %s; "
			    "cp " PACKAGES_DIR "/%s/bin/dcos-node $tmp/; }; ",
			    s->hosts[f->first].ip, f->version, f->version);
}

/* Without --no-public, a public agent would keep its setting and report success. */
static const char *kind_word(enum machine_kind k)
{
	return has_master(k) ? machine_kind_word(k) : k == MACHINE_AGENT ? "agent --no-public" : "agent --public";
}

static const char *common_flags(struct arena *a, const struct site *s, const struct site_host *h)
{
	const char *ip = s->files[SITE_IP_DETECT] ? "" : arena_printf(a, " --ip %s", h->ip);
	return arena_printf(a, "%s %s%s", kind_word(h->kind), remote_site_flags(a, s, true), ip);
}

/* An existing cluster may have no logins, whatever config.yaml says, so it stays as it is. */
static const char *page_flags(struct arena *a, const struct site *s, const struct found *f, size_t host)
{
	return host == f->public && !f->joined[f->first] ? public_page_flags(a, s, &s->hosts[host]) : "";
}

/* A master that has already joined also gets the addresses, which may have changed. */
static const char *join_flags(struct arena *a, const struct site *s, const struct site_host *h, bool again)
{
	AUTO_BUF struct buf b = BUF_INIT;
	buf_printf(&b, "%s %s --masters ", common_flags(a, s, h), again ? "" : "--join -");
	for (size_t i = 0, n = 0; i < s->master_count; i++)
		if (&s->hosts[i] != h)
			buf_printf(&b, "%s%s", n++ > 0 ? "," : "", s->hosts[i].ip);
	return arena_strdup(a, buf_cstr(&b));
}

/* ---- one step on many machines ---- */

static void free_jobs(struct remote_job *jobs, size_t count, bool verbose)
{
	for (size_t i = 0; i < count; i++) {
		if (verbose && jobs[i].output.len > 0)
			printf("---- %s\n%s\n", jobs[i].host->ip, buf_cstr(&jobs[i].output));
		buf_fini(&jobs[i].output);
		if (jobs[i].input_fd >= 0)
			(void)close(jobs[i].input_fd);
	}
	free(jobs);
}

static struct remote_job *new_jobs(const struct site *s)
{
	struct remote_job *jobs = xcalloc(s->count, sizeof(*jobs));
	for (size_t i = 0; i < s->count; i++)
		jobs[i] = (struct remote_job){ .host = &s->hosts[i], .input_fd = -1 };
	return jobs;
}

static int summary(size_t failed, size_t all, const char *remedy, struct err *e)
{
	if (failed == 0)
		return 0;
	return err_set(e, E_IO, "%zu of %zu %s failed, see above; %s", failed, COUNT_MACHINES(all), remedy);
}

struct step {
	const char *action, *title;
	const char *command;           /* NULL: the checks for each machine's kind */
	bool executable;               /* send the executable too */
	const char *remedy;
};

static const char *preflight_command(struct arena *a, const struct site *s, enum machine_kind k)
{
	return with_executable(a, s, "", arena_printf(a, "%s --preflight", kind_word(k)));
}

static int step_on_all(const struct deploy_config *c, const struct site *s, const struct step *step, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct remote_job *jobs = new_jobs(s);
	struct site_progress progress;
	int rc = 0;
	printf("%s %zu %s\n", step->title, COUNT_MACHINES(s->count));
	for (size_t i = 0; i < s->count; i++) {
		jobs[i].command = step->command ? step->command : preflight_command(&a, s, s->hosts[i].kind);
		if (step->executable && i == 0)
			rc = remote_input(s, STR(""), "/proc/self/exe", &jobs[i].input_fd, e);
		else if (step->executable && rc == 0)
			jobs[i].input_fd = fcntl(jobs[0].input_fd, F_DUPFD_CLOEXEC, 0);
	}
	site_progress_begin(&progress, s, step->action, c->progress_dir);
	if (rc == 0)
		rc = summary(remote_run(s, jobs, s->count, &progress.watch), s->count, step->remedy, e);
	site_progress_end(&progress);
	free_jobs(jobs, s->count, c->verbose);
	return rc;
}

/* ---- deploy ---- */

/*
 * Prints "named HOST-NAME", "owns ADDRESS…" and, on a joined master, "joined CA-KEY-CHECKSUM
 * ACTIVE-VERSION-LINK".
 */
#define LOOK_SCRIPT \
	"echo named $(uname -n); " \
	"echo owns $(grep -B1 '/32 host LOCAL' /proc/net/fib_trie | tr -cd '0-9.\\n'); " \
	"cd " STATE_DIR " 2>/dev/null && test -e identity/cert.pem && test -e identity/ca.key && " \
	"test ! -e " MASTER_EXCLUDED_FILE " && set -- $(cksum <identity/ca.key) && " \
	"echo joined $1 $(readlink " ACTIVE_DIR "/dcos-node); exit 0"

static int note_version(struct str link, struct found *f, struct err *e)
{
	char digest[PACKAGE_DIGEST_MAX];
	struct str id = str_from(link, (size_t)(str_rfind(link, '/') + 1));
	int rc = package_digest("/proc/self/exe", digest, e);
	if (rc != 0 || !version_id_ok(id) || !str_put(f->version, sizeof(f->version), id))
		return rc;
	if (version_has_digest(f->version, digest))
		f->version[0] = '\0';
	else
		printf("The cluster keeps its version, %s, which differs from this installer's; "
		       "use `dcos-node upgrade FILE --all` to change it.\n",
		       f->version);
	return 0;
}

/* The rest of the line after `word` in the output of LOOK_SCRIPT; .p is NULL if there is none. */
static struct str looked_up(struct remote_job *j, const char *word)
{
	const char *at = j->status == 0 ? strstr(buf_cstr(&j->output), word) : NULL;
	if (!at)
		return (struct str){ NULL, 0 };
	at += strlen(word);
	return str_n(at, strcspn(at, "\r\n"));
}

/* Machines made from one image often share a host name, but each master needs a name of its own. */
static void note_namesakes(const struct site *s, struct remote_job *jobs, struct found *f)
{
	for (size_t i = 0; i < s->master_count; i++) {
		struct str name = looked_up(&jobs[i], "named ");
		for (size_t k = 0; k < i && name.p; k++)
			if (str_eq(name, looked_up(&jobs[k], "named ")))
				f->namesake[i] = f->namesake[k] = true;
	}
}

static void note_public(const struct site *s, struct remote_job *jobs, struct found *f)
{
	const char *address = public_page_address(s);
	for (size_t i = 0; i < s->master_count && address; i++)
		for (struct str rest = looked_up(&jobs[i], "owns "); rest.p;)
			if (str_eq_c(str_cut(&rest, ' '), address))
				f->public = i;
}

/* Record which masters have joined. Masters of one cluster share the CA key. */
static int note_joined(const struct site *s, struct remote_job *jobs, struct found *f, struct err *e)
{
	struct str key = { NULL, 0 }, link = STR("");
	for (size_t i = 0; i < s->master_count; i++) {
		struct str rest = looked_up(&jobs[i], "joined ");
		if (!rest.p)
			continue;
		struct str own_key = str_cut(&rest, ' ');
		f->joined[i] = true;
		if (!key.p) {
			key = own_key;
			link = rest.p ? rest : link;
			f->first = i;
		} else if (!str_eq(own_key, key)) {
			return err_set(e, E_CONFLICT, "%s and %s are masters of different clusters; "
				       "correct master_list, or delete the other cluster's data with "
				       "`dcos-node uninstall --purge` on its master. Nothing was changed",
				       s->hosts[f->first].ip, s->hosts[i].ip);
		}
	}
	if (key.p && link.len == 0)
		printf(KEPT_LINE " on %s, so its apps and logins return. For a new cluster, run "
		       "`dcos-node install --config config.yaml --uninstall --purge`, which deletes all data, "
		       "and install again.\n", s->hosts[f->first].ip);
	return note_version(link, f, e);
}

/* A cluster is created only if every master reports that it belongs to none. */
static int look(const struct site *s, struct remote_watch *watch, struct found *f, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct remote_job *jobs = new_jobs(s);
	for (size_t i = 0; i < s->master_count; i++)
		jobs[i].command = remote_as_root(&a, LOOK_SCRIPT);
	(void)remote_run(s, jobs, s->master_count, NULL);
	note_namesakes(s, jobs, f);
	note_public(s, jobs, f);
	int rc = note_joined(s, jobs, f, e);
	for (size_t i = 0; i < s->master_count && !f->joined[f->first]; i++) {
		if (jobs[i].status == 0)
			continue;
		watch->started(watch, &jobs[i]);
		watch->ended(watch, &jobs[i]);
		rc = err_set(e, E_IO,
			     "cannot check whether master %s already belongs to a cluster, so no "
			     "cluster was created; fix it and repeat this command",
			     s->hosts[i].ip);
	}
	free_jobs(jobs, s->count, false);
	return rc;
}

/* Print the administrator's login of a new cluster. */
static void print_login(const struct buf *output)
{
	for (struct str rest = buf_view(output); rest.p && rest.len > 0;) {
		struct str line = str_cut(&rest, '\n');
		if (str_starts(line, STR(REMOTE_LOGIN_LINE)))
			printf(STR_FMT "\n", STR_ARG(line));
	}
	(void)fflush(stdout);                    /* shown only once; later steps may be interrupted */
}

/*
 * Install the first master, or all joined masters together: after an outage or an address change
 * they may need each other to become ready. Failure of the first is an error; *out_failed counts
 * the failures of the others.
 */
static int install_first(const struct site *s, const struct found *f, struct remote_watch *watch,
			 bool verbose, size_t *out_failed, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct remote_job *jobs = new_jobs(s);
	size_t first = f->first;
	int rc = 0;
	for (size_t i = 0; i < s->master_count && rc == 0; i++) {
		const struct site_host *h = &s->hosts[i];
		if (i != first && !f->joined[i])
			continue;
		bool founds = !f->joined[i] && s->superuser;
		const char *flags = i == first ? common_flags(&a, s, h) : join_flags(&a, s, h, true);
		flags = arena_printf(&a, "%s%s%s", flags, page_flags(&a, s, f, i), founds ? " --superuser -" : "");
		jobs[i].command = with_executable(&a, s, "", flags);
		rc = remote_input(s, str_of(founds ? s->superuser : ""), "/proc/self/exe",
				  &jobs[i].input_fd, e);
	}
	if (rc == 0)
		*out_failed = remote_run(s, jobs, s->master_count, watch);
	if (rc == 0 && jobs[first].status != 0)
		rc = err_set(e, E_IO, "the first master, %s, could not be installed: %s", s->hosts[first].ip, remote_reason(&a, &jobs[first]));
	if (rc == 0)
		print_login(&jobs[first].output);
	free_jobs(jobs, s->count, verbose);
	return rc;
}

/* The lasting token may have been revoked. */
#define AGENT_TOKEN_SCRIPT \
	"case $(" EXECUTABLE " master tokens --json 2>/dev/null) in '' | *lasting*) life= ;; *) life=--expires=1hrs ;; esac; " \
	EXECUTABLE " install token agent $life | cat; "

/* Get tokens, one per line: the agent token, then one for each joining master. */
static int get_tokens(const struct site *s, size_t first, size_t masters, struct arena *a, struct str *out, struct err *e)
{
	struct remote_job *jobs = new_jobs(s);
	int rc = 0;
	jobs[first].command = remote_as_root(a, arena_printf(a, "set -e; " AGENT_TOKEN_SCRIPT "i=0; "
		"while [ $i -lt %zu ]; do " EXECUTABLE " install token master | cat; i=$((i + 1)); done", masters));
	if (remote_run(s, &jobs[first], 1, NULL) > 0)
		rc = err_set(e, E_IO, "cannot get join tokens from master %s: %s",
			     s->hosts[first].ip, remote_reason(a, &jobs[first]));
	AUTO_BUF struct buf tokens = BUF_INIT;
	for (struct str rest = buf_view(&jobs[first].output); rest.p && rest.len > 0;) {
		struct str line = str_cut(&rest, '\n');
		if (str_starts(line, STR("dcos")))       /* skip other output of ssh and the shell */
			buf_printf(&tokens, STR_FMT "\n", STR_ARG(line));
	}
	*out = str_of(arena_strdup(a, buf_cstr(&tokens)));
	free_jobs(jobs, s->count, false);
	return rc;
}

static int install_others(const struct site *s, const struct found *f, struct remote_watch *watch,
			  bool verbose, size_t failed, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct remote_job *jobs = new_jobs(s);
	struct str tokens = { NULL, 0 };
	size_t new_masters = 0;
	for (size_t i = 0; i < s->master_count; i++)
		new_masters += i != f->first && !f->joined[i];
	int rc = get_tokens(s, f->first, new_masters, &a, &tokens, e);
	struct str agent_token = str_cut(&tokens, '\n');
	for (size_t i = 0; i < s->count && rc == 0; i++) {
		const struct site_host *h = &s->hosts[i];
		if (i == f->first || f->joined[i])
			continue;
		struct str token = has_master(h->kind) ? str_cut(&tokens, '\n') : agent_token;
		const char *flags = arena_printf(&a, "%s%s", join_flags(&a, s, h, false), page_flags(&a, s, f, i));
		if (f->namesake[i])
			flags = arena_printf(&a, "%s --node master-%s", flags, h->ip);
		jobs[i].command = with_executable(&a, s, fetch_version(&a, s, f), flags);
		rc = remote_input(s, token, "/proc/self/exe", &jobs[i].input_fd, e);
	}
	if (rc == 0)
		rc = summary(failed + remote_run(s, jobs, s->count, watch), s->count, "fix them and repeat this command", e);
	free_jobs(jobs, s->count, verbose);
	return rc;
}

/* A master that was replaced in config.yaml still counts as a down voter until it is removed. */
static void print_dead_masters(const struct site *s, size_t first)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct remote_job *jobs = new_jobs(s);
	jobs[first].command = remote_as_root(&a, EXECUTABLE " master members 2>&1");
	(void)remote_run(s, &jobs[first], 1, NULL);
	for (struct str rest = buf_view(&jobs[first].output); rest.p && rest.len > 0;) {
		AUTO_FREE char *line = str_dup(str_cut(&rest, '\n'));
		if (cstr_starts(line, "warning: ") && strstr(line, " is down; "))
			printf("%s\n", line);
	}
	free_jobs(jobs, s->count, false);
}

static int deploy(const struct deploy_config *c, const struct site *s, struct err *e)
{
	struct found f = { .first = 0 };
	size_t failed = 0;
	int64_t begin = time_now_us();
	struct site_progress progress;
	printf("Installing %zu %s\n", COUNT_MACHINES(s->count));
	site_progress_begin(&progress, s, "deploy", c->progress_dir);
	int rc = look(s, &progress.watch, &f, e);
	if (rc == 0)
		rc = install_first(s, &f, &progress.watch, c->verbose, &failed, e);
	if (rc == 0 && s->count > 1)
		rc = install_others(s, &f, &progress.watch, c->verbose, failed, e);
	site_progress_end(&progress);
	if (rc != 0)
		return rc;
	printf("Cluster '%s' is ready after %.1f s: %s://%s/\n", s->cluster,
	       (double)(time_now_us() - begin) / 1e6,
	       strcmp(s->security, "disabled") == 0 ? "http" : "https", s->hosts[f.first].ip);
	if (s->superuser && f.joined[f.first])
		printf("superuser_username and superuser_password_hash apply only to a new cluster; "
		       "to change a login, use `dcos security org users`.\n");
	print_dead_masters(s, f.first);
	return 0;
}

/* ---- local steps ---- */

static bool uses_ssh(const struct deploy_config *c)
{
	bool files = c->genconf || c->upgrade_script;
	bool asked = c->preflight || c->deploy || c->postflight || c->uninstall;
	return !c->validate && (asked || !files);
}

/* Without SSH, a load balancer can replace master_list, and --genconf needs no key. */
static bool matters(const struct deploy_config *c, const struct site *s, const char *key)
{
	return uses_ssh(c) || !((s->balancer && strcmp(key, "master_list") == 0) ||
				(!c->validate && strcmp(key, "ssh_key_path") == 0));
}

static int validate(const struct deploy_config *c, const struct site *s,
		    const struct site_problems *p, struct err *e)
{
	int rc = 0;
	for (size_t i = 0; i < p->count; i++) {
		if (!matters(c, s, p->rows[i].key))
			continue;
		printf("%s: %s\n", p->rows[i].key, p->rows[i].message);
		rc = err_set(e, E_INVALID, "%s cannot be used; correct the keys above", c->config);
	}
	return rc;
}

static int read_password(char *out, size_t size, struct err *e)
{
	struct termios before, quiet;
	bool tty = tcgetattr(STDIN_FILENO, &before) == 0;
	if (tty) {
		quiet = before;
		quiet.c_lflag &= ~(tcflag_t)ECHO;
		(void)fputs("Password: ", stderr);
		(void)tcsetattr(STDIN_FILENO, TCSANOW, &quiet);
	}
	bool ok = fgets(out, (int)size, stdin);
	if (tty) {
		(void)tcsetattr(STDIN_FILENO, TCSANOW, &before);
		(void)fputc('\n', stderr);
	}
	out[ok ? strcspn(out, "\r\n") : 0] = '\0';
	return out[0] ? 0 : err_set(e, E_USAGE, "no password was given");
}

/* Hash `given`, or prompt for a password if it is NULL. */
static int hash_password(const char *given, char hash[SHA512_CRYPT_TEXT], struct err *e)
{
	char password[SHA512_CRYPT_PASSWORD_MAX + 2], setting[SHA512_CRYPT_TEXT];
	int rc = given ? 0 : read_password(password, sizeof(password), e);
	if (rc != 0)
		return rc;
	sha512_crypt_setting(PASSWORD_ROUNDS, setting);
	if (!sha512_crypt(str_of(given ? given : password), str_of(setting), hash))
		return err_set(e, E_USAGE, "the password is longer than %d characters", SHA512_CRYPT_PASSWORD_MAX);
	return 0;
}

/* Store the password hash in config.yaml and keep all other lines. */
static int set_password(const char *config, const char *given, struct err *e)
{
	char hash[SHA512_CRYPT_TEXT];
	AUTO_FREE char *text = NULL;
	AUTO_BUF struct buf out = BUF_INIT;
	bool named = false;
	int rc = file_read(config, &text, e);
	if (rc == 0)
		rc = hash_password(given, hash, e);
	if (rc != 0)
		return rc;
	for (struct str rest = str_of(text); rest.p && rest.len > 0;) {
		struct str line = str_cut(&rest, '\n');
		named |= str_starts(line, STR("superuser_username:"));
		if (!str_starts(line, STR("superuser_password_hash:")))
			buf_printf(&out, STR_FMT "\n", STR_ARG(line));
	}
	buf_printf(&out, "%ssuperuser_password_hash: %s\n", named ? "" : "superuser_username: admin\n", hash);
	rc = file_write(config, 0600, buf_view(&out), e);
	if (rc == 0)
		printf("Wrote the password hash to %s.\n", config);
	return rc;
}

static bool confirmed(const struct deploy_config *c)
{
	char line[16] = "";
	if (c->yes)
		return true;
	printf("This ends all tasks and removes DC/OS%s from all machines. Are you ABSOLUTELY sure? [yes/no] ", c->purge ? " and all data" : "");
	(void)fflush(stdout);
	return fgets(line, sizeof(line), stdin) && strcmp(line, "yes\n") == 0;
}

/* An earlier uninstall may have left data but no executable, so --purge brings one. */
static const char *uninstall_command(struct arena *a, const struct site *s, bool purge)
{
	static const char setup[] =
		"[ ! -e " EXECUTABLE " ] || { " EXECUTABLE " uninstall --force --purge; exit; }; "
		"[ -e " STATE_DIR " ] || exit 0; ";
	if (purge)
		return remote_with_file(a, s, setup, "uninstall --force --purge");
	return remote_as_root(a, "test ! -e " EXECUTABLE " || " EXECUTABLE " uninstall --force");
}

static int steps(const struct deploy_config *c, const struct site *s, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct step preflight = {
		"preflight", "Checking", NULL, true, "fix them and repeat this command",
	};
	const struct step postflight = {
		"postflight",
		"Checking the services of",
		remote_as_root(&a, EXECUTABLE " services status"),
		false,
		"run `dcos-node services` there for details",
	};
	const struct step uninstall = {
		"uninstall", "Removing DC/OS from",
		uninstall_command(&a, s, c->purge), c->purge, "repeat this command",
	};
	bool files = c->genconf || c->upgrade_script, all = !files && !c->preflight && !c->deploy && !c->postflight && !c->uninstall;
	int rc = files ? genconf(s, c->upgrade_script, e) : 0;
	if (rc == 0 && (c->preflight || all))
		rc = step_on_all(c, s, &preflight, e);
	if (rc == 0 && (c->deploy || all))
		rc = deploy(c, s, e);
	if (rc == 0 && (c->postflight || all))
		rc = step_on_all(c, s, &postflight, e);
	if (rc == 0 && (c->postflight || all))
		public_page_try(s);
	if (rc == 0 && c->uninstall && !confirmed(c))
		return err_set(e, E_USAGE, "nothing was removed");
	if (rc == 0 && c->uninstall)
		rc = step_on_all(c, s, &uninstall, e);
	return rc;
}

static int run(const struct deploy_config *c, int argc, char **argv, struct err *e)
{
	struct site s;
	struct site_problems problems;
	if (c->version) {
		printf("{\n  \"variant\": \"\",\n  \"version\": \"%s\"\n}\n", DCOS_NODE_VERSION);
		return 0;
	}
	if (c->hash_password) {
		char hash[SHA512_CRYPT_TEXT];
		int rc = hash_password(argc > 0 ? argv[0] : NULL, hash, e);
		if (rc == 0)
			printf("%s\n", hash);
		return rc;
	}
	if (c->set_password)
		return set_password(c->config, argc > 0 ? argv[0] : NULL, e);
	if (argc > 0)
		return err_set(e, E_USAGE, "unexpected argument '%s': list the machines in config.yaml", argv[0]);
	if (c->web)
		return web_run(c->config, c->port, c->verbose, e);
	if (c->prereqs) {
		printf("Nothing to install: dcos-node has no prerequisites.\n");
		return 0;
	}
	int rc = site_read(&s, c->config, &problems, e);
	if (rc == 0)
		rc = validate(c, &s, &problems, e);
	if (rc == 0 && s.note && !c->uninstall)
		printf("%s: %s\n", c->config, s.note);
	if (rc == 0 && s.twice)
		printf("%s: %s\n", c->config, s.twice);
	if (rc == 0 && s.unused && !c->uninstall)
		printf("%s: these keys are ignored: %s\n%s", c->config, s.unused, s.advice);
	if (rc == 0 && !c->validate)
		rc = steps(c, &s, e);
	site_fini(&s);
	return rc;
}

void rename_config_flag(int argc, char **argv)
{
	for (int i = 1; i < argc; i++)
		if (strcmp(argv[i], "--config") == 0 || cstr_starts(argv[i], "--config="))
			argv[i] = xasprintf("--config-yaml%s", argv[i] + strlen("--config"));
}

int deploy_main(int argc, char **argv)
{
	struct deploy_config c = { 0 };
	struct err e = { 0 };
	int argi;
	rename_config_flag(argc, argv);
	int rc = flag_parse(tables, &c, argc - 1, argv + 1, true, &argi, &e);
	if (rc == 0)
		rc = run(&c, argc - 1 - argi, argv + 1 + argi, &e);
	flag_free(tables, &c);
	return rc == 0 ? 0 : node_die("install", &e);
}

void deploy_help(struct buf *out)
{
	buf_puts(out, "\nInstall many machines over SSH:\n\n"
		      "Usage: dcos-node install --config config.yaml [STEP…]       default: preflight, deploy, postflight\n\n");
	flag_help(tables, out);
}
