#include "queue/outbound/wire_form.h"

#include "lib/base/log.h"
#include "mailbox/system_account.h"
#include "mailbox/users/full_name.h"
#include "mailbox/users/groups.h"
#include "mime/field.h"
#include "mime/isolation.h"
#include "queue/list.h"
#include "queue/outbound/conversion.h"
#include "queue/outbound/postmaster.h"
#include "queue/outbound/routing_cache.h"
#include "queue/outbound/signatures.h"
#include "queue/outbound/sized_job.h"
#include "queue/outbound/utf8_header.h"
#include "replicate/cluster/public_url.h"
#include "smtpd/authors.h"

#include "lib/base/banned.h"

struct wire_work {
	const struct attempt_env *env;
	const struct wire_request *request;
	struct routing_snapshot *routing;
	struct smtp_authors authors;
	struct wire_form *form;
};

static bool is_signed(const struct wire_request *r)
{
	return r->is_proven || r->list.len > 0;
}

static enum fail read_authors(void *ctx, struct buf *message, struct failure *why)
{
	struct wire_work *w = ctx;

	(void)why;
	if (!smtp_authors_read(buf_view(message), &w->form->arena, &w->authors))
		w->authors.n = 0;
	return FAIL_NONE;
}

/* Receivers look for a signature of the domain in the From field (RFC 7489 3.1.1). */
static void sign(const struct wire_work *w, struct signatures *s)
{
	struct view from = attempt_dns_domain(w->request->from, &w->form->arena), before = VIEW_NONE;

	for (size_t i = 0; i < w->authors.n; i++) {
		struct view domain = attempt_dns_domain(w->authors.at[i], &w->form->arena);

		if (!view_equal_nocase(domain, before))
			signatures_add(s, domain);
		before = domain;
	}
	if (s->n == 0 && from.len > 0 && !view_equal_nocase(from, before))
		signatures_add(s, from);
}

/* The header. ------------------------------------------------------------------------------------------------------ */

/* Removes all but the first header field of that name. */
static void remove_repeats(struct buf *header, struct view name)
{
	size_t at = 0, kept = 0;
	bool seen = false;
	struct field f;

	while (field_next(buf_view(header), &at, &f)) {
		bool matches = view_equal_nocase(f.name, name);

		if (matches && seen)
			continue;
		seen |= matches;
		memmove(header->at + kept, f.whole.at, f.whole.len);
		kept += f.whole.len;
	}
	header->len = kept;
}

static struct view header_of(struct view message)
{
	size_t at = 0, len = 0;
	struct field f;

	while (field_next(message, &at, &f))
		len = at;
	return view_sub(message, 0, len);
}

/* Works in place, so that the body is in memory once. */
static void replace_header(struct buf *message, size_t old_len, struct view header)
{
	const size_t body_len = message->len - old_len;

	if (header.len == 0 || view_equal(header, view_sub(buf_view(message), 0, old_len)))
		return;
	if (header.len > old_len)
		(void)buf_reserve(message, header.len - old_len);
	memmove(message->at + header.len, message->at + old_len, body_len);
	memcpy(message->at, header.at, header.len);
	message->len = header.len + body_len;
}

static void add_list_fields(const struct wire_work *w, struct buf *message)
{
	struct node_host *host = w->env->node.host;
	struct directory *d = host->directory(host);
	const struct record *alias = directory_alias(d, w->request->list);
	const struct view stored = header_of(buf_view(message));
	struct list_post post = { .list = w->request->list,
				  .name = alias ? record_value(alias, FULL_NAME_KEY) : VIEW_NONE,
				  .keeps_author = w->request->is_proven && w->authors.n == 1 &&
						  directory_match(d, w->authors.at[0]) != DIRECTORY_MATCH_OUTSIDE };
	struct buf url, header;

	buf_init(&url, SIZE_MAX);
	buf_init(&header, SIZE_MAX);
	public_url_put(host, &url);
	buf_printf(&url, LIST_LEAVE_PATH "%.*s", VIEW_FMT(w->request->leave_token));
	post.leave_url = buf_view(&url);
	list_put_header(&post, stored, &header);
	replace_header(message, stored.len, buf_view(&header));
	buf_finish(&header);
	buf_finish(&url);
	directory_unref(&d);
}

static struct signatures signatures_of(const struct wire_work *w, const struct buf *message)
{
	return (struct signatures){ .env = w->env,
				    .routing = w->routing,
				    .provider = w->request->provider,
				    .id = w->request->id,
				    .message = buf_view(message) };
}

static void rewrite_header(const struct wire_work *w, struct buf *message)
{
	const struct provider *provider = w->request->provider;
	struct signatures s = signatures_of(w, message);
	const struct view stored = header_of(s.message);
	struct buf header;

	buf_init(&s.fields, SIGNATURES_MAX);
	if (is_signed(w->request))
		sign(w, &s);
	else /* the From address may be forged */
		trace_printf(w->env->node.host->stories, s.id, "not signed: the author is not a local user");
	buf_init(&header, SIZE_MAX);
	buf_put(&header, buf_view(&s.fields));
	if (provider->extra_field)
		buf_puts(&header, provider->extra_field);
	buf_put(&header, stored);
	for (const char *const *name = provider->unique_fields; name && *name; name++)
		remove_repeats(&header, view_str(*name));
	replace_header(message, stored.len, buf_view(&header));
	buf_finish(&header);
	buf_finish(&s.fields);
}

