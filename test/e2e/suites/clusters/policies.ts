import { claimStatus, runAction } from '../../harness/case.ts';
import type { KubeObject } from '../../harness/json.ts';
import { deployment, httpRoute, service } from '../../harness/objects.ts';
import {
  allowed,
  type CheckCase,
  type CheckContext,
  inputsOf,
  openSetting,
  type Refusal,
  refused,
  released,
} from './case.ts';
import { foreignObject, shopObjects } from './surroundings.ts';

const CHECKOUT = { matchLabels: { app: 'checkout' } };
const MISMATCH = 'policy-mismatch';

const policy = (
  namespace: string,
  apiVersion: string,
  kind: string,
  spec: KubeObject['spec'],
  name = 'checkout',
): KubeObject => foreignObject(apiVersion, kind, { name, namespace }, { spec });

type Make = (namespace: string) => KubeObject;

const NETWORKING = 'networking.k8s.io/v1';
const networkPolicy: Make = (namespace) =>
  policy(namespace, NETWORKING, 'NetworkPolicy', {
    podSelector: CHECKOUT,
    policyTypes: ['Ingress', 'Egress'],
    ingress: [{ from: [{ namespaceSelector: {} }], ports: [{ port: 8080, protocol: 'TCP' }] }],
    egress: [{ to: [{ podSelector: { matchLabels: { app: 'database' } } }] }],
  });
const database: Make = (namespace) =>
  policy(
    namespace,
    NETWORKING,
    'NetworkPolicy',
    {
      podSelector: { matchLabels: { app: 'database' } },
      policyTypes: ['Ingress'],
      ingress: [{ from: [{ podSelector: CHECKOUT }], ports: [{ port: 5432, protocol: 'TCP' }] }],
    },
    'database',
  );
const budget: Make = (namespace) =>
  policy(namespace, 'policy/v1', 'PodDisruptionBudget', { selector: CHECKOUT, minAvailable: 2 });
const podMonitor: Make = (namespace) =>
  policy(namespace, 'monitoring.coreos.com/v1', 'PodMonitor', {
    selector: CHECKOUT,
    podMetricsEndpoints: [{ port: 'http' }],
  });
const serviceMonitor: Make = (namespace) =>
  policy(namespace, 'monitoring.coreos.com/v1', 'ServiceMonitor', {
    selector: { matchLabels: { 'app.kubernetes.io/managed-by': 'Helm' } },
    endpoints: [{ port: 'http' }],
  });
const backendTls: Make = (namespace) =>
  policy(namespace, 'gateway.networking.k8s.io/v1', 'BackendTLSPolicy', {
    targetRefs: [{ group: '', kind: 'Service', name: 'checkout' }],
    validation: { hostname: 'checkout.example', wellKnownCACertificates: 'System' },
  });
/** For the route: Envoy Gateway does not read weights beside it. */
const hashed: Make = (namespace) =>
  policy(namespace, 'gateway.envoyproxy.io/v1alpha1', 'BackendTrafficPolicy', {
    targetRefs: [{ group: 'gateway.networking.k8s.io', kind: 'HTTPRoute', name: 'checkout' }],
    loadBalancer: { type: 'ConsistentHash', consistentHash: { type: 'SourceIP' } },
  });
const login: Make = (namespace) =>
  policy(namespace, 'gateway.envoyproxy.io/v1alpha1', 'SecurityPolicy', {
    targetRefs: [{ group: 'gateway.networking.k8s.io', kind: 'HTTPRoute', name: 'checkout' }],
    basicAuth: { users: { name: 'staff' } },
  });
const destinationRule: Make = (namespace) =>
  policy(namespace, 'networking.istio.io/v1', 'DestinationRule', {
    host: 'checkout',
    // Istio's gateway on the stack has no certificates, and would wait for them.
    exportTo: ['.'],
    trafficPolicy: { tls: { mode: 'ISTIO_MUTUAL' } },
  });
const ofIstio =
  (kind: string, spec: KubeObject['spec'], group = 'security'): Make =>
  (namespace) =>
    policy(namespace, `${group}.istio.io/v1`, kind, spec);
const PROXIES = { workloadSelector: { labels: { app: 'checkout' } } };
const envoyFilter: Make = (namespace) => policy(namespace, 'networking.istio.io/v1alpha3', 'EnvoyFilter', PROXIES);
const linkerdServer: Make = (namespace) =>
  policy(namespace, 'policy.linkerd.io/v1beta3', 'Server', { podSelector: CHECKOUT, port: 8080 });

