import { expect, test } from 'vitest';
import { COPIED_RESOURCE_KINDS } from '../../../../../src/base/kube/copied-kinds.ts';
import { ObjectCache } from '../../../../../src/base/kube/objects.ts';
import { createListRef, toCacheKey } from '../../../../../src/base/kube/refs.ts';
import type { MeasuredSpec } from '../../../../../src/base/model/metric-spec.ts';
import { deploymentWorkload } from '../../../../../src/core/workloads/index.ts';
import { monitorsCheck } from '../../../../../src/preflight/rules/policies/monitors.ts';
import { buildTestSpec } from '../../../../fakes/spec.ts';
import { P99_THRESHOLD_METRIC } from '../../../core/rollout/plan.ts';
import {
  buildCacheFromObjects,
  buildClusterIpService,
  buildHealthyDeployment,
  resolveTargetOrThrow,
} from '../../../core/workloads/deployment/world.ts';

const LABELS = { app: 'checkout', team: 'shop' };
const CLUSTER_OBJECTS = [
  buildHealthyDeployment(),
  buildClusterIpService('checkout', { app: 'checkout' }, { metadata: { labels: LABELS } }),
];
const METRIC = { ...P99_THRESHOLD_METRIC, name: 'queue', max: 1, unit: null };

const listSeverities = (
  query: string,
  monitorSpec: object = {},
  metricOverrides: Partial<MeasuredSpec> = {},
): readonly string[] => {
  const target = resolveTargetOrThrow(CLUSTER_OBJECTS);
  const workloadCache = buildCacheFromObjects(deploymentWorkload.listReads(target, true), CLUSTER_OBJECTS);
  const monitor = {
    apiVersion: COPIED_RESOURCE_KINDS.ServiceMonitor.apiVersion,
    kind: 'ServiceMonitor',
    metadata: { namespace: 'shop', name: 'all' },
    spec: { selector: { matchLabels: { team: 'shop' } }, endpoints: [{ port: 'http' }], ...monitorSpec },
  };
  const lists = new Map([
    ...workloadCache.lists,
    [toCacheKey(createListRef(COPIED_RESOURCE_KINDS.ServiceMonitor, 'shop')), [monitor]],
  ]);
  const spec = { ...buildTestSpec(), metrics: [{ ...METRIC, query, ...metricOverrides }] };
  return monitorsCheck
    .findProblems(
      { spec, target, plan: null, writtenFields: {}, routeKinds: [] },
      new ObjectCache({ objects: workloadCache.objects, lists }),
    )
    .map(({ severity }) => severity);
};

const QUERY_BY_JOB = 'max(queue{job="checkout", pod=~"{{pods}}"})';

test.each([QUERY_BY_JOB, 'max(queue{pod=~"{{ pods }}",service=~"checkout"})'])(
  "rejects a query whose job or service label matches only stable's Service: %s",
  (query) => {
    expect(listSeverities(query)).toEqual(['error']);
  },
);

test.each([
  'max(queue{job="{{service}}", pod=~"{{pods}}"})',
  'max(queue{job=~"checkout.*", pod=~"{{pods}}"})',
  'max(queue{job="kubelet", exported_job="checkout", pod=~"{{pods}}"})',
  'max(queue{pod=~"{{pods}}"}) / max(queue{job="checkout"})',
])("accepts a query whose job label does not exclude the canary's pods: %s", (query) => {
  expect(listSeverities(query)).toEqual([]);
});

test.each([
  { jobLabel: 'team' },
  { endpoints: [{ port: 'http', honorLabels: true }] },
  { endpoints: [{ port: 'http', relabelings: [{ targetLabel: 'job', replacement: 'checkout' }] }] },
  { selector: { matchLabels: { team: 'other' } } },
])('accepts a query by job if the ServiceMonitor may not name the job after the Service: %j', (monitorSpec) => {
  expect(listSeverities(QUERY_BY_JOB, monitorSpec)).toEqual([]);
});

test('only warns about a stable-only job label in a dry-run metric', () => {
  expect(listSeverities(QUERY_BY_JOB, {}, { dryRun: true })).toEqual(['warning']);
});
