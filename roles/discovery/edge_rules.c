/* SPDX-License-Identifier: Apache-2.0 */
/* Parses the per-port labels of Marathon-LB 1.15. Our extensions are marked "ours" in the table. */
#include "roles/discovery/edge_rules.h"

#include <arpa/inet.h>
#include <ctype.h>

#include "net/base/parse.h"
#include "net/limits.h"
#include "net/tls/htpasswd.h"
#include "roles/discovery/edge_headers.h"
#include "roles/discovery/edge_labels.h"
#include "roles/discovery/edge_rewrite.h"
#include "roles/discovery/edge_translate.h"

#define NETS_MAX 256
#define TIMEOUT_MAX_US (365 * DAY)

static const struct edge_net *nets_copy(struct arena *a, const struct edge_net *nets, size_t count)
{
	return count > 0 ? memcpy(arena_array(a, struct edge_net, count), nets, count * sizeof(*nets)) : NULL;
}

struct edge_rules edge_rules_copy(struct arena *a, const struct edge_rules *from)
{
	struct edge_rules r = *from;
	const char **texts[] = {
		&r.realm, &r.users, &r.redirects, &r.rewrite, &r.host, &r.strip, &r.below, &r.root, &r.tls_file,
		&r.request_headers, &r.response_headers, &r.canonical_host, &r.auth_app, &r.auth_path,
		&r.auth_headers, &r.maintenance_page, &r.error_page, &r.moved_host, &r.backend_ca, &r.copy_of,
	};
	for (size_t i = 0; i < ARRAY_LEN(texts); i++)
		*texts[i] = arena_strdup(a, *texts[i]);
	r.allowed = nets_copy(a, r.allowed, r.allowed_count);
	r.proxies.nets = nets_copy(a, r.proxies.nets, r.proxies.count);
	return r;
}

bool edge_rules_restrict(const struct edge_rules *r)
{
	return r->realm || r->auth_app || r->allowed_count > 0 || r->rate > 0 || r->body_max > 0 || r->maintenance;
}

struct str edge_rules_hash_of(const struct edge_rules *r, struct str user)
{
	for (struct str rest = str_of(r->users); rest.p; ) {
		const struct str name = str_cut(&rest, ':'), hash = str_cut(&rest, ',');
		if (str_eq(name, user))
			return hash;
	}
	return (struct str){ NULL, 0 };
}

static bool net_contains(const struct edge_net *n, const struct in6_addr *ip)
{
	const unsigned bytes = n->prefix / 8, bits = n->prefix % 8;
	if (n->prefix == EDGE_MAPPED_PREFIX && IN6_IS_ADDR_V4MAPPED(&n->ip))
		return true;
	return memcmp(&n->ip, ip, bytes) == 0 &&
	       (bits == 0 || (n->ip.s6_addr[bytes] ^ ip->s6_addr[bytes]) >> (8 - bits) == 0);
}

static bool nets_contain(const struct edge_net *nets, size_t count, const struct in6_addr *ip)
{
	for (size_t i = 0; i < count; i++)
		if (net_contains(&nets[i], ip))
			return true;
	return false;
}

bool edge_rules_allow(const struct edge_rules *r, const struct in6_addr *ip)
{
	return r->allowed_count == 0 || nets_contain(r->allowed, r->allowed_count, ip);
}

bool edge_proxies_have(const struct edge_proxies *p, const struct in6_addr *ip) { return nets_contain(p->nets, p->count, ip); }

/* ---- values ---- */

static bool has_word(struct str line, const char *word)
{
	for (size_t from = 0, i = 0; i <= line.len; i++) {
		if (i < line.len && !isspace((unsigned char)line.p[i]))
			continue;
		if (str_eq_c(str_n(line.p + from, i - from), word))
			return true;
		from = i + 1;
	}
	return false;
}

bool edge_label_true(struct str v)
{
	return str_ieq(v, STR("true")) || str_ieq(v, STR("t")) || str_ieq(v, STR("yes")) || str_ieq(v, STR("y"));
}

