import { describe, expect, test } from 'vitest';
import { type Finding, reportTo } from '../../../../src/base/findings/finding.ts';
import { CONFIG_MAP, type KubeObject, SECRET, SERVICE } from '../../../../src/base/kube/objects.ts';
import type { ManifestObject } from '../../../../src/base/model/spec.ts';
import { checkPodTemplate } from '../../../../src/preflight/target/validate-references.ts';
import { createFakeCluster, type FakeCluster } from '../../../fakes/cluster.ts';
import { buildTestManifest } from '../../../fakes/manifest.ts';
import { createUnabortedSignal } from '../../core/rollout/reconciler/adapters.ts';
import { stringContainingInOrder } from '../input.ts';

const buildConfigMap = (name: string, data: Readonly<Record<string, string>> = {}): KubeObject => ({
  ...CONFIG_MAP,
  metadata: { name, namespace: 'shop' },
  data,
});
const buildSecret = (name: string): KubeObject => ({
  ...SECRET,
  metadata: { name, namespace: 'shop' },
  data: { KEY: 'c2VzYW1l' },
});

const TEMPLATE = {
  spec: {
    containers: [
      {
        name: 'app',
        env: [{ name: 'LEVEL', valueFrom: { configMapKeyRef: { name: 'config-7g2k', key: 'LEVEL' } } }],
        envFrom: [{ secretRef: { name: 'keys' } }],
      },
    ],
  },
};

const runTemplateCheck = async (
  cluster: FakeCluster,
  otherObjects: readonly ManifestObject[] | null = [],
  template: object = TEMPLATE,
) => {
  const manifest = otherObjects === null ? null : buildTestManifest({}, { otherObjects });
  const input = { cluster, spec: { manifest }, namespace: 'shop', signal: createUnabortedSignal() };
  const findings: Finding[] = [];
  await checkPodTemplate(input, template as never, reportTo(findings));
  return findings.map(
    ({ rule, severity, code, message, advice }) => `${severity} ${code}: ${rule} ${message} (${advice})`,
  );
};

const buildManifestObject = (
  kind: string,
  name: string,
  content: ManifestObject['content'] = null,
): ManifestObject => ({
  apiVersion: 'v1',
  kind,
  namespace: null,
  name,
  line: 12,
  content,
});

