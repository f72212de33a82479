/* mailbox/voucher.c - writes, reads and verifies vouchers (voucher.h). */
#include "mailbox/voucher.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/sha.h>

#include "mailbox/directory_index.h"
#include "mailbox/directory_state.h"
#include "mailbox/state.h"

#include "lib/base/banned.h"

#define CONTEXT       "posthorn voucher 1\n" /* the key also signs for TLS and X.509, whose inputs begin otherwise */
#define TERMS_LEN_MAX (VOUCHER_LEN_MAX - 2 * (VOUCHER_SIGNATURE_LEN + NODE_KEY_LEN + 1)) /* bytes */
#define USER_HASH_LEN 16u                                                                /* bytes */

/* Reading. --------------------------------------------------------------------------------------------------------- */

static bool read_hex(struct view hex, uint8_t *to, size_t len)
{
	struct buf bytes;
	bool is_valid;

	buf_init(&bytes, len);
	is_valid = hex.len == 2 * len && buf_unhex(&bytes, hex);
	if (is_valid)
		memcpy(to, bytes.at, len);
	buf_finish(&bytes);
	return is_valid;
}

bool voucher_read(struct view text, struct voucher *out)
{
	struct voucher v = { .text = text };
	struct view role;

	if (text.len > VOUCHER_LEN_MAX || !record_may_hold(text) ||
	    !read_hex(view_cut(&text, ' '), v.signature, sizeof(v.signature)) ||
	    !read_hex(view_cut(&text, ' '), v.signer.at, NODE_KEY_LEN))
		return false;
	v.terms = text;
	if (!node_id_of_hex(view_cut(&text, ' '), &v.founder) ||
	    !read_hex(view_cut(&text, ' '), v.key.at, NODE_KEY_LEN))
		return false;
	role = view_cut(&text, ' ');
	v.is_limited = view_equal(role, VIEW("limited"));
	v.name = view_cut(&text, ' ');
	if ((!v.is_limited && !view_equal(role, VIEW("full"))) || !lane_of_text(view_cut(&text, ' '), &v.lane))
		return false;
	v.fields = text;
	*out = v;
	return true;
}

bool voucher_next_field(struct view *fields, const char *name, struct view *value)
{
	while (fields->len > 0) {
		*value = view_cut(fields, ' ');
		if (view_equal(view_cut(value, '='), view_str(name)))
			return true;
	}
	return false;
}

/* Grants. ---------------------------------------------------------------------------------------------------------- */

/* (V3)  The hash bounds the length.  It includes the time, because a rollback can repeat a stamp. */
static void put_grant(struct buf *out, const struct record *user)
{
	uint8_t hash[SHA256_DIGEST_LENGTH];
	struct buf text;

	buf_init(&text, SIZE_MAX);
	buf_printf(&text, "%lld ", (long long)record_created(user));
	buf_put(&text, user->name);
	(void)SHA256(text.at, text.len, hash);
	buf_finish(&text);
	put_stamp_text(out, record_origin(user));
	buf_putc(out, ':');
	buf_hex(out, view_of(hash, USER_HASH_LEN));
}

static const struct record *find_granted(const struct directory *d, struct view grant, struct stamp origin)
{
	const struct record *found = NULL;
	struct buf text;

	buf_init(&text, SIZE_MAX);
	for (size_t i = 0; !found && i < directory_count(d, DIRECTORY_USERS); i++) {
		const struct record *user = directory_record(d, DIRECTORY_USERS, i);

		if (record_origin(user).clock != origin.clock)
			continue;
		buf_clear(&text);
		put_grant(&text, user);
		found = view_equal(buf_view(&text), grant) ? user : NULL;
	}
	buf_finish(&text);
	return found;
}

static enum fail fail_invalid(struct failure *why)
{
	return fail_with(why, FAIL_REFUSED, "the node's proof of membership is not valid");
}

enum fail voucher_find_grants(const struct directory *d, const struct voucher *v, struct voucher_grants *out,
			      struct failure *why)
{
	bool is_forgotten = false;

	out->n = 0;
	for (struct view rest = v->fields, grant; voucher_next_field(&rest, "grant", &grant);) {
		const struct record *user;
		struct stamp origin;

		if (out->n == NODE_GRANTS_MAX || !stamp_of_text(view_sub(grant, 0, view_find(grant, 0, ':')), &origin))
			return fail_invalid(why);
		user = find_granted(d, grant, origin);
		if (user)
			out->users[out->n++] = user->name;
		else
			is_forgotten |= !past_has(directory_past(d), origin);
	}
	if (is_forgotten || (v->is_limited && out->n == 0))
		return fail_with(why, FAIL_REFUSED, "the node holds a user that the server does not know");
	return FAIL_NONE;
}

