#include "tests/fuzz/jmap_host.h"

#include "jmapd/ids.h"
#include "jmapd/push_store.h"
#include "lib/mailauth/auth_record.h"
#include "mailbox/acl_op.h"
#include "mime/excerpt.h"
#include "mime/header_digest.h"
#include "mime/listing.h"
#include "mime/mime.h"
#include "mime/ordering.h"
#include "mime/outline.h"
#include "mime/pieces.h"
#include "queue/entry.h"
#include "smtpd/submit.h"
#include "tests/crash/disk_sim.h"
#include "tests/fuzz/fuzz.h"
#include "tests/merge/memory.h"

#include "../unit/lanes_help.h"

#include "lib/base/banned.h"

#define ACCOUNTS   3u
#define SAMPLES    5u  /* mailboxes and messages that have a name in jmap_host_put_ids */
#define STATES_MAX 32u /* of an account that can be asked for changes */
#define BATCH_MIN  13u /* mailboxes */
#define MEMORY_MAX (8u << 20)
#define REFUSAL    "550 5.1.1 no such user"
#define NODE       VIEW("mail.example.org")

static const struct view users[ACCOUNTS] = { VIEW("ada@example.org"), VIEW("bob@example.org"),
					     VIEW("team@example.org") };
static const char *const mailboxes[SAMPLES] = { "INBOX", "Team", "Team/Old", "Snoozed", "Drafts" };

/* Message i is in mailbox i, the first also in the second, and the second also in Sent. */
static const char *const messages[SAMPLES] = {
	"Authentication-Results: mail.example.org; dkim=pass header.d=example.net header.b=abcdefgh; dmarc=fail\r\n"
	"Received: by mail.example.org; Fri, 15 Jan 2027 07:00:00 +0000\r\n"
	"DKIM-Signature: d=example.net; h=List-Unsubscribe:List-Unsubscribe-Post; b=abcdefgh\r\n"
	"From: =?utf-8?q?Z=C3=B6e?= <zoe@example.net>\r\nTo: all: ada@example.org, \"B, b\" <bob@example.org>;\r\n"
	"Subject: Plans\r\nMessage-ID: <1@example.net>\r\nDate: Fri, 15 Jan 2027 08:00:00 +0100\r\n"
	"List-Unsubscribe: <https://example.net/u>\r\nList-Unsubscribe-Post: List-Unsubscribe=One-Click\r\n\r\n"
	"The plans for <today> & tomorrow.\r\n",
	"From: ada@example.org\r\nTo: zoe@example.net\r\nSubject: Re: Plans\r\nMessage-ID: <2@example.org>\r\n"
	"In-Reply-To: <1@example.net>\r\nContent-Type: multipart/alternative; boundary=b\r\n\r\n"
	"--b\r\nContent-Type: text/plain; charset=iso-8859-1\r\n\r\nK\xe4se\r\n"
	"--b\r\nContent-Type: text/html\r\n\r\n<p>K&auml;se <img src=\"cid:a\"></p>\r\n--b--\r\n",
	"From: zoe@example.net\r\nSubject: Files\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\n\r\nAttached.\r\n"
	"--b\r\nContent-Type: image/png; name=a.png\r\nContent-ID: <a>\r\nContent-Transfer-Encoding: base64\r\n\r\n"
	"AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8gISIjJCUmJygpKissLS4vMDEyMzQ1Njc4\r\n"
	"AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8gISIjJCUmJygpKissLS4vMDEyMzQ1Njc4\r\n"
	"--b\r\nContent-Type: message/rfc822\r\n\r\nSubject: Inner\r\n\r\nText.\r\n--b--\r\n",
	"Subject: Later\r\n\r\n",
	"From: ada@example.org\r\nTo: zoe@example.net\r\nBcc: eve@example.com\r\nSubject: Draft\r\n\r\nNot sent yet.\r\n",
};

struct mock_account {
	struct jmap_host host; /* first: it is cast back */
	struct home *states[STATES_MAX];
	unsigned n_states, n_initial;
	struct home *home;
	struct email_index *mails, *initial_mails;
	struct guid mailboxes[SAMPLES];
	bool is_writing;
};

