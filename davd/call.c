/* davd/call.c - dispatches a request, and turns failures into responses (davd.h, call.h). */
#include "davd/call.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>

#include "davd/target.h"

#include "lib/base/banned.h"

#define TRIES_MAX      4u           /* of a change that keeps meeting other nodes' changes; ours */
#define UNRESERVED_MAX (256u << 10) /* bytes that a response may take without a reservation; ours */

static const struct dav_method {
	enum http_method method;
	bool has_xml;
	enum fail (*run)(struct dav_call *call, struct dav_target *t);
} methods[] = {
	{ HTTP_GET, false, dav_run_get },            /* RFC 4918 9.4 */
	{ HTTP_PUT, false, dav_run_put },            /* RFC 4791 5.3.2, RFC 6352 6.3.2 */
	{ HTTP_DELETE, false, dav_run_delete },      /* RFC 4918 9.6 */
	{ HTTP_MOVE, false, dav_run_move },          /* RFC 4918 9.9 */
	{ HTTP_POST, false, dav_run_post },          /* RFC 6638 5 */
	{ HTTP_PROPFIND, true, dav_run_propfind },   /* RFC 4918 9.1 */
	{ HTTP_PROPPATCH, true, dav_run_proppatch }, /* RFC 4918 9.2 */
	{ HTTP_MKCOL, true, dav_run_mkcol },         /* RFC 5689 3 */
	{ HTTP_MKCALENDAR, true, dav_run_mkcol },    /* RFC 4791 5.3.1 */
	{ HTTP_REPORT, true, dav_run_report },       /* RFC 3253 3.6 */
};

/* Errors. ---------------------------------------------------------------------------------------------------------- */

void davd_put_error(struct davd_response *out, unsigned status, const char *condition, const char *cause)
{
	*out = (struct davd_response){ .status = status, .type = TYPE_XML, .body = out->body, .allow = out->allow };
	buf_release(out->body);
	buf_printf(out->body, DAV_XML_START("d:error") "%s", condition ? condition : "");
	xml_put(out->body, "d:responsedescription", view_str(cause));
	buf_puts(out->body, "</d:error>\n");
}

enum fail dav_refuse(struct dav_call *call, unsigned status, const char *condition, const char *fmt, ...)
{
	char cause[FAILURE_TEXT_MAX];
	va_list arguments;

	va_start(arguments, fmt);
	(void)vsnprintf(cause, sizeof(cause), fmt, arguments);
	va_end(arguments);
	call->response->status = status;
	call->condition = condition;
	return fail_with(&call->why, FAIL_REFUSED, "%s", cause);
}

enum fail dav_deny(struct dav_call *call, const char *cause)
{
	return dav_refuse(call, 403, "<d:need-privileges/>", "%s", cause); /* RFC 3744 7.1.1 */
}

enum fail dav_refuse_method(struct dav_call *call, const struct dav_target *t)
{
	if (t->member.len > 0)
		call->response->allow = "OPTIONS, GET, HEAD, PUT, DELETE, MOVE, PROPFIND, PROPPATCH, REPORT";
	else if (t->kind == DAV_OUTBOX)
		call->response->allow = "OPTIONS, GET, HEAD, POST, PROPFIND, PROPPATCH, REPORT";
	else
		call->response->allow = "OPTIONS, GET, HEAD, DELETE, PROPFIND, PROPPATCH, REPORT";
	return dav_refuse(call, 405, NULL, "the method is not allowed for this URL");
}

static void put_failure(struct dav_call *call, enum fail f)
{
	static const unsigned statuses[] = {
		[FAIL_NOTFOUND] = 404, [FAIL_EXISTS] = 409, [FAIL_CONFLICT] = 503,
		[FAIL_REFUSED] = 403,  [FAIL_LATER] = 503,  [FAIL_FULL] = 507,
		[FAIL_CORRUPT] = 500,  [FAIL_AGAIN] = 503,  [FAIL_LOCKED] = 403,
	};
	const unsigned chosen = call->response->status >= 400 ? call->response->status : 0;

	if (!chosen && f == FAIL_FULL)
		call->condition = "<d:quota-not-exceeded/>"; /* RFC 4331 6 */
	else if (!chosen && call->account && call->account->is_denied)
		call->condition = "<d:need-privileges/>";
	davd_put_error(call->response, chosen ? chosen : statuses[f], call->condition, call->why.text);
}

