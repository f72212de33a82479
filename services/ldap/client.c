#include "services/ldap/client.h"

#include <errno.h>
#include <ldap.h>
#include <openldap.h>

#include "lib/auth/password.h"
#include "lib/base/resumable.h"
#include "lib/base/text.h"
#include "lib/base/user_input.h"
#include "lib/confine/broker.h"
#include "lib/net/dial.h"
#include "services/ldap/transport.h"

#include "lib/base/banned.h"

#define PAGE_ENTRIES 500        /* slapd's default size limit; Active Directory allows 1,000 */
#define PAGES_MAX    100000u    /* of one search; ours, as are these: */
#define RANGES_MAX   1000u      /* of one entry */
#define CA_FILE_MAX  (1u << 20) /* bytes */
#define RANGE_OPTION ";range="

struct ldap_client {
	const struct conf_ldap *conf;
	struct ldap_transport transport;
	LDAP *handle;
};

static struct view view_of_berval(const struct berval *v)
{
	return view_of(v->bv_val, v->bv_len);
}

static LDAP *begin_request(struct ldap_client *c)
{
	ldap_transport_expect(&c->transport, c->conf->timeout_ms);
	return c->handle;
}

/* Explains a result code, with the server's own words. */
static enum fail fail_result(struct ldap_client *c, int code, enum fail class, struct failure *why)
{
	char *words = NULL;

	if (c->transport.failure.class != FAIL_NONE)
		return fail_with(why, FAIL_LATER, "%s", c->transport.failure.text);
	if (code == LDAP_SIZELIMIT_EXCEEDED)
		return fail_with(why, class, "the result exceeds the server's size limit; raise it for ldap.bind_dn");
	(void)ldap_get_option(c->handle, LDAP_OPT_DIAGNOSTIC_MESSAGE, (void *)&words);
	for (char *at = words; at && *at; at++)
		if (*at < ' ' || *at > '~')
			*at = ' ';
	(void)fail_with(why, class, "%s%s%s", ldap_err2string(code), words && words[0] ? ": " : "", words ? words : "");
	ldap_memfree(words);
	return class;
}

enum fail ldap_client_bind(struct ldap_client *c, const char *dn, struct view password, struct failure *why)
{
	struct berval secret = { password.len, (char *)password.at };
	int code;

	/* Either would make an anonymous bind, which succeeds (RFC 4513 5.1.2).  Some servers stop at a NUL. */
	if (!dn[0] || password.len == 0 || view_find(password, 0, '\0') < password.len)
		return fail_with(why, FAIL_REFUSED, "the password is empty");
	code = ldap_sasl_bind_s(begin_request(c), dn, LDAP_SASL_SIMPLE, &secret, NULL, NULL, NULL);
	switch (code) {
	case LDAP_SUCCESS:
		return FAIL_NONE;
	case LDAP_INVALID_CREDENTIALS:
	case LDAP_INAPPROPRIATE_AUTH:
	case LDAP_INSUFFICIENT_ACCESS:
	case LDAP_CONSTRAINT_VIOLATION: /* these two: a locked account in 389 Directory Server */
	case LDAP_UNWILLING_TO_PERFORM:
		return fail_result(c, code, FAIL_REFUSED, why);
	default:
		return fail_result(c, code, FAIL_LATER, why);
	}
}

/* Entries. --------------------------------------------------------------------------------------------------------- */

struct entry_reader {
	struct arena arena;
	struct ldap_found found;
	struct ldap_value **end;
	struct ldap_value *missing; /* `bytes`, with a NUL, asks for the rest of an attribute */
};

/* Active Directory sends a long attribute as "member;range=0-1499", and its last part as "member;range=1500-*". */
static void note_range(struct entry_reader *r, struct view attribute, struct view description)
{
	const char *range = strcasestr(arena_str(&r->arena, description), RANGE_OPTION);
	const char *dash = range ? strchr(range, '-') : NULL;
	const size_t room = attribute.len + sizeof(RANGE_OPTION "4294967296-*");
	struct ldap_value *rest;
	uint64_t last;
	char *text;

	if (!dash || !view_decimal(view_str(dash + 1), UINT32_MAX - 1, &last))
		return;
	text = arena_alloc(&r->arena, room);
	(void)snprintf(text, room, "%.*s" RANGE_OPTION "%u-*", VIEW_FMT(attribute), (unsigned)last + 1);
	rest = arena_alloc(&r->arena, sizeof(*rest));
	*rest = (struct ldap_value){ attribute, view_str(text), r->missing };
	r->missing = rest;
}

