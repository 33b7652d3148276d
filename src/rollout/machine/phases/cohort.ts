import { countsCohort } from '../../model/cohort.ts';
import { cohortText } from '../../model/cohort-text.ts';
import type { Rollout } from '../../model/rollout.ts';
import { weightOnly } from '../../model/traffic.ts';
import { type StageRule, stage, unverified } from './rule.ts';

/** The first may still have requests that were under way when the rule went. */
const SCRAPES = 2;

/** Cohort requests that the provider has not reported yet would count as evidence for the first weight. */
const unreported = ({ plan, metrics }: Rollout): string | null => {
  const late = metrics.find(
    ({ name, total, shareScrapes, unshared, noDataSince }) =>
      total.canary.requests > 0 &&
      shareScrapes + unshared.scrapes < SCRAPES &&
      // The next step waits for data that is missing.
      noDataSince === null &&
      plan.metrics.some((spec) => spec.name === name && spec.kind !== 'measured' && !spec.dryRun),
  );
  return late === undefined ? null : `${late.name} to report the last requests of the cohort`;
};

/** Between the cohort's step and the first weight: its rule goes, and the canary has nobody. */
export const endCohort: StageRule = stage('end-cohort', 'weight-not-confirmed', {
  applies: (rollout) => countsCohort(rollout) && rollout.step === rollout.steps.length,
  wants: () => weightOnly(0),
  intent: ({ traffic }) => ({ kind: 'traffic', want: traffic.wanted }),
  waitingFor: (rollout, now) => {
    const isPatient = now - (rollout.stage.verifiedAt ?? now) < rollout.plan.timings.noDataMs;
    return unverified(rollout, now) ?? (isPatient ? unreported(rollout) : null);
  },
  deadlineMs: ({ timings }) => timings.verifyMs + timings.noDataMs,
});

/** A header that is misspelt, or dropped by a proxy in front, would look like a cohort that met no trouble. */
export const withUnseenCohort = (rollout: Rollout): Rollout => {
  const { plan, metrics, stage, warnings } = rollout;
  const counted = metrics.filter(({ streams }) => streams.length > 0);
  const isUnseen = counted.length > 0 && counted.every(({ total }) => total.canary.requests === 0);
  if (stage.name !== 'end-cohort' || !isUnseen || plan.target.preview === undefined) return rollout;
  const text = `The canary received no request with ${cohortText(plan.target.preview.cohort)}, so the \`match\` step tested nothing. Check that requests reach the router with exactly that value`;
  return { ...rollout, warnings: [...warnings, text] };
};
