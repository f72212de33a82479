/* base/limits.h - bounds on what comes from outside that several folders share, with unit and source. */
#ifndef BASE_LIMITS_H
#define BASE_LIMITS_H

/* Messages and mailboxes */
#define MESSAGE_LEN_MAX          (64u << 20) /* octets; ours, the highest `message_max` that may be configured    */
#define MESSAGE_LEN_DEFAULT      (50u << 20) /* octets; ours, as Postfix and Dovecot are often set                */
#define MAILBOX_NAME_MAX         1000u       /* octets of UTF-8; ours                                             */
#define MAILBOX_DEPTH_MAX        64u         /* levels of hierarchy; ours                                         */
#define MAILBOXES_MAX            20000u      /* a user may make; ours                                             */
#define HOME_ENTRIES_MAX         80000u      /* a user may have, when full homes were joined; ours                */
#define KEYWORD_LEN_MAX          255u        /* octets; ours                                                      */
#define KEYWORDS_MESSAGE_MAX     128u        /* keywords on one message; ours                                     */
#define KEYWORDS_MAILBOX_MAX     4096u       /* different ones in a mailbox; ours                                 */
#define UID_LAST                 0xfffffffeu /* RFC 9051 9: nz-number; the top one is left free for uidnext       */
#define USER_NAME_MAX            320u        /* octets; RFC 5321 4.5.3.1: 64 "@" 255                              */
#define USER_LOGIN_MAX           641u        /* octets; USER*WHO, two names of users (mailbox/users/delegates.h)          */
#define PASSWORD_MAX             512u        /* octets; ours                                                      */
#define SETTING_LEN_MAX          4096u       /* octets of one setting; ours                                       */
#define SUBSCRIPTIONS_MAX        20000u      /* a user; ours                                                      */
#define HOME_TABLES_MAX          64u         /* a user; ours                                                      */
#define TABLE_NAME_MAX           64u         /* octets, with the dot; ours                                        */
#define RECORD_NAME_MAX          1000u       /* octets of UTF-8, of a record in a user's table; ours              */
#define TABLE_ADDED_MAX          4096u       /* records that changes may add to one table; ours                   */
#define TABLE_RECORDS_MAX        16384u      /* of one table; ours: four times what a change may make, for joins  */
#define DELETED_MAILBOXES_MAX    4096u       /* of one user that are kept; ours: four times what a change may keep, for joins  */
#define JOINS_KEPT_MAX           64u         /* names of joins that a state knows as its ancestors; ours          */
#define ABSORBED_MAX             4096u       /* mailboxes that became part of another; ours                       */

/* Mail of other servers, for moving in */
#define MOVING_LIST_MAX          (1u << 30)  /* octets of a list of UIDs or keywords; ours: ten million messages  */

/* What the spam filter learns from a message */
#define FEATURES_MAX             16384u      /* words and pairs of words; ours                                    */
#define FEATURES_HEADER_MAX      4096u       /* of these, in the header; ours                                     */
#define FEATURES_TEXT_MAX        (64u << 10) /* octets of text, encoded; ours                                     */
#define FEATURES_FIELD_MAX       2048u       /* octets of one field, decoded; ours                                */

/* Objects in the store */
#define OBJECT_LEN_MAX           (72u << 20) /* octets; ours: a message with its trace headers                    */
#define TREE_LEN_MAX             (16u << 20) /* octets; ours                                                      */
#define COMMIT_LEN_MAX           (64u << 10) /* octets; ours                                                      */
#define REF_NAME_MAX             1023u       /* octets; ours                                                      */
#define PACKS_MAX                8u          /* small packs before they are merged; each is an open file          */

