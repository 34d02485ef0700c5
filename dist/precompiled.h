/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Large headers that most files of roles/ and tests/ include. GCC parses them once for the whole build.
 * Each file still includes what it uses: `make lint` and the sanitizers' build do without this header.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <yyjson.h>

#include "proto/mesos.pb.h"

#undef stderr /* also the name of a field in proto/container.proto; the variable stays */
