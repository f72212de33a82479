#include "imapd/urlauth_url.h"

#include "imapd/url.h"
#include "lib/base/percent.h"
#include "lib/base/rfc3339.h"
#include "lib/base/user_input.h"
#include "mime/excerpt.h"
#include "mime/lines.h"

#include "lib/base/banned.h"

#define SCHEME VIEW("imap://")

struct parsed_url {
	struct urlauth_url url;      /* first: it is cast back */
	struct imap_command command; /* for its arena */
	struct imap_fetch_item section;
};

/* Parsing. --------------------------------------------------------------------------------------------------------- */

/* Cuts ";NAME=VALUE" off the end of `rest`, and returns the value.  .at is NULL if `rest` ends otherwise. */
static struct view cut_last(struct view *rest, struct view name)
{
	const uint8_t *semicolon = rest->len > 0 ? memrchr(rest->at, ';', rest->len) : NULL;
	const struct view last = view_from(*rest, semicolon ? (size_t)(semicolon - rest->at) : rest->len);

	if (!view_starts_nocase(last, name))
		return VIEW_NONE;
	rest->len -= last.len;
	return view_from(last, name.len);
}

static bool parse_access(struct view text, struct arena *arena, struct urlauth_url *url)
{
	static const char *const names[] = { [URL_ACCESS_SUBMIT] = "submit",
					     [URL_ACCESS_USER] = "user",
					     [URL_ACCESS_AUTHUSER] = "authuser",
					     [URL_ACCESS_ANONYMOUS] = "anonymous" };
	const struct view name = view_cut(&text, '+');

	url->grantee = percent_decode(text, arena);
	for (url->access = URL_ACCESS_SUBMIT; url->access <= URL_ACCESS_ANONYMOUS; url->access++)
		if (view_equal_nocase(name, view_str(names[url->access])))
			return url->access <= URL_ACCESS_USER ? text.len > 0 : !text.at;
	return false;
}

/* Parses "USER[;AUTH=TYPE]@HOST[:PORT]".  Some clients do not escape the "@" in USER. */
static bool parse_authority(struct view text, struct arena *arena, struct urlauth_url *url)
{
	const uint8_t *sign = text.len > 0 ? memrchr(text.at, '@', text.len) : NULL;
	struct view user = view_sub(text, 0, sign ? (size_t)(sign - text.at) : 0);
	struct view server = view_from(text, user.len + 1);

	(void)cut_last(&user, VIEW(";AUTH="));
	url->issuer = percent_decode(user, arena);
	url->host = percent_decode(view_cut(&server, ':'), arena);
	return url->issuer.len > 0 && url->host.len > 0;
}

/* Consumes "[;EXPIRE=TIME];URLAUTH=ACCESS[:MECHANISM:TOKEN]" at the end of `rest`. */
static enum fail parse_authorization(struct view *rest, struct arena *arena, struct urlauth_url *url,
				     struct failure *why)
{
	struct view tail = cut_last(rest, VIEW(";URLAUTH=")), access, expiry;

	if (!tail.at)
		return fail_with(why, FAIL_REFUSED, "the URL does not end with ;URLAUTH= and an access identifier");
	access = view_cut(&tail, ':');
	url->rump = view_of(rest->at, (size_t)(access.at - rest->at) + access.len);
	if (url->rump.len > URLAUTH_URL_MAX)
		return fail_with(why, FAIL_REFUSED, "the URL is longer than %u bytes", URLAUTH_URL_MAX);
	if (!parse_access(access, arena, url))
		return fail_with(why, FAIL_REFUSED,
				 "the access identifier must be submit+USER, user+USER, authuser or anonymous");
	if (tail.at && (!view_equal_nocase(view_cut(&tail, ':'), VIEW("internal")) || tail.len == 0))
		return fail_with(why, FAIL_REFUSED, "the URL has no token of the mechanism INTERNAL");
	url->token = tail;
	url->expires = INT64_MAX;
	expiry = cut_last(rest, VIEW(";EXPIRE="));
	if (expiry.at && !rfc3339_parse(percent_decode(expiry, arena), RFC3339_ISO8601, &url->expires, NULL))
		return fail_with(why, FAIL_REFUSED, "EXPIRE takes a time like 2027-01-06T08:00:00Z");
	return FAIL_NONE;
}

static bool is_printable_ascii(struct view text)
{
	for (size_t i = 0; i < text.len; i++)
		if (text.at[i] <= ' ' || text.at[i] > '~')
			return false;
	return true;
}

static enum fail parse_url(struct view text, struct parsed_url *p, struct failure *why)
{
	struct arena *arena = &p->command.arena;
	struct imap_url path;
	size_t slash;

