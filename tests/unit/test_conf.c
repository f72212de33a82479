/* The configuration file: defaults, values, and complaints that name the line. */
#include "lib/base/machine_memory.h"
#include "unit.h"

#include <sys/param.h>
#include <arpa/inet.h>
#include <netinet/in.h>
#include <unistd.h>

#include "lib/base/limits.h"
#include "conf/conf.h"

#include "lib/base/banned.h"

struct conf_test {
	char path[64];
	struct conf *conf;
	struct failure why;
};

static int setup(void **state)
{
	struct conf_test *t = mem_zalloc(sizeof(*t));
	int fd;

	(void)snprintf(t->path, sizeof(t->path), "/tmp/posthorn-conf-XXXXXX");
	fd = mkstemp(t->path);
	assert_true(fd >= 0);
	(void)close(fd);
	*state = t;
	return 0;
}

static int teardown(void **state)
{
	struct conf_test *t = *state;

	conf_unref(&t->conf);
	(void)unlink(t->path);
	mem_free(t);
	return 0;
}

static enum fail load(struct conf_test *t, const char *text)
{
	FILE *file = fopen(t->path, "w");

	assert_non_null(file);
	(void)fputs(text, file);
	assert_int_equal(fclose(file), 0);
	conf_unref(&t->conf);
	return conf_load(t->path, &t->conf, &t->why);
}

/* The complaint names the line and has these words. */
static void assert_complains(struct conf_test *t, const char *text, unsigned line, const char *words)
{
	char where[100];

	(void)snprintf(where, sizeof(where), "%s:%u: ", t->path, line);
	assert_int_equal(load(t, text), FAIL_REFUSED);
	if (strncmp(t->why.text, where, strlen(where)) != 0 || !strstr(t->why.text, words))
		fail_msg("said \"%s\", not \"%s…%s\"", t->why.text, where, words);
}

static unsigned port_of(const struct listener *l)
{
	const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)&l->address;

	return ntohs(in6->sin6_port); /* in the same place as IPv4's */
}

static void resolvers_are_accepted_with_and_without_port(void **state)
{
	static const char *const expected[] = { "192.0.2.53@53", "127.0.0.1@5353", "2001:db8::1@53", "2001:db8::2@53",
						"2001:db8::3@5353" };
	struct conf_test *t = *state;

	assert_int_equal(load(t, "name = a.example\nresolver = {\"192.0.2.53\", \"127.0.0.1:5353\", \"2001:db8::1\", "
				 "\"[2001:db8::2]\", \"[2001:db8::3]:5353\"}\n"),
			 FAIL_NONE);
	assert_int_equal(t->conf->n_resolvers, 5);
	for (unsigned i = 0; i < 5; i++)
		assert_string_equal(t->conf->resolvers[i], expected[i]);
	assert_complains(t, "name = a.example\nresolver = {\"dns.example\"}\n", 2, "must be IP addresses");
}

static void a_name_is_enough(void **state)
{
	struct conf_test *t = *state;

	assert_int_equal(load(t, "name = mail.example.org\n"), FAIL_NONE);
	assert_string_equal(t->conf->name, "mail.example.org");
	assert_string_equal(t->conf->data, "/var/lib/posthorn");
	assert_string_equal(t->conf->user, "posthorn");
	assert_string_equal(t->conf->tls_certificate, "/var/lib/posthorn/certificate.pem");
	assert_string_equal(t->conf->tls_key, "/var/lib/posthorn/key.pem");
	assert_int_equal(t->conf->log, LOG_INFO);
	assert_int_equal(t->conf->message_max, 50u << 20);
	assert_int_equal(t->conf->connections_max, MIN(MAX(machine_memory("") >> 16, 8192), 200000));
	assert_int_equal(t->conf->connections_address_max, 512);
	assert_int_equal(t->conf->recipients_max, 1000);
	assert_int_equal(t->conf->errors_max, 20);
	assert_in_range(t->conf->memory_max, 64u << 20, 512u << 20); /* by the machine: tests/program/test_small_machine.py */
	assert_int_equal(t->conf->history, 256);
	assert_int_equal(t->conf->copies, 2);
	assert_int_equal(t->conf->writer_patience_ms, 2000);
	assert_int_equal(t->conf->keep_deleted_s, 30 * 86400);
	assert_int_equal(t->conf->expiry.n, 2);
	assert_int_equal(t->conf->expiry.rules[0].use, SPECIAL_TRASH);
	assert_int_equal(t->conf->expiry.rules[1].use, SPECIAL_JUNK);
	assert_int_equal(t->conf->expiry.rules[1].after_s, 30 * 86400);
	assert_int_equal(t->conf->peer_memory, 16u << 20);
	assert_true(t->conf->workers >= 1);
	assert_int_equal(t->conf->n_listeners, 4);
	assert_string_equal(t->conf->listeners[0].text, "[::]:25");
	assert_int_equal(port_of(&t->conf->listeners[1]), 24);
	assert_int_equal(t->conf->listeners[2].kind, LISTEN_IMAP);
	assert_int_equal(port_of(&t->conf->listeners[3]), 993);
}

