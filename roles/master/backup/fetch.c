/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/backup/fetch.h"

#include <errno.h>
#include <sys/mman.h>

#include "net/base/read_whole.h"
#include "net/base/spawn.h"
#include "net/json.h"
#include "roles/data/restic_words.h"
#include "roles/data/volume_names.h"

#define WORDS(...)                                                                                 \
	((const char *[]){ "restic", __VA_ARGS__, "--quiet", "--no-cache", "--no-lock",            \
			   RESTIC_MANY_REQUESTS, NULL })
#define LIST_BYTES_MAX (64 * MIB)

/* No other variable of this process gets through, so what works here works on a bare server too. */
static char **environment(struct arena *a, const struct recovery_file *f)
{
	static const char *const of_machine[] = { "PATH",        "TMPDIR",   "http_proxy",
						  "https_proxy", "no_proxy", "HTTP_PROXY",
						  "HTTPS_PROXY", "NO_PROXY", "SSL_CERT_FILE" };
	char **all = arena_array(a, char *, f->env_count + ARRAY_LEN(of_machine) + 1);
	size_t count = f->env_count;
	memcpy(all, f->env, count * sizeof(*all));
	for (size_t i = 0; i < ARRAY_LEN(of_machine); i++) {
		const char *value = getenv(of_machine[i]);
		if (value && !recovery_file_value(f, of_machine[i]))
			all[count++] = arena_printf(a, "%s=%s", of_machine[i], value);
	}
	return all;
}

static int run(struct arena *a, const struct recovery_file *f, const char *const *argv,
	       struct buf *out, struct err *e)
{
	AUTO_FD int log_fd = memfd_create("restic", MFD_CLOEXEC);
	AUTO_BUF struct buf said = { .max = MIB };
	if (log_fd < 0)
		return err_sys(e, "start restic");
	const struct spawn_spec spec = { .argv = argv,
					 .envp = environment(a, f),
					 .fds = { SPAWN_NULL, SPAWN_NULL, log_fd } };
	const int status = spawn_run(spec, out);
	if (status < 0)
		return err_set(e, E_UNSUPPORTED,
			       "cannot run restic: %s; install it, as with `apt install restic`",
			       strerror(errno));
	if (status == 0)
		return 0;
	(void)lseek(log_fd, 0, SEEK_SET);
	(void)read_whole(log_fd, &said); /* its beginning is enough */
	return restic_words_explain(argv[1], buf_cstr(&said), e);
}

static int newest_first(const void *a, const void *b)
{
	return strcmp(((const struct fetch_state *)b)->id, ((const struct fetch_state *)a)->id);
}

int fetch_list(struct arena *a, const struct recovery_file *f, struct fetch_state **out,
	       struct err *e)
{
	AUTO_BUF struct buf json = { .max = LIST_BYTES_MAX };
	const char *releases = arena_printf(a, "release-%s", f->cluster_id);
	yyjson_val *all, *snapshot;
	size_t i, n, count = 0;
	if (run(a, f, WORDS("snapshots", "--json", "--tag", f->cluster_id, "--tag", releases),
		&json, e) != 0 ||
	    json_parse_in(a, buf_view(&json), &all, e) != 0)
		return e->code;
	struct fetch_state *rows = arena_array(a, struct fetch_state, yyjson_arr_size(all) + 1);
	yyjson_arr_foreach(all, i, n, snapshot) {
		const char *name = strrchr(json_str(snapshot, "paths.0", ""), '/');
		if (name && volume_is_backup_id(name + 1))
			rows[count++] =
				(struct fetch_state){ name + 1, json_str(snapshot, "id", "") };
	}
	if (count == 0)
		return err_set(e, E_NOTFOUND, "the repository has no backup of the cluster %s",
			       f->cluster_id);
	qsort(rows, count, sizeof(*rows), newest_first);
	*out = rows;
	return 0;
}

int fetch_file(struct arena *a, const struct recovery_file *f, const struct fetch_state *state,
	       const char *dir, const char **out_path, struct err *e)
{
	const char *inside = arena_printf(a, "/%s/" BACKUP_STATE_FILE, state->id);
	*out_path = arena_printf(a, "%s%s", dir, inside);
	const char *images = arena_printf(a, "/%s/" BACKUP_IMAGES_COPY, state->id);
	return run(a, f,
		   WORDS("restore", state->snapshot, "--include", inside, "--include", images,
			 "--target", dir),
		   NULL, e);
}
