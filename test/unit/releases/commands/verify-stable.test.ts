import { expect, test } from 'vitest';
import { DEPLOYMENT, type KubeObject } from '../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../src/base/kube/refs.ts';
import { verifyNamedDeployments } from '../../../../src/releases/commands/verify-stable.ts';
import { createFakeClock } from '../../../fakes/clock.ts';
import { createFakeCluster } from '../../../fakes/cluster.ts';

const buildDeployment = (name: string, image: string, container = 'app') => {
  const containers = [
    { name: 'proxy', image: 'proxy:1' },
    { name: container, image },
  ];
  return { ...DEPLOYMENT, metadata: { name, namespace: 'shop' }, spec: { template: { spec: { containers } } } };
};
const toRef = (name: string) => createObjectRef(DEPLOYMENT, 'shop', name);
const createCluster = (...others: KubeObject[]) =>
  createFakeCluster({ objects: [buildDeployment('web', 'web:1'), ...others] });

const verify = async (cluster: ReturnType<typeof createCluster>, image: string, changes: object[] = []) => {
  const plannedObject = { afterRelease: buildDeployment('admin', image) };
  const namedDeployments = [
    { ref: toRef('web'), live: buildDeployment('web', 'web:1') },
    { ref: toRef('admin'), live: buildDeployment('admin', 'app:1'), plannedObject },
  ];
  const planned = { namedDeployments, plan: { changes } } as never;
  return (await verifyNamedDeployments({ cluster, clock: createFakeClock() }, planned))?.code ?? 'verified';
};

test.each([
  ['app:2', 'app:1', 'app', 'stable-not-updated'],
  ['app:2', 'app:2', 'renamed', 'stable-not-updated'],
  ['app:2', 'mirror.example:5000/app:2@sha256:aa', 'app', 'verified'],
  ['app:2', 'app@sha256:aa', 'app', 'verified'],
  ['app@sha256:aa', 'mirror.example/app:2@sha256:aa', 'app', 'verified'],
  ['app@sha256:aa', 'app@sha256:bb', 'app', 'stable-not-updated'],
  ['app@sha256:aa', 'app:1', 'app', 'stable-not-updated'],
])('a release of %s that finds %s in the container %s is %s', async (planned, actual, container, expected) => {
  expect(await verify(createCluster(buildDeployment('admin', actual, container)), planned)).toBe(expected);
});

test.each([
  ['delete', {}, 'verified'],
  ['update', {}, 'stable-not-updated'],
  ['delete', { namespace: 'staging' }, 'stable-not-updated'],
  ['delete', { apiVersion: 'v1', kind: 'Service', plural: 'services' }, 'stable-not-updated'],
])('a missing Deployment, with a planned %s of its name and %j, is %s', async (action, other, expected) => {
  expect(await verify(createCluster(), 'app:2', [{ action, ref: { ...toRef('admin'), ...other } }])).toBe(expected);
});

test.each([
  [9, 'verified'],
  [10, 'cluster-unreachable'],
])('a release with %i failed reads is %s', async (failures, expected) => {
  const cluster = createCluster(buildDeployment('admin', 'app:2'));
  let reads = 0;
  cluster.interfere((_, ref) =>
    'name' in ref && ref.name === 'admin' && reads++ < failures ? { kind: 'unreachable', message: '' } : undefined,
  );
  expect(await verify(cluster, 'app:2')).toBe(expected);
});
