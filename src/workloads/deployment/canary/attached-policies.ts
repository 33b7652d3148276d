import { ATTACHED_KINDS } from '../../../kube/objects/attached-kinds.ts';
import { COPIED } from '../../../kube/objects/copied-kinds.ts';
import type { KubeObject } from '../../../kube/objects/objects.ts';
import type { Labels } from '../../../kube/objects/selecting.ts';
import type { CopiedKind } from '../../../rollout/model/spec.ts';
import { type Fields, fieldsOf, isFields, listOf } from '../../../util/shape.ts';
import { matches } from '../read/selectors.ts';
import { texts } from '../read/shape.ts';
import { ciliumCoverage, ciliumRules } from './cilium.ts';
import { type ArmLabels, type Coverage, coverageOf } from './coverage.ts';
import type { ArmServices } from './destination-rules.ts';

export const isAttached = (kind: CopiedKind): boolean => ATTACHED_KINDS.some((one) => one === kind);

/**
 * Where the labels of the pods stand that a policy of Istio is for:
 * https://istio.io/latest/docs/reference/config/type/workload-selector/ and …/networking/sidecar/#WorkloadSelector
 */
const SELECTORS = [
  ['selector', 'matchLabels'],
  ['workloadSelector', 'labels'],
] as const;

const selectorIn = (spec: Fields): { readonly place: (typeof SELECTORS)[number]; readonly labels: Labels } | null =>
  SELECTORS.map((place) => ({ place, labels: texts(fieldsOf(spec[place[0]])[place[1]]) })).find(
    ({ labels }) => Object.keys(labels).length > 0,
  ) ?? null;

/** The pods that a policy selects; null: it is for the whole namespace, or for something that it names. */
export const selectedLabels = (policy: KubeObject): Labels | null =>
  selectorIn(fieldsOf(policy['spec']))?.labels ?? null;

/** The Service that a reference names, in the policy's own namespace; null: something else. */
const serviceOf = (ref: Fields, namespace: string): string | null => {
  const isService = ['', 'core', undefined].includes(ref['group'] as string | undefined) && ref['kind'] === 'Service';
  const isHere = ref['namespace'] === undefined || ref['namespace'] === namespace;
  return isService && isHere && typeof ref['name'] === 'string' ? ref['name'] : null;
};

const SINGLE_TARGETS = ['targetRef', 'targetReference'] as const;

/** Names of the Services of its own namespace that a policy is attached to, with its one target or its list of them. */
export const targetServices = (policy: KubeObject, namespace: string): readonly string[] => {
  const spec = fieldsOf(policy['spec']);
  return [...SINGLE_TARGETS.map((field) => spec[field]), ...listOf(spec['targetRefs'])]
    .filter(isFields)
    .flatMap((ref) => serviceOf(ref, namespace) ?? []);
};

export interface Arms {
  readonly namespace: string;
  readonly pods: ArmLabels;
  /** null: the arms share a Service, or have none. */
  readonly hosts: ArmServices | null;
}

export const attachedCoverage = (policy: KubeObject, { namespace, pods, hosts }: Arms): Coverage => {
  if (policy.kind === COPIED.CiliumNetworkPolicy.kind) return ciliumCoverage(policy, pods);
  const matchLabels = selectedLabels(policy);
  if (matchLabels !== null) return coverageOf((labels) => matches({ matchLabels, matchExpressions: [] }, labels), pods);
  const names = targetServices(policy, namespace);
  if (hosts === null || !names.includes(hosts.stable))
    return hosts !== null && names.includes(hosts.canary) ? 'canary' : 'neither';
  return names.includes(hosts.canary) ? 'both' : 'stable';
};

/** The same policy for the canary alone, whose pods have `labels`, and no others. */
export const contentForAttached = (policy: KubeObject, arms: Arms, labels: Labels): Fields => {
  if (policy.kind !== COPIED.CiliumNetworkPolicy.kind) return { spec: specForAttached(policy, arms, labels) };
  const [only, ...others] = ciliumRules(policy, arms.pods, labels);
  return others.length === 0 ? { spec: only } : { specs: [only, ...others] };
};

const specForAttached = (policy: KubeObject, { namespace, hosts }: Arms, labels: Labels): Fields => {
  const spec = fieldsOf(policy['spec']);
  const selector = selectorIn(spec);
  if (selector !== null) {
    const [field, member] = selector.place;
    return { ...spec, [field]: { ...fieldsOf(spec[field]), [member]: labels } };
  }
  const isStables = (ref: unknown): boolean => serviceOf(fieldsOf(ref), namespace) === hosts?.stable;
  const renamed = (ref: unknown): Fields => ({ ...fieldsOf(ref), name: hosts?.canary });
  const single = SINGLE_TARGETS.filter((field) => isStables(spec[field])).map((field) => [field, renamed(spec[field])]);
  const list = Array.isArray(spec['targetRefs'])
    ? { targetRefs: listOf(spec['targetRefs']).filter(isStables).map(renamed) }
    : {};
  return { ...spec, ...Object.fromEntries(single), ...list };
};