static bool take_port(struct arena *a UNUSED, struct edge_service *s, struct str v)
{
	uint64_t n;
	if (!str_u64(v, &n) || n == 0 || n > UINT16_MAX)
		return false;
	s->port = (uint16_t)n;
	return true;
}

static bool take_mode(struct arena *a UNUSED, struct edge_service *s, struct str v)
{
	s->http = str_ieq(v, STR("http"));
	return s->http || str_ieq(v, STR("tcp"));
}

static bool take_balance(struct arena *a UNUSED, struct edge_service *s, struct str v)
{
	static const char *const names[] = { [BALANCE_ROUND_ROBIN] = "roundrobin", [BALANCE_LEAST] = "leastconn", [BALANCE_SOURCE] = "source" };
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		if (!str_ieq(v, str_of(names[i])))
			continue;
		s->rules.balance = (enum edge_balance)i;
		return true;
	}
	return false;
}

static bool take_defaults(struct arena *a UNUSED, struct edge_service *s, struct str v)
{
	static const char *const names[] = { [EDGE_LIKE_MARATHON_LB] = "marathon-lb", [EDGE_LIKE_CADDY] = "caddy", [EDGE_LIKE_TRAEFIK] = "traefik" };
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		if (!str_ieq(v, str_of(names[i])))
			continue;
		s->rules.defaults = (enum edge_defaults)i;
		return true;
	}
	return false;
}

static bool take_proto(struct arena *a UNUSED, struct edge_service *s, struct str v)
{
	s->http2 = str_ieq(v, STR("h2"));
	return s->http2 || str_ieq(v, STR("h1"));
}

static bool take_weight(struct arena *a UNUSED, struct edge_service *s, struct str v) { return str_i64(v, &s->weight); }

static bool take_sticky(struct arena *a UNUSED, struct edge_service *s, struct str v)
{
	s->sticky = edge_label_true(v);
	return true;
}

static bool take_redirect(struct arena *a UNUSED, struct edge_service *s, struct str v)
{
	s->redirect_to_https = edge_label_true(v);
	return true;
}

static bool take_hsts(struct arena *a UNUSED, struct edge_service *s, struct str v)
{
	s->hsts = edge_label_true(v);
	return true;
}

/* Extract the host: "http://example.com:80/x" gives "example.com". */
static struct str host_of(struct str v)
{
	for (size_t i = 0; i + 3 <= v.len; i++)
		if (memcmp(v.p + i, "://", 3) == 0)
			return host_of(str_from(v, i + 3));
	for (size_t i = 0; i < v.len; i++)
		if (v.p[i] == '/' || v.p[i] == ':')
			return str_head(v, i);
	return v;
}

static bool host_ok(struct str host)
{
	bool ok = host.len > 0 && host.len <= 253;
	for (size_t i = 0; i < host.len; i++) {
		unsigned char c = (unsigned char)host.p[i];
		ok = ok && (isalnum(c) || c == '-' || c == '.' || c == '_' || (c == '*' && i == 0 && host.len > 2 && host.p[1] == '.'));
	}
	return ok;
}

static size_t count_of(struct str list, char sep)
{
	size_t n = 1;
	for (size_t i = 0; i < list.len; i++)
		n += list.p[i] == sep;
	return n;
}

static bool has_host(const struct edge_service *s, struct str host)
{
	for (size_t i = 0; i < s->host_count; i++)
		if (str_ieq(host, str_of(s->hosts[i])))
			return true;
	return false;
}

/* Lists often have a host with and without a port, which is one host here. */
static bool take_vhost(struct arena *a, struct edge_service *s, struct str v)
{
	bool all = true;
	s->host_count = 0;       /* the last of duplicate labels wins */
	s->hosts = arena_array(a, const char *, count_of(v, ','));
	for (struct str rest = v; rest.p; ) {
		struct str host = host_of(str_trim(str_cut(&rest, ',')));
		if (!host_ok(host)) {
			all = false;
			continue;
		}
		if (s->host_count <= LIMIT_EDGE_PORT_ROUTES && has_host(s, host))
			continue;
		char *name = arena_str(a, host);
		for (char *c = name; *c; c++)
			*c = (char)tolower((unsigned char)*c);
		s->hosts[s->host_count++] = name;
	}
	return all;
}

