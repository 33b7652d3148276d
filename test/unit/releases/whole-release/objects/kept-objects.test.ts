import { expect, test } from 'vitest';
import { LAST_RELEASE_ANNOTATION, RELEASE_RECORD_ANNOTATION } from '../../../../../src/base/kube/last-release.ts';
import {
  computePodTemplateDigest,
  computeVersionDigest,
  readRecordToUndo,
  readReleaseRecord,
} from '../../../../../src/releases/whole-release/objects/record.ts';
import { refersToObject } from '../../../../../src/releases/whole-release/objects/references.ts';
import {
  isHookProtectedFromDeletion,
  isHookRetainedOnRollback,
  isStatefulSetThatDeletesItsPvcs,
  selectObjectsToKeep,
  withDataPreserved,
  withNeededObjects,
} from '../../../../../src/releases/whole-release/objects/retention.ts';
import { build, buildDeployment } from './fixtures.ts';

const envFrom = [{ configMapRef: { name: 'flags' } }, { secretRef: { name: 'db' } }];
const POD_SPEC = { serviceAccountName: 'app', containers: [{}, { envFrom }], initContainers: [{ args: ['api:80'] }] };

test.each([
  [['Secret db', 'ServiceAccount app', 'Service api'], buildDeployment(POD_SPEC)],
  [['Secret db', 'ServiceAccount app', 'Service api'], build('Pod', { spec: POD_SPEC })],
  [[], build('Pod web other', { spec: POD_SPEC })],
  [['Service db'], build('StatefulSet', { spec: { serviceName: 'db', template: { spec: { containers: [] } } } })],
  [['Service db'], build('ConfigMap', { data: { A: 'api.other.svc', B: 'db.shop.svc' } })],
  [['Service api'], build('Pod', { spec: { containers: [{ command: ['worker', '--url=api:80'] }] } })],
  [['Role db'], build('RoleBinding', { roleRef: { kind: 'Role', name: 'db' } })],
  [['Service api'], build('Ingress', { spec: { defaultBackend: { service: { name: 'api' } } } })],
  [[], build('Database', { spec: { selector: { app: 'db' }, scaleTargetRef: { name: 'api' } } })],
  [[], build('Service', { spec: { ports: [{ name: 'api' }] } })],
])('finds references to exactly %j (%#)', (expected, user) => {
  const kinds = ['Secret', 'ConfigMap', 'ServiceAccount', 'Role', 'ClusterRole', 'Service'];
  const ids = [...kinds.map((kind) => `${kind} db`), 'ServiceAccount app', 'Service api', 'Role api'];
  expect(ids.filter((id) => refersToObject(user, build(id)))).toEqual(expected);
});

test.each([
  ['persistentVolumeClaim', 1],
  ['hostPath', 1],
  ['nfs', 1],
  ['emptyDir', 0],
])('a rollback keeps a new Deployment only if its second volume lasts: %s', (type, count) => {
  expect(selectObjectsToKeep([buildDeployment({ volumes: [{ emptyDir: {} }, { [type]: {} }] })], [])).toHaveLength(
    count,
  );
});

const ACCOUNT = { kind: 'ServiceAccount', name: 'db' };
test.each([
  [[ACCOUNT], true],
  [[ACCOUNT, { ...ACCOUNT, name: 'web' }], false],
  [[{ ...ACCOUNT, kind: 'Group' }], false],
  [[], false],
  [[{ kind: 'ServiceAccount', name: 'db', namespace: 'shop' }], true],
  [[{ kind: 'ServiceAccount', name: 'db', namespace: 'other' }], false],
])('a binding for %j stays with the ServiceAccount db: %s', (subjects, expected) => {
  const binding = build('RoleBinding', { subjects });
  expect(withNeededObjects([build('ServiceAccount db')], [binding]).includes(binding)).toBe(expected);
});

test.each([
  ['Database', '', true, true],
  ['Secret', '', false, true],
  ['ConfigMap', '', false, false],
  ['ConfigMap', ' Keep ', true, true],
  ['Job', 'keep', false, false],
  ['Pod', 'keep', false, false],
])('a %s hook with the policy "%s" is protected in an upgrade: %s, in a rollback: %s', (kind, policy, ...expected) => {
  const hook = build(kind, {}, { annotations: { 'helm.sh/resource-policy': policy } });
  expect([isHookProtectedFromDeletion(hook), isHookRetainedOnRollback(hook)]).toEqual(expected);
});

test.each([
  [{ whenDeleted: 'Delete' }, [{}], true],
  [{ whenDeleted: 'Delete' }, [], false],
  [{ whenDeleted: 'Retain', whenScaled: 'Delete' }, [{}], false],
])('a StatefulSet with %j and the claims %j deletes data: %s', (policy, volumeClaimTemplates, expected) => {
  const spec = { persistentVolumeClaimRetentionPolicy: policy, volumeClaimTemplates };
  expect(isStatefulSetThatDeletesItsPvcs(build('StatefulSet', { spec }))).toBe(expected);
});

test.each(['PersistentVolume', 'CustomResourceDefinition', 'StatefulSet'])(
  'a rollback keeps the data of a %s',
  (kind) => {
    const live = build(kind, { spec: { volumeClaimTemplates: [{}], ordinals: { start: 2 } } });
    expect(withDataPreserved(build(kind, { spec: {} }), live)).toEqual(live);
  },
);

test.each([
  ['no change', {}, 0, [true, true]],
  ['a hand edit', { args: ['-v'] }, 0, [false, true]],
  ['another image', { image: 'web:3' }, 0, [false, false]],
  ['a later `image` release', {}, 11, [true, false]],
  ['an earlier `image` release', {}, 9, [true, true]],
])('decides whether a release is current and can be undone, given %s', (_, edit, templateOnlyAt, expected) => {
  const container = { name: 'app', image: 'web:2' };
  const released = buildDeployment({ containers: [container] });
  const digests = { template: computePodTemplateDigest(released), version: computeVersionDigest(released) };
  const record = { via: 'apply', digest: 'd', changes: [], migrations: [], isComplete: true, promotedAt: 10 };
  const annotations = {
    [RELEASE_RECORD_ANNOTATION]: JSON.stringify({ ...record, ...digests }),
    [LAST_RELEASE_ANNOTATION]: JSON.stringify({ templateOnlyAt }),
  };
  const stable = buildDeployment({ containers: [{ ...container, ...edit }] }, { annotations });
  expect([readReleaseRecord(stable) !== null, readRecordToUndo(stable) !== null]).toEqual(expected);
});
