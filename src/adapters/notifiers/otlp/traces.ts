import { createHash } from 'node:crypto';
import {
  formatQualifiedDeploymentName,
  getReleaseStartTime,
  isFinalOrHaltedEvent,
  type Notification,
  type ReleaseEvent,
  type ReleaseFacts,
  type TimelineSpan,
} from '../../../base/model/notification.ts';
import { isPromotedOrPassed } from '../../../base/model/outcome.ts';
import type { StepMetric } from '../../../base/model/rollout.ts';
import type { NotificationTarget, NotificationTargetContext, Notify } from '../../../base/ports/notification-target.ts';
import type { Ms } from '../../../base/util/units.ts';
import { DeliveryError } from '../shared/outbox.ts';
import {
  buildDeploymentAttributes,
  createOtlpExporter,
  OTLP_ADVICE,
  type OtlpAttributes,
  type OtlpExporter,
  toOtlpAttributes,
  toUnixNanos,
} from './exporter.ts';

const computeSha256Hex = (text: string): string => createHash('sha256').update(text).digest('hex');

const TRACEPARENT_PATTERN = /^(?!ff)[\da-f]{2}-(?!0{32})([\da-f]{32})-(?!0{16})([\da-f]{16})-[\da-f]{2}$/;

/**
 * Returns the W3C trace parent for the rollout's spans, which is TRACEPARENT if that variable is valid.
 *
 * Otherwise the parent is the workflow run's span. Its ids are derived as in the OpenTelemetry Collector's GitHub
 * receiver (opentelemetry-collector-contrib at 045e588, receiver/githubreceiver/trace_event_handling.go). The job's
 * span cannot be the parent, because its id depends on the job's display name, which a step cannot read.
 */
const resolveTraceparent = ({ env }: NotificationTargetContext): string => {
  const traceparent = env['TRACEPARENT']?.trim() ?? '';
  const run = `${env['GITHUB_RUN_ID'] ?? ''}${env['GITHUB_RUN_ATTEMPT'] ?? '1'}`;
  return TRACEPARENT_PATTERN.test(traceparent)
    ? traceparent
    : `00-${computeSha256Hex(`${run}t`).slice(0, 32)}-${computeSha256Hex(`${run}s`).slice(16, 32)}-01`;
};

interface Span {
  /** The span id is derived from this key, so that every job computes the same id. */
  readonly key: string;
  /** Null if the parent is the workflow's span. */
  readonly parentKey: string | null;
  readonly name: string;
  readonly from: Ms;
  readonly to: Ms;
  readonly attributes: OtlpAttributes;
  readonly stepMetrics: readonly StepMetric[];
  readonly error: string | null;
}

const ROOT_SPAN_KEY = 'rollout';
const [SPAN_KIND_INTERNAL, STATUS_CODE_ERROR] = [1, 2];

const buildTimelineSpan = (
  { steps }: ReleaseFacts,
  { name, from, to, parentName, parentStartedAt, stepIndex: index }: TimelineSpan,
): Span => {
  const step = steps[index ?? -1];
  const failedMetric = step?.metrics.find(({ verdict }) => verdict === 'failed');
  return {
    key: `${name} ${from}`,
    parentKey: parentName === null ? ROOT_SPAN_KEY : `${parentName} ${parentStartedAt}`,
    name,
    from,
    to,
    attributes: { 'canary.weight': step?.weight, 'canary.share': step?.observedShare, 'canary.verdict': step?.verdict },
    stepMetrics: step?.metrics ?? [],
    error: step?.verdict === 'failed' ? (failedMetric?.explanation ?? 'the step failed') : null,
  };
};

/**
 * Builds the rollout's root span, and a child span with its outcome. If the rollout halts, its root span ends there,
 * because a span can be exported only once. Finishing the rollout later adds only another outcome span.
 */
