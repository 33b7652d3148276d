// Prints one table of all metrics providers. It runs each provider's tests, and whole releases against it in virtual
// time.
//
// Usage: `npx node test/bench/sources.ts [PART OF A NAME…]`
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runAction } from '../../src/front-ends/action/program.ts';
import { startActionProcess } from '../../src/front-ends/action/start.ts';
import { startVirtualTime, type VirtualEnvironment } from '../sandbox/virtual/index.ts';
import { BENCH_PROVIDERS, type BenchProvider } from './sources/providers.ts';
import {
  PROVIDER_BENCH_PLAN,
  PROVIDER_BENCH_RPS,
  type ProviderReleaseResult,
  runProviderBenchRelease,
} from './sources/release.ts';

const SEEDS = [1, 2, 3];

interface TestFileReport {
  readonly name: string;
  readonly assertionResults: readonly { readonly fullName: string; readonly status: string }[];
}

const runConformanceTests = (ways: readonly BenchProvider[]): readonly TestFileReport[] => {
  const folder = mkdtempSync(join(tmpdir(), 'canary-sources-'));
  const file = join(folder, 'tests.json');
  const paths = new Set(ways.map(({ tests: [path] }) => path));
  spawnSync('vitest', ['run', '--reporter=json', `--outputFile=${file}`, ...paths], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const { testResults } = JSON.parse(readFileSync(file, 'utf8')) as { readonly testResults: readonly TestFileReport[] };
  rmSync(folder, { recursive: true });
  return testResults;
};

const FAILURE_MARKER = 'WRONG';

const formatConformanceResult = (
  { tests: [path, title = ''] }: BenchProvider,
  files: readonly TestFileReport[],
): string => {
  const assertions = files
    .filter(({ name }) => name.includes(path))
    .flatMap(({ assertionResults }) => assertionResults)
    .filter(({ fullName }) => fullName.includes(title));
  const passedCount = assertions.filter(({ status }) => status === 'passed').length;
  return `${passedCount}/${assertions.length}${passedCount > 0 && passedCount === assertions.length ? '' : ` ${FAILURE_MARKER}`}`;
};

const measureProvider = async (virtual: VirtualEnvironment, { open }: BenchProvider): Promise<readonly string[]> => {
  if (typeof open === 'string') return [open, '', '', ''];
  const runRelease = async (percent: number, seed: number): Promise<ProviderReleaseResult> => {
    await virtual.restart(seed);
    return virtual.during(() => runProviderBenchRelease(open, percent, seed));
  };
  const measureHarm = async (percent: number): Promise<string> => {
    const releases: ProviderReleaseResult[] = [];
    for (const seed of SEEDS) releases.push(await runRelease(percent, seed));
    const missed = releases.find(({ end }) => end !== 'rolled-back metric-failed');
    return missed === undefined
      ? (releases.reduce((sum, { harmed }) => sum + harmed, 0) / releases.length).toFixed(0)
      : `${FAILURE_MARKER}: ${missed.end}`;
  };
  const { end, minutes, requests } = await runRelease(0, 1);
  return [
    (requests / minutes).toFixed(1),
    await measureHarm(5),
    await measureHarm(50),
    end === 'promoted completed' ? `${minutes.toFixed(1)} min` : `${FAILURE_MARKER}: ${end}`,
  ];
};

const printTableRow = (cells: readonly string[]): number => writeSync(1, `| ${cells.join(' | ')} |\n`);

const nameFilters = process.argv.slice(2);
const providers = BENCH_PROVIDERS.filter(
  ({ name }) => nameFilters.length === 0 || nameFilters.some((part) => name.includes(part)),
);
if (providers.length === 0)
  throw new Error(`unknown metrics provider (known: ${BENCH_PROVIDERS.map(({ name }) => name).join(', ')})`);
const files = runConformanceTests(providers);
const virtual = await startVirtualTime(() => runAction(startActionProcess()));
writeSync(
  1,
  `${PROVIDER_BENCH_RPS} requests/s, weights ${PROVIDER_BENCH_PLAN.weights} for ${PROVIDER_BENCH_PLAN.interval} each; harm: failed requests of users, mean of ${SEEDS.length} releases\n\n`,
);
const header = [
  'Source',
  'Conformance',
  'Tested on',
  'Age of trusted data',
  'Requests a minute',
  'Failed at 5% errors',
  'Failed at 50%',
  'Good release',
];
printTableRow(header);
printTableRow(header.map(() => '-'));
let hasPassed = true;
for (const provider of providers) {
  const cells = [
    provider.name,
    formatConformanceResult(provider, files),
    provider.triedOn,
    provider.age,
    ...(await measureProvider(virtual, provider)),
  ];
  hasPassed &&= !cells.some((cell) => cell.includes(FAILURE_MARKER));
  printTableRow(cells);
}
process.exit(hasPassed ? 0 : 1);
