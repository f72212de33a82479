/* migrate/migrate.c - the order of the steps, and the two that concern the format itself (migrate.h). */
#include "migrate/migrate.h"

#include "lib/base/log.h"
#include "mailbox/users/released.h"
#include "migrate/steps.h"
#include "replicate/cluster/datafile.h"
#include "replicate/membership.h"

#include "lib/base/banned.h"

#define ACCOUNTS_FILE "migrated"
#define DONE          "yes\n"
#define OWED          "no\n"

bool migrate_is_done(const char *data, const char *file)
{
	struct buf text;
	bool done;

	buf_init(&text, sizeof(DONE));
	done = datafile_read(data, file, &text, NULL) == FAIL_NONE && view_equal(buf_view(&text), VIEW(DONE));
	buf_finish(&text);
	return done;
}

enum fail migrate_note_done(const char *data, const char *file, struct failure *why)
{
	return datafile_replace(data, file, VIEW(DONE), why);
}

enum fail migrate_note_owed(const char *data, const char *file, struct failure *why)
{
	return migrate_is_done(data, file) ? datafile_replace(data, file, VIEW(OWED), why) : FAIL_NONE;
}

static void log_failure(const char *step, struct view user, const struct failure *why)
{
	struct log_line l;

	log_begin(&l, LOG_WARN, "data-not-migrated");
	log_text(&l, "step", step);
	if (user.len > 0)
		log_view(&l, "user", user);
	log_text(&l, "error", why->text);
	log_text(&l, "meaning", "data of an earlier release was not converted; the next start tries again");
	log_end(&l);
}

/* The format. ------------------------------------------------------------------------------------------------------ */

static bool names_current_format(const struct record *r, const char *key)
{
	uint64_t format;

	return view_decimal(record_value(r, key), UINT32_MAX, &format) && format >= FORMAT_MAX;
}

/* True if release 1.1 would find the cluster in this format, and no full member behind it.  While one is behind, that
 * release sends laptops the whole directory. */
static bool is_format_noted(const struct directory *d)
{
	struct directory_node n;
	bool has_format = false;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++) {
		if (!directory_node_at(d, i, &n))
			continue;
		if (!n.left && n.n_grants == 0 && !names_current_format(n.record, "speaks"))
			return false;
		has_format |= names_current_format(n.record, "format");
	}
	return has_format;
}

static void note_format(struct migration *m)
{
	struct directory_op op = { .kind = DIRECTORY_NODE_FORMAT };
	struct directory *next;
	struct failure why;

	if (membership_change(*m->directory, m->store, m->clock, m->node, m->id, &op, &next, &why) != FAIL_NONE) {
		log_failure("directory", VIEW_NONE, &why);
		return;
	}
	directory_unref(m->directory);
	*m->directory = next;
	log_say(LOG_INFO, "format-changed", "meaning",
		"mail is stored in a newer format from now on; nodes of older releases link again once upgraded", NULL);
}

/* The accounts. ---------------------------------------------------------------------------------------------------- */

enum fail migrate_expect_old_data(const char *data, struct failure *why)
{
	return migrate_note_owed(data, ACCOUNTS_FILE, why);
}

static void migrate_accounts(const struct migration *m)
{
	const struct directory *d = *m->directory;
	bool is_complete = true;
	struct failure why;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_USERS); i++) {
		const struct view user = directory_record(d, DIRECTORY_USERS, i)->name;

		if (account_is_served(m->store, d, m->id, user) && migrate_mailbox_names(m, user, &why) != FAIL_NONE) {
			log_failure("mailbox-names", user, &why);
			is_complete = false;
		}
	}
	if (is_complete && migrate_note_done(m->data, ACCOUNTS_FILE, &why) != FAIL_NONE)
		log_failure("mailbox-names", VIEW_NONE, &why);
}

/* The steps. ------------------------------------------------------------------------------------------------------- */

void migrate_run(struct migration *m)
{
	struct directory_node self = { 0 };
	const bool is_in_cluster = directory_node(*m->directory, m->id, &self);
	struct failure why;

	m->credentials = (struct failure){ FAIL_NONE };
	if (objstore_raise_format(m->store, &why) != FAIL_NONE)
		log_failure(FORMAT_FILE, VIEW_NONE, &why);
	if (directory_check_own(*m->directory, m->id, NULL) != FAIL_NONE)
		return;
	if (is_in_cluster && !self.left && self.n_grants == 0 && !is_format_noted(*m->directory))
		note_format(m);
	if (self.n_grants > 0 && migrate_credentials(m, &self, &why) != FAIL_NONE) {
		m->credentials = why;
		log_say(LOG_ERROR, "credentials-not-erased", "error", why.text, "meaning",
			"this node's files may still have other users' password hashes; the next start tries again",
			NULL);
	}
	if (!self.left && !migrate_is_done(m->data, ACCOUNTS_FILE))
		migrate_accounts(m);
}
