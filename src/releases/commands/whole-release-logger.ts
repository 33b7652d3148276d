import type { JobDependencies } from '../../core/rollout/run.ts';

export const createWholeReleaseLogger =
  ({ log, clock }: Pick<JobDependencies, 'log' | 'clock'>, level: 'info' | 'warning' = 'info') =>
  (text: string): void =>
    log({ at: clock.now(), group: 'Application', level, text });
