/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides every planned stop and launch: those of updates, scaling, drains and volume moves. Pure.
 * step.c gathers the facts, asks once for each app, and carries the answer out without changing it.
 * tests/sim/projects.c does the same for simulated projects, and states what must always hold.
 *
 *   order.h      whether it is the app's turn
 *   reconcile.h  how many instances start, and which ones are due to stop
 *   pulls.h      whether their successors' images are there
 *   ends.h       what ended tasks mean
 *   departure.h  when instances must leave a drained agent
 */
#pragma once

#include "roles/master/marathon/scheduler/state.h"

/* What a decision needs to know about one app, beside the app itself. */
struct app_facts {
	bool fails;       /* instances of its current version fail */
	bool volume_held; /* a task of another app still has one of its exclusive volumes */
	bool doubts_loss; /* it has such volumes, and many machines are silent that may still write */
	bool switches;    /* its old instance stops only for the switchover to a standby */
	bool replaces_at_once; /* a site has only lost instances, and does not wait for them */
	bool hands_over;       /* a new instance needs the files of the one that it replaces */
	bool standby_fails;    /* with the new image, which would then fail on the app's data too */
};

/* Why a deployment has to be rolled back. */
struct update_fault {
	enum {
		FAULT_NONE,
		FAULT_PULL,
		FAULT_RUN,
		FAULT_UNREADY,
		FAULT_DEADLINE,
		FAULT_STANDBY
	} kind;
	const struct app *app;           /* with FAULT_PULL, any app of the deployment */
	const struct instance *instance; /* of FAULT_UNREADY */
	const char *error;               /* of FAULT_PULL */
};

struct pull_request {
	const struct app *app;
	const char *agent_id;
};

/* The arrays are in the arena that decide_app was given. */
struct app_decision {
	struct reconcile_out
		instances;          /* what to kill, forget and launch, and what the app awaits */
	struct pull_request *pulls; /* to start; the list may repeat a request */
	size_t pull_count, pull_cap;
	struct update_fault fault;
	bool awaits_apps; /* its deployment has to ask order_releases for it */
	bool may_switch;  /* only that switchover keeps the old instance from stopping */
	bool is_gone;     /* it is removed and its turn has come, so its volumes are given up */
	bool clears_ends; /* it is scaled to zero, so that it can run again later */
};

/* Whether decide_app needs the app's fallback to be loaded. `fails` is as in app_facts. */
bool decide_needs_fallback(const struct cluster_facts *f, const struct app *app, bool fails);
/* Whether decide_app reads app_facts.volume_held, which takes long to find out. */
bool decide_needs_holders(const struct app *app);
struct app_decision decide_app(struct arena *a, const struct cluster_facts *f,
			       const struct app *app, const struct app_facts *is);

/*
 * Returns the port that a new instance of `s` has to open if it declares that port, or 0. An update
 * fails by a closed port only if the version before it listened there.
 */
uint16_t decide_awaited_port(const struct app *app, const struct spec *s);
/* Whether a rollback may depend on what a new instance of `s` does to its volumes. */
bool decide_watches_data(const struct app *app, const struct spec *s);

enum deployment_move {
	DEPLOYMENT_WAITS,     /* for the apps of its current step */
	DEPLOYMENT_ADVANCES,  /* its current step is done, or it has no step left */
	DEPLOYMENT_FAILS,     /* it will be rolled back, but a migration may finish first */
	DEPLOYMENT_ROLLS_BACK /* now */
};
/* Ask when no app is dirty. */
enum deployment_move decide_deployment(const struct cluster_facts *f, const struct deployment *d);
/*
 * Whether an automatic rollback of `d` leaves the app at its new version, because the new image may
 * have converted the app's data (upgradeStrategy.irreversible). It does not if the app has the
 * label DCOS_ROLLBACK_DESPITE_DATA, or if every new instance has ended and left the data unchanged.
 * old  the version that the rollback would restore; NULL: none is known
 */
bool decide_keeps_version(const struct cluster_facts *f, const struct deployment *d,
			  const struct app *app, const struct spec *old);
