// Runs every test of this Vitest project in virtual time, from the same start time and with the same seed.
import { beforeAll, beforeEach } from 'vitest';
import { virtualAction } from './virtual-world.ts';

beforeAll(async () => {
  await virtualAction.restart(1);
  const { promise: fileFinished, resolve: finishFile } = Promise.withResolvers<void>();
  const clockRunning = virtualAction.during(() => fileFinished);
  return (): Promise<void> => {
    finishFile();
    return clockRunning;
  };
});

declare module 'vitest' {
  interface TaskMeta {
    /** Set by a suite with one sandbox for all its tests, because a restart of the clock closes every virtual server. */
    sharesSandbox?: true;
  }
}

// Scrape times depend on the clock and on the pods' names, so a test would otherwise depend on those before it.
beforeEach(async ({ task }) => {
  if (task.meta.sharesSandbox !== true) await virtualAction.restart(1);
});
