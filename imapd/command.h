/* imapd/command.h - what a client asked for, parsed: the one thing that goes from parse to run.
 *
 * A command is a tag, a name and one struct of the union below, whichever its family is.  All of it lives in the command's
 * arena and goes with it; views never point at the input.  Text is as the client meant it: quotes and literals undone,
 * mailbox names in UTF-8 whatever the wire's encoding was (INBOX in any case becomes INBOX, also as first level).
 * Nothing here looked at a mailbox: sets are unresolved, keywords unchecked against what is there. */
#ifndef IMAPD_COMMAND_H
#define IMAPD_COMMAND_H

#include "lib/base/mem.h"
#include "mailbox/op.h"
#include "mime/ordering.h"

/* Sequence sets (RFC 9051 9 sequence-set). ------------------------------------------------------------------------- */

#define IMAP_STAR 0u /* "*" in an unresolved set; no UID or sequence number is 0 */

struct imap_set {
	bool saved;               /* "$": the result that SEARCH saved (RFC 5182, RFC 9051 6.4.4.1); no ranges then */
	struct uid_range *ranges; /* as they were written: any order, first may be past last, either may be IMAP_STAR */
	unsigned n;
};

/* Puts the numbers of `set` into `out` (in `arena`) as ranges that ascend and lie apart by one at least, with "*" as
 * `largest`: the number of messages, or the last UID.  Without any message (largest == 0) "*" names none, and a range
 * with one names none.  `set` must not be "$". Ranges may reach past `largest`; imap_set_largest tells. */
void imap_set_resolve(const struct imap_set *set, uint32_t largest, struct arena *arena, struct uid_range **out,
		      unsigned *n);
/* The largest number that was written out (0: none but "*"): sequence numbers past the last message are BAD. */
uint32_t imap_set_largest(const struct imap_set *set);
/* Is `number` in these resolved ranges?  By halving. */
bool imap_ranges_have(const struct uid_range *ranges, unsigned n, uint32_t number);

/* A page of what is found (RFC 9394): places from 1, counted from the end if `from_end`. */
struct imap_page {
	uint32_t from, to;       /* from <= to; 0: all of it */
	bool from_end;
	struct view text;        /* as it was written: "-1:-100" */
};

/* Flags (RFC 9051 2.3.2). */
struct imap_flags {
	unsigned system;       /* of enum message_flag */
	struct view *keywords; /* each keyword_is_valid, first spelling, none twice */
	unsigned n_keywords;
};

/* Families. -------------------------------------------------------------------------------------------------------- */

struct imap_id_field {
	struct view field, value; /* value.at NULL: NIL */
};

enum imap_status_item { /* RFC 9051 6.3.11 */
	STATUS_MESSAGES = 1,
	STATUS_UIDNEXT = 2,
	STATUS_UIDVALIDITY = 4,
	STATUS_UNSEEN = 8,
	STATUS_DELETED = 16,
	STATUS_SIZE = 32,
	STATUS_RECENT = 64,          /* RFC 3501 6.3.10 */
	STATUS_HIGHESTMODSEQ = 128,  /* RFC 7162 3.1.7  */
	STATUS_MAILBOXID = 256,      /* RFC 8474 4.3    */
	STATUS_APPENDLIMIT = 512,    /* RFC 7889 4      */
	STATUS_DELETED_STORAGE = 1024, /* RFC 9208 4.1.4 */
};

enum imap_list_select { /* RFC 5258 3.1, RFC 6154 3 */
	LIST_SELECT_SUBSCRIBED = 1,
	LIST_SELECT_REMOTE = 2,      /* changes nothing here */
	LIST_SELECT_RECURSIVEMATCH = 4,
	LIST_SELECT_SPECIAL_USE = 8,
};

enum imap_list_return { /* RFC 5258 3.2, RFC 5819, RFC 6154 */
	LIST_RETURN_SUBSCRIBED = 1,
	LIST_RETURN_CHILDREN = 2,
	LIST_RETURN_SPECIAL_USE = 4,
	LIST_RETURN_STATUS = 8,
};

struct imap_list {               /* LIST; LSUB has one pattern and no options */
	bool extended;           /* any of: selection options, a list of patterns, RETURN */
	unsigned select, returns, status;
	struct view reference;
	struct view *patterns;   /* with "*" and "%"; UTF-8 */
	unsigned n_patterns;     /* none: what was written cannot match any name */
};

