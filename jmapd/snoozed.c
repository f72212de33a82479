#include "jmapd/snoozed.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/base/banned.h"

static bool is_snoozed_box(const struct email_index_mailbox *box)
{
	const struct mailbox_info *info = mailbox_info(box->mailbox);

	return snooze_is_mailbox(info->name, info->special_use);
}

/* Returns the line that applies to the Email, or NULL. */
static const struct snooze *find_line(const struct email_index *m, const struct email *e)
{
	for (size_t i = 0; i < e->n; i++)
		if (is_snoozed_box(&m->boxes[e->copies[i].box]))
			return snoozes_find(&m->snoozes, &e->copies->blob, SNOOZE_WAITS);
	return snoozes_find(&m->snoozes, &e->copies->blob, SNOOZE_WOKE);
}

json_t *snoozed_get(const struct email_index *m, const struct email *e)
{
	const struct snooze *line = find_line(m, e);

	return line ? json_pack("{s:o}", "until", json_of_time(line->until)) : json_null();
}

/* Sorting. --------------------------------------------------------------------------------------------------------- */

int64_t snoozed_sort_key(const struct email_index *m, const struct mail_copy *first)
{
	const struct snooze *line;
	struct email e;

	e.copies = email_index_copies_of(m, first, &e.n);
	line = find_line(m, &e);
	return line && line->until > first->date ? line->until : first->date;
}

struct raised {
	const struct mail_copy *copy;
	int64_t key;
	size_t position; /* by date */
};

static int compare_raised(const void *one, const void *other)
{
	const struct raised *a = one, *b = other;

	if (a->key != b->key)
		return a->key > b->key ? -1 : 1;
	return (a->position > b->position) - (a->position < b->position);
}

/* Returns a new array with a mark for each of m->rows: its key is later than its date. */
static bool *mark_raised(const struct email_index *m)
{
	bool *marks = mem_zalloc(m->n_rows + 1);

	for (size_t i = 0; i < m->snoozes.n; i++) {
		size_t n = 0;
		const struct mail_copy *copies = email_index_find(m, &m->snoozes.at[i].message, &n);

		for (size_t k = 0; k < n; k++)
			if (copies[k].is_first)
				marks[&copies[k] - m->rows] = snoozed_sort_key(m, &copies[k]) > copies[k].date;
	}
	return marks;
}

/* Few Emails are snoozed, so only these are sorted, and then merged with the rest. */
const struct mail_copy **snoozed_reorder(const struct email_index *m, const struct mail_copy *const *copies, size_t n)
{
	const struct mail_copy **out;
	size_t n_raised = 0, next = 0, n_out = 0;
	struct raised *raised;
	bool *marks;

	if (m->snoozes.n == 0)
		return NULL;
	marks = mark_raised(m);
	raised = mem_array(m->snoozes.n, sizeof(raised[0]));
	for (size_t i = 0; i < n && n_raised < m->snoozes.n; i++)
		if (marks[copies[i] - m->rows])
			raised[n_raised++] = (struct raised){ copies[i], snoozed_sort_key(m, copies[i]), i };
	qsort(raised, n_raised, sizeof(raised[0]), compare_raised);
	out = mem_array(n + 1, sizeof(out[0]));
	for (size_t i = 0; i < n; i++) {
		while (next < n_raised && raised[next].key >= copies[i]->date)
			out[n_out++] = raised[next++].copy;
		if (!marks[copies[i] - m->rows])
			out[n_out++] = copies[i];
	}
	mem_free(raised);
	mem_free(marks);
	return out;
}

/* Email/set. ------------------------------------------------------------------------------------------------------- */

struct snoozing {
	struct call *call;
	struct snoozing_edit {
		const char *key;
		char edit; /* as in snooze_edits_add */
		struct snooze line;
	} at[OBJECTS_MAX];
	size_t n;
	size_t n_counted; /* toward SNOOZES_MAX */
};

struct snoozing *snoozing_create(struct call *c)
{
	struct snoozing *s = mem_alloc(sizeof(*s));

	s->call = c;
	s->n = s->n_counted = 0;
	for (size_t i = 0; i < c->mails->snoozes.n; i++)
		s->n_counted += c->mails->snoozes.at[i].kind != SNOOZE_MOVED;
	return s;
}

static bool names_snoozed_box(struct call *c, const json_t *mailbox_ids)
{
	const char *id;
	json_t *on;

	json_object_foreach((json_t *)mailbox_ids, id, on) {
		const struct email_index_mailbox *box = call_find_mailbox(c, view_str(id));

		if (box && is_snoozed_box(box))
			return true;
	}
	return false;
}

/* Returns why the SnoozeDetails are invalid, or NULL. */
static const char *read_details(const json_t *details, int64_t *until)
{
	const char *name;
	json_t *value;

	if (!time_of_json(json_object_get(details, "until"), until) || *until < 0)
		return "snoozed needs `until`, a date in UTC";
	json_object_foreach((json_t *)details, name, value)
		if (strcmp(name, "until") != 0 && !json_is_null(value))
			return "snoozed has only `until`: the Email always returns to the inbox, unread";
	return NULL;
}

static json_t *refuse_more(void)
{
	char text[FAILURE_TEXT_MAX];

	(void)snprintf(text, sizeof(text), "at most %u messages can be snoozed, with those of the last %d days",
		       SNOOZES_MAX, (int)(SNOOZE_KEPT_S / 86400));
	return set_error("overQuota", text);
}

json_t *snoozing_add(struct snoozing *s, const char *key, const struct email *e, const json_t *value,
		     const json_t *mailbox_ids)
{
	const struct email_index *m = s->call->mails;
	const struct snooze *waiting = snoozes_find(&m->snoozes, &e->copies->blob, SNOOZE_WAITS);
	const struct snooze *shown = find_line(m, e);
	struct snooze line = { .message = e->copies->blob, .kind = SNOOZE_WAITS };
	const char *wrong;

	if (json_is_null(value)) {
		if (waiting)
			s->at[s->n++] = (struct snoozing_edit){ key, '-', *waiting };
		return NULL;
	}
	if ((wrong = read_details(value, &line.until)))
		return invalid_property("snoozed", wrong);
	if (!names_snoozed_box(s->call, mailbox_ids)) /* a client may send back what it has fetched */
		return shown && shown->until == line.until
			       ? NULL
			       : invalid_property("snoozed", "a snoozed Email must be in the mailbox " SNOOZE_MAILBOX);
	if (!waiting && s->n_counted >= SNOOZES_MAX)
		return refuse_more();
	s->n_counted += !waiting;
	s->at[s->n++] = (struct snoozing_edit){ key, '+', line };
	return NULL;
}

void snoozing_run(struct snoozing **at, json_t *errors)
{
	struct snoozing *s = *at;
	struct snooze_edits edits;
	json_t *error = NULL;
	struct op *op;

	*at = NULL;
	snooze_edits_init(&edits);
	for (size_t i = 0; i < s->n; i++)
		if (!json_object_get(errors, s->at[i].key))
			snooze_edits_add(&edits, s->at[i].edit, &s->at[i].line);
	while (!error && (op = snooze_edits_take_op(&edits)))
		error = call_change(s->call, op);
	for (size_t i = 0; error && i < s->n; i++)
		if (!json_object_get(errors, s->at[i].key))
			(void)json_object_set(errors, s->at[i].key, error);
	json_decref(error);
	snooze_edits_finish(&edits);
	mem_free(s);
}
