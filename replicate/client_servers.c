#include "replicate/client_servers.h"

#include <xxhash.h>

#include "objstore/octets.h"
#include "replicate/keeper_state.h"

#include "lib/base/banned.h"

#define COUNT_READS_MAIL 'l'   /* begins the subject of a FACT_COUNT; a hash of the user's name follows */
#define PERIOD_S         86400 /* a server announces a user once in this time */
#define KEPT_PERIODS     7     /* a client may stay logged in for days; ours */

void client_servers_note_login(struct keeper *k, struct facts *facts)
{
	const struct keeper_env *env = k->env;
	const struct view user = keeper_user(k);
	const int64_t now_s = clock_unix_s(env->clock);
	uint8_t subject[1 + sizeof(uint64_t)] = { COUNT_READS_MAIL };
	const struct fact fact = { .kind = FACT_COUNT,
				   .by = env->me,
				   .subject = view_of(subject, sizeof(subject)),
				   .rank = 1,
				   .until_s = (now_s / PERIOD_S + 1 + KEPT_PERIODS) * PERIOD_S };

	if (env->alone || env->shares_clients || keeper_is_laptop(k) || !keeper_has_other_holder(k))
		return;
	put_le64(subject + 1, XXH3_64bits(user.at, user.len));
	(void)facts_note(facts, &fact, now_s);
	k->readers.uses_other_servers = facts_count(facts, &env->me, fact.subject, 0, 0, now_s) > 1;
}
