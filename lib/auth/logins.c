#include "lib/auth/logins.h"

#include <assert.h>
#include <uthash.h>
#include <utlist.h>

#include "lib/auth/guard.h"
#include "lib/base/backoff.h"
#include "lib/base/limits.h"
#include "lib/base/mem.h"

#include "lib/base/banned.h"

#define LINES_MAX 65536u /* queues remembered; ours */
#define AT_ONCE   2u     /* concurrent attempts per queue, as many as hashing threads; ours */

struct login_queue {
	UT_hash_handle hh;
	struct login_place *waiting;
	unsigned n_waiting, trying, failures;
	int64_t failed_ms;
	bool known;         /* belongs to a user who has logged in from this address */
	unsigned guesses;   /* wrong passwords seen by logins_early */
	int64_t guessed_ms; /* when the first of them was seen */
	size_t len;
	uint8_t name[] COUNTED_BY(len);
};

struct logins {
	pthread_mutex_t lock;
	struct login_queue *lines; /* least recently used first */
};

struct logins *logins_create(void)
{
	struct logins *ls = mem_zalloc(sizeof(*ls));

	pthread_mutex_init(&ls->lock, NULL);
	return ls;
}

static void forget(struct logins *ls, struct login_queue *line)
{
	HASH_DEL(ls->lines, line);
	mem_free(line);
}

void logins_destroy(struct logins **at)
{
	struct logins *ls = *at;

	*at = NULL;
	if (!ls)
		return;
	while (ls->lines) {
		assert(!ls->lines->waiting && ls->lines->trying == 0);
		forget(ls, ls->lines);
	}
	pthread_mutex_destroy(&ls->lock);
	mem_free(ls);
}

/* Queues. ---------------------------------------------------------------------------------------------------------- */

static bool is_idle(const struct login_queue *line)
{
	return !line->waiting && line->trying == 0;
}

static void make_room(struct logins *ls)
{
	struct login_queue *line, *next;

	if (HASH_COUNT(ls->lines) < LINES_MAX)
		return;
	HASH_ITER(hh, ls->lines, line, next) {
		if (is_idle(line)) {
			forget(ls, line);
			return;
		}
	}
}

/* A queue's key: the kind of secret, an address, and perhaps a user. */
struct line_name {
	uint8_t at[1 + sizeof(struct guard_network) + USER_NAME_MAX];
	size_t len;
};

static struct line_name name_of(const struct login_place *p, bool of_user)
{
	const struct guard_network from = guard_network(p->address);
	const struct view user = view_sub(p->user, 0, USER_NAME_MAX);
	struct line_name name = { .at = { p->has_token }, .len = 1 + from.len };

	memcpy(name.at + 1, from.at, from.len);
	if (!of_user)
		return name;
	name.at[name.len++] = ' ';
	if (user.len)
		memcpy(name.at + name.len, user.at, user.len);
	name.len += user.len;
	return name;
}

static struct login_queue *find(struct logins *ls, const struct line_name *name)
{
	struct login_queue *line;

	HASH_FIND(hh, ls->lines, name->at, name->len, line);
	return line;
}

static struct login_queue *find_or_make(struct logins *ls, const struct line_name *name)
{
	struct login_queue *line = find(ls, name);

	if (line) {
		HASH_DEL(ls->lines, line);
	} else {
		make_room(ls);
		line = mem_zalloc(sizeof(*line) + name->len);
		line->len = name->len;
		memcpy(line->name, name->at, name->len);
	}
	HASH_ADD(hh, ls->lines, name, line->len, line);
	return line;
}

static struct login_queue *line_for(struct logins *ls, const struct login_place *p)
{
	const struct line_name own = name_of(p, true), all = name_of(p, false);
	const struct login_queue *line = find(ls, &own);

	return find_or_make(ls, p->by_user || (line && line->known) ? &own : &all);
}

bool logins_early(struct logins *ls, const struct login_place *p, bool right, int64_t now_ms)
{
	const struct line_name own = name_of(p, true);
	struct login_queue *line;
	bool may;

	pthread_mutex_lock(&ls->lock);
	line = find(ls, &own);
	may = line && line->known;
	if (may) {
		if (now_ms - line->guessed_ms > LOGINS_MEMORY_MS)
			line->guesses = 0;
		may = line->guesses < LOGINS_EARLY_MAX;
		if (may && !right && line->guesses++ == 0)
			line->guessed_ms = now_ms;
	}
	pthread_mutex_unlock(&ls->lock);
	return may && right;
}

/* Scheduling. ------------------------------------------------------------------------------------------------------ */

/* Starts as many queued logins as may run now. */
static void go_on(struct login_queue *line)
{
	while (line->waiting && line->trying < (line->failures ? 1 : AT_ONCE)) {
		struct login_place *p = line->waiting;

		DL_DELETE(line->waiting, p);
		line->n_waiting--;
		line->trying++;
		p->waits = false;
		runq_post(p->home, &p->turn);
	}
}

bool logins_enqueue(struct logins *ls, struct login_place *p)
{
	struct login_queue *line;
	bool joins;

	pthread_mutex_lock(&ls->lock);
	line = line_for(ls, p);
	joins = line->n_waiting < LOGINS_WAITING_MAX;
	if (joins) {
		p->line = line;
		p->waits = true;
		DL_APPEND(line->waiting, p);
		line->n_waiting++;
		go_on(line);
	}
	pthread_mutex_unlock(&ls->lock);
	return joins;
}

bool logins_leave(struct logins *ls, struct login_place *p)
{
	bool waited;

	pthread_mutex_lock(&ls->lock);
	waited = p->waits;
	if (waited) {
		DL_DELETE(p->line->waiting, p);
		p->line->n_waiting--;
		p->waits = false;
	}
	pthread_mutex_unlock(&ls->lock);
	return waited;
}

unsigned logins_delay_ms(struct logins *ls, const struct login_place *p, int64_t now_ms)
{
	struct login_queue *line = p->line;
	int64_t delay = 0;

	pthread_mutex_lock(&ls->lock);
	if (now_ms - line->failed_ms > LOGINS_MEMORY_MS)
		line->failures = 0;
	if (line->failures)
		delay = backoff_after(line->failures, 1000, LOGIN_DELAY_MAX_MS) + line->failed_ms - now_ms;
	pthread_mutex_unlock(&ls->lock);
	return delay > 0 ? (unsigned)delay : 0;
}

void logins_tried(struct logins *ls, struct login_place *p, enum login_outcome outcome, int64_t now_ms)
{
	const struct line_name own = name_of(p, true);
	struct login_queue *line = p->line;

	pthread_mutex_lock(&ls->lock);
	if (outcome == LOGIN_WRONG) {
		line->failures++;
		line->failed_ms = now_ms;
	} else if (outcome == LOGIN_RIGHT) {
		line->failures = 0;
		find_or_make(ls, &own)->known = true;
	}
	line->trying--;
	go_on(line);
	if (is_idle(line) && line->failures == 0 && !line->known)
		forget(ls, line);
	pthread_mutex_unlock(&ls->lock);
}