/* Parse the arguments of HAProxy's path_beg: space-separated prefixes, and "-i" to ignore case. */
static bool take_path(struct arena *a, struct edge_service *s, struct str v)
{
	bool all = true;
	s->path_count = 0;
	s->paths = arena_array(a, const char *, count_of(v, ' '));
	for (struct str rest = v; rest.p; ) {
		struct str path = str_trim(str_cut(&rest, ' '));
		if (str_eq(path, STR("-i")))
			s->any_case = true;
		else if (path.len > 0 && path.p[0] == '/')
			s->paths[s->path_count++] = arena_str(a, path);
		else
			all = all && path.len == 0;
	}
	return all && s->path_count > 0;
}

/* Whether the text is safe inside a quoted header value. */
static bool quotable(struct str v)
{
	bool ok = true;
	for (size_t i = 0; i < v.len; i++)
		ok = ok && (unsigned char)v.p[i] >= ' ' && v.p[i] != 0x7f && v.p[i] != '"' && v.p[i] != '\\';
	return ok;
}

/* Parse "realm:user:hash", which ",user:hash" may follow. */
static bool take_auth(struct arena *a, struct edge_service *s, struct str v)
{
	struct str users = v, realm = str_cut(&users, ':');
	size_t count = 0;
	if (!users.p || !quotable(realm))
		return false;
	for (struct str rest = users; rest.p; ) {
		const struct str name = str_cut(&rest, ':');
		if (name.len == 0 || !rest.p || !htpasswd_is_hash(str_cut(&rest, ',')) || ++count > LIMIT_EDGE_USERS)
			return false;
	}
	s->rules.realm = arena_str(a, realm);
	s->rules.users = arena_str(a, users);
	return true;
}

static bool read_net(struct str text, struct edge_net *out)
{
	struct ip_range range;
	if (!parse_ip_range(text, &range))
		return false;
	memcpy(out->ip.s6_addr, range.ip, sizeof(range.ip));
	out->prefix = range.bits;
	return true;
}

/* Parse addresses and networks separated by spaces or commas. */
static bool read_nets(struct arena *a, struct str v, const struct edge_net **out, size_t *out_count)
{
	struct edge_net *nets = arena_array(a, struct edge_net, NETS_MAX);
	*out = nets;
	*out_count = 0;
	for (size_t i = 0; i < v.len; ) {
		size_t from = i;
		while (i < v.len && !isspace((unsigned char)v.p[i]) && v.p[i] != ',')
			i++;
		if (i > from && (*out_count == NETS_MAX || !read_net(str_n(v.p + from, i - from), &nets[(*out_count)++])))
			return false;
		i++;
	}
	return *out_count > 0;
}

static bool take_allowed(struct arena *a, struct edge_service *s, struct str v)
{
	return read_nets(a, v, &s->rules.allowed, &s->rules.allowed_count);
}

bool edge_proxies_read(struct arena *a, struct str text, struct edge_proxies *out)
{
	*out = (struct edge_proxies){ .given = true };
	return str_ieq(text, STR("none")) || read_nets(a, text, &out->nets, &out->count);
}

static bool take_proxies(struct arena *a, struct edge_service *s, struct str v) { return edge_proxies_read(a, v, &s->rules.proxies); }

/* Whether the text can be part of a request line or a Location. */
static bool url_ok(struct str v)
{
	bool ok = v.len > 0;
	for (size_t i = 0; i < v.len; i++)
		ok = ok && (unsigned char)v.p[i] > ' ' && v.p[i] != 0x7f;
	return ok;
}

