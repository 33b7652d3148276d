import type { Concern } from '../base/model/concern.ts';
import type { Rollout } from '../base/model/rollout.ts';
import { describeOutOfService, type PlannedWholeRelease } from '../base/model/whole-release.ts';
import { findWhyNotAnalysed } from '../core/rollout/status.ts';
import { describeBrokenStable, wasStableBroken } from './broken-stable.ts';
import { describeWeakGates } from './gates.ts';
import { type InlineText, inlineText, joinInline, toPlainText } from './inline.ts';
import { countSkippedSteps } from './subject.ts';

/** Quiet logs do not show that the canary had any requests. */
export const formatLogsOnlySuffix = ({ plan }: Rollout): string =>
  plan.metrics.length === 0 && plan.load === undefined ? ' · no request metrics, only logs' : '';

const CONCERN_TEXTS: Readonly<Record<Exclude<Concern['kind'], 'stable-broken'>, string>> = {
  'route-vanished': 'a route lost its traffic',
  'weak-evidence': 'too little evidence to rule out errors',
  'late-errors': 'errors rose after stable was updated',
  'stable-slow': 'the updated stable was slow',
};

export const formatWarningsSuffix = (clauses: readonly InlineText[]): InlineText => {
  const distinct = [...new Map(clauses.map((clause) => [toPlainText(clause), clause])).values()];
  return distinct.length === 0 ? inlineText`` : inlineText` · ⚠️ ${joinInline(distinct, '; ')}`;
};

export const formatConcernsSuffix = (members: readonly Rollout[]): InlineText =>
  formatWarningsSuffix(
    members.flatMap((member) => [
      ...(member.analysis.concerns ?? [])
        .filter(({ kind }) => kind !== 'weak-evidence' || findWhyNotAnalysed(member) === null)
        .map(({ kind }) =>
          kind === 'stable-broken' ? describeBrokenStable(member) : inlineText`${CONCERN_TEXTS[kind]}`,
        ),
      ...describeWeakGates(member.plan, member),
    ]),
  );

/** After a rollback or a halt, only a weakness of the metric that caused it matters, and the harm to stable's users. */
export const formatFailedGateSuffix = (rollout: Rollout): InlineText => {
  const metrics = rollout.plan.metrics.filter(({ name }) => name === rollout.reason?.metric);
  const clauses = [...describeWeakGates({ ...rollout.plan, metrics }, rollout)];
  if (wasStableBroken(rollout)) clauses.push(describeBrokenStable(rollout));
  return formatWarningsSuffix(clauses);
};

export const formatSkippedStepsSuffix = (rollout: Rollout): string => {
  const count = countSkippedSteps(rollout);
  if (count === 0) return '';
  return count === 1 ? ' · 1 step was skipped' : ` · ${count} steps were skipped`;
};

export const formatOutOfServiceSuffix = (plan: PlannedWholeRelease | undefined): string => {
  const text = describeOutOfService(plan);
  return text === null ? '' : ` · ⚠️ after this release, ${text}`;
};
