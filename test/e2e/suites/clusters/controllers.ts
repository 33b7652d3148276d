import type { KubeObject } from '../../harness/json.ts';
import { service } from '../../harness/objects.ts';
import { openShop } from '../../harness/shop.ts';
import { type CheckCase, type CheckContext, type Outcome, refused, released } from './case.ts';
import { behind, checkout, shop } from './stable-shape.ts';
import { foreignObject } from './surroundings.ts';

const TARGET_GROUP_READINESS_GATE = 'target-health.elbv2.k8s.aws/k8s-shop-checkout-0123456789';

/** The stack's pods pass every readiness gate, as stable's pods would in their target group. */
const runReadinessGateCase = (context: CheckContext): Promise<Outcome> =>
  refused(context, {
    objects: shop(context.namespace, { podSpec: { readinessGates: [{ conditionType: TARGET_GROUP_READINESS_GATE }] } }),
    reasonCode: 'unsafe-strategy',
    text: ['in its readinessGates', 'would never become ready'],
    allow: 'readinessGates',
  });

const buildNginxIngress = (
  namespace: string,
  host: string,
  annotations: Readonly<Record<string, string>>,
): KubeObject => {
  const path = { path: '/', pathType: 'Prefix', backend: { service: { name: 'checkout', port: { number: 80 } } } };
  return foreignObject(
    'networking.k8s.io/v1',
    'Ingress',
    { name: 'checkout', namespace, annotations },
    { spec: { ingressClassName: 'nginx', rules: [{ host, http: { paths: [path] } }] } },
  );
};

const runCanaryIngressElsewhereCase = async (context: CheckContext): Promise<Outcome> => {
  const { namespace } = context;
  const [otherNamespace, host] = [`${namespace}-next`, `${namespace}.example`];
  await openShop(context, otherNamespace, [
    buildNginxIngress(otherNamespace, host, { 'nginx.ingress.kubernetes.io/canary': 'true' }),
  ]);
  return refused(context, {
    objects: [checkout(namespace, {}), service(namespace, 'checkout'), buildNginxIngress(namespace, host, {})],
    inputs: { route: 'nginx/checkout' },
    reasonCode: 'route-unsupported',
    text: `Ingress ${otherNamespace}/checkout is already a canary for`,
    allow: 'canary-elsewhere',
  });
};

const runKeelPolicyCase = (context: CheckContext): Promise<Outcome> => {
  const stable = checkout(context.namespace, {});
  const metadata = { ...stable.metadata, annotations: { 'keel.sh/policy': 'minor' } };
  return released(context, {
    objects: [{ ...stable, metadata }, ...behind(context.namespace)],
    version: '2.0',
    expect: 'promoted',
    does: 'warns that Keel may update stable without steps',
    text: ['keel.sh/policy: minor', 'Keel may deploy an image to stable'],
  });
};

/** These cases cover configuration for controllers that do not run on the stack. */
export const cases: readonly CheckCase[] = [
  {
    check: 'strategy',
    name: 'readiness-gate',
    what: "a readiness gate for a target group of AWS in stable's template",
    run: runReadinessGateCase,
  },
  {
    check: 'other-paths',
    name: 'canary-elsewhere',
    what: 'a canary Ingress of nginx for the same host and path in another namespace',
    run: runCanaryIngressElsewhereCase,
  },
  { check: 'gitops', name: 'keel', what: 'a policy of Keel on stable', run: runKeelPolicyCase },
];
