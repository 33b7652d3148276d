// Anyone who sends the header can reach a preview, so the policies that protect the app must protect the preview too.

import { type Finding, finding } from '../../findings/finding.ts';
import {
  groupOf,
  type KubeObject,
  type ListRef,
  listIn,
  listRef,
  type ObjectCache,
  type ObjectRef,
  objectIn,
  type ResourceKind,
  refKey,
} from '../../kube/objects/objects.ts';
import { copiedLabels } from '../../kube/objects/tracking.ts';
import type { ClusterRule, Situation } from '../../ports/rule.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { type Fields, fieldsOf } from '../../util/shape.ts';
import { previewCopyRef } from '../../workloads/deployment/canary/copies.ts';
import { asCanary } from '../../workloads/deployment/preview/pod.ts';
import { matches } from '../../workloads/deployment/read/selectors.ts';
import { items, selectorOf } from '../../workloads/deployment/read/shape.ts';
import { networkPolicies } from './copied.ts';
import { meshPolicies } from './mesh.ts';
import { isMade, listing, mismatch, resource } from './mismatch.ts';
import { networkPlugins } from './network-plugins.ts';
import { gatewayPolicies } from './services.ts';

/** Policy kinds that can add authentication to a Gateway API route, in any served version. */
const OF_ROUTES: readonly ResourceKind[] = [
  // https://gateway.envoyproxy.io/v1.9/concepts/gateway_api_extensions/security-policy/: by `targetRefs` or `targetSelectors`
  resource('gateway.envoyproxy.io/v1alpha1', 'SecurityPolicy', 'securitypolicies'),
  resource('gateway.envoyproxy.io/v1alpha1', 'EnvoyExtensionPolicy', 'envoyextensionpolicies'),
  // https://github.com/kuadrant/kuadrant-operator/blob/main/doc/auth.md: by `targetRef`
  resource('kuadrant.io/v1', 'AuthPolicy', 'authpolicies'),
  resource('gateway.kgateway.dev/v1alpha1', 'TrafficPolicy', 'trafficpolicies'),
  resource('application-networking.k8s.aws/v1alpha1', 'IAMAuthPolicy', 'iamauthpolicies'),
];

const UNREAD = 'unread-policies';

/** Each route with the one that is made beside it. */
const pairsOf = ({ preview, router, routes, made = [] }: Target): readonly (readonly [ObjectRef, ObjectRef])[] =>
  preview === undefined || router !== 'gateway-api'
    ? []
    : routes
        .filter(({ kind }) => made.some((one) => one.kind === kind))
        .flatMap((route, index) => (made[index] === undefined ? [] : [[route, made[index]] as const]));

const listsOf = ({ target }: Situation): readonly ListRef[] =>
  pairsOf(target).length === 0 ? [] : OF_ROUTES.map((one) => listRef(one, target.namespace));

/** The rules of a route that a policy is for, by name; '' stands for all. */
const sectionsOf = (
  spec: Fields,
  { kind, name }: ObjectRef,
  labels: Readonly<Record<string, string>>,
): readonly unknown[] =>
  [
    ...[fieldsOf(spec['targetRef']), ...items(spec['targetRefs'])].filter((ref) => ref['name'] === name),
    ...items(spec['targetSelectors']).filter((selector) => matches(selectorOf(selector), labels)),
  ].flatMap((one) => (one['kind'] === kind ? [one['sectionName'] ?? ''] : []));

const onRouteAlone = (target: Target, cache: ObjectCache, kind: string, policy: KubeObject): readonly Finding[] =>
  pairsOf(target).flatMap(([route, copy]) => {
    const [object, spec] = [objectIn(cache, route), fieldsOf(policy['spec'])];
    if (object === null) return [];
    const ofCopy = sectionsOf(spec, copy, copiedLabels(object));
    const ofRoute = sectionsOf(spec, route, object.metadata.labels ?? {});
    if (ofCopy.includes('') || ofRoute.every((section) => ofCopy.includes(section))) return [];
    return mismatch('preview-route-policy', target, {
      kind,
      name: policy.metadata.name,
      fact: `is attached to ${route.kind} ${route.name}, but not to ${copy.name}, which the rollout creates`,
      consequence: `requests with the ${target.preview?.cohort.kind} would bypass it`,
      advice: `Attach it to ${copy.kind} ${copy.name} too. It can reference the route before the route exists.`,
    });
  });

const unread = (ref: ListRef): Finding =>
  finding(
    'preview-policies-unlisted',
    ref.kind,
    `Cannot list ${ref.plural}.${groupOf(ref)}. An authentication policy attached to your route would not apply to the route that the rollout creates.`,
    'Grant `list` on this resource.',
    { allow: UNREAD },
  );

const mismatches = (situation: Situation, cache: ObjectCache): readonly Finding[] =>
  [networkPolicies, networkPlugins, meshPolicies, gatewayPolicies]
    .flatMap((check) => check.find(situation, cache))
    .filter(({ severity, code }) => severity === 'error' && code === 'policy-mismatch');

/** What the canary's checks would find if the preview's pod were the canary, and do not find anyway. */
const missingThePod = (situation: Situation, cache: ObjectCache): readonly Finding[] => {
  const { target } = situation;
  const own = target.preview?.own ?? null;
  if (own === null) return [];
  // A NetworkPolicy's copy is for both.
  const companions = target.companions.filter(
    ({ ref }) => ref.kind === 'NetworkPolicy' || isMade(target, previewCopyRef(ref)),
  );
  const known = mismatches(situation, cache).map(({ where }) => where);
  const labels = Object.entries(own.relabel).map(([key, value]) => `${key}=${value}`);
  return mismatches({ ...situation, target: { ...asCanary(target, own), companions } }, cache)
    .filter(({ where }) => !known.includes(where))
    .map((one) => ({
      ...one,
      rule: 'preview-pod-policy',
      message: `${one.where} applies to stable but not to the \`preview\` pod, so preview requests would bypass it.`,
      advice: `Extend it to Service ${own.service} and the pod with ${labels.join(', ')}, or remove \`preview\`.`,
    }));
};

export const previewPolicies: ClusterRule = {
  name: 'preview-policies',
  reads: () => [],
  optional: listsOf,
  permissions: OF_ROUTES.map((one) => listing(one, 'detect authentication policies that do not cover a preview')),
  find: (situation, cache) => [
    ...listsOf(situation).flatMap((ref) =>
      cache.lists.has(refKey(ref))
        ? listIn(cache, ref).flatMap((policy) => onRouteAlone(situation.target, cache, ref.kind, policy))
        : [unread(ref)],
    ),
    ...missingThePod(situation, cache),
  ],
};
