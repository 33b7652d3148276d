import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { selectObjectsToKeep, withDataPreserved } from '../../../../src/releases/whole-release/objects/retention.ts';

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

test('a rollback retains exactly the objects that may hold data, and those their pods need', async () => {
  await fc.assert(
    fc.property(fc.shuffledSubarray([...STATEFUL_OBJECTS, ...NEEDED_BY_DATABASE, ...STATELESS_OBJECTS]), (objects) => {
      const expectedRetained = objects.includes(DATABASE)
        ? [...STATEFUL_OBJECTS, ...NEEDED_BY_DATABASE]
        : STATEFUL_OBJECTS;

      expect(new Set(selectObjectsToKeep(objects, []))).toEqual(
        new Set(objects.filter((candidate) => expectedRetained.includes(candidate))),
      );
    }),
  );
});

const RBAC = 'rbac.authorization.k8s.io/v1';
const buildBinding = (name: string, account: string): KubeObject =>
  buildObject(RBAC, 'RoleBinding', name, {
    roleRef: { kind: 'Role', name },
    subjects: [{ kind: 'ServiceAccount', name: account }],
  });
const buildPolicy = (name: string, matchLabels: object): KubeObject =>
  buildObject('networking.k8s.io/v1', 'NetworkPolicy', name, { spec: { podSelector: { matchLabels } } });
const buildWorkload = (name: string, container = {}): KubeObject =>
  buildObject('apps/v1', 'Deployment', name, {
    spec: { template: { metadata: { labels: { app: name } }, spec: { containers: [container] } } },
  });
const listNames = (objects: readonly KubeObject[]) =>
  objects.map(({ kind, metadata }) => `${kind} ${metadata.name}`).sort();

test('a database that stays keeps its own access, and stable gets none', () => {
  const access = [
    ...['db', 'web'].flatMap((name) => [buildBinding(name, name), buildObject(RBAC, 'Role', name)]),
    buildPolicy('db', { app: 'db' }),
    buildPolicy('all', {}),
  ];
  const kept = selectObjectsToKeep([DATABASE, ...NEEDED_BY_DATABASE, ...access], [buildWorkload('web')]);

  expect(listNames(kept.filter((object) => access.includes(object)))).toEqual([
    'NetworkPolicy db',
    'Role db',
    'RoleBinding db',
  ]);
});

test.each([
  ['redis', true],
  ['redis:6379', true],
  ['redis://:password@redis/0', true],
  ['redis://other:6379', false],
  ['my-redis:6379', false],
  ['uses redis as its cache', false],
])('a new Service and its pods stay if another workload has the setting "%s": %s', (value, isKept) => {
  const created = [
    buildObject('v1', 'Service', 'redis', { spec: { selector: { app: 'redis' } } }),
    buildWorkload('redis'),
  ];

  expect(selectObjectsToKeep(created, [buildWorkload('other', { env: [{ name: 'CACHE', value }] })])).toEqual(
    isKept ? created : [],
  );
});

test('a new ConfigMap stays once an app has written to it', () => {
  const managedFields = (manager: string) => [{ manager, fieldsV1: { 'f:data': { 'f:cursor': {} } } }];
  const [own, written] = ['canary-rollout', 'shop-app'].map((name) => ({
    ...buildObject('v1', 'ConfigMap', name),
    metadata: { name, managedFields: managedFields(name) },
  })) as unknown as [KubeObject, KubeObject];

  expect(selectObjectsToKeep([own, written], [])).toEqual([written]);
});

test('a rollback may grow a StatefulSet with claims, but does not shrink it', () => {
  const build = (replicas: number, volumeClaimTemplates = [{}]) =>
    buildObject('apps/v1', 'StatefulSet', 'db', { spec: { replicas, volumeClaimTemplates } });

  expect(withDataPreserved(build(1), build(3))).toEqual(build(3));
  expect(withDataPreserved(build(3), build(1))).toEqual(build(3));
  expect(withDataPreserved(build(1, []), build(3, []))).toEqual(build(1, []));
});
