/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A draft is the project as it would be after some edits: loaded, translated and reviewed again.
 * Beginning with no edits, each remedy of the present draft is tried as a further draft, which becomes
 * the present one if it passes. So later remedies are about the result of earlier ones, and the last
 * draft is exactly what the command gives.
 */
#include "net/base/shell.h"
#include "net/tls/tls.h"
#include "roles/compose/load/changes.h"
#include "roles/compose/review/review_int.h"
#include "roles/compose/translate/translate.h"

#define DRAFTS_MAX    64
#define COMMAND_BYTES 600 /* a longer command names the advice, and not its edits */
#define ID_BYTES      4

struct review_draft {
	const struct review *original;
	struct compose compose;
	struct review review;
	struct dom *edits;   /* in the review's arena, like `working` */
	struct dom *working; /* the list of services that can be translated */
};

static void draft_free(struct review_draft *d)
{
	compose_fini(&d->compose);
	free(d);
}

/* The disk keeps what it has read, so that needs the lasting arena. */
static int draft_read(void *draft, struct arena *a UNUSED, const char *path, struct str *out,
		      struct err *e)
{
	struct review_draft *d = draft;
	const struct review *r = d->original;
	dom_each(d->edits, edit) {
		struct str text = str_of(dom_text(edit, "value", ""));
		if (cstr_eq(dom_text(edit, "flag", ""), "--stand-in") &&
		    str_eq_c(str_cut(&text, '='),
			     compose_relative(&d->compose, d->compose.cwd, path))) {
			*out = text;
			return 0;
		}
	}
	return r->disk.read(r->disk.arg, r->arena, path, out, e);
}

static int draft_list(void *draft, struct arena *a, const char *path, struct compose_entry **out,
		      struct err *e)
{
	const struct review *r = ((struct review_draft *)draft)->original;
	return r->disk.list(r->disk.arg, a, path, out, e);
}

/* The values of this flag as lines, or `fallback` if there is none. */
static const char *lines_of(const struct dom *edits, const char *flag, const char *fallback)
{
	AUTO_BUF struct buf lines = BUF_INIT;
	bool has_any = false;
	dom_each(edits, edit)
		if (cstr_eq(dom_text(edit, "flag", ""), flag)) {
			buf_printf(&lines, "%s%s", has_any ? "\n" : "",
				   dom_text(edit, "value", ""));
			has_any = true;
		}
	return has_any ? arena_strdup(edits->arena, buf_cstr(&lines)) : fallback;
}

/* The flags for a lone Dockerfile have the effect of these lines of changes.h. */
static const char *changes_of(const struct review *r, const struct dom *edits)
{
	AUTO_BUF struct buf lines = BUF_INIT;
	buf_puts(&lines, dom_text(r->compose->variables, COMPOSE_CHANGES_VARIABLE, ""));
	if (lines.len > 0 && !str_ends(buf_view(&lines), STR("\n")))
		buf_putc(&lines, '\n');
	dom_each(edits, edit) {
		const char *flag = dom_text(edit, "flag", ""), *value = dom_text(edit, "value", "");
		if (cstr_eq(flag, "--set"))
			buf_printf(&lines, "%s\n", value);
		else if (cstr_eq(flag, "--volume"))
			buf_printf(&lines, "web.volumes.%s=%s\n", value, value);
		else if (cstr_eq(flag, "--pre-start"))
			buf_puts(&lines, "pre-start={image: '${COMPOSE_PROJECT_NAME}-web', "
					 "env_file: [{path: .env, required: false}]}\n"
					 "web.depends_on=[pre-start]\n");
	}
	return arena_strdup(r->arena, buf_cstr(&lines));
}

/* Alone, and in memory of its own, so that no fault hides another service's. */
static bool can_translate(const struct review *r, const struct dom *service)
{
	AUTO_COMPOSE struct compose alone = *r->compose;
	arena_init(&alone.arena, r->compose->arena.max);
	alone.notes = dom_new(&alone.arena, DOM_LIST);
	struct dom *only = dom_new(&alone.arena, DOM_LIST),
		   *images = dom_new(&alone.arena, DOM_MAP);
	dom_put_text(only, NULL, service->key);
	dom_put_text(images, compose_image_name(&alone, service), "unknown");
	const struct compose_target to = {
		.group = r->group, .services = only, .images = images, .domains = r->domains
	};
	return compose_translate(&alone, &to) && !alone.failed;
}

