// Compares the shipped bundle with real Flagger and Argo Rollouts, using the same app, traffic, proxy, Prometheus and
// steps.
//
// `npx node test/bench/rivals.ts [-- --runs 5 --good 20 --lanes 2 --seed WORD --only KEY,KEY --bad KEY,KEY]`
//
// `--runs` is the number of runs of each bad release, and `--good` that of the good release. `--lanes` is the number of
// apps per contender that run good releases at the same time. Each result is printed as it arrives.
//
// Bad releases run one after another. Traefik restarts its round robin whenever any route or pod changes, so concurrent
// releases take traffic from each other's canaries. With three changes a second, a 5% canary was measured to get 3.3%
// of the requests.

import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { pinBundleCopy } from '../e2e/harness/bundle.ts';
import { createResultRecorder } from '../e2e/harness/claims.ts';
import { startE2eGitHubMock } from '../e2e/harness/github.ts';
import { createE2eKubeClient } from '../e2e/harness/kube.ts';
import { type SuiteContext, waitForPrometheusSamples } from '../e2e/harness/shop.ts';
import { enterLinuxNamespace, isInLinuxNamespace } from '../e2e/stack/namespace.ts';
import { RIVAL_DEFINITIONS, startFlaggerAndArgoRollouts } from '../e2e/stack/rivals.ts';
import { startStack } from '../e2e/stack/stack.ts';
import { installRouterCrds, startDataPlanes } from '../e2e/suites/routers/definitions.ts';
import {
  defaultActionContender,
  directScrapeContender,
  mirroringContender,
  presetContender,
  prometheusOnlyContender,
} from './rivals/action.ts';
import { createArgoContender } from './rivals/argo.ts';
import {
  CONTENDER_RPS,
  type Contender,
  type ContenderOutcome,
  type InstalledContenderApp,
} from './rivals/contender.ts';
import { createFlaggerContender } from './rivals/flagger.ts';
import { startCpuLoadMeasurement } from './rivals/machine.ts';
import {
  BENCH_RELEASE_KINDS,
  type BenchReleaseKind,
  type ContenderResult,
  formatContenderGoals,
  formatContenderResult,
  formatContenderTable,
} from './rivals/results.ts';
import { type ContenderTraffic, startContenderTraffic } from './rivals/users.ts';
import { withActionAnalysis } from './rivals/with-action-analysis.ts';

const CONTENDERS: readonly Contender[] = [
  createFlaggerContender(),
  createFlaggerContender('2xx'),
  createArgoContender(10),
  createArgoContender(10, '2xx'),
  createArgoContender(2),
  ...[createFlaggerContender(), createArgoContender(10)].map(withActionAnalysis),
  defaultActionContender,
  presetContender,
  prometheusOnlyContender,
  directScrapeContender,
  mirroringContender,
];

const BAD_RELEASE_KINDS = BENCH_RELEASE_KINDS.filter(({ key }) => key !== 'good');

/** The wait after a verdict, until the canary's last requests have ended or timed out, and its pods are gone. */
const SETTLE_MS = 12_000;
/** How long stable serves traffic before its first release. */
const WARM_UP_MS = 30_000;

interface BenchmarkOptions {
  readonly contenders: readonly Contender[];
  readonly bad: readonly BenchReleaseKind[];
  readonly runs: number;
  readonly good: number;
  readonly lanes: number;
  readonly seed: string;
}

const readBenchmarkOptions = (): BenchmarkOptions => {
  const { values } = parseArgs({
    options: {
      runs: { type: 'string', default: '5' },
      bad: { type: 'string', default: BAD_RELEASE_KINDS.map(({ key }) => key).join() },
      good: { type: 'string', default: '20' },
      lanes: { type: 'string', default: '2' },
      seed: { type: 'string', default: String(Math.floor(Date.now() / 1000) % 100_000) },
      only: { type: 'string', default: CONTENDERS.map(({ key }) => key).join() },
    },
  });
  const keys = values.only.split(',');
  const unknownKeys = keys.filter((requestedKey) => !CONTENDERS.some(({ key }) => key === requestedKey));
  if (unknownKeys.length > 0) {
    throw new Error(`unknown contender: ${unknownKeys} (known: ${CONTENDERS.map(({ key }) => key).join(' ')})`);
  }
  const contenders = CONTENDERS.filter(({ key }) => keys.includes(key));
  const [runs, good, lanes] = [Number(values.runs), Number(values.good), Number(values.lanes)];
  const bad = BAD_RELEASE_KINDS.filter(({ key }) => values.bad.split(',').includes(key));
  if (bad.length !== values.bad.split(',').length)
    throw new Error(`--bad takes any of ${BAD_RELEASE_KINDS.map(({ key }) => key)}, not ${values.bad}`);
  return { contenders, bad, runs, good, lanes, seed: values.seed };
};

