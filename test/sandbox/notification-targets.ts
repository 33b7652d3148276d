// Mocks of the notification targets, based on their documentation. They share one server, each under its own path.

import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import type { Sandbox } from './index.ts';

type Body = Readonly<Record<string, unknown>>;

export interface ReceivedNotification {
  /** The first segment of the path, which names the notification target. */
  readonly to: string;
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  /** The parsed body, which is empty if the request is not JSON. */
  readonly body: Body;
  readonly at: number;
}

export interface MessageThread {
  /** The message as it was first posted, and after each edit. */
  readonly versions: Body[];
  readonly replies: Body[];
}

export interface NotificationResponse {
  readonly status: number;
  readonly body?: unknown;
  readonly retryAfterSeconds?: number;
}

export interface MockNotificationTargets {
  readonly url: string;
  /** The action inputs that enable every notification target that inputs can enable. */
  readonly inputs: Readonly<Record<string, string>>;
  readonly requests: ReceivedNotification[];
  /** The Slack threads, by message id. */
  readonly slack: Map<string, MessageThread>;
  readonly teams: Map<string, MessageThread>;
  /** Injects a fault before a request is handled. If it returns null, the request gets its normal response. */
  fault: (request: ReceivedNotification) => NotificationResponse | 'silence' | null;
  /** Returns the bodies of the requests under this path prefix that no fault affected. */
  taken<Shape = Body>(path: string): Shape[];
  stop(): Promise<void>;
}

export const NOTIFICATION_SECRETS = {
  slack: 'xoxb-sandbox-7Qm2Lx9Vb4Tn',
  hook: 'h8Kd3Ws7Pq1Zr5Yc9Fj2',
  events: 'e4Nv8Bg2Xs6Lm1Qw7Rt3',
  pagerDuty: 'c7d1e9f3a5b2c8d4e6f0a1b7c3d9e5f2',
  grafana: 'g5Hj9Kl3Zx7Cv1Bn4Mq8',
} as const;
const CHANNEL = { name: 'releases', id: 'C0123456789' } as const;

const handleSlackRequest = (
  threads: Map<string, MessageThread>,
  { path, headers, body }: ReceivedNotification,
): Body => {
  const isUpdate = path.endsWith('/chat.update');
  const channel = String(body['channel']).replace('#', '');
  if (headers.authorization !== `Bearer ${NOTIFICATION_SECRETS.slack}`) return { ok: false, error: 'invalid_auth' };
  if (channel !== CHANNEL.id && (isUpdate || channel !== CHANNEL.name))
    return { ok: false, error: 'channel_not_found' };
  const thread = threads.get(String(body[isUpdate ? 'ts' : 'thread_ts']));
  if (isUpdate && thread === undefined) return { ok: false, error: 'message_not_found' };
  const ts = (Date.now() / 1000).toFixed(3) + String(threads.size).padStart(3, '0');
  if (thread === undefined) threads.set(ts, { versions: [body], replies: [] });
  else thread[isUpdate ? 'versions' : 'replies'].push(body);
  return { ok: true, channel: CHANNEL.id, ts };
};

/** Mocks the Teams flow of docs/guides/notifications.md, which returns the id of its message. */
const handleTeamsFlowRequest = (
  threads: Map<string, MessageThread>,
  { body }: ReceivedNotification,
): NotificationResponse => {
  const messageId = String(body['messageId'] ?? Date.now() + threads.size);
  if (body['action'] === 'post') threads.set(messageId, { versions: [], replies: [] });
  threads.get(messageId)?.[body['action'] === 'reply' ? 'replies' : 'versions'].push(body);
  return threads.has(messageId) ? { status: 200, body: { messageId } } : { status: 404 };
};

const routeNotificationRequest = (
  { slack, teams, requests }: MockNotificationTargets,
  request: ReceivedNotification,
): NotificationResponse => {
  const { path, headers, body } = request;
  const requireAuth = (isAuthorized: boolean, answer: NotificationResponse): NotificationResponse =>
    isAuthorized ? answer : { status: 401 };
  if (/^\/slack\/api\/chat\.(?:update|postMessage)$/.test(path))
    return { status: 200, body: handleSlackRequest(slack, request) };
  if (path === `/teams?sig=${NOTIFICATION_SECRETS.hook}`) return handleTeamsFlowRequest(teams, request);
  const responsesByPath: Readonly<Record<string, NotificationResponse>> = {
    [`/hook/services/${NOTIFICATION_SECRETS.hook}`]: { status: 200 },
    '/template': { status: 202 },
    '/events': requireAuth(headers.authorization === `Bearer ${NOTIFICATION_SECRETS.events}`, { status: 204 }),
    '/pagerduty/v2/change/enqueue': { status: body['routing_key'] === NOTIFICATION_SECRETS.pagerDuty ? 202 : 400 },
    '/grafana/api/annotations': requireAuth(headers.authorization === `Bearer ${NOTIFICATION_SECRETS.grafana}`, {
      status: 200,
      body: { id: requests.length },
    }),
    '/otlp/v1/traces': { status: 200 },
    '/otlp/v1/metrics': { status: 200 },
  };
  return responsesByPath[path] ?? { status: 404 };
};

