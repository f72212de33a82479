/* The payload of a webhook is valid JSON for any message, and has the message unchanged. */
#include <assert.h>
#include <jansson.h>

#include "lib/base/buf.h"
#include "mime/mime.h"
#include "node/delivery/webhook_payload.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	mime_init();
	return 0;
}

static void collect(void *out, struct view piece)
{
	buf_put(out, piece);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
	const struct view host = VIEW("mail.example.org"), message = view_of(bytes, len);
	struct buf text, raw;
	json_t *json;
	bool is_base64;

	buf_init(&text, SIZE_MAX);
	buf_init(&raw, SIZE_MAX);
	webhook_payload_write(&(struct webhook_payload){ .message = message,
							 .from = view_sub(message, 0, 20),
							 .to = VIEW("tickets@example.org"),
							 .auth = auth_record_find(message, &host, 1),
							 .take = collect,
							 .ctx = &text });
	json = json_loadb((const char *)text.at, text.len, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, NULL);
	assert(json);
	is_base64 =
		buf_unbase64(&raw, view_str(json_string_value(json_object_get(json_object_get(json, "data"), "raw"))));
	assert(is_base64 && view_equal(buf_view(&raw), message));
	json_decref(json);
	buf_finish(&raw);
	buf_finish(&text);
	return 0;
}
