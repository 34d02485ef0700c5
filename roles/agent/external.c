/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Mounts and unmounts external volumes, see external.h. A volume that may be mounted has a file in
 * WORK_DIR/external, so that the agent can unmount it after a crash.
 */
#include "roles/agent/external.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <sys/mount.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/http/http.h"
#include "net/json.h"
#include "roles/agent/host/job.h"
#include "roles/data/volume_names.h"
#include "roles/node/rehearsal.h"
#include "roles/roles.h"

#define ANSWER_BYTES_MAX (64 * KIB)
#define PLUGIN_US (5 * MINUTE)           /* attaching a cloud disk takes a minute or two */
#define RETRY_US (30 * SEC)              /* after a failed unmount */
#define KEY_MAX 240                      /* the key is part of a file name */

enum external_state {
	EXTERNAL_ABSENT, EXTERNAL_MOUNTING, EXTERNAL_MOUNTED, EXTERNAL_UNMOUNTING, EXTERNAL_DOUBTFUL,
};

struct external {
	struct list link;                /* in agent->external */
	struct agent *agent;             /* borrowed */
	char *key, *driver, *name;       /* key: "DRIVER,NAME", escaped */
	char *options;                   /* a JSON object */
	bool exclusive;
	bool taken;                      /* a container has had this mount for itself */
	bool stale;                      /* recovered without a running user: a reboot may have unmounted it */
	char *mountpoint;                /* NULL: certainly not mounted */
	enum external_state state;
	struct host_job *job;                 /* the running plugin */
	struct loop_timer retry;
	void (*wake)(struct container *c);       /* for ended containers that wait for the unmount */
};

/* ---- names and files ---- */

static char *path_of(const struct external *x, const char *suffix)
{
	return xasprintf("%s/external/%s%s", x->agent->config.work_dir, x->key, suffix);
}

static char *key_of(const char *driver, const char *name)
{
	AUTO_BUF struct buf out = BUF_INIT;
	url_encode(&out, str_of(driver));
	buf_puts(&out, ",");
	url_encode(&out, str_of(name));
	return xstrdup(buf_cstr(&out));
}

static const mesos_v1_Volume_Source_DockerVolume *external_of(const mesos_v1_Volume *v)
{
	if (volume_name_of_mount(v))
		return NULL;             /* a directory of this agent: volumes_find_named */
	return v->source && v->source->type == mesos_v1_Volume_Source_Type_DOCKER_VOLUME ? v->source->docker_volume : NULL;
}

static struct external *find(const struct agent *a, const char *key)
{
	list_each(&a->external, it) {
		struct external *x = list_entry(it, struct external, link);
		if (strcmp(x->key, key) == 0)
			return x;
	}
	return NULL;
}

static struct external *find_volume(const struct agent *a, const mesos_v1_Volume_Source_DockerVolume *v)
{
	AUTO_FREE char *key = key_of(v->driver ? v->driver : "", v->name);
	return find(a, key);
}

/* Returns the container's definition of the volume, or NULL if it does not use it. */
static const mesos_v1_Volume_Source_DockerVolume *use_of(const struct container *c,
							 const struct external *x)
{
	const mesos_v1_ContainerInfo *info = c->info->container;
	for (size_t i = 0; info && i < info->volumes_count; i++) {
		const mesos_v1_Volume_Source_DockerVolume *v = external_of(&info->volumes[i]);
		if (v && find_volume(c->agent, v) == x)
			return v;
	}
	return NULL;
}

static bool is_exclusive(const mesos_v1_Volume_Source_DockerVolume *v)
{
	const mesos_v1_Parameters *p = v ? v->driver_options : NULL;
	for (size_t i = 0; p && i < p->parameter_count; i++)
		if (strcmp(p->parameter[i].key, EXTERNAL_EXCLUSIVE) == 0)
			return strcmp(p->parameter[i].value, "true") == 0;
	return false;
}

/*
 * A task that Marathon gave up while this machine was lost may still run when the next one arrives.
 * Its mount is no use to the next one either: another machine may have had the volume meanwhile.
 */
static bool needs_next_mount(const struct container *c, const struct external *x)
{
	return c->phase == CONTAINER_PREPARING && (x->stale || (x->taken && is_exclusive(use_of(c, x))));
}

static bool is_used(const struct external *x)
{
	map_each(&x->agent->by_container, row) {
		const struct container *c = row->value;
		if (c->phase != CONTAINER_ENDED && use_of(c, x) && !needs_next_mount(c, x))
			return true;
	}
	return false;
}