static void every_key_is_taken(void **state)
{
	struct conf_test *t = *state;

	assert_int_equal(load(t, "# a comment\n"
				 "name = \"a.example.org\"  // another\n"
				 "data = data\n"
				 "user = mail\n"
				 "log = debug\n"
				 "workers = 3\n"
				 "history = 7\n"
				 "copies = 3\n"
				 "writer_patience = 0\n"
				 "keep_deleted = 2 Weeks\n"
				 "listen {\n"
				 "  smtp = {\"127.0.0.1:2525\", \"[::1]:2525\"}\n"
				 "  lmtp = \"unix:run/lmtp\"\n"
				 "  imaps = {}\n"
				 "  peers = \"0.0.0.0:2526\"\n"
				 "  submission = {\"[::]:587\"}  submissions = {\"[::]:465\"}\n"
				 "  pop3 = {\"[::]:110\"}  pop3s = {\"[::]:995\"}\n"
				 "}\n"
				 "oauth { introspection = https://i.example.org/t  client = c  secret = s  scope = m  field = email }\n"
				 "tls { certificate = c.pem  key = /k.pem }\n"
				 "limits { message_max = 1M  memory = 1g  connections = 10  connections_address = 5\n"
				 "  recipients = 100  errors = 3  peer_memory = 2M }\n"),
			 FAIL_NONE);
	assert_string_equal(t->conf->data, "/tmp/data");
	assert_string_equal(t->conf->tls_certificate, "/tmp/c.pem");
	assert_string_equal(t->conf->tls_key, "/k.pem");
	assert_string_equal(t->conf->oauth_introspection, "https://i.example.org/t");
	assert_string_equal(t->conf->oauth_secret, "/tmp/s");
	assert_string_equal(t->conf->oauth_field, "email");
	assert_string_equal(t->conf->oauth_scope, "m");
	assert_int_equal(t->conf->log, LOG_DEBUG);
	assert_int_equal(t->conf->workers, 3);
	assert_int_equal(t->conf->history, 7);
	assert_int_equal(t->conf->copies, 3);
	assert_int_equal(t->conf->writer_patience_ms, 0);
	assert_int_equal(t->conf->keep_deleted_s, 14 * 86400);
	assert_int_equal(t->conf->peer_memory, 2u << 20);
	assert_int_equal(t->conf->message_max, 1u << 20);
	assert_int_equal(t->conf->memory_max, 1u << 30);
	assert_int_equal(t->conf->connections_max, 10);
	assert_int_equal(t->conf->connections_address_max, 5);
	assert_int_equal(t->conf->recipients_max, 100);
	assert_int_equal(t->conf->errors_max, 3);
	assert_int_equal(t->conf->n_listeners, 9); /* two smtp, one lmtp, imap's own, no imaps, and one each */
	assert_int_equal(t->conf->listeners[1].address.ss_family, AF_INET6);
	assert_int_equal(t->conf->listeners[2].address.ss_family, AF_UNIX);
	assert_string_equal(((struct sockaddr_un *)&t->conf->listeners[2].address)->sun_path, "/tmp/run/lmtp");
	assert_string_equal(t->conf->listeners[2].text, "unix:/tmp/run/lmtp"); /* what is removed when the node ends */
	assert_int_equal(t->conf->listeners[3].kind, LISTEN_IMAP);
	assert_int_equal(t->conf->listeners[4].kind, LISTEN_PEERS);
	assert_int_equal(t->conf->listeners[5].kind, LISTEN_SUBMISSION);
	assert_int_equal(t->conf->listeners[6].kind, LISTEN_SUBMISSIONS);
	assert_int_equal(t->conf->listeners[7].kind, LISTEN_POP3);
	assert_int_equal(port_of(&t->conf->listeners[8]), 995);
}