static struct {
	struct objstore *store; /* has the initial state */
	struct memory added;    /* has the objects since */
	bool is_set_up;
	struct source source;
	struct directory *directory;
	struct mock_account accounts[ACCOUNTS];
	struct acl_person guest;
	struct oid upload;
	json_t *subscriptions;
	struct rng_seeded rng;
	struct clock clock;
	struct jmap_memory memory;
	struct jmap_push_store push;
	struct jmap_login login;
} world;

bool batches_early(const struct home *h, size_t n_new) REPLACES(op_batch_pays_off);

/* A few new mailboxes reach the code for accounts with hundreds. */
bool batches_early(const struct home *h, size_t n_new)
{
	return home_mailboxes(h, ONLY_MAIL) + n_new >= BATCH_MIN;
}

/* Objects and states. */

static enum fail read_object(struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
			     struct failure *why)
{
	enum object_type found;

	if (!world.is_set_up || world.added.source.read(&world.added.source, id, &found, out, NULL) != FAIL_NONE)
		return objstore_read(s->store, id, type, out, why);
	if (type)
		*type = found;
	return FAIL_NONE;
}

static void keep(struct change *c)
{
	if (world.is_set_up)
		memory_take(&world.added, c);
	else
		assert(objstore_commit(world.store, c, NULL) == FAIL_NONE);
}

static void advance(struct mock_account *a, struct home *next)
{
	home_unref(&a->home);
	a->home = next;
	if (a->n_states < STATES_MAX)
		a->states[a->n_states++] = home_ref(next);
}

/* Takes the reference to `op`. */
static enum fail apply(struct mock_account *a, struct op *op, struct failure *why)
{
	struct change *c = change_create();
	struct op_result result;
	struct home *next;
	enum fail f;

	op->time = FUZZ_NOW_S;
	op->author = a->host.user;
	op->node = NODE;
	op->reachable = lane_set_of_bits(0);
	world.rng.rng.fill(&world.rng.rng, &op->seed, sizeof(op->seed));
	f = home_apply(a->home, &world.source, op, &next, c, &result, why);
	if (f == FAIL_NONE) {
		keep(c);
		advance(a, next);
		arena_finish(&result.arena);
	}
	change_destroy(&c);
	op_unref(&op);
	return f;
}

/* Returns a reference to what the login may see of a state. */
static struct home *visible(const struct mock_account *a, struct home *h)
{
	struct home *view = NULL;

	if (!a->host.guest)
		return home_ref(h);
	assert(acl_guest_view(h, &world.source, a->host.guest, &view, NULL) == FAIL_NONE);
	return view;
}

static void read_derived(const struct mail_copy *c, struct buf *texts, struct buf *ordering)
{
	struct buf message, summary;

	buf_init(&message, SIZE_MAX);
	buf_init(&summary, SIZE_MAX);
	assert(excerpt_read(&world.source, &c->stored, &message, NULL) == FAIL_NONE);
	if (texts)
		summary_build(buf_view(&message), &summary, texts);
	else
		ordering_build(buf_view(&message), ordering);
	buf_finish(&summary);
	buf_finish(&message);
}

static void read_ordering(void *ctx, const struct mail_copy *c, struct buf *out)
{
	(void)ctx;
	read_derived(c, NULL, out);
}

static struct email_index *build_index(const struct mock_account *a)
{
	struct email_index *m = email_index_create(&(struct mail_orderings){ read_ordering, NULL, &world.source });

	assert(email_index_update(m, visible(a, a->home), &world.source, NULL) == FAIL_NONE);
	return m;
}

/* struct jmap_host */

static enum fail host_mails(struct jmap_host *h, struct email_index **out, struct failure *why)
{
	struct mock_account *a = (struct mock_account *)h;

	if (!a->mails)
		a->mails = email_index_clone(a->initial_mails);
	*out = a->mails;
	return email_index_update(a->mails, visible(a, a->home), &world.source, why);
}

static enum fail host_past(struct jmap_host *h, uint64_t modseq, struct home **out, struct failure *why)
{
	const struct mock_account *a = (struct mock_account *)h;

	for (unsigned i = 0; i < a->n_states; i++) {
		struct home *state = visible(a, a->states[i]);

		if (home_modseq(state) == modseq) {
			*out = state;
			return FAIL_NONE;
		}
		home_unref(&state);
	}
	return fail_with(why, FAIL_NOTFOUND, "no such state");
}

static void host_toggle_write(struct jmap_host *h)
{
	((struct mock_account *)h)->is_writing ^= true;
}

