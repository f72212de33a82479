/* Finds the words that announce an attachment.  They are those of all languages of the page: people write in several. */

const WORDS = [
  /attach(?:ed|ments?|ing)?|enclos(?:ed|ing|ures?)|PFA/,
  /(?:datei|mail)?anh(?:ang|änge|aenge)[ns]?|angeh(?:ä|ae)ngt\p{L}*|anbei|beigef(?:ü|ue)gt\p{L}*|beiliegend\p{L}*/u,
  /(?:als|in der|in den|siehe) anlagen?|hänge .{0,60}? an(?=[.,!])/,
  /ci[- ](?:joint|inclus|annexé)e?s?|pi[eè]ces?[- ]jointes?|(?:fichier|document)s? joints?|je (?:(?:te|vous) )?joins|en (?:PJ|annexe)/,
  /adjunt(?:[oa]s?|amos|ad[oa]s?|é|ando)|anex(?:[oa]s?|ad[oa]s?)/,
].map(({ source }) => source);
const ANNOUNCEMENT = new RegExp(`(?<![\\p{L}\\p{N}])(?:${WORDS.join('|')})(?![\\p{L}\\p{N}])`, 'iu');

/* Returns plain text without its quotes, its signature and a forwarded message. */
export function ownText(text: string): string {
  return text.replace(/^>.*|^-- $(?:\n(?!>).*)*|^-{5,} ?\p{L}.*-{5,}$[\s\S]*/gmu, '');
}

/* Returns the first such word of `text`, outside its URLs. */
export function announcedAttachment(text: string): string | undefined {
  return text
    .normalize()
    .replace(/https?:\/\/\S+/g, '')
    .replace(/\s+/g, ' ')
    .match(ANNOUNCEMENT)?.[0];
}
