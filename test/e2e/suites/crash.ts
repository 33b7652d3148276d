import { type CrashResult, type RecoveryMethod, runCrashCase } from '../harness/crash-case.ts';
import {
  buildCrashSiteByIndex,
  buildCrashSiteByStage,
  type CrashSite,
  listCrashSites,
} from '../harness/crash-points.ts';
import {
  recoveryByNewImage,
  recoveryByNextRun,
  recoveryBySweep,
  recoveryByWatchdog,
} from '../harness/crash-recovery.ts';
import { buildImageRef } from '../harness/objects.ts';
import {
  type CrashScenario,
  GOOD_RELEASE_SCENARIO,
  OLD_VERSION_IMAGE,
  runUndisturbedScenario,
} from '../harness/scene.ts';
import { createSemaphore } from '../harness/semaphore.ts';
import type { SuiteContext } from '../harness/shop.ts';
import { formatMedianAndRange } from '../harness/statistics.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { formatAlignedTable } from '../harness/table.ts';
import { formatSharePercent } from '../harness/traffic.ts';
import { createWordSeededRandom } from '../stack/random.ts';

/** Many cases can run at once, because most of a case's time is spent waiting for the killed run's Lease to expire. */
const MAX_CONCURRENT_CASES = 14;
/**
 * The number of cases whose action may be running, not yet killed, which loads the machine. The short form's few cases
 * all run at once.
 */
const MAX_LIVE_RUNS = 4;
const MAX_LIVE_RUNS_SHORT_FORM = 4;

const FAILING_SCENARIO: CrashScenario = {
  name: 'failing',
  version: '2.0-bad50',
  // A trickle would stop this version before its weight, and so spare the users of a killed run.
  inputs: { weights: '50', interval: '20s', trickle: 'false' },
  signal: null,
};
const CANCELLED_SCENARIO: CrashScenario = {
  name: 'cancelled',
  version: '2.0',
  inputs: { weights: '50', interval: '20s' },
  signal: 'SIGINT',
};
const SCENARIOS: Readonly<Record<string, CrashScenario>> = {
  good: GOOD_RELEASE_SCENARIO,
  failing: FAILING_SCENARIO,
  cancelled: CANCELLED_SCENARIO,
};

interface PlannedCrash {
  readonly site: CrashSite;
  readonly recovery: RecoveryMethod;
}

const pickRoundRobin = (recoveries: readonly RecoveryMethod[], turn: number): readonly RecoveryMethod[] =>
  recoveries.slice(turn % recoveries.length).slice(0, 1);

/**
 * Pairs each crash point of a good release with every recovery mechanism that covers it. If only the saved state
 * distinguishes a point from the previous one, the mechanisms take turns. Every fifth point is also followed by a
 * release of another image.
 */
const planGoodReleaseCrashes = (
  places: readonly CrashSite[],
  recoveries: readonly RecoveryMethod[],
): readonly PlannedCrash[] =>
  places.flatMap((site, index) => {
    const applicable = recoveries.filter((recovery) => recovery.covers(site));
    const selected = site.crash.when === 'before' ? pickRoundRobin(applicable, index) : applicable;
    const extraRecoveries = index % 5 === 0 ? [recoveryByNewImage] : [];
    return [...selected, ...extraRecoveries].map((recovery) => ({ site, recovery }));
  });

/**
 * Plans a crash at each point of a rollback, with the recovery mechanisms taking turns. The good release covers the
 * earlier stages.
 */
const planRollbackCrashes = (
  places: readonly CrashSite[],
  recoveries: readonly RecoveryMethod[],
  offset: number,
): readonly PlannedCrash[] =>
  places
    .filter(
      ({ name, crash: { when } }) => name.includes('rolling-back/') && (when !== 'before' || /way-back/.test(name)),
    )
    .flatMap((site, index) => {
      const applicable = recoveries.filter((recovery) => recovery.covers(site));
      return pickRoundRobin(applicable, index + offset).map((recovery) => ({ site, recovery }));
    });

/** The kill that harms most users: the bad version has just got its weight, and keeps it until the recovery. */
const planWorstCrashes = (recoveries: readonly RecoveryMethod[]): readonly PlannedCrash[] => {
  const site = buildCrashSiteByStage('failing', 'progressing/shift to 50', 'after');
  return recoveries.map((recovery) => ({ site, recovery }));
};

const discoverCrashPoints = async (
  context: SuiteContext,
  scenario: CrashScenario,
  status: string,
): Promise<readonly CrashSite[]> => {
  const { run, proxy } = await runUndisturbedScenario(context, `crash-${scenario.name}`, scenario);
  const actualStatus = run.outputs['status'];
  context.claims.claim(
    `without a crash, the ${scenario.name} release ends as ${status}`,
    actualStatus === status,
    actualStatus,
  );
  return listCrashSites(scenario.name, proxy.writes);
};

