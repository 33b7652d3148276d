// Releases the same versions under real Flagger, real Argo Rollouts and the shipped bundle. README.md has the method.
//
//    npx node test/bench/rivals.ts [--rps 20] [--lanes 30] [--only KEY,KEY] [--versions KEY,KEY] [--bad 5] [--good 10]
//
// Each result is saved as it arrives, and a repeated command runs only the releases that are missing.

import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { pinBundleCopy } from '../e2e/harness/bundle.ts';
import { createResultRecorder } from '../e2e/harness/claims.ts';
import { startE2eGitHubMock } from '../e2e/harness/github.ts';
import { apiPaths, createE2eKubeClient } from '../e2e/harness/kube.ts';
import type { SuiteContext } from '../e2e/harness/shop.ts';
import { startIstio } from '../e2e/stack/meshes/istio.ts';
import { enterLinuxNamespace, isInLinuxNamespace } from '../e2e/stack/namespace.ts';
import { RIVAL_DEFINITIONS, startFlaggerAndArgoRollouts } from '../e2e/stack/rivals.ts';
import { startStack } from '../e2e/stack/stack.ts';
import { ACTION_CONTENDERS } from './rivals/action.ts';
import { APP_VERSIONS, type AppVersion } from './rivals/app.ts';
import { ARGO_CONTENDERS } from './rivals/argo.ts';
import type { Contender } from './rivals/contender.ts';
import { FLAGGER_CONTENDERS } from './rivals/flagger.ts';
import { startCpuLoadMeasurement } from './rivals/machine.ts';
import { formatResults, type ReleaseResult } from './rivals/results.ts';
import { startUsers } from './rivals/users.ts';

const CONTENDERS = [...FLAGGER_CONTENDERS, ...ARGO_CONTENDERS, ...ACTION_CONTENDERS];
const SCRAPE_SECONDS = 15;
/** A controller reports its verdict before the router has followed. */
const SETTLE_MS = 5_000;
/** The lanes start this far apart, so that their releases do not all begin at once. */
const LANE_OFFSET_MS = 7_000;

const { values: options } = parseArgs({
  options: {
    /** The requests per second to each app. */
    rps: { type: 'string', default: '20' },
    /** The number of releases that run at the same time. */
    lanes: { type: 'string', default: '30' },
    only: { type: 'string' },
    versions: { type: 'string' },
    /** The number of releases of each bad version, and of the equal one. */
    bad: { type: 'string', default: '5' },
    good: { type: 'string', default: '10' },
  },
});
const RESULTS_FILE = join(import.meta.dirname, `../../.cache/rivals/${options.rps}rps.jsonl`);

interface PlannedRelease {
  readonly contender: Contender;
  readonly version: AppVersion;
  readonly turn: number;
}

const selectByKeys = <Item extends { readonly key: string }>(items: readonly Item[], keys?: string): readonly Item[] =>
  keys?.split(',').map((key) => {
    const item = items.find((candidate) => candidate.key === key);
    if (item === undefined) throw new Error(`${key} is none of ${items.map((known) => known.key).join(', ')}`);
    return item;
  }) ?? items;

const readSavedResults = (): readonly ReleaseResult[] =>
  (fs.existsSync(RESULTS_FILE) ? fs.readFileSync(RESULTS_FILE, 'utf8').split('\n') : [])
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line) as ReleaseResult);

/** The tools take turns, so that each meets the same load on the machine. */
const listMissingReleases = (): PlannedRelease[] => {
  const saved = new Set(readSavedResults().map(({ contender, version, turn }) => `${contender} ${version} ${turn}`));
  const releases: PlannedRelease[] = [];
  for (const version of selectByKeys(APP_VERSIONS, options.versions).toReversed())
    for (let turn = 1; turn <= Number(version.key === 'equal' ? options.good : options.bad); turn += 1)
      for (const contender of selectByKeys(CONTENDERS, options.only))
        if (!saved.has(`${contender.key} ${version.key} ${turn}`)) releases.push({ contender, version, turn });
  return releases.sort((a, b) => a.turn - b.turn);
};

/** Each release has a new app, so that no query sees the failures of an earlier one. */
const runRelease = async (context: SuiteContext, { contender, version, turn }: PlannedRelease): Promise<void> => {
  const namespace = `${contender.key}-${version.key}-${turn}`;
  await contender.install(context, namespace);
  const stopUsers = await startUsers(namespace, version, Number(options.rps));
  await contender.prepare?.(context, namespace);
  // A release starts at any time between two scrapes.
  await sleep(Math.random() * SCRAPE_SECONDS * 1_000);
  const describeCpuLoad = startCpuLoadMeasurement();
  const startedAt = Date.now();
  const outcome = await contender.release(context, namespace, version.tag);
  const seconds = Math.round((Date.now() - startedAt) / 1_000);
  await sleep(SETTLE_MS);
  const users = await stopUsers();
  const result: ReleaseResult = { contender: contender.key, version: version.key, turn, seconds, ...users, ...outcome };
  fs.appendFileSync(RESULTS_FILE, `${JSON.stringify(result)}\n`);
  console.log(`${JSON.stringify(result)} ${describeCpuLoad()}`);
  await context.kube.call('DELETE', `${apiPaths.namespaces()}/${namespace}`);
};

const runReleases = async (queue: PlannedRelease[]): Promise<void> => {
  const seed = String(Date.now());
  const stack = await startStack(seed, { definitions: RIVAL_DEFINITIONS, scrapeInterval: `${SCRAPE_SECONDS}s` });
  try {
    await startIstio(stack);
    await startFlaggerAndArgoRollouts(stack);
    const context: SuiteContext = {
      stack,
      seed,
      github: await startE2eGitHubMock(),
      kube: createE2eKubeClient(stack.certificate, stack.token),
      claims: createResultRecorder(console.log).of('rivals'),
      full: true,
      only: [],
      opened: new Set(),
    };
    const runLane = async (_: unknown, lane: number): Promise<void> => {
      await sleep(lane * LANE_OFFSET_MS);
      for (let release = queue.shift(); release !== undefined; release = queue.shift())
        await runRelease(context, release);
    };
    await Promise.all(Array.from({ length: Math.min(queue.length, Number(options.lanes)) }, runLane));
  } finally {
    await stack.stop({ keepLogs: true });
    console.log(`The logs are in ${stack.folders.run}`);
  }
};

const queue = listMissingReleases();
if (queue.length > 0 && !isInLinuxNamespace()) {
  pinBundleCopy();
  const build = join(import.meta.dirname, '../e2e/stack/build.sh');
  execFileSync(build, ['tier1', 'rivals', 'istio', 'envoy'], { stdio: ['ignore', 'inherit', 'inherit'] });
  fs.mkdirSync(dirname(RESULTS_FILE), { recursive: true });
}
if (queue.length === 0 || enterLinuxNamespace(import.meta.filename)) {
  if (queue.length > 0) await runReleases(queue);
  console.log(`\n${formatResults(CONTENDERS, readSavedResults())}\nDelete ${RESULTS_FILE} to measure again.`);
  process.exit(0); // Watches and keep-alive connections would keep the process running.
}
