/* import/collections/dav.c - discovers and copies an account's collections (dav.h).
 *
 * Each resource is fetched by GET, because XML, as in a multiget, does not keep line ends. */
#include "import/collections/dav.h"

#include <glib.h>

#include "ical/lines.h"
#include "import/collections/dav_client.h"
#include "lib/base/percent.h"
#include "mailbox/collection.h"

#include "lib/base/banned.h"

/* What servers call the collection that a user has from the start. */
#define DEFAULT_NAMES COLLECTION_DEFAULT " addressbook calendar card contacts home personal"

struct dav_copy {
	struct collection_sink *sink;
	const struct dav_login *login;
	struct dav_client *client;
	struct arena arena;
	GHashTable *seen;    /* the URLs of home sets and collections that were read, and the omissions */
	unsigned n_found;    /* collections */
	bool has_default[2]; /* by is_calendar */
};

static bool is_new(struct dav_copy *a, const char *text)
{
	return g_hash_table_add(a->seen, g_strdup(text));
}

/* Turns a failure that concerns one URL into an omission.  Others end the import. */
static enum fail go_on(struct dav_copy *a, enum fail f, const struct failure *why)
{
	if (f != FAIL_REFUSED && f != FAIL_CONFLICT)
		return f;
	if (is_new(a, why->text))
		collection_sink_omit(a->sink, true, "%s", why->text);
	return FAIL_NONE;
}

static enum fail list_members(struct dav_copy *a, const char *url, const char *request, struct dav_entry **first,
			      struct failure *why)
{
	const enum fail f = dav_client_propfind(a->client, url, true, request, first, why);

	for (const struct dav_entry *e = *first; e; e = e->next)
		if (e->is_truncated)
			collection_sink_omit(a->sink, true, "%s: the server has not listed all of it", url);
	return go_on(a, f, why);
}

/* One collection. -------------------------------------------------------------------------------------------------- */

static struct view name_of(struct dav_copy *a, const struct dav_entry *e)
{
	bool *has_default = &a->has_default[e->collection.is_calendar];
	struct view name = VIEW("");

	for (struct view rest = view_str(e->href); rest.len > 0;)
		name = view_cut(&rest, '/');
	if (*has_default || !ical_is_any(name, DEFAULT_NAMES))
		return percent_decode(name, &a->arena);
	*has_default = true;
	return VIEW(COLLECTION_DEFAULT);
}

static bool is_resource(const struct dav_entry *e)
{
	return e->type == DAV_IS_FILE && !e->is_truncated;
}

static enum fail copy_resource(struct dav_copy *a, const struct source_collection *c, const char *url,
			       struct failure *why)
{
	struct view text;
	const enum fail f = dav_client_get(a->client, url, &text, why);

	return f == FAIL_NONE ? collection_sink_put_stored(a->sink, c, url, text, why) : go_on(a, f, why);
}

static enum fail copy_collection(struct dav_copy *a, const struct dav_entry *entry, struct failure *why)
{
	struct source_collection c = entry->collection;
	struct dav_entry *members = NULL;
	uint64_t done = 0, all = 0;
	enum fail f;

	a->n_found++;
	c.name = name_of(a, entry);
	f = a->sink->begin ? a->sink->begin(a->sink, &c, why) : FAIL_NONE;
	if (f == FAIL_NONE)
		f = list_members(a, entry->href, multistatus_ask_members, &members, why);
	for (const struct dav_entry *e = members; e; e = e->next)
		all += is_resource(e);
	for (const struct dav_entry *e = members; e && f == FAIL_NONE; e = e->next)
		if (is_resource(e)) {
			f = copy_resource(a, &c, e->href, why);
			a->login->progress(c.title.len > 0 ? c.title : c.name, ++done, all);
		}
	return f;
}

/* Discovery. ------------------------------------------------------------------------------------------------------- */

static enum fail copy_home(struct dav_copy *a, const char *url, struct failure *why)
{
	struct dav_entry *members = NULL;
	enum fail f = is_new(a, url) ? list_members(a, url, multistatus_ask_all, &members, why) : FAIL_NONE;

	for (const struct dav_entry *e = members; e && f == FAIL_NONE; e = e->next)
		if (e->type == DAV_IS_COLLECTION && is_new(a, e->href))
			f = copy_collection(a, e, why);
		else if (e->type == DAV_IS_SUBSCRIPTION)
			collection_sink_omit(a->sink, false, "%s: a subscription, which is not imported", e->href);
	return f;
}

static enum fail copy_homes(struct dav_copy *a, struct dav_entry *start, struct failure *why)
{
	struct dav_entry *principal = start;
	enum fail f = FAIL_NONE;

	if (start && !start->homes && start->principals)
		f = go_on(a,
			  dav_client_propfind(a->client, start->principals->text, false, multistatus_ask_all,
					      &principal, why),
			  why);
	for (const struct dav_href *home = principal ? principal->homes : NULL; home && f == FAIL_NONE;
	     home = home->next)
		f = copy_home(a, home->text, why);
	return f;
}

/* A server may have only one of the two services, so a missing address is no error. */
static enum fail copy_well_known(struct dav_copy *a, const char *root, const char *service, struct failure *why)
{
	char *url = g_strdup_printf("%s.well-known/%s", root, service);
	struct dav_entry *start = NULL;
	const enum fail f = dav_client_propfind(a->client, url, false, multistatus_ask_all, &start, why);

	g_free(url);
	if (f == FAIL_NONE)
		return copy_homes(a, start, why);
	return f == FAIL_REFUSED ? FAIL_NONE : go_on(a, f, why);
}

/* The root of a host may well be a web site. */
static enum fail copy_account(struct dav_copy *a, const char *url, struct failure *why)
{
	const bool is_root = strchr(strstr(url, "://") + strlen("://"), '/')[1] == '\0';
	struct dav_entry *start = NULL;
	enum fail f = dav_client_propfind(a->client, url, false, multistatus_ask_all, &start, why);

	if (start && start->type == DAV_IS_COLLECTION)
		return copy_collection(a, start, why);
	if (f == FAIL_NONE)
		f = copy_homes(a, start, why);
	else if (is_root && (f == FAIL_REFUSED || f == FAIL_CONFLICT))
		f = FAIL_NONE;
	if (f == FAIL_NONE && is_root)
		f = copy_well_known(a, url, "caldav", why);
	if (f == FAIL_NONE && is_root)
		f = copy_well_known(a, url, "carddav", why);
	if (f == FAIL_NONE && start && a->n_found == 0)
		f = copy_home(a, url, why);
	if (f == FAIL_NONE && a->n_found == 0)
		f = fail_with(why, FAIL_NOTFOUND,
			      "%s: no calendar or address book was found; give the URL that clients use", url);
	return f;
}

enum fail dav_collections_read(struct collection_sink *s, const struct dav_login *login, struct failure *why)
{
	struct dav_copy a = { s, login, .seen = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL) };
	const char *url;
	enum fail f;

	arena_init(&a.arena);
	f = dav_client_open(login, &a.arena, &a.client, &url, why);
	if (f == FAIL_NONE)
		f = copy_account(&a, url, why);
	dav_client_close(&a.client);
	g_hash_table_unref(a.seen);
	arena_finish(&a.arena);
	return f;
}
