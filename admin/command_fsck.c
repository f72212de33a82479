/* admin/command_fsck.c - checks all that is stored; with --repair, fetches what is damaged or missing from other nodes or
 * the backup, on a running node or a stopped one.
 *
 * What could be repaired is what a second check does not find any more: the first is told as it goes, of the last only what is
 * left.  A tree that came shows what is missing below it, so it is asked, mended and checked again as long as something comes. */
#include "admin/commands/maintenance/fsck_repair.h"
#include "admin/placement/copies.h"
#include "admin/remote/call.h"
#include "lib/base/limits.h"
#include "mailbox/account_ref.h"
#include "mailbox/escape.h"
#include "mailbox/users/placement.h"
#include "objstore/cold.h"
#include "objstore/oid_set.h"
#include "objstore/repair.h"
#include "replicate/cluster/missing.h"
#include "replicate/cluster/unreceived.h"

#include "lib/base/banned.h"

#define PROGRESS_EVERY_MS 200
#define ROUNDS_MAX        16u  /* of asking; a path of trees is not deeper */
#define AT_ONCE           256u /* objects asked for */
#define MISSING           "no node has it"
#define NOT_ARRIVED       "it has not arrived from another node"
#define KEY_LOST          "node.key: the cluster does not know this key, so the file was damaged or replaced"

/* One check of everything. */
struct check {
	struct command_ctx *ctx;
	bool told;                       /* reports go out as they come */
	struct objstore_damage *reports; /* copies, in `arena` */
	size_t n, room;
	struct oid_set counted;          /* of the reports, by key_of */
	struct oid_set coming;           /* messages that are still being fetched, likewise */
	struct oid_set missing;          /* those that the node has found no peer to have (missing.h) */
	struct directory *directory;
	bool wants_all;                  /* a repair also fetches what is only promised */
	int64_t shown_ms;                /* when progress was last shown */
	bool showing;
	struct arena arena;
};

/* Where in somebody's mail a damaged object is; fields without octets are not known. */
struct place {
	struct buf user, mailbox;
	bool deleted; /* it is deleted mail */
	uint64_t uid; /* 0: none */
};

/* Telling. --------------------------------------------------------------------------------------------------------- */

/* "INBOX/00/1f/0000002a.<guid>,S=…": the mailbox is the first component, the UID begins the last, or the one
 * before a piece.  A mailbox that was
 * deleted has its name in the second, as ".deleted/<id>,S=…,N=INBOX/…". */
static void read_place(const struct objstore_damage *d, struct place *out)
{
	struct view ref = view_str(d->ref), path = view_str(d->path), mailbox, last;
	size_t name;

	out->uid = 0;
	out->deleted = view_search(path, 0, VIEW(".deleted/")) != SIZE_MAX;
	buf_init(&out->user, USER_NAME_MAX);
	buf_init(&out->mailbox, MAILBOX_NAME_MAX);
	if (!view_starts(ref, VIEW("refs/mail/")))
		return;
	(void)unescape_name(&out->user, view_from(ref, 10));
	mailbox = view_cut(&path, '/');
	if (view_equal(mailbox, VIEW(".deleted"))) {
		mailbox = view_cut(&path, '/');
		name = view_search(mailbox, 0, VIEW(",N="));
		mailbox = name == SIZE_MAX ? VIEW_NONE : view_from(mailbox, name + 3);
	}
	if (mailbox.len == 0 || mailbox.at[0] == '.' || !unescape_name(&out->mailbox, mailbox))
		return;
	for (last = VIEW_NONE; path.len > 0 && !message_name_has_parts(last);)
		last = view_cut(&path, '/');
	if (view_find(last, 0, '.') < last.len)
		(void)view_hex(view_sub(last, 0, view_find(last, 0, '.')), UID_LAST, &out->uid);
}

static void forget_place(struct place *p)
{
	buf_finish(&p->user);
	buf_finish(&p->mailbox);
}

