/* SPDX-License-Identifier: Apache-2.0 */
/* Issues X.509 certificates (RFC 5280) with Mbed TLS. See issue.h. */
#include "net/tls/issue.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <time.h>

#include <mbedtls/oid.h>
#include <mbedtls/pem.h>
#include <mbedtls/pk.h>
#include <mbedtls/x509_crt.h>
#include <mbedtls/x509_csr.h>

#include "net/base/base64.h"
#include "net/base/buf.h"
#include "net/base/rnd.h"
#include "net/base/time.h"
#include "net/tls/alt_names.h"
#include "net/tls/decimal.h"
#include "net/tls/keys.h"
#include "net/tls/tls_int.h"

#define PEM_BYTES ((size_t)(32 * KIB))
#define SUBJECT_BYTES 1024
#define SUBJECT_PARTS 32
#define SKEW_US DAY                      /* other machines' clocks may be behind ours */

/* ---- keys ---- */

static int make_key(const struct issue_key *k, mbedtls_pk_context *key, struct err *e)
{
	int64_t rsa_bits = k->size ? k->size : 2048, curve_bits = k->size ? k->size : 256;
	if (cstr_eq(k->algo, "rsa") && rsa_bits >= 2048 && rsa_bits <= 4096 && rsa_bits % 1024 == 0)
		return key_generate(key, KEY_RSA, (size_t)rsa_bits, e);
	if (cstr_eq(k->algo, "ecdsa") && (curve_bits == 256 || curve_bits == 384 || curve_bits == 521))
		return key_generate(key, KEY_ECDSA, (size_t)curve_bits, e);
	return err_set(e, E_INVALID,
		       "a key must be \"ecdsa\" of 256, 384 or 521 bits, or \"rsa\" of 2048 to "
		       "4096");
}

/* ---- names ---- */

/*
 * Format a subject such as "O=Example,CN=web", hex-escaping all but letters and digits (RFC 4514).
 * The order is that of DC/OS' CA: servers such as Kafka use the whole subject as a user's name.
 */
static int write_subject(const struct issue_subject *s, char out[SUBJECT_BYTES], struct err *e)
{
	const char *const parts[] = { "C", s->c, "ST", s->st, "L", s->l, "O", s->o, "OU", s->ou, "CN", s->cn };
	AUTO_BUF struct buf text = { .max = SUBJECT_BYTES - 1 };
	for (size_t i = 0; i < ARRAY_LEN(parts); i += 2) {
		if (!parts[i + 1] || !parts[i + 1][0])
			continue;
		buf_printf(&text, "%s%s=", text.len > 0 ? "," : "", parts[i]);
		for (const char *p = parts[i + 1]; *p; p++) {
			bool plain = (*p >= 'a' && *p <= 'z') || (*p >= 'A' && *p <= 'Z') || (*p >= '0' && *p <= '9');
			buf_printf(&text, plain ? "%c" : "\\%02X", plain ? *p : (uint8_t)*p);
		}
	}
	if (!buf_ok(&text) || text.len == 0)
		return err_set(e, E_INVALID,
			       "a certificate needs a \"CN\", and its names must not exceed a few "
			       "hundred characters");
	return str_put(out, SUBJECT_BYTES, buf_view(&text)) ? 0 : err_set(e, E_INVALID, "the names are too long");
}

static const char *name_part(struct arena *a, const mbedtls_x509_name *name, const char *oid)
{
	const mbedtls_x509_name *part = mbedtls_asn1_find_named_data(name, oid, strlen(oid));
	return part ? arena_str(a, str_n((const char *)part->val.p, part->val.len)) : NULL;
}

