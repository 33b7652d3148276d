import { createNotificationOutbox } from '../../../../src/adapters/notifiers/shared/outbox.ts';
import type { Notification, TimelineSpan } from '../../../../src/base/model/notification.ts';
import type { Http, HttpOptions } from '../../../../src/base/ports/http.ts';
import type { NotificationTarget, NotificationTargetContext } from '../../../../src/base/ports/notification-target.ts';
import { buildReleaseNotification } from '../../../../src/report/notification/notification.ts';
import { REPORT_FIXTURES, type ReportFixture } from '../../../fakes/report-fixtures.ts';
import { OPEN_ROLLOUT_FIXTURES } from '../../report/open-rollout-fixtures.ts';

export const ALL_NOTIFICATION_FIXTURES: Readonly<Record<string, ReportFixture>> = {
  ...REPORT_FIXTURES,
  ...OPEN_ROLLOUT_FIXTURES,
};
export const NOTIFYING_RUN = { id: '812', url: null, commit: null, repository: null, actor: null, pullRequest: null };

export const buildFixtureNotification = (fixtureOrName: string | ReportFixture): Notification => {
  const fixture = typeof fixtureOrName === 'string' ? ALL_NOTIFICATION_FIXTURES[fixtureOrName] : fixtureOrName;
  const message =
    fixture === undefined ? null : buildReleaseNotification(fixture.situation, NOTIFYING_RUN, fixture.now);
  if (message === null) throw new Error(`no bulletin is made of ${fixtureOrName}`);
  return message;
};

export const NOTIFIER_INPUT_VALUES = {
  'slack-url': 'https://slack.invalid/api',
  'slack-token': 'xoxb-1',
  'slack-channel': 'releases',
  'slack-webhook': 'https://hook.invalid/x',
  'teams-webhook': 'https://teams.invalid/x',
  'events-webhook': 'https://events.invalid/x',
  'pagerduty-url': 'https://pager.invalid',
  'pagerduty-key': 'k'.repeat(32),
  'grafana-url': 'https://grafana.invalid',
  'grafana-token': 'glsa_1',
};
export const OTLP_ENVIRONMENT = {
  OTEL_EXPORTER_OTLP_ENDPOINT: 'https://otlp.invalid',
  OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json',
};
export const NOTIFIER_SUCCESS_BODY = JSON.stringify({ ok: true, channel: 'C1', ts: '1.2', messageId: '7', id: 1 });

/**
 * Opens a notification target with a mock HTTP client. Push the next responses to `answers`: a body, a status code, or
 * null for a timeout.
 */
export const openTestNotifier = (
  target: NotificationTarget,
  overrides: Partial<NotificationTargetContext> = {},
  notifierState = new Map<string, string>(),
) => {
  const sent: { url: string; body: string; options: HttpOptions }[] = [];
  const warnings: string[] = [];
  const warn = (text: string): void => void warnings.push(text);
  const answers: (string | number | null)[] = [];
  const http: Http<string | Buffer> = {
    get: () => Promise.reject(new Error('receivers only send')),
    send: async (_, url, body, options) => {
      sent.push({ url, body: String(body), options });
      const [response = NOTIFIER_SUCCESS_BODY] = answers.splice(0, 1);
      if (response === null) return { kind: 'unreachable', message: `${url}: no answer within 15s`, cause: 'timeout' };
      return {
        kind: 'answer',
        status: typeof response === 'number' ? response : 200,
        body: String(response),
        retryAfterMs: null,
      };
    },
  };
  const outbox = createNotificationOutbox(target, notifierState, {
    http,
    signal: new AbortController().signal,
    reportFailure: warn,
  });
  const notifier = target.open({
    values: NOTIFIER_INPUT_VALUES,
    headers: {},
    env: OTLP_ENVIRONMENT,
    warn,
    ...overrides,
  });
  const notify = async (message: string | Notification, timeline: readonly TimelineSpan[] = []) =>
    notifier?.(typeof message === 'string' ? buildFixtureNotification(message) : message, outbox, timeline);
  return { sent, warnings, answers, memos: notifierState, notify };
};
