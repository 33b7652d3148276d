import { expect, test } from 'vitest';
import type { RuleId } from '../../../../src/base/findings/catalog/index.ts';
import { createFinding, type Finding } from '../../../../src/base/findings/finding.ts';
import { DEPLOYMENT } from '../../../../src/base/kube/objects.ts';
import type { Spec } from '../../../../src/base/model/spec.ts';
import {
  canSkipErrors,
  findCanaryObstacle,
  findLackOfRoom,
  isLackOfRoom,
  mayGoWithoutCanary,
  needsMoreRoom,
} from '../../../../src/releases/commands/canary-obstacles.ts';
import { buildTestPlan } from '../../../fakes/rollout.ts';
import { UNGATED_ROLLOUT_POLICY } from '../../../fakes/rollout-policy.ts';
import { buildTestSpec } from '../../../fakes/spec.ts';

const error = (rule: RuleId, changes: Partial<Finding> = {}) =>
  createFinding(rule, { where: 'web', message: '', severity: 'error', ...changes });
const withPolicy = (policy: object) => ({ policy: { ...UNGATED_ROLLOUT_POLICY, ...policy } });
const ROLLBACK = { command: 'rollback' } as const;
const VERDICT = withPolicy({ until: { kind: 'verdict' } });
const OBSTACLE = error('route-not-accepted');

test.each<RuleId>([
  'service-port-lost',
  'target-port-shared',
  'deployments-share-service',
  'prerequisite-after-canary',
  'monitor-label-selects-stable',
  'route-owned-by-controller',
  'pair-rollback-template',
  'stable-zero-replicas',
])('%s rules out only the canary', (rule) => {
  expect(findCanaryObstacle([{ ...OBSTACLE, severity: 'warning' }, error(rule)], buildTestSpec())?.rule).toBe(rule);
});

test.each<RuleId>(['traffic-path-broken', 'stable-terminating', 'pvc-missing', 'route-used-by-other-rollout'])(
  '%s rules out a release and a rollback, but not as a warning',
  (rule) => {
    for (const spec of [buildTestSpec(), buildTestSpec(ROLLBACK)]) {
      expect(findCanaryObstacle([OBSTACLE, error(rule)], spec)).toBeNull();
      expect(findCanaryObstacle([OBSTACLE, error(rule, { severity: 'warning' })], spec)).toBe(OBSTACLE);
    }
  },
);

test.each([
  ['metrics-unreachable', 'run', true, false],
  ['metric-not-found', 'run', true, false],
  ['metric-invalid', 'run', true, false],
  ['refused-by-cluster', 'run', false, false],
  ['refused-by-cluster', 'rollback', true, true],
  ['credentials-expire', 'run', false, false],
  ['credentials-expire', 'rollback', true, true],
  ['cluster-unreachable', 'rollback', false, false],
] as const)('%s in `%s` can be skipped (%s) and is a reason to have no canary (%s)', (code, command, ...expected) => {
  const [findings, spec] = [[error('api-rejected', { code })], buildTestSpec({ command })];
  expect([canSkipErrors(findings, spec), findCanaryObstacle(findings, spec) !== null]).toEqual(expected);
});

test('an unsafe maxUnavailable drops the canary of a rollback or a gate, but not of a hotfix', () => {
  const finding = error('strategy-max-unavailable');
  const specs = [ROLLBACK, VERDICT, { skipsAnalysis: true } as const].map(buildTestSpec);
  expect(specs.map((spec) => findCanaryObstacle([finding], spec))).toEqual([finding, finding, null]);
});

const steps = [false, true].map((needsApproval) => ({ weight: 500, intervalMs: 1, needsApproval }));

test.each<[string, boolean, Partial<Spec>]>([
  ['a release', false, {}],
  ['`skip-analysis`', true, { skipsAnalysis: true }],
  ['`skip-analysis` until the verdict', true, { skipsAnalysis: true, ...VERDICT }],
  ['`skip-analysis` with a pause', false, { skipsAnalysis: true, ...withPolicy({ until: { kind: 'promotion' } }) }],
  ['a rollback', true, ROLLBACK],
  ['a rollback with `require-analysis`', false, { ...ROLLBACK, ...withPolicy({ analysis: 'required' }) }],
  ['a rollback with an approval in its second step', false, { ...ROLLBACK, steps }],
])('%s may go without a canary: %s', (_, expected, changes) => {
  expect(mayGoWithoutCanary(buildTestSpec(changes))).toBe(expected);
});

test.each([
  ['rolled-back', 'quota', 'quota-exceeded'],
  ['rolled-back', 'nodes', 'node-capacity'],
  ['rolled-back', undefined, undefined],
  ['halted', 'quota', undefined],
])('a rollout that is %s with the shortage %s gives the error %s', (phase, shortage, rule) => {
  const rollout = { phase, reason: { shortage }, plan: buildTestPlan() };
  const finding = findLackOfRoom({ kind: 'finished', rollout } as never);
  expect(finding?.rule).toBe(rule);
  expect(isLackOfRoom(finding ?? error('node-capacity', { severity: 'warning' }))).toBe(rule !== undefined);
});

const SIZE = { cpu: '500m', memory: '1Gi' };
const buildDeployment = (resources = {}, placement = {}) => {
  const containers = [{ name: 'proxy' }, { name: 'app', resources: { requests: SIZE, limits: SIZE, ...resources } }];
  return { ...DEPLOYMENT, spec: { template: { spec: { containers, ...placement } } } };
};

test.each([
  [{ requests: { ...SIZE, cpu: '100m' } }, {}, 'quota-exceeded', false],
  [{ requests: { ...SIZE, cpu: '500' } }, {}, 'node-capacity', true],
  [{ requests: { ...SIZE, 'nvidia.com/gpu': '1' } }, {}, 'node-capacity', true],
  [{ limits: { ...SIZE, memory: '2Gi' } }, {}, 'node-capacity', false],
  [{ limits: { ...SIZE, memory: '2Gi' } }, {}, 'quota-exceeded', true],
  [{}, { nodeSelector: { pool: 'gpu' } }, 'node-capacity', true],
  [{}, { affinity: { nodeAffinity: {} } }, 'node-capacity', true],
] as const)('a new version with %j and %j may be the cause of %s: %s', (resources, placement, rule, expected) => {
  const canary = { stable: buildDeployment(), stableAfterRelease: buildDeployment(resources, placement) };
  expect(needsMoreRoom(canary as never, error(rule))).toBe(expected);
});
