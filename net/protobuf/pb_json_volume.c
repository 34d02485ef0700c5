/* SPDX-License-Identifier: Apache-2.0 */
#include "net/protobuf/pb_json_volume.h"

#include "net/protobuf/pb_json_int.h"

VOLUME_JSON_MESSAGES(PB_JSON_MESSAGE_TYPE)
