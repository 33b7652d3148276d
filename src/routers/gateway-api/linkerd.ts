import type { Finding } from '../../findings/finding.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { routeFinding } from '../base/findings.ts';
import type { Route } from '../base/weighted/dialect.ts';
import { profilesOf } from './profiles.ts';

/**
 * With one of these in any rule, Linkerd's policy controller leaves the whole route out, and its status says nothing of it:
 * github.com/linkerd/linkerd2 at version-2.16 to version-2.20, policy-controller/k8s/index/src/outbound/index/http.rs and
 * grpc.rs ("is not supported", "unknown filter"). CORS and ExternalAuth are not even read up to 2.20: its types are those of
 * Gateway API 1.2.1 (gateway-api 0.16 for Rust). Fields that it does not know, as a rule's name, it passes over.
 */
const UNREAD = new Set(['RequestMirror', 'URLRewrite', 'ExtensionRef', 'CORS', 'ExternalAuth']);
/** Those that it cannot read are so in a backend too; the others only make that backend answer errors, as it did before. */
const UNKNOWN = new Set(['CORS', 'ExternalAuth']);

const typesIn = (holder: unknown): readonly string[] =>
  listOf(fieldsOf(holder)['filters']).flatMap((filter) => textOf(fieldsOf(filter)['type']) ?? []);

const unreadIn = (rule: Fields): readonly string[] => [
  ...new Set([
    ...typesIn(rule).filter((type) => UNREAD.has(type)),
    ...listOf(rule['backendRefs'])
      .flatMap(typesIn)
      .filter((type) => UNKNOWN.has(type)),
  ]),
];

/** Where Linkerd alone splits, nothing would be split; a gateway that serves the route too goes on. */
export const linkerdFindings = (route: Route): readonly Finding[] => {
  const profiles = profilesOf(route.object).map(({ name }) => name);
  if (!profiles.includes('linkerd')) return [];
  const isAlone = profiles.every((name) => name === 'linkerd');
  return listOf(fieldsOf(route.object['spec'])['rules']).flatMap((rule, index) => {
    const types = unreadIn(fieldsOf(rule));
    if (types.length === 0) return [];
    const text = `: spec.rules[${index}] has the filter ${types.join(' and ')}, and Linkerd leaves out the whole route for it: no request of its callers would be split`;
    const advice = `Take ${types.join(' and ')} out, or give a rule that does not lead to the Service a route of its own.`;
    const more = isAlone ? { allow: `${route.ref.kind}/${route.ref.name}` } : ({ severity: 'warning' } as const);
    return [routeFinding('linkerd-unsupported-filter', route, text, advice, more)];
  });
};

/** A route on a Server has its requests when their pod is chosen: https://linkerd.io/2/reference/httproute/ */
export const inboundFinding = (route: Route): Finding | null => {
  const parents = listOf(fieldsOf(route.object['spec'])['parentRefs']).map(fieldsOf);
  const isInbound = parents.every(({ group, kind }) => kind === 'Server' && group === 'policy.linkerd.io');
  if (parents.length === 0 || !isInbound) return null;
  return routeFinding(
    'linkerd-inbound-route',
    route,
    ' has a Server of Linkerd as its parent: it authorises requests that have reached a pod, and splits none',
    'Name a route whose parent is the Service or a Gateway, or use `route: replicas`.',
  );
};
