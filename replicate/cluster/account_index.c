#include "replicate/cluster/account_index.h"

#include <pthread.h>
#include <stdlib.h>
#include <uthash.h>
#include <utlist.h>
#include <xxhash.h>

#include "lib/base/array.h"
#include "lib/base/log.h"
#include "mailbox/account_ref.h"
#include "replicate/cluster/datafile.h"

#include "lib/base/banned.h"

#define FILE_NAME    "account-index"
#define HEADER       "posthorn account index 2\n"
#define FILE_LEN_MAX (256u << 20) /* bytes; ours: 12 million accounts */
#define ACCOUNTS_MIN 100u         /* ours: a smaller site reads all accounts at startup, and so finds damage sooner */

/* As in the file, where rows are sorted by commit. */
struct row {
	struct oid commit;
	uint8_t traits;
};

_Static_assert(sizeof(struct row) == OID_LEN + 1, "rows are read and written as they are");

struct indexed_account {
	UT_hash_handle hh;
	struct indexed_account *prev, *next; /* in `notable` */
	struct row row;
	uint16_t len;
	uint8_t name[] COUNTED_BY(len);
};

struct account_index {
	const struct node_host *host;
	unsigned (*traits_of)(const struct home *h);
	pthread_mutex_t filling; /* held during the scan */
	atomic_bool is_filled;
	pthread_mutex_t lock;             /* protects the rest */
	struct indexed_account *accounts; /* uthash by name */
	struct indexed_account *notable;  /* list of those with any trait */
	bool is_dirty;                    /* differs from the file */
};

/* The table, under the lock. --------------------------------------------------------------------------------------- */

static struct indexed_account *find(struct account_index *x, struct view user)
{
	struct indexed_account *a;

	HASH_FIND(hh, x->accounts, user.at, user.len, a);
	return a;
}

static void put(struct account_index *x, struct view user, const struct row *row)
{
	struct indexed_account *a = find(x, user);

	if (!a) {
		a = mem_zalloc(sizeof(*a) + user.len);
		a->len = (uint16_t)user.len;
		memcpy(a->name, user.at, user.len);
		HASH_ADD_KEYPTR(hh, x->accounts, a->name, a->len, a);
	}
	if (a->row.traits)
		DL_DELETE(x->notable, a);
	a->row = *row;
	if (a->row.traits)
		DL_APPEND(x->notable, a);
}

/* Changes. --------------------------------------------------------------------------------------------------------- */

static struct row row_of(const struct account_index *x, const struct home *h)
{
	return (struct row){ *home_commit(h), (uint8_t)x->traits_of(h) };
}

unsigned account_index_note(struct account_index *x, struct view user, const struct home *h)
{
	const struct row row = row_of(x, h);
	const struct indexed_account *was;

	pthread_mutex_lock(&x->lock);
	was = find(x, user);
	if (!was || memcmp(&was->row, &row, sizeof(row)) != 0) {
		put(x, user, &row);
		x->is_dirty = true;
	}
	pthread_mutex_unlock(&x->lock);
	return row.traits;
}

void account_index_note_unreadable(struct account_index *x, struct view user)
{
	const struct indexed_account *was;

	pthread_mutex_lock(&x->lock);
	was = find(x, user);
	if (was && !oid_is_none(&was->row.commit)) {
		put(x, user, &(struct row){ was->row.commit, was->row.traits | ACCOUNT_UNREADABLE });
		x->is_dirty = true;
	}
	pthread_mutex_unlock(&x->lock);
}

/* An empty row stays, so that the scan at startup does not bring the old one back. */
void account_index_forget(struct account_index *x, struct view user)
{
	pthread_mutex_lock(&x->lock);
	put(x, user, &(struct row){ .traits = 0 });
	x->is_dirty = true;
	pthread_mutex_unlock(&x->lock);
}

static bool has_state(const struct indexed_account *a)
{
	return a && !oid_is_none(&a->row.commit);
}

bool account_index_has(struct account_index *x, struct view user)
{
	bool has;

	pthread_mutex_lock(&x->lock);
	has = has_state(find(x, user));
	pthread_mutex_unlock(&x->lock);
	return has;
}