/* Each part that is known, with ": " before the next. */
static void put_text(struct buf *b, const struct objstore_damage *d)
{
	struct place p;
	size_t before = b->len;

	read_place(d, &p);
	if (p.user.len > 0) {
		buf_puts(b, "user ");
		printable_put(b, buf_view(&p.user));
	} else {
		printable_put(b, view_str(d->ref));
	}
	if (p.mailbox.len > 0) {
		buf_puts(b, p.deleted ? ", deleted mail of mailbox " : ", mailbox ");
		printable_put(b, buf_view(&p.mailbox));
	}
	if (p.uid > 0) {
		buf_printf(b, ", UID %llu", (unsigned long long)p.uid);
	} else if (d->path[0]) {
		buf_puts(b, ", at ");
		printable_put(b, view_str(d->path));
	}
	if (b->len > before)
		buf_puts(b, ": ");
	if (!oid_is_none(&d->id))
		buf_printf(b, "object %s: ", oid_hex(&d->id).s);
	printable_put(b, view_str(d->what));
	buf_putc(b, '\n');
	forget_place(&p);
}

static void tell_text(struct command_ctx *ctx, const char *before, const struct objstore_damage *d)
{
	struct buf b;

	buf_init(&b, 8192);
	buf_puts(&b, before);
	put_text(&b, d);
	ctx->out(ctx, buf_view(&b));
	buf_finish(&b);
}

static json_t *json_report(const struct objstore_damage *d)
{
	json_t *json = json_pack("{s:s, s:o, s:o, s:o}", "object", oid_hex(&d->id).s, "what",
				 json_make_text(view_str(d->what)), "ref", json_make_text(view_str(d->ref)),
				 "path", json_make_text(view_str(d->path)));
	struct place p;

	read_place(d, &p);
	if (p.user.len > 0)
		(void)json_object_set_new(json, "user", json_make_text(buf_view(&p.user)));
	if (p.mailbox.len > 0)
		(void)json_object_set_new(json, "mailbox", json_make_text(buf_view(&p.mailbox)));
	if (p.uid > 0)
		(void)json_object_set_new(json, "uid", json_integer((json_int_t)p.uid));
	if (p.deleted)
		(void)json_object_set_new(json, "deleted", json_true());
	forget_place(&p);
	return json;
}

/* Returns a key that is the same for the pieces of one message in one place, and otherwise differs for each report. */
static struct oid key_of(const struct objstore_damage *d)
{
	struct view rest = view_str(d->path), last = VIEW_NONE;
	struct object_hash h;

	sha1_begin(&h);
	object_hash_add(&h, view_of(d->ref, strlen(d->ref) + 1));
	while (rest.len > 0 && !message_name_has_parts(last)) {
		last = view_cut(&rest, '/');
		object_hash_add(&h, last);
	}
	if (!message_name_has_parts(last)) {
		object_hash_add(&h, view_of(d->id.at, OID_LEN));
		object_hash_add(&h, view_str(d->what));
	}
	return object_hash_end(&h);
}

/* False: the set has the report's message already. */
static bool add_once(struct oid_set *set, const struct objstore_damage *d)
{
	const struct oid key = key_of(d);
	bool added;

	(void)oid_set_add(set, &key, &added);
	return added;
}

/* Checking. -------------------------------------------------------------------------------------------------------- */

static void end_progress(struct check *c)
{
	if (c->showing)
		command_err(c->ctx, "\r\033[K");
	c->showing = false;
}

static const char *copy(struct check *c, const char *text)
{
	return (const char *)arena_copy(&c->arena, view_of(text, strlen(text) + 1)).at;
}

static bool has_source(const struct check *c, const char *ref)
{
	const struct node_host *h = c->ctx->host;
	struct buf user;
	bool has;

	buf_init(&user, USER_NAME_MAX);
	has = h->damage || !account_of_ref(ref, &user) || missing_has_source(c->directory, identity_id(h->identity), buf_view(&user));
	buf_finish(&user);
	return has;
}

/* Returns what is wrong with a body that an incomplete account lacks; NULL: it may still come by itself. */
static const char *judge_absent(const struct check *c, const struct objstore_damage *d)
{
	if (d->history)
		return NULL;
	if (oid_set_find(&c->missing, &d->id) || !has_source(c, d->ref))
		return MISSING;
	return c->wants_all ? NOT_ARRIVED : NULL;
}

static void report(void *ctx, const struct objstore_damage *found)
{
	struct check *c = ctx;
	struct objstore_damage judged = *found, *d = &judged;

	if (d->coming && !(d->what = judge_absent(c, found))) {
		(void)add_once(&c->coming, found);
		return;
	}
	(void)add_once(&c->counted, d);
	if (c->n == c->room) {
		c->room = c->room ? c->room * 2 : 64;
		c->reports = mem_grow(c->reports, c->room, sizeof(c->reports[0]));
	}
	c->reports[c->n++] =
		(struct objstore_damage){ d->id, copy(c, d->ref), copy(c, d->path), copy(c, d->what), d->history, false };
	end_progress(c);
	if (c->told)
		tell_text(c->ctx, "", d);
}

