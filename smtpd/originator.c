#include "smtpd/originator.h"

#include "lib/base/domain.h"
#include "mime/address.h"
#include "mime/field.h"
#include "mime/field_encode.h"
#include "mime/lines.h"
#include "smtpd/authors.h"

#include "lib/base/banned.h"

#define FIELDS_MAX 32u   /* in a message; ours */
#define VALUE_MAX  4096u /* bytes of a field that is repaired; ours */
#define ORIGINAL   "X-Original-"

/* The agent is taken from the highest kind. */
enum originator_kind { KIND_OTHER, KIND_FROM, KIND_SENDER, KIND_RESENT_SENDER, KIND_RESENT_FROM };

struct originator {
	struct field field;
	enum originator_kind kind;
	struct view name, address; /* no address: the field is a list, or unreadable */
	enum originator_right right;
	bool is_repaired;
};

struct originators {
	struct originator at[FIELDS_MAX];
	size_t n;
	const struct originator *agent; /* or NULL */
	bool has_reply_to;
};

struct view originator_local_part(struct view address)
{
	struct view rest = address;

	if (view_starts(rest, VIEW("\"")))
		lex_quoted(&rest, NULL);
	return view_sub(address, 0, view_find(address, address.len - rest.len, '@'));
}

bool originator_host_is_private(struct view name)
{
	static const struct view private_domains[] = { VIEW("localdomain"), VIEW("local"), VIEW("lan"),
						       VIEW("internal"), VIEW("home.arpa") };

	for (size_t i = 0; i < sizeof(private_domains) / sizeof(private_domains[0]); i++)
		if (domain_is_within(name, private_domains[i]))
			return true;
	return !is_one_of('.', name) || name.at[0] == '[';
}

/* Reading. --------------------------------------------------------------------------------------------------------- */

static enum originator_kind kind_of(struct view name)
{
	static const struct view names[] = { [KIND_FROM] = VIEW("From"),
					     [KIND_SENDER] = VIEW("Sender"),
					     [KIND_RESENT_SENDER] = VIEW("Resent-Sender"),
					     [KIND_RESENT_FROM] = VIEW("Resent-From") };

	for (enum originator_kind kind = KIND_FROM; kind <= KIND_RESENT_FROM; kind++)
		if (view_equal_nocase(name, names[kind]))
			return kind;
	return KIND_OTHER;
}

static bool has_domain(struct view address)
{
	return originator_local_part(address).len < address.len;
}

/* True for a single word that parses as an address, but cannot be the name of a Unix account. */
static bool is_name(struct view address)
{
	return !has_domain(address) &&
	       (!view_is_ascii(address) || address.at[0] == '"' || encoded_word_len(address) > 0);
}

static struct view display_name(struct view value, struct arena *arena)
{
	struct first_address first;
	struct view name;

	first_address_init(&first);
	(void)address_first(value, &first);
	name = arena_copy(arena, buf_view(&first.name));
	first_address_finish(&first);
	return name;
}

static struct view unquoted(struct view text, struct arena *arena)
{
	struct buf plain;

	buf_init(&plain, SIZE_MAX);
	while (text.len > 0) {
		if (text.at[0] == '"') {
			lex_quoted(&text, &plain);
			continue;
		}
		if (!is_one_of(text.at[0], VIEW("\r\n")))
			buf_putc(&plain, text.at[0]);
		text = view_from(text, 1);
	}
	text = arena_copy(arena, view_trim(buf_view(&plain)));
	buf_finish(&plain);
	return text;
}

/* (O1) Takes all that precedes the address for the name. */
static void read_carelessly_written(const struct originator_policy *p, struct originator *o)
{
	struct view rest = o->field.value, name = smtp_authors_cut_until(&rest, VIEW("<@"));

	if (view_starts(rest, VIEW("@")))
		while (name.len > 0 && !is_one_of(name.at[name.len - 1], VIEW(" \t")))
			name.len--;
	rest = view_trim(view_from(o->field.value, name.len));
	o->address = rest.len == 0 || view_equal(rest, VIEW("<>")) ? p->own : smtp_authors_read_one(rest, p->arena);
	o->name = unquoted(name, p->arena);
	o->is_repaired = true;
}

/* (O1) */
static void complete_address(const struct originator_policy *p, struct originator *o)
{
	const struct view given = o->address, local = originator_local_part(given);

	o->address = p->complete(p->ctx, given);
	if (!has_domain(o->address))
		o->address = p->own;
	o->is_repaired |= !view_equal(o->address, given);
	if (o->name.len == 0 && !view_equal(originator_local_part(o->address), local))
		o->name = local;
}

static void read_originator(const struct originator_policy *p, struct originator *o)
{
	o->right = ORIGINATOR_FORBIDDEN_REMOTE;
	if (o->field.value.len > VALUE_MAX)
		return;
	o->address = smtp_authors_read_one(o->field.value, p->arena);
	if (o->address.len > 0 && !is_name(o->address))
		o->name = display_name(o->field.value, p->arena);
	else
		read_carelessly_written(p, o);
	if (o->address.len == 0)
		return;
	complete_address(p, o);
	o->right = p->right(p->ctx, o->address);
	if (o->kind != KIND_FROM) /* a second address may pose as the name; From has smtp_authors_quote_names */
		o->is_repaired |= is_one_of('@', view_from(o->field.value, view_find(o->field.value, 0, '@') + 1));
}

