/* SPDX-License-Identifier: Apache-2.0 */
/* Asks registries for the EXPOSE of pulled images, where a site needs it. */
#pragma once

#include "roles/cli/compose/project_int.h"

/* Returns the member `exposed` of the release's source, and notes those ports in the model too. */
struct dom *image_ports_find(struct project *p);
