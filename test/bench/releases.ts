// Whole releases of the realistic application (test/sandbox/app/) in virtual time: outcome and harm of each scenario.
import { execFileSync, fork } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { markdownTable } from 'markdown-table';
import type { Scenario } from '../sandbox/app/scenario.ts';
import { SCENARIOS, VARIANTS } from '../sandbox/app/scenarios.ts';
import type { Outcome, Task } from './releases/worker.ts';

const ROOT = join(import.meta.dirname, '../..');
const CACHE = join(ROOT, '.cache/releases');

const { values: options } = parseArgs({
  options: {
    /** A commit to compare with, such as 8f64e29. */
    before: { type: 'string' },
    /** A regular expression for the scenarios' names. */
    only: { type: 'string', default: '' },
    seeds: { type: 'string', default: '10' },
    /** The same faults by other exporters, instead of the main list. */
    variants: { type: 'boolean', default: false },
    jobs: { type: 'string', default: String(availableParallelism()) },
  },
});

/** The `src/` of a commit, below this checkout so that it finds the dependencies. */
const sourceOf = (commit: string): string => {
  const folder = join(CACHE, `source-${commit.replaceAll(/\W/g, '-')}`);
  mkdirSync(folder, { recursive: true });
  const archive = execFileSync('git', ['archive', commit, 'src'], { cwd: ROOT, maxBuffer: 2 ** 28 });
  execFileSync('tar', ['-x', '-C', folder], { input: archive });
  return join(folder, 'src');
};

/** A release is deterministic, so its outcome is cached by the contents of the action and of the application. */
const cacheOf = (source: string): string => {
  const hash = createHash('sha256');
  for (const folder of [source, join(ROOT, 'test/sandbox/app')])
    for (const file of readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort())
      if (file.endsWith('.ts')) hash.update(readFileSync(join(folder, file)));
  const cache = join(CACHE, hash.digest('hex').slice(0, 12));
  mkdirSync(cache, { recursive: true });
  return cache;
};

const playAll = async (source: string, tasks: readonly Task[]): Promise<readonly Outcome[]> => {
  const cache = cacheOf(source);
  const fileOf = ({ scenario, seed }: Task): string => join(cache, `${scenario.replace('/', '.')}.${seed}`);
  const waiting = tasks.filter((task) => !existsSync(`${fileOf(task)}.json`));
  process.stderr.write(`${waiting.length} releases to play; job summaries are kept in ${cache}\n`);
  const work = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const worker = fork(join(import.meta.dirname, 'releases/worker.ts'), [source]);
      worker.on('exit', (code) => (code === 0 ? resolve() : reject(new Error(`a worker ended with ${code}`))));
      worker.on('message', (done: Outcome | null) => {
        if (done !== null) writeFileSync(`${fileOf(done)}.md`, done.summary);
        if (done !== null) writeFileSync(`${fileOf(done)}.json`, JSON.stringify({ ...done, summary: '' }));
        const task = waiting.shift();
        if (task === undefined) worker.disconnect();
        else worker.send(task);
      });
    });
  await Promise.all(Array.from({ length: Math.min(Number(options.jobs), waiting.length) }, work));
  return tasks.map((task) => JSON.parse(readFileSync(`${fileOf(task)}.json`, 'utf8')) as Outcome);
};

const mean = (numbers: readonly number[]): string =>
  String(Math.round(numbers.reduce((sum, one) => sum + one, 0) / numbers.length));

/** `8 rolled-back at 5-20%, 2 promoted` */
const statusesOf = (outcomes: readonly Outcome[]): string =>
  [...Map.groupBy(outcomes, ({ status }) => status)]
    .sort(([, a], [, b]) => b.length - a.length)
    .map(([status, some]) => {
      const weights = some.map(({ weight }) => weight);
      const range = [...new Set([Math.min(...weights), Math.max(...weights)])].join('-');
      return `${some.length} ${status}${status === 'rolled-back' ? ` at ${range}%` : ''}`;
    })
    .join(', ');

const cellsOf = ({ name }: Scenario, all: readonly Outcome[]): readonly string[] => {
  const outcomes = all.filter(({ scenario }) => scenario === name);
  return [statusesOf(outcomes), mean(outcomes.map(({ harmed }) => harmed)), mean(outcomes.map((one) => one.seconds))];
};

const scenarios = (options.variants ? VARIANTS : SCENARIOS).filter(({ name }) => new RegExp(options.only).test(name));
if (scenarios.length === 0)
  throw new Error(`--only: no scenario matches ${options.only}; see test/sandbox/app/scenarios.ts`);
const seeds = Array.from({ length: Number(options.seeds) }, (_, index) => index + 1);
const tasks = seeds.flatMap((seed) => scenarios.map(({ name }) => ({ scenario: name, seed })));
const versions = [
  ...(options.before === undefined ? [] : [[options.before, await playAll(sourceOf(options.before), tasks)] as const]),
  ['now', await playAll(join(ROOT, 'src'), tasks)] as const,
];
const header = ['Scenario', 'Expected', ...versions.flatMap(([name]) => [name, 'Harmed', 'Seconds'])];
const rows = scenarios.map((one) => [one.name, one.expect, ...versions.flatMap(([, all]) => cellsOf(one, all))]);
process.stdout.write(`${markdownTable([header, ...rows], { alignDelimiters: false })}\n`);
for (const [name, outcomes] of versions) {
  const expected = (one: Outcome): string => scenarios.find(({ name }) => name === one.scenario)?.expect ?? '';
  const decidable = outcomes.filter((one) => expected(one) !== 'limit');
  const right = decidable.filter((one) => one.status === expected(one));
  process.stdout.write(`\n${name}: ${right.length} of ${decidable.length} releases ended as expected, limits aside\n`);
}