static enum fail read_originators(const struct originator_policy *p, struct view message, struct originators *all,
				  struct failure *why)
{
	struct field f;

	for (size_t at = 0; field_next(message, &at, &f);) {
		const enum originator_kind kind = kind_of(f.name);
		struct originator *o;

		all->has_reply_to |= view_equal_nocase(f.name, VIEW("Reply-To"));
		if (kind == KIND_OTHER)
			continue;
		if (all->n == FIELDS_MAX)
			return fail_with(why, FAIL_CORRUPT, "the header has more than %u From and Sender fields",
					 FIELDS_MAX);
		o = &all->at[all->n++];
		*o = (struct originator){ .field = f, .kind = kind };
		read_originator(p, o);
		if (o->right == ORIGINATOR_PERMITTED && kind > (all->agent ? all->agent->kind : KIND_FROM))
			all->agent = o;
	}
	return FAIL_NONE;
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

static void put_phrase(struct view text, struct buf *out)
{
	bool is_plain = true;

	for (size_t i = 0; i < text.len; i++)
		is_plain &= !is_one_of(text.at[i], VIEW("()<>[]:;@\\,.\""));
	buf_puts(out, is_plain ? "" : "\"");
	for (size_t i = 0; i < text.len; i++) {
		if (text.at[i] == '"' || text.at[i] == '\\')
			buf_putc(out, '\\');
		buf_putc(out, text.at[i] < ' ' ? ' ' : text.at[i]);
	}
	buf_puts(out, is_plain ? " " : "\" ");
}

/* Cuts off an encoded word, which must stay outside of quotes (RFC 2047 5), or else the text up to the next one. */
static struct view cut_phrase(struct view *name)
{
	const struct view all = *name;
	size_t len = encoded_word_len(all);

	if (len == 0)
		while (len < all.len && encoded_word_len(view_from(all, len)) == 0)
			len++;
	*name = view_trim(view_from(all, len));
	return view_trim(view_sub(all, 0, len));
}

void originator_put_field(struct view field, struct view name, struct view address, struct buf *out)
{
	struct buf value;

	buf_init(&value, SIZE_MAX);
	while (name.len > 0)
		put_phrase(cut_phrase(&name), &value);
	buf_printf(&value, value.len > 0 ? "<%.*s>" : "%.*s", VIEW_FMT(address));
	buf_printf(out, "%.*s:", VIEW_FMT(field));
	field_encode_structured(buf_view(&value), true, out);
	buf_puts(out, "\r\n");
	buf_finish(&value);
}

/* Omits a field whose first line would become too long. */
static void put_original(const struct originator *o, struct buf *out)
{
	if (view_find(o->field.whole, 0, '\r') + strlen(ORIGINAL) > LINE_LEN_MAX)
		return;
	buf_puts(out, ORIGINAL);
	buf_put(out, o->field.whole);
}

static struct view shown_name(const struct originator *o)
{
	return o->name.len > 0 ? o->name : originator_local_part(o->address);
}

/* (O2) */
static void put_from_agent(const struct originators *all, const struct originator *from, struct buf *out)
{
	struct buf name;

	buf_init(&name, SIZE_MAX);
	buf_printf(&name, "%.*s via %.*s", VIEW_FMT(shown_name(from)), VIEW_FMT(shown_name(all->agent)));
	originator_put_field(VIEW("From"), buf_view(&name), all->agent->address, out);
	if (!all->has_reply_to)
		originator_put_field(VIEW("Reply-To"), from->name, from->address, out);
	put_original(from, out);
	buf_finish(&name);
}

static bool is_replaced(const struct originators *all, const struct originator *o)
{
	if (o->kind == KIND_FROM && o->address.len == 0)
		return false;
	return o->is_repaired || (o->right != ORIGINATOR_PERMITTED && (o->kind != KIND_FROM || all->agent));
}

static void put_replacement(const struct originators *all, const struct originator *o, struct buf *out)
{
	if (o->right != ORIGINATOR_PERMITTED && o->kind != KIND_FROM)
		put_original(o, out); /* (O3) */
	else if (o->right != ORIGINATOR_PERMITTED && all->agent)
		put_from_agent(all, o, out);
	else
		originator_put_field(o->field.name, o->name, o->address, out);
}

static void put_message(const struct originators *all, struct view message, struct buf *out)
{
	size_t copied = 0;

	for (const struct originator *o = all->at; o < all->at + all->n; o++) {
		const size_t start = (size_t)(o->field.whole.at - message.at);

		if (!is_replaced(all, o))
			continue;
		buf_put(out, view_sub(message, copied, start - copied));
		put_replacement(all, o, out);
		copied = start + o->field.whole.len;
	}
	if (copied == 0)
		return;
	buf_put(out, view_from(message, copied));
	if (out->len == 0) /* its only field was omitted */
		buf_puts(out, "\r\n");
}

enum fail originator_rewrite(const struct originator_policy *p, struct view message, struct buf *out,
			     struct view *forbidden, struct failure *why)
{
	struct originators all = { 0 };
	const enum fail f = read_originators(p, message, &all, why);

	if (f != FAIL_NONE)
		return f;
	for (const struct originator *o = all.at; o < all.at + all.n && !all.agent; o++)
		if (o->kind != KIND_FROM && o->right == ORIGINATOR_FORBIDDEN_LOCAL) {
			*forbidden = o->address;
			return FAIL_REFUSED;
		}
	put_message(&all, message, out);
	return FAIL_NONE;
}
