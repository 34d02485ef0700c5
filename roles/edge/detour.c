/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/edge/detour.h"

#include "net/tls/scram.h"

#define MAC_DIGITS 64
#define LINE_BYTES (MAC_DIGITS + 24 + EDGE_PROXY_LINE_MAX)
#define SKEW_S     60 /* between the servers' clocks */

static void mac_of(const uint8_t secret[32], struct str claim, char out[MAC_DIGITS + 1])
{
	uint8_t key[32], mac[32];
	hmac_sha256(str_n((const char *)secret, 32), STR("edge detours"), key);
	hmac_sha256(str_n((const char *)key, sizeof(key)), claim, mac);
	hex_encode(mac, sizeof(mac), out);
}

void edge_detour_write(const uint8_t secret[32], int64_t unix_us, const struct edge_client *from,
		       struct buf *out)
{
	char proxy[EDGE_PROXY_LINE_MAX], mac[MAC_DIGITS + 1];
	(void)edge_proxy_line(proxy, from);
	AUTO_FREE char *claim = xasprintf("%lld %s", (long long)(unix_us / SEC), proxy);
	mac_of(secret, str_of(claim), mac);
	buf_printf(out, "%c%s %s", EDGE_DETOUR_MARK, mac, claim);
}

int edge_detour_read(const uint8_t secret[32], int64_t unix_us, struct str bytes,
		     struct edge_client *from)
{
	char expected[MAC_DIGITS + 1];
	int64_t sent_s;
	const ssize_t end = str_find(str_head(bytes, MIN(bytes.len, (size_t)LINE_BYTES)), '\n');
	if (end < 0)
		return bytes.len < LINE_BYTES ? 0 : -1;
	struct str rest = str_head(bytes, (size_t)end + 1);
	const struct str mac = str_cut(&rest, ' ');
	if (mac.len != 1 + MAC_DIGITS || mac.p[0] != EDGE_DETOUR_MARK || rest.len == 0)
		return -1;
	mac_of(secret, rest, expected);
	if (!bytes_same(mac.p + 1, expected, MAC_DIGITS) ||
	    !str_i64(str_cut(&rest, ' '), &sent_s) || sent_s < unix_us / SEC - SKEW_S ||
	    sent_s > unix_us / SEC + SKEW_S)
		return -1;
	return edge_proxy_parse((const uint8_t *)rest.p, rest.len, from) > 0 ? (int)end + 1 : -1;
}
