#include "replicate/hold_walk.h"

#include "mailbox/parts.h"

#include "lib/base/banned.h"

#define TEXT_MAX (256u << 10) /* bytes: a larger body is fetched with the attachments */

static struct hold_body describe(const struct message_piece *p, enum hold_want want)
{
	bool is_text = p->width == 0 && p->size <= TEXT_MAX;

	return (struct hold_body){ p->blob, p->size, is_text, want == HOLD_WHOLE || (want == HOLD_TEXT && is_text) };
}

static enum fail walk_bodies(struct source *s, const struct message *m, enum hold_want want, bool only_absent,
			     void (*each)(void *ctx, const struct hold_body *b), void *ctx, struct failure *why)
{
	struct message_piece whole = { .blob = m->blob, .size = m->size };
	struct piece_list pieces = { 0 };
	struct buf none;
	enum fail f = FAIL_NONE;

	buf_init(&none, OBJECT_LEN_MAX);
	if (!oid_is_none(&m->parts))
		f = content_open(s, &m->parts, &pieces, &none, why);
	for (size_t i = 0; f == FAIL_NONE && i < (pieces.n ? pieces.n : 1); i++) {
		struct hold_body b = describe(pieces.n ? &pieces.at[i] : &whole, want);

		if (b.size > 0 && !(only_absent && objstore_has(s->store, &b.id)))
			each(ctx, &b);
	}
	piece_list_finish(&pieces);
	buf_finish(&none);
	return f;
}

enum fail hold_each_absent(struct source *s, const struct message *m, enum hold_want want,
			   void (*each)(void *ctx, const struct hold_body *b), void *ctx, struct failure *why)
{
	return walk_bodies(s, m, want, true, each, ctx, why);
}

enum fail hold_each_body(struct source *s, const struct message *m, enum hold_want want,
			 void (*each)(void *ctx, const struct hold_body *b), void *ctx, struct failure *why)
{
	return walk_bodies(s, m, want, false, each, ctx, why);
}

enum fail hold_each_message(struct source *s, struct mailbox *mailbox,
			    enum fail (*each)(void *ctx, const struct message *m, struct failure *why), void *ctx,
			    struct failure *why)
{
	struct mailbox_cursor cursor;
	struct message m;
	enum fail f = mailbox_load(mailbox, s, why); /* so that FAIL_NOTFOUND below means the end */

	mailbox_seek_uid(mailbox, 1, &cursor);
	while (f == FAIL_NONE && mailbox_next(&cursor, s, &m, NULL, why) == FAIL_NONE)
		f = each(ctx, &m, why);
	return f;
}

int64_t hold_now_s(struct clock *clock, struct clock_trust *trust)
{
	return trust ? clock_trust_for_deadline(trust) : clock_unix_s(clock);
}
