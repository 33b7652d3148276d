import type { NotificationTarget } from '../../base/ports/notification-target.ts';
import { cloudEventsTarget } from './events.ts';
import { grafanaTarget } from './grafana.ts';
import { otlpMetricsTarget } from './otlp/metrics.ts';
import { otlpTracesTarget } from './otlp/traces.ts';
import { pagerDutyTarget } from './pagerduty.ts';
import { slackBotTarget, slackWebhookTarget } from './slack.ts';
import { teamsTarget } from './teams.ts';

/** All supported notification targets. */
export const NOTIFICATION_TARGETS: readonly NotificationTarget[] = [
  slackBotTarget,
  slackWebhookTarget,
  teamsTarget,
  cloudEventsTarget,
  pagerDutyTarget,
  grafanaTarget,
  otlpTracesTarget,
  otlpMetricsTarget,
];
