/* SPDX-License-Identifier: Apache-2.0 */
/* Lets the child of a fork read its parent's databases. */
#pragma once

/*
 * Call it in the child, once that has closed its parent's descriptors. LMDB forbids the use of
 * an inherited database, so the next transaction on each opens it anew, for reading only.
 */
void kv_fork_enter_child(void);
