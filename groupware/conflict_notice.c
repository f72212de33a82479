#include "groupware/conflict_notice.h"

#include "ical/fields.h"
#include "mime/encode.h"
#include "queue/notice_header.h"

#include "lib/base/banned.h"

#define BOUNDARY      "=_conflict"
#define VALUES_MAX    20u  /* that are quoted; the attachment has all */
#define VALUE_LEN_MAX 200u /* bytes */

/* Quotes the lines of the losing version that the result does not have. */
static void put_lost_lines(const struct version *lost, const struct version *result, struct view labels,
			   struct arena *arena, struct buf *out)
{
	const struct ical_fields own = ical_fields_of(lost->resource.root, arena);
	const struct ical_fields kept = ical_fields_of(result->resource.root, arena);
	unsigned n = 0;

	for (const struct ical_field *f = own.at; f < own.at + own.n; f++) {
		const struct ical_field *winner = ical_field_find(&kept, f->key);
		const struct view label = f->kind == FIELD_TIME ? VIEW("DTSTART") : f->label;

		if ((winner && winner->value == f->value) || view_search(labels, 0, label) == SIZE_MAX)
			continue;
		for (const struct ical_piece *p = f->pieces; p && p->line && n < VALUES_MAX; p = p->next, n++)
			buf_printf(out, "    %.*s: %.*s\r\n", VIEW_FMT(p->line->name),
				   VIEW_FMT(view_head(p->line->value, VALUE_LEN_MAX)));
	}
}

static void put_text(const struct version *lost, const struct version *result, struct view labels, struct arena *arena,
		     struct buf *out)
{
	struct buf text;

	buf_init(&text, SIZE_MAX);
	buf_printf(&text,
		   "\"%.*s\" was changed in two places at the same time, for example on a device that was offline. "
		   "The changes were combined. Where both set the same field (%.*s), the later change was kept.\r\n\r\n"
		   "This was replaced:\r\n\r\n",
		   VIEW_FMT(ical_title(result->resource.root, arena)), VIEW_FMT(labels));
	put_lost_lines(lost, result, labels, arena, &text);
	buf_puts(&text, "\r\nThe attachment has the whole earlier version.\r\n");
	buf_puts(out, "--" BOUNDARY "\r\nContent-Type: text/plain; charset=utf-8\r\n"
		      "Content-Transfer-Encoding: quoted-printable\r\n\r\n");
	encode_quoted_printable(buf_view(&text), true, out);
	buf_finish(&text);
}

static void put_attachment(const struct version *lost, struct buf *out)
{
	const bool is_contact = lost->resource.kind == ICAL_CONTACT;

	buf_printf(out,
		   "--" BOUNDARY "\r\nContent-Type: text/%s; charset=utf-8\r\n"
		   "Content-Disposition: attachment; filename=\"replaced.%s\"\r\n"
		   "Content-Transfer-Encoding: base64\r\n\r\n",
		   is_contact ? "vcard" : "calendar", is_contact ? "vcf" : "ics");
	encode_base64(lost->resource.text, true, out);
	buf_puts(out, "--" BOUNDARY "--\r\n");
}

/* The stamps make it unique, and keep it from being guessed from a sealed account's text. */
static struct guid seed_of(const struct collection *c, const struct version *lost, struct view labels)
{
	struct guid seed;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	buf_printf(&b, "conflict\n%.*s\n%.*s\n", VIEW_FMT(c->account->owner), VIEW_FMT(labels));
	version_put(lost, &b);
	seed = guid_of_text(buf_view(&b));
	buf_finish(&b);
	return seed;
}

static enum fail send_one(struct collection *c, const struct version *lost, const struct version *result,
			  struct view labels, struct failure *why)
{
	struct groupware_account *a = c->account;
	const struct view to = directory_address(a->directory, a->owner);
	struct notice_header header = { .from_name = "Mail system",
					.to = to,
					.date_s = clock_unix_s(a->host->clock),
					.id = seed_of(c, lost, labels),
					.domain = view_from(to, view_find(to, 0, '@') + 1),
					.content_type = VIEW("multipart/mixed; boundary=\"" BOUNDARY "\"") };
	struct buf subject, mail;
	struct arena arena;
	enum fail f;

	arena_init(&arena);
	buf_init(&subject, SIZE_MAX);
	buf_init(&mail, SIZE_MAX);
	buf_printf(&subject, "Conflicting changes: %.*s", VIEW_FMT(ical_title(result->resource.root, &arena)));
	header.subject = buf_view(&subject);
	notice_header_put(&header, &mail);
	put_text(lost, result, labels, &arena, &mail);
	put_attachment(lost, &mail);
	f = a->host->send_notice(a->host, to, buf_view(&mail), &header.id, why);
	buf_finish(&mail);
	buf_finish(&subject);
	arena_finish(&arena);
	return f;
}

enum fail conflict_notice_send(struct collection *c, const struct version *versions, size_t n,
			       const struct version_merge *merge, struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (size_t i = 0; i < n && f == FAIL_NONE && !collection_is_subscription(c->name); i++)
		if (merge->losses[i].len > 0)
			f = send_one(c, &versions[i], &merge->result, merge->losses[i], why);
	return f;
}
