/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/backup/blobs.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/sendfile.h>

#include "net/base/file.h"
#include "roles/runtime/image/names.h"

#define RANGE_BYTES (4 * MIB)
#define PAGE_KEYS   1000

struct blob_head {
	char digest[NAMES_DIGEST - 1];
	uint64_t bytes;
};
static_assert(sizeof(struct blob_head) == 72, "head of a blob");

struct backup_blob {
	const char *repo, *url;
	int64_t bytes; /* -1: left out */
};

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
		       struct backup_writer *w, struct err *e)
{
	for (long long at = 0; at < blob->bytes; at += RANGE_BYTES) {
		AUTO_FREE char *range =
			xasprintf("Range: bytes=%lld-%lld", at, at + RANGE_BYTES - 1);
		if (master_client_http(c, GET, blob->url, range, 5 * MINUTE, e) != 0)
			return e->code;
		AUTO_BUF struct buf piece = c->reply; /* the writer may use the client too */
		c->reply = (struct buf)BUF_INIT;
		digest_add(sum, piece.data, piece.len);
		if (backup_writer_add(w, buf_view(&piece), e) != 0)
			return e->code;
	}
	return 0;
}

static int write_blob(struct master_client *c, const char *digest, const struct backup_blob *blob,
		      struct backup_writer *w, struct err *e)
{
	struct blob_head head = { .bytes = (uint64_t)blob->bytes };
	uint8_t got[32];
	char hex[NAMES_DIGEST];
	memcpy(head.digest, digest, sizeof(head.digest));
	if (backup_writer_add(w, str_n((const char *)&head, sizeof(head)), e) != 0)
		return e->code;
	struct digest *sum = digest_new();
	int rc = copy_ranges(c, blob, sum, w, e);
	digest_end(sum, got);
	hex_encode(got, sizeof(got), hex);
	if (rc == 0 && strcmp(hex, digest) != 0)
		return err_set(e, E_CORRUPT, "its layer sha256:%s is damaged; delete the image",
			       digest);
	return rc;
}

int backup_blobs_write(struct backup_blobs *b, struct backup_writer *w, struct err *e)
{
	map_each(&b->by_digest, entry) {
		const struct backup_blob *blob = entry->value;
		if (blob->bytes >= 0 && write_blob(b->client, entry->key, blob, w, e) != 0)
			return err_wrap(e, "save the image %s", blob->repo);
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

int backup_blobs_extract(const struct backup_file *f, const char *dir, struct err *e)
{
	const size_t at = (size_t)f->dump_at + f->head.dump_bytes, end = at + f->head.blob_bytes;
	char *file = mmap(NULL, end, PROT_READ, MAP_PRIVATE, f->fd, 0);
	if (file == MAP_FAILED)
		return err_sys(e, "read '%s'", f->path);
	const int rc = extract_all(f, str_n(file, end), at, dir, e);
	(void)munmap(file, end);
	return rc;
}
