/* conf/conf.h - the configuration file (man/posthorn.conf.5), read into a value that does not change.
 *
 * Every key has a default but `name`; a key that is not known and a value that makes no sense are errors that name file
 * and line.  A reload loads a second value and swaps it.  Paths that do not begin with '/' are relative to the file's
 * folder. */
#ifndef CONF_CONF_H
#define CONF_CONF_H

#include <stdbool.h>

#include "lib/base/fail.h"
#include "lib/base/log.h"
#include "lib/base/mem.h"
#include "lib/base/network.h"
#include "conf/conf_balancers.h"
#include "conf/conf_catalog.h"
#include "conf/conf_expiry.h"
#include "conf/conf_filters.h"
#include "conf/conf_hold.h"
#include "conf/conf_origins.h"
#include "conf/conf_client_policy.h"
#include "lib/net/address_guard.h"
#include "lib/net/dial.h"
#include "lib/net/listen.h"

#define CONF_PATH_DEFAULT "/etc/posthorn/posthorn.conf"
#define CONF_DATA_DEFAULT "/var/lib/posthorn"
#define CONF_UPLOADED_FILE "uploaded.pem" /* in the data folder */
#define CONF_ACME_FILE    "acme.pem" /* in the data folder */

/* Of struct listener. */
enum listener_kind {
	LISTEN_SMTP,
	LISTEN_LMTP,
	LISTEN_IMAP,
	LISTEN_IMAPS,
	LISTEN_PEERS,
	LISTEN_SUBMISSION,
	LISTEN_SUBMISSIONS,
	LISTEN_POP3,
	LISTEN_POP3S,
	LISTEN_SIEVE,
	LISTEN_HTTP,
	LISTEN_HTTPS,
	LISTENER_KINDS,
};

#define CONF_UNSET VIEW("-") /* in the store, the value of a key that is no longer set */

/* Stored settings (conf_store.h), in the order in which they apply. */
struct conf_lines {
	struct conf_line {
		struct view key; /* "limits-message-max" */
		struct view value;
		bool of_node; /* it is stored for this node alone */
	} *at;
	size_t n;
};

/* What the file sets a key to. */
struct conf_in_file {
	struct view value; /* as in conf_catalog.h */
	unsigned line;     /* the last that sets the key; 0: none does */
	bool adds;         /* the file only appends to the stored list, or to the default */
};

struct conf_paths {
	const char *const *at;
	unsigned n;
};

/* The section `ldap`.  A text that is not set is NULL. */
struct conf_ldap {
	const struct conf_ldap_server *servers; /* conf_ldap.h */
	unsigned n_servers;     /* 0: LDAP is not used */
	bool starttls, starttls_on_loopback; /* for ldap:// */
	const char *ca;         /* file of the servers' CA; NULL: the system trust store */
	const char *bind_dn;    /* NULL: searches are anonymous */
	const char *secret, *stored_secret; /* the file with its password; the password itself, from the store */
	const char *base, *group_base;
	const char *user_filter, *group_filter;
	const char *mail_attribute, *id_attribute;
	const char *const *alias_attributes;
	unsigned n_alias_attributes;
	int64_t interval_ms, timeout_ms, cache_ms;
};

