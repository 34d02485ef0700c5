/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A name's hash gives its preferred offset ("home") in the range. Colliding names take the next
 * free offsets in alphabetical order, so the result depends only on the set of names. (DC/OS used
 * the order of arrival, which differs between nodes.)
 *
 * Occupied offsets form runs, and each name is in the run that contains its home. Adding or
 * removing a name can therefore move only the names of one run, which is almost always just that
 * name.
 */
#include "roles/discovery/vip_names.h"

#include <arpa/inet.h>
#include <stdlib.h>

#include "net/base/array.h"

/* ---- phash2 (Bob Jenkins' 96-bit mix, as in Erlang/OTP's make_hash2 for binaries) ---- */

static void mix(uint32_t *a, uint32_t *b, uint32_t *c)
{
	*a -= *b; *a -= *c; *a ^= *c >> 13;
	*b -= *c; *b -= *a; *b ^= *a << 8;
	*c -= *a; *c -= *b; *c ^= *b >> 13;
	*a -= *b; *a -= *c; *a ^= *c >> 12;
	*b -= *c; *b -= *a; *b ^= *a << 16;
	*c -= *a; *c -= *b; *c ^= *b >> 5;
	*a -= *b; *a -= *c; *a ^= *c >> 3;
	*b -= *c; *b -= *a; *b ^= *a << 10;
	*c -= *a; *c -= *b; *c ^= *b >> 15;
}

static uint32_t word_le(const uint8_t *p, size_t len)
{
	uint32_t w = 0;
	for (size_t i = 0; i < len && i < 4; i++)
		w |= (uint32_t)p[i] << (8 * i);
	return w;
}

uint32_t phash2(const void *data, size_t len)
{
	const uint8_t *p = data;
	uint32_t a = 0x9e3779b9, b = 0x9e3779b9, c = 13 * 0x9e3779b9u;
	size_t left = len;
	for (; left >= 12; left -= 12, p += 12) {
		a += word_le(p, 4);
		b += word_le(p + 4, 4);
		c += word_le(p + 8, 4);
		mix(&a, &b, &c);
	}
	c += (uint32_t)len;
	a += word_le(p, left);
	if (left > 4)
		b += word_le(p + 4, left - 4);
	if (left > 8)
		c += word_le(p + 8, left - 8) << 8;
	mix(&a, &b, &c);
	return c;
}

/* ---- names ---- */

#define LABEL_MAX 63

static void name_part(struct buf *out, struct str part)
{
	size_t start = out->len;
	for (size_t i = 0; i < part.len && out->len - start < LABEL_MAX; i++) {
		char c = part.p[i];
		if (c >= 'A' && c <= 'Z')
			c = (char)(c - 'A' + 'a');
		if (c == '_')
			c = '-';
		bool letter = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
		if (letter || (c == '-' && out->len > start))
			buf_putc(out, c);
	}
	while (out->len > start && out->data[out->len - 1] == '-')
		out->len--;
}

void dcos_name(struct buf *out, struct str text)
{
	size_t start = out->len;
	while (text.p) {
		struct str part = str_cut(&text, '.');
		size_t before = out->len;
		if (before > start)
			buf_putc(out, '.');
		size_t dot = out->len;
		name_part(out, part);
		if (out->len == dot)
			out->len = before;      /* an empty part leaves no dot */
	}
}

/* ---- addresses ---- */

void vip_names_init(struct vip_names *n)
{
	*n = (struct vip_names){ .by_text.borrows = true };
	list_init(&n->changes);
}

void vip_names_fini(struct vip_names *n)
{
	struct vip_told was;
	while (vip_names_next_change(n, &was))
		;
	map_each(&n->by_text, entry)
		free(entry->value);
	map_fini(&n->by_text);
	map_fini(&n->by_place);
}

static struct str place_key(const uint32_t *place) { return str_n((const char *)place, sizeof(*place)); }

static struct vip_name *at_place(const struct vip_names *n, uint32_t place) { return map_find(&n->by_place, place_key(&place)); }

static uint32_t next_place(uint32_t place) { return (place + 1) % VIP_NAMED_COUNT; }

void vip_ip6(uint32_t ip4, uint8_t out[16])
{
	const uint32_t words[4] = { htonl(0xfd01000c), 0, 0, htonl(ip4) };
	memcpy(out, words, sizeof(words));
}

