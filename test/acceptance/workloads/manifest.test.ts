import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { registerMockProgram } from '../../sandbox/virtual/programs.ts';
import { expectFinding } from '../harness/findings.ts';
import { POD_PROGRESS } from '../harness/log-lines.ts';
import type { ReleaseRun, Shop, ShopOptions } from '../harness/shop.ts';
import {
  expectCleanedUp,
  expectClusterUntouched,
  GOOD_IMAGE,
  inShop,
  onFirstMatchingLine,
  STABLE_IMAGE,
} from '../harness/shop.ts';

const MANIFEST_PATH = 'k8s/checkout.yaml';
const LABELS = { app: 'checkout' };

const CONFIG_MAP = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'checkout-config-7g2k', namespace: 'shop' },
  data: { LEVEL: 'info' },
};

interface DeploymentOverrides {
  readonly image?: string;
  readonly config?: string;
  readonly spec?: object;
  readonly metadata?: object;
}

/** Builds a Deployment as users write it, without the defaults that the API server fills in. */
const buildDeploymentManifest = ({
  image = GOOD_IMAGE,
  config = CONFIG_MAP.metadata.name,
  spec = {},
  metadata = {},
}: DeploymentOverrides = {}) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'checkout', ...metadata },
  spec: {
    selector: { matchLabels: LABELS },
    template: {
      metadata: { labels: LABELS },
      spec: {
        containers: [
          {
            name: 'checkout',
            image,
            ports: [{ name: 'http', containerPort: 8080 }],
            env: [{ name: 'LEVEL', valueFrom: { configMapKeyRef: { name: config, key: 'LEVEL' } } }],
            readinessProbe: { httpGet: { port: 'http' } },
          },
        ],
      },
    },
    ...spec,
  },
});

/** Joins documents as `kustomize build` does. Each document is JSON, which is valid YAML. */
const toMultiDocumentYaml = (...documents: readonly object[]): string =>
  documents.map((document) => JSON.stringify(document, null, 2)).join('\n---\n');

const runManifestRelease = async (
  shop: Shop,
  text: string,
  inputs: Readonly<Record<string, string>> = {},
  run: Parameters<Shop['release']>[1] = {},
): Promise<ReleaseRun> => {
  const workspace = mkdtempSync(join(tmpdir(), 'canary-manifest-'));
  try {
    const path = join(workspace, MANIFEST_PATH);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    return await shop.release({ image: '', manifest: MANIFEST_PATH, ...inputs }, { workspace, ...run });
  } finally {
    rmSync(workspace, { recursive: true, force: true });
  }
};

const inShopWithConfigMap = (options: ShopOptions, body: (shop: Shop) => Promise<void>) =>
  inShop(options, async (shop) => {
    shop.cluster.apply([CONFIG_MAP]);
    await body(shop);
  });

const readStableContainer = (shop: Shop): Readonly<Record<string, unknown>> => {
  const spec = shop.object('Deployment', 'checkout').spec as {
    template: { spec: { containers: Readonly<Record<string, unknown>>[] } };
  };
  return spec.template.spec.containers[0] ?? {};
};