const buildNotificationInputs = (url: string): MockNotificationTargets['inputs'] => ({
  'slack-url': `${url}/slack/api`,
  'slack-token': NOTIFICATION_SECRETS.slack,
  'slack-channel': CHANNEL.name,
  'slack-mention': 'here',
  'slack-webhook': `${url}/hook/services/${NOTIFICATION_SECRETS.hook}`,
  'teams-webhook': `${url}/teams?sig=${NOTIFICATION_SECRETS.hook}`,
  'events-webhook': `${url}/events`,
  'events-headers': `Authorization: Bearer ${NOTIFICATION_SECRETS.events}`,
  'pagerduty-url': `${url}/pagerduty`,
  'pagerduty-key': NOTIFICATION_SECRETS.pagerDuty,
  'grafana-url': `${url}/grafana`,
  'grafana-token': NOTIFICATION_SECRETS.grafana,
});

export const startMockNotificationTargets = async (): Promise<MockNotificationTargets> => {
  const accepted: ReceivedNotification[] = [];
  const server = createServer(async (incoming, response) => {
    const { url: path = '', headers } = incoming;
    const text = String(await buffer(incoming).catch(() => '{}'));
    const body: Body = headers['content-type']?.includes('json') ? JSON.parse(text) : {};
    const request = { to: path.split(/[/?]/)[1] ?? '', path, headers, body, at: Date.now() };
    targets.requests.push(request);
    const fault = targets.fault(request);
    if (fault === 'silence') return;
    if (fault === null) accepted.push(request);
    const { status, retryAfterSeconds: seconds, ...answer } = fault ?? routeNotificationRequest(targets, request);
    response.writeHead(status, seconds === undefined ? {} : { 'retry-after': String(seconds) });
    response.end(JSON.stringify(answer.body));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const targets: MockNotificationTargets = {
    url,
    inputs: buildNotificationInputs(url),
    requests: [],
    slack: new Map(),
    teams: new Map(),
    fault: () => null,
    taken: <Shape>(pathPrefix: string) =>
      accepted.filter(({ path }) => path.startsWith(pathPrefix)).map(({ body }) => body as Shape),
    stop: async () => {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
  return targets;
};

export const NOTIFICATION_FAILURE_MODES = ['down', 'slow', '401', '429', '500'] as const;

/** Makes every notification target fail in this way. An error response echoes the request, as some real servers do. */
export const failNotificationTargets = async (
  targets: MockNotificationTargets,
  mode: (typeof NOTIFICATION_FAILURE_MODES)[number],
): Promise<void> => {
  if (mode === 'down') return targets.stop();
  const retryAfter = mode === '429' ? { retryAfterSeconds: 600 } : {};
  targets.fault = (body) => (mode === 'slow' ? 'silence' : { status: Number(mode), body, ...retryAfter });
};

/** Returns the types of the received webhook events, in order and separated by spaces. */
export const formatReceivedEventTypes = (targets: MockNotificationTargets): string =>
  targets
    .taken<{ type: string }>('/events')
    .map(({ type }) => type.split('.').at(-1))
    .join(' ');

/** Returns the current `text` of each Slack message, followed by the `text` of its replies. */
export const listSlackThreadTexts = ({ slack }: MockNotificationTargets): unknown[][] =>
  [...slack.values()].map(({ versions, replies }) => [versions.at(-1), ...replies].map((message) => message?.['text']));

/** Starts the mock targets, and adds what they receive to the audit's record. */
export const startAuditedNotificationTargets = async ({ recorder }: Sandbox): Promise<MockNotificationTargets> => {
  const targets = await startMockNotificationTargets();
  recorder.receivers.push(() => targets.requests.map(({ to, body }) => ({ where: to, text: JSON.stringify(body) })));
  return targets;
};
