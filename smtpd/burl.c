/* smtpd/burl.c - BURL (RFC 4468): a chunk of the message whose bytes come from a URL.
 *
 * The command ends as an empty BDAT does, once the host has answered.  Any failure breaks the transaction: pipelined
 * chunks may follow, and the message must not be sent with a gap. */
#include <assert.h>

#include "mime/url_request.h"
#include "smtpd/refusal.h"
#include "smtpd/reply.h"
#include "smtpd/session.h"

#include "lib/base/banned.h"

#define BURL_SYNTAX "501 5.5.4 syntax: BURL imap-url [LAST]"

static void break_transaction(struct smtp_session *s, const char *reply)
{
	smtp_report_all(s, reply, "");
	s->mail.broken = s->chunk_refusal = reply;
	if (s->mail.body.host)
		smtp_body_finish(&s->mail.body);
	s->state = SMTP_CHUNKS;
}

void smtp_burl_begin(struct smtp_session *s, struct view url)
{
	if (url.len == 0 || !s->user) {
		break_transaction(s, url.len == 0 ? BURL_SYNTAX : "530 5.7.0 BURL requires authentication");
		return;
	}
	s->mail.url = mem_str(url);
	s->mail.fetch = mem_alloc(sizeof(*s->mail.fetch));
	*s->mail.fetch = (struct url_request){
		.action = URL_SUBMIT, .user = view_str(s->user), .text = view_str(s->mail.url), .items = URL_BODY
	};
	s->mail.is_fetched = false;
	s->phase = SMTP_PHASE_FETCH;
	s->host->fetch_url(s->host, s, s->mail.fetch);
}

void smtp_session_fetched(struct smtp_session *s)
{
	assert(s->phase == SMTP_PHASE_FETCH && !s->mail.is_fetched);
	s->mail.is_fetched = true;
}

/* RFC 4468 6 */
static const char *reply_to_failure(enum fail result)
{
	switch (result) {
	case FAIL_REFUSED:
		return "554 5.7.0 URL authorization failed";
	case FAIL_NOTFOUND:
	case FAIL_CORRUPT:
		return "554 5.6.6 URL resolution failed";
	default:
		return "451 4.4.1 the content is not available now";
	}
}

void smtp_burl_answer(struct smtp_session *s)
{
	const struct url_request *r = s->mail.fetch;

	if (r->result == FAIL_NONE)
		smtp_body_take_chunk(&s->mail.body, buf_view(&r->content));
	else
		break_transaction(s, smtp_reply_in_words(&s->mail.arena, reply_to_failure(r->result), r->why.text));
	smtp_burl_end(s);
	s->phase = SMTP_PHASE_CHUNK;
}

void smtp_burl_end(struct smtp_session *s)
{
	if (s->mail.fetch)
		url_request_finish(s->mail.fetch);
	mem_free(s->mail.fetch);
	mem_free(s->mail.url);
	s->mail.fetch = NULL;
	s->mail.url = NULL;
}

void smtp_burl_note_dropped_line(struct smtp_session *s, struct view line)
{
	if (s->submission && s->mail.delivery.n > 0 && !s->mail.broken &&
	    view_starts_nocase(view_trim(line), VIEW("BURL")))
		break_transaction(s, BURL_SYNTAX);
}
