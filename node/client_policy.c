#include "node/client_policy.h"

#include "node/client_address.h"
#include "node/dnsbl_health.h"
#include "node/greylist.h"
#include "replicate/cluster/bans.h"

#include "lib/base/banned.h"

struct stranger {
	struct conf *conf;
	struct network network;
	int64_t now_s;
};

static bool overlaps_any(const struct network *n, const struct network *others, unsigned n_others)
{
	for (unsigned i = 0; i < n_others; i++)
		if (network_overlaps(n, &others[i]))
			return true;
	return false;
}

static void end(struct stranger *s)
{
	conf_unref(&s->conf);
}

bool client_is_balancer(const struct conf *conf, struct view address)
{
	struct network network;

	return conf->balancers.n_trusted > 0 &&
	       (view_equal(address, VIEW("0.0.0.0")) ||
		(client_address_read(address, &network) && conf_balancers_has_address(&conf->balancers, &network)));
}

/* False: the client is exempt from the policy. */
static bool begin(struct node *n, struct view address, struct stranger *out)
{
	if (!client_address_read(address, &out->network))
		return false;
	out->conf = node_conf(n);
	out->now_s = clock_unix_s(n->clock);
	if (!network_has_loopback(&out->network) && !client_is_balancer(out->conf, address) &&
	    !overlaps_any(&out->network, out->conf->trusted, out->conf->n_trusted))
		return true;
	end(out);
	return false;
}

bool strangers_are_banned(struct node *n, struct view address)
{
	struct stranger s;
	bool banned;

	if (!begin(n, address, &s))
		return false;
	banned = bans_find(n->facts, &s.network, s.now_s, NULL);
	end(&s);
	return banned;
}

void strangers_note_login(struct node *n, struct view address)
{
	struct stranger s;

	if (!begin(n, address, &s))
		return;
	bans_note_login(n->facts, &s.network, s.now_s);
	end(&s);
}

/* `cause` may be NULL. */
static void log_about(const char *event, const struct network *network, const char *cause, const char *key,
		      uint64_t number)
{
	struct log_line line;
	struct buf text;

	buf_init(&text, SIZE_MAX);
	network_put(&text, network);
	log_begin(&line, LOG_WARN, event);
	log_view(&line, "address", buf_view(&text));
	if (cause)
		log_text(&line, "cause", cause);
	log_number(&line, key, number);
	log_end(&line);
	buf_finish(&text);
}

static void note(struct node *n, struct view address, enum ban_counter what)
{
	struct stranger s;
	struct ban ban;

	if (!begin(n, address, &s))
		return;
	if (bans_note(n->facts, &n->id, what, &s.network,
		      what == BAN_COUNTER_PASSWORDS ? s.conf->strangers.wrong_passwords
						    : s.conf->strangers.refused_mail,
		      s.now_s, &ban))
		log_about("banned", &ban.network, ban.cause, "seconds", (uint64_t)(ban.until_s - s.now_s));
	end(&s);
}

void strangers_note_wrong_password(struct node *n, struct view address)
{
	note(n, address, BAN_COUNTER_PASSWORDS);
}

void strangers_note_refusal(struct node *n, struct view address)
{
	note(n, address, BAN_COUNTER_REFUSED);
}

void strangers_note_message(struct node *n, struct view address)
{
	struct stranger s;
	uint64_t count;

	if (!begin(n, address, &s))
		return;
	count = bans_count(n->facts, &n->id, BAN_COUNTER_MESSAGES, &s.network, 1, s.now_s);
	if (count == s.conf->strangers.messages)
		log_about("messages-limited", &s.network, NULL, "messages", count);
	end(&s);
}

bool strangers_send_too_much(struct node *n, struct view address)
{
	struct stranger s;
	bool too_much;

	if (!begin(n, address, &s))
		return false;
	too_much = s.conf->strangers.messages > 0 && bans_count(n->facts, &n->id, BAN_COUNTER_MESSAGES, &s.network, 0,
								s.now_s) >= s.conf->strangers.messages;
	end(&s);
	return too_much;
}

/* DNS lists and greylisting. --------------------------------------------------------------------------------------- */

void strangers_look_up(struct node *n, const struct dns_source *dns, struct view address, struct arena *arena,
		       struct score *score)
{
	struct stranger s;
	struct view client;

	if (!begin(n, address, &s))
		return;
	client = view_of(s.network.at, sizeof(s.network.at));
	if (network_is_ipv4(&s.network))
		client = view_from(client, 12);
	for (unsigned i = 0; i < s.conf->strangers.n_lists; i++) {
		const struct dnsbl_list *list = &s.conf->strangers.lists[i];

		list_health_note(n->list_health, list->zone, dnsbl_check(dns, client, list, arena, score));
	}
	end(&s);
}

bool strangers_must_wait(struct node *n, struct view address, struct view proven, const struct smtp_delivery *d)
{
	struct greylist_mail mail = {
		.proven = proven, .sender = d->reverse_path, .recipients = d->recipients, .n = d->n
	};
	struct stranger s;
	bool waits;

	if (!begin(n, address, &s))
		return false;
	mail.client = s.network;
	waits = s.conf->strangers.greylist_ms > 0 &&
		greylist_defers(n->facts, &mail, s.conf->strangers.greylist_ms / 1000, s.now_s);
	end(&s);
	return waits;
}