static void http_is_served_where_it_is_said(void **state)
{
	struct conf_test *t = *state;
	struct network own;

	assert_int_equal(load(t, "name = a.example.org\n"), FAIL_NONE);
	assert_true(network_read(VIEW("127.0.0.1"), &own));
	assert_int_equal(t->conf->n_proxies, 2);
	assert_true(network_overlaps(&t->conf->proxies[0], &own));
	assert_int_equal(t->conf->n_monitors, 0);
	assert_int_equal(load(t, "name = a.example.org\n"
				 "listen { http = {\"[::]:80\"}  https = {\"[::]:443\"} }\n"
				 "http { trusted = {}  metrics = {\"192.0.2.0/24\", \"2001:db8::7\"} }\n"),
			 FAIL_NONE);
	assert_int_equal(t->conf->n_listeners, 6);
	assert_int_equal(t->conf->listeners[4].kind, LISTEN_HTTP);
	assert_int_equal(port_of(&t->conf->listeners[5]), 443);
	assert_int_equal(t->conf->n_proxies, 0);
	assert_int_equal(t->conf->n_monitors, 2);
	assert_true(t->conf->n_trusted > 2); /* of `spam`: another key */
	assert_complains(t, "name = a\nhttp { metrics = everybody }\n", 2, "metrics must be addresses or networks");
}

static void only_narrow_networks_may_be_load_balancers(void **state)
{
	static const char *const wide[] = { "0.0.0.0/0", "0.0.0.0", "128.0.0.0/1", "::/0", "::", "::ffff:0:0/96", "::/64", "2000::/3" };
	struct conf_test *t = *state;
	char text[100];

	assert_int_equal(load(t, "name = a\nproxy_protocol { trusted = {10.0.0.0/8, \"fc00::/7\", \"::1\"}  ports = {25, 993} }\n"),
			 FAIL_NONE);
	assert_int_equal(t->conf->balancers.n_trusted, 3);
	assert_true(conf_balancers_has_port(&t->conf->balancers, 993));
	assert_false(conf_balancers_has_port(&t->conf->balancers, 143));
	for (size_t i = 0; i < sizeof(wide) / sizeof(wide[0]); i++) {
		(void)snprintf(text, sizeof(text), "name = a\nproxy_protocol { trusted = {10.0.0.1,\n\"%s\"} }\n", wide[i]);
		assert_complains(t, text, 3, "would let strangers claim any address");
	}
	assert_complains(t, "name = a\nproxy_protocol { trusted = lb.example.org }\n", 2, "must be addresses or networks");
	assert_complains(t, "name = a\nproxy_protocol { ports = imaps }\n", 2, "must be port numbers");
	assert_complains(t, "name = a\nproxy_protocol { ports = 0 }\n", 2, "must be port numbers");
	assert_complains(t, "name = a\nproxy-protocol { trusted = 10.0.0.1 }\n", 2, "proxy_protocol");
}

