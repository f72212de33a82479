/* Checks what clients see during a history: no UID names two messages, and a request for changes returns them all. */
#include "world_state.h"

#include <stdio.h>

#include "lib/base/array.h"
#include "mailbox/past_uids.h"
#include "mailbox/state.h"
#include "mailbox/uid_ranges.h"
#include "mailbox/vanished.h"

#include "lib/base/banned.h"

#define LAG_CHANGES 6u /* that a lagging client sees before it stores the HIGHESTMODSEQ again */

struct box *box_of(struct world *w, const struct mailbox_info *info)
{
	struct box *b;

	for (unsigned i = 0; i < w->n_boxes; i++) {
		if (guid_equal(&w->boxes[i].id, &info->id)) {
			if (w->boxes[i].uidvalidity != info->uidvalidity)
				BREAK(w, "P1: UIDVALIDITY of %.*s changed", VIEW_FMT(info->name));
			return &w->boxes[i];
		}
		if (w->boxes[i].uidvalidity == info->uidvalidity)
			BREAK(w, "P1: two mailboxes have UIDVALIDITY %u", info->uidvalidity);
	}
	if (w->n_boxes == BOXES_MAX) {
		BREAK(w, "too many mailboxes for this test");
		return &w->boxes[0];
	}
	b = &w->boxes[w->n_boxes++];
	b->id = info->id;
	b->uidvalidity = info->uidvalidity;
	for (unsigned i = 0; i <= WORLD_NODES; i++)
		b->shown[i].uidnext = 1;
	return b;
}

static uint64_t flags_of(const struct message *m)
{
	struct view rest = m->keywords;
	uint64_t hash = m->flags;
	struct keyword k;

	while (keyword_next(&rest, &k)) {
		uint64_t word = 1469598103934665603u;

		for (size_t i = 0; i < k.len; i++)
			word = (word ^ ascii_lower(k.at[i])) * 1099511628211u;
		hash += word; /* the order of spellings does not matter */
	}
	return hash;
}

static void check_name(struct world *w, struct box *b, const struct message *m)
{
	if (m->uid >= b->n_names) {
		size_t n = m->uid + 64;

		b->names = mem_grow(b->names, n, sizeof(b->names[0]));
		memset(b->names + b->n_names, 0, (n - b->n_names) * sizeof(b->names[0]));
		b->n_names = n;
	}
	if (guid_is_none(&b->names[m->uid].guid))
		b->names[m->uid] = (struct named){ m->guid, m->blob };
	else if (!guid_equal(&b->names[m->uid].guid, &m->guid) || !oid_equal(&b->names[m->uid].blob, &m->blob))
		BREAK(w, "P1: UID %u names two messages", m->uid);
}

static const struct seen_message *find_shown(const struct shown *s, uint32_t uid)
{
	for (size_t i = 0; i < s->n; i++)
		if (s->at[i].uid == uid)
			return &s->at[i];
	return NULL;
}

struct counts {
	uint32_t messages, unseen, deleted;
	uint64_t octets;
};

static void check_counts(struct world *w, const struct mailbox_info *info, const struct counts *c)
{
	if (c->messages != info->messages || c->unseen != info->unseen || c->deleted != info->deleted ||
	    c->octets != info->octets)
		BREAK(w, "the counts of %.*s are wrong: %u messages, counted %u", VIEW_FMT(info->name), info->messages,
		      c->messages);
}

static void tell_deleted(struct world *w, struct mailbox *m)
{
	struct mailbox *deleted = NULL;
	struct mailbox_cursor c;
	struct message msg;

	if (mailbox_deleted(m, &w->memory.source, &deleted, NULL) != FAIL_NONE)
		return;
	mailbox_seek_uid(deleted, 1, &c);
	while (mailbox_next(&c, &w->memory.source, &msg, NULL, NULL) == FAIL_NONE)
		printf(" (%u=%02x%02x x%u.%u%s)", msg.uid, msg.guid.at[0], msg.guid.at[1], (unsigned)msg.deleted.clock,
		       msg.deleted.lane, msg.size ? "" : " name");
}

