/* SPDX-License-Identifier: Apache-2.0 */
/* Makes buildah and podman find images as Docker does. Pure. Format: containers-registries.conf(5). */
#pragma once

#include "net/base/buf.h"

/* Begins a file: short names mean Docker Hub. Both lists are the agent's flags, and may be NULL. */
void registries_conf_begin(struct buf *out, const char *mirrors, const char *insecure);
/* The images of `host` are at `location`, which needs no valid TLS. */
void registries_conf_add_insecure(struct buf *out, const char *host, const char *location);
