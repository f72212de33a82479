#include "import/host/postfix_table.h"

#include <fnmatch.h>
#include <sys/stat.h>

#include "import/host/files.h"
#include "import/host/postfix_pattern.h"

#include "lib/base/banned.h"

#define COPY_S 60 /* by which a copy without times may make a source newer than its index; ours */

struct postfix_table {
	struct host_plan *plan;
	const char *name; /* for the administrator */
	struct host_table entries;
	bool has_patterns, is_partial;
	bool is_required; /* it is an error if the file is missing */
};

static const char *normal_key(struct host_plan *p, const char *key)
{
	const char *at = strchr(key, '@');
	const char *name = at && at != key ? host_address(p, key) : host_domain_name(p, at ? key + 1 : key);

	if (!name)
		return host_lower(p, key);
	return at == key ? host_text(p, "@%s", name) : name;
}

static void add_entry(struct postfix_table *t, const char *key, const char *value)
{
	struct postfix_entry *e;

	if (!value[0] || (!t->has_patterns && strchr(key, '*'))) {
		host_omit(t->plan, key, "an entry in %s %s", t->name,
			  value[0] ? "whose * is no wildcard" : "without a value");
	} else if (g_hash_table_contains(t->entries.by_name, key)) {
		host_omit(t->plan, key, "a second entry, to %s, which Postfix ignores", value);
	} else {
		e = host_add_item(t->plan, &t->entries, key, sizeof(*e));
		*e = (struct postfix_entry){ key, value };
	}
}

static void add_pair(struct postfix_table *t, char *pair, const char *separators)
{
	const char *key = host_next_item(&pair, separators);

	if (key && separators[0] == ':' && strchr(key, '@'))
		host_omit(t->plan, key, "an entry with a domain in %s, which postalias ignores", t->name);
	else
		add_entry(t, normal_key(t->plan, key ? key : ""), host_cut(&pair, ""));
}

static void add_rules(struct postfix_table *t, char *text)
{
	const char *line, *value = "";
	int conditions = 0;

	t->has_patterns = true;
	while ((line = host_next_line(&text))) {
		const GPtrArray *names = conditions == 0 ? postfix_pattern_read(t->plan, line, &value) : NULL;

		conditions += g_ascii_strncasecmp(line, "if", 2) == 0;
		if (g_ascii_strcasecmp(line, "endif") == 0)
			conditions--;
		else if (!names)
			host_omit(t->plan, t->name, "the rule %s", line);
		t->is_partial |= !names;
		for (unsigned i = 0; names && i < names->len; i++)
			add_entry(t, names->pdata[i], value);
	}
}

static void check_index(struct postfix_table *t, const char *type, const char *path)
{
	const char *index = host_text(t->plan, "%s.%s", path, host_matches(type, "hash btree") ? "db" : type);
	struct stat source, built;

	if (stat(path, &source) == 0 && stat(index, &built) == 0 && source.st_mtime - COPY_S > built.st_mtime)
		host_omit(t->plan, index,
			  "the index that Postfix uses; its source file is newer, and was read instead");
}

static void read_table(struct postfix_table *t, const char *root, char *name, const char *separators)
{
	const char *type = name[strcspn(name, ":/")] == ':' ? host_cut(&name, ":") : "texthash", *path;
	char *rest, *line;

	if (strcmp(type, "inline") == 0) {
		for (rest = host_unbrace(name); (line = host_next_item(&rest, POSTFIX_SEPARATORS));)
			add_pair(t, host_unbrace(line), "=");
		return;
	}
	if (!host_matches(type, "btree cdb dbm hash lmdb sdbm texthash regexp pcre") || name[0] == '{') {
		host_omit(t->plan, t->name,
			  "a Postfix table that is not a file; if it has aliases, export them and give --virtual");
		t->is_partial = true;
		return;
	}
	path = root ? host_rooted_path(t->plan, root, name) : name;
	rest = host_unfold(t->is_required ? host_read_required(t->plan, path) : host_read(t->plan, NULL, path));
	t->is_partial = !rest;
	check_index(t, type, path);
	if (!rest && !t->is_required)
		host_omit(t->plan, t->name, "the table: %s cannot be read", path);
	else if (host_matches(type, "regexp pcre"))
		add_rules(t, rest);
	else
		while ((line = host_next_line(&rest)))
			add_pair(t, line, separators);
}

struct postfix_maps postfix_maps_read(struct postfix_conf *c, const char *parameter, char *list)
{
	struct host_plan *p = c->plan;
	struct postfix_maps maps = { host_list(p), host_list(p) };
	const bool is_typed = strcmp(parameter, "--virtual") == 0;
	const char *name;

	while ((name = host_next_item(&list, is_typed ? "," : POSTFIX_SEPARATORS))) {
		struct postfix_table *t;

		name += g_str_has_prefix(name, "proxy:") ? strlen("proxy:") : 0;
		t = g_hash_table_lookup(c->tables.by_name, name);
		if (!t) {
			t = host_add_item(p, &c->tables, name, sizeof(*t));
			*t = (struct postfix_table){ p,
						     host_text(p, "%.200s (%s)", name, parameter),
						     { host_list(p), host_map(p) } };
			t->is_required = host_matches(parameter, "--virtual virtual_alias_maps *_domains my*");
			read_table(t, is_typed ? NULL : c->root, host_text(p, "%s", name),
				   strcmp(parameter, "alias_maps") == 0 ? ":" : " \t");
		}
		g_ptr_array_add(maps.tables, t);
		g_ptr_array_extend(maps.entries, t->entries.items, NULL, NULL);
		maps.is_partial |= t->is_partial;
	}
	return maps;
}

static struct postfix_entry *find_pattern(const struct postfix_table *t, const char *key)
{
	for (unsigned i = 0; i < t->entries.items->len; i++) {
		struct postfix_entry *e = t->entries.items->pdata[i];

		if (fnmatch(e->key, key, 0) == 0)
			return e;
	}
	return NULL;
}

struct postfix_entry *postfix_maps_find(const struct postfix_maps *maps, const char *key, bool with_wildcards)
{
	struct postfix_entry *e = NULL;

	for (unsigned i = 0; !e && i < maps->tables->len; i++) {
		const struct postfix_table *t = maps->tables->pdata[i];

		e = t->has_patterns && with_wildcards ? find_pattern(t, key)
						      : g_hash_table_lookup(t->entries.by_name, key);
	}
	return e;
}

void postfix_omit_entries(struct postfix_conf *c)
{
	for (unsigned i = 0; i < c->tables.items->len; i++) {
		const struct postfix_table *t = c->tables.items->pdata[i];

		for (unsigned k = 0; k < t->entries.items->len; k++) {
			const struct postfix_entry *e = t->entries.items->pdata[k];

			if (!e->is_used)
				host_omit(c->plan, e->key, "the entry \"%s\" in %s", e->value, t->name);
		}
	}
}
