/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/install/trial.h"

#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>

#include "roles/install/scripts.h"
#include "roles/install/settings.h"

#define EDGE_CONF CONF_DIR "/edge.conf"

struct trial_file {
	const char *path;
	const char *text; /* NULL: the file did not exist */
	int mode;
};

static const char *read_text(struct arena *a, const char *path)
{
	AUTO_FREE char *text = NULL;
	return file_read(path, &text, NULL) == 0 ? arena_strdup(a, text) : NULL;
}

/* Each mask has a bit for each row of services_states. */
struct role_census {
	unsigned all, working, failed;
};

static struct role_census count_roles(void)
{
	struct service_state states[SERVICES_MAX];
	struct role_census c = { 0 };
	size_t count = 0;
	if (services_states(states, &count, &(struct err){ 0 }) != 0)
		return c;
	for (size_t i = 0; i < count; i++) {
		const bool has_trouble = states[i].why.text[0];
		c.all |= 1u << i;
		c.working |= (unsigned)(states[i].ready && !has_trouble) << i;
		c.failed |= (unsigned)(!states[i].ready && has_trouble) << i;
	}
	return c;
}

/* Settings that were neither tried nor put back would be those of the next boot. */
static void on_interrupt(int signo UNUSED)
{
	static const char said[] =
		"\nThis command goes on until the settings are tried or undone.\n";
	(void)!write(STDERR_FILENO, said, sizeof(said) - 1);
}

void trial_begin(struct trial *t)
{
	edge_processes_find(&t->edge);
	t->edge_conf = read_text(&t->arena, EDGE_CONF);
	const struct role_census roles = count_roles();
	char trouble[256];
	if (roles.working == 0 || settings_address_trouble("master", trouble, sizeof(trouble)) ||
	    settings_address_trouble("agent", trouble, sizeof(trouble)))
		return;
	t->working = roles.working;
	t->all_worked = roles.working == roles.all;
	(void)signal(SIGINT, on_interrupt);
	(void)signal(SIGHUP, on_interrupt);
	while (settings_sources[t->count])
		t->count++;
	t->files = arena_array(&t->arena, struct trial_file, t->count);
	for (size_t i = 0; i < t->count; i++) {
		const char *path = settings_sources[i];
		struct stat st = { 0 };
		(void)stat(path, &st); /* a missing file needs no mode */
		t->files[i] = (struct trial_file){ path, read_text(&t->arena, path),
						   (int)(st.st_mode & 0777) };
	}
}

static bool has_changed(struct arena *a, const char *path, const char *before)
{
	const char *now = read_text(a, path);
	return now && before ? !cstr_eq(now, before) : now != before;
}

/* Returns the number of files that were put back, or an error. */
static int put_back(struct trial *t, struct err *e)
{
	int changed = 0;
	for (const struct trial_file *f = t->files; f < t->files + t->count; f++) {
		if (!has_changed(&t->arena, f->path, f->text))
			continue;
		int rc = f->text ? file_write_text(f->path, f->mode, f->text, e)
				 : file_remove_tree(f->path, e);
		if (rc != 0)
			return rc;
		if (f != t->files) /* any role may read the files after the first */
			services_mark_outdated(true);
		changed++;
	}
	return changed;
}

int trial_end(struct trial *t, int rc, struct err *e)
{
	struct err undo = { 0 };
	/* If a role failed before, the new settings may be the first half of its repair. */
	bool is_worse = rc != 0 && t->count > 0 &&
			(t->all_worked || (count_roles().failed & t->working) != 0);
	if ((rc == 0 || (t->count > 0 && !is_worse)) &&
	    has_changed(&t->arena, EDGE_CONF, t->edge_conf) &&
	    edge_processes_wait(&t->edge, e) != 0) {
		rc = e->code;
		is_worse = true;
	}
	int changed = is_worse ? put_back(t, &undo) : 0;
	if (changed == 0)
		return rc;
	(void)fprintf(stderr, "The new settings do not work: %s\n", e->text);
	if (changed < 0 || program_reinstall(true, &undo) != 0)
		return err_set(
			e, rc,
			"the former settings do not run either (%s); see `dcos-node services`",
			undo.text);
	return err_set(e, rc,
		       "the new settings do not work, see above; the machine runs with its former "
		       "settings again");
}

void trial_fini(struct trial *t)
{
	arena_fini(&t->arena);
}