/** One contender's app in its own namespace, with the traffic sent to it. */
interface Lane {
  readonly contender: Contender;
  readonly namespace: string;
  readonly installed: InstalledContenderApp;
  readonly users: ContenderTraffic;
}

const setUpAppWithTraffic = async (context: SuiteContext, contender: Contender, suffix: string): Promise<Lane> => {
  const namespace = `${contender.key}-${suffix}`;
  const installed = await contender.install(context, namespace);
  const users = await startContenderTraffic(installed, `${context.seed} ${namespace}`);
  await waitForPrometheusSamples({ namespace });
  return { contender, namespace, installed, users };
};

/** Sets up one app for each contender, and waits until stable has warmed up. */
const setUpAppPerContender = async (
  context: SuiteContext,
  { contenders }: BenchmarkOptions,
  laneNumber: number,
): Promise<readonly Lane[]> => {
  const lanes = await Promise.all(
    contenders.map((contender) => setUpAppWithTraffic(context, contender, `${laneNumber}`)),
  );
  await sleep(WARM_UP_MS);
  return lanes;
};

/** A release in progress. `result` resolves a little after `verdict`, and adds the failures that users saw. */
interface PendingRelease {
  /** Resolves when the contender promotes the version, rolls it back, or gives no verdict in time. */
  readonly verdict: Promise<unknown>;
  readonly result: Promise<ContenderResult>;
}

const startLaneRelease = (
  { contender, installed, users }: Lane,
  kind: BenchReleaseKind,
  turn: number,
): PendingRelease => {
  const version = `${kind.key}${turn}${kind.tag}`;
  const lostBefore = users.lost();
  users.blameTimeoutsOn(version);
  const verdict = installed
    .release(version)
    .catch((error): ContenderOutcome => ({ verdict: 'no verdict', reason: String(error) }));
  const collectResult = async (): Promise<ContenderResult> => {
    const outcome = await verdict;
    await sleep(SETTLE_MS);
    const result = { contender, kind, ...outcome, ...users.of(version), lost: users.lost() - lostBefore };
    // The app now runs the bad version and will be replaced. Its hanging requests would slow down the other contenders.
    if (kind.key !== 'good' && outcome.verdict !== 'rolled-back') await users.end();
    console.log(`${kind.description} (${turn}): ${formatContenderResult(result)}`);
    return result;
  };
  return { verdict, result: collectResult() };
};

/** Runs one release in each lane, starting each when the previous one has its verdict. */
const releaseSequentially = async (
  lanes: readonly Lane[],
  kind: BenchReleaseKind,
  turn: number,
): Promise<readonly ContenderResult[]> => {
  const describeCpuLoad = startCpuLoadMeasurement();
  const results: Promise<ContenderResult>[] = [];
  for (const lane of lanes) {
    const pending = startLaneRelease(lane, kind, turn);
    results.push(pending.result);
    await pending.verdict;
  }
  const settledResults = await Promise.all(results);
  console.log(`      one by one: ${describeCpuLoad()}`);
  return settledResults;
};

/** Runs one release in each lane, all at the same time. */
const releaseConcurrently = async (
  lanes: readonly Lane[],
  kind: BenchReleaseKind,
  turn: number,
): Promise<readonly ContenderResult[]> => {
  const describeCpuLoad = startCpuLoadMeasurement();
  const results = await Promise.all(lanes.map((lane) => startLaneRelease(lane, kind, turn).result));
  console.log(`      ${lanes.length} releases side by side: ${describeCpuLoad()}`);
  return results;
};

const stopAllTraffic = async (lanes: readonly Lane[]): Promise<void> => {
  const reports = await Promise.all(lanes.map(({ users }) => users.end()));
  const maxDelayMs = Math.max(...reports.map(({ maxLateMs }) => maxLateMs));
  const p99 = Math.max(...reports.map(({ p99Ms }) => p99Ms));
  const notSent = reports.reduce((sum, report) => sum + report.notSent, 0);
  console.log(`      load generator: late by at most ${maxDelayMs} ms, p99 at most ${p99} ms, ${notSent} not sent`);
};

