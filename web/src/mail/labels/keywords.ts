/* The IMAP keywords of labels.  A keyword is ASCII, without spaces, and ignores case (RFC 8621 4.1.1); a name is any text. */

const KEYWORD_MAX = 60; // characters before a suffix; the key of a preference has to hold it

/* Keywords that clients and filters set for their own use, besides those that begin with "$". */
const TECHNICAL = new Set(['junk', 'nonjunk', 'notjunk', 'junkrecorded', 'forwarded', 'redirected', 'old', 'unknown-0']);

/* True unless software gives the keyword a meaning of its own.  $label1 to $label5 are Thunderbird's default tags. */
export function isLabelKeyword(keyword: string): boolean {
  return keyword.startsWith('$') ? /^\$label[1-5]$/.test(keyword) : !TECHNICAL.has(keyword);
}

function escapeCharacter(character: string): string {
  return [...new TextEncoder().encode(character)].map((byte) => `=${byte.toString(16).padStart(2, '0')}`).join('');
}

/* Returns an unused keyword that is readable in other clients: "Büro Nord" → "b=c3=bcro_nord". */
export function keywordFor(name: string, isTaken: (keyword: string) => boolean): string {
  let stem = '';

  for (const character of name.normalize().toLowerCase().replace(/\s+/g, '_')) {
    const piece = /[\w.-]/.test(character) ? character : escapeCharacter(character);
    if (stem.length + piece.length > KEYWORD_MAX) break;
    stem += piece;
  }
  let keyword = stem;
  for (let n = 2; isTaken(keyword) || !isLabelKeyword(keyword); n++) keyword = `${stem}_${n}`;
  return keyword;
}

/* Returns a name for a keyword that has none: "b=c3=bcro_nord" → "Büro nord". */
export function nameOfKeyword(keyword: string): string {
  let name = keyword.replaceAll('_', ' ').trim() || keyword;

  try {
    name = decodeURIComponent(name.replace(/=([0-9a-f]{2})/g, '%$1'));
  } catch {
    // not UTF-8, so the "=" were meant literally
  }
  return name.replace(/^./u, (first) => first.toUpperCase());
}
