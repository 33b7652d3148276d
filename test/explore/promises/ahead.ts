// Of those who meet the new version ahead of the users: testers, a cohort, copies of requests.
import { type KubeObject, type RouteSpec, viewSpec } from '../../sandbox/cluster/objects.ts';
import { savedIn } from '../journal.ts';
import {
  asOf,
  CANARY,
  countsOf,
  has,
  isCopying,
  ROUTES,
  reachesCluster,
  secondsText,
  updatedAt,
  versionsOf,
} from '../reading.ts';
import { CHOSEN } from '../shop.ts';
import type { Story } from '../story.ts';
import { AT_ONCE_MS, isLeftAlone } from './ends.ts';
import { first, type Promised } from './promise.ts';

const BESIDE = 'preview-checkout';

/** The Services of the new version that the route beside the user's leads to. Their Deployments have the same names. */
const openedAt = (story: Story, at: number): readonly string[] =>
  ROUTES.flatMap((kind) => asOf(story, kind, BESIDE, at) ?? [])
    .flatMap((route) => viewSpec<RouteSpec>(route).rules ?? [])
    .flatMap(({ backendRefs = [] }) => backendRefs.map(({ name }) => name))
    .filter((name) => name === BESIDE || name === CANARY);

/** The filter stays in the route at 0 % until that is put back. */
const isCopiedAt = (story: Story, at: number): boolean =>
  ROUTES.flatMap((kind) => asOf(story, kind, 'checkout', at) ?? []).some((route) =>
    (viewSpec<RouteSpec>(route).rules?.[0]?.filters ?? []).some(
      (filter) => isCopying(filter) && !JSON.stringify(filter).includes('"percent":0'),
    ),
  );

const isForAll = (route: KubeObject): boolean =>
  (viewSpec<{ rules: readonly { readonly matches?: readonly object[] }[] }>(route).rules ?? []).some(
    ({ matches = [] }) => matches.length === 0 || matches.some((match) => !JSON.stringify(match).includes(CHOSEN)),
  );

const onlyChosen: Promised = {
  says: 'the route for chosen users takes nobody else at any time',
  brokenBy: (story) =>
    first(
      ROUTES.flatMap((kind) => versionsOf(story, kind, BESIDE)),
      ({ object }) => (object !== null && isForAll(object) ? `it was ${JSON.stringify(object['spec'])}` : null),
    ),
};

const answered: Promised = {
  says: 'chosen users are led only where a pod is ready',
  brokenBy: (story) => {
    if (has(story.schedule, 'canary deleted', 'canary pod dies', 'canary evicted')) return null;
    const instants = story.versions.filter(({ name }) => name === BESIDE || name === CANARY);
    return first(instants, ({ at }) =>
      first(openedAt(story, at), (name) => {
        const { readyReplicas = 0 } = countsOf(asOf(story, 'Deployment', name, at));
        const isThere = readyReplicas > 0 && asOf(story, 'Service', name, at) !== null;
        return isThere ? null : `to ${name} without one, after ${secondsText(at - story.startedAt)}`;
      }),
    );
  },
};

const cancelCloses: Promised = {
  says: 'a run that is cancelled takes chosen users and copies off the new version at once',
  brokenBy: (story) => {
    const { schedule, runs } = story;
    const cancel = runs[0]?.interrupted?.how === 'cancel' ? runs[0].interrupted : null;
    if (cancel === null || !isLeftAlone(schedule) || schedule.shape.onCancel === 'keep') return null;
    const at = cancel.at + AT_ONCE_MS;
    if (at >= updatedAt(story)) return null;
    const left = [...openedAt(story, at), ...(isCopiedAt(story, at) ? ['copies'] : [])];
    return left.length === 0 ? null : `${AT_ONCE_MS} ms later there were still ${left.join(', ')}`;
  },
};

const closedFirst: Promised = {
  says: 'a rollback takes chosen users and copies off the new version before it drains',
  brokenBy: (story) => {
    if (!reachesCluster(story.schedule)) return null;
    return first(versionsOf(story, 'ConfigMap', 'canary-rollout-checkout'), (version) => {
      const saved = savedIn(version);
      if (saved?.phase !== 'rolling-back' || saved.stage.name !== 'drain') return null;
      const left = [...openedAt(story, version.at), ...(isCopiedAt(story, version.at) ? ['copies'] : [])];
      return left.length === 0 ? null : `there were still ${left.join(', ')}`;
    });
  },
};

export const ahead: readonly Promised[] = [onlyChosen, answered, cancelCloses, closedFirst];
