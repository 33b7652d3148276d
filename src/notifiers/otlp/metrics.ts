import type { Receiver } from '../../ports/receiver.ts';
import { isEnd, type Notification, startOf } from '../../rollout/model/notification.ts';
import type { StepMetric } from '../../rollout/model/rollout.ts';
import type { Arm } from '../../util/units.ts';
import { ADVICE, type Attributes, attributesOf, exporterOf, nanos, whereOf } from './exporter.ts';

/** One without a number is not sent: no data is not 0. */
type Point = readonly [value: number | null | undefined, attributes?: Attributes];
type Gauge = readonly [name: string, unit: string, description: string, points: readonly Point[]];

const hasNumbers = ({ canary, stable }: StepMetric): boolean => canary !== null || stable !== null;

/** Gauges all: a job is too short for a counter to have a rate. No id of a rollout, which would make new series each time. */
const gaugesOf = (notification: Notification): readonly Gauge[] => {
  const { weight, steps, harm, status, reasonCode } = notification.facts;
  const judged = steps.findLast(({ metrics }) => metrics.some(hasNumbers))?.metrics ?? [];
  const ofArms = (value: (metric: StepMetric, arm: Arm) => Point[0]): readonly Point[] =>
    judged.flatMap((metric) =>
      (['canary', 'stable'] as const).map(
        (arm): Point => [value(metric, arm), { 'canary.metric': metric.name, 'canary.arm': arm }],
      ),
    );
  const evidence = judged.map(({ name, odds }): Point => [odds, { 'canary.metric': name }]);
  const how = { 'canary.status': status, 'canary.reason_code': reasonCode };
  const took = notification.moments.filter(isEnd).map(({ at }): Point => [(at - startOf(notification)) / 1000, how]);
  return [
    ['weight', '%', 'Share of users on the new version', [[weight]]],
    ['step', '{step}', 'Current step, starting at 1', [[steps.length]]],
    ['value', '', 'Ratio of failed or slow requests, or the measured value', ofArms((metric, arm) => metric[arm])],
    ['evidence', '', 'Evidence score: likelihood ratio of a regression', evidence],
    ['requests', '{request}', 'Canary requests in this rollout', [[harm.canaryRequests]]],
    ['failures', '{request}', 'Failed canary requests in this rollout', [[harm.canaryFailures]]],
    ['duration', 's', 'Duration of the rollout', took],
  ];
};

const metricsOf = (notification: Notification): readonly object[] =>
  gaugesOf(notification).flatMap(([name, unit, description, points]) => {
    const dataPoints = points
      .filter(([value]) => Number.isFinite(value))
      .map(([asDouble, own]) => ({
        timeUnixNano: nanos(notification.at),
        asDouble,
        attributes: attributesOf({ ...whereOf(notification.facts), ...own }),
      }));
    return dataPoints.length === 0
      ? []
      : [{ name: `canary.rollout.${name}`, description, unit, gauge: { dataPoints } }];
  });

export const otlpMetrics: Receiver = {
  name: 'metrics',
  title: 'the OTLP metrics endpoint',
  advice: `${ADVICE}. Set OTEL_METRICS_EXPORTER=none to disable metrics`,
  open: (given) => {
    const send = exporterOf(given, 'metrics');
    return send === null ? null : (notification, outbox) => send(metricsOf(notification), outbox);
  },
};