/** Kinds of one shape: each names the Service that it is for. */
const ON_SERVICES: readonly (readonly [kind: string, apiVersion: string, field: string])[] = [
  ['XBackendTrafficPolicy', 'gateway.networking.x-k8s.io/v1alpha1', 'targetRefs'],
  ['BackendTrafficPolicy', 'gateway.envoyproxy.io/v1alpha1', 'targetRefs'],
  ['BackendConfigPolicy', 'gateway.kgateway.dev/v1alpha1', 'targetRefs'],
  ['UpstreamSettingsPolicy', 'gateway.nginx.org/v1alpha1', 'targetRefs'],
  ['GCPBackendPolicy', 'networking.gke.io/v1', 'targetRef'],
  ['HealthCheckPolicy', 'networking.gke.io/v1', 'targetRef'],
  ['TargetGroupPolicy', 'application-networking.k8s.aws/v1alpha1', 'targetRef'],
  ['TargetGroupConfiguration', 'gateway.k8s.aws/v1beta1', 'targetReference'],
];

const onService =
  (kind: string, apiVersion: string, field: string): Make =>
  (namespace) => {
    const ref = { group: '', kind: 'Service', name: 'checkout' };
    return policy(namespace, apiVersion, kind, { [field]: field === 'targetRefs' ? [ref] : ref });
  };

const cilium: Make = (namespace) =>
  policy(namespace, 'cilium.io/v2', 'CiliumNetworkPolicy', { endpointSelector: CHECKOUT, ingress: [{}] });

/** A Service with a label that says who made it, and which is never copied. */
const fromHelm = (namespace: string): readonly KubeObject[] => {
  const made = service(namespace, 'checkout');
  const labels = { app: 'checkout', 'app.kubernetes.io/managed-by': 'Helm' };
  return [
    deployment({ namespace, name: 'checkout', version: '1.0' }),
    { ...made, metadata: { ...made.metadata, labels } },
    httpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]),
  ];
};

const SELECTS = 'selects the pods of Deployment checkout but not the canary';

const refusal =
  (make: Make, text: string, more: Partial<Refusal> = {}) =>
  (context: CheckContext) => {
    const object = make(context.namespace);
    const allow = `${object.kind}/${object.metadata.name}`;
    return refused(context, { foreign: [object], reasonCode: MISMATCH, text: [allow, text], allow, ...more });
  };

/** Of those that are never copied, which stand for the rest in one refusal. */
export const ONE_OF_EACH = [
  onService('XBackendTrafficPolicy', 'gateway.networking.x-k8s.io/v1alpha1', 'targetRefs'),
  linkerdServer,
];

/** What would be made of it for the canary is taken by the API server as a dry run. */
const plannedCopy = (make: Make) => async (context: CheckContext) => {
  const object = make(context.namespace);
  const shop = await openSetting(context, { foreign: [object] });
  const done = await runAction(context, { ...inputsOf(shop, {}), metrics: '', prometheus: '', command: 'plan' });
  claimStatus(context, done, 'planned', 'planned', 0);
  const copy = `${object.kind} ${context.namespace}/${object.metadata.name}-canary`;
  context.claims.claim(`the plan makes ${copy}`, done.log.includes(copy), copy);
  return { does: 'copies it for the canary, removed at the end', outcome: 'planned', override: '' };
};

const COPIED = [networkPolicy, database, budget, podMonitor, destinationRule];
const COPIES =
  'NetworkPolicy of stable, NetworkPolicy of its database, PodDisruptionBudget, PodMonitor, DestinationRule';

const copied = (version: string, expect: 'promoted' | 'rolled-back') => (context: CheckContext) =>
  released(context, {
    foreign: COPIED.map((make) => make(context.namespace)),
    version,
    expect,
    does: 'copies them for the canary, removed at the end',
    text: ['Copying ', 'NetworkPolicy'],
  });

const copiedMonitor = (context: CheckContext) =>
  released(context, {
    objects: fromHelm(context.namespace),
    foreign: [serviceMonitor(context.namespace)],
    version: '2.0',
    expect: 'promoted',
    does: 'copies it for the canary Service, removed at the end',
  });

