/* net/dns.c - questions to the DNS (dns.h): by which way they go, and what the answers mean.
 *
 * The ways are tried with a question that only a way with DNSSEC answers well: for the keys of the first name in the
 * anchors.  Networks change under a node that runs for years, and under a laptop every day, so the way is chosen again
 * after a while, and sooner after trouble; others go on by the old one meanwhile. */
#include "net/dns.h"

#include <idn2.h>
#include <pthread.h>

#include "base/clock.h"
#include "net/dns_record.h"
#include "net/dns_route.h"

#include "base/banned.h"

#define DNSKEY          48
#define TRY_MS          3000    /* for the answer by which a way is judged */
#define LOOK_PROVEN_MS  3600000 /* the way is chosen again after so long, if it has DNSSEC, … */
#define LOOK_PLAIN_MS   600000  /* … if it has not, … */
#define LOOK_TROUBLE_MS 60000   /* … and after an answer that was trouble … */
#define LOOK_SILENT_MS  10000   /* … or if nobody answered when it was chosen; all ours */

struct dns {
	struct dns_settings settings;
	char *anchor; /* the name whose keys are trusted */
	pthread_mutex_t lock;
	pthread_cond_t chosen;
	struct dns_route *route; /* NULL: none was chosen yet */
	bool validating;
	bool choosing; /* a thread is at it */
	int64_t chosen_ms, again_ms;
};

static int64_t now_ms(void)
{
	return clock_system()->steady_ms(clock_system());
}

/* The settings. ---------------------------------------------------------------------------------------------------- */

static const char *const *copy_names(const char *const *names, unsigned n)
{
	const char **copy = mem_array(n + 1, sizeof(*copy));

	for (unsigned i = 0; i < n; i++)
		copy[i] = mem_str(view_str(names[i]));
	return copy;
}

static void free_names(const char *const *names, unsigned n)
{
	for (unsigned i = 0; i < n; i++)
		mem_free((void *)names[i]);
	mem_free((void *)names);
}

/* The owner of the first record of the file. */
static char *read_anchor(const char *path)
{
	char line[4096], name[257] = ".";
	FILE *file = path ? fopen(path, "re") : NULL;

	while (file && fgets(line, sizeof(line), file))
		if (line[0] != ';' && sscanf(line, "%256s", name) == 1)
			break;
	if (file)
		(void)fclose(file);
	return mem_str(view_str(name));
}

struct dns *dns_create(const struct dns_settings *s)
{
	struct dns *d = mem_zalloc(sizeof(*d));

	d->settings = *s;
	d->settings.servers = copy_names(s->servers, s->n_servers);
	d->settings.others = copy_names(s->others, s->n_others);
	d->settings.anchors = s->anchors ? mem_str(view_str(s->anchors)) : NULL;
	if (s->patience_ms == 0)
		d->settings.patience_ms = DNS_PATIENCE_MS;
	d->anchor = read_anchor(s->anchors);
	pthread_mutex_init(&d->lock, NULL);
	pthread_cond_init(&d->chosen, NULL);
	return d;
}

void dns_destroy(struct dns **at)
{
	struct dns *d = *at;

	*at = NULL;
	if (!d)
		return;
	dns_route_unref(&d->route);
	free_names(d->settings.servers, d->settings.n_servers);
	free_names(d->settings.others, d->settings.n_others);
	mem_free((void *)d->settings.anchors);
	mem_free(d->anchor);
	pthread_cond_destroy(&d->chosen);
	pthread_mutex_destroy(&d->lock);
	mem_free(d);
}

/* The way. --------------------------------------------------------------------------------------------------------- */

enum verdict {
	SIGNED,   /* signatures come this way, and are right       */
	UNSIGNED, /* there are answers, but not with what we trust */
	SILENT,   /* no answer                                     */
};

static enum verdict try_route(const struct dns *d, struct dns_route *r)
{
	struct ub_result *result;
	int error = dns_route_ask(r, d->anchor, DNSKEY, now_ms() + TRY_MS, &result);
	enum verdict v = UNSIGNED;

	if (result && result->secure)
		v = SIGNED;
	else if (error == UB_SOCKET || (error == 0 && (!result || (result->rcode == 2 && !result->bogus))))
		v = SILENT;
	ub_resolve_free(result);
	return v;
}

/* Only a resolver that nobody has chosen on purpose is passed by. */
static bool may_ask_directly(const struct dns_settings *s)
{
	return s->n_servers == 0 || s->n_others > 0;
}

static struct dns_route *choose(const struct dns *d, enum verdict *verdict)
{
	struct dns_route *r = dns_route_create(&d->settings, DNS_BY_SERVERS);

	*verdict = try_route(d, r);
	if (*verdict != UNSIGNED)
		return r;
	dns_route_unref(&r);
	if (may_ask_directly(&d->settings)) {
		r = dns_route_create(&d->settings, DNS_DIRECTLY);
		if (try_route(d, r) == SIGNED) {
			*verdict = SIGNED;
			return r;
		}
		dns_route_unref(&r);
	}
	return dns_route_create(&d->settings, DNS_UNCHECKED);
}

