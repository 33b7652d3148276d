import type { FaultRule, ProxyFault } from '../harness/fault-proxy.ts';

/**
 * A server fault: either the server is down, or its proxy applies a rule. The rule is built anew for each case, because
 * some rules keep state.
 */
export interface NamedFault {
  readonly name: string;
  /** The fault's duration in the fault table. Null if it lasts until the run ends. */
  readonly ms: number | null;
  /** Builds the proxy rule. Returns null if the fault is that the server refuses connections. */
  make(since: () => number): Omit<FaultRule, 'name' | 'when'> | null;
}

const STATUS_REASONS: Readonly<Record<number, string>> = {
  401: 'Unauthorized',
  409: 'Conflict',
  410: 'Expired',
  422: 'Invalid',
  429: 'TooManyRequests',
  500: 'InternalError',
  503: 'ServiceUnavailable',
};

/** Builds a fault that responds with a `Status` object, in the API server's error format. */
const buildStatusFault = (code: number, retryAfterSeconds?: number): ProxyFault => ({
  kind: 'status',
  code,
  body: JSON.stringify({
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Failure',
    message: `${code} by order of the fault proxy`,
    reason: STATUS_REASONS[code],
    // A 422 with `causes` means an invalid object. Without them, it means that a JSON Patch `test` failed.
    details: code === 422 ? { causes: [{ reason: 'FieldValueInvalid', message: 'refused', field: 'spec' }] } : {},
    code,
  }),
  ...(retryAfterSeconds !== undefined && { retryAfterSeconds }),
});

const WRITE_METHODS = ['POST', 'PATCH', 'PUT', 'DELETE'];
/**
 * Matches all paths except ConfigMaps and Leases. The rollout state is saved before any other write, so a fault that
 * blocked it too would never hit another object.
 */
const NON_STATE_PATH = /^(?!.*\/(configmaps|leases|events))/;
const STATE_PATH = /\/configmaps/;

type FaultRuleTemplate = Omit<FaultRule, 'name' | 'when'>;

const defineApiFault = (name: string, ms: number, rule: FaultRuleTemplate | null): NamedFault => ({
  name,
  ms,
  make: () => rule,
});

/** All API server faults that the fault table and the random schedules inject. */
export const API_FAULTS: readonly NamedFault[] = [
  defineApiFault('refused', 5000, null),
  defineApiFault('reset', 4000, { fault: { kind: 'reset' } }),
  defineApiFault('answer lost', 4000, { methods: WRITE_METHODS, path: NON_STATE_PATH, fault: { kind: 'lose-answer' } }),
  defineApiFault('slow', 6000, { fault: { kind: 'delay', ms: 1500 } }),
  // The fault lasts just long enough to catch the first requests, which then hang for 30 seconds.
  defineApiFault('stall 30 s', 3000, { fault: { kind: 'stall', ms: 30_000 } }),
  defineApiFault('401', 4000, { fault: buildStatusFault(401) }),
  defineApiFault('409', 4000, { methods: WRITE_METHODS, path: NON_STATE_PATH, fault: buildStatusFault(409) }),
  defineApiFault('422', 4000, { methods: WRITE_METHODS, path: NON_STATE_PATH, fault: buildStatusFault(422) }),
  defineApiFault('429', 5000, { fault: buildStatusFault(429, 2) }),
  defineApiFault('503', 4000, { fault: buildStatusFault(503) }),
  defineApiFault('state not saved', 4000, { methods: WRITE_METHODS, path: STATE_PATH, fault: buildStatusFault(503) }),
  defineApiFault('truncated', 4000, { fault: { kind: 'truncate' } }),
  defineApiFault('watch expired', 4000, { path: /[?&]watch=(true|1)/, fault: buildStatusFault(410) }),
];
