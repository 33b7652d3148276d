import { createHash } from 'node:crypto';
import type { Given, Notify, Receiver } from '../../ports/receiver.ts';
import {
  type Facts,
  isEnd,
  type Notification,
  pathOf,
  type ReleaseEvent,
  startOf,
  type TimelineSpan,
} from '../../rollout/model/notification.ts';
import type { StepMetric } from '../../rollout/model/rollout.ts';
import type { Ms } from '../../util/units.ts';
import { DeliveryError } from '../shared/outbox.ts';
import { ADVICE, type Attributes, attributesOf, type Export, exporterOf, nanos, whereOf } from './exporter.ts';

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');

const TRACEPARENT = /^(?!ff)[\da-f]{2}-(?!0{32})([\da-f]{32})-(?!0{16})([\da-f]{16})-[\da-f]{2}$/;

/**
 * The span of the run, as the collector's receiver for GitHub numbers it: opentelemetry-collector-contrib at 045e588,
 * receiver/githubreceiver/trace_event_handling.go. That of the job goes by its displayed name, which a step is not told.
 */
const parentIn = ({ environment }: Given): string => {
  const given = environment['TRACEPARENT']?.trim() ?? '';
  const run = `${environment['GITHUB_RUN_ID'] ?? ''}${environment['GITHUB_RUN_ATTEMPT'] ?? '1'}`;
  return TRACEPARENT.test(given) ? given : `00-${sha256(`${run}t`).slice(0, 32)}-${sha256(`${run}s`).slice(16, 32)}-01`;
};

interface Span {
  /** Its id is made of this, so that every job finds the same. */
  readonly key: string;
  /** null: the workflow's. */
  readonly parent: string | null;
  readonly name: string;
  readonly from: Ms;
  readonly to: Ms;
  readonly attributes: Attributes;
  readonly verdicts: readonly StepMetric[];
  readonly error: string | null;
}

const ROOT = 'rollout';
const [INTERNAL, ERROR] = [1, 2];

const timelineSpan = ({ steps }: Facts, { name, from, to, within, withinFrom, step: index }: TimelineSpan): Span => {
  const step = steps[index ?? -1];
  const failed = step?.metrics.find(({ verdict }) => verdict === 'failed');
  return {
    key: `${name} ${from}`,
    parent: within === null ? ROOT : `${within} ${withinFrom}`,
    name,
    from,
    to,
    attributes: { 'canary.weight': step?.weight, 'canary.share': step?.observedShare, 'canary.verdict': step?.verdict },
    verdicts: step?.metrics ?? [],
    error: step?.verdict === 'failed' ? (failed?.explanation ?? 'the step failed') : null,
  };
};

/** A span is sent once, so that of a rollout ends at its first halt: what comes of it later has the verdict's. */
const endSpans = (notification: Notification, { key, kind, at, text }: ReleaseEvent): readonly Span[] => {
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
  const both = { to: at, attributes, verdicts: [], error: kind === 'promoted' ? null : text };
  return [
    { ...both, key: ROOT, parent: null, name: `rollout ${pathOf(facts)}`, from: startOf(notification) },
    { ...both, key, parent: ROOT, name: `verdict: ${kind}`, from: at },
  ];
};

const verdictEvent = (metric: StepMetric, at: Ms): object => ({
  timeUnixNano: nanos(at),
  name: 'verdict',
  attributes: attributesOf({
    'canary.metric': metric.name,
    'canary.verdict': metric.verdict,
    'canary.explanation': metric.explanation,
    'canary.evidence': metric.odds,
  }),
});

const encoded = (span: Span, facts: Facts, traceparent: string): object => {
  const [, traceId, workflow] = TRACEPARENT.exec(traceparent) ?? [];
  const idOf = (key: string): string => sha256(`${facts.id} ${key}`).slice(0, 16);
  return {
    traceId,
    spanId: idOf(span.key),
    parentSpanId: span.parent === null ? workflow : idOf(span.parent),
    name: span.name,
    kind: INTERNAL,
    startTimeUnixNano: nanos(span.from),
    endTimeUnixNano: nanos(span.to),
    attributes: attributesOf({ ...whereOf(facts), 'deployment.id': facts.id, ...span.attributes }),
    events: span.verdicts.map((metric) => verdictEvent(metric, span.to)),
    status: span.error === null ? {} : { code: ERROR, message: span.error.toWellFormed() },
  };
};

const notifierOf =
  (send: Export, ownParent: string): Notify =>
  async (notification, outbox, timeline) => {
    const { facts, moments } = notification;
    const { memos, notes } = outbox;
    // One trace, also where another workflow resumes it.
    const parent = TRACEPARENT.exec(memos.get('parent') ?? '')?.[0] ?? ownParent;
    memos.set('parent', parent);
    const ends = moments
      .filter(isEnd)
      .flatMap((end) => endSpans(notification, end))
      .filter(({ key }) => !memos.has(key));
    const spans = [...timeline.slice(Number(notes.get('sent') ?? 0)).map((one) => timelineSpan(facts, one)), ...ends];
    if (spans.length === 0) return;
    const done = (): void => {
      notes.set('sent', String(timeline.length));
      for (const { key } of ends) memos.set(key, '');
    };
    await send(
      spans.map((span) => encoded(span, facts, parent)),
      outbox,
    ).then(done, (error: unknown) => {
      // OTLP forbids sending again what was refused.
      if (error instanceof DeliveryError && error.trouble === 'refused') done();
      throw error;
    });
  };

export const otlpTraces: Receiver = {
  name: 'traces',
  title: 'the OTLP traces endpoint',
  advice: `${ADVICE}. Set OTEL_TRACES_EXPORTER=none to disable traces`,
  open: (given) => {
    const send = exporterOf(given, 'traces');
    return send === null ? null : notifierOf(send, parentIn(given));
  },
};
