import { expect, test } from 'vitest';
import { LAST_APPLIED_ANNOTATION } from '../../../../../src/base/kube/objects.ts';
import { asRecord } from '../../../../../src/base/util/shape.ts';
import { listGeneratedSecretKeys, withAdditions } from '../../../../../src/releases/whole-release/objects/additions.ts';
import { CREATED_BY_ANNOTATION } from '../../../../../src/releases/whole-release/objects/apply.ts';
import { withoutDroppedFields } from '../../../../../src/releases/whole-release/objects/managed-fields.ts';
import { reduceObjectToFieldNames, threeWayMerge } from '../../../../../src/releases/whole-release/objects/merge.ts';
import {
  isLeftByFailedCanary,
  simulateDeployByOtherTool,
} from '../../../../../src/releases/whole-release/objects/other-tool.ts';
import { withAutoscaledReplicas } from '../../../../../src/releases/whole-release/objects/replicas.ts';
import { undoObjectChange } from '../../../../../src/releases/whole-release/objects/undo.ts';
import { build } from './fixtures.ts';

const inPod = (fields: object) => build('Pod', { spec: fields });
const inContainer = (fields: object) => inPod({ containers: [{ name: 'proxy' }, { name: 'app', ...fields }] });
const inMetadata = (fields: object) => build('Pod', {}, fields);

test.each([
  ['volumeMounts', 'mountPath', inContainer],
  ['volumeDevices', 'devicePath', inContainer],
  ['ports', 'containerPort', inContainer],
  ['ports', 'port', (spec: object) => build('Service', { spec })],
  ['initContainers', 'name', inPod],
  ['volumes', 'name', inPod],
  ['imagePullSecrets', 'name', inPod],
  ['hostAliases', 'ip', inPod],
  ['topologySpreadConstraints', 'topologyKey', inPod],
  ['ownerReferences', 'uid', inMetadata],
])("merges `%s` by `%s`, and keeps another writer's item", (list, key, place) => {
  const withItems = (...ids: string[]) => place({ [list]: ids.map((id) => ({ name: 'data', [key]: id })) });
  const applied = withItems('a', 'old');
  for (const base of [applied, asRecord(reduceObjectToFieldNames(applied))])
    expect(threeWayMerge(base, withItems('a', 'new'), withItems('a', 'other', 'old'))).toEqual(
      withItems('a', 'other', 'new'),
    );
});

test.each([
  ['finalizers', ['other', 'new'], inMetadata],
  ['args', ['new'], inContainer],
])('a release that changes `%s` leaves %j', (list, expected, place) => {
  const withItems = (...items: string[]) => place({ [list]: items });
  expect(threeWayMerge(withItems('old'), withItems('new'), withItems('other', 'old'))).toEqual(withItems(...expected));
});

test.each([
  ['goes if nobody else owns it', undefined, ['TCP']],
  ['goes if another manager set only a field', { 'f:name': {} }, ['TCP']],
  ['stays if another manager owns it too', { '.': {} }, ['TCP', 'UDP']],
])('a UDP port that a server-side manifest drops %s', (_, otherFields, expected) => {
  const own = (manager: string, tcp?: object, udp?: object) => {
    const ports = { 'k:{"port":53,"protocol":"TCP"}': tcp, 'k:{"port":53,"protocol":"UDP"}': udp };
    return { manager, operation: 'Apply', fieldsV1: { 'f:spec': { 'f:ports': ports } } };
  };
  const toSpec = (protocols: string[]) => ({ ports: protocols.map((protocol) => ({ port: 53, protocol })) });
  const managedFields = [
    own('idle'),
    own('operator', undefined, otherFields),
    own('kubectl', { '.': {} }, { '.': {} }),
  ];
  const live = build('Service', { spec: toSpec(['TCP', 'UDP']) }, { managedFields });
  const desired = build('Service', { spec: { ports: [{ port: 53 }] } });
  expect(withoutDroppedFields(live, desired, 'kubectl')['spec']).toEqual(toSpec(expected));
});

