import type { KubeObject } from '../../harness/json.ts';
import { service } from '../../harness/objects.ts';
import { openShop } from '../../harness/shop.ts';
import { type CheckCase, type CheckContext, type Outcome, refused, released } from './case.ts';
import { behind, checkout, shop } from './stable-shape.ts';
import { foreignObject } from './surroundings.ts';

const GATE = 'target-health.elbv2.k8s.aws/k8s-shop-checkout-0123456789';

/** The stack's pods pass every gate, as stable's do in their target group. */
const readinessGate = (context: CheckContext): Promise<Outcome> =>
  refused(context, {
    objects: shop(context.namespace, { podSpec: { readinessGates: [{ conditionType: GATE }] } }),
    reasonCode: 'unsafe-strategy',
    text: ['in its readinessGates', 'would never become ready'],
    allow: 'readinessGates',
  });

const ingress = (namespace: string, host: string, annotations: Readonly<Record<string, string>>): KubeObject => {
  const path = { path: '/', pathType: 'Prefix', backend: { service: { name: 'checkout', port: { number: 80 } } } };
  return foreignObject(
    'networking.k8s.io/v1',
    'Ingress',
    { name: 'checkout', namespace, annotations },
    { spec: { ingressClassName: 'nginx', rules: [{ host, http: { paths: [path] } }] } },
  );
};

const canaryElsewhere = async (context: CheckContext): Promise<Outcome> => {
  const { namespace } = context;
  const [other, host] = [`${namespace}-next`, `${namespace}.example`];
  await openShop(context, other, [ingress(other, host, { 'nginx.ingress.kubernetes.io/canary': 'true' })]);
  return refused(context, {
    objects: [checkout(namespace, {}), service(namespace, 'checkout'), ingress(namespace, host, {})],
    inputs: { route: 'nginx/checkout' },
    reasonCode: 'route-unsupported',
    text: `Ingress ${other}/checkout is already a canary for`,
    allow: 'canary-elsewhere',
  });
};

const keel = (context: CheckContext): Promise<Outcome> => {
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

/** What is written for a controller that the stack has not. */
export const cases: readonly CheckCase[] = [
  {
    check: 'strategy',
    name: 'readiness-gate',
    what: "a readiness gate for a target group of AWS in stable's template",
    run: readinessGate,
  },
  {
    check: 'other-paths',
    name: 'canary-elsewhere',
    what: 'a canary Ingress of nginx for the same host and path in another namespace',
    run: canaryElsewhere,
  },
  { check: 'gitops', name: 'keel', what: 'a policy of Keel on stable', run: keel },
];
