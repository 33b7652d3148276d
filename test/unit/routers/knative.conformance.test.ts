import fc from 'fast-check';
import type { KubeObject } from '../../../src/kube/objects/objects.ts';
import { knativeRouter } from '../../../src/routers/knative.ts';
import { asRecord, type UnknownRecord } from '../../../src/util/shape.ts';
import { routerConformance } from '../../conformance/router.ts';
import type { RouterFixture } from '../../conformance/router-fixture.ts';
import { wrong } from '../../conformance/router-fixture.ts';
import type { Fares, OneBackend } from '../../conformance/router-one-backend.ts';
import { type World, worldOf } from '../../conformance/world.ts';
import { CANARY, entriesOf, LATEST, pin, ref, STABLE, serviceOf, settled, target } from './ksvc.ts';
import { mapWorld, withSpec } from './lists.ts';

const buildSnapshot = (traffic: unknown, metadata: object = {}): World =>
  worldOf([{ ref, object: serviceOf(traffic, { metadata }) }]);

const isStableTarget = (entry: UnknownRecord): boolean =>
  (entry['revisionName'] === STABLE && entry['tag'] !== 'prev') ||
  (entry['latestRevision'] === true && entry['percent'] !== 0);
const isCanaryTarget = ({ revisionName }: UnknownRecord): boolean => revisionName === CANARY;
const sumPercents = (entries: readonly UnknownRecord[]): number =>
  entries.reduce((total, { percent }) => total + Number(percent), 0);

const isValidPercent = (percent: unknown): boolean =>
  percent === undefined || (Number.isInteger(percent) && Number(percent) >= 0 && Number(percent) <= 100);

/**
 * Lists the errors that Knative's admission webhook would report (github.com/knative/serving at 98e5ef9,
 * pkg/apis/serving/v1/route_validation.go).
 */
const listWebhookErrors = (object: KubeObject): readonly string[] => {
  const entries = entriesOf(object);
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
  const others = entriesOf(object).filter((entry) => !isCanaryTarget(entry));
  const traffic = others.map((entry) => (isStableTarget(entry) ? { tag: entry['tag'] } : entry));
  return { metadata, spec: { ...asRecord(object['spec']), traffic } };
};

const buildIdleTarget = (tag: string, index: number) =>
  index % 2 === 0 ? { latestRevision: true, percent: 0, tag } : pin('checkout-00003', 0, { tag });

const snapshotArbitrary = fc
  .tuple(fc.uniqueArray(fc.constantFrom('blue', 'next', 'old'), { maxLength: 3 }), fc.nat({ max: 3 }), fc.boolean())
  .map(([tags, stableIndex, isPinned]) => {
    const others = tags.map(buildIdleTarget);
    return buildSnapshot([
      ...others.slice(0, stableIndex),
      isPinned ? pin(STABLE, 100) : LATEST,
      ...others.slice(stableIndex),
    ]);
  });

const invalidRouteCases: RouterFixture['broken'] = [
  wrong('a Service that does not exist', worldOf([]), 'route-missing'),
  wrong('traffic that is no list', buildSnapshot('all'), 'route-unreadable', /spec\.traffic/),
  wrong('a percent that is no whole number', buildSnapshot([pin(STABLE, 99.5)]), 'route-unreadable'),
  wrong(
    'traffic that is split already',
    buildSnapshot([pin(STABLE, 90), pin('checkout-00006', 10)]),
    'route-already-split',
    /checkout-00007.*90%.*checkout-00006.*10%/,
  ),
  wrong(
    'traffic that another revision has',
    buildSnapshot([pin('checkout-00005', 100)]),
    'knative-traffic-moving',
    /checkout-00005/,
  ),
  wrong(
    'traffic that Knative is still moving',
    mapWorld(buildSnapshot([LATEST]), (object) => ({
      ...object,
      status: { ...asRecord(object['status']), traffic: [pin('checkout-00006', 70), pin(STABLE, 30)] },
    })),
    'knative-traffic-moving',
    /\(checkout-00006 70%.*checkout-00007 30%\)/,
  ),
  wrong(
    'stable named twice without a tag',
    buildSnapshot([pin(STABLE, 100), pin(STABLE, 0)]),
    'knative-duplicate-target',
  ),
  wrong(
    'a Service that is being deleted',
    buildSnapshot([LATEST], { deletionTimestamp: '2026-12-22T10:00:00Z' }),
    'route-terminating',
  ),
];

/** Each revision has all of its settings in its own template, so a second traffic target does not affect them. */
const revisionLevelSetting: Fares = {
  how: 'not touched',
  source:
    'github.com/knative/serving at 98e5ef9, pkg/apis/serving/v1/route_types.go: an entry has a revision, a percent and a tag alone',
};
const oneBackend: OneBackend = {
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
  target,
  written: [ref],
  world: buildSnapshot(traffic),
  worlds: snapshotArbitrary,
  weights: [100, 500, 1_000, 2_000, 5_000, 9_900, 10_000],
  faults: listWebhookErrors,
  settle: (snapshot) => mapWorld(snapshot, (object) => settled(object)),
  // Knative reports that a route is not ready yet, but never that it is rejected.
  refuse: null,
  splits: (snapshot) =>
    [...snapshot.values()].map(entriesOf).map((entries) => ({
      stable: sumPercents(entries.filter(isStableTarget)),
      canary: sumPercents(entries.filter(isCanaryTarget)),
    })),
  foreign: readUnownedFields,
  inserts: [(object) => withSpec(object, { traffic: [buildIdleTarget('new', 0), ...entriesOf(object)] })],
  revert: (_object, start) => start,
  broken: invalidRouteCases,
  restores: true,
  testsGeneration: true,
});

routerConformance({ ...buildFixture('the latest revision', [LATEST]), oneBackend });
routerConformance(
  buildFixture('a pinned revision among tags', [
    buildIdleTarget('next', 0),
    pin(STABLE, 100, { tag: 'current' }),
    pin(STABLE, 0, { tag: 'prev' }),
  ]),
);
