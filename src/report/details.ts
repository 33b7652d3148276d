// The folded sections of a report, and its warnings.

import { markdownTable } from 'markdown-table';
import { calibrationOf, type EvidenceSpec } from '../analysis/verdict.ts';
import { withRuleId } from '../findings/finding.ts';
import { refText } from '../kube/objects/objects.ts';
import { previewObjects } from '../kube/objects/preview-objects.ts';
import type { Entry } from '../rollout/model/journal.ts';
import type { PodNote } from '../rollout/model/outcome.ts';
import type { PlannedAnalysis } from '../rollout/model/plan.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import type { MetricSpec } from '../rollout/model/spec.ts';
import { kindOf } from '../rollout/model/workload-kind.ts';
import { formatDuration, formatNumber, formatRatio, formatWeight } from '../util/format.ts';
import { consoleLines } from './console.ts';
import { type Section, section } from './document.ts';
import { cut, markdownFence } from './escape.ts';
import { code, type Inline, joined, prose, say, toMarkdown } from './inline.ts';
import { clockTime, instant } from './numbers.ts';
import { directScrapeLine } from './pod-diagnostics.ts';
import { isPromql, queryBlocks } from './queries.ts';
import { adviceBlock } from './rejected.ts';
import { routeNames, VERIFICATION_LEVELS } from './subject.ts';

const POD_LIMIT = 10;
const POD_LINES = 20;
const WARNING_LIMIT = 20;

/** `withLines`: the user allowed the pods' output here; else only their state is reported. */
export const podSection = (pods: readonly PodNote[], withLines: boolean, whose = 'Canary pod'): Section | null => {
  const shown = pods.slice(0, POD_LIMIT).flatMap((pod) => {
    const lines = pod.lines.slice(-POD_LINES).map((line) => cut(line, 1_000));
    const title = toMarkdown(
      say`${code(pod.pod)} (${pod.state})${withLines && lines.length > 0 ? ', last lines:' : ''}`,
    );
    return withLines && lines.length > 0 ? [title, markdownFence(lines.join('\n'))] : [title];
  });
  const more = pods.length > POD_LIMIT ? `and ${pods.length - POD_LIMIT} more pods` : null;
  return section(say`${whose} ${withLines ? 'logs' : 'status'}`, [...shown, more]);
};

/** A warning is one line. Any further lines are a snippet to paste, as `warningText` writes it. */
export const warningSection = (warnings: readonly string[]): Section | null => {
  const shown = warnings.slice(0, WARNING_LIMIT).flatMap((warning) => {
    const [text = '', ...snippet] = warning.trim().split('\n');
    return [`⚠️ ${toMarkdown(prose(text))}`, ...(snippet.length === 0 ? [] : [adviceBlock(snippet.join('\n'))])];
  });
  const more = warnings.length > WARNING_LIMIT ? `and ${warnings.length - WARNING_LIMIT} more warnings` : null;
  return section(null, [...shown, more]);
};

/** Pre-flight findings that are only information. */
export const savedNotesSection = ({ findings = [] }: Rollout): Section | null =>
  section(
    say`Notes`,
    findings
      .filter((one) => 'severity' in one && one.severity === 'note')
      .map(({ message, rule }) => toMarkdown(prose(withRuleId(message, rule)))),
  );

/** Router, times of every step, and of every metric the query, the limits and what each step saw. */
export const decisionSection = (rollout: Rollout): Section | null => {
  const ahead = rollout.steps.length === 0 ? null : directScrapeLine(rollout.plan);
  return section(say`Analysis details`, [
    toMarkdown(routerLine(rollout)),
    rollout.steps.length === 0 ? null : timesTable(rollout),
    ahead === null ? null : toMarkdown(ahead),
    ...metricBlocks(rollout),
    toMarkdown(objectsLine(rollout)),
  ]);
};

export const metricBlocks = (rollout: Rollout): readonly (string | null)[] => {
  const { metrics, judgement, target } = rollout.plan;
  if (rollout.steps.length === 0) return [];
  return [
    metrics.some(isPromql) ? graphLine(rollout) : null,
    ...metrics.flatMap((spec) => [
      toMarkdown(metricTitle(spec, judgement)),
      ...queryBlocks(spec, target),
      evidenceList(rollout, spec),
    ]),
  ];
};

/** An instant query finds nothing once the canary is gone. */
const graphLine = ({ startedAt, finishedAt }: Rollout): string =>
  `To see the metrics, graph these queries in Prometheus from ${instant(startedAt, 0)}${finishedAt === null ? '' : ` to ${instant(finishedAt + 60_000, startedAt)}`}.`;

const routerLine = (rollout: Rollout): Inline => {
  const { target, abilities } = rollout.plan;
  const isSwitch = target.selectors !== undefined;
  const routes = joined((isSwitch ? target.routes.map(refText) : routeNames(target)).map(code), ', ');
  const split = abilities.unit === 'requests' ? 'splits requests' : 'splits by replica count';
  const unit = isSwitch ? 'switches new connections' : split;
  return say`Router ${code(target.router)} (${unit}) on ${routes}. Without traffic, a weight counts as applied once it is ${VERIFICATION_LEVELS[abilities.rung]}.`;
};

