import type { Story } from '../story.ts';
import { ahead } from './ahead.ts';
import { application } from './application.ts';
import { commands } from './commands.ts';
import { ends } from './ends.ts';
import { judgement } from './judgement.ts';
import { lifecycle } from './lifecycle.ts';
import { load } from './load.ts';
import type { Promised } from './promise.ts';
import { reports } from './reports.ts';
import { sticky } from './sticky.ts';
import { weights } from './weights.ts';
import { writers } from './writers.ts';

/** The invariants that are checked against every trace. */
export const PROMISES: readonly Promised[] = [
  ...judgement,
  ...weights,
  ...ahead,
  ...load,
  ...sticky,
  ...writers,
  ...commands,
  ...lifecycle,
  ...application,
  ...reports,
  ...ends,
];

export interface Broken {
  readonly says: string;
  readonly seen: string;
}

export const brokenIn = (trace: Story): readonly Broken[] =>
  PROMISES.flatMap(({ says, brokenBy }) => {
    const violation = brokenBy(trace);
    return violation === null ? [] : [{ says, seen: violation }];
  });
