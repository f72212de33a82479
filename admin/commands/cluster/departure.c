#include "admin/commands/cluster/departure.h"

#include "admin/backup/state.h"
#include "admin/commands/node/certificate.h"
#include "admin/health/checks.h"
#include "backup/catalog.h"
#include "conf/conf.h"
#include "lib/base/json_get.h"
#include "replicate/cluster/abilities.h"
#include "services/dns/dns_leads.h"

#include "lib/base/banned.h"

#define NAMED_MAX 5u /* domains or laptops in one sentence; ours */

/* "a, b, c, d, e, …" */
struct name_list {
	struct buf text;
	unsigned n;
};

static void add_name(struct name_list *l, struct view name)
{
	if (l->n++ <= NAMED_MAX) {
		buf_puts(&l->text, l->n > 1 ? ", " : "");
		printable_put(&l->text, l->n <= NAMED_MAX ? name : VIEW("…"));
	}
}

static bool is_connected(struct node_host *host, const struct node_id *id)
{
	struct peer_status *peers = mem_array(NODES_MAX, sizeof(peers[0]));
	const unsigned n = host->peers ? host->peers(host, peers, NODES_MAX) : 0;
	bool found = false;

	for (unsigned i = 0; i < n; i++)
		found |= peers[i].connected && node_id_equal(&peers[i].id, id);
	mem_free(peers);
	return found;
}

/* What each server has. -------------------------------------------------------------------------------------------- */

static bool is_directory(const struct backups *b)
{
	return b->place.address[0] == '/';
}

/* An empty directory is probably a mount point without its disk, unless there is no backup yet. */
static bool has_backup_directory(struct node_host *host)
{
	struct catalog catalog = { 0 };
	struct backup run = { 0 };
	struct failure why;
	struct backups b;
	const bool has = backups_read(host, &b, &why) == FAIL_NONE && is_directory(&b) &&
			 backups_open(host, &b, &run, &why) == FAIL_NONE &&
			 catalog_read(run.target, clock_unix_s(host->clock), &catalog, &why) == FAIL_NONE &&
			 (b.good == 0 || catalog_run(&catalog, 0, &b.mail));

	catalog_finish(&catalog);
	backup_target_close(&run.target);
	backups_finish(&b);
	return has;
}

json_t *departure_describe_self(struct node_host *host)
{
	struct tls_context *tls = host->tls ? host->tls(host) : NULL;
	struct conf *conf = node_host_conf(host);
	const bool is_certified = tls && conf->client_host && tls_context_names(tls, view_str(conf->client_host));
	const bool is_checked = host->abilities && ability_table_is_checked(host->abilities);
	const struct abilities own = ability_table_get(host->abilities, identity_id(host->identity));
	json_t *services = json_object(), *self;

	for (unsigned i = 0; i < host->n_services; i++)
		(void)json_object_set_new(services, host->services[i].name, json_integer(host->services[i].port));
	self = json_pack("{s:s, s:o, s:b, s:s?, s:b, s:s?}", "id", node_hex(identity_id(host->identity)).s, "services",
			 services, "trusted", tls && !certificate_is_self_signed(tls), "certified",
			 is_certified ? conf->client_host : NULL, "acme", conf->acme_contact != NULL, "serves",
			 is_checked ? ability_name(own.serves) : NULL);
	conf_unref(&conf);
	tls_context_unref(&tls);
	return self;
}

enum fail departure_answer_successor(struct node_host *h, const json_t *request, json_t **answer, struct failure *why)
{
	(void)why;
	*answer = departure_describe_self(h);
	if (json_get_bool(request, "backup")) /* only on request: the directory may be on a slow network disk */
		(void)json_object_set_new(*answer, "backup", json_boolean(has_backup_directory(h)));
	return FAIL_NONE;
}

const json_t *departure_find_answer(const struct cluster_answers *answers, const struct node_id *id)
{
	for (unsigned i = 0; i < answers->n; i++)
		if (strcmp(json_get_string(answers->at[i].json, "id"), node_hex(id).s) == 0)
			return answers->at[i].json;
	return NULL;
}

