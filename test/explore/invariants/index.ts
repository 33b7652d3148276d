import { AUDIT_CHECKS } from '../../audit/index.ts';
import type { ScheduleTrace } from '../trace.ts';
import { ANALYSIS_INVARIANTS } from './analysis.ts';
import { COMMAND_INVARIANTS } from './commands.ts';
import { EARLY_EXPOSURE_INVARIANTS } from './early-exposure.ts';
import type { Invariant } from './invariant.ts';
import { LIFECYCLE_INVARIANTS } from './lifecycle.ts';
import { LOAD_INVARIANTS } from './load.ts';
import { OUTCOME_INVARIANTS } from './outcomes.ts';
import { REPORT_INVARIANTS } from './reports.ts';
import { STICKY_INVARIANTS } from './sticky.ts';
import { WEIGHT_INVARIANTS } from './weights.ts';
import { WHOLE_RELEASE_INVARIANTS } from './whole-release.ts';
import { LOCK_INVARIANTS } from './writers.ts';

const AUDIT_INVARIANTS = AUDIT_CHECKS.map(
  (check): Invariant => ({
    description: `the audit of ${check} finds no fault`,
    findViolation: ({ auditFaults }) => auditFaults.find((fault) => fault.check === check)?.text ?? null,
  }),
);

/** The invariants that are checked against every trace. */
export const INVARIANTS: readonly Invariant[] = [
  ...ANALYSIS_INVARIANTS,
  ...WEIGHT_INVARIANTS,
  ...EARLY_EXPOSURE_INVARIANTS,
  ...LOAD_INVARIANTS,
  ...STICKY_INVARIANTS,
  ...LOCK_INVARIANTS,
  ...COMMAND_INVARIANTS,
  ...LIFECYCLE_INVARIANTS,
  ...WHOLE_RELEASE_INVARIANTS,
  ...REPORT_INVARIANTS,
  ...OUTCOME_INVARIANTS,
  ...AUDIT_INVARIANTS,
];

export interface InvariantViolation {
  readonly description: string;
  readonly observed: string;
}

export const findInvariantViolations = (trace: ScheduleTrace): readonly InvariantViolation[] =>
  INVARIANTS.flatMap(({ description, findViolation }) => {
    const violation = findViolation(trace);
    return violation === null ? [] : [{ description, observed: violation }];
  });
