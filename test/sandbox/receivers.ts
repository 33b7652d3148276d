// Stand-ins for the services that are told of a release, written after their documentation. All share one server, each below
// a path of its own.
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

type Body = Readonly<Record<string, unknown>>;

export interface Received {
  /** The first part of the path. */
  readonly to: string;
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  /** Empty where it is no JSON. */
  readonly body: Body;
  readonly at: number;
}

export interface Thread {
  /** As it was posted, and after each edit. */
  readonly versions: Body[];
  readonly replies: Body[];
}

export interface Answer {
  readonly status: number;
  readonly body?: unknown;
  readonly retryAfterSeconds?: number;
}

export interface Receivers {
  readonly url: string;
  /** They switch on all that inputs can. */
  readonly inputs: Readonly<Record<string, string>>;
  readonly requests: Received[];
  /** By the id of the message. */
  readonly slack: Map<string, Thread>;
  readonly teams: Map<string, Thread>;
  /** Asked first; null: the usual answer. */
  fault: (request: Received) => Answer | 'silence' | null;
  /** The bodies that met no fault, at a path that begins so. */
  taken<Shape = Body>(path: string): Shape[];
  stop(): Promise<void>;
}

export const KEYS = {
  slack: 'xoxb-sandbox-7Qm2Lx9Vb4Tn',
  hook: 'h8Kd3Ws7Pq1Zr5Yc9Fj2',
  events: 'e4Nv8Bg2Xs6Lm1Qw7Rt3',
  pagerDuty: 'c7d1e9f3a5b2c8d4e6f0a1b7c3d9e5f2',
  grafana: 'g5Hj9Kl3Zx7Cv1Bn4Mq8',
} as const;
const CHANNEL = { name: 'releases', id: 'C0123456789' } as const;

const slackAnswer = (threads: Map<string, Thread>, { path, headers, body }: Received): Body => {
  const isUpdate = path.endsWith('/chat.update');
  const channel = String(body['channel']).replace('#', '');
  if (headers.authorization !== `Bearer ${KEYS.slack}`) return { ok: false, error: 'invalid_auth' };
  if (channel !== CHANNEL.id && (isUpdate || channel !== CHANNEL.name))
    return { ok: false, error: 'channel_not_found' };
  const thread = threads.get(String(body[isUpdate ? 'ts' : 'thread_ts']));
  if (isUpdate && thread === undefined) return { ok: false, error: 'message_not_found' };
  const ts = (Date.now() / 1000).toFixed(3) + String(threads.size).padStart(3, '0');
  if (thread === undefined) threads.set(ts, { versions: [body], replies: [] });
  else thread[isUpdate ? 'versions' : 'replies'].push(body);
  return { ok: true, channel: CHANNEL.id, ts };
};

/** The flow of docs/notifications/chat.md that names its message. */
const flowAnswer = (threads: Map<string, Thread>, { body }: Received): Answer => {
  const messageId = String(body['messageId'] ?? Date.now() + threads.size);
  if (body['action'] === 'post') threads.set(messageId, { versions: [], replies: [] });
  threads.get(messageId)?.[body['action'] === 'reply' ? 'replies' : 'versions'].push(body);
  return threads.has(messageId) ? { status: 200, body: { messageId } } : { status: 404 };
};

const answerOf = ({ slack, teams, requests }: Receivers, request: Received): Answer => {
  const { path, headers, body } = request;
  const by = (isKnown: boolean, answer: Answer): Answer => (isKnown ? answer : { status: 401 });
  if (/^\/slack\/api\/chat\.(?:update|postMessage)$/.test(path))
    return { status: 200, body: slackAnswer(slack, request) };
  if (path === `/teams?sig=${KEYS.hook}`) return flowAnswer(teams, request);
  const answers: Readonly<Record<string, Answer>> = {
    [`/hook/services/${KEYS.hook}`]: { status: 200 },
    '/template': { status: 202 },
    '/events': by(headers.authorization === `Bearer ${KEYS.events}`, { status: 204 }),
    '/pagerduty/v2/change/enqueue': { status: body['routing_key'] === KEYS.pagerDuty ? 202 : 400 },
    '/grafana/api/annotations': by(headers.authorization === `Bearer ${KEYS.grafana}`, {
      status: 200,
      body: { id: requests.length },
    }),
    '/otlp/v1/traces': { status: 200 },
    '/otlp/v1/metrics': { status: 200 },
  };
  return answers[path] ?? { status: 404 };
};

const inputsFor = (url: string): Receivers['inputs'] => ({
  'slack-url': `${url}/slack/api`,
  'slack-token': KEYS.slack,
  'slack-channel': CHANNEL.name,
  'slack-mention': 'here',
  'slack-webhook': `${url}/hook/services/${KEYS.hook}`,
  'teams-webhook': `${url}/teams?sig=${KEYS.hook}`,
  'events-webhook': `${url}/events`,
  'events-headers': `Authorization: Bearer ${KEYS.events}`,
  'pagerduty-url': `${url}/pagerduty`,
  'pagerduty-key': KEYS.pagerDuty,
  'grafana-url': `${url}/grafana`,
  'grafana-token': KEYS.grafana,
});

export const startReceivers = async (): Promise<Receivers> => {
  const taken: Received[] = [];
  const server = createServer(async (incoming, response) => {
    const { url: path = '', headers } = incoming;
    const text = String(await buffer(incoming).catch(() => '{}'));
    const body: Body = headers['content-type']?.includes('json') ? JSON.parse(text) : {};
    const request = { to: path.split(/[/?]/)[1] ?? '', path, headers, body, at: Date.now() };
    receivers.requests.push(request);
    const fault = receivers.fault(request);
    if (fault === 'silence') return;
    if (fault === null) taken.push(request);
    const { status, retryAfterSeconds: seconds, ...answer } = fault ?? answerOf(receivers, request);
    response.writeHead(status, seconds === undefined ? {} : { 'retry-after': String(seconds) });
    response.end(JSON.stringify(answer.body));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const receivers: Receivers = {
    url,
    inputs: inputsFor(url),
    requests: [],
    slack: new Map(),
    teams: new Map(),
    fault: () => null,
    taken: <Shape>(start: string) =>
      taken.filter(({ path }) => path.startsWith(start)).map(({ body }) => body as Shape),
    stop: async () => {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
  return receivers;
};

export const FAILURES = ['down', 'slow', '401', '429', '500'] as const;

/** All of them fail so from now on. Their answers repeat what they were sent, as careless servers do. */
export const fail = async (receivers: Receivers, how: (typeof FAILURES)[number]): Promise<void> => {
  if (how === 'down') return receivers.stop();
  const wait = how === '429' ? { retryAfterSeconds: 600 } : {};
  receivers.fault = (body) => (how === 'slow' ? 'silence' : { status: Number(how), body, ...wait });
};

/** Their types, in order. */
export const eventsOf = (told: Receivers): string =>
  told
    .taken<{ type: string }>('/events')
    .map(({ type }) => type.split('.').at(-1))
    .join(' ');

/** Of each message its first line as it is now, and those of its replies. */
export const slackOf = ({ slack }: Receivers): unknown[][] =>
  [...slack.values()].map(({ versions, replies }) => [versions.at(-1), ...replies].map((one) => one?.['text']));