describe.concurrent('a release with `manifest`', () => {
  test(
    "promotes the manifest's whole pod template: image, environment and probe",
    inShopWithConfigMap({ rps: 100 }, async (shop) => {
      const release = await runManifestRelease(shop, toMultiDocumentYaml(CONFIG_MAP, buildDeploymentManifest()));

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted', 'reason-code': 'completed' });
      expect(readStableContainer(shop)).toMatchObject({
        image: GOOD_IMAGE,
        env: [{ name: 'LEVEL' }],
        readinessProbe: { httpGet: { port: 'http' } },
      });
      expect(shop.traffic.report().lost).toBe(0);
      await expectCleanedUp(shop);

      const secondRelease = await runManifestRelease(shop, toMultiDocumentYaml(CONFIG_MAP, buildDeploymentManifest()));
      expect(secondRelease.outputs, secondRelease.stdout).toMatchObject({
        status: 'unchanged',
        'reason-code': 'already-running',
      });
    }),
  );

  test(
    "reads a manifest by absolute path only from the runner's temp folder or the workspace",
    inShopWithConfigMap({}, async (shop) => {
      const folder = mkdtempSync(join(tmpdir(), 'canary-baked-'));
      const manifest = join(folder, 'baked-template-1591632223529.yaml');
      writeFileSync(manifest, toMultiDocumentYaml(CONFIG_MAP, buildDeploymentManifest()));
      try {
        for (const runOptions of [{ env: { RUNNER_TEMP: folder } }, { workspace: folder }]) {
          const release = await shop.release({ command: 'plan', image: '', manifest }, runOptions);
          expect(release.outputs, release.stdout).toMatchObject({ status: 'planned' });
        }
        const release = await shop.release({ command: 'plan', image: '', manifest });
        expect(release.outputs, release.stdout).toMatchObject({ 'reason-code': 'invalid-config' });
      } finally {
        rmSync(folder, { recursive: true, force: true });
      }
    }),
  );

  test(
    'lets kubectl convert a document that only kubectl can read',
    inShopWithConfigMap({}, async (shop) => {
      const text = `${stringify(buildDeploymentManifest())}unusual: [http:]\n`;
      const calls: (readonly string[])[] = [];
      const removeKubectl = registerMockProgram('with-kubectl', 'kubectl', async (args) => {
        calls.push(args);
        return { stdout: JSON.stringify(buildDeploymentManifest()) };
      });
      const converted = await runManifestRelease(
        shop,
        text,
        { command: 'plan' },
        { env: { PATH: 'with-kubectl' } },
      ).finally(removeKubectl);
      const withoutKubectl = await runManifestRelease(
        shop,
        text,
        { command: 'plan' },
        { env: { PATH: 'without-kubectl' } },
      );

      expect(converted.outputs, converted.stdout).toMatchObject({ status: 'planned' });
      expect(calls).toEqual([expect.arrayContaining(['--local'])]);
      expectFinding(withoutKubectl, 'invalid-yaml', 'error', 'put the value in quotes');
    }),
  );

  test(
    'warns about the fields and objects of a manifest that it does not release',
    inShopWithConfigMap({}, async (shop) => {
      const changedConfigMap = { ...CONFIG_MAP, data: { LEVEL: 'debug' } };
      const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'keys' }, stringData: { KEY: 'sesame' } };
      const text = toMultiDocumentYaml(
        secret,
        changedConfigMap,
        buildDeploymentManifest({ spec: { replicas: 5, ...buildSelectorAndTemplate() } }),
      );
      const release = await runManifestRelease(shop, text, { command: 'plan' });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'planned' });
      expectFinding(release, 'manifest-unreleased-fields', 'warning', 'spec.replicas');
      expectFinding(release, 'manifest-stale-config', 'warning', /ConfigMap .*checkout-config-7g2k/);
      expectFinding(release, 'manifest-uncompared-objects', 'warning', /Secret.*keys/);
      expect(release.everything).not.toContain('sesame');
      expectClusterUntouched(shop);
    }),
  );

  test(
    "annotates a successful run with the manifest's objects that changed but were not released",
    inShopWithConfigMap({}, async (shop) => {
      const buildWorker = (image: string): object => ({
        apiVersion: 'apps/v1',
        kind: 'Deployment',
        metadata: { name: 'worker', namespace: 'shop' },
        spec: {
          selector: { matchLabels: { app: 'worker' } },
          template: { metadata: { labels: { app: 'worker' } }, spec: { containers: [{ name: 'worker', image }] } },
        },
      });
      const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'keys' } };
      const listApplyHints = ({ annotations }: ReleaseRun): string[] =>
        annotations.map((annotation) => JSON.stringify(annotation)).filter((text) => text.includes('`apply`'));
      shop.cluster.apply([buildWorker(STABLE_IMAGE)]);

      for (const status of ['promoted', 'unchanged']) {
        const release = await runManifestRelease(
          shop,
          toMultiDocumentYaml(buildDeploymentManifest(), buildWorker(GOOD_IMAGE)),
        );
        expect(release.outputs, release.stdout).toMatchObject({ status });
        expect(listApplyHints(release)).toEqual([
          expect.stringMatching(/Deployment worker.*manifest-unreleased-objects/),
        ]);
      }
      const sameWorkerRelease = await runManifestRelease(
        shop,
        toMultiDocumentYaml(buildDeploymentManifest({ image: STABLE_IMAGE }), buildWorker(STABLE_IMAGE), secret),
      );
      expect([sameWorkerRelease.outputs['status'], listApplyHints(sameWorkerRelease)]).toEqual(['promoted', []]);
    }),
  );
});

const buildSelectorAndTemplate = () => {
  const { selector, template } = buildDeploymentManifest().spec;
  return { selector, template };
};