static void host_suspend_for(struct jmap_host *h, void (*work)(void *arg), void *arg)
{
	(void)h;
	work(arg);
}

static enum fail host_quota(struct jmap_host *h, struct quota_usage *out, struct failure *why)
{
	return quota_usage_read(directory_quota(world.directory, h->user), ((struct mock_account *)h)->home, h->source,
				out, why);
}

static bool host_permits(struct jmap_host *h, const struct op *op)
{
	return !h->guest || acl_permits(((struct mock_account *)h)->home, h->source, h->guest, op);
}

static enum fail host_change(struct jmap_host *h, struct op *op, struct failure *why)
{
	assert(((struct mock_account *)h)->is_writing);
	acl_op_set_guest(op, h->guest);
	if (host_permits(h, op))
		return apply((struct mock_account *)h, op, why);
	op_unref(&op);
	return fail_with(why, FAIL_REFUSED, "permission denied");
}

static struct directory *host_directory(struct jmap_host *h)
{
	(void)h;
	return directory_ref(world.directory);
}

static void host_ask_index(struct jmap_host *h, struct search_question *q)
{
	(void)h;
	q->answered = false;
}

/* jmapd/ takes a message that is not in the store for one that a thin node lacks.  Half of the others are indexed. */
static void host_read_cached(struct jmap_host *h, const struct mail_copy *c, enum cached_kind kind, struct buf *out)
{
	const bool is_here = objstore_has(world.store, &c->stored);
	struct buf message, summary, texts;

	buf_init(&message, SIZE_MAX);
	buf_init(&summary, SIZE_MAX);
	buf_init(&texts, SIZE_MAX);
	if (kind == CACHED_TEXTS) {
		read_derived(c, out, NULL);
	} else if (kind == CACHED_OUTLINE) {
		if (!is_here && content_read(h->source, &c->stored, &message, NULL) == FAIL_NONE)
			(void)outline_build(buf_view(&message), out);
	} else if (is_here && c->uid % 2 && content_read(h->source, &c->stored, &message, NULL) == FAIL_NONE) {
		summary_build(buf_view(&message), &summary, &texts);
		(kind == CACHED_HEADER ? header_digest_build : listing_build)(buf_view(&message), buf_view(&summary),
									      out);
	}
	buf_finish(&texts);
	buf_finish(&summary);
	buf_finish(&message);
}

static void host_fetch_outlines(struct jmap_host *h, struct outline_request *r)
{
	(void)h;
	assert(r->n > 0 && r->n <= OUTLINE_REQUEST_MAX);
}

/* Queues the message for one fixed recipient, unless a recipient is called "nobody". */
static void host_send(struct jmap_host *h, struct smtp_submission *l)
{
	struct queue_recipient to = { .address = VIEW("zoe@example.net"), .at = FUZZ_NOW_S };
	struct queue_entry e = {
		.created = FUZZ_NOW_S, .from = h->user, .draft = l->draft, .jmap = l->jmap, .to = &to, .n = 1
	};
	struct buf id, edits;
	struct op *op;

	assert(fuzz_is_line(l->from));
	l->stage = SUBMISSION_TO;
	for (l->checked = 0; l->checked < l->n; l->checked++) {
		assert(fuzz_is_line(l->to[l->checked].path));
		if (!view_starts(l->to[l->checked].path, VIEW("<nobody")))
			continue;
		memcpy(l->to[l->checked].refusal, REFUSAL, sizeof(REFUSAL));
		memcpy(l->reply, REFUSAL, sizeof(REFUSAL));
	}
	if (l->reply[0])
		return;
	buf_init(&id, QUEUE_ID_LEN);
	buf_init(&edits, SIZE_MAX);
	queue_id_put(h->rng, VIEW_NONE, &id);
	e.id = buf_view(&id);
	e.blob = e.stored = l->draft;
	queue_entry_put(&e, &edits);
	op = op_create_record(view_str(queue_table_of(e.id).s), e.id, buf_view(&edits));
	op_add_message(op, blob_create(l->message), FUZZ_NOW_S, 0, NULL, 0);
	assert(apply((struct mock_account *)h, op, NULL) == FAIL_NONE);
	memcpy(l->id, id.at, id.len);
	l->stage = SUBMISSION_ACCEPTED;
	buf_finish(&edits);
	buf_finish(&id);
}

static struct auth_record host_find_auth_record(struct jmap_host *h, struct view header)
{
	(void)h;
	return auth_record_find(header, &NODE, 1);
}

