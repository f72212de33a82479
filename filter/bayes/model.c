#include "filter/bayes/model.h"

#include <math.h>

#include "lib/base/mem.h"

#include "lib/base/banned.h"

#define RATE       12.0       /* learning rate */
#define GOOD       3.0        /* rate multiplier for ham: false positives cost more */
#define MARGIN     0.02       /* least error, from 0 to 1, that changes weights */
#define WEIGHT_MAX (1u << 24) /* bound on a weight in one serialized model */
#define ALL_MAX    (1 << 30)  /* bound on their sum */
#define ONE        256.0      /* fixed-point scale of the weights */
#define REPEATED   2u         /* samples replayed after each message */
#define DISTURBED  60u        /* the same after a weight change, which may have harmed others */

/* A training sample. */
struct sample {
	struct features features;
	uint64_t sum; /* checksum of the features; identifies the sample */
	bool spam;
};

struct bayes_model {
	uint32_t seen[2]; /* [spam] */
	int32_t *weights;

	struct sample samples[BAYES_REPLAY_SAMPLES]; /* in no order */
	size_t n_samples, features;                  /* number of samples, and of their features */
	uint64_t chance;
};

struct bayes_model *bayes_model_create(void)
{
	struct bayes_model *m = mem_zalloc(sizeof(*m));

	m->weights = mem_array(BAYES_MODEL_SLOTS, sizeof(*m->weights));
	return m;
}

static void forget(struct bayes_model *m, size_t i)
{
	m->features -= m->samples[i].features.n;
	features_finish(&m->samples[i].features);
	m->samples[i] = m->samples[--m->n_samples];
}

void bayes_model_destroy(struct bayes_model **m)
{
	if (!*m)
		return;
	while ((*m)->n_samples > 0)
		forget(*m, 0);
	mem_free((*m)->weights);
	mem_free(*m);
	*m = NULL;
}

uint32_t bayes_model_trained(const struct bayes_model *m, bool spam)
{
	return m->seen[spam];
}

/* Header features count double: a text has hundreds of words, a header few. */
static int32_t strength(uint32_t feature)
{
	return feature >> FEATURE_KIND_SHIFT < FEATURE_STRONG ? 1 : 2;
}

/* A long message has many features, each of which counts for less. */
static double length_of(const struct features *f)
{
	double n = 1;

	for (size_t i = 0; i < f->n; i++)
		n += strength(f->at[i]) * strength(f->at[i]);
	return sqrt(n);
}

double bayes_model_score(const struct bayes_model *m, const struct features *f)
{
	int64_t sum = 0;

	for (size_t i = 0; i < f->n; i++)
		sum += (int64_t)m->weights[f->at[i] % BAYES_MODEL_SLOTS] * strength(f->at[i]);
	return (double)sum / ONE / length_of(f);
}

/* Overflow is remote: a weight would have to be corrected a million times. */
static void move(struct bayes_model *m, const struct features *f, int32_t by)
{
	for (size_t i = 0; i < f->n; i++)
		m->weights[f->at[i] % BAYES_MODEL_SLOTS] += by * strength(f->at[i]);
}

/* Makes one gradient step. False: the classification was already good enough. */
static bool correct(struct bayes_model *m, struct bayes_model *fresh, const struct features *f, bool spam)
{
	double wrong = spam - 1 / (1 + exp(-bayes_model_score(m, f)));
	/* Until spam has been seen, features common to all mail would count as ham, and outweigh the others. */
	double rate = ONE * RATE * (spam || m->seen[true] == 0 ? 1 : GOOD);
	int32_t by = fabs(wrong) < MARGIN ? 0 : (int32_t)lround(rate * wrong / length_of(f));

	move(m, f, by);
	if (fresh)
		move(fresh, f, by);
	return by != 0;
}

static size_t draw(struct bayes_model *m)
{
	m->chance = m->chance * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
	return (size_t)(m->chance >> 33) % m->n_samples;
}

