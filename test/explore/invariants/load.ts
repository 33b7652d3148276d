// Invariants for the `load` input.
import { listWeightChanges } from '../trace-queries.ts';
import type { Invariant } from './invariant.ts';

const loadCatchesBadVersionFirst: Invariant = {
  description: 'with `load`, a version that fails half of its requests never gets user traffic',
  findViolation: (trace) => {
    const { app, shape } = trace.schedule;
    if (!shape.hasLoad || shape.route === 'replicas' || app !== 'fails half') return null;
    // A manually edited weight sends users to the canary regardless of the load test.
    if (listWeightChanges(trace).some(({ byHand }) => byHand)) return null;
    const affectedRequests = trace.users.filter(({ version }) => version?.includes('bad')).length;
    return affectedRequests === 0 ? null : `${affectedRequests} user requests reached the bad version`;
  },
};

export const LOAD_INVARIANTS: readonly Invariant[] = [loadCatchesBadVersionFirst];