static bool take_copy_of(struct arena *a, struct edge_service *s, struct str v)
{
	s->rules.copy_of = arena_str(a, v);
	return true;
}

/* Parse a path prefix and remove trailing slashes. */
static bool take_prefix(struct arena *a, struct str v, const char **out)
{
	struct str path = v;
	if (!url_ok(v) || str_find(v, '\\') >= 0)      /* a regular expression */
		return false;
	while (path.len > 0 && path.p[path.len - 1] == '/')
		path.len--;
	*out = path.len > 0 ? arena_str(a, path) : NULL;
	return v.p[0] == '/';
}

static bool take_strip(struct arena *a, struct edge_service *s, struct str v) { return take_prefix(a, v, &s->rules.strip); }

/* In Marathon-LB's template, \3 stands for the path of the redirect. We always append that. */
static bool take_below(struct arena *a, struct edge_service *s, struct str v)
{
	return take_prefix(a, str_ends(v, STR("\\3")) ? str_head(v, v.len - 2) : v, &s->rules.below);
}

static bool take_root(struct arena *a, struct edge_service *s, struct str v)
{
	if (!url_ok(v) || str_eq(v, STR("/")))
		return false;
	s->rules.root = arena_str(a, v);
	return true;
}

static bool take_redirects(struct arena *a, struct edge_service *s, struct str v)
{
	s->rules.redirects = arena_str(a, v);
	return edge_redirects_check(v, &(struct err){ 0 }) == 0;
}

static bool take_rewrite(struct arena *a, struct edge_service *s, struct str v)
{
	s->rules.rewrite = arena_str(a, v);
	return edge_rewrite_check(v, &(struct err){ 0 }) == 0;
}

static bool take_cert(struct arena *a, struct edge_service *s, struct str v)
{
	s->rules.tls_file = arena_str(a, v);
	return v.len > 0;
}

static bool take_bind_addr(struct arena *a UNUSED, struct edge_service *s, struct str v)
{
	struct edge_net n;
	s->rules.bind_all = str_eq(v, STR("*")) || str_eq(v, STR("0.0.0.0"));
	if (s->rules.bind_all)
		return true;
	if (!read_net(v, &n) || n.prefix != 128 || !IN6_IS_ADDR_V4MAPPED(&n.ip))
		return false;
	s->rules.bind_ip4 = ntohl(n.ip.s6_addr32[3]);
	return true;
}

/* Only accept-proxy is supported: it is the option that changes what clients must send. */
static bool take_bind_options(struct arena *a UNUSED, struct edge_service *s, struct str v)
{
	s->rules.accept_proxy = has_word(v, "accept-proxy");
	return str_eq(v, STR("accept-proxy"));
}

static bool take_send_proxy(struct arena *a UNUSED, struct edge_service *s, struct str v)
{
	s->rules.send_proxy = edge_label_true(v);
	return true;
}

static bool take_acme(struct arena *a UNUSED, struct edge_service *s, struct str v)
{
	s->rules.acme = edge_label_true(v) ? EDGE_YES : EDGE_NO;
	return true;
}

static bool take_canary(struct arena *a UNUSED, struct edge_service *s, struct str v)
{
	struct str number = str_ends(v, STR("%")) ? str_head(v, v.len - 1) : v;
	uint64_t n;
	if (!str_u64(number, &n) || n > 100)
		return false;
	s->rules.canary = (uint32_t)n;
	return true;
}

static bool take_rate(struct arena *a UNUSED, struct edge_service *s, struct str v)
{
	uint64_t n;
	if (!str_u64(v, &n) || n > 1000000)
		return false;
	s->rules.rate = (uint32_t)n;
	return true;
}

static bool read_switch(struct str v, bool *out)
{
	*out = edge_label_true(v);
	return *out || str_ieq(v, STR("false")) || str_ieq(v, STR("no"));
}

