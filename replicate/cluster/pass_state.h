/* replicate/cluster/pass_state.h - what pass.h keeps opaque.  Only for pass*.c. */
#ifndef REPLICATE_CLUSTER_PASS_STATE_H
#define REPLICATE_CLUSTER_PASS_STATE_H

#include "lib/base/resumable.h"
#include "replicate/cluster/pass_node.h"

#define PASS_SERVICES_MAX 24u
#define PASS_OPEN_MS      15000 /* for a linked node to accept a call; ours */
#define PASS_IDLE_MS      30000 /* after which the calling side closes an unused connection; ours */

/* Another node.  Under pass->lock; it lives as long as the pass. */
struct pass_member {
	struct pass_member *next;
	struct pass *pass;
	struct node_id id;
	struct host_port override;     /* "": none */
	struct host_port link_address; /* "": there is no link that this node dialled */
	bool is_linked;
	int64_t unlinked_ms;     /* since when it is not */
	int64_t silent_until_ms; /* a call has timed out: others are preferred */
	struct pass_conn *conns; /* all but the … */
	struct pass_conn *pool;  /* … idle ones on which this node may call, newest first */
	unsigned waiting;        /* callers that need a connection */
	unsigned dialling, dialling_back;
	unsigned failed_dials;
	struct failure last_dial;
	unsigned unanswered;      /* calls in a row, since the link came up */
	int64_t unanswered_ms;    /* when the last of them failed, … */
	struct failure last_call; /* … and why */
	struct fiber_cond changed;
};

struct pass_conn {
	struct pass_conn *prev, *next;
	struct pass_member *member;
	struct tls *tls;
	int fd;
	struct host_port origin;        /* from where it was accepted, … */
	char source[HOST_PORT_MAX + 1]; /* … and the IP address alone */
	atomic_bool is_broken;
	/* Under pass->lock: */
	enum pass_use { PASS_BETWEEN_CALLS, PASS_IN_CALL, PASS_AS_STREAM, PASS_RELAYING } use;
	int64_t since_ms; /* in that use, or in the pool */
	/* Of its user: */
	int timeout_ms;
	bool was_used;  /* it has carried an answer to a header */
	json_t *header; /* of the call that this node serves; NULL on the calling side */
	struct pass_request request;
};

struct pass {
	struct node_host *host;
	struct tls_context *tls;
	struct fiber_loop *loop;
	struct resumable_pool *jobs;
	struct runq *home;
	int cancel_fd; /* readable once draining */
	pthread_mutex_t lock;
	struct pass_member *members;
	struct pass_service {
		const char *name;
		pass_handler *handler;
		void *ctx;
		enum pass_callers {
			PASS_FULL_MEMBERS,
			PASS_ALSO_FOR_OWN_USERS, /* and a limited node, for a user of its own */
			PASS_ALL_MEMBERS,
		} callers;
	} services[PASS_SERVICES_MAX];
	unsigned n_services;
	unsigned busy; /* fibers, handlers and openings that pass_stop waits for */
	struct fiber_cond quiet;
	bool is_draining;
	int64_t drained_ms;
};

/* pass.c.  These three require the lock. */
struct pass_member *pass_member(struct pass *p, const struct node_id *id);
/* Returns an idle connection, or NULL. */
struct pass_conn *pass_pool_take(struct pass_member *m);
/* Starts a fiber, which must end with pass_leave. */
void pass_start_fiber(struct pass *p, void (*run)(void *arg), void *arg);

int64_t pass_now_ms(void);
/* True if both this node and the one with that key are full members. */
bool pass_may_talk_to(struct pass *p, const struct node_key *key);
/* True if this node is a member of any kind, and the one with that key is a full member. */
bool pass_may_call(struct pass *p, const struct node_key *key);
/* True if this node is a full member, and the one with that key is a member of any kind. */
bool pass_may_serve(struct pass *p, const struct node_key *key);
/* Counts work that pass_stop waits for, until pass_leave.  FAIL_LATER: the node is draining, or has too much. */
enum fail pass_enter(struct pass *p, struct failure *why);
void pass_leave(struct pass *p);
/* Takes over `tls` and `fd`. */
struct pass_conn *pass_conn_create(struct pass *p, const struct node_id *peer, struct tls *tls, int fd);
void pass_conn_use(struct pass_conn *c, enum pass_use use);
/* Keeps the connection for the next caller, or closes it. */
void pass_pool_put(struct pass_conn *c);
/* Ends the call and its TLS without a word to the peer, and returns the socket. */
int pass_take_socket(struct pass_conn **c);

/* pass_frames.c */
enum fail pass_handshake(struct pass_conn *c, struct failure *why);

/* pass_dial.c: waits for an idle or new connection; not in a resumable job.  NULL: see `why`. */
struct pass_conn *pass_connect(struct pass_member *m, int64_t deadline_ms, struct failure *why);

/* pass_serve.c */
void pass_add_service(struct pass *p, struct pass_service service);
/* Takes over the connection, and serves the peer's next call on it. */
void pass_await_call(struct pass_conn *c);

#endif
