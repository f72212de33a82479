/* smtpd/transaction.c - a mail transaction, from MAIL to the last reply (RFC 5321 3.3 and 6.1, RFC 2033 4.2).
 *
 * Once all octets are there, the message becomes one blob with our trace fields before it, and the blob goes to the
 * host, for all recipients at once.  The host commits user by user, so it may succeed for some and not for others. LMTP
 * has a reply for each recipient and says just that.  SMTP has one reply for all:
 *
 * - 250 only if the message is durable for everybody.  A 250 with somebody left out would lose mail: we have taken the
 *   responsibility, and keep no queue that could try again or send a bounce.
 * - If anything may pass, or if some have the message and others never will, 4yz.  The client sends all of it again;
 * those who have the message get it twice, and at the next RCPT a recipient who is gone is refused by name.  Twice is
 * the lesser evil: a person can delete a copy, nobody can bring back what was never stored.
 * - 5yz only if nobody has it and nobody will. */
#include <assert.h>

#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "smtpd/complete.h"
#include "smtpd/refusal.h"
#include "smtpd/reply.h"
#include "smtpd/sender.h"
#include "smtpd/session.h"
#include "smtpd/trace.h"

#include "lib/base/banned.h"

#define TRACE_LEN_MAX    4096u /* octets; each part of it is bounded well below */
#define RECIPIENTS_FIRST 4u    /* elements; most messages have fewer recipients */
#define DSN_LEN_MAX      (SMTP_ORCPT_MAX + sizeof("SUCCESS,FAILURE,DELAY")) /* octets, of one recipient */

static bool charge(struct smtp_session *s, size_t octets)
{
	if (!s->host->room(s->host, (int64_t)octets))
		return false;
	s->mail.charged += octets;
	return true;
}

void smtp_transaction_begin(struct smtp_session *s, struct view reverse_path, const struct smtp_parameters *p)
{
	struct smtp_transaction *m = &s->mail;

	m->forgiven = 0;
	s->state = SMTP_MAIL;
	m->delivery.reverse_path = arena_copy(&m->arena, reverse_path);
	m->delivery.address = view_str(s->address);
	m->body_type = p->body;
	m->smtputf8 = p->smtputf8;
	m->size = p->size;
	if (!s->submission)
		return;
	m->delivery.ret = arena_copy(&m->arena, p->ret);
	m->delivery.envid = arena_copy(&m->arena, p->envid);
	m->delivery.release = p->hold_s ? clock_unix_s(s->clock) + (int64_t)p->hold_s : p->hold_until;
	m->delivery.hold_s = (int64_t)p->hold_s;
}

void smtp_transaction_end(struct smtp_session *s)
{
	struct smtp_transaction *m = &s->mail;

	if (m->body.host)
		smtp_body_finish(&m->body);
	smtp_burl_end(s);
	buf_finish(&m->conversion.converted);
	blob_unref(&m->delivery.message);
	mem_free(m->delivery.recipients);
	arena_finish(&m->arena);
	if (m->charged)
		s->host->room(s->host, -(int64_t)m->charged);
	*m = (struct smtp_transaction){ 0 };
	if (s->state != SMTP_NEW)
		s->state = SMTP_READY;
}

void smtp_transaction_refused(struct smtp_session *s)
{
	s->mail.forgiven = s->settings->recipients_max;
}

bool smtp_transaction_forgives(struct smtp_session *s)
{
	if (s->mail.forgiven == 0)
		return false;
	s->mail.forgiven--;
	return true;
}

