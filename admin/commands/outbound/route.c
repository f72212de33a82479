/* admin/commands/outbound/route.c - manages outbound routes and the domains that use them (queue/route.h). */
#include "queue/route.h"
#include "admin/command_table.h"
#include "admin/typos.h"
#include "lib/base/domain.h"
#include "lib/base/limits.h"
#include "lib/base/network.h"
#include "lib/base/suggest.h"
#include "lib/base/user_input.h"
#include "mailbox/users/gradual_migration.h"
#include "queue/provider.h"
#include "queue/sender_route.h"
#include "services/dns/our_domain.h"
#include "services/dns/preset.h"
#include "services/system/cluster_table.h"

#include "lib/base/banned.h"

#define ROUTE_DOMAINS_MAX 1000 /* in one command; ours */
#define PORT_DEFAULT      587  /* RFC 6409 3.1 */
#define PORT_TLS          465  /* RFC 8314 7.3 */
#define PORT_SMTP         25

#define SENDERS_MAX 1000u /* in one --from; ours */

/* The state of one command. */
struct routing {
	struct command_ctx *ctx;
	const struct command_args *args;
	struct arena arena;
	struct table_records routes, uses, senders;
};

static enum fail read_tables(struct routing *r, struct failure *why)
{
	enum fail f;

	(void)cluster_table_await(r->ctx->host, command_cancel(r->ctx),
				  ROUTES_TABLE); /* or an existing route would seem unknown */
	f = cluster_table_read(r->ctx->host, ROUTES_TABLE, &r->routes, why);
	if (f == FAIL_NONE)
		f = cluster_table_read(r->ctx->host, SENDER_VIA_TABLE, &r->senders, why);
	return f == FAIL_NONE ? cluster_table_read(r->ctx->host, VIA_TABLE, &r->uses, why) : f;
}

/* Reads the tables, runs `todo`, and reports any failure. */
static int run(struct command_ctx *ctx, const struct command_args *args,
	       enum fail (*todo)(struct routing *r, struct failure *why))
{
	struct routing r = { .ctx = ctx, .args = args };
	struct failure why;
	enum fail f;

	arena_init(&r.arena);
	f = read_tables(&r, &why);
	if (f == FAIL_NONE)
		f = todo(&r, &why);
	table_records_finish(&r.routes);
	table_records_finish(&r.uses);
	table_records_finish(&r.senders);
	arena_finish(&r.arena);
	return f == FAIL_NONE ? COMMAND_DONE : command_failed(ctx, &why);
}

/* Returns the word in its stored form: trimmed and in lower case. */
static struct view read_word(struct routing *r, const char *word)
{
	struct view typed = typed_name(typed_trim(view_str(word)), &r->arena);
	char *lower = arena_str(&r->arena, typed);

	for (size_t i = 0; i < typed.len; i++)
		lower[i] = (char)ascii_lower((uint8_t)lower[i]);
	return view_of(lower, typed.len);
}

static enum fail refuse_unknown(struct routing *r, struct view name, struct failure *why)
{
	struct near near = { .typed = name };

	near_look(&near, "direct");
	for (size_t i = 0; i < r->routes.n; i++)
		near_look(&near, arena_str(&r->arena, r->routes.at[i]->name));
	if (near.word)
		return fail_with(why, FAIL_NOTFOUND, "there is no route %.*s; is it %s?", VIEW_FMT(name), near.word);
	return fail_with(why, FAIL_NOTFOUND, "there is no route %.*s; to see all: %s route list", VIEW_FMT(name),
			 called());
}

/* Adding. ---------------------------------------------------------------------------------------------------------- */

static bool is_in(struct view host, const char *const *networks)
{
	struct network address, network;

	if (!network_read(host, &address))
		return false;
	for (; *networks; networks++)
		if (network_read(view_str(*networks), &network) && network_overlaps(&address, &network))
			return true;
	return false;
}

static bool is_here(struct view host)
{
	return view_equal(host, VIEW("localhost")) || is_in(host, (const char *const[]){ "127.0.0.0/8", "::1", NULL });
}

