/* imapd/metadata.c - GETMETADATA and SETMETADATA: annotations on mailboxes and on the server (RFC 5464).
 *
 * Entries are account settings, "metadata/ID/private/comment".  They are keyed by mailbox id, so they survive renames
 * and return when a deleted mailbox is restored.  Server entries have "-" as the id.  Each value is prefixed with "=",
 * because an empty setting counts as unset.  Guests cannot use these commands (imapd/rights.c), so /shared and /private
 * differ only in name. */
#include "imapd/metadata.h"

#include "imapd/commands.h"
#include "imapd/tokens.h"
#include "imapd/wire.h"

#include "lib/base/banned.h"

#define VALUE_MAX   4000u /* bytes; ours: values are transferred with each change of a setting */
#define ENTRY_MAX   256u  /* bytes per name; ours */
#define ENTRIES_MAX 200u  /* per account; ours */
#define COMMAND_MAX 50u   /* entries in one command; ours */

/* Parsing. --------------------------------------------------------------------------------------------------------- */

/* [entry-name], in lower case: RFC 5464 4.1. */
static struct view entry_name(struct imap_parser *p)
{
	struct view text = imap_astring(p, "an entry name");
	const struct view scope = view_sub(text, 0, view_find(text, 1, '/'));
	bool good = text.len <= ENTRY_MAX &&
		    (view_equal_nocase(scope, VIEW("/private")) || view_equal_nocase(scope, VIEW("/shared")));
	uint8_t *name = arena_alloc(&p->command->arena, text.len + 1);

	for (size_t i = 0; i < text.len; i++) {
		uint8_t c = text.at[i];

		good = good && c > ' ' && c < 0x7f && c != '*' && c != '%' &&
		       (c != '/' || (i + 1 < text.len && text.at[i + 1] != '/'));
		name[i] = ascii_lower(c);
	}
	if (!good)
		imap_fail(p, FAIL_REFUSED, "Invalid entry name");
	return view_of(name, text.len);
}

/* "" is the server. */
static struct view mailbox_or_server(struct imap_parser *p)
{
	if (!view_starts(view_from(p->text, p->at), VIEW("\"\"")))
		return imap_mailbox(p);
	imap_string(p, "a mailbox");
	return VIEW("");
}

/* [getmetadata-options] */
static void options(struct imap_parser *p, struct imap_metadata *m)
{
	unsigned n = 0;

	imap_opens(p);
	do {
		if (imap_takes_word(p, "MAXSIZE")) {
			imap_space(p);
			m->limited = true;
			m->max_size = imap_number(p, UINT32_MAX, "a size");
		} else if (imap_takes_word(p, "DEPTH")) {
			imap_space(p);
			m->depth = imap_takes_word(p, "1") ? 1 : imap_takes_word(p, "infinity") ? UINT32_MAX : 0;
			if (m->depth == 0 && !imap_takes_word(p, "0"))
				imap_expected(p, "0, 1 or infinity");
		} else {
			imap_expected(p, "MAXSIZE or DEPTH");
		}
	} while (imap_list_goes_on(p, ++n));
}

enum fail imap_parse_getmetadata(struct imap_parser *p)
{
	struct imap_array entries = IMAP_ARRAY(struct imap_entry, COMMAND_MAX, "too many entries");
	struct imap_metadata *m = &p->command->metadata;

	p->command->family = IMAP_METADATA;
	imap_space(p);
	if (imap_sees(p, '(')) {
		options(p, m);
		imap_space(p);
	}
	m->mailbox = mailbox_or_server(p);
	imap_space(p);
	if (imap_sees(p, '(')) {
		imap_opens(p);
		do
			((struct imap_entry *)imap_array_add(p, &entries))->name = entry_name(p);
		while (imap_list_goes_on(p, entries.n));
	} else {
		((struct imap_entry *)imap_array_add(p, &entries))->name = entry_name(p);
	}
	m->entries = (struct imap_entry *)entries.at;
	m->n = entries.n;
	return p->failed;
}

