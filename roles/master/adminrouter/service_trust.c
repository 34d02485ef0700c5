/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/adminrouter/service_trust.h"

#include "net/base/parse.h"
#include "net/tls/any_name.h"
#include "proto/cluster.pb.h"
#include "roles/node/machine/authorities.h"

void service_trust_fini(struct service_trust *t)
{
	tls_ctx_free(MOVE(t->tasks));
	tls_ctx_free(MOVE(t->frameworks));
}

/* A closed cluster has it from the start. Otherwise a service sends the linking certificate. */
static void add_services_authority(const struct node *n, struct buf *pem)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct str text;
	if (view_begin(n->view, &txn, NULL) == 0 &&
	    view_get(txn, dcos_ViewTable_VIEW_ACCESS, STR("authority"), &text, NULL) == 0)
		buf_str(pem, text);
}

static int make_context(const struct node *n, bool for_frameworks, struct tls_ctx **out,
			struct err *e)
{
	AUTO_BUF struct buf pem = BUF_INIT;
	if (for_frameworks)
		(void)read_authorities(NULL, &pem,
				       &(struct err){ 0 }); /* the machine may have none */
	buf_printf(&pem, "\n%s", n->identity.ca_pem);
	add_services_authority(n, &pem);
	const struct tls_config c = { .verify = TLS_VERIFY_REQUIRED, .ca_pem = buf_cstr(&pem) };
	int rc = tls_ctx_new(&c, out, e);
	if (rc == 0 && !for_frameworks)
		tls_ctx_accept_any_name(*out);
	return rc;
}

static bool must_verify(const struct access_door *door, const struct routed_service *to)
{
	bool wanted;
	if (to->verify && parse_bool(str_of(to->verify), &wanted))
		return wanted;
	return access_is_closed(door);
}

int service_trust_choose(struct service_trust *t, const struct access_door *door,
			 struct routed_service *to, struct err *e)
{
	struct tls_ctx **tls = to->is_framework ? &t->frameworks : &t->tasks;
	if (!cstr_starts(to->origin, "https:") || !must_verify(door, to))
		return 0;
	int rc = *tls ? 0 : make_context(access_node(door->access), to->is_framework, tls, e);
	to->tls = *tls;
	return rc;
}