const planFullFormCrashes = async (
  context: SuiteContext,
  recoveries: readonly RecoveryMethod[],
): Promise<readonly PlannedCrash[]> => {
  const [good, failing, cancelled] = await Promise.all([
    discoverCrashPoints(context, GOOD_RELEASE_SCENARIO, 'promoted'),
    discoverCrashPoints(context, FAILING_SCENARIO, 'rolled-back'),
    discoverCrashPoints(context, CANCELLED_SCENARIO, 'aborted'),
  ]);
  const entries = [
    ...planGoodReleaseCrashes(good, recoveries),
    ...planWorstCrashes(recoveries),
    ...planRollbackCrashes(failing, recoveries, 0),
    ...planRollbackCrashes(cancelled, recoveries, 1),
  ];
  const places = new Set(entries.map(({ site }) => site.name)).size;
  context.claims.claim('there are at least 40 crash points', places >= 40, `${places} points, ${entries.length} cases`);
  return entries;
};

/** Every good release with these inputs makes at least this many writes. */
const MIN_WRITES_PER_RELEASE = 40;

/** The stages that always write, and in which the watchdog has traffic to return to stable. */
const WATCHDOG_STAGES = ['progressing/shift to 70', 'promoting/all-traffic'] as const;

/**
 * Picks a random write from each third of a good release, with the recovery mechanisms taking turns. Adds one crash for
 * the watchdog.
 */
const planShortFormCrashes = (
  { seed }: SuiteContext,
  recoveries: readonly RecoveryMethod[],
): readonly PlannedCrash[] => {
  const random = createWordSeededRandom('crash', seed);
  const third = MIN_WRITES_PER_RELEASE / 3;
  const watchdogPoint = buildCrashSiteByStage(
    'good',
    WATCHDOG_STAGES[Math.floor(random() * WATCHDOG_STAGES.length)] ?? WATCHDOG_STAGES[0],
  );
  const places = [0, 1, 2].map((part) => {
    const index = Math.floor(third * (part + random()));
    return buildCrashSiteByIndex('good', index, random() < 0.5 ? 'before' : 'after');
  });
  const otherRecoveries = recoveries.filter((recovery) => recovery !== recoveryByWatchdog);
  const first = Math.floor(random() * otherRecoveries.length);
  return [
    ...recoveries
      .filter((recovery) => recovery === recoveryByWatchdog)
      .map((recovery) => ({ site: watchdogPoint, recovery })), // The watchdog's case starts first, because it takes the longest.
    ...places.flatMap((site, index) =>
      pickRoundRobin(otherRecoveries, first + index).map((recovery) => ({ site, recovery })),
    ),
  ];
};

const NEW_STABLE_IMAGE = buildImageRef('checkout', GOOD_RELEASE_SCENARIO.version);

/** Returns the image that stable must run in the end, or null if either version is acceptable. */
const getExpectedStableImage = ({ site, outcome }: CrashResult, { mustRollBack }: RecoveryMethod): string | null => {
  if (site.scenario !== 'good') return null;
  if (!mustRollBack) return /^(promoted|unchanged)/.test(outcome) ? null : OLD_VERSION_IMAGE;
  if (site.isPastPointOfNoReturn === null) return null;
  return site.isPastPointOfNoReturn ? NEW_STABLE_IMAGE : OLD_VERSION_IMAGE;
};

/** Lists the problems in a crash's result. The list is empty if the recovery was correct. */
const listRecoveryProblems = (row: CrashResult, recovery: RecoveryMethod): readonly string[] => {
  const expectedImage = getExpectedStableImage(row, recovery);
  return [
    row.problem === null ? '' : row.problem,
    row.leftovers.length === 0 ? '' : `leftover objects: ${row.leftovers.join(', ')}`,
    row.isReached && row.finalWeight !== 0 ? `the canary still has weight ${formatSharePercent(row.finalWeight)}` : '',
    expectedImage === null || row.stable === expectedImage || !row.isReached ? '' : `stable runs ${row.stable}`,
  ].filter((text) => text !== '');
};

const formatSecondsCell = (ms: number): string => (Number.isNaN(ms) ? '–' : (ms / 1000).toFixed(1));
const formatDurationSpread = (ms: readonly number[]): string =>
  ms.length === 0
    ? 'never'
    : formatMedianAndRange(
        ms.map((duration) => Math.round(duration / 100) / 10),
        's',
      );
const formatPercentCell = (share: number): string => (Number.isNaN(share) ? '–' : formatSharePercent(share));

