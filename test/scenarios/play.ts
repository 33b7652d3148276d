// Plays scenarios in the sandbox: a cluster, users, Prometheus and one run of the action.
import { mkdirSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { type Inputs, inShop, type Release, type Shop } from '../acceptance/shop.ts';
import type { KubeObject } from '../sandbox/cluster/objects.ts';
import type { PrometheusOptions } from '../sandbox/prometheus/index.ts';
import { loadScenario, type Scenario, scenarioFiles } from './load.ts';
import { expectReported, runStep } from './step.ts';

const inNamespace = (one: KubeObject): KubeObject =>
  one.kind === 'Namespace' ? one : { ...one, metadata: { namespace: 'shop', ...one.metadata } };

/** Somebody paused it while it ran: one that is made paused never has pods. */
const unpaused = (one: KubeObject): KubeObject =>
  one.kind === 'Deployment' ? { ...one, spec: { ...(one.spec as object), paused: false } } : one;

const ready = async (shop: Shop, objects: readonly KubeObject[]): Promise<void> => {
  for (const { kind, metadata, spec } of objects) {
    const { replicas = 1 } = (spec ?? {}) as { replicas?: number };
    // One that never starts is not waited for.
    const isBroken = JSON.stringify(spec ?? {}).includes('-crash');
    if (kind === 'Deployment' && replicas > 0 && !isBroken)
      await shop.ready(metadata.namespace ?? 'shop', metadata.name);
  }
  // The proxies hear of the endpoints a moment later.
  await new Promise((resolve) => setTimeout(resolve, 500));
};

const placeholdersOf = (shop: Shop): Inputs => {
  const { clusters, users } = JSON.parse(shop.cluster.kubeconfig()) as {
    readonly clusters: readonly [{ readonly cluster: { readonly server: string } }];
    readonly users: readonly [{ readonly user: { readonly token: string } }];
  };
  return { server: clusters[0].cluster.server, token: users[0].user.token, store: shop.prometheus.url };
};

const prometheusOf = ({ relabel, login }: Scenario): PrometheusOptions => ({
  scrapeIntervalMs: 1_000,
  relabel,
  ...(login !== undefined && { authorization: login }),
});

/** Every API write and everything that a user can read, without the values that differ between two runs. */
const record = (folder: string, name: string, shop: Shop, run: Release): void => {
  const writes = shop.cluster.writes().map(({ verb, path, code, body }) => JSON.stringify([verb, path, code, body]));
  const text = [...writes, run.everything]
    .join('\n')
    .replaceAll(run.workspace, 'WORKSPACE')
    .replaceAll(run.temp, 'TEMP')
    .replace(/TEMP\/canary-rollout-\w{6}/g, 'REPORTS');
  mkdirSync(folder, { recursive: true });
  writeFileSync(`${folder}/${name}.txt`, text);
};

const CLOSED = /^(promoted|rolled-back|aborted|unchanged|rejected|planned)/;

const playFile = (file: string): void => {
  const it = loadScenario(file);
  test(
    `${it.name}: ${it.scenario}`,
    inShop({ objects: [], prometheus: prometheusOf(it) }, async (shop) => {
      const placed = it.objects.map(inNamespace);
      shop.cluster.apply(placed.map(unpaused));
      for (const kind of it.lacks) shop.cluster.unserved.add(kind);
      await ready(shop, it.objects);
      shop.cluster.apply(placed.filter(({ spec }) => (spec as { paused?: boolean } | undefined)?.paused === true));
      if (it.users !== undefined) {
        shop.traffic.start({ rps: it.rps, target: it.users });
        await shop.measured();
      }

      // People have Services and Deployments with `canary` in their names.
      const own = new Set(shop.remains());
      const inputs = { ...(it.users === undefined && { prometheus: '' }), ...it.with };
      const run = await runStep({ ...it, with: inputs }, placeholdersOf(shop), shop.release);

      if (process.env['RECORD']) record(process.env['RECORD'], it.name, shop, run);
      expectReported(it, it.ends, run);
      expect(run.result).toMatchObject(it.result);
      expect(shop.traffic.report().lostBy).toEqual({});
      if (CLOSED.test(it.ends)) await shop.until('the collector', () => shop.remains().every((one) => own.has(one)));
    }),
  );
};

/** Each part has a test file of its own, so that they run side by side. */
const PARTS = 4;

export const playPart = (part: number): void =>
  scenarioFiles()
    .filter((_, index) => index % PARTS === part)
    .forEach(playFile);

/** So many, however many there are. */
const SOME = 12;

export const playSome = (): void =>
  scenarioFiles()
    .filter((_, index, all) => index % Math.ceil(all.length / SOME) === 0)
    .forEach(playFile);
