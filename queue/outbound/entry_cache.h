/* queue/outbound/entry_cache.h - a cache of an account's queue entries, so that a scan reads only the records that
 * changed or are due.  Internal to queue/outbound/. */
#ifndef QUEUE_OUTBOUND_ENTRY_CACHE_H
#define QUEUE_OUTBOUND_ENTRY_CACHE_H

#include "mailbox/nodes.h"
#include "mailbox/table.h"
#include "queue/entry.h"

/* A summary of a record, as last read. */
struct entry_cache_item {
	struct oid id;
	int64_t due_s; /* when to read it again, if it does not change before */
	int64_t created;
	struct oid shown;     /* the blob of its Outbox copy; zeros: none */
	bool is_bare;         /* complete, and kept only for deduplication */
	bool is_later;        /* has a scheduled send time */
	bool is_left;         /* another node is responsible */
	bool is_spooled;      /* a spool entry (spool.h) */
	struct node_id owner; /* zeros: any node */
	bool has_inside;      /* is left to another node, with local recipients pending */
	uint8_t len;          /* 0: `name` is not a valid id, and the record is read every time */
	uint8_t name[QUEUE_ID_LEN];
};

/* The cache of one table; initially all zeros. */
struct entry_cache {
	struct oid tree;
	struct entry_cache_item *at; /* in the order of the tree */
	size_t n;
	int64_t due_s;    /* the earliest among the entries */
	int64_t looked_s; /* time of the last scan */
	bool has_shown;
	bool has_later; /* a scheduled message has a copy in Outbox */
};

/* Begins a scan.  If the clock went back since the last scan, all entries become due: a wrong clock scheduled them. */
void entry_cache_begin(struct entry_cache *k, int64_t now_s);
/* Postpones until `until_s` the due entries that are still left to another node according to `is_left`.  Reads no
 * records. */
void entry_cache_postpone(struct entry_cache *k, int64_t now_s, int64_t until_s,
			  bool (*is_left)(void *ctx, const struct entry_cache_item *e), void *ctx);
/* Makes entries with an Outbox copy due, if they are left to another node or scheduled.  Call it when Outbox has
 * changed. */
void entry_cache_wake_shown(struct entry_cache *k);
/* Has spool entries read again.  Call it when the directory has changed. */
void entry_cache_wake_spooled(struct entry_cache *k);
/* True if no record needs to be read. */
bool entry_cache_is_fresh(const struct entry_cache *k, const struct oid *tree, int64_t now_s);

/* Reads the records that changed, are due, or are bare and older than `kept_since_s`.  (*which)[i] is the index of
 * out->at[i] in k->at.  The caller frees *which and fills in those entries, or they are read again. */
enum fail entry_cache_read(struct entry_cache *k, const struct home *h, struct source *s, struct view table,
			   int64_t now_s, int64_t kept_since_s, struct table_records *out, size_t **which,
			   struct failure *why);
/* Ends a scan, recording that `tree` was read. */
void entry_cache_end(struct entry_cache *k, const struct oid *tree);

/* Returns the creation time of the oldest among the newest `max` bare entries; INT64_MIN if there are at most `max`. */
int64_t entry_cache_kept_since(const struct entry_cache *k, size_t max);
void entry_cache_finish(struct entry_cache *k);

#endif
