/* admin/export/maildir.c - mailboxes as a Maildir++ (export.h).
 *
 *     cur/, new/, tmp/            INBOX
 *     .Work.2026/cur/…            Work/2026; names in modified UTF-7, '.' and '\' in them as "\2e" and "\5c"
 *         1795359399.GUID.posthorn,S=8192:2,FSab
 *         dovecot-uidlist         the UID of each file
 *         dovecot-keywords        the keyword for each lowercase letter
 *     subscriptions               names as those of the directories, without the leading dot
 *     special-use                 "\Sent Sent": ours, as no other program records them
 *
 * Messages are exported as stored, with CRLF.  So they are byte-exact, and each file name follows from the mailbox
 * trees alone: the UID list can be written without rereading or buffering messages. */
#include "admin/export/export.h"
#include "imapd/utf7.h"
#include "lib/base/limits.h"

#include "lib/base/banned.h"

#define LETTERS         26u
#define FILE_NAME_MAX   255u /* bytes, on most file systems */
#define FOLDER_NAME_MAX (8u * MAILBOX_NAME_MAX)

/* The keywords of a mailbox that have a letter. */
struct letters {
	struct letter {
		struct view name;
		uint64_t used;
	} at[KEYWORDS_MAILBOX_MAX];
	unsigned n;
};

/* Names. ----------------------------------------------------------------------------------------------------------- */

static void put_level(struct buf *b, struct view level)
{
	struct buf utf7;

	buf_init(&utf7, FOLDER_NAME_MAX);
	utf7_put(&utf7, level);
	for (size_t i = 0; i < utf7.len; i++) {
		if (utf7.at[i] == '.' || utf7.at[i] == '\\')
			buf_printf(b, "\\%02x", utf7.at[i]);
		else
			buf_putc(b, utf7.at[i]);
	}
	buf_finish(&utf7);
}

static void put_name(struct buf *b, struct view mailbox)
{
	while (mailbox.len > 0) {
		put_level(b, view_cut(&mailbox, '/'));
		if (mailbox.len > 0)
			buf_putc(b, '.');
	}
}

/* Appends the mailbox's directory with its '/'; for INBOX, only e->top. */
static void put_folder(struct export *e, struct buf *b, const struct mailbox_info *info)
{
	size_t from;

	buf_puts(b, e->top);
	if (view_equal(info->name, VIEW("INBOX")))
		return;
	from = b->len;
	buf_putc(b, '.');
	put_name(b, info->name);
	if (b->len - from > FILE_NAME_MAX) {
		b->len = from;
		buf_puts(b, ".long-");
		buf_hex(b, view_of(info->id.at, 8));
		export_report_omission(e, info->name, "the name is too long for a directory; exported as %.*s",
				       VIEW_FMT(view_from(buf_view(b), from)));
	}
	buf_putc(b, '/');
}

/* Appends a message's file name without the flags. */
static void put_file(struct buf *b, const struct message *m)
{
	buf_printf(b, "%lld.", (long long)(m->date > 0 ? m->date : 0));
	guid_put(b, &m->guid);
	buf_printf(b, ".posthorn,S=%llu", (unsigned long long)m->size);
}

/* Keywords. -------------------------------------------------------------------------------------------------------- */

static struct letter *find_letter(struct letters *l, const struct keyword *k)
{
	for (unsigned i = 0; i < l->n; i++)
		if (view_equal_nocase(l->at[i].name, view_of(k->at, k->len)))
			return &l->at[i];
	return NULL;
}

static int most_used_first(const void *a, const void *b)
{
	const struct letter *x = a, *y = b;

	return (x->used < y->used) - (x->used > y->used);
}

static enum fail count_keywords(struct export *e, struct mailbox *m, struct letters *l, struct failure *why)
{
	struct export_cursor c = { .mailbox = &mailbox_info(m)->id };
	struct message msg;
	enum fail f;

	while ((f = export_next(e, &c, &msg, why)) == FAIL_NONE) {
		struct keyword k;

		while (keyword_next(&msg.keywords, &k)) {
			struct letter *found = find_letter(l, &k);

			if (found)
				found->used++;
		}
	}
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

/* Assigns letters to keywords.  Maildir has only 26, so the most used keywords get them. */
static enum fail choose_letters(struct export *e, struct mailbox *m, struct letters *l, struct failure *why)
{
	struct view rest = mailbox_info(m)->keywords;
	unsigned lost = 0;
	enum fail f;

