/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#define COMPOSE_PACKAGE_LABEL "DCOS_PACKAGE_NAME"
/* Before a package's name: the stored variable with its URL, in the copy of a trial. */
#define COMPOSE_PACKAGE_URL   "DCOS_PACKAGE_URL."
