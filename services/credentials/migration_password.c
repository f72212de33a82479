#include "services/credentials/migration_password.h"

#include "lib/auth/foreign_hash.h"
#include "lib/auth/password.h"
#include "mailbox/users/gradual_migration.h"
#include "mailbox/users/ldap_link.h"
#include "replicate/cluster/sealed_users.h"

#include "lib/base/banned.h"

static enum fail store(struct node_host *host, struct view user, struct view password, bool *is_stored,
		       struct failure *why)
{
	static const struct migration_step stay = { MIGRATION_WAITING, MIGRATION_WAITING };
	struct directory_op op = { .kind = DIRECTORY_USER_MIGRATE, .name = user, .migration = &stay };
	struct buf hash, scram;
	enum fail f;

	buf_init(&hash, HASH_TEXT_MAX);
	buf_init(&scram, HASH_TEXT_MAX);
	*is_stored = password_derive(password, host->rng, &hash, &scram, NULL) == FAIL_NONE;
	op.password = buf_view(&hash);
	op.scram = buf_view(&scram);
	f = host->change(host, &op, why);
	buf_finish(&hash);
	buf_finish(&scram);
	return f;
}

static bool may_replace(struct node_host *host, const struct directory *d, const struct directory_user *user)
{
	return migration_state_of(d, user->record) == MIGRATION_WAITING && !sealed_users_include(host, user->name) &&
	       !record_is_from_ldap(user->record);
}

/* Mail clients log in several times in parallel, and each new hash would end the sessions of the one before. */
enum fail migration_keep_password(struct node_host *host, struct view user, struct view password, bool *is_stored,
				  struct failure *why)
{
	static pthread_mutex_t one_at_a_time = PTHREAD_MUTEX_INITIALIZER;
	struct directory_user known;
	struct directory *d;
	enum fail f = FAIL_NONE;

	*is_stored = false;
	pthread_mutex_lock(&one_at_a_time);
	d = host->directory(host);
	if (!directory_user_by_address(d, user, &known)) {
		f = store(host, user, password, is_stored, why);
	} else if (password_check(password, NULL) == FAIL_NONE && may_replace(host, d, &known)) {
		*is_stored = known.scram.len > 0 && password_fits(password, known.password);
		if (!*is_stored)
			f = store(host, user, password, is_stored, why);
	}
	directory_unref(&d);
	pthread_mutex_unlock(&one_at_a_time);
	return f;
}
