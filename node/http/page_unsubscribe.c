/* node/http/page_unsubscribe.c - lets an outside member leave a list (RFC 8058).
 *
 * Only POST changes anything, because virus scanners follow the links in mail.  The token is the only credential. */
#include "lib/base/log.h"
#include "mailbox/users/groups.h"
#include "mailbox/users/ldap_link.h"
#include "node/http/pages.h"
#include "node/http/xml.h"
#include "queue/list.h"
#include "queue/signing.h"
#include "services/system/cluster_table.h"

#include "lib/base/banned.h"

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

static bool is_member(const struct directory *d, const struct list_member *m, struct arena *arena)
{
	struct directory_targets targets;

	if (directory_resolve(d, m->list, arena, &targets, NULL) != FAIL_NONE)
		return false;
	for (unsigned i = 0; i < targets.n; i++)
		if (view_equal(targets.at[i].address, m->address))
			return true;
	return false;
}

/* Makes the next change towards leaving.  FAIL_NOTFOUND: none is left. */
static enum fail take_step(struct node_host *h, const struct list_member *m, struct arena *arena, struct failure *why)
{
	const struct directory_line line = group_leaving_line(m->address, arena);
	struct directory_op op = { DIRECTORY_ALIAS_SET, m->list, .lines = &line, .n_lines = 1 };
	struct directory *d = h->directory(h);
	const struct record *list = directory_alias(d, m->list);
	bool is_due = list && is_member(d, m, arena);

	if (is_due && !record_is_from_ldap(list) && record_has(list, "target", m->address))
		op = (struct directory_op){ DIRECTORY_ALIAS_REMOVE, m->list, .targets = &m->address, .n_targets = 1 };
	else if (is_due)
		is_due = !record_has(list, line.key, line.value);
	directory_unref(&d);
	return is_due ? h->change(h, &op, why) : FAIL_NOTFOUND;
}

static enum fail leave(struct node_host *h, const struct list_member *m, struct arena *arena, struct failure *why)
{
	enum fail f = take_step(h, m, arena, why);

	if (f == FAIL_NONE)
		log_say(LOG_INFO, "list-left", "list", arena_str(arena, m->list), "member",
			arena_str(arena, m->address), NULL);
	if (f == FAIL_NONE || f == FAIL_CONFLICT) /* a direct member may also be one through another alias */
		f = take_step(h, m, arena, why);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static void respond(struct node *n, bool leaves, struct page_answer *out)
{
	struct list_member m;
	struct failure why;
	struct arena arena;
	enum fail f;

	arena_init(&arena);
	f = read_token(n->host, view_str(out->ctx), &arena, &m, &why);
	if (f == FAIL_NONE && leaves)
		f = leave(n->host, &m, &arena, &why);
	out->status = f == FAIL_NONE ? 200 : f == FAIL_NOTFOUND ? 404 : 503;
	out->type = "text/html; charset=utf-8";
	buf_puts(&out->body, "<!doctype html><html lang=en><meta name=viewport content='width=device-width'>"
			     "<title>Unsubscribe</title><h1>Unsubscribe</h1><p>");
	if (f == FAIL_NONE) {
		xml_put_text(&out->body, m.address);
		buf_puts(&out->body, leaves ? " gets no more mail from " : " will get no more mail from ");
		xml_put_text(&out->body, m.list);
		buf_puts(&out->body, leaves ? "." : ".<form method=post><button>Unsubscribe</button></form>");
	} else {
		buf_puts(&out->body, f == FAIL_NOTFOUND
					     ? "This link is not valid.  Check that you have copied all of it."
					     : "The server cannot do this now.  Please try again later.");
	}
	arena_finish(&arena);
	mem_free(out->ctx);
}

static void make_question(struct node *n, struct page_answer *out)
{
	respond(n, false, out);
}

static void make_confirmation(struct node *n, struct page_answer *out)
{
	respond(n, true, out);
}

void page_unsubscribe(struct http_exchange *x)
{
	const struct http_request *r = http_request(x);

	page_answer_later(x, r->method == HTTP_POST ? make_confirmation : make_question,
			  mem_str(view_from(r->path, strlen(LIST_LEAVE_PATH))));
}
