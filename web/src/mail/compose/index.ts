/* What the page uses of the composer (open_composer.ts). */
export { Dock, Inline } from './dock.tsx';
export { parseMailto } from './mailto.ts';
export { compose } from './open.ts';
export { forward, forwardAsAttachment, reply, resume, sendAgain } from './responses.ts';
export { cancelAndEdit } from './unsend.ts';
