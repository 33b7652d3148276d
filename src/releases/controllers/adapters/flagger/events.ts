// Reads Flagger's warning Events, to report which check failed and why a release was rolled back.

import { asBuiltInKind } from '../../../../base/kube/built-in.ts';
import type { KubeObject } from '../../../../base/kube/objects.ts';
import { createListRef, type ListRef } from '../../../../base/kube/refs.ts';
import { toSanitizedLine } from '../../../../base/kube/untrusted-text.ts';
import type { ControllerCheck } from '../../../../base/model/controller.ts';
import type { Reason } from '../../../../base/model/reason.ts';
import type { ControllerSnapshot } from '../../../../base/ports/external-controller.ts';
import { asRecord, asRecordArray, asString, type UnknownRecord } from '../../../../base/util/shape.ts';
import type { Ms } from '../../../../base/util/units.ts';
import { createOutcomeReason, sanitizeControllerMessage } from '../shared.ts';
import { getAnalysisSpec, listWebhookNames } from './analysis.ts';

export const getWarningEventListRef = ({ ref, object }: ControllerSnapshot): ListRef => ({
  ...createListRef({ apiVersion: 'v1', kind: 'Event', plural: 'events' }, ref.namespace),
  fieldSelector: `involvedObject.uid=${object.metadata.uid ?? ''},type=Warning`,
});

/** Flagger emits these Events after every rollback, so they do not reveal its cause. */
const GENERIC_ROLLBACK_EVENT = /^(?:Canary failed!|Rolling back \S+ failed checks threshold|Post-rollout hook)/;

/**
 * Returns the text of Flagger's latest warning Event since the given time on the cluster's clock. Events are the only
 * source for the cause of a failure. They can be lost, so they are used only in reports.
 */
export const findLatestWarningSince = (snapshot: ControllerSnapshot, since: Ms): string | null => {
  const latestEvent = snapshot.cache
    .list(getWarningEventListRef(snapshot))
    .map((event) => asBuiltInKind('Event', event))
    .map(({ lastTimestamp, message = '' }) => ({
      at: Date.parse(lastTimestamp ?? ''),
      text: message.replace('(combined from similar events): ', ''),
    }))
    .filter(({ at, text }) => at >= since && !GENERIC_ROLLBACK_EVENT.test(text))
    .sort((a, b) => a.at - b.at)
    .at(-1);
  if (latestEvent === undefined) return null;
  return sanitizeControllerMessage(latestEvent.text.replace(/^(?:Halt (?:\S+ )?advancement|Rolling back \S+) /, ''));
};

const BUILT_IN_METRIC_PHRASES: readonly (readonly [name: string, words: string])[] = [
  ['request-success-rate', 'success rate'],
  ['request-duration', 'request duration'],
];

const isThresholdWarningForMetric = (warning: string, name: string): boolean => {
  const words = BUILT_IN_METRIC_PHRASES.find(([metricName]) => metricName === name)?.[1] ?? name;
  return warning.startsWith(`${words} `) && /^\S+ [<>] \S+$/.test(warning.slice(words.length + 1));
};

const isWarningAboutCheck = (warning: string, name: string): boolean =>
  isThresholdWarningForMetric(warning, name) || warning.includes(`check ${name} failed`);

const formatMetricThresholds = ({ name, threshold, thresholdRange }: UnknownRecord): string => {
  const { min, max } = asRecord(thresholdRange ?? { [name === 'request-success-rate' ? 'min' : 'max']: threshold });
  const limits: string[] = [];
  if (typeof min === 'number') limits.push(`min ${min}`);
  if (typeof max === 'number') limits.push(`max ${max}`);
  return limits.join(', ');
};

/**
 * Lists the Canary's metrics and webhooks as checks. Flagger reports no measured values, so advancing to the next step
 * is the only sign that they passed.
 */
export const listFlaggerChecks = (
  canary: KubeObject,
  verdict: ControllerCheck['verdict'],
  warning: string | null = null,
): readonly ControllerCheck[] =>
  [
    ...asRecordArray(getAnalysisSpec(canary)['metrics']).map(
      (metric) => [toSanitizedLine(asString(metric['name']) ?? ''), formatMetricThresholds(metric)] as const,
    ),
    ...listWebhookNames(canary, 'pre-rollout', 'rollout').map((name) => [name, 'a webhook'] as const),
  ].map(([name, explanation]) =>
    warning !== null && isWarningAboutCheck(warning, name)
      ? { name, verdict: 'failed', value: null, explanation: warning }
      : { name, verdict, value: null, explanation },
  );

export const explainFlaggerRollback = ({ object }: ControllerSnapshot, warning: string | null): Reason => {
  if (warning === null)
    return createOutcomeReason(
      'engine-failed',
      'Flagger rolled the release back, and no readable Event gives the reason. Check the Flagger logs',
    );
  const text = `Flagger: ${warning}`;
  const metric = listFlaggerChecks(object, 'pending').find(({ name }) => isThresholdWarningForMetric(warning, name));
  if (metric !== undefined) return createOutcomeReason('metric-failed', text, metric.name);
  if (warning.startsWith('manual webhook')) return createOutcomeReason('aborted-by-user', text);
  return createOutcomeReason(
    /^canary \w+ \S+ not ready|^progress deadline/.test(warning) ? 'canary-not-ready' : 'engine-failed',
    text,
  );
};