test.each([
  [['helm', 'argocd-controller'], { A: '2' }],
  [['kubectl-edit'], { A: '2', B: '1' }],
  [['helm', 'operator'], { A: '2', B: '1' }],
])('if the files drop a key of %j, another tool leaves %j', (managers, expected) => {
  const managedFields = managers.map((manager) => ({ manager, fieldsV1: { 'f:data': { 'f:B': {} } } }));
  const live = build('ConfigMap', { data: { A: '1', B: '1' } }, { managedFields });
  expect(simulateDeployByOtherTool(build('ConfigMap', { data: { A: '2' } }), live)['data']).toEqual(expected);
});

const CREATED = { [CREATED_BY_ANNOTATION]: 'r1' };
test.each([
  [CREATED, 'operator', 'Update', true],
  [CREATED, 'kubectl', 'Apply', true],
  [CREATED, 'pipeline', 'Apply', false],
  [CREATED, 'argocd-controller', 'Update', false],
  [{ ...CREATED, 'meta.helm.sh/release-name': 'shop' }, 'operator', 'Update', false],
  [{ ...CREATED, [LAST_APPLIED_ANNOTATION]: JSON.stringify(build('Secret')) }, 'operator', 'Update', false],
  [{}, 'operator', 'Update', false],
])('an object with %j that %s wrote by %s is a leftover: %s', (annotations, manager, operation, expected) => {
  const managedFields = [{ manager: 'canary-rollout' }, { manager, operation }];
  expect(isLeftByFailedCanary(build('Secret', {}, { annotations, managedFields }))).toBe(expected);
});

test.each([
  ['image', 'v1', 'v2', 'v3', false],
  ['workingDir', '/1', '/2', '/3', true],
  ['workingDir', undefined, '/2', '/3', false],
  ['args', ['-a'], ['-a', '-b'], ['-a', '-b', '1'], false],
  ['command', ['a'], ['a', 'b'], ['a', 'b', '1'], false],
])('undoing `%s` from %j to %j keeps the later %j: %s', (key, before, after, live, isKept) => {
  const withValue = (value: unknown) => inContainer({ [key]: value });
  const edits: unknown[] = [];
  const undone = undoObjectChange(withValue(before), withValue(after), withValue(live), (edit) => edits.push(edit));
  expect(undone).toEqual(withValue(isKept ? live : before));
  expect(edits).toEqual([{ path: `spec.containers[app].${key}`, isKept }]);
});

test.each([
  [{ name: 'vault', kind: 'SecretStore' }, ['B', 'A']],
  [{ name: 'vault', kind: 'ClusterSecretStore' }, ['A']],
  [{ name: 'aws' }, ['A']],
])('an ExternalSecret whose next store is %j has the keys %j during the canary', (store, expected) => {
  const withKey = (secretKey: string, secretStoreRef: object) =>
    build('ExternalSecret', { spec: { secretStoreRef, data: [{ secretKey }] } });
  expect(listGeneratedSecretKeys(withAdditions(withKey('A', { name: 'vault' }), withKey('B', store)))).toEqual(
    expected,
  );
});

test('each version of a CRD gets only its own new fields', () => {
  const version = (name: string, properties = {}) => ({ name, schema: { openAPIV3Schema: { properties } } });
  const crd = (...versions: object[]) => build('CustomResourceDefinition', { spec: { versions } });
  const [v1, v2] = [version('v1', { a: {} }), version('v2', { b: {} })];
  expect(withAdditions(crd(version('v1'), version('v2')), crd(v2, v1))).toEqual(crd(v1, v2));
});

test.each([
  [undefined, 5],
  [0, 0],
  [4, 5],
  [6, 6],
])('`replicas: %s` gives a workload that was autoscaled to 5 the size %i', (replicas, expected) => {
  const withSize = (size?: number) => build('Deployment', { spec: { replicas: size } });
  expect(withAutoscaledReplicas(withSize(replicas), withSize(5))).toEqual(withSize(expected));
});
