/* SPDX-License-Identifier: Apache-2.0 */
/* PROXY protocol: heads of both versions, one byte after the other; examples of its specification. */
#include <stdio.h>

#include "roles/edge/edge_int.h"
#include "tests/lib/test.h"

/* Length of the head; every beginning of it asks for more. */
static int parsed(const void *bytes, size_t len, struct edge_client *from)
{
	for (size_t n = 1; n < len; n++) {
		int rc = edge_proxy_parse(bytes, n, from);
		if (rc != 0)
			return rc;
	}
	return edge_proxy_parse(bytes, len, from);
}

static const char *client(const char *head)
{
	static char out[64];
	char ip[INET6_ADDRSTRLEN];
	struct edge_client from = edge_client_new(0, 0);
	if (parsed(head, strlen(head), &from) != (int)strlen(head))
		return "refused";
	edge_client_text(&from, ip);
	(void)snprintf(out, sizeof(out), "%s %u", ip, from.port);
	return out;
}

TEST(edge_proxy, version_1_names_the_client)
{
	EQ_STR(client("PROXY TCP4 192.168.0.1 192.168.0.11 56324 443\r\n"), "192.168.0.1 56324");
	EQ_STR(client("PROXY UNKNOWN\r\n"), "0.0.0.0 0");
	EQ_STR(client("PROXY TCP6 2001:db8::1 2001:db8::2 56324 443\r\n"), "2001:db8::1 56324");
	EQ_STR(client("PROXY TCP4 2001:db8::1 2001:db8::2 56324 443\r\n"), "refused");
	EQ_STR(client("PROXY TCP6 /x 2001:db8::2 56324 443\r\n"), "refused");
	EQ_STR(client("PROXY TCP4 192.168.0.300 192.168.0.11 56324 443\r\n"), "refused");
	EQ_STR(client("PROXY TCP4 192.168.0.1 192.168.0.11 70000 443\r\n"), "refused");
	EQ_STR(client("GET / HTTP/1.1\r\n"), "refused");
	char endless[200] = "PROXY ";
	memset(endless + 6, 'x', sizeof(endless) - 6);
	struct edge_client from;
	EQ_INT(parsed(endless, sizeof(endless), &from), -1);
}

TEST(edge_proxy, version_2_names_the_client)
{
	uint8_t head[] = { '\r', '\n', '\r', '\n', 0, '\r', '\n', 'Q', 'U', 'I', 'T', '\n', 0x21, 0x11, 0, 15,
			   10, 1, 2, 3, 10, 0, 0, 9, 0x1f, 0x90, 0, 80, 4, 0, 0 };        /* the last three: a field that says nothing */
	struct edge_client from = { .port = 0 };
	EQ_INT(parsed(head, sizeof(head), &from), sizeof(head));
	EQ_INT(edge_client_ip4(&from), 0x0a010203);
	EQ_INT(from.port, 8080);
	from = (struct edge_client){ .port = 0 };
	head[12] = 0x20;                             /* LOCAL: the balancer itself */
	EQ_INT(parsed(head, sizeof(head), &from), sizeof(head));
	EQ_INT(from.port, 0);
	head[12] = 0x31;
	EQ_INT(parsed(head, sizeof(head), &from), -1);
	head[12] = 0x21;
	head[14] = 0xff;
	EQ_INT(parsed(head, sizeof(head), &from), -1);
}

TEST(edge_proxy, the_destination_of_a_header_is_passed_on)
{
	static const char one[] = "PROXY TCP6 2001:db8::1 2001:db8::2 56324 443\r\n";
	static const char two[] = "\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c" "\x0a\1\2\3" "\x0a\0\0\x09" "\x1f\x90\0\x50";
	char line[EDGE_PROXY_LINE_MAX];
	struct edge_client from;
	EQ_INT(parsed(one, sizeof(one) - 1, &from), sizeof(one) - 1);
	(void)edge_proxy_line(line, &from);
	EQ_STR(line, one);
	EQ_INT(parsed(two, sizeof(two) - 1, &from), sizeof(two) - 1);
	(void)edge_proxy_line(line, &from);
	EQ_STR(line, "PROXY TCP4 10.1.2.3 10.0.0.9 8080 80\r\n");
}

TEST(edge_proxy, version_2_names_clients_with_ipv6_addresses)
{
	uint8_t head[52] = { '\r', '\n', '\r', '\n', 0, '\r', '\n', 'Q', 'U', 'I', 'T', '\n', 0x21, 0x21, 0, 36, 0x20, 0x01, 0x0d, 0xb8, [31] = 1,
			     [48] = 0x1f, 0x90, 0, 80 };
	struct edge_client from;
	char ip[INET6_ADDRSTRLEN];
	EQ_INT(parsed(head, sizeof(head), &from), sizeof(head));
	edge_client_text(&from, ip);
	EQ_STR(ip, "2001:db8::1");
	EQ_INT(from.port, 8080);
}

TEST(edge_client, an_ipv6_client_is_identified_by_its_network)
{
	struct edge_client six = { .ip.s6_addr = { 0x20, 0x01, [15] = 1 } }, other = six, far = six;
	other.ip.s6_addr[15] = 2;                    /* its privacy extensions chose another address */
	far.ip.s6_addr[4] = 1;
	EQ_INT(edge_client_id(&six), edge_client_id(&other));
	TRUE(edge_client_id(&six) != edge_client_id(&far));
}

TEST(edge_proxy, apps_do_not_get_the_address_of_a_sender_whose_line_was_ignored)
{
	char line[EDGE_PROXY_LINE_MAX], text[INET6_ADDRSTRLEN];
	struct edge_client from = edge_client_new(0x0a000005, 5555);
	from.to = edge_client_new(0x0a000009, 0).ip;
	from.to_port = 80;
	from.unknown = true;
	(void)edge_proxy_line(line, &from);
	EQ_STR(line, "PROXY TCP4 0.0.0.0 10.0.0.9 5555 80\r\n");
	edge_client_text(&from, text);
	EQ_STR(text, "0.0.0.0");
}
