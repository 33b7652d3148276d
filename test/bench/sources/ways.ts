import { existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { CountProvider } from '../../../src/ports/count-provider.ts';
import { METRICS_VENDORS } from '../../../src/providers/vendors/index.ts';
import type { Sandbox } from '../../sandbox/index.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { deploymentOf } from '../../sandbox/stores/counting.ts';
import { startStandIn } from '../../sandbox/stores/index.ts';
import { storeInputs } from '../../sandbox/stores/usages.ts';
import { startStore } from '../waits/store.ts';

export interface Opened {
  readonly inputs: Readonly<Record<string, string>>;
  /** Until it knows stable. */
  readonly pastMs: number;
  /** When it was asked. */
  asked(): readonly number[];
  stop(): unknown;
}

/** A row of the table. */
export interface Way {
  readonly name: string;
  /** The start of the paths of its tests, and a part of their names. */
  readonly tests: readonly [path: string, name?: string];
  readonly triedOn: string;
  readonly age: string;
  /** Text: why no release is played. */
  readonly open: ((sandbox: Sandbox) => Promise<Opened>) | string;
}

const podsAsked = ({ cluster }: Sandbox): readonly number[] =>
  cluster.calls.filter(({ path }) => /\/pods\/.*\/proxy/.test(path)).map(({ at }) => at);

const prometheus =
  (scrape: string) =>
  async (sandbox: Sandbox): Promise<Opened> => {
    const { url, requests, stop } = await startStore(sandbox, 15_000);
    return {
      inputs: { prometheus: url, scrape, metrics: ERRORS_METRIC },
      pastMs: 90_000,
      asked: () => [...requests.map(({ at }) => at), ...podsAsked(sandbox)],
      stop,
    };
  };

const scrape = async (sandbox: Sandbox): Promise<Opened> => ({
  inputs: { scrape: ':8080/metrics', metrics: ERRORS_METRIC },
  pastMs: 5_000,
  asked: () => podsAsked(sandbox),
  stop: () => undefined,
});

const web = async ({ traffic }: Sandbox): Promise<Opened> => {
  const asked: number[] = [];
  const server = createServer(({ url }, response) => {
    asked.push(Date.now());
    const own = traffic.records.filter(({ pod }) => `/${deploymentOf(pod ?? '')}` === url);
    response.end(JSON.stringify({ requests: own.length, failures: own.filter(({ code }) => code >= 500).length }));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/{{deployment}}`;
  const metrics = JSON.stringify([{ name: 'errors', url, requests: '$.requests', failures: '$.failures' }]);
  return { inputs: { metrics }, pastMs: 5_000, asked: () => asked, stop: () => server.close() };
};

const ofStore = ({ name, bucketMs, delayMs }: CountProvider): Way => {
  const recorded = join(import.meta.dirname, `../../unit/providers/vendors/recorded/${name}.json`);
  return {
    name: `\`store: ${name}\``,
    tests: ['test/unit/providers/vendors/conformance', `store ${name},`],
    triedOn: existsSync(recorded)
      ? (JSON.parse(readFileSync(recorded, 'utf8')) as { readonly of: string }).of
      : '*stand-in*',
    age: `${delayMs / 1000} to ${(delayMs + bucketMs) / 1000} s`,
    open: async (sandbox) => {
      const { url, asked, stop } = await startStandIn(name, sandbox, delayMs);
      return { inputs: storeInputs(name, url), pastMs: delayMs + bucketMs, asked: () => asked, stop };
    },
  };
};

const SCRAPE = ['test/unit/providers/scrape/conformance'] as const;
const NO_REQUESTS = 'counts no requests';

export const WAYS: readonly Way[] = [
  {
    name: '`prometheus`, `scrape: off`',
    tests: ['test/unit/providers/prometheus/prometheus.test'],
    triedOn: 'Prometheus, VictoriaMetrics',
    age: 'a scrape, here 15 s',
    open: prometheus('off'),
  },
  {
    name: '`prometheus`, pods read ahead',
    tests: ['test/unit/providers/scrape/direct'],
    triedOn: 'Prometheus',
    age: '1 s',
    open: prometheus(''),
  },
  {
    name: '`prometheus-login`',
    tests: ['test/unit/providers/auth/conformance'],
    triedOn: 'moto (STS); *stand-ins*',
    age: 'a scrape',
    open: 'as `prometheus`',
  },
  { name: '`scrape`', tests: SCRAPE, triedOn: 'kube-apiserver', age: '1 s', open: scrape },
  { name: '`scrape-router`', tests: SCRAPE, triedOn: 'Traefik', age: '1 s', open: 'not measured' },
  ...METRICS_VENDORS.map(ofStore),
  {
    name: '`url`',
    tests: ['test/unit/providers/web/conformance', 'web'],
    triedOn: '*stand-in*',
    age: '2 s',
    open: web,
  },
  {
    name: '`external`',
    tests: ['test/unit/providers/web/conformance', 'external'],
    triedOn: 'kube-apiserver; *stand-in* adapter',
    age: "the adapter's",
    open: 'not measured',
  },
  {
    name: '`job`',
    tests: ['test/acceptance/job-checks'],
    triedOn: 'the Job controller',
    age: 'its run',
    open: NO_REQUESTS,
  },
  {
    name: '`preset: pods`',
    tests: ['test/acceptance/pods.test'],
    triedOn: '*sandbox*',
    age: 'a look',
    open: NO_REQUESTS,
  },
];