/* The backup. ------------------------------------------------------------------------------------------------------ */

/* A server that does not answer may be the one with the directory. */
static bool takes_directory_along(struct node_host *host, const struct node_id *id)
{
	json_t *request = json_pack("{s:b}", "backup", true);
	struct cluster_answers answers;
	const json_t *own;
	bool takes;

	cluster_query(host, SUCCESSOR_QUERY, request, &answers);
	json_decref(request);
	own = departure_find_answer(&answers, id);
	takes = !own || json_get_bool(own, "backup");
	for (unsigned i = 0; i < answers.n; i++)
		takes &= answers.at[i].json == own || !json_get_bool(answers.at[i].json, "backup");
	cluster_answers_finish(&answers);
	return takes;
}

enum fail departure_check_backup(struct node_host *host, const struct node_id *id, struct failure *why)
{
	enum fail f = FAIL_NONE;
	struct backups b;

	if (backups_read(host, &b, why) == FAIL_NONE && is_directory(&b) && takes_directory_along(host, id))
		f = fail_with(why, FAIL_REFUSED, "no other server is known to have the backup directory %s",
			      b.place.address);
	backups_finish(&b);
	return f;
}

/* Abilities. ------------------------------------------------------------------------------------------------------- */

static struct departure_abilities abilities_of(struct node_host *host, const struct node_id *id,
					       enum departure_doubt doubt)
{
	const struct abilities a = ability_table_get(host->abilities, id);

	if (doubt == DEPARTURE_IF_UNPROVEN)
		return (struct departure_abilities){ a.accepts == ABILITY_YES, a.serves == ABILITY_YES,
						     a.sends == ABILITY_YES };
	return (struct departure_abilities){ a.accepts != ABILITY_NO, a.serves != ABILITY_NO, a.sends != ABILITY_NO };
}

struct departure_abilities departure_find_abilities(struct node_host *host, const struct node_id *id,
						    enum departure_doubt doubt)
{
	struct departure_abilities lost = abilities_of(host, id, doubt);
	struct directory *d = host->directory(host);

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++) {
		struct departure_abilities other;
		struct directory_node node;

		if (!directory_node_at(d, i, &node) || !directory_node_is_server(&node) || node_id_equal(&node.id, id))
			continue;
		other = abilities_of(host, &node.id, doubt);
		lost.accepts &= !other.accepts;
		lost.serves &= !other.serves;
		lost.sends &= !other.sends;
	}
	directory_unref(&d);
	lost.sends = lost.sends && !health_may_use_relay(host);
	return lost;
}

/* Warnings. -------------------------------------------------------------------------------------------------------- */

static void warn_of_abilities(struct command_ctx *ctx, const struct node_id *id, const char *name)
{
	const struct departure_abilities lost = departure_find_abilities(ctx->host, id, DEPARTURE_IF_LACKING);

	if (lost.accepts)
		command_err(ctx, "warning: without %s, no server can accept mail from outside\n", name);
	if (lost.serves)
		command_err(ctx, "warning: without %s, mail clients can reach no server from the Internet\n", name);
	if (lost.sends)
		command_err(ctx, "warning: without %s, no server can send mail, until you add a relay\n", name);
}

