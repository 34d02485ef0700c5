/* SPDX-License-Identifier: Apache-2.0 */
/* A client's first bytes: a name lies within them, and the masters' bundle can tell its owner. */
#include "roles/discovery/edge_bundle.h"
#include "roles/edge/detour.h"
#include "roles/edge/hello.h"

static void check(struct str in, struct str name)
{
	assert(name.len == 0 || (name.p >= in.p && name.p + name.len <= in.p + in.len));
	(void)edge_bundle_owner(&(struct edge_bundle){ .names = "a.test" }, name);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	const struct str in = str_n((const char *)data, len);
	struct str name, target;
	if (edge_hello_tls(in, &name) == EDGE_HELLO_READ)
		check(in, name);
	if (edge_hello_http(in, &name, &target) == EDGE_HELLO_READ)
		check(in, name);
	struct edge_client client;
	const int taken = edge_detour_read((const uint8_t[32]){ 1 }, DAY, in, &client);
	assert(taken <= 0);
	return 0;
}
