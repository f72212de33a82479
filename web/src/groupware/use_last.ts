/* Keeps a result on the screen while the next one loads. */
import { useRef } from 'preact/hooks';

export function useLast<T>(value: T | undefined): T | undefined {
  const last = useRef(value);

  last.current = value ?? last.current;
  return last.current;
}