bool smtp_transaction_add(struct smtp_session *s, struct view recipient, unsigned mailboxes,
			  const struct smtp_parameters *p)
{
	struct smtp_transaction *m = &s->mail;
	struct smtp_delivery *d = &m->delivery;

	if (d->n == m->recipients_room) {
		size_t more = m->recipients_room ? m->recipients_room : RECIPIENTS_FIRST;

		if (!charge(s, more * (sizeof(*d->recipients) + SMTP_PATH_MAX + (s->submission ? DSN_LEN_MAX : 0))))
			return false;
		m->recipients_room += more;
		d->recipients = mem_grow(d->recipients, m->recipients_room, sizeof(*d->recipients));
	}
	d->recipients[d->n] =
		(struct smtp_recipient){ .address = arena_copy(&m->arena, recipient), .result = FAIL_LATER };
	if (s->submission) {
		d->recipients[d->n].notify = arena_copy(&m->arena, p->notify);
		d->recipients[d->n].orcpt = arena_copy(&m->arena, p->orcpt);
	}
	d->n++;
	m->mailboxes += mailboxes;
	m->newest = mailboxes;
	return true;
}

void smtp_transaction_drop_newest(struct smtp_session *s)
{
	s->mail.delivery.n--;
	s->mail.mailboxes -= s->mail.newest;
}

void smtp_message_begin(struct smtp_session *s)
{
	struct smtp_transaction *m = &s->mail;
	bool is_lenient = s->submission || m->body_type == SMTP_BODY_BINARYMIME;

	smtp_body_init(&m->body, s->host, s->settings->message_max, is_lenient ? SMTP_BARE_KEPT : SMTP_BARE_REFUSED);
	m->body_since_ms = s->clock->steady_ms(s->clock);
}

const char *smtp_message_fault(const struct smtp_session *s)
{
	switch (s->mail.body.fault) {
	case SMTP_BODY_BARE:
		return "554 5.6.0 bare CR or bare LF: lines end in CRLF";
	case SMTP_BODY_TOO_LARGE:
		return "552 5.3.4 message too large";
	case SMTP_BODY_NO_ROOM:
		return smtp_reply_of(FAIL_FULL);
	case SMTP_BODY_SOUND:
		break;
	}
	return NULL;
}

static void put_trace(struct smtp_session *s, struct buf *head)
{
	struct smtp_delivery *d = &s->mail.delivery;
	struct smtp_trace trace = {
		.reverse_path = d->reverse_path,
		.recipient = d->n == 1 ? d->recipients[0].address : VIEW_NONE,
		.client = s->submission ? VIEW_NONE : view_str(s->client),
		.client_address = s->submission ? VIEW_NONE : view_str(s->address),
		.hostname = view_str(s->settings->hostname),
		.id = d->id,
		.lmtp = s->lmtp,
		.extended = s->extended,
		.secure = s->secure,
		.authenticated = s->user != NULL,
		.utf8 = s->mail.smtputf8,
		.http = s->by_http,
		.unix_s = clock_unix_s(s->clock),
	};

	d->client = view_str(s->client);
	d->own_len = smtp_trace_put(head, &trace);
}

/* Makes a message of what a mail program handed in. */
static void complete(struct smtp_session *s, struct buf *head)
{
	struct smtp_transaction *m = &s->mail;
	const struct smtp_delivery *d = &m->delivery;
	struct smtp_completion missing = {
		.from = smtp_sender_own_address(s),
		.id = d->id,
		.hostname = view_str(s->settings->hostname),
		.unix_s = clock_unix_s(s->clock),
	};

	smtp_complete_hide(&m->body.octets);
	smtp_complete_put(head, buf_view(&m->body.octets), &missing);
}

struct view smtp_transaction_id(struct smtp_session *s)
{
	uint8_t octets[SMTP_ID_LEN / 2];
	struct buf hex;

	if (s->mail.delivery.id.len > 0)
		return s->mail.delivery.id;
	s->rng->fill(s->rng, octets, sizeof(octets));
	buf_init(&hex, SMTP_ID_LEN);
	buf_hex(&hex, view_of(octets, sizeof(octets)));
	memcpy(s->mail.id, hex.at, SMTP_ID_LEN);
	buf_finish(&hex);
	s->mail.delivery.id = s->mail.delivery.trace_id = view_str(s->mail.id);
	return s->mail.delivery.id;
}