const timesTable = (rollout: Rollout): string => {
  const rows = rollout.steps.map((step) => [
    formatWeight(step.weight),
    clockTime(step.startedAt),
    step.verifiedAt === null ? '' : clockTime(step.verifiedAt),
    step.verification === null ? '' : VERIFICATION_LEVELS[step.verification],
    step.endedAt === null ? '' : clockTime(step.endedAt),
  ]);
  const align = ['r', 'l', 'l', 'l', 'l'];
  return markdownTable([['Weight', 'Started (UTC)', 'Verified', 'Verification', 'Ended'], ...rows], {
    align,
    alignDelimiters: false,
  });
};

const metricTitle = (spec: MetricSpec, judgement: PlannedAnalysis): Inline => {
  const dry = spec.dryRun || judgement.mode === 'dry-run' ? say` Dry run: it cannot trigger a rollback.` : say``;
  const noData = say`. Missing data: ${code(`on-no-data: ${spec.onNoData}`)}.`;
  if (spec.kind !== 'measured') return say`${evidenceTitle(spec, judgement)}${noData}${dry}`;
  const limits = [
    ...(spec.min === null ? [] : [`at least ${formatNumber(spec.min, spec.unit ?? '')}`]),
    ...(spec.max === null ? [] : [`at most ${formatNumber(spec.max, spec.unit ?? '')}`]),
    ...(spec.maxIncrease === null ? [] : [`at most ${formatNumber(spec.maxIncrease * 100, '%')} above stable`]),
    ...(spec.maxDecrease === undefined ? [] : [`at most ${formatNumber(spec.maxDecrease * 100, '%')} below stable`]),
  ].join(', ');
  const tolerated =
    spec.failedChecks === null
      ? `${spec.failureLimit} failed measurements tolerated`
      : `rolled back at failed check ${spec.failedChecks}`;
  return say`${code(spec.name)}: ${limits}, measured every ${formatDuration(spec.everyMs)}, ${tolerated}${noData}${dry}`;
};

/** What was fixed before the first request, and where it comes from. */
const evidenceTitle = (spec: EvidenceSpec, judgement: PlannedAnalysis): Inline => {
  const { phi, tolerance, bounds, history, learns } = calibrationOf(judgement, spec.name);
  const what =
    spec.kind === 'counted'
      ? "the canary's error rate is compared with stable's"
      : `the canary's share of requests slower than ${bounds.map((bound) => formatNumber(bound, spec.unit ?? '')).join(', ')} is compared with stable's`;
  const rolledBack = `Rollback threshold ${judgement.rollbackOdds}, tolerance ${tolerance}x`;
  const limits = [
    ...(spec.ceiling === null ? [] : [`ceiling ${formatRatio(spec.ceiling)}`]),
    ...(spec.floor === null ? [] : [`floor ${formatRatio(spec.floor)}`]),
  ].join(', ');
  const stable =
    history === null
      ? 'Stable had no history'
      : `In the ${formatDuration(history.ms)} before the rollout, stable served ${formatNumber(history.requestsPerSecond, 'requests/s')}, ${formatRatio(history.failureRatio)} of them ${spec.kind === 'counted' ? 'failed' : 'slower'}`;
  const overdispersion =
    phi < 1.05 ? '' : `. Its failures come in bursts, so each counts as 1/${Number(phi.toPrecision(2))}`;
  return say`${code(spec.name)}: ${what}. ${rolledBack}${limits === '' ? '' : `, ${limits}`}. ${stable}${overdispersion}${learns === true ? '. The burst size is estimated during the rollout' : ''}`;
};

const evidenceList = (rollout: Rollout, spec: MetricSpec): string | null => {
  const lines = rollout.steps.flatMap((step) => {
    const found = step.metrics.find(({ name }) => name === spec.name);
    if (found === undefined) return [];
    return [`- ${formatWeight(step.weight)}: ${toMarkdown(prose(found.explanation))}`];
  });
  return lines.length === 0 ? null : lines.join('\n');
};

const objectsLine = (rollout: Rollout): Inline => {
  const { target } = rollout.plan;
  const { canary, updatesStable } = kindOf(target);
  const [made, stable] = [canary === 'created', updatesStable ? [target.deployment] : []];
  const own = [
    ...(made ? [`Deployment ${target.namespace}/${target.canaryDeployment}`] : []),
    ...(target.canaryService === null ? [] : [`Service ${target.namespace}/${target.canaryService}`]),
    ...[...(target.made ?? []), ...previewObjects(target)].map(refText),
  ];
  const pair = canary !== 'borrowed' ? [] : [`Deployment ${target.namespace}/${target.canaryDeployment}`];
  const written = [
    ...stable.map((name) => `Deployment ${target.namespace}/${name}`),
    ...pair,
    ...target.routes.map(refText),
  ];
  const list = (names: readonly string[]): Inline => joined(names.map(code), ', ');
  const ofItself = own.length === 0 ? say`` : say`Resources created by the rollout: ${list(own)}. `;
  return say`${ofItself}Existing resources that it may modify: ${list(written)}.`;
};

/** The saved log entries of the run, with their times. */
export const journalSection = (journal: readonly Entry[]): Section | null => {
  if (journal.length === 0) return null;
  return section(say`Event log (UTC)`, [markdownFence(journal.flatMap(consoleLines).join('\n'))]);
};
