import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/base/kube/objects.ts';
import { meshPoliciesCheck } from '../../../../../src/preflight/rules/policies/mesh.ts';
import { consulRegistrationCheck } from '../../../../../src/preflight/rules/routes/consul.ts';
import { formatRouteFindingLine } from '../../../../conformance/router-fixture.ts';
import { buildHealthyDeployment, buildShopObject, type LabelMap } from '../../../core/workloads/deployment/world.ts';
import { type ClusterCheckSetup, runClusterCheck, summarizeFindings } from '../run-cluster-check.ts';

const buildConsulObject = (kind: string, name: string, spec: object = {}): KubeObject =>
  buildShopObject({ apiVersion: 'consul.hashicorp.com/v1alpha1', kind, plural: `${kind.toLowerCase()}s` }, name, {
    spec,
  });
const buildServiceDefaults = (name: string, spec: object = { protocol: 'http' }) =>
  buildConsulObject('ServiceDefaults', name, spec);
const buildServiceIntentions = (destination: string, ...sources: readonly string[]) =>
  buildConsulObject('ServiceIntentions', `to-${destination}`, {
    destination: { name: destination },
    sources: sources.map((name) => ({ name, action: 'allow' })),
  });

const runMeshCheck = (setup: ClusterCheckSetup) => runClusterCheck(meshPoliciesCheck, { router: 'consul', ...setup });
const listFindingLines = (setup: ClusterCheckSetup) => runMeshCheck(setup).map(formatRouteFindingLine);

describe("Consul config entries for stable's service", () => {
  test.each([
    [buildServiceDefaults('checkout'), 'ServiceDefaults/checkout', /consul-config-mismatch .*protocol/],
    [buildServiceIntentions('checkout', 'web'), 'ServiceIntentions/to-checkout', /consul-config-mismatch .*rules/],
    [
      buildConsulObject('ServiceResolver', 'checkout'),
      'ServiceResolver/checkout',
      /consul-config-mismatch .*timeout, failover/,
    ],
  ])(
    "rejects a Consul config entry that only stable's service has, and offers `allow`: case %#",
    (configEntry, allow, consequence) => {
      const findings = runMeshCheck({ others: [configEntry] });

      expect(summarizeFindings(findings)).toEqual([`error policy-mismatch ${allow}`]);
      expect(formatRouteFindingLine(findings[0])).toMatch(consequence);
    },
  );

  test('accepts config entries for both services or neither, or if the router is not Consul', () => {
    const both = ['checkout', 'checkout-canary'];
    const configEntries = both.flatMap((name) => [
      buildServiceDefaults(name),
      buildServiceIntentions(name, 'web'),
      buildConsulObject('ServiceResolver', name),
    ]);

    expect(runMeshCheck({ others: configEntries })).toEqual([]);
    expect(runMeshCheck({ others: [buildServiceDefaults('search'), buildServiceIntentions('*', 'web')] })).toEqual([]);
    expect(runMeshCheck({ others: [buildServiceDefaults('checkout')], router: 'istio' })).toEqual([]);
  });

  test('rejects ServiceDefaults with different protocols, where the default is tcp', () => {
    const others = [buildServiceDefaults('checkout'), buildServiceDefaults('checkout-canary', {})];

    expect(summarizeFindings(runMeshCheck({ others }))).toEqual([
      'error policy-mismatch ServiceDefaults/checkout-canary',
    ]);
    expect(listFindingLines({ others })[0]).toMatch(/consul-protocol-mismatch .*checkout-canary.*tcp/);
  });

  test('rejects ServiceIntentions that allow calls from stable but not from the canary', () => {
    expect(listFindingLines({ others: [buildServiceIntentions('payments', 'checkout', 'web')] })).toEqual([
      expect.stringMatching(/consul-config-mismatch .*ServiceIntentions shop\/to-payments.*checkout/),
    ]);
    expect(listFindingLines({ others: [buildServiceIntentions('payments', 'checkout', 'checkout-canary')] })).toEqual(
      [],
    );
  });

  test('warns that a maglev ServiceResolver keeps callers on a pod, but not on a version', () => {
    const resolvers = ['checkout', 'checkout-canary'].map((name) =>
      buildConsulObject('ServiceResolver', name, { loadBalancer: { policy: 'maglev' } }),
    );

    expect(summarizeFindings(runMeshCheck({ others: resolvers }))).toEqual(['warning policy-mismatch']);
  });
});

describe("registration of the canary's pods in Consul", () => {
  const checkRegistration = (setup: ClusterCheckSetup) =>
    runClusterCheck(consulRegistrationCheck, { router: 'consul', ...setup }).map(formatRouteFindingLine);
  const checkWithAnnotations = (templateAnnotations: LabelMap) =>
    checkRegistration({ stable: buildHealthyDeployment({ templateAnnotations }) });

  test("rejects pod annotations that would register the canary as stable's service", () => {
    expect(checkWithAnnotations({ 'consul.hashicorp.com/connect-inject': 'true' })).toEqual([]);
    expect(checkWithAnnotations({ 'consul.hashicorp.com/connect-service': 'checkout' })).toEqual([
      expect.stringMatching(
        /consul-service-annotation .*Deployment shop\/checkout.*consul\.hashicorp\.com\/connect-service.*checkout.*checkout/,
      ),
    ]);
    expect(checkWithAnnotations({ 'consul.hashicorp.com/kubernetes-service': 'checkout' })[0]).toMatch(
      /consul-service-annotation .*Service checkout-canary/,
    );
  });

  test("rejects stable's ServiceAccount for the canary if Consul has ACLs", () => {
    const env = [{ name: 'CONSUL_LOGIN_AUTH_METHOD', value: 'consul-k8s-auth-method' }];
    const stablePod = (pod: KubeObject): KubeObject => ({
      ...pod,
      spec: { ...(pod['spec'] as object), initContainers: [{ name: 'consul-connect-inject-init', env }] },
    });
    const buildDeploymentWithAccount = (serviceAccountName: string) =>
      buildHealthyDeployment({ podSpec: { serviceAccountName } });

    expect(checkRegistration({ stable: buildDeploymentWithAccount('checkout') })).toEqual([]);
    expect(checkRegistration({ stable: buildDeploymentWithAccount('checkout'), stablePod })).toEqual([
      expect.stringMatching(
        /consul-service-account .*Deployment shop\/checkout.*ServiceAccount checkout.*ACLs.*checkout-canary.*ServiceAccount checkout-canary/,
      ),
    ]);
    expect(checkRegistration({ stable: buildDeploymentWithAccount('checkout-canary'), stablePod })).toEqual([]);
  });

  test("checks the connect-service annotation on a user-owned canary Deployment instead of stable's", () => {
    const buildCanaryDeployment = (service: string) =>
      buildHealthyDeployment({
        name: 'checkout-b',
        templateAnnotations: { 'consul.hashicorp.com/connect-service': service },
      });
    const stable = buildHealthyDeployment({
      templateAnnotations: { 'consul.hashicorp.com/connect-service': 'checkout' },
    });
    const checkCanaryNamed = (service: string) =>
      checkRegistration({
        stable,
        others: [buildCanaryDeployment(service)],
        changes: { canaryDeployment: 'checkout-b' },
      });

    expect(checkCanaryNamed('checkout-canary')).toEqual([]);
    expect(checkCanaryNamed('checkout')[0]).toMatch(/consul-service-annotation .*Deployment shop\/checkout-b/);
  });
});
