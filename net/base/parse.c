/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/parse.h"

#include <arpa/inet.h>
#include <math.h>

/* Take the letter off the end of *s, in either case. */
static bool drop_last(struct str *s, char lower)
{
	if (s->len == 0 || (s->p[s->len - 1] | 32) != lower)
		return false;
	s->len--;
	return true;
}

bool parse_size(struct str s, int64_t *out_bytes)
{
	static const char units[] = "kmgtp";
	double v, factor = 1;
	s = str_trim(s);
	if (s.len == 0 || s.p[0] < '0' || s.p[0] > '9')
		return false;           /* rejects signs, "nan" and "inf", which strtod accepts */
	(void)drop_last(&s, 'b');
	struct str without_i = s;
	if (drop_last(&without_i, 'i') && without_i.len > 0 && strchr(units, without_i.p[without_i.len - 1] | 32))
		s = without_i;
	for (size_t i = 0; i < sizeof(units) - 1; i++)
		if (drop_last(&s, units[i])) {
			factor = (double)(1ull << (10 * (i + 1)));
			break;
		}
	s = str_trim(s);
	for (size_t i = 0; i < s.len; i++)
		if ((s.p[i] < '0' || s.p[i] > '9') && s.p[i] != '.')
			return false;           /* "0x10", "1e3" */
	if (factor == 1)
		return str_find(s, '.') < 0 && str_i64(s, out_bytes);
	if (!str_f64(s, &v) || v * factor >= 9.2e18)
		return false;
	*out_bytes = llround(v * factor);
	return true;
}

bool parse_bool(struct str s, bool *out)
{
	static const struct { const char *text; bool value; } words[] = {
		{ "true", true }, { "yes", true }, { "on", true }, { "1", true }, { "false", false }, { "no", false }, { "off", false }, { "0", false },
	};
	s = str_trim(s);
	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		if (str_ieq(s, str_of(words[i].text))) {
			*out = words[i].value;
			return true;
		}
	return false;
}

bool parse_item(struct str *rest, struct str *out)
{
	while (rest->p && rest->len > 0) {
		size_t n = 0;
		while (n < rest->len && rest->p[n] != ',' && rest->p[n] != '\n')
			n++;
		struct str item = str_trim(str_head(*rest, n));
		if (item.len > 0 && item.p[item.len - 1] == '\r')
			item = str_trim(str_head(item, item.len - 1));
		*rest = str_from(*rest, MIN(n + 1, rest->len));
		if (item.len == 0)
			continue;
		*out = item;
		return true;
	}
	return false;
}

bool parse_pair(struct str s, struct str *out_name, struct str *out_value)
{
	struct str value = s, name = str_trim(str_cut(&value, '='));
	if (!value.p || name.len == 0)
		return false;
	*out_name = name;
	*out_value = value;
	return true;
}

/* Parse an IPv4 or IPv6 address into 16 bytes. *bits is 32 or 128. */
static bool read_ip(struct str s, uint8_t out[16], unsigned *bits)
{
	static const uint8_t mapped[12] = { [10] = 0xff, [11] = 0xff };
	char text[INET6_ADDRSTRLEN];
	uint8_t ip[16];
	if (!str_put(text, sizeof(text), s))
		return false;
	if (inet_pton(AF_INET, text, ip) == 1) {
		memcpy(out, mapped, sizeof(mapped));
		memcpy(out + sizeof(mapped), ip, 4);
		*bits = 32;
		return true;
	}
	if (inet_pton(AF_INET6, text, ip) != 1)
		return false;
	memcpy(out, ip, sizeof(ip));
	*bits = 128;
	return true;
}

bool parse_ip_range(struct str s, struct ip_range *out)
{
	struct str length = str_trim(s), address = str_cut(&length, '/');
	struct ip_range r;
	unsigned family_bits;
	uint64_t bits;
	if (!read_ip(address, r.ip, &family_bits))
		return false;
	bits = family_bits;
	if (length.p && (!str_u64(length, &bits) || bits > family_bits))
		return false;
	r.bits = 128 - family_bits + (unsigned)bits;
	*out = r;
	return true;
}

bool parse_ip4_range(struct str s, uint32_t *out_ip4, int *out_prefix)
{
	struct ip_range r;
	uint32_t ip4;
	if (str_find(s, ':') >= 0 || !parse_ip_range(s, &r))
		return false;
	memcpy(&ip4, r.ip + sizeof(r.ip) - sizeof(ip4), sizeof(ip4));
	*out_ip4 = ntohl(ip4);
	*out_prefix = (int)r.bits - (128 - 32);
	return true;
}

bool ip_range_has(const struct ip_range *r, struct str address)
{
	uint8_t ip[16];
	unsigned family_bits, whole = r->bits / 8, left = r->bits % 8;
	if (!read_ip(address, ip, &family_bits) || memcmp(ip, r->ip, whole) != 0)
		return false;
	return left == 0 || (ip[whole] ^ r->ip[whole]) >> (8 - left) == 0;
}