/* SMTP and LMTP */
#define SMTP_COMMAND_LINE_MAX    512u        /* octets with CRLF; RFC 5321 4.5.3.1.4 …                            */
#define SMTP_EXTENSION_ROOM      1500u       /* … and what the extensions add to it (SIZE, DSN, AUTH, SMTPUTF8)    */
#define SMTP_AUTH_LINE_MAX       12288u      /* the same where people log in; RFC 4954 4                          */
#define SMTP_PATH_MAX            256u        /* octets; RFC 5321 4.5.3.1.3                                        */
#define SMTP_LOCAL_PART_MAX      64u         /* octets; RFC 5321 4.5.3.1.1                                        */
#define SMTP_DOMAIN_MAX          255u        /* octets; RFC 5321 4.5.3.1.2                                        */
#define SMTP_RECIPIENTS_MAX      1000u       /* RFC 5321 4.5.3.1.8 asks for 100 at least                          */
#define SMTP_MAILBOXES_MAX       2000u       /* that the recipients of one message lead to, by aliases; ours      */
#define SMTP_RECEIVED_MAX        100u        /* Received fields; RFC 5321 6.3                                     */
#define SMTP_ERRORS_MAX          20u         /* bad commands in a session, as Postfix's hard limit                */
#define SMTP_COMMAND_TIMEOUT_MS  300000u     /* RFC 5321 4.5.3.2.7                                                */
#define SMTP_DATA_TIMEOUT_MS     180000u     /* between blocks; RFC 5321 4.5.3.2.5                                */
#define SMTP_DATA_REPLY_TIMEOUT_MS 120000u   /* of a server, to DATA; RFC 5321 4.5.3.2.4                          */
#define SMTP_DOT_TIMEOUT_MS      600000u     /* of a server, to the final dot; RFC 5321 4.5.3.2.6                 */
#define SMTP_JUNK_MAX            100u        /* NOOP, RSET, VRFY and such before they count as errors; as Postfix  */
#define SMTP_REFUSALS_MAX        100u        /* refused recipients between two accepted messages; ours            */
#define SMTP_DROPPED_TIMES       4u          /* largest messages' octets that are read only to be dropped; ours   */
#define SMTP_DATA_GRACE_MS       300000u     /* a message may take this long, and a second longer …               */
#define SMTP_DATA_RATE_MIN       128u        /* … for every so many octets; ours                                  */
#define SMTP_ROOM_STEP_MIN       16384u      /* octets of memory asked for at a time, …                           */
#define SMTP_ROOM_STEP_MAX       (1u << 20)  /* … at most; ours                                                   */
#define SMTP_OUT_HIGH            16384u      /* octets of replies held for a client that reads slowly; ours       */
#define SMTP_REPLY_MAX           1024u       /* octets of one reply with all its lines; ours                      */
#define SMTP_HOLD_MAX_S          31536000u   /* seconds that mail may be sent later; ours: a year                   */
#define SMTP_ENVID_MAX           100u        /* characters of ENVID; RFC 3461 4.4                                 */
#define SMTP_ORCPT_MAX           500u        /* characters of ORCPT; RFC 3461 4.2                                 */
#define SMTP_CLIENT_AHEAD_MAX    64u         /* commands that we send before their replies are here; ours         */
#define SMTP_CLIENT_OUT_HIGH     65536u      /* octets that we hold for a server before they are sent; ours       */
#define SMTP_CLIENT_OUT_MAX      (2 * SMTP_CLIENT_OUT_HIGH) /* octets: the same, dots that are stuffed, and a line */
#define SMTP_CLIENT_SECRET_MAX   4096u       /* octets of a relay's user and password together; ours              */
#define SMTP_CLIENT_LINE_MAX     1024u       /* octets of one line of a reply that are looked at; ours, RFC 5321 4.5.3.1.5 has 512 */
#define SMTP_CLIENT_REPLY_MAX    65536u      /* octets of one reply with all its lines; ours                      */

