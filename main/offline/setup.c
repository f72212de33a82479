#include "main/offline/setup.h"

#include <jansson.h>
#include <netinet/in.h>
#include <stdarg.h>
#include <unistd.h>

#include "admin/command.h"
#include "conf/host.h"
#include "lib/base/clock_steady.h"
#include "lib/base/json_get.h"
#include "lib/base/progname.h"
#include "lib/net/dns.h"
#include "lib/net/port_holder.h"
#include "main/offline/hostname.h"
#include "main/offline/init.h"
#include "main/offline/laptop.h"
#include "main/offline/personal.h"
#include "main/offline/setup_dnsbl.h"
#include "main/offline/subprocess.h"
#include "replicate/cluster/token.h"

#include "lib/base/banned.h"

#define SAID_MAX  ((size_t)4 << 20) /* bytes of a command's output */
#define ORDER_S   60u               /* timeout for the certificate; about 10 s is usual */
#define PROBES_MS 30000             /* timeout for the first verdicts; 10 s is usual behind a firewall */
#define POLL_US   250000u
#define HTTP_PORT 80
#define TLS_PORT  443

struct machine {
	const struct machine_order *order;
	struct arena arena;
	struct conf *conf;
	const char *domain; /* of the first user, in ASCII form; NULL: this node joins a cluster */
	bool is_laptop;     /* the node is limited to some users */
	bool is_hidden;     /* the node has found that the Internet cannot reach it */
	bool is_attended;   /* the first user's password was typed at a prompt in this run */
	bool runs;          /* the node is running */
	bool failed;        /* a step has failed */
};

/* Output. ---------------------------------------------------------------------------------------------------------- */

void setup_tell(const char *state, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	(void)printf("%-7s ", state);
	(void)vprintf(fmt, args);
	(void)putchar('\n');
	(void)fflush(stdout);
	va_end(args);
}

#define MADE  "made"
#define THERE "there" /* existed already */
#define FOUND "found" /* a fact that needs no action */
#define TO_DO "to do" /* a manual step for the administrator */

static void tell_failure(struct machine *m, const char *text)
{
	m->failed = true;
	setup_tell("failed", "%s", text);
}

/* Reports a failed certificate order whose error the node has lost in a restart. */
static void tell_lost_reason(struct machine *m)
{
	m->failed = true;
	setup_tell("failed", "there is no certificate; %scertificate-failed", progname_log());
}

/* Reports a failed command with its output. */
static void tell_words(struct machine *m, const char *what, const struct buf *said)
{
	struct view words = view_trim(buf_view(said));

	if (view_starts(words, VIEW("posthorn: ")))
		words = view_from(words, strlen("posthorn: "));
	m->failed = true;
	setup_tell("failed", "%s: %.*s", what, VIEW_FMT(words));
}

/* Running posthorn commands. --------------------------------------------------------------------------------------- */

/* Returns a command's --json output, or NULL. */
static json_t *ask(const struct machine *m, const char *const *words)
{
	return subprocess_ask(m->order->conf_path, words);
}

/* True if the command lists an entry whose `key` equals `text`. */
static bool lists(const struct machine *m, const char *const *words, const char *key, const char *text)
{
	json_t *all = ask(m, words);
	const json_t *each;
	bool found = false;
	size_t i;

	json_array_foreach(all, i, each) {
		const char *value = json_string_value(json_object_get(each, key));

		found = found || (value && strcasecmp(value, text) == 0);
	}
	json_decref(all);
	return found;
}

/* Runs a command, and shows its output only if it fails. */
static void make(struct machine *m, const char *what, const char *const *words)
{
	struct buf said;

	buf_init(&said, SAID_MAX);
	if (subprocess_run_command(m->order->conf_path, words, &said) == COMMAND_DONE)
		setup_tell(MADE, "%s", what);
	else
		tell_words(m, what, &said);
	buf_finish(&said);
}

/* Configuration and data. ------------------------------------------------------------------------------------------ */

/* True if no process listens on `port`.  A port in use is left to its process, so that at least mail works. */
static bool is_free(uint16_t port)
{
	struct port_holder holder;

	if (!port_holder_find(port, &holder))
		return true;
	setup_tell(TO_DO,
		   "port %u is in use by %s (process %d), so the node runs without it; to share it: docs/install.md, "
		   "\"Behind a reverse proxy\"",
		   port, holder.name, (int)holder.pid);
	return false;
}