static bool take_gzip(struct arena *a UNUSED, struct edge_service *s, struct str v) { return read_switch(v, &s->rules.compresses); }
static bool take_access_log(struct arena *a UNUSED, struct edge_service *s, struct str v) { return read_switch(v, &s->rules.logs_requests); }
static bool take_backend_tls(struct arena *a UNUSED, struct edge_service *s, struct str v) { return read_switch(v, &s->rules.backend_tls); }
static bool take_passthrough(struct arena *a UNUSED, struct edge_service *s, struct str v) { return read_switch(v, &s->rules.passes_tls); }
static bool take_maintenance(struct arena *a UNUSED, struct edge_service *s, struct str v) { return read_switch(v, &s->rules.maintenance); }

static bool read_page(struct arena *a, struct str v, const char **out)
{
	*out = v.len > 0 && v.len <= LIMIT_EDGE_PAGE_BYTES ? arena_str(a, v) : NULL;
	return *out != NULL;
}

static bool take_closed_page(struct arena *a, struct edge_service *s, struct str v) { return read_page(a, v, &s->rules.maintenance_page); }
static bool take_error_page(struct arena *a, struct edge_service *s, struct str v) { return read_page(a, v, &s->rules.error_page); }

static bool take_backend_ca(struct arena *a, struct edge_service *s, struct str v)
{
	s->rules.backend_tls = true;
	return read_page(a, v, &s->rules.backend_ca) && strstr(s->rules.backend_ca, "-----BEGIN CERTIFICATE-----");
}

static struct str next_line(struct str *rest);

static bool read_headers(struct arena *a, struct str v, const char **rules)
{
	bool all = true;
	for (struct str rest = v; rest.p; ) {
		struct str line = next_line(&rest);
		line.len -= str_ends(line, STR("\r"));
		all &= line.len == 0 || edge_headers_add(a, rules, line);
	}
	return all;
}

static bool take_headers_in(struct arena *a, struct edge_service *s, struct str v) { return read_headers(a, v, &s->rules.request_headers); }
static bool take_headers_out(struct arena *a, struct edge_service *s, struct str v) { return read_headers(a, v, &s->rules.response_headers); }

static bool take_canonical(struct arena *a, struct edge_service *s, struct str v)
{
	const struct str host = host_of(v);
	s->rules.moved_host = NULL;
	s->rules.canonical_host = host_ok(host) && host.p[0] != '*' ? arena_str(a, host) : NULL;
	return s->rules.canonical_host != NULL;
}

static bool take_body_max(struct arena *a UNUSED, struct edge_service *s, struct str v)
{
	int64_t bytes;
	if (!parse_size(v, &bytes))
		return false;
	s->rules.body_max = (uint64_t)bytes;
	return true;
}

/* Parse "/APP:/PATH". It takes no URL, with which a tenant could make the edge fetch anything. */
static bool take_auth_app(struct arena *a, struct edge_service *s, struct str v)
{
	struct str path = v, app = str_cut(&path, ':');
	if (!url_ok(v) || !str_starts(app, STR("/")) || (path.p && !str_starts(path, STR("/"))))
		return false;
	s->rules.auth_app = arena_str(a, app);
	s->rules.auth_path = path.p ? arena_str(a, path) : "/";
	return true;
}

static bool take_auth_headers(struct arena *a, struct edge_service *s, struct str v)
{
	for (struct str rest = v; rest.p; )
		if (!edge_header_is_free(str_trim(str_cut(&rest, ','))))
			return false;
	s->rules.auth_headers = arena_str(a, v);
	return count_of(v, ',') <= LIMIT_EDGE_HEADER_RULES;
}

/* Accept and ignore the value: health comes from Marathon's checks, whatever port they use. */
static bool take_nothing(struct arena *a UNUSED, struct edge_service *s UNUSED, struct str v UNUSED) { return true; }

/* ---- the table ---- */