enum imap_search_kind {
	KEY_ALL,
	KEY_AND,                 /* all that are part of it, one at least */
	KEY_OR,                  /* either of two */
	KEY_NOT,                 /* one */
	KEY_FLAG,                /* flag: one bit of enum message_flag (UNSEEN is NOT of it) */
	KEY_RECENT,              /* RFC 3501 only: NEW is AND of it and NOT Seen, OLD is NOT of it */
	KEY_KEYWORD,             /* text */
	KEY_SEQ, KEY_UID,        /* set */
	KEY_BEFORE, KEY_ON, KEY_SINCE,             /* INTERNALDATE; number: seconds since 1970 of the date's midnight */
	KEY_SENTBEFORE, KEY_SENTON, KEY_SENTSINCE, /* Date: field; the same */
	KEY_SAVEDBEFORE, KEY_SAVEDON, KEY_SAVEDSINCE, /* when it came into the mailbox (RFC 8514); the same */
	KEY_SAVEDATESUPPORTED,   /* that is known */
	KEY_LARGER, KEY_SMALLER, /* number: octets */
	KEY_FROM, KEY_TO, KEY_CC, KEY_BCC, KEY_SUBJECT, KEY_BODY, KEY_TEXT, /* text, in the search's charset */
	KEY_HEADER,              /* field; text */
	KEY_MODSEQ,              /* number: this or later (RFC 7162 3.1.5; entry names are read and not told apart) */
	KEY_OLDER, KEY_YOUNGER,  /* number: seconds (RFC 5032) */
	KEY_EMAILID,             /* text (RFC 8474 6) */
	KEY_THREADID,
};

struct imap_search_key {
	enum imap_search_kind kind;
	unsigned parent;         /* the key that it is part of, as keys[] counts */
	unsigned flag;
	int64_t number;
	struct view field, text;
	struct imap_set set;
};

enum imap_search_return { /* RFC 4731, RFC 5182, RFC 9051 6.4.4 */
	SEARCH_MIN = 1,
	SEARCH_MAX = 2,
	SEARCH_ALL = 4,
	SEARCH_COUNT = 8,
	SEARCH_SAVE = 16,
	SEARCH_PARTIAL = 32,     /* RFC 9394; RFC 5267 4.4 */
};

/* RFC 5256 3, RFC 5957; those that compare a text have its number in enum ordering_text (mime/ordering.h). */
enum imap_sort_kind {
	SORT_SUBJECT = ORDERING_SUBJECT,
	SORT_FROM = ORDERING_FROM,
	SORT_TO = ORDERING_TO,
	SORT_CC = ORDERING_CC,
	SORT_DISPLAYFROM = ORDERING_DISPLAYFROM,
	SORT_DISPLAYTO = ORDERING_DISPLAYTO,
	SORT_ARRIVAL,
	SORT_DATE,
	SORT_SIZE,
	SORT_KINDS,
};

struct imap_sort {
	enum imap_sort_kind kind;
	bool reverse;
};

enum thread_kind { THREAD_NONE, THREAD_REFERENCES, THREAD_REFS, THREAD_ORDEREDSUBJECT };

struct imap_search {
	bool extended;           /* RETURN was written: answer with ESEARCH ("RETURN ()" is SEARCH_ALL) */
	unsigned returns;
	struct imap_page page;   /* with SEARCH_PARTIAL */
	struct view charset;     /* empty: US-ASCII, or UTF-8 once that is on */
	struct imap_search_key *keys; /* keys[0] is KEY_AND of all; what is part of a key follows it, in order */
	unsigned n;
	bool modseq;             /* a MODSEQ key is among them: the answer carries MODSEQ (RFC 7162 3.1.5) */
	bool numbers;            /* message numbers are among them */
	struct imap_sort sort[SORT_KINDS]; /* SORT: by the first, then by the next … */
	unsigned n_sort;
	enum thread_kind thread; /* THREAD */
};

enum imap_fetch_kind {
	FETCH_UID,
	FETCH_FLAGS,
	FETCH_INTERNALDATE,
	FETCH_SIZE,              /* RFC822.SIZE */
	FETCH_ENVELOPE,
	FETCH_BODY,              /* without extension data */
	FETCH_BODYSTRUCTURE,
	FETCH_SECTION,           /* BODY[…], BODY.PEEK[…]; RFC822, RFC822.HEADER, RFC822.TEXT as sections with own labels */
	FETCH_BINARY,            /* RFC 3516, RFC 9051 6.4.5 */
	FETCH_BINARY_SIZE,
	FETCH_MODSEQ,            /* RFC 7162 3.1.4 */
	FETCH_EMAILID,           /* RFC 8474 5 */
	FETCH_THREADID,
	FETCH_PREVIEW,           /* RFC 8970 */
	FETCH_SAVEDATE,          /* RFC 8514 */
};

