// Tests stable's slow start in a release of two Deployments.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Change } from '../../sandbox/app/faults.ts';
import { runWithUserTraffic } from '../../sandbox/app/release.ts';
import type { Sandbox } from '../../sandbox/index.ts';
import { buildRoutedService } from '../../sandbox/manifests.ts';
import { getScenario } from '../harness/realistic-scenarios.ts';

const ROOT = join(import.meta.dirname, '../../..');
const NAMES = ['cart', 'checkout'];

const buildServices = (tag: string) =>
  NAMES.flatMap((name) => buildRoutedService(name, tag, { spec: { replicas: 1 } }));

const getCanaryPercent = ({ cluster }: Sandbox, name: string): number => {
  const backends = cluster.dataPlane.rules.get(`httproute/shop/${name}`)?.[0]?.backends ?? [];
  const canaryWeight = backends.find(({ service }) => service.endsWith('-canary'))?.weight ?? 0;
  return (100 * canaryWeight) / backends.reduce((sum, { weight }) => sum + weight, 0);
};

/** Releases, and lists the percentages that the router gave each canary. */
const releaseServices = async (sandbox: Sandbox) => {
  const workspace = mkdtempSync(join(tmpdir(), 'canary-rollout-slow-start-'));
  const items = buildServices('2');
  writeFileSync(join(workspace, 'app.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  const weights = Object.fromEntries(NAMES.map((name): [string, number[]] => [name, []]));
  const timer = setInterval(() => {
    for (const [name, list] of Object.entries(weights)) {
      const percent = getCanaryPercent(sandbox, name);
      if (percent !== (list.at(-1) ?? 0)) list.push(percent);
    }
  }, 1_000);
  const run = await sandbox
    .run({
      bundle: join(ROOT, 'dist/index.js'),
      actionFile: join(ROOT, 'action.yml'),
      workspace,
      timeoutMs: 3_600_000,
      inputs: {
        deployment: NAMES.join(', '),
        namespace: 'shop',
        apply: 'app.json',
        weights: '50',
        interval: '60s',
        prometheus: 'service://monitoring/prometheus:9090',
        metrics: '- preset: auto',
        comment: 'false',
        'commit-status': 'false',
        kubeconfig: sandbox.cluster.kubeconfig(),
      },
    })
    .finally(() => clearInterval(timer));
  for (const directory of [workspace, run.temp]) rmSync(directory, { recursive: true, force: true });
  return { status: run.outputs['status'], weights, log: run.stdout, summary: run.summary };
};

const TRICKLE = expect.toSatisfy((weight) => weight < 25);

test('only the cold Deployment has a slow start, and one that slows down while it waits is reported', () => {
  const slowDownLater: Change = ({ ms }, { nth, busySeconds }) =>
    nth > 0 && busySeconds > 70 ? { ms: 10 * ms } : null;
  // The third pod of `cart` is its updated stable.
  const startSlowly: Change = ({ ms }, { pod }) => (pod > 1 ? { ms: 3.5 * ms } : null);
  const deployed = {
    objects: buildServices('1'),
    newImage: 'registry.example/checkout:2',
    route: 'httproute/shop/checkout',
    others: [{ name: 'cart', route: 'httproute/shop/cart', change: startSlowly }],
  };
  return runWithUserTraffic(
    getScenario('equal', { rps: 20, change: slowDownLater }),
    deployed,
    { seed: 1 },
    async (sandbox) => {
      const { status, weights, log, summary } = await releaseServices(sandbox);

      expect(status, log).toBe('promoted');
      expect(weights).toEqual({ cart: [TRICKLE, 50, 100, 80, 60, 40, 20, 0], checkout: [TRICKLE, 50, 100, 80, 0] });
      expect(summary.split('\n')[0]).toContain('⚠️');
      expect(summary).toMatch(/checkout.*updated stable had [\d.]+x/);
    },
  );
});
