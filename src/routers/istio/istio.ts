import type { Finding } from '../../findings/finding.ts';
import { finding } from '../../findings/finding.ts';
import { asKind } from '../../kube/objects/built-in.ts';
import {
  DEPLOYMENT,
  type KubeObject,
  type ObjectCache,
  objectIn,
  objectRef,
  refText,
} from '../../kube/objects/objects.ts';
import type { TrafficRouter } from '../../ports/traffic-router.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { fieldsOf, listOf } from '../../util/shape.ts';
import { existingRoutes } from '../base/kinds.ts';
import { withMirror } from '../base/mirror/router.ts';
import { withPreviewRules } from '../base/preview/within.ts';
import { weightedRouter } from '../base/weighted/router.ts';
import { mirrorRules } from './mirror.ts';
import { previewRules } from './preview.ts';
import { virtualService } from './virtual-service.ts';

const MODE = 'istio.io/dataplane-mode';
/** Set on each pod that ztunnel has taken over, also where the label is the namespace's (istio.io/api, annotations). */
const REDIRECTED = 'ambient.istio.io/redirection';

/** Stable's pods, where a look read any. */
const podsOf = (seen: ObjectCache, deployment: KubeObject): readonly KubeObject[] => {
  const selector = Object.entries(asKind('Deployment', deployment).spec?.selector?.matchLabels ?? {});
  return [...seen.lists.values()]
    .flat()
    .filter(({ kind }) => kind === 'Pod')
    .filter(
      ({ metadata }) => selector.length > 0 && selector.every(([key, value]) => metadata.labels?.[key] === value),
    );
};

const isAmbient = (seen: ObjectCache, target: Target): boolean => {
  const stable = objectIn(seen, objectRef(DEPLOYMENT, target.namespace, target.deployment));
  if (stable === null) return false;
  const mode = asKind('Deployment', stable).spec?.template.metadata?.labels?.[MODE];
  if (mode !== undefined) return mode === 'ambient';
  return podsOf(seen, stable).some(({ metadata }) => metadata.annotations?.[REDIRECTED] === 'enabled');
};

/** Gateways apply a VirtualService themselves; the proxies of the mesh (`mesh`, the default) do so where there are any. */
const isForMesh = (object: KubeObject): 'only' | 'too' | 'not' => {
  const { gateways, hosts } = fieldsOf(object['spec']);
  const names = listOf(gateways);
  // A delegate has the gateways of whoever delegates to it, and no hosts.
  if (listOf(hosts).length === 0) return 'too';
  if (names.length === 0 || names.every((name) => name === 'mesh')) return 'only';
  return names.includes('mesh') ? 'too' : 'not';
};

/**
 * https://istio.io/latest/docs/ambient/usage/waypoint/: without a sidecar, and without a waypoint, nobody reads weights for
 * calls inside the mesh; VirtualService with waypoints is alpha.
 */
const checkAmbient = (seen: ObjectCache, target: Target): readonly Finding[] => {
  if (!isAmbient(seen, target)) return [];
  return existingRoutes(seen, target).flatMap(({ ref, object }) => {
    const reach = isForMesh(object);
    if (reach === 'not') return [];
    const where = refText(ref);
    const fact = `the pods of Deployment ${target.deployment} are in Istio's ambient mode, where calls inside the mesh follow no VirtualService as long as no waypoint supports it`;
    return [
      finding(
        'istio-ambient',
        where,
        `${where}: ${fact}${reach === 'only' ? '' : '; those through a gateway are split'}`,
        `Split them by an HTTPRoute with \`parentRefs: [{group: "", kind: Service, name: ${target.service}}]\` and a waypoint for the Service (label istio.io/use-waypoint), and name that: \`route: httproute/NAME\`.`,
        reach === 'only' ? { allow: 'ambient' } : { severity: 'warning' },
      ),
    ];
  });
};

const router = weightedRouter({
  name: 'istio',
  title: 'Istio: VirtualService',
  dialects: [virtualService],
  // A VirtualService has no status unless istiod analyses, and that says nothing of what proxies have.
  rung: 'V0',
  // istiod waits for 100 ms without any change in the mesh, 10 s at most (PILOT_DEBOUNCE_AFTER, _MAX), then sends it to all
  // proxies. Measured: 0.1 to 0.7 s with few of them. Large meshes need seconds; `drain` is for what is later than this.
  settleMs: 5000,
  writes: [
    '`spec.http[].route[].weight`, `spec.tls[].route[].weight`, `spec.tcp[].route[].weight`',
    'an entry of that `route` for the canary',
  ],
  reads: (target) => [objectRef(DEPLOYMENT, target.namespace, target.deployment)],
  checkSeen: checkAmbient,
});

/** Istio's own API: the weights of destinations in VirtualServices. */
export const istio: TrafficRouter = {
  ...withPreviewRules(withMirror(router, mirrorRules), previewRules),
  bySubsets: true,
};