	if (!view_starts_nocase(text, SCHEME))
		return fail_with(why, FAIL_REFUSED, "the URL does not begin with imap://");
	if (!is_printable_ascii(text))
		return fail_with(why, FAIL_REFUSED, "spaces and non-ASCII characters in a URL must be percent-encoded");
	if (parse_authorization(&text, arena, &p->url, why) != FAIL_NONE)
		return FAIL_REFUSED;
	text = view_from(text, SCHEME.len);
	slash = view_find(text, 0, '/');
	if (!parse_authority(view_sub(text, 0, slash), arena, &p->url))
		return fail_with(why, FAIL_REFUSED, "the URL does not name a user and a host");
	if (url_parse(&p->command, view_from(text, slash), &path, why) != FAIL_NONE)
		return FAIL_REFUSED;
	if (!view_is_utf8(path.mailbox))
		return fail_with(why, FAIL_REFUSED, "the mailbox name in the URL is not UTF-8");
	p->url.mailbox = text_compose(path.mailbox, arena);
	p->url.uidvalidity = path.uidvalidity;
	p->url.uid = path.uid;
	p->section = path.section;
	return FAIL_NONE;
}

enum fail urlauth_url_create(struct view text, struct urlauth_url **out, struct failure *why)
{
	struct parsed_url *p = mem_zalloc(sizeof(*p));
	struct urlauth_url *url = &p->url;

	imap_command_init(&p->command);
	if (parse_url(text, p, why) != FAIL_NONE) {
		urlauth_url_destroy(&url);
		return FAIL_REFUSED;
	}
	*out = url;
	return FAIL_NONE;
}

void urlauth_url_destroy(struct urlauth_url **url)
{
	struct parsed_url *p = (struct parsed_url *)*url;

	*url = NULL;
	if (p)
		imap_command_finish(&p->command);
	mem_free(p);
}

/* Reading. --------------------------------------------------------------------------------------------------------- */

struct url_part {
	const struct imap_fetch_item *item;
	struct source *source;
	const struct oid *stored;
	struct buf excerpt, decoded;
	struct view within; /* what the offsets in `part` refer to: the excerpt, or an attached message in `decoded` */
	struct part part;
};

static bool is_whole_message(const struct imap_fetch_item *item)
{
	return item->depth == 0 && item->section == SECTION_WHOLE;
}

/* Builds the summary of a message in `bytes`, which the caller frees. */
static bool summarize(struct view message, struct buf *bytes, struct summary *out)
{
	struct buf texts;

	buf_init(bytes, MIME_SUMMARY_MAX);
	buf_init(&texts, MIME_SUMMARY_MAX);
	summary_build(message, bytes, &texts);
	buf_finish(&texts);
	return summary_open(buf_view(bytes), out) == FAIL_NONE;
}

static enum fail locate_part(struct url_part *p, struct failure *why)
{
	const bool inside = p->item->section != SECTION_WHOLE && p->item->section != SECTION_MIME;
	const enum fail f = excerpt_read(p->source, p->stored, &p->excerpt, why);
	struct summary summary;
	struct buf bytes;
	bool exists;

	if (f != FAIL_NONE)
		return f;
	exists = summarize(buf_view(&p->excerpt), &bytes, &summary) &&
		 mime_part(buf_view(&p->excerpt), &summary, p->item->path, p->item->depth, inside, &p->decoded,
			   &p->within, &p->part) == FAIL_NONE &&
		 (!inside || p->part.is_message);
	buf_finish(&bytes);
	return exists ? FAIL_NONE : fail_with(why, FAIL_NOTFOUND, "the message has no such part");
}

static enum fail read_section(const struct url_part *p, struct buf *out, struct failure *why)
{
	const struct imap_fetch_item *item = p->item;
	const struct section_range range = fetch_section_range(&p->part, item->section);
	const struct view bytes = view_sub(p->within, range.at, range.len);

	if (is_whole_message(item))
		return content_read(p->source, p->stored, out, why);
	if (item->section == SECTION_HEADER_FIELDS || item->section == SECTION_HEADER_FIELDS_NOT)
		mime_header_fields(bytes, item->fields, item->n_fields, item->section == SECTION_HEADER_FIELDS_NOT,
				   out);
	else if (p->within.at == p->excerpt.at) /* which has placeholders */
		return content_read_range(p->source, p->stored, range.at, range.len, out, why);
	else
		buf_put(out, bytes);
	return FAIL_NONE;
}