/* True for addresses and names that do not exist on the Internet. */
static bool is_on_lan(struct view host)
{
	static const char *const networks[] = { "10.0.0.0/8",     "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10",
						"169.254.0.0/16", "fc00::/7",      "fe80::/10",      NULL };
	static const char *const zones[] = { ".lan", ".local", ".internal", ".home.arpa" };

	for (size_t i = 0; i < sizeof(zones) / sizeof(zones[0]); i++)
		if (host.len > strlen(zones[i]) &&
		    view_equal(view_from(host, host.len - strlen(zones[i])), view_str(zones[i])))
			return true;
	return is_in(host, networks) || (view_find(host, 0, '.') == host.len && view_find(host, 0, ':') == host.len);
}

/* HOST:PORT, or HOST alone. */
static enum fail read_host(struct routing *r, struct route *out, struct failure *why)
{
	struct view text = read_word(r, r->args->host);
	char host[HOST_PORT_MAX + 1], port[6];
	struct host_port address;
	uint64_t number = 0;
	enum fail f;

	if (domain_is_valid(text)) {
		out->host = arena_copy(&r->arena, text);
		out->port = PORT_DEFAULT;
	} else {
		f = host_port_read(text, &address, why);
		if (f != FAIL_NONE)
			return f;
		host_port_split(&address, host, port);
		(void)view_decimal(view_str(port), UINT16_MAX, &number);
		out->host = arena_copy(&r->arena, view_str(host));
		out->port = (uint16_t)number;
	}
	out->tls = out->port == PORT_TLS || out->port == 2465
			   ? ROUTE_TLS
			   : ROUTE_STARTTLS; /* RFC 8314 7.3; 2465 is Amazon's alternative */
	out->preset = preset_of_host(out->host);
	return FAIL_NONE;
}

static enum fail read_tls(struct routing *r, struct route *out, struct failure *why)
{
	struct view word = read_word(r, r->args->tls);
	bool is_insecure = view_equal(word, VIEW("insecure"));

	if (view_equal(word, VIEW("on")))
		return FAIL_NONE;
	if (view_equal(word, VIEW("implicit"))) /* as `import imap` calls it */
		word = VIEW("tls");
	if (!route_tls_of(is_insecure ? VIEW("off") : word, &out->tls))
		return fail_with(why, FAIL_REFUSED, "--tls is on, off, insecure, starttls or tls, not '%s'",
				 r->args->tls);
	if (out->tls != ROUTE_OFF || is_here(out->host) || is_on_lan(out->host))
		return FAIL_NONE;
	if (out->preset.len)
		return fail_with(why, FAIL_REFUSED,
				 "%.*s is reached over the Internet, so it needs TLS; leave out --tls",
				 VIEW_FMT(out->preset));
	if (!is_insecure)
		return fail_with(
			why, FAIL_REFUSED,
			"--tls off is only for a relay on localhost or at a private address: mail to %.*s could be read in transit.  If it is on your LAN, give --tls insecure",
			VIEW_FMT(out->host));
	return FAIL_NONE;
}

static enum fail read_recipients(struct routing *r, struct route *out, struct failure *why)
{
	const struct provider *provider = provider_find(out->preset);
	const unsigned most = provider->recipients_max ? provider->recipients_max : SMTP_RECIPIENTS_MAX;
	uint64_t n;

	if (!view_decimal(read_word(r, r->args->recipients), most, &n) || n == 0)
		return fail_with(why, FAIL_REFUSED, "--recipients is a number from 1 to %u for this relay, not '%s'",
				 most, r->args->recipients);
	out->recipients = (unsigned)n;
	return FAIL_NONE;
}

/* Providers call STARTTLS "TLS", and list their IMAP and POP3 ports next to the one for SMTP. */
static enum fail check_port(const struct route *route, struct failure *why)
{
	const unsigned port = route->port;

