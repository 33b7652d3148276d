import type { Finding } from '../../findings/finding.ts';
import {
  type KubeObject,
  type ListRef,
  listIn,
  listRef,
  type ObjectCache,
  objectIn,
} from '../../kube/objects/objects.ts';
import type { CheckRow } from '../../ports/rule.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { mismatch, resource, rowOf } from './mismatch.ts';

/** https://linkerd.io/2/reference/service-profiles/ */
export const SERVICE_PROFILE = resource('linkerd.io/v1alpha2', 'ServiceProfile', 'serviceprofiles');

export const SERVICE_PROFILE_ROW: CheckRow = {
  ...rowOf(SERVICE_PROFILE.kind, "a Linkerd ServiceProfile for the route's parent Service"),
  handling: 'refuses: Linkerd then ignores the route',
};

const parentsOf = (route: KubeObject): readonly Fields[] =>
  listOf(fieldsOf(route['spec'])['parentRefs'])
    .map(fieldsOf)
    .filter(({ kind }) => kind === 'Service');

export const isLinkerd = (route: KubeObject): boolean =>
  listOf(fieldsOf(route['status'])['parents']).some((parent) =>
    (textOf(fieldsOf(parent)['controllerName']) ?? '').startsWith('linkerd.io/'),
  );

/** `checkout.shop.`: what the name of a profile begins with; the domain of the cluster follows. */
const profilePrefixes = (seen: ObjectCache, { routes }: Target): readonly string[] =>
  routes.flatMap((ref) => {
    const route = objectIn(seen, ref);
    if (route === null || !isLinkerd(route)) return [];
    return parentsOf(route).flatMap(({ name, namespace }) =>
      typeof name === 'string' ? [`${name}.${textOf(namespace) ?? ref.namespace}.svc.`] : [],
    );
  });

/** Only where Linkerd splits: nobody else has to have the right. */
export const serviceProfileReads = (seen: ObjectCache, target: Target): readonly ListRef[] =>
  profilePrefixes(seen, target).length === 0 ? [] : [listRef(SERVICE_PROFILE, target.namespace)];

/** https://linkerd.io/2/reference/httproute/: proxies use the profile, rather than the route, as long as it exists. */
export const findServiceProfiles = (seen: ObjectCache, target: Target): readonly Finding[] => {
  const prefixes = profilePrefixes(seen, target);
  return listIn(seen, listRef(SERVICE_PROFILE, target.namespace))
    .filter(({ metadata }) => prefixes.some((prefix) => metadata.name.startsWith(prefix)))
    .map(({ metadata }) =>
      mismatch('linkerd-service-profile', target, {
        kind: SERVICE_PROFILE.kind,
        name: metadata.name,
        fact: 'is for the Service that is the parent of the route',
        consequence: 'Linkerd reads the profile in place of the route, so no request would be split',
        advice: 'write its retries and timeouts as annotations of the route, and delete the ServiceProfile',
      }),
    );
};
