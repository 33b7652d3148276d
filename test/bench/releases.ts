// Runs whole releases of the realistic application (test/sandbox/app/) in virtual time, and prints each scenario's
// outcome and harm.
import { execFileSync, fork } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { markdownTable } from 'markdown-table';
import type { Scenario } from '../sandbox/app/scenario.ts';
import { APP_SCENARIOS, EXPORTER_SCENARIOS } from '../sandbox/app/scenarios.ts';
import type { BenchReleaseOutcome, BenchReleaseTask } from './releases/worker.ts';

const ROOT = join(import.meta.dirname, '../..');
const CACHE_FOLDER = join(ROOT, '.cache/releases');

const { values: options } = parseArgs({
  options: {
    /** A commit to compare with, such as 8f64e29. */
    before: { type: 'string' },
    /** A regular expression that selects scenarios by name. */
    only: { type: 'string', default: '' },
    /** Runs only the scenarios that must be promoted. */
    good: { type: 'boolean', default: false },
    seeds: { type: 'string', default: '10' },
    /** Lets a long run be split, or use only seeds that the analysis was not tuned on. */
    'first-seed': { type: 'string', default: '1' },
    /** Runs the same faults with other exporters, instead of the main scenarios. */
    variants: { type: 'boolean', default: false },
    jobs: { type: 'string', default: String(availableParallelism()) },
  },
});

/**
 * Extracts a commit's `src/` into a folder below this checkout, so that its imports resolve to the installed
 * dependencies.
 */
const extractSourceAtCommit = (commit: string): string => {
  const folder = join(CACHE_FOLDER, `source-${commit.replaceAll(/\W/g, '-')}`);
  mkdirSync(folder, { recursive: true });
  const archive = execFileSync('git', ['archive', commit, 'src'], { cwd: ROOT, maxBuffer: 2 ** 28 });
  execFileSync('tar', ['-x', '-C', folder], { input: archive });
  return join(folder, 'src');
};

/** A release is deterministic, so its outcome is cached under a hash of the action, the application and the audit. */
const createCacheFolder = (source: string): string => {
  const hash = createHash('sha256');
  for (const folder of [source, join(ROOT, 'test/sandbox/app'), join(ROOT, 'test/audit')])
    for (const file of readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort())
      if (file.endsWith('.ts')) hash.update(readFileSync(join(folder, file)));
  const cache = join(CACHE_FOLDER, hash.digest('hex').slice(0, 12));
  mkdirSync(cache, { recursive: true });
  return cache;
};

const runUncachedReleases = async (
  source: string,
  tasks: readonly BenchReleaseTask[],
): Promise<readonly BenchReleaseOutcome[]> => {
  const cache = createCacheFolder(source);
  const getCachePath = ({ scenario, seed }: BenchReleaseTask): string =>
    join(cache, `${scenario.replace('/', '.')}.${seed}`);
  const queue = tasks.filter((task) => !existsSync(`${getCachePath(task)}.json`));
  process.stderr.write(`${queue.length} releases to run; job summaries are kept in ${cache}\n`);
  const runWorker = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const worker = fork(join(import.meta.dirname, 'releases/worker.ts'), [source]);
      worker.on('exit', (code) => (code === 0 ? resolve() : reject(new Error(`a worker exited with ${code}`))));
      worker.on('message', (outcome: BenchReleaseOutcome | null) => {
        if (outcome !== null) writeFileSync(`${getCachePath(outcome)}.md`, outcome.summary);
        if (outcome !== null)
          writeFileSync(`${getCachePath(outcome)}.json`, JSON.stringify({ ...outcome, summary: '' }));
        const task = queue.shift();
        if (task === undefined) worker.disconnect();
        else worker.send(task);
      });
    });
  await Promise.all(Array.from({ length: Math.min(Number(options.jobs), queue.length) }, runWorker));
  return tasks.map((task) => ({
    ...(JSON.parse(readFileSync(`${getCachePath(task)}.json`, 'utf8')) as BenchReleaseOutcome),
    summary: readFileSync(`${getCachePath(task)}.md`, 'utf8'),
  }));
};

const formatMedian = (numbers: readonly number[]): string => {
  const sorted = numbers.toSorted((a, b) => a - b);
  return String(Math.round(((sorted[(sorted.length - 1) >> 1] ?? 0) + (sorted[sorted.length >> 1] ?? 0)) / 2));
};

