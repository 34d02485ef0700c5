/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/discovery/edge_bundle.h"

#include <arpa/inet.h>

#include "net/http/peers.h"
#include "net/json.h"

#define FIXED_NAMES "master.mesos,leader.mesos,marathon.mesos," HTTP_PEER_NAME

void edge_bundle_write(const struct edge_bundle *b, struct buf *out)
{
	struct jw w = jw_start(out);
	jw_obj(&w, NULL);
	jw_str(&w, "thumbprint", b->thumbprint);
	jw_str(&w, "ticketSecret", b->ticket_secret);
	jw_str(&w, "names", b->names);
	jw_str(&w, "machine", b->machine);
	jw_arr(&w, "certificates");
	for (size_t i = 0; i < b->cert_count; i++)
		jw_str(&w, NULL, b->certs[i]);
	jw_end(&w);
	jw_end(&w);
}

int edge_bundle_read(struct arena *a, struct str text, struct edge_bundle *out, struct err *e)
{
	yyjson_val *root, *cert;
	int rc = json_parse_in(a, text, &root, e);
	if (rc != 0)
		return rc;
	yyjson_val *certs = yyjson_obj_get(root, "certificates");
	if (!yyjson_is_arr(certs))
		return err_set(e, E_MALFORMED, "the list of certificates is missing");
	*out = (struct edge_bundle){
		.thumbprint = json_str(root, "thumbprint", NULL),
		.ticket_secret = json_str(root, "ticketSecret", NULL),
		.names = json_str(root, "names", NULL),
		.machine = json_str(root, "machine", NULL),
		.certs = arena_array(a, const char *, yyjson_arr_size(certs) + 1),
	};
	yyjson_arr_iter it = yyjson_arr_iter_with(certs);
	while ((cert = yyjson_arr_iter_next(&it)))
		if (yyjson_is_str(cert))
			out->certs[out->cert_count++] = yyjson_get_str(cert);
	return 0;
}

static bool is_among(const char *names, struct str name)
{
	for (struct str rest = str_of(names); rest.p && name.len > 0;)
		if (str_ieq(str_trim(str_cut(&rest, ',')), name))
			return true;
	return false;
}

static bool is_address(struct str name)
{
	char text[INET_ADDRSTRLEN];
	struct in_addr ip;
	return str_starts(name, STR("[")) ||
	       (str_put(text, sizeof(text), name) && inet_pton(AF_INET, text, &ip) == 1);
}

enum edge_owner edge_bundle_owner(const struct edge_bundle *b, struct str host)
{
	struct str name = host.p ? str_cut(&host, ':') : STR("");
	name.len -= str_ends(name, STR("."));
	if (is_among(FIXED_NAMES, name) || is_among(b->names, name))
		return EDGE_OWNER_CLUSTER;
	bool machine = name.len == 0 || is_address(name) || is_among("localhost", name) ||
		       is_among(b->machine, name);
	return machine ? EDGE_OWNER_MACHINE : EDGE_OWNER_APPS;
}
