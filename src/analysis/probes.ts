// Probes, scrapes and the action's own checks are no users. Where no route label separates them from users, they are
// subtracted: kubelet probes each pod at a fixed period, whatever the weight.
import { isHttpStatus, statusClass } from '../promql/statuses.ts';
import { FAILED, keyOf, partsOfKey, REQUESTS, type Reading } from '../rollout/model/readings.ts';
import { isOn, type Signals } from '../rollout/model/signals.ts';
import type { Arm, Ms } from '../util/units.ts';
import type { Cursors } from './increments.ts';
import { isProbeRoute } from './routes.ts';

/** The last round of `checks`: one request each, to one pod. */
export interface OwnChecks {
  readonly at: Ms;
  readonly requests: readonly { readonly path: string; readonly status: number | null }[];
}

interface Options {
  readonly arm: Arm;
  readonly signals?: Signals | undefined;
  readonly checks?: OwnChecks | undefined;
}

/** A pod is probed from its start, and Prometheus discovers it some seconds later. */
const DISCOVERY_MS: Ms = 10_000;
/** What frameworks answer a readiness probe with while they start. */
const NOT_READY = '503';

/** Takes up to `most` requests out of a reading. `status` null: successes. `route` null: of any route, the busiest first. */
const without = (reading: Reading, most: number, route: string | null, status: string | null): Reading => {
  const hasStatuses = Object.keys(reading.counts).some((key) => isHttpStatus(partsOfKey(key)[0]));
  const fits = (what: string): boolean => {
    if (!hasStatuses) return status === null && what === REQUESTS;
    return status === null ? statusClass(what) === 2 : what === status || what === `${status[0]}xx`;
  };
  const counts = { ...reading.counts };
  let [left, failed] = [most, 0];
  for (const [key, count] of Object.entries(counts).sort(([, a], [, b]) => b - a)) {
    const [what, own] = partsOfKey(key);
    if (!fits(what) || (route !== null && own !== route)) continue;
    // Without statuses, as of gRPC, failed requests are among those counted, and must stay.
    const amount = Math.max(0, Math.min(left, count - (hasStatuses ? 0 : (counts[keyOf(FAILED, own)] ?? 0))));
    const failures = statusClass(what) === 5 ? Math.min(amount, counts[keyOf(FAILED, own)] ?? 0) : 0;
    for (const one of new Set([key, keyOf(REQUESTS, own)])) counts[one] = (counts[one] ?? 0) - amount;
    if (failures > 0) counts[keyOf(FAILED, own)] = (counts[keyOf(FAILED, own)] ?? 0) - failures;
    [left, failed] = [left - amount, failed + failures];
  }
  const requests = reading.requests - (most - left);
  return { ...reading, requests, failures: reading.failures.map((count) => count - failed), counts };
};

/** What is remembered between polls lies among the cursors, and is not saved either. */
type Memory = Record<string, Cursors[string]>;

const withoutPeriodic = (reading: Reading, memory: Memory, arm: Arm, { probes, scrapes }: Signals): Reading => {
  const pod = `${arm}|${reading.pod ?? ''}`;
  const isFirst = memory[`probed|${pod}`] === undefined;
  const isStarting = memory[`served|${pod}`] === undefined;
  const ms = reading.to - reading.from + (isFirst ? DISCOVERY_MS : 0);
  // An app that counts its scrapes has at least one request in every reading.
  if (scrapes === 'maybe' && reading.requests === 0 && !isFirst) memory['scrapes'] = [reading.to, 0];
  const perScrape = scrapes === 'not-counted' || memory['scrapes'] !== undefined ? 0 : 1;
  let rest = reading;
  for (const route of new Set([...probes.map((probe) => probe.route), null])) {
    const own = probes.filter((probe) => probe.route === route);
    const dueOf = (isStartup: boolean): number =>
      own.reduce((sum, probe) => sum + (probe.isStartup === isStartup ? ms / probe.everyMs : 0), 0);
    const key = `debt|${pod}|${route}`;
    const due = dueOf(false) + (route === null ? perScrape : 0) + (memory[key]?.[1] ?? own.length);
    const before = rest.requests;
    if (isStarting) rest = without(rest, Math.floor(due + dueOf(true)), route, NOT_READY);
    rest = without(rest, Math.max(0, Math.floor(due) - (before - rest.requests)), route, null);
    // A probe that this scrape missed comes with the next one. More than that means that the app does not count it.
    memory[key] = [reading.to, Math.min(2 * own.length, Math.max(0, due - (before - rest.requests)))];
  }
  memory[`probed|${pod}`] = [reading.to, 0];
  if (rest.requests > 0) memory[`served|${pod}`] = [reading.to, 0];
  return rest;
};

const withoutChecks = (reading: Reading, memory: Memory, checks: OwnChecks, { routeLabels }: Signals): Reading => {
  let rest = reading;
  for (const [index, { path, status }] of checks.requests.entries()) {
    const route = path.replace(/\?.*/, '');
    const isOpen = reading.to >= checks.at && memory[`check|${index}`]?.[0] !== checks.at;
    if (!isOpen || (routeLabels.length > 0 && isProbeRoute(route))) continue;
    const isNamed = keyOf(REQUESTS, route) in reading.counts;
    const next = without(rest, 1, isNamed ? route : null, status === null ? null : String(status));
    if (next.requests < rest.requests) memory[`check|${index}`] = [checks.at, 0];
    rest = next;
  }
  return rest;
};

/** The readings of a preset with users' requests only. */
export const withoutProbes = (
  readings: readonly Reading[],
  cursors: Cursors,
  { arm, signals, checks }: Options,
): { readonly readings: readonly Reading[]; readonly cursors: Cursors } => {
  if (!isOn(signals, 'exclude-probes') || signals.podLabel === null) return { readings, cursors };
  const memory: Memory = { ...cursors };
  const ofUsers = readings.map((reading) => {
    const rest = withoutPeriodic(reading, memory, arm, signals);
    return checks === undefined ? rest : withoutChecks(rest, memory, checks, signals);
  });
  return { readings: ofUsers, cursors: memory };
};