static struct review_draft *draft_new(const struct review *r, struct dom *edits)
{
	struct review_draft *d = xcalloc(1, sizeof(*d));
	struct compose *c = &d->compose;
	struct dom *stand_ins = r->stand_ins ? dom_copy(r->stand_ins) : dom_new(r->arena, DOM_MAP);
	d->original = r;
	compose_init(c, &(struct compose_disk){ draft_read, draft_list, d }, r->compose->cwd);
	c->collects = true;
	dom_each(r->compose->variables, variable)
		if (!variable->file && !(variable->marks & COMPOSE_STORED))
			dom_put_text(c->variables, variable->key, variable->text);
	dom_each(r->compose->stored, variable)
		dom_put_text(c->stored, variable->key, variable->text);
	dom_each(edits, edit) {
		struct str value = str_of(dom_text(edit, "value", ""));
		if (cstr_eq(dom_text(edit, "flag", ""), "--stand-in"))
			dom_put_bool(stand_ins, arena_str(r->arena, str_cut(&value, '=')), true);
		else if (cstr_eq(dom_text(edit, "flag", ""), "--generate") &&
			 !dom_text(dom_find(c->stored, value.p), "", "")[0])
			dom_put_text(c->stored, value.p,
				     arena_printf(r->arena, REVIEW_GENERATED "%s-", value.p));
	}
	dom_put_text(c->variables, COMPOSE_CHANGES_VARIABLE, changes_of(r, edits));
	d->edits = edits;
	d->working = dom_new(r->arena, DOM_LIST);
	d->review = *r;
	d->review.compose = c;
	d->review.disk = c->disk;
	d->review.stand_ins = stand_ins;
	d->review.request.files = lines_of(edits, "-f", r->request.files);
	dom_each(edits, edit)
		if (cstr_eq(dom_text(edit, "flag", ""), "-f"))
			d->review.has_chosen_files = !dom_true(edit, "assumed");
	d->review.domains = lines_of(edits, "--domain", r->domains);
	d->review.findings = dom_new(r->arena, DOM_LIST);
	c->failed |= compose_load(c, &d->review.request) != 0;
	review_collect(&d->review);
	dom_each(c->failed ? NULL : review_services_of(&d->review), service)
		if (can_translate(&d->review, service))
			dom_put_text(d->working, NULL, arena_strdup(r->arena, service->key));
	return d;
}

/* ---- what a draft loses ---- */

/* Another file may give a service another name. */
static const struct dom *successor_of(const struct review *before, const struct dom *service,
				      const struct review *after)
{
	const struct dom *services = review_services_of(after);
	const char *image = dom_text(service, "image", "");
	if (dom_find(services, service->key))
		return dom_find(services, service->key);
	dom_each(services, other)
		if (!dom_find(review_services_of(before), other->key) &&
		    (dom_find(service, "build") ? cstr_eq(dom_text(service, "build.context", ""),
							  dom_text(other, "build.context", "?"))
						: strncmp(image, dom_text(other, "image", ""),
							  strcspn(image, ":")) == 0))
			return other;
	return NULL;
}

static bool holds_data(const struct dom *mount)
{
	const char *target = dom_text(mount, "target", "");
	if (cstr_eq(dom_text(mount, "type", ""), "volume"))
		return !review_text_mentions(target, REVIEW_INSTALLED_CODE);
	return !dom_true(mount, "read_only") && review_text_mentions(target, REVIEW_DATA_NAMES);
}

static bool loses_mount(const struct review *before, const struct dom *service,
			const struct review *after, const struct dom *successor)
{
	dom_each(dom_find(service, "volumes"), mount) {
		const char *target = dom_text(mount, "target", "");
		if (review_has_mount(successor, "target", target))
			continue;
		if (review_is_source(before, service, mount)
			    ? !review_has_program(after, successor, target)
		    : review_is_store(service) ? !dom_first(dom_find(successor, "volumes"))
					       : holds_data(mount))
			return true;
	}
	return false;
}

/* Another command or stage must still start something, and listen on the service's port. */
static bool loses_program(const struct review *before, const struct dom *service,
			  const struct review *after, const struct dom *successor)
{
	const struct review_image was = review_image_of(before, service),
				  is = review_image_of(after, successor);
	const bool resets = review_has_command(service) && !review_has_command(successor);
	const bool restages = !cstr_eq(dom_text(was.builder, "build.target", ""),
				       dom_text(is.builder, "build.target", "")) ||
			      !str_eq(was.dockerfile, is.dockerfile);
	const struct exposed_port port =
		exposed_read(is.dockerfile, dom_text(is.builder, "build.target", NULL));
	if (!was.builder || (!resets && !restages))
		return false;
	return (!review_has_command(successor) && !(restages && port.may_be_80) &&
		is.program.command.len == 0 && is.program.entrypoint.len == 0) ||
	       (restages && review_has_command(successor)) ||
	       (port.port != 0 && !review_declares_port(successor, port.port) &&
		!review_has_recipe(successor)); /* which follows PORT */
}

