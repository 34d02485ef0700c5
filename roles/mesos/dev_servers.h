/* SPDX-License-Identifier: Apache-2.0 */
/* The well-known servers that their makers mean only for development. Pure. */
#pragma once

/* The name of the one that a command line or a script starts, such as "Django's runserver"; or NULL. */
const char *dev_server_in(const char *command);
