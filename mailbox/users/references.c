/* mailbox/users/references.c - the table of the places that name a user, and whom a line names (references.h). */
#include "mailbox/users/reference_places.h"

#include "lib/base/percent.h"
#include "mailbox/directory_index.h"
#include "mailbox/directory_state.h"
#include "mailbox/subaddress.h"
#include "mailbox/users/absence.h"
#include "mailbox/users/archive.h"
#include "mailbox/users/delegates.h"
#include "mailbox/users/devices.h"
#include "mailbox/users/domain_alias.h"
#include "mailbox/users/groups.h"
#include "mailbox/users/ldap_link.h"
#include "mailbox/users/local_senders.h"
#include "mailbox/users/senders.h"
#include "mailbox/users/user_names.h"

#include "lib/base/banned.h"

const struct reference_place reference_places[REFERENCE_KINDS] = {
	[REFERENCE_TARGET] = { DIRECTORY_ALIASES, "target", NAMES_ADDRESS, USER_LEFT, .is_last = true,
			       .is_handover = true },
	[REFERENCE_OWNER] = { DIRECTORY_ALIASES, GROUP_OWNER_KEY, NAMES_KEY, USER_LEFT, .is_handover = true },
	[REFERENCE_DELEGATE] = { DIRECTORY_USERS, DELEGATE_KEY, NAMES_KEY, USER_LEFT, .word = 1, .is_handover = true },
	[REFERENCE_DEVICE] = { DIRECTORY_USERS, DEVICE_KEY, NAMES_RECORD, USER_LEFT, .word = 2, .is_handover = true },
	[REFERENCE_LOCAL_SENDER] = { DIRECTORY_USERS, LOCAL_SENDER_KEY, NAMES_RECORD, USER_LEFT, .word = 2,
				     .is_handover = true },
	[REFERENCE_FORWARD] = { DIRECTORY_USERS, ABSENCE_KEY, NAMES_ADDRESS, USER_REMOVED, .word = 2,
				.is_encoded = true, .stays_ended = true, .is_handover = true },
	[REFERENCE_SENDER] = { DIRECTORY_USERS, SENDER_KEY, NAMES_ADDRESS, USER_REMOVED, .word = 1, .is_last = true },
	[REFERENCE_ARCHIVE] = { DIRECTORY_DOMAINS, ARCHIVE_KEY, NAMES_ADDRESS, USER_REMOVED, .stays_ended = true,
				.is_handover = true },
};

/* Lines. ----------------------------------------------------------------------------------------------------------- */

struct view reference_stored_name(const struct reference *ref)
{
	const struct reference_place *place = &reference_places[ref->kind];
	struct view rest = ref->line->value;

	for (unsigned i = 0; i < place->word; i++)
		(void)view_cut(&rest, ' ');
	return place->is_last ? rest : view_cut(&rest, ' ');
}

bool reference_next(enum directory_table t, const struct record *r, size_t *at, struct arena *arena,
		    struct reference *out)
{
	while (*at < r->n) {
		const struct record_line *line = &r->lines[(*at)++];

		for (enum reference_kind kind = 0; kind < REFERENCE_KINDS; kind++) {
			if (reference_places[kind].table != t ||
			    !view_equal(line->key, view_str(reference_places[kind].key)))
				continue;
			*out = (struct reference){ kind, r, line };
			out->name = reference_stored_name(out);
			if (reference_places[kind].is_encoded)
				out->name = percent_decode(out->name, arena);
			return true;
		}
	}
	return false;
}

static bool is_marked_ended(const struct reference *ref)
{
	const struct view value = ref->line->value, mark = REFERENCE_ENDED;

	return reference_places[ref->kind].stays_ended && value.len > mark.len &&
	       view_equal(view_from(value, value.len - mark.len), mark);
}

/* Whom a line names. ----------------------------------------------------------------------------------------------- */

struct view reference_plain_address(const struct directory *d, struct view address, struct arena *arena)
{
	struct view base, plain, primary;
	struct address a;

	if (directory_read_address(d, address, arena, &a, NULL) != FAIL_NONE || a.local.len == 0 || a.domain.len == 0)
		return VIEW("");
	if (directory_find(d, DIRECTORY_ALIASES, a.whole))
		return a.whole;
	base = subaddress_stored_base(d, a.whole);
	plain = directory_join_address(base, a.domain, arena);
	primary = domain_alias_of(directory_find(d, DIRECTORY_DOMAINS, a.domain));
	if (primary.len == 0 || directory_find(d, DIRECTORY_ALIASES, plain) || user_with_address(d, plain))
		return plain;
	return directory_join_address(base, primary, arena);
}

