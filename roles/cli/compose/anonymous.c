/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/anonymous.h"

#include <sys/mman.h>

#include "roles/cli/compose/instances.h"
#include "roles/cli/volumes.h"

#define EMPTY_ARCHIVE_BYTES 1024 /* of zeros */

/* Appends the service's anonymous volumes that exist. */
static void list_volumes(struct project *p, const struct dom *service, struct dom *names)
{
	struct compose *c = &p->compose;
	const char *id = compose_id(c, p->to.group, service->key);
	const char *of_image = arena_printf(&c->arena, "%s" COMPOSE_IMAGE_VOLUME, id);
	if (compose_has_volume(&p->to, of_image))
		dom_put_text(names, NULL, of_image);
	dom_each(dom_find(service, "volumes"), mount) {
		const char *target = compose_path(c, "/", dom_text(mount, "target", ""));
		const char *name = compose_volume_for(c, id, target + 1);
		if (cstr_eq(dom_text(mount, "type", ""), "volume") && !dom_find(mount, "source") &&
		    compose_has_volume(&p->to, name))
			dom_put_text(names, NULL, name);
	}
}

int anonymous_remove(struct project *p, const struct dom *services, struct err *e)
{
	struct dom *names = dom_new(&p->compose.arena, DOM_LIST);
	if (project_survey(p, e) != 0)
		return e->code;
	dom_each(p->services, service)
		if (dom_lists(services, service->key))
			list_volumes(p, service, names);
	dom_each(names, name) {
		const volume_Operation removal = { .type = volume_Operation_Type_REMOVE,
						   .volume = (char *)name->text };
		if (cli_volumes_run(p->cli, &removal, -1, NULL, e) != 0)
			return e->code;
	}
	return 0;
}

/* A volume cannot be removed while an app names it. An empty one is filled from the next image. */
static int empty_volume(struct cli *c, const char *name, struct err *e)
{
	const volume_Operation import = { .type = volume_Operation_Type_IMPORT,
					  .volume = (char *)name };
	AUTO_FD int fd = memfd_create("archive", MFD_CLOEXEC);
	if (fd < 0 || ftruncate(fd, EMPTY_ARCHIVE_BYTES) != 0)
		return err_sys(e, "create a file in memory");
	return cli_volumes_run(c, &import, fd, NULL, e);
}

int anonymous_renew(struct project *p, const struct dom *services, struct err *e)
{
	struct dom *names = dom_new(&p->compose.arena, DOM_LIST), *owners = dom_copy(names);
	dom_each(p->services, service) {
		unsigned before = names->count;
		if (!services || dom_lists(services, service->key))
			list_volumes(p, service, names);
		if (names->count > before && project_app(p, service->key))
			dom_put_text(owners, NULL, service->key);
	}
	dom_each(names, name)
		printf("%s %s\n", p->cli->flags.dry_run ? "Would renew" : "Renewing", name->text);
	if (!names->first || p->cli->flags.dry_run)
		return 0;
	if (project_stop(p, owners, e) != 0)
		return e->code;
	dom_each(p->cli->interrupted ? NULL : names, name)
		if (empty_volume(p->cli, name->text, e) != 0)
			return e->code;
	return project_survey(p, e);
}
