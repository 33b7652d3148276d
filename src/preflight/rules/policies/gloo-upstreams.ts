// Detects manual settings of stable's Gloo Upstream, which the canary's Upstream would lack.

import type { ReportFinding } from '../../../base/findings/finding.ts';
import type { KubeObject, ObjectCache } from '../../../base/kube/objects.ts';
import { createListRef, type ListRef } from '../../../base/kube/refs.ts';
import type { Target } from '../../../base/model/target.ts';
import { getWorkloadKind } from '../../../base/model/workload-kind.ts';
import { asRecord, asString, isRecord, type UnknownRecord } from '../../../base/util/shape.ts';
import { getServiceRef } from '../../../core/workloads/pods.ts';
import type { CheckContext } from '../define-rule.ts';
import { reportPolicyMismatch } from './mismatch.ts';

const GLOO_UPSTREAM = { apiVersion: 'gloo.solo.io/v1', kind: 'Upstream', plural: 'upstreams' };
const UPSTREAM_CONFIG_ANNOTATION = 'gloo.solo.io/upstream_config';

/**
 * The Gloo Upstream settings that the canary needs too if stable has them, or the gateway cannot reach its pods.
 * `useHttp2` is not included, because many HTTP/2 servers also accept HTTP/1.
 */
const ESSENTIAL_UPSTREAM_FIELDS = ['sslConfig', 'httpProxyHostname', 'proxyProtocolVersion'];
/**
 * Gloo's discovery preserves manual edits to these Upstream fields, but does not copy them to another Service's
 * Upstream. See https://github.com/solo-io/gloo at 8d57572 (projects/gloo/pkg/plugins/utils/update_upstream_spec.go).
 */
const MANUAL_UPSTREAM_FIELDS = [
  ...ESSENTIAL_UPSTREAM_FIELDS,
  'useHttp2',
  'circuitBreakers',
  'loadBalancerConfig',
  'connectionConfig',
  'failover',
  'healthChecks',
  'outlierDetection',
  'initialConnectionWindowSize',
  'initialStreamWindowSize',
  'ignoreHealthOnHostRemoval',
  'preconnectPolicy',
];

const collectUpstreamRefs = (value: unknown): readonly UnknownRecord[] => {
  if (Array.isArray(value)) return value.flatMap(collectUpstreamRefs);
  if (!isRecord(value)) return [];
  const { upstream } = value;
  const nestedRefs = Object.values(value).flatMap(collectUpstreamRefs);
  return isRecord(upstream) ? [upstream, ...nestedRefs] : nestedRefs;
};

/** Lists the discovered Gloo Upstreams that the routes use for stable, which have names such as `shop-checkout-80`. */
const listStableUpstreamRefs = (
  cache: ObjectCache,
  { router, routes, namespace, service }: Target,
): readonly ListRef[] => {
  if (router !== 'gloo') return [];
  const upstreamRefs = routes.flatMap((ref) => collectUpstreamRefs(cache.get(ref)?.['spec']));
  const listRefs: ListRef[] = [];
  for (const upstream of upstreamRefs) {
    const name = asString(upstream['name']) ?? '';
    const upstreamNamespace = asString(upstream['namespace']);
    const isStableUpstream = /^[0-9]+$/.test(name.replace(`${namespace}-${service}-`, ''));
    if (upstreamNamespace === null || !isStableUpstream) continue;
    listRefs.push({ ...createListRef(GLOO_UPSTREAM, upstreamNamespace), fieldSelector: `metadata.name=${name}` });
  }
  return listRefs;
};

/**
 * Returns the API requests that read stable's Gloo Upstreams. RBAC often forbids them, because Upstreams are usually in
 * Gloo's namespace, which the rollout's Role does not cover. See docs/routers/other.md#gloo-edge.
 */
export const listGlooUpstreamReads = ({ cache, target }: CheckContext): readonly ListRef[] =>
  target.canaryService === null || getWorkloadKind(target).canarySource === 'borrowed'
    ? []
    : listStableUpstreamRefs(cache, target);

/**
 * True if Gloo derives this Upstream setting from the Service's annotations or port names (serviceconverter/). The
 * canary's Upstream then gets the setting too.
 */
const isSettingDerivedFromService = (service: KubeObject | null, field: string): boolean => {
  const annotations = service?.metadata.annotations ?? {};
  if (annotations[UPSTREAM_CONFIG_ANNOTATION]?.includes(`"${field}"`) === true) return true;
  if (field === 'sslConfig') return Object.keys(annotations).some((key) => key.startsWith('gloo.solo.io/sslService.'));
  const http2PortPattern = /"(name|appProtocol)":"(grpc|h2|http2|kubernetes\.io\/h2c)/;
  return (
    field === 'useHttp2' &&
    (annotations['gloo.solo.io/h2_service'] !== undefined ||
      http2PortPattern.test(JSON.stringify(service?.['spec'] ?? {})))
  );
};

const isUpstreamFieldSet = (value: unknown): boolean => value != null && !(Array.isArray(value) && value.length === 0);

/** Reports settings of stable's Gloo Upstream that the canary's Upstream would lack. */
export const checkGlooUpstreamSettings = (context: CheckContext, report: ReportFinding): void => {
  const { cache, target } = context;
  const service = target.service === null ? null : cache.get(getServiceRef(target, target.service));
  for (const upstreamList of listGlooUpstreamReads(context)) {
    for (const { metadata, spec } of cache.list(upstreamList)) {
      const fields = MANUAL_UPSTREAM_FIELDS.filter(
        (field) => isUpstreamFieldSet(asRecord(spec)[field]) && !isSettingDerivedFromService(service, field),
      );
      if (fields.length === 0) continue;
      const hasEssentialField = fields.some((field) => ESSENTIAL_UPSTREAM_FIELDS.includes(field));
      reportPolicyMismatch(report, 'gloo-upstream-settings', upstreamList, {
        kind: GLOO_UPSTREAM.kind,
        name: metadata.name,
        difference: `was created by discovery, and ${fields.join(', ')} was added to it manually`,
        consequence: "the canary's discovered Upstream would lack these settings, so requests to the canary could fail",
        advice: `Put the same settings, as JSON, in the \`${UPSTREAM_CONFIG_ANNOTATION}\` annotation of Service ${target.service}. The canary's Service inherits it.`,
        ...(hasEssentialField ? {} : { severity: 'warning' }),
      });
    }
  }
};
