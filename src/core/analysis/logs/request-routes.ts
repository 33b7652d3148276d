// Groups the paths of an access log into routes.

import { computeShortHash } from '../../../base/kube/fencing-tokens.ts';
import { createRequestLineParser } from './access-log.ts';
import { splitOffTimestamp } from './error-events.ts';

const MAX_EXPLAINED_ROUTES = 5;
const MAX_SEGMENTS = 4;
/** A segment is kept if it is a short word, or a version such as `v2`. Any other may be an id, a name or a token. */
const WORD_SEGMENT_PATTERN = /^(?:v\d{1,2}|[a-z]{1,16}(?:[A-Z][a-z]{2,12}){0,2}(?:[-_][a-z]{1,16}){0,2}(?:\.php)?)$/;
const MAX_SEGMENT_LENGTH = 24;

/** Returns a path's route: its first segments, with `*` in place of each that may be an id, such as `4711`. */
export const collapsePath = (path: string): string => {
  const segments = path.split('/').filter((segment) => segment !== '');
  const isWord = (segment: string): boolean =>
    segment.length <= MAX_SEGMENT_LENGTH && WORD_SEGMENT_PATTERN.test(segment);
  const routeSegments = segments.slice(0, MAX_SEGMENTS).map((segment) => (isWord(segment) ? segment : '*'));
  return `/${routeSegments.join('/')}`;
};

/**
 * Returns the name under which a route is analysed. Names reach the saved state and every report, where `pod-logs`
 * allows no log text. The name is the same in every job, and its 16 bits are too few to recover a secret.
 */
export const toOpaqueRouteName = (route: string): string => `/(route-${computeShortHash(route).slice(0, 4)})`;

/** Replaces a route's last segment with `*`. The result stands for all routes of a parent that has too many. */
export const toSiblingsRoute = (route: string): string => `${route.slice(0, route.lastIndexOf('/'))}/*`;

/** Returns a line such as `/(route-3f2a) is /checkout` for each opaque name in a text that these logs explain. */
export const explainOpaqueRoutes = (text: string, logs: readonly string[]): readonly string[] => {
  if (!text.includes('/(route-')) return [];
  const routes = new Set<string>();
  for (const log of logs) {
    const parseLine = createRequestLineParser();
    for (const line of log.split('\n')) {
      const path = parseLine(splitOffTimestamp(line).text)?.path;
      if (path == null) continue;
      const route = collapsePath(path);
      routes.add(route).add(toSiblingsRoute(route));
    }
  }
  const namedRoutes = [...routes].filter((route) => text.includes(toOpaqueRouteName(route)));
  return namedRoutes.slice(0, MAX_EXPLAINED_ROUTES).map((route) => `${toOpaqueRouteName(route)} is ${route}`);
};
