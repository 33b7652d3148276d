import { expect } from 'vitest';
import type { Cluster } from '../../../src/base/ports/cluster.ts';
import type { Workload } from '../../../src/base/ports/workload.ts';
import type { PreflightInput } from '../../../src/preflight/context.ts';
import { createFakeClock } from '../../fakes/clock.ts';
import { buildTestObservation } from '../../fakes/rollout.ts';
import { buildTestSpec } from '../../fakes/spec.ts';
import { buildThreeStepPlan } from '../core/rollout/plan.ts';
import { createUnabortedSignal, mockSplitRouter, mockWorkload } from '../core/rollout/reconciler/adapters.ts';

/** A workload that finds the Deployment, with all its pods ready. */
export const healthyWorkload: Workload = {
  ...mockWorkload,
  resolve: () => ({ target: buildThreeStepPlan().target, findings: [] }),
  observe: () => ({ stable: buildTestObservation().stable, canary: null }),
};

/** Builds an input that passes the pre-flight checks, unless `changes` introduces a problem. */
export const buildPreflightInput = (cluster: Cluster, changes: Partial<PreflightInput> = {}): PreflightInput => ({
  spec: buildTestSpec(),
  namespace: 'shop',
  rolloutId: 'r1',
  run: buildThreeStepPlan().run,
  cluster,
  routers: [mockSplitRouter],
  unsupportedRouters: [],
  workload: healthyWorkload,
  clusterChecks: [],
  watchdog: null,
  provider: null,
  presets: [],
  providerPermissions: [],
  providerNotes: [],
  clock: createFakeClock(),
  now: 0,
  signal: createUnabortedSignal(),
  ...changes,
});

/** Matches a string that contains these fragments in this order, with any text between them. */
export const stringContainingInOrder = (...fragments: readonly string[]): unknown =>
  expect.stringMatching(new RegExp(fragments.map((fragment) => fragment.replace(/\W/g, '\\$&')).join('.*'), 's'));
