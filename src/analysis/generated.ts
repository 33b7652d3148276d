// The requests of `load` are no users. They are subtracted from the counters of the pods that answered them.
import { isHttpStatus } from '../promql/statuses.ts';
import type { Generated } from '../rollout/model/load.ts';
import { FAILED, keyOf, partsOfKey, REQUESTS, type Reading, routesIn } from '../rollout/model/readings.ts';
import type { Series } from '../rollout/model/sample.ts';
import { isOn, type Signals } from '../rollout/model/signals.ts';
import type { Arm, Ms } from '../util/units.ts';
import type { Cursors } from './increments.ts';
import { isProbeRoute } from './routes.ts';

interface Options {
  readonly arm: Arm;
  readonly generated: readonly Generated[];
  /** The raw series of all requests. */
  readonly series: readonly Series[];
  readonly isHistogram: boolean;
  readonly signals?: Signals | undefined;
}

/** A pod counts a request before its response reaches the runner, and their clocks differ. */
const SKEW_MS: Ms = 500;
/** So many generated requests show whether a counter includes them. */
const ENOUGH = 10;
const IS_COUNTED = 'load|counted';

/** Kept among the cursors, and not saved either. */
type Memory = Record<string, Cursors[string]>;

/** A selector or an app may leave out the paths of `load`. A new pod shows that: its counters are below what it was sent. */
const noteWhetherCounted = (memory: Memory, { arm, generated, series }: Options): void => {
  if (arm !== 'canary' || memory[IS_COUNTED] !== undefined) return;
  for (const [pod, own] of Map.groupBy(series, (one) => one.pod)) {
    const last = own.flatMap(({ points }) => points.slice(-1));
    const at = Math.max(0, ...last.map(([time]) => time));
    const sent = generated.findLast((one) => one.pod === pod && one.at <= at - SKEW_MS)?.nth ?? 0;
    if (sent >= ENOUGH) memory[IS_COUNTED] ??= [at, Number(last.reduce((sum, [, value]) => sum + value, 0) > sent / 2)];
  }
};

/** `/orders/{id}` and `/orders/:id` match `/orders/7`. */
const matches = (route: string, path: string): boolean => {
  const [wanted, given] = [route.split('/'), path.split('/')];
  return (
    wanted.length === given.length && wanted.every((part, index) => part === given[index] || /^[{:<*#]/.test(part))
  );
};

const routesFor = ({ counts }: Reading, path: string): readonly string[] => {
  const all = routesIn(counts).toSorted(
    (a, b) => (counts[keyOf(REQUESTS, b)] ?? 0) - (counts[keyOf(REQUESTS, a)] ?? 0),
  );
  const own = all.includes(path) ? [path] : all.filter((route) => matches(route, path));
  return own.length > 0 ? own : all;
};

const fromCounters = (reading: Reading, most: number, route: string, status: number): Reading => {
  const counts = { ...reading.counts };
  const of = (what: string): number => counts[keyOf(what, route)] ?? 0;
  const hasStatuses = Object.keys(counts).some((key) => isHttpStatus(partsOfKey(key)[0]));
  const label = [String(status), `${String(status)[0]}xx`].find((what) => of(what) > 0);
  const unlabelled = status >= 500 ? of(FAILED) : of(REQUESTS) - of(FAILED);
  const amount = Math.max(0, Math.min(most, hasStatuses ? of(label ?? '') : unlabelled));
  const failed = status >= 500 ? Math.min(amount, of(FAILED)) : 0;
  for (const what of [REQUESTS, ...(label === undefined ? [] : [label])])
    counts[keyOf(what, route)] = of(what) - amount;
  if (failed > 0) counts[keyOf(FAILED, route)] = of(FAILED) - failed;
  return { ...reading, requests: reading.requests - amount, failures: reading.failures.map((n) => n - failed), counts };
};

/** The latency that the pod measured for them is unknown, so every bucket loses the same share. */
const fromHistogram = (reading: Reading, most: number, route: string): Reading => {
  const all = reading.counts[keyOf(REQUESTS, route)] ?? 0;
  const amount = Math.min(most, all);
  if (amount <= 0) return reading;
  const counts = Object.entries(reading.counts).map(([key, count]) => [
    key,
    partsOfKey(key)[1] === route ? (count * (all - amount)) / all : count,
  ]);
  const requests = reading.requests - amount;
  const failures = reading.failures.map((count) => (count * requests) / reading.requests);
  return { ...reading, requests, failures, counts: Object.fromEntries(counts) };
};

const ofUsers = (reading: Reading, memory: Memory, { arm, generated, isHistogram, signals }: Options): Reading => {
  const dropsProbes = isOn(signals, 'exclude-probes') && signals.routeLabels.length > 0;
  const own = generated.filter(({ pod, path }) => pod === reading.pod && !(dropsProbes && isProbeRoute(path)));
  let rest = reading;
  for (const [kind, sent] of Map.groupBy(own, ({ path, status }) => `${status} ${path}`)) {
    const key = `load|${arm}|${reading.pod}|${kind}`;
    const [taken, debt] = memory[key] ?? [0, 0];
    const fresh = sent.filter(({ at }) => at > Math.max(taken, reading.from - SKEW_MS) && at <= reading.to + SKEW_MS);
    const { path = '', status = 0 } = sent[0] ?? {};
    let due = debt + fresh.length;
    for (const route of routesFor(rest, path)) {
      const next = isHistogram ? fromHistogram(rest, due, route) : fromCounters(rest, due, route, status);
      [due, rest] = [due - (rest.requests - next.requests), next];
    }
    // Those around the scrape may come with the next one.
    const late = sent.filter(({ at }) => Math.abs(at - reading.to) <= 2 * SKEW_MS).length;
    memory[key] = [Math.max(taken, fresh.at(-1)?.at ?? 0), Math.min(due, late)];
  }
  return rest;
};

export const withoutGenerated = (
  readings: readonly Reading[],
  cursors: Cursors,
  options: Options,
): { readonly readings: readonly Reading[]; readonly cursors: Cursors } => {
  if (options.generated.length === 0) return { readings, cursors };
  const memory: Memory = { ...cursors };
  noteWhetherCounted(memory, options);
  const isCounted = memory[IS_COUNTED]?.[1] !== 0;
  return { readings: isCounted ? readings.map((one) => ofUsers(one, memory, options)) : readings, cursors: memory };
};
