/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/image/registries_conf.h"

#include "roles/runtime/image/registry.h"

/* JSON's strings are valid in TOML. */
static void put_text(struct buf *out, const char *key, const char *value)
{
	buf_printf(out, "%s = ", key);
	buf_json_cstr(out, value);
	buf_putc(out, '\n');
}

/* https://HOST/v2/PROJECT is the location HOST/PROJECT. The format has no path before /v2. */
static void add_mirror(struct buf *out, struct str url, const char *insecure)
{
	const bool plain = str_starts(url, STR("http://"));
	if (plain || str_starts(url, STR("https://")))
		url = str_from(url, strlen(plain ? "http://" : "https://"));
	url.len -= str_ends(url, STR("/"));
	AUTO_FREE char *host = str_dup(str_cut(&url, '/'));
	if (!host[0] || (url.p && !str_eq_c(str_cut(&url, '/'), "v2")))
		return;
	AUTO_FREE char *location =
		url.p ? xasprintf("%s/" STR_FMT, host, STR_ARG(url)) : xstrdup(host);
	buf_puts(out, "[[registry.mirror]]\n");
	put_text(out, "location", location);
	if (plain || registry_listed(insecure, host))
		buf_puts(out, "insecure = true\n");
}

void registries_conf_begin(struct buf *out, const char *mirrors, const char *insecure)
{
	buf_puts(out, "unqualified-search-registries = [\"docker.io\"]\n[[registry]]\n");
	put_text(out, "location", "docker.io");
	for (struct str rest = str_of(mirrors); rest.p;)
		add_mirror(out, str_trim(str_cut(&rest, '\n')), insecure);
}

void registries_conf_add_insecure(struct buf *out, const char *host, const char *location)
{
	buf_puts(out, "[[registry]]\ninsecure = true\n");
	put_text(out, "prefix", host);
	put_text(out, "location", location);
}
