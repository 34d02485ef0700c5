/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Parses Marathon's pod definitions. To the rest of Marathon a pod is an app whose instances are
 * task groups. The stored form is that app's definition with two extra members: `pod`, the
 * definition as the API returns it, and `members`, one app per container. Containers are therefore
 * validated and launched like apps. Pure.
 */
#pragma once

#include "roles/master/marathon/definition/app.h"

/*
 * Converts a client's pod to the stored form. It is invalid if the result is NULL or f has faults.
 * `base` is its group.
 */
yyjson_mut_val *pod_read(yyjson_mut_doc *doc, yyjson_mut_val *in, const char *base, const struct app_roles *roles, struct faults *f);
