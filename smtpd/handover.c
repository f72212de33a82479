/* smtpd/handover.c - both ends of a session that moves to another node (handover.h). */
#include "smtpd/handover.h"

#include <assert.h>

#include "smtpd/reply.h"
#include "smtpd/session.h"

#include "lib/base/banned.h"

#define UNAVAILABLE "421 4.4.1 the server with the sender's account is not available, try again later"

void smtp_session_set_placer(struct smtp_session *s, smtp_placer *placer)
{
	s->placer = placer;
}

bool smtp_mail_stays(struct smtp_session *s)
{
	const struct view user = s->user ? view_str(s->user) : s->mail.delivery.user;
	const struct smtp_handover state = { user, s->client, s->user != NULL, s->extended, s->secure };
	const enum smtp_place place = s->placer ? s->placer(s->host, &state) : SMTP_HERE;

	if (place == SMTP_ELSEWHERE)
		s->phase = SMTP_PHASE_HANDOVER;
	else if (place == SMTP_NOWHERE)
		smtp_reply(s, UNAVAILABLE);
	return place == SMTP_HERE;
}

void smtp_session_handover_failed(struct smtp_session *s, struct buf *out)
{
	assert(s->phase == SMTP_PHASE_HANDOVER);
	s->out = out;
	smtp_reply(s, UNAVAILABLE);
	s->out = NULL;
}

void smtp_session_take_over(struct smtp_session *s, const struct smtp_handover *state)
{
	assert(s->state == SMTP_NEW && !s->user);
	s->user = state->is_logged_in ? mem_str(state->user) : NULL;
	s->client = mem_str(view_str(state->client));
	s->extended = state->extended;
	s->secure = state->secure;
	s->is_taken_over = true;
	s->state = SMTP_READY;
}
