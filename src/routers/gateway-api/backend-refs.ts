import type { ServiceHost } from '../../kube/objects/service-host.ts';
import type { RouteKind } from '../../ports/traffic-router.ts';
import { canonical, countOf, type Fields, fieldsOf, isFields, textOf } from '../../util/shape.ts';
import { problem } from '../../util/units.ts';
import type { Dialect, Sides } from '../base/weighted/dialect.ts';
import { type Described, namedEntries, readEntries, readRules, roleOf } from '../base/weighted/entries.ts';
import { checkRoute } from './check.ts';
import { API_LIMITS, limitsOf } from './profiles.ts';
import { acceptance } from './status.ts';

export const isService = (entry: Fields): boolean =>
  ['', 'core', null].includes(textOf(entry['group'])) && ['Service', null].includes(textOf(entry['kind']));

const serviceOf = (entry: Fields, namespace: string): ServiceHost | null =>
  isService(entry) ? { name: textOf(entry['name']) ?? '', namespace: textOf(entry['namespace']) ?? namespace } : null;

const describe =
  (namespace: string, sides: Sides) =>
  (entry: Fields): Described | null => {
    const name = textOf(entry['name']);
    if (name === null) return null;
    return {
      role: roleOf(serviceOf(entry, namespace), sides),
      name,
      pair: String(countOf(entry['port'])),
      key: canonical([
        isService(entry) ? 'Service' : [entry['group'], entry['kind']],
        textOf(entry['namespace']) ?? namespace,
        name,
        entry['port'] ?? null,
      ]),
      identity: ['/name', '/port'],
    };
  };

export const rules: Dialect['rules'] = (object, sides) => {
  const list = fieldsOf(object['spec'])['rules'] ?? [];
  if (!Array.isArray(list)) return problem('spec.rules is not a list');
  const namespace = object.metadata.namespace ?? sides.namespace;
  return readRules(list, (fields, index) => {
    const text = `spec.rules[${index}]`;
    const refs = isFields(fields) ? (fields['backendRefs'] ?? []) : null;
    const backends = readEntries(refs, `/spec/rules/${index}/backendRefs`, describe(namespace, sides));
    if (backends === null) return `${text}.backendRefs is not a list of backends with whole weights`;
    const { name, matches } = fieldsOf(fields);
    return { index, text, signature: canonical([name, matches]), backends, form: null };
  });
};

/** `backendRefs` as all kinds of routes have them. https://gateway-api.sigs.k8s.io/reference/spec/#backendref (weight: 1 when absent) */
export const backendRefs = (kind: RouteKind): Dialect => ({
  kind,
  limits: API_LIMITS,
  limitsOf,
  zeroWeightEntry: true,
  rules,
  ...namedEntries('name', ({ text }) => `${text}.backendRefs`),
  check: checkRoute,
  status: acceptance,
});
