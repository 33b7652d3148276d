import { describe, expect, test } from 'vitest';
import { CONFIG_MAP, type KubeObject, SECRET, SERVICE } from '../../../src/kube/objects/objects.ts';
import type { ManifestObject } from '../../../src/model/spec.ts';
import { checkPodTemplate } from '../../../src/preflight/validate-references.ts';
import { type FakeCluster, fakeCluster } from '../../fakes/cluster.ts';
import { aManifest } from '../../fakes/manifest.ts';
import { signal } from '../rollout/reconciler/adapters.ts';
import { naming } from './input.ts';

const configMap = (name: string, data: Readonly<Record<string, string>> = {}): KubeObject => ({
  ...CONFIG_MAP,
  metadata: { name, namespace: 'shop' },
  data,
});
const secret = (name: string): KubeObject => ({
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

const check = async (
  cluster: FakeCluster,
  others: readonly ManifestObject[] | null = [],
  template: object = TEMPLATE,
) => {
  const manifest = others === null ? null : aManifest({}, { others });
  const input = { cluster, spec: { manifest }, namespace: 'shop', signal: signal() };
  const findings = await checkPodTemplate(input, template as never);
  return findings.map(
    ({ rule, severity, code, message, advice }) => `${severity} ${code}: ${rule} ${message} (${advice})`,
  );
};

const other = (kind: string, name: string, content: ManifestObject['content'] = null): ManifestObject => ({
  apiVersion: 'v1',
  kind,
  namespace: null,
  name,
  line: 12,
  content,
});

describe('what a pod template names', () => {
  test('is fine when it is all there', async () => {
    const cluster = fakeCluster({ objects: [configMap('config-7g2k', { LEVEL: 'info' }), secret('keys')] });

    expect(await check(cluster)).toEqual([]);
  });

  test('is refused when it is missing, with the name or the key that was meant', async () => {
    const cluster = fakeCluster({ objects: [configMap('config-7g2m'), secret('key')] });
    const keyless = fakeCluster({ objects: [configMap('config-7g2k', { LEVELS: 'info' }), secret('keys')] });

    expect(await check(cluster)).toEqual([
      naming('error invalid-config: reference-missing', 'ConfigMap shop/config-7g2k', 'config-7g2m'),
      naming('error invalid-config: reference-missing', 'Secret shop/keys', ' key?'),
    ]);
    expect(await check(keyless)).toEqual([
      naming('error invalid-config: reference-key-missing', 'shop/config-7g2k', 'LEVEL', 'LEVELS'),
    ]);
  });

  test('is only warned of when it is a Secret that the Secrets Store CSI driver may create', async () => {
    const volumes = [{ name: 'vault', csi: { driver: 'secrets-store.csi.k8s.io' } }];
    const cluster = fakeCluster({ objects: [configMap('config-7g2k', { LEVEL: 'info' })] });

    expect(await check(cluster, [], { spec: { ...TEMPLATE.spec, volumes } })).toEqual([
      naming('warning invalid-config: reference-csi-secret', 'Secret shop/keys'),
    ]);
  });

  test('is pointed at where the same file has it, and it was not applied', async () => {
    const found = await check(fakeCluster({ objects: [secret('keys')] }), [
      other('ConfigMap', 'config-7g2k', { data: {} }),
    ]);

    expect(found[0]).toEqual(naming('reference-missing', 'k8s/checkout.yaml', '12'));
  });

  test('is told as not checked where it may not be read, and nothing is guessed', async () => {
    const cluster = fakeCluster({ objects: [configMap('config-7g2k', { LEVEL: 'info' })] });
    cluster.interfere((_verb, { kind }) => (kind === 'Secret' ? { kind: 'forbidden', message: 'no' } : undefined));

    expect(await check(cluster)).toEqual([naming('warning invalid-config: reference-unchecked', 'Secret keys')]);
  });

  test('is asked of Secrets by name only', async () => {
    const asked: string[] = [];
    const cluster = fakeCluster({ objects: [configMap('config-7g2k', { LEVEL: 'info' })] });
    cluster.interfere((_verb, ref) => {
      asked.push(`${ref.kind} ${ref.nameOnly === true}`);
      return undefined;
    });
    await check(cluster);

    expect(asked).toEqual(['ConfigMap false', 'Secret true', 'Secret true']);
  });

  test('of the version before is refused as a matter of the cluster, and not warned of', async () => {
    const cluster = fakeCluster({});
    cluster.interfere((_verb, { kind }) => (kind === 'Secret' ? { kind: 'forbidden', message: 'no' } : undefined));
    const found = await check(cluster, null);

    expect(found.map((text) => text.split(':')[0])).toEqual(['error refused-by-cluster']);
  });
});

describe('what else a manifest has', () => {
  const spec = { selector: { app: 'checkout' }, ports: [{ port: 80 }] };
  const live: KubeObject = {
    ...SERVICE,
    metadata: { name: 'checkout', namespace: 'shop' },
    spec: { ...spec, clusterIP: '10.0.0.7', ports: [{ port: 80, protocol: 'TCP' }] },
  };
  const objects = [live, configMap('config', { LEVEL: 'info', MODE: 'a' })];
  const plain = { spec: { containers: [] } };

  test('is not named where it is as in the cluster', async () => {
    const others = [
      other('Service', 'checkout', { spec }),
      other('ConfigMap', 'config', { data: { LEVEL: 'info', MODE: 'a' } }),
    ];

    expect(await check(fakeCluster({ objects }), others, plain)).toEqual([]);
  });

  test('is named, what differs first, and what was not compared after it', async () => {
    const others = [
      other('Ingress', 'checkout'),
      other('Service', 'checkout', { spec: { ...spec, ports: [{ port: 8080 }] } }),
      other('ConfigMap', 'config', { data: { LEVEL: 'info' } }),
      other('ConfigMap', 'new', { data: {} }),
    ];
    const [warning, ...more] = await check(fakeCluster({ objects }), others, plain);

    expect(more).toEqual([]);
    expect(warning).toEqual(
      naming(
        'manifest-unreleased-objects',
        'k8s/checkout.yaml',
        'Service checkout (line 12), ConfigMap config (line 12), ConfigMap new (line 12, ',
        'Ingress checkout (line 12)',
      ),
    );
  });
});