static enum fail write_conf(struct machine *m, struct failure *why)
{
	const struct machine_order *o = m->order;
	struct init_conf c = { .name = o->name };
	enum fail f = FAIL_NONE;

	if (m->is_laptop) {
		c.name = c.name ? c.name : laptop_name(&m->arena);
		c.listeners = laptop_listeners(&m->arena);
		c.data = progname_is_personal() ? personal_path(PERSONAL_DATA) : NULL;
		c.holds_all_in_turn = c.data && !o->thin; /* a full node syncs nothing else until it has all */
	} else {
		c.https = is_free(TLS_PORT);
		c.http = is_free(HTTP_PORT);
	}
	if (c.https || c.http)
		c.acme = o->user && view_is_ascii(view_str(o->user)) ? o->user : "yes";
	if (o->token)
		f = hostname_choose_for_join(o->token, &m->arena, &c.name, why);
	else if (!c.name)
		f = hostname_choose(m->domain, &m->arena, &c.name, why);
	if (f == FAIL_NONE)
		f = init_write_conf(o->conf_path, &c, why);
	if (f == FAIL_NONE)
		setup_tell(MADE, "%s, for %s", o->conf_path, c.name);
	else if (strcmp(o->conf_path, CONF_PATH_DEFAULT) == 0 && personal_is_possible())
		f = fail_with(why, f, "only a laptop can be set up without root; for a server, repeat this with sudo");
	return f;
}

static enum fail have_conf(struct machine *m, struct failure *why)
{
	const struct machine_order *o = m->order;
	enum fail f;

	if (access(o->conf_path, F_OK) < 0)
		return write_conf(m, why);
	f = conf_load(o->conf_path, &m->conf, why);
	if (f != FAIL_NONE)
		return f;
	if (o->name && strcasecmp(o->name, m->conf->name) != 0)
		f = fail_with(why, FAIL_REFUSED,
			      "%s names this node %s: leave out --name, or change `name` there and run: %s",
			      o->conf_path, m->conf->name, called_restart());
	else
		setup_tell(THERE, "%s, for %s", o->conf_path, m->conf->name);
	conf_unref(&m->conf);
	return f;
}

/* Returns false if setup cannot continue.  A running node already has all its data. */
static bool have_data(struct machine *m)
{
	struct failure why;
	enum fail f = have_conf(m, &why), made = FAIL_EXISTS;

	m->runs = f == FAIL_NONE && subprocess_is_running(m->order->conf_path);
	if (f == FAIL_NONE && !m->runs) {
		made = init_apart(m->order->conf_path, &why);
		f = made == FAIL_EXISTS ? FAIL_NONE : made;
	}
	if (f == FAIL_NONE)
		f = conf_load(m->order->conf_path, &m->conf, &why);
	if (f != FAIL_NONE) {
		tell_failure(m, why.text);
		return false;
	}
	setup_tell(made == FAIL_EXISTS ? THERE : MADE, "%s, the data directory", m->conf->data);
	return true;
}

/* Returns the value of `client_host`, which may be a stored setting: a host name, "off" or "". */
static const char *ask_client_host(struct machine *m)
{
	const char *name = "";
	struct buf said;

	buf_init(&said, SAID_MAX);
	if (subprocess_run_command(m->order->conf_path, WORDS("config", "get", "client_host"), &said) == COMMAND_DONE)
		name = arena_str(&m->arena, view_head(buf_view(&said), view_find(buf_view(&said), 0, '\n')));
	buf_finish(&said);
	return name;
}

/* Only a new site gets one: the clients of an existing site know a node's name.  This precedes the node's start, so
 * that the first certificate can have the name. */
static void have_client_host(struct machine *m)
{
	json_t *domains = ask(m, WORDS("domain", "list", "--json"));
	const bool is_new = json_is_array(domains) && json_array_size(domains) == 0;
	char name[sizeof("mail.") + SMTP_DOMAIN_MAX], what[sizeof(name) + 64];

	json_decref(domains);
	if (!is_new || ask_client_host(m)[0])
		return;
	(void)snprintf(name, sizeof(name), "mail.%s", m->domain);
	if (strcasecmp(name, m->conf->name) == 0)
		(void)snprintf(name, sizeof(name), "imap.%s", m->domain);
	(void)snprintf(what, sizeof(what), "%s, the name for mail clients (client_host)", name);
	make(m, what, WORDS("config", "set", "client_host", name));
}

/* The node. -------------------------------------------------------------------------------------------------------- */

