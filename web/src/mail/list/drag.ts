/* Dragging conversations from the list to the sidebar. */
import { plural } from '../../i18n.ts';
import type { Id } from '../types.ts';

const TYPE = 'application/x-conversations';

export function startDrag({ dataTransfer }: DragEvent, ids: Id[]): void {
  const image = Object.assign(document.createElement('div'), {
    className: 'drag-image',
    textContent: plural('{n} conversation', '{n} conversations', ids.length),
  });

  if (!dataTransfer) return;
  dataTransfer.setData(TYPE, JSON.stringify(ids));
  dataTransfer.effectAllowed = 'move';
  document.body.append(image);
  dataTransfer.setDragImage(image, 0, 0);
  setTimeout(() => image.remove());
}

export function carriesConversations({ dataTransfer }: DragEvent): boolean {
  return dataTransfer?.types.includes(TYPE) ?? false;
}

export function draggedConversations({ dataTransfer }: DragEvent): Id[] {
  return JSON.parse(dataTransfer?.getData(TYPE) || '[]');
}
