/* jmapd/sender_checks.c - DMARC failures, and one-click unsubscription (RFC 8058). */
#include "jmapd/sender_checks.h"

#include "jmapd/email.h"
#include "jmapd/header_forms.h"
#include "lib/mailauth/auth_record.h"

#include "lib/base/banned.h"

#define ONE_CLICK "List-Unsubscribe=One-Click"
#define URL_MAX   8000u /* bytes; RFC 9110 4.1 */

static json_t *header_value(struct view header, const char *property)
{
	json_t *value = NULL;

	(void)header_property_get(header, property, &value);
	return value;
}

/* Returns the URL without the blanks of folding (RFC 2369 2), or NULL unless it is a plain https URL. */
static json_t *https_url(struct view text)
{
	static const struct view scheme = VIEW("https://");
	json_t *url = NULL;
	struct buf b;

	if (!view_starts_nocase(text, scheme) || !view_is_ascii(text))
		return NULL;
	buf_init(&b, URL_MAX);
	buf_put(&b, scheme);
	for (size_t i = scheme.len; i < text.len; i++)
		if (text.at[i] > ' ')
			buf_putc(&b, text.at[i]);
	if (buf_fits(&b))
		url = json_of_text(buf_view(&b));
	buf_finish(&b);
	return url;
}

/* Returns the URL to which the node may post, or null (RFC 8058 3.1, 4). */
static json_t *one_click_url(struct jmap_host *h, struct view header)
{
	static const char *const signed_fields[] = { "List-Unsubscribe", "List-Unsubscribe-Post", NULL };
	json_t *post = header_value(header, "header:List-Unsubscribe-Post:asText"), *url = NULL;

	if (view_equal_nocase(view_trim(text_of_json(post)), VIEW(ONE_CLICK))) {
		const struct auth_record record = h->find_auth_record(h, header);
		json_t *urls = auth_record_signs(&record, signed_fields)
				       ? header_value(header, "header:List-Unsubscribe:asURLs")
				       : NULL;

		for (size_t i = 0; !url && i < json_array_size(urls); i++)
			url = https_url(text_of_json(json_array_get(urls, i)));
		json_decref(urls);
	}
	json_decref(post);
	return url ? url : json_null();
}

json_t *sender_check_property(struct jmap_host *h, struct view header, const char *property)
{
	if (strcmp(property, "failedDmarc") == 0) {
		const struct auth_record record = h->find_auth_record(h, header);

		return json_boolean(auth_record_failed_dmarc(&record));
	}
	return strcmp(property, "oneClickUnsubscribeUrl") == 0 ? one_click_url(h, header) : NULL;
}

/* The client names an Email and never a URL, so that the node posts only where a signed message asks for it. */
void email_unsubscribe(struct call *c)
{
	const json_t *id = call_arg(c, "id", JSON_STRING);
	struct failure why;
	struct email e;
	json_t *url;

	if (!id) {
		call_fail(c, "invalidArguments", "id must be the id of an Email");
		return;
	}
	if (!call_mails(c))
		return;
	if (!email_find_id(c->mails, call_id(c, text_of_json(id)), &e)) {
		call_fail(c, "notFound", "there is no such message");
		return;
	}
	url = email_property(c, &e, "oneClickUnsubscribeUrl");
	if (json_is_null(url))
		call_fail(c, "cannotUnsubscribe", "the message has no signed one-click unsubscribe URL");
	else if (url && c->host->post_form(c->host, json_string_value(url), ONE_CLICK, &why) != FAIL_NONE)
		call_fail(c, "unsubscribeFailed", "%s", why.text);
	json_decref(url);
}
