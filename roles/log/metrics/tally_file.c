/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/log/metrics/tally_file.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#define MINUTE_ROWS  2880
#define HOUR_ROWS    744
#define MINUTE_BYTES offsetof(struct app_tally, paths[1]) /* with the worst path */
static_assert(sizeof(struct app_tally) == 1084, "the files have this layout");

static const struct tally_ring {
	int64_t sec, rows;
	size_t row_bytes, offset;
} minutes = { 60, MINUTE_ROWS, MINUTE_BYTES, 0 },
  hours = { 3600, HOUR_ROWS, sizeof(struct app_tally), (MINUTE_ROWS * MINUTE_BYTES) };

static off_t place(const struct tally_ring *r, int64_t at_sec)
{
	return (off_t)(r->offset + (size_t)(at_sec / r->sec % r->rows) * r->row_bytes);
}

static int64_t oldest_sec(const struct tally_ring *r, int64_t now_sec)
{
	return MAX(now_sec - (r->rows - 1) * r->sec, (int64_t)0);
}

/* A row from an earlier pass of the ring counts as empty. */
static struct app_tally get(int fd, const struct tally_ring *r, int64_t at_sec)
{
	struct app_tally t = { 0 };
	const bool is_whole =
		pread(fd, &t, r->row_bytes, place(r, at_sec)) == (ssize_t)r->row_bytes;
	return is_whole && t.first_sec / r->sec == at_sec / r->sec ? t : (struct app_tally){ 0 };
}

static bool add(int fd, const struct tally_ring *r, const struct app_tally *t)
{
	struct app_tally row = get(fd, r, t->first_sec);
	tally_merge(&row, t);
	tally_sort_paths(&row);
	errno = ENOSPC; /* for a short write */
	return pwrite(fd, &row, r->row_bytes, place(r, t->first_sec)) == (ssize_t)r->row_bytes;
}

/* With room for both rows, a full disk cannot leave a tally half counted. */
static bool reserve(int fd, const struct tally_ring *r, int64_t at_sec)
{
	return fallocate(fd, 0, place(r, at_sec), (off_t)r->row_bytes) == 0 || errno == EOPNOTSUPP;
}

int tally_file_add(const char *path, const struct app_tally *t, struct err *e)
{
	AUTO_FD int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (fd < 0 || !reserve(fd, &minutes, t->first_sec) || !reserve(fd, &hours, t->first_sec) ||
	    !add(fd, &minutes, t) || !add(fd, &hours, t))
		return err_sys(e, "write '%s'", path);
	return 0;
}

struct tally_window tally_file_window(int64_t from_sec, int64_t until_sec, int64_t points,
				      int64_t now_sec)
{
	assert(points > 0);
	from_sec = MAX(from_sec, oldest_sec(&hours, now_sec));
	until_sec = MIN(until_sec, now_sec + 1);
	const int64_t unit = from_sec < oldest_sec(&minutes, now_sec) ? hours.sec : minutes.sec;
	const int64_t least = MAX((until_sec - from_sec) / points, unit);
	from_sec -= from_sec % unit;
	return (struct tally_window){ .from_sec = from_sec,
				      .until_sec = MAX(until_sec, from_sec),
				      .step_sec = (least + unit - 1) / unit * unit };
}

static struct app_tally sum(int fd, const struct tally_ring *r, int64_t from_sec, int64_t until_sec,
			    int64_t born_sec)
{
	struct app_tally all = { 0 };
	for (int64_t at = from_sec - from_sec % r->sec; at < until_sec; at += r->sec) {
		const struct app_tally row = get(fd, r, at);
		if (row.first_sec >= born_sec)
			tally_merge(&all, &row);
	}
	return all;
}

void tally_file_read(const char *path, const char *app, const struct tally_window *win,
		     struct jw *w)
{
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	const bool by_hours = win->step_sec % hours.sec == 0 && win->from_sec % hours.sec == 0;
	struct app_tally t;
	if (fd < 0)
		return;
	for (int64_t at = win->from_sec; at < win->until_sec; at += win->step_sec) {
		t = sum(fd, by_hours ? &hours : &minutes, at,
			MIN(at + win->step_sec, win->until_sec), win->born_sec);
		if (by_hours)
			memset(t.paths, 0, sizeof(t.paths));
		if (t.first_sec != 0)
			tally_write(w, app, &t);
	}
	t = sum(fd, &hours, win->from_sec, win->until_sec, win->born_sec);
	t.figures = (struct tally_figures){ 0 };
	t.first_sec = 0;
	if (t.paths[0].requests > 0)
		tally_write(w, app, &t);
}