static void tell_holder(struct machine *m, const struct listener *l)
{
	const struct sockaddr_in *in = (const struct sockaddr_in *)&l->address; /* same port offset for IPv6 */
	const uint16_t port = ntohs(in->sin_port);
	struct port_holder holder;
	struct buf text;

	buf_init(&text, SIZE_MAX);
	if (!port_holder_find(port, &holder))
		buf_printf(&text, "port %u is in use; to find the process, as root: ss -ltnp 'sport = :%u'", port,
			   port);
	else if (holder.unit[0])
		buf_printf(&text,
			   "port %u is in use by %s (process %d); to stop it permanently: systemctl disable --now %s",
			   port, holder.name, (int)holder.pid, holder.unit);
	else
		buf_printf(&text, "port %u is in use by %s (process %d); stop it first", port, holder.name,
			   (int)holder.pid);
	buf_putc(&text, '\0');
	tell_failure(m, (const char *)text.at);
	buf_finish(&text);
}

static bool has_ports(struct machine *m)
{
	const struct conf *c = m->conf;
	bool all = true;

	for (unsigned i = 0; i < c->n_listeners; i++) {
		const struct listener *l = &c->listeners[i];
		int fd = -1;

		if (l->address.ss_family == AF_UNIX)
			continue;
		if (listen_open(l, c->listeners, c->n_listeners, &fd, NULL) == FAIL_EXISTS) {
			tell_holder(m, l);
			all = false;
		}
		if (fd >= 0)
			(void)close(fd);
	}
	return all;
}

static void start(struct machine *m)
{
	struct failure why;
	struct buf said;

	if (!m->runs && !has_ports(m)) {
		setup_tell(TO_DO, "free these ports, then run this command again: the node cannot start without them");
	} else if (progname_is_personal()) {
		m->runs = personal_start(m->runs, laptop_web_url(m->conf, &m->arena), &why) == FAIL_NONE;
		if (!m->runs)
			tell_failure(m, why.text);
	} else if (m->runs) {
		setup_tell(THERE, "the node is running");
	} else if (!called_has_unit()) {
		setup_tell(TO_DO, "start the node: %s", called_start());
	} else {
		buf_init(&said, SAID_MAX);
		m->runs = subprocess_run(WORDS("systemctl", "enable", "--now", "posthorn"), &said) == 0;
		if (m->runs)
			setup_tell(MADE, "the node is running, and starts at boot");
		else
			tell_failure(m, "the node does not start; to see why: journalctl -u posthorn -n 20");
		buf_finish(&said);
	}
}

/* Users. ----------------------------------------------------------------------------------------------------------- */

static void have_domain(struct machine *m)
{
	if (lists(m, WORDS("domain", "list", "--json"), "name", m->domain))
		setup_tell(THERE, "%s", m->domain);
	else
		make(m, m->domain, WORDS("domain", "add", m->domain));
}

/* True if the user exists, by the node's own rules for names. */
static bool is_user(const struct machine *m)
{
	struct buf said;
	bool there;

	buf_init(&said, SAID_MAX);
	there = subprocess_run_command(m->order->conf_path, WORDS("sender", "list", m->order->user), &said) ==
		COMMAND_DONE;
	buf_finish(&said);
	return there;
}

/* `user add` prompts for the password and prints the settings for a mail client. */
static bool have_user(struct machine *m)
{
	const struct machine_order *o = m->order;

	if (is_user(m)) {
		setup_tell(THERE, "%s; to set a new password: %s passwd %s", o->user, called(), o->user);
		return true;
	}
	if (subprocess_run_command(o->conf_path, WORDS("user", "add", o->user, o->password), NULL) != COMMAND_DONE)
		return false;
	setup_tell(MADE, "%s%s", o->user,
		   o->password && strcmp(o->password, "--make-password") == 0 ? ", with the password above" : "");
	m->is_attended = !o->password;
	return true;
}

/* Makes the first user an administrator if there is none, so that the admin console can be used. */
static void have_admin(struct machine *m)
{
	json_t *users = ask(m, WORDS("user", "list", "--json"));
	const json_t *each;
	bool there = !json_is_array(users); /* a list that is too long to read is not that of a new site */
	size_t i;

	json_array_foreach(users, i, each)
		there = there || json_is_true(json_object_get(each, "admin"));
	json_decref(users);
	if (!there)
		make(m, "administrator access to the web console",
		     WORDS("user", "set", m->order->user, "--admin", "on"));
}

