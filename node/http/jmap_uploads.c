#include "node/http/jmap_uploads.h"

#include "mailbox/seal/seal.h"
#include "mime/pieces.h"
#include "node/node_accounts.h"
#include "replicate/cluster/sealed_users.h"

#include "lib/base/banned.h"

/* Sets *out to the upload's sealed form, or NULL if the account is not sealed. */
static enum fail seal_upload(struct node *n, struct view user, struct view octets, struct parts **out,
			     struct failure *why)
{
	struct home *home = NULL;
	struct source source;
	struct age_key key;
	enum fail f;

	source_blocking(&source, n->store);
	f = home_load_user(&source, user, &home, why);
	if (f != FAIL_NONE)
		return f;
	f = sealed_users_check_arrival(n->host, user, home, why);
	if (f == FAIL_NONE)
		f = home ? seal_current_key(home, &source, &key, why) : FAIL_NOTFOUND;
	*out = f == FAIL_NONE ? pieces_seal(octets, &key, n->rng) : NULL;
	home_unref(&home);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

enum fail jmap_uploads_add(struct jmap_uploads *u, struct node *n, struct view user, struct view octets, struct oid *id,
			   struct failure *why)
{
	struct op_message in = { 0 };
	struct jmap_upload upload = { .until_s = clock_unix_s(n->clock) + PIN_UPLOAD_S, .size = octets.len };
	struct oid stored;
	struct change *c;
	enum fail f = seal_upload(n, user, octets, &in.parts, why);

	if (f != FAIL_NONE)
		return f;
	in.blob = blob_create(octets);
	*id = upload.id = in.blob->id;
	stored = *op_message_stored(&in);
	if (in.parts)
		upload.sealed = stored;
	c = change_create();
	op_message_add_to_change(&in, c);
	blob_unref(&in.blob);
	parts_unref(&in.parts);
	objstore_pin(n->store, &stored, PIN_REQUEST);
	f = node_commit(n, user, c, why);
	change_destroy(&c);
	if (f == FAIL_NONE) {
		objstore_pin_until_deadline(n->store, &stored, PIN_REQUEST, PIN_UPLOAD);
		u->at[u->n++ % JMAP_UPLOADS_MAX] = upload;
	}
	objstore_unpin(n->store, &stored, PIN_REQUEST);
	return f;
}

const struct jmap_upload *jmap_uploads_find(const struct jmap_uploads *u, struct clock *clock, const struct oid *id)
{
	for (unsigned i = 0; i < JMAP_UPLOADS_MAX && i < u->n; i++)
		if (oid_equal(&u->at[i].id, id) && u->at[i].until_s > clock_unix_s(clock))
			return &u->at[i];
	return NULL;
}

bool jmap_uploads_remain(const struct jmap_uploads *u, struct clock *clock)
{
	return u->n > 0 && u->at[(u->n - 1) % JMAP_UPLOADS_MAX].until_s > clock_unix_s(clock);
}
