/* DKIM canonicalization is idempotent, and unaffected by a relay's changes to whitespace and folding.  Any input is
 * either signed or refused. */
#include <assert.h>

#include "lib/base/mem.h"
#include "lib/mailauth/canonical.h"
#include "lib/mailauth/dkim.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

static void put(void *to, struct view octets)
{
	buf_put(to, octets);
}

static void write_body(struct view body, struct buf *out)
{
	buf_clear(out);
	canonical_body(body, (struct canonical_sink){ put, out });
	assert(buf_fits(out));
}

/* Adds whitespace next to existing whitespace and before a bare LF; folds a header field after the colon. */
static void relay(struct view text, bool is_field, struct buf *out)
{
	size_t value_at = is_field ? view_find(text, 0, ':') : 0;

	buf_clear(out);
	for (size_t i = 0; i < text.len; i++) {
		if (text.at[i] == '\n' && !(i > 0 && text.at[i - 1] == '\r'))
			buf_puts(out, " \r");
		buf_putc(out, text.at[i]);
		if (text.at[i] == ' ')
			buf_puts(out, is_field && i > value_at ? "\r\n\t" : "\t ");
	}
}

static void check_body(struct view body, struct buf *first, struct buf *changed, struct buf *second)
{
	write_body(body, first);
	assert(first->len == 0 || view_equal(view_from(buf_view(first), first->len - 2), VIEW("\r\n")));
	write_body(buf_view(first), second);
	assert(view_equal(buf_view(first), buf_view(second)));
	relay(body, false, changed);
	if (body.len && body.at[body.len - 1] == '\n')
		buf_puts(changed, "\t\r\n\r\n ");
	write_body(buf_view(changed), second);
	assert(view_equal(buf_view(first), buf_view(second)));
}

static void check_field(struct view field, struct buf *first, struct buf *changed, struct buf *second)
{
	buf_clear(first);
	canonical_field(field, (struct canonical_sink){ put, first });
	assert(view_find(buf_view(first), 0, '\n') == first->len);
	relay(field, true, changed);
	if (canonical_name(field).len == 0)
		return;
	buf_clear(second);
	canonical_field(buf_view(changed), (struct canonical_sink){ put, second });
	assert(view_equal(buf_view(first), buf_view(second)));
}

static struct dkim_key *new_key(void)
{
	struct dkim_key *key = NULL;
	struct buf pem;

	buf_init(&pem, DKIM_KEY_TEXT_MAX);
	if (dkim_key_make(DKIM_ED25519, &pem, NULL) != FAIL_NONE ||
	    dkim_key_read(buf_view(&pem), &key, NULL) != FAIL_NONE)
		abort();
	buf_finish(&pem);
	return key;
}

int LLVMFuzzerTestOneInput(const uint8_t *octets, size_t len)
{
	static struct dkim_key *key;
	struct view message = view_of(octets, len), rest = message, field;
	struct buf first, changed, second;

	if (!key)
		key = new_key();
	buf_init(&first, SIZE_MAX);
	buf_init(&changed, SIZE_MAX);
	buf_init(&second, SIZE_MAX);
	while (canonical_cut_field(&rest, &field))
		check_field(field, &first, &changed, &second);
	check_body(rest, &first, &changed, &second);
	buf_clear(&first);
	if (dkim_sign(message, &(struct dkim_signer){ VIEW("example.org"), VIEW("s"), key, NULL, 1 }, &first, NULL) !=
	    FAIL_NONE)
		assert(first.len == 0);
	buf_finish(&second);
	buf_finish(&changed);
	buf_finish(&first);
	return 0;
}
