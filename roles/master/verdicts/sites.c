/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/verdicts/sites.h"

#include "net/http/http.h"
#include "net/http/redirect.h"
#include "roles/discovery/edge_rewrite.h"
#include "roles/discovery/edge_rules.h"
#include "roles/mesos/probe_labels.h"

#define SCHEME "http://"

const char *sites_name(const char *url)
{
	return url + strlen(SCHEME);
}

const char *sites_path(const char *url)
{
	return strchr(sites_name(url), '/');
}

/* Encodes as a browser does, so that no text can end the request's line. */
static const char *url_of(struct arena *a, struct str host, struct str path)
{
	AUTO_BUF struct buf url = BUF_INIT;
	buf_printf(&url, SCHEME STR_FMT "%s", STR_ARG(host), str_starts(path, STR("/")) ? "" : "/");
	for (size_t i = 0; i < path.len && path.p[i] != '#'; i++) {
		const uint8_t byte = (uint8_t)path.p[i];
		if (byte <= ' ' || byte > '~')
			buf_printf(&url, "%%%02X", byte);
		else
			buf_putc(&url, path.p[i]);
	}
	return arena_str(a, buf_view(&url));
}

const char *sites_inner_url(struct arena *a, const struct probed_site *site, const char *url)
{
	AUTO_BUF struct buf rewritten = BUF_INIT;
	const char *name = sites_name(url), *target = sites_path(url);
	const char *query = target + strcspn(target, "?");
	struct str path = str_n(target, (size_t)(query - target)), strip = str_of(site->strip);
	size_t fixed;
	strip.len -= str_ends(strip, STR("/"));
	if (edge_rewrite_check(str_of(site->rewrite), &(struct err){ 0 }) == 0 &&
	    edge_rewrite_apply(site->rewrite, path, &rewritten, &fixed) == EDGE_CHANGED)
		path = buf_view(&rewritten);
	if (str_starts(path, strip))
		path = str_from(path, strip.len);
	return arena_printf(a, "http%s://%.*s%s" STR_FMT "%s", site->has_tls ? "s" : "",
			    (int)(target - name), name, str_starts(path, STR("/")) ? "" : "/",
			    STR_ARG(path), query);
}

/* ---- definitions ---- */

struct site_labels {
	yyjson_val *all;
	const char *prefix;
	size_t index;
};

static const char *label_of(const struct site_labels *l, const char *name)
{
	AUTO_FREE char *key = xasprintf("%s_%zu_%s", l->prefix, l->index, name);
	return json_str(l->all, key, "");
}

static bool has_label(const struct site_labels *l, const char *name)
{
	return label_of(l, name)[0] && !cstr_eq(label_of(l, name), "false");
}

static const char *first_word(struct arena *a, const char *list)
{
	return arena_str(a, str_n(list, strcspn(list, ", \r\n")));
}

/* The project's path and text are for the first site. */
static struct probed_site read_site(struct arena *a, const struct site_labels *l, bool is_first)
{
	const char *host = first_word(a, label_of(l, "VHOST"));
	const char *root = first_word(a, label_of(l, "PATH"));
	const char *path = is_first ? json_str(l->all, PROBE_PATH_LABEL, NULL) : NULL;
	host = host[0] == '*' ? arena_printf(a, "www%s", host + 1) : host;
	root = root[0] == '/' ? root : "/";
	return (struct probed_site){
		.hosts = arena_strdup(a, label_of(l, "VHOST")),
		.root = root,
		.url = url_of(a, str_of(host), str_of(path ? path : root)),
		.text = is_first ? arena_strdup(a, json_str(l->all, PROBE_TEXT_LABEL, NULL)) : NULL,
		.strip = first_word(a, label_of(l, "HTTP_BACKEND_PROXYPASS_PATH")),
		.rewrite = arena_strdup(a, label_of(l, "REWRITE_PATH")),
		.is_named = path,
		.is_tried = cstr_eq(l->prefix, PROBE_TRIED_SITE),
		.has_tls = edge_label_true(str_of(label_of(l, "TLS_PASSTHROUGH"))) ||
			   edge_label_true(str_of(label_of(l, "BACKEND_TLS"))) ||
			   has_label(l, "BACKEND_CA"),
		.is_foreign = has_label(l, "BACKEND_PROTO") || has_label(l, "BACKEND_SEND_PROXY"),
	};
}

