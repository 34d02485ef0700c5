/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/data/safeguards_base.h"

#include "net/base/str.h"

int safeguards_base_check(const char *base, struct err *e)
{
	if (cstr_eq(base, SAFEGUARDS_BASE_ON) || cstr_eq(base, SAFEGUARDS_BASE_RELEASES) ||
	    cstr_eq(base, SAFEGUARDS_BASE_OFF))
		return 0;
	return err_set(e, E_USAGE, "--safeguards: unknown value '%s'; give on, releases or off",
		       base);
}
