// Equal versions of the realistic application: every rollback is a false positive.
import { availableParallelism } from 'node:os';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { markdownTable } from 'markdown-table';
import type { Exporter, Scenario } from '../../../sandbox/app/scenario.ts';
import { STICKY_BOT } from '../../../sandbox/app/scenarios.ts';
import { release } from './release.ts';

const EXPORTERS: readonly Exporter[] = ['pods', 'express', 'traefik', 'istio'];
const RPS = [5, 20, 50];

/** The bot begins at any time of the rollout. */
const botOf = (seed: number): Pick<Scenario, 'client'> => ({ client: { ...STICKY_BOT, from: (seed * 37) % 280 } });

const WORLDS: Readonly<Record<string, (seed: number) => Partial<Scenario>>> = {
  'users only': () => ({}),
  'a sticky bot': botOf,
  '30 % bypass the route': () => ({ bypass: 0.3 }),
  'bot and bypass': (seed) => ({ ...botOf(seed), bypass: 0.3 }),
};

interface Task {
  readonly world: string;
  readonly exporter: Exporter;
  readonly seed: number;
}

interface Done extends Task {
  /** null: it passed its last step. */
  readonly why: string | null;
}

const play = async (task: Task): Promise<Done> => {
  const { world, exporter, seed } = task;
  const rps = RPS[seed % RPS.length] ?? 0;
  const { reason } = await release({ name: world, expect: 'promoted', exporter, rps, ...WORLDS[world]?.(seed) }, seed);
  return { ...task, why: reason === null ? null : `${rps} requests/s: ${reason.text}` };
};

const inThread = (tasks: readonly Task[]): Promise<readonly Done[]> =>
  new Promise((resolve, reject) => {
    new Worker(new URL(import.meta.url), { workerData: tasks }).on('message', resolve).on('error', reject);
  });

/** `runs` releases for each world and exporter, each with a seed of its own. */
export const equalVersions = async (runs: number): Promise<string> => {
  const tasks = Object.keys(WORLDS)
    .flatMap((world) => EXPORTERS.flatMap((exporter) => Array.from({ length: runs }, () => ({ world, exporter }))))
    .map((task, index): Task => ({ ...task, seed: index + 1 }));
  const threads = availableParallelism();
  const parts = Array.from({ length: threads }, (_, part) => tasks.filter((_, index) => index % threads === part));
  const wrong = (await Promise.all(parts.map(inThread))).flat().filter(({ why }) => why !== null);
  const share = (count: number, all: number): string =>
    `${count} of ${all} (${Number(((100 * count) / all).toFixed(2))} %)`;
  const rows = Object.keys(WORLDS).map((world) => {
    const own = wrong.filter((one) => one.world === world);
    const counts = EXPORTERS.map((exporter) => String(own.filter((one) => one.exporter === exporter).length));
    return [world, ...counts, share(own.length, runs * EXPORTERS.length)];
  });
  return [
    `### Equal versions of the realistic application, rolled back\n`,
    `${markdownTable([['Traffic', ...EXPORTERS, 'All'], ...rows], { alignDelimiters: false })}\n`,
    `In all: ${share(wrong.length, tasks.length)}.\n`,
    ...wrong.map(({ world, exporter, seed, why }) => `- ${world}, ${exporter}, seed ${seed}, ${why}`),
    '',
  ].join('\n');
};

if (!isMainThread) {
  const done: Done[] = [];
  for (const task of workerData as readonly Task[]) done.push(await play(task));
  parentPort?.postMessage(done);
}
