import { expect, test } from 'vitest';
import { replicasRouter } from '../../../../src/adapters/routers/replicas.ts';
import { DEPLOYMENT, ENDPOINT_SLICE, type KubeObject, SERVICE } from '../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../src/base/kube/refs.ts';
import { toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import { createClusterSnapshot, readSnapshotIntoCache } from '../../../conformance/world.ts';
import { buildRouterTarget } from './routes.ts';

/** The Deployments are named as Flagger names them, so the canary's name is a prefix of stable's. */
const target = buildRouterTarget([], {
  router: 'replicas',
  canaryService: null,
  deployment: 'checkout-primary',
  canaryDeployment: 'checkout',
});

const buildDeployment = (name: string, count: number): KubeObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name, namespace: 'shop', uid: `uid-${name}`, generation: 1 },
  spec: { replicas: count },
  status: { observedGeneration: 1, readyReplicas: count },
});

const buildEndpointSlice = (pods: readonly string[]): KubeObject => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { name: 's', namespace: 'shop', labels: { 'kubernetes.io/service-name': 'checkout' } },
  endpoints: pods.map((name) => ({ targetRef: { kind: 'Pod', name } })),
});

const STABLE_PODS = ['checkout-primary-5d8f9c7b6-x2x2x', 'checkout-primary-5d8f9c7b6-z4z4z'];

const verifyWeight = (weight: number, count: number, pods: readonly string[]) => {
  const snapshot = createClusterSnapshot([
    { ref: createObjectRef(DEPLOYMENT, 'shop', 'checkout-primary'), object: buildDeployment('checkout-primary', 2) },
    { ref: createObjectRef(DEPLOYMENT, 'shop', 'checkout'), object: buildDeployment('checkout', count) },
    {
      ref: createObjectRef(SERVICE, 'shop', 'checkout'),
      object: { apiVersion: 'v1', kind: 'Service', metadata: { name: 'checkout', namespace: 'shop' }, spec: {} },
    },
    { ref: createObjectRef(ENDPOINT_SLICE, 'shop', 's'), object: buildEndpointSlice(pods) },
  ]);
  return replicasRouter.verify(
    readSnapshotIntoCache(snapshot, replicasRouter.listReads(target)),
    target,
    toTrafficSplit(weight),
    {
      stableReplicas: 2,
    },
  );
};

test("does not count stable's pods as canary pods if the canary's name is a prefix of stable's", () => {
  expect(verifyWeight(0, 0, STABLE_PODS)).toEqual({ kind: 'reached', level: 'V2' });
  expect(verifyWeight(3_333, 1, [...STABLE_PODS, 'checkout-6b7c8d9f5-v6v6v'])).toEqual({
    kind: 'reached',
    level: 'V2',
  });
});
