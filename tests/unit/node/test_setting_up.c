/* Autoconfiguration responses for mail clients, and parsing of their XML requests. */
#include "tests/unit/unit.h"

#include "lib/xml/xml.h"
#include "node/http/autoconfig.h"

#include "lib/base/banned.h"

static void an_address_is_found_in_plain_xml(void **state)
{
	static const struct {
		const char *document, *text; /* NULL: refused */
	} cases[] = {
		{ "<?xml version=\"1.0\"?>\r\n<Autodiscover xmlns=\"x\"><Request><EMailAddress>a@b.example</EMailAddress>"
		  "</Request></Autodiscover>",
		  "a@b.example" },
		{ "<a:EMailAddress\n xmlns:a='x'>o&apos;hara&amp;co@b.example</a:EMailAddress >",
		  "o'hara&co@b.example" },
		{ "<!-- <EMailAddress>no</EMailAddress> --><EMailAddress>a</EMailAddress>", "a" },
		{ "<EMailAddress></EMailAddress>", "" },
		{ "<!DOCTYPE a [<!ENTITY x \"y\">]><EMailAddress>&x;</EMailAddress>", NULL },
		{ "<EMailAddress>&x;</EMailAddress>", NULL },
		{ "<EMailAddress>a<b>c</b></EMailAddress>", NULL },
		{ "<EMailAddress/><b>c</b>", NULL },
		{ "<EMailAddress>a", NULL },
		{ "<EMailAddress>a<", NULL },
		{ "<EMailAddress>a</", NULL },
		{ "<EMailAddress", NULL },
		{ "<!-- <EMailAddress>a</EMailAddress>", NULL },
		{ "<EMailAddresses>a</EMailAddresses>", NULL },
		{ "", NULL },
	};
	struct arena arena;

	(void)state;
	arena_init(&arena);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const struct xml_element *root;
		struct view found = VIEW_NONE;

		if (xml_read(view_str(cases[i].document), &arena, &root, NULL) == FAIL_NONE)
			found = xml_trimmed(xml_find(root, "EMailAddress"));
		if (!view_equal(found, view_str(cases[i].text ? cases[i].text : "")))
			fail_msg("%s: %.*s", cases[i].document, VIEW_FMT(found));
	}
	arena_finish(&arena);
}

static void text_stays_text(void **state)
{
	struct buf out;

	(void)state;
	buf_init(&out, 256);
	xml_put_text(&out, VIEW("<a href=\"x\">&'\r\x01\xff\xc3\xa9\xef\xbf\xbf"));
	assert_true(view_equal(buf_view(&out), VIEW("&lt;a href=&quot;x&quot;&gt;&amp;&apos;&#13;??\xc3\xa9?")));
	buf_finish(&out);
}

static void only_servers_for_mail_programs_are_named(void **state)
{
	static const struct node_service services[] = { { "smtp", 25 },   { "submission", 587 }, { "imap", 143 },
							{ "https", 443 }, { "imaps", 1993 },     { "lmtp", 24 } };
	struct autoconfig_settings s = { .host = VIEW("mail.example.org") };

	(void)state;
	autoconfig_pick_servers(services, 6, &s);
	assert_int_equal(s.n_servers, 3);
	assert_int_equal(autoconfig_find_server(&s, "imap")->port, 1993);
	assert_false(autoconfig_find_server(&s, "imap")->starttls);
	assert_int_equal(autoconfig_find_server(&s, "smtp")->port, 587);
	assert_true(autoconfig_find_server(&s, "smtp")->starttls);
	assert_null(autoconfig_find_server(&s, "pop3"));
}

static void outlook_is_told_never_to_go_without_tls(void **state)
{
	static const struct node_service services[] = { { "imap", 143 }, { "submissions", 465 } };
	struct autoconfig_settings s = { .address = VIEW("a&b@example.org"), .host = VIEW("mail.example.org") };
	struct buf out;

	(void)state;
	buf_init(&out, 8192);
	autoconfig_pick_servers(services, 2, &s);
	autoconfig_put_outlook(&s, &out);
	assert_true(
		view_search(buf_view(&out), 0,
			    VIEW("<Type>IMAP</Type>\n<Server>mail.example.org</Server>\n<Port>143</Port>\n"
				 "<LoginName>a&amp;b@example.org</LoginName>\n<DomainRequired>off</DomainRequired>\n"
				 "<SPA>off</SPA>\n<Encryption>TLS</Encryption>\n")) != SIZE_MAX);
	assert_true(view_search(buf_view(&out), 0, VIEW("<SPA>off</SPA>\n<SSL>on</SSL>\n")) != SIZE_MAX);
	assert_true(view_search(buf_view(&out), 0, VIEW("<SSL>off")) == SIZE_MAX);
	buf_finish(&out);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_address_is_found_in_plain_xml),
		cmocka_unit_test(text_stays_text),
		cmocka_unit_test(only_servers_for_mail_programs_are_named),
		cmocka_unit_test(outlook_is_told_never_to_go_without_tls),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
