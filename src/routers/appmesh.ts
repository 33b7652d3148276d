import type { Finding } from '../findings/finding.ts';
import { finding } from '../findings/finding.ts';
import { conditionOf } from '../kube/objects/conditions.ts';
import { addAt } from '../kube/objects/json-patch.ts';
import {
  type KubeObject,
  type ObjectRef,
  objectIn,
  objectRef,
  type ResourceKind,
  refText,
} from '../kube/objects/objects.ts';
import type { TrafficRouter } from '../ports/traffic-router.ts';
import type { Target } from '../rollout/model/plan.ts';
import { canonical, countOf, type Fields, fieldsOf, isFields, textOf } from '../util/shape.ts';
import { problem } from '../util/units.ts';
import { routeFinding, splitsConnections } from './base/findings.ts';
import { routeKind } from './base/kinds.ts';
import type { Dialect, Route, Sides } from './base/weighted/dialect.ts';
import {
  addAfter,
  copyOf,
  type Described,
  readEntries,
  readRules,
  removeEntry,
  roleOf,
} from './base/weighted/entries.ts';
import { weightedRouter } from './base/weighted/router.ts';
import { hasStable } from './base/weighted/rules.ts';

const API_VERSION = 'appmesh.k8s.aws/v1beta2';

const VIRTUAL_ROUTER = routeKind(API_VERSION, 'VirtualRouter', 'virtualrouters');
const VIRTUAL_NODE: ResourceKind = { apiVersion: API_VERSION, kind: 'VirtualNode', plural: 'virtualnodes' };

/** A route has one of these. https://aws.github.io/aws-app-mesh-controller-for-k8s/reference/api_spec/ */
const PROTOCOLS = ['httpRoute', 'http2Route', 'grpcRoute', 'tcpRoute'] as const;

const describe =
  (routerNamespace: string, sides: Sides) =>
  (entry: Fields): Described | null => {
    const node = fieldsOf(entry['virtualNodeRef']);
    const name = textOf(node['name']);
    const arn = textOf(entry['virtualNodeARN']);
    const port = countOf(entry['port']);
    const key = canonical([arn, node['namespace'] ?? routerNamespace, name, port]);
    if (name === null) return arn === null ? null : { role: 'foreign', name: arn, pair: '', key, identity: [] };
    return {
      // Nodes are known by the names of their Services: pods get their proxy by their node when they start.
      role: roleOf({ name, namespace: textOf(node['namespace']) ?? routerNamespace }, sides),
      name,
      pair: String(port),
      key,
      identity: ['/virtualNodeRef/name', '/port'],
    };
  };

const rules: Dialect['rules'] = (object, sides) => {
  const list = fieldsOf(object['spec'])['routes'] ?? [];
  if (!Array.isArray(list)) return problem('spec.routes is not a list');
  const namespace = object.metadata.namespace ?? sides.namespace;
  return readRules(list, (route, index) => {
    const protocol = PROTOCOLS.find((one) => isFields(fieldsOf(route)[one]));
    if (protocol === undefined) return null;
    const fields = fieldsOf(fieldsOf(route)[protocol]);
    const text = `spec.routes[${index}].${protocol}`;
    const targets = fieldsOf(fields['action'])['weightedTargets'];
    const at = `/spec/routes/${index}/${protocol}/action/weightedTargets`;
    const backends = readEntries(targets, at, describe(namespace, sides));
    if (backends === null) return `${text}.action.weightedTargets is not a list of nodes with integer weights`;
    const signature = canonical([fieldsOf(route)['name'], protocol, fields['match']]);
    return { index, text, signature, backends, form: null };
  });
};

/** The controller has given this generation to AWS, or could not. */
const isTaken = ({ object }: Route): boolean => {
  const { observedGeneration } = fieldsOf(object['status']);
  const active = conditionOf(object['status'], 'VirtualRouterActive');
  return (countOf(observedGeneration) ?? 0) >= (object.metadata.generation ?? 0) && active?.['status'] === 'True';
};

const status: NonNullable<Dialect['status']> = (route) =>
  isTaken(route) ? null : { kind: 'pending', waitingFor: `the App Mesh controller to accept ${refText(route.ref)}` };

/** A controller that has not synced the current spec would not sync a weight either. */
const activity = (route: Route): readonly Finding[] =>
  isTaken(route)
    ? []
    : [
        routeFinding(
          'route-not-accepted',
          route,
          ' is not active. The App Mesh controller has not synced its current spec to AWS',
          'Check that the controller is running and can reach the App Mesh control plane.',
        ),
      ];