static const struct edge_label labels[] = {
	/* name                             take               closes */
	{ "ACCESS_LOG",                     take_access_log,   false },     /* ours */
	{ "ACME",                           take_acme,         false },     /* ours */
	{ "ACME_PORT_INDEX",                NULL,              false },     /* ours */
	{ "AUTH",                           take_auth,         true },
	{ "BACKEND_CA",                     take_backend_ca,   true },      /* ours */
	{ "BACKEND_HEALTHCHECK_PORT_INDEX", take_nothing,      false },
	{ "BACKEND_NETWORK_ALLOWED_ACL",    take_allowed,      true },
	{ "BACKEND_PROTO",                  take_proto,        false },     /* ours: h2 for servers that speak HTTP/2 */
	{ "BACKEND_SEND_PROXY",             take_send_proxy,   false },     /* ours, as HAProxy's option send-proxy */
	{ "BACKEND_TLS",                    take_backend_tls,  true },      /* ours */
	{ "BACKEND_WEIGHT",                 take_weight,       false },
	{ "BALANCE",                        take_balance,      false },
	{ "BIND_ADDR",                      take_bind_addr,    true },
	{ "BIND_OPTIONS",                   take_bind_options, false },
	{ "CANARY",                         take_canary,       false },     /* ours */
	{ "CANONICAL_HOST",                 take_canonical,    false },     /* ours */
	{ "COPY_OF",                        take_copy_of,      false },     /* ours */
	{ "DEFAULTS",                       take_defaults,     false },     /* ours */
	{ "ENABLED",                        NULL,              false },
	{ "ERROR_PAGE",                     take_error_page,   false },     /* ours */
	{ "FORWARD_AUTH",                   take_auth_app,     true },      /* ours */
	{ "FORWARD_AUTH_HEADERS",           take_auth_headers, true },      /* ours */
	{ "GROUP",                          NULL,              false },
	{ "GZIP",                           take_gzip,         false },     /* ours */
	{ "HTTP_BACKEND_PROXYPASS_PATH",    take_strip,        false },
	{ "HTTP_BACKEND_REDIR",             take_root,         false },
	{ "HTTP_BACKEND_REVPROXY_PATH",     take_below,        false },
	{ "MAINTENANCE",                    take_maintenance,  false },     /* ours */
	{ "MAINTENANCE_PAGE",               take_closed_page,  false },     /* ours */
	{ "MAX_BODY",                       take_body_max,     true },      /* ours */
	{ "MODE",                           take_mode,         false },
	{ "PATH",                           take_path,         false },
	{ "PORT",                           take_port,         false },
	{ "RATE_LIMIT",                     take_rate,         false },     /* ours */
	{ "REDIRECT_REGEX",                 take_redirects,    true },      /* ours */
	{ "REDIRECT_TO_HTTPS",              take_redirect,     false },
	{ "REQUEST_HEADERS",                take_headers_in,   true },      /* ours */
	{ "RESPONSE_HEADERS",               take_headers_out,  false },     /* ours */
	{ "REWRITE_PATH",                   take_rewrite,      true },      /* ours */
	{ "SSL_CERT",                       take_cert,         false },
	{ "STICKY",                         take_sticky,       false },
	{ "TLS_PASSTHROUGH",                take_passthrough,  true },      /* ours */
	{ "TRUSTED_PROXIES",                take_proxies,      true },      /* ours */
	{ "USE_HSTS",                       take_hsts,         false },
	{ "VHOST",                          take_vhost,        false },
};

const struct edge_label *edge_label_find(struct str name)
{
	for (size_t i = 0; i < ARRAY_LEN(labels); i++)
		if (str_eq_c(name, labels[i].name))
			return &labels[i];
	return NULL;
}

bool edge_label_is_template(struct str name)
{
	static const char *const ends[] = { "_HEAD", "_GLUE", "_OPTIONS", "_ACL", "_ACL_ONLY", "_WITH_PATH", "_WITH_AUTH", "_AND_PATH", "_AND_AUTH",
					    "_ROUTING_ONLY", "_TO_HTTPS" };
	for (size_t i = 0; i < ARRAY_LEN(ends); i++)
		if (str_ends(name, str_of(ends[i])))
			return !edge_label_find(name);
	return false;
}

