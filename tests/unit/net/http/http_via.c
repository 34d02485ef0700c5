/* SPDX-License-Identifier: Apache-2.0 */
/* HTTP proxies: their URLs, what is asked of them, and which one the environment names. */
#include "net/http/via.h"
#include "tests/lib/test.h"

TEST(http_via, a_proxy_has_a_host_a_port_and_perhaps_a_login)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct http_via v;
	struct err e = { 0 };
	EQ_INT(http_via_parse(&a, "http://me:p%40ss@proxy.example:8080/", &v, &e), 0);
	EQ_STR((const char *)v.host, "proxy.example");
	EQ_INT(v.port, 8080);
	EQ_STR((const char *)v.login, "bWU6cEBzcw==");
	EQ_INT(http_via_parse(&a, "proxy.example", &v, &e), 0);
	EQ_INT(v.port, 3128);
	TRUE(v.login == NULL);
	EQ_INT(http_via_parse(&a, "http://", &v, &e), E_INVALID);
	EQ_INT(http_via_parse(&a, "socks5://proxy", &v, &e), E_INVALID);
}

static int answered(const char *text, size_t *left)
{
	AUTO_BUF struct buf in = BUF_INIT;
	struct err e = { 0 };
	buf_puts(&in, text);
	int rc = http_via_answered(&in, &e);
	*left = in.len;
	return rc;
}

TEST(http_via, a_tunnel_is_open_after_a_whole_head_of_success)
{
	size_t left;
	EQ_INT(answered("HTTP/1.1 200 OK\r\nVia: x\r\n", &left), 1);
	EQ_INT(answered("HTTP/1.1 200 OK\r\nVia: x\r\n\r\nmore", &left), 0);
	EQ_INT(left, 4);
	EQ_INT(answered("HTTP/1.1 407 Proxy Authentication Required\r\n\r\n", &left), E_BADGATEWAY);
	EQ_INT(answered("SSH-2.0\r\n\r\n", &left), E_BADGATEWAY);
}

static const char *proxy_for(const char *url)
{
	const char *proxy = http_proxy_for(url);
	return proxy ? proxy : "none";
}

TEST(http_via, the_environment_names_a_proxy_and_who_needs_none)
{
	(void)setenv("https_proxy", "http://p:1", 1);
	(void)setenv("no_proxy", "example.com, .internal,10.0.0.1", 1);
	EQ_STR(proxy_for("https://r.example/v2/"), "http://p:1");
	EQ_STR(proxy_for("http://r.example/v2/"), "none");
	EQ_STR(proxy_for("https://example.com/"), "none");
	EQ_STR(proxy_for("https://a.example.com/"), "none");
	EQ_STR(proxy_for("https://notexample.com/"), "http://p:1");
	EQ_STR(proxy_for("https://a.internal/"), "none");
	EQ_STR(proxy_for("https://10.0.0.1:5000/"), "none");
	EQ_STR(proxy_for("https://localhost/"), "none");
	(void)setenv("no_proxy", "10.0.0.0/8,fd00::/8,r.example:5000", 1);
	EQ_STR(proxy_for("https://10.1.2.3/"), "none");
	EQ_STR(proxy_for("https://11.1.2.3/"), "http://p:1");
	EQ_STR(proxy_for("https://[fd00::1]/"), "none");
	EQ_STR(proxy_for("https://r.example:5000/"), "none");
	EQ_STR(proxy_for("https://r.example/"), "http://p:1");
	(void)setenv("no_proxy", "*.example", 1);
	EQ_STR(proxy_for("https://r.example/"), "none");
	(void)setenv("no_proxy", "*", 1);
	EQ_STR(proxy_for("https://r.example/v2/"), "none");
	(void)unsetenv("https_proxy");
	(void)unsetenv("no_proxy");
}
