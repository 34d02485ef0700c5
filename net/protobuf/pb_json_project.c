/* SPDX-License-Identifier: Apache-2.0 */
#include "net/protobuf/pb_json_project.h"

#include "net/protobuf/pb_json_int.h"

PROJECT_JSON_MESSAGES(PB_JSON_MESSAGE_TYPE)