/* IMAP */
#define IMAP_LINE_MAX            (1u << 20)  /* octets of a command less its literals: 90,000 UIDs; Thunderbird names each that is selected */
#define IMAP_LITERAL_MAX         65536u      /* octets, outside APPEND; ours                                      */
#define IMAP_TAG_MAX             128u        /* octets; ours                                                      */
#define IMAP_LITERAL_LOGIN_MAX   4096u       /* octets, before authentication; ours                               */
#define IMAP_COMMAND_LOGIN_MAX   65536u      /* octets of a command with its literals, before authentication; ours */
#define IMAP_COMMAND_MAX         (1u << 20)  /* octets of a command with its literals, less APPEND's; ours        */
#define IMAP_SKIP_MAX            (1u << 20)  /* octets of a refused literal that are read away; ours              */
#define IMAP_NAMES_MAX           (1u << 19)  /* of header fields or patterns in one list: one for two octets of a line */
#define IMAP_PART_DEPTH_MAX      64u         /* numbers of one section, as deep as MIME is looked into; ours      */
#define IMAP_SET_RANGES_MAX      (1u << 18)  /* ranges in one set: a line has room for fewer that differ          */
#define IMAP_SEARCH_KEYS_MAX     (1u << 18)  /* in one search: one for each four octets of a line                 */
#define IMAP_FETCH_ITEMS_MAX     4096u       /* in one fetch: header and body of each part that a message may have */
#define RECENT_RANGES_MAX        256u        /* of UIDs that are recent to a session; ours                         */
#define RECENT_MAILBOXES_MAX     4096u       /* a user's, of which it is known what is recent; ours               */
#define VISITS_MAX               1000u       /* other users whose mailboxes one connection looks at; ours          */
#define IMAP_VANISHED_LINE_MAX   8000u       /* octets of one VANISHED, or little more; ours, after RFC 7162 4    */
#define RESYNC_BEYOND_MAX        (1u << 20)  /* UIDs from UIDNEXT on that a client may know from elsewhere; ours  */
#define IMAP_BAD_COMMANDS_MAX    20u         /* in a row, then BYE; ours                                          */
#define IMAP_IDLE_TIMEOUT_MS     1860000u    /* RFC 9051 5.4: 30 minutes at least                                 */
#define IMAP_LOGIN_TIMEOUT_MS    180000u     /* before authentication; ours                                       */
#define IMAP_OUT_HIGH            262144u     /* octets of output held for a client that reads slowly; ours        */

/* POP3 */
#define POP_LINE_MAX             12288u      /* octets; RFC 5034 4, for AUTH; RFC 2449 4 has 255 for others      */
#define POP_BAD_COMMANDS_MAX     20u         /* in a row, then the connection ends; ours                          */
#define POP_IDLE_TIMEOUT_MS      600000u     /* RFC 1939 3: 10 minutes at least                                   */
#define POP_LOGIN_TIMEOUT_MS     180000u     /* before authentication; ours                                       */
#define POP_OUT_HIGH             262144u     /* octets of output held for a client that reads slowly; ours        */

/* MIME */
#define MIME_DEPTH_MAX           64u         /* nested parts; ours                                                */
#define MIME_PARTS_MAX           2000u       /* parts of a message; ours                                          */
#define MIME_HEADER_MAX          (256u << 10) /* octets of one part's header that are looked into; ours           */
#define MIME_WORD_MAX            4096u       /* octets of an encoded word; ours: few keep to the 75 of RFC 2047 2 */
#define MIME_ADDRESSES_MAX       2000u       /* addresses of one field that an envelope shows; ours               */
#define MIME_SUBJECT_MAX         2048u       /* octets of a Subject that lists look at; ours                    */
#define MIME_TEXT_MAX            (16u << 20) /* octets of one part decoded for SEARCH; ours                       */
#define MIME_PARAMS_MAX          128u        /* parameters of one field; ours                                     */
#define MIME_SUMMARY_MAX         (4u << 20)  /* octets; ours: past it, a message is shown as one part             */

