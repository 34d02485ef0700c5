/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/lb/l4_proxy_pool.h"

#include "roles/lb/l4_addr.h"

static struct str key_of(const struct l4_addr *a) { return str_n((const char *)a, sizeof(*a)); }

struct proxy_backend *proxy_backend_find(const struct map *all, const struct vip_backend *b)
{
	const struct l4_addr addr = l4_addr_of(b, false);
	return map_find(all, key_of(&addr));
}

static struct proxy_backend *backend_take(struct map *all, const struct vip_backend *from)
{
	struct proxy_backend *b = proxy_backend_find(all, from);
	if (!b) {
		b = xmalloc(sizeof(*b));
		*b = (struct proxy_backend){ .all = all, .addr = l4_addr_of(from, false) };
		(void)map_put(all, key_of(&b->addr), b);
	}
	b->addr6 = l4_addr_of(from, true);
	b->refs++;
	return b;
}

void proxy_backend_unref(struct proxy_backend *b)
{
	if (--b->refs > 0)
		return;
	(void)map_remove(b->all, key_of(&b->addr));
	free(b);
}

void proxy_pool_fini(struct proxy_pool *p)
{
	for (size_t i = 0; i < p->count; i++)
		proxy_backend_unref(p->slots[i]);
	free(MOVE(p->slots));
	p->count = 0;
}

void proxy_pool_set(struct proxy_pool *p, struct map *all, const struct vip_backend *slots, size_t count)
{
	struct proxy_backend **fresh = xcalloc(count, sizeof(*fresh));
	for (size_t i = 0; i < count; i++)
		fresh[i] = backend_take(all, &slots[i]);
	proxy_pool_fini(p);
	p->slots = fresh;
	p->count = count;
}

uint32_t proxy_client_hash(const struct sock_addr *client)
{
	if (client->sa.sa_family == AF_INET6)
		return (uint32_t)map_hash(&client->in6.sin6_addr, sizeof(client->in6.sin6_addr));
	return sock_addr_ip4(client) * 0x9e3779b1u >> 8;
}

/* Attempts count too, or a burst of connections would see no load at all. */
static int64_t load_of(const struct proxy_backend *b) { return b->counts.open + b->connecting; }

size_t proxy_pool_pick(struct proxy_pool *p, const struct sock_addr *client, struct rnd *rnd)
{
	if (p->choice == VIP_CLIENT)
		return proxy_client_hash(client) % p->count;
	size_t turn = p->next++ % p->count;
	if (p->choice != VIP_LEAST)
		return turn;
	size_t rival = rnd_below(rnd, p->count);
	return load_of(p->slots[rival]) < load_of(p->slots[turn]) ? rival : turn;
}

size_t proxy_pool_after(const struct proxy_pool *p, size_t slot, const struct proxy_backend *failed)
{
	size_t step = 1;
	while (step < p->count && p->slots[(slot + step) % p->count] == failed)
		step++;
	return (slot + step) % p->count;
}