static struct issue_subject subject_of(struct arena *a, const mbedtls_x509_name *n)
{
	return (struct issue_subject){
		.cn = name_part(a, n, MBEDTLS_OID_AT_CN), .c = name_part(a, n, MBEDTLS_OID_AT_COUNTRY),
		.st = name_part(a, n, MBEDTLS_OID_AT_STATE), .l = name_part(a, n, MBEDTLS_OID_AT_LOCALITY),
		.o = name_part(a, n, MBEDTLS_OID_AT_ORGANIZATION),
		.ou = name_part(a, n, MBEDTLS_OID_AT_ORG_UNIT),
	};
}

/* ---- requests ---- */

int issue_request(const struct issue_subject *s, const struct issue_key *k, const char *hosts, char **out_key, char **out_request, struct err *e)
{
	AUTO_FREE char *key_pem = xcalloc(1, PEM_BYTES);
	AUTO_FREE char *request = xcalloc(1, PEM_BYTES);
	AUTO_FREE char *names = hosts ? xstrdup(hosts) : NULL;
	struct alt_names *h = xcalloc(1, sizeof(*h));
	char subject[SUBJECT_BYTES];
	mbedtls_pk_context key;
	mbedtls_x509write_csr w;
	mbedtls_pk_init(&key);
	mbedtls_x509write_csr_init(&w);
	int code = write_subject(s, subject, e);
	if (code == 0)
		code = alt_names_read(h, names, e);
	if (code == 0)
		code = make_key(k, &key, e);
	if (code == 0) {
		mbedtls_x509write_csr_set_md_alg(&w, MBEDTLS_MD_SHA256);
		mbedtls_x509write_csr_set_key(&w, &key);
		int rc = mbedtls_x509write_csr_set_subject_name(&w, subject);
		if (rc == 0 && h->count > 0)
			rc = mbedtls_x509write_csr_set_subject_alternative_name(&w, h->nodes);
		if (rc == 0)
			rc = WITH_RANDOM(mbedtls_x509write_csr_pem, &w, (uint8_t *)request, PEM_BYTES);
		if (rc == 0)
			rc = mbedtls_pk_write_key_pem(&key, (uint8_t *)key_pem, PEM_BYTES);
		code = rc == 0 ? 0 : tls_err(e, E_IO, rc, "write a certificate request");
	}
	mbedtls_x509write_csr_free(&w);
	mbedtls_pk_free(&key);
	free(h);
	if (code != 0)
		return code;
	*out_key = MOVE(key_pem);
	*out_request = MOVE(request);
	return 0;
}

static const char *hosts_of(struct arena *a, const mbedtls_x509_sequence *names)
{
	const char *list = "";
	for (const mbedtls_x509_sequence *s = names; s && s->buf.p; s = s->next) {
		mbedtls_x509_subject_alternative_name alt;
		char ip[INET6_ADDRSTRLEN];
		if (mbedtls_x509_parse_subject_alt_name(&s->buf, &alt) != 0)
			continue;
		const mbedtls_x509_buf *v = &alt.san.unstructured_name;
		bool is_ip = alt.type == MBEDTLS_X509_SAN_IP_ADDRESS && (v->len == 4 || v->len == 16);
		if (alt.type == MBEDTLS_X509_SAN_DNS_NAME)
			list = arena_printf(a, "%s%s%.*s", list, *list ? "," : "", (int)v->len, (const char *)v->p);
		else if (is_ip && inet_ntop(v->len == 4 ? AF_INET : AF_INET6, v->p, ip, sizeof(ip)))
			list = arena_printf(a, "%s%s%s", list, *list ? "," : "", ip);
		mbedtls_x509_free_subject_alt_name(&alt);
	}
	return list;
}

/*
 * Mbed TLS refuses a request with a critical extension that it does not parse, such as the extended
 * key usage that the DC/OS SDK sends. We copy only the names from a request, so the flag is cleared.
 */
static void clear_critical(uint8_t *der, size_t len)
{
	static const char id_ce[] = "\x06\x03\x55\x1d", critical[] = "\x01\x01\xff";     /* OID 2.5.29.N, TRUE */
	for (size_t i = 0; i + 8 <= len; i++)
		if (memcmp(der + i, id_ce, 4) == 0 && memcmp(der + i + 5, critical, 3) == 0)
			der[i + 7] = 0;
}

