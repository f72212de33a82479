/* cluster/addresses.c - where nodes are dialled (addresses.h). */
#include "replicate/cluster/addresses.h"

#include "lib/base/progname.h"
#include "lib/base/log.h"
#include "replicate/cluster/datafile.h"
#include "replicate/cluster/reach.h"
#include "mailbox/directory.h"

#include "lib/base/banned.h"

#define FILE_NAME "addresses"
#define MEMBERS   "members"
#define FILE_MAX  (ADDRESSES_MAX * (2 * NODE_ID_LEN + HOST_PORT_MAX + 2))

static bool take_line(struct addresses *a, struct view line)
{
	struct view id = view_cut(&line, ' ');
	struct address_override *o = &a->at[a->n];

	if (a->n == ADDRESSES_MAX || !node_id_of_hex(id, &o->id) || host_port_read(line, &o->address, NULL) != FAIL_NONE)
		return false;
	a->n++;
	return true;
}

static void put_lines(struct buf *text, const struct addresses *a)
{
	for (unsigned i = 0; i < a->n; i++)
		buf_printf(text, "%s %s\n", node_hex(&a->at[i].id).s, a->at[i].address.text);
}

enum fail addresses_load(const char *data, struct addresses *out, struct failure *why)
{
	struct addresses a = { .n = 0 };
	struct view rest;
	struct buf text;
	enum fail f;

	buf_init(&text, FILE_MAX);
	f = datafile_read(data, FILE_NAME, &text, why);
	if (f == FAIL_NOTFOUND)
		f = FAIL_NONE;
	rest = buf_view(&text);
	while (f == FAIL_NONE && rest.len > 0)
		if (!take_line(&a, view_cut(&rest, '\n')))
			f = fail_with(why, FAIL_REFUSED,
				      "%s/%s is malformed: remove it, and set the address again: %s cluster address",
				      data, FILE_NAME, called());
	if (f == FAIL_NONE)
		*out = a;
	buf_finish(&text);
	return f;
}

static struct address_override *find(struct addresses *a, const struct node_id *id)
{
	for (unsigned i = 0; i < a->n; i++)
		if (node_id_equal(&a->at[i].id, id))
			return &a->at[i];
	return NULL;
}

const struct host_port *addresses_find(const struct addresses *a, const struct node_id *id)
{
	const struct address_override *o = find((struct addresses *)a, id);

	return o ? &o->address : NULL;
}

static enum fail edit(struct addresses *a, const struct node_id *id, const struct host_port *address,
		      struct failure *why)
{
	struct address_override *o = find(a, id);

	if (!address && !o)
		return fail_with(why, FAIL_NOTFOUND, "this node has no local address for %s",
				 node_hex(id).s);
	if (!address) {
		*o = a->at[--a->n];
		return FAIL_NONE;
	}
	if (!o && a->n == ADDRESSES_MAX)
		return fail_with(why, FAIL_REFUSED, "there are already %u addresses", ADDRESSES_MAX);
	if (!o)
		o = &a->at[a->n++];
	*o = (struct address_override){ *id, *address };
	return FAIL_NONE;
}

enum fail addresses_set(const char *data, const struct node_id *id, const struct host_port *address,
			struct failure *why)
{
	struct addresses a;
	struct buf text;
	int lock;
	enum fail f = datafile_lock(data, &lock, why);

	if (f != FAIL_NONE)
		return f;
	buf_init(&text, FILE_MAX);
	f = addresses_load(data, &a, why);
	if (f == FAIL_NONE)
		f = edit(&a, id, address, why);
	if (f == FAIL_NONE)
		put_lines(&text, &a);
	if (f == FAIL_NONE)
		f = datafile_replace(data, FILE_NAME, buf_view(&text), why);
	buf_finish(&text);
	datafile_unlock(&lock);
	return f;
}

/* The members' own addresses. -------------------------------------------------------------------------------------- */

static void put_members(struct buf *text, const struct directory *d, const struct node_id *me)
{
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++) {
		struct host_port at[NODE_ADDRESSES_MAX];
		struct directory_node n;

		if (!directory_node_at(d, i, &n) || n.left || node_id_equal(&n.id, me))
			continue;
		for (unsigned k = 0, count = reach_member(&n, at); k < count; k++)
			buf_printf(text, "%s %s\n", node_hex(&n.id).s, at[k].text);
	}
}

void addresses_note_members(const char *data, const struct directory *d, const struct node_id *me)
{
	struct buf text, old;
	struct failure why;

	buf_init(&text, FILE_MAX);
	buf_init(&old, FILE_MAX);
	put_members(&text, d, me);
	(void)!datafile_read(data, MEMBERS, &old, NULL);
	if (!view_equal(buf_view(&text), buf_view(&old)) && datafile_replace(data, MEMBERS, buf_view(&text), &why))
		log_say(LOG_WARN, "members-not-noted", "error", why.text, NULL);
	buf_finish(&old);
	buf_finish(&text);
}

void addresses_of_members(const char *data, const struct directory *d, const struct node_id *me, struct addresses *out)
{
	struct addresses overrides = { .n = 0 };
	struct view rest;
	struct buf text;

	(void)!addresses_load(data, &overrides, NULL); /* the running node reports a damaged file */
	*out = overrides;
	buf_init(&text, FILE_MAX);
	if (d)
		put_members(&text, d, me);
	else
		(void)!datafile_read(data, MEMBERS, &text, NULL);
	for (rest = buf_view(&text); rest.len > 0;)
		if (take_line(out, view_cut(&rest, '\n')) && addresses_find(&overrides, &out->at[out->n - 1].id))
			out->n--;
	buf_finish(&text);
}