/* Lends the next user who may have had the address before a rename.  Start with *at = 0. */
static const struct record *next_former_holder(const struct directory *d, struct view address, size_t *at)
{
	const struct record *user = *at == 0 ? directory_find(d, DIRECTORY_USERS, address) : NULL;
	size_t i = *at == 0 ? 0 : *at - 1;

	if (!user)
		user = directory_next_naming(d, DIRECTORY_USERS, address, &i);
	*at = i + 1;
	return user;
}

const struct record *reference_former_holder(const struct directory *d, struct view address)
{
	const struct record *user;

	if (!directory_find(d, DIRECTORY_ALIASES, address))
		return NULL;
	for (size_t at = 0; (user = next_former_holder(d, address, &at));)
		if (directory_is_address_of(d, address, user->name) && !directory_leads_outside(d, address))
			return user;
	return NULL;
}

static bool leads_to_key(const struct directory *d, struct view address, struct view key)
{
	const struct record *user;
	struct arena arena;
	struct view detail;

	arena_init(&arena);
	user = directory_target_user(d, address, (struct stamp){ 0 }, &arena, &detail);
	arena_finish(&arena);
	return user && view_equal(user->name, key);
}

bool reference_is_waiting(const struct directory *d, const struct record *r, const struct record_line *line)
{
	for (const struct record_line *wait = r->lines + 1; wait < r->lines + r->n; wait++) {
		const int order = view_compare(wait->key, VIEW(REFERENCE_WAIT_KEY));

		if (order > 0) /* the lines are sorted, so the targets are not read */
			break;
		if (order == 0 && stamp_equal(wait->stamp, line->stamp))
			return !leads_to_key(d, line->value, view_head(wait->value, view_find(wait->value, 0, ' ')));
	}
	return false;
}

/* Returns when a user got the present address. */
static struct stamp named_at(const struct record *user)
{
	struct stamp stamp = record_origin(user);
	struct user_name name;

	for (size_t at = 0; user_name_next(user, &at, &name);)
		if (stamp_is_newer(name.stamp, stamp))
			stamp = name.stamp;
	return stamp;
}

/* True if a user has given up the address since the stamp, and whoever has it now got it later. */
static bool has_changed_hands(const struct directory *d, struct view address, struct stamp since)
{
	const struct record *user = user_with_address(d, address);
	const struct record *alias = directory_find(d, DIRECTORY_ALIASES, address), *former;
	struct user_removal removal = { 0 };

	if ((user || alias) && !stamp_is_newer(user ? named_at(user) : record_origin(alias), since))
		return false;
	if (user_next_predecessor(d, address, &removal) && !stamp_is_newer(since, removal.stamp))
		return true;
	for (size_t at = 0; (former = next_former_holder(d, address, &at));)
		if (stamp_is_newer(named_at(former), since) && !stamp_is_newer(record_origin(former), since) &&
		    directory_domain_of(d, address) && !directory_resolves_to(d, address, former->name))
			return true;
	return false;
}

/* LDAP decides whom its groups name. */
static bool is_from_ldap(const struct reference *ref)
{
	return ref->kind == REFERENCE_TARGET && record_is_from_ldap(ref->record);
}

bool reference_is_outdated(const struct directory *d, const struct reference *ref)
{
	struct arena arena;
	struct view plain;
	bool is;

	if (reference_places[ref->kind].form != NAMES_ADDRESS || is_from_ldap(ref))
		return false;
	arena_init(&arena);
	plain = reference_plain_address(d, ref->name, &arena);
	is = is_marked_ended(ref) || reference_is_waiting(d, ref->record, ref->line) ||
	     (plain.len > 0 && has_changed_hands(d, plain, ref->line->stamp));
	arena_finish(&arena);
	return is;
}

bool reference_line_is_outdated(const struct directory *d, enum directory_table t, const struct record *r,
				const char *key, struct view value)
{
	struct reference ref;
	struct arena arena;
	bool is = false;

	arena_init(&arena);
	for (size_t at = 0; !is && reference_next(t, r, &at, &arena, &ref);)
		is = view_equal(ref.line->value, value) && view_equal(ref.line->key, view_str(key)) &&
		     reference_is_outdated(d, &ref);
	arena_finish(&arena);
	return is;
}

const struct record *reference_address_user(const struct directory *d, struct view address, struct stamp stamp)
{
	const struct record *user;
	struct arena arena;
	struct view detail;

	arena_init(&arena);
	user = directory_target_user(d, address, stamp, &arena, &detail);
	if (!user)
		user = reference_former_holder(d, reference_plain_address(d, address, &arena));
	arena_finish(&arena);
	return user;
}