static void progress(void *ctx, uint64_t done, uint64_t total)
{
	struct check *c = ctx;
	struct clock *clock = c->ctx->host->clock;
	int64_t now = clock->steady_ms(clock);

	if (!c->ctx->tty || now - c->shown_ms < PROGRESS_EVERY_MS || total == 0)
		return;
	c->shown_ms = now;
	c->showing = true;
	command_err(c->ctx, "\rchecked %llu %%", (unsigned long long)(done * 100 / total));
}

static void read_missing(struct check *c)
{
	struct missing_account a;
	struct buf record;
	struct oid id;

	missing_read(c->ctx->host->data, &record);
	for (struct view rest = buf_view(&record); missing_next(&rest, &a);)
		while (missing_next_id(&a.ids, &id))
			(void)oid_set_add(&c->missing, &id, NULL);
	buf_finish(&record);
}

/* True if a peer is sending messages, so that a repair would only fetch them twice. */
static bool is_receiving(struct node_host *h)
{
	struct peer_status *peers = mem_array(NODES_MAX, sizeof(peers[0]));
	bool any = false;

	for (unsigned n = h->peers ? h->peers(h, peers, NODES_MAX) : 0; n > 0; n--)
		any |= peers[n - 1].incoming_octets > 0;
	mem_free(peers);
	return any;
}

static void check_begin(struct check *c, struct command_ctx *ctx, bool told, bool wants_all)
{
	*c = (struct check){ .ctx = ctx, .told = told, .wants_all = wants_all, .directory = ctx->host->directory(ctx->host) };
	oid_set_init(&c->counted, rng_u64(ctx->host->rng));
	oid_set_init(&c->coming, rng_u64(ctx->host->rng));
	oid_set_init(&c->missing, rng_u64(ctx->host->rng));
	read_missing(c);
	arena_init(&c->arena);
}

static void report_lost_account(struct check *c, struct view user)
{
	const struct view address = directory_address(c->directory, user);
	struct buf what;

	buf_init(&what, SIZE_MAX);
	buf_printf(&what, "user %.*s: no node has the account; run: %s backup restore %.*s", VIEW_FMT(address), called(),
		   VIEW_FMT(address));
	buf_putc(&what, '\0');
	report(c, &(struct objstore_damage){ .ref = "", .path = "", .what = (const char *)what.at });
	buf_finish(&what);
}

/* Finds the accounts that this node holds by the directory, and has never received.  No ref leads to them. */
static void check_accounts(struct check *c)
{
	struct node_host *h = c->ctx->host;
	const struct directory *d = c->directory;
	const bool is_placed = placement_is_used(d);
	struct buf users;
	bool is_lost;

	buf_init(&users, SIZE_MAX);
	is_lost = unreceived_list(h, &users);
	for (struct view rest = buf_view(&users); rest.len > 0;) {
		const struct view user = view_cut(&rest, '\n');

		if (is_lost)
			report_lost_account(c, user);
		else if (c->told)
			command_out(c->ctx, "user %.*s: the account is not yet replicated, and no connected node has it\n",
				    VIEW_FMT(directory_address(d, user)));
	}
	buf_finish(&users);
	for (size_t i = 0; is_placed && !directory_is_limited(d, identity_id(h->identity)) &&
			   i < directory_count(d, DIRECTORY_USERS); i++) {
		const struct view user = directory_record(d, DIRECTORY_USERS, i)->name;

		if (placement_role(d, identity_id(h->identity), user) == PLACEMENT_HOLDER && copies_are_lost(h, d, user))
			report_lost_account(c, user);
	}
}

/* FAIL_CORRUPT: there are reports. */
static enum fail check_all(struct check *c, struct failure *why)
{
	enum fail f = objstore_fsck(c->ctx->host->store, report, progress, c, why);

	end_progress(c);
	if (f == FAIL_NONE || f == FAIL_CORRUPT)
		check_accounts(c);
	if (f == FAIL_NONE && c->n)
		f = fail_with(why, FAIL_CORRUPT, "%zu objects are missing", c->n);
	if ((f == FAIL_NONE || f == FAIL_CORRUPT) && !c->ctx->host->repair && fsck_key_is_lost(c->ctx->host)) {
		report(c, &(struct objstore_damage){ .ref = "", .path = "", .what = KEY_LOST });
		f = fail_with(why, FAIL_CORRUPT, KEY_LOST);
	}
	return f;
}