const buildRootAndOutcomeTraceSpans = (
  notification: Notification,
  { key, kind, at, text }: ReleaseEvent,
): readonly Span[] => {
  const { facts } = notification;
  const attributes = {
    'canary.status': facts.status,
    'canary.reason_code': facts.reasonCode,
    'canary.reason': facts.reason,
    'canary.images.from': facts.fromImages.join(', '),
    'canary.images.to': facts.toImages.join(', '),
    'cicd.pipeline.run.url.full': facts.runUrl,
    'vcs.ref.head.revision': facts.commit,
  };
  const commonFields = { to: at, attributes, stepMetrics: [], error: isPromotedOrPassed(kind) ? null : text };
  return [
    {
      ...commonFields,
      key: ROOT_SPAN_KEY,
      parentKey: null,
      name: `rollout ${formatQualifiedDeploymentName(facts)}`,
      from: getReleaseStartTime(notification),
    },
    { ...commonFields, key, parentKey: ROOT_SPAN_KEY, name: `verdict: ${kind}`, from: at },
  ];
};

const buildVerdictSpanEvent = (metric: StepMetric, at: Ms): object => ({
  timeUnixNano: toUnixNanos(at),
  name: 'verdict',
  attributes: toOtlpAttributes({
    'canary.metric': metric.name,
    'canary.verdict': metric.verdict,
    'canary.explanation': metric.explanation,
    'canary.evidence': metric.odds,
  }),
});

const toOtlpSpan = (span: Span, facts: ReleaseFacts, traceparent: string): object => {
  const [, traceId, workflowSpanId] = TRACEPARENT_PATTERN.exec(traceparent) ?? [];
  const computeSpanId = (key: string): string => computeSha256Hex(`${facts.id} ${key}`).slice(0, 16);
  return {
    traceId,
    spanId: computeSpanId(span.key),
    parentSpanId: span.parentKey === null ? workflowSpanId : computeSpanId(span.parentKey),
    name: span.name,
    kind: SPAN_KIND_INTERNAL,
    startTimeUnixNano: toUnixNanos(span.from),
    endTimeUnixNano: toUnixNanos(span.to),
    attributes: toOtlpAttributes({
      ...buildDeploymentAttributes(facts),
      'deployment.id': facts.id,
      ...span.attributes,
    }),
    events: span.stepMetrics.map((metric) => buildVerdictSpanEvent(metric, span.to)),
    status: span.error === null ? {} : { code: STATUS_CODE_ERROR, message: span.error.toWellFormed() },
  };
};

const createTraceNotifier =
  (send: OtlpExporter, defaultTraceparent: string): Notify =>
  async (notification, outbox, timeline) => {
    const { facts, events } = notification;
    const { notifierState, jobState } = outbox;
    // The trace parent is saved with the rollout, so that it stays in one trace even if another workflow resumes it.
    const parent = TRACEPARENT_PATTERN.exec(notifierState.get('parent') ?? '')?.[0] ?? defaultTraceparent;
    notifierState.set('parent', parent);
    const finalSpans = events
      .filter(isFinalOrHaltedEvent)
      .flatMap((end) => buildRootAndOutcomeTraceSpans(notification, end))
      .filter(({ key }) => !notifierState.has(key));
    const spans = [
      ...timeline
        .slice(Number(jobState.get('sent') ?? 0))
        .map((timelineSpan) => buildTimelineSpan(facts, timelineSpan)),
      ...finalSpans,
    ];
    if (spans.length === 0) return;
    const markSpansSent = (): void => {
      jobState.set('sent', String(timeline.length));
      for (const { key } of finalSpans) notifierState.set(key, '');
    };
    await send(
      spans.map((span) => toOtlpSpan(span, facts, parent)),
      outbox,
    ).then(markSpansSent, (error: unknown) => {
      // The OTLP specification forbids retrying data that the server has rejected.
      if (error instanceof DeliveryError && error.problem === 'refused') markSpansSent();
      throw error;
    });
  };

export const otlpTracesTarget: NotificationTarget = {
  name: 'traces',
  title: 'the OTLP traces endpoint',
  advice: `${OTLP_ADVICE}. Set OTEL_TRACES_EXPORTER=none to disable traces`,
  open: (context) => {
    const send = createOtlpExporter(context, 'traces');
    return send === null ? null : createTraceNotifier(send, resolveTraceparent(context));
  },
};
