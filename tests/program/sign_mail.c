/* sign-mail ALGORITHM DOMAIN SELECTOR TIME - signs messages with a new key, for tests/program/test_dkim.py.
 *
 * Reads messages, each after a line with its length, and writes in the same form the record to publish, then for each
 * message its DKIM-Signature field. */
#include <assert.h>

#include "lib/mailauth/dkim.h"

#include "lib/base/banned.h"

static void put_block(const struct buf *b)
{
	printf("%zu\n", b->len);
	fwrite(b->at, 1, b->len, stdout);
}

static struct dkim_key *new_key(const char *algorithm)
{
	struct dkim_key *key;
	struct failure why;
	struct buf pem, record;

	buf_init(&pem, DKIM_KEY_TEXT_MAX);
	buf_init(&record, DKIM_RECORD_MAX);
	if (dkim_key_make(strcmp(algorithm, "rsa") ? DKIM_ED25519 : DKIM_RSA, &pem, &why) != FAIL_NONE ||
	    dkim_key_read(buf_view(&pem), &key, &why) != FAIL_NONE) {
		fprintf(stderr, "sign-mail: %s\n", why.text);
		exit(1);
	}
	dkim_record(key, &record);
	put_block(&record);
	buf_finish(&record);
	buf_finish(&pem);
	return key;
}

int main(int argc, char **argv)
{
	struct buf message, signature;
	struct dkim_key *key;
	char line[32];

	assert(argc == 5);
	key = new_key(argv[1]);
	buf_init(&message, SIZE_MAX);
	buf_init(&signature, DKIM_SIGNATURE_MAX);
	while (fgets(line, sizeof(line), stdin)) {
		size_t len = strtoul(line, NULL, 10);
		struct failure why;

		buf_clear(&message);
		buf_clear(&signature);
		message.len = fread(buf_reserve(&message, len), 1, len, stdin);
		if (dkim_sign(buf_view(&message),
			      &(struct dkim_signer){ view_str(argv[2]), view_str(argv[3]), key, NULL,
						     strtoll(argv[4], NULL, 10) },
			      &signature, &why) != FAIL_NONE)
			buf_puts(&signature, why.text);
		put_block(&signature);
	}
	buf_finish(&signature);
	buf_finish(&message);
	dkim_key_destroy(&key);
	return 0;
}