/* Other protocols log a request as an attack, and some block its sender. */
static bool is_web_port(uint16_t port)
{
	static const uint16_t usual[] = { 80,   2368, 3000, 3001, 4000, 5000, 5678,
					  8000, 8001, 8008, 8080, 8081, 8096, 8888 };
	for (size_t i = 0; i < ARRAY_LEN(usual); i++)
		if (usual[i] == port)
			return true;
	return false;
}

/* The first published port that is usual for HTTP; with x-dcos.probe, else the first of any number. */
static uint16_t find_published(yyjson_val *app)
{
	const bool is_wanted = json_at(app, "labels." PROBE_PATH_LABEL) ||
			       json_at(app, "labels." PROBE_TEXT_LABEL);
	uint16_t first = 0;
	yyjson_val *mapping;
	size_t i, n;
	yyjson_arr_foreach(json_at(app, "container.portMappings"), i, n, mapping) {
		const uint16_t port = (uint16_t)json_int(mapping, "containerPort", 0);
		if (!json_at(mapping, "publish.0") ||
		    !cstr_eq(json_str(mapping, "protocol", "tcp"), "tcp"))
			continue;
		if (is_web_port(port))
			return port;
		first = first == 0 && is_wanted ? port : first;
	}
	return first;
}

/* Programs that check the host name mostly allow localhost. */
static struct probed_site read_published(struct arena *a, yyjson_val *labels, uint16_t port)
{
	const char *path = json_str(labels, PROBE_PATH_LABEL, NULL);
	const char *text = json_str(labels, PROBE_TEXT_LABEL, NULL);
	return (struct probed_site){
		.port = port,
		.hosts = "localhost",
		.root = "/",
		.url = url_of(a, str_of(arena_printf(a, "localhost:%u", port)),
			      str_of(path ? path : "/")),
		.text = arena_strdup(a, text),
		.strip = "",
		.rewrite = "",
		.is_named = path,
		.is_guessed = !path && !text,
	};
}

struct probed_sites sites_read(struct arena *a, yyjson_val *app)
{
	yyjson_val *mappings = json_at(app, "container.portMappings"), *mapping;
	struct probed_sites all = {
		.rows = arena_array(a, struct probed_site, yyjson_arr_size(mappings) + 1),
		.has_own_check = json_at(app, "healthChecks.0.command.argv"),
	};
	size_t i, n;
	yyjson_arr_foreach(mappings, i, n, mapping) {
		struct site_labels labels = { json_at(app, "labels"), PROBE_TRIED_SITE, i };
		if (!has_label(&labels, "VHOST"))
			labels.prefix = "HAPROXY";
		if (!has_label(&labels, "VHOST"))
			continue;
		all.rows[all.count] = read_site(a, &labels, all.count == 0);
		all.rows[all.count++].port = (uint16_t)json_int(mapping, "containerPort", 0);
	}
	const uint16_t published = all.count == 0 ? find_published(app) : 0;
	if (published != 0)
		all.rows[all.count++] = read_published(a, json_at(app, "labels"), published);
	return all;
}

/* ---- redirects ---- */

static bool serves_host(const struct probed_site *site, struct str host)
{
	const ssize_t dot = str_find(host, '.');
	for (struct str rest = str_of(site->hosts); rest.len > 0;) {
		const struct str name = str_trim(str_cut(&rest, ','));
		if (str_ieq(name, host) ||
		    (dot > 0 && str_starts(name, STR("*.")) &&
		     str_ieq(str_from(name, 1), str_from(host, (size_t)dot))))
			return true;
	}
	return false;
}

const char *sites_follow(struct arena *a, const struct probed_site *site, const char *url,
			 struct str location)
{
	const char *next = redirect_resolve(a, url, location);
	struct url to;
	if (!next || !url_parse(next, &to) || !serves_host(site, to.host) ||
	    (to.port != 80 && to.port != 443 && to.port != site->port))
		return NULL;
	next = url_of(a, to.host, to.path_query);
	return cstr_starts(sites_path(next), site->root) ? next : NULL;
}
