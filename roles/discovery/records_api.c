/* SPDX-License-Identifier: Apache-2.0 */
/* Field names, empty records and trailing dots: Mesos-DNS 0.7 and dcos-net 1.13. */
#include "roles/discovery/records_api.h"

#include <arpa/inet.h>

#include "net/json.h"

static const char *ip_text(struct arena *a, uint32_t ip4)
{
	struct record rec = { .id = { .type = DNS_A, .ip4 = ip4 } };
	return ip4 == 0 ? "" : record_text(a, &rec);
}

/* The name in the path, lower case, without the trailing dot and without wildcards (".*"). */
static const char *asked_name(struct http_req *r)
{
	struct str s = r->params[0];
	if (s.len > 0 && s.p[s.len - 1] == '.')
		s.len--;
	char *name = arena_str(&r->arena, s);
	for (char *c = name; *c; c++)
		*c = *c >= 'A' && *c <= 'Z' ? (char)(*c - 'A' + 'a') : *c;
	for (char *wild = name; (wild = strstr(wild, ".*")); )
		memmove(wild, wild + 2, strlen(wild + 2) + 1);
	return name;
}

static const char *dotted(struct http_req *r, const char *name) { return arena_printf(&r->arena, "%s.", name); }

static void host_row(struct jw *w, const char *host, const char *ip)
{
	jw_obj(w, NULL);
	jw_str(w, "host", host);
	jw_str(w, "ip", ip);
	jw_end(w);
}

void records_reply_hosts(struct http_req *r, const struct records *rec, enum records_dialect dialect)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	const char *name = asked_name(r);
	size_t n = 0;
	jw_arr(&w, NULL);
	const struct record_set *set = records_resolve(rec, name);
	for (uint32_t i = 0; set && i < set->count; i++) {
		if (set->records[i]->id.type == DNS_SRV)
			continue;
		host_row(&w, dotted(r, name), record_text(&r->arena, set->records[i]));
		n++;
	}
	if (n == 0 && dialect == RECORDS_MESOS_DNS)
		host_row(&w, "", "");
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static void service_row(struct jw *w, const char *service, const char *host, const char *ip)
{
	jw_obj(w, NULL);
	jw_str(w, "service", service);
	jw_str(w, "host", host);
	jw_str(w, "ip", ip);
}

void records_reply_services(struct http_req *r, const struct records *rec, enum records_dialect dialect)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	const char *name = asked_name(r);
	size_t n = 0;
	jw_arr(&w, NULL);
	const struct record_set *set = records_resolve(rec, name);
	for (uint32_t i = 0; set && i < set->count; i++) {
		const struct record_id *srv = &set->records[i]->id;
		if (srv->type != DNS_SRV)
			continue;
		service_row(&w, dotted(r, name), dotted(r, srv->target->name), ip_text(&r->arena, records_address(srv->target)));
		if (dialect == RECORDS_MESOS_DNS)
			jw_str(&w, "port", arena_printf(&r->arena, "%u", srv->port));
		else
			jw_int(&w, "port", srv->port);
		jw_end(&w);
		n++;
	}
	if (n == 0 && dialect == RECORDS_MESOS_DNS) {
		service_row(&w, "", "", "");
		jw_str(&w, "port", "");
		jw_end(&w);
	}
	jw_end(&w);
	http_reply_json(r, 200, &out);
}
