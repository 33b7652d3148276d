// A/A releases of the realistic application. Both versions are the same, so every rollback is a false positive.
import { availableParallelism } from 'node:os';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { markdownTable } from 'markdown-table';
import { buildRetryingProxyScenario } from '../../../sandbox/app/incidents.ts';
import { halveEveryTenMinutes, simulateLongPolls } from '../../../sandbox/app/more-scenarios.ts';
import type { Exporter, Scenario } from '../../../sandbox/app/scenario.ts';
import { STICKY_BOT } from '../../../sandbox/app/scenarios.ts';
import { runAnalysedRelease } from './release.ts';

const EXPORTERS: readonly Exporter[] = ['pods', 'express', 'traefik', 'istio'];
const REQUEST_RATES = [5, 10, 20, 50, 200];

/** Adds a sticky bot whose start time within the rollout depends on the seed. */
const buildStickyBotScenario = (seed: number): Pick<Scenario, 'client'> => ({
  client: { ...STICKY_BOT, from: (seed * 37) % 280 },
});

const TRAFFIC_PATTERNS: Readonly<Record<string, (seed: number) => Partial<Scenario>>> = {
  'users only': () => ({}),
  'a sticky bot': buildStickyBotScenario,
  '30 % bypass the route': () => ({ bypass: 0.3 }),
  'bot and bypass': (seed) => ({ ...buildStickyBotScenario(seed), bypass: 0.3 }),
  'a proxy that retries twice': () => {
    const { exporter: _exporter, rps: _rps, ...retries } = buildRetryingProxyScenario(2);
    return retries;
  },
  '30 % long polls': () => ({ change: simulateLongPolls(0.3) }),
  'falling traffic, and bypass': () => ({ rpsFactor: halveEveryTenMinutes, bypass: 0.3 }),
  'traffic in waves': () => ({ rpsFactor: (age) => 1 + 0.5 * Math.sin(age / 30) }),
};

interface ReleaseTask {
  readonly world: string;
  readonly exporter: Exporter;
  readonly seed: number;
}

interface ReleaseTaskResult extends ReleaseTask {
  /** The reason for the rollback, or null if the release passed its last step. */
  readonly rollbackReason: string | null;
}

const runReleaseTask = async (task: ReleaseTask): Promise<ReleaseTaskResult> => {
  const { world, exporter, seed } = task;
  const rps = REQUEST_RATES[seed % REQUEST_RATES.length] ?? 0;
  const { reason } = await runAnalysedRelease(
    { name: world, expect: 'promoted', exporter, rps, ...TRAFFIC_PATTERNS[world]?.(seed) },
    seed,
  );
  return { ...task, rollbackReason: reason === null ? null : `${rps} requests/s: ${reason.text}` };
};

const runTasksInWorker = (tasks: readonly ReleaseTask[]): Promise<readonly ReleaseTaskResult[]> =>
  new Promise((resolve, reject) => {
    new Worker(new URL(import.meta.url), { workerData: tasks }).on('message', resolve).on('error', reject);
  });

/**
 * Runs `runs` A/A releases for each traffic pattern and exporter, each with its own seed. Returns the rollbacks as a
 * Markdown table.
 */
export const measureFalsePositives = async (runs: number, firstSeed: number): Promise<string> => {
  const tasks = Object.keys(TRAFFIC_PATTERNS)
    .flatMap((world) => EXPORTERS.flatMap((exporter) => Array.from({ length: runs }, () => ({ world, exporter }))))
    .map((task, index): ReleaseTask => ({ ...task, seed: firstSeed + index }));
  const threads = availableParallelism();
  const batches = Array.from({ length: threads }, (_, part) => tasks.filter((_, index) => index % threads === part));
  const falsePositives = (await Promise.all(batches.map(runTasksInWorker)))
    .flat()
    .filter(({ rollbackReason }) => rollbackReason !== null);
  const formatShare = (count: number, total: number): string =>
    `${count} of ${total} (${Number(((100 * count) / total).toFixed(2))} %)`;
  const rows = Object.keys(TRAFFIC_PATTERNS).map((world) => {
    const patternRollbacks = falsePositives.filter((rollback) => rollback.world === world);
    const counts = EXPORTERS.map((exporter) =>
      String(patternRollbacks.filter((rollback) => rollback.exporter === exporter).length),
    );
    return [world, ...counts, formatShare(patternRollbacks.length, runs * EXPORTERS.length)];
  });
  return [
    `### Equal versions of the realistic application, rolled back\n`,
    `${markdownTable([['Traffic', ...EXPORTERS, 'All'], ...rows], { alignDelimiters: false })}\n`,
    `Total: ${formatShare(falsePositives.length, tasks.length)}.\n`,
    ...falsePositives.map(
      ({ world, exporter, seed, rollbackReason }) => `- ${world}, ${exporter}, seed ${seed}, ${rollbackReason}`,
    ),
    '',
  ].join('\n');
};

if (!isMainThread) {
  const results: ReleaseTaskResult[] = [];
  for (const task of workerData as readonly ReleaseTask[]) results.push(await runReleaseTask(task));
  parentPort?.postMessage(results);
}
