/* SPDX-License-Identifier: Apache-2.0 */
/* Name constraints, on chains that openssl makes and judges too. Handshakes are in tests/e2e/access/name_constraints.sh. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <mbedtls/x509_crt.h>
#include <psa/crypto.h>

#include "net/base/rnd.h"
#include "net/tls/tls_int.h"
#include "tests/lib/test.h"

/* Whether we accept the chain, and whether openssl does. */
enum verdict { NEITHER, ONLY_WE, ONLY_OPENSSL, BOTH };

struct chain_case {
	const char *constraints, *subject, *names, *host;
	enum verdict verdict;
};

#define CORP "critical,permitted;DNS:corp.test"
#define TEN "critical,permitted;IP:10.0.0.0/255.128.0.0"

static const struct chain_case cases[] = {
	{ CORP, "/CN=x", "DNS:corp.test,DNS:A.b.CORP.test", "corp.test", BOTH },
	{ CORP, "/CN=x", "DNS:*.corp.test", "a.corp.test", BOTH },
	{ CORP, "/CN=x", "DNS:xcorp.test", "xcorp.test", NEITHER },
	{ CORP, "/CN=x", "DNS:corp.test,DNS:other.test", "corp.test", NEITHER },
	{ CORP, "/CN=x", "IP:10.0.0.1,email:a@other.test", "10.0.0.1", BOTH },
	{ CORP, "/CN=a.corp.test", NULL, "a.corp.test", BOTH },
	{ CORP, "/CN=other.test", NULL, "other.test", NEITHER },
	{ CORP, "/CN=other.test", "DNS:corp.test", "corp.test", BOTH },
	{ CORP, "/CN=x", "URI:other.test", "other.test", NEITHER },
	{ CORP ",permitted;DNS:b.test", "/CN=x", "DNS:corp.test,DNS:b.test", "b.test", BOTH },
	{ CORP ",excluded;DNS:hr.corp.test", "/CN=x", "DNS:a.hr.corp.test", "a.hr.corp.test", NEITHER },
	{ CORP ",excluded;DNS:hr.corp.test", "/CN=x", "DNS:*.corp.test", "it.corp.test", BOTH },
	{ "permitted;DNS:.corp.test", "/CN=x", "DNS:a.corp.test", "a.corp.test", BOTH },
	{ "permitted;DNS:.corp.test", "/CN=x", "DNS:corp.test", "corp.test", NEITHER },
	{ TEN, "/CN=x", "IP:10.127.0.1", "10.127.0.1", BOTH },
	{ TEN, "/CN=x", "IP:10.128.0.1", "10.128.0.1", NEITHER },
	{ TEN, "/CN=x", "IP:fd00::1", "fd00::1", NEITHER },
	{ TEN, "/CN=x", "DNS:11.0.0.1", "11.0.0.1", NEITHER },
	{ TEN, "/CN=11.0.0.1", NULL, "11.0.0.1", NEITHER },
	{ "excluded;IP:fd00::/ff00::", "/CN=x", "IP:fd00::1", "fd00::1", NEITHER },
	{ "excluded;IP:fd00::/ff00::", "/CN=x", "IP:fc00::1,IP:253.0.0.1", "fc00::1", BOTH },
	{ "critical,permitted;dirName:corp", "/O=Big Corp/CN=x", "DNS:a.test", "a.test", BOTH },
	{ "critical,permitted;dirName:corp", "/O= big  CORP/CN=x", "DNS:a.test", "a.test", BOTH },
	{ "critical,permitted;dirName:corp", "/", "critical,DNS:a.test", "a.test", BOTH },
	{ "critical,permitted;dirName:corp", "/O=Big Corps/CN=x", "DNS:a.test", "a.test", NEITHER },
	{ "critical,permitted;dirName:corp", "/CN=x/O=Big Corp", "DNS:a.test", "a.test", NEITHER },
	{ "critical,permitted;dirName:corp", "/O=Big Corp/CN=x", "DNS:a.test,dirName:hr", "a.test", BOTH },
	{ "excluded;dirName:hr", "/O=Big Corp/OU=hr/CN=x", "DNS:a.test", "a.test", NEITHER },
	{ "excluded;dirName:hr", "/O=Big Corp", "DNS:a.test", "a.test", BOTH },
	{ "excluded;dirName:hr", "/CN=x", "DNS:a.test,dirName:hr", "a.test", NEITHER },
	{ "critical,permitted;email:corp.test", "/CN=x", "DNS:a.test", "a.test", BOTH },
	{ "critical,permitted;email:corp.test", "/CN=a.test/emailAddress=a@b.test", NULL, "a.test", NEITHER },
	{ "critical,excluded;URI:b.test", "/CN=x", "DNS:a.test,URI:http://b.test/", "a.test", NEITHER },
	{ "critical,DER:30:03:a0:05:30", "/CN=x", "DNS:a.test", "a.test", NEITHER },
	/* We do not compare e-mail addresses. */
	{ "critical,permitted;email:corp.test", "/CN=x", "DNS:a.test,email:a@corp.test", "a.test", ONLY_OPENSSL },
	{ "permitted;email:corp.test", "/CN=x", "DNS:a.test,email:a@b.test", "a.test", ONLY_WE },
};

