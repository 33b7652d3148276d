import type { KubeObject } from '../../../../base/kube/objects.ts';
import { asStringMap, type Labels } from '../../../../base/kube/selecting.ts';
import { parseServiceHost, replaceServiceInHost } from '../../../../base/kube/service-host.ts';
import { asRecord, asRecordArray, asString, omitKeys, type UnknownRecord } from '../../../../base/util/shape.ts';
import type { Coverage, LabelsByVersion } from './coverage.ts';

/** The names of the stable and canary Services. Both are in the rollout's namespace. */
export interface ServiceNamesByVersion {
  readonly stable: string;
  readonly canary: string;
}

const getDestinationRuleHost = (rule: KubeObject): string => asString(asRecord(rule['spec'])['host']) ?? '';

/**
 * Returns the version whose Service is the DestinationRule's host. Wildcard hosts are ignored, because they apply to
 * both versions and an exact host overrides them.
 */
export const getDestinationRuleCoverage = (
  rule: KubeObject,
  services: ServiceNamesByVersion | null,
  namespace: string,
): Coverage => {
  const service = parseServiceHost(getDestinationRuleHost(rule), namespace);
  if (service === null || services === null || service.namespace !== namespace) return 'neither';
  if (service.name === services.stable) return 'stable';
  return service.name === services.canary ? 'canary' : 'neither';
};

/** A DestinationRule with a wildcard host is assumed to match any Service. */
export const canHostMatchService = (rule: KubeObject, name: string, namespace: string): boolean => {
  const service = parseServiceHost(getDestinationRuleHost(rule), namespace);
  return getDestinationRuleHost(rule).startsWith('*') || (service?.name === name && service.namespace === namespace);
};

export const includesAllLabels = (labels: Labels, requiredLabels: Labels): boolean =>
  Object.entries(requiredLabels).every(([key, value]) => labels[key] === value);

/**
 * Replaces stable's label values in a DestinationRule subset with the canary's, for each label in which the canary's
 * pods differ.
 */
const toCanarySubsetLabels = (labels: Labels, pods: LabelsByVersion, relabel: Labels): Labels =>
  Object.fromEntries(
    Object.entries(labels).map(([key, value]) => [
      key,
      pods.stable[key] === value && Object.hasOwn(relabel, key) ? (relabel[key] ?? value) : value,
    ]),
  );

/**
 * Builds the DestinationRule spec for the canary Service, with stable's traffic policy.
 *
 * Only the subsets that contain the canary's pods are kept, because an empty subset returns 503. They select only
 * labels that both versions share, so that they also match stable's pods. That is needed because a rollback that cannot
 * restore the route points the canary Service at stable's pods.
 */
export const buildCanaryDestinationRuleSpec = (
  rule: KubeObject,
  services: ServiceNamesByVersion,
  pods: LabelsByVersion,
  relabel: Labels,
): UnknownRecord => {
  const spec = asRecord(rule['spec']);
  const subsets: UnknownRecord[] = [];
  for (const subset of asRecordArray(spec['subsets'])) {
    const labels = toCanarySubsetLabels(asStringMap(subset['labels']), pods, relabel);
    if (!includesAllLabels(pods.canary, labels)) continue;
    const sharedLabels = Object.entries(labels).filter(([key, value]) => pods.stable[key] === value);
    subsets.push({
      ...omitKeys(subset, new Set(['labels'])),
      ...(sharedLabels.length === 0 ? {} : { labels: Object.fromEntries(sharedLabels) }),
    });
  }
  return {
    ...omitKeys(spec, new Set(['subsets'])),
    host: replaceServiceInHost(getDestinationRuleHost(rule), services.canary),
    ...(subsets.length === 0 ? {} : { subsets }),
  };
};

/** The labels of a Service's pods before and after the release. */
export interface PodLabelChange {
  readonly service: string;
  readonly namespace: string;
  readonly currentLabels: Labels;
  readonly newLabels: Labels;
}

/** Lists the names of the DestinationRule subsets that match the pods' current labels but not their new labels. */
export const listSubsetsLosingPods = (
  rule: KubeObject,
  { service, namespace, currentLabels, newLabels }: PodLabelChange,
): readonly string[] => {
  if (!canHostMatchService(rule, service, namespace)) return [];
  return asRecordArray(asRecord(rule['spec'])['subsets'])
    .filter(
      ({ labels }) =>
        includesAllLabels(currentLabels, asStringMap(labels)) && !includesAllLabels(newLabels, asStringMap(labels)),
    )
    .map(({ name }) => asString(name) ?? '?');
};
