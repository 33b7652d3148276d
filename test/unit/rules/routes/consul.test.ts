import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../src/kube/objects/objects.ts';
import { meshPoliciesCheck } from '../../../../src/rules/policies/mesh.ts';
import { consulRegistrationCheck } from '../../../../src/rules/routes/consul.ts';
import { lineOf } from '../../../conformance/router-fixture.ts';
import { deployment, object, type Strings } from '../../workloads/deployment/world.ts';
import { type Around, findAround, marksOf } from '../around.ts';

const consul = (kind: string, name: string, spec: object = {}): KubeObject =>
  object({ apiVersion: 'consul.hashicorp.com/v1alpha1', kind, plural: `${kind.toLowerCase()}s` }, name, { spec });
const defaults = (name: string, spec: object = { protocol: 'http' }) => consul('ServiceDefaults', name, spec);
const intentions = (destination: string, ...sources: readonly string[]) =>
  consul('ServiceIntentions', `to-${destination}`, {
    destination: { name: destination },
    sources: sources.map((name) => ({ name, action: 'allow' })),
  });

const find = (around: Around) => findAround(meshPoliciesCheck, { router: 'consul', ...around });
const messages = (around: Around) => find(around).map(lineOf);

describe('settings of Consul for stable’s service', () => {
  test.each([
    [defaults('checkout'), 'ServiceDefaults/checkout', /consul-config-mismatch .*protocol/],
    [intentions('checkout', 'web'), 'ServiceIntentions/to-checkout', /consul-config-mismatch .*rules/],
    [consul('ServiceResolver', 'checkout'), 'ServiceResolver/checkout', /consul-config-mismatch .*timeout, failover/],
  ])('are refused where the canary’s has none, unless it is allowed: %#', (one, allow, consequence) => {
    const found = find({ others: [one] });

    expect(marksOf(found)).toEqual([`error policy-mismatch ${allow}`]);
    expect(lineOf(found[0])).toMatch(consequence);
  });

  test('are nobody’s business where both services have them, or neither, or Consul does not split', () => {
    const both = ['checkout', 'checkout-canary'];
    const all = both.flatMap((name) => [defaults(name), intentions(name, 'web'), consul('ServiceResolver', name)]);

    expect(find({ others: all })).toEqual([]);
    expect(find({ others: [defaults('search'), intentions('*', 'web')] })).toEqual([]);
    expect(find({ others: [defaults('checkout')], router: 'istio' })).toEqual([]);
  });

  test('are refused where the protocols differ; without a word it is tcp', () => {
    const others = [defaults('checkout'), defaults('checkout-canary', {})];

    expect(marksOf(find({ others }))).toEqual(['error policy-mismatch ServiceDefaults/checkout-canary']);
    expect(messages({ others })[0]).toMatch(/consul-protocol-mismatch .*checkout-canary.*tcp/);
  });

  test('are refused where stable may call somebody, and the canary may not', () => {
    expect(messages({ others: [intentions('payments', 'checkout', 'web')] })).toEqual([
      expect.stringMatching(/consul-config-mismatch .*ServiceIntentions shop\/to-payments.*checkout/),
    ]);
    expect(messages({ others: [intentions('payments', 'checkout', 'checkout-canary')] })).toEqual([]);
  });

  test('hold callers on a pod, but not on a version, which is said', () => {
    const resolvers = ['checkout', 'checkout-canary'].map((name) =>
      consul('ServiceResolver', name, { loadBalancer: { policy: 'maglev' } }),
    );

    expect(marksOf(find({ others: resolvers }))).toEqual(['warning policy-mismatch']);
  });
});

describe('pods that Consul would not register as the canary’s', () => {
  const refused = (around: Around) => findAround(consulRegistrationCheck, { router: 'consul', ...around }).map(lineOf);
  const annotated = (templateAnnotations: Strings) => refused({ stable: deployment({ templateAnnotations }) });

  test('are refused with an annotation that names another service', () => {
    expect(annotated({ 'consul.hashicorp.com/connect-inject': 'true' })).toEqual([]);
    expect(annotated({ 'consul.hashicorp.com/connect-service': 'checkout' })).toEqual([
      expect.stringMatching(
        /consul-service-annotation .*Deployment shop\/checkout.*consul\.hashicorp\.com\/connect-service.*checkout.*checkout/,
      ),
    ]);
    expect(annotated({ 'consul.hashicorp.com/kubernetes-service': 'checkout' })[0]).toMatch(
      /consul-service-annotation .*Service checkout-canary/,
    );
  });

  test('are refused with the ServiceAccount of stable, where Consul has ACLs', () => {
    const env = [{ name: 'CONSUL_LOGIN_AUTH_METHOD', value: 'consul-k8s-auth-method' }];
    const stablePod = (pod: KubeObject): KubeObject => ({
      ...pod,
      spec: { ...(pod['spec'] as object), initContainers: [{ name: 'consul-connect-inject-init', env }] },
    });
    const account = (serviceAccountName: string) => deployment({ podSpec: { serviceAccountName } });

    expect(refused({ stable: account('checkout') })).toEqual([]);
    expect(refused({ stable: account('checkout'), stablePod })).toEqual([
      expect.stringMatching(
        /consul-service-account .*Deployment shop\/checkout.*ServiceAccount checkout.*ACLs.*checkout-canary.*ServiceAccount checkout-canary/,
      ),
    ]);
    expect(refused({ stable: account('checkout-canary'), stablePod })).toEqual([]);
  });

  test('are told from those of a canary Deployment that is the user’s own', () => {
    const pairOf = (service: string) =>
      deployment({
        name: 'checkout-b',
        templateAnnotations: { 'consul.hashicorp.com/connect-service': service },
      });
    const stable = deployment({ templateAnnotations: { 'consul.hashicorp.com/connect-service': 'checkout' } });
    const of = (service: string) =>
      refused({ stable, others: [pairOf(service)], changes: { canaryDeployment: 'checkout-b' } });

    expect(of('checkout-canary')).toEqual([]);
    expect(of('checkout')[0]).toMatch(/consul-service-annotation .*Deployment shop\/checkout-b/);
  });
});
