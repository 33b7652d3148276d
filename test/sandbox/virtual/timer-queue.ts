/**
 * A callback that is due at an instant. As in Node, timers for the same instant fire in the order in which they were
 * set.
 */
export interface TimerEntry {
  readonly at: number;
  readonly order: number;
  readonly callback: () => void;
  /** A cancelled timer stays in the queue, and is skipped when it is due. */
  cancelled: boolean;
}

export interface TimerQueue {
  add(entry: TimerEntry): void;
  /** Removes and returns the timer that is due next, or undefined if the queue is empty. */
  next(): TimerEntry | undefined;
}

const isDueBefore = (a: TimerEntry, b: TimerEntry): boolean => a.at < b.at || (a.at === b.at && a.order < b.order);

/** The queue is a binary heap, because a release sets tens of thousands of timers. */
export const createTimerQueue = (): TimerQueue => {
  const heap: TimerEntry[] = [];
  const siftUp = (entry: TimerEntry, from: number): void => {
    let index = from;
    while (index > 0) {
      const parentIndex = (index - 1) >> 1;
      const parent = heap[parentIndex];
      if (parent === undefined || !isDueBefore(entry, parent)) break;
      heap[index] = parent;
      index = parentIndex;
    }
    heap[index] = entry;
  };
  const siftDown = (entry: TimerEntry): void => {
    let index = 0;
    for (;;) {
      const [left, right] = [heap[2 * index + 1], heap[2 * index + 2]];
      const isRight = left !== undefined && right !== undefined && isDueBefore(right, left);
      const earlierChild = isRight ? right : left;
      if (earlierChild === undefined || !isDueBefore(earlierChild, entry)) break;
      heap[index] = earlierChild;
      index = 2 * index + (isRight ? 2 : 1);
    }
    heap[index] = entry;
  };
  return {
    add: (entry) => {
      heap.push(entry);
      siftUp(entry, heap.length - 1);
    },
    next: () => {
      const [first] = heap;
      const last = heap.pop();
      if (last !== undefined && last !== first) siftDown(last);
      return first;
    },
  };
};
