// Detects ingress-nginx canary Ingresses in other namespaces that claim the same host and path as the route.

import type { ReportFinding } from '../../../base/findings/finding.ts';
import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import { isNginxCanaryIngress, readIngressClass } from '../../../base/kube/nginx-ingress.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { createListRef, formatObjectRef, type ListRef } from '../../../base/kube/refs.ts';
import { toSanitizedLine } from '../../../base/kube/untrusted-text.ts';
import type { Target } from '../../../base/model/target.ts';
import type { CheckContext } from '../define-rule.ts';

/**
 * Returns a request that lists Ingresses in all namespaces, if the router is ingress-nginx. Most credentials lack that
 * permission, so pre-flight continues if it fails.
 */
export const listClusterWideIngressReads = ({ router, routes }: Target): readonly ListRef[] =>
  router === 'nginx' ? routes.slice(0, 1).map((ref) => createListRef(ref, '')) : [];

const listIngressHostPaths = (
  object: KubeObject,
): readonly { readonly hostAndPath: string; readonly service: unknown }[] =>
  (asBuiltInKind('Ingress', object).spec?.rules ?? []).flatMap(({ host, http }) =>
    (http?.paths ?? []).map(({ path, backend }) => ({
      hostAndPath: `${host || '*'}${path || '/'}`,
      service: backend.service?.name,
    })),
  );

/**
 * Reports a canary Ingress in another namespace that has the same host and path as the route. Ingress-nginx matches
 * canaries to rules across namespaces (https://github.com/kubernetes/ingress-nginx/issues/9944). The rollout's own
 * namespace is checked by the nginx router.
 */
export const checkCanaryIngressesInOtherNamespaces = ({ cache, target }: CheckContext, report: ReportFinding): void => {
  const canaryIngresses = listClusterWideIngressReads(target)
    .flatMap((ref) => cache.list(ref))
    .filter((ingress) => isNginxCanaryIngress(ingress) && ingress.metadata.namespace !== target.namespace);
  for (const ref of target.routes) {
    const route = cache.get(ref);
    if (route === null) continue;
    const stableHostPaths = listIngressHostPaths(route)
      .filter(({ service }) => service === target.service)
      .map(({ hostAndPath }) => hostAndPath);
    for (const canaryIngress of canaryIngresses) {
      if (readIngressClass(canaryIngress) !== readIngressClass(route)) continue;
      const conflict = listIngressHostPaths(canaryIngress).find(({ hostAndPath }) =>
        stableHostPaths.includes(hostAndPath),
      );
      if (conflict === undefined) continue;
      const name = `Ingress ${canaryIngress.metadata.namespace}/${canaryIngress.metadata.name}`;
      report('nginx-canary-elsewhere', {
        where: formatObjectRef(ref),
        message: `${formatObjectRef(ref)}: ${name} is already a canary for ${toSanitizedLine(conflict.hostAndPath)}, and a rule can have only one.`,
        advice: `Delete ${name}. The rollout creates its own canary Ingress.`,
        allow: 'canary-elsewhere',
      });
    }
  }
};
