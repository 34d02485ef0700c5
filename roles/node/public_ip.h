/* SPDX-License-Identifier: Apache-2.0 */
/* A file in the state directory with what ip-detect-public printed. `install` writes it. */
#pragma once

#define PUBLIC_IP_FILE "public-ip"
