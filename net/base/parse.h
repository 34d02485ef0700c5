/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Parsers for user-supplied values in the spellings of Docker and Mesos, shared by flags, files,
 * definitions and commands. Each parses the whole slice and ignores surrounding spaces. On invalid
 * input it returns false and leaves *out unchanged. See net/base/time.h for durations and dates,
 * and net/sock.h for addresses with ports.
 */
#pragma once

#include "net/base/str.h"

/* "512", "64m", "64MB", "64 MiB", "1.5g": bytes. Units are powers of 1024, in any letter case. */
bool parse_size(struct str s, int64_t *out_bytes);
/* true, yes, on, 1 and false, no, off, 0, in any letter case. */
bool parse_bool(struct str s, bool *out);

/*
 * The next item of "a, b,c" or of one item a line, without the spaces around it; empty items are skipped.
 * False at the end. *rest starts as the whole list.
 */
bool parse_item(struct str *rest, struct str *out);

/* "NAME=VALUE": the name, without spaces, up to the first '='; the value as it is. False without '=' or name. */
bool parse_pair(struct str s, struct str *out_name, struct str *out_value);

/* "10.0.0.0/8", "fd00::/8", or one address. */
struct ip_range {
	uint8_t ip[16];        /* IPv4 as ::ffff:a.b.c.d */
	unsigned bits;         /* prefix length, out of 128 */
};
bool parse_ip_range(struct str s, struct ip_range *out);
/* An IPv4 range only: its address in host byte order, and its prefix length, which is 32 without a slash. */
bool parse_ip4_range(struct str s, uint32_t *out_ip4, int *out_prefix);
/* Whether the range contains the address. False if the address is invalid. */
bool ip_range_has(const struct ip_range *r, struct str address);
