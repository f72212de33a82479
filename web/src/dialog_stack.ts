/* The open dialogs, topmost last.  Only dialog.tsx changes them. */
import type { JSX } from 'preact';

import { observable } from './observable.ts';

export const dialogStack = observable<JSX.Element[]>([]);
