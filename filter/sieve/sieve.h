/* filter/sieve/sieve.h - the Sieve interpreter (RFC 5228).
 *
 * Script, message and envelope in, actions out: nothing here files, sends or stores anything.  A script is parsed once
 * (sieve_parse) and run for each message (sieve_run).  A run gets its input from a struct sieve_input and the callbacks
 * of a struct sieve_host, and produces a struct sieve_outcome.
 *
 * Everything is bounded by SIEVE_*_MAX (lib/base/limits.h): every run ends after a number of steps that is linear in
 * the message.  Blocks if the host's callbacks do, and in a node for the helper that reads bodies and charsets
 * (mime/isolation.h).  A parsed script is immutable, so several threads may run it at once. */
#ifndef FILTER_SIEVE_SIEVE_H
#define FILTER_SIEVE_SIEVE_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"
#include "lib/base/mem.h"

/* The extensions for `require`, separated by spaces: the SIEVE capability of ManageSieve (RFC 5804 1.7). */
extern const char *const sieve_extensions;
/* The methods of `notify`: the capability NOTIFY. */
extern const char *const sieve_notify_methods;

struct sieve_script;

/* Parses a script with any line endings.  Each byte that is invalid UTF-8 is read as Windows-1252, since old scripts
 * may mix both.  `text` may be freed afterwards.  FAIL_REFUSED: the script is invalid, and `why` says "line 3: …" for
 * its author.  Included scripts are not checked, since they may be uploaded later (RFC 6609 3.2). */
enum fail sieve_parse(struct view text, struct sieve_script **out, struct failure *why);
void sieve_script_destroy(struct sieve_script **s);

/* Checks whether sieve_parse would accept the script. */
enum fail sieve_check(struct view text, struct failure *why);

/* True if the script requires the extension "spamtest" or "spamtestplus". */
bool sieve_tests_spam(const struct sieve_script *s);

/* Reports each command that can send mail, whatever its conditions: "redirect" and "notify" with their recipient, which
 * is empty if it depends on variables, and "vacation" without one. */
void sieve_each_sending(const struct sieve_script *s, void (*each)(void *ctx, const char *command, struct view to),
			void *ctx);

/* Callbacks for a run.  A NULL callback counts as returning false.  Views passed in are valid during the call; views
 * returned must stay valid until sieve_run returns. */
struct sieve_host {
	/* True if the mailbox exists and can receive mail (RFC 5490 3.1).  `name` is UTF-8, with "/" as the hierarchy
	 * separator; INBOX is case-insensitive. */
	bool (*mailbox_exists)(struct sieve_host *h, struct view name);
	/* True if mailbox `name`, or any mailbox if `name` is empty, has a special use such as "\Junk" (RFC 8579 3). */
	bool (*special_use_exists)(struct sieve_host *h, struct view name, struct view use);
	/* Gets another personal script, or a global one (RFC 6609 3.2).  Returns false if there is none. */
	bool (*script)(struct sieve_host *h, struct view name, bool global, struct view *text);
	/* True if `id` is still remembered; see `remember` in struct sieve_outcome (RFC 7352). */
	bool (*was_seen)(struct sieve_host *h, struct view id);
	/* Returns the length of a local part without its detail (RFC 5233 4).  NULL: the first '+' ends it. */
	size_t (*user_len)(struct sieve_host *h, struct view local, struct view domain);
};

/* Any view may be empty if its value is unknown. */
struct sieve_input {
	struct view script_name;    /* under which `include` finds the script that is run */
	struct view message;        /* as received, with CRLF or LF */
	struct view from;           /* the envelope sender, without <>; empty: a bounce */
	struct view to;             /* the recipient, as given in RCPT */
	const struct view *also_to; /* further recipients with the same destination */
	size_t n_also_to;
	struct view alias_detail; /* that the target of an alias has added to `to` */
	struct view login;        /* the authenticated sender, if any: the envelope's "auth" */
	int64_t unix_s;           /* now */
	int zone_min;             /* the user's time zone, minutes east of UTC: for dates without a zone of their own */

	/* The user's addresses and aliases, "local@domain", primary first.  `vacation` replies only if the message
	 * names one of these or `to` (RFC 5230 4.5), and then from that address. */
	const struct view *addresses;
	size_t n_addresses;
	bool is_to_group; /* `to` is a group's address, and so not the user's own; needs `addresses` */

	int spam_percent; /* 0: certainly not spam, 100: certainly spam, -1: not tested (RFC 5235 2) */
	/* 0: not tested, 1: clean, 2: virus replaced, 3: virus cured, 4: possibly infected, 5: infected (RFC 5235
	 * 3.3) */
	int virus;

