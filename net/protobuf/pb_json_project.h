/* SPDX-License-Identifier: Apache-2.0 */
/* The messages of operations on projects, as JSON; see proto/json_names.h. */
#pragma once

#include "net/protobuf/pb_json_volume.h"
#include "proto/project.pb.h"

#define PROJECT_OPERATIONS_PATH "/dcos/v1/compose/operations"

/* clang-format off */
#define PROJECT_JSON_MESSAGES(MESSAGE) \
	MESSAGE(project_Trial) MESSAGE(project_Proof) MESSAGE(project_Down) MESSAGE(project_Down_Files) \
	MESSAGE(project_Recovery) MESSAGE(project_Password) \
	MESSAGE(project_Operation) MESSAGE(project_Result) MESSAGE(project_Line) \
	MESSAGE(project_Progress) MESSAGE(project_Operations) MESSAGE(project_Dump)
/* clang-format on */

PROJECT_JSON_MESSAGES(PB_JSON_DECLARE)