static enum fail host_post_form(struct jmap_host *h, const char *url, const char *form, struct failure *why)
{
	(void)h;
	assert(view_starts_nocase(view_str(url), VIEW("https://")) && form[0]);
	return fail_with(why, FAIL_LATER, "no response");
}

static enum fail host_take_back(struct jmap_host *h, struct view id, struct failure *why)
{
	(void)h;
	return fail_with(why, FAIL_CONFLICT, "%.*s has been sent", VIEW_FMT(id));
}

static enum fail host_upload(struct jmap_host *h, struct view content, struct oid *id, struct failure *why)
{
	struct change *c = change_create();

	(void)h;
	(void)why;
	*id = change_add(c, OBJECT_BLOB, content);
	keep(c);
	change_destroy(&c);
	return FAIL_NONE;
}

static bool host_has_uploaded(struct jmap_host *h, const struct oid *blob, uint64_t *size)
{
	struct buf content;

	if (!oid_equal(blob, &world.upload))
		return false;
	buf_init(&content, SIZE_MAX);
	assert(read_object(h->source, blob, NULL, &content, NULL) == FAIL_NONE);
	*size = content.len;
	buf_finish(&content);
	return true;
}

/* struct jmap_push_store */

static json_t *push_vapid_key(struct jmap_push_store *s)
{
	(void)s;
	return json_string("key");
}

static enum fail push_list(struct jmap_push_store *s, json_t **out, struct failure *why)
{
	(void)s;
	(void)why;
	*out = json_deep_copy(world.subscriptions);
	return FAIL_NONE;
}

static enum fail push_create(struct jmap_push_store *s, struct view id, json_t *subscription,
			     struct jmap_push_refusal *refusal)
{
	(void)s;
	(void)refusal;
	assert(json_is_string(json_object_get(subscription, "url")));
	(void)json_object_setn_new(world.subscriptions, (const char *)id.at, id.len, json_deep_copy(subscription));
	return FAIL_NONE;
}

static enum fail push_update(struct jmap_push_store *s, struct view id, json_t *members, struct failure *why)
{
	json_t *found = json_object_getn(world.subscriptions, (const char *)id.at, id.len);

	(void)s;
	if (!found)
		return fail_with(why, FAIL_NOTFOUND, "no such subscription");
	(void)(members ? json_object_update(found, members)
		       : json_object_deln(world.subscriptions, (const char *)id.at, id.len));
	return FAIL_NONE;
}

/* struct jmap_login */

static void login_list(struct jmap_login *l, struct jmap_accounts *out)
{
	jmap_accounts_init(out, l->user);
	jmap_accounts_add(out, users[1], JMAP_GUEST, false);
	jmap_accounts_add(out, users[2], JMAP_DELEGATE, false);
	jmap_accounts_complete(out);
}

static enum fail login_open(struct jmap_login *l, struct view id, struct jmap_account *account, struct jmap_host **out,
			    struct failure *why)
{
	static const enum jmap_access access[ACCOUNTS] = { JMAP_OWNER, JMAP_GUEST, JMAP_DELEGATE };

	(void)l;
	for (unsigned i = 0; i < ACCOUNTS; i++) {
		struct jmap_account found = { .owner = users[i], .access = access[i] };

		jmap_account_id(users[i], found.id);
		if (view_equal(id, view_str(found.id))) {
			*account = found;
			*out = &world.accounts[i].host;
			return FAIL_NONE;
		}
	}
	return fail_with(why, FAIL_NOTFOUND, "no such account");
}

static void login_close(struct jmap_login *l, struct jmap_host *h)
{
	assert(h->login == l);
}

static bool reserve(struct jmap_memory *m, size_t total)
{
	(void)m;
	return total <= MEMORY_MAX;
}

static int64_t now_ms(struct clock *c)
{
	(void)c;
	return FUZZ_NOW_S * INT64_C(1000);
}

/* The initial state. */

static void change_directory(struct directory_op op)
{
	struct change *c = change_create();
	struct directory *next;

	op.time = FUZZ_NOW_S;
	op.node = NODE;
	assert(directory_apply(world.directory, &op, &next, c, NULL) == FAIL_NONE);
	directory_unref(&world.directory);
	world.directory = next;
	change_destroy(&c);
}

static struct guid provide_mailbox(struct mock_account *a, const char *name)
{
	struct op *op = op_create(OP_CREATE);
	struct mailbox *box;

