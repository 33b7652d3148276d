// The fields of an ApisixRoute and an ApisixUpstream that the router reads.

import { findStatusCondition, isConditionTrue } from '../../../base/kube/conditions.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { formatObjectRef, type ObjectRef } from '../../../base/kube/refs.ts';
import type { Verification } from '../../../base/model/traffic.ts';
import { asCount, asRecord, type UnknownRecord } from '../../../base/util/shape.ts';
import { formatControllerMessage } from '../base/status.ts';

export interface ApisixBackend {
  readonly serviceName?: string;
  readonly servicePort?: number | string;
  readonly subset?: string;
  readonly resolveGranularity?: string;
  readonly weight?: number;
}

export interface ApisixUpstreamReference {
  readonly name?: string;
}

interface ApisixHttpMatch {
  readonly paths?: readonly string[];
  readonly hosts?: readonly string[];
  readonly methods?: readonly string[];
  readonly exprs?: readonly unknown[];
}

export interface ApisixHttpRule {
  readonly name?: string;
  readonly priority?: number;
  readonly match?: ApisixHttpMatch;
  /** The legacy field for a single backend, which has no weight. */
  readonly backend?: ApisixBackend;
  readonly backends?: readonly ApisixBackend[];
  readonly upstreams?: readonly ApisixUpstreamReference[];
  readonly plugins?: readonly { readonly name?: string; readonly enable?: boolean }[];
}

/**
 * The fields of an ApisixRoute that the router reads:
 * https://apisix.apache.org/docs/ingress-controller/reference/api-reference/#apisixroute
 */
interface ApisixRouteSpec {
  readonly http?: readonly ApisixHttpRule[];
  readonly stream?: readonly { readonly backend?: ApisixBackend }[];
}

interface ApisixUpstreamSettings {
  readonly loadbalancer?: { readonly type?: string };
}

interface ApisixUpstreamSpec extends ApisixUpstreamSettings {
  readonly portLevelSettings?: readonly ApisixUpstreamSettings[];
}

export const getApisixRouteSpec = (object: KubeObject): ApisixRouteSpec => asRecord(object['spec']);
export const getApisixUpstreamSpec = (object: KubeObject): ApisixUpstreamSpec => asRecord(object['spec']);

/**
 * The condition is named `Accepted` since version 2 of the APISIX controller, and `ResourcesAvailable` in earlier
 * versions.
 */
export const findAcceptedCondition = ({ object }: { readonly object: KubeObject }): UnknownRecord | null =>
  findStatusCondition(object['status'], 'Accepted') ?? findStatusCondition(object['status'], 'ResourcesAvailable');

export const verifyApisixRouteStatus = (route: {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
}): Verification | null => {
  const condition = findAcceptedCondition(route);
  const name = formatObjectRef(route.ref);
  // An ApisixRoute may have no status, because the APISIX controller's status updates can be disabled. The rollout then
  // knows that it wrote the weight, but not that APISIX applied it.
  if (condition === null) return { kind: 'reached', level: 'V0' };
  if ((asCount(condition['observedGeneration']) ?? 0) < (route.object.metadata.generation ?? 0))
    return { kind: 'pending', waitingFor: `the APISIX controller to accept ${name}` };
  if (isConditionTrue(condition)) return null;
  return {
    kind: 'refused',
    code: 'route-not-accepted',
    reason: `the APISIX controller rejected ${name}: ${formatControllerMessage(condition)}`,
  };
};

export const listHttpRules = (object: KubeObject): readonly ApisixHttpRule[] => getApisixRouteSpec(object).http ?? [];

export const listBackendsForService = (rule: ApisixHttpRule, service: string): readonly ApisixBackend[] =>
  (rule.backends ?? []).filter(({ serviceName, weight }) => serviceName === service && weight !== 0);

export const hasBackendForService = (rule: ApisixHttpRule, service: string): boolean =>
  listBackendsForService(rule, service).length > 0;
