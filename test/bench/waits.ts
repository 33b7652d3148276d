// Where a good release spends the seconds that are no steps: whole releases in virtual time, against a store that finds pods as
// late as a real one does. `node test/bench/waits.ts [counted query …]`, with `--stages` for what each stage waited for.
import { dirname, join } from 'node:path';
import { startVirtual, type Virtual } from '../sandbox/virtual/index.ts';
import { type Played, release, WAYS, type Way } from './waits/release.ts';
import { plantHook, recordTurns, type Spent, timelineOf } from './waits/timeline.ts';

/** Releases of each way, each at another moment between two scrapes and two rounds in which the store finds pods. */
const RELEASES = 8;
/** A request and its answer take twice this. */
const LATENCY_MS = 4;
const SHORTEST_MS = 50;

const seconds = (ms: number): string => (ms / 1000).toFixed(1);
const print = (...lines: readonly string[]): void =>
  void process.stdout.write(lines.map((line) => `${line}\n`).join(''));

const rowOf = ({ stage, at, ms, waits }: Spent, startedAt: number): string => {
  const told = [...waits].filter(([, waited]) => waited >= SHORTEST_MS);
  const why = told.map(([wait, waited]) => `${wait} ${seconds(waited)}`).join(', ');
  return `${seconds(at - startedAt).padStart(7)} ${seconds(ms).padStart(6)}  ${stage.padEnd(26)} ${why}`;
};

interface Timed {
  readonly played: Played;
  readonly spent: readonly Spent[];
}

const time = async (virtual: Virtual, way: Way, index: number): Promise<Timed> => {
  await virtual.restart(index + 1);
  virtual.latency(() => LATENCY_MS);
  const turns = recordTurns();
  const laterMs = Math.round((index * Math.max(5, way.scrapeSeconds) * 1000) / RELEASES);
  const played = await virtual.during(() => release(way, laterMs));
  return { played, spent: timelineOf(turns, played.startedAt, played.endedAt) };
};

const tell = async (virtual: Virtual, way: Way, hasStages: boolean): Promise<void> => {
  const all: Timed[] = [];
  for (let index = 0; index < RELEASES; index += 1) all.push(await time(virtual, way, index));
  const sorted = all.toSorted((a, b) => a.played.beyondMs - b.played.beyondMs);
  const times = sorted.map(({ played }) => played.beyondMs);
  const mean = times.reduce((sum, ms) => sum + ms, 0) / times.length;
  const odd = all.filter(({ played }) => played.run.outputs['status'] !== 'promoted' || played.lost > 0);
  print(`${way.name}: ${seconds(mean)} s beyond the steps, ${seconds(times[0] ?? 0)} to ${seconds(times.at(-1) ?? 0)}`);
  print(
    ...odd.map(({ played: { run, lost } }) => `  one ended as ${run.outputs['reason']}, with ${lost} requests lost`),
  );
  const middle = sorted[Math.floor(sorted.length / 2)];
  if (!hasStages || middle === undefined) return;
  print('     at   took  stage                      waited for');
  print(...middle.spent.map((one) => rowOf(one, middle.played.startedAt)), '');
};

const { source, uproot } = plantHook();
try {
  const { runAction } = (await import(source)) as { readonly runAction: (run: unknown) => Promise<void> };
  const { startActionProcess } = (await import(join(dirname(source), 'start.ts'))) as {
    readonly startActionProcess: () => unknown;
  };
  const virtual = await startVirtual(() => runAction(startActionProcess()));
  const asked = process.argv.slice(2);
  const names = asked.filter((word) => word !== '--stages');
  for (const [name, way] of Object.entries(WAYS))
    if (names.length === 0 || names.includes(name)) await tell(virtual, way, asked.includes('--stages'));
} finally {
  uproot();
}
process.exit();