const TABLE_HEADER = [
  'crash point',
  'recovered by',
  'weight at kill',
  'final weight',
  'leftovers',
  'lost',
  'failed by canary',
  'split ended after',
  'cleaned up after',
  'outcome',
];

const formatCrashRow = (row: CrashResult): readonly string[] => [
  row.site.name,
  row.recovery,
  formatPercentCell(row.weightAtKill),
  formatPercentCell(row.finalWeight),
  `${row.leftovers.length}`,
  `${row.lost} of ${row.sent}`,
  `${row.failedCanaryRequests}`,
  `${formatSecondsCell(row.safeMs)} s`,
  `${formatSecondsCell(row.cleanMs)} s`,
  row.outcome,
];

interface FinishedCrash extends PlannedCrash {
  readonly turn: number;
  readonly row: CrashResult;
}

const runPlannedCrashes = async (
  context: SuiteContext,
  entries: readonly PlannedCrash[],
): Promise<readonly FinishedCrash[]> => {
  const waiting = entries.map((entry, turn) => ({ entry, turn, namespace: `crash-${turn + 1}` }));
  const cases: FinishedCrash[] = [];
  const gate = createSemaphore(context.full ? MAX_LIVE_RUNS : MAX_LIVE_RUNS_SHORT_FORM);
  const runWorker = async (): Promise<void> => {
    for (let next = waiting.shift(); next; next = waiting.shift()) {
      const { entry, turn, namespace } = next;
      const scenario = SCENARIOS[entry.site.scenario] ?? GOOD_RELEASE_SCENARIO;
      const row = await runCrashCase(context, namespace, { ...entry, scenario, gate });
      cases.push({ ...entry, turn, row });
      const problems = listRecoveryProblems(row, entry.recovery);
      if (cases.length % 10 === 0) context.claims.note('progress', `${cases.length} of ${entries.length} cases`);
      if (problems.length > 0 || row.lost > 0)
        context.claims.note(
          `${namespace}, ${row.site.name}, ${row.recovery}`,
          `lost ${row.lost} | ${problems.join(' | ')}`,
        );
    }
  };
  await Promise.all(Array.from({ length: MAX_CONCURRENT_CASES }, runWorker));
  return cases.sort((a, b) => a.turn - b.turn);
};

const expectAllCrashesRecovered = ({ claims }: SuiteContext, cases: readonly FinishedCrash[]): void => {
  const rows = cases.map(({ row }) => row);
  const isStuck = ({ row, recovery }: FinishedCrash): boolean => listRecoveryProblems(row, recovery).length > 0;
  const stuck = cases.filter(isStuck).map(({ row }) => `${row.site.name}, ${row.recovery}`);
  claims.claim(
    'every killed rollout is recovered, and leaves no objects behind',
    stuck.length === 0,
    stuck.length === 0 ? `${cases.length} cases` : stuck,
  );
  const sent = rows.reduce((sum, row) => sum + row.sent, 0);
  const lost = rows.reduce((sum, row) => sum + row.lost, 0);
  claims.figure({ kind: 'requests', sent, lost });
  claims.claim(
    'no request is lost, so traffic never goes to a version that is not ready',
    lost === 0,
    `${lost} of ${sent}`,
  );
  for (const recovery of new Set(rows.map((row) => row.recovery))) {
    const recoveryRows = rows.filter((row) => row.recovery === recovery && row.isReached);
    const splitDurations = recoveryRows.filter(({ safeMs }) => safeMs > 0).map(({ safeMs }) => safeMs);
    claims.note(
      `${recovery}: time from the kill until one version has all traffic, if it was split`,
      formatDurationSpread(splitDurations),
    );
    claims.note(
      `${recovery}: the most requests that the bad version failed after a kill`,
      Math.max(0, ...recoveryRows.map(({ failedCanaryRequests }) => failedCanaryRequests)),
    );
    claims.note(
      `${recovery}: time from the kill to the end of cleanup`,
      formatDurationSpread(recoveryRows.map(({ cleanMs }) => cleanMs)),
    );
  }
};

export const crashSuite: E2eSuite = {
  name: 'crash',
  title:
    'after the runner is killed at any write, a sweep, the next run or the watchdog recovers without losing requests',
  runsAlone: 'full',
  releases: 4,
  run: async (context) => {
    const recoveries = [recoveryBySweep, recoveryByNextRun, recoveryByWatchdog];
    const entries = context.full
      ? await planFullFormCrashes(context, recoveries)
      : planShortFormCrashes(context, recoveries);
    const cases = await runPlannedCrashes(context, entries);
    expectAllCrashesRecovered(context, cases);
    context.claims.print(`\n${formatAlignedTable([TABLE_HEADER, ...cases.map(({ row }) => formatCrashRow(row))])}\n`);
  },
};