static void add_values(struct entry_reader *r, struct view description, const struct berval *values)
{
	const struct view attribute = arena_copy(&r->arena, view_sub(description, 0, view_find(description, 0, ';')));

	for (; values && values->bv_val; values++) {
		*r->end = arena_alloc(&r->arena, sizeof(**r->end));
		**r->end = (struct ldap_value){ attribute, arena_copy(&r->arena, view_of_berval(values)) };
		r->end = &(*r->end)->next;
	}
	if (attribute.len < description.len)
		note_range(r, attribute, description);
}

/* Returns a result code, as the next function does. */
static int read_entry(struct ldap_client *c, LDAPMessage *entry, struct entry_reader *r)
{
	BerElement *position = NULL;
	struct berval name;
	int code = entry ? ldap_get_dn_ber(c->handle, entry, &position, &name) : LDAP_NO_RESULTS_RETURNED;

	if (code == LDAP_SUCCESS)
		r->found.dn = view_str(arena_str(&r->arena, view_of_berval(&name)));
	while (code == LDAP_SUCCESS) {
		struct berval *values = NULL;

		code = ldap_get_attribute_ber(c->handle, entry, position, &name, &values);
		if (code != LDAP_SUCCESS || !name.bv_val)
			break;
		add_values(r, view_of_berval(&name), values);
		ber_memfree(values);
	}
	ber_free(position, 0);
	return code;
}

static int read_next_range(struct ldap_client *c, struct entry_reader *r)
{
	char *attributes[] = { (char *)r->missing->bytes.at, NULL };
	LDAPMessage *result = NULL;
	int code = ldap_search_ext_s(begin_request(c), (const char *)r->found.dn.at, LDAP_SCOPE_BASE, NULL, attributes,
				     0, NULL, NULL, NULL, LDAP_NO_LIMIT, &result);

	r->missing = r->missing->next;
	if (code == LDAP_SUCCESS)
		code = read_entry(c, ldap_first_entry(c->handle, result), r);
	(void)ldap_msgfree(result);
	return code;
}

static enum fail take_entry(struct ldap_client *c, const struct ldap_query *q, LDAPMessage *entry, struct failure *why)
{
	struct entry_reader r = { .end = &r.found.values };
	enum fail f;
	int code;

	arena_init(&r.arena);
	code = read_entry(c, entry, &r);
	for (unsigned i = 0; code == LDAP_SUCCESS && r.missing; i++)
		code = i < RANGES_MAX && r.arena.used < LDAP_RESPONSE_MAX ? read_next_range(c, &r)
									  : LDAP_RESULTS_TOO_LARGE;
	f = code == LDAP_SUCCESS ? q->take(q->ctx, &r.found, why) : fail_result(c, code, FAIL_LATER, why);
	arena_finish(&r.arena);
	return f;
}

/* A reference without a DN stands for the whole base. */
static enum fail take_reference(struct ldap_client *c, const struct ldap_query *q, LDAPMessage *reference,
				struct failure *why)
{
	struct ldap_found found = { .dn = view_str(q->base), .is_referral = true };
	LDAPURLDesc *url = NULL;
	char **urls = NULL;
	enum fail f;

	if (ldap_parse_reference(c->handle, reference, &urls, NULL, 0) == LDAP_SUCCESS && urls && urls[0] &&
	    ldap_url_parse(urls[0], &url) == LDAP_URL_SUCCESS && url->lud_dn && url->lud_dn[0])
		found.dn = view_str(url->lud_dn);
	f = q->take(q->ctx, &found, why);
	ldap_free_urldesc(url);
	ldap_memvfree((void **)urls);
	return f;
}

/* Searching. ------------------------------------------------------------------------------------------------------- */

/* Replaces *cookie by that of the next page; it is empty after the last.  Returns a result code. */
static int request_page(struct ldap_client *c, const struct ldap_query *q, struct berval *cookie, LDAPMessage **page)
{
	LDAPControl *sent[2] = { NULL }, **received = NULL, *paging;
	int code = q->is_subtree ? ldap_create_page_control(c->handle, PAGE_ENTRIES, cookie, 0, sent) : LDAP_SUCCESS;
	ber_int_t estimate;

	ber_memfree(cookie->bv_val);
	*cookie = (struct berval){ 0 };
	if (code == LDAP_SUCCESS)
		code = ldap_search_ext_s(begin_request(c), q->base,
					 q->is_subtree ? LDAP_SCOPE_SUBTREE : LDAP_SCOPE_BASE, q->filter,
					 (char **)q->attributes, 0, sent, NULL, NULL, LDAP_NO_LIMIT, page);
	if (code == LDAP_SUCCESS)
		code = ldap_parse_result(c->handle, *page, NULL, NULL, NULL, NULL, &received, 0);
	paging = ldap_control_find(LDAP_CONTROL_PAGEDRESULTS, received, NULL);
	if (paging)
		code = ldap_parse_pageresponse_control(c->handle, paging, &estimate, cookie);
	ldap_controls_free(received);
	ldap_control_free(sent[0]);
	return code;
}

