/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/log.h"
#include "roles/master/git/git_int.h"
#include "roles/master/problems/news.h"
#include "roles/master/projects/named_images.h"
#include "roles/master/projects/projects.h"
#include "roles/node/rehearsal.h"

#define SETTLE_US  (5 * SEC)  /* for agents to find a new leader */
#define AGAIN_US   MINUTE     /* after trouble, and for the ends of previews */
#define OUTCOME_US (15 * SEC) /* while a release goes on without its job */

static void git_on_tick(struct loop_timer *t);

static int64_t now_of(const struct git *g)
{
	return loop_now_us(g->master->node.loop);
}

static void tick_in(struct git *g, int64_t delay_us)
{
	loop_timer_start(g->master->node.loop, &g->tick, delay_us, git_on_tick);
}

void git_look_soon(struct git_project *p)
{
	p->due_us = MIN(p->due_us, now_of(p->git));
	p->is_asked = true;
	p->asks++;
	tick_in(p->git, 0);
}

/* 0: the project needs no further look. */
static int64_t pause_of(const struct git_project *p)
{
	const int64_t poll_us =
		(int64_t)dom_number(p->record, "settings.repository.pollSeconds", 0) * SEC;
	dom_each(dom_at(p->record, "state.deployments"), row)
		if (git_agenda_awaits_release(row))
			return poll_us > 0 ? MIN(poll_us, OUTCOME_US) : OUTCOME_US;
	const bool is_restless = p->trouble.code != 0 || git_agenda_count_previews(p->record) > 0;
	return is_restless && (poll_us == 0 || poll_us > AGAIN_US) ? AGAIN_US : poll_us;
}

/* A job would only be told to log in. */
static int check_login(const struct git_project *p, const char *use, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct dom *login = dom_find(dom_find(p->record, "logins"), use);
	if (!login || git_record_login_user(p, &a, use))
		return 0;
	return err_set(e, E_UNAUTHORIZED,
		       "the deploy token '%s' was revoked, or its maker is gone; `dcos compose "
		       "follow --retry` makes another",
		       dom_text(login, "name", ""));
}

/* What does not hinder production. */
static void check_previews(const struct git_project *p, struct err *e)
{
	if (check_login(p, "previews", e) != 0)
		return;
	dom_each(dom_at(p->record, "state.deployments"), row)
		if (cstr_eq(dom_text(row, "state", ""), GIT_REMOVING))
			(void)err_set(e, E_CONFLICT,
				      "%s cannot be removed; `dcos compose previews list` says why",
				      row->key);
}

static void look_on_ended(void *arg, const struct err *outcome, bool again)
{
	struct git_project *p = arg;
	struct git *g = p->git;
	p->is_checking = false;
	p->trouble = *outcome;
	if (outcome->code == 0)
		check_previews(p, &p->trouble);
	p->checked_unix_us = loop_unix_us(g->master->node.loop);
	if (again)
		git_look_soon(p);
	else if (pause_of(p) > 0)
		p->due_us = MIN(p->due_us, now_of(g) + pause_of(p));
	else if (git_record_is_empty(p) && p->pushes == 0 && !p->is_asked)
		git_record_delete(p);
	tick_in(g, 0);
}

static void look(struct git_project *p)
{
	const struct git_order order = {
		.project = p, .verb = "check", .io_fd = -1, .ended = look_on_ended, .arg = p
	};
	struct err e = { 0 };
	p->due_us = INT64_MAX;
	p->is_asked = false;
	p->is_checking = true;
	if (rehearsal_forbids(&p->git->master->node, "follows no repository", &e) != 0 ||
	    check_login(p, "follow", &e) != 0 || git_jobs_start(&order, &e) != 0)
		look_on_ended(p, &e, false);
}

/* One look a turn, for the project that has waited longest. Each look that ends causes a tick. */
static void git_on_tick(struct loop_timer *t)
{
	struct git *g = container_of(t, struct git, tick);
	struct git_project *first = NULL;
	map_each(&g->projects, entry) {
		struct git_project *p = entry->value;
		if (!p->is_checking && p->due_us < (first ? first->due_us : INT64_MAX))
			first = p;
	}
	if (!first || git_jobs_count(g, false) >= LIMIT_GIT_JOBS)
		return;
	const int64_t delay_us = MAX(first->due_us - now_of(g), (int64_t)0);
	if (delay_us == 0)
		look(first);
	tick_in(g, delay_us);
}

