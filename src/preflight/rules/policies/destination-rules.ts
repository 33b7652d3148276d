// Detects Istio DestinationRules and subsets that treat the canary differently from stable.

import type { ReportFinding } from '../../../base/findings/finding.ts';
import { COPIED_RESOURCE_KINDS } from '../../../base/kube/copied-kinds.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { withReleasedTemplate } from '../../../base/kube/pod-template.ts';
import { formatObjectRef } from '../../../base/kube/refs.ts';
import { parseServiceHost } from '../../../base/kube/service-host.ts';
import { toSanitizedLine } from '../../../base/kube/untrusted-text.ts';
import { formatNameList } from '../../../base/util/name-suggestions.ts';
import { asArray, asRecord, asString, type UnknownRecord } from '../../../base/util/shape.ts';
import { findVersionDeployment } from '../../../core/workloads/pods.ts';
import { canHostMatchService, listSubsetsLosingPods } from '../../../core/workloads/policies.ts';
import { type CheckContext, findListedObjects, getListedObjects } from '../define-rule.ts';
import { checkPoliciesCoverBothVersions } from './copied.ts';
import { reportPolicyMismatch } from './mismatch.ts';

/** Lists the VirtualService destinations that receive traffic. A route's only destination needs no weight. */
export const listActiveDestinations = (spec: unknown): readonly UnknownRecord[] =>
  ['http', 'tls', 'tcp']
    .flatMap((section) => asArray(asRecord(spec)[section]))
    .map((rule) => asArray(asRecord(rule)['route']).map(asRecord))
    .flatMap((entries) => entries.filter(({ weight }) => entries.length === 1 || Number(weight) > 0))
    .map(({ destination }) => asRecord(destination));

/**
 * Warns about a VirtualService that routes to a subset of stable which no DestinationRule defines. Requests to it get a
 * 503 (https://github.com/istio/istio/issues/6335). The canary uses no subset, so it would appear to fix those errors
 * until the release ends. The finding is only a warning, because the subset may be defined in another namespace, which
 * is not read.
 */
const checkUndefinedSubsets = (context: CheckContext, report: ReportFinding): void => {
  const { namespace, service, routes, router } = context.target;
  const rules = findListedObjects(context, COPIED_RESOURCE_KINDS.DestinationRule);
  if (router !== 'istio' || service === null || rules === null) return;
  const isStableHost = (host: unknown): boolean => {
    const serviceHost = parseServiceHost(asString(host) ?? '', namespace);
    return serviceHost?.name === service && serviceHost.namespace === namespace;
  };
  const definedSubsets = rules
    .filter((rule) => canHostMatchService(rule, service, namespace))
    .flatMap(({ spec }) => asArray(asRecord(spec)['subsets']).map((subset) => asRecord(subset)['name']));
  for (const ref of routes) {
    const missingSubsets = listActiveDestinations(context.cache.get(ref)?.['spec'])
      .filter(({ host, subset }) => subset && isStableHost(host) && !definedSubsets.includes(subset))
      .map(({ subset }) => toSanitizedLine(String(subset)));
    if (missingSubsets.length === 0) continue;
    const where = formatObjectRef(ref);
    report('istio-undefined-subset', {
      where,
      message: `${where} routes to subset ${formatNameList([...new Set(missingSubsets)])} of Service ${service}, which no DestinationRule in namespace ${namespace} defines.`,
      advice:
        'Unless a DestinationRule in another namespace defines it, these requests get a 503. Define the subset, or remove `subset`.',
    });
  }
};

/**
 * Promoting a pod template with different labels leaves a DestinationRule subset without pods, so requests to that
 * subset fail.
 */
const checkSubsetsLosingPods = (context: CheckContext, report: ReportFinding): void => {
  const { cache, target } = context;
  const { service, namespace } = target;
  const stable = findVersionDeployment(cache, target, 'stable');
  if (stable === null || service === null || target.template === null) return;
  const pods = {
    service,
    namespace,
    currentLabels: stable.labels,
    newLabels: withReleasedTemplate(stable, target).labels,
  };
  for (const rule of getListedObjects(context, COPIED_RESOURCE_KINDS.DestinationRule)) {
    const names = listSubsetsLosingPods(rule, pods).slice(0, 5).map(toSanitizedLine);
    if (names.length === 0) continue;
    reportPolicyMismatch(report, 'istio-subset-labels', target, {
      kind: 'DestinationRule',
      name: rule.metadata.name,
      difference: `has ${names.length === 1 ? 'subset' : 'subsets'} ${names.join(', ')} matching stable's pod labels, but the new version has different labels`,
      consequence: 'after promotion, requests that a VirtualService routes to that subset would get a 503',
      advice: 'Select the subset by labels that both versions have.',
    });
  }
};

const hasConsistentHashPolicy = (holder: unknown): boolean => {
  const policy = asRecord(asRecord(holder)['trafficPolicy']);
  return [policy, ...asArray(policy['portLevelSettings'])].some(
    (settings) => asRecord(asRecord(settings)['loadBalancer'])['consistentHash'] !== undefined,
  );
};

const pinsClientsByHash = ({ spec }: KubeObject): boolean =>
  [spec, ...asArray(asRecord(spec)['subsets'])].some(hasConsistentHashPolicy);

/**
 * Istio's consistent hash picks a pod after the weights have picked the host (istio.io/api,
 * networking/v1alpha3/destination_rule.proto), so a client is pinned to one pod of each version.
 */
const checkIstioConsistentHash = (context: CheckContext, report: ReportFinding): void => {
  const { service, canaryService, namespace, router } = context.target;
  if (router !== 'istio' || service === null || canaryService === null) return;
  for (const rule of getListedObjects(context, COPIED_RESOURCE_KINDS.DestinationRule)) {
    if (!canHostMatchService(rule, service, namespace) || !pinsClientsByHash(rule)) continue;
    const where = `DestinationRule ${namespace}/${rule.metadata.name}`;
    report('mesh-consistent-hash', {
      where,
      message: `${where} uses consistentHash, which pins each client to a pod but not to a version. During the rollout, one client's requests go to both versions.`,
      advice: 'Make sure that the app does not keep session state in a single pod.',
    });
  }
};

/**
 * Checks for Istio DestinationRules that miss the canary's host or use consistent hashing, and for subsets that are
 * undefined or would lose their pods.
 */
export const checkDestinationRules = (context: CheckContext, report: ReportFinding): void => {
  checkPoliciesCoverBothVersions(context, report, 'istio-destination-rule-mismatch', 'DestinationRule');
  checkSubsetsLosingPods(context, report);
  checkIstioConsistentHash(context, report);
  checkUndefinedSubsets(context, report);
};
