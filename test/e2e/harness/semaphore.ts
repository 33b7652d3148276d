/** Limits concurrency, and grants slots in the order of arrival. */
export interface Semaphore {
  /** Waits for a slot. Resolves with a release function, which is safe to call twice. */
  enter(): Promise<() => void>;
}

export const createSemaphore = (capacity: number): Semaphore => {
  const waiting: (() => void)[] = [];
  let activeCount = 0;
  const releaseSlot = (): void => {
    const nextWaiter = waiting.shift();
    if (nextWaiter === undefined) activeCount -= 1;
    else nextWaiter();
  };
  return {
    enter: async () => {
      if (activeCount < capacity) activeCount += 1;
      else await new Promise<void>((resolve) => waiting.push(resolve));
      let holdsSlot = true;
      return () => {
        if (holdsSlot) releaseSlot();
        holdsSlot = false;
      };
    },
  };
};
