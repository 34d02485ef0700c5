/* SPDX-License-Identifier: Apache-2.0 */
/* Sources: SPEC.md of containernetworking/cni, versions 0.2.0, 0.3.1, 0.4.0 and 1.1.0. */
#include "roles/runtime/network/result.h"

#include <arpa/inet.h>

#include "net/base/parse.h"
#include "net/limits.h"

/* ---- addresses ---- */

bool cni_ip4(const char *text, uint32_t *out_ip4)
{
	struct in_addr in;
	if (!text || inet_pton(AF_INET, text, &in) != 1)
		return false;
	*out_ip4 = ntohl(in.s_addr);
	return true;
}

bool cni_net4(const char *text, uint32_t *out_ip4, int *out_prefix)
{
	return parse_ip4_range(str_of(text), out_ip4, out_prefix);
}

char *cni_ip4_text(struct arena *a, uint32_t ip4)
{
	return arena_printf(a, "%u.%u.%u.%u", ip4 >> 24, ip4 >> 16 & 255, ip4 >> 8 & 255, ip4 & 255);
}

bool cni_result_ip4(const struct cni_result *r, uint32_t *out_ip4, int *out_prefix)
{
	for (size_t i = 0; i < r->ip_count; i++)
		if (cni_net4(r->ips[i].address, out_ip4, out_prefix))
			return true;
	return false;
}

/* ---- reading ---- */

static int too_many(const char *what, size_t count, struct err *e)
{
	return count <= LIMIT_CNI_ROWS ? 0 : err_set(e, E_TOOBIG, "a CNI result has %zu %s, more than %d", count, what, LIMIT_CNI_ROWS);
}

static char *word(struct arena *a, yyjson_val *v, const char *key) { return arena_strdup(a, yyjson_get_str(yyjson_obj_get(v, key))); }

static int read_words(struct arena *a, yyjson_val *list, struct cni_words *out, struct err *e)
{
	yyjson_val *v;
	size_t i, n;
	if (too_many("words", yyjson_arr_size(list), e) != 0)
		return e->code;
	out->rows = arena_array(a, char *, yyjson_arr_size(list) + 1);
	yyjson_arr_foreach(list, i, n, v)
		if (yyjson_is_str(v))
			out->rows[out->count++] = arena_strdup(a, yyjson_get_str(v));
	return 0;
}

static int read_dns(struct arena *a, yyjson_val *dns, struct cni_result *out, struct err *e)
{
	int rc = read_words(a, yyjson_obj_get(dns, "nameservers"), &out->nameservers, e);
	if (rc == 0)
		rc = read_words(a, yyjson_obj_get(dns, "search"), &out->search, e);
	if (rc == 0)
		rc = read_words(a, yyjson_obj_get(dns, "options"), &out->options, e);
	out->domain = word(a, dns, "domain");
	return rc;
}

static void read_routes(struct arena *a, yyjson_val *list, struct cni_result *out)
{
	yyjson_val *v;
	size_t i, n;
	yyjson_arr_foreach(list, i, n, v)
		out->routes[out->route_count++] = (struct cni_route){ word(a, v, "dst"), word(a, v, "gw") };
}

/* Before version 0.3.0, a result has one address per family, each with its routes. */
static void read_old_ip(struct arena *a, yyjson_val *ip, struct cni_result *out)
{
	if (!yyjson_is_str(yyjson_obj_get(ip, "ip")))
		return;
	out->ips[out->ip_count++] = (struct cni_ip){ word(a, ip, "ip"), word(a, ip, "gateway"), -1 };
	read_routes(a, yyjson_obj_get(ip, "routes"), out);
}

static int read_ips(struct arena *a, yyjson_val *list, struct cni_result *out, struct err *e)
{
	yyjson_val *v;
	size_t i, n;
	yyjson_arr_foreach(list, i, n, v) {
		struct cni_ip *ip = &out->ips[out->ip_count++];
		int64_t at = json_int(v, "interface", -1);
		*ip = (struct cni_ip){ word(a, v, "address"), word(a, v, "gateway"), at >= 0 && at < (int64_t)out->interface_count ? (int)at : -1 };
		if (!ip->address)
			return err_set(e, E_MALFORMED, "a CNI result has an entry in 'ips' without an address");
	}
	return 0;
}

