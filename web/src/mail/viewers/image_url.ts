/* URLs under which an <img> shows an attachment. */
import { useEffect, useState } from 'preact/hooks';

import { messageOf } from '../../node.ts';
import { type Attachment, bytesOf } from './download.tsx';
import { typeOf } from './file_name.ts';

export const SVG = 'image/svg+xml';

export function dataUrl(bytes: Uint8Array<ArrayBuffer>, type: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const reader = new FileReader();

    reader.onload = () => resolve(String(reader.result));
    reader.onerror = () => reject(reader.error);
    reader.readAsDataURL(new Blob([bytes], { type }));
  });
}

/* As an image, SVG runs nothing.  But "Open image in new tab" makes it a document, which a blob: URL would give our origin. */
async function imageUrl(file: Attachment): Promise<string> {
  const [bytes, type] = [await bytesOf(file), typeOf(file)];

  return type === SVG ? dataUrl(bytes, type) : URL.createObjectURL(new Blob([bytes], { type }));
}

/* Fetches an image from the current node.  The URL lives as long as the component. */
export function useImageUrl(file: Attachment): { url?: string; error?: string } {
  const [state, setState] = useState({});

  useEffect(() => {
    const loading = imageUrl(file);

    loading.then(
      (url) => setState({ url }),
      (error) => setState({ error: messageOf(error) }),
    );
    return () => void loading.then(URL.revokeObjectURL, () => {});
  }, [file]);
  return state;
}
