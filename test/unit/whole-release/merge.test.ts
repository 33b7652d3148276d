import { describe, expect, test } from 'vitest';
import { listConfigNames, withReferencesToConfigCopies } from '../../../src/kube/objects/config-names.ts';
import type { KubeObject } from '../../../src/kube/objects/objects.ts';
import { LAST_APPLIED_ANNOTATION, withLastAppliedAnnotation } from '../../../src/whole-release/objects/apply.ts';
import { parseKubeObjects } from '../../../src/whole-release/objects/documents.ts';
import { computeJsonMergePatch, threeWayMerge } from '../../../src/whole-release/objects/merge.ts';
import { getWorkloadReadiness } from '../../../src/whole-release/objects/workloads.ts';

const object = (kind: string, fields: object, apiVersion = 'apps/v1'): KubeObject => ({
  apiVersion,
  kind,
  metadata: { name: 'web' },
  ...fields,
});
const withEnv = (...names: readonly string[]): object => ({
  containers: [{ name: 'app', env: names.map((name) => ({ name })) }],
});

describe('the three-way merge', () => {
  const merge = (last: object, desired: object, live: object, kind = 'Deployment', apiVersion = 'apps/v1'): unknown =>
    threeWayMerge(
      { spec: last },
      object(kind, { spec: desired }, apiVersion),
      object(kind, { spec: live }, apiVersion),
    )['spec'];

  test('removes what the file dropped, and keeps what others added', () => {
    expect(
      merge(withEnv('A', 'OLD'), withEnv('A', 'NEW'), { ...withEnv('INJECTED', 'A', 'OLD'), replicas: 7 }),
    ).toEqual({ ...withEnv('INJECTED', 'A', 'NEW'), replicas: 7 });
  });

  test('replaces the lists of a custom resource', () => {
    expect(merge({}, withEnv('A'), withEnv('INJECTED', 'A'), 'Rollout', 'argoproj.io/v1alpha1')).toEqual(withEnv('A'));
  });

  test('keeps node ports, also where TCP and UDP share a port', () => {
    const ports = [
      { port: 53, protocol: 'TCP' },
      { port: 53, protocol: 'UDP' },
    ];
    const live = { ports: ports.map((one, index) => ({ ...one, nodePort: 30_000 + index })) };
    expect(merge({ ports }, { ports }, live, 'Service', 'v1')).toEqual(live);
  });

  test('drops the other alternative of a strategy or a volume, and a field that is null', () => {
    const desired = { strategy: { type: 'Recreate' }, volumes: [{ name: 'data', secret: {} }] };
    const live = {
      strategy: { type: 'RollingUpdate', rollingUpdate: {} },
      volumes: [{ name: 'data', emptyDir: {} }],
      paused: true,
    };
    expect(merge({}, { ...desired, paused: null }, live)).toEqual(desired);
  });

  test('is sent as a merge patch', () => {
    expect(computeJsonMergePatch({ a: { b: 1, c: 2 }, d: [1], e: 1 }, { a: { b: 1 }, d: [2], e: 1 })).toEqual({
      a: { c: null },
      d: [2],
    });
  });
});

describe('annotations', () => {
  const config = (value: string, kind = 'ConfigMap'): KubeObject => object(kind, { data: { value } }, 'v1');

  test('last-applied is written as kubectl writes it', () => {
    expect(withLastAppliedAnnotation(config('<a>')).metadata.annotations?.[LAST_APPLIED_ANNOTATION]).toBe(
      '{"apiVersion":"v1","data":{"value":"\\u003ca\\u003e"},"kind":"ConfigMap","metadata":{"annotations":{},"name":"web"}}\n',
    );
  });
});

test('every reference to a copied ConfigMap or Secret is rewritten, and nothing else of that name', () => {
  const spec = (map: string, secret: string): Record<string, unknown> => ({
    initContainers: [
      { name: 'app', envFrom: [{ configMapRef: { name: map, optional: true } }, { secretRef: { name: secret } }] },
    ],
    containers: [{ name: 'app', env: [{ name: 'app', valueFrom: { secretKeyRef: { name: secret, key: 'app' } } }] }],
    imagePullSecrets: [{ name: secret }],
    volumes: [
      { name: 'app', secret: { secretName: secret } },
      { name: 'all', projected: { sources: [{ configMap: { name: map } }] } },
    ],
  });
  const copies = [
    { kind: 'ConfigMap', name: 'app', copy: 'map' },
    { kind: 'Secret', name: 'app', copy: 'secret' },
  ] as const;
  expect(withReferencesToConfigCopies(spec('app', 'app'), copies)).toEqual(spec('map', 'secret'));
  expect(listConfigNames(spec('app', 'app'))).toHaveLength(6);
});

describe('manifests', () => {
  const head = 'apiVersion: v1\nkind: Secret\nmetadata: { name: a }\n';

  test('are read as YAML 1.1, with Lists and empty documents, beyond 1 MiB', () => {
    const text = `---\n# nothing\n---\n${head}mode: 0644\nday: 2026-01-01\nbig: ${'x'.repeat(2 << 20)}\n---\nkind: List\nitems: [{ apiVersion: v1, kind: Service, metadata: { name: b } }]`;
    expect(parseKubeObjects('a.yaml', text)).toMatchObject({
      value: [{ mode: 420, day: '2026-01-01' }, { kind: 'Service' }],
    });
  });

  test.each([`${head}data: { key: "hunter2-hunter2 }`, `${head}data: *hunter2`, 'password: hunter2'])(
    'that are invalid get a line and no quote',
    (text) => {
      expect(parseKubeObjects('a.yaml', text)).toEqual({
        ok: false,
        problem: expect.stringMatching(/^a\.yaml:\d+ (?!.*hunter2)/),
      });
    },
  );
});

test.each([
  ['Deployment', { replicas: 2 }, { replicas: 2, updatedReplicas: 2, availableReplicas: 2 }, 'ready'],
  ['Deployment', { replicas: 1 }, { replicas: 2, updatedReplicas: 1, availableReplicas: 1 }, 'waiting'],
  [
    'Deployment',
    { replicas: 1 },
    { conditions: [{ type: 'Progressing', reason: 'ProgressDeadlineExceeded' }] },
    'failed',
  ],
  ['Deployment', { replicas: 0 }, {}, 'ready'],
  ['StatefulSet', { replicas: 3 }, { updatedReplicas: 2, readyReplicas: 3 }, 'waiting'],
  [
    'StatefulSet',
    { replicas: 3, updateStrategy: { rollingUpdate: { partition: 1 } } },
    { updatedReplicas: 2, readyReplicas: 3 },
    'ready',
  ],
  ['DaemonSet', {}, { desiredNumberScheduled: 3, updatedNumberScheduled: 3, numberAvailable: 2 }, 'waiting'],
])('a %s with %j and %j is %s', (kind, spec, status, expected) => {
  expect(getWorkloadReadiness(object(kind, { spec, status })).kind).toBe(expected);
});
