import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { undoObjectChange } from '../../../../src/releases/whole-release/objects/undo.ts';
import { withoutAllocatedAddresses } from '../../../../src/releases/whole-release/rollback/replaced.ts';

type Settings = Record<string, string>;

/** Puts the same settings into a map and into a list that is merged by name. */
const buildWorker = (settings: Settings): KubeObject => {
  const env = Object.entries(settings).map(([name, value]) => ({ name, value }));
  const container = { name: 'app', ...(env.length > 0 && { env }) };
  const metadata = { name: 'worker', ...(env.length > 0 && { labels: settings }) };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata,
    spec: { template: { spec: { containers: [container] } } },
  };
};

const readSettings = (worker: KubeObject) => {
  const [{ env = [] }] = (worker['spec'] as { template: { spec: { containers: [{ env?: Settings[] }] } } }).template
    .spec.containers;
  return [worker.metadata.labels ?? {}, Object.fromEntries(env.map(({ name, value }) => [name, value]))];
};

const KEYS = ['a', 'b', 'c', 'd'];
const anySettings = fc.dictionary(fc.constantFrom(...KEYS), fc.constantFrom('1', '2'), { noNullPrototype: true });

test('undoing a change restores the object exactly, if nothing was edited since', () => {
  fc.assert(
    fc.property(anySettings, anySettings, (before, after) => {
      expect(undoObjectChange(buildWorker(before), buildWorker(after), buildWorker(after))).toEqual(
        buildWorker(before),
      );
    }),
  );
});

test('undoing a change restores the fields that it changed, and keeps later edits of the others', () => {
  fc.assert(
    fc.property(anySettings, anySettings, anySettings, (before, after, live) => {
      const entries = KEYS.map((key) => [key, before[key] === after[key] ? live[key] : before[key]]);
      const expected = Object.fromEntries(entries.filter(([, value]) => value !== undefined));
      const undone = undoObjectChange(buildWorker(before), buildWorker(after), buildWorker(live));

      expect(readSettings(undone)).toEqual([expected, expected]);
      expect(readSettings(undoObjectChange(buildWorker(before), buildWorker(after), undone))).toEqual([
        expected,
        expected,
      ]);
    }),
    { numRuns: 500 },
  );
});

test('a probe that a release added is removed whole, even if it was edited since', () => {
  const build = (fields: object): KubeObject => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'web' },
    spec: fields,
  });
  const probe = { httpGet: { port: 80 } };

  expect(undoObjectChange(build({}), build({ probe }), build({ probe: { ...probe, timeoutSeconds: 5 } }))).toEqual(
    build({}),
  );
});

test('a restored Service gets new addresses, except those that its manifest chose', () => {
  const manifest = { metadata: {}, spec: { ports: [{ port: 80, nodePort: 30080 }, { port: 443 }] } };
  const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify(manifest) };
  const spec = {
    clusterIP: '10.0.0.7',
    clusterIPs: ['10.0.0.7'],
    ports: [manifest.spec.ports[0], { port: 443, nodePort: 31999 }],
  };
  const service = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'search', annotations }, spec };

  expect(withoutAllocatedAddresses(service)['spec']).toEqual(manifest.spec);
});