/* Makes NAME.pem with one more extension, unless `value` is NULL, and adds it to *into. */
static int certify(mbedtls_x509_crt *into, const char *name, const char *issuer, const char *subject, const char *extension,
		   const char *value)
{
	char text[2048];
	FILE *f = fopen("config", "we");
	TRUE(f);
	fprintf(f, "[corp]\nO=Big Corp\n[hr]\nO=Big Corp\nOU=HR\n[x]\nbasicConstraints=CA:%s\n", strcmp(name, "leaf") ? "true" : "false");
	if (value)
		fprintf(f, "%s=%s\n", extension, value);
	EQ_INT(fclose(f), 0);
	snprintf(text, sizeof text, "n=%s i=%s; { test -f $n.key || openssl ecparam -genkey -name prime256v1 -out $n.key; } && "
		 "openssl req -x509 -config config -extensions x -key $n.key -subj '%s' ${i:+-CA $i.pem -CAkey $i.key} -out $n.pem && cat $n.pem",
		 name, issuer, subject);
	f = popen(text, "r");
	TRUE(f);
	text[fread(text, 1, sizeof text - 1, f)] = '\0';
	EQ_INT(pclose(f), 0);
	return tls_certs_parse(into, text);
}

static void enter(void)
{
	EQ_INT(chdir(test_dir()), 0);
	EQ_INT(psa_crypto_init(), 0);
}

static enum verdict judge(const struct chain_case *c, bool at_root, const char *middle)
{
	mbedtls_x509_crt root = { 0 }, chain = { 0 }, made = { 0 };
	char command[256];
	uint32_t flags, address[4];
	EQ_INT(certify(&root, "root", "", "/CN=root", "nameConstraints", at_root ? c->constraints : NULL), 0);
	EQ_INT(certify(&made, "middle", "root", middle, "nameConstraints", at_root ? NULL : c->constraints), 0);
	EQ_INT(certify(&chain, "leaf", "middle", c->subject, "subjectAltName", c->names), 0);
	EQ_INT(mbedtls_x509_crt_parse_der(&chain, made.raw.p, made.raw.len), 0);
	bool we = mbedtls_x509_crt_verify(&chain, &root, NULL, c->host, &flags, NULL, NULL) == 0;
	EQ_INT(flags, we ? 0 : MBEDTLS_X509_BADCERT_OTHER);
	snprintf(command, sizeof command, "openssl verify -trusted root.pem -untrusted middle.pem -verify_%s %s leaf.pem >log 2>&1",
		 mbedtls_x509_crt_parse_cn_inet_pton(c->host, address) ? "ip" : "hostname", c->host);
	mbedtls_x509_crt_free(&root);
	mbedtls_x509_crt_free(&chain);
	mbedtls_x509_crt_free(&made);
	if (system(command) == 0)
		return we ? BOTH : ONLY_OPENSSL;
	return we ? ONLY_WE : NEITHER;
}