static enum fail take_page(struct ldap_client *c, const struct ldap_query *q, LDAPMessage *m, struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (; m && f == FAIL_NONE; m = ldap_next_message(c->handle, m)) {
		if (ldap_msgtype(m) == LDAP_RES_SEARCH_ENTRY)
			f = take_entry(c, q, m, why);
		else if (ldap_msgtype(m) == LDAP_RES_SEARCH_REFERENCE)
			f = take_reference(c, q, m, why);
	}
	return f;
}

enum fail ldap_client_search(struct ldap_client *c, const struct ldap_query *q, struct failure *why)
{
	struct berval cookie = { 0 };
	unsigned pages = 0;
	enum fail f;

	do {
		LDAPMessage *page = NULL;
		const int code = pages++ < PAGES_MAX ? request_page(c, q, &cookie, &page) : LDAP_RESULTS_TOO_LARGE;

		if (code == LDAP_SUCCESS)
			f = take_page(c, q, page, why);
		else
			f = fail_result(c, code, code == LDAP_NO_SUCH_OBJECT ? FAIL_NOTFOUND : FAIL_LATER, why);
		(void)ldap_msgfree(page);
	} while (f == FAIL_NONE && cookie.bv_len > 0);
	ber_memfree(cookie.bv_val);
	if (f != FAIL_NONE)
		fail_prefix(why, "cannot search %s", q->base);
	return f;
}

struct view ldap_client_fold_case(struct view text, struct arena *arena)
{
	char *copy = arena_str(arena, text);

	for (size_t i = 0; i < text.len; i++)
		copy[i] = (char)ascii_lower(text.at[i]);
	return typed_name(view_of(copy, text.len), arena);
}

struct view ldap_client_normalize_dn(struct view dn, struct arena *arena)
{
	char *text = mem_str(dn), *normal = NULL;

	if (ldap_dn_normalize(text, LDAP_DN_FORMAT_LDAP, &normal, LDAP_DN_FORMAT_LDAPV3 | LDAP_DN_PRETTY) ==
		    LDAP_SUCCESS &&
	    normal)
		dn = view_str(normal);
	dn = ldap_client_fold_case(dn, arena);
	ldap_memfree(normal);
	mem_free(text);
	return dn;
}

/* Connecting. ------------------------------------------------------------------------------------------------------ */

struct client_run {
	const struct conf_ldap *conf;
	struct ldap_failover *failover;
	ldap_client_work *work;
	void *ctx;
	struct buf secret, authorities;
	enum fail result;
	struct failure why;
};

/* Overrides what ldap.conf may have set. */
static void open_handle(struct ldap_client *c)
{
	Sockbuf *socket = NULL;

	if (ldap_init_fd(c->transport.fd, LDAP_PROTO_EXT, "ldap://", &c->handle) != LDAP_SUCCESS)
		abort(); /* out of memory */
	(void)ldap_set_option(c->handle, LDAP_OPT_PROTOCOL_VERSION, &(int){ LDAP_VERSION3 });
	(void)ldap_set_option(c->handle, LDAP_OPT_REFERRALS, LDAP_OPT_OFF);
	(void)ldap_set_option(c->handle, LDAP_OPT_DEREF, &(int){ LDAP_DEREF_NEVER });
	(void)ldap_set_option(c->handle, LDAP_OPT_TIMELIMIT, &(int){ LDAP_NO_LIMIT });
	(void)ldap_get_option(c->handle, LDAP_OPT_SOCKBUF, (void *)&socket);
	ldap_transport_attach(&c->transport, socket);
}

static enum fail secure(struct ldap_client *c, const struct conf_ldap_server *server, struct view authorities,
			struct failure *why)
{
	char host[HOST_PORT_MAX + 1], port[6];
	int code = LDAP_SUCCESS;

