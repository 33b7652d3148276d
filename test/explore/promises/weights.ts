import type { Condition, KubeObject } from '../../sandbox/cluster/objects.ts';
import { type RouteSpec, viewSpec, viewStatus, type WorkloadSpec } from '../../sandbox/cluster/objects.ts';
import {
  asOf,
  CANARY,
  countsOf,
  happenedOf,
  has,
  imageIn,
  isCopying,
  ROUTES,
  type Shift,
  secondsText,
  shareIn,
  shiftsOf,
  stateAt,
  updatedAt,
  versionsOf,
} from '../reading.ts';
import { STABLE } from '../shop.ts';
import type { Story } from '../story.ts';
import { first, type Promised } from './promise.ts';

const percent = (share: number): string => `${Math.round(share * 1000) / 10} %`;
const text = ({ from, to }: Shift): string => `from ${percent(from)} to ${percent(to)}`;

/** What runs gave the canary on its way up; a rescue is a release like any other. */
const rises = (story: Story): readonly Shift[] =>
  shiftsOf(story).filter(
    ({ at, from, to, byHand }) => to > from && !byHand && imageIn(asOf(story, 'Deployment', 'checkout', at)) === STABLE,
  );

const isConfirmed = (route: KubeObject): boolean => {
  // A selector has one weight, and none before it.
  if (route.kind === 'Service') return true;
  const { parents = [] } = viewStatus<{ parents: readonly { readonly conditions: readonly Condition[] }[] }>(route);
  const seen = parents.flatMap(({ conditions }) => conditions).find(({ type }) => type === 'Accepted');
  return seen?.observedGeneration === route.metadata.generation;
};

const confirmedFirst: Promised = {
  says: 'no weight grows before the router has confirmed the last one',
  brokenBy: (story) =>
    first(rises(story), (rise) => (rise.afterHand || isConfirmed(rise.before) ? null : `${text(rise)}, unconfirmed`)),
};

const heldFirst: Promised = {
  says: 'no weight grows before the last one was held for its interval',
  brokenBy: (story) => {
    if (happenedOf(story, 'command').some(({ act }) => act.word === 'promote')) return null;
    const { intervalMs } = story.schedule.shape;
    const all = shiftsOf(story);
    return first(rises(story), (rise) => {
      const since = all.findLast(({ at }) => at < rise.at)?.at ?? 0;
      const isFirst = rise.from === 0 || story.rescues.some(({ startedAt }) => rise.at >= startedAt);
      return isFirst || rise.at - since >= intervalMs ? null : `${text(rise)} after ${secondsText(rise.at - since)}`;
    });
  },
};

const savedFirst: Promised = {
  says: 'a weight is in the saved state before it is in the route',
  brokenBy: (story) =>
    first(rises(story), (rise) => {
      const saved = (stateAt(story, rise.at)?.traffic.wanted.canary ?? 0) / 10_000;
      return saved + 0.001 >= rise.to ? null : `${text(rise)}, and the state knew of ${percent(saved)}`;
    }),
};

const podsFirst: Promised = {
  says: 'the canary has the pods for a weight before it gets it',
  brokenBy: (story) => {
    if (has(story.schedule, 'canary deleted', 'canary pod dies', 'canary evicted', 'stable scaled', 'stable shrunk'))
      return null;
    return first(rises(story), (rise) => {
      const { readyReplicas = 0 } = countsOf(asOf(story, 'Deployment', CANARY, rise.at));
      const needed = Math.ceil(rise.to * 3 - 0.001);
      return readyReplicas >= needed ? null : `${text(rise)} with ${readyReplicas} of ${needed} pods ready`;
    });
  },
};

const WAY_BACK = 'canary-rollout.github.io/way-back-';

const closedFirst: Promised = {
  says: 'every way back is closed before stable is updated',
  brokenBy: (story) => {
    const at = updatedAt(story);
    if (!Number.isFinite(at)) return null;
    const marked = [
      ...ROUTES.map((kind) => [kind, 'checkout']),
      ['Service', CANARY],
      ['Service', 'checkout'],
      ['Deployment', 'checkout'],
    ] as const;
    return first(marked, ([kind = '', name = '']) => {
      const { labels, annotations } = asOf(story, kind, name, at)?.metadata ?? {};
      const isOpen = Object.keys({ ...labels, ...annotations }).some((key) => key.startsWith(WAY_BACK));
      return isOpen ? `it was open on ${kind} ${name}` : null;
    });
  },
};

