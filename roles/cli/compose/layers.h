/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes one archive of an image's layers. `docker compose up` cannot load an image, but it can build
 * one from such an archive. All functions block.
 */
#pragma once

#include "net/base/err.h"
#include "net/dom.h"

/* `layers` are files, the lowest first. `to` gets what a container of that image sees. */
int layers_flatten(const char *const *layers, size_t count, const char *to, struct err *e);
/* Writes an archive with only symbolic links. `links` maps absolute paths to their targets. */
int layers_write_links(const struct dom *links, const char *to, struct err *e);
/* Adds the directories at the top of an archive to the list. */
int layers_list_top(const char *archive, struct dom *out, struct err *e);