	if (port == 110 || port == 143 || port == 993 || port == 995)
		return fail_with(why, FAIL_REFUSED,
				 "port %u is for reading mail; a relay accepts mail on port %u or %u", port,
				 PORT_DEFAULT, PORT_TLS);
	if (route->tls == ROUTE_TLS && (port == PORT_DEFAULT || port == PORT_SMTP))
		return fail_with(
			why, FAIL_REFUSED,
			"port %u uses STARTTLS, not TLS from the start; leave out --tls, or give --host %.*s:%u", port,
			VIEW_FMT(route->host), PORT_TLS);
	if (route->tls == ROUTE_STARTTLS && port == PORT_TLS)
		return fail_with(
			why, FAIL_REFUSED,
			"port %u uses TLS from the start, not STARTTLS; leave out --tls, or give --host %.*s:%u", port,
			VIEW_FMT(route->host), PORT_DEFAULT);
	return FAIL_NONE;
}

static enum fail read_name(struct routing *r, struct view *out, struct failure *why)
{
	*out = read_word(r, r->args->words[0]);
	if (view_equal(*out, ROUTE_DIRECT))
		return fail_with(why, FAIL_REFUSED,
				 "direct is a built-in route: it delivers to each domain's MX hosts");
	if (!route_name_is_valid(*out))
		return fail_with(
			why, FAIL_REFUSED,
			"'%s' is not a valid route name: use lowercase letters, digits, - and _, starting with a letter, at most %u characters",
			r->args->words[0], ROUTE_NAME_MAX);
	return FAIL_NONE;
}

/* Reads the relay's host from --preset or --host. */
static enum fail read_way(struct routing *r, struct route *out, bool *by_token, struct failure *why)
{
	const struct command_args *args = r->args;
	struct view region = args->region ? read_word(r, args->region) : VIEW_NONE;

	if (args->preset && args->host)
		return fail_with(why, FAIL_REFUSED, "give --preset or --host, not both");
	if (args->preset)
		return preset_read(read_word(r, args->preset), region, &r->arena, out, by_token, why);
	if (region.len)
		return fail_with(why, FAIL_REFUSED, "--region requires --preset and cannot be used with --host");
	return read_host(r, out, why);
}

/* Reads everything except the password. */
static enum fail read_route(struct routing *r, struct route *out, bool *by_token, struct failure *why)
{
	const struct command_args *args = r->args;
	enum fail f = read_name(r, &out->name, why);

	*by_token = false;
	if (f == FAIL_NONE)
		f = read_way(r, out, by_token, why);
	if (f == FAIL_NONE && args->tls)
		f = read_tls(r, out, why);
	if (f == FAIL_NONE && args->recipients)
		f = read_recipients(r, out, why);
	if (f == FAIL_NONE)
		f = typos_check_host(out->host, why);
	if (f == FAIL_NONE)
		f = check_port(out, why);
	if (f != FAIL_NONE)
		return f;
	if (args->login) {
		out->user = typed_trim(view_str(args->login));
		*by_token = false;
	}
	if (args->login && (!record_may_hold(out->user) || view_equal(out->user, VIEW("-"))))
		return fail_with(why, FAIL_REFUSED, "'%s' is not a valid user name", args->login);
	if (args->preset && out->user.len == 0 && !*by_token)
		return fail_with(why, FAIL_REFUSED, "%s needs --user: the SMTP user name from the provider",
				 args->preset);
	if (!args->preset && out->user.len == 0 && args->given[OPTION_PASSWORD_STDIN])
		return fail_with(why, FAIL_REFUSED, "a password needs --user, too");
	return FAIL_NONE;
}

static enum fail check_no_old_server(struct routing *r, struct view name, struct failure *why)
{
	struct directory *d = r->ctx->host->directory(r->ctx->host);
	const struct record *domain = old_server_find_route(d, name);
	enum fail f = FAIL_NONE;

	if (domain)
		f = fail_with(
			why, FAIL_REFUSED,
			"the route leads to an old server; end the migration first: %s domain set %.*s --unknown-via none",
			called(), VIEW_FMT(domain->name));
	directory_unref(&d);
	return f;
}

/* Returns the first of the rules that uses the route, or NULL. */
static const struct record *find_use(const struct table_records *rules, struct view name)
{
	struct via via;

	for (size_t i = 0; i < rules->n; i++)
		if (via_read(rules->at[i], &via) && via_uses(&via, name))
			return rules->at[i];
	return NULL;
}