/** Gives a new app to each contender that did not roll back, so that every release starts from a healthy stable. */
const replaceBrokenApps = async (
  context: SuiteContext,
  lanes: readonly Lane[],
  results: readonly ContenderResult[],
  suffix: string,
): Promise<Lane[]> => {
  const isBroken = ({ contender }: Lane): boolean =>
    results.some((result) => result.contender === contender && result.verdict !== 'rolled-back');
  if (!lanes.some(isBroken)) return [...lanes];
  const newLanes = await Promise.all(
    lanes.map(async (lane) => {
      if (!isBroken(lane)) return lane;
      await context.stack.kubectl(['delete', 'namespace', lane.namespace, '--wait=false']);
      return setUpAppWithTraffic(context, lane.contender, suffix);
    }),
  );
  await sleep(WARM_UP_MS);
  return newLanes;
};

const runAllReleases = async (
  context: SuiteContext,
  options: BenchmarkOptions,
): Promise<readonly ContenderResult[]> => {
  const results: ContenderResult[] = [];
  let lanes = [...(await setUpAppPerContender(context, options, 1))];
  for (const kind of options.bad) {
    for (let turn = 1; turn <= options.runs; turn += 1) {
      const turnResults = await releaseSequentially(lanes, kind, turn);
      results.push(...turnResults);
      lanes = await replaceBrokenApps(context, lanes, turnResults, `${kind.key}${turn}`);
    }
    console.log(`\n${formatContenderTable(results)}\n`);
  }
  const [good] = BENCH_RELEASE_KINDS.filter(({ key }) => key === 'good');
  for (let laneNumber = 2; good && options.good > 0 && laneNumber <= options.lanes; laneNumber += 1) {
    lanes.push(...(await setUpAppPerContender(context, options, laneNumber)));
  }
  for (let releasedCount = 0; good && releasedCount < options.good; releasedCount += options.lanes) {
    const batchSize = Math.min(options.lanes, options.good - releasedCount);
    const turn = releasedCount / options.lanes + 1;
    results.push(...(await releaseConcurrently(lanes.slice(0, batchSize * options.contenders.length), good, turn)));
  }
  await stopAllTraffic(lanes);
  return results;
};

/** True if Flagger or Argo Rollouts is among the contenders. Otherwise they need not be compiled. */
const needsRivalControllers = ({ contenders }: BenchmarkOptions): boolean =>
  contenders.some(({ key }) => !key.startsWith('ours'));

const runRivalsBenchmark = async (options: BenchmarkOptions): Promise<void> => {
  const { seed } = options;
  console.log(
    `seed ${seed}, ${CONTENDER_RPS} requests/s to each app, and a baseline error rate of 0.5% in both versions`,
  );
  const stack = await startStack(seed, { definitions: needsRivalControllers(options) ? RIVAL_DEFINITIONS : [] });
  if (needsRivalControllers(options)) await startFlaggerAndArgoRollouts(stack);
  const github = await startE2eGitHubMock();
  const assertions = createResultRecorder(console.log).of('rivals');
  const kube = createE2eKubeClient(stack.certificate, stack.token);
  const context: SuiteContext = {
    stack,
    github,
    kube,
    seed,
    claims: assertions,
    full: true,
    only: [],
    opened: new Set(),
  };
  const planes = options.contenders.flatMap(({ plane }) => plane ?? []);
  if (planes.length > 0) await installRouterCrds(context);
  await startDataPlanes(context, planes);
  try {
    const results = await runAllReleases(context, options);
    console.log(`\n${formatContenderTable(results)}\n\n${formatContenderGoals(results).join('\n')}`);
    const ended = stack.processes.ended();
    console.log(ended.length === 0 ? '' : `components that exited early: ${ended.join(', ')}`);
    await stack.stop({ keepLogs: ended.length > 0 });
  } catch (error) {
    await stack.stop({ keepLogs: true });
    throw new Error(`the logs of the stack are in ${stack.folders.run}`, { cause: error });
  }
  process.exit(0); // Watches and keep-alive connections would keep the process running.
};

const buildStackBinaries = (options: BenchmarkOptions): void => {
  pinBundleCopy();
  const build = join(import.meta.dirname, '../e2e/stack/build.sh');
  const rivals = needsRivalControllers(options) ? ['rivals'] : [];
  const meshes = options.contenders.some(({ plane }) => plane !== undefined) ? ['meshes'] : [];
  execFileSync(build, ['tier1', ...rivals, ...meshes], { stdio: ['ignore', 'inherit', 'inherit'] });
};

try {
  const options = readBenchmarkOptions();
  if (!isInLinuxNamespace()) buildStackBinaries(options);
  if (enterLinuxNamespace(import.meta.filename)) await runRivalsBenchmark(options);
} catch (error) {
  console.error(error);
  process.exit(1);
}
