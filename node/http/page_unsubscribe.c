/* node/http/page_unsubscribe.c - lets an outside member leave a list (RFC 8058).
 *
 * Only POST changes anything, because virus scanners follow the links in mail.  The token is the only credential. */
#include "admin/audit/audit.h"
#include "lib/xml/xml.h"
#include "mailbox/users/groups.h"
#include "mailbox/users/ldap_link.h"
#include "node/http/pages.h"
#include "queue/list.h"
#include "queue/signing.h"
#include "services/system/cluster_table.h"

#include "lib/base/banned.h"

/* A member has no account, so the browser names the language. */
static const struct unsubscribe_texts {
	const char *title, *question, *done, *invalid, *later;
} translations[PAGE_LANGUAGES] = {
	{ "Unsubscribe", "will get no more mail from", "gets no more mail from",
	  "This link is incomplete or not valid.", "Please try again later." },
	{ "Abbestellen", "erhält dann keine E-Mails mehr von", "erhält keine E-Mails mehr von",
	  "Dieser Link ist unvollständig oder ungültig.", "Bitte versuchen Sie es später erneut." },
	{ "Darse de baja", "dejará de recibir correo de", "ya no recibe correo de",
	  "Este enlace está incompleto o no es válido.", "Vuelva a intentarlo más tarde." },
	{ "Se désabonner", "ne recevra plus de messages de", "ne reçoit plus de messages de",
	  "Ce lien est incomplet ou non valide.", "Veuillez réessayer plus tard." },
};

struct unsubscribing {
	const struct unsubscribe_texts *texts;
	struct view token, client;
	bool leaves; /* else the page only asks */
	struct arena arena;
};

/* FAIL_NOTFOUND: the token is not ours. */
static enum fail read_token(struct node_host *h, struct view token, struct arena *arena, struct list_member *out,
			    struct failure *why)
{
	struct view secrets[SECRETS_MAX];
	struct record *r = NULL;
	bool is_valid = false;

	if (cluster_table_read_record(h, SRS_TABLE, SECRETS_RECORD, &r, why) != FAIL_NONE)
		return FAIL_LATER;
	for (unsigned i = 0, n = r ? secrets_read(r, secrets) : 0; i < n && !is_valid; i++)
		is_valid = list_read_token(secrets[i], token, arena, out);
	record_unref(&r);
	return is_valid ? FAIL_NONE : FAIL_NOTFOUND;
}

static enum fail change_list(struct node_host *h, struct unsubscribing *u, const struct list_member *m, bool is_direct,
			     struct failure *why)
{
	const struct directory_line line = group_leaving_line(m->address, &u->arena);
	const struct directory_op ops[] = { { DIRECTORY_ALIAS_SET, m->list, .lines = &line, .n_lines = 1 },
					    { DIRECTORY_ALIAS_REMOVE, m->list, .targets = &m->address,
					      .n_targets = 1 } };
	struct audit_action action;
	struct buf words;
	enum fail f;

	buf_init(&words, SIZE_MAX);
	buf_printf(&words, "unsubscribe %.*s", VIEW_FMT(m->list));
	audit_begin(&action, h, &(struct audit_actor){ true, m->address, u->client }, buf_view(&words));
	f = h->change(
		h,
		&(struct directory_op){ DIRECTORY_BATCH, buf_view(&words), .batch = ops, .n_batch = is_direct ? 2 : 1 },
		why);
	audit_end(&action, f != FAIL_NONE);
	buf_finish(&words);
	return f == FAIL_NONE ? f : FAIL_LATER;
}

static enum fail leave(struct node_host *h, struct unsubscribing *u, const struct list_member *m, struct failure *why)
{
	struct directory *d = h->directory(h);
	const struct record *list = directory_alias(d, m->list);
	const bool is_due = list && !group_was_left(list, m->address, &u->arena);
	const bool is_direct = is_due && !record_is_from_ldap(list) && record_has(list, "target", m->address);

	directory_unref(&d);
	return is_due ? change_list(h, u, m, is_direct, why) : FAIL_NONE;
}

static void respond(struct node *n, struct page_answer *out)
{
	struct unsubscribing *u = out->ctx;
	const struct unsubscribe_texts *t = u->texts;
	struct list_member m;
	struct failure why;
	enum fail f = read_token(n->host, u->token, &u->arena, &m, &why);

	if (f == FAIL_NONE && u->leaves)
		f = leave(n->host, u, &m, &why);
	out->status = f == FAIL_NONE ? 200 : f == FAIL_NOTFOUND ? 404 : 503;
	page_put_heading(out, (enum page_language)(t - translations), t->title);
	buf_puts(&out->body, "<p>");
	if (f == FAIL_NONE) {
		xml_put_text(&out->body, m.address);
		buf_printf(&out->body, " %s ", u->leaves ? t->done : t->question);
		xml_put_text(&out->body, m.list);
	}
	buf_puts(&out->body, f == FAIL_NONE ? "." : f == FAIL_NOTFOUND ? t->invalid : t->later);
	if (f == FAIL_NONE && !u->leaves)
		buf_printf(&out->body, "<form method=post><button>%s</button></form>", t->title);
	arena_finish(&u->arena);
	mem_free(u);
}

void page_unsubscribe(struct http_exchange *x)
{
	const struct http_request *r = http_request(x);
	struct unsubscribing *u = mem_alloc(sizeof(*u));

	*u = (struct unsubscribing){ &translations[page_language(x)], .leaves = r->method == HTTP_POST };
	arena_init(&u->arena);
	u->token = arena_copy(&u->arena, view_from(r->path, strlen(LIST_LEAVE_PATH)));
	u->client = arena_copy(&u->arena, r->address);
	page_answer_later(x, respond, u);
}
