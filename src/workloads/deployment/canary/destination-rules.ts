import type { KubeObject } from '../../../kube/objects/objects.ts';
import type { Labels } from '../../../kube/objects/selecting.ts';
import { hostForService, serviceOfHost } from '../../../kube/objects/service-host.ts';
import { type Fields, fieldsOf, textOf } from '../../../util/shape.ts';
import { items, texts, without } from '../read/shape.ts';
import type { ArmLabels, Coverage } from './coverage.ts';

/** The Services of the arms, by name; their namespace is the rollout's. */
export interface ArmServices {
  readonly stable: string;
  readonly canary: string;
}

const hostOf = (rule: KubeObject): string => textOf(fieldsOf(rule['spec'])['host']) ?? '';

/** Whose host a DestinationRule is for. Wildcards hold for both, and yield to a rule for one host. */
export const hostCoverage = (rule: KubeObject, services: ArmServices | null, namespace: string): Coverage => {
  const service = serviceOfHost(hostOf(rule), namespace);
  if (service === null || services === null || service.namespace !== namespace) return 'neither';
  if (service.name === services.stable) return 'stable';
  return service.name === services.canary ? 'canary' : 'neither';
};

/** A rule with a wildcard may be for any Service. */
export const hasService = (rule: KubeObject, name: string, namespace: string): boolean => {
  const service = serviceOfHost(hostOf(rule), namespace);
  return hostOf(rule).startsWith('*') || (service?.name === name && service.namespace === namespace);
};

export const carries = (labels: Labels, wanted: Labels): boolean =>
  Object.entries(wanted).every(([key, value]) => labels[key] === value);

/** What a subset of stable's pods selects by, with the canary's values where the rollout gave the canary others. */
const relabelled = (labels: Labels, pods: ArmLabels, relabel: Labels): Labels =>
  Object.fromEntries(
    Object.entries(labels).map(([key, value]) => [
      key,
      pods.stable[key] === value && Object.hasOwn(relabel, key) ? (relabel[key] ?? value) : value,
    ]),
  );

/**
 * The rule for the canary's host: the same policy, and of the subsets those that the canary's pods are in. Behind the canary's
 * Service are no other pods, and a subset without any answers 503. They select by what both arms have: the last resort puts
 * stable's pods behind that Service.
 */
export const specForCanaryHost = (
  rule: KubeObject,
  services: ArmServices,
  pods: ArmLabels,
  relabel: Labels,
): Fields => {
  const spec = fieldsOf(rule['spec']);
  const subsets = items(spec['subsets']).flatMap((subset) => {
    const labels = relabelled(texts(subset['labels']), pods, relabel);
    if (!carries(pods.canary, labels)) return [];
    const common = Object.entries(labels).filter(([key, value]) => pods.stable[key] === value);
    return [
      {
        ...without(subset, new Set(['labels'])),
        ...(common.length === 0 ? {} : { labels: Object.fromEntries(common) }),
      },
    ];
  });
  return {
    ...without(spec, new Set(['subsets'])),
    host: hostForService(hostOf(rule), services.canary),
    ...(subsets.length === 0 ? {} : { subsets }),
  };
};

/** The pods of a Service, with the labels that they have and will have. */
export interface Relabelled {
  readonly service: string;
  readonly namespace: string;
  readonly now: Labels;
  readonly next: Labels;
}

/** Subsets of the Service that its pods leave when they get other labels, by name. */
export const subsetsLeft = (rule: KubeObject, { service, namespace, now, next }: Relabelled): readonly string[] => {
  if (!hasService(rule, service, namespace)) return [];
  return items(fieldsOf(rule['spec'])['subsets'])
    .filter(({ labels }) => carries(now, texts(labels)) && !carries(next, texts(labels)))
    .map(({ name }) => textOf(name) ?? '?');
};
