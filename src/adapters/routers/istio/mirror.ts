// Implements traffic mirroring for VirtualServices.
import { JsonPatch } from '../../../base/kube/json-patch.ts';
import { replaceServiceInHost } from '../../../base/kube/service-host.ts';
import type { MirrorAdapter, MirroredRule } from '../base/mirror/router.ts';
import { cloneWith } from '../base/weighted/write-backends.ts';
import { listStableHttpRules, type StableHttpRule } from './destinations.ts';
import { isIstioPreviewRule } from './preview.ts';

const readHttpRuleMirror = ({ rule, index, stable }: StableHttpRule, canaryService: string): MirroredRule => {
  const { mirrors = [] } = rule;
  const { subset: _subset, ...destination } = stable.destination ?? {};
  const host = replaceServiceInHost(destination.host ?? '', canaryService);
  const pointer = `/spec/http/${index}/mirrors`;
  const mirrorIndex = mirrors.findIndex((mirror) => mirror.destination?.host === host);
  if (mirrorIndex < 0)
    return {
      share: null,
      identityPreconditions: [],
      setShare: (share) => {
        const mirror = cloneWith({ destination: { ...destination, host }, percentage: { value: share / 100 } });
        return [mirrors.length === 0 ? JsonPatch.add(pointer, [mirror]) : JsonPatch.add(`${pointer}/-`, mirror)];
      },
      removeOperations: [],
    };
  const mirrorPointer = `${pointer}/${mirrorIndex}`;
  return {
    share: Math.round((mirrors[mirrorIndex]?.percentage?.value ?? 100) * 100),
    identityPreconditions: [JsonPatch.test(`${mirrorPointer}/destination/host`, host)],
    setShare: (share) => [JsonPatch.add(`${mirrorPointer}/percentage`, { value: share / 100 })],
    removeOperations: [JsonPatch.remove(mirrors.length === 1 ? pointer : mirrorPointer)],
  };
};

/**
 * Mirrors traffic with a rule's `mirrors` list. A percentage of 0 mirrors nothing, and an omitted percentage mirrors
 * everything (istio pilot/pkg/networking/core/route/route.go, MirrorPercentByPolicy).
 */
export const istioMirrorAdapter: MirrorAdapter = {
  describeObstacle: (object, service) => {
    const stableRules = listStableHttpRules(object, service);
    if (stableRules.length === 0) return `no rule in spec.http routes to Service ${service}`;
    // Istio's validation rejects an HTTP route that has both `mirror` and `mirrors` (pkg/config/validation).
    return stableRules.some(({ rule }) => rule.mirror !== undefined)
      ? 'a rule uses `mirror`, which cannot be combined with `mirrors`. Convert it to `mirrors`'
      : null;
  },
  listRules: (object, service, canaryService) =>
    listStableHttpRules(object, service)
      .filter(({ rule }) => !isIstioPreviewRule(rule))
      .map((stableRule) => readHttpRuleMirror(stableRule, canaryService)),
};
