/* node/http/page_autoconfig.c - the HTTP handlers for mail client autoconfiguration (autoconfig.h). */
#include "lib/xml/xml.h"
#include "node/http/api.h"
#include "node/http/autoconfig.h"

#include "lib/base/banned.h"

#define ASKED "emailaddress" /* as Thunderbird names it */

static void answer(struct http_exchange *x, struct view address, const char *type,
		   void (*put)(const struct autoconfig_settings *s, struct buf *out))
{
	struct autoconfig_settings setup;
	struct arena arena;
	struct buf body;

	arena_init(&arena);
	buf_init(&body, SIZE_MAX);
	if (autoconfig_find(x, address, &arena, &setup)) {
		put(&setup, &body);
		http_answer(x, 200, type, &body);
	}
	buf_finish(&body);
	arena_finish(&arena);
}

static void answer_query(struct http_exchange *x, const char *type,
			 void (*put)(const struct autoconfig_settings *s, struct buf *out))
{
	struct arena arena;

	arena_init(&arena);
	answer(x, api_query_param(x, ASKED, &arena), type, put);
	arena_finish(&arena);
}

void page_autoconfig(struct http_exchange *x)
{
	answer_query(x, "text/xml; charset=utf-8", autoconfig_put_thunderbird);
}

void page_profile(struct http_exchange *x)
{
	struct arena arena;

	arena_init(&arena);
	if (api_query_param(x, ASKED, &arena).len == 0) {
		http_answer_text(x, 400, "The mail address is missing.  Add: ?" ASKED "=you@example.org");
	} else {
		http_set_field(x, "Content-Disposition", VIEW("attachment; filename=\"mail.mobileconfig\""));
		answer_query(x, "application/x-apple-aspen-config", autoconfig_put_apple);
	}
	arena_finish(&arena);
}

/* Outlook. --------------------------------------------------------------------------------------------------------- */

/* Outlook queries autodiscover.example.org without TLS for a redirect (MS-OXDSCLI 3.1.5).  Redirects it to the host
 * name that the certificate covers. */
static void lead_to_tls(struct http_exchange *x)
{
	const struct node_host *h = page_node(x)->host;
	const uint16_t port = autoconfig_port(h->services, h->n_services, "https");
	struct autoconfig_settings setup;
	struct arena arena;
	struct buf to;

	arena_init(&arena);
	buf_init(&to, SIZE_MAX);
	if (autoconfig_find(x, VIEW_NONE, &arena, &setup)) {
		buf_printf(&to, "https://%.*s", VIEW_FMT(setup.host));
		if (port != 0 && port != 443) /* 0: a proxy serves HTTPS */
			buf_printf(&to, ":%u", port);
		buf_puts(&to, AUTODISCOVER_PATH);
		http_set_field(x, "Location", buf_view(&to));
		http_answer_text(x, 302, "This is served only over HTTPS.");
	}
	buf_finish(&to);
	arena_finish(&arena);
}

void page_autodiscover(struct http_exchange *x)
{
	if (!http_request(x)->secure)
		lead_to_tls(x);
	else if (http_request(x)->method == HTTP_GET)
		answer_query(x, "text/xml; charset=utf-8", autoconfig_put_outlook);
}

void page_autodiscover_end(struct http_exchange *x)
{
	const struct xml_element *root;
	struct view address = VIEW_NONE;
	struct arena arena;

	arena_init(&arena);
	if (xml_read(buf_view(http_body(x)), &arena, &root, NULL) == FAIL_NONE)
		address = xml_trimmed(xml_find(root, "EMailAddress"));
	if (address.len > 0)
		answer(x, address, "text/xml; charset=utf-8", autoconfig_put_outlook);
	else
		http_answer_text(x, 400, "This must be XML with the mail address in an element EMailAddress.");
	arena_finish(&arena);
}
