#include "admin/node_report.h"

#include <stdlib.h>

#include "lib/base/version.h"

#include "lib/base/banned.h"

#define PIECES_MAX 256u /* the number of a piece is one byte */
#define TEXT_MAX   (PIECES_MAX * FACT_TEXT_MAX - 1)
#define LIFE_S     (INT64_C(8) * 86400) /* a report is renewed after half of this */

struct piece_name {
	uint8_t at[NODE_ID_LEN + 1];
};

static struct piece_name name_piece(const struct node_id *node, unsigned number)
{
	struct piece_name name;

	memcpy(name.at, node->at, NODE_ID_LEN);
	name.at[NODE_ID_LEN] = (uint8_t)number;
	return name;
}

/* Appends the text of the report, and returns whether it is complete.  *first is its first piece, or zeros. */
static bool collect(struct node_host *host, const struct node_id *node, struct known_fact *first, struct buf *text)
{
	int64_t now_s = clock_unix_s(host->clock);
	struct known_fact piece;

	*first = (struct known_fact){ 0 };
	for (unsigned i = 0; i < PIECES_MAX && host->facts; i++) {
		struct piece_name name = name_piece(node, i);

		if (!facts_find(host->facts, FACT_REPORT, view_of(name.at, sizeof(name.at)), now_s, &piece))
			return false;
		if (i == 0)
			*first = piece;
		if (piece.rank != first->rank)
			return false;
		buf_put(text, view_of(piece.text, piece.text_len));
		if (piece.text_len < FACT_TEXT_MAX)
			return true;
	}
	return false;
}

json_t *node_report_read(struct node_host *host, const struct node_id *node)
{
	struct known_fact first;
	json_t *report = NULL;
	struct buf text;

	buf_init(&text, TEXT_MAX + 1);
	if (collect(host, node, &first, &text) && text.len > 0)
		report = json_loadb((const char *)text.at, text.len, 0, NULL);
	buf_finish(&text);
	return report;
}

/* Returns the text, to be freed with free(3).  The least severe findings are left out if it would be too long. */
static char *compose(const struct health *h, bool mails)
{
	json_t *limits = json_array(), *findings = json_array();
	json_t *report = json_pack("{s:s, s:s, s:b, s:b, s:o, s:o}", "version", version_name, "commit", version_commit,
				   "mails", (int)mails, "webhooks", 1, "limits", limits, "health", findings);
	char *text;

	for (unsigned i = 0; i < h->policy.n_limits; i++)
		(void)json_array_append_new(limits, command_json_text(view_str(h->policy.limits[i].value)));
	for (const struct health_finding *f = h->at; f < h->at + h->n; f++) {
		json_t *finding;

		if (f->scope != HEALTH_OF_NODE || f->severity == HEALTH_ADVICE)
			continue;
		finding = health_finding_json(f);
		(void)json_object_set_new(finding, "lasting", json_boolean(f->lasting));
		(void)json_array_append_new(findings, finding);
	}
	while (json_dumpb(report, NULL, 0, JSON_COMPACT) > TEXT_MAX && json_array_size(findings) > 0)
		(void)json_array_remove(findings, json_array_size(findings) - 1);
	text = json_dumps(report, JSON_COMPACT);
	json_decref(report);
	return text;
}

static void note_pieces(const struct health *h, struct view text, uint64_t rank)
{
	struct node_host *host = h->ctx->host;
	bool is_full = true;

	for (unsigned i = 0; is_full; i++) {
		struct piece_name name = name_piece(identity_id(host->identity), i);
		struct fact piece = { .kind = FACT_REPORT,
				      .subject = view_of(name.at, sizeof(name.at)),
				      .rank = rank,
				      .until_s = h->now_s + LIFE_S };

		is_full = text.len >= FACT_TEXT_MAX;
		piece.text = view_sub(text, 0, FACT_TEXT_MAX);
		text = view_from(text, piece.text.len);
		(void)facts_note(host->facts, &piece, h->now_s);
	}
}

void node_report_publish(const struct health *h, bool mails)
{
	struct node_host *host = h->ctx->host;
	char *text = compose(h, mails);
	struct known_fact first;
	struct buf known;

	/* After a restart, peers may return an old report whose rank is above the current time. */
	buf_init(&known, TEXT_MAX + 1);
	if (!collect(host, identity_id(host->identity), &first, &known) ||
	    !view_equal(buf_view(&known), view_str(text)) || first.until_s - h->now_s < LIFE_S / 2)
		note_pieces(h, view_str(text), first.rank >= (uint64_t)h->now_s ? first.rank + 1 : (uint64_t)h->now_s);
	buf_finish(&known);
	free(text);
}
