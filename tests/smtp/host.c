#include "host.h"

#include <assert.h>

#include "lib/base/banned.h"

static int64_t unix_ms(struct clock *c)
{
	struct host *h = (struct host *)((char *)c - offsetof(struct host, clock));

	return HOST_START_UNIX_S * INT64_C(1000) + h->now_ms;
}

static int64_t steady_ms(struct clock *c)
{
	struct host *h = (struct host *)((char *)c - offsetof(struct host, clock));

	return 1000000 + h->now_ms;
}

static struct host_user *find_user(struct host *h, struct view address)
{
	for (size_t i = 0; i < h->n_users; i++)
		if (view_equal_nocase(address, view_str(h->users[i].address)))
			return &h->users[i];
	return NULL;
}

static enum fail recipient(struct smtp_host *host, struct view address, unsigned *mailboxes, struct failure *why)
{
	struct host *h = (struct host *)host;
	const struct host_user *user = find_user(h, address);

	*mailboxes = user ? user->mailboxes : 1;
	if (user)
		return user->at_rcpt ? fail_with(why, user->at_rcpt, "as the test wants it") : FAIL_NONE;
	if (h->everybody)
		return FAIL_NONE;
	if (view_search(address, 0, VIEW("@example.org")) != SIZE_MAX)
		return fail_with(why, FAIL_NOTFOUND, "no such user");
	return fail_with(why, FAIL_REFUSED, "not our domain");
}

static void answer_weighed(struct host *h)
{
	struct smtp_session *s = h->waiting;

	h->waiting = NULL;
	h->weighs = false;
	smtp_session_weighed(s, h->full);
}

static void weigh(struct smtp_host *host, struct smtp_session *s, struct view address, uint64_t octets)
{
	struct host *h = (struct host *)host;
	const struct host_user *user = find_user(h, address);
	bool limited = user && user->room != UINT64_MAX;

	assert(!h->waiting);
	h->waiting = s;
	h->weighs = true;
	h->full = limited && (octets ? octets : 1) > user->room;
	if (!h->deferred || !limited) /* as a node, which looks only where there is a limit */
		answer_weighed(h);
}

static void put_given(struct buf *b, struct view v)
{
	buf_putc(b, ' ');
	buf_put(b, v.len ? v : VIEW("-"));
}

static char *describe(const struct smtp_delivery *d)
{
	struct buf b;
	char *text;

	buf_init(&b, SIZE_MAX);
	buf_put(&b, d->user);
	put_given(&b, d->ret);
	put_given(&b, d->envid);
	for (size_t i = 0; i < d->n; i++) {
		buf_putc(&b, ',');
		put_given(&b, d->recipients[i].notify);
		put_given(&b, d->recipients[i].orcpt);
	}
	text = mem_str(buf_view(&b));
	buf_finish(&b);
	return text;
}

static void store(struct host *h, const struct smtp_delivery *d, const struct buf *recipients)
{
	struct stored *m = mem_zalloc(sizeof(*m));

	m->reverse_path = mem_str(d->reverse_path);
	m->recipients = mem_str(buf_view(recipients));
	m->submitted = d->user.len ? describe(d) : NULL;
	m->own_len = d->own_len;
	m->len = d->message->len;
	m->octets = mem_str(view_of(d->message->at, d->message->len));
	*h->last = m;
	h->last = &m->next;
	h->n_stored++;
}

static void deliver(struct smtp_host *host, struct smtp_session *s, struct smtp_delivery *d)
{
	struct host *h = (struct host *)host;

	assert(!h->waiting && d->n > 0 && d->message);
	h->waiting = s;
	h->delivery = d;
	h->deliveries++;
	if (!h->deferred)
		host_answer(h);
}

static enum fail sender(struct smtp_host *host, struct smtp_sender *who, struct failure *why)
{
	const struct host_user *as = find_user((struct host *)host, who->address);

	if (who->login.len == 0)
		return fail_with(why, FAIL_NOTFOUND, "nobody has logged in");
	who->own_address = arena_copy(who->arena, who->login);
	who->is_local = view_equal(view_from(who->address, view_find(who->address, 0, '@')), VIEW("@example.org"));
	if (who->address.len > 0 && !view_equal(who->address, who->login) &&
	    !(as && as->owner && view_equal(who->login, view_str(as->owner))))
		return fail_with(why, FAIL_REFUSED, "you cannot send as %.*s; as the test wants it",
				 VIEW_FMT(who->address));
	who->user = arena_copy(who->arena, who->login);
	return FAIL_NONE;
}