/* Parses NIL, or a value, which is returned with the prefix "=". */
static struct view entry_value(struct imap_parser *p)
{
	struct view value;
	uint8_t *kept;

	if (imap_takes_word(p, "NIL"))
		return VIEW_NONE;
	imap_takes(p, '~');
	value = imap_string(p, "a value or NIL");
	kept = arena_alloc(&p->command->arena, value.len + 1);
	kept[0] = '=';
	if (value.len > 0)
		memcpy(kept + 1, value.at, value.len);
	return view_of(kept, value.len + 1);
}

enum fail imap_parse_setmetadata(struct imap_parser *p)
{
	struct imap_array entries = IMAP_ARRAY(struct imap_entry, COMMAND_MAX, "too many entries");
	struct imap_metadata *m = &p->command->metadata;

	p->command->family = IMAP_METADATA;
	imap_space(p);
	m->mailbox = mailbox_or_server(p);
	imap_space(p);
	imap_opens(p);
	do {
		struct imap_entry *e = imap_array_add(p, &entries);

		e->name = entry_name(p);
		imap_space(p);
		e->value = entry_value(p);
	} while (imap_list_goes_on(p, entries.n));
	m->entries = (struct imap_entry *)entries.at;
	m->n = entries.n;
	return p->failed;
}

/* Running. --------------------------------------------------------------------------------------------------------- */

/* Appends "metadata/ID", the prefix of all entries of the mailbox or the server. */
static enum fail put_prefix(struct imap_session *s, struct buf *out, struct failure *why)
{
	struct view name = s->command.metadata.mailbox;
	struct mailbox *mailbox;
	enum fail fail;

	buf_puts(out, "metadata/");
	if (name.len == 0) {
		buf_putc(out, '-');
		return FAIL_NONE;
	}
	fail = home_find(session_home(s), s->host->source(s->host), name, &mailbox, why);
	if (fail == FAIL_NONE)
		guid_put(out, &mailbox_info(mailbox)->id);
	return fail;
}

struct getting {
	struct imap_session *session;
	struct view prefix;
	struct buf *out;
	unsigned told;
	uint64_t longest; /* length of the longest value over MAXSIZE */
};

/* Appends the name as an atom if possible.  Names are printable ASCII. */
static void put_entry_name(struct buf *out, struct view name)
{
	bool is_atom = true;

	for (size_t i = 0; i < name.len; i++)
		is_atom = is_atom && !strchr("(){\"\\", name.at[i]);
	if (!is_atom)
		wire_put_literal(out, name.len, false);
	buf_put(out, name);
}

static void put_entry(struct getting *g, struct view name, struct view value)
{
	const struct imap_metadata *m = &g->session->command.metadata;
	struct buf *out = g->out;

	if (value.at && m->limited && value.len - 1 > m->max_size) {
		g->longest = value.len - 1 > g->longest ? value.len - 1 : g->longest;
		return;
	}
	if (g->told++ == 0) {
		buf_puts(out, "* METADATA ");
		session_put_name(g->session, out, m->mailbox);
		buf_puts(out, " (");
	} else {
		buf_putc(out, ' ');
	}
	put_entry_name(out, name);
	buf_putc(out, ' ');
	if (!value.at) {
		buf_puts(out, "NIL");
		return;
	}
	value = view_from(value, 1);
	wire_put_literal(out, value.len, value.len > 0 && memchr(value.at, 0, value.len));
	buf_put(out, value);
}

/* True if `name` is below `entry` by at most `depth` levels (RFC 5464 4.2.2). */
static bool is_below(struct view name, struct view entry, uint32_t depth)
{
	uint32_t levels = 0;

	if (depth == 0 || !view_starts(name, entry) || name.len == entry.len || name.at[entry.len] != '/')
		return false;
	for (size_t i = entry.len; i < name.len; i++)
		levels += name.at[i] == '/';
	return levels <= depth;
}

