/* admin/backup/saved_server.c - writes and reads the records of saved_server.h. */
#include "admin/backup/saved_server.h"

#include <openssl/sha.h>
#include <sys/stat.h>

#include "admin/backup/state.h"
#include "conf/conf.h"
#include "lib/base/json_get.h"
#include "lib/base/json_make.h"
#include "mailbox/system_account.h"
#include "replicate/cluster/datafile.h"
#include "replicate/cluster/reach.h"
#include "services/bucket/settings.h"
#include "services/system/cluster_table.h"
#include "services/system/node_host.h"

#include "lib/base/banned.h"

#define PREFIX "self-"

static struct server_record_name {
	char s[sizeof(PREFIX) + 2 * NODE_ID_LEN];
} name_record(const struct node_id *id)
{
	struct server_record_name name;

	(void)snprintf(name.s, sizeof(name.s), PREFIX "%s", node_hex(id).s);
	return name;
}

static bool read_record_name(struct view name, struct node_id *out)
{
	return view_starts(name, VIEW(PREFIX)) && node_id_of_hex(view_from(name, strlen(PREFIX)), out);
}

bool saved_server_is_record(struct view name)
{
	struct node_id id;

	return read_record_name(name, &id);
}

static struct view find_saved(const struct table_records *table, const struct node_id *id)
{
	const struct record *r = cluster_table_find(table, view_str(name_record(id).s));

	return r ? record_value(r, "saved") : VIEW_NONE;
}

bool saved_server_is_in(const struct table_records *table, const struct node_id *id)
{
	return find_saved(table, id).len > 0;
}

static void wipe(struct buf *b)
{
	if (b->at)
		explicit_bzero(b->at, b->room);
	buf_finish(b);
}

/* Describing this server. ------------------------------------------------------------------------------------------ */

static void set_bytes(json_t *object, const char *key, struct view bytes)
{
	struct buf text;

	buf_init(&text, SIZE_MAX);
	buf_base64(&text, bytes);
	(void)json_object_set_new(object, key, json_make_text(buf_view(&text)));
	wipe(&text);
}

static enum fail set_file(json_t *object, const char *key, const char *data, const char *name, struct failure *why)
{
	struct buf text;
	enum fail f;

	buf_init(&text, RECORD_LEN_MAX);
	f = datafile_read(data, name, &text, why);
	set_bytes(object, key, buf_view(&text));
	wipe(&text);
	return f;
}

static void describe_addresses(struct node_host *host, const struct directory *d, json_t *out)
{
	json_t *listeners = json_array(), *addresses = json_array();
	struct host_port own[NODE_ADDRESSES_MAX];
	const unsigned n = reach_addresses(host, own);
	struct directory_node me;

	for (unsigned i = 0; i < n; i++)
		(void)json_array_append_new(listeners, json_make_text(view_str(own[i].text)));
	(void)json_array_extend(addresses, listeners);
	if (reach_from_here(host, own))
		(void)json_array_insert_new(addresses, 0, json_make_text(view_str(own[0].text)));
	if (directory_node(d, identity_id(host->identity), &me))
		for (unsigned i = 0; i < me.n_addresses; i++)
			(void)json_array_append_new(addresses, json_make_text(me.addresses[i]));
	(void)json_object_set_new(out, "listeners", listeners);
	(void)json_object_set_new(out, "addresses", addresses);
}

static void describe_conf(struct node_host *host, json_t *out)
{
	struct conf *conf = node_host_conf(host);
	struct bucket_settings bucket;
	struct stat st;

	set_bytes(out, "conf", conf->text);
	(void)json_object_set_new(out, "conf_private",
				  json_boolean(stat(conf->path, &st) != 0 || !(st.st_mode & S_IROTH)));
	(void)json_object_set_new(out, "uploaded_certificate", json_boolean(conf_has_uploaded_certificate(conf)));
	conf_unref(&conf);
	if (bucket_settings_read(host->data, &bucket, NULL) != FAIL_NONE)
		return;
	(void)json_object_set_new(out, "bucket", json_make_text(view_str(bucket.address)));
	bucket_settings_finish(&bucket);
}

/* Appends the plaintext. */
static enum fail describe_self(struct node_host *host, const struct directory *d, struct buf *out, struct failure *why)
{
	json_t *self = json_pack("{s:s}", "name", host->name);
	enum fail f = set_file(self, "overrides", host->data, "addresses", why);
	size_t len;