/* Keeps a sample for replay. If a user has reclassified the message, the latest label wins. */
static void keep(struct bayes_model *m, const struct features *f, bool spam)
{
	struct sample new = { .spam = spam, .sum = f->n };

	for (size_t i = 0; i < f->n; i++)
		new.sum = (new.sum ^ f->at[i]) * UINT64_C(0x100000001b3);
	for (size_t i = 0; i < m->n_samples; i++)
		if (m->samples[i].sum == new.sum) {
			m->samples[i].spam = spam;
			return;
		}
	while (m->n_samples == BAYES_REPLAY_SAMPLES || (m->n_samples > 0 && m->features + f->n > BAYES_REPLAY_FEATURES))
		forget(m, draw(m));
	new.features = (struct features){ mem_array(f->n + 1, sizeof(*f->at)), f->n };
	for (size_t i = 0; i < f->n; i++)
		new.features.at[i] = f->at[i];
	m->features += f->n;
	m->samples[m->n_samples++] = new;
}

bool bayes_model_train(struct bayes_model *m, struct bayes_model *fresh, const struct features *f, bool spam)
{
	bool learned = correct(m, fresh, f, spam);
	unsigned again = learned ? DISTURBED : REPEATED;

	m->seen[spam]++;
	if (fresh)
		fresh->seen[spam]++;
	keep(m, f, spam);
	for (unsigned i = 0; i < again; i++) {
		const struct sample *s = &m->samples[draw(m)];

		learned |= correct(m, fresh, &s->features, s->spam);
	}
	return learned;
}

void bayes_model_inherit(struct bayes_model *m, struct bayes_model *before)
{
	while (before->n_samples > 0 && m->n_samples < BAYES_REPLAY_SAMPLES) {
		struct sample *s = &before->samples[--before->n_samples];

		before->features -= s->features.n;
		m->features += s->features.n;
		m->samples[m->n_samples++] = *s;
	}
}

/* The serialized form: the counts of ham and spam; then, for each nonzero weight, its distance from the previous one,
 * and twice its magnitude, plus 1 if it is negative. All are varints with 7 bits per byte, least significant first. */

static void put_number(struct buf *out, uint32_t n)
{
	for (; n >= 0x80; n >>= 7)
		buf_putc(out, (uint8_t)(n | 0x80));
	buf_putc(out, (uint8_t)n);
}

static bool take_number(struct view *v, uint32_t *out)
{
	uint64_t n = 0;

	for (unsigned i = 0; i < 5 && i < v->len; i++) {
		n |= (uint64_t)(v->at[i] & 0x7f) << (7 * i);
		if (v->at[i] & 0x80)
			continue;
		*v = view_from(*v, i + 1);
		*out = (uint32_t)n;
		return n <= UINT32_MAX;
	}
	return false;
}

void bayes_model_put(const struct bayes_model *m, struct buf *out)
{
	uint32_t before = 0;

	put_number(out, m->seen[false]);
	put_number(out, m->seen[true]);
	for (uint32_t i = 0; i < BAYES_MODEL_SLOTS; i++) {
		int32_t weight = m->weights[i];

		if (weight == 0)
			continue;
		put_number(out, i - before);
		put_number(out, weight < 0 ? (uint32_t)-weight * 2 + 1 : (uint32_t)weight * 2);
		before = i;
	}
}

static int32_t add(int32_t weight, int32_t part)
{
	int64_t both = (int64_t)weight + part;

	if (both > ALL_MAX)
		return ALL_MAX;
	return both < -ALL_MAX ? -ALL_MAX : (int32_t)both;
}

/* Parses a serialized model, and adds it to `m` unless `m` is NULL. */
static bool read_all(struct bayes_model *m, struct view v)
{
	uint32_t seen[2], skip, amount;
	uint64_t at = 0;

	if (!take_number(&v, &seen[false]) || !take_number(&v, &seen[true]))
		return false;
	while (v.len > 0) {
		if (!take_number(&v, &skip) || !take_number(&v, &amount))
			return false;
		at += skip;
		if (at >= BAYES_MODEL_SLOTS || amount / 2 > WEIGHT_MAX)
			return false;
		if (m)
			m->weights[at] = add(m->weights[at], (int32_t)(amount / 2) * (amount & 1 ? -1 : 1));
	}
	if (m) {
		m->seen[false] += seen[false];
		m->seen[true] += seen[true];
	}
	return true;
}

bool bayes_model_add(struct bayes_model *m, struct view octets)
{
	return read_all(NULL, octets) && read_all(m, octets);
}
