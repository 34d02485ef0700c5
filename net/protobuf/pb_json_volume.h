/* SPDX-License-Identifier: Apache-2.0 */
/* The messages of volumes and backups that have a JSON form; see proto/json_names.h. */
#pragma once

#include "net/protobuf/pb_json.h"
#include "proto/volume.pb.h"

/* clang-format off */
#define VOLUME_JSON_MESSAGES(MESSAGE) \
	MESSAGE(volume_Writer) MESSAGE(volume_Volume) MESSAGE(volume_Operation) MESSAGE(volume_Progress) \
	MESSAGE(volume_Backup) MESSAGE(volume_Schedule) MESSAGE(volume_Saved) \
	MESSAGE(volume_Status) MESSAGE(volume_Overview) MESSAGE(protect_Replica) \
	MESSAGE(protect_Takeover) MESSAGE(volume_Upgrade) MESSAGE(volume_Database) MESSAGE(volume_Table) \
	MESSAGE(volume_Finding) MESSAGE(volume_Warning) MESSAGE(volume_History) \
	MESSAGE(volume_Layer) MESSAGE(volume_Written) MESSAGE(volume_Place) \
	MESSAGE(volume_Part) MESSAGE(volume_Entry) MESSAGE(volume_ProjectBackups)
/* clang-format on */

VOLUME_JSON_MESSAGES(PB_JSON_DECLARE)
