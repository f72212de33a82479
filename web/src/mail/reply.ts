/* Opens the composer for a message (compose/responses.ts). */
import { loadComposer } from './open_composer.ts';
import type { Email } from './types.ts';

export async function reply(email: Email, toAll = false): Promise<void> {
  await (await loadComposer()).reply(email, toAll);
}

export async function forward(email: Email): Promise<void> {
  await (await loadComposer()).forward(email);
}

export async function forwardAsAttachment(email: Email): Promise<void> {
  await (await loadComposer()).forwardAsAttachment(email);
}

/* Resumes editing a stored draft. */
export async function resume(email: Email): Promise<void> {
  await (await loadComposer()).resume(email);
}

export async function sendAgain(email: Email): Promise<void> {
  await (await loadComposer()).sendAgain(email);
}
