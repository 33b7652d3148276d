import { PODS } from '../rollout/model/pod-health.ts';
import type { Cause } from '../rollout/model/signals.ts';
import type { MetricSpec } from '../rollout/model/spec.ts';
import { code, type Inline, say } from './inline.ts';

const CAUSES: Readonly<Record<Cause, string>> = {
  'client-errors': '3xx or 4xx where stable succeeds',
  unanswered: 'requests get no answer',
  'no-users': 'the canary answers no user',
  'per-route': 'one route fails',
  overload: 'both versions got worse',
};

/** For the first line. Requests that were slow were answered, and a measured value is no request. */
export const failedText = (specs: readonly MetricSpec[], name: string, cause?: Cause): Inline => {
  if (cause !== undefined) return say`${CAUSES[cause]} (${code(name)})`;
  const kind = specs.find((spec) => spec.name === name)?.kind;
  if (kind === undefined && name === PODS) return say`its pods do not stay up`;
  if (kind === 'latency') return say`too many slow requests (${code(name)})`;
  return kind === 'counted' ? say`too many failed requests (${code(name)})` : say`${code(name)} is beyond its limit`;
};
