/* SPDX-License-Identifier: Apache-2.0 */
/* Opens and lists the files of sandboxes, for /files and the operator API. */
#pragma once

#include "roles/agent/agent.h"
#include "roles/mesos/file_info.h"

#define FILES_LOG "/slave/log"               /* path of the agent's own log */

/*
 * Open `path`, confined to its sandbox, for r's client. Returns -1 on failure, or if the path is in
 * a volume that the client may not read.
 */
int files_open(struct http_req *r, struct arena *arena, struct str path, struct stat *st);
/* Like files_open, but replies on failure. */
int files_open_or_reply(struct http_req *r, struct str path, struct stat *st);
/*
 * Open the persistent volume of a running container that the sandbox path `inside` points into; -1
 * if there is none. *out_rest is the path within the volume.
 */
int files_open_volume(const struct agent *a, int sandbox, const char *inside, struct str *out_rest);
/* Open the file or directory in the query's `path`. On failure, reply and return -1. */
int files_open_named(struct http_req *r, struct str *out_path, struct stat *st);
/* Like files_open_named, but only for regular files. */
int files_open_asked(struct http_req *r, struct str *out_path, struct stat *st);
/*
 * List the directory at fd sorted by name, or the file itself, in the arena. `path` is the client's
 * name for it.
 */
size_t files_entries(struct arena *a, int fd, struct str path, const struct stat *st, mesos_v1_FileInfo **out);
/* Handlers of files_follow.c. */
void files_get_follow(struct http_req *r);
void files_get_download(struct http_req *r);
void files_get_read_follow(struct http_req *r);
