// Invariants for `sticky: true`.
import { parseSavedRolloutView } from '../journal.ts';
import { SHOP_NAMESPACE } from '../shop.ts';
import type { ScheduleTrace } from '../trace.ts';
import {
  getStableUpdateTime,
  isClusterReachable,
  listObjectSnapshots,
  SHOP_CANARY_NAME,
  schedulesAnyChange,
} from '../trace-queries.ts';
import { findFirstViolation, type Invariant } from './invariant.ts';

/** The time until a route change in the API server reaches the data plane. */
const DATA_PLANE_DELAY_MS = 1_000;

const listSavedStates = (trace: ScheduleTrace) =>
  listObjectSnapshots(trace, 'ConfigMap', 'canary-rollout-checkout').flatMap((version) => {
    const saved = parseSavedRolloutView(version);
    return saved === null ? [] : [{ at: version.at, saved }];
  });

/**
 * Stickiness is only checked until a later rollout reassigns all clients, or stable is updated to the canary's version.
 */
const getFirstRolloutEnd = (trace: ScheduleTrace): number => {
  const states = listSavedStates(trace);
  const next = states.find(({ saved }) => saved.plan.target.rolloutId !== states[0]?.saved.plan.target.rolloutId);
  return Math.min(next?.at ?? Number.POSITIVE_INFINITY, getStableUpdateTime(trace));
};

const isCanaryRequest = ({ service }: ScheduleTrace['users'][number]): boolean =>
  service === `${SHOP_NAMESPACE}/${SHOP_CANARY_NAME}`;

const stickyClientDoesNotFlap: Invariant = {
  description: 'no sticky client goes from the canary to stable and back',
  findViolation: (trace) => {
    if (!trace.schedule.shape.sticky || schedulesAnyChange(trace.schedule, 'weights edited', 'entry removed'))
      return null;
    // The clients of a canary without pods have to wait on stable.
    if (schedulesAnyChange(trace.schedule, 'canary evicted', 'canary pod dies')) return null;
    const until = getFirstRolloutEnd(trace);
    const requests = trace.users.filter(({ at }) => at < until);
    return findFirstViolation([...Map.groupBy(requests, ({ client }) => client)], ([client, clientRequests]) => {
      const visits = clientRequests.filter(
        (request, index) =>
          isCanaryRequest(request) && !isCanaryRequest(clientRequests[index - 1] ?? { ...request, service: '' }),
      );
      return visits.length > 1 ? `client ${client} moved to the canary ${visits.length} times` : null;
    });
  },
};

const rollbackUnpinsClientsFirst: Invariant = {
  description: 'a rollback moves all sticky clients to stable before it drains the canary',
  findViolation: (trace) => {
    if (!trace.schedule.shape.sticky || !isClusterReachable(trace.schedule)) return null;
    const until = getFirstRolloutEnd(trace);
    const drain = listSavedStates(trace).find(
      ({ saved }) => saved.phase === 'rolling-back' && saved.stage.name === 'drain',
    );
    if (drain === undefined) return null;
    const lateRequests = trace.users.filter(
      (request) => request.at > drain.at + DATA_PLANE_DELAY_MS && request.at < until && isCanaryRequest(request),
    );
    return lateRequests.length === 0
      ? null
      : `${lateRequests.length} requests reached the canary after the drain began`;
  },
};

export const STICKY_INVARIANTS: readonly Invariant[] = [stickyClientDoesNotFlap, rollbackUnpinsClientsFirst];
