// Every source of metrics in one table: its tests are run, and whole releases are played against it in virtual time.
// `npx node test/bench/sources.ts [PART OF A NAME…]`
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runAction } from '../../src/action/program.ts';
import { startActionProcess } from '../../src/action/start.ts';
import { startVirtual, type Virtual } from '../sandbox/virtual/index.ts';
import { PLAN, type Played, RPS, release } from './sources/release.ts';
import { WAYS, type Way } from './sources/ways.ts';

const SEEDS = [1, 2, 3];

interface TestFile {
  readonly name: string;
  readonly assertionResults: readonly { readonly fullName: string; readonly status: string }[];
}

const runTests = (ways: readonly Way[]): readonly TestFile[] => {
  const folder = mkdtempSync(join(tmpdir(), 'canary-sources-'));
  const file = join(folder, 'tests.json');
  const paths = new Set(ways.map(({ tests: [path] }) => path));
  spawnSync('vitest', ['run', '--reporter=json', `--outputFile=${file}`, ...paths], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const { testResults } = JSON.parse(readFileSync(file, 'utf8')) as { readonly testResults: readonly TestFile[] };
  rmSync(folder, { recursive: true });
  return testResults;
};

const WRONG = 'WRONG';

const conformance = ({ tests: [path, title = ''] }: Way, files: readonly TestFile[]): string => {
  const own = files
    .filter(({ name }) => name.includes(path))
    .flatMap(({ assertionResults }) => assertionResults)
    .filter(({ fullName }) => fullName.includes(title));
  const passed = own.filter(({ status }) => status === 'passed').length;
  return `${passed}/${own.length}${passed > 0 && passed === own.length ? '' : ` ${WRONG}`}`;
};

const measure = async (virtual: Virtual, { open }: Way): Promise<readonly string[]> => {
  if (typeof open === 'string') return [open, '', '', ''];
  const play = async (percent: number, seed: number): Promise<Played> => {
    await virtual.restart(seed);
    return virtual.during(() => release(open, percent, seed));
  };
  const harm = async (percent: number): Promise<string> => {
    const all: Played[] = [];
    for (const seed of SEEDS) all.push(await play(percent, seed));
    const missed = all.find(({ end }) => end !== 'rolled-back metric-failed');
    return missed === undefined
      ? (all.reduce((sum, { harmed }) => sum + harmed, 0) / all.length).toFixed(0)
      : `${WRONG}: ${missed.end}`;
  };
  const { end, minutes, requests } = await play(0, 1);
  return [
    (requests / minutes).toFixed(1),
    await harm(5),
    await harm(50),
    end === 'promoted completed' ? `${minutes.toFixed(1)} min` : `${WRONG}: ${end}`,
  ];
};

const row = (cells: readonly string[]): number => writeSync(1, `| ${cells.join(' | ')} |\n`);

const asked = process.argv.slice(2);
const ways = WAYS.filter(({ name }) => asked.length === 0 || asked.some((part) => name.includes(part)));
if (ways.length === 0) throw new Error(`no such source; there are ${WAYS.map(({ name }) => name).join(', ')}`);
const files = runTests(ways);
const virtual = await startVirtual(() => runAction(startActionProcess()));
writeSync(
  1,
  `${RPS} requests/s, weights ${PLAN.weights} for ${PLAN.interval} each; harm: failed requests of users, mean of ${SEEDS.length} releases\n\n`,
);
const head = [
  'Source',
  'Conformance',
  'Tried on',
  'Age of trusted data',
  'Requests a minute',
  'Harm at 5 %',
  'at 50 %',
  'A good release',
];
row(head);
row(head.map(() => '-'));
let isRight = true;
for (const way of ways) {
  const cells = [way.name, conformance(way, files), way.triedOn, way.age, ...(await measure(virtual, way))];
  isRight &&= !cells.some((cell) => cell.includes(WRONG));
  row(cells);
}
process.exit(isRight ? 0 : 1);