/* der: the request as it was sent, before clear_critical. */
static int check_signature(mbedtls_x509_csr *csr, const uint8_t *der)
{
	mbedtls_md_type_t type = csr->MBEDTLS_PRIVATE(sig_md);
	const mbedtls_x509_buf *sig = &csr->MBEDTLS_PRIVATE(sig);
	uint8_t sum[PSA_HASH_MAX_SIZE];
	size_t len;
	int rc = psa_hash_compute(mbedtls_md_psa_alg_from_type(type), der + (csr->cri.p - csr->raw.p), csr->cri.len, sum, sizeof(sum), &len);
	if (rc == 0)
		rc = mbedtls_pk_verify_ext(SIGNATURE_KIND(csr), &csr->pk, type, sum, len, sig->p, sig->len);
	return rc == 0 ? 0 : MBEDTLS_ERR_X509_CERT_VERIFY_FAILED;
}

static int read_request(mbedtls_x509_csr *out, const char *request, bool verifies)
{
	const char *kind = strstr(request, "-----BEGIN CERTIFICATE REQUEST-----") ? "" : "NEW ";
	AUTO_FREE char *first = xasprintf("-----BEGIN %sCERTIFICATE REQUEST-----", kind);
	AUTO_FREE char *last = xasprintf("-----END %sCERTIFICATE REQUEST-----", kind);
	mbedtls_pem_context pem;
	size_t len;
	mbedtls_pem_init(&pem);
	int rc = mbedtls_pem_read_buffer(&pem, first, last, (const uint8_t *)request, NULL, 0, &len);
	if (rc == 0) {
		const uint8_t *der = mbedtls_pem_get_buffer(&pem, &len);
		AUTO_FREE uint8_t *lenient = xmalloc(len + 1);
		memcpy(lenient, der, len);
		clear_critical(lenient, len);
		rc = mbedtls_x509_csr_parse_der(out, lenient, len);
		if (rc == 0 && verifies)
			rc = check_signature(out, der);
	}
	mbedtls_pem_free(&pem);
	return rc;
}

static void write_sum(psa_algorithm_t algorithm, const uint8_t *der, size_t len, char *out)
{
	uint8_t sum[PSA_HASH_MAX_SIZE];
	size_t sum_len = 0;
	(void)psa_hash_compute(algorithm, der, len, sum, sizeof(sum), &sum_len);     /* software only: cannot fail */
	for (size_t i = 0; i < sum_len; i++)
		(void)snprintf(out + 2 * i, 3, "%02X", sum[i]);
}

int issue_sums(const char *pem, struct issue_sums *out, struct err *e)
{
	const char *kind = strstr(pem, "CERTIFICATE REQUEST-----") ? " REQUEST" : "";
	AUTO_FREE char *first = xasprintf("-----BEGIN CERTIFICATE%s-----", kind);
	AUTO_FREE char *last = xasprintf("-----END CERTIFICATE%s-----", kind);
	mbedtls_pem_context text;
	size_t len;
	mbedtls_pem_init(&text);
	int rc = mbedtls_pem_read_buffer(&text, first, last, (const uint8_t *)pem, NULL, 0, &len);
	if (rc == 0) {
		const uint8_t *der = mbedtls_pem_get_buffer(&text, &len);
		write_sum(PSA_ALG_MD5, der, len, out->md5);
		write_sum(PSA_ALG_SHA_1, der, len, out->sha1);
	}
	mbedtls_pem_free(&text);
	return rc == 0 ? 0 : err_set(e, E_MALFORMED, "this is neither a certificate nor a request in PEM");
}

