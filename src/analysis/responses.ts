// Both arms' responses by route and status, step by step, and evidence about any part of them.

import type { Evidence, StepResponses } from '../rollout/model/metric.ts';
import { addCounts, type Counts } from '../rollout/model/readings.ts';
import type { Rollout, Tally } from '../rollout/model/rollout.ts';
import { ALL_TRAFFIC } from '../util/units.ts';
import type { Pair } from './alignment.ts';
import { addTick, type EvidenceSettings, NO_EVIDENCE, oddsOf } from './evidence.ts';

/** The state must fit into a ConfigMap, whatever the number of steps. */
const MOST_STEPS = 10;

const MOST_PODS = 5;

const longest = (msByPod: Counts): Counts =>
  Object.fromEntries(
    Object.entries(msByPod)
      .sort(([, a], [, b]) => b - a)
      .slice(0, MOST_PODS),
  );

export const withResponses = (
  { plan }: Rollout,
  before: readonly StepResponses[],
  pairs: readonly Pair[],
): readonly StepResponses[] =>
  pairs.reduce((steps, { step, subject, reference, referenceRequests, msByPod }) => {
    const weight = (plan.steps[step]?.weight ?? 0) / ALL_TRAFFIC;
    if (reference === null || weight === 1) return steps;
    const own = steps.find((one) => one.step === step);
    const next = {
      step,
      msByPod: longest(addCounts([own?.msByPod ?? {}, msByPod])),
      canary: addCounts([own?.canary ?? {}, subject.counts]),
      stable: addCounts([own?.stable ?? {}, reference.counts]),
      due: (own?.due ?? 0) + (referenceRequests * weight) / (1 - weight),
    };
    return [...steps.filter((one) => one !== own), next].sort((a, b) => a.step - b.step).slice(-MOST_STEPS);
  }, before);

export interface Comparison {
  readonly odds: number;
  readonly canary: Tally;
  readonly stable: Tally;
}

/** The same test as for the error rate (evidence.ts), on what `tallyOf` takes of each arm. */
export const compareResponses = (
  steps: readonly StepResponses[],
  tallyOf: (counts: Counts) => Tally,
  { phi, tolerance }: Pick<EvidenceSettings, 'phi' | 'tolerance'>,
): Comparison => {
  const settings: EvidenceSettings = { steps: 1, tolerance, phi, ceiling: null, floor: null };
  const evidence = steps.reduce<Evidence>(
    (sofar, { canary, stable }) =>
      addTick(sofar, { step: 0, subject: tallyOf(canary), reference: tallyOf(stable), frozen: null }, settings),
    NO_EVIDENCE,
  );
  return { odds: oddsOf(evidence, settings), canary: evidence.subject, stable: evidence.reference };
};
