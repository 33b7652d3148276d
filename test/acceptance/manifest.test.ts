import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import { provideProgram } from '../sandbox/virtual/programs.ts';
import { expectFinding } from './findings.ts';
import { POD_PROGRESS } from './log-lines.ts';
import type { Release, Shop, ShopOptions } from './shop.ts';
import { BAD, expectClean, expectRejected, expectUntouched, GOOD, inShop, STABLE, specOf, when } from './shop.ts';

const FILE = 'k8s/checkout.yaml';
const LABELS = { app: 'checkout' };

const CONFIG = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'checkout-config-7g2k', namespace: 'shop' },
  data: { LEVEL: 'info' },
};

interface Written {
  readonly image?: string;
  readonly config?: string;
  readonly spec?: object;
  readonly metadata?: object;
}

/** As people write it: what the API server fills in is left out. */
const deploymentOf = ({ image = GOOD, config = CONFIG.metadata.name, spec = {}, metadata = {} }: Written = {}) => ({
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

/** JSON is YAML too; several documents as `kustomize build` prints them. */
const yamlOf = (...documents: readonly object[]): string =>
  documents.map((document) => JSON.stringify(document, null, 2)).join('\n---\n');

const releaseFile = async (
  shop: Shop,
  text: string,
  inputs: Readonly<Record<string, string>> = {},
  run: Parameters<Shop['release']>[1] = {},
): Promise<Release> => {
  const workspace = mkdtempSync(join(tmpdir(), 'canary-manifest-'));
  try {
    const path = join(workspace, FILE);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    return await shop.release({ image: '', manifest: FILE, ...inputs }, { workspace, ...run });
  } finally {
    rmSync(workspace, { recursive: true, force: true });
  }
};

const withConfig = (options: ShopOptions, body: (shop: Shop) => Promise<void>) =>
  inShop(options, async (shop) => {
    shop.cluster.apply([CONFIG]);
    await body(shop);
  });

const containerIn = (shop: Shop): Readonly<Record<string, unknown>> => {
  const spec = shop.object('Deployment', 'checkout').spec as {
    template: { spec: { containers: Readonly<Record<string, unknown>>[] } };
  };
  return spec.template.spec.containers[0] ?? {};
};

describe.concurrent('a release by a manifest', () => {
  test(
    'gives stable the whole template: image, environment and probe',
    withConfig({ rps: 100 }, async (shop) => {
      const release = await releaseFile(shop, yamlOf(CONFIG, deploymentOf()));

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted', 'reason-code': 'completed' });
      expect(containerIn(shop)).toMatchObject({
        image: GOOD,
        env: [{ name: 'LEVEL' }],
        readinessProbe: { httpGet: { port: 'http' } },
      });
      expect(shop.traffic.report().lost).toBe(0);
      await expectClean(shop);

      const again = await releaseFile(shop, yamlOf(CONFIG, deploymentOf()));
      expect(again.outputs, again.stdout).toMatchObject({ status: 'unchanged', 'reason-code': 'already-running' });
    }),
  );

  test(
    'goes back when the canary is worse, and stable is as before',
    withConfig({ rps: 200 }, async (shop) => {
      const before = specOf(shop.object('Deployment', 'checkout'));
      const release = await releaseFile(shop, yamlOf(deploymentOf({ image: 'IMAGE' })), {
        image: BAD,
        interval: '20s',
        metrics: ERRORS_METRIC,
      });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'rolled-back', 'reason-code': 'metric-failed' });
      expect(specOf(shop.object('Deployment', 'checkout'))).toEqual(before);
      await expectClean(shop);
    }),
  );

  test(
    'that a step has left in the temporary folder, or that is named with the path of the workspace, is read',
    withConfig({}, async (shop) => {
      const folder = mkdtempSync(join(tmpdir(), 'canary-baked-'));
      const manifest = join(folder, 'baked-template-1591632223529.yaml');
      writeFileSync(manifest, yamlOf(CONFIG, deploymentOf()));
      try {
        for (const place of [{ env: { RUNNER_TEMP: folder } }, { workspace: folder }]) {
          const release = await shop.release({ command: 'plan', image: '', manifest }, place);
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
    withConfig({}, async (shop) => {
      const text = `${stringify(deploymentOf())}unusual: [http:]\n`;
      const calls: (readonly string[])[] = [];
      const remove = provideProgram('with-kubectl', 'kubectl', async (args) => {
        calls.push(args);
        return { stdout: JSON.stringify(deploymentOf()) };
      });
      const converted = await releaseFile(shop, text, { command: 'plan' }, { env: { PATH: 'with-kubectl' } }).finally(
        remove,
      );
      const refused = await releaseFile(shop, text, { command: 'plan' }, { env: { PATH: 'without-kubectl' } });

      expect(converted.outputs, converted.stdout).toMatchObject({ status: 'planned' });
      expect(calls).toEqual([expect.arrayContaining(['--local'])]);
      expectFinding(refused, 'invalid-yaml', 'error', 'put the value in quotes');
    }),
  );

  test(
    'says what it does not release',
    withConfig({}, async (shop) => {
      const changed = { ...CONFIG, data: { LEVEL: 'debug' } };
      const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'keys' }, stringData: { KEY: 'sesame' } };
      const text = yamlOf(secret, changed, deploymentOf({ spec: { replicas: 5, ...specPart() } }));
      const release = await releaseFile(shop, text, { command: 'plan' });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'planned' });
      expectFinding(release, 'manifest-unreleased-fields', 'warning', 'spec.replicas');
      expectFinding(release, 'manifest-stale-config', 'warning', /ConfigMap .*checkout-config-7g2k/);
      expectFinding(release, 'manifest-uncompared-objects', 'warning', /Secret.*keys/);
      expect(release.everything).not.toContain('sesame');
      expectUntouched(shop);
    }),
  );

  test(
    'annotates a green run with the objects that changed and were not released',
    withConfig({}, async (shop) => {
      const worker = (image: string): object => ({
        apiVersion: 'apps/v1',
        kind: 'Deployment',
        metadata: { name: 'worker', namespace: 'shop' },
        spec: {
          selector: { matchLabels: { app: 'worker' } },
          template: { metadata: { labels: { app: 'worker' } }, spec: { containers: [{ name: 'worker', image }] } },
        },
      });
      const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'keys' } };
      const pointers = ({ annotations }: Release): string[] =>
        annotations.map((one) => JSON.stringify(one)).filter((text) => text.includes('`apply`'));
      shop.cluster.apply([worker(STABLE)]);

      for (const status of ['promoted', 'unchanged']) {
        const release = await releaseFile(shop, yamlOf(deploymentOf(), worker(GOOD)));
        expect(release.outputs, release.stdout).toMatchObject({ status });
        expect(pointers(release)).toEqual([expect.stringMatching(/Deployment worker.*manifest-unreleased-objects/)]);
      }
      const same = await releaseFile(shop, yamlOf(deploymentOf({ image: STABLE }), worker(STABLE), secret));
      expect([same.outputs['status'], pointers(same)]).toEqual(['promoted', []]);
    }),
  );

  test(
    'is refused with the line of each mistake',
    withConfig({}, async (shop) => {
      const release = await releaseFile(
        shop,
        yamlOf(deploymentOf({ image: 'registry.example/checkout:IMAGE_TAG', metadata: { namespace: 'prod' } })),
      );

      expectRejected(shop, release, 'invalid-config');
      expect(release.annotations.map(({ message }) => message).join('\n')).toContain('namespace');
      expect(release.summary).toMatch(/k8s\/checkout\.yaml:6:18/);
    }),
  );

  test(
    'is refused when its ConfigMap is not there, with the name that was meant',
    withConfig({}, async (shop) => {
      const release = await releaseFile(shop, yamlOf(deploymentOf({ config: 'checkout-config-7g2l' })));

      expectRejected(shop, release, 'invalid-config');
      expectFinding(release, 'reference-missing', 'error', 'checkout-config-7g2l');
      expect(release.summary).toContain('checkout-config-7g2k');
    }),
  );

  test(
    'is refused when its selector is not the one that stable has',
    withConfig({}, async (shop) => {
      const labels = { app: 'checkout', tier: 'web' };
      const { spec } = deploymentOf();
      const template = { ...spec.template, metadata: { labels } };
      const release = await releaseFile(
        shop,
        yamlOf(deploymentOf({ spec: { selector: { matchLabels: labels }, template } })),
      );

      expectRejected(shop, release, 'invalid-config');
      expectFinding(release, 'manifest-selector-changed', 'error');
    }),
  );
});