/* True if a name leads only to the server. */
static bool warn_of_records(struct command_ctx *ctx, const struct node_id *id, const char *name)
{
	struct name_list domains = { 0 }, unknown = { 0 };
	struct dns_lead *leads = NULL;
	bool is_last = false;
	struct failure why;
	struct arena arena;

	arena_init(&arena);
	buf_init(&domains.text, SIZE_MAX);
	buf_init(&unknown.text, SIZE_MAX);
	if (dns_leads_find(ctx->host, command_cancel(ctx), id, NULL, &arena, &leads, &why) != FAIL_NONE)
		command_err(ctx, "note: the DNS records were not checked: %s\n", why.text);
	for (const struct dns_lead *l = leads; l; l = l->next) {
		if (l->only_to_server && !l->is_mx && l->is_host_entry)
			command_err(ctx, "warning: the router's entry for %.*s leads to %s; change or remove it\n",
				    VIEW_FMT(l->name), name);
		else if (l->only_to_server && !l->is_mx)
			command_err(ctx, "warning: %.*s, the name that mail clients use, leads only to %s\n",
				    VIEW_FMT(l->name), name);
		else if (l->only_to_server || l->is_unknown)
			add_name(l->only_to_server ? &domains : &unknown, l->name);
		is_last |= l->only_to_server;
	}
	if (domains.n > 0)
		command_err(ctx, "warning: the MX records of %.*s lead to no server but %s\n",
			    VIEW_FMT(buf_view(&domains.text)), name);
	if (unknown.n > 0)
		command_err(ctx, "warning: the DNS lookup of %.*s failed, so the records may still lead to %s\n",
			    VIEW_FMT(buf_view(&unknown.text)), name);
	buf_finish(&unknown.text);
	buf_finish(&domains.text);
	arena_finish(&arena);
	return is_last;
}

static int check_server(struct command_ctx *ctx, const struct command_args *args, const struct node_id *id,
			const char *name)
{
	const bool is_public = ctx->host->n_services > 0; /* and no test installation on loopback */
	const bool is_last = is_public && warn_of_records(ctx, id, name);
	const bool is_confirmed = args->given[OPTION_YES] || args->given[OPTION_ASK];
	const bool is_self = node_id_equal(id, identity_id(ctx->host->identity));
	struct failure why;

	warn_of_abilities(ctx, id, name);
	if (departure_check_backup(ctx->host, id, &why) != FAIL_NONE)
		command_err(ctx, "warning: %s; without it, backups fail\n", why.text);
	if (!is_last || is_confirmed || !(is_self || is_connected(ctx->host, id)))
		return COMMAND_DONE;
	return command_error(
		ctx,
		"nothing was changed, because the DNS still depends on %s.  `posthorn site move NODE` there hands everything over in the right order; to go ahead without that, add --yes",
		name);
}

int departure_check(struct command_ctx *ctx, const struct command_args *args, const struct node_id *id)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct directory_node node;
	char *name = directory_node(d, id, &node) && directory_node_is_server(&node) ? mem_str(node.name) : NULL;
	const int code = name ? check_server(ctx, args, id, name) : COMMAND_DONE;

	mem_free(name);
	directory_unref(&d);
	return code;
}

/* Laptops. --------------------------------------------------------------------------------------------------------- */

void departure_list_laptops(struct node_host *host, json_t *notes)
{
	struct directory *d = host->directory(host);
	const unsigned room = (unsigned)directory_count(d, DIRECTORY_NODES);
	struct peer_status *peers = mem_array(room + 1, sizeof(peers[0]));
	const unsigned n = host->peers ? host->peers(host, peers, room) : 0;
	struct name_list away = { 0 };
	struct directory_node node;

	buf_init(&away.text, SIZE_MAX);
	for (unsigned i = 0; i < n; i++)
		if (!peers[i].connected && directory_node(d, &peers[i].id, &node) && !node.left &&
		    !directory_node_is_server(&node))
			add_name(&away, node.name);
	if (away.n > 0)
		(void)json_array_append_new(
			notes,
			json_sprintf(
				"these laptops are away: %.*s.  Each finds the other servers by itself, at a known address or by the MX records; a laptop of release 1.1 may have to join again with a token",
				VIEW_FMT(buf_view(&away.text))));
	buf_finish(&away.text);
	mem_free(peers);
	directory_unref(&d);
}

void departure_note_laptops(struct command_ctx *ctx)
{
	json_t *notes = json_array();

	departure_list_laptops(ctx->host, notes);
	if (json_array_size(notes) > 0)
		command_err(ctx, "note: %s\n", json_string_value(json_array_get(notes, 0)));
	json_decref(notes);
}
