/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/log/logs/collector.h"

#include "net/base/array.h"
#include "net/http/http.h"
#include "net/http/outside.h"
#include "net/tls/tls.h"
#include "roles/node/machine/authorities.h"

/* rest: "HOST[:PORT][?framing=…]". Over TLS, RFC 5425 has its own port and counts octets. */
static int read_syslog(struct log_collector *c, struct str rest, bool tls, struct err *e)
{
	const char *address = arena_str(&c->arena, str_cut(&rest, '?'));
	bool octets = rest.p ? str_eq_c(rest, "framing=octets") : tls;
	char host[256];
	if (rest.p && !octets && !str_eq_c(rest, "framing=newline"))
		return err_set(
			e, E_USAGE,
			"the only option of syslog:// is ?framing=octets or newline, not '?" STR_FMT
			"'",
			STR_ARG(rest));
	if (sock_split_hostport(address, tls ? 6514 : 514, host, &c->syslog_port, e) != 0)
		return e->code;
	if (!host[0] || strchr(host, '/') || c->syslog_port == 0)
		return err_set(e, E_USAGE, "expected syslog://HOST:PORT, not '%s'", c->url);
	c->syslog_host = arena_strdup(&c->arena, host);
	c->framing = octets ? SYSLOG_OCTETS : SYSLOG_NEWLINE;
	return 0;
}

static void add_header(struct log_collector *c, const char *line)
{
	ARRAY_GROW_IN(&c->arena, c->headers, c->header_count, c->header_cap, 8);
	c->headers[c->header_count++] = line;
}

/* OpenTelemetry's variables have "a=b,c=d", percent-encoded. */
static int read_headers(struct log_collector *c, const char *lines, struct err *e)
{
	const char *variable = getenv("OTEL_EXPORTER_OTLP_LOGS_HEADERS");
	if (!variable)
		variable = getenv("OTEL_EXPORTER_OTLP_HEADERS");
	for (struct str rest = str_of(lines ? lines : variable); rest.p && rest.len > 0;) {
		struct str one = str_cut(&rest, lines ? '\n' : ','), plain;
		const char *line;
		one.len -= str_ends(one, STR("\r"));
		if (!lines && url_decode(&c->arena, one, false, &plain))
			one = plain;
		if (str_trim(one).len == 0)
			continue;
		if (outside_header_read(&c->arena, one, &line, e) != 0)
			return e->code;
		add_header(c, line);
	}
	return 0;
}

static int read_otlp(struct log_collector *c, const struct outside_url *address,
		     const char *headers, struct err *e)
{
	int rc = read_headers(c, headers, e);
	add_header(c, "Content-Type: application/json");
	if (address->user)
		add_header(c, outside_login_header(&c->arena, address));
	add_header(c, NULL);
	return rc;
}

int collector_init(struct log_collector *c, const char *url, const char *headers,
		   const char *ca_file, struct err *e)
{
	struct outside_url address = { .url = "" };
	struct url http = { .tls = false };
	*c = (struct log_collector){ .arena = ARENA_INIT_LASTING };
	(void)outside_url_read(&c->arena, url, &address, NULL); /* then it is of neither kind */
	c->url = address.url;
	bool syslog_tls = cstr_starts(c->url, "syslog+tls://");
	bool syslog = syslog_tls || cstr_starts(c->url, "syslog://");
	int rc;
	if (syslog && (headers || address.user))
		rc = err_set(e, E_USAGE, "syslog has neither headers nor a login; leave them out");
	else if (syslog)
		rc = read_syslog(c, str_of(strchr(c->url, ':') + strlen("://")), syslog_tls, e);
	else if (url_parse(c->url, &http))
		rc = read_otlp(c, &address, headers, e);
	else
		rc = err_set(e, E_USAGE,
			     "expected syslog://HOST:PORT, syslog+tls://HOST:PORT or the http URL "
			     "of an OTLP collector");
	if (rc == 0 && (syslog_tls || http.tls))
		rc = authorities_client(ca_file, &c->tls, e);
	return rc != 0 ? err_wrap(e, "--forward") : 0;
}

void collector_fini(struct log_collector *c)
{
	tls_ctx_free(MOVE(c->tls));
	arena_fini(&c->arena);
}
