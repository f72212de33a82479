/* The tests of RFC 5228 5, and the table of all tests. */
#include "filter/sieve/words.h"
#include "lib/base/banned.h"

/* Fields by name. -------------------------------------------------------------------------------------------------- */

bool is_field_name(struct view name)
{
	for (size_t i = 0; i < name.len; i++)
		if (name.at[i] <= ' ' || name.at[i] >= 0x7f || name.at[i] == ':')
			return false;
	return name.len > 0;
}

bool check_field_names(struct parser *p, const struct list *names)
{
	for (size_t i = 0; i < names->n; i++)
		if (!names->at[i].pieces && !is_field_name(names->at[i].text))
			return parse_refuse(p, names->at[i].line, "\"%.*s\" is not a valid header field name",
					    VIEW_FMT(view_head(names->at[i].text, 60)));
	return true;
}

static uint64_t count_fields(struct run *r, const struct mail *header, const struct list *names)
{
	uint64_t n = 0;

	for (size_t i = 0; i < names->n; i++) {
		struct view name = run_text(r, &names->at[i]);

		for (uint32_t at = mail_find(header, name, NO_FIELD); at != NO_FIELD; at = mail_find(header, name, at))
			n++;
	}
	return n;
}

static bool visit_header(struct run *r, const struct node *n, struct mail *header, const struct list *names,
			 field_visitor *visit, void *ctx)
{
	const struct option *index = node_option(n, TAG_INDEX);
	uint64_t wanted = index ? index->number : 0, number = 0;

	if (node_has(n, TAG_LAST))
		wanted = count_fields(r, header, names) + 1 - wanted;
	for (size_t i = 0; i < names->n; i++) {
		struct view name = run_text(r, &names->at[i]);

		for (uint32_t at = mail_find(header, name, NO_FIELD); at != NO_FIELD; at = mail_find(header, name, at))
			if ((!index || ++number == wanted) && visit(r, header, at, ctx))
				return true;
	}
	return false;
}

bool visit_fields(struct run *r, const struct node *n, const struct list *names, field_visitor *visit, void *ctx)
{
	struct mail *header;

	for (size_t i = 0; (header = tested_header(r, n, i)) && run_charge(r, n, names->n * (1 + header->n / 16)); i++)
		if (visit_header(r, n, header, names, visit, ctx))
			return true;
	return false;
}

/* Header and address. ---------------------------------------------------------------------------------------------- */

static bool match_field(struct run *r, struct mail *header, uint32_t field, void *ctx)
{
	struct matching *m = ctx;

	if (m->node->tags & TAGS_MIME_VALUE)
		return match_mime_value(r, m, &header->fields[field]);
	return run_match(r, m, mail_value(header, field));
}

static bool test_header(struct run *r, const struct node *n)
{
	struct matching m;

	run_begin_match(r, n, &m);
	return visit_fields(r, n, &n->text[0], match_field, &m) || run_end_match(r, &m);
}

/* True for header fields with addresses: From, Resent-To, Delivered-To, X-Original-From and so on. */
static bool has_addresses(struct view name)
{
	static const char *const ends[] = { "from",         "to",          "cc",          "bcc",
					    "sender",       "return-path", "x-beenthere", "for-approval",
					    "for-handling", "for-comment", "x-admin",     "return-receipt-requested" };

	if (view_equal_nocase(name, VIEW("in-reply-to")))
		return false;
	for (size_t i = 0; i < sizeof(ends) / sizeof(*ends); i++) {
		struct view end = view_str(ends[i]);

		if (name.len >= end.len && view_equal_nocase(view_from(name, name.len - end.len), end) &&
		    (name.len == end.len || name.at[name.len - end.len - 1] == '-'))
			return true;
	}
	return false;
}

static bool check_address(struct parser *p, struct node *n)
{
	for (size_t i = 0; i < n->text[0].n; i++) {
		const struct string *s = &n->text[0].at[i];

		if (!s->pieces && !node_has(n, TAG_MIME_PART) && !has_addresses(s->text))
			return parse_refuse(p, s->line,
					    "the field \"%.*s\" has no addresses; use \"header\" to test it",
					    VIEW_FMT(view_head(s->text, 60)));
	}
	return true;
}

/* RFC 5233 4: :user precedes the delimiter, and :detail follows it. */
static bool match_subaddress(struct run *r, struct matching *m, struct view local, struct view domain)
{
	size_t plus =
		r->host && r->host->user_len ? r->host->user_len(r->host, local, domain) : view_find(local, 0, '+');

	if (node_has(m->node, TAG_USER))
		return run_match_text(r, m, view_sub(local, 0, plus));
	return plus < local.len && run_match_text(r, m, view_from(local, plus + 1));
}

static bool match_address(struct run *r, struct matching *m, struct mailbox_name *a)
{
	if (m->node->tags & (BIT(TAG_USER) | BIT(TAG_DETAIL)))
		return match_subaddress(r, m, a->local.text, a->domain.text);
	if (node_has(m->node, TAG_LOCALPART))
		return run_match(r, m, &a->local);
	return run_match(r, m, node_has(m->node, TAG_DOMAIN) ? &a->domain : &a->all);
}