static void check_finish(struct check *c)
{
	oid_set_finish(&c->missing);
	oid_set_finish(&c->coming);
	oid_set_finish(&c->counted);
	directory_unref(&c->directory);
	arena_finish(&c->arena);
	mem_free(c->reports);
}

/* Repairing. ------------------------------------------------------------------------------------------------------- */

static int by_place(const void *a, const void *b)
{
	const struct objstore_damage *x = a, *y = b;
	int order = memcmp(x->id.at, y->id.at, OID_LEN);

	if (order == 0)
		order = strcmp(x->ref, y->ref);
	if (order == 0)
		order = strcmp(x->path, y->path);
	if (order == 0 && oid_is_none(&x->id))
		order = strcmp(x->what, y->what);
	return order;
}

static void sort(struct check *c)
{
	if (c->n)
		qsort(c->reports, c->n, sizeof(c->reports[0]), by_place);
}

/* Asks for each object that was reported, of a sorted check; *any: at least one came. */
static enum fail ask(struct fsck_sources *sources, const struct check *c, bool *any, struct failure *why)
{
	struct oid ids[AT_ONCE];
	bool came[AT_ONCE];
	enum fail f = FAIL_NONE;
	size_t i = 0;

	*any = false;
	while (i < c->n && f == FAIL_NONE) {
		unsigned n = 0;

		for (; i < c->n && n < AT_ONCE; i++)
			if (!oid_is_none(&c->reports[i].id) && (i == 0 || !oid_equal(&c->reports[i].id, &c->reports[i - 1].id)))
				ids[n++] = c->reports[i].id;
		memset(came, 0, sizeof(came));
		if (n)
			f = fsck_sources_fetch(sources, ids, came, n, why);
		for (unsigned k = 0; k < n; k++)
			*any |= came[k];
	}
	return f;
}

/* Rewrites damaged files, and checks everything again, also after a failure: `f` is that of the step before. */
static enum fail mend_and_check(struct check *left, enum fail f, struct failure *why)
{
	struct command_ctx *ctx = left->ctx;
	const bool wants_all = left->wants_all;
	struct failure later;
	enum fail mended = objstore_mend(ctx->host->store, f == FAIL_NONE ? why : &later), checked;

	f = f == FAIL_NONE ? mended : f;
	check_finish(left);
	check_begin(left, ctx, false, wants_all);
	checked = check_all(left, f == FAIL_NONE ? why : &later);
	sort(left);
	return f == FAIL_NONE && checked != FAIL_CORRUPT ? checked : f;
}

static enum fail fetch_copies(struct fsck_sources *sources, const struct check *first, struct check *left,
			      struct failure *why)
{
	enum fail f = FAIL_NONE;
	bool any = true;

	for (unsigned round = 0; round < ROUNDS_MAX && f == FAIL_NONE && any && (round == 0 || left->n); round++)
		f = mend_and_check(left, ask(sources, round ? left : first, &any, why), why);
	return f;
}

/* True if a ref's newest state needs the object. */
static bool is_current(const struct objstore_damage *d)
{
	return d->ref[0] && !d->history;
}

static const struct objstore_damage *first_current(const struct check *c)
{
	for (size_t i = 0; i < c->n; i++)
		if (is_current(&c->reports[i]))
			return &c->reports[i];
	return NULL;
}

/* In order of name, which puts the directory before the accounts. */
static const char *next_damaged_ref(const struct check *c, const char *after)
{
	const char *next = NULL;

	for (size_t i = 0; i < c->n; i++) {
		const struct objstore_damage *d = &c->reports[i];

		if (is_current(d) && strcmp(d->ref, after) > 0 && (!next || strcmp(d->ref, next) < 0))
			next = d->ref;
	}
	return next;
}

static enum fail accept_loss(struct check *left, struct failure *why)
{
	const char *ref = "";
	enum fail f = FAIL_NONE;

	while (f == FAIL_NONE && (ref = next_damaged_ref(left, ref)))
		f = fsck_salvage(left->ctx, ref, why);
	if (f == FAIL_NONE && fsck_key_is_lost(left->ctx->host))
		f = fsck_adopt_key(left->ctx->host, why);
	return mend_and_check(left, f, why);
}

