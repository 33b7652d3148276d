import type { Receiver } from '../ports/receiver.ts';
import { events } from './events.ts';
import { grafana } from './grafana.ts';
import { otlpMetrics } from './otlp/metrics.ts';
import { otlpTraces } from './otlp/traces.ts';
import { pagerDuty } from './pagerduty.ts';
import { slack, slackWebhook } from './slack.ts';
import { teams } from './teams.ts';

/** All supported notification targets. */
export const RECEIVERS: readonly Receiver[] = [
  slack,
  slackWebhook,
  teams,
  events,
  pagerDuty,
  grafana,
  otlpTraces,
  otlpMetrics,
];
