import { describe, expect, test } from 'vitest';
import { COPIED_RESOURCE_KINDS } from '../../../../src/base/kube/copied-kinds.ts';
import { withDefaultPolicyCopies } from '../../../../src/preflight/target/default-copies.ts';
import type { FakeClusterOptions } from '../../../fakes/cluster.ts';
import { createFakeCluster } from '../../../fakes/cluster.ts';
import { createUnabortedSignal } from '../../core/rollout/reconciler/adapters.ts';
import { buildCheckoutWorkloadRequest } from '../../core/workloads/deployment/world.ts';

const REQUEST = buildCheckoutWorkloadRequest();

const buildPolicyObject = (kind: keyof typeof COPIED_RESOURCE_KINDS) => ({
  apiVersion: COPIED_RESOURCE_KINDS[kind].apiVersion,
  kind,
  metadata: { name: 'checkout', namespace: REQUEST.namespace },
});

const OBJECTS = [buildPolicyObject('NetworkPolicy'), buildPolicyObject('PodDisruptionBudget')];

const resolveDefaultCopies = async (
  options: FakeClusterOptions,
  { copy = REQUEST.copiedKinds, allow = [] as readonly string[] } = {},
): Promise<object> => {
  const { request } = await withDefaultPolicyCopies(
    createFakeCluster(options),
    { ...REQUEST, copiedKinds: copy },
    allow,
    createUnabortedSignal(),
  );
  return { copy: request.copiedKinds, left: request.uncopiedObjects };
};

describe('policies that are copied by default', () => {
  test('copies NetworkPolicies and PodDisruptionBudgets by default if the namespace has any', async () => {
    expect(await resolveDefaultCopies({ objects: OBJECTS })).toEqual({
      copy: ['NetworkPolicy', 'PodDisruptionBudget'],
      left: [],
    });
    expect(await resolveDefaultCopies({})).toEqual({ copy: [], left: [] });
  });

  test('does not copy a kind by default if an RBAC permission for it is missing', async () => {
    const allowed: FakeClusterOptions['allowed'] = ({ resource, verb }) =>
      resource !== 'networkpolicies' || verb !== 'delete';

    expect(await resolveDefaultCopies({ objects: OBJECTS, allowed })).toEqual({
      copy: ['PodDisruptionBudget'],
      left: [],
    });
  });

  test('does not copy by default a policy that `allow` names', async () => {
    const allow = ['NetworkPolicy/checkout', 'drift', 'ServiceMonitor/checkout'];

    expect(await resolveDefaultCopies({ objects: OBJECTS }, { allow })).toMatchObject({
      left: ['NetworkPolicy/checkout'],
    });
  });

  test('ignores an `allow` entry for a policy whose kind is listed in `copy`', async () => {
    const allow = ['NetworkPolicy/checkout'];

    expect(await resolveDefaultCopies({ objects: OBJECTS }, { copy: ['NetworkPolicy'], allow })).toEqual({
      copy: ['NetworkPolicy', 'PodDisruptionBudget'],
      left: [],
    });
  });
});
