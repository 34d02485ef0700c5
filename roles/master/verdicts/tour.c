/* SPDX-License-Identifier: Apache-2.0 */
/*
 * On the copy of a trial, a front page that works is followed by its links. Before the update the
 * tour learns which links work. Afterwards, the first of those that fails gives the site's answer.
 */
#include "roles/master/verdicts/links.h"
#include "roles/master/verdicts/verdicts_int.h"

#define LEARNING_US MINUTE

struct site_tour {
	struct arena arena;
	const struct probed_site *site;
	struct probed_site stop; /* the same, with the URL of `link` */
	struct site_answer front;
	const struct dom *link; /* NULL while the front page is asked */
	struct dom *working;    /* NULL unless the tour learns */
	bool is_repeating;
};

struct site_tour *tour_new(const struct watched_project *p, const struct probed_site *site)
{
	if (p->links == LINKS_IGNORED || !site->is_tried || site->is_named)
		return NULL;
	struct site_tour *t = xmalloc(sizeof(*t));
	*t = (struct site_tour){ .arena = ARENA_INIT, .site = site, .stop = *site };
	t->stop.text = NULL;
	t->working = p->links == LINKS_LEARNED ? dom_new(&t->arena, DOM_LIST) : NULL;
	return t;
}

void tour_free(struct site_tour *t)
{
	if (t)
		arena_fini(&t->arena);
	free(t);
}

static void remember(struct watched_project *p, const struct site_tour *t)
{
	if (!p->working_links)
		p->working_links = dom_new(&p->arena, DOM_MAP);
	struct dom *list = dom_put(p->working_links, arena_strdup(&p->arena, t->site->url),
				   dom_new(&p->arena, DOM_LIST));
	dom_each(t->working, link)
		dom_put_text(list, NULL, arena_strdup(&p->arena, link->text));
}

/* A link must work twice, since the first request may use up what the link names. */
static void learn(struct site_tour *t, int status)
{
	const bool works = status / 100 == 2;
	if (works && t->is_repeating)
		dom_put_text(t->working, NULL, t->link->text);
	t->is_repeating = works && !t->is_repeating;
	if (!t->is_repeating)
		t->link = t->link->next;
}

const struct probed_site *tour_next(struct watched_instance *w, struct site_answer *a,
				    const struct site_page *page)
{
	struct site_tour *t = w->tour;
	struct watched_project *p = w->service->project;
	if (t->link && t->working) {
		learn(t, a->status);
	} else if (t->link) {
		if (a->status == 0 || a->status >= 500)
			return NULL;
		t->link = t->link->next;
	} else {
		if (a->status / 100 != 2 || a->lacks_text)
			return NULL;
		t->front = *a;
		t->link = dom_first(
			t->working ? links_choose(&t->arena, t->site, page->url, page->body)
				   : dom_find(p->working_links, t->site->url));
	}
	if (t->link && (!t->working || watched_now_us(w->service) - w->probe_us < LEARNING_US)) {
		t->stop.url = t->link->text;
		return &t->stop;
	}
	if (t->working && p->links == LINKS_LEARNED)
		remember(p, t);
	*a = t->front;
	return NULL;
}
