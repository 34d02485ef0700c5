/* SPDX-License-Identifier: Apache-2.0 */
#include "net/linux/nft_mirror.h"

#define BATCH_MAX 512 /* changes; they must fit the send buffer of a netlink socket */

#define KEY_BYTES (1 + NFT_DATA_VALUE_MAXLEN)

static struct str key_in(char bytes[KEY_BYTES], const struct nft_mirror *m, size_t index,
			 const void *key)
{
	const size_t len = m->maps[index].key_len;
	assert(len < KEY_BYTES);
	bytes[0] = (char)index;
	memcpy(bytes + 1, key, len);
	return str_n(bytes, 1 + len);
}

/* A value of the maps is the data plus 1, so that it is not NULL. */
static void put(const struct nft_mirror *m, struct map *to, size_t index, const void *key,
		uint64_t data)
{
	char bytes[KEY_BYTES];
	(void)map_put(to, key_in(bytes, m, index, key), (void *)((uintptr_t)data + 1));
}

bool nft_mirror_wants(const struct nft_mirror *m, size_t index, const void *key)
{
	char bytes[KEY_BYTES];
	return map_find(&m->wanted, key_in(bytes, m, index, key));
}

void nft_mirror_want(struct nft_mirror *m, size_t index, const void *key, uint64_t data)
{
	put(m, &m->wanted, index, key, data);
}

void nft_mirror_fini(struct nft_mirror *m)
{
	map_fini(&m->wanted);
	map_fini(&m->present);
}

/* ---- what the kernel has ---- */

struct handle_search {
	const char *table;
	uint64_t handle;
};

static void on_table(void *arg, struct str name, uint64_t handle)
{
	struct handle_search *s = arg;
	if (str_eq_c(name, s->table))
		s->handle = handle;
}

static uint64_t handle_of(const char *table)
{
	struct handle_search s = { .table = table };
	(void)nft_tables(on_table, &s);
	return s.handle;
}

bool nft_mirror_is_stale(const struct nft_mirror *m)
{
	return handle_of(m->table) != m->handle;
}

struct mirror_reading {
	struct nft_mirror *mirror;
	size_t index;
};

static void on_element(void *arg, const void *key, const void *data, struct str comment UNUSED)
{
	const struct mirror_reading *r = arg;
	const size_t len = r->mirror->maps[r->index].data_len;
	uint64_t value = 0;
	assert(len <= sizeof(value));
	if (len > 0)
		memcpy(&value, data, len);
	put(r->mirror, &r->mirror->present, r->index, key, value);
}

static int read_present(struct nft_mirror *m, struct err *e)
{
	int rc = 0;
	map_clear(&m->present);
	for (struct mirror_reading r = { m, 0 }; r.index < m->map_count && rc == 0; r.index++)
		rc = nft_elements(m->table, &m->maps[r.index], on_element, &r, e);
	return rc;
}

/* ---- changes ---- */

struct mirror_batch {
	struct nft nft;
	size_t count;
};

static int flush(struct mirror_batch *b, struct err *e)
{
	if (b->count == 0)
		return 0;
	b->count = 0;
	return nft_commit(&b->nft, "change the elements of packet rules", e);
}

static int settle(struct nft_mirror *m, struct mirror_batch *b, struct str key, struct err *e)
{
	void *before = map_find(&m->present, key), *after = map_find(&m->wanted, key);
	const struct nft_map *map = &m->maps[(uint8_t)key.p[0]];
	const uint64_t data = (uintptr_t)after - 1;
	if (before == after)
		return 0;
	if (b->count++ == 0)
		nft_begin(&b->nft, m->table, 0);
	if (before)
		nft_element_del(&b->nft, map, key.p + 1);
	if (after)
		nft_element_add(&b->nft, map, key.p + 1, map->data_len > 0 ? &data : NULL, NULL);
	(void)(after ? map_put(&m->present, key, after) : map_remove(&m->present, key));
	return b->count == BATCH_MAX ? flush(b, e) : 0;
}

static int send_difference(struct nft_mirror *m, struct err *e)
{
	const struct map *const sides[] = { &m->wanted, &m->present };
	struct mirror_batch b = { .count = 0 };
	for (size_t i = 0; i < ARRAY_LEN(sides); i++) {
		map_each(sides[i], entry) {
			if (settle(m, &b, str_n(entry->key, entry->key_len), e) != 0)
				return e->code;
		}
	}
	return flush(&b, e);
}

int nft_mirror_apply(struct nft_mirror *m, struct err *e)
{
	const uint64_t handle = handle_of(m->table);
	int rc = handle == m->handle ? 0 : read_present(m, e);
	if (rc == 0 && handle != 0)
		rc = send_difference(m, e);
	m->handle = rc == 0 ? handle : 0;
	return rc;
}
