import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { KubeObject } from '../../../src/kube/objects/objects.ts';
import { simulateKubectlApply } from '../../../src/whole-release/objects/apply.ts';
import { readPreviousVersion, withPreviousVersionAnnotation } from '../../../src/whole-release/objects/previous.ts';
import { selectObjectsToRetain } from '../../../src/whole-release/objects/retention.ts';

const object = (apiVersion: string, kind: string, name: string, rest = {}): KubeObject => ({
  apiVersion,
  kind,
  metadata: { name },
  ...rest,
});

const template = {
  metadata: { labels: { app: 'db' } },
  spec: { serviceAccountName: 'db', containers: [{ envFrom: [{ configMapRef: { name: 'db' } }] }] },
};
const DATABASE = object('apps/v1', 'StatefulSet', 'db', { spec: { template } });
const NEEDED_BY_DATABASE = [
  object('v1', 'ConfigMap', 'db'),
  object('v1', 'ServiceAccount', 'db'),
  object('v1', 'Service', 'postgres', { spec: { selector: { app: 'db' } } }),
];
const DATA = [
  DATABASE,
  object('v1', 'PersistentVolumeClaim', 'uploads'),
  object('v1', 'Secret', 'mail'),
  object('v1', 'Namespace', 'tenants'),
  object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', 'tenants.example.com'),
  object('postgresql.cnpg.io/v1', 'Cluster', 'main'),
  object('batch/v1', 'Job', 'import'),
  object('batch/v1', 'CronJob', 'backup', { status: { active: [{ name: 'backup-1' }] } }),
  { ...object('v1', 'ConfigMap', ''), metadata: { name: 'kept', annotations: { 'helm.sh/resource-policy': 'keep' } } },
];
const STATELESS = [
  object('apps/v1', 'Deployment', 'worker'),
  object('v1', 'ConfigMap', 'flags'),
  object('networking.k8s.io/v1', 'Ingress', 'admin'),
  object('batch/v1', 'Job', 'seed', { status: { conditions: [{ type: 'Complete', status: 'True' }] } }),
];

test('a Helm rollback keeps exactly what may hold data, and what its pods need', () => {
  fc.assert(
    fc.property(fc.shuffledSubarray([...DATA, ...NEEDED_BY_DATABASE, ...STATELESS]), (objects) => {
      const kept = objects.includes(DATABASE) ? [...DATA, ...NEEDED_BY_DATABASE] : DATA;

      expect(selectObjectsToRetain(objects)).toEqual(objects.filter((candidate) => kept.includes(candidate)));
    }),
  );
});

test('the previous content is read only for its release and with its key, and a Secret has none', () => {
  const config = (value: string, kind = 'ConfigMap'): KubeObject => object('v1', kind, 'web', { data: { value } });
  const key = new Uint8Array(32).fill(1);
  const record = (kind: string): KubeObject =>
    withPreviousVersionAnnotation(
      simulateKubectlApply(config('new', kind), config('old', kind)),
      config('old', kind),
      config('old', kind),
      {
        digest: 'first',
        key,
      },
    );

  expect(readPreviousVersion(record('ConfigMap'), { digest: 'first', key })).toEqual(config('old'));
  expect(readPreviousVersion(record('ConfigMap'), { digest: 'second', key })).toBeNull();
  expect(readPreviousVersion(record('ConfigMap'), { digest: 'first', key: null })).toBeNull();
  expect(readPreviousVersion(record('ConfigMap'), { digest: 'first', key: new Uint8Array(32) })).toBeNull();
  expect(readPreviousVersion(record('Secret'), { digest: 'first', key })).toBeNull();
});
