import type { Permission } from '../../kube/objects/objects.ts';
import { serviceProxyPermission } from '../../kube/objects/rbac.ts';
import type { MetricsProvider, SourceCheck } from '../../ports/metrics-provider.ts';
import { serviceAddress, wholeUrl } from '../../rollout/model/endpoint.ts';
import { bindUrl } from '../../rollout/model/endpoint-placeholders.ts';
import type { BoundQuery } from '../../rollout/model/sample.ts';
import type { Spec } from '../../rollout/model/spec.ts';
import { EXTERNAL_GROUP } from './external.ts';
import { createEndpoints, type EndpointOptions } from './source.ts';

const isOwn = ({ endpoint }: Pick<BoundQuery, 'endpoint'>): boolean => endpoint !== undefined;
const othersOf = (queries: readonly BoundQuery[]): readonly BoundQuery[] => queries.filter((query) => !isOwn(query));

/** As a plan takes it where a store does not tell. */
const USUAL_SCRAPE_MS = 15_000;

/** The slower one says when a value is of a weight; counters keep the pace of the rest. */
const joined = (rest: SourceCheck, own: SourceCheck): SourceCheck => {
  const findings = [...rest.findings, ...own.findings];
  const theirs = rest.scrapeIntervalMs ?? USUAL_SCRAPE_MS;
  if ((own.scrapeIntervalMs ?? 0) <= theirs) return { ...rest, findings };
  return { counterIntervalMs: theirs, ...rest, findings, scrapeIntervalMs: own.scrapeIntervalMs };
};

/** Metrics that say themselves where they are read go there, and all others to the rest. */
export const withEndpoints = (rest: MetricsProvider | null, options: EndpointOptions): MetricsProvider => {
  const own = createEndpoints(options);
  const both =
    (verb: 'sample' | 'history'): MetricsProvider['sample'] =>
    async (queries, ...when) => {
      if (!queries.some(isOwn)) return rest?.[verb](queries, ...when) ?? [];
      const theirs = queries.every(isOwn) ? [] : (rest?.[verb](othersOf(queries), ...when) ?? []);
      return (await Promise.all([theirs, own[verb](queries.filter(isOwn), ...when)])).flat();
    };
  return {
    ...rest,
    readAhead: async (queries, signal) =>
      queries.every(isOwn) ? null : (rest?.readAhead?.(othersOf(queries), signal) ?? null),
    sample: both('sample'),
    history: both('history'),
    check: async (queries, signal) => {
      if (rest !== null && !queries.some(isOwn)) return rest.check(queries, signal);
      const its = own.check(queries.filter(isOwn), signal);
      return rest === null || queries.every(isOwn)
        ? its
        : joined(await rest.check(othersOf(queries), signal), await its);
    },
    lacks: (metrics) => {
      if (rest === null && !metrics.every(isOwn)) return '`prometheus` or `scrape`';
      return metrics.some(({ endpoint }) => endpoint?.kind === 'web' && wholeUrl(endpoint.url, options.web) === null)
        ? '`web`'
        : null;
    },
  };
};

/** A name with a placeholder is not known before the cluster is. */
export const endpointPermissions = (
  { metrics, sources }: Pick<Spec, 'metrics' | 'sources'>,
  namespace: string,
): readonly Permission[] => {
  const all = metrics.flatMap((metric): readonly Permission[] => {
    const { endpoint } = metric;
    if (endpoint?.kind === 'external' && metric.kind === 'measured') {
      const resource = metric.query.includes('{{') ? '*' : metric.query;
      return [{ group: EXTERNAL_GROUP, resource, verbs: ['list'], why: 'read external metrics' }];
    }
    const url = endpoint?.kind === 'web' ? wholeUrl(bindUrl(endpoint.url, { namespace }), sources.web) : null;
    const service = serviceAddress(url?.replace(/\{\{.*?\}\}/g, 'any') ?? '');
    if (service === null) return [];
    const elsewhere = service.namespace !== namespace && { namespace: service.namespace };
    const named = serviceProxyPermission(service, 'ask a web endpoint through the API server');
    const { name: _unknown, ...ofEveryService } = named;
    const isKnown = !/^service:\/\/[^/]*\/[^/?]*\{\{/.test(url ?? '');
    return [{ ...(isKnown ? named : ofEveryService), ...elsewhere }];
  });
  return [...new Map(all.map((one) => [JSON.stringify(one), one])).values()];
};