static void log_not_sealed(const struct wire_work *w, const struct failure *why)
{
	struct log_line l;

	log_begin(&l, LOG_INFO, "arc-not-sealed");
	log_view(&l, "id", w->request->id);
	log_text(&l, "reason", why->text);
	log_view(&l, "trace", w->request->trace_id);
	log_end(&l);
}

/* The last change to the message (RFC 8617 5.1). */
static void add_arc_set(const struct wire_work *w, struct buf *message)
{
	struct signatures s = signatures_of(w, message);
	struct failure why;

	buf_init(&s.fields, SIZE_MAX);
	if (signatures_add_arc_set(&s, w->request->sealer, w->request->auth_results, &why) == FAIL_NONE)
		replace_header(message, 0, buf_view(&s.fields));
	else
		log_not_sealed(w, &why);
	buf_finish(&s.fields);
}

/* The whole message. ----------------------------------------------------------------------------------------------- */

/* The provider has verified the author's address, or it would not accept the message at all. */
static struct view find_reverse_path(const struct wire_work *w)
{
	struct node_host *host = w->env->node.host;
	struct directory *d;
	struct view postmaster;

	if (w->request->from.len > 0 || !w->request->provider->needs_sender)
		return arena_copy(&w->form->arena, w->request->from);
	if (w->request->is_proven && w->authors.n > 0)
		return w->authors.at[0];
	d = host->directory(host);
	postmaster = postmaster_of(d, VIEW_NONE, &w->form->arena).address;
	directory_unref(&d);
	return postmaster;
}

static void convert(struct wire_work *w, struct buf *message)
{
	struct stories *stories = w->env->node.host->stories;

	if (conversion_is_due(buf_view(message), is_signed(w->request)))
		(void)conversion_run(stories, w->request, MIME_8BIT, message);
	w->form->is_7bit = w->request->is_7bit && conversion_run(stories, w->request, MIME_7BIT, message);
	message->max = SIZE_MAX;
}

static enum fail make(void *ctx, struct buf *message, struct failure *why)
{
	struct wire_work *w = ctx;
	enum fail f;
	struct parse_scope scope;

	w->form->has_utf8_address = utf8_header_is_needed(buf_view(message));
	parse_scope_enter(&scope, view_equal(w->request->user, CLUSTER_HOME) ? PARSE_ALONE : w->request->user);
	convert(w, message);
	(void)read_authors(w, message, why);
	if (w->request->list.len > 0) {
		add_list_fields(w, message);
		(void)read_authors(w, message, why);
		w->form->has_utf8_address |= !view_is_ascii(w->request->list);
	}
	f = parse_check(why);
	parse_scope_leave(&scope);
	if (f != FAIL_NONE)
		return f;
	rewrite_header(w, message);
	w->form->reverse_path = find_reverse_path(w);
	if (message->len > 0 && message->at[message->len - 1] != '\n')
		buf_puts(message, "\r\n");
	if (w->request->sealer.len > 0)
		add_arc_set(w, message);
	return transit_text_init(&w->form->text, w->env, message, why);
}

static enum fail reload_keys(struct wire_work *w, struct failure *why)
{
	routing_snapshot_unref(&w->routing);
	return routing_cache_read(w->env, &w->routing, why);
}

/* Activates the pending keys that would sign this message.  The message is not held while the DNS is asked. */
static enum fail activate_keys(struct wire_work *w, struct failure *why)
{
	const struct sized_job job = {
		.user = w->request->user, .stored = w->request->stored, .work = read_authors, .ctx = w
	};
	const struct view from = attempt_dns_domain(w->request->from, &w->form->arena);
	bool is_changed;
	enum fail f = sized_job_run(&job, w->env, why);

	if (f != FAIL_NONE)
		return f;
	if (w->request->list.len > 0 && w->authors.n < AUTHORS_MAX)
		w->authors.at[w->authors.n++] = w->request->list;
	is_changed = signatures_activate(w->env, w->routing, from);
	for (size_t i = 0; i < w->authors.n; i++) {
		const struct view domain = attempt_dns_domain(w->authors.at[i], &w->form->arena);

		if (!view_equal_nocase(domain, from))
			is_changed |= signatures_activate(w->env, w->routing, domain);
	}
	return is_changed ? reload_keys(w, why) : FAIL_NONE;
}

enum fail wire_form_init(struct wire_form *form, const struct attempt_env *env, const struct wire_request *request,
			 struct failure *why)
{
	struct wire_work w = { .env = env, .request = request, .form = form };
	struct sized_job job = {
		.user = request->user, .stored = request->stored, .date_s = request->date_s, .work = make, .ctx = &w
	};
	enum fail f = routing_cache_read(env, &w.routing, why);

	arena_init(&form->arena);
	if (f == FAIL_NONE && is_signed(request) && signatures_have_pending_key(env, w.routing))
		f = activate_keys(&w, why);
	if (f == FAIL_NONE && request->sealer.len > 0 && signatures_activate(env, w.routing, request->sealer))
		f = reload_keys(&w, why);
	if (f == FAIL_NONE) {
		job.is_costly = (is_signed(request) || request->sealer.len > 0) && w.routing->has_active_key;
		f = sized_job_run(&job, env, why);
	}
	routing_snapshot_unref(&w.routing);
	if (f != FAIL_NONE)
		arena_finish(&form->arena);
	return f;
}

void wire_form_finish(struct wire_form *form, const struct attempt_env *env)
{
	transit_text_finish(&form->text, env);
	arena_finish(&form->arena);
}
