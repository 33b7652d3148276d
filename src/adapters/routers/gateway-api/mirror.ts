// Implements traffic mirroring for HTTPRoutes.
import { JsonPatch } from '../../../base/kube/json-patch.ts';
import { getApiGroup } from '../../../base/kube/objects.ts';
import type { MirrorAdapter, MirroredRule } from '../base/mirror/router.ts';
import { cloneWith } from '../base/weighted/write-backends.ts';
import { getGatewayProfile } from './profiles.ts';
import {
  type HttpBackendRef,
  type HttpRouteRule,
  listActiveBackendRefs,
  listGatewayRouteRules,
  listParentStatuses,
} from './resources.ts';

const readRuleMirrorFilter = (
  { filters = [] }: HttpRouteRule,
  index: number,
  stable: HttpBackendRef,
  canaryService: string,
): MirroredRule => {
  const pointer = `/spec/rules/${index}/filters`;
  const mirrorIndex = filters.findIndex(({ requestMirror }) => requestMirror?.backendRef?.name === canaryService);
  if (mirrorIndex < 0)
    return {
      share: null,
      identityPreconditions: [],
      setShare: (share) => {
        const filter = cloneWith({
          type: 'RequestMirror',
          requestMirror: { backendRef: { name: canaryService, port: stable.port }, percent: share / 100 },
        });
        return [filters.length === 0 ? JsonPatch.add(pointer, [filter]) : JsonPatch.add(`${pointer}/-`, filter)];
      },
      removeOperations: [],
    };
  const filterPointer = `${pointer}/${mirrorIndex}`;
  return {
    share: Math.round((filters[mirrorIndex]?.requestMirror?.percent ?? 100) * 100),
    identityPreconditions: [JsonPatch.test(`${filterPointer}/requestMirror/backendRef/name`, canaryService)],
    setShare: (share) => [JsonPatch.add(`${filterPointer}/requestMirror/percent`, share / 100)],
    removeOperations: [JsonPatch.remove(filters.length === 1 ? pointer : filterPointer)],
  };
};

/**
 * Mirrors traffic with the RequestMirror filter and its `percent` field, which is standard since Gateway API 1.3:
 * https://gateway-api.sigs.k8s.io/reference/spec/#httprequestmirrorfilter
 */
export const gatewayMirrorAdapter: MirrorAdapter = {
  describeObstacle: (object) => {
    if (object.kind !== 'HTTPRoute' || getApiGroup(object) !== 'gateway.networking.k8s.io')
      return `${object.kind} does not support percentage-based mirroring`;
    const unsupportedProfile = listParentStatuses(object)
      .map(({ controllerName }) => getGatewayProfile(controllerName))
      .find(({ canMirror }) => canMirror !== true);
    return unsupportedProfile === undefined
      ? null
      : `${unsupportedProfile.title} is not known to support percentage-based mirroring`;
  },
  listRules: (object, service, canaryService) => {
    const mirroredRules: MirroredRule[] = [];
    for (const [index, rule] of listGatewayRouteRules(object).entries()) {
      const [stable] = listActiveBackendRefs(rule, service);
      if (stable !== undefined) mirroredRules.push(readRuleMirrorFilter(rule, index, stable, canaryService));
    }
    return mirroredRules;
  },
};
