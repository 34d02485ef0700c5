/* SPDX-License-Identifier: Apache-2.0 */
/* The links of a page that a trial follows. Pure. */
#pragma once

#include "net/dom.h"
#include "roles/master/verdicts/sites.h"

#define LINKS_MAX 32

/*
 * Lists the URLs within the site to which the HTML at `url` links. The first link of each shape comes
 * before the others, so that a long list of articles does not displace the login.
 */
struct dom *links_choose(struct arena *a, const struct probed_site *site, const char *url,
			 struct str html);
