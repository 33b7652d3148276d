import { describe, expect, test } from 'vitest';
import { type KubeObject, type ObjectCache, toCacheKey } from '../../../../src/kube/objects/objects.ts';
import { disruptionBudgetsCheck } from '../../../../src/rules/policies/copied.ts';
import { deploymentWorkload } from '../../../../src/workloads/index.ts';
import { aSpec } from '../../../fakes/spec.ts';
import { policy, selecting } from '../../workloads/deployment/policies.ts';
import { type Changes, deployment, see, service, targetIn } from '../../workloads/deployment/world.ts';

const DEPLOYMENT_PAIR = [
  deployment({ labels: { app: 'shop', track: 'stable' } }),
  deployment({ name: 'shop-canary', replicas: 1, labels: { app: 'shop', track: 'canary' } }),
  service('checkout', { app: 'shop' }),
];
const buildPdb = (labels: Record<string, string>) =>
  policy('PodDisruptionBudget', 'guard', { selector: selecting(labels), maxUnavailable: 1 });
const resolvePairTarget = (changes: Changes, ...policies: readonly KubeObject[]) =>
  targetIn([...DEPLOYMENT_PAIR, ...policies], { canaryDeployment: 'shop-canary', unit: 'pods', ...changes });

const listAllowValues = (pdb: KubeObject): readonly string[] => {
  const target = resolvePairTarget({});
  const context = { spec: aSpec(), target, plan: null, fields: {}, paths: [] };
  const workloadCache = see(deploymentWorkload.reads(target, true), DEPLOYMENT_PAIR);
  const [list] = disruptionBudgetsCheck.reads(context, workloadCache);
  const lists = new Map([...workloadCache.lists, [list === undefined ? '' : toCacheKey(list), [pdb]]]);
  const cache: ObjectCache = { objects: workloadCache.objects, lists };
  return disruptionBudgetsCheck.find(context, cache).map(({ allow }) => allow ?? '');
};

describe('PodDisruptionBudgets for a user-owned pair of stable and canary Deployments', () => {
  test('accepts a PodDisruptionBudget that selects a label of both Deployments', () => {
    expect(listAllowValues(buildPdb({ app: 'shop' }))).toEqual([]);
  });

  test("reports a PodDisruptionBudget that selects only stable's track label", () => {
    expect(listAllowValues(buildPdb({ track: 'stable' }))).toEqual(['PodDisruptionBudget/guard']);
  });

  test("copies a PodDisruptionBudget with the selector of the user's canary Deployment", () => {
    const [copy] = resolvePairTarget({ copy: ['PodDisruptionBudget'] }, buildPdb({ track: 'stable' })).companions;

    expect(copy?.body).toMatchObject({ spec: { selector: selecting({ app: 'shop', track: 'canary' }) } });
  });
});