static void answer_login(struct host *h)
{
	struct smtp_session *s = h->waiting;
	char *user = h->login_user;

	h->waiting = NULL;
	h->login = false;
	h->login_user = NULL;
	smtp_session_authenticated(s, h->login_result, view_str(user));
	mem_free(user);
}

static void decide(struct host *h, struct smtp_session *s, struct view name, bool right)
{
	assert(!h->waiting);
	h->waiting = s;
	h->login = true;
	h->login_user = mem_str(name);
	h->login_result = h->logins_fail ? h->logins_fail : right ? FAIL_NONE : FAIL_REFUSED;
	if (!h->deferred)
		answer_login(h);
}

static void login(void *host, struct view name, struct view password)
{
	struct host *h = (struct host *)host;
	const struct host_user *user = find_user(h, name);

	decide(h, h->session, user ? view_str(user->address) : name,
	       user && user->password && view_equal(password, view_str(user->password)));
}

static void scram_keys(void *host, struct view name, struct scram_keys *out)
{
	const struct host_user *user = find_user((struct host *)host, name);
	static const uint8_t salt[] = "sixteen octets..";

	scram_derive(user && user->password ? view_str(user->password) : VIEW("nobody's"), salt, SCRAM_ITERATIONS, out, NULL);
}

static void scram_done(void *host, struct view name, const uint8_t *client_key)
{
	struct host *h = (struct host *)host;
	const struct host_user *user = find_user(h, name);

	decide(h, h->session, user ? view_str(user->address) : name, client_key && user);
}

bool host_answer(struct host *h)
{
	struct smtp_session *s = h->waiting;
	struct smtp_delivery *d = h->delivery;
	struct buf who;

	if (!s)
		return false;
	if (h->login) {
		answer_login(h);
		return true;
	}
	if (h->weighs) {
		answer_weighed(h);
		return true;
	}
	buf_init(&who, SIZE_MAX);
	for (size_t i = 0; i < d->n; i++) {
		struct smtp_recipient *r = &d->recipients[i];
		const struct host_user *user = find_user(h, r->address);

		r->result = user ? user->at_delivery : FAIL_NONE;
		if (r->result != FAIL_NONE)
			(void)fail_with(&r->why, r->result, "as the test wants it");
		if (r->result != FAIL_NONE)
			continue;
		buf_put(&who, r->address);
		buf_putc(&who, ' ');
	}
	if (who.len)
		store(h, d, &who);
	buf_finish(&who);
	h->waiting = NULL;
	h->delivery = NULL;
	smtp_session_delivered(s);
	return true;
}

static bool room(struct smtp_host *host, int64_t octets)
{
	struct host *h = (struct host *)host;

	if (octets > 0 && octets > h->room_left)
		return false;
	h->room_left -= octets;
	h->room_held += octets;
	assert(h->room_held >= 0);
	return true;
}

void host_init(struct host *h)
{
	*h = (struct host){
		.smtp = { .recipient = recipient,
			  .weigh = weigh,
			  .deliver = deliver,
			  .room = room,
			  .sender = sender,
			  .submit = deliver,
			  .auth = { h, login, NULL, scram_keys, scram_done } },
		.clock = { .unix_ms = unix_ms, .steady_ms = steady_ms },
		.room_left = INT64_C(1) << 30,
	};
	h->last = &h->first;
}

void host_finish(struct host *h)
{
	assert(h->room_held == 0);
	while (h->first) {
		struct stored *m = h->first;

		h->first = m->next;
		mem_free(m->reverse_path);
		mem_free(m->recipients);
		mem_free(m->submitted);
		mem_free(m->octets);
		mem_free(m);
	}
	for (size_t i = 0; i < h->n_users; i++) {
		mem_free(h->users[i].address);
		mem_free(h->users[i].password);
		mem_free(h->users[i].owner);
	}
	mem_free(h->login_user);
}

struct host_user *host_user(struct host *h, struct view address)
{
	struct host_user *user = find_user(h, address);

	if (user)
		return user;
	assert(h->n_users < HOST_USERS_MAX);
	user = &h->users[h->n_users++];
	*user = (struct host_user){ .address = mem_str(address), .mailboxes = 1, .room = UINT64_MAX };
	return user;
}

const struct stored *host_stored(const struct host *h, size_t n)
{
	const struct stored *m = h->first;

	while (m && --n)
		m = m->next;
	return m;
}