/* Whether a container that was started, and has not ended, wants the volume for itself. */
static bool is_held(const struct external *x)
{
	map_each(&x->agent->by_container, row) {
		const struct container *c = row->value;
		if (c->phase != CONTAINER_PREPARING && c->phase != CONTAINER_ENDED && is_exclusive(use_of(c, x)))
			return true;
	}
	return false;
}

static bool waits(const struct container *c) { return c->volumes_ready && c->phase == CONTAINER_PREPARING; }

static struct container *next_waiting(const struct external *x)
{
	map_each(&x->agent->by_container, row) {
		struct container *c = row->value;
		if (waits(c) && use_of(c, x))
			return c;
	}
	return NULL;
}

static void wake_ended(const struct external *x)
{
	map_each(&x->agent->by_container, row) {
		struct container *c = row->value;
		if (x->wake && c->phase == CONTAINER_ENDED && use_of(c, x))
			x->wake(c);
	}
}

static void external_free(struct external *x)
{
	AUTO_FREE char *claim = path_of(x, ".json");
	AUTO_FREE char *target = path_of(x, ".mnt");
	assert(!x->job && x->state == EXTERNAL_ABSENT);
	(void)unlink(claim);
	(void)rmdir(target);                     /* fails if a plugin left files: keep them */
	loop_timer_stop(&x->retry);
	list_remove(&x->link);
	free(x->key);
	free(x->driver);
	free(x->name);
	free(x->options);
	free(x->mountpoint);
	free(x);
}

/* ---- the plugin ---- */

/* Consumes Marathon's `exclusive` option and keeps the others for the plugin. */
static void read_options(struct external *x, const mesos_v1_Volume_Source_DockerVolume *v)
{
	const mesos_v1_Parameters *p = v->driver_options;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	x->exclusive = is_exclusive(v);
	jw_obj(&w, NULL);
	for (size_t i = 0; p && i < p->parameter_count; i++)
		if (strcmp(p->parameter[i].key, EXTERNAL_EXCLUSIVE) != 0)
			jw_str(&w, p->parameter[i].key, p->parameter[i].value);
	jw_end(&w);
	free(x->options);
	x->options = xstrdup(buf_cstr(&out));
}

static void write_request(const struct external *x, const char *action, struct buf *out)
{
	AUTO_FREE char *target = path_of(x, ".mnt");
	struct jw w = jw_start(out);
	jw_obj(&w, NULL);
	jw_str(&w, "action", action);
	jw_str(&w, "driver", x->driver);
	jw_str(&w, "name", x->name);
	jw_raw(&w, "options", str_of(x->options));
	jw_bool(&w, "exclusive", x->exclusive);
	jw_str(&w, "node", x->agent->node.ip);
	jw_str(&w, "target", target);
	if (x->mountpoint)
		jw_str(&w, "mountpoint", x->mountpoint);
	jw_end(&w);
}

static int write_claim(const struct external *x, struct err *e)
{
	AUTO_BUF struct buf text = BUF_INIT;
	AUTO_FREE char *claim = path_of(x, ".json");
	AUTO_FREE char *target = path_of(x, ".mnt");
	write_request(x, "mount", &text);
	int rc = x->mountpoint ? 0 : node_mkdirs(target, 0755, e);       /* a look at a dead mount would hang */
	return rc == 0 ? file_write(claim, 0600, buf_view(&text), e) : rc;
}

static void on_retry(struct loop_timer *t) { external_step(container_of(t, struct external, retry)->agent); }

/* The plugin failed halfway, so the mount point may be an empty directory of this machine. */
static void doubt(struct external *x)
{
	x->state = EXTERNAL_DOUBTFUL;
	loop_timer_start(x->agent->node.loop, &x->retry, RETRY_US, on_retry);
}

static char *mountpoint_of(const struct external *x, struct str answer, struct err *e)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	if (str_trim(answer).len > 0 && json_parse(answer.p, answer.len, &doc, e) != 0) {
		(void)err_wrap(e, "the output of volume plugin '%s'", x->driver);
		return NULL;
	}
	const char *at = json_str(doc ? yyjson_doc_get_root(doc) : NULL, "mountpoint", NULL);
	if (at && at[0] != '/')
		(void)err_set(e, E_MALFORMED,
			      "volume plugin '%s' returned mount point '%s', which is not an "
			      "absolute path",
			      x->driver, at);
	return e->code != 0 ? NULL : at ? xstrdup(at) : path_of(x, ".mnt");
}

