import { getReleaseStartTime, isFinalOrHaltedEvent, type Notification } from '../../../base/model/notification.ts';
import type { StepMetric } from '../../../base/model/rollout.ts';
import type { NotificationTarget } from '../../../base/ports/notification-target.ts';
import type { VersionRole } from '../../../base/util/units.ts';
import {
  buildDeploymentAttributes,
  createOtlpExporter,
  OTLP_ADVICE,
  type OtlpAttributes,
  toOtlpAttributes,
  toUnixNanos,
} from './exporter.ts';

/** A data point without a value is not exported, because missing data does not mean 0. */
type DataPoint = readonly [value: number | null | undefined, attributes?: OtlpAttributes];
type Gauge = readonly [name: string, unit: string, description: string, points: readonly DataPoint[]];

const hasMeasuredValue = ({ canary, stable }: StepMetric): boolean => canary !== null || stable !== null;

/**
 * Builds the rollout's OTLP metrics. All are gauges, because a job is too short to compute a counter's rate. The
 * rollout id is not an attribute, because it would create new time series for each release.
 */
const buildRolloutGauges = (notification: Notification): readonly Gauge[] => {
  const { weight, steps, harm, status, reasonCode } = notification.facts;
  const analysedMetrics = steps.findLast(({ metrics }) => metrics.some(hasMeasuredValue))?.metrics ?? [];
  const buildPointsPerVersion = (
    getValue: (metric: StepMetric, version: VersionRole) => DataPoint[0],
  ): readonly DataPoint[] =>
    analysedMetrics.flatMap((metric) =>
      (['canary', 'stable'] as const).map(
        (version): DataPoint => [getValue(metric, version), { 'canary.metric': metric.name, 'canary.arm': version }],
      ),
    );
  const evidencePoints = analysedMetrics.map(({ name, odds }): DataPoint => [odds, { 'canary.metric': name }]);
  const outcomeAttributes = { 'canary.status': status, 'canary.reason_code': reasonCode };
  const durationPoints = notification.events
    .filter(isFinalOrHaltedEvent)
    .map(({ at }): DataPoint => [(at - getReleaseStartTime(notification)) / 1000, outcomeAttributes]);
  return [
    ['weight', '%', 'Share of users on the new version', [[weight]]],
    ['step', '{step}', 'Current step, starting at 1', [[steps.length]]],
    [
      'value',
      '',
      'Ratio of failed or slow requests, or the measured value',
      buildPointsPerVersion((metric, version) => metric[version]),
    ],
    ['evidence', '', 'Evidence score: likelihood ratio of a regression', evidencePoints],
    ['requests', '{request}', 'Canary requests in this rollout', [[harm.canaryRequests]]],
    ['failures', '{request}', 'Failed canary requests in this rollout', [[harm.canaryFailures]]],
    ['duration', 's', 'Duration of the rollout', durationPoints],
  ];
};

const buildOtlpMetrics = (notification: Notification): readonly object[] =>
  buildRolloutGauges(notification).flatMap(([name, unit, description, points]) => {
    const dataPoints = points
      .filter(([value]) => Number.isFinite(value))
      .map(([asDouble, pointAttributes]) => ({
        timeUnixNano: toUnixNanos(notification.at),
        asDouble,
        attributes: toOtlpAttributes({ ...buildDeploymentAttributes(notification.facts), ...pointAttributes }),
      }));
    return dataPoints.length === 0
      ? []
      : [{ name: `canary.rollout.${name}`, description, unit, gauge: { dataPoints } }];
  });

export const otlpMetricsTarget: NotificationTarget = {
  name: 'metrics',
  title: 'the OTLP metrics endpoint',
  advice: `${OTLP_ADVICE}. Set OTEL_METRICS_EXPORTER=none to disable metrics`,
  open: (context) => {
    const send = createOtlpExporter(context, 'metrics');
    return send === null ? null : (notification, outbox) => send(buildOtlpMetrics(notification), outbox);
  },
};
