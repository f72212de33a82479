/* Plain text messages: links are clickable, and a trailing quote is collapsed. */

const LINK = /\b(https?:\/\/[^\s<>"]+[^\s<>".,;:!?)\]}'])/gi;
const QUOTED = /(?:\n[^\n]{0,200}:[ \t]*)?(?:\n[ \t]*)*(?:\n>[^\n]*|\n[ \t]*(?=\n>))+\s*$/;

function withLinks(text) {
  return text.split(LINK).map((part, i) =>
    i % 2 ? (
      <a href={part} target="_blank" rel="noopener noreferrer">
        {part}
      </a>
    ) : (
      part
    ),
  );
}

/* Returns [new text, trailing quote]. */
export function splitQuote(text) {
  const whole = `\n${text.replace(/\r\n?/g, '\n')}`;
  const quoted = whole.match(QUOTED)?.[0] ?? '';
  const fresh = whole.slice(1, whole.length - quoted.length);

  return fresh.trim() ? [fresh.trimEnd(), quoted.replace(/^\n+/, '')] : [whole.slice(1).trimEnd(), ''];
}

export function MessageText({ text }) {
  const [fresh, quoted] = splitQuote(text);

  return (
    <div class="text">
      <div>{withLinks(fresh)}</div>
      {quoted && (
        <details>
          <summary>Quoted text</summary>
          <div class="quoted">{withLinks(quoted)}</div>
        </details>
      )}
    </div>
  );
}