/* Sieve */
#define SIEVE_SCRIPTS_MAX        16u         /* of one user; ours                                                 */
#define SIEVE_NAME_MAX           512u        /* octets of a script's name: 128 characters; RFC 5804 1.6           */
#define SIEVE_SEEN_MAX           512u        /* things that scripts remember, in each of 16 records; ours         */
#define SIEVE_REMEMBERED_MAX     16u         /* of them for one message; ours                                     */
#define SIEVE_LINE_MAX           16384u      /* octets of a command of ManageSieve less its script; ours: AUTHENTICATE has the longest */
#define SIEVE_WORD_LOGIN_MAX     12288u      /* octets of one string before the login: a token in base64; ours    */
#define SIEVE_SKIP_MAX           (16u << 20) /* octets of a script that is too long, which are read away; ours    */
#define SIEVE_BAD_COMMANDS_MAX   20u         /* in a row, then BYE; ours                                          */
#define SIEVE_IDLE_TIMEOUT_MS    1860000u    /* RFC 5804 1.2: 30 minutes at least                                 */
#define SIEVE_LOGIN_TIMEOUT_MS   180000u     /* before authentication; ours                                       */
#define SIEVE_OUT_HIGH           131072u     /* octets of output held for a client that reads slowly; ours        */
#define SIEVE_SCRIPT_MAX         (1u << 20)  /* octets; as in Pigeonhole                                          */
#define SIEVE_DEPTH_MAX          32u         /* blocks, tests and included scripts in each other; ours; RFC 5228 2.10.5 asks for 15 */
#define SIEVE_STEPS_MAX          10000000u   /* of one run on a small message, each about 10 ns: a command, or 64 octets compared; ours */
#define SIEVE_MEMORY_MAX         (48u << 20) /* octets that one run may use besides the decoded body; ours        */
#define SIEVE_VARIABLES_MAX      256u        /* of one script; RFC 5229 6 asks for 128                            */
#define SIEVE_VARIABLE_NAME_MAX  64u         /* octets; RFC 5229 6 asks for 32                                    */
#define SIEVE_VARIABLE_MAX       16384u      /* octets of a value; RFC 5229 6 asks for 4,000 characters           */
#define SIEVE_REGEX_MAX          16384u      /* octets, and steps of its program; ours                            */
#define SIEVE_INCLUDES_MAX       100u        /* in one run; ours                                                  */
#define SIEVE_ACTIONS_MAX        64u         /* with one message; ours                                            */
#define SIEVE_REDIRECTS_MAX      16u         /* of one message; ours                                              */
#define SIEVE_NOTIFIES_MAX       8u          /* addresses that hear of one message; ours                          */
#define SIEVE_FIELDS_MAX         2000u       /* of a header that scripts see; ours                                */
#define SIEVE_SUBJECT_MAX        1000u       /* octets of a Subject that is repeated in an answer; ours           */
#define SIEVE_VACATION_MIN_S     86400u      /* between two answers, unless seconds are asked for; RFC 5230 4.1   */
#define SIEVE_VACATION_MAX_S     (365u * 86400u) /* RFC 5230 4.1 asks for 30 days                                 */
#define SIEVE_DUPLICATE_MAX_S    (90u * 86400u) /* how long an id may be remembered; RFC 7352 3.3                 */

/* HTTP */
#define HTTP_LINE_MAX            8192u       /* octets of a request's first line; RFC 9112 3 asks for 8,000        */
#define HTTP_HEAD_MAX            32768u      /* octets of a request's head, with that line; ours                  */
#define HTTP_FIELDS_MAX          100u        /* of a request; ours                                                */
#define HTTP_CHUNK_LINE_MAX      256u        /* octets of the line before a chunk, with extensions; ours          */
#define HTTP_TRAILER_MAX         8192u       /* octets behind the last chunk, which are read away; ours           */
#define HTTP_DROPPED_MAX         (8u << 20)  /* octets of a body that nobody wants, which are read away; ours     */
#define HTTP_OUT_HIGH            131072u     /* octets of output held for a client that reads slowly; ours        */
#define HTTP_HELD_MAX            (1u << 20)  /* octets of a stream that wait for such a client; ours              */
#define HTTP_STREAMS_MAX         100u        /* requests at once on a connection of HTTP/2; RFC 9113 6.5.2 asks for so many */
#define HTTP_WINDOW              (256u << 10) /* octets of a body that HTTP/2 sends ahead, …                      */
#define HTTP_WINDOWS             (1u << 20)  /* … and of all bodies of a connection; ours                         */
#define HTTP_IDLE_TIMEOUT_MS     75000u      /* between requests; ours, as nginx                                  */
#define HTTP_HEAD_TIMEOUT_MS     30000u      /* for all of a head; ours                                           */
#define HTTP_BODY_GRACE_MS       60000u      /* a body may take this long, and a second longer …                  */
#define HTTP_BODY_RATE_MIN       1024u       /* … for every so many octets; ours                                  */

