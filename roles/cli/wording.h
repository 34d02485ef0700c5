/* SPDX-License-Identifier: Apache-2.0 */
/* On a terminal, `dcos compose` has the words of Compose. Scripts and other commands get those of DC/OS. */
#pragma once

#include "net/dom.h"
#include "net/json.h"
#include "roles/cli/cli.h"
#include "roles/mesos/words.h"

enum words cli_words(const struct cli *c);
/* The `names` of mesos/causes.h. */
const struct dom *cli_names(const struct cli *c, struct arena *a);
/* Why an app, or an action of a deployment, fails or waits. */
const char *cli_cause(const struct cli *c, struct arena *a, yyjson_val *app, const char *otherwise);