static void have_dkim(struct machine *m)
{
	if (lists(m, WORDS("dkim", "list", "--json"), "domain", m->domain))
		setup_tell(THERE, "the DKIM key of %s", m->domain);
	else if (!m->runs)
		setup_tell(TO_DO, "when the node is running, run this command again to create the DKIM key");
	else
		make(m, "the DKIM key", WORDS("dkim", "rotate", m->domain));
}

/* Cluster, DNS and certificate. ------------------------------------------------------------------------------------ */

static bool join(struct machine *m)
{
	json_t *self = subprocess_ask_self(m->order->conf_path);
	const bool failed = m->failed, member = self != NULL;

	json_decref(self);
	if (member)
		setup_tell(THERE, "this node is in a cluster; to see its nodes: %s cluster status", called());
	else
		make(m, "this node joins the cluster",
		     WORDS("cluster", "join", m->order->token, m->order->thin ? "--thin" : NULL));
	if (member && m->order->thin && !m->conf->hold.is_thin)
		setup_tell(TO_DO, "to make this node thin, add the line `hold {}` to %s, and run: %s",
			   m->order->conf_path, called_restart());
	return m->failed == failed;
}

/* Returns this node's entry in `cluster status` once it has tested its abilities, or the time is up. */
static json_t *await_probes(const struct machine *m)
{
	const int64_t end_ms = clock_system_steady_ms() + PROBES_MS;

	for (bool has_told = false;; has_told = true) {
		json_t *self = subprocess_ask_self(m->order->conf_path);

		if (json_get_bool(json_object_get(self, "abilities"), "checked") || clock_system_steady_ms() >= end_ms)
			return self;
		json_decref(self);
		if (!has_told)
			setup_tell("testing", "whether the Internet reaches this server, and whether it can send mail");
		(void)usleep(POLL_US);
	}
}

/* Says how mail comes and goes.  This precedes the DNS records and the certificate, which depend on it. */
static void tell_abilities(struct machine *m)
{
	json_t *self = await_probes(m);
	const json_t *abilities = json_object_get(self, "abilities");

	m->is_hidden = strcmp(json_get_string(abilities, "serves"), "no") == 0;
	if (*json_get_string(abilities, "summary"))
		setup_tell(FOUND, "%s: %s", m->conf->name, json_get_string(abilities, "summary"));
	else if (!json_get_bool(abilities, "checked"))
		setup_tell(
			TO_DO,
			"no other server has tested this one yet; to see later how mail comes and goes: %s cluster status",
			called());
	json_decref(self);
}

/* Shows the DNS records that the administrator must still publish for other servers and mail clients. */
static void show_records(struct machine *m, const char *domain)
{
	struct buf said;
	int code;

	buf_init(&said, SAID_MAX);
	code = subprocess_run_command(m->order->conf_path, WORDS("dns", "--missing", domain), &said);
	if (code == COMMAND_DONE && view_search(buf_view(&said), 0, VIEW("\n  unknown ")) == SIZE_MAX)
		setup_tell(THERE, "the DNS records of %s; to list them: %s dns %s", domain, called(), domain);
	else if (view_starts(buf_view(&said), VIEW("posthorn: ")))
		tell_words(m, "the DNS records", &said);
	else
		setup_tell(TO_DO, "publish these records in the DNS zone of %s; to check again: %s dns %s\n\n%.*s",
			   domain, called(), domain, VIEW_FMT(view_trim(buf_view(&said))));
	buf_finish(&said);
}

static void show_all_records(struct machine *m)
{
	json_t *domains = ask(m, WORDS("domain", "list", "--json"));
	const json_t *each;
	size_t i;

	json_array_foreach(domains, i, each)
		show_records(m, json_string_value(json_object_get(each, "name")));
	json_decref(domains);
}

/* Returns the renewal state from `status --json`: "coming", "there" …  *error is the last error, or NULL. */
static const char *certificate_state(struct machine *m, const char **error)
{
	json_t *status = ask(m, WORDS("status", "--json"));
	const json_t *certificate = json_object_get(status, "renewal");
	const char *state = json_string_value(json_object_get(certificate, "state"));
	const char *text = json_string_value(json_object_get(certificate, "error"));

	state = arena_str(&m->arena, view_str(state ? state : ""));
	*error = text ? arena_str(&m->arena, view_str(text)) : NULL;
	json_decref(status);
	return state;
}