/* Prints each state as it is reached, for debugging. */
static void tell(struct world *w, unsigned i, struct home *h)
{
	struct deleted_mailboxes *mailboxes = NULL;
	struct buf text;
	enum object_type type;
	struct view rest;

	buf_init(&text, COMMIT_LEN_MAX);
	if (w->memory.source.read(&w->memory.source, home_commit(h), &type, &text, NULL) == FAIL_NONE) {
		rest = view_from(buf_view(&text), view_search(buf_view(&text), 0, VIEW("\n\n")) + 2);
		rest = view_cut(&rest, '\n');
		printf("%u: %llu.%u %.*s\n", i, (unsigned long long)modseq_clock(h->modseq), modseq_tag(h->modseq),
		       VIEW_FMT(rest));
	}
	for (unsigned k = 0; k < home_mailboxes(h, ONLY_MAIL); k++) {
		struct mailbox *m = NULL;
		struct mailbox_cursor c;
		struct message msg;
		const struct pending *p = NULL;

		if (home_mailbox(h, &w->memory.source, k, &m, NULL) != FAIL_NONE ||
		    mailbox_pending(m, &w->memory.source, &p, NULL) != FAIL_NONE ||
		    !(mailbox_info(m)->messages + p->n + mailbox_info(m)->deleted_mail.since))
			continue;
		printf("\t%.*s %02x%02x:", VIEW_FMT(mailbox_info(m)->name), mailbox_info(m)->id.at[0],
		       mailbox_info(m)->id.at[1]);
		mailbox_seek_uid(m, 1, &c);
		while (mailbox_next(&c, &w->memory.source, &msg, NULL, NULL) == FAIL_NONE)
			printf(" %u=%02x%02x@%u.%u", msg.uid, msg.guid.at[0], msg.guid.at[1],
			       (unsigned)msg.origin.clock, msg.origin.lane);
		for (size_t n = 0; n < p->n; n++) {
			pending_message(&p->at[n], &msg);
			printf(" -=%02x%02x@%u.%u", msg.guid.at[0], msg.guid.at[1], (unsigned)msg.origin.clock,
			       msg.origin.lane);
		}
		tell_deleted(w, m);
		printf("\n");
	}
	if (home_deleted(h, &w->memory.source, &mailboxes, NULL) != FAIL_NONE)
		return;
	for (unsigned k = 0; k < deleted_mailboxes_count(mailboxes); k++) {
		struct mailbox *m = NULL;
		int64_t time;

		if (deleted_mailbox(mailboxes, k, &w->memory.source, &m, &time, NULL) != FAIL_NONE)
			continue;
		printf("\tdeleted %.*s %02x%02x:", VIEW_FMT(mailbox_info(m)->name), mailbox_info(m)->id.at[0],
		       mailbox_info(m)->id.at[1]);
		tell_deleted(w, m);
		printf("\n");
	}
	deleted_mailboxes_destroy(&mailboxes);
	buf_finish(&text);
}

/* Deleted mail. ---------------------------------------------------------------------------------------------------- */

struct mailbox *deleted_of(struct world *w, struct mailbox *m)
{
	struct mailbox *deleted = NULL;

	if (mailbox_deleted(m, &w->memory.source, &deleted, NULL) != FAIL_NONE)
		BREAK(w, "deleted mail of %.*s cannot be read", VIEW_FMT(mailbox_info(m)->name));
	return deleted;
}

static void check_deleted(struct world *w, struct mailbox *m)
{
	const struct mailbox_deleted *mail = &mailbox_info(m)->deleted_mail;
	struct mailbox *deleted = deleted_of(w, m);
	struct mailbox_cursor c;
	struct message msg;
	uint64_t octets = 0;

	if (!deleted)
		return;
	mailbox_seek_uid(deleted, 1, &c);
	while (mailbox_next(&c, &w->memory.source, &msg, NULL, NULL) == FAIL_NONE) {
		octets += msg.size;
		if (msg.deleted.clock == 0 || msg.deleted_time < mail->oldest || mail->oldest == 0)
			BREAK(w, "UID %u of %.*s was deleted before the oldest", msg.uid,
			      VIEW_FMT(mailbox_info(m)->name));
	}
	if (octets != mail->octets)
		BREAK(w, "deleted mail of %.*s has %llu octets, counted %llu", VIEW_FMT(mailbox_info(m)->name),
		      (unsigned long long)mail->octets, (unsigned long long)octets);
}