const readyFirst: Promised = {
  says: 'after the point of no return stable gets traffic only when it is ready with the new version',
  brokenBy: (story) => {
    const { schedule, rescues } = story;
    if (
      has(
        schedule,
        'canary deleted',
        'canary pod dies',
        'canary evicted',
        'stable restarted',
        'template edited',
        'stable scaled',
        'stable shrunk',
      )
    )
      return null;
    const since = updatedAt(story);
    const until = rescues[0]?.startedAt ?? Number.POSITIVE_INFINITY;
    const returns = shiftsOf(story).filter(
      ({ at, from, to, byHand }) => at > since && at < until && to < from && !byHand,
    );
    return first(returns, (shift) => {
      const stable = asOf(story, 'Deployment', 'checkout', shift.at);
      const { replicas, updatedReplicas, readyReplicas, observedGeneration } = countsOf(stable);
      const isReady =
        observedGeneration === stable?.metadata.generation &&
        replicas === updatedReplicas &&
        readyReplicas === replicas;
      return isReady ? null : `${text(shift)} with ${updatedReplicas} of ${replicas} updated, ${readyReplicas} ready`;
    });
  },
};

/** Of a route, what is nobody's but its owner's: everything but the entries and the copies of the first rule. */
const foreignIn = (route: KubeObject): string => {
  const { rules = [], ...rest } = viewSpec<RouteSpec>(route);
  // The copies that `sticky` adds match on its cookie.
  const [own, ...others] = rules.filter(({ matches }) => !JSON.stringify(matches ?? []).includes('"Cookie"'));
  const filters = own?.filters?.filter((filter) => !isCopying(filter));
  return JSON.stringify([rest, { ...own, filters, backendRefs: [] }, others]);
};

/** Of stable's Deployment, everything but what a release changes. */
const foreignInWorkload = (deployment: KubeObject): string => {
  const { template, replicas: _scaled, paused: _paused, ...rest } = viewSpec<WorkloadSpec>(deployment);
  const { metadata: _edited, spec } = template;
  return JSON.stringify([rest, { ...spec, containers: spec.containers.map(({ image: _image, ...own }) => own) }]);
};

const foreignInService = ({ schedule }: Story, { spec }: KubeObject): string =>
  schedule.shape.route === 'selector' ? JSON.stringify(spec).replace(CANARY, 'checkout') : JSON.stringify(spec);

const foreignKept: Promised = {
  says: 'what is not the rollout’s stays as it is at any time',
  brokenBy: (story) => {
    const parts = [
      ...ROUTES.map((kind) => [kind, 'checkout', foreignIn] as const),
      ['Deployment', 'checkout', foreignInWorkload] as const,
      ['Service', 'checkout', (service: KubeObject) => foreignInService(story, service)] as const,
      ['Service', 'assets', ({ spec }: KubeObject) => JSON.stringify(spec)] as const,
    ];
    return first(parts, ([kind, name, foreign]) => {
      const all = versionsOf(story, kind, name);
      const asItWas = all[0]?.object == null ? '' : foreign(all[0].object);
      const changed = all.find(({ object }) => object === null || foreign(object) !== asItWas);
      return changed === undefined
        ? null
        : `${kind} ${name} became ${changed.object === null ? 'nothing' : foreign(changed.object)}`;
    });
  },
};

const entriesBack: Promised = {
  says: 'in the end the route is as it was',
  brokenBy: (story) => {
    if (shareIn(versionsOf(story, 'Service', 'checkout').at(-1)?.object ?? null) > 0)
      return 'the Service still selects the canary';
    if (has(story.schedule, 'weights edited', 'entry removed')) return null;
    return first(ROUTES, (kind) => {
      const all = versionsOf(story, kind, 'checkout');
      const entries = ({ object }: { readonly object: KubeObject | null }): string =>
        JSON.stringify(object === null ? null : viewSpec<RouteSpec>(object).rules?.[0]);
      const [begun, ended] = [all[0], all.at(-1)];
      if (begun === undefined || ended === undefined) return null;
      return entries(begun) === entries(ended) ? null : `its first rule is ${entries(ended)}, not ${entries(begun)}`;
    });
  },
};

export const weights: readonly Promised[] = [
  confirmedFirst,
  heldFirst,
  savedFirst,
  podsFirst,
  closedFirst,
  readyFirst,
  foreignKept,
  entriesBack,
];
