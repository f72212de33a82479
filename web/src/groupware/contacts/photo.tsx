/* The photo of a contact.  One that is only linked is not loaded: that would tell its server who looks. */
import type { JSX } from 'preact';

import { t } from '../../i18n.ts';
import { Avatar } from '../../icon.tsx';
import { RequestError } from '../../node.ts';
import type { Component } from '../content.ts';

const SIDE_PX = 320;

/* Returns the image in base64; empty if there is none. */
export function photoOf(card: Component): string {
  const value = card.text('PHOTO').replace(/^data:[^,]*,|\s/g, '');

  return /^[A-Za-z\d+/=]+$/.test(value) ? value : '';
}

/* Further photos stay, unless the photo is removed. */
export function setPhoto(card: Component, jpeg: string): void {
  const isUri = card.word('VERSION') === '4.0';
  const [value, params] = isUri ? [`data:image/jpeg;base64,${jpeg}`, ''] : [jpeg, ';ENCODING=b;TYPE=JPEG'];
  const line = card.first('PHOTO');

  if (line && jpeg) card.change(line, { value, params });
  else card.set('PHOTO', jpeg && value, params);
}

/* Returns the middle of a picture as a small JPEG, in base64. */
export async function readPhoto(file: Blob): Promise<string> {
  const image = await createImageBitmap(file).catch(() => {
    throw new RequestError(t('This file is not a picture that the browser can read.'));
  });
  const side = Math.min(image.width, image.height);
  const canvas = Object.assign(document.createElement('canvas'), {
    width: Math.min(side, SIDE_PX),
    height: Math.min(side, SIDE_PX),
  });
  const context = canvas.getContext('2d') as CanvasRenderingContext2D;

  context.fillStyle = 'white'; // JPEG has no transparency
  context.fillRect(0, 0, canvas.width, canvas.height);
  context.drawImage(image, (image.width - side) / 2, (image.height - side) / 2, side, side, 0, 0, canvas.width, canvas.height);
  return canvas.toDataURL('image/jpeg', 0.85).replace(/.*,/, '');
}

/* A browser tells the formats of photos by their content. */
export function Photo({ base64, name, email }: { base64: string; name: string; email: string }): JSX.Element {
  return (
    <span class="photo">
      {base64 ? (
        <img src={`data:image/jpeg;base64,${base64}`} alt={t('Photo')} />
      ) : (
        <Avatar name={name} email={email || name} />
      )}
    </span>
  );
}
