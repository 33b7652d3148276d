import type { Finding } from '../../findings/finding.ts';
import { groupOf, type KubeObject, type ObjectCache, type ObjectRef, objectIn } from '../../kube/objects/objects.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { type Fields, fieldsOf, isFields, listOf } from '../../util/shape.ts';
import { matches } from '../../workloads/deployment/read/selectors.ts';
import { items, selectorOf } from '../../workloads/deployment/read/shape.ts';
import { mismatch } from './mismatch.ts';

/**
 * Envoy Gateway makes one cluster of all backends of a rule, with their weights as those of localities, and from 1.5.0 on
 * Maglev does not read these: requests are shared out by pods. A backend with filters gets a cluster of its own, and its weight.
 * https://github.com/envoyproxy/gateway at v1.9.0: internal/xds/translator/cluster.go (buildXdsCluster, ConsistentHash),
 * internal/ir/xds.go (NeedsClusterPerSetting); https://github.com/envoyproxy/gateway/issues/9775
 */
const KIND = 'BackendTrafficPolicy';
const GATEWAY_API = 'gateway.networking.k8s.io';

const isHashed = ({ spec }: KubeObject): boolean => {
  const { type, zoneAware } = fieldsOf(fieldsOf(spec)['loadBalancer']);
  return type === 'ConsistentHash' && listOf(fieldsOf(zoneAware)['weightedZones']).length === 0;
};

/** Policies for an object of their own namespace, or for one part of it: a listener, a rule. */
const policiesFor = (
  policies: readonly KubeObject[],
  kind: string,
  name: unknown,
  isPart: (sectionName: unknown) => boolean,
): readonly KubeObject[] =>
  policies.filter(({ spec }) => {
    const { targetRef, targetRefs } = fieldsOf(spec);
    return [targetRef, ...listOf(targetRefs)]
      .filter(isFields)
      .some(
        (ref) =>
          ref['group'] === GATEWAY_API && ref['kind'] === kind && ref['name'] === name && isPart(ref['sectionName']),
      );
  });

/** Of routes only: the labels of a Gateway are not read. */
const selecting = (
  policies: readonly KubeObject[],
  kind: string,
  labels: Readonly<Record<string, string>>,
): readonly KubeObject[] =>
  policies.filter(({ spec }) =>
    items(fieldsOf(spec)['targetSelectors']).some((one) => one['kind'] === kind && matches(selectorOf(one), labels)),
  );

const isWhole = (sectionName: unknown): boolean => sectionName === undefined;

const nearest = (levels: readonly (readonly KubeObject[])[]): readonly KubeObject[] =>
  levels.find((policies) => policies.length > 0) ?? [];

/** Of a Gateway of the route, all listeners count where it names none. */
const ofParent = (policies: readonly KubeObject[], { name, sectionName }: Fields): readonly KubeObject[] =>
  sectionName === undefined
    ? policiesFor(policies, 'Gateway', name, () => true)
    : nearest([
        policiesFor(policies, 'Gateway', name, (section) => section === sectionName),
        policiesFor(policies, 'Gateway', name, isWhole),
      ]);

/**
 * A policy for a rule takes the place of one for its route, that of one for the listener, and that of one for the Gateway
 * (internal/gatewayapi/backendtrafficpolicy.go).
 */
const policiesOf = (
  ref: ObjectRef,
  labels: Readonly<Record<string, string>>,
  rule: Fields,
  parents: readonly Fields[],
  policies: readonly KubeObject[],
): readonly KubeObject[] =>
  nearest([
    policiesFor(policies, ref.kind, ref.name, (section) => section !== undefined && section === rule['name']),
    [...policiesFor(policies, ref.kind, ref.name, isWhole), ...selecting(policies, ref.kind, labels)],
    parents.flatMap((parent) => ofParent(policies, parent)),
  ]);

/** Rules that lead to stable and have no backend with filters. */
const rulesInOneCluster = (spec: Fields, { service }: Target): readonly Fields[] =>
  listOf(spec['rules'])
    .map(fieldsOf)
    .filter((rule) => {
      const backends = listOf(rule['backendRefs']).map(fieldsOf);
      return (
        backends.some(({ name }) => name === service) && backends.every(({ filters }) => listOf(filters).length === 0)
      );
    });

export const findHashed = (cache: ObjectCache, target: Target, policies: readonly KubeObject[]): readonly Finding[] =>
  target.routes.flatMap((ref) => {
    const { namespace } = target;
    if (groupOf(ref) !== GATEWAY_API || ref.namespace !== namespace) return [];
    const route = objectIn(cache, ref);
    const [spec, labels] = [fieldsOf(route?.['spec']), route?.metadata.labels ?? {}];
    const parents = listOf(spec['parentRefs'])
      .map(fieldsOf)
      .filter(
        (parent) => (parent['kind'] ?? 'Gateway') === 'Gateway' && (parent['namespace'] ?? namespace) === namespace,
      );
    const found = rulesInOneCluster(spec, target).flatMap((rule) => policiesOf(ref, labels, rule, parents, policies));
    return [...new Set(found)].filter(isHashed).map(({ metadata: { name } }) =>
      mismatch('envoy-gateway-consistent-hash', target, {
        kind: KIND,
        name,
        fact: `has loadBalancer.type ConsistentHash for ${ref.kind} ${ref.name}`,
        consequence:
          'Envoy Gateway does not read weights then, from 1.5 on: beside 3 pods of stable, one of the canary would get 25 % in place of 5 %',
        advice: `choose another type for the release, or give the backend of ${ref.kind} ${ref.name} a filter (a RequestHeaderModifier will do): with one, each version is a cluster of its own, and weights count`,
      }),
    );
  });