	for (l->n = 0; rest.len > 0 && l->n < KEYWORDS_MAILBOX_MAX;)
		l->at[l->n++] = (struct letter){ .name = view_cut(&rest, ' ') };
	if (l->n <= LETTERS)
		return FAIL_NONE;
	f = count_keywords(e, m, l, why);
	if (f != FAIL_NONE)
		return f;
	qsort(l->at, l->n, sizeof(l->at[0]), most_used_first);
	while (l->n > LETTERS)
		lost += l->at[--l->n].used > 0;
	if (lost > 0)
		export_report_omission(e, mailbox_info(m)->name, "%u of its keywords exceed the Maildir limit", lost);
	return FAIL_NONE;
}

static void put_flags(struct buf *b, struct letters *l, const struct message *m)
{
	static const struct {
		unsigned flag;
		char letter;
	} flags[] = { { FLAG_DRAFT, 'D' },
		      { FLAG_FLAGGED, 'F' },
		      { FLAG_ANSWERED, 'R' },
		      { FLAG_SEEN, 'S' },
		      { FLAG_DELETED, 'T' } };
	struct view keywords = m->keywords;
	struct keyword k;
	uint32_t has = 0;

	buf_puts(b, ":2,");
	for (unsigned i = 0; i < sizeof(flags) / sizeof(flags[0]); i++)
		if (m->flags & flags[i].flag)
			buf_putc(b, (uint8_t)flags[i].letter);
	while (keyword_next(&keywords, &k)) {
		const struct letter *found = find_letter(l, &k);

		if (found)
			has |= 1u << (found - l->at);
	}
	for (unsigned i = 0; i < LETTERS; i++)
		if (has >> i & 1)
			buf_putc(b, (uint8_t)('a' + i));
}

/* Files. ----------------------------------------------------------------------------------------------------------- */

static void put_file_of(struct export *e, struct view folder, const char *name, struct view text)
{
	struct buf b;

	buf_init(&b, FOLDER_NAME_MAX);
	buf_put(&b, folder);
	buf_puts(&b, name);
	tar_file(&e->archive, buf_view(&b), clock_unix_s(e->ctx->host->clock), text.len);
	tar_put(&e->archive, text);
	buf_finish(&b);
}

static void put_folders(struct export *e, struct view folder)
{
	static const char *const names[] = { "", "cur/", "new/", "tmp/" };
	struct buf b;

	buf_init(&b, FOLDER_NAME_MAX);
	for (unsigned i = folder.len == 0; i < sizeof(names) / sizeof(names[0]); i++) {
		buf_clear(&b);
		buf_put(&b, folder);
		buf_puts(&b, names[i]);
		tar_directory(&e->archive, buf_view(&b));
	}
	buf_finish(&b);
}

static void put_keywords(struct export *e, struct view folder, const struct letters *l)
{
	struct buf b;

	buf_init(&b, LETTERS * (KEYWORD_LEN_MAX + 8));
	for (unsigned i = 0; i < l->n; i++)
		buf_printf(&b, "%u %.*s\n", i, VIEW_FMT(l->at[i].name));
	if (l->n > 0)
		put_file_of(e, folder, "dovecot-keywords", buf_view(&b));
	buf_finish(&b);
}

/* Writes the lines of dovecot-uidlist to the archive; if `len` is given, only adds their size to *len. */
static enum fail put_uids(struct export *e, struct mailbox *m, uint64_t *len, struct failure *why)
{
	const struct mailbox_info *info = mailbox_info(m);
	struct export_cursor c = { .mailbox = &info->id };
	struct message msg;
	struct buf line;
	enum fail f = FAIL_NONE;