static void mail_expires_where_it_is_said(void **state)
{
	struct conf_test *t = *state;

	assert_int_equal(load(t, "name = a\nexpire = off\n"), FAIL_NONE);
	assert_int_equal(t->conf->expiry.n, 0);
	assert_int_equal(load(t, "name = a\nexpire += {\"Old letters 2019 12 weeks\", \"junk never\"}\n"), FAIL_NONE);
	assert_int_equal(t->conf->expiry.n, 4);
	assert_int_equal(t->conf->expiry.rules[0].use, SPECIAL_TRASH);
	assert_true(view_equal(t->conf->expiry.rules[2].name, VIEW("Old letters 2019")));
	assert_int_equal(t->conf->expiry.rules[2].use, SPECIAL_NONE);
	assert_int_equal(t->conf->expiry.rules[2].after_s, 12 * 7 * 86400);
	assert_int_equal(t->conf->expiry.rules[3].use, SPECIAL_JUNK);
	assert_int_equal(t->conf->expiry.rules[3].after_s, 0);
	assert_int_equal(load(t, "name = a\nexpire = Trash 7 days\n"), FAIL_NONE);
	assert_int_equal(t->conf->expiry.n, 1);
	assert_int_equal(t->conf->expiry.rules[0].after_s, 7 * 86400);
}

static void complaints_name_the_line(void **state)
{
	struct conf_test *t = *state;

	assert_complains(t, "name = a\n\nnmae = b\n", 3, "nmae");
	assert_complains(t, "name = a\nlisten {\n  nntp = {}\n}\n", 3, "nntp");
	assert_complains(t, "name = a\nworkers = many\n", 2, "workers");
	assert_complains(t, "name = a\nworkers = 65\n", 2, "0 to 64");
	assert_complains(t, "name = a\nhistory = 0\n", 2, "history");
	assert_complains(t, "name = a\ncopies = 17\n", 2, "1 to 16");
	assert_complains(t, "name = a\nwriter_patience = 61\n", 2, "0 to 60");
	assert_complains(t, "name = a\nkeep_deleted = for ever\n", 2, "such as \"30 days\" or 12h");
	assert_complains(t, "name = a\nkeep_deleted = 3651\n", 2, "at most 3650 days");
	assert_complains(t, "name = a\nexpire = Trash\n", 2, "must be off, or mailboxes");
	assert_complains(t, "name = a\nexpire = {\"Trash 30\"}\n", 2, "\"Trash 30 days\"");
	assert_complains(t, "name = a\nexpire = {\"Trash 30d\",\n\"News 0 days\"}\n", 3, "News 0 days");
	assert_complains(t, "name = a\nlisten { peers = {\"unix:/run/peers\"} }\n", 2, "connect over TCP");
	assert_complains(t, "name = a\nlimits { peer_memory = 1K }\n", 2, "peer_memory");
	assert_complains(t, "name = a\noauth { introspection = \"http://i.example.org/\" }\n", 2, "https://");
	assert_complains(t, "name = a\noauth { introspection = \"http://127.0.0.1:1@i.example.org/\" }\n", 2, "https://");
	assert_complains(t, "name = \"a b\"\n", 1, "not a host name");
	assert_complains(t, "name = a\nlog = loud\n", 2, "debug, info, warn");
	assert_complains(t, "name = a\nlisten { smtp = {\"25\"} }\n", 2, "not an address");
	assert_complains(t, "name = a\nlisten {\n smtp = {\"[::]:25\",\n\"localhost:25\"}\n}\n", 4, "localhost:25");
	assert_complains(t, "name = a\nlimits {\n message_max = 65M }\n", 3, "message_max");
	assert_complains(t, "name = a\nlimits {\n message_max = 1K }\n", 3, "message_max");
	assert_complains(t, "name = a\nlimits {\n message_max = big }\n", 3, "message_max");
	assert_complains(t, "name = a\nlimits {\n recipients = 99 }\n", 3, "recipients");
	assert_complains(t, "name = a\nlimits {\n connections = -1 }\n", 3, "connections");
	assert_complains(t, "name = a\nname\n", 2, "= or { is missing");
	assert_complains(t, "name = a\nlisten {\n", 3, "`listen` of line 2 has no }");
	assert_complains(t, "name = a\nlisten { smtp = {\ntls { }", 3, "unexpected `tls` in the list");
	assert_complains(t, "name = a\nlisten { smtp = {\n", 2, "has no }");
	assert_complains(t, "name = a\nlisten {\n\ntls { }", 4, "`listen` of line 2 is still open");
	assert_complains(t, "name = a\n}\n", 2, "unexpected }");
	assert_complains(t, "name = a\ndata = \"/x\nlog = info\nuser = \"x\"\n", 2, "a second \" is missing");
	assert_complains(t, "name = a\ndata = \xe2\x80\x9c/x\xe2\x80\x9d\n", 2, "write \"");
	assert_complains(t, "name = a\ndata = /x y\n", 2, "data = \"/x y\"");
	assert_complains(t, "name = a\nlisten { smtp = {\"[::]:25\"\n\"[::]:26\"} }\n", 3, "a comma is missing before");
	assert_complains(t, "name = a\ncopies = {1}\n", 2, "one value");
}

