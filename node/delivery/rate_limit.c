#include "node/delivery/rate_limit.h"

#include <pthread.h>
#include <uthash.h>

#include "lib/base/mem.h"

#include "lib/base/banned.h"

#define HOUR_S 3600

/* A sliding window over two hours: the previous hour's count fades linearly during the current hour. */
struct spender {
	UT_hash_handle hh;
	int64_t hour; /* the current hour, counted from 1970 */
	struct spent {
		unsigned now, before;
	} recipients, refused;
	bool told;
	size_t len;
	uint8_t name[] COUNTED_BY(len);
};

struct allowance {
	pthread_mutex_t lock;
	struct spender *spenders;
};

struct allowance *allowance_create(void)
{
	struct allowance *a = mem_zalloc(sizeof(*a));

	pthread_mutex_init(&a->lock, NULL);
	return a;
}

void allowance_destroy(struct allowance **at)
{
	struct allowance *a = *at;
	struct spender *s, *next;

	*at = NULL;
	HASH_ITER(hh, a->spenders, s, next) {
		HASH_DEL(a->spenders, s);
		mem_free(s);
	}
	pthread_mutex_destroy(&a->lock);
	mem_free(a);
}

static struct spender *find(struct allowance *a, struct view user)
{
	struct spender *s;

	HASH_FIND(hh, a->spenders, user.at, user.len, s);
	if (s)
		return s;
	s = mem_zalloc(sizeof(*s) + user.len);
	s->len = user.len;
	memcpy(s->name, user.at, user.len);
	HASH_ADD_KEYPTR(hh, a->spenders, s->name, s->len, s);
	return s;
}

static void move_on(struct spent *s, bool by_one)
{
	s->before = by_one ? s->now : 0;
	s->now = 0;
}

static struct spender *find_at(struct allowance *a, struct view user, int64_t now_s)
{
	struct spender *s = find(a, user);
	int64_t hour = now_s / HOUR_S;

	if (s->hour == hour)
		return s;
	move_on(&s->recipients, s->hour == hour - 1);
	move_on(&s->refused, s->hour == hour - 1);
	s->told = false;
	s->hour = hour;
	return s;
}

static uint64_t within_an_hour(const struct spent *s, int64_t now_s)
{
	return s->now + (uint64_t)s->before * (uint64_t)(HOUR_S - now_s % HOUR_S) / HOUR_S;
}

enum overdrawn allowance_take(struct allowance *a, struct view user, unsigned n, unsigned max, int64_t now_s,
			      bool *first)
{
	enum overdrawn is = OVERDRAWN_NOT;
	struct spender *s;

	pthread_mutex_lock(&a->lock);
	s = find_at(a, user, now_s);
	if (within_an_hour(&s->recipients, now_s) + n > max)
		is = OVERDRAWN_RECIPIENTS;
	else if (within_an_hour(&s->refused, now_s) > ALLOWANCE_REFUSED_MAX)
		is = OVERDRAWN_REFUSED;
	else
		s->recipients.now += n;
	*first = is != OVERDRAWN_NOT && !s->told;
	s->told |= *first;
	pthread_mutex_unlock(&a->lock);
	return is;
}

bool allowance_note_held(struct allowance *a, struct view user, int64_t now_s)
{
	struct spender *s;
	bool first;

	pthread_mutex_lock(&a->lock);
	s = find_at(a, user, now_s);
	first = !s->told;
	s->told = true;
	pthread_mutex_unlock(&a->lock);
	return first;
}

void allowance_note_refused(struct allowance *a, struct view user, int64_t now_s)
{
	pthread_mutex_lock(&a->lock);
	find_at(a, user, now_s)->refused.now++;
	pthread_mutex_unlock(&a->lock);
}