/* The body's memory goes as soon as the blob has its octets.  False if the host is short of memory. */
static bool make_blob(struct smtp_session *s)
{
	struct smtp_transaction *m = &s->mail;
	struct buf head;
	bool room;

	(void)smtp_transaction_id(s);
	buf_init(&head, TRACE_LEN_MAX);
	put_trace(s, &head);
	if (s->submission)
		complete(s, &head);
	else if (!s->lmtp && smtp_complete_is_bare_text(buf_view(&m->body.octets)))
		buf_puts(&head, "\r\n");
	assert(buf_fits(&head));
	m->delivery.added_len = head.len;
	room = charge(s, head.len);
	if (room) {
		m->delivery.message = blob_create2(buf_view(&head), buf_view(&m->body.octets));
		m->charged += m->body.octets.max; /* the copy takes over the body's reservation */
		m->body.octets.max = 0;
	}
	buf_finish(&head);
	smtp_body_finish(&m->body);
	return room;
}

void smtp_message_refuse(struct smtp_session *s, const char *refusal)
{
	smtp_report_all(s, refusal, "");
	smtp_log(s, LOG_INFO, "smtp-message-refused", "reply", view_str(refusal));
	if (refusal[0] == '5')
		smtp_note_refused_message(s);
	s->refusal = refusal;
	s->answered = 0;
	s->phase = SMTP_PHASE_ANSWER;
}

/* Applies the outcome of the conversion.  Returns the reply that refuses the message, or NULL. */
static const char *apply_conversion(struct smtp_session *s)
{
	struct smtp_conversion *c = &s->mail.conversion;

	switch (c->outcome) {
	case SMTP_CONVERSION_DONE:
		smtp_body_replace(&s->mail.body, &c->converted);
		return smtp_message_fault(s);
	case SMTP_CONVERSION_FAILED:
		return smtp_reply_in_words(&s->mail.arena, buf_fits(&c->converted) ? "554 5.6.5 " : "552 5.3.4 ",
					   c->why.text);
	case SMTP_CONVERSION_NO_HELPER:
		return smtp_reply_of(FAIL_LATER);
	case SMTP_CONVERSION_NO_MEMORY:
		return smtp_reply_of(FAIL_FULL);
	case SMTP_CONVERSION_NOT_NEEDED:
		break;
	}
	return NULL;
}

/* Refuses the message, or passes it to the host.  `fault`: the reply, if it is already known to be refused. */
static void conclude(struct smtp_session *s, const char *fault)
{
	if (!fault && smtp_body_count_received(&s->mail.body, SMTP_RECEIVED_MAX + 1) > SMTP_RECEIVED_MAX)
		fault = "554 5.4.6 too many Received header fields: mail loop detected";
	if (!fault && s->submission)
		fault = smtp_sender_check_header(s);
	if (!fault && !make_blob(s))
		fault = smtp_reply_of(FAIL_FULL);
	if (fault) {
		smtp_message_refuse(s, fault);
		return;
	}
	s->phase = SMTP_PHASE_DELIVER;
	s->delivered = false;
	if (s->submission)
		s->host->submit(s->host, s, &s->mail.delivery);
	else
		s->host->deliver(s->host, s, &s->mail.delivery);
}

void smtp_message_converted(struct smtp_session *s)
{
	const char *fault = apply_conversion(s);

	buf_finish(&s->mail.conversion.converted);
	conclude(s, fault);
}

static void begin_conversion(struct smtp_session *s)
{
	struct smtp_conversion *c = &s->mail.conversion;

	smtp_complete_drop_bom(&s->mail.body.octets);
	c->message = buf_view(&s->mail.body.octets);
	buf_init(&c->converted, MESSAGE_LEN_MAX);
	if (s->host->convert && (c->message.len > SMTP_CONVERSION_INLINE_MAX || smtp_conversion_memory(c) > 0)) {
		s->phase = SMTP_PHASE_CONVERT;
		s->host->convert(s->host, c);
		return;
	}
	if (smtp_conversion_memory(c) > 0)
		smtp_conversion_run(c);
	smtp_message_converted(s);
}

