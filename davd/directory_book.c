/* davd/directory_book.c - generates the cards (directory_book.h).
 *
 * The sync token is "data:,HASH-COMMIT": a hash of all cards, and the directory's commit, from which they can be
 * generated again to find what has changed since. */
#include "davd/directory_book.h"

#include <stdlib.h>
#include <xxhash.h>

#include "lib/base/array.h"
#include "mailbox/users/groups.h"
#include "mailbox/users/shared_mailbox.h"

#include "lib/base/banned.h"

#define TOKEN_PREFIX "data:,"

struct dav_cards {
	struct dav_card *at; /* sorted by name */
	size_t n;
	struct view state; /* the token without its commit */
};

static void write_hash(struct view bytes, char out[ETAG_LEN + 1])
{
	XXH128_canonical_t hash;

	XXH128_canonicalFromHash(&hash, XXH3_128bits(bytes.at, bytes.len));
	for (size_t i = 0; i < ETAG_LEN; i++)
		out[i] = "0123456789abcdef"[hash.digest[i / 2] >> (i % 2 ? 0 : 4) & 15];
	out[ETAG_LEN] = '\0';
}

/* vCard 3 requires N.  The last word of a person's name is taken for the family name. */
static struct view structured_name(struct view name, bool is_person, struct arena *arena)
{
	size_t start = is_person ? name.len : 0;
	struct view family;

	while (start > 0 && name.at[start - 1] != ' ')
		start--;
	family = dav_join(ical_escape(view_from(name, start), arena), VIEW(";"), arena);
	return dav_join(dav_join(family, ical_escape(view_trim(view_sub(name, 0, start)), arena), arena), VIEW(";;;"),
			arena);
}

static struct dav_card make_card(struct dav_call *call, const struct colleague *c)
{
	const struct view name = c->full_name.len > 0 ? c->full_name : c->address;
	struct dav_card card = { .resource = { .name = dav_join(c->address, VIEW(".vcf"), &call->arena),
					       .uid = arena_copy(&call->arena, c->address),
					       .kind = ICAL_CONTACT } };
	struct ical_component *root;
	struct arena arena;

	arena_init(&arena);
	root = ical_create(VIEW("VCARD"), &arena);
	(void)ical_add(root, "VERSION", VIEW("3.0"), &arena);
	(void)ical_add(root, "UID", ical_escape(c->address, &arena), &arena);
	(void)ical_add(root, "FN", ical_escape(name, &arena), &arena);
	(void)ical_add(root, "N", structured_name(name, c->is_user && !user_is_shared_mailbox(c->record), &arena),
		       &arena);
	ical_add(root, "EMAIL", ical_escape(c->address, &arena), &arena)->params = VIEW(";TYPE=INTERNET,WORK");
	card.text = ical_write(root, &call->arena);
	card.resource.len = (uint32_t)card.text.len;
	write_hash(card.text, card.resource.etag);
	arena_finish(&arena);
	return card;
}

static int compare_cards(const void *a, const void *b)
{
	return view_compare(((const struct dav_card *)a)->resource.name, ((const struct dav_card *)b)->resource.name);
}

static struct view name_state(const struct dav_cards *cards, struct arena *arena)
{
	char hash[ETAG_LEN + 1];
	struct buf etags;

	buf_init(&etags, SIZE_MAX);
	for (size_t i = 0; i < cards->n; i++)
		buf_puts(&etags, cards->at[i].resource.etag);
	write_hash(buf_view(&etags), hash);
	buf_finish(&etags);
	return dav_join(dav_join(VIEW(TOKEN_PREFIX), view_str(hash), arena), VIEW("-"), arena);
}

/* An alias that leads to one person gets no card of its own. */
static struct dav_cards *generate(struct dav_call *call, const struct directory *d)
{
	struct dav_cards *cards = arena_alloc(&call->arena, sizeof(*cards));
	struct dav_card *all = NULL;
	size_t capacity = 0;
	struct colleague c;

	for (size_t at = 0; colleague_next(d, &call->viewer, &at, &c);) {
		if (!c.is_user && !directory_is_group(d, c.address))
			continue;
		ARRAY_RESERVE(all, cards->n, capacity, 64);
		all[cards->n++] = make_card(call, &c);
	}
	cards->at = arena_room(&call->arena, (cards->n + 1) * sizeof(*all));
	if (all)
		memcpy(cards->at, all, cards->n * sizeof(*all));
	mem_free(all);
	qsort(cards->at, cards->n, sizeof(*cards->at), compare_cards);
	cards->state = name_state(cards, &call->arena);
	return cards;
}

static const struct dav_cards *current_cards(struct dav_call *call)
{
	if (!call->cards)
		call->cards = generate(call, call->directory);
	return call->cards;
}

static const struct dav_card *find_card(const struct dav_cards *cards, struct view name)
{
	const struct dav_card wanted = { .resource.name = name };

	return cards->n > 0 ? bsearch(&wanted, cards->at, cards->n, sizeof(wanted), compare_cards) : NULL;
}

/* Lists the cards that `old` lacks, or has with another text. */
static struct resources list_changed(struct dav_call *call, const struct dav_cards *old)
{
	const struct dav_cards *cards = current_cards(call);
	struct resources changed = { arena_room(&call->arena, (cards->n + 1) * sizeof(struct resource)) };

	for (size_t i = 0; i < cards->n; i++) {
		const struct dav_card *was = find_card(old, cards->at[i].resource.name);

		if (!was || !view_equal(was->text, cards->at[i].text))
			changed.at[changed.n++] = cards->at[i].resource;
	}
	return changed;
}

struct resources directory_book_list(struct dav_call *call)
{
	return list_changed(call, &(struct dav_cards){ 0 });
}

const struct dav_card *directory_book_find(struct dav_call *call, struct view name)
{
	return find_card(current_cards(call), name);
}

struct view directory_book_token(struct dav_call *call)
{
	return dav_join(current_cards(call)->state, view_str(oid_hex(directory_commit(call->directory)).s),
			&call->arena);
}

/* NULL: this node cannot generate the cards that the token names. */
static const struct dav_cards *cards_of_token(struct dav_call *call, struct view token)
{
	const struct dav_cards *cards = current_cards(call);
	struct directory *old;
	struct oid commit;

	if (view_starts(token, cards->state))
		return cards;
	if (!oid_of_hex(view_from(token, cards->state.len), &commit) ||
	    directory_load_commit(call->host->node->store, &commit, call->directory, &old, &call->why) != FAIL_NONE)
		return NULL;
	cards = generate(call, old);
	directory_unref(&old);
	return view_starts(token, cards->state) ? cards : NULL;
}

enum fail directory_book_changes(struct dav_call *call, struct view token, struct resource_changes *out)
{
	const struct dav_cards none = { 0 }, *old = token.len > 0 ? cards_of_token(call, token) : &none;

	if (!old)
		return fail_with(&call->why, FAIL_REFUSED,
				 "the sync token is unknown here; synchronize from the start");
	*out = (struct resource_changes){ .changed = list_changed(call, old),
					  .removed = arena_room(&call->arena, (old->n + 1) * sizeof(struct view)),
					  .token = directory_book_token(call) };
	for (size_t i = 0; i < old->n; i++)
		if (!directory_book_find(call, old->at[i].resource.name))
			out->removed[out->n_removed++] = old->at[i].resource.name;
	return FAIL_NONE;
}
