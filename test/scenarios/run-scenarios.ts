// Runs scenarios in the sandbox, each with a cluster, user traffic, Prometheus and one run of the action.
import { mkdirSync, writeFileSync } from 'node:fs';
import { crc32 } from 'node:zlib';
import { expect, test } from 'vitest';
import { waitMs } from '../acceptance/harness/lifecycle.ts';
import { inShop, type ReleaseRun, type Shop, type StepInputs } from '../acceptance/harness/shop.ts';
import { chooseCaseCount } from '../case-sampling.ts';
import type { KubeObject } from '../sandbox/cluster/objects.ts';
import type { PrometheusOptions } from '../sandbox/prometheus/index.ts';
import { type ClusterScenario, listScenarioFiles, loadScenario } from './load.ts';
import { expectScenarioOutput, runScenarioStep } from './step.ts';

const withDefaultNamespace = (object: KubeObject): KubeObject =>
  object.kind === 'Namespace' ? object : { ...object, metadata: { namespace: 'shop', ...object.metadata } };

/** A Deployment that is created paused never gets pods. It is therefore created unpaused, and paused once it runs. */
const withoutPause = (object: KubeObject): KubeObject =>
  object.kind === 'Deployment' ? { ...object, spec: { ...(object.spec as object), paused: false } } : object;

const waitForDeployments = async (shop: Shop, objects: readonly KubeObject[]): Promise<void> => {
  for (const { kind, metadata, spec } of objects) {
    const { replicas = 1 } = (spec ?? {}) as { replicas?: number };
    // A crashing Deployment never becomes ready, so it is skipped.
    const isBroken = JSON.stringify(spec ?? {}).includes('-crash');
    if (kind === 'Deployment' && replicas > 0 && !isBroken)
      await shop.ready(metadata.namespace ?? 'shop', metadata.name);
  }
  // The proxies learn of the endpoints a moment later.
  await new Promise((resolve) => setTimeout(resolve, 500));
};

const buildPlaceholderValues = (shop: Shop): StepInputs => {
  const { clusters, users } = JSON.parse(shop.cluster.kubeconfig()) as {
    readonly clusters: readonly [{ readonly cluster: { readonly server: string } }];
    readonly users: readonly [{ readonly user: { readonly token: string } }];
  };
  return { server: clusters[0].cluster.server, token: users[0].user.token, store: shop.prometheus.url };
};

const buildPrometheusOptions = ({ relabel, login }: ClusterScenario): PrometheusOptions => ({
  scrapeIntervalMs: 1_000,
  relabel,
  ...(login !== undefined && { authorization: login }),
});

/** Saves every API write and all user-visible text, without the paths that differ between two runs. */
const writeRunRecording = (folder: string, name: string, shop: Shop, run: ReleaseRun): void => {
  const writes = shop.cluster.writes().map(({ verb, path, code, body }) => JSON.stringify([verb, path, code, body]));
  const text = [...writes, run.everything]
    .join('\n')
    .replaceAll(run.workspace, 'WORKSPACE')
    .replaceAll(run.temp, 'TEMP')
    .replace(/TEMP\/canary-rollout-\w{6}/g, 'REPORTS');
  mkdirSync(folder, { recursive: true });
  writeFileSync(`${folder}/${name}.txt`, text);
};

/** Until stable's pods are this old, pre-flight repeats its queries for a missing metric, which costs seconds of CPU. */
const NEW_POD_SCRAPE_WAIT_MS = 90_000;

/** A pod's name is its Deployment's, followed by a hash and a random suffix. */
const countServingDeployments = ({ traffic }: Shop): number =>
  new Set(traffic.records.flatMap(({ pod }) => pod?.replace(/-\w+-\w+$/, '') ?? [])).size;

const FINAL_STATUS_PATTERN = /^(promoted|rolled-back|aborted|unchanged|rejected|planned)/;

/** Without `metrics`, Prometheus starts the default analysis, which triples the cost. So only a sample gets it. */
const getsPrometheus = (scenario: ClusterScenario, index: number): boolean => {
  const isAboutMetrics = /metrics|prometheus/.test(JSON.stringify([scenario.file, scenario.with, scenario.files]));
  return scenario.users !== undefined && (isAboutMetrics || index % chooseCaseCount(10, 1) === 0);
};

/** Whole releases take most of the suite's time, so only a sample of them is played. A file's name decides. */
const isPlayed = ({ name, ends }: ClusterScenario): boolean =>
  !/^(promoted|rolled-back)/.test(ends) || crc32(name) % chooseCaseCount(4, 1) === 0;

const registerScenarioTest = (file: string, index: number): void => {
  const scenario = loadScenario(file);
  if (!isPlayed(scenario)) return;
  test(
    `${scenario.name}: ${scenario.scenario}`,
    inShop({ objects: [], prometheus: buildPrometheusOptions(scenario) }, async (shop) => {
      shop.skipAuditChecks(scenario.skipAudit);
      if (scenario.harmLimit !== undefined) shop.skipAuditCheck('harm', scenario.harmLimit);
      const namespacedObjects = scenario.objects.map(withDefaultNamespace);
      shop.cluster.apply(namespacedObjects.map(withoutPause));
      for (const kind of scenario.lacks) shop.cluster.unserved.add(kind);
      await waitForDeployments(shop, scenario.objects);
      if (scenario.ends === 'rejected metric-not-found') await waitMs(NEW_POD_SCRAPE_WAIT_MS);
      shop.cluster.apply(
        namespacedObjects.filter(({ spec }) => (spec as { paused?: boolean } | undefined)?.paused === true),
      );
      if (scenario.users !== undefined) {
        shop.traffic.start({ rps: scenario.rps, target: scenario.users });
        await shop.measured();
      }

      // A scenario's own Services and Deployments may have `canary` in their names. Those are not leftovers.
      const preexisting = new Set(shop.listLeftovers());
      const isOwn = (leftover: string): boolean =>
        preexisting.has(leftover) ||
        // A `canary-deployment` gets new pods.
        new RegExp(`^(Pod|ReplicaSet) ${scenario.with['canary-deployment']}-`).test(leftover);
      const inputs = { prometheus: getsPrometheus(scenario, index) ? shop.prometheus.url : '', ...scenario.with };
      const run = await runScenarioStep({ ...scenario, with: inputs }, buildPlaceholderValues(shop), shop.release);

      if (process.env['RECORD']) writeRunRecording(process.env['RECORD'], scenario.name, shop, run);
      expectScenarioOutput(scenario, scenario.ends, run);
      expect(run.result).toMatchObject(scenario.result);
      expect(shop.traffic.report().lostBy).toEqual({});
      // Without an analysis, nothing else shows that the route sent users to the canary.
      if (scenario.users !== undefined && run.result.status === 'promoted' && run.result.steps.length > 0)
        expect(countServingDeployments(shop)).toBeGreaterThan(1);
      if (FINAL_STATUS_PATTERN.test(scenario.ends))
        await shop.until('the collector', () => shop.listLeftovers().every(isOwn));
    }),
  );
};

/** Each part has its own test file, so that the parts run in parallel. */
const PART_COUNT = 4;

export const registerScenarioPart = (part: number): void => {
  const files = listScenarioFiles().filter((_, index) => index % PART_COUNT === part);
  files.forEach(registerScenarioTest);
};