static void changed(struct vip_names *n, struct vip_name *name, uint32_t ip4)
{
	name->ip4 = ip4;
	if (!list_linked(&name->change))
		list_push(&n->changes, &name->change);
}

static void give_place(struct vip_names *n, struct vip_name *name)
{
	uint32_t place = name->home;
	while (at_place(n, place))
		place = next_place(place);
	(void)map_put(&n->by_place, place_key(&place), name);
	if (name->ip4 != VIP_NAMED_FIRST + place)
		changed(n, name, VIP_NAMED_FIRST + place);
}

static int by_text(const void *a, const void *b)
{
	const struct vip_name *x = *(struct vip_name *const *)a, *y = *(struct vip_name *const *)b;
	return strcmp(x->text, y->text);
}

/*
 * Reassign the offsets of the run around `place`. Drops unused names and adds `more` unless NULL.
 */
static void arrange_run(struct vip_names *n, uint32_t place, struct vip_name *more)
{
	size_t count = 0, cap = 0;
	struct vip_name **run = NULL;
	uint32_t first = place;
	while (at_place(n, (first + VIP_NAMED_COUNT - 1) % VIP_NAMED_COUNT))
		first = (first + VIP_NAMED_COUNT - 1) % VIP_NAMED_COUNT;
	for (struct vip_name *name; (name = map_remove(&n->by_place, place_key(&first))); first = next_place(first)) {
		if (name->refs == 0)
			continue;
		ARRAY_GROW(run, count, cap, 8);
		run[count++] = name;
	}
	ARRAY_GROW(run, count, cap, 8);
	if (more)
		run[count++] = more;
	qsort(run, count, sizeof(struct vip_name *), by_text);
	for (size_t i = 0; i < count; i++)
		give_place(n, run[i]);
	free(run);
}

struct vip_name *vip_names_ref(struct vip_names *n, struct str text)
{
	struct vip_name *name = map_find(&n->by_text, text);
	if (name) {
		name->refs++;
		return name;
	}
	name = xcalloc(1, sizeof(*name) + text.len + 1);
	memcpy(name->text, text.p, text.len);
	name->refs = 1;
	name->home = phash2(text.p, text.len) % VIP_NAMED_COUNT;
	(void)map_put_c(&n->by_text, name->text, name);
	if (at_place(n, name->home))
		arrange_run(n, name->home, name);
	else
		give_place(n, name);
	return name;
}

void vip_names_unref(struct vip_names *n, struct vip_name *name)
{
	assert(name->refs > name->refs6 || name->refs6 == 0);
	if (--name->refs > 0)
		return;
	uint32_t place = name->ip4 - VIP_NAMED_FIRST;
	(void)map_remove_c(&n->by_text, name->text);
	arrange_run(n, place, NULL);
	changed(n, name, 0);
}

void vip_names_ref6(struct vip_names *n, struct vip_name *name)
{
	if (name->refs6++ == 0)
		changed(n, name, name->ip4);
}

void vip_names_unref6(struct vip_names *n, struct vip_name *name)
{
	if (--name->refs6 == 0)
		changed(n, name, name->ip4);
}

const struct vip_name *vip_names_next_change(struct vip_names *n, struct vip_told *was)
{
	free(MOVE(n->gone));
	for (struct list *at; (at = list_pop(&n->changes)); ) {
		struct vip_name *name = list_entry(at, struct vip_name, change);
		*was = name->told;
		name->told = (struct vip_told){ name->ip4, name->refs6 > 0 };
		if (name->refs == 0)
			n->gone = name;
		if (was->ip4 != name->told.ip4 || was->six != name->told.six)
			return name;
		free(MOVE(n->gone));
	}
	return NULL;
}

uint32_t vip_names_address(const struct vip_names *n, struct str text)
{
	const struct vip_name *name = map_find(&n->by_text, text);
	return name ? name->ip4 : 0;
}

const struct vip_name *vip_names_at(const struct vip_names *n, uint32_t ip4)
{
	return ip4 < VIP_NAMED_FIRST || ip4 - VIP_NAMED_FIRST >= VIP_NAMED_COUNT ? NULL : at_place(n, ip4 - VIP_NAMED_FIRST);
}
