#include "queue/outbound/outgoing.h"

#include <assert.h>
#include <uthash.h>

#include "lib/base/fiber.h"

#include "lib/base/banned.h"

struct shared_form {
	UT_hash_handle hh;
	struct buf key;
	unsigned refs;
	bool is_made; /* `result` is set, and on success `wire` */
	struct fiber_cond made;
	enum fail result;
	struct failure why;
	struct wire_form wire;
};

struct outgoing_forms {
	pthread_mutex_t lock;
	struct shared_form *all;
};

struct outgoing_forms *outgoing_forms_create(void)
{
	struct outgoing_forms *forms = mem_zalloc(sizeof(*forms));

	pthread_mutex_init(&forms->lock, NULL);
	return forms;
}

void outgoing_forms_destroy(struct outgoing_forms **at)
{
	struct outgoing_forms *forms = *at;

	*at = NULL;
	assert(!forms->all);
	pthread_mutex_destroy(&forms->lock);
	mem_free(forms);
}

/* Sharing. --------------------------------------------------------------------------------------------------------- */

/* The queue entry determines the rest of the request. */
static void put_key(const struct wire_request *r, struct buf *key)
{
	buf_printf(key, "%p %d %.*s %.*s", (const void *)r->provider, r->is_7bit, VIEW_FMT(r->id), VIEW_FMT(r->user));
}

/* Called with the lock held; releases it temporarily.  Takes `key`. */
static struct shared_form *make_form(const struct outgoing *o, struct buf *key)
{
	struct outgoing_forms *forms = o->env->forms;
	struct shared_form *form = mem_alloc(sizeof(*form));

	*form = (struct shared_form){ .key = *key, .refs = 1 };
	buf_init(key, 0);
	HASH_ADD_KEYPTR(hh, forms->all, form->key.at, form->key.len, form);
	pthread_mutex_unlock(&forms->lock);
	form->result = wire_form_init(&form->wire, o->env, &o->request, &form->why);
	pthread_mutex_lock(&forms->lock);
	form->is_made = true;
	fiber_cond_broadcast(&form->made);
	return form;
}

static struct shared_form *share_form(const struct outgoing *o)
{
	struct outgoing_forms *forms = o->env->forms;
	struct shared_form *form;
	struct buf key;

	buf_init(&key, SIZE_MAX);
	put_key(&o->request, &key);
	pthread_mutex_lock(&forms->lock);
	HASH_FIND(hh, forms->all, key.at, key.len, form);
	if (form)
		form->refs++;
	else
		form = make_form(o, &key);
	while (!form->is_made)
		(void)fiber_cond_wait(&form->made, &forms->lock, FIBER_FOREVER);
	pthread_mutex_unlock(&forms->lock);
	buf_finish(&key);
	return form;
}

static void unref_form(const struct attempt_env *env, struct shared_form **at)
{
	struct shared_form *form = *at;
	bool is_last;

	*at = NULL;
	if (!form)
		return;
	pthread_mutex_lock(&env->forms->lock);
	is_last = --form->refs == 0;
	if (is_last)
		HASH_DEL(env->forms->all, form);
	pthread_mutex_unlock(&env->forms->lock);
	if (!is_last)
		return;
	if (form->result == FAIL_NONE)
		wire_form_finish(&form->wire, env);
	buf_finish(&form->key);
	mem_free(form);
}

void outgoing_release(struct outgoing *o)
{
	o->mail->message = VIEW_NONE;
	o->mail->unloaded_len = 0;
	o->mail->reverse_path = o->request.from;
	unref_form(o->env, &o->form);
}

/* For the SMTP client. --------------------------------------------------------------------------------------------- */

static bool load(void *ctx, bool is_7bit)
{
	struct outgoing *o = ctx;
	struct shared_form *form;

	if (o->result != FAIL_NONE)
		return false; /* the attempt will record nothing, so it must not send */
	o->request.is_7bit = is_7bit;
	form = share_form(o);
	outgoing_release(o);
	o->form = form;
	if (form->result != FAIL_NONE) {
		o->result = form->result;
		o->why = form->why;
		return false;
	}
	o->mail->message = buf_view(&form->wire.text.memory);
	o->mail->unloaded_len = form->wire.text.len - o->mail->message.len;
	o->mail->reverse_path = form->wire.reverse_path;
	o->mail->utf8 = o->may_need_utf8 && form->wire.has_utf8_address;
	return true;
}

/* `load` has tried. */
static bool convert_to_7bit(void *ctx)
{
	const struct outgoing *o = ctx;

	return o->form->wire.is_7bit;
}

static bool read_part(void *ctx, size_t offset, struct buf *out)
{
	struct outgoing *o = ctx;

	o->result = transit_text_read(&o->form->wire.text, o->env, offset, out, &o->why);
	return o->result == FAIL_NONE;
}

void outgoing_attach(struct outgoing *o)
{
	o->mail->load = load;
	o->mail->convert_to_7bit = convert_to_7bit;
	o->mail->read = read_part;
	o->mail->ctx = o;
}

/* A text in memory is kept for the transaction, which saves signing it twice; a file is not worth its descriptor. */
bool outgoing_measure(struct outgoing *o, size_t *len)
{
	if (!load(o, false))
		return false;
	*len = o->form->wire.text.len;
	if (o->mail->unloaded_len > 0)
		outgoing_release(o);
	return true;
}
