import { createHash } from 'node:crypto';
import type { VirtualEnvironment } from '../sandbox/virtual/index.ts';
import { findInvariantViolations, type InvariantViolation } from './invariants/index.ts';
import { runSchedule } from './run-schedule.ts';
import type { Schedule } from './schedule.ts';
import type { RunRecord, ScheduleTrace } from './trace.ts';
import { getRunStatusOutput, listWeightChanges } from './trace-queries.ts';

/** The result of running a schedule, with the invariants that it violated. */
export interface ScheduleResult {
  readonly schedule: Schedule;
  readonly violations: readonly InvariantViolation[];
  /** A hash of the whole trace, which is always the same for the same schedule. */
  readonly hash: string;
  readonly ended: string;
  /** The timeline of events, followed by each run's log. */
  readonly lines: readonly string[];
}

const hashTrace = (trace: ScheduleTrace): string =>
  createHash('sha256')
    .update(JSON.stringify({ ...trace, moments: [...trace.moments] }))
    .digest('hex')
    .slice(0, 12);

const describeRunOutcome = (run: RunRecord): string => {
  const interruption = run.interrupted === null ? '' : ` after a ${run.interrupted.how}`;
  return `${run.name} (${run.command}) ${getRunStatusOutput(run) || 'set no status'}${interruption}, ${run.outputs['reason-code'] ?? '-'}`;
};

const formatTimeline = (trace: ScheduleTrace): readonly string[] => {
  // Formats a time as the logs do, but with tenths of a second.
  const formatTime = (ms: number): string => new Date(ms).toISOString().slice(11, 21);
  const weightChanges = listWeightChanges(trace).map(({ at: when, to, byHand }) => ({
    when,
    text: `canary weight ${Math.round(to * 1000) / 10}%${byHand ? ', set externally' : ''}`,
  }));
  const events = trace.firedEvents.map(({ at: when, action }) => ({ when, text: JSON.stringify(action) }));
  const moments = [...trace.moments].map(([moment, when]) => ({ when, text: moment }));
  return [...moments, ...weightChanges, ...events]
    .sort((a, b) => a.when - b.when)
    .map(({ when, text }) => `${formatTime(when)}  ${text}`);
};

export const runAndCheckSchedule = async (virtual: VirtualEnvironment, schedule: Schedule): Promise<ScheduleResult> => {
  const trace = await runSchedule(virtual, schedule);
  const runs = [...trace.runs, ...trace.recoveryRuns];
  return {
    schedule,
    violations: findInvariantViolations(trace),
    hash: hashTrace(trace),
    ended: runs.map(describeRunOutcome).join('; '),
    lines: [
      ...formatTimeline(trace),
      ...runs.flatMap((run) => [`--- ${describeRunOutcome(run)} ${run.image}`, ...run.log.split('\n')]),
    ],
  };
};