	if (!server->is_ldaps && !(server->is_loopback ? c->conf->starttls_on_loopback : c->conf->starttls))
		return FAIL_NONE;
	if (!server->is_ldaps)
		code = ldap_extended_operation_s(begin_request(c), LDAP_EXOP_START_TLS, NULL, NULL, NULL, NULL, NULL);
	if (code != LDAP_SUCCESS) {
		(void)fail_result(c, code, FAIL_LATER, why);
		fail_prefix(why, "StartTLS failed");
		return FAIL_LATER;
	}
	host_port_split(&server->address, host, port);
	ldap_transport_secure(&c->transport,
			      &(struct tls_demand){ TLS_NAMED, view_str(host), .authorities = authorities });
	return FAIL_NONE;
}

static enum fail bind_for_searches(struct ldap_client *c, struct view secret, struct failure *why)
{
	const enum fail f = c->conf->bind_dn ? ldap_client_bind(c, c->conf->bind_dn, secret, why) : FAIL_NONE;

	if (f != FAIL_REFUSED)
		return f;
	fail_prefix(why, "cannot bind as ldap.bind_dn with ldap.secret");
	return FAIL_LATER;
}

static enum fail try_server(struct client_run *r, const struct conf_ldap_server *server, struct failure *why)
{
	const struct dial_policy policy = { .cancel_fd = r->failover->cancel_fd };
	struct ldap_client c = { .conf = r->conf };
	enum fail f;
	int fd;

	if (dial_by_policy(&policy, &server->address, &fd, why) != FAIL_NONE)
		return FAIL_LATER;
	ldap_transport_init(&c.transport, fd, policy.cancel_fd);
	open_handle(&c);
	f = secure(&c, server, buf_view(&r->authorities), why);
	if (f == FAIL_NONE)
		f = bind_for_searches(&c, buf_view(&r->secret), why);
	if (f == FAIL_NONE)
		f = r->work(&c, r->ctx, why);
	if (f != FAIL_NONE)
		fail_prefix(why, "%s", server->url);
	ldap_transport_expect(&c.transport, 0);
	(void)ldap_unbind_ext(c.handle, NULL, NULL);
	ldap_transport_finish(&c.transport);
	return f;
}

/* Stays with one server while it works: replicas may lag, and alternating between them would undo changes. */
static void try_servers(void *arg)
{
	struct client_run *r = arg;
	const unsigned first = atomic_load(&r->failover->preferred);

	r->result = FAIL_LATER;
	for (unsigned i = 0; i < r->conf->n_servers && r->result == FAIL_LATER; i++) {
		const unsigned index = (first + i) % r->conf->n_servers;
		const struct failure earlier = r->why;

		r->result = try_server(r, &r->conf->servers[index], &r->why);
		if (r->result != FAIL_LATER)
			atomic_store(&r->failover->preferred, index);
		else if (i > 0)
			fail_prefix(&r->why, "%s; next server", earlier.text);
	}
}

static enum fail read_authorities(const char *path, struct buf *out, struct failure *why)
{
	FILE *file = broker_fopen(path);

	if (!file)
		return fail_errno(why, errno, "cannot read %s", path);
	out->len = fread(buf_reserve(out, CA_FILE_MAX), 1, CA_FILE_MAX, file);
	(void)fclose(file);
	if (text_decode(out, TEXT_KEEP_BYTES, why) != FAIL_NONE ||
	    view_search(buf_view(out), 0, VIEW("CERTIFICATE-----")) == SIZE_MAX)
		return fail_with(why, FAIL_REFUSED, "%s has no certificate in PEM format", path);
	return FAIL_NONE;
}

/* libldap's first call reads files, and is not thread-safe. */
static void initialize_library(void)
{
	(void)ldap_get_option(NULL, LDAP_OPT_PROTOCOL_VERSION, &(int){ 0 });
}

enum fail ldap_client_run(const struct conf *conf, struct ldap_failover *failover, ldap_client_work *work, void *ctx,
			  struct failure *why)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	struct client_run r = { &conf->ldap, failover, work, ctx, .result = FAIL_LATER };

	if (!conf_ldap_is_on(conf))
		return fail_with(why, FAIL_LATER, "LDAP is not configured on this node: set ldap.url and ldap.base");
	pthread_once(&once, initialize_library);
	buf_init(&r.secret, SIZE_MAX);
	buf_init(&r.authorities, SIZE_MAX);
	if (conf_ldap_secret(conf, &r.secret, &r.why) == FAIL_NONE &&
	    (!conf->ldap.ca || read_authorities(conf->ldap.ca, &r.authorities, &r.why) == FAIL_NONE))
		resumable_wait(try_servers, &r);
	password_wipe(&r.secret);
	buf_finish(&r.secret);
	buf_finish(&r.authorities);
	return r.result == FAIL_NONE ? FAIL_NONE : fail_with(why, r.result, "%s", r.why.text);
}