void smtp_message_complete(struct smtp_session *s)
{
	const char *fault = smtp_message_fault(s);

	if (!fault && s->submission) /* first: a bare CR may hide a From or Bcc field */
		begin_conversion(s);
	else
		conclude(s, fault);
}

/* What one reply can say of all recipients; NULL: everybody has the message. */
static const char *summary(const struct smtp_delivery *d)
{
	const char *passing = NULL, *lasting = NULL;
	size_t stored = 0;

	for (size_t i = 0; i < d->n; i++) {
		const char *reply = smtp_reply_of(d->recipients[i].result);

		stored += d->recipients[i].result == FAIL_NONE;
		if (reply[0] == '4' && !passing)
			passing = reply;
		if (reply[0] == '5' && !lasting)
			lasting = reply;
	}
	if (stored == d->n)
		return NULL;
	if (passing || stored == 0)
		return passing ? passing : lasting;
	return "451 4.3.0 not stored for all recipients, try again later";
}

static void log_result(const struct smtp_session *s, const struct smtp_recipient *r)
{
	struct log_line l;
	bool stored = r->result == FAIL_NONE;

	smtp_log_begin(s, &l, stored ? LOG_INFO : LOG_WARN, stored ? "smtp-accepted" : "smtp-not-stored");
	log_view(&l, "id", s->mail.delivery.id);
	log_view(&l, "from", s->mail.delivery.reverse_path);
	log_view(&l, "to", r->address);
	log_number(&l, "octets", s->mail.delivery.message->len);
	if (!stored) {
		log_text(&l, "class", fail_name(r->result));
		log_text(&l, "error", r->why.text);
	}
	smtp_log_end(s, &l);
}

static const char *reply_for_one(struct smtp_session *s, size_t i)
{
	const struct smtp_delivery *d = &s->mail.delivery;
	const char *reply = smtp_reply_of(d->recipients[i].result);

	if (!d->notice || d->recipients[i].result != FAIL_REFUSED)
		return reply;
	return smtp_reply_in_words(&s->mail.arena, reply, d->notice);
}

static void report_not_stored(struct smtp_session *s)
{
	const struct smtp_delivery *d = &s->mail.delivery;
	struct smtp_refused *to = NULL;
	size_t n = 0;

	for (size_t i = 0; i < d->n; i++) {
		const struct smtp_recipient *r = &d->recipients[i];

		if (r->result == FAIL_NONE)
			continue;
		if (!to)
			to = arena_alloc(&s->mail.arena, d->n * sizeof(to[0]));
		to[n++] = (struct smtp_refused){ r->address, s->refusal ? s->refusal : reply_for_one(s, i), r->why.text };
	}
	if (n > 0)
		smtp_report(s, to, n);
}

void smtp_message_answered(struct smtp_session *s)
{
	const struct smtp_delivery *d = &s->mail.delivery;

	for (size_t i = 0; i < d->n; i++) {
		log_result(s, &d->recipients[i]);
		if (d->recipients[i].result == FAIL_NONE)
			smtp_forgive(s);
	}
	s->refusal = s->lmtp ? NULL : summary(d);
	if (s->refusal && d->notice)
		s->refusal = smtp_reply_in_words(&s->mail.arena, s->refusal, d->notice);
	report_not_stored(s);
	s->answered = 0;
	s->phase = SMTP_PHASE_ANSWER;
}

static void answer_one(struct smtp_session *s, size_t i)
{
	if (s->refusal)
		smtp_reply(s, s->refusal);
	else if (s->lmtp)
		smtp_reply(s, reply_for_one(s, i));
	else
		smtp_reply_about(s, "250 2.0.0 stored as ", s->mail.id);
}

void smtp_message_answer(struct smtp_session *s)
{
	size_t replies = s->lmtp ? s->mail.delivery.n : 1;

	if (s->answered < replies)
		answer_one(s, s->answered++);
	if (s->answered < replies)
		return;
	smtp_transaction_end(s);
	s->phase = SMTP_PHASE_COMMAND;
}