int issue_hosts(struct arena *a, const char *request, const char **out, struct err *e)
{
	mbedtls_x509_csr csr;
	mbedtls_x509_csr_init(&csr);
	int rc = read_request(&csr, request, false);
	*out = rc == 0 ? hosts_of(a, &csr.subject_alt_names) : "";
	mbedtls_x509_csr_free(&csr);
	return rc == 0 ? 0 : tls_err(e, E_MALFORMED, rc, "read a certificate request");
}

/* ---- certificates ---- */

static void write_time(int64_t unix_us, char out[16])
{
	time_t seconds = (time_t)(unix_us / SEC);
	struct tm tm;
	(void)gmtime_r(&seconds, &tm);
	(void)strftime(out, 16, "%Y%m%d%H%M%S", &tm);
}

/* The parsed inputs and the certificate being written. */
struct issuing {
	mbedtls_x509_crt ca;
	mbedtls_pk_context ca_key;
	mbedtls_x509_csr request;
	mbedtls_x509write_cert w;
	struct alt_names hosts;
	bool foreign;
	const struct issue_subject *wanted;          /* NULL: the request's subject */
	mbedtls_x509_name subject[SUBJECT_PARTS];    /* points into `request` */
	char issuer[SUBJECT_BYTES], from[16], to[16];
};

/* Take the request's subject part by part: as text, it would lose repeated parts such as OU and DC. */
static bool take_subject(struct issuing *s)
{
	mbedtls_x509_name **list = &s->w.MBEDTLS_PRIVATE(subject);      /* the last part comes first */
	const mbedtls_x509_name *part = &s->request.subject;
	for (size_t i = 0; part && part->oid.p && i < SUBJECT_PARTS; i++, part = part->next) {
		s->subject[i] = (mbedtls_x509_name){ .oid = part->oid, .val = part->val, .next = *list };
		*list = &s->subject[i];
	}
	return !part;
}

/* Take the wanted subject, and from the request the parts that it lacks. */
static int merge_subject(struct issuing *s, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct issue_subject *w = s->wanted;
	struct issue_subject all = subject_of(&a, &s->request.subject);
	const char *const given[] = { w->cn, w->c, w->st, w->l, w->o, w->ou };
	const char **const parts[] = { &all.cn, &all.c, &all.st, &all.l, &all.o, &all.ou };
	char text[SUBJECT_BYTES];
	for (size_t i = 0; i < ARRAY_LEN(parts); i++)
		if (given[i] && given[i][0])
			*parts[i] = given[i];
	if (write_subject(&all, text, e) != 0)
		return E_INVALID;
	int rc = mbedtls_x509write_crt_set_subject_name(&s->w, text);
	return rc == 0 ? 0 : tls_err(e, E_INVALID, rc, "write the subject");
}