	op->name = view_str(name);
	(void)apply(a, op, NULL); /* it may exist */
	assert(home_find(a->home, &world.source, view_str(name), &box, NULL) == FAIL_NONE);
	return mailbox_info(box)->id;
}

static void append(struct mock_account *a, const char *mailbox, const char *text, unsigned flags)
{
	struct op *op = op_create(OP_APPEND);

	op->name = view_str(mailbox);
	op_add_message(op, blob_create(view_str(text)), FUZZ_NOW_S - flags, flags, &VIEW("work"), flags % 2);
	op->messages[0].parts = pieces_cut_from(view_str(text), 100);
	assert(apply(a, op, NULL) == FAIL_NONE);
}

static void fill_account(struct mock_account *a)
{
	struct change *c = change_create();

	home_first(a->host.user, &(struct home_beginning){ .created = FUZZ_NOW_S, .format = FORMAT_MAX }, &a->home, c);
	keep(c);
	change_destroy(&c);
	for (unsigned i = 0; i < SAMPLES; i++) {
		a->mailboxes[i] = provide_mailbox(a, mailboxes[i]);
		if (a->host.guest && (i == 1 || i == 2))
			assert(apply(a,
				     acl_op_grant(a->home, &a->mailboxes[i], &world.guest,
						  i == 1 ? ACL_ALL : ACL_LOOKUP | ACL_READ, FUZZ_NOW_S),
				     NULL) == FAIL_NONE);
		append(a, mailboxes[i], messages[i], i % 2 ? FLAG_SEEN | FLAG_ANSWERED : 0);
	}
	append(a, mailboxes[1], messages[0], FLAG_FLAGGED);
	append(a, "Sent", messages[1], FLAG_SEEN);
	if (a->host.guest) {
		(void)provide_mailbox(a, JMAP_HOST_PRIVATE);
		append(a, "INBOX",
		       "Subject: Re: Plans\r\nIn-Reply-To: <1@example.net>\r\nFrom: " JMAP_HOST_PRIVATE
		       "@example.net\r\n\r\n" JMAP_HOST_PRIVATE "\r\n",
		       0);
	}
	a->n_initial = a->n_states;
	a->initial_mails = build_index(a);
}

static void open_store(void)
{
	static struct disk_sim *sim;
	struct disk *disk;

	sim = disk_sim_create(rng_system());
	disk = disk_sim_open(sim);
	assert(objstore_init(disk, NULL) == FAIL_NONE);
	assert(objstore_open(
		       &(struct objstore_options){
			       .disk = disk, .rng = rng_system(), .segment_len = 1u << 20, .manual = true },
		       &world.store, NULL) == FAIL_NONE);
	world.source = (struct source){ .read = read_object, .store = world.store };
}

void jmap_host_set_up(void)
{
	mime_init();
	open_store();
	rng_seed(&world.rng, 1);
	world.clock = (struct clock){ now_ms, now_ms };
	world.guest = (struct acl_person){ users[0], FUZZ_NOW_S };
	world.push = (struct jmap_push_store){ INT64_MAX, push_vapid_key, push_list, push_create, push_update };
	world.login = (struct jmap_login){ .user = users[0],
					   .person = users[0],
					   .memory = &world.memory,
					   .push = &world.push,
					   .message_max = 1u << 20,
					   .list = login_list,
					   .open = login_open,
					   .close = login_close };
	world.directory = directory_empty();
	change_directory((struct directory_op){ DIRECTORY_DOMAIN_ADD, VIEW("example.org") });
	change_directory(
		(struct directory_op){ DIRECTORY_DOMAIN_SET, VIEW("example.org"), .quota_storage = VIEW("1000000") });
	for (unsigned i = 0; i < ACCOUNTS; i++) {
		world.accounts[i].host = (struct jmap_host){ .user = users[i],
							     .guest = i == 1 ? &world.guest : NULL,
							     .login = &world.login,
							     .address = VIEW("192.0.2.1"),
							     .source = &world.source,
							     .memory = &world.memory,
							     .clock = &world.clock,
							     .rng = &world.rng.rng,
							     .mails = host_mails,
							     .past = host_past,
							     .begin_write = host_toggle_write,
							     .end_write = host_toggle_write,
							     .suspend_for = host_suspend_for,
							     .quota = host_quota,
							     .permits = host_permits,
							     .change = host_change,
							     .directory = host_directory,
							     .ask_index = host_ask_index,
							     .read_cached = host_read_cached,
							     .fetch_outlines = host_fetch_outlines,
							     .send = host_send,
							     .find_auth_record = host_find_auth_record,
							     .post_form = host_post_form,
							     .take_back = host_take_back,
							     .upload = host_upload,
							     .has_uploaded = host_has_uploaded };
		change_directory((struct directory_op){ DIRECTORY_USER_ADD, users[i] });
		fill_account(&world.accounts[i]);
	}
	change_directory((struct directory_op){ DIRECTORY_ALIAS_ADD, VIEW("info@example.org"), .targets = users,
						.n_targets = 1 });
	world.is_set_up = true;
}