static void on_mounted(void *arg, struct str out, const struct err *failed)
{
	struct external *x = arg;
	struct agent *a = x->agent;
	struct err e = *failed;
	assert(x->state == EXTERNAL_MOUNTING);
	bool ran = MOVE(x->job) != NULL;
	char *at = e.code == 0 ? mountpoint_of(x, out, &e) : NULL;
	x->state = at ? EXTERNAL_MOUNTED : EXTERNAL_ABSENT;
	if (at) {
		free(x->mountpoint);
		x->mountpoint = at;
	} else if (x->mountpoint) {
		doubt(x);
	} else if (ran) {                        /* it may have attached the volume: unmount at once */
		x->mountpoint = path_of(x, ".mnt");
		x->state = EXTERNAL_DOUBTFUL;
	}
	LOG(INFO, at ? "external volume mounted" : "external volume not mounted",
	    "driver=%s name=%s at=%s", x->driver, x->name, at ? at : "");
	if (e.code != 0)
		(void)err_wrap(&e, "mount volume '%s' of driver '%s'", x->name, x->driver);
	else if (write_claim(x, &e) != 0)
		LOG(WARN, "mount point of a volume not recorded", "name=%s error=\"%s\"", x->name, e.text);
	for (struct container *c; !at && (c = next_waiting(x)); )
		(*MOVE(c->volumes_ready))(c, &e);
	wake_ended(x);
	external_step(a);
}

static void on_unmounted(void *arg, struct str out UNUSED, const struct err *e)
{
	struct external *x = arg;
	assert(x->state == EXTERNAL_UNMOUNTING && x->mountpoint);
	x->job = NULL;
	wake_ended(x);
	if (e->code != 0) {
		LOG(WARN, "external volume not unmounted, trying again", "driver=%s name=%s error=\"%s\"", x->driver, x->name, e->text);
		doubt(x);
		external_step(x->agent);
		return;
	}
	LOG(INFO, "external volume unmounted", "driver=%s name=%s", x->driver, x->name);
	free(MOVE(x->mountpoint));
	x->state = EXTERNAL_ABSENT;
	external_step(x->agent);
}

static int start_job(struct external *x, char *const *argv, const char *path, struct str input, void (*done)(void *, struct str, const struct err *),
		     struct err *e)
{
	struct job_spec spec = { .path = path, .argv = argv, .input = input, .output_max = ANSWER_BYTES_MAX, .timeout_us = PLUGIN_US,
				 .what = "the volume plugin", .done = done, .arg = x };
	x->job = job_start(x->agent->node.loop, &spec, e);
	return x->job ? 0 : e->code;
}

static int run_plugin(struct external *x, const char *action, void (*done)(void *, struct str, const struct err *), struct err *e)
{
	AUTO_BUF struct buf request = BUF_INIT;
	AUTO_FREE char *path = xasprintf("%s/%s", x->agent->config.volume_plugins_dir, x->driver);
	char *argv[] = { x->driver, (char *)action, NULL };
	if (x->driver[0] == '\0' || x->driver[0] == '.' || strchr(x->driver, '/') || access(path, X_OK) != 0)
		return err_set(e, E_UNSUPPORTED,
			       "volume driver '%s' is not installed on this agent: expected the "
			       "program %s",
			       x->driver, path);
	write_request(x, action, &request);
	return start_job(x, argv, path, buf_view(&request), done, e);
}

/*
 * ---- NFS: uses the host's mount program, which negotiates versions and resolves the server ----
 */

static bool is_nfs(const struct external *x) { return strcmp(x->driver, "nfs") == 0; }

static int mount_nfs(struct external *x, struct err *e)
{
	AUTO_BUF struct buf options = BUF_INIT;
	AUTO_JSON yyjson_doc *doc = yyjson_read(x->options, strlen(x->options), 0);
	AUTO_FREE char *target = path_of(x, ".mnt");
	yyjson_val *key;
	yyjson_obj_iter it;
	yyjson_obj_iter_init(doc ? yyjson_doc_get_root(doc) : NULL, &it);
	while ((key = yyjson_obj_iter_next(&it))) {
		const char *name = yyjson_get_str(key), *value = yyjson_get_str(yyjson_obj_iter_get_val(key));
		if (strcmp(name, "size") != 0)      /* Marathon's option, not a mount option */
			buf_printf(&options, "%s%s%s,", name, value && *value ? "=" : "", value ? value : "");
	}
	/* Last, so that the app cannot override them. With bg, mount may succeed before it has mounted. */
	buf_puts(&options, "fg,nosuid,nodev");
	char *argv[] = { "mount", "-t", "nfs", "-o", (char *)buf_cstr(&options), "--", x->name, target, NULL };
	if (x->name[0] == '/' || !strstr(x->name, ":/"))
		return err_set(e, E_INVALID, "the name of an NFS volume must be SERVER:/PATH, not '%s'", x->name);
	return start_job(x, argv, "/bin/mount", STR(""), on_mounted, e);
}

