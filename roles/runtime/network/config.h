/* SPDX-License-Identifier: Apache-2.0 */
/* Parses CNI network configurations and configuration lists, and builds plugin requests. */
#pragma once

#include "net/json.h"

#define CNI_BRIDGE "mesos-bridge"        /* DC/OS' name for the built-in network */
#define CNI_BRIDGE_NETWORK 0xac1ffe00u   /* 172.31.254.0/24, on every node */

static inline bool cni_bridge_has(uint32_t ip4) { return ip4 >> 8 == CNI_BRIDGE_NETWORK >> 8; }

struct cni_network {
	const char *name, *version;      /* a NULL version means 0.1.0 */
	yyjson_val **plugins;            /* in execution order */
	size_t plugin_count;
	bool check;                      /* CHECK is enabled */
};
/* Parse a configuration into the arena. Errors: E_MALFORMED, E_INVALID, E_TOOBIG. */
int cni_network_parse(struct arena *a, struct str json, struct cni_network *out, struct err *e);
/*
 * Find the configuration text of network `name`. Searches the .conf, .conflist and .json files of
 * `dir` in name order, then those of `cluster_dir` (the overlay networks), then the built-in
 * CNI_BRIDGE. Either directory may be NULL. *out_own is true if the configuration is not from `dir`
 * and so uses the built-in plugins. The E_NOTFOUND message says where it searched.
 */
int cni_network_find(struct arena *a, const char *dir, const char *cluster_dir, const char *name, struct str *out_json, bool *out_own, struct err *e);

/* The JSON that a plugin receives in addition to its configuration. Empty fields are omitted. */
struct cni_told {
	struct str port_mappings;        /* [{"hostPort":…,"containerPort":…,"protocol":"tcp"}], for plugins with that capability */
	struct str network_info;         /* Mesos' NetworkInfo */
	struct str previous;             /* prevResult */
};
int cni_request(struct buf *out, const struct cni_network *n, size_t plugin, const struct cni_told *told, struct err *e);
bool cni_maps_ports(const struct cni_network *n);        /* whether any plugin maps ports */