/* Filters outside of Posthorn */
#define FILTER_EDITS_MAX         256u        /* changes to one message's header by one filter; ours               */
#define FILTER_HEADER_MAX        (1u << 20)  /* octets of a header that filters can change; ours                  */
#define FILTER_FIELD_NAME_MAX    255u        /* octets; ours                                                      */
#define FILTER_WORDS_MAX         400u        /* octets of what a filter says to the sender; ours                  */
#define MILTER_REPLY_MAX         (1u << 20)  /* octets; ours: milters send 65,536 at once                         */
#define MILTER_TIMES             5u          /* as long as others a milter may take that asks for more time; ours */
#define RSPAMD_ANSWER_MAX        (4u << 20)  /* octets; ours                                                      */
#define LESSONS_WAITING_MAX      256u        /* moves that rspamd has yet to learn from, …                        */
#define LESSON_MESSAGES_MAX      1000u       /* … and messages of each; ours                                      */

/* Between peers */
#define WIRE_FRAME_MAX           ((1u << 20) + (64u << 10)) /* octets past a frame's length; ours: a blob and an op around it */
#define WIRE_BLOB_MAX            (512u << 10) /* octets of a message that travels within an op; ours              */
#define WIRE_PIECE_MAX           (512u << 10) /* octets of one piece of an object; ours                           */
#define WIRE_INFLATED_MAX        (4u << 20)  /* octets of blobs and pieces of one frame; ours: deflate may shrink 1,000 times */
#define WIRE_REFS_MAX            65536u      /* users that a link knows by number, each direction; ours           */
#define WIRE_NODES_MAX           1024u       /* nodes that it knows so; ours                                      */
#define WIRE_RING_BLOBS          64u         /* blobs that passed and are told by number, …                       */
#define WIRE_RING_BLOB_MAX       (256u << 10) /* … octets of each, …                                              */
#define WIRE_RING_MAX            (1u << 20)  /* … and of all; for each link; ours                                 */
#define WIRE_MESSAGES_MAX        4096u       /* messages that one op brings; ours                                 */
#define WIRE_STEPS_MAX           4096u       /* in one frame; ours                                                */
#define WIRE_WANTS_MAX           4096u       /* in one frame; ours                                                */
#define WIRE_LANE_MAX            ((1u << 18) - 1) /* the highest lane that version 2 can name                      */
#define WIRE_LANES_MAX           256u        /* lanes that one peer may reach; ours                               */
#define PEERS_MAX                63u         /* links of a node: masks have a bit for each; ours                  */
#define PEER_OUT_MAX_DEFAULT     (16u << 20) /* octets that wait to be sent to one peer; ours                     */
#define PEER_WANTS_MAX           16384u      /* objects that a peer may want at once; ours                        */
#define PEER_HELLO_MS            10000       /* for the first message; ours                                       */
#define PEER_CLOCK_S             120         /* between two nodes' clocks: more, and a person is told; ours */
#define PEER_PING_MS             45000       /* between signs of life of an idle link: the side that dialled pings */
#define PEER_ANSWER_MS           15000       /* nothing came for so long while an answer is owed: it is dead …    */
#define PEER_SILENT_MS           120000      /* … or in any case; ours                                            */
#define TRAIL_ENTRIES_MAX        1024u       /* steps of one user that are kept, …                                */
#define TRAIL_OCTETS_MAX         (4u << 20)  /* … octets of them, …                                               */
#define TRAIL_HAD_OCTETS_MAX     (128u << 10) /* … or if all linked peers have them, …                            */
#define TRAIL_HOMES_MAX          6u          /* … and newest states, in any case; ours                            */
#define REPLICA_BATCH_MAX        (640u << 10) /* octets of ops in one STEPS; ours                                 */
#define FETCH_LEN_MAX            (96u << 20) /* octets of trees of one state, held while it is fetched: they go into one segment */
#define FETCH_HELD_MAX           (32u << 20) /* … past so many, those that name no trees go there ahead of the others, …      */
#define FETCH_AHEAD_MAX          (UINT64_C(1) << 30) /* … and that many at most: ten million messages; ours       */
#define FETCH_SMALL_MAX          (8u << 20)  /* octets of messages that are fetched before it is taken in; ours   */
#define FETCH_PLACES_MAX         (1u << 20)  /* trees and small texts of one state that wait to be looked at …    */
#define FETCH_LOOKED_MAX         (1u << 23)  /* … and that were, by their length: one tree may be named from many places; ours */
#define NEED_HELD_MAX            (64u << 20) /* octets of parts of objects that are lacking here, of one link; ours */
#define NEED_SILENT_MS           10000       /* nothing came for so long: nobody has what is needed; ours         */
#define NODE_NAME_MAX            255u        /* octets; ours: most are host names                                 */
#define FACT_SUBJECT_MAX         40u         /* octets that say what a fact told in passing is about; ours        */
#define FACT_TEXT_MAX            40u         /* octets that it says; ours                                         */
#define FACTS_MAX                16384u      /* such facts of one kind that a node remembers: 4 MiB; ours         */
#define FACTS_OF_LIMITED_MAX     128u        /* label keys accepted from one limited node: two years of them; ours */
#define FACTS_FRAME_MAX          (32u << 10) /* octets of them in one frame; ours                                 */
#define FACTS_AHEAD_MAX          (256u << 10) /* … and while so many wait to be sent to a peer, it is told none; ours */
#define FACT_LIFE_MAX_S          (400 * 86400) /* seconds; ours                                                   */
#define ADDRESS_LISTS_MAX        16u         /* that are asked about each client; ours                            */
#define OP_NOTE_MAX              1024u       /* octets; ours                                                      */

