// Detects Istio's ambient mode, in which in-mesh calls may ignore a VirtualService.
import type { ReportFinding } from '../../../base/findings/finding.ts';
import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import { DEPLOYMENT, type KubeObject, type ObjectCache } from '../../../base/kube/objects.ts';
import { createObjectRef, formatObjectRef } from '../../../base/kube/refs.ts';
import type { Target } from '../../../base/model/target.ts';
import { listExistingRoutes } from '../base/kinds.ts';
import { getVirtualServiceSpec } from './virtual-service.ts';

const DATAPLANE_MODE_LABEL = 'istio.io/dataplane-mode';
/**
 * Istio sets this annotation on each pod that ztunnel has captured, even if ambient mode is enabled by a namespace
 * label (istio.io/api, annotations).
 */
const AMBIENT_REDIRECTION_ANNOTATION = 'ambient.istio.io/redirection';

/** Lists the Deployment's pods from the cache. The list is empty if the poll did not read any pods. */
const listCachedDeploymentPods = (cache: ObjectCache, deployment: KubeObject): readonly KubeObject[] => {
  const selector = Object.entries(asBuiltInKind('Deployment', deployment).spec?.selector?.matchLabels ?? {});
  return [...cache.lists.values()]
    .flat()
    .filter(({ kind }) => kind === 'Pod')
    .filter(
      ({ metadata }) => selector.length > 0 && selector.every(([key, value]) => metadata.labels?.[key] === value),
    );
};

const isStableInAmbientMode = (cache: ObjectCache, target: Target): boolean => {
  const stable = cache.get(createObjectRef(DEPLOYMENT, target.namespace, target.deployment));
  if (stable === null) return false;
  const mode = asBuiltInKind('Deployment', stable).spec?.template.metadata?.labels?.[DATAPLANE_MODE_LABEL];
  if (mode !== undefined) return mode === 'ambient';
  return listCachedDeploymentPods(cache, stable).some(
    ({ metadata }) => metadata.annotations?.[AMBIENT_REDIRECTION_ANNOTATION] === 'enabled',
  );
};

/**
 * Returns which traffic a VirtualService applies to: only in-mesh calls (`mesh`, the default gateway), only gateways,
 * or both.
 */
const classifyMeshOrGatewayUse = (object: KubeObject): 'mesh' | 'both' | 'gateways' => {
  const { gateways = [], hosts = [] } = getVirtualServiceSpec(object);
  // A VirtualService without hosts is a delegate. It inherits its gateways from the VirtualService that delegates to
  // it, so it may serve both mesh and gateway traffic.
  if (hosts.length === 0) return 'both';
  if (gateways.every((name) => name === 'mesh')) return 'mesh';
  return gateways.includes('mesh') ? 'both' : 'gateways';
};

/**
 * In ambient mode there are no sidecars, so in-mesh calls ignore a VirtualService's weights unless there is a waypoint.
 * VirtualService support in waypoints is alpha: https://istio.io/latest/docs/ambient/usage/waypoint/
 */
export const checkAmbientMode = (cache: ObjectCache, target: Target, report: ReportFinding): void => {
  if (!isStableInAmbientMode(cache, target)) return;
  for (const { ref, object } of listExistingRoutes(cache, target)) {
    const scope = classifyMeshOrGatewayUse(object);
    if (scope === 'gateways') continue;
    const where = formatObjectRef(ref);
    const fact = `The pods of Deployment ${target.deployment} are in Istio ambient mode, where in-mesh calls ignore a VirtualService unless a waypoint supports it`;
    report('istio-ambient', {
      where,
      message: `${where}: ${fact}${scope === 'mesh' ? '' : '. Calls through a gateway are split'}`,
      advice: `Create an HTTPRoute with \`parentRefs: [{group: "", kind: Service, name: ${target.service}}]\` and a waypoint for the Service (label istio.io/use-waypoint). Then set \`route: httproute/NAME\`.`,
      ...(scope === 'mesh' ? { allow: 'ambient' } : { severity: 'warning' }),
    });
  }
};