static bool match_addresses(struct run *r, struct mail *header, uint32_t field, void *ctx)
{
	size_t n;
	struct mailbox_name *a = mail_addresses(header, field, &n);

	for (size_t i = 0; i < n; i++)
		if (match_address(r, ctx, &a[i]))
			return true;
	return false;
}

static bool test_address(struct run *r, const struct node *n)
{
	struct matching m;

	run_begin_match(r, n, &m);
	return visit_fields(r, n, &n->text[0], match_addresses, &m) || run_end_match(r, &m);
}

/* envelope. -------------------------------------------------------------------------------------------------------- */

/* Returns the named envelope part of the input; NULL if there is no such part. */
static const struct view *envelope_part(const struct sieve_input *in, struct view name)
{
	if (view_equal_nocase(name, VIEW("from")))
		return &in->from;
	if (view_equal_nocase(name, VIEW("to")))
		return &in->to;
	return view_equal_nocase(name, VIEW("auth")) ? &in->login : NULL;
}

static bool check_envelope(struct parser *p, struct node *n)
{
	static const struct sieve_input none;

	for (size_t i = 0; i < n->text[0].n; i++) {
		const struct string *s = &n->text[0].at[i];

		if (!s->pieces && !envelope_part(&none, s->text))
			return parse_refuse(p, s->line, "an envelope has \"from\", \"to\" and \"auth\", not \"%.*s\"",
					    VIEW_FMT(view_head(s->text, 60)));
	}
	return true;
}

static bool match_path(struct run *r, struct matching *m, struct view path, bool may_be_null)
{
	struct mailbox_name a;
	size_t at;

	if (path.len == 0) /* every address part is empty, but it is not counted (RFC 5231 4.2) */
		return may_be_null && m->match.type != MATCH_COUNT && run_match_text(r, m, VIEW(""));
	if (path.at[0] == '@') /* a source route, "@a,@b:" (RFC 5321 C) */
		path = view_from(path, view_find(path, 0, ':') + 1);
	at = path.len;
	while (at > 0 && path.at[at - 1] != '@')
		at--;
	mailbox_name_set(&a, view_sub(path, 0, at ? at - 1 : path.len), at ? view_from(path, at) : VIEW_NONE, r->arena);
	return match_address(r, m, &a);
}

static bool match_part(struct run *r, struct matching *m, const struct view *part)
{
	bool is_to = part == &r->in->to;

	if (match_path(r, m, *part, part == &r->in->from))
		return true;
	for (size_t i = 0; is_to && i < r->in->n_also_to; i++)
		if (match_path(r, m, r->in->also_to[i], false))
			return true;
	return is_to && node_has(m->node, TAG_DETAIL) && r->in->alias_detail.len > 0 &&
	       run_match_text(r, m, r->in->alias_detail);
}

static bool test_envelope(struct run *r, const struct node *n)
{
	struct matching m;

	run_begin_match(r, n, &m);
	for (size_t i = 0; i < n->text[0].n; i++) {
		const struct view *part = envelope_part(r->in, run_text(r, &n->text[0].at[i]));

		if (part && match_part(r, &m, part))
			return true;
	}
	return run_end_match(r, &m);
}

/* Others. ---------------------------------------------------------------------------------------------------------- */

static bool has_fields(struct run *r, const struct mail *header, const struct list *names)
{
	for (size_t i = 0; i < names->n; i++)
		if (mail_find(header, run_text(r, &names->at[i]), NO_FIELD) == NO_FIELD)
			return false;
	return true;
}

static bool test_exists(struct run *r, const struct node *n)
{
	const struct mail *header;

	for (size_t i = 0; (header = tested_header(r, n, i)); i++)
		if (has_fields(r, header, &n->text[0]))
			return true;
	return false;
}

static bool check_size(struct parser *p, struct node *n)
{
	return (n->tags & (BIT(TAG_OVER) | BIT(TAG_UNDER))) ||
	       parse_refuse(p, n->line, "\"size\" needs :over or :under: %s", n->word->example);
}

static bool test_size(struct run *r, const struct node *n)
{
	uint64_t size = mail_size(&r->mail);

	return node_has(n, TAG_OVER) ? size > n->number : size < n->number;
}

static bool test_allof(struct run *r, const struct node *n)
{
	for (const struct node *t = n->tests; t; t = t->next)
		if (!run_test(r, t))
			return false;
	return true;
}

static bool test_anyof(struct run *r, const struct node *n)
{
	for (const struct node *t = n->tests; t; t = t->next)
		if (run_test(r, t))
			return true;
	return false;
}

static bool test_not(struct run *r, const struct node *n)
{
	return !run_test(r, n->tests);
}

static bool test_true(struct run *r, const struct node *n)
{
	(void)r;
	(void)n;
	return true;
}

