import { describe, expect, test } from 'vitest';
import { type KubeObject, ObjectCache } from '../../../../../src/base/kube/objects.ts';
import { toCacheKey } from '../../../../../src/base/kube/refs.ts';
import { deploymentWorkload } from '../../../../../src/core/workloads/index.ts';
import { disruptionBudgetsCheck } from '../../../../../src/preflight/rules/policies/copied.ts';
import { buildTestSpec } from '../../../../fakes/spec.ts';
import { buildMatchLabelsSelector, buildTrackedPolicy } from '../../../core/workloads/deployment/policies.ts';
import {
  buildCacheFromObjects,
  buildClusterIpService,
  buildHealthyDeployment,
  resolveTargetOrThrow,
  type WorkloadRequestOverrides,
} from '../../../core/workloads/deployment/world.ts';

const DEPLOYMENT_PAIR = [
  buildHealthyDeployment({ labels: { app: 'shop', track: 'stable' } }),
  buildHealthyDeployment({ name: 'shop-canary', replicas: 1, labels: { app: 'shop', track: 'canary' } }),
  buildClusterIpService('checkout', { app: 'shop' }),
];
const buildPdb = (labels: Record<string, string>) =>
  buildTrackedPolicy('PodDisruptionBudget', 'guard', { selector: buildMatchLabelsSelector(labels), maxUnavailable: 1 });
const resolvePairTarget = (changes: WorkloadRequestOverrides, ...policies: readonly KubeObject[]) =>
  resolveTargetOrThrow([...DEPLOYMENT_PAIR, ...policies], {
    canaryDeployment: 'shop-canary',
    splitUnit: 'pods',
    ...changes,
  });

const listAllowValues = (pdb: KubeObject): readonly string[] => {
  const target = resolvePairTarget({});
  const context = { spec: buildTestSpec(), target, plan: null, writtenFields: {}, routeKinds: [] };
  const workloadCache = buildCacheFromObjects(deploymentWorkload.listReads(target, true), DEPLOYMENT_PAIR);
  const [list] = disruptionBudgetsCheck.listReads(context, workloadCache);
  const lists = new Map([...workloadCache.lists, [list === undefined ? '' : toCacheKey(list), [pdb]]]);
  const cache: ObjectCache = new ObjectCache({ objects: workloadCache.objects, lists });
  return disruptionBudgetsCheck.findProblems(context, cache).map(({ allow }) => allow ?? '');
};

describe('PodDisruptionBudgets for a user-owned pair of stable and canary Deployments', () => {
  test('accepts a PodDisruptionBudget that selects a label of both Deployments', () => {
    expect(listAllowValues(buildPdb({ app: 'shop' }))).toEqual([]);
  });

  test("reports a PodDisruptionBudget that selects only stable's track label", () => {
    expect(listAllowValues(buildPdb({ track: 'stable' }))).toEqual(['PodDisruptionBudget/guard']);
  });

  test("copies a PodDisruptionBudget with the selector of the user's canary Deployment", () => {
    const [copy] = resolvePairTarget(
      { copiedKinds: ['PodDisruptionBudget'] },
      buildPdb({ track: 'stable' }),
    ).copiedResources;

    expect(copy?.manifest).toMatchObject({
      spec: { selector: buildMatchLabelsSelector({ app: 'shop', track: 'canary' }) },
    });
  });
});