const specPart = () => {
  const { selector, template } = deploymentOf().spec;
  return { selector, template };
};

describe.concurrent('the first release of a Deployment', () => {
  const EMPTY: ShopOptions = { objects: [CONFIG] };

  test(
    'creates it from the manifest and says that there was nothing to compare it with',
    inShop(EMPTY, async (shop) => {
      const release = await releaseFile(shop, yamlOf(deploymentOf({ spec: { replicas: 2, ...specPart() } })));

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
      await expectClean(shop);

      const next = await releaseFile(shop, yamlOf(deploymentOf({ spec: { replicas: 2, ...specPart() } })));
      expect(next.outputs, next.stdout).toMatchObject({ status: 'unchanged' });
    }),
  );

  test(
    'removes it again when it does not become ready, with the reason of its pods',
    inShop(EMPTY, async (shop) => {
      const release = await releaseFile(shop, yamlOf(deploymentOf({ image: `${STABLE}-crash` })), {
        'ready-timeout': '3s',
        'pod-logs': 'summary',
      });

      expect(release.outputs, release.stdout).toMatchObject({
        status: 'rolled-back',
        'reason-code': 'canary-not-ready',
        'final-weight': '0',
      });
      expect(release.code).toBe(1);
      expect(release.outputs['reason']).toContain('CrashLoopBackOff');
      expect(release.summary).toContain('panic: DATABASE_URL is not set');
      expect(shop.cluster.get('apps/v1', 'Deployment', 'shop', 'checkout')).toBeNull();
      await expectClean(shop);
    }),
  );

  test(
    'leaves it when somebody else has changed it meanwhile',
    inShop(EMPTY, async (shop) => {
      const change = (): void => {
        const { metadata, spec } = structuredClone(shop.object('Deployment', 'checkout'));
        shop.cluster.apply([
          {
            apiVersion: 'apps/v1',
            kind: 'Deployment',
            metadata,
            spec: Object.assign({}, spec, { minReadySeconds: 1 }),
          },
        ]);
      };
      const release = await releaseFile(
        shop,
        yamlOf(deploymentOf({ image: `${STABLE}-crash` })),
        { 'ready-timeout': '3s' },
        { onLine: when(POD_PROGRESS, change) },
      );

      expect(release.outputs, release.stdout).toMatchObject({ status: 'halted', 'reason-code': 'canary-not-ready' });
      expect(release.outputs['reason']).toContain('another client has changed it');
      expect(shop.object('Deployment', 'checkout').metadata.name).toBe('checkout');
    }),
  );

  /** The runner is lost while the pods are waited for. */
  const dies = async (shop: Shop, written: Written): Promise<void> => {
    const die = new AbortController();
    const dead = await releaseFile(
      shop,
      yamlOf(deploymentOf(written)),
      {},
      { die: die.signal, onLine: when(POD_PROGRESS, () => die.abort()) },
    );
    expect(dead.signal, dead.stdout).toBe('SIGKILL');
  };
  const SLOW = {
    template: { ...specPart().template, metadata: { labels: LABELS, annotations: { 'sandbox/start-delay': '20s' } } },
  };

  test(
    'is finished by the next run when its runner was lost',
    inShop(EMPTY, async (shop) => {
      const written = { spec: { ...specPart(), ...SLOW } };
      await dies(shop, written);
      const next = await releaseFile(shop, yamlOf(deploymentOf(written)));

      expect(next.outputs, next.stdout).toMatchObject({ status: 'promoted', 'reason-code': 'completed' });
      expect({ ...shop.object('Deployment', 'checkout').metadata.labels }).toEqual({});
      await expectClean(shop);
    }),
  );

  test(
    'is removed by the next run, and by its own release, when it cannot start',
    inShop(EMPTY, async (shop) => {
      await dies(shop, { image: `${STABLE}-crash` });
      const next = await releaseFile(shop, yamlOf(deploymentOf({ image: `${STABLE}-crash` })), {
        'ready-timeout': '3s',
      });

      expect(next.outputs, next.stdout).toMatchObject({ status: 'rolled-back', 'reason-code': 'canary-not-ready' });
      expect(shop.cluster.get('apps/v1', 'Deployment', 'shop', 'checkout')).toBeNull();
      await expectClean(shop);
    }),
  );

  test(
    'gives way to that of the mended version when its runner was lost',
    inShop(EMPTY, async (shop) => {
      await dies(shop, { image: `${STABLE}-crash` });
      const next = await releaseFile(shop, yamlOf(deploymentOf({ image: GOOD })));

      expect(next.outputs, next.stdout).toMatchObject({ status: 'promoted' });
      expect(next.outputs['reason']).toContain('there was no canary analysis');
      expect(containerIn(shop)).toMatchObject({ image: GOOD });
      await expectClean(shop);
    }),
  );

  test(
    'writes nothing for a plan, and says that it would be created',
    inShop(EMPTY, async (shop) => {
      const release = await releaseFile(shop, yamlOf(deploymentOf()), { command: 'plan' });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'planned', 'reason-code': 'planned' });
      expect(release.summary).toContain('would be created');
      expectUntouched(shop);
    }),
  );
});