static void get_entry(struct getting *g, const struct home *home, struct view entry)
{
	uint32_t depth = g->session->command.metadata.depth;
	unsigned n = home_settings(home);
	bool found = false;

	for (unsigned i = 0; i < n; i++) {
		struct view name = home_setting_name(home, i);

		if (!view_starts(name, g->prefix))
			continue;
		name = view_from(name, g->prefix.len);
		if (!view_equal(name, entry) && !is_below(name, entry, depth))
			continue;
		put_entry(g, name, home_setting(home, home_setting_name(home, i)));
		found = true;
	}
	if (!found && depth == 0)
		put_entry(g, entry, VIEW_NONE);
}

enum run imap_run_getmetadata(struct imap_session *s, struct buf *out)
{
	const struct imap_metadata *m = &s->command.metadata;
	struct getting g = { .session = s, .out = out };
	struct buf prefix;
	struct failure why;
	enum fail fail;

	buf_init(&prefix, ENTRY_MAX);
	fail = put_prefix(s, &prefix, &why);
	g.prefix = buf_view(&prefix);
	for (unsigned i = 0; i < m->n && fail == FAIL_NONE; i++)
		get_entry(&g, session_home(s), m->entries[i].name);
	buf_finish(&prefix);
	if (fail != FAIL_NONE)
		return session_fail(s, fail, &why);
	if (g.told > 0)
		buf_puts(out, ")\r\n");
	session_ok(s, g.longest ? "[METADATA LONGENTRIES " : "Done");
	if (g.longest)
		buf_printf(&s->answer, "%llu] Done", (unsigned long long)g.longest);
	return RUN_DONE;
}

/* Sets *lost if the mailbox is deleted and can no longer be restored. */
static enum fail is_lost(struct imap_session *s, struct deleted_mailboxes *deleted, const struct guid *id, bool *lost,
			 struct failure *why)
{
	struct source *source = s->host->source(s->host);
	struct mailbox *m;
	int64_t time;
	enum fail fail = home_find_id(session_home(s), source, id, &m, why);

	*lost = fail == FAIL_NOTFOUND;
	if (*lost)
		fail = FAIL_NONE;
	for (unsigned i = 0; *lost && i < deleted_mailboxes_count(deleted); i++) {
		if ((fail = deleted_mailbox(deleted, i, source, &m, &time, why)) != FAIL_NONE)
			return fail;
		*lost = !guid_equal(&mailbox_info(m)->id, id);
	}
	return fail;
}

/* Returns an op that sets the entry, or removes it if value.at is NULL. */
static struct op *set_entry(struct imap_session *s, struct view prefix, struct view entry, struct view value)
{
	struct op *op = session_op(s, OP_SETTING);
	struct buf name;

	buf_init(&name, (size_t)2 * ENTRY_MAX);
	buf_put(&name, prefix);
	buf_put(&name, entry);
	op->name = arena_copy(&op->arena, buf_view(&name));
	if (value.at)
		op->value = arena_copy(&op->arena, value);
	buf_finish(&name);
	return op;
}

/* Removes the unreachable entries of permanently deleted mailboxes.  RUN_WAIT: the new entries may fit afterwards. */
static enum run drop_lost(struct imap_session *s)
{
	struct home *home = session_home(s);
	struct deleted_mailboxes *deleted = NULL;
	struct op *ops[TOGETHER_PARTS_MAX];
	struct failure why;
	enum fail fail = home_deleted(home, s->host->source(s->host), &deleted, &why);
	unsigned n = 0;

