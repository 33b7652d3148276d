import * as fc from 'fast-check';
import { knativeRouter } from '../../../../src/adapters/routers/knative.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { asRecord, type UnknownRecord } from '../../../../src/base/util/shape.ts';
import { defineRouterConformanceTests } from '../../../conformance/router.ts';
import type { RouterFixture } from '../../../conformance/router-fixture.ts';
import { buildInvalidRouteCase } from '../../../conformance/router-fixture.ts';
import type { SecondBackendEffect, SecondBackendEffects } from '../../../conformance/router-one-backend.ts';
import { type ClusterSnapshot, createClusterSnapshot } from '../../../conformance/world.ts';
import {
  buildKnativeService,
  buildPinnedTarget,
  CANARY_REVISION,
  getKnativeTraffic,
  knativeServiceRef,
  knativeTarget,
  LATEST_REVISION_TARGET,
  STABLE_REVISION,
  withReconciledKnativeStatus,
} from './knative-services.ts';
import { mapSnapshotObjects, withSpecFields } from './weighted-backends.ts';

const buildSnapshot = (traffic: unknown, metadata: object = {}): ClusterSnapshot =>
  createClusterSnapshot([{ ref: knativeServiceRef, object: buildKnativeService(traffic, { metadata }) }]);

const isStableTarget = (entry: UnknownRecord): boolean =>
  (entry['revisionName'] === STABLE_REVISION && entry['tag'] !== 'prev') ||
  (entry['latestRevision'] === true && entry['percent'] !== 0);
const isCanaryTarget = ({ revisionName }: UnknownRecord): boolean => revisionName === CANARY_REVISION;
const sumPercents = (entries: readonly UnknownRecord[]): number =>
  entries.reduce((total, { percent }) => total + Number(percent), 0);

const isValidPercent = (percent: unknown): boolean =>
  percent === undefined || (Number.isInteger(percent) && Number(percent) >= 0 && Number(percent) <= 100);

/**
 * Lists the errors that Knative's admission webhook would report (github.com/knative/serving at 98e5ef9,
 * pkg/apis/serving/v1/route_validation.go).
 */
const listWebhookErrors = (object: KubeObject): readonly string[] => {
  const entries = getKnativeTraffic(object);
  const tags = entries.flatMap(({ tag }) => (tag === undefined ? [] : [tag]));
  const totalPercent = entries.reduce((total, { percent }) => total + Number(percent ?? 0), 0);
  return [
    ...(totalPercent === 100 ? [] : [`Traffic targets sum to ${totalPercent}, want 100`]),
    ...(new Set(tags).size === tags.length ? [] : ['Multiple definitions for a tag']),
    ...entries.flatMap(({ percent, revisionName, latestRevision }) => [
      ...(isValidPercent(percent) ? [] : [`percent ${JSON.stringify(percent)} is no whole number from 0 to 100`]),
      ...(latestRevision !== undefined && latestRevision === (revisionName !== undefined)
        ? [`may not set revisionName when latestRevision is ${JSON.stringify(latestRevision)}`]
        : []),
    ]),
  ];
};

const readUnownedFields = (object: KubeObject): unknown => {
  const { generation: _generation, resourceVersion: _version, ...metadata } = object.metadata;
  const others = getKnativeTraffic(object).filter((entry) => !isCanaryTarget(entry));
  const traffic = others.map((entry) => (isStableTarget(entry) ? { tag: entry['tag'] } : entry));
  return { metadata, spec: { ...asRecord(object['spec']), traffic } };
};

const buildIdleTarget = (tag: string, index: number) =>
  index % 2 === 0 ? { latestRevision: true, percent: 0, tag } : buildPinnedTarget('checkout-00003', 0, { tag });

const snapshotArbitrary = fc
  .tuple(fc.uniqueArray(fc.constantFrom('blue', 'next', 'old'), { maxLength: 3 }), fc.nat({ max: 3 }), fc.boolean())
  .map(([tags, stableIndex, isPinned]) => {
    const others = tags.map(buildIdleTarget);
    return buildSnapshot([
      ...others.slice(0, stableIndex),
      isPinned ? buildPinnedTarget(STABLE_REVISION, 100) : LATEST_REVISION_TARGET,
      ...others.slice(stableIndex),
    ]);
  });

