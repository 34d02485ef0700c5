/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/server_cert.h"

#include "net/http/h2.h"
#include "roles/node/identity_files.h"
#include "store/disk.h"

#define PEM_BYTES_MAX ((size_t)(256 * KIB))

int server_cert_new(struct node *n, const char *alt_names, struct tls_ctx **out, struct err *e)
{
	AUTO_FREE char *ca_key = NULL;
	AUTO_FREE char *key = NULL;
	AUTO_FREE char *request = NULL;
	AUTO_FREE char *cert = NULL;
	int rc = identity_read(n, "ca.key", &ca_key, e);
	if (rc == 0)
		rc = pki_key_new(&key, e);
	if (rc == 0)
		rc = pki_csr_new(key, n->ip, &request, e);
	if (rc == 0)
		rc = pki_sign(n->identity.ca_pem, ca_key, request, n->ip, alt_names, SERVER_CERT_DAYS, &cert, e);
	if (ca_key)
		explicit_bzero(ca_key, strlen(ca_key));
	struct tls_config c = { .server = true, .cert_pem = cert, .key_pem = key, .ca_pem = n->identity.ca_pem, .alpn = h2_or_http1 };
	return rc == 0 ? tls_ctx_new(&c, out, e) : rc;
}

int server_cert_of_node(struct node *n, struct tls_ctx **out, struct err *e)
{
	AUTO_FREE char *cert = NULL;
	AUTO_FREE char *key = NULL;
	int rc = identity_read(n, "cert.pem", &cert, e);
	if (rc == 0)
		rc = identity_read(n, "key.pem", &key, e);
	AUTO_FREE char *file = node_path(n, "identity/cert.pem");
	struct tls_config c = { .server = true, .cert_pem = cert, .key_pem = key, .cert_file = file };
	if (rc == 0)
		rc = tls_ctx_new(&c, out, e);
	if (key)
		explicit_bzero(key, strlen(key));
	return rc;
}

int server_cert_read(const char *cert_file, const char *key_file, struct tls_ctx **out, struct err *e)
{
	AUTO_BUF struct buf cert = BUF_INIT, key = BUF_INIT;
	int rc = disk_read_file(&disk_real, cert_file, PEM_BYTES_MAX, &cert, e);
	if (rc == 0)
		rc = disk_read_file(&disk_real, key_file, PEM_BYTES_MAX, &key, e);
	struct tls_config c = { .server = true, .cert_pem = buf_cstr(&cert), .key_pem = buf_cstr(&key), .alpn = h2_or_http1 };
	if (rc == 0)
		rc = tls_ctx_new(&c, out, e);
	if (key.len > 0)
		explicit_bzero(key.data, key.len);
	return rc != 0 ? err_wrap(e, "certificate '%s'", cert_file) : 0;
}
