/* SPDX-License-Identifier: Apache-2.0 */
/* For the files that make their own requests: headers, error messages and redirects. */
#pragma once

#include "roles/cli/cli.h"

#define CALL_TIMEOUT_US (180 * SEC)
#define CA_PATH "/ca/dcos-ca.crt"
#define CONNECT_TIMEOUT_US SEC           /* with several masters: fail over early */

/* A request's URL and headers. Credentials are sent only to the attached cluster. */
struct client_head {
	char *url;
	const char *lines[6];
};
void client_head_fini(struct client_head *h);
#define AUTO_HEAD __attribute__((cleanup(client_head_fini)))
/* accept: a header line, or NULL. at: index of the master. */
int client_head_fill(struct cli *c, const char *path, const char *accept, size_t at, struct client_head *h, struct err *e);
/* Returns how many masters can be tried for `path`. */
size_t client_masters_for(const struct cli *c, const char *path);
/* Set e for an HTTP error and for a connection failure. Both return e's code. */
int client_explain(int status, const char *body, struct err *e);
/* If Admin Router redirects to HTTPS, change the URLs to that and return true. Nothing is verified yet. */
bool client_follow_to_tls(struct cli *c);
/* Includes the redirects that ask to repeat a request, such as over HTTPS: it was not carried out. */
bool client_is_failure(int status);
int client_unreachable(const struct cli *c, const char *path, const struct err *why, struct err *e);
/* As client_explain, in the command's own words. */
int client_explain_answer(const struct cli *c, const struct answer *a, struct err *e);
