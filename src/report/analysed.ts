// Whether a run analysed its new version, or why not. The outputs, headline, annotation and commit status all use this.

import { listMembers } from '../base/model/group.ts';
import { NOT_ANALYSED_TEXTS, type NotAnalysedCause } from '../base/model/not-analysed.ts';
import { isPromotedOrPassed, type RunOutcome } from '../base/model/outcome.ts';
import { findWhyNotAnalysed } from '../core/rollout/status.ts';
import { formatTruncatedNameList } from './numbers.ts';
import type { ReportSubject } from './subject.ts';

/** Returns null if every named Deployment that changes had a canary, and each was analysed. */
export const findWhyRunWasNotAnalysed = (outcome: RunOutcome): NotAnalysedCause | null => {
  switch (outcome.kind) {
    case 'finished': {
      const [cause = null] = listMembers(outcome.rollout).flatMap((member) => findWhyNotAnalysed(member) ?? []);
      return cause ?? (outcome.rollout.plan.target.wholeRelease?.newDeployments ? 'first-release' : null);
    }
    case 'first-release': {
      const { wholeRelease: plan, noCanaryCause } = outcome;
      return (
        noCanaryCause ??
        (plan === undefined || plan.isFirst || plan.newDeployments ? 'first-release' : 'pods-unchanged')
      );
    }
    case 'unchanged':
      return outcome.noCanaryCause ?? 'pods-unchanged';
    default:
      return 'no-rollout';
  }
};

/** A rollout that waits at `until: promotion` is followed by the user's own deploy step. */
const letsVersionThrough = (outcome: RunOutcome): boolean => {
  if (outcome.kind === 'first-release') return isPromotedOrPassed(outcome.status);
  if (outcome.kind !== 'finished') return outcome.kind === 'unchanged';
  const { phase, promotion } = outcome.rollout;
  return isPromotedOrPassed(phase) || (phase === 'left' && promotion.committedAt !== null);
};

/** Lists the Deployments that change unanalysed beside others. A worker counts only if no canary tested its code. */
const listUnanalysedDeployments = (outcome: RunOutcome): readonly string[] => {
  if (outcome.kind === 'first-release') {
    const { newDeployments = [], untested = [], isFirst } = outcome.wholeRelease ?? {};
    return isFirst || outcome.noCanaryCause ? [] : [...newDeployments, ...untested.map(({ name }) => name)];
  }
  if (outcome.kind !== 'finished') return [];
  const members = listMembers(outcome.rollout);
  const names = members.filter(findWhyNotAnalysed).map(({ plan }) => plan.target.deployment);
  const { newDeployments = [], untestedServices = [] } = outcome.rollout.plan.target.wholeRelease ?? {};
  return names.length === members.length ? [] : [...names, ...newDeployments, ...untestedServices];
};

/** Says which changed pods a green run lets through without analysis, or why. Returns null if it lets none through. */
export const describeMissingAnalysis = (subject: ReportSubject): string | null => {
  // The last progress report of a rollout already has its end, and a chat message is not edited after it.
  if (subject.kind === 'running') return describeMissingAnalysis({ kind: 'finished', rollout: subject.rollout });
  if (!letsVersionThrough(subject)) return null;
  const names = listUnanalysedDeployments(subject);
  if (names.length > 0) return `not analysed: ${formatTruncatedNameList(names)}`;
  const cause = findWhyRunWasNotAnalysed(subject);
  return cause === null || cause === 'pods-unchanged' ? null : `not analysed: ${NOT_ANALYSED_TEXTS[cause]}`;
};
