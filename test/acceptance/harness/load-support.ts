// Inputs and assertions that the tests of `load` share.
import { expect } from 'vitest';
import type { PodAppOptions, ServedRequest } from '../../sandbox/pod-app.ts';
import { readDocsYamlBlocks } from '../../sandbox/runner/workflow.ts';
import { findPatchedCanaryWeight, type ReleaseRun, type Shop, type StepInputs } from './shop.ts';

export const API_KEY = 'load-key-7f3c91d2e8';
export const UNDER_LOAD = /Analysing the canary under load/;
/** Taking over from a dead run means watching its Lease for the full 30 s. */
export const DEAD_RUN_TIMEOUT_MS = 180_000;

export const [GUIDE_READ_INPUTS = {}, GUIDE_WRITE_INPUTS = {}, GUIDE_URL_INPUTS = {}] = readDocsYamlBlocks<{
  with: StepInputs;
}>('guides/load-testing.md').map((block) =>
  Object.fromEntries(Object.entries(block.with).map(([name, text]) => [name, text.replace(/\$\{\{.*\}\}/, API_KEY)])),
);
export const LOAD_INPUTS: StepInputs = { load: '/api/orders', prometheus: '', weights: '20, 50', interval: '10s' };

export const buildImageWithBehaviour = (behaviour: string): string => `registry.example/checkout:2.0.0-${behaviour}`;
export const isServedByCanary = ({ pod }: ServedRequest): boolean => pod.startsWith('checkout-canary-');

interface LoadRequestResult {
  readonly load?: readonly {
    readonly errors: { readonly canary: Readonly<Record<'requests' | 'failures', number>> };
  }[];
}
export const getLoadResult = (release: ReleaseRun): LoadRequestResult => release.result as LoadRequestResult;

/** Returns the time at which the canary first got a weight above 0, or Infinity if it never did. */
export const findFirstShiftTime = ({ cluster }: Shop): number =>
  cluster.writes().find((call) => !call.dryRun && Number(findPatchedCanaryWeight(call) ?? 0) > 0)?.at ??
  Number.POSITIVE_INFINITY;

export const limitChangeToCanary =
  (change: NonNullable<PodAppOptions['change']>): NonNullable<PodAppOptions['change']> =>
  (reply, request, pod) =>
    isServedByCanary(request) ? change(reply, request, pod) : reply;

export const expectMetricRollback = (release: ReleaseRun, metric: string): void =>
  expect(release.outputs, release.stdout).toMatchObject({
    status: 'rolled-back',
    'reason-code': 'metric-failed',
    'failed-metric': metric,
  });