/* Even a lazy unmount waits for a server that does not answer, so it needs a process too. */
static int unmount_nfs(struct external *x, struct err *e)
{
	char *argv[] = { "dcos-node", "agent-unmount", x->mountpoint, NULL };
	return start_job(x, argv, NULL, STR(""), on_unmounted, e);
}

int agent_unmount_main(int argc, char **argv)
{
	/* EINVAL, ENOENT: not mounted */
	if (argc == 2 && (umount2(argv[1], MNT_DETACH) == 0 || errno == EINVAL || errno == ENOENT))
		return 0;
	(void)fprintf(stderr, "cannot unmount: %s\n", argc == 2 ? strerror(errno) : "only an agent starts this role");
	return 1;
}

/* ---- the step function ---- */

/* Uses the options of the container that waits: its app may have changed since the last mount. */
static void start_mount(struct external *x)
{
	struct err e = { 0 };
	read_options(x, use_of(next_waiting(x), x));
	x->taken = x->stale = false;
	loop_timer_stop(&x->retry);
	x->state = EXTERNAL_MOUNTING;
	if (write_claim(x, &e) != 0 || (is_nfs(x) ? mount_nfs(x, &e) : run_plugin(x, "mount", on_mounted, &e)) != 0)
		on_mounted(x, STR(""), &e);
}

static void start_unmount(struct external *x)
{
	struct err e = { 0 };
	x->state = EXTERNAL_UNMOUNTING;
	if ((is_nfs(x) ? unmount_nfs(x, &e) : run_plugin(x, "unmount", on_unmounted, &e)) != 0)
		on_unmounted(x, STR(""), &e);
}

/* Asserts the invariants that hold between events. */
static void check(const struct external *x)
{
	assert(!!x->job == (x->state == EXTERNAL_MOUNTING || x->state == EXTERNAL_UNMOUNTING));
	assert((x->state != EXTERNAL_MOUNTED && x->state != EXTERNAL_DOUBTFUL) || x->mountpoint);
	assert(x->state != EXTERNAL_ABSENT || !x->mountpoint);
	assert(!loop_timer_active(&x->retry) || x->state == EXTERNAL_DOUBTFUL);
	assert(x->options);
}

static bool step_one(struct external *x)
{
	check(x);
	switch (x->state) {
	case EXTERNAL_MOUNTING:
	case EXTERNAL_UNMOUNTING:
		return false;
	case EXTERNAL_MOUNTED:
		if (is_used(x)) {
			x->taken = is_held(x);   /* a container that shares it may outlast the holder */
			return false;
		}
		start_unmount(x);
		return true;
	case EXTERNAL_DOUBTFUL:
		if (next_waiting(x))
			start_mount(x);
		else if (!loop_timer_active(&x->retry))
			start_unmount(x);
		else
			return false;
		return true;
	case EXTERNAL_ABSENT:
		if (next_waiting(x))
			start_mount(x);
		else if (!is_used(x))
			external_free(x);
		else
			return false;            /* used by a container that is not waiting yet */
		return true;
	}
	return false;
}

/* If all the container's volumes are ready for it, marks the exclusive ones and returns true. */
static bool take_all(const struct container *c)
{
	const mesos_v1_ContainerInfo *info = c->info->container;
	for (size_t i = 0; info && i < info->volumes_count; i++) {
		const mesos_v1_Volume_Source_DockerVolume *v = external_of(&info->volumes[i]);
		if (v && (!external_path(c, &info->volumes[i]) || needs_next_mount(c, find_volume(c->agent, v))))
			return false;
	}
	for (size_t i = 0; info && i < info->volumes_count; i++)
		if (is_exclusive(external_of(&info->volumes[i])))
			find_volume(c->agent, external_of(&info->volumes[i]))->taken = true;
	return true;
}

static struct container *next_ready(const struct agent *a)
{
	map_each(&a->by_container, row) {
		struct container *c = row->value;
		if (waits(c) && take_all(c))
			return c;
	}
	return NULL;
}

void external_step(struct agent *a)
{
	struct err none = { 0 };
	struct container *c;
	if (list_empty(&a->external) || a->external_stepping)
		return;
	a->external_stepping = true;             /* synchronous completions re-enter this function */
	for (bool again = true; again; ) {
		again = false;
		list_each_safe(&a->external, it)
			again |= step_one(list_entry(it, struct external, link));
	}
	a->external_stepping = false;
	while ((c = next_ready(a)))
		(*MOVE(c->volumes_ready))(c, &none);
}