static void judge_all(bool at_root)
{
	enter();
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		enum verdict got = judge(&cases[i], at_root, "/O=Big Corp/CN=middle");
		if (got != cases[i].verdict)
			FAIL("case %zu, %s for %s: verdict %d", i, cases[i].constraints, cases[i].host, got);
	}
}

TEST(constraints, those_of_an_intermediate_hold) { judge_all(false); }

TEST(constraints, those_of_a_trusted_root_hold) { judge_all(true); }

TEST(constraints, they_hold_for_an_intermediate_below_unless_it_is_self_issued)
{
	struct chain_case c = { "critical,permitted;dirName:corp", "/O=Big Corp/CN=x", "DNS:a.test", "a.test", BOTH };
	enter();
	EQ_INT(judge(&c, true, "/O=Other"), NEITHER);
	EQ_INT(judge(&c, false, "/O=Other"), BOTH);
	EQ_INT(judge(&c, true, "/CN=root"), BOTH);
}

/* Versions of openssl differ here. */
TEST(constraints, a_wildcard_does_not_reach_an_excluded_host)
{
	struct chain_case c = { "excluded;DNS:hr.corp.test", "/CN=x", "DNS:*.corp.test", "hr.corp.test", NEITHER };
	enter();
	enum verdict got = judge(&c, false, "/CN=middle");
	TRUE(got == NEITHER || got == ONLY_OPENSSL);
}

TEST(constraints, another_critical_extension_is_refused)
{
	mbedtls_x509_crt root = { 0 };
	enter();
	TRUE(certify(&root, "root", "", "/CN=root", "1.2.3.4", "critical,DER:05:00") != 0);
	mbedtls_x509_crt_free(&root);
}

TEST(constraints, truncated_and_altered_bytes_are_read_within_bounds)
{
	mbedtls_x509_crt root = { 0 }, leaf = { 0 };
	struct rnd r;
	enter();
	rnd_seed(&r, test_seed());
	EQ_INT(certify(&root, "root", "", "/CN=root", "nameConstraints",
		       CORP ",permitted;IP:10.0.0.0/255.0.0.0,permitted;dirName:corp,excluded;dirName:hr"), 0);
	EQ_INT(certify(&leaf, "leaf", "root", "/O=big corp/OU=IT", "subjectAltName", "DNS:corp.test,IP:10.0.0.1,dirName:corp"), 0);
	TRUE(tls_constraints_allow(&root, &leaf, "corp.test"));

	/* The extension alone, so that it ends at the unmapped page: SEQUENCE { SEQUENCE { OID, … } } */
	const uint8_t *oid = memmem(root.v3_ext.p, root.v3_ext.len, "\x06\x03\x55\x1d\x1e", 5);
	TRUE(oid && oid[-2] == 0x30 && oid[-1] < 126);
	uint8_t whole[130] = { 0x30, (uint8_t)(oid[-1] + 2) };
	size_t len = oid[-1] + 4u;
	memcpy(whole + 2, oid - 2, len - 2);
	uint8_t *end = (uint8_t *)test_edge(whole, len) + len;
	mbedtls_x509_crt ca = { .v3_ext = { .p = end - len, .len = len } };
	TRUE(tls_constraints_allow(&ca, &leaf, "corp.test"));
	for (size_t n = 1; n < len; n++) {
		ca.v3_ext = (mbedtls_x509_buf){ .p = memcpy(end - n, whole, n), .len = n };
		FALSE(tls_constraints_allow(&ca, &leaf, "corp.test"));
	}
	for (size_t round = 0; round < test_rounds(100000); round++) {
		ca.v3_ext = (mbedtls_x509_buf){ .p = memcpy(end - len, whole, len), .len = len };
		for (uint64_t n = 1 + rnd_below(&r, 3); n > 0; n--)
			ca.v3_ext.p[rnd_below(&r, len)] += (uint8_t)(round % 2 ? rnd_u64(&r) : rnd_below(&r, 5) - 2);
		(void)tls_constraints_allow(&ca, &leaf, "corp.test");
	}
	mbedtls_x509_crt_free(&root);
	mbedtls_x509_crt_free(&leaf);
}