/* No newest state needs what is left, but it would keep the collector from freeing space: history ends before it. */
static enum fail cut_history(struct check *left, struct failure *why)
{
	struct oid *ids = mem_array(left->n + 1, sizeof(ids[0]));
	struct objstore_erasure what = { .ids = ids };
	enum fail f = FAIL_NONE;
	size_t kept;

	for (size_t i = 0; i < left->n; i++)
		if (!oid_is_none(&left->reports[i].id))
			ids[what.n++] = left->reports[i].id;
	if (what.n)
		f = mend_and_check(left, objstore_erase(left->ctx->host->store, &what, &kept, why), why);
	if (what.n && f == FAIL_NONE)
		command_err(left->ctx, "Only older states needed the lost objects; history now starts after them.\n");
	mem_free(ids);
	return f;
}

/* The damage that remains is in `left`, sorted, and is no failure. */
static enum fail repair(struct fsck_sources *sources, const struct command_args *args, struct check *first,
			struct check *left, struct failure *why)
{
	enum fail f;

	sort(first);
	f = fetch_copies(sources, first, left, why);
	if (f == FAIL_NONE && args->given[OPTION_ACCEPT_LOSS] && left->n)
		f = accept_loss(left, why);
	return f == FAIL_NONE && !first_current(left) ? cut_history(left, why) : f;
}

static bool is_left(const struct check *left, const struct objstore_damage *d)
{
	return left->n && bsearch(d, left->reports, left->n, sizeof(left->reports[0]), by_place);
}

/* The command. ----------------------------------------------------------------------------------------------------- */

static void tell_json(struct check *first, const struct check *left)
{
	json_t *array = json_array();

	for (size_t i = 0; i < first->n; i++) {
		json_t *json = json_report(&first->reports[i]);

		if (left)
			(void)json_object_set_new(json, "repaired", json_boolean(!is_left(left, &first->reports[i])));
		(void)json_array_append_new(array, json);
	}
	for (size_t i = 0; left && i < left->n; i++) {
		json_t *json;

		if (is_left(first, &left->reports[i]))
			continue;
		json = json_report(&left->reports[i]); /* below a tree that came */
		(void)json_object_set_new(json, "repaired", json_false());
		(void)json_array_append_new(array, json);
	}
	(void)command_json(first->ctx, array);
}

static void tell_repaired(const struct check *first, const struct check *left)
{
	struct oid_set unrepaired;

	oid_set_init(&unrepaired, rng_u64(first->ctx->host->rng));
	for (size_t i = 0; i < first->n; i++)
		if (is_left(left, &first->reports[i]))
			(void)add_once(&unrepaired, &first->reports[i]);
	for (size_t i = 0; i < left->n; i++)
		tell_text(first->ctx, "not repaired: ", &left->reports[i]);
	command_out(first->ctx, "repaired: %zu of %zu\n", first->counted.n - unrepaired.n, first->counted.n);
	oid_set_finish(&unrepaired);
}

static void tell_summary(struct command_ctx *ctx, const struct check *c, bool text, bool is_whole)
{
	if (c->n)
		command_err(ctx, "posthorn: fsck: damaged, missing or changed externally: %zu\n", c->counted.n);
	else if (text)
		command_out(ctx, "no damage found%s\n", is_whole ? "" : " on the disk");
	if (c->coming.n && text)
		command_out(ctx, "messages not yet replicated from other nodes: %llu\n", (unsigned long long)c->coming.n);
	else if (c->coming.n)
		command_err(ctx, "posthorn: fsck: messages not yet replicated from other nodes: %llu\n",
			    (unsigned long long)c->coming.n);
}

/* What to do next. ------------------------------------------------------------------------------------------------- */

static bool has_others(struct command_ctx *ctx)
{
	struct directory *d = ctx->host->directory(ctx->host);
	bool others = directory_members(d) > 1;

	directory_unref(&d);
	return others;
}

/* Appends the command that removes a lost message.  False: the object is not a message in a mailbox. */
static bool put_purge(struct buf *b, const struct objstore_damage *d)
{
	struct place p;
	bool is_message;

	read_place(d, &p);
	is_message = p.uid > 0 && p.mailbox.len > 0;
	if (is_message) {
		buf_printf(b, "     %s purge ", called());
		called_put_quoted(b, buf_view(&p.user));
		buf_putc(b, ' ');
		called_put_quoted(b, buf_view(&p.mailbox));
		buf_printf(b, " %llu\n", (unsigned long long)p.uid);
	}
	forget_place(&p);
	return is_message;
}

