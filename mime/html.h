/* mime/html.h - converts HTML to its visible text.
 *
 * Tags are removed, and end a word only if they begin a block such as a paragraph or a table cell.  Named and numeric
 * character references ("&uuml;") are decoded.  Comments, titles, scripts and styles are dropped.  Runs of whitespace
 * are collapsed, as in a browser.
 *
 * SEARCH, the search index and PREVIEW all use this parser.  Input chunks may end at any character boundary.  A reader
 * buffers only a few bytes and examines each input byte once, even if markup is left unclosed. */
#ifndef MIME_HTML_H
#define MIME_HTML_H

#include "lib/base/buf.h"
#include "mime/html_names.h"

#define HTML_TAG_MAX 12u /* significant characters of a tag or attribute name */

enum html_state {
	HTML_TEXT,
	HTML_NAMED,     /* after "&", in text or in an attribute value */
	HTML_OPEN,      /* after "<" */
	HTML_CLOSE,     /* after "</" */
	HTML_TAG,       /* in a tag name */
	HTML_BETWEEN,   /* between attributes */
	HTML_ATTRIBUTE, /* in an attribute name */
	HTML_EQUALS,    /* after an attribute name: "=" may follow */
	HTML_BEFORE,    /* before an attribute value */
	HTML_VALUE,
	HTML_DECLARATION, /* after "<!" */
	HTML_COMMENT,
	HTML_IGNORED, /* up to ">" */
	HTML_HIDDEN,  /* in a script or similar, up to its end tag */
};

/* The first characters of a name, in lower case. */
struct html_word {
	uint8_t at[HTML_TAG_MAX];
	uint8_t len; /* HTML_TAG_MAX: possibly truncated */
};

struct html_reader {
	enum html_state state, before; /* `before`: the state before "&" */
	struct html_word tag, attribute;
	bool closing;   /* the tag is an end tag */
	uint8_t quote;  /* around the value; 0: unquoted */
	bool wanted;    /* the value goes to `aside` */
	uint8_t dashes; /* at the end of a comment so far */
	uint8_t end;    /* bytes of the end tag matched so far */
	uint8_t name[HTML_NAME_MAX + 1];
	uint8_t name_len;
	bool begun, blank; /* text was written; whitespace followed it */
	/* Set after html_init for text that is displayed, not searched.  Distinctions that only formatting made are
	 * then spelled out: "10^2", "~~50~~ 40", and a space around an element whose style attribute makes it a
	 * block. */
	bool for_display;
	struct html_word declaration; /* of a style attribute, without whitespace */
	struct html_word block;       /* the last tag that its style made a block */
	bool after_digit, raised;     /* the text so far ends with a digit; a superscript begins */
	enum { HTML_UNSTRUCK, HTML_STRIKE_DUE, HTML_STRUCK } strike;
};

void html_init(struct html_reader *h);
/* Parses the next chunk, and appends its visible text to `text`.  Link targets and alt texts are appended to `aside`,
 * each followed by LF, unless `aside` is NULL. */
void html_feed(struct html_reader *h, struct view utf8, struct buf *text, struct buf *aside);
/* Flushes a character that was held back at the end of the input. */
void html_finish(struct html_reader *h, struct buf *text, struct buf *aside);

/* Appends the visible text of a whole document.  A node may call this and html_charset, which use a helper. */
void html_to_text(struct view utf8, struct buf *text);

/* True if a part's header declares it as HTML. */
bool html_is_type(struct view header);

/* Returns the charset that a <meta> element near the start names; empty: none. */
struct view html_meta_charset(struct view octets);
/* Returns the charset to decode the HTML in `octets` with: `declared`, that of its MIME header, if there is one; else
 * the one that a <meta> element near its start names, unless the text is evidently UTF-8. */
struct view html_charset(struct view declared, struct view octets);

#endif
