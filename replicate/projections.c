/* replicate/projections.c - the projections that this node offers to limited members (projections.h).
 *
 * Objects are only added, so a member can finish fetching a projection while the directory changes.  Once they take
 * twice their initial size, they are rebuilt from the current directory. */
#include "replicate/projections.h"

#include <pthread.h>
#include <uthash.h>

#include "mailbox/projection.h"

#include "lib/base/banned.h"

#define GARBAGE_MIN (8u << 20) /* bytes of outdated objects that are always tolerated; ours */

static const struct node_id everybody;

struct projected_object {
	struct projected_key {
		struct oid id;
		struct node_id reader;
	} key;
	enum object_type type;
	UT_hash_handle hh;
	size_t len;
	uint8_t bytes[] COUNTED_BY(len);
};

struct projected_node {
	struct node_id id;
	struct oid commit;
};

/* The projections of one directory, and the objects of earlier ones. */
struct projected {
	struct directory *redacted;
	struct projected_object *objects;
	size_t size, initial_size; /* bytes of the objects */
	struct projected_node *nodes;
	size_t n_nodes;
};

struct projections {
	struct node_id me;
	pthread_mutex_t lock; /* the updating thread needs it only for writing */
	struct directory *directory;
	struct projected *projected; /* NULL: no member gets a projection from here */
};

/* Objects. --------------------------------------------------------------------------------------------------------- */

static struct projected_object *find_object(const struct projected *p, const struct node_id *reader,
					    const struct oid *id)
{
	const struct projected_key key = { *id, *reader };
	struct projected_object *o;

	HASH_FIND(hh, p->objects, &key, sizeof(key), o);
	return o;
}

/* Consumes `*c`. */
static void take_objects(struct projected *p, const struct node_id *reader, struct change **c)
{
	for (size_t i = 0; i < (*c)->n_objects; i++) {
		const struct change_object *from = &(*c)->objects[i];
		struct projected_object *o;

		if (find_object(p, reader, &from->id))
			continue;
		o = mem_alloc(sizeof(*o) + from->octets.len);
		*o = (struct projected_object){ .key = { from->id, *reader },
						.type = from->type,
						.len = from->octets.len };
		if (o->len > 0)
			memcpy(o->bytes, from->octets.at, o->len);
		HASH_ADD(hh, p->objects, key, sizeof(o->key), o);
		p->size += sizeof(*o) + o->len;
	}
	change_destroy(c);
}

static void projected_destroy(struct projected **at)
{
	struct projected *p = *at;
	struct projected_object *o;

	*at = NULL;
	if (!p)
		return;
	o = p->objects;
	HASH_CLEAR(hh, p->objects);
	for (struct projected_object *next; o; o = next) {
		next = o->hh.next;
		mem_free(o);
	}
	directory_unref(&p->redacted);
	mem_free(p->nodes);
	mem_free(p);
}

/* Updating. -------------------------------------------------------------------------------------------------------- */

static bool limited_member_at(const struct directory *d, size_t i, struct directory_node *out)
{
	return directory_node_at(d, i, out) && !out->left && out->n_grants > 0;
}

static bool has_readers(const struct projections *p, const struct directory *d)
{
	struct directory_node n;
	bool any = false;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES) && !any; i++)
		any = limited_member_at(d, i, &n);
	return any && !directory_is_limited(d, &p->me);
}

/* Brings `to` from `was` to `d`.  Readers wait only while objects are inserted, and see no commit before its objects.
 */
static void project(struct projected *to, const struct directory *was, const struct directory *d, pthread_mutex_t *lock)
{
	struct projected_node *nodes = mem_array(directory_count(d, DIRECTORY_NODES), sizeof(nodes[0]));
	struct change *c = change_create();
	struct directory *redacted = directory_redact(d, was, to->redacted, c);
	size_t n_nodes = 0;

	pthread_mutex_lock(lock);
	take_objects(to, &everybody, &c);
	pthread_mutex_unlock(lock);
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++) {
		struct directory *projection;
		struct directory_node n;

		if (!limited_member_at(d, i, &n))
			continue;
		c = change_create();
		projection = directory_project(d, redacted, &n, c);
		nodes[n_nodes++] = (struct projected_node){ n.id, *directory_commit(projection) };
		directory_unref(&projection);
		pthread_mutex_lock(lock);
		take_objects(to, &n.id, &c);
		pthread_mutex_unlock(lock);
	}
	pthread_mutex_lock(lock);
	mem_free(to->nodes);
	to->nodes = nodes;
	to->n_nodes = n_nodes;
	pthread_mutex_unlock(lock);
	directory_unref(&to->redacted);
	to->redacted = redacted;
}