/* Signing. --------------------------------------------------------------------------------------------------------- */

/* Appends what a server needs to restore a limited node's record, since it cannot trust that node's directory. */
static void put_fields(struct buf *out, const struct directory *d, const struct record *r,
		       const struct directory_node *founder)
{
	for (const struct record_line *line = r->lines; line < r->lines + r->n; line++) {
		const struct record *user =
			view_equal(line->key, VIEW("grant")) ? directory_find(d, DIRECTORY_USERS, line->value) : NULL;

		if (user) {
			buf_puts(out, " grant=");
			put_grant(out, user);
		} else if (view_equal(line->key, VIEW("lane")) || view_equal(line->key, VIEW("used"))) {
			buf_printf(out, " %.*s=%.*s", VIEW_FMT(line->key), VIEW_FMT(line->value));
		}
	}
	for (unsigned i = 0; i < founder->n_addresses; i++) {
		buf_puts(out, " founder=");
		buf_put(out, view_sub(founder->addresses[i], 0, view_find(founder->addresses[i], 0, ' ')));
	}
}

static bool put_terms(struct buf *out, const struct directory *d, const struct directory_node *n)
{
	struct directory_node founder;

	if (!directory_node_of_lane(d, 0, &founder) || view_find(n->name, 0, ' ') < n->name.len)
		return false;
	buf_printf(out, "%s ", node_hex(&founder.id).s);
	buf_hex(out, view_of(n->key.at, NODE_KEY_LEN));
	buf_puts(out, n->n_grants > 0 ? " limited " : " full ");
	buf_put(out, n->name);
	buf_printf(out, " %u", n->lane);
	if (n->n_grants > 0)
		put_fields(out, d, n->record, &founder);
	return buf_fits(out);
}

bool voucher_sign(const struct directory *d, const struct directory_node *n, EVP_PKEY *signer, struct buf *out)
{
	uint8_t signature[VOUCHER_SIGNATURE_LEN], key[NODE_KEY_LEN];
	size_t signature_len = sizeof(signature), key_len = sizeof(key);
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();
	struct buf input;
	bool is_done;

	buf_init(&input, strlen(CONTEXT) + TERMS_LEN_MAX);
	buf_puts(&input, CONTEXT);
	is_done = ctx && put_terms(&input, d, n) && EVP_PKEY_get_raw_public_key(signer, key, &key_len) == 1 &&
		  EVP_DigestSignInit(ctx, NULL, NULL, NULL, signer) == 1 &&
		  EVP_DigestSign(ctx, signature, &signature_len, input.at, input.len) == 1;
	if (is_done) {
		buf_hex(out, view_of(signature, signature_len));
		buf_putc(out, ' ');
		buf_hex(out, view_of(key, key_len));
		buf_putc(out, ' ');
		buf_put(out, view_from(buf_view(&input), strlen(CONTEXT)));
	}
	buf_finish(&input);
	EVP_MD_CTX_free(ctx);
	return is_done;
}

/* Only an older member vouches for a full one, so that every chain leads towards the founder. */
bool voucher_is_due(const struct directory *d, const struct directory_node *me, const struct directory_node *n)
{
	const struct view text = record_value(n->record, VOUCHER_KEY);
	struct voucher v;
	struct buf terms;
	bool is_due;

	if (n->n_grants == 0 && (text.len > 0 || !stamp_is_newer(record_origin(n->record), record_origin(me->record))))
		return false;
	buf_init(&terms, TERMS_LEN_MAX);
	is_due = put_terms(&terms, d, n) &&
		 (text.len == 0 || (voucher_read(text, &v) && !view_equal(v.terms, buf_view(&terms))));
	buf_finish(&terms);
	return is_due;
}

/* Chains. ---------------------------------------------------------------------------------------------------------- */

void voucher_put_chain(const struct directory *d, const struct node_id *id, struct buf *out)
{
	struct node_id next = *id;
	struct directory_node n;
	struct voucher v;

	for (unsigned i = 0; i < VOUCHER_CHAIN_MAX; i++) {
		if (!directory_node(d, &next, &n) || !voucher_read(record_value(n.record, VOUCHER_KEY), &v))
			return;
		buf_put(out, v.text);
		buf_putc(out, '\n');
		next = node_id_of_key(&v.signer);
	}
}

