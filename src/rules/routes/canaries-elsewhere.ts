import { type Finding, finding } from '../../findings/finding.ts';
import { asKind } from '../../kube/objects/built-in.ts';
import { classOf, isCanary } from '../../kube/objects/nginx-ingress.ts';
import {
  type KubeObject,
  type ListRef,
  listIn,
  listRef,
  type ObjectCache,
  objectIn,
  refText,
} from '../../kube/objects/objects.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { plain } from '../../workloads/deployment/read/shape.ts';

/** Those of the whole cluster, which few may read. */
export const ingressesEverywhere = ({ router, routes }: Target): readonly ListRef[] =>
  router === 'nginx' ? routes.slice(0, 1).map((ref) => listRef(ref, '')) : [];

const placesOf = (object: KubeObject): readonly { readonly place: string; readonly service: unknown }[] =>
  (asKind('Ingress', object).spec?.rules ?? []).flatMap(({ host, http }) =>
    (http?.paths ?? []).map(({ path, backend }) => ({
      place: `${host || '*'}${path || '/'}`,
      service: backend.service?.name,
    })),
  );

/**
 * The controller joins a canary to a rule by host and path, whatever their namespaces are
 * (https://github.com/kubernetes/ingress-nginx/issues/9944). The router itself sees those of the rollout's.
 */
export const canariesElsewhere = (target: Target, cache: ObjectCache): readonly Finding[] => {
  const canaries = ingressesEverywhere(target)
    .flatMap((ref) => listIn(cache, ref))
    .filter((one) => isCanary(one) && one.metadata.namespace !== target.namespace);
  return target.routes.flatMap((ref) => {
    const own = objectIn(cache, ref);
    if (own === null) return [];
    const ours = placesOf(own).flatMap(({ place, service }) => (service === target.service ? [place] : []));
    return canaries.flatMap((rival): readonly Finding[] => {
      const hit =
        classOf(rival) === classOf(own) ? placesOf(rival).find(({ place }) => ours.includes(place)) : undefined;
      if (hit === undefined) return [];
      const name = `Ingress ${rival.metadata.namespace}/${rival.metadata.name}`;
      const message = `${refText(ref)}: ${name} is a canary of ${plain(hit.place)} already, and a rule has one at most`;
      const advice = `Remove ${name}: the rollout makes its own`;
      return [finding('nginx-canary-elsewhere', refText(ref), message, advice, { allow: 'canary-elsewhere' })];
    });
  });
};