/* Returns text that says when the certificate is expected.  NULL: it is installed, or is not issued automatically. */
static const char *wait_for_certificate(struct machine *m)
{
	const char *state = "", *error = NULL, *when;

	if (!m->conf->acme_contact) {
		setup_tell(
			m->conf->has_own_certificate ? TO_DO : THERE, "%s",
			m->conf->has_own_certificate
				? "mail clients warn about the self-signed certificate; to get a trusted certificate: "
				  "docs/tls.md"
				: m->conf->tls_certificate);
		return NULL;
	}
	for (unsigned i = 0; m->runs && i < ORDER_S; i++) {
		state = certificate_state(m, &error);
		if (strcmp(state, "coming") != 0)
			break;
		(void)sleep(1);
	}
	if (m->is_hidden && strcmp(state, "by hand") == 0 && !strchr(ask_client_host(m), '.')) {
		setup_tell(
			TO_DO,
			"this server can get a certificate only for a name that all servers share: %s config set client_host NAME",
			called());
		return NULL;
	}
	if (strcmp(state, "there") == 0)
		setup_tell(THERE, "a certificate that mail clients trust; the node renews it");
	else if (strcmp(state, "failed") == 0 && error)
		tell_failure(m, error);
	else if (strcmp(state, "failed") == 0)
		tell_lost_reason(m);
	if (strcmp(state, "there") == 0)
		return NULL;
	when = !m->runs                       ? "a few minutes after the node has started"
	       : strcmp(state, "coming") == 0 ? "within a few minutes"
	       : strcmp(state, "failed") == 0 ? "within an hour after the failure above is fixed"
	       : m->is_hidden ? "a few minutes after the DNS has an address for the name for mail clients"
			      : "a few minutes after the DNS has an address for this node";
	return when;
}

static void tell_router_steps(const json_t *entry)
{
	const json_t *line;
	size_t i;

	setup_tell(TO_DO,
		   "so that the office can use mail while its Internet connection is down, enter in its router:");
	setup_tell("", "  - a DNS host entry for %s, with the address %s", json_get_string(entry, "name"),
		   json_get_string(entry, "address"));
	setup_tell("", "  - a fixed DHCP lease, so that this server keeps that address");
	setup_tell("", "For dnsmasq, the host entry is:");
	json_array_foreach(json_object_get(entry, "dnsmasq"), i, line)
		setup_tell("", "  %s", json_string_value(line));
	if (!json_get_bool(entry, "certified"))
		setup_tell(
			"",
			"Make the entry only once this server has its certificate, or mail clients will show a warning.");
	setup_tell("", "To check the entry: %s status", called());
}

/* Says what the router needs if this is an office server (admin/health/office_name.h). */
static void tell_router_entry(const struct machine *m)
{
	json_t *status = ask(m, WORDS("status", "--json"));
	const json_t *entry = json_array_get(json_object_get(status, "router_entries"), 0);
	const bool is_own = json_get_bool(entry, "self");

	if (is_own && strcmp(json_get_string(entry, "state"), "right") == 0)
		setup_tell(THERE, "the router's entry for %s, with the address %s", json_get_string(entry, "name"),
			   json_get_string(entry, "address"));
	else if (is_own)
		tell_router_steps(entry);
	json_decref(status);
}

/* Printed after all steps, because users try a mail client at once. */
static void say_what_comes(const char *when)
{
	if (when)
		(void)printf(
			"\nUntil this node has its certificate, mail clients and browsers show a warning or refuse "
			"to connect.\n"
			"This is expected: the certificate is issued automatically, %s.\n"
			"If they still warn an hour later, to see why: %s status\n",
			when, called());
}

/* Prints the web address: if possible, a login link for the first user. */
static void say_where(struct machine *m)
{
	const char *shared;
	struct buf url;
	unsigned n;

	(void)conf_listeners(m->conf, LISTEN_HTTPS, &n);
	if (n == 0)
		return;
	if (m->runs && m->domain) {
		(void)printf(
			"\nContinue in a browser. This link is valid for one hour and one login; to get a new link: "
			"%s login-link %s\n",
			called(), m->order->user);
		if (subprocess_run_command(m->order->conf_path, WORDS("login-link", m->order->user), NULL) ==
		    COMMAND_DONE)
			return;
	}
	shared = ask_client_host(m);
	buf_init(&url, SIZE_MAX);
	host_put_web_url(m->conf, strchr(shared, '.') ? shared : m->conf->name, &url);
	(void)printf("\nWebmail for all users:\n%.*s/\n", VIEW_FMT(buf_view(&url)));
	buf_finish(&url);
}

/* Laptops. --------------------------------------------------------------------------------------------------------- */