/* Checks that names alone tell a client that has seen `was` which UIDs have vanished, wherever they are said to. */
static void check_vanished(struct world *w, struct mailbox *m, const struct shown *was, const struct shown *is)
{
	const struct mailbox_deleted *mail = &mailbox_info(m)->deleted_mail;
	struct mailbox *deleted = deleted_of(w, m);
	struct uid_range named = { 1, 0 };

	if (!deleted)
		return;
	if (vanished_range_with_tombstones(m, &w->memory.source, was->modseq, &named, NULL) != FAIL_NONE ||
	    (mail->since > 0 && was->modseq >= mail->since && (named.first != 1 || named.last != UID_LAST)))
		BREAK(w, "the names of %.*s are not used", VIEW_FMT(mailbox_info(m)->name));
	for (size_t i = 0; i < was->n; i++) {
		struct message msg;

		if (named.first <= was->at[i].uid && was->at[i].uid <= named.last && !find_shown(is, was->at[i].uid) &&
		    (mailbox_message(deleted, &w->memory.source, was->at[i].uid, &msg, NULL) != FAIL_NONE ||
		     msg.modseq <= was->modseq))
			BREAK(w, "UID %u vanished from %.*s without a name", was->at[i].uid,
			      VIEW_FMT(mailbox_info(m)->name));
	}
}

static void learn_uids(struct lagging *client, const struct shown *shown)
{
	for (size_t i = 0; i < shown->n; i++) {
		ARRAY_RESERVE(client->uids, client->n, client->capacity, 16);
		client->uids[client->n++] = (struct uid_range){ shown->at[i].uid, shown->at[i].uid };
	}
	client->n = uid_ranges_normalize(client->uids, client->n);
}

/* A history that lacks every fourth commit. */
struct holed_history {
	struct source source; /* first: it is cast back */
	struct source *whole;
};

static enum fail read_holed(struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
			    struct failure *why)
{
	struct source *whole = ((struct holed_history *)s)->whole;
	const enum fail f = whole->read(whole, id, type, out, why);

	if (f == FAIL_NONE && *type == OBJECT_COMMIT && id->at[0] % 4 == 0)
		return fail_with(why, FAIL_NOTFOUND, "history is truncated");
	return f;
}

/* Checks that `past` has each UID that the client knows and `is` lacks, and none that never existed. */
static void check_past_set(struct world *w, struct mailbox *m, const struct past_uid_set *past,
			   const struct lagging *client, const struct shown *is)
{
	const struct box *b = box_of(w, mailbox_info(m));

	for (unsigned i = 0; i < client->n; i++)
		for (uint32_t uid = client->uids[i].first; uid <= client->uids[i].last; uid++)
			if (uid <= past->complete_to && !find_shown(is, uid) &&
			    !uid_ranges_have(past->at, past->n, uid))
				BREAK(w, "history lacks UID %u of %.*s", uid, VIEW_FMT(mailbox_info(m)->name));
	for (unsigned i = 0; i < past->n; i++)
		for (uint32_t uid = past->at[i].first; uid <= past->at[i].last; uid++)
			if (uid >= b->n_names || guid_is_none(&b->names[uid].guid))
				BREAK(w, "history invents UID %u of %.*s", uid, VIEW_FMT(mailbox_info(m)->name));
}

/* Returns the UID up to which the history in `s` is complete, or 0. */
static uint32_t check_search(struct world *w, struct source *s, const struct home *h, struct mailbox *m,
			     const struct lagging *client, const struct shown *is)
{
	struct past_uids *search = past_uids_create(home_commit(h), m, client->modseq);
	struct past_uid_set past = {};

	if (past_uids_find(search, s, &past, nullptr) == FAIL_NONE)
		check_past_set(w, m, &past, client, is);
	past_uids_destroy(&search);
	return past.complete_to;
}

/* Checks what the history of `h` tells a client for which names do not suffice. */
static void check_past_uids(struct world *w, const struct home *h, struct mailbox *m, const struct lagging *client,
			    const struct shown *is)
{
	struct holed_history holed = { { .read = read_holed }, &w->memory.source };

	if (client->n == 0 || client->modseq >= mailbox_info(m)->deleted_mail.since || !home_knows(h, client->modseq))
		return;
	if (check_search(w, &w->memory.source, h, m, client, is) != UID_LAST)
		BREAK(w, "the history of %.*s is not used", VIEW_FMT(mailbox_info(m)->name));
	check_search(w, &holed.source, h, m, client, is);
}

/* The same for a client that knows the state `was` and nothing later. */
static void check_past_uids_since(struct world *w, const struct home *h, struct mailbox *m, const struct shown *was,
				  const struct shown *is)
{
	struct lagging client = { .modseq = was->modseq };

	learn_uids(&client, was);
	check_past_uids(w, h, m, &client, is);
	mem_free(client.uids);
}

static void show_lagging(struct world *w, const struct home *h, struct mailbox *m, struct lagging *client,
			 const struct shown *is)
{
	if (client->changes++ % LAG_CHANGES == 0) {
		check_past_uids(w, h, m, client, is);
		client->modseq = is->modseq;
		client->n = 0;
	}
	learn_uids(client, is);
}