static struct projected *projected_create(const struct directory *d)
{
	pthread_mutex_t unshared = PTHREAD_MUTEX_INITIALIZER;
	struct projected *p = mem_zalloc(sizeof(*p));
	struct directory *empty = directory_empty();

	p->redacted = directory_empty();
	project(p, empty, d, &unshared);
	p->initial_size = p->size;
	directory_unref(&empty);
	return p;
}

void projections_update(struct projections *p, struct directory *d)
{
	struct projected *before = p->projected, *next = before;
	struct directory *was = p->directory;

	if (!has_readers(p, d))
		next = NULL;
	else if (!before || before->size > 2 * before->initial_size + GARBAGE_MIN)
		next = projected_create(d);
	else
		project(next, was, d, &p->lock);
	pthread_mutex_lock(&p->lock);
	p->directory = directory_ref(d);
	p->projected = next;
	pthread_mutex_unlock(&p->lock);
	if (before != next)
		projected_destroy(&before);
	directory_unref(&was);
}

/* Reading. --------------------------------------------------------------------------------------------------------- */

static const struct projected_node *find_node(const struct projected *p, const struct node_id *id)
{
	for (size_t i = 0; p && i < p->n_nodes; i++)
		if (node_id_equal(&p->nodes[i].id, id))
			return &p->nodes[i];
	return NULL;
}

bool projections_commit(struct projections *p, const struct node_id *node, struct oid *out)
{
	const struct projected_node *n;
	bool withheld;

	if (!p)
		return false;
	pthread_mutex_lock(&p->lock);
	withheld = directory_is_limited(p->directory, node);
	n = find_node(p->projected, node);
	if (withheld)
		*out = n ? n->commit : (struct oid){ { 0 } };
	pthread_mutex_unlock(&p->lock);
	return withheld;
}

bool projections_read(struct projections *p, const struct node_id *node, const struct oid *id, enum object_type *type,
		      struct buf *out)
{
	const struct projected_object *o = NULL;

	if (!p)
		return false;
	pthread_mutex_lock(&p->lock);
	if (find_node(p->projected, node)) {
		o = find_object(p->projected, &everybody, id);
		o = o ? o : find_object(p->projected, node, id);
	}
	if (o) {
		*type = o->type;
		buf_put(out, view_of(o->bytes, o->len));
	}
	pthread_mutex_unlock(&p->lock);
	return o != NULL;
}

bool projections_hold_more(struct projections *p, const struct node_id *node)
{
	struct directory_node me;
	bool more;

	if (!p)
		return true;
	pthread_mutex_lock(&p->lock);
	more = !directory_node(p->directory, &p->me, &me) || me.n_grants == 0;
	for (size_t i = 0; !more && i < me.record->n; i++)
		more = view_equal(me.record->lines[i].key, VIEW("grant")) &&
		       !directory_holds(p->directory, node, me.record->lines[i].value);
	pthread_mutex_unlock(&p->lock);
	return more;
}

/* Life. ------------------------------------------------------------------------------------------------------------ */

struct projections *projections_create(const struct node_id *me)
{
	struct projections *p = mem_zalloc(sizeof(*p));

	p->me = *me;
	p->directory = directory_empty();
	pthread_mutex_init(&p->lock, NULL);
	return p;
}

void projections_destroy(struct projections **at)
{
	struct projections *p = *at;

	*at = NULL;
	if (!p)
		return;
	projected_destroy(&p->projected);
	directory_unref(&p->directory);
	pthread_mutex_destroy(&p->lock);
	mem_free(p);
}