static void a_key_without_a_value_is_blamed_itself(void **state)
{
	struct conf_test *t = *state;

	assert_complains(t, "name =\ndata = /x\n", 1, "`name` has no value");
	assert_complains(t, "name = a\ndata =\nlisten { }\n", 2, "`data` has no value");
	assert_complains(t, "listen { smtp = }\n", 1, "`smtp` has no value");
	assert_complains(t, "name =\n", 1, "`name` has no value");
	assert_int_equal(load(t, "name =\n  a\n"), FAIL_NONE);
}

static void complaints_name_what_was_meant(void **state)
{
	struct conf_test *t = *state;

	assert_complains(t, "nmae = a\n", 1, "did you mean `name`?");
	assert_complains(t, "hostname = a\n", 1, "did you mean `name`?");
	assert_complains(t, "limits { message-max = 1M }\n", 1, "did you mean `message_max`?");
	assert_complains(t, "lisen { }\n", 1, "did you mean `listen`?");
	assert_complains(t, "nonsense = 1\n", 1, "man posthorn.conf");
	assert_complains(t, "imap = {}\n", 1, "listen { imap = ");
	assert_complains(t, "tls { message_max = 1M }\n", 1, "limits { message_max = ");
	assert_complains(t, "listen {\n name = a\n}\n", 2, "not belong in a section");
	assert_complains(t, "tls = yes\n", 1, "is a section");
	assert_complains(t, "tls { acme = me }\n", 1, "a mail address of yours");
	assert_complains(t, "tls { acme_server = http://a.org/ }\n", 1, "https://");
	assert_complains(t, "writer_patience = 5min\n", 1, "seconds from 0 to 60, not '5min'");
	assert_complains(t, "limits { message_max = 25 XB }\n", 1, "64K to 64M, not '25 XB'");
	assert_complains(t, "copies = yes\n", 1, "1 to 16, not 'yes'");
	assert_complains(t, "listen { imap = 143 }\n", 1, "\"127.0.0.1:143\"");
	assert_complains(t, "listen { imap = yes }\n", 1, "\"[::]:PORT\"");
}

static void case_and_units_do_not_matter(void **state)
{
	struct conf_test *t = *state;

	assert_int_equal(load(t, "Name = a; LOG = Warn\nLimits { Message_Max = 25\u00a0MB  memory = 1 GiB\u2009}\n"), FAIL_NONE);
	assert_string_equal(t->conf->name, "a");
	assert_int_equal(t->conf->log, LOG_WARN);
	assert_int_equal(t->conf->message_max, 25u << 20);
	assert_int_equal(t->conf->memory_max, 1u << 30);
}

static void an_address_is_taken_once(void **state)
{
	struct conf_test *t = *state;

	assert_complains(t, "name = a\nlisten {\n smtp = {\"[::1]:25\",\n\"[::1]:25\"}\n}\n", 4, "is taken by");
	assert_complains(t, "name = a\nlisten {\n imap = {\"[::]:993\"}\n}\n", 3, "`imaps`, its default,");
	assert_complains(t, "name = a\nlisten { smtp = {\"0.0.0.0:26\", \"127.0.0.1:26\"} }\n", 2, "is taken by");
	assert_complains(t, "name = a\nlisten { lmtp = {\"unix:/l\", \"unix:/l\"} }\n", 2, "is taken by");
	assert_int_equal(load(t, "name = a\nlisten { smtp = {\"0.0.0.0:25\", \"[::]:25\"} }\n"), FAIL_NONE);
}

