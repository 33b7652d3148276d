import { join } from 'node:path';
import type { ScheduleResult } from './check-schedule.ts';
import { DEFECTS, type Defect } from './defects.ts';
import { describeSchedule } from './describe-schedule.ts';
import { drawSchedule } from './draw.ts';
import { EXPLORE_HELP, type ExploreOptions, parseExploreOptions } from './options.ts';
import { plantDefect } from './plant.ts';
import type { Schedule } from './schedule.ts';
import { shrinkSchedule } from './shrink.ts';
import { type ExploreWorker, runOnWorkers } from './workers.ts';

const PROGRAM_PATH = join(import.meta.dirname, '../../src/front-ends/action/program.ts');
/** The maximum number of releases that are run to shrink one schedule. */
const MAX_SHRINK_ATTEMPTS = 40;
const LOG_LINES = 25;

const printLines = (...lines: readonly string[]): void => void process.stdout.write(`${lines.join('\n')}\n`);

/** Few seeds draw a second service, so a search that needs one skips the others. */
const listSeeds = (from: number, count: number, needsSecondService: boolean): readonly number[] => {
  const seeds: number[] = [];
  for (let seed = from; seeds.length < count; seed += 1)
    if (!needsSecondService || drawSchedule(seed).shape.hasSecondService) seeds.push(seed);
  return seeds;
};

const formatViolations = ({ violations }: ScheduleResult): readonly string[] =>
  violations.map(({ description, observed }) => `  ✗ ${description}: ${observed}`);

const formatShrunkFinding = (
  { schedule }: ScheduleResult,
  shortest: ScheduleResult,
  description: string,
): readonly string[] => [
  `\n✗ seed ${schedule.seed}: ${description}`,
  `  observed: ${shortest.violations.find((violation) => violation.description === description)?.observed}`,
  '  shortest schedule that violates the invariant:',
  ...describeSchedule(shortest.schedule).map((line) => `    ${line}`),
  `  outcomes: ${shortest.ended}`,
  '  end of the log:',
  ...shortest.lines.slice(-LOG_LINES).map((line) => `    ${line}`),
  `  to replay this schedule: npm run explore -- --schedule '${JSON.stringify(shortest.schedule)}'`,
  `  to replay the original: npm run explore -- --seed ${schedule.seed}`,
];

/** Runs many random releases, and reports each violated invariant once. */
const exploreSeeds = async ({ from, count, several, each, workers }: ExploreOptions): Promise<number> => {
  const seeds = listSeeds(from, count ?? 80, several);
  const violationCounts = new Map<string, number>();
  await runOnWorkers(workers, seeds, async (worker, seed) => {
    const runSchedule = (schedule: Schedule): Promise<ScheduleResult> => worker.ask({ source: PROGRAM_PATH, schedule });
    const result = await runSchedule(drawSchedule(seed));
    if (each) printLines(`${seed} ${result.hash} ${result.ended}`);
    for (const { description } of result.violations) {
      const before = violationCounts.get(description) ?? 0;
      violationCounts.set(description, before + 1);
      if (before === 0)
        printLines(
          ...formatShrunkFinding(
            result,
            await shrinkSchedule(runSchedule, result, description, MAX_SHRINK_ATTEMPTS),
            description,
          ),
        );
    }
  });
  printLines('', `${seeds.length} releases from seed ${from}: ${violationCounts.size} invariants violated`);
  printLines(...[...violationCounts].map(([description, times]) => `  ${description}: violated in ${times} releases`));
  return violationCounts.size === 0 ? 0 : 1;
};

/** Runs one schedule, and prints its timeline, logs and violations. */
const printScheduleRun = async (schedule: Schedule): Promise<number> => {
  const state = { isKept: false };
  await runOnWorkers(1, [schedule], async (worker) => {
    const result = await worker.ask({ source: PROGRAM_PATH, schedule });
    state.isKept = result.violations.length === 0;
    printLines(
      ...describeSchedule(schedule),
      '',
      ...result.lines,
      '',
      `hash ${result.hash}`,
      ...formatViolations(result),
    );
  });
  return state.isKept ? 0 : 1;
};

interface DefectDetection {
  readonly after: number;
  readonly description: string;
}

/** Returns the first release in which the defect violates an invariant, or null if there is none. */
const searchSeedsForDefect = async (
  worker: ExploreWorker,
  defect: Defect,
  seeds: readonly number[],
): Promise<DefectDetection | null> => {
  const { source, uproot } = plantDefect(defect);
  try {
    for (const [index, seed] of seeds.entries()) {
      const schedule = drawSchedule(seed);
      const { violations } = await worker.ask({ source, schedule });
      if (violations.length === 0) continue;
      // A violation that also occurs without the defect does not count as detecting it.
      const baseline = await worker.ask({ source: PROGRAM_PATH, schedule });
      const newViolation = violations.find(
        ({ description }) => !baseline.violations.some((violation) => violation.description === description),
      );
      if (newViolation !== undefined) return { after: index + 1, description: newViolation.description };
    }
    return null;
  } finally {
    uproot();
  }
};

/** Checks that the invariants are strong enough. Each planted defect must violate one of them. */
const verifyDefectsAreDetected = async ({ from, count, only, workers }: ExploreOptions): Promise<number> => {
  const releaseCount = count ?? 200;
  const selectedDefects = DEFECTS.filter(({ name }) => name.includes(only));
  const missed: string[] = [];
  printLines('| defect | file | releases until found | violated invariant |', '| :- | :- | -: | :- |');
  await runOnWorkers(workers, selectedDefects, async (worker, defect) => {
    const seeds = listSeeds(from, releaseCount, defect.needsSecondService === true);
    const detection = await searchSeedsForDefect(worker, defect, seeds);
    if (detection === null) missed.push(defect.name);
    printLines(
      `| ${defect.name} | ${defect.file} | ${detection?.after ?? '–'} | ${detection?.description ?? 'not found'} |`,
    );
  });
  printLines(
    '',
    `${selectedDefects.length - missed.length} of ${selectedDefects.length} planted defects found within ${releaseCount} releases each`,
  );
  return missed.length === 0 ? 0 : 1;
};

const runExploreCommand = async (options: ExploreOptions): Promise<number> => {
  if (options.help) {
    printLines(EXPLORE_HELP);
    return 0;
  }
  if (options.defects) return verifyDefectsAreDetected(options);
  if (options.schedule !== null) return printScheduleRun(JSON.parse(options.schedule) as Schedule);
  return options.seed === null ? exploreSeeds(options) : printScheduleRun(drawSchedule(options.seed));
};

/** An invalid argument is a usage error, so this prints the help text instead of a stack trace. */
const parseCommandLine = (): ExploreOptions | null => {
  try {
    return parseExploreOptions(process.argv.slice(2));
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n\n${EXPLORE_HELP}`);
    return null;
  }
};

const options = parseCommandLine();
process.exitCode = options === null ? 2 : await runExploreCommand(options);
