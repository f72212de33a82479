/* import/engine/record.h - the import record: what an account stores about an imported mailbox
 * (docs/internals/format.md). */
#ifndef IMPORT_ENGINE_RECORD_H
#define IMPORT_ENGINE_RECORD_H

#include "mailbox/op.h"
#include "mailbox/record.h"

/* A message as the last import saw it. */
struct imported_message {
	uint64_t key;         /* import_key */
	uint64_t guid;        /* the first bytes of its local guid */
	unsigned flags;       /* in the source; of enum message_flag */
	struct view keywords; /* in the source; separated by spaces */
	bool listed;          /* set by the caller: it is still in the source */
};

struct imported {
	struct arena arena;
	struct imported_message *at; /* in order of key */
	size_t n, room;
	bool exists;           /* a record was found */
	struct guid into;      /* the local mailbox; none: unknown */
	uint64_t of;           /* the source: a hash of its location, login and --folder; 0: unknown */
	uint64_t target;       /* a hash of the requested local name; 0: unknown */
	uint32_t uidvalidity;  /* of a mailbox in files; 0: unknown */
	bool is_shared_name;   /* from imported_read: another source has a mailbox of this name, and was first */
	struct oid_hex record; /* the record's name, from imported_read */
	struct view there;     /* the mailbox's name in the source; empty: a record cannot hold it */
};

/* Reads the record of the mailbox `name` of the source `of`; 0 stands for any source.  Without a record, `out` is empty
 * but for `record` and `is_shared_name`.  Never fails with FAIL_NOTFOUND. */
enum fail imported_read(struct home *h, struct source *s, struct view source, struct view name, uint64_t of,
			struct imported *out, struct failure *why);
/* Like imported_read, for a given record of IMPORTS_TABLE. */
enum fail imported_read_record(struct source *s, const struct record *r, struct imported *out, struct failure *why);
/* Returns the name of a mailbox's record, from "SOURCE\nNAME". */
struct oid_hex imported_record_name(struct view source_and_name);
/* Like imported_record_name, from the two parts. */
struct oid_hex imported_first_record_name(struct view source, struct view name);
/* Returns the record name to use if another source already has `name`. */
struct oid_hex imported_other_record_name(const struct oid_hex *name, uint64_t of);
/* Returns the `uidvalidity` of a record without reading its messages. */
uint32_t imported_uidvalidity(const struct record *r);
/* True if one of its messages is not `listed`. */
bool imported_has_vanished(const struct imported *i);
void imported_finish(struct imported *i);
struct imported_message *imported_find(const struct imported *i, uint64_t key);
/* Adds a message and copies its keywords.  The order is free: imported_op sorts the messages. */
void imported_add(struct imported *i, const struct imported_message *m);
/* Sorts the messages, as imported_find needs them. */
void imported_sort(struct imported *i);
/* Returns the op that writes the record under the name i->record; NULL: the record would be too long. */
struct op *imported_op(struct imported *i, struct view source, struct view name);

#endif
