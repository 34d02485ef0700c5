/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The checkpoint file format. store/snap.c decides when to write one.
 *
 * File: "dcossnap" | version u32 | installed u32 | index u64 | term u64 | config index u64 |
 * config bytes u32 | crc32c u32 | config | dump. The CRC covers the preceding fields (except
 * `installed`) and the config. Numbers are little-endian.
 */
#include "store/state_int.h"

#include <errno.h>
#include <fcntl.h>

#include "store/dump.h"

#define SNAP_MAGIC "dcossnap"
#define SNAP_VERSION 1
#define WRITE_BYTES ((size_t)(256 * KIB))

struct snapshot_head {
	char magic[8];
	uint32_t version, installed;
	uint64_t index, term, config_index;
	uint32_t config_bytes, crc;
};
static_assert(sizeof(struct snapshot_head) == 48, "head of a checkpoint");

static uint32_t head_crc(const struct snapshot_head *h, struct str config)
{
	struct snapshot_head plain = *h;
	plain.installed = 0;
	uint32_t crc = crc32c(0, &plain, offsetof(struct snapshot_head, crc));
	return crc32c(crc, config.p, config.len);
}

int snap_head_read(const struct disk *d, int fd, const char *path, struct snap_head *out, size_t *bytes, struct err *e)
{
	struct snapshot_head h;
	ssize_t n = disk_read(d, fd, &h, sizeof(h), 0);
	if (n < 0)
		return err_sys(e, "read '%s'", path);
	if (n != (ssize_t)sizeof(h) || memcmp(h.magic, SNAP_MAGIC, sizeof(h.magic)) != 0 || h.config_bytes > CONFIG_MAX)
		return err_set(e, E_CORRUPT, "'%s' is damaged: it has no checkpoint header", path);
	buf_reset(&out->config);
	uint8_t *room = buf_room(&out->config, h.config_bytes);
	n = room ? disk_read(d, fd, room, h.config_bytes, sizeof(h)) : 0;
	if (n < 0)
		return err_sys(e, "read '%s'", path);
	if (room)
		buf_grew(&out->config, (size_t)n);
	if ((size_t)n != h.config_bytes || h.crc != head_crc(&h, buf_view(&out->config)))
		return err_set(e, E_CORRUPT, "'%s' is damaged: its header has a wrong checksum", path);
	if (h.version > SNAP_VERSION)
		return err_set(e, E_NEWER, "'%s' was written by a newer dcos-node (format %u, this one reads %u); start the newer one",
			       path, h.version, SNAP_VERSION);
	out->index = h.index;
	out->term = h.term;
	out->config_index = h.config_index;
	out->installed = h.installed != 0;
	*bytes = sizeof(h) + h.config_bytes;
	return 0;
}

int snap_head_mark_installed(const struct disk *d, int fd, const char *path, struct err *e)
{
	uint32_t one = 1;
	return disk_write(d, fd, path, &one, sizeof(one), offsetof(struct snapshot_head, installed), e);
}

ssize_t snap_file_read(void *file, void *out, size_t len, struct err *e)
{
	struct snap_file *f = file;
	ssize_t n = disk_read(f->disk, f->fd, out, len, f->at);
	if (n < 0)
		return err_sys(e, "read '%s'", f->path);
	f->at += n;
	return n;
}

int snap_file_rewind(void *file, struct err *e)
{
	struct snap_file *f = file;
	(void)e;
	f->at = f->begin;
	return 0;
}

/* ---- writing one ---- */

struct snap_writer {
	const struct disk *disk;
	int fd;
	const char *path;
	off_t at;
	struct buf waiting;
};

static int flush(struct snap_writer *w, struct err *e)
{
	int rc = disk_write(w->disk, w->fd, w->path, w->waiting.data, w->waiting.len, w->at, e);
	w->at += (off_t)w->waiting.len;
	buf_reset(&w->waiting);
	return rc;
}

static int write_some(void *arg, const void *data, size_t len, struct err *e)
{
	struct snap_writer *w = arg;
	(void)buf_append(&w->waiting, data, len);
	return w->waiting.len < WRITE_BYTES ? 0 : flush(w, e);
}

static int write_all(struct kv_txn *txn, const struct kv_table *const *tables, struct snap_writer *w, struct snap_head *out, struct err *e)
{
	struct fsm_meta meta = { .config = BUF_INIT };
	int rc = fsm_read_meta(txn, &meta, e);
	struct snapshot_head h = { .version = SNAP_VERSION, .index = meta.index, .term = meta.term,
			       .config_index = meta.config_index, .config_bytes = (uint32_t)meta.config.len };
	memcpy(h.magic, SNAP_MAGIC, sizeof(h.magic));
	h.crc = head_crc(&h, buf_view(&meta.config));
	*out = (struct snap_head){ .index = meta.index, .term = meta.term, .config_index = meta.config_index, .config = meta.config };
	struct dump_head head = { .format = STATE_FORMAT, .index = meta.index, .term = meta.term };
	if (rc == 0)
		rc = write_some(w, &h, sizeof(h), e);
	if (rc == 0)
		rc = write_some(w, out->config.data, out->config.len, e);
	if (rc == 0)
		rc = dump_write(txn, tables, &head, write_some, w, e);
	return rc == 0 ? flush(w, e) : rc;
}

int snap_write(const struct disk *d, struct kv *kv, const struct kv_table *const *tables, const char *dir, struct snap_head *head,
	       struct err *e)
{
	AUTO_FREE char *tmp = xasprintf("%s/checkpoint.tmp", dir);
	AUTO_FREE char *path = xasprintf("%s/checkpoint", dir);
	AUTO_TXN struct kv_txn *txn = NULL;
	int fd = d->open(d->ctx, tmp, O_WRONLY | O_CREAT | O_TRUNC);
	if (fd < 0)
		return err_sys(e, "create '%s'", tmp);
	struct snap_writer w = { d, fd, tmp, 0, BUF_INIT };
	int rc = kv_begin(kv, false, &txn, e);
	if (rc == 0)
		rc = write_all(txn, tables, &w, head, e);
	if (rc == 0 && d->sync(d->ctx, fd) != 0)
		rc = err_sys(e, "sync '%s'", tmp);
	d->close(d->ctx, fd);
	buf_fini(&w.waiting);
	if (rc == 0 && d->rename(d->ctx, tmp, path) != 0)
		rc = err_sys(e, "rename '%s'", tmp);
	if (rc == 0 && d->sync_dir(d->ctx, dir) != 0)
		rc = err_sys(e, "sync directory '%s'", dir);
	if (rc != 0)
		(void)d->remove(d->ctx, tmp);    /* frees the space */
	return rc;
}

/* ---- LMDB's files ---- */

static int remove_file(const char *path, struct err *e)
{
	return unlink(path) == 0 || errno == ENOENT ? 0 : err_sys(e, "remove '%s'", path);
}

int snap_remove_kv(const char *dir, struct err *e)
{
	AUTO_FREE char *data = xasprintf("%s/data.mdb", dir);
	AUTO_FREE char *lock = xasprintf("%s/lock.mdb", dir);
	int rc = remove_file(data, e);
	return rc == 0 ? remove_file(lock, e) : rc;
}