/* A forward or an archive that is outdated names nobody.  A target still delivers, unless it waits. */
const struct record *reference_user(const struct directory *d, const struct reference *ref)
{
	const struct reference_place *place = &reference_places[ref->kind];

	if (place->form != NAMES_ADDRESS)
		return place->form == NAMES_KEY ? directory_find(d, DIRECTORY_USERS, ref->name) : ref->record;
	if (place->stays_ended ? reference_is_outdated(d, ref) : reference_is_waiting(d, ref->record, ref->line))
		return NULL;
	return reference_address_user(d, ref->name,
				      ref->kind == REFERENCE_TARGET ? ref->line->stamp : (struct stamp){ 0 });
}

bool reference_ends_at(const struct directory *d, const struct reference *ref, enum user_fate fate)
{
	size_t n_targets = 0;

	if (fate < reference_places[ref->kind].ends_at || is_from_ldap(ref))
		return false;
	if (ref->kind != REFERENCE_TARGET || fate == USER_REMOVED)
		return true;
	for (size_t i = 0; i < ref->record->n; i++)
		n_targets += view_equal(ref->record->lines[i].key, VIEW("target"));
	return n_targets > 1 && directory_is_group(d, ref->record->name);
}

/* Finding the references to a user. -------------------------------------------------------------------------------- */

struct search {
	const struct directory *directory;
	struct view key, address;
	const struct record *user; /* NULL: removed */
	struct arena arena;
};

static void add_record(struct sorted_set *found, const struct record *r)
{
	sorted_put(found, (struct record *)r);
}

static void add_aliases_to(const struct search *s, struct view address, struct sorted_set *found)
{
	const struct record *alias;

	for (size_t at = 0; (alias = directory_next_alias_to(s->directory, address, &at));)
		add_record(found, alias);
}

/* Adds the records that may have a reference of this kind. */
static void find_records(const struct search *s, enum reference_kind kind, struct sorted_set *found)
{
	const struct directory *d = s->directory;
	const struct record *r;
	struct user_name name;

	switch (kind) {
	case REFERENCE_TARGET:
	case REFERENCE_OWNER:
		add_aliases_to(s, s->address, found);
		add_aliases_to(s, s->key, found);
		for (size_t at = 0; s->user && user_name_next(s->user, &at, &name);) {
			add_aliases_to(s, name.wanted, found);
			add_aliases_to(s, name.former, found);
		}
		break;
	case REFERENCE_DELEGATE:
		for (size_t at = 0; (r = directory_next_user_with_delegate(d, s->key, &at));)
			add_record(found, r);
		break;
	case REFERENCE_DEVICE:
	case REFERENCE_LOCAL_SENDER:
		if (s->user)
			add_record(found, s->user);
		break;
	case REFERENCE_FORWARD:
	case REFERENCE_SENDER:
		for (size_t at = 0; (r = directory_next_user_with(d, reference_places[kind].key, &at));)
			add_record(found, r);
		break;
	case REFERENCE_ARCHIVE:
		for (size_t i = 0; i < directory_count(d, DIRECTORY_DOMAINS); i++)
			add_record(found, directory_record(d, DIRECTORY_DOMAINS, i));
		break;
	}
}

/* A removed user is still named by the last address, as long as nobody else has it. */
static bool names_user(struct search *s, const struct reference *ref)
{
	const struct record *user = reference_user(s->directory, ref);
	enum directory_match match;

	if (user || s->user)
		return user && view_equal(user->name, s->key);
	if (reference_places[ref->kind].form == NAMES_KEY)
		return view_equal(ref->name, s->key);
	match = directory_match(s->directory, ref->name);
	return match != DIRECTORY_MATCH_USER && match != DIRECTORY_MATCH_ALIAS &&
	       !reference_is_outdated(s->directory, ref) &&
	       view_equal(reference_plain_address(s->directory, ref->name, &s->arena), s->address);
}

void references_each(const struct directory *d, struct view key, void (*each)(void *ctx, const struct reference *ref),
		     void *ctx)
{
	struct search s = { d, key, directory_address(d, key), directory_find(d, DIRECTORY_USERS, key) };

	arena_init(&s.arena);
	for (enum reference_kind kind = 0; kind < REFERENCE_KINDS; kind++) {
		const enum directory_table t = reference_places[kind].table;
		struct sorted_set found = { d->tables[t].records.kind };
		struct reference ref;

		find_records(&s, kind, &found);
		for (size_t i = 0; i < sorted_count(&found); i++)
			for (size_t at = 0; reference_next(t, sorted_at(&found, i), &at, &s.arena, &ref);)
				if (ref.kind == kind && names_user(&s, &ref))
					each(ctx, &ref);
		sorted_finish(&found);
	}
	arena_finish(&s.arena);
}
