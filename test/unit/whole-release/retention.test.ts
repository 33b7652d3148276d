import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { KubeObject } from '../../../src/kube/objects/objects.ts';
import { simulateKubectlApply } from '../../../src/whole-release/objects/apply.ts';
import {
  readPreviousObjectFromAnnotation,
  withPreviousVersionAnnotation,
} from '../../../src/whole-release/objects/previous.ts';
import { selectObjectsToKeepOnHelmRollback } from '../../../src/whole-release/objects/retention.ts';

const buildObject = (apiVersion: string, kind: string, name: string, fields = {}): KubeObject => ({
  apiVersion,
  kind,
  metadata: { name },
  ...fields,
});

const databaseTemplate = {
  metadata: { labels: { app: 'db' } },
  spec: { serviceAccountName: 'db', containers: [{ envFrom: [{ configMapRef: { name: 'db' } }] }] },
};
const DATABASE = buildObject('apps/v1', 'StatefulSet', 'db', { spec: { template: databaseTemplate } });
const NEEDED_BY_DATABASE = [
  buildObject('v1', 'ConfigMap', 'db'),
  buildObject('v1', 'ServiceAccount', 'db'),
  buildObject('v1', 'Service', 'postgres', { spec: { selector: { app: 'db' } } }),
];
const STATEFUL_OBJECTS = [
  DATABASE,
  buildObject('v1', 'PersistentVolumeClaim', 'uploads'),
  buildObject('v1', 'Secret', 'mail'),
  buildObject('v1', 'Namespace', 'tenants'),
  buildObject('apiextensions.k8s.io/v1', 'CustomResourceDefinition', 'tenants.example.com'),
  buildObject('postgresql.cnpg.io/v1', 'Cluster', 'main'),
  buildObject('batch/v1', 'Job', 'import'),
  buildObject('batch/v1', 'CronJob', 'backup', { status: { active: [{ name: 'backup-1' }] } }),
  {
    ...buildObject('v1', 'ConfigMap', ''),
    metadata: { name: 'kept', annotations: { 'helm.sh/resource-policy': 'keep' } },
  },
];
const STATELESS_OBJECTS = [
  buildObject('apps/v1', 'Deployment', 'worker'),
  buildObject('v1', 'ConfigMap', 'flags'),
  buildObject('networking.k8s.io/v1', 'Ingress', 'admin'),
  buildObject('batch/v1', 'Job', 'seed', { status: { conditions: [{ type: 'Complete', status: 'True' }] } }),
];

test('a Helm rollback retains exactly the objects that may hold data, and those their pods need', () => {
  fc.assert(
    fc.property(fc.shuffledSubarray([...STATEFUL_OBJECTS, ...NEEDED_BY_DATABASE, ...STATELESS_OBJECTS]), (objects) => {
      const expectedRetained = objects.includes(DATABASE)
        ? [...STATEFUL_OBJECTS, ...NEEDED_BY_DATABASE]
        : STATEFUL_OBJECTS;

      expect(selectObjectsToKeepOnHelmRollback(objects)).toEqual(
        objects.filter((candidate) => expectedRetained.includes(candidate)),
      );
    }),
  );
});

test("reads an object's previous version only with the right digest and key, and never for a Secret", () => {
  const buildConfigObject = (value: string, kind = 'ConfigMap'): KubeObject =>
    buildObject('v1', kind, 'web', { data: { value } });
  const key = new Uint8Array(32).fill(1);
  const buildWithPreviousVersion = (kind: string): KubeObject =>
    withPreviousVersionAnnotation(
      simulateKubectlApply(buildConfigObject('new', kind), buildConfigObject('old', kind)),
      buildConfigObject('old', kind),
      buildConfigObject('old', kind),
      {
        digest: 'first',
        key,
      },
    );

  expect(readPreviousObjectFromAnnotation(buildWithPreviousVersion('ConfigMap'), { digest: 'first', key })).toEqual(
    buildConfigObject('old'),
  );
  expect(readPreviousObjectFromAnnotation(buildWithPreviousVersion('ConfigMap'), { digest: 'second', key })).toBeNull();
  expect(
    readPreviousObjectFromAnnotation(buildWithPreviousVersion('ConfigMap'), { digest: 'first', key: null }),
  ).toBeNull();
  expect(
    readPreviousObjectFromAnnotation(buildWithPreviousVersion('ConfigMap'), {
      digest: 'first',
      key: new Uint8Array(32),
    }),
  ).toBeNull();
  expect(readPreviousObjectFromAnnotation(buildWithPreviousVersion('Secret'), { digest: 'first', key })).toBeNull();
});