const ALLOWED =
  'NetworkPolicy/checkout\nNetworkPolicy/database\nPodDisruptionBudget/checkout\nPodMonitor/checkout\nDestinationRule/checkout';

const goesOn = (context: CheckContext) =>
  allowed(context, ALLOWED, {
    foreign: COPIED.map((make) => make(context.namespace)),
    version: '2.0',
    expect: 'promoted',
    does: 'goes on with a warning for each',
    text: SELECTS,
  });

/** The same rules for both arms, in one object or in two: nothing to say. */
const covered = (context: CheckContext) => {
  const { namespace } = context;
  const forBoth = { podSelector: {}, policyTypes: ['Ingress' as const], ingress: [{}] };
  const canary = { matchLabels: { app: 'checkout-canary' } };
  return released(context, {
    objects: shopObjects(namespace),
    foreign: [
      policy(namespace, NETWORKING, 'NetworkPolicy', forBoth, 'everybody'),
      budget(namespace),
      policy(namespace, 'policy/v1', 'PodDisruptionBudget', { selector: canary, maxUnavailable: 1 }, 'canary'),
      policy(namespace, 'networking.istio.io/v1', 'DestinationRule', { host: '*.svc.cluster.local' }, 'all'),
    ],
    version: '2.0',
    expect: 'promoted',
    does: 'nothing: the canary is covered',
  });
};

const of = (check: string, name: string, what: string, run: CheckCase['run']): CheckCase => ({
  check,
  name,
  what,
  run,
});

export const cases: readonly CheckCase[] = [
  of('gateway-policies', 'backend-tls-policy', "a BackendTLSPolicy on stable's Service", plannedCopy(backendTls)),
  ...ON_SERVICES.map(([kind, apiVersion, field]) =>
    of(
      'gateway-policies',
      kind.toLowerCase(),
      `a ${kind} on stable's Service`,
      kind.endsWith('TrafficPolicy')
        ? refusal(onService(kind, apiVersion, field), 'is attached to Service checkout')
        : plannedCopy(onService(kind, apiVersion, field)),
    ),
  ),
  of(
    'gateway-policies',
    'hashed-weights',
    'a BackendTrafficPolicy that hashes clients',
    refusal(hashed, 'ignore weights'),
  ),
  of(
    'mesh-policies',
    'authorization-policy',
    "an Istio AuthorizationPolicy for stable's pods",
    plannedCopy(ofIstio('AuthorizationPolicy', { selector: CHECKOUT, rules: [{}] })),
  ),
  of(
    'mesh-policies',
    'peer-authentication',
    "an Istio PeerAuthentication for stable's pods",
    plannedCopy(ofIstio('PeerAuthentication', { selector: CHECKOUT, mtls: { mode: 'STRICT' } })),
  ),
  of(
    'mesh-policies',
    'istio-sidecar',
    "an Istio Sidecar for stable's pods",
    plannedCopy(ofIstio('Sidecar', { workloadSelector: { labels: { app: 'checkout' } } }, 'networking')),
  ),
  of(
    'mesh-policies',
    'request-authentication',
    "an Istio RequestAuthentication for stable's pods",
    plannedCopy(ofIstio('RequestAuthentication', { selector: CHECKOUT })),
  ),
  of('mesh-policies', 'envoy-filter', "an Istio EnvoyFilter for stable's proxies", plannedCopy(envoyFilter)),
  of('mesh-policies', 'linkerd-server', "a Linkerd Server for stable's pods", refusal(linkerdServer, SELECTS)),
  of(
    'preview-policies',
    'login-of-the-route',
    'a SecurityPolicy for the route, and `preview`',
    refusal(login, 'would bypass it', { inputs: { preview: 'header x-canary=always' } }),
  ),
  of('network-plugins', 'cilium-policy', "a CiliumNetworkPolicy for stable's pods", plannedCopy(cilium)),
  of('network-policies', 'policies-copied-good', COPIES, copied('2.0', 'promoted')),
  of('network-policies', 'policies-copied-bad', COPIES, copied('2.0-bad', 'rolled-back')),
  of('monitors', 'service-monitor-copied', 'a ServiceMonitor by a label that is never copied', copiedMonitor),
  of('network-policies', 'policies-allowed', COPIES, goesOn),
  of('disruption-budgets', 'policies-covered', "policies for everybody, and the canary's own budget", covered),
];
