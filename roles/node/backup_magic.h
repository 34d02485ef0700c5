/* SPDX-License-Identifier: Apache-2.0 */
/* The first bytes of a file of `dcos-node backup`, by which `uninstall` spares it. */
#pragma once

#define BACKUP_MAGIC "dcosback"
