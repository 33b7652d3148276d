// Measures the time that a good release spends outside its steps. It runs whole releases in virtual time, against a
// mock Prometheus that discovers pods as late as a real one.
//
// Usage: `node test/bench/waits.ts [counted query …]`. `--stages` shows what each stage waited for.
import { dirname, join } from 'node:path';
import { startVirtualTime, type VirtualEnvironment } from '../sandbox/virtual/index.ts';
import {
  BENCH_METRICS_SETUPS,
  type BenchMetricsSetup,
  runTimedGoodRelease,
  type TimedGoodRelease,
} from './waits/release.ts';
import {
  buildStageTimeline,
  injectReconcileHook,
  recordReconcileSnapshots,
  type StageTiming,
} from './waits/timeline.ts';

/**
 * The number of releases per metrics setup. Each starts at a different offset within the scrape and discovery
 * intervals.
 */
const RELEASES_PER_SETUP = 8;
/** The one-way network latency. A request and its response take twice this long. */
const LATENCY_MS = 4;
const MIN_REPORTED_WAIT_MS = 50;

const formatSeconds = (ms: number): string => (ms / 1000).toFixed(1);
const printLines = (...lines: readonly string[]): void =>
  void process.stdout.write(lines.map((line) => `${line}\n`).join(''));

const formatStageRow = ({ stage, at, ms, waits }: StageTiming, startedAt: number): string => {
  const longWaits = [...waits].filter(([, waited]) => waited >= MIN_REPORTED_WAIT_MS);
  const waitsText = longWaits.map(([wait, waited]) => `${wait} ${formatSeconds(waited)}`).join(', ');
  return `${formatSeconds(at - startedAt).padStart(7)} ${formatSeconds(ms).padStart(6)}  ${stage.padEnd(26)} ${waitsText}`;
};

interface TimedRelease {
  readonly played: TimedGoodRelease;
  readonly spent: readonly StageTiming[];
}

const runTimedRelease = async (
  virtual: VirtualEnvironment,
  setup: BenchMetricsSetup,
  index: number,
): Promise<TimedRelease> => {
  await virtual.restart(index + 1);
  virtual.latency(() => LATENCY_MS);
  const turns = recordReconcileSnapshots();
  const startDelayMs = Math.round((index * Math.max(5, setup.scrapeSeconds) * 1000) / RELEASES_PER_SETUP);
  const result = await virtual.during(() => runTimedGoodRelease(setup, startDelayMs));
  return { played: result, spent: buildStageTimeline(turns, result.startedAt, result.endedAt) };
};

const printOverheadReport = async (
  virtual: VirtualEnvironment,
  setup: BenchMetricsSetup,
  hasStages: boolean,
): Promise<void> => {
  const releases: TimedRelease[] = [];
  for (let index = 0; index < RELEASES_PER_SETUP; index += 1)
    releases.push(await runTimedRelease(virtual, setup, index));
  const sorted = releases.toSorted((a, b) => a.played.beyondMs - b.played.beyondMs);
  const times = sorted.map(({ played }) => played.beyondMs);
  const mean = times.reduce((sum, ms) => sum + ms, 0) / times.length;
  const abnormalReleases = releases.filter(
    ({ played }) => played.run.outputs['status'] !== 'promoted' || played.lost > 0,
  );
  printLines(
    `${setup.name}: ${formatSeconds(mean)} s beyond the steps, ${formatSeconds(times[0] ?? 0)} to ${formatSeconds(times.at(-1) ?? 0)}`,
  );
  printLines(
    ...abnormalReleases.map(
      ({ played: { run, lost } }) => `  one release ended as ${run.outputs['reason']}, with ${lost} requests lost`,
    ),
  );
  const medianRelease = sorted[Math.floor(sorted.length / 2)];
  if (!hasStages || medianRelease === undefined) return;
  printLines('     at   took  stage                      waited for');
  printLines(...medianRelease.spent.map((stageTime) => formatStageRow(stageTime, medianRelease.played.startedAt)), '');
};

const { source, uproot } = injectReconcileHook();
try {
  const { runAction } = (await import(source)) as { readonly runAction: (run: unknown) => Promise<void> };
  const { startActionProcess } = (await import(join(dirname(source), 'start.ts'))) as {
    readonly startActionProcess: () => unknown;
  };
  const virtual = await startVirtualTime(() => runAction(startActionProcess()));
  const args = process.argv.slice(2);
  const names = args.filter((word) => word !== '--stages');
  for (const [name, setup] of Object.entries(BENCH_METRICS_SETUPS))
    if (names.length === 0 || names.includes(name))
      await printOverheadReport(virtual, setup, args.includes('--stages'));
} finally {
  uproot();
}
process.exit();
