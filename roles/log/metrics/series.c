/* SPDX-License-Identifier: Apache-2.0 */
/* See series.h. */
#include "roles/log/metrics/series.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <math.h>
#include <sys/stat.h>
#include <unistd.h>

#include "net/base/array.h"

#define VERSION 1
#define HEAD_BYTES 1024
#define ROW sizeof(struct series_sample)
#define PIECE_ROWS 160                   /* read at once */
#define PER_COARSE (SERIES_COARSE_SEC / SERIES_FINE_SEC)
static_assert(SERIES_FINE_ROWS % PER_COARSE == 0, "the rows of one average must be contiguous");
static_assert(sizeof(struct series_head) <= HEAD_BYTES, "the head fits");

struct ring { int64_t sec, rows; off_t offset; };
static const struct ring fine = { SERIES_FINE_SEC, SERIES_FINE_ROWS, HEAD_BYTES };
static const struct ring coarse = { SERIES_COARSE_SEC, SERIES_COARSE_ROWS, HEAD_BYTES + (off_t)(SERIES_FINE_ROWS * ROW) };

static off_t place(const struct ring *r, int64_t at_sec) { return r->offset + (off_t)(at_sec / r->sec % r->rows * (int64_t)ROW); }

/* ---- averages ---- */

struct average { int64_t at_sec; double sums[USED_VALUES]; size_t counts[USED_VALUES], rows; };

static void average_add(struct average *a, const struct series_sample *s)
{
	a->rows++;
	for (size_t i = 0; i < USED_VALUES; i++)
		if (!isnan(s->used[i])) {
			a->sums[i] += (double)s->used[i];
			a->counts[i]++;
		}
}

static struct series_sample average_of(const struct average *a)
{
	struct series_sample s = { .at_sec = (uint32_t)a->at_sec };
	for (size_t i = 0; i < USED_VALUES; i++)
		s.used[i] = a->counts[i] > 0 ? (float)(a->sums[i] / (double)a->counts[i]) : NAN;
	return s;
}

/* ---- writing ---- */

/*
 * Writes a row or the head. Both start with 32 bits that mark them as valid. A full disk can tear a
 * row that spans two blocks; that row is marked as empty.
 */
static bool put(int fd, const void *data, size_t len, off_t at)
{
	static const uint32_t empty = 0;
	ssize_t n = pwrite(fd, data, len, at);
	if (n > 0 && (size_t)n < len) {
		(void)!pwrite(fd, &empty, sizeof(empty), at);
		errno = ENOSPC;
	}
	return n == (ssize_t)len;
}

/* Rewrites the average of the 5-minute interval that contains at_sec. */
static bool put_average(int fd, int64_t at_sec)
{
	struct series_sample rows[PER_COARSE];
	struct average a = { .at_sec = at_sec - at_sec % SERIES_COARSE_SEC };
	ssize_t n = pread(fd, rows, sizeof(rows), place(&fine, a.at_sec));
	for (size_t i = 0; n > 0 && i < (size_t)n / ROW; i++)
		if (rows[i].at_sec >= a.at_sec && rows[i].at_sec < a.at_sec + SERIES_COARSE_SEC)
			average_add(&a, &rows[i]);
	struct series_sample s = average_of(&a);
	return put(fd, &s, ROW, place(&coarse, a.at_sec));
}

int series_add(const char *path, const struct series_head *head, const struct series_sample *s, struct err *e)
{
	AUTO_FD int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	struct series_head h = *head;
	h.version = VERSION;
	if (fd < 0 || !put(fd, &h, sizeof(h), 0) || !put(fd, s, ROW, place(&fine, s->at_sec)) || !put_average(fd, s->at_sec))
		return err_sys(e, "write '%s'", path);
	return 0;
}

/* ---- reading ---- */

static int open_head(const char *path, int *out_fd, struct series_head *out, struct err *e)
{
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	if (fd < 0)
		return errno == ENOENT ? err_set(e, E_NOTFOUND, "'%s' does not exist", path)
				       : err_sys(e, "open '%s'", path);
	*out = (struct series_head){ .version = 0 };
	ssize_t n = pread(fd, out, sizeof(*out), 0);
	if (n >= 0 && out->version == 0)         /* created before a full disk or a power failure */
		return err_set(e, E_NOTFOUND, "'%s' has no samples yet", path);
	if (n != sizeof(*out) || out->version != VERSION)
		return err_set(e, E_IO, "'%s' is not a sample file of this version", path);
	out->container[sizeof(out->container) - 1] = out->executor[sizeof(out->executor) - 1] = '\0';
	*out_fd = MOVE_FD(fd);
	return 0;
}