struct jmap_login *jmap_host_begin(struct view upload)
{
	memory_init(&world.added);
	rng_seed(&world.rng, 2);
	world.memory = (struct jmap_memory){ .reserve = reserve };
	world.subscriptions = json_object();
	assert(host_upload(NULL, upload, &world.upload, NULL) == FAIL_NONE);
	return &world.login;
}

static void check_index(struct mock_account *a)
{
	struct email_index *fresh = build_index(a), *updated;

	assert(host_mails(&a->host, &updated, NULL) == FAIL_NONE);
	assert(updated->n == fresh->n);
	for (size_t i = 0; i < fresh->n; i++)
		assert(oid_equal(&updated->by_blob[i]->blob, &fresh->by_blob[i]->blob));
	email_index_build_threads(fresh);
	email_index_build_threads(updated);
	for (unsigned i = 0; i < fresh->n_boxes; i++) {
		const struct email_index_mailbox *box = email_index_find_mailbox(updated, &fresh->boxes[i].id);

		assert(box && box->emails == fresh->boxes[i].emails && box->unread == fresh->boxes[i].unread);
		assert(box->threads == fresh->boxes[i].threads &&
		       box->unread_threads == fresh->boxes[i].unread_threads);
	}
	email_index_destroy(&fresh);
}

void jmap_host_end(void)
{
	for (struct mock_account *a = world.accounts; a < world.accounts + ACCOUNTS; a++) {
		assert(!a->is_writing);
		if (a->n_states > a->n_initial)
			check_index(a);
		email_index_destroy(&a->mails);
		while (a->n_states > a->n_initial)
			home_unref(&a->states[--a->n_states]);
		home_unref(&a->home);
		a->home = home_ref(a->states[a->n_initial - 1]);
	}
	json_decref(world.subscriptions);
	memory_finish(&world.added);
}

/* Returns a new string, or NULL if `kind` names nothing. */
static json_t *id_of(uint8_t kind, unsigned digit)
{
	const struct mock_account *a = &world.accounts[digit / SAMPLES];
	const struct mail_copy *copy = a->initial_mails->by_blob[digit % a->initial_mails->n];
	char account[JMAP_ACCOUNT_LEN + 1];
	struct home *state;
	struct blob *blob;
	json_t *id;

	switch (kind) {
	case 'A':
		jmap_account_id(users[digit % ACCOUNTS], account);
		return json_string(account);
	case 'M':
		return id_of_box(&a->mailboxes[digit % SAMPLES]);
	case 'T':
		return id_of_thread(view_of(copy->thread, THREAD_ID_LEN));
	case 'U':
		return id_of_email(&world.upload);
	case 'E':
		blob = blob_create(view_str(messages[digit % SAMPLES]));
		id = id_of_email(&blob->id);
		blob_unref(&blob);
		return id;
	case 'S':
		state = visible(a, a->states[a->n_initial - 1 - 2 * (digit % SAMPLES)]);
		id = json_sprintf("%llu", (unsigned long long)home_modseq(state));
		home_unref(&state);
		return id;
	default:
		return NULL;
	}
}

void jmap_host_put_ids(struct view text, struct buf *out)
{
	while (text.len > 0) {
		const bool is_name = text.len >= 3 && text.at[0] == '$' && ascii_is_digit(text.at[2]);
		json_t *id = is_name ? id_of(text.at[1], text.at[2] - '0') : NULL;
		const size_t len = id ? 3 : view_find(text, 1, '$');

		buf_put(out, id ? text_of_json(id) : view_sub(text, 0, len));
		text = view_from(text, len);
		json_decref(id);
	}
}
