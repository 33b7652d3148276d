import { expect, test } from 'vitest';
import type { Finding } from '../../../../../src/base/findings/finding.ts';
import { type KubeObject, SERVICE } from '../../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../../src/base/kube/refs.ts';
import { deploymentWorkload } from '../../../../../src/core/workloads/index.ts';
import { monitorsCheck } from '../../../../../src/preflight/rules/policies/monitors.ts';
import { buildTestSpec } from '../../../../fakes/spec.ts';
import { P99_THRESHOLD_METRIC } from '../../../core/rollout/plan.ts';
import { buildMatchLabelsSelector, buildTrackedPolicy } from '../../../core/workloads/deployment/policies.ts';
import {
  buildCacheFromObjects,
  buildClusterIpService,
  buildHealthyDeployment,
  resolveTargetOrThrow,
} from '../../../core/workloads/deployment/world.ts';

const APP = { app: 'checkout' };
const LABELS = { ...APP, component: 'metrics' };
const CLUSTER_OBJECTS = [buildHealthyDeployment(), buildClusterIpService('checkout', APP)];
const METRICS_SERVICE_COPY = { ref: createObjectRef(SERVICE, 'shop', 'checkout-metrics-canary'), manifest: {} };
const METRIC = { ...P99_THRESHOLD_METRIC, name: 'queue', max: 1, unit: null };

const runMonitorsCheck = (
  selector: string,
  objects: readonly KubeObject[],
  copiedResources = [METRICS_SERVICE_COPY],
): readonly Finding[] => {
  const target = { ...resolveTargetOrThrow(CLUSTER_OBJECTS), copiedResources };
  const spec = { ...buildTestSpec(), metrics: [{ ...METRIC, query: `max(queue{${selector}})` }] };
  const context = { spec, target, plan: null, writtenFields: {}, routeKinds: [] };
  const workloadCache = buildCacheFromObjects(deploymentWorkload.listReads(target, true), CLUSTER_OBJECTS);
  const refs = [...deploymentWorkload.listReads(target, true), ...monitorsCheck.listReads(context, workloadCache)];
  return monitorsCheck.findProblems(context, buildCacheFromObjects(refs, [...CLUSTER_OBJECTS, ...objects]));
};

const buildMonitoredService = (monitorSpec: object = {}): readonly KubeObject[] => [
  buildClusterIpService('checkout-metrics', APP, { metadata: { labels: LABELS } }),
  buildTrackedPolicy('ServiceMonitor', 'all', {
    selector: buildMatchLabelsSelector(LABELS),
    endpoints: [{ port: 'http' }],
    ...monitorSpec,
  }),
];

const PODS_MATCHER = 'pod=~"{{pods}}"';

test('warns about a second Service with a scrape annotation unless it is copied for the canary', () => {
  const objects = [
    buildClusterIpService('checkout-metrics', APP, { metadata: { annotations: { 'prometheus.io/scrape': 'true' } } }),
  ];

  expect(runMonitorsCheck(PODS_MATCHER, objects, [])).toMatchObject([
    { rule: 'monitor-second-service', severity: 'warning', where: 'Service shop/checkout-metrics' },
  ]);
  expect(runMonitorsCheck(PODS_MATCHER, objects)).toEqual([]);
});

test("rejects a query by the second Service's job, and accepts the suggested matcher", () => {
  const bothJobsMatcher = 'job=~"checkout-metrics|checkout-metrics-canary"';

  expect(runMonitorsCheck(`job="checkout-metrics", ${PODS_MATCHER}`, buildMonitoredService())).toMatchObject([
    { severity: 'error', advice: expect.stringContaining(bothJobsMatcher) },
  ]);
  expect(runMonitorsCheck(`${bothJobsMatcher}, ${PODS_MATCHER}`, buildMonitoredService())).toEqual([]);
});

test('accepts a query by a job that `jobLabel` makes the same for both versions', () => {
  expect(runMonitorsCheck(`job="checkout", ${PODS_MATCHER}`, buildMonitoredService({ jobLabel: 'app' }))).toEqual([]);
});

test.each([
  ['job="{{service}}"', { jobLabel: 'app' }],
  ['app="{{deployment}}"', { targetLabels: ['app'] }],
])("warns about %s if the ServiceMonitor's %j gives the canary's series stable's value", (selector, monitorSpec) => {
  expect(runMonitorsCheck(selector, buildMonitoredService(monitorSpec))).toMatchObject([
    { severity: 'warning', rule: 'monitor-label-shared', message: expect.stringContaining(selector) },
  ]);
  expect(runMonitorsCheck(selector, buildMonitoredService())).toEqual([]);
});
