// Turns one pod's logged requests into the counters and the histogram that an app would export.

import { MAX_NAMED_ROUTES, OTHER_ROUTES } from '../../../base/model/http-routes.ts';
import type { BucketSeries, Series } from '../../../base/model/sample.ts';
import type { Ms } from '../../../base/util/units.ts';
import {
  collapsePath,
  isFailureStatus,
  type LoggedRequest,
  toOpaqueRouteName,
  toSiblingsRoute,
} from '../../../core/analysis/logs.ts';

/** The default buckets of Prometheus's client libraries, in seconds. */
const BUCKET_BOUNDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, Number.POSITIVE_INFINITY];
/** The duration of an upgraded connection, such as a WebSocket, is not a latency. */
const STATUS_SWITCHING_PROTOCOLS = 101;
/** Slugs such as `/products/blue-shirt` look like routes. They get only this many of the names. */
const MAX_ROUTES_PER_PARENT = 12;

/** Returns the route of each request. All pods of both versions share one namer, so that their routes are the same. */
export type RouteNamer = (requests: readonly LoggedRequest[]) => readonly string[];

export const createRouteNamer = (): RouteNamer => {
  const namesByRoute = new Map<string, string>();
  const addRoute = (route: string): void => {
    if (namesByRoute.has(route) || namesByRoute.size >= MAX_NAMED_ROUTES - 1) return;
    const siblings = [...namesByRoute.keys()].filter((other) => toSiblingsRoute(other) === toSiblingsRoute(route));
    const named =
      siblings.length < MAX_ROUTES_PER_PARENT || toSiblingsRoute(route) === '/*' ? route : toSiblingsRoute(route);
    namesByRoute.set(named, toOpaqueRouteName(named));
  };
  return (requests) => {
    const routes = requests.map(({ path }) => (path === null ? null : collapsePath(path)));
    // A scanner's guesses get a 4xx, and must not use up the names. The busiest routes get theirs first.
    const served = routes.filter((_, index) => Math.floor((requests[index]?.status ?? 0) / 100) !== 4);
    for (const [route] of [...Map.groupBy(served, (route) => route)].sort(([, a], [, b]) => b.length - a.length))
      if (route !== null) addRoute(route);
    return routes.map(
      (route) => (route && (namesByRoute.get(route) ?? namesByRoute.get(toSiblingsRoute(route)))) ?? OTHER_ROUTES,
    );
  };
};

export interface PodSeries {
  readonly requests: readonly Series[];
  readonly failures: readonly Series[];
  readonly buckets: readonly BucketSeries[];
  readonly sums: readonly Series[];
}

export interface PodCounters {
  /** Counts requests by their time. One that is older than the last point counts towards the next. */
  add(requests: readonly LoggedRequest[]): void;
  /** Adds the points up to this time. Their values never change afterwards. */
  publish(until: Ms): void;
  /** Returns the series, from their last point before this time. */
  listSeries(from: Ms): PodSeries;
}

interface Counter {
  readonly id: string;
  readonly role: 'requests' | 'failures' | 'buckets' | 'sums';
  readonly bound: number;
  readonly points: [at: Ms, value: number][];
  /** The increases that are in no point yet, by the time of their point. */
  readonly pending: Map<Ms, number>;
}

interface CounterOptions {
  readonly pod: string;
  /** The time of the first point, at which all counters are 0. It is a multiple of `gridMs`. */
  readonly start: Ms;
  readonly gridMs: Ms;
  readonly maxAgeMs: Ms;
  readonly nameRoutes: RouteNamer;
}

/** Points lie on multiples of `gridMs`, so a later job computes the same intervals from the same log. */
export const createPodCounters = ({ pod, start, gridMs, maxAgeMs, nameRoutes }: CounterOptions): PodCounters => {
  const counters = new Map<string, Counter>();
  let nextPointAt = start;
  const increase = (role: Counter['role'], labels: readonly string[], bound: number, at: Ms, amount: number): void => {
    const key = `${role} ${bound} ${labels.join(' ')}`;
    let counter = counters.get(key);
    if (counter === undefined) {
      const [path, code] = labels;
      const pairs = Object.entries({ code, path, pod }).filter(([, value]) => value !== undefined);
      counter = { id: JSON.stringify(pairs), role, bound, points: [], pending: new Map() };
      counters.set(key, counter);
    }
    counter.pending.set(at, (counter.pending.get(at) ?? 0) + amount);
  };
  const observe = (route: string, seconds: number, at: Ms, count: number): void => {
    for (const bound of BUCKET_BOUNDS) increase('buckets', [route], bound, at, seconds <= bound ? count : 0);
    increase('sums', [route], 0, at, seconds);
  };
  // A pod without requests has series too, so that it counts as idle and not as missing.
  increase('requests', [OTHER_ROUTES, '200'], 0, start, 0);
  observe(OTHER_ROUTES, 0, start, 0);

  return {
    add: (allRequests) => {
      const requests = nextPointAt > start ? allRequests : allRequests.filter(({ at }) => at > start);
      const routes = nameRoutes(requests);
      for (const [index, { at, status, seconds }] of requests.entries()) {
        const route = routes[index] ?? OTHER_ROUTES;
        const pointAt = Math.max(nextPointAt, Math.ceil(at / gridMs) * gridMs);
        increase(isFailureStatus(status) ? 'failures' : 'requests', [route, String(status)], 0, pointAt, 1);
        if (seconds !== null && status !== STATUS_SWITCHING_PROTOCOLS) observe(route, seconds, pointAt, 1);
      }
    },
    publish: (until) => {
      for (; nextPointAt <= until; nextPointAt += gridMs)
        for (const { points, pending } of counters.values()) {
          points.push([nextPointAt, (points.at(-1)?.[1] ?? 0) + (pending.get(nextPointAt) ?? 0)]);
          pending.delete(nextPointAt);
          if (points.length > maxAgeMs / gridMs + 1) points.shift();
        }
    },
    listSeries: (from) => {
      const list = (...roles: readonly Counter['role'][]): BucketSeries[] =>
        [...counters.values()]
          .filter(({ role, points }) => roles.includes(role) && points.length > 0)
          .map(({ id, bound, points }) => {
            const first = points.findLastIndex(([at]) => at <= from);
            return { id, pod, bound, points: points.slice(Math.max(0, first)) };
          });
      const withoutBound = ({ bound: _, ...series }: BucketSeries): Series => series;
      return {
        requests: list('requests', 'failures').map(withoutBound),
        failures: list('failures').map(withoutBound),
        buckets: list('buckets'),
        sums: list('sums').map(withoutBound),
      };
    },
  };
};