int series_read_head(const char *path, struct series_head *out, struct err *e)
{
	AUTO_FD int fd = -1;
	return open_head(path, &fd, out, e);
}

struct series_reading {
	int fd;
	int64_t step_sec;
	struct average now;
	struct series_sample *rows;
	size_t count, cap;
};

static void finish_average(struct series_reading *r)
{
	if (r->now.rows == 0)
		return;
	ARRAY_GROW(r->rows, r->count, r->cap, 256);
	r->rows[r->count++] = average_of(&r->now);
}

/* Adds one ring's samples in [from, until) to the reading. */
static void read_ring(struct series_reading *r, const struct ring *ring, int64_t from, int64_t until)
{
	struct series_sample piece[PIECE_ROWS];
	int64_t loaded = -1;                     /* the number of the piece's first row */
	from = MAX(from, until - ring->rows * ring->sec);
	for (int64_t t = from - from % ring->sec; t < until; t += ring->sec) {
		int64_t row = t / ring->sec % ring->rows;
		if (loaded != row - row % PIECE_ROWS) {
			loaded = row - row % PIECE_ROWS;
			memset(piece, 0, sizeof(piece));         /* the file may end earlier */
			if (pread(r->fd, piece, sizeof(piece), ring->offset + loaded * (off_t)ROW) < 0)
				return;
		}
		const struct series_sample *s = &piece[row - loaded];
		int64_t at = s->at_sec, bucket = at - at % r->step_sec;
		if (at < MAX(from, t) || at >= until || at >= t + ring->sec)
			continue;                /* from an earlier pass of the ring */
		if (bucket != r->now.at_sec) {
			finish_average(r);
			r->now = (struct average){ .at_sec = bucket };
		}
		average_add(&r->now, s);
	}
}

int series_read(const char *path, int64_t from_sec, int64_t until_sec, int64_t step_sec, int64_t now_sec, struct series_head *out_head,
		struct series_sample **out, size_t *out_count, struct err *e)
{
	AUTO_FD int fd = -1;
	int rc = open_head(path, &fd, out_head, e);
	if (rc != 0)
		return rc;
	/*
	 * 10 s samples start at fine_from. Align it to the step, so that no average mixes both
	 * rings.
	 */
	int64_t whole = step_sec % SERIES_COARSE_SEC == 0 && step_sec > 0 ? step_sec : SERIES_COARSE_SEC;
	int64_t fine_from = now_sec - (SERIES_FINE_ROWS - PER_COARSE) * SERIES_FINE_SEC;
	fine_from += whole - fine_from % whole;
	until_sec = MIN(until_sec, now_sec + SERIES_FINE_SEC);   /* a ring reaches back from there */
	struct series_reading r = { .fd = fd, .step_sec = MAX(step_sec, (int64_t)SERIES_FINE_SEC) };
	read_ring(&r, &coarse, from_sec, MIN(until_sec, fine_from));
	read_ring(&r, &fine, MAX(from_sec, fine_from), until_sec);
	finish_average(&r);
	*out = r.rows;
	*out_count = r.count;
	return 0;
}

/* ---- pruning ---- */

struct kept { int64_t changed, bytes; char *name; };

static int oldest_first(const void *a, const void *b)
{
	const struct kept *x = a, *y = b;
	return x->changed < y->changed ? -1 : x->changed > y->changed;
}

size_t series_prune(const char *dir, int64_t max_bytes)
{
	DIR *d = opendir(dir);
	struct kept *all = NULL;
	size_t count = 0, cap = 0, removed = 0;
	int64_t sum = 0;
	struct stat st;
	for (struct dirent *entry; d && (entry = readdir(d));) {
		if (fstatat(dirfd(d), entry->d_name, &st, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG(st.st_mode))
			continue;
		ARRAY_GROW(all, count, cap, 64);
		all[count++] = (struct kept){ st.st_mtim.tv_sec, (int64_t)st.st_blocks * 512, xstrdup(entry->d_name) };
		sum += (int64_t)st.st_blocks * 512;
	}
	if (count > 0)
		qsort(all, count, sizeof(*all), oldest_first);
	for (size_t i = 0; i < count; i++) {
		if (sum > max_bytes && unlinkat(dirfd(d), all[i].name, 0) == 0) {
			sum -= all[i].bytes;
			removed++;
		}
		free(all[i].name);
	}
	free(all);
	if (d)
		(void)closedir(d);
	return removed;
}
