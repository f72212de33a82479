/* replicate/gossip_report.c - filters a node's report for a limited node (gossip_report.h). */
#include "replicate/gossip_report.h"

#include <stdlib.h>

#include "lib/base/json_get.h"

#include "lib/base/banned.h"

#define POSTPONED_CHECK "changes-postponed" /* its subject is the limited node, and it names only that node's users */

static bool concerns(const json_t *finding, const struct node_id *reader)
{
	return strcmp(json_get_string(finding, "name"), POSTPONED_CHECK) == 0 &&
	       strcmp(json_get_string(finding, "subject"), node_hex(reader).s) == 0;
}

bool gossip_report_restrict(struct view report, const struct node_id *reader, struct buf *out)
{
	json_t *all = json_loadb((const char *)report.at, report.len, 0, NULL);
	json_t *findings = json_object_get(all, "health");
	char *text;
	bool fits;

	for (size_t i = json_array_size(findings); i-- > 0;)
		if (!concerns(json_array_get(findings, i), reader))
			(void)json_array_remove(findings, i);
	text = json_is_array(findings) ? json_dumps(all, JSON_COMPACT) : NULL;
	fits = text && strlen(text) <= out->max - out->len;
	if (fits)
		buf_puts(out, text);
	free(text);
	json_decref(all);
	return fits;
}
