/* SPDX-License-Identifier: Apache-2.0 */
/* See facts.h. An entry of a list is `key length u16 | value length u16 | key | value`. */
#include "roles/node/access/facts.h"

#include "net/tls/tls.h"

/* ---- reading ---- */

size_t facts_seek(const struct fact_set *f, struct str key)
{
	size_t low = 0, high = f->count;
	while (low < high) {
		size_t middle = (low + high) / 2;
		if (str_cmp(f->rows[middle]->key, key) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

const struct fact_row *facts_at(const struct fact_set *f, size_t index, struct str prefix)
{
	return index < f->count && str_starts(f->rows[index]->key, prefix) ? f->rows[index] : NULL;
}

const struct fact_row *facts_find(const struct fact_set *f, struct str key)
{
	const struct fact_row *found = facts_at(f, facts_seek(f, key), key);
	return found && found->key.len == key.len ? found : NULL;
}

/* ---- changing ---- */

static struct fact_row *fact_new(struct str key, struct str value)
{
	uint8_t digest[32];
	size_t size = key.len + 1 + value.len + 1;
	struct fact_row *fact = xcalloc(1, sizeof(*fact) + size);
	fact->key = str_n(memcpy(fact->bytes, key.p, key.len), key.len);
	if (!value.p)
		return fact;
	fact->value = str_n(memcpy(fact->bytes + key.len + 1, value.p, value.len), value.len);
	sha256(fact->bytes, size, digest);
	memcpy(&fact->hash, digest, sizeof(fact->hash));
	return fact;
}

void facts_stage(struct fact_set *f, struct str key, struct str value)
{
	const struct fact_row *stored = facts_find(f, key);
	struct fact_row *earlier = map_remove(&f->staged, key), *fresh = fact_new(key, value);
	uint64_t stored_hash = stored ? stored->hash : 0;
	f->sum += fresh->hash - (earlier ? earlier->hash : stored_hash);
	free(earlier);
	if (fresh->hash == stored_hash)
		free(fresh);
	else
		(void)map_put(&f->staged, key, fresh);
}

void facts_stage_clear(struct fact_set *f)
{
	map_each(&f->staged, it)
		free(it->value);
	map_clear(&f->staged);
	for (size_t i = 0; i < f->count; i++)
		(void)map_put(&f->staged, f->rows[i]->key, fact_new(f->rows[i]->key, str_n(NULL, 0)));
	f->sum = 0;
}

void facts_stage_copy(struct fact_set *to, const struct fact_set *from)
{
	for (size_t i = 0; i < from->count; i++)
		facts_stage(to, from->rows[i]->key, from->rows[i]->value);
	map_each(&from->staged, it) {
		const struct fact_row *fact = it->value;
		facts_stage(to, fact->key, fact->value);
	}
}

static int by_key(const void *a, const void *b)
{
	return str_cmp((*(struct fact_row *const *)a)->key, (*(struct fact_row *const *)b)->key);
}

/* Merge from the end, so that every fact moves once; the result then ends at the array's end. */
void facts_commit(struct fact_set *f)
{
	size_t changes = 0, room = f->count + map_count(&f->staged), start = room;
	if (room == f->count)
		return;
	AUTO_FREE struct fact_row **sorted = xcalloc(map_count(&f->staged), sizeof(struct fact_row *));
	map_each(&f->staged, it)
		sorted[changes++] = it->value;
	qsort(sorted, changes, sizeof(struct fact_row *), by_key);
	f->rows = xrealloc(f->rows, room * sizeof(struct fact_row *));
	while (changes > 0) {
		struct fact_row *fact = sorted[--changes];
		size_t at = facts_seek(f, fact->key), after = at;
		if (at < f->count && str_eq(f->rows[at]->key, fact->key))
			free(f->rows[after++]);
		start -= f->count - after;
		memmove(f->rows + start, f->rows + after, (f->count - after) * sizeof(struct fact_row *));
		f->count = at;
		if (fact->value.p)
			f->rows[--start] = fact;
		else
			free(fact);
	}
	memmove(f->rows + f->count, f->rows + start, (room - start) * sizeof(struct fact_row *));
	f->count += room - start;
	map_fini(&f->staged);
	f->staged = (struct map){ 0 };
}

void facts_fini(struct fact_set *f)
{
	map_each(&f->staged, it)
		free(it->value);
	map_fini(&f->staged);
	for (size_t i = 0; i < f->count; i++)
		free(f->rows[i]);
	free(f->rows);
}

/* ---- lists ---- */

void facts_list_add(struct buf *list, struct str key, struct str value)
{
	uint16_t lengths[2] = { (uint16_t)key.len, (uint16_t)value.len };
	(void)buf_append(list, lengths, sizeof(lengths));
	(void)buf_str(list, str_head(key, lengths[0]));
	(void)buf_str(list, str_head(value, lengths[1]));
}

struct listed_fact {
	struct str key, value;
	size_t size;
};

static struct listed_fact first_of(struct str list)
{
	uint16_t lengths[2];
	memcpy(lengths, list.p, sizeof(lengths));
	const char *key = list.p + sizeof(lengths);
	return (struct listed_fact){ str_n(key, lengths[0]), str_n(key + lengths[0], lengths[1]),
				    sizeof(lengths) + lengths[0] + lengths[1] };
}

static struct str rest_of(struct str list) { return str_from(list, first_of(list).size); }

void facts_stage_lists(struct fact_set *f, struct str before, struct str after)
{
	while (before.len > 0 && str_starts(after, str_head(before, first_of(before).size))) {
		before = rest_of(before);
		after = rest_of(after);
	}
	struct str common = after;           /* becomes the end that both lists share */
	while (!str_eq(before, common)) {
		if (before.len < common.len) {
			common = rest_of(common);
			continue;
		}
		facts_stage(f, first_of(before).key, str_n(NULL, 0));
		before = rest_of(before);
	}
	for (; after.len > common.len; after = rest_of(after))
		facts_stage(f, first_of(after).key, first_of(after).value);
}
