import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { CONFIG_VERSION_ANNOTATION } from '../../../../src/base/kube/restarts.ts';
import type { Cluster } from '../../../../src/base/ports/cluster.ts';
import { findConfigChanges } from '../../../../src/preflight/target/config-changes.ts';

const buildTemplate = (container: object, annotations?: object) => ({
  metadata: { annotations },
  spec: { containers: [{ name: 'app', image: 'app:1', ...container }] },
});
type Template = ReturnType<typeof buildTemplate>;

const compare = (before: Template, after: Template, objects: readonly KubeObject[] = []) => {
  const read: Cluster['read'] = async (ref) => {
    const object = objects.find(({ kind, metadata }) => kind === ref.kind && metadata.name === ref.name);
    if (object === undefined) return { kind: 'missing', message: '' };
    return { kind: 'ok', value: 'nameOnly' in ref ? { ...object, data: undefined } : object };
  };
  return findConfigChanges(
    { cluster: { read }, namespace: 'shop', signal: new AbortController().signal },
    before,
    after,
  );
};

const listKeys = async (...inputs: Parameters<typeof compare>) =>
  (await compare(...inputs)).listed.map(({ key }) => key);

test.each([
  ['the first variable', {}, { env: [{ name: 'TOKEN', value: 'hunter2' }] }, ['TOKEN']],
  ['a removed variable', { env: [{ name: 'A' }, { name: 'B' }] }, { env: [{ name: 'B' }] }, ['A']],
  [
    'a limit',
    { resources: { limits: { cpu: '1' } } },
    { resources: { limits: { cpu: '2' } } },
    ['resources.limits.cpu'],
  ],
  ["a flag's value", { command: ['app', '--level=info'] }, { command: ['app', '--level=debug'] }, ['--level']],
  ['a password that looks like a flag', { args: ['-p', '--old=1'] }, { args: ['-p', '--hunter=2'] }, ['args']],
  ['a new argument', {}, { args: ['hunter2'] }, ['args']],
  ['a renamed container', {}, { name: 'web' }, ['containers[app]', 'containers[web]']],
])('names %s without its value', async (_title, before, after, keys) => {
  expect(await listKeys(buildTemplate(before), buildTemplate(after))).toEqual(keys);
});

test("ignores images, restarts and the action's own annotation", async () => {
  const annotations = { [CONFIG_VERSION_ANNOTATION]: 'a', 'kubectl.kubernetes.io/restartedAt': 'b', team: 'c' };

  expect(await listKeys(buildTemplate({}), buildTemplate({ image: 'app:2' }, annotations))).toEqual([
    'annotations.team',
  ]);
});

test('lists 20 of 500 changes and counts the rest', async () => {
  const env = Array.from({ length: 500 }, (_, index) => ({ name: `V${index}` }));
  const { listed, omittedCount } = await compare(buildTemplate({}), buildTemplate({ env }));

  expect([listed.length, omittedCount]).toEqual([20, 480]);
});

test.each([
  ['the keys of a renamed ConfigMap', 'ConfigMap', 'configMapRef', ['a', 'b'], 'LEVEL'],
  ['the reference if the old ConfigMap is gone', 'ConfigMap', 'configMapRef', ['b'], 'envFrom[0].configMapRef.name'],
  [
    'only the reference to a Secret outside the release',
    'Secret',
    'secretRef',
    ['a', 'b'],
    'envFrom[0].secretRef.name',
  ],
])('names %s', async (_title, kind, field, suffixes, key) => {
  const buildReader = (suffix: string) => buildTemplate({ envFrom: [{ [field]: { name: `settings-${suffix}` } }] });
  const objects = suffixes.map((suffix) => ({
    apiVersion: 'v1',
    kind,
    metadata: { name: `settings-${suffix}` },
    data: { LEVEL: suffix, SAME: '1' },
  }));

  expect(await listKeys(buildReader('a'), buildReader('b'), objects)).toEqual([key]);
});
