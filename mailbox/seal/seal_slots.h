/* mailbox/seal/seal_slots.h - the secret keys of a sealed account, encrypted once for each way to log in
 * (docs/internals/format.md, "Key slots").
 *
 * Each login has an age identity, which is derived from its secret.  A slot is an age file for that identity, and holds
 * secret keys as an identity file does.  So a slot can be added for a login whose secret is not at hand.  Slots are
 * members of a set in one record, so all that are added during a partition survive the merge:
 *
 *     each-slot password 600000:rO3Kx…== 1795445799 age1q8… 5f0c31d2a9b4e677,09aa… YWdlLWVuY3J5cHRpb24u… 9.0
 *
 * The fields are kind, credential, the time until which it is kept in any case, the login's public key, the ids of the
 * keys inside, and the file in base64.  Only a source blocks. */
#ifndef MAILBOX_SEAL_SEAL_SLOTS_H
#define MAILBOX_SEAL_SEAL_SLOTS_H

#include "mailbox/mailbox.h"
#include "mailbox/record.h"
#include "mailbox/seal/seal_keys.h"

#define SEAL_SLOTS    VIEW("slots") /* the record, in SEAL_TABLE */
#define SEAL_SLOT_KEY "each-slot"

enum slot_kind {
	SLOT_PASSWORD,
	SLOT_APP,
	SLOT_SESSION,
	SLOT_RECOVERY,
	SLOT_RETIRED, /* an earlier recovery key: it keeps its keys, and gets no new ones */
};

/* Whom a slot is for. */
struct slot_login {
	enum slot_kind kind;
	struct view credential; /* names the login among those of its kind; one word */
	int64_t keep_until_s;   /* Unix time */
	struct age_key recipient;
};

struct seal_slot {
	struct slot_login login;
	struct view key_ids, file; /* as in the line */
	struct view line;
};

/* The slots of an account, while they are read or edited. */
struct seal_slots {
	struct seal_slot *at;
	size_t n;
	struct buf edits; /* for OP_RECORD: what was added and removed */
	struct arena arena;
};

/* Reads the slots of a record, which may be NULL.  Lines that are malformed or of an unknown kind are left alone. */
void seal_slots_init(struct seal_slots *s, const struct record *r);
void seal_slots_finish(struct seal_slots *s);

/* Returns a slot of this login, or NULL.  Valid until the next edit. */
const struct seal_slot *seal_slots_find(const struct seal_slots *s, enum slot_kind kind, struct view credential);
/* True if one of the recipient's slots lists this key. */
bool seal_slots_have(const struct seal_slots *s, const struct age_key *recipient, const struct seal_key_id *key);
/* True if the recipient's slots list every key that `slot` lists. */
bool seal_slots_cover(const struct seal_slots *s, const struct age_key *recipient, const struct seal_slot *slot);
/* True if `keys` has every key that the recipient's slots list. */
bool seal_slots_are_open(const struct seal_slots *s, const struct age_key *recipient, const struct seal_keys *keys);

/* Adds to `keys` what the identity opens, directly or through the identities that its slots hold.  False: nothing. */
bool seal_slots_open(const struct seal_slots *s, const struct age_key *identity, struct seal_keys *keys);

/* Sets *out to a new set with those of the `open` keys that a recovery key in use has; NULL if `open` is.  Work that
 * passes mail on, as plaintext or under the current key, must use no others: `passwd --new-key` needs no secret, and
 * the old keys may still be open.  Fails as the source does. */
enum fail seal_slots_select_in_use(const struct home *h, struct source *s, const struct seal_keys *open,
				   struct seal_keys **out, struct failure *why);

/* Adds a slot with those of `keys` that the login lacks, if there are any.  `previous`, unless NULL, is another login's
 * identity to put in: this login then also opens what that one is given behind a partition. */
void seal_slots_add(struct seal_slots *s, struct slot_login login, const struct seal_keys *keys,
		    const struct age_key *previous, struct rng *rng);
/* Adds a slot of another state, under `login`.  The recipient must be the same. */
void seal_slots_copy(struct seal_slots *s, const struct seal_slot *slot, struct slot_login login);
/* Gives slot `i` another kind, credential or time.  The recipient must be the same. */
void seal_slots_relabel(struct seal_slots *s, size_t i, struct slot_login login);
/* Removes slot `i`; the last takes its place. */
void seal_slots_remove(struct seal_slots *s, size_t i);

#endif
