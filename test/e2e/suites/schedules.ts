import { type OpenEnvironment, runInParallelEnvironments } from '../faults/lanes.ts';
import { openSandboxEnvironment } from '../faults/sandbox-world.ts';
import { buildRandomFaultSchedule, describeFaultSchedule } from '../faults/schedule.ts';
import { openStackEnvironment } from '../faults/stack-world.ts';
import { formatFaultTableCell } from '../faults/table.ts';
import { formatTrialDiagnostics, listTrialProblems, runFaultTrial } from '../faults/trial.ts';
import type { FaultEnvironment } from '../faults/world.ts';
import type { SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';

/** If set, such as to `stack 7-3` or `sandbox 7-3`, only that fault schedule runs. */
const SCHEDULE_FILTER = process.env['CANARY_SCHEDULE'] ?? '';

interface ScheduleTarget {
  readonly name: 'stack' | 'sandbox';
  readonly full: number;
  readonly short: number;
  /**
   * The number of the first schedule. The stack and the sandbox use different ranges, so that they run different
   * schedules.
   */
  readonly first: number;
  /** The number of schedules that run at the same time. They spend most of their time waiting. */
  readonly lanes: number;
  open(context: SuiteContext, name: string): Promise<OpenEnvironment>;
}

const SCHEDULE_TARGETS: readonly ScheduleTarget[] = [
  {
    name: 'stack',
    full: 24,
    short: 2,
    first: 1,
    lanes: 8,
    open: (context, name) => openStackEnvironment(context, `schedule-${name}`),
  },
  { name: 'sandbox', full: 200, short: 4, first: 101, lanes: 10, open: () => openSandboxEnvironment(1) },
];

const listScheduleSeeds = ({ name, full, short, first }: ScheduleTarget, context: SuiteContext): readonly string[] => {
  if (SCHEDULE_FILTER !== '')
    return SCHEDULE_FILTER.startsWith(`${name} `) ? [SCHEDULE_FILTER.slice(name.length + 1)] : [];
  return Array.from({ length: context.full ? full : short }, (_, index) => `${context.seed}-${first + index}`);
};

const runFaultSchedule = async (
  context: SuiteContext,
  target: ScheduleTarget,
  environment: FaultEnvironment,
  seed: string,
): Promise<{ readonly isClean: boolean }> => {
  const { claims } = context;
  const schedule = buildRandomFaultSchedule(seed);
  // The tag includes the seed, because stable may already run the plain tag after the previous schedule.
  const trial = { ...schedule, tag: `${schedule.tag}-${seed}` };
  const result = await runFaultTrial(environment, trial);
  const problems = listTrialProblems(environment, result);
  const text = `${formatFaultTableCell(result)}: ${describeFaultSchedule(schedule)}`;
  claims.figure({ kind: 'requests', sent: result.sent, lost: result.lost });
  claims.claim(`${target.name} ${seed}`, problems.length === 0, problems.length === 0 ? text : [text, ...problems]);
  if (problems.length === 0) return { isClean: true };
  console.log(formatTrialDiagnostics(result));
  console.log(`      to run only this schedule: CANARY_SCHEDULE="${target.name} ${seed}" npm run e2e -- schedules`);
  return { isClean: false };
};

export const schedulesSuite: E2eSuite = {
  name: 'schedules',
  title: 'under random faults, cancels and kills, every rollout ends on a healthy version and leaves no objects behind',
  runsAlone: 'full',
  releases: 3,
  run: async (context) => {
    for (const target of SCHEDULE_TARGETS) {
      const seeds = listScheduleSeeds(target, context);
      const startedAt = Date.now();
      await runInParallelEnvironments(
        seeds,
        target.lanes,
        (name) => target.open(context, name),
        (environment, seed) => runFaultSchedule(context, target, environment, seed),
      );
      if (seeds.length > 0)
        context.claims.note(
          `${seeds.length} schedules on the ${target.name}`,
          `${Math.round((Date.now() - startedAt) / 1000)} s`,
        );
    }
  },
};