describe('ConfigMaps and Secrets that a pod template references', () => {
  test('reports nothing if every referenced ConfigMap, key and Secret exists', async () => {
    const cluster = createFakeCluster({
      objects: [buildConfigMap('config-7g2k', { LEVEL: 'info' }), buildSecret('keys')],
    });

    expect(await runTemplateCheck(cluster)).toEqual([]);
  });

  test('rejects a missing ConfigMap, Secret or key, and suggests a similar name', async () => {
    const cluster = createFakeCluster({ objects: [buildConfigMap('config-7g2m'), buildSecret('key')] });
    const withoutKey = createFakeCluster({
      objects: [buildConfigMap('config-7g2k', { LEVELS: 'info' }), buildSecret('keys')],
    });

    expect(await runTemplateCheck(cluster)).toEqual([
      stringContainingInOrder('error invalid-config: reference-missing', 'ConfigMap shop/config-7g2k', 'config-7g2m'),
      stringContainingInOrder('error invalid-config: reference-missing', 'Secret shop/keys', ' key?'),
    ]);
    expect(await runTemplateCheck(withoutKey)).toEqual([
      stringContainingInOrder('error invalid-config: reference-key-missing', 'shop/config-7g2k', 'LEVEL', 'LEVELS'),
    ]);
  });

  test('only warns about a missing Secret that the Secrets Store CSI driver may create', async () => {
    const volumes = [{ name: 'vault', csi: { driver: 'secrets-store.csi.k8s.io' } }];
    const cluster = createFakeCluster({ objects: [buildConfigMap('config-7g2k', { LEVEL: 'info' })] });

    expect(await runTemplateCheck(cluster, [], { spec: { ...TEMPLATE.spec, volumes } })).toEqual([
      stringContainingInOrder('warning invalid-config: reference-csi-secret', 'Secret shop/keys'),
    ]);
  });

  test('points to the manifest line of a referenced ConfigMap that was not applied', async () => {
    const findings = await runTemplateCheck(createFakeCluster({ objects: [buildSecret('keys')] }), [
      buildManifestObject('ConfigMap', 'config-7g2k', { data: {} }),
    ]);

    expect(findings[0]).toEqual(stringContainingInOrder('reference-missing', 'k8s/checkout.yaml', '12'));
  });

  test('warns that a Secret reference is unchecked if Secrets may not be read', async () => {
    const cluster = createFakeCluster({ objects: [buildConfigMap('config-7g2k', { LEVEL: 'info' })] });
    cluster.interfere((_verb, { kind }) => (kind === 'Secret' ? { kind: 'forbidden', message: 'no' } : undefined));

    expect(await runTemplateCheck(cluster)).toEqual([
      stringContainingInOrder('warning invalid-config: reference-unchecked', 'Secret keys'),
    ]);
  });

  test('reads only the names of Secrets, never their data', async () => {
    const requests: string[] = [];
    const cluster = createFakeCluster({ objects: [buildConfigMap('config-7g2k', { LEVEL: 'info' })] });
    cluster.interfere((_verb, ref) => {
      requests.push(`${ref.kind} ${ref.nameOnly === true}`);
      return undefined;
    });
    await runTemplateCheck(cluster);

    expect(requests).toEqual(['ConfigMap false', 'Secret true', 'Secret true']);
  });

  test('without a manifest, reports a missing ConfigMap as `refused-by-cluster`, and no unchecked Secret', async () => {
    const cluster = createFakeCluster({});
    cluster.interfere((_verb, { kind }) => (kind === 'Secret' ? { kind: 'forbidden', message: 'no' } : undefined));
    const findings = await runTemplateCheck(cluster, null);

    expect(findings.map((text) => text.split(':')[0])).toEqual(['error refused-by-cluster']);
  });
});

describe('other objects in a manifest file', () => {
  const spec = { selector: { app: 'checkout' }, ports: [{ port: 80 }] };
  const live: KubeObject = {
    ...SERVICE,
    metadata: { name: 'checkout', namespace: 'shop' },
    spec: { ...spec, clusterIP: '10.0.0.7', ports: [{ port: 80, protocol: 'TCP' }] },
  };
  const objects = [live, buildConfigMap('config', { LEVEL: 'info', MODE: 'a' })];
  const emptyTemplate = { spec: { containers: [] } };

  test('does not mention other manifest objects that match the cluster', async () => {
    const others = [
      buildManifestObject('Service', 'checkout', { spec }),
      buildManifestObject('ConfigMap', 'config', { data: { LEVEL: 'info', MODE: 'a' } }),
    ];

    expect(await runTemplateCheck(createFakeCluster({ objects }), others, emptyTemplate)).toEqual([]);
  });

  test('warns about unreleased manifest objects, with those that differ before those not compared', async () => {
    const others = [
      buildManifestObject('Ingress', 'checkout'),
      buildManifestObject('Service', 'checkout', { spec: { ...spec, ports: [{ port: 8080 }] } }),
      buildManifestObject('ConfigMap', 'config', { data: { LEVEL: 'info' } }),
      buildManifestObject('ConfigMap', 'new', { data: {} }),
    ];
    const [warning, ...more] = await runTemplateCheck(createFakeCluster({ objects }), others, emptyTemplate);

    expect(more).toEqual([]);
    expect(warning).toEqual(
      stringContainingInOrder(
        'manifest-unreleased-objects',
        'k8s/checkout.yaml',
        'Service checkout (line 12), ConfigMap config (line 12), ConfigMap new (line 12, ',
        'Ingress checkout (line 12)',
      ),
    );
  });
});
