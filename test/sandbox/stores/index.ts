import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text as readText } from 'node:stream/consumers';
import type { Sandbox } from '../index.ts';
import { cloudwatch } from './cloudwatch.ts';
import { countIn, type Dialect, type Hit } from './counting.ts';
import { azure, loki, search, splunk } from './log-dialects.ts';
import { datadog, dynatrace, google, graphite, influxdb, newrelic, signalflow } from './metric-dialects.ts';
import { STORE_KEY, usageOf } from './usages.ts';

const DIALECTS: Readonly<Record<string, Dialect>> = {
  azure,
  cloudwatch,
  datadog,
  dynatrace,
  elasticsearch: search,
  google,
  graphite,
  influxdb,
  loki,
  newrelic,
  opensearch: search,
  splunk,
  'splunk-observability': signalflow,
};

export type Trouble = 'partial' | 'refused' | 'limited' | 'broken' | 'invalid';

export interface Call {
  readonly method: string;
  readonly url: URL;
  /** By their names in lower case. */
  readonly headers: Readonly<Record<string, unknown>>;
  readonly body: string;
}

export interface Reply {
  readonly status: number;
  readonly body: string;
  readonly retryAfterMs: number | null;
}

export const RETRY_AFTER_MS = 150_000;

const reply = (status: number, body: unknown): Reply => ({
  status,
  body: typeof body === 'string' ? body : JSON.stringify(body),
  retryAfterMs: status === 429 ? RETRY_AFTER_MS : null,
});

const isKnown = (name: string, { headers }: Call): boolean => {
  // These two have no login of their own.
  if (['loki', 'graphite'].includes(name) && !('authorization' in headers)) return true;
  return name === 'cloudwatch'
    ? /^AWS4-HMAC-SHA256 .*\/eu-west-1\/monitoring\//.test(`${headers['authorization']}`)
    : usageOf(name).headers.every((start) => `${headers[start.replace(/:.*/, '').toLowerCase()]}`.endsWith(STORE_KEY));
};

/** What a store that holds these requests says. */
export const answerOf = (name: string, call: Call, hits: readonly Hit[], trouble: Trouble | null): Reply => {
  const dialect = DIALECTS[name];
  if (dialect === undefined) throw new Error(`test/sandbox/stores/index.ts has no stand-in for the store ${name}`);
  if (!dialect.route.test(`${call.method} ${call.url.pathname}`)) return reply(404, 'not found');
  const refusal = dialect.refusal?.(call) ?? null;
  if (refusal !== null) return reply(...refusal);
  if (trouble === 'refused' || !isKnown(name, call)) return reply(403, dialect.error(`not valid: (${STORE_KEY})`));
  if (trouble === 'limited') return reply(429, dialect.error('too many requests'));
  if (trouble === 'invalid') return reply(400, dialect.error('unexpected token'));
  if (trouble === 'broken') return reply(200, '<html><title>Sign in</title></html>');
  try {
    return reply(200, dialect.answer({ ...call, hits, count: (asked) => countIn(hits, asked) }, trouble === 'partial'));
  } catch (error) {
    return reply(400, dialect.error(String(error)));
  }
};

/** As the AWS Load Balancer Controller makes one for each Service of an Ingress. */
export const bindingOf = (namespace: string, service: string) => ({
  apiVersion: 'elbv2.k8s.aws/v1beta1',
  kind: 'TargetGroupBinding',
  metadata: { namespace, name: `k8s-${service}` },
  spec: {
    serviceRef: { name: service, port: 80 },
    targetGroupARN: `arn:aws:elasticloadbalancing:eu-west-1:123456789012:targetgroup/${service}/${namespace}`,
  },
});

export interface StandIn {
  readonly url: string;
  /** When it was asked. */
  readonly asked: readonly number[];
  /** A request is known `lateMs` after it was answered, as `shown` has it; null: never. */
  readonly control: { lateMs: number; trouble: Trouble | null; shown: (hit: Hit) => Hit | null };
  stop(): void;
}

/** A store that is told of every request of the sandbox's users. */
export const startStandIn = async (name: string, { traffic, cluster }: Sandbox, lateMs: number): Promise<StandIn> => {
  if (name === 'cloudwatch')
    cluster.apply(['checkout', 'checkout-canary'].map((service) => bindingOf('shop', service)));
  const control: StandIn['control'] = { lateMs, trouble: null, shown: (hit) => hit };
  const asked: number[] = [];
  const server = createServer(async (request, response) => {
    const { method = '', url = '', headers } = request;
    const call = { method, url: new URL(url, 'http://store'), headers, body: await readText(request) };
    const until = Date.now() - control.lateMs;
    asked.push(Date.now());
    const hits = traffic.records.flatMap(({ at, pod, code, latencyMs }) =>
      pod === null || at > until ? [] : (control.shown({ at, pod, code, latencyMs }) ?? []),
    );
    const { status, body, retryAfterMs } = answerOf(name, call, hits, control.trouble);
    response.writeHead(status, retryAfterMs === null ? {} : { 'retry-after': `${retryAfterMs / 1000}` });
    response.end(body);
  });
  const stop = (): void => {
    server.closeAllConnections();
    server.close();
  };
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, asked, control, stop };
};
