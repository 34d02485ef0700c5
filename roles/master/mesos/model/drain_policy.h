/* SPDX-License-Identifier: Apache-2.0 */
/* What a drain does to a framework's tasks. */
#pragma once

enum drain_policy {
	DRAIN_KILLS,  /* at once, as in Mesos */
	DRAIN_WAITS,  /* they get time to finish */
	DRAIN_LEAVES, /* nothing: the framework replaces and then kills them */
};
