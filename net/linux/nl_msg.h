/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Builds, sends and parses netlink messages (netlink(7)). A buffer may hold several messages, which
 * are sent together. Each request opens a socket in the calling thread's network namespace.
 * Overflowing the buffer is a bug and fails an assertion.
 */
#pragma once

#include <linux/netlink.h>

#include "net/base/str.h"

struct nl_msg {
	char *bytes;                 /* caller-owned, aligned for struct nlmsghdr */
	size_t max, len;
	struct nlmsghdr *head;       /* of the message being built */
};
/* Declare a local message buffer of `size` bytes. */
#define NL_MSG(name, size) \
	alignas(struct nlmsghdr) char name##_bytes[size]; \
	struct nl_msg name = { .bytes = name##_bytes, .max = (size) }

/* Begin a message and return its zeroed body. */
void *nl_begin(struct nl_msg *m, uint16_t type, uint16_t flags, size_t body_len);
struct nlattr *nl_put(struct nl_msg *m, uint16_t type, const void *data, size_t len);
void nl_put_text(struct nl_msg *m, uint16_t type, const char *text);
void nl_put_u32(struct nl_msg *m, uint16_t type, uint32_t v);        /* in host byte order */
void nl_put_be32(struct nl_msg *m, uint16_t type, uint32_t v);       /* in network byte order */
struct nlattr *nl_nest(struct nl_msg *m, uint16_t type);
void nl_nest_end(struct nl_msg *m, struct nlattr *nest);

/* Send all messages; the last must set NLM_F_ACK. Returns 0, or the first error as -errno. */
int nl_ask(int protocol, const struct nl_msg *m);
/*
 * Send one request and call fn for each reply. Returns 0 or -errno. -EINTR means that the data
 * changed during the dump; retry it.
 */
int nl_dump(int protocol, const struct nl_msg *m, void (*fn)(void *arg, const struct nlmsghdr *answer), void *arg);

/* Return the attribute of that type from `len` bytes of attributes, or an empty slice. */
struct str nl_find(const void *attributes, size_t len, uint16_t type);
static inline struct str nl_within(struct str nest, uint16_t type) { return nl_find(nest.p, nest.len, type); }
/* Read the next attribute of a list and advance *rest. Returns false at the end. */
bool nl_next(struct str *rest, uint16_t *out_type, struct str *out_value);
