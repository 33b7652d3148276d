import { expect, test } from 'vitest';
import { COPIED_RESOURCE_KINDS } from '../../../../src/kube/objects/copied-kinds.ts';
import { createListRef, toCacheKey } from '../../../../src/kube/objects/objects.ts';
import type { MeasuredSpec } from '../../../../src/model/spec.ts';
import { monitorsCheck } from '../../../../src/rules/policies/copied.ts';
import { deploymentWorkload } from '../../../../src/workloads/index.ts';
import { aSpec } from '../../../fakes/spec.ts';
import { LATENCY } from '../../rollout/plan.ts';
import { deployment, see, service, targetIn } from '../../workloads/deployment/world.ts';

const LABELS = { app: 'checkout', team: 'shop' };
const WORLD = [deployment(), service('checkout', { app: 'checkout' }, { metadata: { labels: LABELS } })];
const METRIC = { ...LATENCY, name: 'queue', max: 1, unit: null };

const severities = (query: string, ofMonitor: object = {}, ofMetric: Partial<MeasuredSpec> = {}): readonly string[] => {
  const target = targetIn(WORLD);
  const own = see(deploymentWorkload.reads(target, true), WORLD);
  const monitor = {
    apiVersion: COPIED_RESOURCE_KINDS.ServiceMonitor.apiVersion,
    kind: 'ServiceMonitor',
    metadata: { namespace: 'shop', name: 'all' },
    spec: { selector: { matchLabels: { team: 'shop' } }, endpoints: [{ port: 'http' }], ...ofMonitor },
  };
  const lists = new Map([
    ...own.lists,
    [toCacheKey(createListRef(COPIED_RESOURCE_KINDS.ServiceMonitor, 'shop')), [monitor]],
  ]);
  const spec = { ...aSpec(), metrics: [{ ...METRIC, query, ...ofMetric }] };
  return monitorsCheck
    .find({ spec, target, plan: null, fields: {}, paths: [] }, { objects: own.objects, lists })
    .map(({ severity }) => severity);
};

const BY_JOB = 'max(queue{job="checkout", pod=~"{{pods}}"})';

test.each([BY_JOB, 'max(queue{pod=~"{{ pods }}",service=~"checkout"})'])('%s is refused', (query) => {
  expect(severities(query)).toEqual(['error']);
});

test.each([
  'max(queue{job="{{service}}", pod=~"{{pods}}"})',
  'max(queue{job=~"checkout.*", pod=~"{{pods}}"})',
  'max(queue{job="kubelet", exported_job="checkout", pod=~"{{pods}}"})',
  'max(queue{pod=~"{{pods}}"}) / max(queue{job="checkout"})',
])('%s is not', (query) => {
  expect(severities(query)).toEqual([]);
});

test.each([
  { jobLabel: 'team' },
  { endpoints: [{ port: 'http', honorLabels: true }] },
  { endpoints: [{ port: 'http', relabelings: [{ targetLabel: 'job', replacement: 'checkout' }] }] },
  { selector: { matchLabels: { team: 'other' } } },
])('nothing is said where the job may have its name from elsewhere: %j', (ofMonitor) => {
  expect(severities(BY_JOB, ofMonitor)).toEqual([]);
});

test('a metric that never decides is only warned of', () => {
  expect(severities(BY_JOB, {}, { dryRun: true })).toEqual(['warning']);
});
