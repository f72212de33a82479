/* Swiping a row sideways with a finger.  The browser keeps vertical movement for scrolling (touch-action in list.css). */
import { useRef, useState } from 'preact/hooks';

const SLOP_PX = 12; // less is a tap
const TRIGGER_PX = 96;

interface Swipe {
  offset: number; // px; positive to the right
  isArmed: boolean; // releasing now runs the action
  handlers: Record<'onPointerDown' | 'onPointerMove' | 'onPointerUp' | 'onPointerCancel', (event: PointerEvent) => void>;
}

/* actionFor(isRightward) returns what a swipe in that direction does; undefined: the row does not move that way. */
export function useSwipe(actionFor: (isRightward: boolean) => (() => unknown) | undefined): Swipe {
  const [offset, setOffset] = useState(0);
  const startX = useRef<number | undefined>(undefined);

  function offsetOf({ clientX }: PointerEvent): number {
    const distance = clientX - (startX.current ?? clientX);

    return Math.abs(distance) > SLOP_PX && actionFor(distance > 0) ? distance : 0;
  }

  function reset(): void {
    startX.current = undefined;
    setOffset(0);
  }

  return {
    offset,
    isArmed: Math.abs(offset) >= TRIGGER_PX,
    handlers: {
      onPointerDown(event) {
        if (event.pointerType !== 'mouse' && event.isPrimary) startX.current = event.clientX;
      },
      onPointerMove: (event) => setOffset(offsetOf(event)),
      onPointerUp(event) {
        const distance = offsetOf(event);

        reset();
        if (Math.abs(distance) >= TRIGGER_PX) actionFor(distance > 0)?.();
      },
      onPointerCancel: reset,
    },
  };
}
