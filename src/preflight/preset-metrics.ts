// The metrics that one spelling of a preset becomes.

import type { PresetVariant } from '../ports/preset.ts';
import { HTTP_ERRORS } from '../promql/statuses.ts';
import type { Target } from '../rollout/model/plan.ts';
import type { CountedSpec, LatencySpec, PresetSpec } from '../rollout/model/spec.ts';

/** `preset-signals.ts` completes it from stable's series. */
const UNREAD = {
  statusLabel: null,
  podLabel: null,
  routeLabels: [],
  routes: [],
  probes: [],
  scrapes: 'not-counted',
  baseline: [],
} as const;

type Common = Pick<CountedSpec, 'onNoData' | 'dryRun' | 'replicaLabels' | 'signals'>;

const commonOf = ({ onNoData, dryRun, replicaLabels, off = [] }: PresetSpec): Common => ({
  onNoData,
  dryRun,
  replicaLabels,
  signals: { ...UNREAD, off },
});

export const countedOf = (
  spec: PresetSpec,
  name: string,
  { canary, unanswered, ...stable }: Pick<PresetVariant, 'requests' | 'failures' | 'canary' | 'unanswered'>,
  target: Target,
): CountedSpec => {
  const statuses =
    unanswered === undefined || spec.off?.includes('unanswered') ? HTTP_ERRORS : `${HTTP_ERRORS}|${unanswered}`;
  const ofArm = ({ requests, failures }: Pick<PresetVariant, 'requests' | 'failures'>) => ({
    requests: withRoutes(requests, target),
    failures: withRoutes(failures.replace(`"${HTTP_ERRORS}"`, `"${statuses}"`), target),
  });
  const { ceiling, floor, slo } = spec;
  const own = canary === undefined ? {} : { canary: ofArm(canary) };
  return { kind: 'counted', name, ...commonOf(spec), ceiling, floor, slo, ...ofArm(stable), ...own };
};

export const latencyOf = (
  spec: PresetSpec,
  name: string,
  variant: PresetVariant,
  target: Target,
): LatencySpec | null => {
  if (variant.histogram === null) return null;
  const { canary, unit } = variant;
  const isOther = spec.boundUnit === 's' && unit === 'ms';
  const bound = isOther && spec.bound !== null ? Number((spec.bound * 1000).toPrecision(12)) : spec.bound;
  const histogram = withRoutes(variant.histogram, target);
  const own = canary?.histogram == null ? {} : { canaryHistogram: withRoutes(canary.histogram, target) };
  const limits = { ceiling: null, floor: null, slo: null };
  return { kind: 'latency', name, ...commonOf(spec), ...limits, histogram, ...own, bound, unit };
};

/** The placeholder is one name; of several routes all count. Names hold no character of a regular expression but the dot. */
const withRoutes = (selector: string, { routes }: Target): string =>
  routes.length < 2
    ? selector
    : selector.replaceAll('{{route}}', routes.map(({ name }) => name.replace(/[^A-Za-z0-9-]/g, '.')).join('|'));