	buf_init(&line, FILE_NAME_MAX);
	buf_printf(&line, "3 V%u N%u G", info->uidvalidity, info->uidnext);
	guid_put(&line, &info->id);
	while (f == FAIL_NONE) {
		buf_putc(&line, '\n');
		if (len)
			*len += line.len;
		else
			tar_put(&e->archive, buf_view(&line));
		buf_clear(&line);
		f = export_next(e, &c, &msg, why);
		if (f != FAIL_NONE)
			break;
		buf_printf(&line, "%u :", msg.uid);
		put_file(&line, &msg);
	}
	buf_finish(&line);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static enum fail put_uidlist(struct export *e, struct mailbox *m, struct view folder, uint64_t len, struct failure *why)
{
	struct buf b;

	buf_init(&b, FOLDER_NAME_MAX);
	buf_put(&b, folder);
	buf_puts(&b, "dovecot-uidlist");
	tar_file(&e->archive, buf_view(&b), clock_unix_s(e->ctx->host->clock), len);
	buf_finish(&b);
	return put_uids(e, m, NULL, why);
}

static enum fail put_messages(struct export *e, struct mailbox *m, struct view folder, struct letters *l,
			      struct failure *why)
{
	struct export_cursor c = { .mailbox = &mailbox_info(m)->id };
	struct message msg;
	struct buf b;
	enum fail f;

	buf_init(&b, FOLDER_NAME_MAX + FILE_NAME_MAX);
	while ((f = export_next(e, &c, &msg, why)) == FAIL_NONE) {
		if (!export_read(e, mailbox_info(m)->name, &msg))
			continue;
		buf_clear(&b);
		buf_put(&b, folder);
		buf_puts(&b, "cur/");
		put_file(&b, &msg);
		put_flags(&b, l, &msg);
		tar_file(&e->archive, buf_view(&b), msg.date, e->octets.len);
		tar_put(&e->archive, buf_view(&e->octets));
	}
	buf_finish(&b);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

enum fail export_maildir(struct export *e, struct mailbox *m, struct failure *why)
{
	struct letters *letters = mem_alloc(sizeof(*letters));
	struct buf folder;
	uint64_t len = 0;
	enum fail f = choose_letters(e, m, letters, why), f_uids = FAIL_NONE;

	buf_init(&folder, FOLDER_NAME_MAX);
	put_folder(e, &folder, mailbox_info(m));
	put_folders(e, buf_view(&folder));
	if (f == FAIL_NONE)
		f = put_uids(e, m, &len, why);
	if (f == FAIL_NONE) {
		put_keywords(e, buf_view(&folder), letters);
		f_uids = put_uidlist(e, m, buf_view(&folder), len, why);
	}
	if (f == FAIL_NONE && f_uids == FAIL_NONE)
		f = put_messages(e, m, buf_view(&folder), letters, why);
	if (f != FAIL_NONE)
		export_report_omission(e, mailbox_info(m)->name, "messages are missing: %s", why->text);
	buf_finish(&folder);
	mem_free(letters);
	return f_uids;
}

/* Top-level files. ------------------------------------------------------------------------------------------------- */

void export_maildir_top(struct export *e)
{
	size_t names = home_subscriptions(e->home) + home_mailboxes(e->home, ONLY_MAIL);
	struct buf b;

	buf_init(&b, (names + 1) * FOLDER_NAME_MAX);
	for (unsigned i = 0; i < home_subscriptions(e->home); i++) {
		if (!command_is_folder(e->folder, home_subscription(e->home, i)))
			continue;
		put_name(&b, home_subscription(e->home, i));
		buf_putc(&b, '\n');
	}
	put_file_of(e, view_str(e->top), "subscriptions", buf_view(&b));
	buf_clear(&b);
	for (unsigned i = 0; i < home_mailboxes(e->home, ONLY_MAIL); i++) {
		struct mailbox *m;

		if (!command_is_folder(e->folder, home_mailbox_name(e->home, i)) ||
		    home_mailbox(e->home, e->source, i, &m, NULL) != FAIL_NONE ||
		    mailbox_info(m)->special_use == SPECIAL_NONE)
			continue;
		buf_printf(&b, "%s ", special_use_name(mailbox_info(m)->special_use));
		put_name(&b, mailbox_info(m)->name);
		buf_putc(&b, '\n');
	}
	put_file_of(e, view_str(e->top), "special-use", buf_view(&b));
	buf_finish(&b);
}