int cni_result_read(struct arena *a, yyjson_val *in, struct cni_result *out, struct err *e)
{
	yyjson_val *old[] = { yyjson_obj_get(in, "ip4"), yyjson_obj_get(in, "ip6") };
	yyjson_val *interfaces = yyjson_obj_get(in, "interfaces"), *ips = yyjson_obj_get(in, "ips"), *routes = yyjson_obj_get(in, "routes"), *v;
	size_t route_count = yyjson_arr_size(routes), i, n;
	*out = (struct cni_result){ 0 };
	if (!yyjson_is_obj(in))
		return err_set(e, E_MALFORMED, "a CNI result is not a JSON object");
	for (i = 0; i < ARRAY_LEN(old); i++)
		route_count += yyjson_arr_size(yyjson_obj_get(old[i], "routes"));
	if (too_many("interfaces", yyjson_arr_size(interfaces), e) != 0 || too_many("addresses", yyjson_arr_size(ips), e) != 0 ||
	    too_many("routes", route_count, e) != 0)
		return e->code;
	out->interfaces = arena_array(a, struct cni_interface, yyjson_arr_size(interfaces) + 1);
	out->ips = arena_array(a, struct cni_ip, yyjson_arr_size(ips) + ARRAY_LEN(old));
	out->routes = arena_array(a, struct cni_route, route_count + 1);
	yyjson_arr_foreach(interfaces, i, n, v)
		out->interfaces[out->interface_count++] = (struct cni_interface){ word(a, v, "name"), word(a, v, "mac"), word(a, v, "sandbox") };
	int rc = read_ips(a, ips, out, e);
	read_routes(a, routes, out);
	for (i = 0; i < ARRAY_LEN(old); i++)
		read_old_ip(a, old[i], out);
	return rc != 0 ? rc : read_dns(a, yyjson_obj_get(in, "dns"), out, e);
}

int cni_result_parse(struct arena *a, struct str json, struct cni_result *out, struct err *e)
{
	yyjson_val *in;
	return json_parse_in(a, json, &in, e) != 0 ? e->code : cni_result_read(a, in, out, e);
}

/* ---- writing ---- */

static void text(struct jw *w, const char *key, const char *value)
{
	if (value && value[0])
		jw_str(w, key, value);
}

static void write_words(struct jw *w, const char *key, const struct cni_words *words)
{
	if (words->count == 0)
		return;
	jw_arr(w, key);
	for (size_t i = 0; i < words->count; i++)
		jw_str(w, NULL, words->rows[i]);
	jw_end(w);
}

static void write_routes(struct jw *w, const struct cni_result *r)
{
	if (r->route_count == 0)
		return;
	jw_arr(w, "routes");
	for (size_t i = 0; i < r->route_count; i++) {
		jw_obj(w, NULL);
		text(w, "dst", r->routes[i].target);
		text(w, "gw", r->routes[i].gateway);
		jw_end(w);
	}
	jw_end(w);
}

static void write_interfaces(struct jw *w, const struct cni_result *r)
{
	if (r->interface_count == 0)
		return;
	jw_arr(w, "interfaces");
	for (size_t i = 0; i < r->interface_count; i++) {
		jw_obj(w, NULL);
		text(w, "name", r->interfaces[i].name);
		text(w, "mac", r->interfaces[i].mac);
		text(w, "sandbox", r->interfaces[i].sandbox);
		jw_end(w);
	}
	jw_end(w);
}

static void write_ips(struct jw *w, const struct cni_result *r, bool with_version)
{
	jw_arr(w, "ips");
	for (size_t i = 0; i < r->ip_count; i++) {
		const struct cni_ip *ip = &r->ips[i];
		jw_obj(w, NULL);
		if (with_version)
			jw_str(w, "version", strchr(ip->address, ':') ? "6" : "4");
		jw_str(w, "address", ip->address);
		text(w, "gateway", ip->gateway);
		if (ip->interface >= 0)
			jw_int(w, "interface", ip->interface);
		jw_end(w);
	}
	jw_end(w);
}

static void write_old_ip(struct jw *w, const struct cni_result *r)
{
	if (r->ip_count == 0)
		return;
	jw_obj(w, "ip4");
	jw_str(w, "ip", r->ips[0].address);
	text(w, "gateway", r->ips[0].gateway);
	write_routes(w, r);
	jw_end(w);
}

void cni_result_write(struct buf *out, const char *version, const struct cni_result *r)
{
	struct jw w = jw_start(out);
	const char *v = version ? version : "0.1.0";
	jw_obj(&w, NULL);
	jw_str(&w, "cniVersion", v);
	if (cstr_starts(v, "0.1.") || cstr_starts(v, "0.2.")) {
		write_old_ip(&w, r);
	} else {
		write_interfaces(&w, r);
		write_ips(&w, r, v[0] == '0');
		write_routes(&w, r);
	}
	jw_obj(&w, "dns");
	write_words(&w, "nameservers", &r->nameservers);
	text(&w, "domain", r->domain);
	write_words(&w, "search", &r->search);
	write_words(&w, "options", &r->options);
	jw_end(&w);
	jw_end(&w);
}
