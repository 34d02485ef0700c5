/* SPDX-License-Identifier: Apache-2.0 */
/* The flags --acme-… and --domain of `install`. */
#pragma once

#include "roles/install/settings.h"

#define ACME_CA CONF_DIR "/acme-ca.pem"

bool acme_settings_is_email(const char *text);
/* Check what the authority would refuse. May ask the name server. E_USAGE, E_INVALID. */
int acme_settings_check(const struct settings *s, enum machine_kind k, struct err *e);
/* Give those of this command line to a running cluster, whose stored settings outrank all flags. */
int acme_settings_apply(const struct settings *s, struct err *e);
/* For a machine that is new: records that acme_settings_apply has to switch HTTPS on. */
int acme_settings_plan(const struct settings *s, enum machine_kind k, struct err *e);