struct conf {
	struct arena arena; /* holds the texts */
	unsigned refs;      /* atomically */
	const char *path;   /* of the file                                                           */
	struct view text;   /* of the file, as it was loaded                                         */
	struct conf_in_file *in_file; /* by the index of the key                                     */
	struct conf_lines skipped;    /* stored settings that are not in force; `value` says why     */
	const char *name;   /* this node's host name: greeting, EHLO, Received, commits, certificate */
	const char *client_host; /* one name for all servers, in lowercase ASCII; NULL: there is none */
	const char *data;   /* the data folder                                                       */
	bool data_set;      /* by the file; else it is CONF_DATA_DEFAULT                             */
	const char *user;   /* who to become when started as root                                    */
	bool is_confined;   /* main/confinement.h                                                    */
	struct conf_paths confine_read, confine_write; /* further paths that a confined node may use */
	struct listener *listeners;
	unsigned n_listeners;
	const char *tls_certificate, *tls_key;
	bool has_own_certificate; /* that `init` made */
	bool has_configured_certificate; /* the file names one */
	const char *own_certificate, *own_key, *uploaded_file; /* in the data folder; each may be missing */
	const char *acme_contact;            /* mail address, or "": an authority gives the certificate; NULL: it does not */
	const char *const *acme_names;       /* other names that the certificate is for, besides `name`              */
	unsigned n_acme_names;
	bool acme_dns;                       /* the dns-01 challenge is used where the zone has a provider           */
	const char *acme_server;             /* its URL                                                              */
	const char *acme_authority;          /* file of the CA that its own certificate is of; NULL: the machine's   */
	const char *acme_eab_id;             /* key identifier for external account binding; NULL: none              */
	const char *acme_eab_key;            /* file with its MAC key                                                */
	const char *acme_file;               /* where that certificate and its key are                               */
	enum log_level log;
	bool log_json;
	unsigned workers;   /* threads with a loop; one a core unless set                            */
	unsigned history;   /* commits of a user that are kept                                       */
	size_t pack_size;    /* bytes; 0: the store's default                                        */
	size_t journal_size; /* the same                                                             */
	size_t message_max; /* octets                                                                */
	unsigned connections_max, connections_address_max;
	unsigned recipients_max, errors_max; /* of an SMTP transaction; of a session                                */
	size_t memory_max;                   /* octets that all messages under way may hold together                  */
	unsigned copies;                     /* nodes that have a change before it is acknowledged, if that many are up */
	int64_t writer_patience_ms;          /* how long another node is asked for UIDs before we give them ourselves  */
	int64_t keep_deleted_s;              /* how long deleted mail can be had back; 0: not at all                   */
	struct expiry expiry;                /* mail in some mailboxes goes after a time                               */
	unsigned recipients_hour; /* outside, that a user may write to                                              */
	unsigned recipients_day;  /* the same; 0: no limit                                                          */
	int64_t undo_ms;                     /* so long what is sent can be taken back first                           */
	int64_t takeover_s;                  /* after so long another node sends what one has that is gone; INT64_MAX: never */
	enum dial_versions outbound_ip;      /* IP versions for mail to other servers */
	const char *const *resolvers;        /* DNS servers, as net/dns.h takes them; none: those of the machine */
	unsigned n_resolvers;
	const char *oauth_introspection;     /* URL that says whose an access token is (RFC 7662); NULL: none are taken */
	const char *oauth_client, *oauth_secret; /* the node's name there, and the file with its password; or NULL   */
	const char *oauth_stored_secret;     /* the password itself, from the store; or NULL                         */
	const char *oauth_scope;             /* that a token must have; NULL: any will do                            */
	const char *oauth_field;             /* of the answer, that has the user                                    */
	const char *oauth_issuer;            /* of the OpenID provider; NULL: none */
	const char *oauth_jwks;              /* URL of its keys; NULL: by discovery */
	const char *const *oauth_audiences;  /* access tokens for one of these are verified by those keys */
	unsigned n_oauth_audiences;
	const char *oauth_label;             /* the provider's name on the login page; or NULL */
	const char *oauth_login_field;       /* the claim that has the user in single sign-on; NULL: automatic */
	const char *oauth_ca;                /* file of the provider's CA; NULL: the system trust store */
	bool oauth_trusts_second_factor;     /* single sign-on replaces a user's second factor too */
	bool judge;                          /* who sent what comes in is looked at (intake/arrival.h) … */
	struct network *trusted;             /* … but not what comes from these                                     */
	unsigned n_trusted;
	const char *const *trusted_sealers;  /* domains whose ARC seals count against a DMARC failure; ASCII */
	unsigned n_trusted_sealers;
	bool arc_seal;                       /* forwarded mail gets an ARC set */
	struct network *proxies;             /* that say for whom they ask (httpd/httpd.h) */
	unsigned n_proxies;
	struct conf_balancers balancers;     /* that speak the PROXY protocol */
	struct network *monitors;            /* that may see /metrics, besides this machine */
	unsigned n_monitors;
	struct conf_origins origins;         /* whose scripts may use JMAP */
	const char *passkey_domain;          /* the WebAuthn relying party ID; NULL: from the page's host name */
	const char *const *passkey_hosts;    /* hosts of the login page, besides the nodes' names */
	unsigned n_passkey_hosts;
	unsigned password_min;               /* characters of a new password; 0: not set (services/credentials/password_policy.h) */
	struct address_guard outbound_guard; /* for requests to URLs that users or senders choose */
	struct conf_filters filters;
	struct conf_ldap ldap;
	size_t peer_memory;                  /* octets of changes held for one peer that lags                          */
	struct hold_policy hold;             /* the bodies that a thin node keeps                                      */
	struct conf_strangers strangers;
	int64_t trace_keep_s;                /* how long entries of the message trace are kept; 0: none are stored     */
	size_t trace_size;                   /* bytes of its files                                                     */
	const char *const *health_ignored;   /* names of health checks that are switched off */
	unsigned n_health_ignored;
	bool learn;                          /* words are judged, too (intake/learning.h)                                */
	bool send_dmarc_reports, send_tls_reports;
	bool forward_junk;                   /* mail scored as Junk is forwarded to other domains, too                   */
	bool has_own_laptops;                /* users may invite their own laptops */
	const char *recipient_delimiter;     /* for subaddress_set_delimiters */
};