bool account_index_may_have(struct account_index *x, struct view user, unsigned traits)
{
	const bool is_filled = atomic_load(&x->is_filled);
	const struct indexed_account *a;
	bool may_have;

	pthread_mutex_lock(&x->lock);
	a = find(x, user);
	may_have = a ? (a->row.traits & (traits | ACCOUNT_UNREADABLE)) != 0 : !is_filled;
	pthread_mutex_unlock(&x->lock);
	return may_have;
}

/* The file. -------------------------------------------------------------------------------------------------------- */

static int by_commit(const void *a, const void *b)
{
	return memcmp(a, b, OID_LEN);
}

static XXH64_canonical_t checksum(struct view bytes)
{
	XXH64_canonical_t sum;

	XXH64_canonicalFromHash(&sum, XXH3_64bits(bytes.at, bytes.len));
	return sum;
}

struct view account_index_parse(struct view file)
{
	XXH64_canonical_t sum;
	struct view content;

	if (file.len < sizeof(sum))
		return VIEW_NONE;
	content = view_sub(file, 0, file.len - sizeof(sum));
	sum = checksum(content);
	if (!view_starts(content, VIEW(HEADER)) || memcmp(&sum, file.at + content.len, sizeof(sum)) != 0)
		return VIEW_NONE;
	return view_from(content, strlen(HEADER));
}

bool account_index_find_row(struct view rows, const struct oid *commit, unsigned *traits)
{
	const size_t n = rows.len / sizeof(struct row);
	const struct row *row = n > 0 ? bsearch(commit, rows.at, n, sizeof(struct row), by_commit) : NULL;

	if (row)
		*traits = row->traits;
	return row != NULL;
}

/* Appends the rows, unsorted.  False: the file is up to date, or not needed. */
static bool take_rows(struct account_index *x, struct buf *out)
{
	bool is_due;

	pthread_mutex_lock(&x->lock);
	is_due = x->is_dirty && HASH_COUNT(x->accounts) >= ACCOUNTS_MIN;
	for (const struct indexed_account *a = is_due ? x->accounts : NULL; a; a = a->hh.next)
		if (has_state(a) && !(a->row.traits & ACCOUNT_UNREADABLE))
			buf_put(out, view_of(&a->row, sizeof(a->row)));
	x->is_dirty = false;
	pthread_mutex_unlock(&x->lock);
	return is_due;
}

static void write_file(struct account_index *x, struct buf *file)
{
	XXH64_canonical_t sum;
	struct failure why;

	qsort(file->at + strlen(HEADER), (file->len - strlen(HEADER)) / sizeof(struct row), sizeof(struct row),
	      by_commit);
	sum = checksum(buf_view(file));
	buf_put(file, view_of(&sum, sizeof(sum)));
	if (datafile_replace(x->host->data, FILE_NAME, buf_view(file), &why) == FAIL_NONE)
		return;
	log_say(LOG_WARN, "account-index-not-saved", "error", why.text, "meaning",
		"the write will be retried; until then, a start reads more accounts", NULL);
	pthread_mutex_lock(&x->lock);
	x->is_dirty = true;
	pthread_mutex_unlock(&x->lock);
}

void account_index_save(struct account_index *x)
{
	struct buf file;

	if (!atomic_load(&x->is_filled))
		return; /* the old file has rows that the table lacks */
	buf_init(&file, FILE_LEN_MAX);
	buf_puts(&file, HEADER);
	if (take_rows(x, &file))
		write_file(x, &file);
	buf_finish(&file);
}

/* The scan at startup. --------------------------------------------------------------------------------------------- */

struct name_list {
	struct arena arena;
	struct view *at;
	size_t n, capacity;
};

static void name_list_add(struct name_list *l, struct view name)
{
	ARRAY_RESERVE(l->at, l->n, l->capacity, 16);
	l->at[l->n++] = arena_copy(&l->arena, name);
}

static void name_list_finish(struct name_list *l)
{
	mem_free(l->at);
	arena_finish(&l->arena);
}

struct scan {
	struct account_index *index;
	struct view saved;        /* rows of the file */
	struct name_list unknown; /* accounts whose commit is not among them */
	struct buf name;
};