static void note_unused(struct routing *r, struct view name)
{
	if (find_use(&r->uses, name) || find_use(&r->senders, name))
		return;
	command_err(r->ctx, "note: no mail uses this route yet; to use it for all mail: %s route use --via %.*s\n",
		    called(), VIEW_FMT(name));
}

static enum fail add(struct routing *r, struct failure *why)
{
	struct route route = { 0 };
	struct view password = r->ctx->input;
	struct buf edits;
	bool by_token;
	enum fail f = read_route(r, &route, &by_token, why);

	if (f == FAIL_NONE)
		f = cluster_table_check(r->ctx->host, why);
	if (f != FAIL_NONE || r->args->given[OPTION_ASK])
		return f;
	if (by_token)
		route.user = password;
	if (route.user.len) {
		route.password = password;
		if (!record_may_hold(password))
			return fail_with(why, FAIL_REFUSED, "invalid password");
	}
	buf_init(&edits, RECORD_LEN_MAX);
	route_put(&route, &edits);
	f = cluster_table_change(r->ctx->host, ROUTES_TABLE, route.name, buf_view(&edits), why);
	buf_finish(&edits);
	if (f == FAIL_NONE && route.tls == ROUTE_OFF && !is_here(route.host))
		command_err(r->ctx, "note: anyone on the network to %.*s can read the mail%s\n", VIEW_FMT(route.host),
			    route.user.len ? " and the password" : "");
	if (f == FAIL_NONE && check_no_old_server(r, route.name, NULL) == FAIL_NONE)
		note_unused(r, route.name);
	return f;
}

static int run_route_add(struct command_ctx *ctx, const struct command_args *args)
{
	if (!args->preset && !args->host)
		return command_usage(ctx, "specify the relay: --preset ses, mailgun, sendgrid or postmark; or --host "
					  "HOST:PORT");
	return run(ctx, args, add);
}

static bool has_login(const struct command_args *args)
{
	return args->login || args->preset;
}

COMMAND(route_add, "route add", HELP_OUTBOUND, NO_HOLDER,
	.run = run_route_add, .words = "NAME", .least = 1, .most = 1,
	.options = TAKES(OPTION_PRESET, OPTION_REGION, OPTION_HOST, OPTION_LOGIN, OPTION_PASSWORD_STDIN, OPTION_TLS,
			 OPTION_ASK, OPTION_RECIPIENTS),
	.input = { READS_PASSWORD, .only_if = has_login },
	.web = { WEB_ADMINS, .changes = true },
	.summary = "add or replace a relay host for outbound mail",
	.details = "Prompts for the password if the relay needs a login.  An existing route of the\n"
		   "same name is replaced entirely.");

/* Removing. -------------------------------------------------------------------------------------------------------- */

static enum fail check_unused_by_senders(struct routing *r, struct view name, struct failure *why)
{
	const struct record *rule = find_use(&r->senders, name);

	if (!rule)
		return FAIL_NONE;
	return fail_with(
		why, FAIL_REFUSED,
		"mail from %.*s still uses the route %.*s; remove that rule first: %s route use --from %.*s --via -",
		VIEW_FMT(rule->name), VIEW_FMT(name), called(), VIEW_FMT(rule->name));
}

static enum fail check_unused(struct routing *r, struct view name, struct failure *why)
{
	const char *domain = NULL;
	unsigned users = 0;
	struct via via;

	for (size_t i = 0; i < r->uses.n; i++) {
		if (!via_read(r->uses.at[i], &via) || !via_uses(&via, name))
			continue;
		domain = domain ? domain : arena_str(&r->arena, via.domain);
		users++;
	}
	if (users == 0)
		return check_unused_by_senders(r, name, why);
	if (view_equal(view_str(domain), VIA_OTHERS))
		return fail_with(
			why, FAIL_REFUSED,
			"mail still uses the route %.*s; choose another route first: %s route use --via direct",
			VIEW_FMT(name), called());
	return fail_with(
		why, FAIL_REFUSED,
		"mail for %s%s still uses the route %.*s; choose another route first: %s route use %s --via direct",
		domain, users > 1 ? " and others" : "", VIEW_FMT(name), called(), domain);
}

static enum fail remove_route(struct routing *r, struct failure *why)
{
	struct view name;
	enum fail f = read_name(r, &name, why);

