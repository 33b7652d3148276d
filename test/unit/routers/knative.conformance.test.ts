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

const worldWith = (traffic: unknown, metadata: object = {}): World =>
  worldOf([{ ref, object: serviceOf(traffic, { metadata }) }]);

const isStables = (entry: UnknownRecord): boolean =>
  (entry['revisionName'] === STABLE && entry['tag'] !== 'prev') ||
  (entry['latestRevision'] === true && entry['percent'] !== 0);
const isCanarys = ({ revisionName }: UnknownRecord): boolean => revisionName === CANARY;
const sum = (entries: readonly UnknownRecord[]): number =>
  entries.reduce((all, { percent }) => all + Number(percent), 0);

const isPercent = (percent: unknown): boolean =>
  percent === undefined || (Number.isInteger(percent) && Number(percent) >= 0 && Number(percent) <= 100);

/** What the webhook refuses (github.com/knative/serving at 98e5ef9, pkg/apis/serving/v1/route_validation.go). */
const faultsIn = (object: KubeObject): readonly string[] => {
  const entries = entriesOf(object);
  const tags = entries.flatMap(({ tag }) => (tag === undefined ? [] : [tag]));
  const all = entries.reduce((total, { percent }) => total + Number(percent ?? 0), 0);
  return [
    ...(all === 100 ? [] : [`Traffic targets sum to ${all}, want 100`]),
    ...(new Set(tags).size === tags.length ? [] : ['Multiple definitions for a tag']),
    ...entries.flatMap(({ percent, revisionName, latestRevision }) => [
      ...(isPercent(percent) ? [] : [`percent ${JSON.stringify(percent)} is no whole number from 0 to 100`]),
      ...(latestRevision !== undefined && latestRevision === (revisionName !== undefined)
        ? [`may not set revisionName when latestRevision is ${JSON.stringify(latestRevision)}`]
        : []),
    ]),
  ];
};

const foreign = (object: KubeObject): unknown => {
  const { generation: _generation, resourceVersion: _version, ...metadata } = object.metadata;
  const others = entriesOf(object).filter((entry) => !isCanarys(entry));
  const traffic = others.map((entry) => (isStables(entry) ? { tag: entry['tag'] } : entry));
  return { metadata, spec: { ...asRecord(object['spec']), traffic } };
};

const idle = (tag: string, index: number) =>
  index % 2 === 0 ? { latestRevision: true, percent: 0, tag } : pin('checkout-00003', 0, { tag });

const worlds = fc
  .tuple(fc.uniqueArray(fc.constantFrom('blue', 'next', 'old'), { maxLength: 3 }), fc.nat({ max: 3 }), fc.boolean())
  .map(([tags, at, isPinned]) => {
    const others = tags.map(idle);
    return worldWith([...others.slice(0, at), isPinned ? pin(STABLE, 100) : LATEST, ...others.slice(at)]);
  });

const broken: RouterFixture['broken'] = [
  wrong('a Service that does not exist', worldOf([]), 'route-missing'),
  wrong('traffic that is no list', worldWith('all'), 'route-unreadable', /spec\.traffic/),
  wrong('a percent that is no whole number', worldWith([pin(STABLE, 99.5)]), 'route-unreadable'),
  wrong(
    'traffic that is split already',
    worldWith([pin(STABLE, 90), pin('checkout-00006', 10)]),
    'route-already-split',
    /checkout-00007.*90%.*checkout-00006.*10%/,
  ),
  wrong(
    'traffic that another revision has',
    worldWith([pin('checkout-00005', 100)]),
    'knative-traffic-moving',
    /checkout-00005/,
  ),
  wrong(
    'traffic that Knative is still moving',
    mapWorld(worldWith([LATEST]), (object) => ({
      ...object,
      status: { ...asRecord(object['status']), traffic: [pin('checkout-00006', 70), pin(STABLE, 30)] },
    })),
    'knative-traffic-moving',
    /\(checkout-00006 70%.*checkout-00007 30%\)/,
  ),
  wrong('stable named twice without a tag', worldWith([pin(STABLE, 100), pin(STABLE, 0)]), 'knative-duplicate-target'),
  wrong(
    'a Service that is being deleted',
    worldWith([LATEST], { deletionTimestamp: '2026-12-22T10:00:00Z' }),
    'route-terminating',
  ),
];

/** Whatever a version needs is in its own template. */
const ofRevision: Fares = {
  how: 'not touched',
  source:
    'github.com/knative/serving at 98e5ef9, pkg/apis/serving/v1/route_types.go: an entry has a revision, a percent and a tag alone',
};
const oneBackend: OneBackend = {
  authentication: ofRevision,
  rewrites: ofRevision,
  stickiness: ofRevision,
  'health checks': ofRevision,
  'TLS to the pods': ofRevision,
  'timeouts and buffers': ofRevision,
  retries: ofRevision,
  'rate limits': ofRevision,
  'choice of a pod': ofRevision,
};

const fixtureOf = (title: string, traffic: readonly object[]): RouterFixture => ({
  title: `knative, ${title}`,
  router: knativeRouter,
  target,
  written: [ref],
  world: worldWith(traffic),
  worlds,
  weights: [100, 500, 1_000, 2_000, 5_000, 9_900, 10_000],
  faults: faultsIn,
  settle: (world) => mapWorld(world, (object) => settled(object)),
  // It says that it does not route yet, and never that it will not.
  refuse: null,
  splits: (world) =>
    [...world.values()].map(entriesOf).map((entries) => ({
      stable: sum(entries.filter(isStables)),
      canary: sum(entries.filter(isCanarys)),
    })),
  foreign,
  inserts: [(object) => withSpec(object, { traffic: [idle('new', 0), ...entriesOf(object)] })],
  revert: (_object, start) => start,
  broken,
  restores: true,
  testsGeneration: true,
});

routerConformance({ ...fixtureOf('the latest revision', [LATEST]), oneBackend });
routerConformance(
  fixtureOf('a pinned revision among tags', [
    idle('next', 0),
    pin(STABLE, 100, { tag: 'current' }),
    pin(STABLE, 0, { tag: 'prev' }),
  ]),
);
