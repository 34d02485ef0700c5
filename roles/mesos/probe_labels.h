/* SPDX-License-Identifier: Apache-2.0 */
/* The labels that tell the leader's probe what to ask (roles/master/verdicts/sites.h). */
#pragma once

#define PROBE_PATH_LABEL "DCOS_PROBE_PATH"
#define PROBE_TEXT_LABEL "DCOS_PROBE_TEXT"
/* Stands for HAPROXY in the labels of a trial's copy, whose sites no edge may serve. */
#define PROBE_TRIED_SITE "DCOS_TRIED"
