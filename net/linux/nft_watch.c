/* SPDX-License-Identifier: Apache-2.0 */
#include "net/linux/nft_watch.h"

#include <errno.h>
#include <linux/netfilter/nfnetlink.h>
#include <sys/socket.h>

#include "net/linux/nft.h"

struct nft_watch {
	int fd;
	struct loop_fd *readable;
	const char *table;
	void (*fn)(void *arg);
	void *arg;
	alignas(struct nlmsghdr) char bytes[8192]; /* the most that the kernel sends at once */
};

static bool is_about(const struct nlmsghdr *h, const char *table)
{
	const size_t head = NLMSG_LENGTH(sizeof(struct nfgenmsg));
	const int type = NFNL_MSG_TYPE(h->nlmsg_type);
	if ((type != NFT_MSG_NEWTABLE && type != NFT_MSG_DELTABLE) || h->nlmsg_len <= head)
		return false;
	return str_eq(nl_find((const char *)h + head, h->nlmsg_len - head, NFTA_TABLE_NAME),
		      str_n(table, strlen(table) + 1));
}

static void on_readable(struct loop_fd *readable, int events UNUSED)
{
	struct nft_watch *w = loop_fd_arg(readable);
	const ssize_t n = recv(w->fd, w->bytes, sizeof(w->bytes), 0);
	bool changed = n < 0 && errno == ENOBUFS; /* events were lost */
	size_t left = n > 0 ? (size_t)n : 0;
	for (const struct nlmsghdr *h = (const void *)w->bytes; NLMSG_OK(h, left);
	     h = NLMSG_NEXT(h, left))
		changed |= is_about(h, w->table);
	if (changed)
		w->fn(w->arg);
}

struct nft_watch *nft_watch_new(struct loop *l, const char *table, void (*fn)(void *arg), void *arg)
{
	const struct sockaddr_nl group = { .nl_family = AF_NETLINK,
					   .nl_groups = 1u << (NFNLGRP_NFTABLES - 1) };
	AUTO_FD int fd =
		socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_NETFILTER);
	if (fd < 0 || bind(fd, (const struct sockaddr *)&group, sizeof(group)) != 0)
		return NULL;
	struct nft_watch *w = xcalloc(1, sizeof(*w));
	w->fd = MOVE_FD(fd);
	w->table = table;
	w->fn = fn;
	w->arg = arg;
	w->readable = loop_fd_new(l, w->fd, LOOP_READ, on_readable, w);
	return w;
}

void nft_watch_free(struct nft_watch *w)
{
	if (!w)
		return;
	loop_fd_free(w->readable);
	(void)close(w->fd);
	free(w);
}
