/* cluster/peer_status.h - what a running node knows of its peers: for `cluster status`. */
#ifndef CLUSTER_PEER_STATUS_H
#define CLUSTER_PEER_STATUS_H

#include "lib/base/limits.h"
#include "replicate/cluster/addresses.h"
#include "replicate/peer_release.h"

#define PEER_TEXT_MAX 200u /* octets with the NUL */

/* One other member.  Times are seconds since 1970, 0: never. */
struct peer_status {
	struct node_id id;
	char name[SMTP_DOMAIN_MAX + 1];
	bool connected, dialled;     /* dialled: by us */
	bool thin;                   /* it says so on its link */
	bool refuses;                /* it does not take this node for a member */
	enum peer_release release;   /* as its last HELLO in this run has shown */
	int64_t since;               /* when it was connected, or when the connection was lost */
	int64_t connected_ms;        /* for so long, which no change of the clock touches; 0: it is not */
	int64_t heard;               /* the last time, also in earlier runs if that is known */
	int64_t heard_ms_ago;        /* in this run; -1: not */
	char address[PEER_TEXT_MAX]; /* of the connection, or where it is dialled next */
	char state[PEER_TEXT_MAX];   /* a few words: "connected", "dialling", "refused: …" */
	uint64_t behind_changes;     /* what it lacks of ours … */
	uint64_t behind_octets;
	bool compared;           /* it holds all users, and has told which of them differ here */
	bool is_comparing;       /* it has yet to tell which users differ here, also if it has only some */
	bool is_complete;        /* it has answered the last links_ping, and lacked no messages */
	uint64_t differing_users; /* loaded here, whose state there is not known to be an earlier one of ours */
	uint64_t late_users;     /* whose mail is acknowledged without waiting for it (keeper_peer_is_late) */
	uint64_t incoming_users; /* … and what we still fetch from it */
	uint64_t incoming_messages, incoming_octets;
	bool cluster_home_comes; /* it has told of keys and routes that are not durable here yet */
	int64_t rtt_us;                        /* -1: not measured */
	int64_t clock_ahead_s;                 /* its clock, before ours */
	uint64_t sent_octets, received_octets; /* of this connection, as on the wire */
	int64_t joined;                        /* the last join of states that it brought */
	char join[PEER_TEXT_MAX];              /* what that did */
	char not_readmitted[PEER_TEXT_MAX]; /* why it refuses this node, of which it has no record; or empty */
	char trouble[FAILURE_TEXT_MAX];        /* what needs a person; "": nothing */
	char fetch_failure[FAILURE_TEXT_MAX];  /* why this thin node cannot fetch ahead from it; "": it can */
	char postponed[FAILURE_TEXT_MAX];      /* "USER: why" a state of this limited node is not accepted; "": all are */
};

#endif
