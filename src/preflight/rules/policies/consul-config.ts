// Detects Consul config entries that miss the canary. Consul treats the canary as a separate service, and its entries
// apply by service name. Cited file paths refer to github.com/hashicorp/consul 1.22.0.

import type { ReportFinding } from '../../../base/findings/finding.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import type { ResourceKind } from '../../../base/kube/refs.ts';
import { asArray, asRecord, asString, type UnknownRecord } from '../../../base/util/shape.ts';
import { type CheckContext, getListedObjects, type ListedKind } from '../define-rule.ts';
import { defineResourceKind, reportPolicyMismatch } from './mismatch.ts';

const defineConsulKind = (kind: string, plural: string): ResourceKind =>
  defineResourceKind('consul.hashicorp.com/v1alpha1', kind, plural);
const SERVICE_DEFAULTS = defineConsulKind('ServiceDefaults', 'servicedefaults');
const SERVICE_INTENTIONS = defineConsulKind('ServiceIntentions', 'serviceintentions');
const SERVICE_RESOLVER = defineConsulKind('ServiceResolver', 'serviceresolvers');
const CONSUL_KINDS = [SERVICE_DEFAULTS, SERVICE_INTENTIONS, SERVICE_RESOLVER];

/** Consul config entries are listed only for a Consul route, so that other users do not need the RBAC permission. */
export const CONSUL_LISTS = CONSUL_KINDS.map(
  (kind): ListedKind => ({
    kind,
    why: 'detect Consul config entries that do not cover the canary',
    isNeeded: ({ target }) => target.router === 'consul',
  }),
);

interface ConsulServiceNames {
  readonly stable: string;
  readonly canary: string;
}

/**
 * ServiceIntentions name their service in `spec.destination`. Other Consul config entries are named after their
 * service.
 */
const isConfigEntryForService =
  (service: string) =>
  ({ kind, metadata, spec }: KubeObject): boolean =>
    (kind === SERVICE_INTENTIONS.kind ? asRecord(asRecord(spec)['destination'])['name'] : metadata.name) === service;

const CONSUL_CONSEQUENCES: Readonly<Record<string, string>> = {
  // Consul requires all services of a splitter to use the same protocol. See recordServiceProtocol in Consul's
  // agent/consul/discoverychain/compile.go.
  [SERVICE_DEFAULTS.kind]:
    'the canary would use the protocol from ProxyDefaults, or tcp, and Consul rejects a splitter across two protocols',
  [SERVICE_INTENTIONS.kind]: 'the canary would have different authorization rules than stable',
  [SERVICE_RESOLVER.kind]: 'requests to the canary would use different timeout, failover and load balancing settings',
};

const checkStableOnlyConsulEntries = (
  context: CheckContext,
  report: ReportFinding,
  { stable, canary }: ConsulServiceNames,
): void => {
  for (const type of CONSUL_KINDS) {
    const entries = getListedObjects(context, type);
    if (entries.some(isConfigEntryForService(canary))) continue;
    for (const { metadata } of entries.filter(isConfigEntryForService(stable)))
      reportPolicyMismatch(report, 'consul-config-mismatch', context.target, {
        kind: type.kind,
        name: metadata.name,
        difference: `applies to Consul service ${stable}, and the canary's service has no equivalent`,
        consequence: CONSUL_CONSEQUENCES[type.kind] ?? '',
        advice: `Create the same ${type.kind} for service ${canary}. It can be permanent, and can exist before the service does.`,
      });
  }
};

/**
 * ServiceDefaults without a protocol mean tcp, regardless of ProxyDefaults. See recordServiceProtocol in Consul's
 * agent/consul/discoverychain/compile.go.
 */
const getConsulProtocol = ({ spec }: KubeObject): string =>
  (asString(asRecord(spec)['protocol']) || 'tcp').toLowerCase();

const checkConsulProtocolMismatch = (
  context: CheckContext,
  report: ReportFinding,
  { stable, canary }: ConsulServiceNames,
): void => {
  const defaults = getListedObjects(context, SERVICE_DEFAULTS);
  const stableDefaults = defaults.find(isConfigEntryForService(stable));
  const canaryDefaults = defaults.find(isConfigEntryForService(canary));
  if (stableDefaults === undefined || canaryDefaults === undefined) return;
  const stableProtocol = getConsulProtocol(stableDefaults);
  const canaryProtocol = getConsulProtocol(canaryDefaults);
  if (stableProtocol === canaryProtocol) return;
  reportPolicyMismatch(report, 'consul-protocol-mismatch', context.target, {
    kind: SERVICE_DEFAULTS.kind,
    name: canaryDefaults.metadata.name,
    difference: `sets protocol ${canaryProtocol} for service ${canary}, but service ${stable} uses ${stableProtocol}`,
    consequence: 'Consul rejects a splitter across two protocols',
    advice: `Set \`protocol: ${stableProtocol}\` for both.`,
  });
};

const listIntentionSources = ({ spec }: KubeObject): readonly UnknownRecord[] =>
  asArray(asRecord(spec)['sources']).map(asRecord);

/**
 * Reports intentions that have stable as a source but not the canary, which makes its calls under its own service name.
 * See SourceIntention in Consul's agent/structs/config_entry_intentions.go.
 */
const checkCanaryInIntentionSources = (
  context: CheckContext,
  report: ReportFinding,
  { stable, canary }: ConsulServiceNames,
): void => {
  for (const intentions of getListedObjects(context, SERVICE_INTENTIONS)) {
    const sourceNames = listIntentionSources(intentions).map(({ name }) => name);
    if (!sourceNames.includes(stable) || sourceNames.includes(canary)) continue;
    reportPolicyMismatch(report, 'consul-config-mismatch', context.target, {
      kind: SERVICE_INTENTIONS.kind,
      name: intentions.metadata.name,
      difference: `has a rule for calls from service ${stable}, but not for calls from the canary`,
      consequence: 'the canary could be denied calls that stable is allowed, or the reverse',
      advice: `Add the same source with \`name: ${canary}\`. It can be permanent.`,
    });
  }
};

/**
 * Consul's hash-based load balancing picks a pod only after the weights have picked the service, so it does not pin a
 * client to a version. See makeRouteActionForSplitter in agent/xds/routes.go.
 */
const checkHashBalancing = (context: CheckContext, report: ReportFinding, { stable }: ConsulServiceNames): void => {
  const stableResolvers = getListedObjects(context, SERVICE_RESOLVER).filter(isConfigEntryForService(stable));
  for (const { metadata, spec } of stableResolvers) {
    const { policy } = asRecord(asRecord(spec)['loadBalancer']);
    if (policy !== 'ring_hash' && policy !== 'maglev') continue;
    reportPolicyMismatch(report, 'mesh-consistent-hash', context.target, {
      kind: SERVICE_RESOLVER.kind,
      name: metadata.name,
      difference: 'pins each client to a pod by hash, but not to a version',
      consequence: "during the rollout, one client's requests go to both versions",
      advice: 'Make sure that the app does not keep session state in a single pod.',
    });
  }
};

/** Checks the Consul config entries that name stable's service. */
export const checkConsulConfigEntries = (context: CheckContext, report: ReportFinding): void => {
  const { router, service, canaryService } = context.target;
  if (router !== 'consul' || service === null || canaryService === null) return;
  const services = { stable: service, canary: canaryService };
  checkStableOnlyConsulEntries(context, report, services);
  checkConsulProtocolMismatch(context, report, services);
  checkCanaryInIntentionSources(context, report, services);
  checkHashBalancing(context, report, services);
};
