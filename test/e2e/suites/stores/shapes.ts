import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { SHAPES } from '../../../conformance/count-store.ts';
import { type Behind, openStore, type Recording, requestText } from '../../../conformance/count-store-subject.ts';
import { ALB_UNANSWERED } from '../../../sandbox/stores/usages.ts';
import type { Real } from './real.ts';

const RECORDED = join(import.meta.dirname, '../../../unit/providers/vendors/recorded');

const both = (text: string) => ({ metrics: JSON.stringify([{ name: 'errors', requests: text, failures: text }]) });
const PROXIED = { 'store-url': 'service://monitoring/store:80', 'store-headers': '' };
const WHERE = "FROM http WHERE namespace = '{{namespace}}' AND pod =~ /{{pods}}/";

/** Asked of what the shape `value` left: stable has 40 requests and then 50, the canary 5. */
const OTHERS: readonly (readonly [
  store: string,
  says: string,
  inputs: Readonly<Record<string, string>>,
  stable: RegExp,
])[] = [
  ['opensearch', 'refuses a field of text', both('workload:{{deployment}}'), /rejected the query.*keyword field/],
  [
    'opensearch',
    'matches a keyword whole',
    both('kubernetes.namespace:{{namespace}} workload.keyword:{{deployment}}'),
    /,90\]\]\}\],"fail/,
  ],
  ['opensearch', 'answers a GET', PROXIED, /,90\]\]/],
  [
    'opensearch',
    'names a wrong query',
    both('kubernetes.pod.name:/{{pods}}/ AND ('),
    /rejected the query.*Failed to parse/,
  ],
  ['opensearch', 'names a missing index', { 'store-settings': 'index: none-*' }, /no index matches/],
  [
    'influxdb',
    'takes the differences of counters',
    both(`SELECT non_negative_difference(max(total)) ${WHERE}`),
    /,48\]\]/,
  ],
  ['influxdb', 'names a wrong query', both(`SELECT sum( ${WHERE}`), /rejected the query.*error parsing/],
  ['influxdb', 'names a missing database', { 'store-settings': 'database: none' }, /check `database`/],
  [
    'cloudwatch',
    'subtracts responses from requests',
    { metrics: JSON.stringify([ALB_UNANSWERED]) },
    /,90\]\]\}\],"failures":\[\]/,
  ],
  ['graphite', 'counts without pods', { 'store-settings': '' }, /"pod":null.*,90\]\]/],
  ['graphite', 'names a wrong query', both('nothing(stats_counts.{{pods}})'), /rejected the query.*nothing/],
  ['graphite', 'refuses buckets finer than its points', { 'store-settings': 'bucket: 5s' }, /10s apart/],
];

type Claim = (text: string, holds: boolean, seen: string) => void;

/** The conformance suite, as far as a real store can play it, and what only a real one shows. */
export const tryShapes = async (real: Real, claim: Claim): Promise<void> => {
  const origin = (Math.floor(Date.now() / 60_000) - 10) * 60_000;
  const behind = (namespace: string, said: Recording['shapes'][string][number][] = []): Behind => ({
    ...{ name: real.name, url: real.url, namespace, origin },
    add: (hits) => real.add(hits.map((hit) => ({ ...hit, namespace }))),
    answer: async (call) => {
      const { method, url, body, headers } = call;
      const response = await fetch(real.url + url.pathname + url.search, {
        method,
        headers: headers as Record<string, string>,
        body: body || null,
      });
      const reply = { status: response.status, body: await response.text(), retryAfterMs: null };
      said.push({ request: requestText(call), ...reply });
      return reply;
    },
  });
  const holds = (says: string, run: Promise<void>): Promise<void> =>
    run.then(
      () => claim(`${real.version} ${says}`, true, ''),
      (error: unknown) => claim(`${real.version} ${says}`, false, String(error)),
    );
  const shapes: Record<string, Recording['shapes'][string][number][]> = {};
  for (const { name, says, run } of SHAPES.filter(({ trouble }) => trouble === undefined)) {
    shapes[name] = [];
    await holds(says, run(openStore(behind(`shape-${name}`, shapes[name]))));
  }
  for (const [, says, inputs, expected] of OTHERS.filter(([name]) => name === real.name))
    await holds(
      says,
      openStore({ ...behind('shape-value'), inputs })
        .counts(2)
        .then(([stable]) => assert.match(JSON.stringify(stable), expected)),
    );
  if (process.env['RECORD'] === '1')
    fs.writeFileSync(
      join(RECORDED, `${real.name}.json`),
      `${JSON.stringify({ of: real.version, origin, shapes }, null, 2)}\n`,
    );
};
