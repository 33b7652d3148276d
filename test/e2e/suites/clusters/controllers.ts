import type { KubeObject } from '../../harness/json.ts';
import { buildHttpService } from '../../harness/objects.ts';
import { deployShop } from '../../harness/shop.ts';
import { TRAEFIK_NGINX_CLASS } from '../../stack/settings.ts';
import {
  type ClusterCase,
  type ClusterCaseContext,
  type ClusterCaseOutcome,
  runRejectionCase,
  runReleaseCase,
} from './case.ts';
import { buildCheckoutServiceAndRoute, buildCheckoutWithOverrides, buildShopWithOverrides } from './stable-shape.ts';
import { buildForeignObject } from './surroundings.ts';

const TARGET_GROUP_READINESS_GATE = 'target-health.elbv2.k8s.aws/k8s-shop-checkout-0123456789';

/** The stack's pods pass every readiness gate, as stable's pods would in their target group. */
const runReadinessGateCase = (context: ClusterCaseContext): Promise<ClusterCaseOutcome> =>
  runRejectionCase(context, {
    objects: buildShopWithOverrides(context.namespace, {
      podSpec: { readinessGates: [{ conditionType: TARGET_GROUP_READINESS_GATE }] },
    }),
    reasonCode: 'unsafe-strategy',
    text: ['in its readinessGates', 'would never become ready'],
    allow: 'readinessGates',
  });

const buildNginxIngress = (
  namespace: string,
  host: string,
  annotations: Readonly<Record<string, string>>,
  port = 80,
): KubeObject => {
  const path = { path: '/', pathType: 'Prefix', backend: { service: { name: 'checkout', port: { number: port } } } };
  return buildForeignObject(
    'networking.k8s.io/v1',
    'Ingress',
    { name: 'checkout', namespace, annotations },
    { spec: { ingressClassName: TRAEFIK_NGINX_CLASS, rules: [{ host, http: { paths: [path] } }] } },
  );
};

const runCanaryIngressElsewhereCase = async (context: ClusterCaseContext): Promise<ClusterCaseOutcome> => {
  const { namespace } = context;
  const [otherNamespace, host] = [`${namespace}-next`, `${namespace}.example`];
  await deployShop(context, otherNamespace, [
    buildNginxIngress(otherNamespace, host, { 'nginx.ingress.kubernetes.io/canary': 'true' }),
  ]);
  return runRejectionCase(context, {
    objects: [
      buildCheckoutWithOverrides(namespace, {}),
      buildHttpService(namespace, 'checkout'),
      buildNginxIngress(namespace, host, {}),
    ],
    inputs: { route: 'nginx/checkout' },
    reasonCode: 'route-unsupported',
    text: `Ingress ${otherNamespace}/checkout is already a canary for`,
    allow: 'canary-elsewhere',
  });
};

const runKeelPolicyCase = (context: ClusterCaseContext): Promise<ClusterCaseOutcome> => {
  const stable = buildCheckoutWithOverrides(context.namespace, {});
  const metadata = { ...stable.metadata, annotations: { 'keel.sh/policy': 'minor' } };
  return runReleaseCase(context, {
    objects: [{ ...stable, metadata }, ...buildCheckoutServiceAndRoute(context.namespace)],
    version: '2.0',
    expect: 'promoted',
    behaviour: 'notes that Keel may update stable without a canary',
    text: ['keel.sh/policy: minor', 'Keel may deploy an image to stable'],
  });
};

/** These cases cover configuration for controllers that do not run on the stack. */
const runWrongPortCase = (context: ClusterCaseContext): Promise<ClusterCaseOutcome> =>
  runRejectionCase(context, {
    foreign: [buildNginxIngress(context.namespace, 'wrong-port.example', {}, 81)],
    inputs: { route: 'ingress/checkout' },
    reasonCode: 'service-not-found',
    text: ['stable-unreachable', 'skip-analysis'],
  });

export const controllerCases: readonly ClusterCase[] = [
  {
    check: 'strategy',
    name: 'readiness-gate',
    description: "an AWS target group readiness gate in stable's pod template",
    run: runReadinessGateCase,
  },
  {
    check: 'other-paths',
    name: 'canary-elsewhere',
    description: 'an ingress-nginx canary Ingress for the same host and path in another namespace',
    run: runCanaryIngressElsewhereCase,
  },
  {
    check: 'stable-reachable',
    name: 'wrong-port',
    description: 'an Ingress to a port that the Service lacks',
    run: runWrongPortCase,
  },
  { check: 'gitops', name: 'keel', description: 'a Keel policy on stable', run: runKeelPolicyCase },
];
