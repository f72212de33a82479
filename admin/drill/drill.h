/* admin/drill/drill.h - `cluster drill`: predicts what the loss of each server would break (docs/failover.md).
 *
 * A drill first observes: it asks each server about itself (servers.c), looks up the names that senders and clients use
 * (names.c), and has every server connect to their ports (ports.c).  It then judges each loss (loss.c), and compares
 * the copies of each account (accounts.c).  The findings go straight into the JSON that the command prints.
 *
 * (D1) Nothing is stored, and no mail is sent.
 * (D2) A check that fails to run is an error.  What no check can show is assumed to work, with a warning.
 *
 * The steps block. */
#ifndef ADMIN_DRILL_DRILL_H
#define ADMIN_DRILL_DRILL_H

#include "admin/command_table.h"
#include "lib/dnscheck/zone.h"
#include "replicate/cluster/abilities.h"

/* What a loss can break. */
enum drill_area { DRILL_RECEIVE, DRILL_READ, DRILL_SEND, DRILL_COPIES, DRILL_AREAS };

struct drill_server {
	struct directory_node node;
	const char *name; /* in ASCII */
	bool is_down;     /* it does not answer, or accepts no mail */
	bool is_excused;  /* it cannot reach port 25 of the only other server, which may be the one at fault */
	json_t *facts;    /* its answer to task_drill_server; if it gave none, that of this node */
	json_t *checks;   /* its port_check of each of the drill's ports; NULL: it made none */
	json_t *sending;  /* a section with what keeps it from sending */
	struct zone_addresses addresses;
	struct abilities abilities;
	enum zone_fitness fitness[ZONE_ROLES]; /* what it is not fit for is a fact, and no finding */
	json_t *loss[DRILL_AREAS];             /* sections of the report */
};

/* A service at one address of a name. */
struct drill_port {
	const char *name, *service, *address_text;
	struct view address;
	unsigned number;
	enum drill_area area;

	bool is_open;
	const char *certificate;          /* what is wrong with it; "": nothing */
	const struct drill_server *owner; /* the address is lost with this server; or NULL */
	bool is_balanced;                 /* the address leads to any server that runs */
};

struct drill_domain {
	struct view name, ascii;
	bool enforces_sts;
	const char **mx; /* host names; none: its inbound mail is not judged */
	size_t n_mx;
};

struct drill {
	struct command_ctx *ctx;
	struct directory *directory;
	struct conf *conf;
	struct arena arena;
	uint64_t listed_max; /* of those whom a finding affects */
	json_t *report;      /* a section with the findings that concern no particular loss */

	struct zone_facts hosts;      /* as from dns_check_find_hosts; no hosts if no server has a full name */
	struct drill_server *servers; /* by name */
	size_t n_servers;
	struct drill_domain *domains;
	size_t n_domains;
	struct drill_port *ports; /* on the heap */
	size_t n_ports, ports_room;
	bool is_dns_silent;
};

/* NOLINTBEGIN(bugprone-macro-parentheses): the second argument is declared */
#define DRILL_EACH_SERVER(d, s) for (struct drill_server *s = (d)->servers; s < (d)->servers + (d)->n_servers; s++)
#define DRILL_EACH_PORT(d, p)   for (const struct drill_port *p = (d)->ports; p && p < (d)->ports + (d)->n_ports; p++)
/* NOLINTEND(bugprone-macro-parentheses) */

/* True if `s` would be working after the loss. */
static inline bool drill_survives(const struct drill_server *s, const struct drill_server *lost)
{
	return s != lost && !s->is_down;
}

static inline bool drill_has_survivor(const struct drill *d, const struct drill_server *lost)
{
	DRILL_EACH_SERVER(d, s) {
		if (drill_survives(s, lost))
			return true;
	}
	return false;
}

/* The steps, in their order. */
void drill_ask_servers(struct drill *d);
void drill_look_up_names(struct drill *d);
void drill_check_ports(struct drill *d);
void drill_judge_loss(struct drill *d, const struct drill_server *lost);
void drill_compare_accounts(struct drill *d);

/* Servers (servers.c). --------------------------------------------------------------------------------------------- */

/* Runs a task on a server, which may be this node, and returns the answer.  NULL: the server is down, or has
 * not answered; that is reported, and it counts as down from then on. */
json_t *drill_call(struct drill *d, struct drill_server *s, const char *task, json_t *request);
/* Returns the name that the server gives to mail clients. */
const char *drill_client_host(const struct drill_server *s);
/* Returns the server's port for the service; 0: it has none. */
unsigned drill_port_number(const struct drill_server *s, const char *service);

/* Findings (findings.c).  A *section* is an object with `ok` and `findings`. ------------------------------------- */

#define DRILL_FIX_MX          "give each server an MX record, and open its port 25"
#define DRILL_FIX_DNS         "check the resolver and the name servers"
#define DRILL_FIX_DOWN        "restart or reconnect that server; remove it only if its data is lost"
#define DRILL_FIX_ALONE       "add a second server"
#define DRILL_FIX_REACHABLE   "add a second server that can be reached from the Internet"
#define DRILL_FIX_CERTIFICATE "give that server a valid certificate for the name"

json_t *drill_section_create(void);
/* These add a finding, unless the section has it already, and lend it.  An error clears `ok`. */
json_t *drill_error(json_t *section, const char *fix, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
json_t *drill_warning(json_t *section, const char *fix, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/* Counts a user, domain or port that the finding affects, and lists it while there is room. */
void drill_affects(const struct drill *d, json_t *finding, struct view subject);
void drill_affects_port(const struct drill *d, json_t *finding, const struct drill_port *p);
/* Appends the findings of `from`. */
void drill_section_merge(json_t *section, const json_t *from);

#endif