describe.concurrent('the first release of a Deployment', () => {
  const NO_DEPLOYMENT: ShopOptions = { objects: [CONFIG_MAP] };

  test(
    'creates a missing Deployment from the manifest, and reports that there was no canary analysis',
    inShop(NO_DEPLOYMENT, async (shop) => {
      const release = await runManifestRelease(
        shop,
        toMultiDocumentYaml(buildDeploymentManifest({ spec: { replicas: 2, ...buildSelectorAndTemplate() } })),
      );

      expect(release.outputs, release.stdout).toMatchObject({
        status: 'promoted',
        'reason-code': 'completed',
        'final-weight': '100',
        'steps-completed': '0',
      });
      expect(release.outputs['reason']).toContain('there was no canary analysis');
      const { metadata } = shop.object('Deployment', 'checkout');
      expect({ ...metadata.labels }).toEqual({});
      expect(Object.keys(metadata.annotations ?? {}).filter((key) => key.includes('canary-rollout'))).toEqual([]);
      await expectCleanedUp(shop);

      const next = await runManifestRelease(
        shop,
        toMultiDocumentYaml(buildDeploymentManifest({ spec: { replicas: 2, ...buildSelectorAndTemplate() } })),
      );
      expect(next.outputs, next.stdout).toMatchObject({ status: 'unchanged' });
    }),
  );

  test(
    "deletes a newly created Deployment that does not become ready, and reports its pods' reason",
    inShop(NO_DEPLOYMENT, async (shop) => {
      const release = await runManifestRelease(
        shop,
        toMultiDocumentYaml(buildDeploymentManifest({ image: `${STABLE_IMAGE}-crash` })),
        {
          'ready-timeout': '3s',
          'pod-logs': 'summary',
        },
      );

      expect(release.outputs, release.stdout).toMatchObject({
        status: 'rolled-back',
        'reason-code': 'canary-not-ready',
        'final-weight': '0',
      });
      expect(release.code).toBe(1);
      expect(release.outputs['reason']).toContain('CrashLoopBackOff');
      expect(release.summary).toContain('panic: DATABASE_URL is not set');
      expect(shop.cluster.get('apps/v1', 'Deployment', 'shop', 'checkout')).toBeNull();
      await expectCleanedUp(shop);
    }),
  );

  /** Kills the runner while it waits for the new Deployment's pods. */
  const killRunnerDuringCreate = async (shop: Shop, overrides: DeploymentOverrides): Promise<void> => {
    const die = new AbortController();
    const killedRun = await runManifestRelease(
      shop,
      toMultiDocumentYaml(buildDeploymentManifest(overrides)),
      {},
      { die: die.signal, onLine: onFirstMatchingLine(POD_PROGRESS, () => die.abort()) },
    );
    expect(killedRun.signal, killedRun.stdout).toBe('SIGKILL');
  };
  const SLOW_START_SPEC = {
    template: {
      ...buildSelectorAndTemplate().template,
      metadata: { labels: LABELS, annotations: { 'sandbox/start-delay': '20s' } },
    },
  };

  test(
    'the next run finishes a first release whose runner was lost',
    inShop(NO_DEPLOYMENT, async (shop) => {
      const overrides = { spec: { ...buildSelectorAndTemplate(), ...SLOW_START_SPEC } };
      await killRunnerDuringCreate(shop, overrides);
      const next = await runManifestRelease(shop, toMultiDocumentYaml(buildDeploymentManifest(overrides)));

      expect(next.outputs, next.stdout).toMatchObject({ status: 'promoted', 'reason-code': 'completed' });
      expect({ ...shop.object('Deployment', 'checkout').metadata.labels }).toEqual({});
      await expectCleanedUp(shop);
    }),
  );

  test(
    'the next run deletes a crashing Deployment that a lost runner created',
    inShop(NO_DEPLOYMENT, async (shop) => {
      await killRunnerDuringCreate(shop, { image: `${STABLE_IMAGE}-crash` });
      const next = await runManifestRelease(
        shop,
        toMultiDocumentYaml(buildDeploymentManifest({ image: `${STABLE_IMAGE}-crash` })),
        {
          'ready-timeout': '3s',
        },
      );

      expect(next.outputs, next.stdout).toMatchObject({ status: 'rolled-back', 'reason-code': 'canary-not-ready' });
      expect(shop.cluster.get('apps/v1', 'Deployment', 'shop', 'checkout')).toBeNull();
      await expectCleanedUp(shop);
    }),
  );

  test(
    'a fixed version replaces a crashing Deployment that a lost runner created',
    inShop(NO_DEPLOYMENT, async (shop) => {
      await killRunnerDuringCreate(shop, { image: `${STABLE_IMAGE}-crash` });
      const next = await runManifestRelease(shop, toMultiDocumentYaml(buildDeploymentManifest({ image: GOOD_IMAGE })));

      expect(next.outputs, next.stdout).toMatchObject({ status: 'promoted' });
      expect(next.outputs['reason']).toContain('there was no canary analysis');
      expect(readStableContainer(shop)).toMatchObject({ image: GOOD_IMAGE });
      await expectCleanedUp(shop);
    }),
  );
});
