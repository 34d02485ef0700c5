/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/backup/blobs.h"

#include <fcntl.h>
#include <libgen.h>
#include <sys/mman.h>
#include <sys/sendfile.h>

#include "net/base/file.h"
#include "roles/data/volume_names.h"
#include "roles/trees/block_read.h"
#include "roles/trees/room.h"
#include "roles/runtime/image/names.h"

#define RANGE_BYTES (4 * MIB)
#define PAGE_KEYS   1000

struct blob_head {
	char digest[NAMES_DIGEST - 1];
	uint64_t bytes;
};
static_assert(sizeof(struct blob_head) == 72, "head of a blob");

static void find_blob(struct backup_blobs *b, struct str repo, const char *digest)
{
	struct backup_blob *blob = arena_new(&b->arena, struct backup_blob);
	struct err e = { 0 };
	blob->repo = arena_str(&b->arena, repo);
	blob->url = arena_printf(&b->arena, "https://%s:%u/v2/%s/blobs/sha256:%s", b->client->host,
				 b->port, blob->repo, digest);
	blob->bytes = -1;
	(void)map_put_c(&b->by_digest, digest, blob);
	if (master_client_http(b->client, HEAD, blob->url, NULL, MINUTE, &e) != 0) {
		(void)err_set(&b->lacking, E_NOTFOUND, "the image %s is incomplete: %s", blob->repo,
			      e.code == E_NOTFOUND
				      ? "no node has one of its layers; push it again or delete it"
				      : e.text);
		return;
	}
	blob->bytes = b->client->length;
	b->bytes += sizeof(struct blob_head) + (uint64_t)blob->bytes;
}

static void find_in_manifest(struct backup_blobs *b, struct arena *a, const keyval_Item *item)
{
	struct str repo = str_from(str_of(item->key), strlen(META_MANIFESTS));
	struct str json = pb_bytes_view(item->value);
	struct names_manifest m = { 0 };
	repo.len = (size_t)MAX(str_rfind(repo, '/'), (ssize_t)0);
	(void)str_cut(&json, '\n'); /* the media type */
	if (names_manifest(a, json, &m, &b->lacking) != 0) {
		(void)err_wrap(&b->lacking, "read the manifest %s", item->key);
		return;
	}
	for (size_t i = 0; i < m.count; i++)
		if (!map_find_c(&b->by_digest, m.blobs[i]))
			find_blob(b, repo, m.blobs[i]);
}

int backup_blobs_find(struct backup_blobs *b, struct err *e)
{
	keyval_List list = {
		.prefix = META_MANIFESTS, .recurse = true, .values = true, .limit = PAGE_KEYS
	};
	list.has_recurse = list.has_values = list.has_limit = true;
	do {
		AUTO_ARENA struct arena a = ARENA_INIT;
		keyval_Answer page;
		if (master_client_kv(b->client, &(keyval_Call){ .list = &list }, &a, &page, e) != 0)
			return err_wrap(e, "list the cluster's images");
		for (size_t i = 0; i < page.items_count; i++)
			find_in_manifest(b, &a, &page.items[i]);
		list.after = arena_strdup(&b->arena, page.next);
	} while (list.after);
	return 0;
}

static int copy_ranges(struct master_client *c, const struct backup_blob *blob, struct digest *sum,
		       backup_sink *sink, void *arg, struct err *e)
{
	for (long long at = 0; at < blob->bytes; at += RANGE_BYTES) {
		AUTO_FREE char *range =
			xasprintf("Range: bytes=%lld-%lld", at, at + RANGE_BYTES - 1);
		if (master_client_http(c, GET, blob->url, range, 5 * MINUTE, e) != 0)
			return e->code;
		AUTO_BUF struct buf piece = c->reply; /* the writer may use the client too */
		c->reply = (struct buf)BUF_INIT;
		digest_add(sum, piece.data, piece.len);
		if (sink(arg, buf_view(&piece), e) != 0)
			return e->code;
	}
	return 0;
}

int backup_blobs_read(struct backup_blobs *b, const char *digest, backup_sink *sink, void *arg,
		      struct err *e)
{
	const struct backup_blob *blob = map_find_c(&b->by_digest, digest);
	struct digest *sum = digest_new();
	uint8_t got[32];
	char hex[NAMES_DIGEST];
	int rc = copy_ranges(b->client, blob, sum, sink, arg, e);
	digest_end(sum, got);
	hex_encode(got, sizeof(got), hex);
	if (rc == 0 && strcmp(hex, digest) != 0)
		rc = err_set(e, E_CORRUPT, "its layer sha256:%s is damaged; delete the image",
			     digest);
	return rc != 0 ? err_wrap(e, "save the image %s", blob->repo) : 0;
}

static int add_to_file(void *writer, struct str bytes, struct err *e)
{
	return backup_writer_add(writer, bytes, e);
}

int backup_blobs_write(struct backup_blobs *b, struct backup_writer *w, struct err *e)
{
	map_each(&b->by_digest, entry) {
		const struct backup_blob *blob = entry->value;
		struct blob_head head = { .bytes = (uint64_t)blob->bytes };
		memcpy(head.digest, entry->key, sizeof(head.digest));
		if (blob->bytes >= 0 &&
		    (backup_writer_add(w, str_n((const char *)&head, sizeof(head)), e) != 0 ||
		     backup_blobs_read(b, entry->key, add_to_file, w, e) != 0))
			return e->code;
	}
	return 0;
}