static void a_path_that_no_socket_can_have_is_called_that(void **state)
{
	struct conf_test *t = *state;
	char text[200];

	(void)snprintf(text, sizeof(text), "name = a\nlisten { lmtp = {\"unix:/%0106d\"} }\n", 0);
	assert_int_equal(load(t, text), FAIL_NONE);
	(void)snprintf(text, sizeof(text), "name = a\nlisten { lmtp = {\"unix:/%0107d\"} }\n", 0);
	assert_complains(t, text, 2, "limited to 107 characters");
}

/* A later part of the file adds to an earlier one, as `echo … >> posthorn.conf` does. */
static void lists_have_points(void **state)
{
	static const char *const wrong[] = { "bad.example",      "bad.example=",    "bad.example=0", "bad.example=7.1",
					     "bad.example=1.25", "bad.example=much", "=4",            "bad example=4" };
	struct conf_test *t = *state;
	char text[100];

	assert_int_equal(load(t, "name = a.example\n"), FAIL_NONE);
	assert_int_equal(t->conf->strangers.n_lists, 0);
	assert_int_equal(t->conf->strangers.greylist_ms, 240000);
	assert_int_equal(load(t, "name = a.example\nspam {\n lists = {\"bad.example=4\", \"good.example = -1.5\"}\n"
				 " greylist = 10min\n}\nlimits { wrong_passwords = 0 }\n"),
			 FAIL_NONE);
	assert_int_equal(t->conf->strangers.n_lists, 2);
	assert_int_equal(t->conf->strangers.lists[0].tenths, 40);
	assert_int_equal(t->conf->strangers.lists[1].tenths, -15);
	assert_true(view_equal(t->conf->strangers.lists[1].zone, VIEW("good.example")));
	assert_int_equal(t->conf->strangers.greylist_ms, 600000);
	assert_int_equal(t->conf->strangers.wrong_passwords, 0);
	for (unsigned i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
		(void)snprintf(text, sizeof(text), "name = a.example\nspam {\n lists = {\"%s\"}\n}\n", wrong[i]);
		assert_complains(t, text, 3, "zen.spamhaus.org=4");
	}
}

static void sections_may_come_again(void **state)
{
	struct conf_test *t = *state;

	assert_int_equal(load(t, "name = a\nname = b\nlisten { smtp = {} imap = {} }\nlisten { peers = {\"[::]:2525\"} }\n"
				 "listen { imap += {\"[::]:1143\"} imaps += \"[::]:1993\" }\n"),
			 FAIL_NONE);
	assert_string_equal(t->conf->name, "b");
	assert_int_equal(t->conf->n_listeners, 5); /* lmtp's own, imap, two imaps, peers */
	assert_string_equal(t->conf->listeners[1].text, "[::]:1143");
	assert_string_equal(t->conf->listeners[2].text, "[::]:993");
	assert_int_equal(t->conf->listeners[4].kind, LISTEN_PEERS);
}

static void the_environment_is_asked(void **state)
{
	struct conf_test *t = *state;

	assert_int_equal(setenv("POSTHORN_TEST", "mail", 1), 0);
	assert_int_equal(load(t, "name = ${POSTHORN_TEST}.example.org\ndata = \"${POSTHORN_NONE:-/a b}/\\\"c\"\n"
				 "user = '${HOME}'\n"),
			 FAIL_NONE);
	assert_string_equal(t->conf->name, "mail.example.org");
	assert_string_equal(t->conf->data, "/a b/\"c");
	assert_string_equal(t->conf->user, "${HOME}");
}

static void write_octets(struct conf_test *t, const char *octets, size_t len)
{
	FILE *file = fopen(t->path, "w");

	assert_non_null(file);
	assert_int_equal(fwrite(octets, 1, len, file), len);
	assert_int_equal(fclose(file), 0);
	conf_unref(&t->conf);
}

