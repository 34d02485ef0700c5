/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets a process finish a user's work after that user's login has ended. The process sends requests
 * to itself with a secret in place of a token. Those requests have the user's present rights, and
 * the audit log names the user. Implemented in access.c.
 */
#pragma once

struct access;

/* Borrows `uid` until a call with NULL withdraws the secret. */
void access_vouch(struct access *a, const char *secret, const char *uid);
