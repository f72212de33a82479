/* The input is a URL, an LF and a message.  A URL that parses has its rump as a prefix, and any section of any message
 * can be read or is not found. */
#include <assert.h>

#include "imapd/urlauth_url.h"
#include "mailbox/url_keys.h"
#include "mime/mime.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

struct one_message {
	struct source source; /* first: it is cast back */
	struct view bytes;
};

static enum fail read_message(struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
			      struct failure *why)
{
	(void)id;
	(void)why;
	if (type)
		*type = OBJECT_BLOB;
	buf_put(out, ((struct one_message *)s)->bytes);
	return FAIL_NONE;
}

static void read_items(const struct urlauth_url *url, struct view bytes, unsigned items)
{
	struct one_message stored = { { .read = read_message }, bytes };
	struct url_request r = { .items = items };

	buf_init(&r.content, OBJECT_LEN_MAX);
	buf_init(&r.structure, MIME_SUMMARY_MAX);
	r.result = urlauth_url_read(url, &stored.source, &(struct message){ .size = bytes.len }, &r, &r.why);
	assert(r.result == FAIL_NONE || r.result == FAIL_NOTFOUND);
	assert(r.result != FAIL_NONE || (r.structure.len > 0) == ((items & URL_STRUCTURE) != 0));
	url_request_finish(&r);
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	mime_init();
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *octets, size_t len)
{
	struct view message = view_of(octets, len);
	const struct view text = view_cut(&message, '\n');
	struct urlauth_url *url;
	struct failure why;
	uint64_t clock;

	if (urlauth_url_create(text, &url, &why) != FAIL_NONE)
		return 0;
	assert(view_starts(text, url->rump) && url->uid > 0 && url->issuer.len > 0);
	(void)url_token_read_clock(url->rump, url->token, &clock);
	if (message.len > 0) {
		read_items(url, message, URL_BODY);
		read_items(url, message, URL_BINARY | URL_STRUCTURE);
	}
	urlauth_url_destroy(&url);
	return 0;
}