static bool migrates(const struct review *r)
{
	dom_each(r->compose->failed ? NULL : review_services_of(r), service)
		if (review_text_mentions(review_program_text(r, service), "migrate"))
			return true;
	return false;
}

static unsigned count_lacking_files(const struct review *r)
{
	unsigned count = 0;
	dom_each(r->compose->failed ? NULL : dom_find(r->compose->model, "secrets"), secret)
		count += dom_find(secret, "file") && !review_read(r, dom_text(secret, "file", ""));
	dom_each(r->compose->failed ? NULL : review_services_of(r), service)
		count += dom_at(service, "build.dockerfile") &&
			 !review_read(r, review_dockerfile_path(r, service));
	return count;
}

static bool loses_something(const struct review_draft *before, const struct review_draft *after,
			    const struct dom *remedy)
{
	const struct review *old = &before->review, *new = &after->review;
	/* The programs of another file are its author's choice. */
	const bool has_other_files =
		!cstr_eq(old->request.files, new->request.files) && new->request.files;
	dom_each(before->compose.failed ? NULL : review_services_of(old), service) {
		const struct dom *successor = successor_of(old, service, new);
		if (!successor && (cstr_eq(dom_text(remedy, "drops", ""), service->key) ||
				   review_mentions(dom_find(service, "image"), REVIEW_TOOLS)))
			continue;
		if (!successor ||
		    (dom_lists(before->working, service->key) &&
		     !dom_lists(after->working, successor->key)) ||
		    (dom_find(service, "build") && !review_image_of(new, successor).builder) ||
		    loses_mount(old, service, new, successor) ||
		    (!has_other_files && !dom_true(remedy, "keepsProgram") &&
		     loses_program(old, service, new, successor)))
			return true;
	}
	return (migrates(old) && !migrates(new)) ||
	       (has_other_files && count_lacking_files(new) > count_lacking_files(old));
}

/* ---- trying ---- */

static const char *message_of(const struct dom *finding)
{
	return dom_text(finding, "message", "");
}

static const struct dom *find_like(const struct dom *findings, const struct dom *finding)
{
	dom_each(findings, other)
		if (cstr_eq(message_of(other), message_of(finding)))
			return other;
	return NULL;
}

struct review_advice {
	const struct review *review;
	struct review_draft *present;  /* owned */
	struct dom *settled, *effects; /* the findings that a remedy ends, and what those do */
	struct dom *hopeless;          /* findings whose remedies have all failed */
	unsigned drafts;
};

/* The settings have one value for each key of --set. */
static bool is_replaced(const struct dom *earlier, const struct dom *edit)
{
	const char *flag = dom_text(edit, "flag", ""), *value = dom_text(edit, "value", "");
	const size_t len = cstr_eq(flag, "--set") ? strcspn(value, "=") : strlen(value);
	return cstr_eq(dom_text(earlier, "flag", ""), flag) &&
	       (strncmp(dom_text(earlier, "value", ""), value, len + 1) == 0 ||
		dom_true(earlier, "assumed"));
}

static bool try_remedy(struct review_advice *a, const struct dom *finding, const struct dom *remedy)
{
	struct dom *edits = dom_copy(a->present->edits);
	dom_each(dom_find(remedy, "edits"), edit) {
		if (!cstr_eq(dom_text(edit, "flag", ""), "--stand-in") &&
		    strpbrk(dom_text(edit, "value", ""), "`\r\n")) /* it could not be pasted */
			return false;
		dom_each(edits, earlier)
			if (is_replaced(earlier, edit))
				dom_remove(edits, earlier);
		dom_put(edits, NULL, dom_copy(edit));
	}
	a->drafts++;
	struct review_draft *next = draft_new(a->review, edits);
	if (next->compose.failed || find_like(next->review.findings, finding) ||
	    loses_something(a->present, next, remedy)) {
		draft_free(next);
		return false;
	}
	draft_free(a->present);
	a->present = next;
	dom_put(a->settled, NULL, dom_copy(finding));
	dom_put_text(a->effects, NULL, dom_text(remedy, "effect", ""));
	return true;
}

/* Returns whether a remedy has passed. */
static bool settle_one(struct review_advice *a)
{
	dom_each(a->present->review.findings, finding) {
		if (find_like(a->hopeless, finding) || find_like(a->settled, finding))
			continue;
		dom_each(dom_find(finding, "remedies"), remedy)
			if (dom_find(remedy, "edits") && a->drafts < DRAFTS_MAX &&
			    try_remedy(a, finding, remedy))
				return true;
		dom_put(a->hopeless, NULL, dom_copy(finding));
	}
	return false;
}