enum imap_section_kind {
	SECTION_WHOLE,           /* the message, or with a path the part's body */
	SECTION_HEADER,
	SECTION_HEADER_FIELDS,
	SECTION_HEADER_FIELDS_NOT,
	SECTION_TEXT,
	SECTION_MIME,            /* has a path */
};

struct imap_fetch_item {
	enum imap_fetch_kind kind;
	bool peek;               /* does not set \Seen: BODY.PEEK, BINARY.PEEK, RFC822.HEADER, and all that is no section */
	enum imap_section_kind section;
	uint32_t *path;          /* part numbers, as summary_part takes them */
	unsigned depth;
	struct view *fields;     /* names of header fields, as view_compare_nocase orders them */
	unsigned n_fields;
	bool partial;            /* "<first.count>" */
	uint32_t first, count;
	struct view label;       /* what the answer says before the data: "FLAGS", "BODY[1.HEADER.FIELDS (To)]<17>" */
};

/* What a client knows of a mailbox (RFC 7162 3.2.5). */
struct imap_resync {
	uint32_t uidvalidity;
	uint64_t modseq;
	bool has_known;
	struct imap_set known;      /* UIDs, without "*" */
	struct imap_set seqs, uids; /* of some messages: as many numbers in either, ascending, without "*"; or none */
};

struct imap_fetch {
	struct imap_set set;
	struct imap_fetch_item *items; /* macros opened, none twice; UID FETCH does not add UID by itself */
	unsigned n;
	bool changed;            /* CHANGEDSINCE was written (RFC 7162 3.1.4.1) */
	uint64_t changed_since;
	bool vanished;           /* VANISHED was: with CHANGEDSINCE, in UID FETCH (RFC 7162 3.2.6) */
	struct imap_page page;   /* of the messages in `set` (RFC 9394 3.3) */
};

struct imap_store {
	struct imap_set set;
	enum flag_mode mode;
	bool silent;
	struct imap_flags flags;
	bool if_unchanged;       /* UNCHANGEDSINCE was written (RFC 7162 3.1.3) */
	uint64_t unchanged_since;
};

/* What comes in by APPEND or REPLACE.  A message is one literal, or with CATENATE (RFC 4469) several parts, some of which
 * are of messages that are here.  The octets of literals are a stream (imapd/lex.h): they end in `octets`. */
struct imap_append_part {
	struct view url;         /* .at NULL: a literal */
	uint64_t len;            /* octets announced */
	bool binary;             /* literal8: may hold NUL (RFC 3516) */
	struct buf octets;
	struct imap_append_part *next;
};

struct imap_append_message {
	struct imap_flags flags;
	bool dated;
	int64_t date;            /* seconds since 1970 */
	struct imap_append_part *first, *last;
	struct imap_append_message *next;
};

struct imap_append {
	struct view mailbox;
	struct imap_set replaced; /* REPLACE (RFC 8508): one message */
	struct imap_append_message *first, *last; /* several: RFC 3502 */
	unsigned messages, parts;
	bool asks;               /* the octets of the last part of the last message come next */
	enum { WITHIN_NOTHING, WITHIN_UTF8, WITHIN_CATENATE } within; /* an open parenthesis: RFC 6855 4, RFC 4469 */
};

struct imap_batches {
	uint32_t size;           /* messages of one */
	uint32_t from, to;       /* which of them, the newest being the first; 0: all */
};

struct imap_entry { /* RFC 5464 */
	struct view name, value; /* value.at NULL: NIL */
};

struct imap_metadata {
	struct view mailbox;     /* empty: the server */
	struct imap_entry *entries;
	unsigned n;
	bool limited;
	uint64_t max_size;       /* octets of a value that is told */
	uint32_t depth;          /* levels below an entry that are told, too */
};

struct imap_acl {             /* RFC 4314 */
	struct view mailbox;
	struct view who;         /* as the client wrote it */
	enum flag_mode mode;     /* SETACL: what becomes of the rights … */
	unsigned rights;         /* … by these, of enum acl_right */
};

enum imap_notify_filter { /* RFC 5465 6; INBOXES are all mailboxes, because mail may come into any */
	NOTIFY_SELECTED,
	NOTIFY_DELAYED,          /* SELECTED-DELAYED */
	NOTIFY_PERSONAL,
	NOTIFY_SUBSCRIBED,
	NOTIFY_SUBTREE,
	NOTIFY_MAILBOXES,
};