static void seconds_have_units(void **state)
{
	static const struct {
		const char *text;
		int64_t ms;
	} values[] = { { "5", 5000 }, { "5 s", 5000 }, { "10sec", 10000 }, { "2 seconds", 2000 }, { "1min", 60000 } };
	struct conf_test *t = *state;
	char text[100];

	for (unsigned i = 0; i < sizeof(values) / sizeof(values[0]); i++) {
		(void)snprintf(text, sizeof(text), "name = a\nwriter_patience = %s\n", values[i].text);
		assert_int_equal(load(t, text), FAIL_NONE);
		assert_int_equal(t->conf->writer_patience_ms, values[i].ms);
	}
}

/* As Windows saves them: the line is right in each. */
static void any_encoding_is_read(void **state)
{
#define TEXT(mark, octets) { mark octets, sizeof(mark octets) - 1 }
	static const struct {
		const char *octets;
		size_t len;
	} files[] = {
		TEXT("", "name = a\r\n\r\nx = 1\r\n"),
		TEXT("", "name = a\r\rx = 1\r"),
		TEXT("\xef\xbb\xbf", "name = a\n\nx = 1\n"),
		TEXT("", "name\xc2\xa0= a\n\nx = 1\n"),
		TEXT("\xff\xfe", "n\0a\0m\0e\0=\0a\0\r\0\n\0\r\0\n\0x\0=\0" "1\0"),
		TEXT("", "n\0a\0m\0e\0=\0a\0\r\0\n\0\r\0\n\0x\0=\0" "1\0"),
		TEXT("\xfe\xff", "\0n\0a\0m\0e\0=\0a\0\r\0\n\0\r\0\n\0x\0=\0" "1"),
	};
#undef TEXT
	struct conf_test *t = *state;

	for (unsigned i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
		write_octets(t, files[i].octets, files[i].len);
		assert_int_equal(conf_load(t->path, &t->conf, &t->why), FAIL_REFUSED);
		if (!strstr(t->why.text, ":3: there is no key `x`"))
			fail_msg("file %u: %s", i, t->why.text);
	}
	assert_complains(t, "name = a\n\"listen { smtp = {\"\"[::]:25\"\"} }\"\n", 2,
			 "not around the whole line"); /* a cell of Excel */
	assert_int_equal(load(t, "{\\rtf1\\ansi name = a}"), FAIL_REFUSED);
	assert_non_null(strstr(t->why.text, "plain text")); /* TextEdit */
	write_octets(t, "\x7f" "ELF\0\0\0", 7);
	assert_int_equal(conf_load(t->path, &t->conf, &t->why), FAIL_REFUSED);
	assert_non_null(strstr(t->why.text, "not a configuration file"));
}

static void what_is_missing_is_named(void **state)
{
	struct conf_test *t = *state;

	assert_int_equal(load(t, ""), FAIL_REFUSED);
	assert_non_null(strstr(t->why.text, "`name`"));
	assert_int_equal(load(t, "name = a\ntls { key = x }\n"), FAIL_REFUSED);
	assert_non_null(strstr(t->why.text, "`certificate`"));
	assert_int_equal(load(t, "name = a\ntls { acme = a@b.org }\n"), FAIL_REFUSED);
	assert_non_null(strstr(t->why.text, "http = "));
	assert_int_equal(load(t, "name = a\nlisten { http = {\"127.0.0.1:80\"} }\ntls { acme = a@b.org  certificate = c  key = k }\n"),
			 FAIL_REFUSED);
	assert_non_null(strstr(t->why.text, "`acme`"));
	assert_int_equal(conf_load("/nonexistent/posthorn.conf", &t->conf, &t->why), FAIL_NOTFOUND);
	assert_non_null(strstr(t->why.text, "/nonexistent/posthorn.conf"));
}