/* ---- raw HAProxy configuration ---- */

/* Cut off the next line. Environment variables end their lines with a backslash and an 'n'. */
static struct str next_line(struct str *rest)
{
	const struct str all = *rest;
	for (size_t i = 0; i < all.len; i++) {
		const bool escaped = str_starts(str_from(all, i), STR("\\n"));
		if (all.p[i] != '\n' && !escaped)
			continue;
		*rest = str_from(all, i + 1 + escaped);
		return str_trim(str_head(all, i));
	}
	*rest = (struct str){ NULL, 0 };
	return str_trim(all);
}

/* Cut off the next word. A backslash ends it too, because some lines end with an escaped CR. */
static struct str next_word(struct str *line)
{
	struct str rest = str_trim(*line);
	size_t n = 0;
	while (n < rest.len && !isspace((unsigned char)rest.p[n]) && rest.p[n] != '\\')
		n++;
	*line = str_from(rest, n);
	return str_head(rest, n);
}

/* Whether the arguments of `bind` name one address, such as 127.0.0.1:9090. */
static bool binds_one_address(struct str arguments)
{
	struct str address = next_word(&arguments);
	bool named = str_starts(address, STR("localhost")) || str_starts(address, STR("::1:"));
	return named || (address.len > 0 && address.p[0] >= '1' && address.p[0] <= '9');
}

static bool mentions(struct str line, const char *text)
{
	return memmem(line.p, line.len, text, strlen(text)) != NULL;
}

/* Whether a condition depends on the client's address or password, beyond what our labels check. */
static bool asks_who(const struct edge_rules *r, struct str line)
{
	return (has_word(line, "src") && !has_word(line, "{network_allowed}")) || mentions(line, "hdr_ip(") ||
	       mentions(line, "-m ip ") || (mentions(line, "http_auth") && !r->realm);
}

static bool sets_source(struct str line)
{
	return (str_starts(line, STR("http-request")) || str_starts(line, STR("tcp-request"))) &&
	       has_word(line, "set-src");
}

static bool line_restricts(const struct edge_rules *r, struct str line, bool bind)
{
	static const char *const refusals[] = { "block", "deny", "reject", "silent-drop", "tarpit" };
	static const char *const filters[] = { "reqdeny", "reqideny", "reqtarpit", "reqitarpit" };
	bool rule = str_starts(line, STR("http-request")) || str_starts(line, STR("tcp-request")) ||
		    str_starts(line, STR("block"));
	bool answers = has_word(line, "redirect") || has_word(line, "return");
	bool logs = str_starts(line, STR("log-format")) || str_starts(line, STR("http-request capture "));
	if (str_starts(line, STR("#")) || logs)
		return false;
	/* Our check of the networks would see the balancer in front, and admit all its clients. */
	bool proxied = has_word(line, "accept-proxy") || has_word(line, "expect-proxy");
	if (r->allowed_count > 0 && (sets_source(line) || (proxied && !r->accept_proxy)))
		return true;
	/* Also in set-header: the app would trust a header that now comes from the client. */
	if (mentions(line, "ssl_c_") || mentions(line, "ssl_fc_has_crt"))
		return true;
	if (bind || str_starts(line, STR("bind")))
		return (has_word(line, "verify") && has_word(line, "required")) || has_word(line, "interface") ||
		       (!bind && !r->bind_ip4 && binds_one_address(str_from(line, strlen("bind"))));
	if (str_starts(line, STR("stats")))
		return has_word(line, "auth") || has_word(line, "deny");
	if (str_starts(line, STR("acl")) || str_starts(line, STR("use_backend")))
		return asks_who(r, line);
	if (answers && (asks_who(r, line) || mentions(line, " status 4") || mentions(line, " status 5")))
		return true;
	for (size_t i = 0; i < ARRAY_LEN(filters); i++)
		if (str_starts(line, str_of(filters[i])))
			return true;
	for (size_t i = 0; rule && i < ARRAY_LEN(refusals); i++)
		if (has_word(line, refusals[i]))
			return true;
	return rule && has_word(line, "auth") && !r->realm;
}

