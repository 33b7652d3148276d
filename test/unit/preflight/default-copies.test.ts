import { describe, expect, test } from 'vitest';
import { COPIED_RESOURCE_KINDS } from '../../../src/kube/objects/copied-kinds.ts';
import { withDefaultPolicyCopies } from '../../../src/preflight/scraped-copies.ts';
import type { FakeClusterOptions } from '../../fakes/cluster.ts';
import { fakeCluster } from '../../fakes/cluster.ts';
import { signal } from '../rollout/reconciler/adapters.ts';
import { request as aRequest } from '../workloads/deployment/world.ts';

const REQUEST = aRequest();

const anObject = (kind: keyof typeof COPIED_RESOURCE_KINDS) => ({
  apiVersion: COPIED_RESOURCE_KINDS[kind].apiVersion,
  kind,
  metadata: { name: 'checkout', namespace: REQUEST.namespace },
});

const OBJECTS = [anObject('NetworkPolicy'), anObject('PodDisruptionBudget')];

const asked = async (
  options: FakeClusterOptions,
  { copy = REQUEST.copy, allow = [] as readonly string[] } = {},
): Promise<object> => {
  const request = await withDefaultPolicyCopies(fakeCluster(options), { ...REQUEST, copy }, allow, signal());
  return { copy: request.copy, left: request.left };
};

describe('copies that nobody asked for', () => {
  test('are made of kinds of which the namespace has objects', async () => {
    expect(await asked({ objects: OBJECTS })).toEqual({ copy: ['NetworkPolicy', 'PodDisruptionBudget'], left: [] });
    expect(await asked({})).toEqual({ copy: [], left: [] });
  });

  test('are not made where a right to make or to remove them is missing', async () => {
    const allowed: FakeClusterOptions['allowed'] = ({ resource, verb }) =>
      resource !== 'networkpolicies' || verb !== 'delete';

    expect(await asked({ objects: OBJECTS, allowed })).toEqual({ copy: ['PodDisruptionBudget'], left: [] });
  });

  test('are not made of what is allowed to be for stable alone', async () => {
    const allow = ['NetworkPolicy/checkout', 'drift', 'ServiceMonitor/checkout'];

    expect(await asked({ objects: OBJECTS }, { allow })).toMatchObject({ left: ['NetworkPolicy/checkout'] });
  });

  test('take nothing from the kinds that somebody asked for', async () => {
    const allow = ['NetworkPolicy/checkout'];

    expect(await asked({ objects: OBJECTS }, { copy: ['NetworkPolicy'], allow })).toEqual({
      copy: ['NetworkPolicy', 'PodDisruptionBudget'],
      left: [],
    });
  });
});
