import { describe, expect, test } from 'vitest';
import { listConfigNames, withConfigCopies } from '../../../../src/base/kube/config-names.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { LAST_APPLIED_ANNOTATION } from '../../../../src/base/kube/objects.ts';
import { getWorkloadReadiness } from '../../../../src/base/kube/workloads.ts';
import { withLastAppliedAnnotation } from '../../../../src/releases/whole-release/objects/apply.ts';
import { parseKubeObjects } from '../../../../src/releases/whole-release/objects/documents.ts';
import {
  computeJsonMergePatch,
  simulateHelmUpgrade,
  threeWayMerge,
} from '../../../../src/releases/whole-release/objects/merge.ts';

const buildObject = (kind: string, fields: object, apiVersion = 'apps/v1'): KubeObject => ({
  apiVersion,
  kind,
  metadata: { name: 'web' },
  ...fields,
});
const buildContainersWithEnv = (...names: readonly string[]): object => ({
  containers: [{ name: 'app', env: names.map((name) => ({ name })) }],
});

describe('the three-way merge', () => {
  const mergeSpec = (
    lastApplied: object,
    desired: object,
    live: object,
    kind = 'Deployment',
    apiVersion = 'apps/v1',
  ): unknown =>
    threeWayMerge(
      { spec: lastApplied },
      buildObject(kind, { spec: desired }, apiVersion),
      buildObject(kind, { spec: live }, apiVersion),
    )['spec'];

  test('the three-way merge removes fields dropped from the manifest, and keeps those added by others', () => {
    expect(
      mergeSpec(buildContainersWithEnv('A', 'OLD'), buildContainersWithEnv('A', 'NEW'), {
        ...buildContainersWithEnv('INJECTED', 'A', 'OLD'),
        replicas: 7,
      }),
    ).toEqual({ ...buildContainersWithEnv('INJECTED', 'A', 'NEW'), replicas: 7 });
  });

  test('the three-way merge replaces the lists of a custom resource', () => {
    expect(
      mergeSpec(
        {},
        buildContainersWithEnv('A'),
        buildContainersWithEnv('INJECTED', 'A'),
        'Rollout',
        'argoproj.io/v1alpha1',
      ),
    ).toEqual(buildContainersWithEnv('A'));
  });

  test('the three-way merge keeps node ports, even if TCP and UDP share a port', () => {
    const ports = [
      { port: 53, protocol: 'TCP' },
      { port: 53, protocol: 'UDP' },
    ];
    const live = { ports: ports.map((port, index) => ({ ...port, nodePort: 30_000 + index })) };
    expect(mergeSpec({ ports }, { ports }, live, 'Service', 'v1')).toEqual(live);
  });

  test('the three-way merge drops a replaced strategy or volume source, and a field set to null', () => {
    const desired = { strategy: { type: 'Recreate' }, volumes: [{ name: 'data', secret: {} }] };
    const live = {
      strategy: { type: 'RollingUpdate', rollingUpdate: {} },
      volumes: [{ name: 'data', emptyDir: {} }],
      paused: true,
    };
    expect(mergeSpec({}, { ...desired, paused: null }, live)).toEqual(desired);
  });

  test('computeJsonMergePatch nulls removed fields, and replaces changed lists', () => {
    expect(computeJsonMergePatch({ a: { b: 1, c: 2 }, d: [1], e: 1 }, { a: { b: 1 }, d: [2], e: 1 })).toEqual({
      a: { c: null },
      d: [2],
    });
  });
});

describe('annotations', () => {
  const buildConfigObject = (value: string, kind = 'ConfigMap'): KubeObject =>
    buildObject(kind, { data: { value } }, 'v1');

  test('writes the last-applied annotation exactly as kubectl does', () => {
    expect(withLastAppliedAnnotation(buildConfigObject('<a>')).metadata.annotations?.[LAST_APPLIED_ANNOTATION]).toBe(
      '{"apiVersion":"v1","data":{"value":"\\u003ca\\u003e"},"kind":"ConfigMap","metadata":{"annotations":{},"name":"web"}}\n',
    );
  });
});

test('rewrites every reference to a copied ConfigMap or Secret, and nothing else with that name', () => {
  const buildPodSpec = (configMap: string, secret: string): Record<string, unknown> => ({
    initContainers: [
      {
        name: 'app',
        envFrom: [{ configMapRef: { name: configMap, optional: true } }, { secretRef: { name: secret } }],
      },
    ],
    containers: [{ name: 'app', env: [{ name: 'app', valueFrom: { secretKeyRef: { name: secret, key: 'app' } } }] }],
    imagePullSecrets: [{ name: secret }],
    volumes: [
      { name: 'app', secret: { secretName: secret } },
      { name: 'all', projected: { sources: [{ configMap: { name: configMap } }] } },
    ],
  });
  const copies = [
    { kind: 'ConfigMap', name: 'app', copy: 'map' },
    { kind: 'Secret', name: 'app', copy: 'secret' },
  ] as const;
  expect(withConfigCopies(buildPodSpec('app', 'app'), copies)).toEqual(buildPodSpec('map', 'secret'));
  expect(listConfigNames(buildPodSpec('app', 'app'))).toHaveLength(6);
});

describe('manifests', () => {
  const secretHeader = 'apiVersion: v1\nkind: Secret\nmetadata: { name: a }\n';

  test('parses manifests as YAML 1.1, including Lists, empty documents and files over 1 MiB', () => {
    const text = `---\n# nothing\n---\n${secretHeader}mode: 0644\nday: 2026-01-01\nbig: ${'x'.repeat(2 << 20)}\n---\nkind: List\nitems: [{ apiVersion: v1, kind: Service, metadata: { name: b } }]`;
    expect(parseKubeObjects('a.yaml', text)).toMatchObject({
      value: [{ mode: 420, day: '2026-01-01' }, { kind: 'Service' }],
    });
  });

  test.each([`${secretHeader}data: { key: "hunter2-hunter2 }`, `${secretHeader}data: *hunter2`, 'password: hunter2'])(
    "reports an invalid manifest's line without quoting its content",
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
])('a %s with spec %j and status %j is %s', (kind, spec, status, expected) => {
  expect(getWorkloadReadiness(buildObject(kind, { spec, status })).kind).toBe(expected);
});

test("an empty `annotations:` in a chart removes only the chart's earlier annotations", () => {
  const build = (annotations: unknown) =>
    ({ apiVersion: 'v1', kind: 'Service', metadata: { name: 'db', annotations } }) as KubeObject;
  const fromHelm = { 'meta.helm.sh/release-name': 'shop' };

  expect(simulateHelmUpgrade(build({ team: 'a' }), build(null), build({ ...fromHelm, team: 'a' }))).toEqual(
    build(fromHelm),
  );
});