/* A row from account_index_note is at least as new, and stays. */
static void add_scanned(struct account_index *x, struct view user, const struct row *row, bool is_saved)
{
	pthread_mutex_lock(&x->lock);
	if (!find(x, user))
		put(x, user, row);
	x->is_dirty |= !is_saved;
	pthread_mutex_unlock(&x->lock);
}

static void scan_ref(void *ctx, const char *ref, const struct oid *commit)
{
	struct scan *s = ctx;
	unsigned traits;

	buf_clear(&s->name);
	if (!account_of_ref(ref, &s->name))
		return;
	if (account_index_find_row(s->saved, commit, &traits))
		add_scanned(s->index, buf_view(&s->name), &(struct row){ *commit, (uint8_t)traits }, true);
	else
		name_list_add(&s->unknown, buf_view(&s->name));
}

static void read_account(struct account_index *x, struct view user)
{
	struct row row = { .traits = ACCOUNT_UNREADABLE };
	struct home *h = NULL;
	struct source source;
	enum fail f;

	source_blocking(&source, x->host->store);
	f = home_load_user(&source, user, &h, NULL);
	if (h)
		row = row_of(x, h);
	if (h || f != FAIL_NONE)
		add_scanned(x, user, &row, false);
	home_unref(&h);
}

/* False: the node is stopping. */
static bool scan_accounts(struct account_index *x)
{
	struct scan s = { .index = x };
	struct buf file;
	size_t i = 0;
	bool is_complete;

	arena_init(&s.unknown.arena);
	buf_init(&s.name, REF_NAME_MAX);
	buf_init(&file, FILE_LEN_MAX);
	if (datafile_read(x->host->data, FILE_NAME, &file, NULL) == FAIL_NONE)
		s.saved = account_index_parse(buf_view(&file));
	objstore_each_ref(x->host->store, OBJSTORE_MAIL, scan_ref, &s);
	while (i < s.unknown.n && !node_host_is_draining(x->host))
		read_account(x, s.unknown.at[i++]);
	is_complete = i == s.unknown.n;
	buf_finish(&file);
	buf_finish(&s.name);
	name_list_finish(&s.unknown);
	return is_complete;
}

static bool fill(struct account_index *x)
{
	pthread_mutex_lock(&x->filling);
	if (!atomic_load(&x->is_filled) && !node_host_is_draining(x->host))
		atomic_store(&x->is_filled, scan_accounts(x));
	pthread_mutex_unlock(&x->filling);
	return atomic_load(&x->is_filled);
}

/* Queries. --------------------------------------------------------------------------------------------------------- */

static int by_name(const void *a, const void *b)
{
	return view_compare(*(const struct view *)a, *(const struct view *)b);
}

bool account_index_each(struct account_index *x, unsigned traits, bool (*each)(void *ctx, struct view user), void *ctx)
{
	struct name_list found = { 0 };

	if (!fill(x))
		return false;
	arena_init(&found.arena);
	pthread_mutex_lock(&x->lock);
	for (const struct indexed_account *a = x->notable; a; a = a->next)
		if (a->row.traits & traits)
			name_list_add(&found, view_of(a->name, a->len));
	pthread_mutex_unlock(&x->lock);
	if (found.n > 0)
		qsort(found.at, found.n, sizeof(found.at[0]), by_name);
	for (size_t i = 0; i < found.n && each(ctx, found.at[i]); i++)
		;
	name_list_finish(&found);
	return true;
}

/* Lifecycle. ------------------------------------------------------------------------------------------------------- */

struct account_index *account_index_create(const struct node_host *host, unsigned (*traits_of)(const struct home *h))
{
	struct account_index *x = mem_zalloc(sizeof(*x));

	x->host = host;
	x->traits_of = traits_of;
	pthread_mutex_init(&x->filling, NULL);
	pthread_mutex_init(&x->lock, NULL);
	return x;
}

void account_index_destroy(struct account_index **at)
{
	struct account_index *x = *at;
	struct indexed_account *a, *next;

	*at = NULL;
	if (!x)
		return;
	account_index_save(x);
	a = x->accounts;
	HASH_CLEAR(hh, x->accounts);
	for (; a; a = next) {
		next = a->hh.next;
		mem_free(a);
	}
	pthread_mutex_destroy(&x->lock);
	pthread_mutex_destroy(&x->filling);
	mem_free(x);
}