static bool text_restricts(const struct edge_rules *r, struct str text, bool bind)
{
	for (struct str rest = text; rest.p; )
		if (line_restricts(r, next_line(&rest), bind))
			return true;
	return false;
}

bool edge_template_restricts(const struct edge_rules *r, struct str name, struct str value)
{
	bool bind = str_eq_c(name, "BIND_OPTIONS");
	return (bind || edge_label_is_template(name)) && text_restricts(r, value, bind);
}

/* Whether the text has these two lines and no other. */
static bool has_only(struct str text, const char *first, const char *second)
{
	size_t count = 0;
	for (struct str rest = text; rest.p; ) {
		const struct str line = next_line(&rest);
		if (line.len > 0 && !str_eq_c(line, count++ == 0 ? first : second))
			return false;
	}
	return count == 2;
}

/* Whether the template is Marathon-LB's default for enforcing allowed networks. */
static bool only_enforces_networks(struct str name, struct str value)
{
	return str_ends(name, STR("_ACL_ALLOW_DENY")) &&
	       (has_only(value, "http-request allow if network_allowed", "http-request deny") ||
		has_only(value, "tcp-request content accept if network_allowed",
			 "tcp-request content reject"));
}

/* Templates named after AUTH apply only to ports with that label, which we enforce. */
bool edge_global_template_restricts(struct str name, struct str value)
{
	const struct edge_rules r = { .realm = mentions(name, "_AUTH") ? "" : NULL };
	return !only_enforces_networks(name, value) && text_restricts(&r, value, false);
}

bool edge_template_sets_source(struct str value)
{
	for (struct str rest = value; rest.p; )
		if (sets_source(next_line(&rest)))
			return true;
	return false;
}

/* Parse one of HAProxy's times, such as "30m". Returns 0 if it is invalid. */
static int64_t time_us(struct str text)
{
	static const struct { char name[3]; int64_t us; } units[] = {
		{ "", MSEC }, { "us", 1 }, { "ms", MSEC }, { "s", SEC }, { "m", MINUTE },
		{ "h", HOUR }, { "d", DAY },
	};
	uint64_t n;
	for (size_t i = 0; i < ARRAY_LEN(units); i++) {
		const struct str unit = str_of(units[i].name);
		if (!str_ends(text, unit) || !str_u64(str_head(text, text.len - unit.len), &n))
			continue;
		/* 0 means no timeout */
		bool longest = n == 0 || n > (uint64_t)(TIMEOUT_MAX_US / units[i].us);
		return longest ? TIMEOUT_MAX_US : (int64_t)n * units[i].us;
	}
	return 0;
}

static bool take_timeout(struct edge_rules *r, struct str arguments)
{
	const struct str which = next_word(&arguments);
	const int64_t us = time_us(next_word(&arguments));
	const bool server = str_eq_c(which, "server");
	if (us == 0 || (!server && !str_eq_c(which, "tunnel")))
		return false;
	*(server ? &r->server_us : &r->tunnel_us) = MAX(us, (int64_t)MSEC);
	return true;
}

struct edge_template_use edge_template_apply(struct arena *a, struct edge_rules *r, struct str value)
{
	struct edge_template_use use = { .ignored = STR("") };
	for (struct str rest = value; rest.p; ) {
		struct str line = next_line(&rest), arguments = line, keyword = next_word(&arguments);
		bool timeout = str_eq_c(keyword, "timeout") && take_timeout(r, arguments);
		enum edge_line result = timeout ? EDGE_LINE_APPLIED : edge_translate(a, r, line);
		use.applied |= result == EDGE_LINE_APPLIED;
		use.protects |= result == EDGE_LINE_PROTECTS;
		if (result != EDGE_LINE_APPLIED && use.ignored.len == 0 && !str_starts(keyword, STR("#")))
			use.ignored = keyword;
	}
	return use;
}