/* Names a server that a running node is not connected to: a purge would remove its copy too.  False: there is none. */
static bool put_absent_server(struct buf *b, struct node_host *h)
{
	struct directory *d = h->directory(h);
	struct directory_node n;
	bool is_found = false;

	for (size_t i = 0; h->peers && i < directory_count(d, DIRECTORY_NODES) && !is_found; i++)
		is_found = directory_node_at(d, i, &n) && directory_node_is_server(&n) &&
			   !node_id_equal(&n.id, identity_id(h->identity)) && !remote_is_linked(h, &n.id);
	if (is_found)
		buf_printf(b,
			   " - %.*s is not connected, and may have a copy.  If it is lost for good, remove it with\n"
			   "   `cluster remove`, then repair again.\n",
			   VIEW_FMT(n.name));
	directory_unref(&d);
	return is_found;
}

static void put_last_resort(struct buf *b, const struct check *left)
{
	bool only_messages = first_current(left) != NULL;
	struct oid_set named;
	struct buf purges;

	oid_set_init(&named, rng_u64(left->ctx->host->rng));
	buf_init(&purges, SIZE_MAX / 2);
	for (size_t i = 0; i < left->n; i++)
		if (is_current(&left->reports[i]) && add_once(&named, &left->reports[i]))
			only_messages &= put_purge(&purges, &left->reports[i]);
	if (only_messages) {
		buf_puts(b, " - If there is no copy, remove the messages while the node runs, then repair again:\n");
		buf_put(b, buf_view(&purges));
	} else if (has_others(left->ctx)) {
		buf_printf(b,
			   " - If there is no copy, replace this node: stop it, move %s away, remove it at another\n"
			   "   node with `cluster remove`, and join again with `cluster invite` there and `setup --join` here.\n",
			   left->ctx->host->data);
	} else {
		buf_printf(b,
			   " - If there is no copy, stop the node, keep a copy of %s, and continue with what is "
			   "readable:\n"
			   "     %s fsck --repair --accept-loss\n",
			   left->ctx->host->data, called());
	}
	buf_finish(&purges);
	oid_set_finish(&named);
}

static void tell_next_steps(const struct check *left, const struct command_args *args)
{
	struct command_ctx *ctx = left->ctx;
	struct buf b;

	buf_init(&b, SIZE_MAX / 2);
	buf_puts(&b, "What to do next:\n");
	if (!first_current(left))
		buf_puts(&b, " - If you have a copy of node.key, restore it.\n");
	if (first_current(left) && (has_others(ctx) || ctx->host->damage))
		buf_printf(&b, " - If another node may have a copy, start it, then run: %s fsck --repair%s\n", called(),
			   ctx->host->repair ? "" : " [--address HOST:PORT]");
	if (first_current(left) && !args->given[OPTION_KEY_STDIN])
		buf_printf(&b, " - If there is a backup: %s fsck --repair --key-stdin%s < KEY-FILE\n", called(),
			   ctx->host->damage ? " --from TARGET" : "");
	if (!first_current(left) || !put_absent_server(&b, ctx->host))
		put_last_resort(&b, left);
	ctx->err(ctx, buf_view(&b));
	buf_finish(&b);
}

/* Running it. ------------------------------------------------------------------------------------------------------ */

static enum fail check_options(const struct command_ctx *ctx, const bool *given, struct failure *why)
{
	const bool for_target =
		given[OPTION_ENDPOINT] || given[OPTION_REGION] || given[OPTION_HOST_KEY] || given[OPTION_SECRET_FILE];
	const bool for_stopped = given[OPTION_ACCEPT_LOSS] || given[OPTION_ADDRESS] || given[OPTION_SECRET_FILE];

	if ((for_target || for_stopped || given[OPTION_FROM_BACKUP] || given[OPTION_KEY_STDIN]) && !given[OPTION_REPAIR])
		return fail_with(why, FAIL_REFUSED, "fsck: only --json works without --repair");
	if (given[OPTION_FROM_BACKUP] && !given[OPTION_KEY_STDIN])
		return fail_with(why, FAIL_REFUSED, "fsck: --from needs the backup key: add --key-stdin");
	if (for_target && !given[OPTION_FROM_BACKUP])
		return fail_with(why, FAIL_REFUSED, "fsck: --endpoint, --region, --host-key and --secret-file need --from");
	if (for_stopped && ctx->host->repair)
		return fail_with(why, FAIL_LATER,
				 "fsck: --accept-loss, --address and --secret-file are for a stopped node; stop it first: %s stop",
				 called());
	return FAIL_NONE;
}