const check: NonNullable<Dialect['check']> = (route, _sides, claimed) => {
  const isOfConnections = route.rules.some((rule) => rule.text.includes('.tcpRoute') && hasStable(rule));
  return claimed ? [] : [...activity(route), ...(isOfConnections ? [splitsConnections(route)] : [])];
};

const dialect: Dialect = {
  kind: VIRTUAL_ROUTER,
  // https://docs.aws.amazon.com/app-mesh/latest/APIReference/API_WeightedTarget.html (0 to 100), API_HttpRouteAction (10)
  limits: { relative: { largest: 100, parts: 100 }, maxBackends: 10 },
  zeroWeightEntry: true,
  rules,
  insert: (_rule, stable, { canary }, { canaryService }) => {
    const node = copyOf(fieldsOf(stable.fields['virtualNodeRef']), { name: canaryService });
    return [addAfter(stable, copyOf(stable.fields, { virtualNodeRef: node, weight: canary }))];
  },
  remove: removeEntry,
  rename: ({ at }, { service }) => (service === null ? [] : [addAt(`${at}/virtualNodeRef/name`, service)]),
  check,
  status,
  fields: ({ text }, { service, canaryService }, multiplied) => {
    const list = `${text}.action.weightedTargets`;
    const entryOf = (name: string | null): string => `${list}[virtualNodeRef.name=${name}]`;
    return [entryOf(canaryService), multiplied ? `${list}[].weight` : `${entryOf(service)}.weight`];
  },
};

const nodeRef = ({ namespace }: Target, service: string | null): ObjectRef | null =>
  service === null ? null : objectRef(VIRTUAL_NODE, namespace, service);

/** Connection settings to compare: TLS, health checks, timeouts, pools. Hosts and selectors are expected to differ. */
const SETTINGS = ['listeners', 'backends', 'backendDefaults'] as const;

const settingFindings = (stable: KubeObject | null, canary: KubeObject, ref: ObjectRef): readonly Finding[] => {
  if (stable === null) return [];
  const [one, other] = [fieldsOf(stable['spec']), fieldsOf(canary['spec'])];
  const fields = SETTINGS.filter((key) => canonical(one[key] ?? null) !== canonical(other[key] ?? null));
  if (fields.length === 0) return [];
  return [
    finding(
      'appmesh-node-mismatch',
      refText(ref),
      `${refText(ref)} differs from VirtualNode ${stable.metadata.name} in ${fields.join(', ')}`,
      'Use the same settings so that both versions are comparable.',
    ),
  ];
};

const ended = finding(
  'router-end-of-life',
  'route',
  'AWS App Mesh reached end of support on 2026-09-30. Weights take effect only while its control plane still responds',
  'Move the route to the Gateway API (VPC Lattice or another mesh): docs/routers/gateway-api.md.',
);

const nodeFindings: NonNullable<Parameters<typeof weightedRouter>[0]['checkRelated']> = (cache, target) => {
  const ref = nodeRef(target, target.canaryService);
  const node = ref === null ? null : objectIn(cache, ref);
  const of = nodeRef(target, target.service);
  if (ref === null) return [ended];
  if (node !== null) return [ended, ...settingFindings(of === null ? null : objectIn(cache, of), node, ref)];
  const missing = finding(
    'appmesh-node-missing',
    refText(ref),
    `${refText(ref)} does not exist. Canary pods need it for sidecar injection`,
    `Create it as a copy of VirtualNode ${target.service}, with a podSelector for the canary pods and the hostname of Service ${ref.name}.`,
  );
  return [ended, missing];
};

/** AWS App Mesh, whose nodes bear the names of their Services. */
export const appmesh: TrafficRouter = weightedRouter({
  name: 'appmesh',
  title: 'AWS App Mesh (end of support): VirtualRouter',
  dialects: [dialect],
  rung: 'V1',
  // The controller calls AWS, and AWS the proxies: no figure is published.
  settleMs: 30_000,
  permissions: [
    {
      group: 'appmesh.k8s.aws',
      resource: VIRTUAL_NODE.plural,
      verbs: ['get'],
      why: "check that the canary's VirtualNode exists and matches stable's",
    },
  ],
  reads: (target) =>
    [nodeRef(target, target.canaryService), nodeRef(target, target.service)].filter((ref) => ref !== null),
  checkRelated: nodeFindings,
  writes: ['`spec.routes[].*Route.action.weightedTargets[].weight`', 'an entry of `weightedTargets` for the canary'],
});
