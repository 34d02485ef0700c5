/* SPDX-License-Identifier: Apache-2.0 */
/* Replies to an HTTP request with the contents of a file. */
#pragma once

#include "net/http/http.h"

/* Set Content-Disposition so that the client saves the response under `name`. */
void http_set_attachment(struct http_req *r, struct str name);
/* Reply with a file of any size as an attachment. Takes ownership of fd and invalidates r. */
void http_reply_file(struct http_req *r, int fd, const char *content_type, const char *name);
/* The same, but not as an attachment, and from the current offset of fd. */
void http_reply_file_rest(struct http_req *r, int fd, const char *content_type);
/* The same with any status. `length` bytes are left of fd; the caller has set Content-Type. */
void http_reply_file_part(struct http_req *r, int status, int fd, int64_t length);
