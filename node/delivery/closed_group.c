#include "node/delivery/closed_group.h"

#include "smtpd/authors.h"

#include "lib/base/banned.h"

bool closed_group_is_aligned(const struct auth_results *results)
{
	if (results->dmarc != VERDICT_NONE || results->from.len == 0)
		return results->dmarc == VERDICT_PASS;
	for (unsigned i = 0; i < results->n_dkim; i++)
		if (results->dkim[i].verdict == VERDICT_PASS &&
		    view_equal_nocase(results->dkim[i].domain, results->from))
			return true;
	return results->spf == VERDICT_PASS && view_equal_nocase(results->sender, results->from);
}

struct group_poster closed_group_poster(const struct smtp_delivery *d, struct arena *arena)
{
	const struct view message = view_of(d->message->at, d->message->len);
	struct smtp_authors authors;

	if (d->reverse_path.len == 0)
		return (struct group_poster){ 0 };
	if (d->proven)
		return (struct group_poster){ .user = d->account };
	if (d->from_aligned && smtp_authors_read(message, arena, &authors) && authors.n == 1)
		return (struct group_poster){ .address = authors.at[0] };
	return (struct group_poster){ 0 };
}

enum fail closed_group_check_submission(const struct directory *dir, const struct smtp_delivery *d, struct failure *why)
{
	const struct group_poster poster = { .user = d->account };
	struct directory_targets targets;
	enum fail f = FAIL_NONE;
	struct arena arena;

	arena_init(&arena);
	for (const struct smtp_recipient *r = d->recipients; r < d->recipients + d->n && f == FAIL_NONE; r++) {
		if (directory_resolve(dir, r->address, &arena, &targets, NULL) != FAIL_NONE || !targets.closed)
			continue;
		directory_restrict_targets(dir, r->address, false, &poster, &arena, &targets);
		if (targets.n == 0 && targets.closed)
			f = group_refuse(targets.closed, why);
	}
	arena_finish(&arena);
	return f;
}
