import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { VENDOR_CONFORMANCE_CASES } from '../../../conformance/count-store.ts';
import {
  createVendorUnderTest,
  formatVendorRequest,
  type VendorBackend,
  type VendorRecording,
} from '../../../conformance/count-store-subject.ts';
import { ALB_UNANSWERED_METRIC } from '../../../sandbox/stores/usages.ts';
import type { RealMetricsProvider } from './real.ts';

const RECORDINGS_FOLDER = join(import.meta.dirname, '../../../integration/providers/recorded');

const buildErrorsMetricInput = (text: string) => ({
  metrics: JSON.stringify([{ name: 'errors', requests: text, failures: text }]),
});
const SERVICE_PROXY_INPUTS = { 'store-url': 'service://monitoring/store:80', 'store-headers': '' };
const INFLUX_FROM_WHERE = "FROM http WHERE namespace = '{{namespace}}' AND pod =~ /{{pods}}/";

/**
 * These cases query the data that the conformance case `value` wrote: stable has 40 requests and then 50, and the
 * canary has 5.
 */
const REAL_PROVIDER_CASES: readonly (readonly [
  store: string,
  description: string,
  inputs: Readonly<Record<string, string>>,
  stable: RegExp,
])[] = [
  [
    'opensearch',
    'rejects a query on a text field',
    buildErrorsMetricInput('workload:{{deployment}}'),
    /rejected the query.*keyword field/,
  ],
  [
    'opensearch',
    'matches the whole value of a keyword field',
    buildErrorsMetricInput('kubernetes.namespace:{{namespace}} workload.keyword:{{deployment}}'),
    /,90\]\]\}\],"fail/,
  ],
  ['opensearch', 'accepts a GET, as the service proxy sends it', SERVICE_PROXY_INPUTS, /,90\]\]/],
  [
    'opensearch',
    'reports an invalid query',
    buildErrorsMetricInput('kubernetes.pod.name:/{{pods}}/ AND ('),
    /rejected the query.*Failed to parse/,
  ],
  ['opensearch', 'reports a missing index', { 'store-settings': 'index: none-*' }, /no index matches/],
  [
    'influxdb',
    'computes increases from cumulative counters',
    buildErrorsMetricInput(`SELECT non_negative_difference(max(total)) ${INFLUX_FROM_WHERE}`),
    /,48\]\]/,
  ],
  [
    'influxdb',
    'reports an invalid query',
    buildErrorsMetricInput(`SELECT sum( ${INFLUX_FROM_WHERE}`),
    /rejected the query.*error parsing/,
  ],
  ['influxdb', 'reports a missing database', { 'store-settings': 'database: none' }, /check `database`/],
  [
    'cloudwatch',
    'counts unanswered requests as requests minus responses',
    { metrics: JSON.stringify([ALB_UNANSWERED_METRIC]) },
    /,90\]\]\}\],"failures":\[\]/,
  ],
  ['graphite', 'counts requests without a pod breakdown', { 'store-settings': '' }, /"pod":null.*,90\]\]/],
  [
    'graphite',
    'reports an invalid query',
    buildErrorsMetricInput('nothing(stats_counts.{{pods}})'),
    /rejected the query.*nothing/,
  ],
  [
    'graphite',
    'rejects a bucket that is shorter than the stored resolution',
    { 'store-settings': 'bucket: 5s' },
    /10s apart/,
  ],
];

type RecordAssertion = (text: string, holds: boolean, measured: string) => void;

/** Runs the conformance cases that need no injected fault, and the cases that only a real provider can show. */
export const runProviderConformance = async (provider: RealMetricsProvider, claim: RecordAssertion): Promise<void> => {
  const origin = (Math.floor(Date.now() / 60_000) - 10) * 60_000;
  const createBackend = (
    namespace: string,
    recordedCalls: VendorRecording['shapes'][string][number][] = [],
  ): VendorBackend => ({
    ...{ name: provider.name, url: provider.url, namespace, origin },
    add: (hits) => provider.add(hits.map((hit) => ({ ...hit, namespace }))),
    answer: async (call) => {
      const { method, url, body, headers } = call;
      const response = await fetch(provider.url + url.pathname + url.search, {
        method,
        headers: headers as Record<string, string>,
        body: body || null,
      });
      const reply = { status: response.status, body: await response.text(), retryAfterMs: null };
      recordedCalls.push({ request: formatVendorRequest(call), ...reply });
      return reply;
    },
  });
  const expectToPass = (description: string, run: Promise<void>): Promise<void> =>
    run.then(
      () => claim(`${provider.version} ${description}`, true, ''),
      (error: unknown) => claim(`${provider.version} ${description}`, false, String(error)),
    );
  const shapes: Record<string, VendorRecording['shapes'][string][number][]> = {};
  for (const { name, description, run } of VENDOR_CONFORMANCE_CASES.filter(({ trouble }) => trouble === undefined)) {
    shapes[name] = [];
    await expectToPass(description, run(createVendorUnderTest(createBackend(`shape-${name}`, shapes[name]))));
  }
  for (const [, description, inputs, expected] of REAL_PROVIDER_CASES.filter(([name]) => name === provider.name))
    await expectToPass(
      description,
      createVendorUnderTest({ ...createBackend('shape-value'), inputs })
        .counts(2)
        .then(([stable]) => assert.match(JSON.stringify(stable), expected)),
    );
  if (process.env['RECORD'] === '1')
    fs.writeFileSync(
      join(RECORDINGS_FOLDER, `${provider.name}.json`),
      `${JSON.stringify({ of: provider.version, origin, shapes }, null, 2)}\n`,
    );
};
