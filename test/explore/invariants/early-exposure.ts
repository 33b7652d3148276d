// Invariants for traffic that reaches the new version before normal users do: previews, cohorts and mirroring.
import { type KubeObject, type RouteSpec, viewSpec } from '../../sandbox/cluster/objects.ts';
import { parseSavedRolloutView } from '../journal.ts';
import { CHOSEN_USER_HEADER } from '../shop.ts';
import type { ScheduleTrace } from '../trace.ts';
import {
  formatElapsedSeconds,
  GATEWAY_ROUTE_KINDS,
  getDeploymentCounts,
  getObjectAtTime,
  getStableUpdateTime,
  isCanaryMirrorFilter,
  isClusterReachable,
  listObjectSnapshots,
  SHOP_CANARY_NAME,
  schedulesAnyChange,
} from '../trace-queries.ts';
import { findFirstViolation, type Invariant } from './invariant.ts';
import { hasSingleInterruption, MAX_CANCEL_DELAY_MS } from './outcomes.ts';

const PREVIEW_NAME = 'preview-checkout';

/**
 * Lists the new version's Services that the preview route sends traffic to at this time. Their Deployments have the
 * same names.
 */
const listPreviewBackends = (trace: ScheduleTrace, at: number): readonly string[] =>
  GATEWAY_ROUTE_KINDS.flatMap((kind) => getObjectAtTime(trace, kind, PREVIEW_NAME, at) ?? [])
    .flatMap((route) => viewSpec<RouteSpec>(route).rules ?? [])
    .flatMap(({ backendRefs = [] }) => backendRefs.map(({ name }) => name))
    .filter((name) => name === PREVIEW_NAME || name === SHOP_CANARY_NAME);

/** A mirror filter at 0% does not count, because it stays in the route until the route is restored. */
const isMirroringActive = (trace: ScheduleTrace, at: number): boolean =>
  GATEWAY_ROUTE_KINDS.flatMap((kind) => getObjectAtTime(trace, kind, 'checkout', at) ?? []).some((route) =>
    (viewSpec<RouteSpec>(route).rules?.[0]?.filters ?? []).some(
      (filter) => isCanaryMirrorFilter(filter) && !JSON.stringify(filter).includes('"percent":0'),
    ),
  );

const matchesAllUsers = (route: KubeObject): boolean =>
  (viewSpec<{ rules: readonly { readonly matches?: readonly object[] }[] }>(route).rules ?? []).some(
    ({ matches = [] }) =>
      matches.length === 0 || matches.some((match) => !JSON.stringify(match).includes(CHOSEN_USER_HEADER)),
  );

const previewMatchesOnlyChosenUsers: Invariant = {
  description: 'the preview route never matches users without the preview header',
  findViolation: (trace) =>
    findFirstViolation(
      GATEWAY_ROUTE_KINDS.flatMap((kind) => listObjectSnapshots(trace, kind, PREVIEW_NAME)),
      ({ object }) =>
        object !== null && matchesAllUsers(object) ? `the route's spec was ${JSON.stringify(object['spec'])}` : null,
    ),
};

const previewHasReadyPods: Invariant = {
  description: 'the preview route only points to Services that have a ready pod',
  findViolation: (trace) => {
    if (schedulesAnyChange(trace.schedule, 'canary deleted', 'canary pod dies', 'canary evicted')) return null;
    const instants = trace.versions.filter(({ name }) => name === PREVIEW_NAME || name === SHOP_CANARY_NAME);
    return findFirstViolation(instants, ({ at }) =>
      findFirstViolation(listPreviewBackends(trace, at), (name) => {
        const { readyReplicas = 0 } = getDeploymentCounts(getObjectAtTime(trace, 'Deployment', name, at));
        const isServing = readyReplicas > 0 && getObjectAtTime(trace, 'Service', name, at) !== null;
        return isServing
          ? null
          : `the route pointed to ${name}, which had no ready pod, ${formatElapsedSeconds(at - trace.startedAt)} after the start`;
      }),
    );
  },
};

const cancelClosesPreview: Invariant = {
  description: 'a cancelled run stops preview and mirrored traffic to the new version immediately',
  findViolation: (trace) => {
    const { schedule, runs } = trace;
    const cancel = runs[0]?.interrupted?.how === 'cancel' ? runs[0].interrupted : null;
    if (cancel === null || !hasSingleInterruption(schedule) || schedule.shape.onCancel === 'keep') return null;
    const at = cancel.at + MAX_CANCEL_DELAY_MS;
    if (at >= getStableUpdateTime(trace)) return null;
    const stillOpen = [...listPreviewBackends(trace, at), ...(isMirroringActive(trace, at) ? ['mirroring'] : [])];
    return stillOpen.length === 0
      ? null
      : `still active ${MAX_CANCEL_DELAY_MS} ms after the cancel: ${stillOpen.join(', ')}`;
  },
};

const rollbackClosesPreviewFirst: Invariant = {
  description: 'a rollback stops preview and mirrored traffic before it drains the canary',
  findViolation: (trace) => {
    if (!isClusterReachable(trace.schedule)) return null;
    return findFirstViolation(listObjectSnapshots(trace, 'ConfigMap', 'canary-rollout-checkout'), (version) => {
      const saved = parseSavedRolloutView(version);
      if (saved?.phase !== 'rolling-back' || saved.stage.name !== 'drain') return null;
      const stillOpen = [
        ...listPreviewBackends(trace, version.at),
        ...(isMirroringActive(trace, version.at) ? ['mirroring'] : []),
      ];
      return stillOpen.length === 0 ? null : `still active during the drain: ${stillOpen.join(', ')}`;
    });
  },
};

export const EARLY_EXPOSURE_INVARIANTS: readonly Invariant[] = [
  previewMatchesOnlyChosenUsers,
  previewHasReadyPods,
  cancelClosesPreview,
  rollbackClosesPreviewFirst,
];