/* False: the encoding is unknown, and `content` is unchanged. */
static bool decode_in_place(struct buf *content, enum part_encoding encoding)
{
	struct buf decoded;

	buf_init(&decoded, content->max);
	if (mime_decode(buf_view(content), encoding, &decoded) != FAIL_NONE) {
		buf_finish(&decoded);
		return false;
	}
	buf_finish(content);
	*content = decoded;
	return true;
}

/* RFC 2045 2.7 to 2.9 */
static const char *identity_encoding_of(struct view bytes)
{
	if (lines_find_faults(bytes, LINE_NUL | LINE_BARE_END | LINE_TOO_LONG))
		return "binary";
	return view_is_ascii(bytes) ? "7bit" : "8bit";
}

/* Decoded content is described as bytes, with a line count of 0: ImapTest's conformance script requires that. */
static void put_without_lines(struct buf *out, struct view bytes)
{
	uint8_t *to = bytes.len > 0 ? buf_reserve(out, bytes.len) : NULL;

	if (to) {
		memset(to, 'x', bytes.len);
		out->len += bytes.len;
	}
}

/* Appends the part as a message of its own.  `decoded` replaces its body, unless it is NULL. */
static void put_entity(const struct url_part *p, const struct buf *decoded, struct buf *out)
{
	const struct view header = view_sub(p->within, p->part.mime_at, p->part.mime_len);
	const struct view encoding_field = VIEW("Content-Transfer-Encoding");
	bool has_type;

	mime_header_values(header, VIEW("Content-Type"), out);
	has_type = out->len > 0;
	buf_clear(out);
	if (p->part.is_message && !has_type) /* the default in multipart/digest */
		buf_puts(out, "Content-Type: message/rfc822\r\n");
	if (decoded)
		buf_printf(out, "%.*s: %s\r\n", VIEW_FMT(encoding_field), identity_encoding_of(buf_view(decoded)));
	mime_header_fields(header, &encoding_field, decoded ? 1 : 0, true, out);
	if (decoded && !p->part.is_message)
		put_without_lines(out, buf_view(decoded));
	else
		buf_put(out, decoded ? buf_view(decoded) : view_sub(p->within, p->part.body_at, p->part.body_len));
}

static void put_structure(const struct url_part *p, const struct buf *decoded, struct buf *out)
{
	struct summary summary;
	struct buf entity, bytes;

	buf_init(&entity, SIZE_MAX);
	if (p->item->depth > 0)
		put_entity(p, decoded, &entity);
	if (summarize(p->item->depth > 0 ? buf_view(&entity) : p->within, &bytes, &summary))
		buf_put(out, summary.bodystructure);
	buf_finish(&bytes);
	buf_finish(&entity);
}

static enum fail read_items(const struct url_part *p, struct url_request *r, struct failure *why)
{
	const struct imap_fetch_item *item = p->item;
	const bool decodes = (r->items & URL_BINARY) && item->depth > 0 && item->section == SECTION_WHOLE &&
			     p->part.encoding != PART_IDENTITY;
	const enum fail f = r->items & (URL_BODY | URL_BINARY) ? read_section(p, &r->content, why) : FAIL_NONE;

	if (f != FAIL_NONE)
		return f;
	r->is_undecodable = decodes && !decode_in_place(&r->content, p->part.encoding);
	if (r->items & URL_STRUCTURE)
		put_structure(p, decodes && !r->is_undecodable ? &r->content : NULL, &r->structure);
	if (r->is_undecodable)
		buf_release(&r->content);
	if (item->partial && r->content.len > 0) {
		const struct view kept = view_sub(buf_view(&r->content), item->first, item->count);

		memmove(r->content.at, kept.at, kept.len);
		r->content.len = kept.len;
	}
	return FAIL_NONE;
}

enum fail urlauth_url_read(const struct urlauth_url *url, struct source *s, const struct message *m,
			   struct url_request *r, struct failure *why)
{
	const struct imap_fetch_item *item = &((const struct parsed_url *)url)->section;
	struct url_part p = { .item = item, .source = s, .stored = message_stored(m) };
	enum fail f;

	if (is_whole_message(item) && !(r->items & URL_STRUCTURE))
		return content_read_range(s, p.stored, item->partial ? item->first : 0,
					  item->partial ? item->count : UINT64_MAX, &r->content, why);
	buf_init(&p.excerpt, OBJECT_LEN_MAX);
	buf_init(&p.decoded, OBJECT_LEN_MAX);
	f = locate_part(&p, why);
	if (f == FAIL_NONE)
		f = read_items(&p, r, why);
	buf_finish(&p.decoded);
	buf_finish(&p.excerpt);
	return f;
}
