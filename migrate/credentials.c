/* migrate/credentials.c - removes other users' credentials from a limited node's files (steps.h).
 *
 * Earlier releases sent limited nodes the whole directory.  Such a node replaces refs/cluster by its projection
 * (mailbox/projection.h), and erases the older states from packs and journal.  DATA/redacted says `yes` only once that
 * erasure has ended, so an interrupted erasure is repeated. */
#include "lib/base/log.h"
#include "mailbox/projection.h"
#include "migrate/steps.h"

#include "lib/base/banned.h"

#define FILE_NAME        "redacted"
#define DIRECTORY_AUTHOR "posthorn" /* of its commits */

static enum fail replace_directory(struct migration *m, const struct directory_node *self, struct failure *why)
{
	struct change *c = change_create();
	struct directory *empty = directory_empty();
	struct directory *redacted = directory_redact(*m->directory, empty, empty, c);
	struct directory *projection = directory_project(*m->directory, redacted, self, c);
	enum fail f = migrate_note_owed(m->data, FILE_NAME, why);

	change_move_ref(c, DIRECTORY_REF, directory_commit(*m->directory), directory_commit(projection));
	if (f == FAIL_NONE)
		f = objstore_commit(m->store, c, why);
	if (f == FAIL_NONE) {
		directory_unref(m->directory);
		*m->directory = directory_ref(projection);
	}
	directory_unref(&projection);
	directory_unref(&redacted);
	directory_unref(&empty);
	change_destroy(&c);
	return f;
}

/* An interrupted merge may have left a peer's directory. */
static enum fail drop_fetched_directory(struct objstore *store, struct failure *why)
{
	static const struct oid none;
	struct change *c;
	struct oid at;
	enum fail f;

	if (!objstore_ref(store, DIRECTORY_JOINING_REF, &at))
		return FAIL_NONE;
	c = change_create();
	change_move_ref(c, DIRECTORY_JOINING_REF, &at, &none);
	f = objstore_commit(store, c, why);
	change_destroy(&c);
	return f;
}

enum fail migrate_credentials(struct migration *m, const struct directory_node *self, struct failure *why)
{
	const struct objstore_erasure past = { .ref = DIRECTORY_REF, .author = VIEW(DIRECTORY_AUTHOR), .past = true };
	enum fail f = directory_exceeds_projection(*m->directory, self) ? replace_directory(m, self, why) : FAIL_NONE;
	size_t n_kept;

	if (f != FAIL_NONE || migrate_is_done(m->data, FILE_NAME))
		return f;
	f = drop_fetched_directory(m->store, why);
	if (f == FAIL_NONE)
		f = objstore_erase(m->store, &past, &n_kept, why);
	if (f == FAIL_NONE)
		f = migrate_note_done(m->data, FILE_NAME, why);
	if (f == FAIL_NONE)
		log_say(LOG_INFO, "credentials-erased", "meaning",
			"no file of this node has the credentials of users that it does not hold", NULL);
	return f;
}