static int repair_and_tell(struct fsck_sources *sources, const struct command_args *args, struct check *first)
{
	struct failure why;
	struct check left;
	enum fail f;
	bool clean;

	check_begin(&left, first->ctx, false, first->wants_all);
	f = repair(sources, args, first, &left, &why);
	if (first->told)
		tell_repaired(first, &left);
	else
		tell_json(first, &left);
	if (f != FAIL_NONE)
		(void)command_failed(first->ctx, &why);
	else if (first_current(&left) || fsck_key_is_lost(first->ctx->host))
		tell_next_steps(&left, args);
	clean = f == FAIL_NONE && left.n == 0;
	check_finish(&left);
	return clean ? COMMAND_DONE : COMMAND_FAILED;
}

/* `sources` NULL: nothing is repaired.  `is_whole`: the bucket, if any, has been checked. */
static int check_and_tell(struct command_ctx *ctx, const struct command_args *args, struct fsck_sources *sources,
			  bool is_whole)
{
	bool text = !args->given[OPTION_JSON];
	struct failure why;
	struct check first;
	enum fail f;
	int code;

	check_begin(&first, ctx, text, sources && !is_receiving(ctx->host));
	f = check_all(&first, &why);
	if (f == FAIL_NONE || f == FAIL_CORRUPT)
		tell_summary(ctx, &first, text, is_whole);
	if (sources && f == FAIL_CORRUPT) {
		code = repair_and_tell(sources, args, &first);
	} else {
		if (sources && f == FAIL_NONE && objstore_known_damage(ctx->host->store) != DAMAGE_NONE)
			f = objstore_mend(ctx->host->store, &why); /* a repair was interrupted */
		if (!text)
			tell_json(&first, NULL);
		else if (first.n)
			command_err(ctx, "To repair it: %s fsck --repair\n", called());
		if (f != FAIL_NONE && f != FAIL_CORRUPT)
			(void)command_failed(ctx, &why);
		code = f == FAIL_NONE ? COMMAND_DONE : COMMAND_FAILED;
	}
	check_finish(&first);
	return code;
}

static int run_fsck(struct command_ctx *ctx, const struct command_args *args)
{
	struct fsck_sources *sources = NULL;
	struct failure why;
	enum fail f = check_options(ctx, args->given, &why);
	int code;

	if (f == FAIL_NONE && args->given[OPTION_ASK])
		return COMMAND_DONE;
	if (f == FAIL_NONE && args->given[OPTION_REPAIR])
		f = fsck_sources_open(ctx, args, &sources, &why);
	if (f != FAIL_NONE)
		return command_refused(ctx, &why);
	f = objstore_cold_survey(ctx->host->store, &why);
	code = check_and_tell(ctx, args, sources, f == FAIL_NONE);
	fsck_sources_close(&sources);
	return f == FAIL_NONE ? code : command_error(ctx, "the mail in the bucket was not checked: %s", why.text);
}

COMMAND(fsck, "fsck", HELP_MAINTENANCE, NO_HOLDER,
	.run = run_fsck,
	.options = TAKES(OPTION_JSON, OPTION_REPAIR, OPTION_ADDRESS, OPTION_KEY_STDIN, OPTION_FROM_BACKUP,
			 OPTION_ENDPOINT, OPTION_REGION, OPTION_HOST_KEY, OPTION_SECRET_FILE, OPTION_ACCEPT_LOSS,
			 OPTION_ASK),
	.input = { READS_BACKUP_KEY, .only_with = OPTION_KEY_STDIN },
	.web = { WEB_ADMINS, .changes = true, .is_slow = true },
	.audit.only_with = OPTION_REPAIR,
	.summary = "check the store for damage, and repair it",
	.details = "Reads the whole store, and reports the user, mailbox and UID of damaged mail.\n"
		   "--repair fetches damaged or missing objects from other nodes, and with\n"
		   "--key-stdin from the backup; it then reports what is still damaged and what to\n"
		   "do.  If the damage hides their locations, name a node with --address and the\n"
		   "backup with --from.  The node may be running or stopped.  Exits with 1 if\n"
		   "anything is damaged.");
