import { expect } from 'vitest';
import type { Cluster } from '../../../src/ports/cluster.ts';
import type { Workload } from '../../../src/ports/workload.ts';
import type { PreflightInput } from '../../../src/preflight/preflight.ts';
import { fakeClock } from '../../fakes/clock.ts';
import { anObservation } from '../../fakes/rollout.ts';
import { aSpec } from '../../fakes/spec.ts';
import { aPlan } from '../rollout/plan.ts';
import { router, signal, workload } from '../rollout/reconciler/adapters.ts';

/** A workload that finds the Deployment, with all its pods ready. */
export const healthy: Workload = {
  ...workload,
  resolve: () => ({ target: aPlan().target, findings: [] }),
  observe: () => ({ stable: anObservation().stable, canary: null }),
};

/** Builds an input that passes the pre-flight checks, unless `changes` introduces a problem. */
export const anInput = (cluster: Cluster, changes: Partial<PreflightInput> = {}): PreflightInput => ({
  spec: aSpec(),
  namespace: 'shop',
  rolloutId: 'r1',
  run: aPlan().run,
  cluster,
  routers: [router],
  refused: [],
  workload: healthy,
  checks: [],
  watchdog: null,
  source: null,
  presets: [],
  sourcePermissions: [],
  sourceNotices: [],
  clock: fakeClock(),
  now: 0,
  signal: signal(),
  ...changes,
});

/** Matches a string that contains these fragments in this order, with any text between them. */
export const naming = (...fragments: readonly string[]): unknown =>
  expect.stringMatching(new RegExp(fragments.map((fragment) => fragment.replace(/\W/g, '\\$&')).join('.*'), 's'));
