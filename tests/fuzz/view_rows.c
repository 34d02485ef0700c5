/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Rows of the view, with labels and names that frameworks chose, made into DNS names and virtual IPs. The input is a row of
 * messages: a byte that says of which table and under which key, two bytes with the length, the message. A message that cannot be read
 * removes the row.
 */
#include "net/protobuf/pb_util.h"
#include "roles/discovery/records.h"
#include "roles/discovery/vips.h"

static void put(struct records *r, struct vips *v, uint8_t what, struct str bytes)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	char letter = (char)('a' + (what >> 2) % 16);
	struct str key = str_n(&letter, 1);
	union {
		dcos_ViewMaster master;
		dcos_ViewAgent agent;
		dcos_ViewName name;
	} row;
	if (what % 4 == 0) {
		records_put_master(r, key, pb_read(&a, dcos_ViewMaster_fields, bytes, &row.master, NULL) == 0 ? &row.master : NULL);
	} else if (what % 4 == 1) {
		records_put_agent(r, key, pb_read(&a, dcos_ViewAgent_fields, bytes, &row.agent, NULL) == 0 ? &row.agent : NULL);
	} else {
		const dcos_ViewName *name = pb_read(&a, dcos_ViewName_fields, bytes, &row.name, NULL) == 0 ? &row.name : NULL;
		records_put_task(r, key, name);
		vips_put(v, key, name);
	}
}

static void ask(const struct records *r, const char *name, enum dns_type type)
{
	uint8_t query[DNS_UDP_MIN], out[DNS_UDP_MAX];
	struct dns_query q;
	size_t n = dns_query_write(query, sizeof(query), 7, name, type);
	if (n == 0)
		return;                          /* a name that cannot be asked for */
	int rc = dns_query_parse(query, n, &q, NULL);
	assert(rc == 0);
	if (!records_ours(q.name.text))
		return;                          /* above a zone, as "directory": the server forwards it */
	n = records_answer(r, &q, 1, RECORDS_TTL_OUTWARD, out, sizeof(out));
	assert(n >= DNS_HEADER && n <= sizeof(out) && dns_answers(out, n, query, n));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct records r;
	struct vips v;
	records_init(&r, 0x0a000001, 1);
	vips_init(&v);
	struct str rest = str_n((const char *)data, size);
	while (rest.len > 3) {
		size_t len = MIN(rest.len - 3, (size_t)(uint8_t)rest.p[1] << 8 | (uint8_t)rest.p[2]);
		uint8_t what = (uint8_t)rest.p[0];
		rest = str_from(rest, 3);
		put(&r, &v, what, str_head(rest, len));
		rest = str_from(rest, len);
	}
	vips_settle(&v, &(struct vip_events){ .set = NULL }, NULL);
	map_each(&v.by_key, entry) {
		const struct vip *vip = entry->value;
		assert(vip->port != 0 && (!vip->name || vip->ip4 != 0));
	}
	map_each(&r.names, entry) {
		const struct record_set *set = entry->value;
		ask(&r, set->name, DNS_A);
		ask(&r, set->name, DNS_SRV);
	}
	records_fini(&r);
	vips_fini(&v);
	return 0;
}