static bool test_false(struct run *r, const struct node *n)
{
	(void)r;
	(void)n;
	return false;
}

static bool test_string(struct run *r, const struct node *n)
{
	struct matching m;

	run_begin_match(r, n, &m);
	for (size_t i = 0; i < n->text[0].n; i++) {
		struct view text = run_text(r, &n->text[0].at[i]);

		if ((text.len || n->match.type != MATCH_COUNT) && run_match_text(r, &m, text))
			return true;
	}
	return run_end_match(r, &m);
}

#define ANY EXTENSIONS_COUNT
#define TEST(name, needs, arguments, tags, test, check, example)                                                       \
	{ name, example, needs, arguments, tags, test, NULL, check }

const struct word test_words[] = {
	TEST("address", ANY, "ll", TAGS_MATCH | TAGS_PART | TAGS_INDEX | TAGS_MIME, test_address, check_address,
	     "address :domain \"from\" \"example.org\""),
	TEST("allof", ANY, "T", 0, test_allof, NULL, "allof (header \"subject\" \"a\", size :over 1M)"),
	TEST("anyof", ANY, "T", 0, test_anyof, NULL, "anyof (header \"subject\" \"a\", size :over 1M)"),
	TEST("envelope", EXT_ENVELOPE, "ll", TAGS_MATCH | TAGS_PART, test_envelope, check_envelope,
	     "envelope \"to\" \"me@example.org\""),
	TEST("exists", ANY, "l", TAGS_MIME, test_exists, NULL, "exists \"list-id\""),
	TEST("false", ANY, "", 0, test_false, NULL, "false"),
	TEST("header", ANY, "ll", TAGS_MATCH | TAGS_INDEX | TAGS_MIME | TAGS_MIME_VALUE, test_header, NULL,
	     "header :contains \"subject\" \"invoice\""),
	TEST("not", ANY, "t", 0, test_not, NULL, "not header \"subject\" \"invoice\""),
	TEST("size", ANY, "n", BIT(TAG_OVER) | BIT(TAG_UNDER), test_size, check_size, "size :over 10M"),
	TEST("true", ANY, "", 0, test_true, NULL, "true"),
	TEST("string", EXT_VARIABLES, "ll", TAGS_MATCH, test_string, NULL, "string \"${name}\" \"text\""),
	TEST("hasflag", EXT_FLAGS, "Oll", TAGS_MATCH, test_hasflag, check_flags, "hasflag \"\\\\Flagged\""),
	TEST("date", EXT_DATE, "ssl", TAGS_MATCH | TAGS_INDEX | BIT(TAG_ZONE) | BIT(TAG_ORIGINALZONE), test_date, NULL,
	     "date \"date\" \"hour\" \"09\""),
	TEST("currentdate", EXT_DATE, "sl", TAGS_MATCH | BIT(TAG_ZONE), test_currentdate, NULL,
	     "currentdate \"weekday\" \"0\""),
	TEST("body", EXT_BODY, "l", TAGS_MATCH | BIT(TAG_RAW) | BIT(TAG_CONTENT) | BIT(TAG_TEXT), test_body, NULL,
	     "body :contains \"words\""),
	TEST("environment", EXT_ENVIRONMENT, "sl", TAGS_MATCH, test_environment, NULL,
	     "environment \"remote-ip\" \"192.0.2.1\""),
	TEST("mailboxexists", EXT_MAILBOX, "l", 0, test_mailboxexists, NULL, "mailboxexists \"Work\""),
	TEST("specialuse_exists", EXT_SPECIAL, "Osl", 0, test_specialuse, NULL, "specialuse_exists \"\\\\Junk\""),
	TEST("spamtest", EXT_SPAMTEST, "s", TAGS_MATCH | BIT(TAG_PERCENT), test_spam, NULL,
	     "spamtest :value \"ge\" :comparator \"i;ascii-numeric\" \"5\""),
	TEST("virustest", EXT_VIRUSTEST, "s", TAGS_MATCH, test_virus, NULL,
	     "virustest :value \"ge\" :comparator \"i;ascii-numeric\" \"4\""),
	TEST("duplicate", EXT_DUPLICATE, "",
	     BIT(TAG_HEADER) | BIT(TAG_UNIQUEID) | BIT(TAG_HANDLE) | BIT(TAG_EXPIRE) | BIT(TAG_EDIT_LAST),
	     test_duplicate, NULL, "duplicate"),
	TEST("valid_notify_method", EXT_ENOTIFY, "l", 0, test_valid_method, NULL,
	     "valid_notify_method \"mailto:me@example.org\""),
	TEST("notify_method_capability", EXT_ENOTIFY, "ssl", TAGS_MATCH, test_method_capability, NULL,
	     "notify_method_capability \"mailto:me@example.org\" \"online\" \"yes\""),
	TEST("ihave", EXT_IHAVE, "l", 0, test_ihave, check_ihave, "ihave \"fileinto\""),
	{ 0 },
};
