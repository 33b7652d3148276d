import type { Finding } from '../../findings/finding.ts';
import { finding } from '../../findings/finding.ts';
import { COPIED } from '../../kube/objects/copied-kinds.ts';
import { listRef, type ObjectCache, objectIn, refKey, refText } from '../../kube/objects/objects.ts';
import { serviceOfHost } from '../../kube/objects/service-host.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { someOf } from '../../util/nearest.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { hasService } from '../../workloads/deployment/canary/destination-rules.ts';
import { plain } from '../../workloads/deployment/read/shape.ts';
import { warningRow } from './mismatch.ts';

export const UNDEFINED_SUBSETS_ROW = warningRow(
  "a VirtualService's subset that no DestinationRule of the namespace defines",
  'warns: its requests may be answered 503',
);

/** The destinations that get requests: one alone needs no weight. */
export const destinationsIn = (spec: unknown): readonly Fields[] =>
  ['http', 'tls', 'tcp']
    .flatMap((section) => listOf(fieldsOf(spec)[section]))
    .map((rule) => listOf(fieldsOf(rule)['route']).map(fieldsOf))
    .flatMap((entries) => entries.filter(({ weight }) => entries.length === 1 || Number(weight) > 0))
    .map(({ destination }) => fieldsOf(destination));

/**
 * Requests for a subset that nothing defines are answered 503 (https://github.com/istio/istio/issues/6335), while the canary
 * needs none: it would seem the cure until the release ends. Only a warning, as rules of other namespaces are not seen.
 */
export const findUndefinedSubsets = (
  seen: ObjectCache,
  { namespace, service, routes, router }: Target,
): readonly Finding[] => {
  const rules = seen.lists.get(refKey(listRef(COPIED.DestinationRule, namespace)));
  if (router !== 'istio' || service === null || rules === undefined) return [];
  const isStable = (host: unknown): boolean => {
    const found = serviceOfHost(textOf(host) ?? '', namespace);
    return found?.name === service && found.namespace === namespace;
  };
  const defined = rules
    .filter((rule) => hasService(rule, service, namespace))
    .flatMap(({ spec }) => listOf(fieldsOf(spec)['subsets']).map((subset) => fieldsOf(subset)['name']));
  return routes.flatMap((ref): readonly Finding[] => {
    const missing = destinationsIn(objectIn(seen, ref)?.['spec']).flatMap(({ host, subset }) =>
      subset && isStable(host) && !defined.includes(subset) ? [plain(String(subset))] : [],
    );
    if (missing.length === 0) return [];
    const where = refText(ref);
    const message = `${where} leads to the subset ${someOf([...new Set(missing)])} of Service ${service}, which no DestinationRule of namespace ${namespace} defines`;
    const advice =
      'Unless one of another namespace does, these requests are answered 503: define it, or take `subset` out.';
    return [finding('istio-undefined-subset', where, message, advice)];
  });
};