static int fill(struct issuing *s, int days)
{
	mbedtls_asn1_sequence client = { .buf = { MBEDTLS_ASN1_OID, MBEDTLS_OID_SIZE(MBEDTLS_OID_CLIENT_AUTH), (unsigned char *)MBEDTLS_OID_CLIENT_AUTH } };
	mbedtls_asn1_sequence server = { .buf = { MBEDTLS_ASN1_OID, MBEDTLS_OID_SIZE(MBEDTLS_OID_SERVER_AUTH), (unsigned char *)MBEDTLS_OID_SERVER_AUTH },
					 .next = &client };
	uint8_t serial[16];
	int64_t now_us = time_unix_us();
	write_time(now_us - SKEW_US, s->from);
	write_time(now_us + days * DAY, s->to);
	rnd_bytes(serial, sizeof(serial));
	serial[0] = (uint8_t)((serial[0] & 0x7f) | 0x40);      /* positive, and of fixed length */
	mbedtls_x509write_crt_set_version(&s->w, MBEDTLS_X509_CRT_VERSION_3);
	mbedtls_x509write_crt_set_md_alg(&s->w, MBEDTLS_MD_SHA256);
	mbedtls_x509write_crt_set_subject_key(&s->w, &s->request.pk);
	mbedtls_x509write_crt_set_issuer_key(&s->w, &s->ca_key);
	int rc = mbedtls_x509write_crt_set_serial_raw(&s->w, serial, sizeof(serial));
	if (rc == 0)
		rc = mbedtls_x509write_crt_set_validity(&s->w, s->from, s->to);
	if (rc == 0)
		rc = mbedtls_x509write_crt_set_issuer_name(&s->w, s->issuer);
	if (rc == 0)
		rc = mbedtls_x509write_crt_set_basic_constraints(&s->w, 0, -1);
	if (rc == 0)
		rc = mbedtls_x509write_crt_set_key_usage(&s->w, MBEDTLS_X509_KU_DIGITAL_SIGNATURE | MBEDTLS_X509_KU_KEY_ENCIPHERMENT);
	if (rc == 0)
		rc = mbedtls_x509write_crt_set_ext_key_usage(&s->w, &server);
	if (rc == 0)
		rc = mbedtls_x509write_crt_set_authority_key_identifier(&s->w);
	return rc == 0 && s->hosts.count > 0 ? mbedtls_x509write_crt_set_subject_alternative_name(&s->w, s->hosts.nodes) : rc;
}

static int sign(struct issuing *s, const char *ca_cert, const char *ca_key, const char *request, int days, char **out_cert, struct err *e)
{
	AUTO_FREE char *pem = xcalloc(1, PEM_BYTES);
	int rc = mbedtls_x509_crt_parse(&s->ca, (const uint8_t *)ca_cert, strlen(ca_cert) + 1);
	if (rc == 0)
		rc = key_parse(&s->ca_key, ca_key);
	if (rc != 0)
		return tls_err(e, E_CORRUPT, rc, "read the authority");
	rc = read_request(&s->request, request, s->foreign);
	if (rc == MBEDTLS_ERR_X509_CERT_VERIFY_FAILED)
		return err_set(e, E_INVALID, "the certificate request is not signed with its own key; create it again");
	if (rc == 0 && ((!s->wanted && !take_subject(s)) || mbedtls_x509_dn_gets(s->issuer, sizeof(s->issuer), &s->ca.subject) <= 0))
		rc = MBEDTLS_ERR_X509_INVALID_NAME;
	if (rc != 0)
		return tls_err(e, E_MALFORMED, rc, "read a certificate request");
	if (s->wanted && merge_subject(s, e) != 0)
		return E_INVALID;
	rc = fill(s, days);
	if (rc == 0)
		rc = WITH_RANDOM(mbedtls_x509write_crt_pem, &s->w, (uint8_t *)pem, PEM_BYTES);
	if (rc != 0)
		return tls_err(e, E_IO, rc, "sign a certificate");
	*out_cert = MOVE(pem);
	return 0;
}

/* Frees s. */
static int issue(struct issuing *s, const char *ca_cert, const char *ca_key, const char *request, const char *hosts, int days,
		 char **out_cert, struct err *e)
{
	AUTO_FREE char *names = hosts ? xstrdup(hosts) : NULL;
	mbedtls_x509_crt_init(&s->ca);
	mbedtls_pk_init(&s->ca_key);
	mbedtls_x509_csr_init(&s->request);
	mbedtls_x509write_crt_init(&s->w);
	int code = alt_names_read(&s->hosts, names, e);
	if (code == 0)
		code = sign(s, ca_cert, ca_key, request, days, out_cert, e);
	if (!s->wanted)
		s->w.MBEDTLS_PRIVATE(subject) = NULL;        /* borrowed */
	mbedtls_x509write_crt_free(&s->w);
	mbedtls_x509_csr_free(&s->request);
	mbedtls_pk_free(&s->ca_key);
	mbedtls_x509_crt_free(&s->ca);
	free(s);
	return code;
}

