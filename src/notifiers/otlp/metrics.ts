import type { Receiver } from '../../ports/receiver.ts';
import { isEnd, type Notification, startOf } from '../../rollout/model/notification.ts';
import type { StepMetric } from '../../rollout/model/rollout.ts';
import type { Arm } from '../../util/units.ts';
import { ADVICE, type Attributes, attributesOf, exporterOf, nanos, whereOf } from './exporter.ts';

/** A data point without a value is not exported, because missing data does not mean 0. */
type DataPoint = readonly [value: number | null | undefined, attributes?: Attributes];
type Gauge = readonly [name: string, unit: string, description: string, points: readonly DataPoint[]];

const hasMeasuredValue = ({ canary, stable }: StepMetric): boolean => canary !== null || stable !== null;

/**
 * All metrics are gauges, because a job is too short to compute a counter's rate. The rollout id is not an attribute,
 * because it would create new time series for each release.
 */
const buildRolloutGauges = (notification: Notification): readonly Gauge[] => {
  const { weight, steps, harm, status, reasonCode } = notification.facts;
  const analysedMetrics = steps.findLast(({ metrics }) => metrics.some(hasMeasuredValue))?.metrics ?? [];
  const buildPointsPerVersion = (getValue: (metric: StepMetric, version: Arm) => DataPoint[0]): readonly DataPoint[] =>
    analysedMetrics.flatMap((metric) =>
      (['canary', 'stable'] as const).map(
        (version): DataPoint => [getValue(metric, version), { 'canary.metric': metric.name, 'canary.arm': version }],
      ),
    );
  const evidencePoints = analysedMetrics.map(({ name, odds }): DataPoint => [odds, { 'canary.metric': name }]);
  const outcomeAttributes = { 'canary.status': status, 'canary.reason_code': reasonCode };
  const durationPoints = notification.moments
    .filter(isEnd)
    .map(({ at }): DataPoint => [(at - startOf(notification)) / 1000, outcomeAttributes]);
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
        timeUnixNano: nanos(notification.at),
        asDouble,
        attributes: attributesOf({ ...whereOf(notification.facts), ...pointAttributes }),
      }));
    return dataPoints.length === 0
      ? []
      : [{ name: `canary.rollout.${name}`, description, unit, gauge: { dataPoints } }];
  });

export const otlpMetrics: Receiver = {
  name: 'metrics',
  title: 'the OTLP metrics endpoint',
  advice: `${ADVICE}. Set OTEL_METRICS_EXPORTER=none to disable metrics`,
  open: (context) => {
    const send = exporterOf(context, 'metrics');
    return send === null ? null : (notification, outbox) => send(buildOtlpMetrics(notification), outbox);
  },
};
