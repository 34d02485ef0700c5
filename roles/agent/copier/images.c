/* SPDX-License-Identifier: Apache-2.0 */
/* Takes an image of this agent into a backup and back, in the form of a loan between agents. */
#include <locale.h>

#include "net/base/file.h"
#include "roles/agent/copier/copier.h"
#include "roles/agent/copier/stored.h"
#include "roles/node/node.h"
#include "roles/runtime/image/loan.h"
#include "roles/trees/tar.h"

#define LOAN_FILE "loan.tar"

static int describe(struct arena *a, const volume_Ask *work, dcos_ImageJob *out, struct err *e)
{
	(void)setlocale(LC_CTYPE, "C.UTF-8"); /* for the names in layers, as in `agent-image` */
	*out = (dcos_ImageJob){ .store = work->image_store };
	return image_ref_normalize(a, str_of(work->image), &out->image, e);
}

static int write_loan(void *stage, tar_write_fn *write, void *arg, struct err *e)
{
	return tar_pack(stage, write, arg, e);
}

int copier_save_image(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ImageJob job;
	if (describe(&a, work, &job, e) != 0)
		return e->code;
	job.lend_to = arena_printf(&a, "%s/" LOAN_FILE, work->stage);
	if (node_mkdirs(work->stage, 0700, e) != 0 ||
	    file_write(job.lend_to, 0600, STR(""), e) != 0 || loan_pack(&a, &job, e) != 0 ||
	    channel_confirm(c, e) != 0 || channel_await(c, e) != 0)
		return e->code;
	volume_Ask into =
		*work; /* the first exchange names a begun copy, if that is on this node */
	into.copies = c->ask.copies;
	into.copies_count = c->ask.copies_count;
	if (channel_confirm(c, e) != 0)
		return e->code;
	const int rc = into.copies_count > 0 ? stored_fill(&into, write_loan, work->stage, e)
					     : write_loan(work->stage, channel_write, c, e);
	return rc != 0 ? rc : channel_end(c, e);
}

int copier_load_image(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ImageJob job;
	if (work->paths_count != 1)
		return err_set(e, E_MALFORMED, "one stage must be named");
	if (describe(&a, work, &job, e) != 0 ||
	    loan_load(&a, &job, arena_printf(&a, "%s/" LOAN_FILE, work->paths[0]), e) != 0)
		return e->code;
	return channel_confirm(c, e);
}
