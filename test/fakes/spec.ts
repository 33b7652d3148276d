import type { Spec } from '../../src/base/model/spec.ts';
import { UNGATED_ROLLOUT_POLICY } from './rollout-policy.ts';

/** Builds the spec of a release with one image, one step and no metrics. */
export const buildTestSpec = (changes: Partial<Spec> = {}): Spec => ({
  command: 'run',
  manifest: null,
  canaryDeployment: null,
  clusterOptions: { allow: [], copiedKinds: [], promoteAt: 'all-traffic' },
  deployment: 'checkout',
  namespace: 'shop',
  service: 'checkout',
  images: [{ container: null, image: 'checkout:2' }],
  route: { kind: 'objects', routes: [{ kind: 'split', name: 'checkout' }] },
  steps: [{ weight: 500, intervalMs: 1_000, needsApproval: false }],
  metrics: [],
  providers: { prometheus: null, podScrape: null, routerScrape: null },
  analysis: { sensitivity: 'balanced', requireEvidence: null, ignoreFirstMs: 0, minRequests: 20, mode: 'decide' },
  podLogs: 'off',
  failOnRollback: true,
  lockWaitMs: 0,
  onExpired: 'resume',
  policy: UNGATED_ROLLOUT_POLICY,
  watchdog: null,
  smokeTests: [],
  timeoutMs: 60_000,
  readyTimeoutMs: 60_000,
  drainMs: 1_000,
  noDataTimeoutMs: 60_000,
  ...changes,
});
