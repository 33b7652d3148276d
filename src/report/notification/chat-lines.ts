// A chat message consists of the headline, at most two lines of facts, and a link to the report.

import { nextStep, nextStepAfter } from '../../findings/advice-by-reason.ts';
import type { FirstRelease } from '../../rollout/model/outcome.ts';
import type { Run } from '../../rollout/model/plan.ts';
import type { Rollout } from '../../rollout/model/rollout.ts';
import { formatRate } from '../../util/format.ts';
import { ways } from '../commands.ts';
import { haltedState } from '../halted.ts';
import { harmLine } from '../harm.ts';
import { code, type Inline, joined, link, prose, say } from '../inline.ts';
import { explainOutage } from '../outage.ts';
import { whatFailed } from '../rollback.ts';
import { wouldHaveLines } from '../sections.ts';
import { currentStep, isReturned, returnedTo, versions } from '../subject.ts';
import { armValue } from '../table.ts';

const MAX_METRICS_SHOWN = 3;

const withoutNullLines = (lines: readonly (Inline | null)[]): readonly Inline[] =>
  lines.filter((line) => line !== null);

const joinSentences = (parts: readonly (Inline | null)[]): Inline | null =>
  withoutNullLines(parts).length === 0 ? null : joined(withoutNullLines(parts), ' ');

/** Error rates cover the whole rollout. Other metrics show their values from the last step. */
const summariseMetricValues = (rollout: Rollout): Inline | null => {
  const metricTexts = (currentStep(rollout)?.metrics ?? [])
    .filter(({ canary }) => canary !== null)
    .slice(0, MAX_METRICS_SHOWN)
    .map((metric) => {
      const kind = rollout.plan.metrics.find(({ name }) => name === metric.name)?.kind;
      const total = rollout.metrics.find(({ name }) => name === metric.name)?.total;
      const [canary = '', stable = ''] = (['canary', 'stable'] as const).map((version) =>
        kind === 'counted' && total !== undefined && total[version].requests > 0
          ? formatRate(total[version].failures, total[version].requests)
          : armValue(metric, version),
      );
      return say`${code(metric.name)}${kind === 'latency' ? ' (slow requests)' : ''}: canary ${canary}, stable ${stable}`;
    });
  return metricTexts.length === 0 ? null : joined(metricTexts, ' · ');
};

const formatAdviceSentence = (text: string | null): Inline | null => (text === null ? null : say`${prose(text)}.`);

const buildRollbackChatLines = (rollout: Rollout): readonly (Inline | null)[] => {
  const { reason, phase, plan, metrics } = rollout;
  // While the rollback is in progress, the headline already shows where the traffic is.
  if (phase !== 'rolled-back') return [whatFailed(rollout)];
  const isFollowed = plan.engine !== undefined;
  const isCounted = !isFollowed || metrics.some(({ sampledAt }) => sampledAt !== null);
  const isTrafficBack = isFollowed
    ? reason?.code !== 'superseded'
    : isReturned(rollout) || rollout.traffic.firstAt === null;
  const traffic = explainOutage(rollout) ?? (isTrafficBack ? say`All traffic is on ${returnedTo(rollout)}.` : null);
  return [
    whatFailed(rollout) ?? formatAdviceSentence(reason && nextStepAfter(reason)),
    joinSentences([isCounted ? harmLine(rollout) : null, traffic]),
  ];
};

const buildStatusChatLines = (rollout: Rollout): readonly (Inline | null)[] => {
  const { phase, waits, plan, undoes } = rollout;
  if (phase === 'rolled-back' || phase === 'rolling-back' || undoes) return buildRollbackChatLines(rollout);
  if (phase === 'halted')
    return [
      plan.engine === undefined ? haltedState(rollout) : null,
      say`This rollout needs manual action. The report lists the steps.`,
    ];
  const isWaiting = phase === 'left' || waits.some(({ kind }) => kind === 'approval' || kind === 'paused');
  const resumeHint = isWaiting ? say`To continue, use ${ways(rollout, 'resume')}.` : null;
  return [wouldHaveLines(rollout)[0] ?? summariseMetricValues(rollout), resumeHint];
};

const appendReportLink = (parts: readonly Inline[], { id, url }: Run): Inline =>
  joined([...parts, ...(url === null ? [] : [link(`Report of run ${id}`, url)])], ' · ');

/**
 * Builds the chat lines below the headline. Pod logs are never included, so that they stay protected by the
 * repository's permissions.
 */
export const rolloutLines = (rollout: Rollout): readonly Inline[] => {
  const { target, run } = rollout.plan;
  const { from, to } = versions(rollout.plan);
  const subject = [code(`${target.namespace}/${target.deployment}`), say`${from} → ${to}`];
  return [...withoutNullLines(buildStatusChatLines(rollout)), appendReportLink(subject, run)];
};

export const firstReleaseLines = ({ status, subject, reason }: FirstRelease, run: Run): readonly Inline[] =>
  withoutNullLines([
    status === 'promoted' ? null : formatAdviceSentence(nextStep(reason.code)),
    appendReportLink([code(`${subject.namespace}/${subject.deployment}`), ...subject.images.map(code)], run),
  ]);
