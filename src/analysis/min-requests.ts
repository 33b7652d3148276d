// Whether a step has had enough requests to pass.

import type { Evidence } from '../rollout/model/evidence.ts';
import type { PlannedAnalysis } from '../rollout/model/plan.ts';
import type { MetricState, MetricVerdict } from '../rollout/model/rollout.ts';
import type { MetricSpec } from '../rollout/model/spec.ts';
import { formatCount, formatDuration } from '../util/format.ts';
import type { Arm } from '../util/units.ts';

export const called = (arm: 'stable' | 'canary'): string => (arm === 'canary' ? 'the canary' : 'stable');

interface Counted {
  readonly spec: Pick<MetricSpec, 'kind'>;
  readonly state: Pick<MetricState, 'step'>;
  readonly evidence: Evidence;
  readonly isQuiet?: boolean;
}

interface Step {
  readonly judgement: PlannedAnalysis;
  readonly subject: Arm;
  readonly step?: number;
  readonly isLast: boolean;
}

const pending = (explanation: string): MetricVerdict => ({ kind: 'pending', odds: null, explanation });

/** A step needs requests of both arms that were compared. */
const lackInStep = ({ state, evidence }: Counted, { subject, judgement, step }: Step): string | null => {
  const { minRequests, ignoreFirstMs } = judgement;
  const reference = called(subject === 'canary' ? 'stable' : 'canary');
  const had = state.step[subject].requests;
  const needed = (some: number): string =>
    `${called(subject)} had ${formatCount(some)} of the ${formatCount(minRequests)} requests that a step needs`;
  if (had < minRequests) return needed(had);
  if (evidence.reference.requests === 0) return `${reference} had no requests to compare with`;
  const current = step === undefined ? evidence.starts.at(-1) : evidence.starts.find((start) => start.step === step);
  const analysed = current?.subject.requests ?? 0;
  if (analysed >= minRequests) return null;
  if (ignoreFirstMs > 0)
    return `${needed(analysed)}, not counting the first ${formatDuration(ignoreFirstMs)} of each pod`;
  const some = analysed === 0 ? 'none' : `only ${formatCount(analysed)}`;
  return `${some} of the ${formatCount(had)} requests that ${called(subject)} had in this step could be compared with ${reference} yet`;
};

/** From this share of failures on, a few requests are no pass, although they are too few for a rollback. */
const FAILS_ALL = 0.9;

const lackInRollout = ({ spec, state, evidence }: Counted, { judgement: { minRequests } }: Step): string | null => {
  const { subject, reference } = evidence;
  if (subject.requests === 0 && reference.requests === 0 && state.step.canary.requests === 0)
    return 'neither version had a user request';
  if (subject.requests < minRequests || reference.requests === 0)
    return `only ${formatCount(subject.requests)} user requests of the canary could be compared with stable in the whole rollout, of the ${formatCount(minRequests)} that it needs`;
  const failsAll = subject.failures >= FAILS_ALL * subject.requests && 2 * reference.failures < reference.requests;
  return spec.kind === 'counted' && failsAll
    ? `the canary failed ${formatCount(subject.failures)} of ${formatCount(subject.requests)} requests, and stable had too few to compare with`
    : null;
};

/** The verdict of a step without enough requests; null: it has them. */
export const lackOfRequests = (counted: Counted, step: Step): MetricVerdict | null => {
  const lack = lackInStep(counted, step);
  if (lack === null) return null;
  if (counted.isQuiet !== true) return pending(lack);
  if (step.isLast) {
    const total = lackInRollout(counted, step);
    return total === null ? null : pending(total);
  }
  const had = formatCount(counted.state.step.canary.requests);
  const explanation = `too little traffic for this step: the canary had ${had} requests. The rollout as a whole needs ${formatCount(step.judgement.minRequests)}`;
  return { kind: 'ignored', odds: null, explanation };
};
