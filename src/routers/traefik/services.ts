import type { KubeObject } from '../../kube/objects/objects.ts';
import type { ServiceHost } from '../../kube/objects/service-host.ts';
import type { RouteKind } from '../../ports/traffic-router.ts';
import { canonical, countOf, type Fields, fieldsOf, textOf } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import type { Dialect, Sides } from '../base/weighted/dialect.ts';
import { type Described, namedEntries, roleOf } from '../base/weighted/entries.ts';

// https://doc.traefik.io/traefik/reference/routing-configuration/kubernetes/crd/http/traefikservice/

export const kindOf = (kind: string, plural: string): RouteKind => ({
  apiVersion: 'traefik.io/v1alpha1',
  kind,
  plural,
  aliases: [kind.toLowerCase(), plural],
  versions: ['v1alpha1'],
});

/** A name with an `@` is a service of another provider. */
export const isService = (entry: Fields): boolean =>
  ['Service', '', null].includes(textOf(entry['kind'])) && !String(entry['name']).includes('@');

/** The Service that an entry leads to. */
const serviceOf = (entry: Fields, namespace: string): ServiceHost | null =>
  isService(entry) ? { name: textOf(entry['name']) ?? '', namespace: textOf(entry['namespace']) || namespace } : null;

/** A port is a number or a name; an entry for a TraefikService has none. */
const portOf = (entry: Fields): Json => countOf(entry['port']) ?? textOf(entry['port']);

export const describe = (object: KubeObject, sides: Sides): ((entry: Fields) => Described | null) => {
  const namespace = object.metadata.namespace ?? sides.namespace;
  return (entry) => {
    const name = textOf(entry['name']);
    const port = portOf(entry);
    if (name === null) return null;
    return {
      role: roleOf(serviceOf(entry, namespace), sides),
      name,
      pair: canonical([port, entry['scheme'] ?? null]),
      key: canonical([isService(entry) ? 'Service' : entry['kind'], entry['namespace'] ?? namespace, name, port]),
      identity: ['/name', '/port'],
    };
  };
};

/** What all kinds have in common: a list of services with a weight each, 1 when absent. */
export const shared: Pick<Dialect, 'limits' | 'zeroWeightEntry' | 'insert' | 'remove' | 'rename' | 'fields'> = {
  limits: { relative: { largest: 1_000_000, parts: 1000 }, maxBackends: null },
  // What names a Service without ready endpoints fails as a whole, whatever the weight, unless Traefik runs with
  // `allowEmptyServices` (pkg/provider/kubernetes/crd/kubernetes_http.go, "no servers found"): an entry that sends nothing
  // must not stand beside a canary that may be broken.
  zeroWeightEntry: false,
  ...namedEntries('name', ({ text }) => text),
};

export const NO_LIST = 'is not a list of services with whole weights';

/** Whether requests reach stable by one of these entries. */
export const leadsIn = (list: readonly unknown[], object: KubeObject, sides: Sides): boolean =>
  list
    .map(fieldsOf)
    .some(
      (entry) =>
        entry['weight'] !== 0 &&
        roleOf(serviceOf(entry, object.metadata.namespace ?? sides.namespace), sides) === 'stable',
    );