/* Blocks on disk.  FAIL_NOTFOUND: no such file.  FAIL_REFUSED: `why` says "FILE:LINE: …", of the first error. */
FAIL_CHECK enum fail conf_load(const char *path, struct conf **out, struct failure *why);
/* Returns a new configuration: the defaults, then `stored`, then the file as `file` has loaded it.  The file is not read
 * again.  A line that is unknown, invalid or at odds with the file is skipped. */
struct conf *conf_with_stored(const struct conf *file, const struct conf_lines *stored);
/* Returns the defaults and the valid lines of `stored` without any file: only keys that can be stored have values. */
struct conf *conf_of_stored(const struct conf_lines *stored);
/* True if the file decides the key, such as "keep_deleted", whatever is stored. */
bool conf_file_decides(const struct conf *conf, const char *key);
/* Returns the host name that mail clients are given: `client_host`, or else the node's own. */
const char *conf_client_host(const struct conf *conf);
/* Appends the OAuth client secret, if there is one.  Blocks on disk.  FAIL_LATER: its file cannot be read. */
FAIL_CHECK enum fail conf_oauth_secret(const struct conf *conf, struct buf *out, struct failure *why);
struct conf *conf_ref(struct conf *c);
void conf_unref(struct conf **c);

/* Those of a kind stand together: the first of `n`. */
const struct listener *conf_listeners(const struct conf *conf, enum listener_kind k, unsigned *n);

const char *listener_kind_name(enum listener_kind k); /* as in the file: "smtp", "lmtp" … */

/* Reads "50M", "8192", "25 MB": K, M and G, also with B or iB, are powers of 1024.  False: not a size, or past `max`. */
bool conf_size(const char *text, size_t max, size_t *out);
/* Reads "address:port", "[address]:port" or "unix:/path" into `out` but for its text and kind. */
bool conf_address(const char *text, struct listener *out);
/* "192.0.2.1" or "[2001:db8::1]", with that port.  False: it is neither. */
bool conf_ip_address(struct view host, uint16_t port, struct listener *out);

/* These look at the data folder as it is now.  True if the node is to use `uploaded_file` (node/tls/certificate_upload.h). */
bool conf_has_uploaded_certificate(const struct conf *c);
/* Finds the files to use if no certificate is configured or uploaded: that from ACME, or the self-signed one. */
void conf_automatic_certificate(const struct conf *c, const char **certificate, const char **key);

#endif