/** Formats outcomes as in `8 rolled-back at 5-20%, 2 promoted`. */
const formatStatusCounts = (outcomes: readonly BenchReleaseOutcome[]): string =>
  [...Map.groupBy(outcomes, ({ status }) => status)]
    .sort(([, a], [, b]) => b.length - a.length)
    .map(([status, group]) => {
      const weights = group.map(({ weight }) => weight);
      const range = [...new Set([Math.min(...weights), Math.max(...weights)])].join('-');
      return `${group.length} ${status}${status === 'rolled-back' ? ` at ${range}%` : ''}`;
    })
    .join(', ');

const buildScenarioCells = (
  { name, summaryPattern }: Scenario,
  allOutcomes: readonly BenchReleaseOutcome[],
): readonly string[] => {
  const outcomes = allOutcomes.filter(({ scenario }) => scenario === name);
  const reported = outcomes.filter(({ summary }) => summaryPattern?.test(summary));
  return [
    `${formatStatusCounts(outcomes)}${summaryPattern === undefined ? '' : `; ${reported.length} say why`}`,
    formatMedian(outcomes.map(({ harmed }) => harmed)),
    formatMedian(outcomes.map((outcome) => outcome.seconds)),
  ];
};

/** Counts the releases that fail the audit of harm, and lists their rows with one example each. */
const formatHarmFaults = (outcomes: readonly BenchReleaseOutcome[]): string => {
  const failed = outcomes.filter(({ harmFaults }) => harmFaults.length > 0);
  const failedRows = Map.groupBy(failed, ({ scenario }) => scenario);
  const lines = [`${failed.length} of ${outcomes.length} releases, in ${failedRows.size} rows, fail the audit of harm`];
  for (const [scenario, releases] of failedRows) {
    const failedSeeds = releases.map(({ seed }) => seed).join(', ');
    lines.push(`- ${scenario} (seeds ${failedSeeds}): ${releases[0]?.harmFaults[0]}`);
  }
  return lines.join('\n');
};

const scenarios = (options.variants ? EXPORTER_SCENARIOS : APP_SCENARIOS).filter(
  ({ name, expect }) => new RegExp(options.only).test(name) && (!options.good || expect === 'promoted'),
);
if (scenarios.length === 0)
  throw new Error(`--only: no scenario matches ${options.only}; see test/sandbox/app/scenarios.ts`);
const seeds = Array.from({ length: Number(options.seeds) }, (_, index) => Number(options['first-seed']) + index);
const tasks = seeds.flatMap((seed) => scenarios.map(({ name }) => ({ scenario: name, seed })));
const versions = [
  ...(options.before === undefined
    ? []
    : [[options.before, await runUncachedReleases(extractSourceAtCommit(options.before), tasks)] as const]),
  ['now', await runUncachedReleases(join(ROOT, 'src'), tasks)] as const,
];
const header = ['Scenario', 'Expected', ...versions.flatMap(([name]) => [name, 'Harmed', 'Seconds'])];
const rows = scenarios.map((scenario) => [
  scenario.name,
  scenario.expect,
  ...versions.flatMap(([, allOutcomes]) => buildScenarioCells(scenario, allOutcomes)),
]);
process.stdout.write(`${markdownTable([header, ...rows], { alignDelimiters: false })}\n`);
for (const [name, outcomes] of versions) {
  const getExpectedStatus = (outcome: BenchReleaseOutcome): string =>
    scenarios.find(({ name }) => name === outcome.scenario)?.expect ?? '';
  const decidable = outcomes.filter((outcome) => getExpectedStatus(outcome) !== 'limit');
  const asExpected = decidable.filter((outcome) => outcome.status === getExpectedStatus(outcome));
  process.stdout.write(
    `\n${name}: ${asExpected.length} of ${decidable.length} releases ended as expected, not counting known limits\n`,
  );
  const good = outcomes.filter((outcome) => getExpectedStatus(outcome) === 'promoted');
  const warned = good.filter(({ hasHeadlineWarning }) => hasHeadlineWarning);
  process.stdout.write(`${name}: ${warned.length} of ${good.length} good releases had a warning in the headline\n`);
  process.stdout.write(`${name}: ${formatHarmFaults(outcomes)}\n`);
}
