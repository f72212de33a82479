/* The Bayesian filter.  After the byte 'w', the input is the weights that another node has stored; after 'h', HTML;
 * otherwise a message.  Features are sorted and distinct, and scores are finite. */
#include <math.h>

#include "filter/bayes/markup.h"
#include "filter/bayes/model.h"
#include "mime/mime.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	mime_init();
	return 0;
}

static void check_message(struct view message)
{
	struct features f;

	features_read(message, &f);
	for (size_t i = 1; i < f.n; i++)
		assert(f.at[i - 1] < f.at[i]);
	features_finish(&f);
}

static void check_html(struct view html)
{
	struct buf text, aside;

	buf_init(&text, 4 * html.len + 16);
	buf_init(&aside, 4 * html.len + 16);
	markup_read(html, &text, &aside);
	assert(buf_fits(&text) && buf_fits(&aside));
	buf_finish(&aside);
	buf_finish(&text);
}

/* The weights are added twice, as if two nodes had them. */
static void check_weights(struct view weights)
{
	uint32_t first[] = { 0, 1, 2, 3, 4, 5, 6, 7 };
	const struct features f = { first, sizeof(first) / sizeof(first[0]) };
	struct bayes_model *m = bayes_model_create();

	if (bayes_model_add(m, weights)) {
		assert(bayes_model_add(m, weights));
		(void)bayes_model_train(m, NULL, &f, weights.len % 2);
	} else {
		assert(bayes_model_trained(m, true) == 0 && bayes_model_trained(m, false) == 0);
	}
	assert(isfinite(bayes_model_score(m, &f)));
	bayes_model_destroy(&m);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct view input = view_of(data, len);
	const uint8_t kind = fuzz_take_byte(&input);

	(kind == 'w' ? check_weights : kind == 'h' ? check_html : check_message)(input);
	return 0;
}