	for (unsigned i = 0; fail == FAIL_NONE && i < home_settings(home) && n < TOGETHER_PARTS_MAX; i++) {
		struct view name = home_setting_name(home, i), rest = name;
		struct guid id;
		bool lost = false;

		if (view_equal(view_cut(&rest, '/'), VIEW("metadata")) && guid_of_hex(view_cut(&rest, '/'), &id))
			fail = is_lost(s, deleted, &id, &lost, &why);
		if (fail == FAIL_NONE && lost)
			ops[n++] = set_entry(s, VIEW_NONE, name, VIEW_NONE);
	}
	deleted_mailboxes_destroy(&deleted);
	if (fail == FAIL_NONE && n > 0)
		return session_submit_all(s, ops, n, NULL);
	while (n > 0)
		op_unref(&ops[--n]);
	return fail == FAIL_NONE ? session_no(s, "[METADATA TOOMANY] There are too many entries")
				 : session_fail(s, fail, &why);
}

/* Checks the limits for all entries before any is set.  RUN_DONE: the entries fit, or the response is set. */
static enum run check_entries(struct imap_session *s)
{
	const struct imap_metadata *m = &s->command.metadata;
	const struct home *home = session_home(s);
	unsigned n = 0;

	for (unsigned i = 0; i < home_settings(home); i++)
		n += view_starts(home_setting_name(home, i), VIEW("metadata/"));
	for (unsigned i = 0; i < m->n; i++) {
		if (m->entries[i].value.len > VALUE_MAX + 1)
			return session_no(s, "[METADATA MAXSIZE 4000] A value is too long");
		n += m->entries[i].value.at != NULL;
	}
	return n > ENTRIES_MAX ? drop_lost(s) : RUN_DONE;
}

struct setting {
	bool submitted;
};

enum run imap_run_setmetadata(struct imap_session *s, struct buf *out)
{
	struct setting *w = session_work(s, sizeof(*w), NULL);
	const struct imap_metadata *m = &s->command.metadata;
	struct op *ops[COMMAND_MAX];
	struct buf prefix;
	struct failure why;
	enum run run;
	enum fail fail;

	(void)out;
	if (w->submitted || s->answer.len > 0)
		return s->answer.len > 0 ? RUN_DONE : session_ok(s, "Done");
	buf_init(&prefix, ENTRY_MAX);
	fail = put_prefix(s, &prefix, &why);
	run = fail == FAIL_NONE ? check_entries(s) : session_fail(s, fail, &why);
	if (run == RUN_DONE && s->answer.len == 0) {
		for (unsigned i = 0; i < m->n; i++)
			ops[i] = set_entry(s, buf_view(&prefix), m->entries[i].name, m->entries[i].value);
		w->submitted = true;
		run = session_submit_all(s, ops, m->n, NULL);
	}
	buf_finish(&prefix);
	return run;
}

/* Changes. --------------------------------------------------------------------------------------------------------- */

static void report(struct view setting, void (*each)(void *ctx, const struct guid *mailbox, struct view entry),
		   void *ctx)
{
	struct view owner;
	struct guid id;

	if (!view_equal(view_cut(&setting, '/'), VIEW("metadata")))
		return;
	owner = view_sub(setting, 0, view_find(setting, 0, '/'));
	each(ctx, guid_of_hex(owner, &id) ? &id : NULL, view_from(setting, owner.len));
}

void metadata_diff(const struct home *was, const struct home *is,
		   void (*each)(void *ctx, const struct guid *mailbox, struct view entry), void *ctx)
{
	for (unsigned i = 0, n = home_settings(is); i < n; i++) {
		const struct view name = home_setting_name(is, i);

		if (!view_equal(home_setting(was, name), home_setting(is, name)))
			report(name, each, ctx);
	}
	for (unsigned i = 0, n = home_settings(was); i < n; i++) {
		const struct view name = home_setting_name(was, i);

		if (!home_setting(is, name).at)
			report(name, each, ctx);
	}
}

void metadata_put_change(struct imap_session *s, struct view mailbox, struct view entry, struct buf *out)
{
	buf_puts(out, "* METADATA ");
	session_put_name(s, out, mailbox);
	buf_putc(out, ' ');
	put_entry_name(out, entry);
	buf_puts(out, "\r\n");
}
