// Apps name their counters as they like, so that no list of names is ever complete: here the source says what there is.

import type { MetricsProvider } from '../ports/metrics-provider.ts';
import type { PresetVariant } from '../ports/preset.ts';
import { HTTP_ERRORS, isStatusLabel, statusClass } from '../promql/statuses.ts';
import type { BoundQuery, Series } from '../rollout/model/sample.ts';
import type { MetricSpec } from '../rollout/model/spec.ts';
import type { Ms } from '../util/units.ts';
import { POD_LABELS } from './pod-labels.ts';

/** The series of stable that a selector matches, with the name of their metric in the id. None where nobody answers. */
export type Browse = (selector: string) => Promise<readonly Series[]>;

const PLAINLY = { onNoData: 'wait', dryRun: false, replicaLabels: [], ceiling: null, floor: null, slo: null } as const;

export const browsing =
  (
    source: Pick<MetricsProvider, 'sample'>,
    bind: (metrics: readonly MetricSpec[]) => readonly BoundQuery[],
    { now, signal }: { readonly now: Ms; readonly signal: AbortSignal },
  ): Browse =>
  async (selector) => {
    const queries = bind([{ kind: 'counted', name: selector, requests: selector, failures: selector, ...PLAINLY }]);
    const named = queries.map((query) => ({ ...query, named: true as const }));
    const samples = await source.sample(named, now, now, signal);
    return samples.flatMap((sample) => (sample.kind === 'counters' ? sample.requests : []));
  };

/** Something of stable's pods that counts by the status of HTTP. */
export interface OwnCounter extends PresetVariant {
  /** By its name it counts what the app answers. Another may count what the app asks of others, and show no bad version. */
  readonly isServed: boolean;
}

const COUNTERS = '.*(http|request|response).*_(total|count)|.*([cC]ode|[sS]tatus)(_total)?';
/** Names become part of queries and messages. */
const PLAIN = /^[A-Za-z_]\w{0,119}$/;
/** Calls to others, scrapes, sizes, and counters of failures alone. */
const OF_OTHER_THINGS =
  /client|outgoing|outbound|egress|upstream|external|promhttp|size|bytes|active|error|fail|exception/i;
const SERVED = /^(?:https?_)?(?:requests?|responses?)_|(?:^|_)(?:server|incoming|inbound)_/;

export const ownCounters = async (browse: Browse, deployment: string): Promise<readonly OwnCounter[]> => {
  for (const pods of POD_LABELS) {
    const found = countersIn(await browse(`{__name__=~"${COUNTERS}", ${pods}}`), pods, deployment);
    if (found.length > 0) return found;
  }
  return [];
};

type Labels = Readonly<Record<string, string>>;

const countersIn = (series: readonly Series[], pods: string, deployment: string): readonly OwnCounter[] => {
  const all = series.map(({ id }): Labels => Object.fromEntries(JSON.parse(id) as [string, string][]));
  const names = [...new Set(all.map((labels) => labels['__name__'] ?? ''))]
    .filter((name) => PLAIN.test(name) && !OF_OTHER_THINGS.test(withoutApp(name, deployment)))
    .sort((a, b) => a.length - b.length || (a < b ? -1 : 1));
  return names.flatMap((name) => {
    const status = statusLabel(all.filter((labels) => labels['__name__'] === name));
    if (status === undefined) return [];
    return {
      calls: 'http',
      requests: `${name}{${pods}, ${status}!=""}`,
      failures: `${name}{${pods}, ${status}=~"${HTTP_ERRORS}"}`,
      ...timesOf(name, names, pods),
      isServed: /_(?:total|count)$/.test(name) && SERVED.test(withoutApp(name, deployment)),
    };
  });
};

const withoutApp = (name: string, deployment: string): string => {
  const prefix = `${deployment.replaceAll(/\W/g, '_')}_`;
  return name.startsWith(prefix) ? name.slice(prefix.length) : name;
};

/** One in which some requests went well: where none did, it is no counter of all of them. */
const statusLabel = (all: readonly Labels[]): string | undefined =>
  all
    .flatMap((labels) => Object.entries(labels))
    .find(
      ([label, value]) => PLAIN.test(label) && isStatusLabel(label) && [2, 3].includes(statusClass(value) ?? 0),
    )?.[0];

/** The histogram that begins as the counter does. */
const timesOf = (name: string, names: readonly string[], pods: string): Pick<PresetVariant, 'histogram' | 'unit'> => {
  const stem = (one: string): string => one.replace(/(?:request|response).*/, '');
  const timer = [name, ...names].find(
    (one) => /_(?:s|secs?|seconds|ms|millis|milliseconds)_count$/.test(one) && stem(one) === stem(name),
  );
  return timer === undefined
    ? { histogram: null, unit: null }
    : {
        histogram: `${timer.replace(/_count$/, '_bucket')}{${pods}}`,
        unit: /_s[a-z]*_count$/.test(timer) ? 's' : 'ms',
      };
};
