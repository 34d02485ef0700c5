/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/outdated.h"

#include <stdio.h>

#include "net/dom_json.h"
#include "roles/cli/compose/rows.h"
#include "roles/cli/image_build.h"
#include "roles/runtime/image/tag_list.h"

#define LOGIN_VARIABLE "MESOS_DOCKER_CONFIG"

/* Empty if the name has none. */
static struct str tag_of(const char *name)
{
	const char *colon = strrchr(name, ':');
	return str_of(colon && !strchr(colon, '/') ? colon + 1 : "");
}

static int ask_registry(struct cli *c, struct dom *image, struct err *e)
{
	AUTO_BUF struct buf tags = BUF_INIT;
	struct arena *a = image->arena;
	const struct str own = tag_of(image->key);
	const char *pinned = NULL;
	if (image_pin(c, a, image->key, &pinned, e) != 0)
		return e->code;
	dom_put_text(image, "Available", pinned + strlen(image->key) + 1);
	if (!strpbrk(own.p, "0123456789"))
		return 0;
	if (image_ask(c, "tags", image->key, &tags, e) != 0)
		return e->code;
	if (tags.len == 0)
		(void)fprintf(stderr,
			      "Higher tags of %s are unknown, as its registry lists no tags or "
			      "too many; look at the image's own page\n",
			      image->key);
	dom_put_text(image, "SameMajor",
		     arena_str(a, tag_list_highest(buf_view(&tags), own, true)));
	dom_put_text(image, "Highest", arena_str(a, tag_list_highest(buf_view(&tags), own, false)));
	return 0;
}

/* Registries limit requests, so `asked` keeps the answer for each name. */
static const struct dom *look_up(struct cli *c, struct dom *asked, const char *name)
{
	struct dom *image = dom_open(asked, name, DOM_MAP);
	struct err e = { 0 };
	if (!image->first && ask_registry(c, image, &e) != 0) {
		dom_put_text(image, "Error", arena_strdup(image->arena, e.text));
		(void)fprintf(stderr, "The check of %s has failed: %s\n", name, e.text);
		c->exit_code = 1;
	}
	return image;
}

static const char *state_of(const struct dom *row)
{
	const char *running = dom_text(row, "Running", NULL),
		   *available = dom_text(row, "Available", NULL);
	return !running || !available        ? "unknown"
	       : cstr_eq(running, available) ? "current"
					     : "moved";
}

static struct dom *row_of(struct cli *c, struct dom *asked, const struct dom *service)
{
	struct str image = str_of(dom_text(service, "image", "")),
		   name = str_of(dom_text(service, "name", image.p));
	const char *tagged = arena_str(asked->arena, str_cut(&name, '@'));
	const bool is_built = !str_eq_c(str_cut(&image, '@'), tagged);
	const bool is_only_digest = name.p && tag_of(tagged).len == 0;
	struct dom *row = is_built || is_only_digest ? dom_new(asked->arena, DOM_MAP)
						     : dom_copy(look_up(c, asked, tagged));
	dom_put_text(row, "Service", service->key);
	dom_put_text(row, "Image", tagged);
	dom_put_text(row, "Running", dom_text(service, "digest", image.p));
	dom_put_text(row, "Tag", is_built ? "built" : is_only_digest ? "none" : state_of(row));
	return row;
}

/* The other members of a config.json name programs, which a project may not choose. */
static void use_login(struct arena *a, const char *config)
{
	struct dom *plain = dom_new(a, DOM_MAP);
	yyjson_val *given = NULL;
	(void)unsetenv(LOGIN_VARIABLE);
	if (json_parse_in(a, str_of(config), &given, NULL) != 0)
		return;
	dom_put(plain, "auths", dom_json_read(a, json_at(given, "auths")));
	(void)setenv(LOGIN_VARIABLE, dom_json_text(a, plain), 1);
}

struct dom *outdated_rows(struct project *p, const struct dom *logins)
{
	struct dom *asked = dom_new(&p->facts, DOM_MAP), *rows = dom_new(&p->facts, DOM_LIST);
	dom_each(dom_json_read(&p->facts, json_at(project_current(p), "services")), service) {
		if (logins)
			use_login(&p->facts, dom_text(dom_find(logins, service->key), "", ""));
		dom_put(rows, NULL, row_of(p->cli, asked, service));
	}
	return rows;
}

int compose_cmd_outdated(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	if (rows_check_format(c, NULL, e) != 0 || project_open_stored(&p, c, false, e) != 0)
		return e->code;
	const struct dom *rows = outdated_rows(&p, NULL);
	if (!rows->first)
		return err_set(
			e, E_NOTFOUND,
			"%s has no release with services; `dcos compose ls` lists the projects",
			p.to.group);
	if (!rows_print_formatted(c, NULL, rows))
		rows_print_table(rows, "<SERVICE|<IMAGE|<TAG|<SAME MAJOR|<HIGHEST",
				 "Service|Image|Tag|SameMajor|Highest");
	return 0;
}
