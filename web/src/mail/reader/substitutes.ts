/* Inert equivalents of the elements that a message may not have (html.ts). */
import { t } from '../../i18n.ts';

function create<K extends keyof HTMLElementTagNameMap>(
  near: Element,
  tag: K,
  properties: Partial<HTMLElementTagNameMap[K]> = {},
): HTMLElementTagNameMap[K] {
  return Object.assign(near.ownerDocument.createElement(tag), properties);
}

function copyAttributes(from: Element, to: Element, names: string[]): void {
  for (const name of names) {
    const value = from.getAttribute(name);

    if (value !== null) to.setAttribute(name, value);
  }
}

/* Before DOMPurify. ------------------------------------------------------------------------------------------------- */

type Substitute = (element: Element) => (Node | string)[];

/* As an image, SVG runs nothing and loads nothing. */
function imageOfSvg(svg: Element): Node[] {
  const image = create(svg, 'img', { alt: [...svg.querySelectorAll('title, text')].map((text) => text.textContent).join(' ') });

  copyAttributes(svg, image, ['class', 'style', 'width', 'height']);
  image.src = `data:image/svg+xml,${encodeURIComponent(new XMLSerializer().serializeToString(svg).toWellFormed())}`;
  return [image];
}

/* An empty image keeps the place of a frame. */
function placeholderOf(frame: Element): Node[] {
  const image = create(frame, 'img', { alt: '', width: 300, height: 150 });

  copyAttributes(frame, image, ['class', 'style', 'width', 'height', 'align', 'hspace', 'vspace', 'hidden']);
  image.src = `data:image/svg+xml,${encodeURIComponent('<svg xmlns="http://www.w3.org/2000/svg"/>')}`;
  if (!/^(?:0|no)$/i.test(frame.getAttribute('frameborder') ?? ''))
    image.setAttribute('style', `border: 2px inset; ${frame.getAttribute('style') ?? ''}`);
  return [image];
}

const fallbackOf: Substitute = (element) => [...element.childNodes];
const preformatted: Substitute = (element) => [create(element, 'pre', { textContent: element.textContent })];

/* What takes the place of elements that DOMPurify removes with their content. */
export const SUBSTITUTES = new Map(
  Object.entries<Substitute>({
    svg: imageOfSvg,
    math: (math) => [`[${math.getAttribute('alttext') || t('formula not shown')}]`],
    iframe: placeholderOf,
    audio: fallbackOf,
    video: fallbackOf,
    noscript: fallbackOf,
    listing: preformatted,
    plaintext: preformatted,
    xmp: preformatted,
  }),
);

/* After DOMPurify. -------------------------------------------------------------------------------------------------- */

export const FORM_CONTROLS = 'form, button, input, select, textarea';

const TICKS: Record<string, [on: string, off: string]> = { checkbox: ['☑', '☐'], radio: ['◉', '○'] };
const BOX_PROPERTIES = `display float vertical-align margin padding border-width border-style border-color border-radius
  background-color color font text-align white-space`.split(/\s+/);

function textOfInput({ type, checked, value, alt, placeholder }: HTMLInputElement): string {
  if (type === 'hidden' || type === 'password') return '';
  return TICKS[type]?.[checked ? 0 : 1] ?? (value || alt || placeholder);
}

/* Returns what a control shows; undefined: its children. */
function textOf(control: Element): string | undefined {
  switch (control.localName) {
    case 'input':
      return textOfInput(control as HTMLInputElement);
    case 'select':
      return [...(control as HTMLSelectElement).selectedOptions].map(({ text }) => text).join(', ');
    case 'textarea':
      return (control as HTMLTextAreaElement).value;
    default:
      return undefined;
  }
}

/* Returns the declarations that give another element the box of `control`. */
function boxOf(control: HTMLElement): string {
  const style = getComputedStyle(control);

  if (control.matches(':is(table, thead, tbody, tfoot, tr) > form')) return 'display: none';
  if (control.localName === 'form') return `display: ${style.display}; margin-block: ${style.marginBlock}`;
  const { width, height } = control.getBoundingClientRect();
  const copied = BOX_PROPERTIES.map((name) => `${name}: ${style.getPropertyValue(name)};`).join('');
  const isTick = (control.getAttribute('type') ?? '').toLowerCase() in TICKS;

  return `${copied} box-sizing: border-box; width: ${width}px; height: ${height}px; max-width: 100%;
    overflow: ${control.localName === 'textarea' ? 'auto' : 'clip'}; ${isTick ? `line-height: ${height}px;` : ''}
    ${control.localName === 'input' || control.localName === 'select' ? 'white-space: pre;' : ''}`;
}

/* Returns the box of each form control.  `page` must be laid out. */
export function measureControls(page: HTMLElement): string[] {
  return [...page.querySelectorAll<HTMLElement>(FORM_CONTROLS)].map(boxOf);
}

/* Replaces each form control by a box that looks like it, so that nothing can be typed or submitted. */
export function replaceControls(page: HTMLElement, boxes: string[]): void {
  page.querySelectorAll(FORM_CONTROLS).forEach((control, i) => {
    const inert = create(control, control.localName === 'form' ? 'div' : 'span');
    const text = textOf(control);

    copyAttributes(control, inert, ['id', 'class', 'dir', 'lang', 'hidden']);
    inert.setAttribute('style', `${control.getAttribute('style') ?? ''}; ${boxes[i]}`);
    if (text !== undefined)
      inert.append(text || '\u00a0'); // an empty box has another baseline
    else while (control.firstChild) inert.append(control.firstChild);
    control.replaceWith(inert);
  });
}
