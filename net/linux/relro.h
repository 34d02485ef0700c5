/* SPDX-License-Identifier: Apache-2.0 */
/* musl relocates a static executable, but leaves its constant tables of pointers writable. */
#pragma once

/* Makes them read-only. Call it first. */
void relro_protect(void);
/*
 * Relocation gives each process its own copy of these tables, and each container has a supervisor.
 * Frees those that the Makefile's ENTRIES_supervisor cannot reach; see dist/scripts/order-tables.
 */
void relro_keep_only_supervisors(void);
/* The same for the roles that run on every node. Only for the Makefile's ENTRIES_small_roles. */
void relro_keep_only_small_roles(void);
