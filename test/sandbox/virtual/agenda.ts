/** Something that is due at an instant. Of two of the same instant, the one set first comes first, as in Node. */
export interface Entry {
  readonly at: number;
  readonly order: number;
  readonly act: () => void;
  /** A cancelled entry stays in its place and is passed over. */
  cancelled: boolean;
}

export interface Agenda {
  add(entry: Entry): void;
  /** Takes out the one that is due next; undefined: nothing is. */
  next(): Entry | undefined;
}

const isBefore = (a: Entry, b: Entry): boolean => a.at < b.at || (a.at === b.at && a.order < b.order);

/** A binary heap: a release sets tens of thousands of timers. */
export const createAgenda = (): Agenda => {
  const heap: Entry[] = [];
  const rise = (entry: Entry, from: number): void => {
    let place = from;
    while (place > 0) {
      const above = (place - 1) >> 1;
      const parent = heap[above];
      if (parent === undefined || !isBefore(entry, parent)) break;
      heap[place] = parent;
      place = above;
    }
    heap[place] = entry;
  };
  const sink = (entry: Entry): void => {
    let place = 0;
    for (;;) {
      const [left, right] = [heap[2 * place + 1], heap[2 * place + 2]];
      const isRight = left !== undefined && right !== undefined && isBefore(right, left);
      const least = isRight ? right : left;
      if (least === undefined || !isBefore(least, entry)) break;
      heap[place] = least;
      place = 2 * place + (isRight ? 2 : 1);
    }
    heap[place] = entry;
  };
  return {
    add: (entry) => {
      heap.push(entry);
      rise(entry, heap.length - 1);
    },
    next: () => {
      const [first] = heap;
      const last = heap.pop();
      if (last !== undefined && last !== first) sink(last);
      return first;
    },
  };
};