int issue_sign(const char *ca_cert, const char *ca_key, const char *request, const char *hosts, int days, char **out_cert, struct err *e)
{
	return issue(xcalloc(1, sizeof(struct issuing)), ca_cert, ca_key, request, hosts, days, out_cert, e);
}

int issue_sign_foreign(const char *ca_cert, const char *ca_key, const char *request, const struct issue_subject *subject,
		       const char *hosts, int days, char **out_cert, struct err *e)
{
	struct issuing *s = xcalloc(1, sizeof(*s));
	s->foreign = true;
	s->wanted = subject;
	return issue(s, ca_cert, ca_key, request, hosts, days, out_cert, e);
}

static int64_t read_time(const mbedtls_x509_time *t)
{
	struct tm tm = { .tm_year = t->year - 1900, .tm_mon = t->mon - 1, .tm_mday = t->day, .tm_hour = t->hour, .tm_min = t->min, .tm_sec = t->sec };
	return (int64_t)timegm(&tm) * SEC;
}

int issue_times(const char *cert, int64_t *out_from_us, int64_t *out_until_us, struct err *e)
{
	mbedtls_x509_crt c;
	mbedtls_x509_crt_init(&c);
	int rc = tls_certs_parse_own(&c, cert);
	if (rc == 0) {
		*out_from_us = read_time(&c.valid_from);
		*out_until_us = read_time(&c.valid_to);
	}
	mbedtls_x509_crt_free(&c);
	return rc == 0 ? 0 : tls_err(e, E_MALFORMED, rc, "read a certificate");
}

static const char *hex_pairs(struct arena *a, const mbedtls_x509_buf *bytes)
{
	const char *text = "";
	for (size_t i = 0; i < bytes->len; i++)
		text = arena_printf(a, "%s%s%02X", text, i > 0 ? ":" : "", bytes->p[i]);
	return text;
}

static const char *decimal(struct arena *a, const mbedtls_x509_buf *bytes)
{
	AUTO_BUF struct buf text = BUF_INIT;
	decimal_write(&text, str_n((const char *)bytes->p, bytes->len));
	return arena_str(a, buf_view(&text));
}

static const char *renewal_id(struct arena *a, const mbedtls_x509_crt *c)
{
	AUTO_BUF struct buf id = BUF_INIT;
	const mbedtls_x509_buf *authority = &c->authority_key_id.keyIdentifier;
	if (authority->len == 0)
		return NULL;
	base64url_write(&id, str_n((const char *)authority->p, authority->len));
	(void)buf_putc(&id, '.');
	base64url_write(&id, str_n((const char *)c->serial.p, c->serial.len));
	return arena_str(a, buf_view(&id));
}

int issue_read(struct arena *a, const char *cert, struct issue_facts *out, struct err *e)
{
	mbedtls_x509_crt c;
	mbedtls_x509_crt_init(&c);
	int rc = mbedtls_x509_crt_parse(&c, (const uint8_t *)cert, strlen(cert) + 1);
	if (rc == 0) {
		*out = (struct issue_facts){
			.subject = subject_of(a, &c.subject), .issuer = subject_of(a, &c.issuer),
			.serial = decimal(a, &c.serial), .hosts = hosts_of(a, &c.subject_alt_names),
			.key_id = hex_pairs(a, &c.subject_key_id),
			.authority_key_id = hex_pairs(a, &c.authority_key_id.keyIdentifier),
			.renewal_id = renewal_id(a, &c), .algorithm = "unknown",
			.from_us = read_time(&c.valid_from), .until_us = read_time(&c.valid_to),
		};
		if (MBEDTLS_OID_CMP(MBEDTLS_OID_ECDSA_SHA256, &c.sig_oid) == 0)
			out->algorithm = "ECDSAWithSHA256";
	}
	mbedtls_x509_crt_free(&c);
	return rc == 0 ? 0 : tls_err(e, E_MALFORMED, rc, "read a certificate");
}
