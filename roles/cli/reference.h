/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Completes the manual's reference pages from the tables that the program itself uses, so that they
 * cannot go out of date. The file of such a page in dist/docs holds only its introduction.
 */
#pragma once

#include "roles/terminal/manual.h"

/* As manual_print, for any page. */
void reference_print(const struct manual_page *page, bool man);
