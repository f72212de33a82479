/* pages/page_health.c - whether the node takes mail in and serves it: for load balancers, and for whoever watches it.
 * It judges as `posthorn status` does, and says the same words. */
#include "admin/command_table.h"
#include "pages/pages.h"

#include "base/banned.h"

static void make(struct node *n, struct page_answer *out)
{
	struct command_ctx ctx = { .host = n->host };
	struct directory *d = node_directory(n);
	struct failure why;
	enum fail f = command_check_service(&ctx, d, true, &why);

	directory_unref(&d);
	out->type = "text/plain; charset=utf-8";
	if (f == FAIL_NONE && atomic_load(&n->draining))
		f = fail_with(&why, FAIL_LATER, "this node is being stopped");
	out->status = f == FAIL_NONE ? 200 : 503;
	buf_puts(&out->body, f == FAIL_NONE ? "this node takes mail in and serves it" : why.text);
	buf_putc(&out->body, '\n');
}

void page_health(struct http_exchange *x)
{
	page_answer_later(x, make, NULL);
}
