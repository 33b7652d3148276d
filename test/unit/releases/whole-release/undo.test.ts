import * as fc from 'fast-check';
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
const anySettings = fc.dictionary(fc.constantFrom(...KEYS), fc.constantFrom('1', '2', '3'), { noNullPrototype: true });

test('undoing a change restores the object exactly, if nothing was edited since', async () => {
  await fc.assert(
    fc.property(anySettings, anySettings, (before, after) => {
      expect(undoObjectChange(buildWorker(before), buildWorker(after), buildWorker(after))).toEqual(
        buildWorker(before),
      );
    }),
  );
});

test('undoing a change keeps or names every later edit, and restores all other fields', async () => {
  await fc.assert(
    fc.property(anySettings, anySettings, anySettings, (before, after, live) => {
      const overwritten: string[] = [];
      const undone = undoObjectChange(buildWorker(before), buildWorker(after), buildWorker(live), (edit) => {
        if (!edit.isKept) overwritten.push(edit.path);
      });
      const [labels, env] = readSettings(undone);

      for (const key of KEYS) {
        const pick = (path: string) => (live[key] === after[key] || overwritten.includes(path) ? before : live)[key];
        expect(labels[key]).toBe(pick(`metadata.labels.${key}`));
        expect(env[key]).toBe(pick(`spec.template.spec.containers[app].env[${key}]`));
        if (before[key] && after[key] && live[key] && live[key] !== after[key])
          expect([labels[key], env[key]]).toEqual([live[key], live[key]]);
      }
      expect(readSettings(undoObjectChange(buildWorker(before), buildWorker(after), undone))).toEqual([labels, env]);
    }),
    { numRuns: 500 },
  );
});

test.each([
  ['an added path stays', '/', '/v2 /', '/v2 /blog /', '/blog /', []],
  ['a removed path stays away', '/old /', '/old /v2 /', '/v2 /', '/', []],
  ['an edit of the new path is named', '/v1', '/v2', '/v3', '/v1', ['spec.rules[0].http.paths']],
])('in the rules of an Ingress, %s', (_, before, after, live, expected, named) => {
  const build = (paths: string): KubeObject => ({
    ...{ apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata: { name: 'web' } },
    spec: { rules: [{ host: 'shop.example', http: { paths: paths.split(' ').map((path) => ({ path })) } }] },
  });
  const paths: string[] = [];

  expect(undoObjectChange(build(before), build(after), build(live), ({ path }) => paths.push(path))).toEqual(
    build(expected),
  );
  expect(paths).toEqual(named);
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
