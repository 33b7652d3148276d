// Invariants for traffic that reaches the new version before normal users do: previews, cohorts and mirroring.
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

const PREVIEW_NAME = 'preview-checkout';

/**
 * Lists the new version's Services that the preview route sends traffic to at this time. Their Deployments have the
 * same names.
 */
const listPreviewBackends = (trace: Story, at: number): readonly string[] =>
  ROUTES.flatMap((kind) => asOf(trace, kind, PREVIEW_NAME, at) ?? [])
    .flatMap((route) => viewSpec<RouteSpec>(route).rules ?? [])
    .flatMap(({ backendRefs = [] }) => backendRefs.map(({ name }) => name))
    .filter((name) => name === PREVIEW_NAME || name === CANARY);

/** A mirror filter at 0% does not count, because it stays in the route until the route is restored. */
const isMirroringActive = (trace: Story, at: number): boolean =>
  ROUTES.flatMap((kind) => asOf(trace, kind, 'checkout', at) ?? []).some((route) =>
    (viewSpec<RouteSpec>(route).rules?.[0]?.filters ?? []).some(
      (filter) => isCopying(filter) && !JSON.stringify(filter).includes('"percent":0'),
    ),
  );

const matchesAllUsers = (route: KubeObject): boolean =>
  (viewSpec<{ rules: readonly { readonly matches?: readonly object[] }[] }>(route).rules ?? []).some(
    ({ matches = [] }) => matches.length === 0 || matches.some((match) => !JSON.stringify(match).includes(CHOSEN)),
  );

const previewMatchesOnlyChosenUsers: Promised = {
  says: 'the route for chosen users takes nobody else at any time',
  brokenBy: (trace) =>
    first(
      ROUTES.flatMap((kind) => versionsOf(trace, kind, PREVIEW_NAME)),
      ({ object }) => (object !== null && matchesAllUsers(object) ? `it was ${JSON.stringify(object['spec'])}` : null),
    ),
};

const previewHasReadyPods: Promised = {
  says: 'chosen users are led only where a pod is ready',
  brokenBy: (trace) => {
    if (has(trace.schedule, 'canary deleted', 'canary pod dies', 'canary evicted')) return null;
    const instants = trace.versions.filter(({ name }) => name === PREVIEW_NAME || name === CANARY);
    return first(instants, ({ at }) =>
      first(listPreviewBackends(trace, at), (name) => {
        const { readyReplicas = 0 } = countsOf(asOf(trace, 'Deployment', name, at));
        const isServing = readyReplicas > 0 && asOf(trace, 'Service', name, at) !== null;
        return isServing ? null : `to ${name} without one, after ${secondsText(at - trace.startedAt)}`;
      }),
    );
  },
};

const cancelClosesPreview: Promised = {
  says: 'a run that is cancelled takes chosen users and copies off the new version at once',
  brokenBy: (trace) => {
    const { schedule, runs } = trace;
    const cancel = runs[0]?.interrupted?.how === 'cancel' ? runs[0].interrupted : null;
    if (cancel === null || !isLeftAlone(schedule) || schedule.shape.onCancel === 'keep') return null;
    const at = cancel.at + AT_ONCE_MS;
    if (at >= updatedAt(trace)) return null;
    const stillOpen = [...listPreviewBackends(trace, at), ...(isMirroringActive(trace, at) ? ['copies'] : [])];
    return stillOpen.length === 0 ? null : `${AT_ONCE_MS} ms later there were still ${stillOpen.join(', ')}`;
  },
};

const rollbackClosesPreviewFirst: Promised = {
  says: 'a rollback takes chosen users and copies off the new version before it drains',
  brokenBy: (trace) => {
    if (!reachesCluster(trace.schedule)) return null;
    return first(versionsOf(trace, 'ConfigMap', 'canary-rollout-checkout'), (version) => {
      const saved = savedIn(version);
      if (saved?.phase !== 'rolling-back' || saved.stage.name !== 'drain') return null;
      const stillOpen = [
        ...listPreviewBackends(trace, version.at),
        ...(isMirroringActive(trace, version.at) ? ['copies'] : []),
      ];
      return stillOpen.length === 0 ? null : `there were still ${stillOpen.join(', ')}`;
    });
  },
};

export const ahead: readonly Promised[] = [
  previewMatchesOnlyChosenUsers,
  previewHasReadyPods,
  cancelClosesPreview,
  rollbackClosesPreviewFirst,
];
