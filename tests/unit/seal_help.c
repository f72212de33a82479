#include "seal_help.h"

#include "mailbox/table.h"
#include "mime/pieces.h"

#include "lib/base/banned.h"

struct age_key test_secret(uint8_t n)
{
	return (struct age_key){ { [1] = n } };
}

struct age_key test_public(uint8_t n)
{
	const struct age_key secret = test_secret(n);

	return age_public(&secret);
}

struct op *op_set_key(uint8_t n)
{
	const struct age_key public = test_public(n);
	struct buf key, edits;
	struct op *op;

	buf_init(&key, SIZE_MAX);
	buf_init(&edits, SIZE_MAX);
	age_put_public(&public, &key);
	table_put_edit(&edits, '+', SEAL_CURRENT_KEY, n ? buf_view(&key) : VIEW("-"));
	op = op_create_record(SEAL_TABLE, SEAL_STATE, buf_view(&edits));
	buf_finish(&edits);
	buf_finish(&key);
	return op;
}

struct op *op_convert(const struct mailbox *m, const char *text, uint8_t n)
{
	const struct oid id = object_id(OBJECT_BLOB, view_str(text));
	const struct age_key public = test_public(n);
	struct op *op = op_create(OP_STORE);

	op->mailbox = mailbox_info(m)->id;
	op->uids = arena_alloc(&op->arena, sizeof(op->uids[0]));
	op->uids[op->n_uids++] = (struct uid_range){ 1, UID_LAST };
	if (n)
		op_add_form(op, &id, pieces_seal(view_str(text), &public, rng_system()));
	else
		op_add_whole_form(op, blob_create(view_str(text)));
	return op;
}

unsigned key_number(const struct message *m)
{
	for (uint8_t n = 1; n <= 9; n++) {
		const struct age_key public = test_public(n);
		const struct seal_key_id id = seal_key_id_of(&public);

		if (seal_key_id_equal(&id, &m->key))
			return n;
	}
	return 0;
}