static void sizes_have_units(void **state)
{
	static const char *const wrong[] = {
		"", "K", "M", "-1", "1.5M", "1T", "1KX", "1 K B", " 1", "18446744073709551616", "1048577"
	};
	size_t size;

	(void)state;
	assert_true(conf_size("8192", 1u << 20, &size) && size == 8192);
	assert_true(conf_size("8k", 1u << 20, &size) && size == 8192);
	assert_true(conf_size("1M", 1u << 20, &size) && size == 1u << 20);
	assert_true(conf_size("1KB", 1u << 20, &size) && size == 1024);
	assert_true(conf_size("25 MiB", SIZE_MAX, &size) && size == 25u << 20);
	assert_true(conf_size("2G", SIZE_MAX, &size) && size == (size_t)2 << 30);
	for (unsigned i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
		assert_false(conf_size(wrong[i], 1u << 20, &size));
}

static void addresses_are_numbers(void **state)
{
	static const char *const right[] = { "0.0.0.0:25",        "127.0.0.1:65535", "[::]:1",
					     "[2001:db8::1]:993", "unix:/a",         "unix:a" };
	static const char *const wrong[] = { "",           "25",          ":25",          "1.2.3.4",
					     "1.2.3.4:0",  "1.2.3:25",    "::1:25",       "[::1]",
					     "[]:25",      "[::1]:65536", "[1.2.3.4]:25", "*:25",
					     "1.2.3.4:+5", "unix:",       "localhost:25" };
	struct listener l;

	(void)state;
	for (unsigned i = 0; i < sizeof(right) / sizeof(right[0]); i++)
		if (!conf_address(right[i], &l))
			fail_msg("%s was refused", right[i]);
	for (unsigned i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
		if (conf_address(wrong[i], &l))
			fail_msg("%s was taken", wrong[i]);
}

static void filters_have_places(void **state)
{
	struct conf_test *t = *state;

	assert_int_equal(load(t, "name = a\nspam {\n rspamd = http://127.0.0.1:11333/\n filter_patience = 5s\n"
				 " milters = {\"unix:/m\", \"[::1]:7357\"}\n filter_down = defer\n}\n"),
			 FAIL_NONE);
	assert_string_equal(t->conf->filters.controller, "http://127.0.0.1:11334");
	assert_int_equal(t->conf->filters.n_milters, 2);
	assert_int_equal(t->conf->filters.patience_ms, 5000);
	assert_true(t->conf->filters.needed);
	assert_int_equal(load(t, "name = a\nspam { rspamd_controller = {}  rspamd = http://10.0.0.1:11333 }\n"), FAIL_NONE);
	assert_null(t->conf->filters.controller);
	assert_int_equal(load(t, "name = a\nspam { rspamd = unix:/w }\n"), FAIL_NONE);
	assert_null(t->conf->filters.controller);
	assert_complains(t, "name = a\nspam { rspamd = 127.0.0.1:11333 }\n", 2, "http://127.0.0.1:11333");
	assert_complains(t, "name = a\nspam { milters = {\"unix:/m\",\n\"clamav\"} }\n", 3, "'clamav' is not a milter address");
	assert_complains(t, "name = a\nspam { milters = {\"unix:m\"} }\n", 2, "unix:/path");
	assert_complains(t, "name = a\nspam { filter_patience = 0 }\n", 2, "from 1 to 120");
	assert_complains(t, "name = a\nspam { filter_down = no }\n", 2, "accept or defer");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(a_name_is_enough),
		TEST(every_key_is_taken),
		TEST(http_is_served_where_it_is_said),
		TEST(only_narrow_networks_may_be_load_balancers),
		TEST(mail_expires_where_it_is_said),
		TEST(complaints_name_the_line),
		TEST(a_key_without_a_value_is_blamed_itself),
		TEST(complaints_name_what_was_meant),
		TEST(case_and_units_do_not_matter),
		TEST(an_address_is_taken_once),
		TEST(a_path_that_no_socket_can_have_is_called_that),
		TEST(lists_have_points),
		TEST(resolvers_are_accepted_with_and_without_port),
		TEST(sections_may_come_again),
		TEST(the_environment_is_asked),
		TEST(any_encoding_is_read),
		TEST(what_is_missing_is_named),
		TEST(seconds_have_units),
		TEST(filters_have_places),
		cmocka_unit_test(sizes_have_units),
		cmocka_unit_test(addresses_are_numbers),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