/* ---- interface for containers ---- */

static struct external *external_new(struct agent *a, char *key, const char *driver, const char *name)
{
	struct external *x = xcalloc(1, sizeof(*x));
	x->agent = a;
	x->key = key;
	x->driver = xstrdup(driver);
	x->name = xstrdup(name);
	list_push(&a->external, &x->link);
	return x;
}

bool external_mount(struct container *c, void (*ready)(struct container *c, const struct err *e))
{
	const mesos_v1_ContainerInfo *info = c->info->container;
	for (size_t i = 0; info && i < info->volumes_count; i++) {
		const mesos_v1_Volume_Source_DockerVolume *v = external_of(&info->volumes[i]);
		if (!v || find_volume(c->agent, v))
			continue;
		struct err e = { 0 };
		if (rehearsal_forbids(&c->agent->node, "leaves external volumes to its original", &e) != 0) {
			ready(c, &e);
			return false;
		}
		char *key = key_of(v->driver ? v->driver : "", v->name);
		if (strlen(key) > KEY_MAX) {
			free(key);
			(void)err_set(&e, E_TOOBIG, "the name of volume '%.80s…' is too long", v->name);
			ready(c, &e);
			return false;
		}
		read_options(external_new(c->agent, key, v->driver ? v->driver : "", v->name), v);
	}
	if (take_all(c))
		return true;
	assert(c->phase == CONTAINER_PREPARING && !c->volumes_ready);
	c->volumes_ready = ready;
	external_step(c->agent);
	return false;
}

bool external_released(const struct container *c, void (*wake)(struct container *c))
{
	bool released = true;
	list_each(&c->agent->external, it) {
		struct external *x = list_entry(it, struct external, link);
		bool settled = x->state == EXTERNAL_ABSENT || loop_timer_active(&x->retry);
		if (x->exclusive && !settled && use_of(c, x) && (c->phase != CONTAINER_ENDED || !is_used(x))) {
			x->wake = wake;
			released = false;
		}
	}
	return released;
}

const char *external_path(const struct container *c, const mesos_v1_Volume *v)
{
	const struct external *x = external_of(v) ? find_volume(c->agent, external_of(v)) : NULL;
	return x && x->state == EXTERNAL_MOUNTED ? x->mountpoint : NULL;
}

/* ---- recovery ---- */

static bool has_running_user(const struct external *x)
{
	map_each(&x->agent->by_container, row) {
		const struct container *c = row->value;
		if (c->phase == CONTAINER_LAUNCHED && use_of(c, x))
			return true;
	}
	return false;
}

static void recover_claim(struct agent *a, const char *path, const char *key)
{
	AUTO_FREE char *text = NULL;
	AUTO_JSON yyjson_doc *doc = NULL;
	struct err e = { 0 };
	if (file_read(path, &text, &e) != 0 || json_parse(text, strlen(text), &doc, &e) != 0) {
		LOG(ERROR, "record of an external volume cannot be read", "path=%s error=\"%s\"", path, e.text);
		return;
	}
	yyjson_val *claim = yyjson_doc_get_root(doc);
	struct external *x = external_new(a, xstrdup(key), json_str(claim, "driver", ""), json_str(claim, "name", ""));
	AUTO_BUF struct buf options = BUF_INIT;
	json_write(&options, json_at(claim, "options"), false);
	x->options = xstrdup(buf_cstr(&options));
	x->taken = x->exclusive = json_bool(claim, "exclusive", false);
	x->mountpoint = json_at(claim, "mountpoint") ? xstrdup(json_str(claim, "mountpoint", "")) : path_of(x, ".mnt");
	x->state = EXTERNAL_MOUNTED;
	x->stale = !has_running_user(x);
}

void external_recover(struct agent *a)
{
	AUTO_FREE char *dir = xasprintf("%s/external", a->config.work_dir);
	DIR *d = opendir(dir);
	struct dirent *de;
	while (d && (de = readdir(d))) {
		AUTO_FREE char *path = xasprintf("%s/%s", dir, de->d_name);
		struct str name = str_of(de->d_name);
		if (str_ends(name, STR(".json"))) {
			AUTO_FREE char *key = str_dup(str_head(name, name.len - 5));
			recover_claim(a, path, key);
		}
	}
	if (d)
		(void)closedir(d);
	external_step(a);
}