	if (f == FAIL_NONE && !cluster_table_find(&r->routes, name))
		f = refuse_unknown(r, name, why);
	if (f == FAIL_NONE)
		f = check_unused(r, name, why);
	if (f == FAIL_NONE)
		f = check_no_old_server(r, name, why);
	return f == FAIL_NONE ? cluster_table_change(r->ctx->host, ROUTES_TABLE, name, VIEW_NONE, why) : f;
}

static int run_route_remove(struct command_ctx *ctx, const struct command_args *args)
{
	return run(ctx, args, remove_route);
}

COMMAND(route_remove, "route remove", HELP_OUTBOUND, NO_HOLDER,
	.run = run_route_remove, .words = "NAME", .least = 1, .most = 1,
	.web = { WEB_ADMINS, .changes = true },
	.summary = "remove an unused route");

/* Using. ----------------------------------------------------------------------------------------------------------- */

static enum fail read_choice(struct routing *r, bool weighted, struct via *out, struct failure *why)
{
	struct near near = { .typed = VIEW_NONE };

	out->choice = weighted ? VIA_WEIGHT : VIA_ORDER;
	if (!r->args->choose)
		return FAIL_NONE;
	near.typed = read_word(r, r->args->choose);
	if (!via_choice_of(near.typed, &out->choice)) {
		for (unsigned c = 0; c < VIA_CHOICES; c++)
			near_look(&near, via_choice_name((enum via_choice)c));
		return fail_with(why, FAIL_REFUSED, "--choose is order, weight or fastest, not '%s'%s%s%s",
				 r->args->choose, near.word ? "; is it " : "", near.word ? near.word : "",
				 near.word ? "?" : "");
	}
	if (weighted && out->choice != VIA_WEIGHT)
		return fail_with(why, FAIL_REFUSED, "weights require --choose weight");
	return FAIL_NONE;
}

/* Reads the routes to use; none if the domain's rule is to be removed. */
static enum fail read_via(struct routing *r, struct via *out, struct failure *why)
{
	bool weighted = false;
	enum fail f;

	*out = (struct via){ 0 };
	if (strcmp(r->args->via, "-") == 0)
		return FAIL_NONE;
	f = via_read_routes(read_word(r, r->args->via), out, &weighted, why);
	for (unsigned i = 0; i < out->n && f == FAIL_NONE; i++)
		if (!view_equal(out->routes[i].name, ROUTE_DIRECT) &&
		    !cluster_table_find(&r->routes, out->routes[i].name))
			f = refuse_unknown(r, out->routes[i].name, why);
	return f == FAIL_NONE ? read_choice(r, weighted, out, why) : f;
}

static bool is_ours(struct command_ctx *ctx, struct view domain)
{
	struct directory *d = ctx->host->directory(ctx->host);
	bool ours = false;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_DOMAINS) && !ours; i++)
		ours = view_equal(directory_record(d, DIRECTORY_DOMAINS, i)->name, domain);
	directory_unref(&d);
	return ours;
}

static enum fail read_domain(struct routing *r, const char *word, struct view *out, struct failure *why)
{
	struct view name = read_word(r, word), ascii, utf8;

	if (name.len > 1 && name.at[name.len - 1] == '.')
		name.len--; /* the trailing dot of a DNS name */
	*out = name;
	if (view_equal(name, VIA_OTHERS))
		return FAIL_NONE;
	if (cluster_table_find(&r->routes, name) || view_equal(name, ROUTE_DIRECT))
		return fail_with(why, FAIL_REFUSED,
				 "%.*s is a route, not a domain; write several routes without spaces: --via direct,ses",
				 VIEW_FMT(name));
	if (!domain_is_valid(name))
		return fail_with(why, FAIL_REFUSED, "'%s' is not a valid domain name", word);
	if (view_find(name, 0, '.') == name.len)
		command_err(r->ctx,
			    "note: this rule is for mail to @%.*s alone; give whole domains, such as %.*s.com\n",
			    VIEW_FMT(name), VIEW_FMT(name));
	if (address_domain_forms(name, &r->arena, &ascii, &utf8))
		*out = ascii;
	if (is_ours(r->ctx, *out))
		return fail_with(
			why, FAIL_REFUSED,
			"%s is a local domain, whose mail is not routed; specify destination domains, or senders with --from",
			word);
	return FAIL_NONE;
}

