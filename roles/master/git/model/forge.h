/* SPDX-License-Identifier: Apache-2.0 */
/* What differs between GitHub, GitLab and Gitea: addresses, webhooks, statuses, pull requests. Pure. */
#pragma once

#include "net/dom_json.h"

enum commit_status { COMMIT_PENDING, COMMIT_GOOD, COMMIT_BAD, COMMIT_STATUSES };

/* A list of a commit's latest checks. */
struct forge_checks {
	const char *before, *after; /* the address around the commit */
	const char *list_at, *name_at, *result_at;
};

struct forge {
	const char *name;
	const char *api;      /* below the server's address */
	bool has_subgroups;   /* the whole path names a repository, as one encoded segment */
	const char *git_user; /* goes with a token as git's password */
	const char *proof_header;
	const char *signature_prefix; /* NULL: the header holds the secret itself */
	const char *statuses[COMMIT_STATUSES];
	const char *branch_in_status;                  /* the member that names it, or NULL */
	const char *pulls;                             /* the list of open ones, without its page */
	const char *branch_at, *source_at, *target_at; /* paths in one of them */
	struct forge_checks checks[2];                 /* the second may be empty */
	/* For a token that may not read the second: the runs of a commit, and the jobs of a run. */
	const struct forge_checks *runs, *jobs;
};

const struct forge *forge_find(const char *name);
/* The forge of a well-known host, or NULL. */
const struct forge *forge_guess(const char *url);
/* Whether it is http(s)://HOST/PATH without a login, query, escape or dot segment. */
bool forge_url_is_plain(const char *url);
/* The repository's address in the API. `url` is plain. */
const char *forge_api(struct arena *a, const struct forge *f, const char *url);
/* `proof` is the value of f->proof_header. */
bool forge_has_signed(const struct forge *f, const char *secret, struct str proof, struct str body);
/* The branch of a pull request; NULL if that is in a fork. */
const char *forge_own_branch(const struct forge *f, yyjson_val *pull);
/* Adds name -> result for the checks in that answer. Of checks with one name, all must succeed,
 * except a cancelled run that a later run has replaced. */
void forge_read_checks(const struct forge_checks *form, yyjson_val *answer, struct dom *results);
/*
 * The result of the check with this name, or NULL. Failing that, `tests` stands for all checks such
 * as "CI / tests (push)" and "tests (3.13)".
 */
const char *forge_result_of(const struct dom *results, const char *name);
