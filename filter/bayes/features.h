/* filter/bayes/features.h - feature extraction for the statistical spam filter.
 *
 * The features are the words of the text, subject, sender and links; word pairs; character n-grams, since spam
 * misspells words to hide them; the names and order of header fields; and traits of the message: its part types, its
 * number of links, whether its addresses match each other. A feature is a hash of such an item and its location. Each
 * counts once per message.
 *
 * Anything that tells when and where a message was received is omitted: dates, ids, relaying hosts, the names of
 * recipients and mailing lists (in the text too), and whatever a list or a receiver has added. Otherwise the filter
 * would classify all mail of a list as ham.
 *
 * The hashes are stored (docs/internals/format.md, "What the filter has learned"), so they must not change. */
#ifndef FILTER_BAYES_FEATURES_H
#define FILTER_BAYES_FEATURES_H

#include "lib/base/view.h"

/* The top bits of a feature encode its location. Values from FEATURE_STRONG up mean the header, or the message as a
 * whole. */
#define FEATURE_KIND_SHIFT 27u
#define FEATURE_STRONG     6u

struct features {
	uint32_t *at; /* sorted, without duplicates */
	size_t n;
};

/* Extracts the features of `message`, which may be arbitrary untrusted bytes, reading up to FEATURES_TEXT_MAX of its
 * text. Takes about 400 µs. Pure. */
void features_read(struct view message, struct features *out);
void features_finish(struct features *f);

#endif