/* With the lock, which it gives back meanwhile. */
static void choose_again(struct dns *d)
{
	static const int64_t again[] = {
		[SIGNED] = LOOK_PROVEN_MS,
		[UNSIGNED] = LOOK_PLAIN_MS,
		[SILENT] = LOOK_SILENT_MS,
	};
	struct dns_route *old = d->route, *new;
	enum verdict verdict;

	d->choosing = true;
	pthread_mutex_unlock(&d->lock);
	new = choose(d, &verdict);
	pthread_mutex_lock(&d->lock);
	d->choosing = false;
	d->route = new;
	d->validating = verdict == SIGNED;
	d->chosen_ms = now_ms();
	d->again_ms = d->chosen_ms + again[verdict];
	pthread_cond_broadcast(&d->chosen);
	pthread_mutex_unlock(&d->lock);
	dns_route_unref(&old);
	pthread_mutex_lock(&d->lock);
}

static struct dns_route *take_route(struct dns *d)
{
	struct dns_route *r;

	pthread_mutex_lock(&d->lock);
	while (!d->route && d->choosing)
		pthread_cond_wait(&d->chosen, &d->lock);
	if (!d->choosing && (!d->route || now_ms() >= d->again_ms))
		choose_again(d);
	r = dns_route_ref(d->route);
	pthread_mutex_unlock(&d->lock);
	return r;
}

static void note_trouble(struct dns *d)
{
	pthread_mutex_lock(&d->lock);
	if (d->again_ms > d->chosen_ms + LOOK_TROUBLE_MS)
		d->again_ms = d->chosen_ms + LOOK_TROUBLE_MS;
	pthread_mutex_unlock(&d->lock);
}

bool dns_is_validating(struct dns *d)
{
	bool validating;

	pthread_mutex_lock(&d->lock);
	validating = d->validating;
	pthread_mutex_unlock(&d->lock);
	return validating;
}

/* Answers. --------------------------------------------------------------------------------------------------------- */

static enum dns_outcome outcome_of(const struct ub_result *r)
{
	if (r->bogus)
		return DNS_BOGUS;
	if (r->nxdomain)
		return DNS_NO_NAME;
	if (r->rcode != 0)
		return DNS_TROUBLE;
	return r->havedata ? DNS_FOUND : DNS_NO_DATA;
}

static void read_records(const struct ub_result *r, enum dns_type type, struct arena *arena, struct dns_answer *out)
{
	size_t n = 0;

	while (n < DNS_RECORDS_MAX && r->data[n])
		n++;
	out->at = arena_alloc(arena, n * sizeof(*out->at));
	for (size_t i = 0; i < n; i++) {
		struct view data = arena_copy(arena, view_of(r->data[i], (size_t)r->len[i]));

		if (dns_record_read(type, data, arena, &out->at[out->n]))
			out->n++;
	}
	if (out->n == 0) {
		out->outcome = DNS_TROUBLE;
		out->trouble = "its DNS records are malformed";
	}
}

/* In lower case, without the final dot. */
static struct view plain_name(const char *name, struct arena *arena)
{
	size_t len = strlen(name);
	uint8_t *plain = arena_alloc(arena, len);

	for (size_t i = 0; i < len; i++)
		plain[i] = ascii_lower((uint8_t)name[i]);
	return view_of(plain, len > 0 && plain[len - 1] == '.' ? len - 1 : len);
}

static void read_answer(const struct ub_result *r, enum dns_type type, struct arena *arena, struct dns_answer *out)
{
	out->outcome = outcome_of(r);
	out->secure = r->secure;
	out->ttl_s = r->ttl > 0 ? (unsigned)r->ttl : 0;
	out->trouble = NULL;
	if (r->canonname)
		out->canonical = plain_name(r->canonname, arena);
	if (out->outcome == DNS_FOUND)
		read_records(r, type, arena, out);
	else if (out->outcome == DNS_BOGUS)
		out->trouble = r->why_bogus ? arena_str(arena, view_str(r->why_bogus)) : "its signatures are wrong";
	else if (out->outcome == DNS_TROUBLE)
		out->trouble = "its DNS servers do not answer, or report a fault of their own";
}

const char *dns_ascii_name(struct view name, struct arena *arena)
{
	char *made = NULL, *copy;

	if (view_find(name, 0, '\0') < name.len)
		return NULL;
	if (view_is_ascii(name))
		return arena_str(arena, name);
	if (idn2_to_ascii_8z(arena_str(arena, name), &made, IDN2_NONTRANSITIONAL) != IDN2_OK)
		return NULL;
	copy = arena_str(arena, view_str(made));
	idn2_free(made);
	return copy;
}

void dns_ask(struct dns *d, struct view name, enum dns_type type, struct arena *arena, struct dns_answer *out)
{
	const int64_t deadline = now_ms() + d->settings.patience_ms;
	const char *ascii = dns_ascii_name(name, arena);
	struct ub_result *result = NULL;
	struct dns_route *r;
	int error = UB_SYNTAX;

	*out = (struct dns_answer){ .outcome = DNS_TROUBLE, .trouble = "no answer in time" };
	if (ascii) {
		out->canonical = plain_name(ascii, arena);
		r = take_route(d);
		error = dns_route_ask(r, ascii, type, deadline, &result);
		dns_route_unref(&r);
	}
	if (error == UB_SYNTAX) {
		out->outcome = DNS_NO_NAME;
		out->trouble = "there can be no such name";
	} else if (result) {
		read_answer(result, type, arena, out);
	}
	ub_resolve_free(result);
	if (out->outcome == DNS_TROUBLE || out->outcome == DNS_BOGUS)
		note_trouble(d);
}
