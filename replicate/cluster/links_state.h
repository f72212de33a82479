/* cluster/links_state.h - what links.h keeps opaque.  Only for cluster/links*.c. */
#ifndef CLUSTER_LINKS_STATE_H
#define CLUSTER_LINKS_STATE_H

#include <ev.h>

#include "replicate/cluster/finding.h"
#include "replicate/cluster/links.h"
#include "replicate/cluster/pass_relay.h"
#include "replicate/cluster/tls_peer.h"
#include "lib/net/accept.h"
#include "lib/net/dial.h"
#include "lib/net/stream.h"

#define NEWCOMERS_MAX 4u   /* that join at once; ours */
#define LINKS_TICK_S  0.25 /* between looks at who is to be dialled, and who is silent */

/* A socket with another node, from its first moment. */
struct link_conn {
	struct link_conn *prev, *next;
	struct links *links;
	struct stream stream;
	ev_timer patience;          /* until the handshake is through */
	bool dialled, shaken, dirty;
	bool held;                  /* not read, until workers have taken what is here */
	struct node_id id;          /* dialled: whose it is to be */
	struct host_port address;
	struct buf in;
	struct link *link;          /* once shaken */
	int64_t since;              /* seconds since 1970 */
	struct link_probe {
		int64_t end_ms;          /* monotonic clock; 0: the link is not being probed */
		uint64_t sent, received; /* bytes, at the last progress */
	} probe;
};

/* Where we stand with a member. */
struct link_member {
	struct node_id id;
	bool dialling;              /* resolving, connecting or shaking hands */
	bool redial;                /* its address was changed: the link, or the next one, is made anew */
	bool refuses;               /* it did not take this node for a member, and there was no link since */
	bool knew_us;               /* it was a member when this node started, or was linked since: a refusal counts at once */
	bool needs_vouchers;        /* it has no record of this node: the next connection is one of returning.h */
	bool was_synchronized;      /* in this run, this node has had all that it announced */
	enum peer_release release;  /* as its last HELLO has shown */
	int64_t refused_ms;         /* steady: its first refusal; 0: there was none */
	unsigned comparisons;       /* of stranded.h, that were begun with it; … */
	int64_t compares_ms;        /* … steady: when the next is due */
	unsigned tries;             /* that failed in a row */
	double next;                /* ev_now: not before that */
	int64_t lost;               /* seconds since 1970: the last link; 0: there was none */
	int64_t heard_ms;           /* steady, when it was heard last; 0: not in this run */
	struct behind made;         /* changes, then */
	char state[PEER_TEXT_MAX];
	struct host_port address;   /* tried last */
	struct host_port found;     /* where a search has found it, which is tried first; or empty */
	int64_t joined;
	char join[PEER_TEXT_MAX];
	char trouble[PEER_TEXT_MAX];
	char not_readmitted[PEER_TEXT_MAX]; /* why it refused this node's vouchers, if there was no link since */
	struct link_relay {
		enum relay_need { RELAY_NOTHING, RELAY_ANY_LINK, RELAY_DIRECT_LINK } need;
		bool is_dialling;
		unsigned tries;         /* since the need arose */
		int64_t next_ms;        /* steady: not before that */
	} relay;
};

struct links {
	struct links_node node;
	struct peers_host host;
	struct peers *peers;
	struct addresses *addresses; /* this machine's own, as DATA/addresses had them when it was last changed */
	pthread_mutex_t changing;    /* held from reading that file until it is on its way to the loop */
	struct tls_context *tls;
	struct dialler *dialler;
	struct ev_loop *loop;
	ev_timer tick;
	struct task stop;
	struct task facts;           /* tells peers new ones; … */
	atomic_bool tells_facts;     /* … it is posted */
	struct link_listener {
		struct acceptor acceptor;
		struct links *links;
	} *listeners;
	unsigned n_listeners;
	struct pass_relay_listener relay_listener;
	struct link_conn *conns;
	struct link_member members[NODES_MAX];
	unsigned n_members;
	int64_t ran_ms;             /* steady, when this node was last seen running; 0: not yet */
	unsigned jobs;              /* under way, whose end comes here */
	atomic_uint newcomers;
	bool serves_removed;        /* one of them is a removed node (stranded.h) */
	atomic_bool lets_nobody_in; /* the node is about to end */
	ev_timer retry;             /* while links are not read, as too many wait */
	bool stopping;
	int64_t alone_since;        /* steady, when a peer was last linked, or none had to be */
	bool told_alone;            /* the log says that none has been since */
	atomic_bool refused;        /* see links_are_refused */
	bool refusals_changed;      /* DATA/refused is out of date … */
	bool saves_refusals;        /* … or is being written */
	struct link_roaming {
		bool active;
		int fd;                 /* of network_watch_open, or -1 */
		int64_t suspended_ms;   /* clock_suspended_ms, as last seen */
		int64_t quiet_until_ms; /* monotonic clock: changes of network wait until then */
	} roaming;
	struct link_finding {
		struct finding_thread *search;  /* NULL: none is running */
		struct finding_thread *serving; /* a list: members that search, and have reached this node */
		int64_t due_ms, delay_ms;       /* of the next search, monotonic, and the one after it; 0: none is needed */
		struct finding_leads leads;
		bool has_failed;                  /* the last search has ended in vain, … */
		struct finding_obstacle obstacle; /* … and has met this */
		bool has_found;                   /* a search has found … */
		struct node_id server;            /* … this one, as the log says */
	} finding;
	struct link_record {
		bool is_changing;
		int64_t due_ms;             /* monotonic: the next check */
		int64_t changed_ms, gap_ms; /* the last change, and the wait that followed it */
	} record;
	struct membership_host membership_host;
	struct membership membership;
};

