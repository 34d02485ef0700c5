/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/machine/authorities.h"

#include <glob.h>
#include <unistd.h>

#include "net/tls/tls.h"
#include "store/disk.h"

#define AUTHORITIES_BYTES_MAX ((size_t)(4 * MIB))

/* CA bundle paths of common distributions. */
static const char *const places[] = {
	"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem",
	"/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",     /* the only one from Fedora 44 on */
};

/* Operators of DC/OS put their own authorities here, named by OpenSSL's hash. */
static void add_own(struct buf *out)
{
	glob_t found = { 0 };
	struct err ignored = { 0 };
	if (glob("/var/lib/dcos/pki/tls/certs/*.[0-9]", 0, NULL, &found) == 0)
		for (size_t i = 0; i < found.gl_pathc; i++)
			if (disk_read_file(&disk_real, found.gl_pathv[i], AUTHORITIES_BYTES_MAX, out,
					   &ignored) == 0)
				buf_putc(out, '\n');
	globfree(&found);
}

/* A SSL_CERT_FILE that names a distribution's path outlives the move of that file. */
static bool means_the_machines(const char *bundle)
{
	for (size_t i = 0; i < ARRAY_LEN(places); i++)
		if (cstr_eq(bundle, places[i]))
			return true;
	return !bundle;
}

int read_authorities(const char *bundle, struct buf *out, struct err *e)
{
	const char *path = bundle ? bundle : places[0];
	const bool search = means_the_machines(bundle);
	for (size_t i = 0; search && i < ARRAY_LEN(places) && access(path, R_OK) != 0; i++)
		path = access(places[i], R_OK) == 0 ? places[i] : path;
	if (!bundle)
		add_own(out);
	return disk_read_file(&disk_real, path, AUTHORITIES_BYTES_MAX, out, e);
}

int authorities_client(const char *bundle, struct tls_ctx **out, struct err *e)
{
	AUTO_BUF struct buf pem = BUF_INIT;
	int rc = read_authorities(bundle, &pem, e);
	if (rc != 0 && bundle)
		return rc;
	if (pem.len == 0)
		return err_set(e, E_NOTFOUND, "the machine has no certificate authorities; install ca-certificates");
	*e = (struct err){ 0 };                  /* the operator's own ones are enough */
	struct tls_config config = { .verify = TLS_VERIFY_REQUIRED, .ca_pem = buf_cstr(&pem) };
	return tls_ctx_new(&config, out, e);
}
