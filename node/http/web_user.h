/* node/http/web_user.h - browser logins and their sessions (lib/auth/web_session.h).
 *
 * Calls block unless noted: the signing secrets are in the system account. */
#ifndef NODE_HTTP_WEB_USER_H
#define NODE_HTTP_WEB_USER_H

#include "lib/auth/web_session.h"
#include "node/node_state.h"

struct api_call;
struct login;
struct page_answer;

struct web_user {
	struct arena arena;
	struct web_session session; /* session.user: the name in the directory */
	struct view password;       /* the password hash */
	struct view credentials;    /* that the session is signed with */
	bool is_admin;
};

/* Finds the user of a session cookie.  False: the cookie is invalid or the session has ended; `out` then needs no
 * finish. */
bool web_user_find(struct node *n, struct view cookie, struct web_user *out);
/* Finds the user by a token from web_user_put_token or, if `token` is empty, by the cookie. */
bool web_user_find_by_token(struct node *n, struct view token, struct view cookie, struct web_user *out);
void web_user_finish(struct web_user *p);
/* A guarded session alone is not enough to change its user's credentials: it may be stolen.  True if the session is not
 * guarded, if the login is recent or was by link, or if the call has the user's ticket, or a password, which
 * page_confirm_password must have verified.  Otherwise sets the response that asks for the password. */
bool web_user_is_confirmed(struct node *n, const struct web_user *p, const struct api_call *call,
			   struct page_answer *out);
/* True if the session has expired, or its end was gossiped.  Does not block. */
bool web_user_session_has_ended(struct node *n, const struct web_session *s);

/* Appends a session token, which a page presents to other nodes.  It grants access to mail only, and ends with the
 * session. */
void web_user_put_token(struct node *n, const struct web_user *p, struct buf *out);

/* Appends a ticket: proof, for ten minutes, that the identity provider has identified the user.  It is no session, and
 * is of use only together with the user's session or second factor. */
void web_user_put_ticket(struct node *n, const struct record *user, struct buf *out);
/* Finds the user of a ticket.  False: it is invalid or has expired. */
bool web_user_find_by_ticket(struct node *n, const struct directory *dir, struct view ticket,
			     struct directory_user *out);

/* Starts the session *s, of which the caller sets `user` and `by_link`, and appends the value for Set-Cookie.
 * `credentials`: those that the user just logged in with.  The id lives in the call's arena. */
void web_user_begin_session(struct node *n, struct web_session *s, struct view credentials, struct api_call *call,
			    struct buf *cookie);
/* Gives the keys that a login's password opens, if there are any, to a session that is about to begin. */
enum fail web_user_give_keys(struct node *n, struct web_session *s, const struct login *l, struct api_call *call,
			     struct failure *why);
/* Re-signs the session after users change their own credentials, so that it continues while their other sessions
 * end. */
void web_user_renew_session(struct node *n, const struct web_user *p, const struct api_call *call, struct buf *cookie);
/* Notes in the list of sessions that this one is in use.  Does not wait for the change. */
void web_user_note_use(struct node *n, const struct web_user *p, const struct api_call *call);
/* Ends this session on all nodes. */
void web_user_end_session(struct node *n, const struct web_user *p, struct buf *cookie);

#endif
