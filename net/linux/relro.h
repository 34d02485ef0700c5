/* SPDX-License-Identifier: Apache-2.0 */
/* musl relocates a static executable, but leaves its constant tables of pointers writable. */
#pragma once

/* Makes them read-only. Call it first. */
void relro_protect(void);