const invalidRouteCases: RouterFixture['broken'] = [
  buildInvalidRouteCase('a Service that does not exist', createClusterSnapshot([]), 'route-missing'),
  buildInvalidRouteCase('traffic that is not a list', buildSnapshot('all'), 'route-unreadable', /spec\.traffic/),
  buildInvalidRouteCase(
    'a percent that is not an integer',
    buildSnapshot([buildPinnedTarget(STABLE_REVISION, 99.5)]),
    'route-unreadable',
  ),
  buildInvalidRouteCase(
    'traffic that is already split',
    buildSnapshot([buildPinnedTarget(STABLE_REVISION, 90), buildPinnedTarget('checkout-00006', 10)]),
    'route-already-split',
    /checkout-00007.*90%.*checkout-00006.*10%/,
  ),
  buildInvalidRouteCase(
    'traffic that another revision has',
    buildSnapshot([buildPinnedTarget('checkout-00005', 100)]),
    'knative-traffic-moving',
    /checkout-00005/,
  ),
  buildInvalidRouteCase(
    'traffic that Knative is still moving',
    mapSnapshotObjects(buildSnapshot([LATEST_REVISION_TARGET]), (object) => ({
      ...object,
      status: {
        ...asRecord(object['status']),
        traffic: [buildPinnedTarget('checkout-00006', 70), buildPinnedTarget(STABLE_REVISION, 30)],
      },
    })),
    'knative-traffic-moving',
    /\(checkout-00006 70%.*checkout-00007 30%\)/,
  ),
  buildInvalidRouteCase(
    'stable named twice without a tag',
    buildSnapshot([buildPinnedTarget(STABLE_REVISION, 100), buildPinnedTarget(STABLE_REVISION, 0)]),
    'knative-duplicate-target',
  ),
  buildInvalidRouteCase(
    'a Service that is being deleted',
    buildSnapshot([LATEST_REVISION_TARGET], { deletionTimestamp: '2026-12-22T10:00:00Z' }),
    'route-terminating',
  ),
];

/** Each revision has all of its settings in its own template, so a second traffic target does not affect them. */
const revisionLevelSetting: SecondBackendEffect = {
  how: 'not touched',
  source:
    'github.com/knative/serving at 98e5ef9, pkg/apis/serving/v1/route_types.go: an entry has a revision, a percent and a tag alone',
};
const oneBackend: SecondBackendEffects = {
  authentication: revisionLevelSetting,
  rewrites: revisionLevelSetting,
  stickiness: revisionLevelSetting,
  'health checks': revisionLevelSetting,
  'TLS to the pods': revisionLevelSetting,
  'timeouts and buffers': revisionLevelSetting,
  retries: revisionLevelSetting,
  'rate limits': revisionLevelSetting,
  'choice of a pod': revisionLevelSetting,
};

const buildFixture = (title: string, traffic: readonly object[]): RouterFixture => ({
  title: `knative, ${title}`,
  router: knativeRouter,
  target: knativeTarget,
  written: [knativeServiceRef],
  world: buildSnapshot(traffic),
  worlds: snapshotArbitrary,
  weights: [100, 500, 1_000, 2_000, 5_000, 9_900, 10_000],
  faults: listWebhookErrors,
  settle: (snapshot) => mapSnapshotObjects(snapshot, (object) => withReconciledKnativeStatus(object)),
  // Knative reports that a route is not ready yet, but never that it is rejected.
  refuse: null,
  splits: (snapshot) =>
    [...snapshot.values()].map(getKnativeTraffic).map((entries) => ({
      stable: sumPercents(entries.filter(isStableTarget)),
      canary: sumPercents(entries.filter(isCanaryTarget)),
    })),
  foreign: readUnownedFields,
  inserts: [(object) => withSpecFields(object, { traffic: [buildIdleTarget('new', 0), ...getKnativeTraffic(object)] })],
  revert: (_object, start) => start,
  broken: invalidRouteCases,
  restores: true,
  testsGeneration: true,
});

defineRouterConformanceTests({ ...buildFixture('the latest revision', [LATEST_REVISION_TARGET]), oneBackend });
defineRouterConformanceTests(
  buildFixture('a pinned revision among tags', [
    buildIdleTarget('next', 0),
    buildPinnedTarget(STABLE_REVISION, 100, { tag: 'current' }),
    buildPinnedTarget(STABLE_REVISION, 0, { tag: 'prev' }),
  ]),
);
