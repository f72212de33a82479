/* Tests of the message's context: the environment (RFC 5183), mailboxes (RFC 5490, RFC 8579), spam and virus results
 * (RFC 5235), and duplicates (RFC 7352). */
#include "filter/sieve/words.h"
#include "lib/base/banned.h"
#include "lib/base/limits.h"

bool test_environment(struct run *r, const struct node *n)
{
	const struct sieve_input *in = r->in;
	const struct {
		const char *name;
		struct view value;
	} items[] = {
		{ "domain", in->domain },
		{ "host", in->host },
		{ "location", in->location.len ? in->location : VIEW("MTA") },
		{ "name", VIEW("Posthorn") },
		{ "phase", in->phase.len ? in->phase : VIEW("during") },
		{ "remote-host", in->remote_host },
		{ "remote-ip", in->remote_ip },
		{ "version", in->version },
	};
	struct view name = run_text(r, n->text[0].at);
	struct matching m;

	run_begin_match(r, n, &m);
	for (size_t i = 0; i < sizeof(items) / sizeof(*items); i++)
		if (items[i].value.len && view_equal_nocase(name, view_str(items[i].name)))
			return run_match_text(r, &m, items[i].value) || run_end_match(r, &m);
	return false;
}

/* All named mailboxes must exist. */
bool test_mailboxexists(struct run *r, const struct node *n)
{
	for (size_t i = 0; i < n->text[0].n; i++)
		if (!r->host || !r->host->mailbox_exists ||
		    !r->host->mailbox_exists(r->host, run_text(r, &n->text[0].at[i])))
			return false;
	return true;
}

bool test_specialuse(struct run *r, const struct node *n)
{
	struct view name = n->text[0].n ? run_text(r, n->text[0].at) : VIEW_NONE;

	for (size_t i = 0; i < n->text[1].n; i++)
		if (!r->host || !r->host->special_use_exists ||
		    !r->host->special_use_exists(r->host, name, run_text(r, &n->text[1].at[i])))
			return false;
	return true;
}

/* Matches a spam or virus score, which is 0 unless `tested`. */
static bool match_number(struct run *r, const struct node *n, unsigned number, bool tested)
{
	char digits[12];
	struct matching m;
	int len = snprintf(digits, sizeof(digits), "%u", number);

	run_begin_match(r, n, &m);
	if (!tested && n->match.type == MATCH_COUNT)
		return run_end_match(r, &m);
	return run_match_text(r, &m, arena_copy(r->arena, view_of(digits, (size_t)len))) || run_end_match(r, &m);
}

/* 0 to 100 with :percent; else 1 to 10, or 0 if the message was not tested. */
bool test_spam(struct run *r, const struct node *n)
{
	unsigned percent = r->in->spam_percent < 0 ? 0 : (unsigned)r->in->spam_percent;
	bool tested = r->in->spam_percent >= 0;

	return match_number(r, n, node_has(n, TAG_PERCENT) ? percent : tested ? 1 + percent * 9 / 100 : 0, tested);
}

bool test_virus(struct run *r, const struct node *n)
{
	return match_number(r, n, (unsigned)r->in->virus, r->in->virus > 0);
}

/* duplicate. ------------------------------------------------------------------------------------------------------- */

/* Returns the message's unique id; empty if it has none. */
static struct view unique_id(struct run *r, const struct node *n)
{
	struct view field = node_has(n, TAG_HEADER) ? run_option(r, n, TAG_HEADER) : VIEW("message-id");

	return node_has(n, TAG_UNIQUEID) ? run_option(r, n, TAG_UNIQUEID) : mail_text(&r->mail, field);
}

static void remember(struct run *r, struct view id, int64_t seconds)
{
	r->remember = list_grow(r->arena, r->remember, r->n_remember, &r->room_remember, sizeof(*r->remember));
	r->remember[r->n_remember++] = (struct sieve_memory){ id, seconds };
}

bool test_duplicate(struct run *r, const struct node *n)
{
	const struct option *expire = node_option(n, TAG_EXPIRE);
	int64_t seconds = expire ? (int64_t)expire->number : INT64_C(7) * 86400;
	struct view id = unique_id(r, n), handle = run_option(r, n, TAG_HANDLE);
	uint8_t *to;
	bool seen;

	if (id.len == 0 || seconds == 0)
		return false;
	to = arena_room(r->arena, handle.len + 1 + id.len);
	if (handle.len)
		memcpy(to, handle.at, handle.len);
	to[handle.len] = 0;
	memcpy(to + handle.len + 1, id.at, id.len);
	id = view_of(to, handle.len + 1 + id.len);
	seen = r->host && r->host->was_seen && r->host->was_seen(r->host, id);
	for (size_t i = 0; i < r->n_remember; i++)
		if (view_equal(r->remember[i].id, id))
			return seen;
	if (!seen || node_has(n, TAG_EDIT_LAST))
		remember(r, id, seconds < SIEVE_DUPLICATE_MAX_S ? seconds : SIEVE_DUPLICATE_MAX_S);
	return seen;
}