static bool is_signed(const struct voucher *v)
{
	EVP_PKEY *key = EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL, v->signer.at, NODE_KEY_LEN);
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();
	struct buf input;
	bool is_valid;

	buf_init(&input, SIZE_MAX);
	buf_puts(&input, CONTEXT);
	buf_put(&input, v->terms);
	is_valid = key && ctx && EVP_DigestVerifyInit(ctx, NULL, NULL, NULL, key) == 1 &&
		   EVP_DigestVerify(ctx, v->signature, sizeof(v->signature), input.at, input.len) == 1;
	ERR_clear_error();
	buf_finish(&input);
	EVP_MD_CTX_free(ctx);
	EVP_PKEY_free(key);
	return is_valid;
}

static bool keys_equal(const struct node_key *a, const struct node_key *b)
{
	return memcmp(a->at, b->at, NODE_KEY_LEN) == 0;
}

/* A node whose directory has no table of nodes is the founder and only member of its cluster. */
static bool is_full_member(const struct directory *d, const struct node_key *me, const struct node_key *key)
{
	const struct node_id id = node_id_of_key(key);

	if (directory_count(d, DIRECTORY_NODES) == 0)
		return keys_equal(me, key);
	return directory_has_member(d, key) && !directory_is_limited(d, &id);
}

static struct node_id founder_of(const struct directory *d, const struct node_key *me)
{
	struct directory_node founder;

	return directory_node_of_lane(d, 0, &founder) ? founder.id : node_id_of_key(me);
}

/* (V2)  Reads the chain up to its first known signer. */
static enum fail read_chain(const struct directory *d, const struct node_key *me, const struct node_key *key,
			    struct view chain, struct voucher out[VOUCHER_CHAIN_MAX], unsigned *n, struct failure *why)
{
	const struct node_id founder = founder_of(d, me);

	for (*n = 0; *n < VOUCHER_CHAIN_MAX && chain.len > 0 && !directory_has_record(d, key);) {
		struct voucher *v = &out[(*n)++];

		if (!voucher_read(view_cut(&chain, '\n'), v) || !keys_equal(&v->key, key) || (*n > 1 && v->is_limited))
			return fail_invalid(why);
		if (!node_id_equal(&v->founder, &founder))
			return fail_with(why, FAIL_REFUSED, "the node belongs to another cluster");
		key = &v->signer;
		if (is_full_member(d, me, key))
			return FAIL_NONE;
	}
	return fail_with(why, FAIL_REFUSED, "no current member has vouched for the node");
}

/* Refuses a key that has a record, like any chain that does not lead to a full member (V1, V2). */
static enum fail verify_chain(const struct directory *d, const struct node_key *me, const struct node_key *key,
			      struct view chain, struct vouched_node *out, struct failure *why)
{
	struct voucher vouchers[VOUCHER_CHAIN_MAX] = { 0 };
	unsigned n = 0;

	if (read_chain(d, me, key, chain, vouchers, &n, why) != FAIL_NONE)
		return FAIL_REFUSED;
	for (unsigned i = n; i-- > 0;) /* from the trusted end, so that a forged chain fails at once */
		if (!is_signed(&vouchers[i]))
			return fail_invalid(why);
	*out = (struct vouched_node){ vouchers[0], keys_equal(&vouchers[n - 1].signer, me) };
	return FAIL_NONE;
}

enum fail voucher_check_chain(const struct directory *d, const struct node_key *me, const struct node_key *key,
			      struct view chain, struct vouched_node *out, struct failure *why)
{
	if (directory_has_member(d, key))
		return fail_with(why, FAIL_EXISTS, "the node is already a member");
	if (directory_has_record(d, key)) /* (V1) */
		return fail_with(why, FAIL_REFUSED, "the node has left or was removed");
	if (!is_full_member(d, me, me))
		return fail_with(why, FAIL_REFUSED, "only a member that holds all users can readmit a node");
	return verify_chain(d, me, key, chain, out, why);
}

enum fail voucher_check_server(const struct directory *d, const struct node_key *me, const struct node_key *key,
			       struct view chain, struct failure *why)
{
	struct vouched_node node = { 0 };

	if (is_full_member(d, me, key))
		return FAIL_NONE;
	if (verify_chain(d, me, key, chain, &node, why) != FAIL_NONE)
		return FAIL_REFUSED;
	return node.voucher.is_limited ? fail_invalid(why) : FAIL_NONE;
}
