/* Where the rows of the virtual list are.  All rows have one height, and a heading precedes the first row of each day.
 *
 * Days are known only for rows that have been loaded, so the list grows as more load.  The caller then scrolls by as much as the
 * visible rows have moved. */

export interface Geometry {
  height: number;
  rowHeight: number;
  headingHeight: number;
  startsDay(index: number): boolean;
  topOf(index: number): number;
  /* Returns the row at `y` or, if that is in a heading, the row below. */
  indexAt(y: number): number;
}

/* Returns the first number below `end` for which the monotonic `test` holds; `end` if there is none. */
function firstWhere(end: number, test: (n: number) => boolean): number {
  let [low, high] = [0, end];

  while (low < high) {
    const middle = (low + high) >> 1;
    if (test(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}

/* `rows` is sparse.  Heights are in px. */
export function geometryOf(
  rows: readonly ({ day: number } | undefined)[],
  total: number,
  rowHeight: number,
  headingHeight: number,
): Geometry {
  const dayStarts: number[] = [];

  rows.forEach((row, index) => {
    const previous = rows[index - 1];
    if (row && (index === 0 || (previous && previous.day !== row.day))) dayStarts.push(index);
  });
  const headingsUpTo = (index: number): number => firstWhere(dayStarts.length, (n) => (dayStarts[n] ?? 0) > index);
  const topOf = (index: number): number => index * rowHeight + headingsUpTo(index) * headingHeight;

  return {
    height: topOf(total),
    rowHeight,
    headingHeight,
    startsDay: (index) => dayStarts[headingsUpTo(index) - 1] === index,
    topOf,
    indexAt: (y) => firstWhere(Math.max(0, total - 1), (index) => topOf(index) + rowHeight > y),
  };
}
