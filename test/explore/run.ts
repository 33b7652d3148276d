import { join } from 'node:path';
import { DEFECTS, type Defect } from './defects.ts';
import { draw } from './draw.ts';
import type { Judged } from './judge.ts';
import { HELP, type Options, readOptions } from './options.ts';
import { plant } from './plant.ts';
import type { Schedule } from './schedule.ts';
import { shrink } from './shrink.ts';
import { linesOf } from './words.ts';
import { type Worker, withWorkers } from './workers.ts';

const SOURCE = join(import.meta.dirname, '../../src/action/program.ts');
/** Releases that shrinking may take. */
const TRIES = 40;
const LOG_LINES = 25;

const print = (...lines: readonly string[]): void => void process.stdout.write(`${lines.join('\n')}\n`);

const seedsOf = (from: number, count: number): readonly number[] => Array.from({ length: count }, (_, at) => from + at);

const brokenLines = ({ broken }: Judged): readonly string[] => broken.map(({ says, seen }) => `  ✗ ${says}: ${seen}`);

const findingLines = ({ schedule }: Judged, shortest: Judged, says: string): readonly string[] => [
  `\n✗ seed ${schedule.seed}: ${says}`,
  `  seen: ${shortest.broken.find((one) => one.says === says)?.seen}`,
  '  the shortest schedule that breaks it:',
  ...linesOf(shortest.schedule).map((line) => `    ${line}`),
  `  it ended: ${shortest.ended}`,
  '  the end of the log:',
  ...shortest.lines.slice(-LOG_LINES).map((line) => `    ${line}`),
  `  again: npm run explore -- --schedule '${JSON.stringify(shortest.schedule)}'`,
  `  as it was drawn: npm run explore -- --seed ${schedule.seed}`,
];

/** Plays many releases and tells of each promise that was broken, once. */
const explore = async ({ from, count, each, workers }: Options): Promise<number> => {
  const seeds = seedsOf(from, count ?? 80);
  const found = new Map<string, number>();
  await withWorkers(workers, seeds, async (worker, seed) => {
    const ask = (schedule: Schedule): Promise<Judged> => worker.ask({ source: SOURCE, schedule });
    const judged = await ask(draw(seed));
    if (each) print(`${seed} ${judged.hash} ${judged.ended}`);
    for (const { says } of judged.broken) {
      const before = found.get(says) ?? 0;
      found.set(says, before + 1);
      if (before === 0) print(...findingLines(judged, await shrink(ask, judged, says, TRIES), says));
    }
  });
  print('', `${seeds.length} releases from seed ${from}: ${found.size} promises broken`);
  print(...[...found].map(([says, times]) => `  ${says}: in ${times}`));
  return found.size === 0 ? 0 : 1;
};

/** One release with all there is to see of it. */
const tell = async (schedule: Schedule): Promise<number> => {
  const state = { isKept: false };
  await withWorkers(1, [schedule], async (worker) => {
    const judged = await worker.ask({ source: SOURCE, schedule });
    state.isKept = judged.broken.length === 0;
    print(...linesOf(schedule), '', ...judged.lines, '', `hash ${judged.hash}`, ...brokenLines(judged));
  });
  return state.isKept ? 0 : 1;
};

interface Found {
  readonly after: number;
  readonly says: string;
}

/** The first release in which the defect breaks a promise; null: none does. */
const search = async (worker: Worker, defect: Defect, seeds: readonly number[]): Promise<Found | null> => {
  const { source, uproot } = plant(defect);
  try {
    for (const [index, seed] of seeds.entries()) {
      const schedule = draw(seed);
      const { broken } = await worker.ask({ source, schedule });
      if (broken.length === 0) continue;
      // What the sources break as they are shows nothing of the defect.
      const without = await worker.ask({ source: SOURCE, schedule });
      const first = broken.find(({ says }) => !without.broken.some((one) => one.says === says));
      if (first !== undefined) return { after: index + 1, says: first.says };
    }
    return null;
  } finally {
    uproot();
  }
};

/** Whether the promises have teeth: each defect must break one of them. */
const findDefects = async ({ from, count, only, workers }: Options): Promise<number> => {
  const seeds = seedsOf(from, count ?? 200);
  const wanted = DEFECTS.filter(({ name }) => name.includes(only));
  const missed: string[] = [];
  print('| planted | in | found after | because |', '| :- | :- | -: | :- |');
  await withWorkers(workers, wanted, async (worker, defect) => {
    const found = await search(worker, defect, seeds);
    if (found === null) missed.push(defect.name);
    print(`| ${defect.name} | ${defect.file} | ${found?.after ?? '–'} | ${found?.says ?? 'not found'} |`);
  });
  print(
    '',
    `${wanted.length - missed.length} of ${wanted.length} planted defects found within ${seeds.length} releases each`,
  );
  return missed.length === 0 ? 0 : 1;
};

const main = async (options: Options): Promise<number> => {
  if (options.help) {
    print(HELP);
    return 0;
  }
  if (options.defects) return findDefects(options);
  if (options.schedule !== null) return tell(JSON.parse(options.schedule) as Schedule);
  return options.seed === null ? explore(options) : tell(draw(options.seed));
};

/** A word that is not known is the caller's mistake: no trace helps. */
const asked = (): Options | null => {
  try {
    return readOptions(process.argv.slice(2));
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n\n${HELP}`);
    return null;
  }
};

const options = asked();
process.exitCode = options === null ? 2 : await main(options);