/* Ends the project's following and its previews, and then drops its record. */
static void git_on_purge(void *arg, const char *id)
{
	struct git *g = arg;
	struct git_project *p = map_find_c(&g->projects, id);
	if (!p)
		return;
	git_jobs_dismiss(g, p);
	dom_remove(p->record, dom_find(p->record, "settings"));
	dom_remove(p->record, dom_find(p->record, "secret"));
	dom_remove(dom_at(p->record, "state.deployments"), git_agenda_row(p->record, id));
	dom_put_bool(p->record, "forgotten", true);
	(void)git_record_save(p, NULL, NULL);
	git_look_soon(p);
}

/* A broken preview is a branch's fault, and should wake nobody. The finders of apps have run. */
static void mute_previews(const struct git_project *p, struct problem_list *l)
{
	dom_each(dom_at(p->record, "state.deployments"), row) {
		if (!dom_true(row, "preview"))
			continue;
		map_each(&l->by_key, entry) {
			struct problem *found = entry->value;
			if (found->rule->kind == ABOUT_APP &&
			    found->rule->severity != SEVERITY_NOTICE &&
			    problem_is_in_group(found, row->key))
				found->rule = &problem_rules[PROBLEM_PREVIEW_BROKEN];
		}
	}
}

static void add_failed_commit(struct master *m, struct problem_list *l, const char *id,
			      const struct dom *row)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const int64_t release = (int64_t)dom_number(row, "release", 0);
	struct problem *p = problems_add(l, PROBLEM_COMMIT_FAILED, id,
					 "the newest commit, %.8s, could not be deployed",
					 dom_text(row, "commit", ""));
	p->is_announced =
		release > 0 && news_tells_failure(projects_record(m->projects, id, &a), release);
}

/* A pusher sees a failure at once, but nobody watches a followed branch. */
void git_find_problems(struct master *m, struct problem_list *l)
{
	if (!m->git || m->node.rehearsal)
		return;
	map_each(&m->git->projects, entry) {
		const struct git_project *p = entry->value;
		const struct dom *row = git_agenda_row(p->record, p->id);
		mute_previews(p, l);
		if (p->trouble.code != 0)
			(void)problems_add(l, PROBLEM_GIT_STUCK, p->id, "%s", p->trouble.text);
		else if (dom_true(p->record, "state.held.checkIsMissing"))
			(void)problems_add(l, PROBLEM_GIT_STUCK, p->id,
					   "the commit %.8s is not deployed, because %s",
					   dom_text(p->record, "state.held.commit", ""),
					   dom_text(p->record, "state.held.reason", ""));
		else if (dom_at(p->record, "settings.repository") &&
			 cstr_eq(dom_text(row, "state", ""), GIT_FAILED))
			add_failed_commit(m, l, p->id, row);
	}
}

void git_lead(struct git *g, bool leads)
{
	if (!g)
		return;
	(void)err_set(&g->trouble, E_NOTLEADER, "the leading master has changed; try again");
	git_jobs_dismiss(g, NULL);
	git_records_unload(g);
	loop_timer_stop(&g->tick);
	if (!leads)
		return;
	g->trouble.code = git_records_load(g, &g->trouble);
	if (g->trouble.code != 0)
		LOG(ERROR, "nothing can be deployed from git", "error=\"%s\"", g->trouble.text);
	git_records_convert(g);
	map_each(&g->projects, entry) {
		struct git_project *p = entry->value;
		p->due_us = now_of(g) + SETTLE_US;
		p->is_asked = true;
	}
	tick_in(g, SETTLE_US);
}

struct git *git_new(struct master *m)
{
	struct git *g = xmalloc(sizeof(*g));
	*g = (struct git){ .master = m };
	list_init(&g->workers);
	list_init(&g->writes);
	projects_on_purge(m->projects, git_on_purge, g);
	git_lead(g, false);
	return g;
}

void git_free(struct git *g)
{
	if (!g)
		return;
	git_lead(g, false);
	map_fini(&g->projects);
	free(g);
}
