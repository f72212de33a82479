/* main/serving.h - the state of a serving node's process.  Internal to main/. */
#ifndef MAIN_SERVING_H
#define MAIN_SERVING_H

#include <ev.h>

#include "lib/net/accept.h"
#include "node/jobs/booking.h"
#include "node/jobs/waking.h"
#include "node/node_state.h"
#include "replicate/cluster/host.h"

struct serving { /* the node, and what only its main thread touches */
	struct node node;
	struct node_host host;
	const char *conf_path;
	const struct conf *conf;        /* as it was at the start */
	struct live_settings *settings; /* any thread (settings.h) */
	struct ability_watch *abilities;
	struct forgetting *forgetting;
	struct label_keys *label_keys; /* queue/outbound/label_keys.h */
	struct message_ids *purged;    /* since the start; any thread */
	struct guests *guests;         /* any thread */
	struct waking_owner waking;
	struct booking_owner booking_owner;
	struct watch *booking; /* of rooms */
	struct watch *meetings;
	struct watch *subscribing; /* to calendars */
	struct ev_loop *loop;
	ev_signal terminate, interrupt, reload;
	ev_timer certificate; /* once a day */
	struct acceptor control;
	ev_async stop;
	int control_fd;
	atomic_uint control_calls;
	bool draining;
	bool moved;              /* the data folder is a copy */
	unsigned long files_max; /* RLIMIT_NOFILE */
	atomic_bool cancel_dns;  /* set at shutdown */
	struct certifying *certifying;
	struct thinning *thinning;
	struct pickup *pickup;
	struct spawner *spawner; /* of helper processes */
	struct helper_parsing *parsing;
};

static inline struct serving *serving_of(struct node_host *h)
{
	return (struct serving *)((uint8_t *)h - offsetof(struct serving, host));
}

static inline struct serving *serving_of_node(struct node *n)
{
	return (struct serving *)((uint8_t *)n - offsetof(struct serving, node));
}

/* Fills in s->host, through which commands and background jobs reach the node. */
void serving_init_host(struct serving *s, const struct conf *conf);
/* Starts s->node.sender. */
void serving_start_sender(struct serving *s);
/* Begins to accept commands, once all other parts of the node run. */
void serving_start_control(struct serving *s);
/* The steps (services.h) of purging, sealing, and the erasure of what they leave behind. */
void serving_create_erasure(struct node *n);
void serving_stop_erasure(struct node *n);
void serving_destroy_erasure(struct node *n);

#endif
