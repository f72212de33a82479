/* Finds search terms in a text, ignoring case and accents. */

const MATCHES_MAX = 1000; // in one text

/* Folds each character to one of the same length, so that an offset in the result is one in `text`. */
function foldInPlace(text: string): string {
  return text.replace(/[A-Z]+|\P{ASCII}/gu, (letters) => {
    const folded = letters.normalize('NFD').replace(/\p{M}/gu, '').toLowerCase().replace('ς', 'σ');

    return folded.length === letters.length ? folded : letters;
  });
}

function patternOf(term: string): string {
  return [...foldInPlace(term.trim().normalize())]
    .map((letter) => (/\s/.test(letter) ? '\\s+' : `${letter.replace(/[\\^$.*+?()[\]{}|/]/, '\\$&')}\\p{M}*`))
    .join('');
}

/* Returns a function that splits a text as String.split() does with a capturing group: the odd pieces are the matches. */
export function termSplitter(terms: readonly string[]): (text: string) => string[] {
  const patterns = terms
    .map((term) => patternOf(term.replace(/\s+/g, ' ')))
    .filter(Boolean)
    .sort((a, b) => b.length - a.length);
  const anyTerm = new RegExp(patterns.join('|'), 'gu');

  return (text) => {
    const pieces: string[] = [];
    let end = 0;

    for (const { index, 0: match } of patterns.length ? foldInPlace(text).matchAll(anyTerm) : []) {
      pieces.push(text.slice(end, index), text.slice(index, index + match.length));
      end = index + match.length;
      if (pieces.length >= 2 * MATCHES_MAX) break;
    }
    return [...pieces, text.slice(end)];
  };
}