/* links.c: the newest; a reference. */
struct directory *links_directory(const struct links *ls);
/* Merges a server's directory in a job, and takes over `theirs`. */
void links_merge_directory(struct links *ls, struct fetched *theirs);

/* links_conn.c: sockets. */
void links_listen(struct links *ls);
void links_unlisten(struct links *ls);
void links_stirred(struct links *ls, struct link *l);
/* Reads those again that were not read. */
void links_read_held(struct links *ls);
void links_close_all(struct links *ls);
/* Closes and frees the connection, and logs `why`. */
void links_end_conn(struct link_conn *c, const char *why);
/* Frees the connection, whose socket and TLS have a new owner. */
void links_release_conn(struct link_conn *c);
/* Makes a link of a socket that is connected to that member, and takes it over.  What becomes of it goes to
 * links_note_failed or links_note_up. */
void links_connected(struct links *ls, const struct node_id *id, const struct host_port *address, int fd);
/* Takes over a socket that another node has dialled.  The caller sets the address. */
struct link_conn *links_accept(struct links *ls, int fd);
struct link_conn *links_conn_of(struct links *ls, const struct link *l);
/* Octets of the connection, as TCP counted them. */
void links_octets(int fd, uint64_t *sent, uint64_t *received);
/* Ends the connections with members that are to be dialled anew. */
void links_drop_redialled(struct links *ls);

/* links_roaming.c: suspends and changes of network. */
void links_tick_roaming(struct links *ls);
void links_end_roaming(struct links *ls);

/* links_relayed.c: a laptop's links through a server that lacks its mail. */
void links_serve_relayed(struct links *ls);
void links_tick_relayed(struct links *ls);

/* links_refusals.c: whether this node was removed. */
/* At the start; blocks. */
void links_load_refusals(struct links *ls);
/* The member has refused this node's key, or a link with it is up. */
void links_note_refusal(struct links *ls, struct link_member *m);
void links_note_accepted(struct links *ls, struct link_member *m);
/* Decides anew, as links and the directory may have changed. */
void links_check_refusals(struct links *ls);

/* links_returning.c: forgotten members. */
/* After links_note_failed: the member has no record of this node. */
void links_note_forgotten(struct links *ls, const struct node_id *id);
/* After links_note_failed: the member has refused this node as a former one. */
void links_note_removed(struct links *ls, const struct node_id *id);
/* Continues a connection that has shaken hands with TLS_RETURNING, and may free it. */
void links_step_returning(struct link_conn *c);

/* links_finding.c: servers that have moved. */
void links_tick_finding(struct links *ls);
/* Cancels all of its threads. */
void links_end_finding(struct links *ls);
/* A different node has answered at a member's address. */
void links_note_other_node(struct links *ls, const struct host_port *address);
/* After a suspend, or a change of network. */
void links_search_soon(struct links *ls);
/* Takes over a connection that has shaken hands with TLS_FINDING. */
void links_serve_finding(struct link_conn *c);
/* Writes the state of a full member without a link, and what the search is doing about it. */
void links_describe_search(struct links *ls, const struct link_member *m, char out[PEER_TEXT_MAX]);

/* links_record.c: the lines of reach.h in this node's record. */
void links_tick_record(struct links *ls);

/* links_members.c: who is to be dialled, and what is known of them. */
struct link_member *links_member(struct links *ls, const struct node_id *id);
void links_tick(struct links *ls);
void links_dial_all(struct links *ls);
/* Dials the address whose turn it is by m->tries. */
void links_dial_member(struct links *ls, const struct directory_node *n, struct link_member *m);
void links_forget_waits(struct links *ls);
void links_note_up(struct links *ls, const struct node_id *id);
/* The link, which is about to end, has shown that one of the two nodes must be upgraded.  Logs that if it is news. */
void links_note_incompatible(struct links *ls, const struct link *l);
/* It has said something. */
void links_note_heard(struct links *ls, const struct node_id *id);
/* `refuses`: it does not take this node for a member. */
void links_note_failed(struct links *ls, const struct node_id *id, bool refuses, const char *why);
void links_note_join(struct links *ls, unsigned slot, struct view user, const struct join_report *report);
/* slots[i]: of the link with out[i]; PEERS_MAX: there is none. */
unsigned links_fill_status(struct links *ls, struct peer_status *out, unsigned *slots, unsigned room);
/* As membership_host has it. */
void links_lane_lost(struct membership_host *h);
void links_take_lane(struct membership_host *h);
void links_change(struct membership_host *h, const struct directory_op *op);

#endif
