/* SPDX-License-Identifier: Apache-2.0 */
/* What a certificate is valid for. */
#pragma once

/* Whether the first certificate of `pem` has an IP address among its names. */
bool tls_cert_has_address(const char *pem);