void backup_blobs_fini(struct backup_blobs *b)
{
	map_fini(&b->by_digest);
	arena_fini(&b->arena);
}

static int extract_blob(int from, off_t at, uint64_t bytes, const char *path, struct err *e)
{
	AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
	if (fd < 0)
		return err_sys(e, "create '%s'", path);
	for (off_t end = at + (off_t)bytes; at < end;)
		if (sendfile(fd, from, &at, (size_t)(end - at)) <= 0)
			return err_sys(e, "write '%s'", path);
	return fsync(fd) != 0 || file_sync_parent(path) != 0 ? err_sys(e, "sync '%s'", path) : 0;
}

/* Whether `rest` begins with the head of a blob that fits into it. */
static bool read_blob_head(struct str rest, char hex[NAMES_DIGEST], uint64_t *out_bytes)
{
	struct blob_head head;
	uint8_t digest[32];
	if (rest.len < sizeof(head))
		return false;
	memcpy(&head, rest.p, sizeof(head));
	memcpy(hex, head.digest, sizeof(head.digest));
	hex[sizeof(head.digest)] = '\0';
	*out_bytes = head.bytes;
	return head.bytes <= rest.len - sizeof(head) && hex_decode(hex, digest, sizeof(digest));
}

static bool has_digest(struct str blob, const char *hex)
{
	struct digest *sum = digest_new();
	uint8_t got[32];
	char text[NAMES_DIGEST];
	digest_add(sum, blob.p, blob.len);
	digest_end(sum, got);
	hex_encode(got, sizeof(got), text);
	return strcmp(text, hex) == 0;
}

/* The damage may include a blob's head, so the next intact blob is searched byte by byte. */
static int extract_all(const struct backup_file *f, struct str file, size_t at, const char *dir,
		       struct err *e)
{
	while (at < file.len) {
		const size_t body = at + sizeof(struct blob_head);
		char hex[NAMES_DIGEST];
		uint64_t bytes;
		const bool is_blob = read_blob_head(str_from(file, at), hex, &bytes);
		if (!is_blob && !f->is_salvaged)
			return err_set(e, E_CORRUPT,
				       "the images in '%s' are damaged; use another backup",
				       f->path);
		if (!is_blob || (f->is_salvaged && !has_digest(str_n(file.p + body, bytes), hex))) {
			at++;
			continue;
		}
		AUTO_FREE char *path = xasprintf("%s/%s", dir, hex);
		if (node_mkdirs(dir, 0700, e) != 0 ||
		    extract_blob(f->fd, (off_t)body, bytes, path, e) != 0)
			return e->code;
		at = body + bytes;
	}
	return 0;
}

/* ---- beside the file ---- */

static char *copy_beside(const struct backup_file *f)
{
	AUTO_FREE char *file = xstrdup(f->path);
	return xasprintf("%s/" BACKUP_IMAGES_COPY, dirname(file));
}

/* `rc` is the outcome of reading the copy. */
static int judge(const char *copy, struct block_damage *d, int rc, struct err *e)
{
	if (rc == 0)
		rc = block_read_explain(d, copy, e);
	buf_fini(&d->paths);
	if (rc != E_NOTFOUND)
		return rc;
	return err_set(e, E_CORRUPT,
		       "the backup's images, '%s', are missing; bring the backup's whole directory",
		       copy);
}

int backup_blobs_check(const struct backup_file *f, struct err *e)
{
	AUTO_FREE char *copy = copy_beside(f);
	struct block_damage d = { 0 };
	uint8_t sum[32];
	return f->head.images_beside ? judge(copy, &d, block_read_check(copy, &d, sum, e), e) : 0;
}

static int extract_beside(struct backup_file *f, const char *dir, bool salvages, struct err *e)
{
	AUTO_FREE char *copy = copy_beside(f), *parent = xstrdup(dir);
	struct block_damage d = { 0 };
	struct tree_writer w;
	if (node_mkdirs(dirname(parent), 0700, e) != 0)
		return e->code;
	room_open_reserve(0); /* nothing runs here yet */
	int rc = tree_writer_open(&w, dir, 0, e);
	if (rc == 0)
		rc = block_read_tree(copy, &w, &d, e);
	for (struct str rest = buf_view(&d.paths); rc == 0 && rest.len > 0;) {
		const volume_Record gone = { .type = volume_Record_Type_REMOVE,
					     .path = (char *)str_cut(&rest, '\0').p };
		rc = tree_writer_apply(&w, &gone, e);
	}
	if (rc == 0)
		rc = tree_writer_sync(&w, e);
	tree_writer_close(&w);
	rc = judge(copy, &d, rc, e);
	f->is_salvaged = rc == E_CORRUPT && salvages;
	return f->is_salvaged ? 0 : rc;
}

int backup_blobs_extract(struct backup_file *f, const char *dir, bool salvages, struct err *e)
{
	if (f->head.images_beside)
		return extract_beside(f, dir, salvages, e);
	const size_t at = (size_t)f->dump_at + f->head.dump_bytes, end = at + f->head.blob_bytes;
	char *file = mmap(NULL, end, PROT_READ, MAP_PRIVATE, f->fd, 0);
	if (file == MAP_FAILED)
		return err_sys(e, "read '%s'", f->path);
	const int rc = extract_all(f, str_n(file, end), at, dir, e);
	(void)munmap(file, end);
	return rc;
}
