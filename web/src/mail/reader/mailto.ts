/* mailto: links (RFC 6068) open the composer. */
import { composeMailto } from '../open_composer.ts';

/* A click handler.  The target may belong to the frame of a message, where `instanceof` fails. */
export function composeOnMailto(event: Event): void {
  const href = (event.target as Element).closest('a[href^="mailto:" i]')?.getAttribute('href');

  if (!href) return;
  event.preventDefault();
  composeMailto(href);
}