enum imap_notify_event { /* RFC 5465 5 */
	NOTIFY_NEW = 1,
	NOTIFY_EXPUNGE = 2,
	NOTIFY_FLAGS = 4,
	NOTIFY_NAME = 8,
	NOTIFY_SUBSCRIPTION = 16,
	NOTIFY_MAILBOX_METADATA = 32,
	NOTIFY_SERVER_METADATA = 64,
	NOTIFY_UNKNOWN = 128,    /* one that is not told here */
};
#define NOTIFY_MESSAGE_EVENTS (NOTIFY_NEW | NOTIFY_EXPUNGE | NOTIFY_FLAGS)

struct imap_notify_group {
	enum imap_notify_filter filter;
	struct view *names;
	unsigned n;
	unsigned events;         /* 0: NONE */
};

static inline bool notify_group_is_selected(const struct imap_notify_group *g)
{
	return g->filter == NOTIFY_SELECTED || g->filter == NOTIFY_DELAYED;
}

struct imap_notify {
	struct view text;        /* the whole command */
	bool status;
	struct imap_notify_group *groups;
	unsigned n;              /* 0: NOTIFY NONE */
	struct imap_fetch_item *items; /* of new messages in the selected mailbox */
	unsigned n_items;
};

enum imap_family {
	IMAP_NOTHING,            /* CAPABILITY NOOP LOGOUT STARTTLS NAMESPACE IDLE CHECK CLOSE UNSELECT EXPUNGE */
	IMAP_LOGIN,
	IMAP_AUTHENTICATE,
	IMAP_ID,
	IMAP_ENABLE,
	IMAP_SELECT,             /* and EXAMINE */
	IMAP_CREATE,
	IMAP_MAILBOX,            /* DELETE SUBSCRIBE UNSUBSCRIBE */
	IMAP_RENAME,
	IMAP_LIST,               /* and LSUB */
	IMAP_STATUS,
	IMAP_APPEND,             /* and REPLACE */
	IMAP_SET,                /* UID EXPUNGE */
	IMAP_SEARCH,
	IMAP_FETCH,
	IMAP_STORE,
	IMAP_COPY,               /* and MOVE */
	IMAP_UIDBATCHES,
	IMAP_NOTIFY,
	IMAP_URLAUTH,            /* GENURLAUTH, URLFETCH, RESETKEY */
	IMAP_METADATA,           /* GETMETADATA and SETMETADATA */
	IMAP_QUOTA,              /* GETQUOTA and SETQUOTA */
	IMAP_ACL,                /* GETACL, SETACL, DELETEACL, MYRIGHTS, LISTRIGHTS */
};

struct imap_command {
	struct arena arena;      /* holds what all the views point at */
	struct view tag;         /* empty: what came had none that is valid; the answer is "* BAD" */
	struct view name;        /* in capitals; "UID FETCH" with one space */
	bool uid;                /* the name starts with UID: sets and answers are of UIDs */
	struct view denormalized; /* how the client wrote the last mailbox's name, if that is not how we do */
	enum imap_family family;
	union {
		struct {
			struct view user, password;
		} login;
		struct {
			struct view mechanism;      /* in capitals */
			bool has_initial;           /* SASL-IR (RFC 4959) … */
			struct view initial;        /* … decoded; "=" is empty */
		} authenticate;
		struct {
			struct imap_id_field *fields;
			unsigned n;                 /* 0: NIL */
		} id;
		struct {
			struct view *names;         /* in capitals */
			unsigned n;
		} enable;
		struct view compress;           /* the mechanism, in capitals */
		struct {
			struct view mailbox;
			bool condstore, qresync;
			struct imap_resync known;   /* with qresync */
		} select;
		struct {
			struct view mailbox;        /* a trailing "/" is gone (RFC 9051 6.3.4) */
			struct view *uses;          /* USE (\Sent …), as written (RFC 6154 3) */
			unsigned n_uses;
		} create;
		struct view mailbox;
		struct {
			struct view from, to;
		} rename;
		struct imap_list list;
		struct {
			struct view mailbox;
			unsigned items;             /* of enum imap_status_item */
		} status;
		struct imap_append append;
		struct imap_set set;
		struct imap_search search;
		struct imap_fetch fetch;
		struct imap_store store;
		struct imap_batches batches;
		struct imap_metadata metadata;
		struct imap_notify notify;
		struct imap_acl acl;
		struct view quota_root;
		struct {
			struct urlauth_argument *at; /* imapd/urlauth.c */
			unsigned n;
		} urlauth;
		struct {
			struct imap_set set;
			struct view mailbox;
		} copy;
	};
};

void imap_command_init(struct imap_command *c);
void imap_command_finish(struct imap_command *c); /* frees; init before the next use */

#endif
