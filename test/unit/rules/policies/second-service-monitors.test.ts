import { expect, test } from 'vitest';
import type { Finding } from '../../../../src/findings/finding.ts';
import { createObjectRef, type KubeObject, SERVICE } from '../../../../src/kube/objects/objects.ts';
import { monitorsCheck } from '../../../../src/rules/policies/copied.ts';
import { deploymentWorkload } from '../../../../src/workloads/index.ts';
import { aSpec } from '../../../fakes/spec.ts';
import { LATENCY } from '../../rollout/plan.ts';
import { policy, selecting } from '../../workloads/deployment/policies.ts';
import { deployment, see, service, targetIn } from '../../workloads/deployment/world.ts';

const APP = { app: 'checkout' };
const LABELS = { ...APP, component: 'metrics' };
const WORLD = [deployment(), service('checkout', APP)];
const COPY = { ref: createObjectRef(SERVICE, 'shop', 'checkout-metrics-canary'), body: {} };
const METRIC = { ...LATENCY, name: 'queue', max: 1, unit: null };

const found = (selector: string, objects: readonly KubeObject[], companions = [COPY]): readonly Finding[] => {
  const target = { ...targetIn(WORLD), companions };
  const spec = { ...aSpec(), metrics: [{ ...METRIC, query: `max(queue{${selector}})` }] };
  const situation = { spec, target, plan: null, fields: {}, paths: [] };
  const own = see(deploymentWorkload.reads(target, true), WORLD);
  const refs = [...deploymentWorkload.reads(target, true), ...monitorsCheck.reads(situation, own)];
  return monitorsCheck.find(situation, see(refs, [...WORLD, ...objects]));
};

const monitored = (more: object = {}): readonly KubeObject[] => [
  service('checkout-metrics', APP, { metadata: { labels: LABELS } }),
  policy('ServiceMonitor', 'all', { selector: selecting(LABELS), endpoints: [{ port: 'http' }], ...more }),
];

const PODS = 'pod=~"{{pods}}"';

test('a second Service that is scraped by its annotation is warned of until it has a copy', () => {
  const objects = [service('checkout-metrics', APP, { metadata: { annotations: { 'prometheus.io/scrape': 'true' } } })];

  expect(found(PODS, objects, [])).toMatchObject([{ severity: 'warning', where: 'Service shop/checkout-metrics' }]);
  expect(found(PODS, objects)).toEqual([]);
});

test('a query by the job of the second Service is refused, and what the advice says is not', () => {
  const both = 'job=~"checkout-metrics|checkout-metrics-canary"';

  expect(found(`job="checkout-metrics", ${PODS}`, monitored())).toMatchObject([
    { severity: 'error', advice: expect.stringContaining(both) },
  ]);
  expect(found(`${both}, ${PODS}`, monitored())).toEqual([]);
});

test('a job that `jobLabel` names is that of both versions', () => {
  expect(found(`job="checkout", ${PODS}`, monitored({ jobLabel: 'app' }))).toEqual([]);
});

test.each([
  ['job="{{service}}"', { jobLabel: 'app' }],
  ['app="{{deployment}}"', { targetLabels: ['app'] }],
])('%s is warned of where the canary’s series have stable’s value by %j', (selector, ofMonitor) => {
  expect(found(selector, monitored(ofMonitor))).toMatchObject([
    { severity: 'warning', rule: 'monitor-label-shared', message: expect.stringContaining(selector) },
  ]);
  expect(found(selector, monitored())).toEqual([]);
});
