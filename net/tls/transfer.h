/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sets libcurl up to verify servers as the rest of the program does. It blocks, and Mbed TLS is
 * built without locks: use it in a child process, not on a worker thread.
 */
#pragma once

#include <curl/curl.h>

#include "net/base/err.h"

struct transfer {
	CURL *curl;
	struct mbedtls_x509_crt *authorities; /* owned; NULL: none, so TLS fails */
	char reason[CURL_ERROR_SIZE];
};

/* ca_pem may be NULL. `t` must not move afterwards. */
void transfer_init(struct transfer *t, const char *ca_pem);
void transfer_fini(struct transfer *t);
/* Runs what the options of t->curl describe. Errors: E_TIMEOUT, E_DENIED (certificate), E_IO. */
int transfer_run(struct transfer *t, struct err *e);