bool setup_is_laptop_token(const char *text)
{
	struct token token;

	return text && token_read(view_str(text), &token, NULL) == FAIL_NONE && token_is_limited(&token);
}

static void check_loopback(const struct machine *m)
{
	for (unsigned i = 0; i < m->conf->n_listeners; i++) {
		const enum listener_kind kind = m->conf->listeners[i].kind;

		if (host_port(m->conf, kind) == 0)
			continue;
		setup_tell(TO_DO, "other hosts can connect to the %s listener; a laptop needs only 127.0.0.1: see %s",
			   listener_kind_name(kind), m->order->conf_path);
		return;
	}
}

/* Returns false if the node that has joined is not a laptop. */
static bool finish_laptop(struct machine *m)
{
	json_t *self = subprocess_ask_self(m->order->conf_path);
	const json_t *users = json_object_get(self, "users");
	const bool is_limited = json_array_size(users) > 0;

	if (is_limited) {
		check_loopback(m);
		start(m);
		if (!m->order->thin && !m->conf->hold.is_thin)
			(void)printf(
				"\nThis laptop fetches all of its users' mail.  On a slow link or a small disk, make it thin:\n"
				"add the line `hold {}` to %s, and run: %s\n",
				m->order->conf_path, called_restart());
		if (m->order->token)
			(void)printf(
				"\nThe mail is being fetched.  Stay online until webmail says that it is up to date.\n");
		laptop_print_settings(m->conf, users, laptop_web_url(m->conf, &m->arena));
	}
	json_decref(self);
	return is_limited;
}

/* Also upgrades and starts one that is there. */
static void set_up_in_home(struct machine *m)
{
	struct failure why;

	if (personal_install_program(&why) != FAIL_NONE)
		tell_failure(m, why.text);
	else if (have_data(m) && (!m->order->token || join(m)) && !finish_laptop(m))
		tell_failure(
			m, "this laptop is in no cluster; ask for an invitation, and run: posthorn setup --join TOKEN");
}

/* ------------------------------------------------------------------------------------------------------------------ */

static enum fail read_user(struct machine *m, struct failure *why)
{
	const char *at = m->order->user ? strchr(m->order->user, '@') : NULL;

	if (!m->order->user)
		return FAIL_NONE;
	m->domain = at && at != m->order->user ? dns_ascii_name(view_str(at + 1), &m->arena) : NULL;
	return m->domain && m->domain[0]
		       ? FAIL_NONE
		       : fail_with(why, FAIL_REFUSED, "'%s' is not a mail address, such as ada@example.org",
				   m->order->user);
}

#define NO_USER "there is no first user yet; run this command again"

static void set_up(struct machine *m)
{
	bool has_user = true; /* a joining node gets the cluster's users */
	const char *when;

	if (!have_data(m) || (m->order->token && (!join(m) || finish_laptop(m))))
		return;
	if (m->domain)
		have_client_host(m);
	start(m);
	if (m->domain) {
		have_domain(m);
		has_user = have_user(m);
		if (has_user)
			have_admin(m);
		else
			tell_failure(m, NO_USER);
		have_dkim(m);
	}
	if (m->order->token && m->runs)
		tell_abilities(m);
	show_all_records(m);
	if (m->order->token && !m->runs)
		setup_tell(TO_DO, "when the node is running, run this command again: it may need more DNS records");
	when = wait_for_certificate(m);
	if (m->is_hidden)
		tell_router_entry(m);
	if (has_user)
		say_where(m);
	say_what_comes(when);
	if (m->is_attended)
		setup_offer_dnsbls(m->order->conf_path);
	if (!has_user) {
		(void)putchar('\n');
		tell_failure(m, NO_USER); /* repeated as the last line: it must be fixed first */
	}
}

int machine_set_up(const struct machine_order *o)
{
	struct machine m = { .order = o, .is_laptop = setup_is_laptop_token(o->token) };
	struct failure why;

	arena_init(&m.arena);
	if ((o->only_starts ? conf_load(o->conf_path, &m.conf, &why) : read_user(&m, &why)) != FAIL_NONE) {
		tell_failure(&m, why.text);
	} else if (o->only_starts) {
		m.runs = subprocess_is_running(o->conf_path);
		start(&m);
	} else if (progname_is_personal()) {
		set_up_in_home(&m);
	} else {
		set_up(&m);
	}
	conf_unref(&m.conf);
	arena_finish(&m.arena);
	return m.failed ? COMMAND_FAILED : COMMAND_DONE;
}