	/* "environment" (RFC 5183 4.1).  `host` and `domain` describe this node, `remote_…` the SMTP client.
	 * `location` defaults to "MTA", and `phase` to "during". */
	struct view host, domain, remote_host, remote_ip, location, phase, version;
};

enum sieve_action_kind {
	SIEVE_KEEP,     /* file into the default mailbox: header, flags */
	SIEVE_FILE,     /* file into `mailbox`: header, flags, special_use, create */
	SIEVE_REDIRECT, /* redirect to `to`, keeping the envelope sender: header */
	SIEVE_REJECT,   /* reject with `text`; no other action delivers the message */
	SIEVE_VACATION, /* auto-reply, at most once within `seconds`: sieve_compose, handle */
	SIEVE_NOTIFY,   /* send a notification to `to`: sieve_compose */
};

struct sieve_action {
	enum sieve_action_kind kind;
	unsigned line;     /* in the script; 0: implicit, as for the implicit keep */
	const void *block; /* equal for the commands of one block, and for those outside all blocks */

	/* KEEP, FILE, REDIRECT: the header after `editheader`, with the empty line.  It replaces the first `header_len`
	 * bytes (struct sieve_outcome).  at NULL: the message is unchanged. */
	struct view header;
	/* KEEP, FILE: system flags such as "\Seen", in IMAP's spelling, and keywords, without duplicates.  The caller
	 * must validate keywords (mailbox/message.h) and omit invalid ones. */
	const struct view *flags;
	size_t n_flags;
	/* FILE */
	struct view mailbox;     /* UTF-8, with "/" as the hierarchy separator */
	struct view special_use; /* such as "\Junk": a mailbox with this use overrides `mailbox`; or empty */
	bool create;             /* create a missing mailbox, with that special use; else the caller chooses */

	/* REJECT: for the reply 550 or a bounce; UTF-8, lines end in CRLF.  VACATION, NOTIFY: the body, likewise. */
	struct view text;

	/* REDIRECT, VACATION: one address.  NOTIFY: one or more, separated by ", ". */
	struct view to;
	/* VACATION: `to` without the tags that intermediate servers add and change daily.  Identifies a sender that was
	 * answered before. */
	struct view person;
	/* VACATION, NOTIFY: the From address, optionally with a display name, in UTF-8.  The envelope sender is
	 * null. */
	struct view from;
	struct view subject; /* UTF-8, on one line */

	/* VACATION; sieve_compose builds the whole message, as for NOTIFY. */
	bool is_mime;       /* `text` begins with MIME header fields and an empty line */
	struct view handle; /* with `person`, identifies equal replies; up to 64 KiB of any bytes, so hash it */
	int64_t seconds;    /* between equal replies to one sender; 0: every message is answered */

	/* NOTIFY: extra header fields that the script requests, each with CRLF; usually empty. */
	struct view fields;
};

/* An id for `duplicate` to store once the message is delivered. */
struct sieve_memory {
	struct view id;  /* any bytes, up to a header's length: hash it */
	int64_t seconds; /* from now on */
};

/* Allocated in the run's arena.  Without SIEVE_KEEP, _FILE, _REDIRECT or _REJECT, the message is discarded. */
struct sieve_outcome {
	const struct sieve_action *actions; /* in the order of the script */
	size_t n_actions;
	const struct sieve_memory *remember;
	size_t n_remember;
	const void *discard_block; /* where `discard` has run, as `block` of an action; NULL: it has not */
	size_t header_len;         /* bytes of the original header with its empty line: see `header` of an action */
	/* The script's error, worded for the user: "line 3: …"; class FAIL_NONE on success.  After an error, the only
	 * action is SIEVE_KEEP, and `remember` is empty.  FAIL_CORRUPT: helpers have failed on the message. */
	struct failure failure;
	/* Why a command was not carried out as written: distinct string literals, worded for the user. */
	const char *const *remarks;
	size_t n_remarks;
};

/* Runs the script for one message and one recipient.  `out` points into `arena`, the script and the input.  A script
 * that fails has an outcome, too. */
void sieve_run(const struct sieve_script *s, const struct sieve_input *in, struct sieve_host *host, struct arena *arena,
	       struct sieve_outcome *out);

/* Appends the complete message for a VACATION or NOTIFY action (RFC 5230 5, RFC 5436 2.7), with CRLF line endings.
 * `in` is the run's input; `message_id` is a new "<…@…>". */
void sieve_compose(const struct sieve_action *a, const struct sieve_input *in, struct view message_id, struct buf *out);

#endif
