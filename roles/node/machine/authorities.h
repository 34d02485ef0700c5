/* SPDX-License-Identifier: Apache-2.0 */
/* The certificate authorities that this machine trusts. */
#pragma once

#include "net/base/buf.h"
#include "net/base/err.h"

/* Read the trusted CA certificates as PEM from `bundle`, or from the system's if it is NULL. */
int read_authorities(const char *bundle, struct buf *out, struct err *e);

struct tls_ctx;
/* A client's TLS context that verifies servers by those authorities. */
int authorities_client(const char *bundle, struct tls_ctx **out, struct err *e);
