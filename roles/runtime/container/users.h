/* SPDX-License-Identifier: Apache-2.0 */
/*
 * User namespaces of containers. A container's ids 0 to 65535 map to a private range of host ids
 * that starts at `root`. Higher ids map to a range shared by all containers, so that every id is
 * mapped. Files on disk keep the image's ids; idmapped mounts translate them. The host's root
 * creates and owns the container's mounts, and the namespace is entered last.
 */
#pragma once

#include "net/base/err.h"

#define USERS_OWN 65536u                 /* private ids per container */
#define USERS_FIRST 0x70000000u          /* start of the private ranges, unused by others */
#define USERS_SLOTS 4096u
#define USERS_ALL_GROUPS "0 2147483646"  /* sysctl range of all mapped container groups */
#define USERS_SHARED 0x80000000u         /* host id for container id USERS_OWN and up */

/* Maps a container's id to the host's. root 0: no user namespace. */
uint32_t users_outside(uint32_t root, uint32_t id);
/* Creates a user namespace; the caller owns *out_fd. */
int users_make(uint32_t root, int *out_fd, struct err *e);
/*
 * Writes text to fd from inside the namespace, so that the kernel reads ids as the container's.
 * Returns 0, or -1 with errno.
 */
int users_write(int users_fd, int fd, const char *text);
/*
 * Makes the container's root the owner of files that this process creates. Keeps its capabilities.
 */
int users_own_files(uint32_t root, struct err *e);
