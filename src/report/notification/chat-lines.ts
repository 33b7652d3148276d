// A chat message is the headline, at most two lines of facts, and a link to the report.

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

const MOST_METRICS = 3;

const present = (lines: readonly (Inline | null)[]): readonly Inline[] => lines.filter((line) => line !== null);

const sentences = (parts: readonly (Inline | null)[]): Inline | null =>
  present(parts).length === 0 ? null : joined(present(parts), ' ');

/** Error rates are those of the whole rollout, other values those of the last step. */
const metricsLine = (rollout: Rollout): Inline | null => {
  const shown = (currentStep(rollout)?.metrics ?? [])
    .filter(({ canary }) => canary !== null)
    .slice(0, MOST_METRICS)
    .map((metric) => {
      const kind = rollout.plan.metrics.find(({ name }) => name === metric.name)?.kind;
      const total = rollout.metrics.find(({ name }) => name === metric.name)?.total;
      const [canary = '', stable = ''] = (['canary', 'stable'] as const).map((arm) =>
        kind === 'counted' && total !== undefined && total[arm].requests > 0
          ? formatRate(total[arm].failures, total[arm].requests)
          : armValue(metric, arm),
      );
      return say`${code(metric.name)}${kind === 'latency' ? ' (slow requests)' : ''}: canary ${canary}, stable ${stable}`;
    });
  return shown.length === 0 ? null : joined(shown, ' · ');
};

const advice = (text: string | null): Inline | null => (text === null ? null : say`${prose(text)}.`);

const rollbackLines = (rollout: Rollout): readonly (Inline | null)[] => {
  const { reason, phase, plan, metrics } = rollout;
  // While the rollback runs, the headline says where the traffic is.
  if (phase !== 'rolled-back') return [whatFailed(rollout)];
  const isFollowed = plan.engine !== undefined;
  const isCounted = !isFollowed || metrics.some(({ sampledAt }) => sampledAt !== null);
  const isBack = isFollowed ? reason?.code !== 'superseded' : isReturned(rollout) || rollout.traffic.firstAt === null;
  const traffic = explainOutage(rollout) ?? (isBack ? say`All traffic is on ${returnedTo(rollout)}.` : null);
  return [
    whatFailed(rollout) ?? advice(reason && nextStepAfter(reason)),
    sentences([isCounted ? harmLine(rollout) : null, traffic]),
  ];
};

const factLines = (rollout: Rollout): readonly (Inline | null)[] => {
  const { phase, waits, plan, undoes } = rollout;
  if (phase === 'rolled-back' || phase === 'rolling-back' || undoes) return rollbackLines(rollout);
  if (phase === 'halted')
    return [
      plan.engine === undefined ? haltedState(rollout) : null,
      say`This rollout needs manual action. The report lists the steps.`,
    ];
  const isWaiting = phase === 'left' || waits.some(({ kind }) => kind === 'approval' || kind === 'paused');
  const next = isWaiting ? say`To continue, use ${ways(rollout, 'resume')}.` : null;
  return [wouldHaveLines(rollout)[0] ?? metricsLine(rollout), next];
};

const linkLine = (parts: readonly Inline[], { id, url }: Run): Inline =>
  joined([...parts, ...(url === null ? [] : [link(`Report of run ${id}`, url)])], ' · ');

/** The lines below the headline. Pod logs are never among them: they stay behind the repository's permissions. */
export const rolloutLines = (rollout: Rollout): readonly Inline[] => {
  const { target, run } = rollout.plan;
  const { from, to } = versions(rollout.plan);
  const subject = [code(`${target.namespace}/${target.deployment}`), say`${from} → ${to}`];
  return [...present(factLines(rollout)), linkLine(subject, run)];
};

export const firstReleaseLines = ({ status, subject, reason }: FirstRelease, run: Run): readonly Inline[] =>
  present([
    status === 'promoted' ? null : advice(nextStep(reason.code)),
    linkLine([code(`${subject.namespace}/${subject.deployment}`), ...subject.images.map(code)], run),
  ]);
