/* Prepares a PDF for paper: each page becomes an image on a sheet of its own. */
import type { PDFDocumentProxy, PDFPageProxy } from 'pdfjs-dist';

import { t } from '../../i18n.ts';

const LONG_SIDE_PX = 2339; // A4 at 200 dpi

/* A page in landscape is turned, to fill the sheet. */
async function pictureOf(page: PDFPageProxy): Promise<Blob> {
  const { width, height } = page.getViewport({ scale: 1 });
  const rotation = page.rotate + (width > height ? 270 : 0);
  const viewport = page.getViewport({ scale: LONG_SIDE_PX / Math.max(width, height), rotation });
  const canvas = Object.assign(document.createElement('canvas'), { width: viewport.width, height: viewport.height });

  await page.render({ canvas, viewport, intent: 'print' }).promise;
  const picture = await new Promise<Blob | null>((resolve) => canvas.toBlob(resolve));

  canvas.width = 0; // frees its memory at once
  page.cleanup();
  if (!picture)
    throw new Error(t('Page {number} cannot be printed. Download the file to print it.', { number: page.pageNumber }));
  return picture;
}

export async function drawSheets(pdf: PDFDocumentProxy, printed: AbortSignal, onPage: (number: number) => void): Promise<void> {
  const sheets = Object.assign(document.createElement('div'), { className: 'pdf-sheets' });

  printed.addEventListener('abort', () => {
    sheets.remove();
    for (const { src } of sheets.querySelectorAll('img')) URL.revokeObjectURL(src);
  });
  for (let number = 1; number <= pdf.numPages; number++) {
    onPage(number);
    const picture = await pictureOf(await pdf.getPage(number));

    if (printed.aborted) return;
    await new Promise((onload, onerror) => {
      sheets.append(Object.assign(new Image(), { onload, onerror, src: URL.createObjectURL(picture) }));
    });
  }
  if (!printed.aborted) document.body.append(sheets);
}
