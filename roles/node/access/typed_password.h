/* SPDX-License-Identifier: Apache-2.0 */
/* Passwords that people read from a terminal and type elsewhere. */
#pragma once

#define TYPED_PASSWORD_TEXT 21

/* From the kernel's randomness, without characters that are easily confused. */
void typed_password_make(char out[TYPED_PASSWORD_TEXT]);