	if (f == FAIL_NONE || f == FAIL_NOTFOUND)
		f = set_file(self, "private_key", host->data, "node.key", why);
	set_bytes(self, "key", view_of(identity_key(host->identity)->at, NODE_KEY_LEN));
	describe_addresses(host, d, self);
	describe_conf(host, self);
	len = json_dumpb(self, NULL, 0, JSON_COMPACT);
	out->len += json_dumpb(self, (char *)buf_reserve(out, len), len, JSON_COMPACT);
	json_decref(self);
	return f;
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

/* (S2) */
static void put_fingerprint(const struct age_key *public, struct view plaintext, struct buf *out)
{
	uint8_t both[AGE_KEY_LEN + SHA256_DIGEST_LENGTH], sum[SHA256_DIGEST_LENGTH];

	memcpy(both, public->at, AGE_KEY_LEN);
	(void)SHA256(plaintext.at, plaintext.len, both + AGE_KEY_LEN);
	(void)SHA256(both, sizeof(both), sum);
	buf_hex(out, view_of(sum, sizeof(sum)));
	buf_putc(out, ' ');
}

/* (S1) */
static void put_encrypted(const struct age_key *public, struct rng *rng, struct view plaintext, struct buf *out)
{
	struct age_seal *seal;
	struct buf file;

	buf_init(&file, SIZE_MAX);
	seal = age_seal_begin(public, rng, &file);
	age_seal_add(seal, plaintext, &file);
	age_seal_end(&seal, &file);
	buf_base64(out, buf_view(&file));
	buf_finish(&file);
}

static enum fail set_line(struct node_host *host, const struct node_id *id, struct view name, const char *key,
			  struct view value, struct failure *why)
{
	struct buf edits;
	enum fail f;

	buf_init(&edits, SIZE_MAX);
	table_put_edit(&edits, '+', "name", name);
	table_put_edit(&edits, '+', key, value);
	f = cluster_table_change(host, BACKUP_TABLE, view_str(name_record(id).s), buf_view(&edits), why);
	buf_finish(&edits);
	return f;
}

static enum fail save_self(struct node_host *host, const struct directory *d, const struct table_records *table,
			   const struct age_key *public, struct failure *why)
{
	const struct node_id *me = identity_id(host->identity);
	struct buf plaintext, value;
	enum fail f;

	buf_init(&plaintext, SIZE_MAX);
	buf_init(&value, SIZE_MAX);
	f = describe_self(host, d, &plaintext, why);
	put_fingerprint(public, buf_view(&plaintext), &value);
	if (f == FAIL_NONE && !view_starts(find_saved(table, me), buf_view(&value))) {
		put_encrypted(public, host->rng, buf_view(&plaintext), &value);
		f = set_line(host, me, view_str(host->name), "saved", buf_view(&value), why);
	}
	buf_finish(&value);
	wipe(&plaintext);
	return f;
}

/* A server that was never in a cluster is in no table. */
static bool is_server(struct node_host *host, const struct directory *d, const struct node_id *id)
{
	struct directory_node n;

	if (directory_count(d, DIRECTORY_NODES) == 0)
		return node_id_equal(id, identity_id(host->identity));
	return directory_node(d, id, &n) && directory_node_is_server(&n);
}

/* A server whose record is dropped by a node that has yet to hear of it saves itself again. */
static enum fail drop_former(struct node_host *host, const struct directory *d, const struct table_records *table,
			     struct failure *why)
{
	enum fail f = FAIL_NONE;
	struct node_id id;

	for (size_t i = 0; i < table->n && (f == FAIL_NONE || f == FAIL_NOTFOUND); i++)
		if (read_record_name(table->at[i]->name, &id) && !is_server(host, d, &id))
			f = cluster_table_change(host, BACKUP_TABLE, table->at[i]->name, VIEW_NONE, why);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

enum fail saved_servers_update(struct node_host *host, const struct age_key *public, struct failure *why)
{
	struct table_records table = { 0 };
	enum fail f = cluster_table_read(host, BACKUP_TABLE, &table, why);
	struct directory *d = host->directory(host);

	if (f == FAIL_NONE)
		f = drop_former(host, d, &table, why);
	if (f == FAIL_NONE && is_server(host, d, identity_id(host->identity)))
		f = save_self(host, d, &table, public, why);
	directory_unref(&d);
	table_records_finish(&table);
	return f;
}

enum fail saved_servers_list(struct node_host *host, struct failure *why)
{
	const struct node_id *me = identity_id(host->identity);
	struct directory *d = host->directory(host);
	struct directory_node n;
	enum fail f = FAIL_NONE;
	char now[24];

	(void)snprintf(now, sizeof(now), "%lld", (long long)host->clock->unix_ms(host->clock));
	if (is_server(host, d, me))
		f = set_line(host, me, view_str(host->name), "backup", view_str(now), why);
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES) && f == FAIL_NONE; i++)
		if (directory_node_at(d, i, &n) && directory_node_is_server(&n) && !node_id_equal(&n.id, me))
			f = set_line(host, &n.id, n.name, "backup", view_str(now), why);
	directory_unref(&d);
	return f;
}

/* Reading. --------------------------------------------------------------------------------------------------------- */

/* Returns the plaintext of a line `saved`; NULL if it is for another key, or damaged. */
static json_t *decrypt(struct view saved, const struct age_key *secret)
{
	struct age_open *age = age_open_begin(secret);
	struct buf file, plaintext;
	json_t *self = NULL;
	bool is_open;

	buf_init(&file, RECORD_LEN_MAX);
	buf_init(&plaintext, AGE_OUT_MAX(RECORD_LEN_MAX));
	(void)view_cut(&saved, ' ');
	is_open = buf_unbase64(&file, saved) && age_open_add(age, buf_view(&file), &plaintext, NULL) == FAIL_NONE;
	if (age_open_end(&age, is_open ? &plaintext : NULL, NULL) == FAIL_NONE && is_open)
		self = json_loadb((const char *)plaintext.at, plaintext.len, 0, NULL);
	wipe(&plaintext);
	buf_finish(&file);
	return self;
}

