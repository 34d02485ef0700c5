/* SPDX-License-Identifier: Apache-2.0 */
/* A database's app APP has its recent passwords in a secret; see roles/cli/compose/job/password_int.h. */
#pragma once

#define KNOWN_PASSWORDS_ENDING "/known-passwords" /* after APP */