/* A client of node `i` reads a mailbox: checks P1, P2 and P5 for clients that stay on one node. */
static void show_mailbox(struct world *w, unsigned i, const struct home *h, struct mailbox *m)
{
	const struct mailbox_info *info = mailbox_info(m);
	struct box *b = box_of(w, info);
	struct shown *was = &b->shown[i], is = { .uidnext = info->uidnext, .modseq = info->highestmodseq };
	struct mailbox_cursor c;
	struct counts counts = { 0 };
	struct message msg;

	is.at = mem_array((size_t)info->messages + 1, sizeof(is.at[0]));
	if (is.uidnext < was->uidnext)
		BREAK(w, "P2: UIDNEXT of %.*s went back from %u to %u", VIEW_FMT(info->name), was->uidnext, is.uidnext);
	mailbox_seek_uid(m, 1, &c);
	while (mailbox_next(&c, &w->memory.source, &msg, NULL, NULL) == FAIL_NONE && is.n < info->messages) {
		const struct seen_message *known = find_shown(was, msg.uid);

		check_name(w, b, &msg);
		if (!known && msg.uid < was->uidnext)
			BREAK(w, "P2: UID %u appears in %.*s below UIDNEXT %u", msg.uid, VIEW_FMT(info->name),
			      was->uidnext);
		if ((!known || known->flags != flags_of(&msg)) && msg.modseq <= was->modseq)
			BREAK(w, "P5: a change of UID %u hides behind an old MODSEQ", msg.uid);
		if (msg.uid >= info->uidnext || msg.modseq > info->highestmodseq)
			BREAK(w, "UID or MODSEQ of %u is past the mailbox's", msg.uid);
		counts.messages++;
		counts.unseen += !(msg.flags & FLAG_SEEN);
		counts.deleted += (msg.flags & FLAG_DELETED) != 0;
		counts.octets += msg.size;
		is.at[is.n++] = (struct seen_message){ msg.uid, flags_of(&msg) };
	}
	check_counts(w, info, &counts);
	check_deleted(w, m);
	check_vanished(w, m, was, &is);
	if (is.modseq != was->modseq) {
		check_past_uids_since(w, h, m, was, &is);
		show_lagging(w, h, m, &b->lagging[i], &is);
	}
	mem_free(was->at);
	*was = is;
}

void wander(struct world *w, unsigned i)
{
	struct home *h = w->nodes[i];

	for (unsigned k = 0; k < home_mailboxes(h, ONLY_MAIL); k++) {
		struct mailbox *m = NULL;
		struct box *b;
		struct shown *cache, is;
		struct mailbox_cursor c;
		struct message msg;
		bool known;

		if (home_mailbox(h, &w->memory.source, k, &m, NULL) != FAIL_NONE)
			continue;
		b = box_of(w, mailbox_info(m));
		cache = &b->shown[WORLD_NODES];
		known = home_knows(h, cache->modseq);
		is = (struct shown){ mailbox_info(m)->uidnext, mailbox_info(m)->highestmodseq, NULL, 0 };
		is.at = mem_array((size_t)mailbox_info(m)->messages + 1, sizeof(is.at[0]));
		mailbox_seek_uid(m, 1, &c);
		while (mailbox_next(&c, &w->memory.source, &msg, NULL, NULL) == FAIL_NONE) {
			const struct seen_message *had = find_shown(cache, msg.uid);

			if (known && msg.modseq <= cache->modseq && (!had || had->flags != flags_of(&msg)))
				BREAK(w, "P5: a wandering client missed a change of UID %u", msg.uid);
			is.at[is.n++] = (struct seen_message){ msg.uid, flags_of(&msg) };
		}
		if (known) {
			check_vanished(w, m, cache, &is);
			check_past_uids_since(w, h, m, cache, &is);
		}
		mem_free(cache->at);
		*cache = is;
	}
}

void show(struct world *w, unsigned i, struct home *next)
{
	if (w->verbose)
		tell(w, i, next);
	for (unsigned k = 0; k < home_mailboxes(next, ONLY_MAIL); k++) {
		struct mailbox *m = NULL;

		if (home_mailbox(next, &w->memory.source, k, &m, NULL) == FAIL_NONE)
			show_mailbox(w, i, next, m);
		else
			BREAK(w, "a mailbox cannot be read");
	}
	home_unref(&w->nodes[i]);
	w->nodes[i] = next;
}