static struct view get_bytes(const json_t *object, const char *key, struct arena *arena)
{
	struct view bytes = VIEW_NONE;
	struct buf decoded;

	buf_init(&decoded, SIZE_MAX);
	if (buf_unbase64(&decoded, json_get_text(object, key)))
		bytes = arena_copy(arena, buf_view(&decoded));
	wipe(&decoded);
	return bytes;
}

static void take_plaintext(const json_t *self, struct arena *arena, struct saved_server *out)
{
	const struct view key = get_bytes(self, "key", arena);
	struct node_id id;

	if (key.len != NODE_KEY_LEN)
		return;
	memcpy(out->key.at, key.at, NODE_KEY_LEN);
	id = node_id_of_key(&out->key);
	if (!node_id_equal(&id, &out->id))
		return;
	out->is_saved = true;
	out->private_key = get_bytes(self, "private_key", arena);
	out->overrides = get_bytes(self, "overrides", arena);
	out->conf = get_bytes(self, "conf", arena);
	out->is_conf_private = json_get_bool(self, "conf_private");
	out->has_uploaded_certificate = json_get_bool(self, "uploaded_certificate");
	out->bucket = arena_copy(arena, json_get_text(self, "bucket"));
	out->addresses = json_incref(json_object_get(self, "addresses"));
	out->listeners = json_incref(json_object_get(self, "listeners"));
	if (record_may_hold(json_get_text(self, "name")))
		out->name = arena_str(arena, json_get_text(self, "name"));
}

static enum fail read_server(struct backup_reader *reader, const struct age_key *secret, const struct tree_entry *e,
			     struct saved_servers *out, struct failure *why)
{
	struct saved_server server = { 0 };
	struct record *r = NULL;
	struct buf text;
	json_t *self;
	enum fail f;

	if (e->is_tree || !read_record_name(e->name, &server.id))
		return FAIL_NONE;
	buf_init(&text, RECORD_LEN_MAX);
	f = backup_reader_read(reader, &e->id, NULL, &text, why);
	if (f == FAIL_NONE)
		r = record_read(e->name, buf_view(&text));
	buf_finish(&text);
	if (!r)
		return f;
	server.name = arena_str(&out->arena, record_value(r, "name"));
	self = decrypt(record_value(r, "saved"), secret);
	take_plaintext(self, &out->arena, &server);
	json_decref(self);
	record_unref(&r);
	out->at = mem_grow(out->at, out->n + 1, sizeof(out->at[0]));
	out->at[out->n++] = server;
	return FAIL_NONE;
}

/* Reads the tree of the table into the empty `out`, which stays empty if there is none.  home_load would read older
 * objects too, and so download other packs than the run's own (S3). */
static enum fail read_table_tree(struct backup_reader *reader, struct buf *out, struct failure *why)
{
	char ref[REF_NAME_MAX + 1];
	struct tree_entry e;
	struct commit commit;
	struct oid head;
	struct view rest;
	bool bad = false, is_found = false;
	enum fail f;

	home_ref_name(CLUSTER_HOME, ref);
	if (!backup_reader_ref(reader, ref, &head))
		return FAIL_NONE;
	f = backup_reader_read(reader, &head, NULL, out, why);
	if (f == FAIL_NONE)
		f = commit_parse(buf_view(out), &commit, why);
	buf_clear(out);
	if (f == FAIL_NONE)
		f = backup_reader_read(reader, &commit.tree, NULL, out, why);
	for (rest = buf_view(out); f == FAIL_NONE && !is_found && tree_next(&rest, &e, &bad);)
		is_found = e.is_tree && view_equal(e.name, BACKUP_TABLE);
	buf_clear(out);
	return is_found ? backup_reader_read(reader, &e.id, NULL, out, why) : f;
}

enum fail saved_servers_read(struct backup_reader *reader, const struct age_key *secret, struct saved_servers *out,
			     struct failure *why)
{
	struct tree_entry e;
	struct buf tree;
	bool bad = false;
	enum fail f;

	*out = (struct saved_servers){ 0 };
	arena_init(&out->arena);
	buf_init(&tree, TREE_LEN_MAX);
	f = read_table_tree(reader, &tree, why);
	for (struct view rest = buf_view(&tree); f == FAIL_NONE && tree_next(&rest, &e, &bad);)
		f = read_server(reader, secret, &e, out, why);
	buf_finish(&tree);
	return f;
}

void saved_servers_finish(struct saved_servers *s)
{
	for (size_t i = 0; i < s->n; i++) {
		json_decref(s->at[i].addresses);
		json_decref(s->at[i].listeners);
	}
	mem_free(s->at);
	arena_finish(&s->arena);
}