/* Helpers for the methods. ----------------------------------------------------------------------------------------- */

enum fail dav_check_memory(struct dav_call *call)
{
	const size_t needed = call->listed_bytes + call->out->room;

	if (call->out->len > DAV_RESPONSE_MAX)
		return dav_refuse(call, 507, "<d:number-of-matches-within-limits/>",
				  "the response would be longer than %u MiB; ask for fewer resources at once",
				  DAV_RESPONSE_MAX >> 20);
	if (needed <= call->reserved_bytes)
		return FAIL_NONE;
	if (!call->host->reserve(call->host, needed))
		return fail_with(&call->why, FAIL_LATER, "the server is short of memory; try again in a moment");
	call->reserved_bytes = needed;
	return FAIL_NONE;
}

bool dav_prefers(const struct dav_call *call, const char *preference)
{
	for (struct view rest = call->request->prefer; rest.len > 0;)
		if (view_equal_nocase(view_trim(view_cut(&rest, ',')), view_str(preference)))
			return true;
	return false;
}

bool dav_has_query(const struct dav_call *call, const char *query)
{
	struct view rest = call->request->target;

	(void)view_cut(&rest, '?');
	return view_equal(rest, view_str(query));
}

struct view dav_join(struct view first, struct view second, struct arena *arena)
{
	uint8_t *at = arena_room(arena, first.len + second.len + 1);

	if (first.len > 0)
		memcpy(at, first.at, first.len);
	if (second.len > 0)
		memcpy(at + first.len, second.at, second.len);
	return view_of(at, first.len + second.len);
}

/* The request. ----------------------------------------------------------------------------------------------------- */

static enum fail run_method(struct dav_call *call)
{
	const struct davd_request *request = call->request;
	const struct dav_method *m = methods;
	struct dav_target target;

	while (m->method != request->method) {
		m++;
		assert(m < methods + sizeof(methods) / sizeof(methods[0]));
	}
	if (request->link.len > 0)
		return dav_run_published(call);
	if (!dav_target_parse(call, request->target, &call->arena, &target))
		return fail_with(&call->why, FAIL_NOTFOUND, "there is nothing at this URL");
	if (target.is_foreign)
		return dav_deny(call, "this is another user's home set; what is shared with you is listed in your own");
	if (call->host->is_restricted && !(m->method & (HTTP_GET | HTTP_PROPFIND | HTTP_REPORT)))
		return fail_with(&call->why, FAIL_LATER, "the account is still arriving at this node; try again later");
	if (m->has_xml && request->body.len > 0 &&
	    xml_read(request->body, &call->arena, &call->document, &call->why) != FAIL_NONE)
		return dav_refuse(call, 400, NULL, "%s", call->why.text);
	return m->run(call, &target);
}

static enum fail try_request(struct davd_host *host, const struct davd_request *request, struct davd_response *out)
{
	struct dav_call call = { .host = host,
				 .request = request,
				 .response = out,
				 .out = out->body,
				 .directory = host->node->directory(host->node),
				 .viewer = { host->user, host->is_restricted },
				 .reserved_bytes = UNRESERVED_MAX };
	enum fail f;

	*out = (struct davd_response){ .body = out->body };
	buf_release(out->body);
	arena_init(&call.arena);
	arena_init(&call.scratch);
	f = run_method(&call);
	if (f != FAIL_NONE)
		put_failure(&call, f);
	groupware_close(&call.account);
	arena_finish(&call.scratch);
	arena_finish(&call.arena);
	directory_unref(&call.directory);
	return f;
}

void davd_run(struct davd_host *host, const struct davd_request *request, struct davd_response *out)
{
	for (unsigned tries = 1; try_request(host, request, out) == FAIL_CONFLICT && tries < TRIES_MAX; tries++)
		continue;
}
