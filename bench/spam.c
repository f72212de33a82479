/* bench/spam.c - bench-spam GOOD SPAM [SPLITS [SEED]]: measures the accuracy of the spam filter.  GOOD and SPAM are
 * directories with one message per file.
 *
 * Trains on a random half in random order and classifies the other half, then swaps the halves.  Repeats this for
 * SPLITS (default 5) splits chosen by SEED (default 1).  Reports false positives and detected spam, also for thresholds
 * other than BAYES_SCORE_SPAM, because the two rates rise together. */
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "filter/bayes/model.h"
#include "lib/base/mem.h"
#include "lib/base/rng.h"
#include "mime/mime.h"

#include "lib/base/banned.h"

struct mail {
	struct features features;
	bool spam;
	unsigned half;
};

static struct mail *mails;
static size_t n_mails;
static bool are_spam; /* class of the directory being read */

static _Noreturn void give_up(const char *what)
{
	fprintf(stderr, "bench-spam: %s\n", what);
	exit(1);
}

static int take_file(const char *path, const struct stat *st, int kind, struct FTW *ftw)
{
	struct view message;
	struct buf b;
	FILE *f;

	(void)ftw;
	if (kind != FTW_F || st->st_size == 0)
		return 0;
	f = fopen(path, "re");
	if (!f)
		give_up(path);
	buf_init(&b, SIZE_MAX);
	b.len = fread(buf_reserve(&b, (size_t)st->st_size), 1, (size_t)st->st_size, f);
	fclose(f);
	message = buf_view(&b);
	if (view_starts(message, VIEW("From "))) /* mbox separator */
		message = view_from(message, view_find(message, 0, '\n') + 1);
	mails = mem_grow(mails, n_mails + 1, sizeof(*mails));
	mails[n_mails] = (struct mail){ .spam = are_spam };
	features_read(message, &mails[n_mails++].features);
	buf_finish(&b);
	return 0;
}

static double now_s(void)
{
	struct timespec t;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static void read_folder(const char *path, bool spam)
{
	size_t before = n_mails;

	are_spam = spam;
	if (nftw(path, take_file, 64, FTW_PHYS) != 0 || n_mails == before)
		give_up("a folder has no mail");
}

static void shuffle(struct rng *rng)
{
	unsigned n[2] = { 0 };

	for (size_t i = n_mails; i > 1; i--) {
		size_t k = (size_t)rng_below(rng, i);
		struct mail m = mails[i - 1];

		mails[i - 1] = mails[k];
		mails[k] = m;
	}
	for (size_t i = 0; i < n_mails; i++)
		mails[i].half = n[mails[i].spam]++ & 1;
}

struct tally {
	size_t n, in_junk;
};

/* Classification results of all splits, indexed by [spam]. */
static struct signs {
	double *at;
	size_t n;
} signs[2];

static void note(bool spam, double sign)
{
	struct signs *s = &signs[spam];

	if (s->n % 4096 == 0)
		s->at = mem_grow(s->at, s->n + 4096, sizeof(*s->at));
	s->at[s->n++] = sign;
}

static void judge_half(unsigned half, struct tally tally[2])
{
	struct bayes_model *m = bayes_model_create();

	for (size_t i = 0; i < n_mails; i++)
		if (mails[i].half != half)
			(void)bayes_model_train(m, NULL, &mails[i].features, mails[i].spam);
	for (size_t i = 0; i < n_mails; i++)
		if (mails[i].half == half) {
			double sign = bayes_model_score(m, &mails[i].features);

			note(mails[i].spam, sign);
			tally[mails[i].spam].n++;
			tally[mails[i].spam].in_junk += sign > BAYES_SCORE_SPAM;
		}
	bayes_model_destroy(&m);
}

static double percent(const struct tally *t)
{
	return 100.0 * (double)t->in_junk / (double)t->n;
}

static double percent_above(const struct signs *s, double limit)
{
	size_t n = 0;

	for (size_t i = 0; i < s->n; i++)
		n += s->at[i] > limit;
	return 100.0 * (double)n / (double)s->n;
}

static void say_other_limits(void)
{
	for (unsigned i = 4; i <= 12; i++) {
		double limit = i / 4.0;

		printf("if Junk began at %.2f: %.3f %% of good mail there, %.2f %% of spam found\n", limit,
		       percent_above(&signs[false], limit), percent_above(&signs[true], limit));
	}
}

int main(int argc, char **argv)
{
	unsigned splits = argc > 3 ? (unsigned)strtoul(argv[3], NULL, 10) : 5;
	struct tally all[2] = { 0 };
	struct rng_seeded rng;
	double began = now_s();

	if (argc < 3)
		give_up("usage: bench-spam GOOD SPAM [SPLITS [SEED]]");
	mime_init();
	read_folder(argv[1], false);
	read_folder(argv[2], true);
	printf("%zu messages, read in %.0f us each\n", n_mails, (now_s() - began) / (double)n_mails * 1e6);
	rng_seed(&rng, argc > 4 ? strtoul(argv[4], NULL, 10) : 1);
	for (unsigned i = 0; i < splits; i++) {
		struct tally tally[2] = { 0 };

		shuffle(&rng.rng);
		judge_half(0, tally);
		judge_half(1, tally);
		printf("split %u: %.2f %% of good mail in Junk, %.1f %% of spam found\n", i + 1, percent(&tally[false]),
		       percent(&tally[true]));
		for (unsigned k = 0; k < 2; k++) {
			all[k].n += tally[k].n;
			all[k].in_junk += tally[k].in_junk;
		}
	}
	printf("all: %zu of %zu good messages in Junk (%.3f %%), %.2f %% of spam found\n", all[false].in_junk,
	       all[false].n, percent(&all[false]), percent(&all[true]));
	say_other_limits();
	return 0;
}