/* Writes the `n` rules, or removes them if `via` has no routes. */
static enum fail write_rules(struct routing *r, struct view table, const struct view *names, unsigned n,
			     const struct via *via, struct failure *why)
{
	struct buf edits;
	enum fail f = FAIL_NONE;

	buf_init(&edits, RECORD_LEN_MAX);
	if (via->n)
		via_put(via, &edits);
	for (unsigned i = 0; i < n && f == FAIL_NONE; i++)
		f = cluster_table_change(r->ctx->host, table, names[i], buf_view(&edits), why);
	buf_finish(&edits);
	return f;
}

static enum fail use(struct routing *r, struct failure *why)
{
	unsigned n = r->args->n ? (unsigned)r->args->n : 1;
	struct view *domains = arena_alloc(&r->arena, n * sizeof(domains[0]));
	struct via via;
	enum fail f = read_via(r, &via, why);

	domains[0] = VIA_OTHERS;
	for (int i = 0; i < r->args->n && f == FAIL_NONE; i++)
		f = read_domain(r, r->args->words[i], &domains[i], why);
	return f == FAIL_NONE ? write_rules(r, VIA_TABLE, domains, n, &via, why) : f;
}

/* A rule can still be removed after its domain. */
static enum fail read_sender(struct routing *r, struct view word, struct view *out, struct failure *why)
{
	const struct view name = sender_route_name(word, &r->arena), domain = sender_route_domain(name);
	struct view local_domain;

	if (name.len == 0 ||
	    (name.len > domain.len && !address_local_is_valid(view_sub(name, 0, name.len - domain.len - 1))) ||
	    view_starts(name, VIEW("*@")))
		return fail_with(why, FAIL_REFUSED,
				 "--from takes addresses or domains, such as ada@example.org,example.org, not '%s'",
				 arena_str(&r->arena, word));
	*out = name;
	if (cluster_table_find(&r->senders, name))
		return FAIL_NONE;
	return our_domain_find(r->ctx->host, arena_str(&r->arena, domain), &r->arena, &local_domain, why);
}

static enum fail use_for_senders(struct routing *r, struct failure *why)
{
	struct view *senders = arena_alloc(&r->arena, SENDERS_MAX * sizeof(senders[0]));
	struct view list = view_str(r->args->from);
	unsigned n = 0;
	struct via via;
	enum fail f = read_via(r, &via, why);

	while (f == FAIL_NONE && (n == 0 || list.len > 0)) {
		if (n == SENDERS_MAX)
			return fail_with(why, FAIL_REFUSED, "--from takes at most %u senders at once", SENDERS_MAX);
		f = read_sender(r, typed_trim(view_cut(&list, ',')), &senders[n++], why);
	}
	return f == FAIL_NONE ? write_rules(r, SENDER_VIA_TABLE, senders, n, &via, why) : f;
}

static int run_route_use(struct command_ctx *ctx, const struct command_args *args)
{
	if (!args->via)
		return command_usage(ctx, "specify the routes to use, such as --via direct or --via ses,direct");
	if (args->from && args->n > 0)
		return command_usage(
			ctx,
			"a rule is for recipient domains or for senders, not both; separate several senders with commas");
	return run(ctx, args, args->from ? use_for_senders : use);
}

COMMAND(route_use, "route use", HELP_OUTBOUND, NO_HOLDER,
	.run = run_route_use, .words = "[DOMAIN…]", .most = ROUTE_DOMAINS_MAX,
	.options = TAKES(OPTION_VIA, OPTION_CHOOSE, OPTION_ROUTE_FROM),
	.web = { WEB_ADMINS, .changes = true },
	.summary = "select the routes for some domains, or the default",
	.details = "If a route fails, the next is tried.  The route direct delivers to the domain's\n"
		   "MX hosts.  With --via -, the domains use the default routes again.\n"
		   "A rule for the recipient's domain precedes a rule for the sender (--from).");