/* The node */
#define CONNECTIONS_MAX          200000u     /* all listeners together; ours                                      */
#define LOGIN_DELAY_MAX_MS       16000u      /* after failed logins from an address; ours                         */
#define LOGIN_REFUSED_MS         2000u       /* a password that was wrong there before; ours                         */
#define LOGINS_WAITING_MAX       256u        /* logins from an address that wait for their turn, …                */
#define LOGIN_WAIT_MAX_MS        20000u      /* … and how long; ours                                              */
#define STORE_HELD_MS            2000        /* a store that another process has open is tried again for so long; ours */
#define LOG_WAITING_MAX          (1u << 20)  /* octets of log that nobody has read yet; what Linux lets a pipe hold  */
#define LOG_LAST_S               10u         /* for the last lines to be read, when the process ends; ours           */
#define AGE_HEADER_MAX           8192u       /* octets; ours: room for 60 keys                                    */
#define CONTROL_REQUEST_MAX      (2u << 20)  /* octets; ours: a Sieve script in JSON                              */
#define API_REQUEST_MAX          (2u << 20)  /* octets that a page sends: a Sieve script has the most; ours       */
#define JMAP_REQUEST_MAX         (10u << 20) /* octets of a request of JMAP; ours                                */
#define JMAP_REQUESTS_MAX        4u          /* of a person at once; ours                                         */
#define API_ANSWER_MAX           (16u << 20) /* octets that a command may say to a page; ours                     */
#define API_WORDS_MAX            1100u       /* of a command that a page runs; ours                               */
#define API_COMMANDS_OF_ONE_MAX  4u          /* that one user's pages run at once; ours                           */
#define PURGE_MAX                4096u       /* messages in one purge; ours: they fit a record                     */
#define ALIAS_TARGETS_MAX        1000u       /* of one alias; ours                                                */
#define RECORD_LEN_MAX           (512u << 10) /* octets of one record; ours: an alias with 1,000 targets        */

#endif