/* ---- the result ---- */

/* `settings` is a request of dist/docs/git-api.md. */
static void add_setting(struct dom *settings, const char *flag, const char *value)
{
	static const char *const lists[][2] = { { "-f", "files" },
						{ "--domain", "domains" },
						{ "--volume", "volumes" },
						{ "--generate", "generate" } };
	struct str rest = str_of(value);
	for (size_t i = 0; i < ARRAY_LEN(lists); i++)
		if (cstr_eq(flag, lists[i][0]))
			dom_put_text(dom_open(settings, lists[i][1], DOM_LIST), NULL,
				     value[0] ? value : NULL);
	if (cstr_eq(flag, "--pre-start"))
		dom_put_text(settings, "preStart", value);
	if (cstr_eq(flag, "--context") || cstr_eq(flag, "--dockerfile"))
		dom_put_text(settings, flag + strlen("--"), value);
	if (!cstr_eq(flag, "--set") && !cstr_eq(flag, "--stand-in"))
		return;
	const char *key = arena_str(settings->arena, str_cut(&rest, '='));
	dom_put_text(dom_open(settings, cstr_eq(flag, "--set") ? "set" : "standIns", DOM_MAP), key,
		     rest.p);
}

static struct dom *describe(const struct review_advice *a)
{
	AUTO_BUF struct buf command = BUF_INIT;
	struct arena *arena = a->review->arena;
	struct dom *advice = dom_new(arena, DOM_MAP);
	buf_printf(&command, "%s remote", a->review->command);
	dom_each(a->present->edits, edit) {
		const char *flag = dom_text(edit, "flag", ""), *value = dom_text(edit, "value", "");
		buf_printf(&command, " %s %s", flag, shell_quote(arena, value));
		add_setting(dom_open(advice, "settings", DOM_MAP), flag, value);
	}
	dom_each(dom_at(advice, "settings.generate") ? a->review->generated : NULL, name) {
		buf_printf(&command, " --generate %s", shell_quote(arena, name->text));
		add_setting(dom_find(advice, "settings"), "--generate", name->text);
	}
	uint8_t sum[32];
	char id[2 * ID_BYTES + 1];
	sha256(buf_cstr(&command), command.len, sum);
	hex_encode(sum, ID_BYTES, id);
	dom_put_text(advice, "id", arena_strdup(arena, id));
	/* The cluster keeps a dry run's advice only for a new project. */
	if (a->review->is_first &&
	    (command.len > COMMAND_BYTES || dom_at(advice, "settings.standIns"))) {
		buf_reset(&command);
		buf_printf(&command, "%s remote --advice %s", a->review->command, id);
	}
	dom_put(advice, "effects", a->effects);
	dom_put_text(advice, "command", arena_strdup(arena, buf_cstr(&command)));
	return advice;
}

static void note(const struct review *r, const struct dom *finding, const char *advice)
{
	const bool refuses = dom_true(finding, "fails") ||
			     (dom_true(finding, "blocks") && r->is_first && r->is_strict);
	if (!dom_true(finding, "silent"))
		(refuses ? compose_obstruct : compose_warn)(r->compose, finding, "%s%s%s",
							    message_of(finding), advice ? "; " : "",
							    advice ? advice : "");
}

struct dom *review_repository(const struct review *r)
{
	struct review_advice a = { .review = r,
				   .present = draft_new(
					   r, r->premise ? dom_copy(dom_find(r->premise, "edits"))
							 : dom_new(r->arena, DOM_LIST)),
				   .settled = dom_new(r->arena, DOM_LIST),
				   .effects = dom_new(r->arena, DOM_LIST),
				   .hopeless = dom_new(r->arena, DOM_LIST) };
	if (r->premise) {
		dom_put_bool(dom_put(a.settled, NULL, dom_copy(r->premise)), "fails", true);
		dom_put_text(a.effects, NULL, dom_text(r->premise, "effect", ""));
	}
	/* A remedy that has failed may pass after a later one. */
	for (bool has_changed = true; has_changed; a.hopeless = dom_new(r->arena, DOM_LIST))
		for (has_changed = false; settle_one(&a);)
			has_changed = a.hopeless->first;
	const bool is_useful = a.settled->first && !a.present->compose.failed;
	dom_each(a.settled, finding)
		note(r, finding,
		     is_useful ? "see the command below"
			       : "the one in a directory cannot be loaded");
	dom_each(a.present->review.findings, finding)
		note(r, finding, dom_text(finding, "otherwise", NULL));
	struct dom *advice = is_useful ? describe(&a) : NULL;
	draft_free(a.present);
	return advice;
}
