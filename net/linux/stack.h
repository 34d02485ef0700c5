/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Returns the pages of the stack that deeper calls have left behind. Only for the main thread. */
void stack_trim(void);
