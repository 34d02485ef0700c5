/* SPDX-License-Identifier: Apache-2.0 */
/* A backup returns data, but not the code that fits that data. */
#pragma once

#include "roles/master/storage/storage.h"

storage_warning_fn newer_code_warning;
