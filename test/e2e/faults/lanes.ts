import type { FaultEnvironment } from './world.ts';

export interface OpenEnvironment {
  readonly world: FaultEnvironment;
  close(): Promise<void>;
}

/**
 * Processes a list in several test environments in parallel, one item at a time in each. If `run` reports that it left
 * its environment dirty, the next item gets a new one.
 */
export const runInParallelEnvironments = async <Item>(
  items: readonly Item[],
  concurrency: number,
  open: (name: string) => Promise<OpenEnvironment>,
  run: (world: FaultEnvironment, item: Item) => Promise<{ readonly isClean: boolean }>,
): Promise<void> => {
  const queue = [...items];
  const runWorker = async (index: number): Promise<void> => {
    let environment: OpenEnvironment | null = null;
    let generation = 0;
    for (let item = queue.shift(); item !== undefined; item = queue.shift()) {
      generation += environment === null ? 1 : 0;
      environment ??= await open(`${index}-${generation}`);
      const { isClean } = await run(environment.world, item);
      if (isClean) continue;
      await environment.close();
      environment = null;
    }
    await environment?.close();
  };
  await Promise.all(Array.from({ length: Math.min(concurrency, items.length) }, (_, index) => runWorker(index + 1)));
};
