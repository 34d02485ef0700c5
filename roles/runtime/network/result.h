/* SPDX-License-Identifier: Apache-2.0 */
/* Parses and writes the result of a CNI ADD, for specification versions 0.1.0 to 1.1.0. Pure. */
#pragma once

#include "net/json.h"

struct cni_interface {
	char *name, *mac, *sandbox;      /* sandbox: netns path, NULL for the host; mac may be NULL */
};
struct cni_ip {
	char *address, *gateway;         /* "10.1.0.5/16"; gateway may be NULL */
	int interface;                   /* index into `interfaces`; -1: not given */
};
struct cni_route {
	char *target, *gateway;          /* "0.0.0.0/0"; gateway may be NULL */
};
struct cni_words { char **rows; size_t count; };
struct cni_result {
	struct cni_interface *interfaces;
	struct cni_ip *ips;
	struct cni_route *routes;
	size_t interface_count, ip_count, route_count;
	struct cni_words nameservers, search, options;
	char *domain;
};

/* Parse a result into the arena. Errors: E_MALFORMED, E_TOOBIG. */
int cni_result_read(struct arena *a, yyjson_val *in, struct cni_result *out, struct err *e);
int cni_result_parse(struct arena *a, struct str json, struct cni_result *out, struct err *e);
/* Write the result in the format of `version`; NULL means 0.1.0. */
void cni_result_write(struct buf *out, const char *version, const struct cni_result *r);
/* Get the first IPv4 address in host byte order. Returns false if there is none. */
bool cni_result_ip4(const struct cni_result *r, uint32_t *out_ip4, int *out_prefix);
/* Parse "10.1.0.5/16". Without a prefix length, /32 is assumed. */
bool cni_net4(const char *text, uint32_t *out_ip4, int *out_prefix);
bool cni_ip4(const char *text, uint32_t *out_ip4);
char *cni_ip4_text(struct arena *a, uint32_t ip4);
