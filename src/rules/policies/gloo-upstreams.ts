import type { Finding } from '../../findings/finding.ts';
import {
  type KubeObject,
  type ListRef,
  listIn,
  listRef,
  type ObjectCache,
  objectIn,
} from '../../kube/objects/objects.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { kindOf } from '../../rollout/model/workload-kind.ts';
import { type Fields, fieldsOf, isFields, textOf } from '../../util/shape.ts';
import { serviceRef } from '../../workloads/deployment/canary/arms.ts';
import { mismatch } from './mismatch.ts';

const UPSTREAM = { apiVersion: 'gloo.solo.io/v1', kind: 'Upstream', plural: 'upstreams' };
const CONFIG = 'gloo.solo.io/upstream_config';

/** Without these nobody understands the pods. Many that get HTTP/2 understand HTTP/1 too. */
const SPOKEN = ['sslConfig', 'httpProxyHostname', 'proxyProtocolVersion'];
/**
 * What discovery leaves as somebody wrote it into the Upstream that it made, and does not write into that of another Service.
 * https://github.com/solo-io/gloo at 8d57572 (projects/gloo/pkg/plugins/utils/update_upstream_spec.go)
 */
const KEPT = [
  ...SPOKEN,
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

const upstreamsIn = (value: unknown): readonly Fields[] => {
  if (Array.isArray(value)) return value.flatMap(upstreamsIn);
  if (!isFields(value)) return [];
  const { upstream } = value;
  return [...(isFields(upstream) ? [upstream] : []), ...Object.values(value).flatMap(upstreamsIn)];
};

/** Those that the routes name for stable: `shop-checkout-80`. */
const discovered = (cache: ObjectCache, { router, routes, namespace, service }: Target): readonly ListRef[] => {
  if (router !== 'gloo') return [];
  const found = routes.flatMap((ref) => upstreamsIn(objectIn(cache, ref)?.['spec']));
  return found.flatMap((upstream) => {
    const [name, home] = [textOf(upstream['name']) ?? '', textOf(upstream['namespace'])];
    const isStables = /^[0-9]+$/.test(name.replace(`${namespace}-${service}-`, ''));
    return home === null || !isStables ? [] : [{ ...listRef(UPSTREAM, home), fieldSelector: `metadata.name=${name}` }];
  });
};

/** In the namespace of Gloo, mostly: a Role for the rollout's cannot give the right, and docs/routers/gloo.md has it. */
export const upstreamReads = (cache: ObjectCache, target: Target): readonly ListRef[] =>
  target.canaryService === null || kindOf(target).canary === 'borrowed' ? [] : discovered(cache, target);

/** What Gloo makes of the Service itself, and so of the canary's too (serviceconverter/): by annotations, and names of ports. */
const isOfService = (service: KubeObject | null, field: string): boolean => {
  const annotations = service?.metadata.annotations ?? {};
  if (annotations[CONFIG]?.includes(`"${field}"`) === true) return true;
  if (field === 'sslConfig') return Object.keys(annotations).some((key) => key.startsWith('gloo.solo.io/sslService.'));
  const isHttp2 = /"(name|appProtocol)":"(grpc|h2|http2|kubernetes\.io\/h2c)/;
  return (
    field === 'useHttp2' &&
    (annotations['gloo.solo.io/h2_service'] !== undefined || isHttp2.test(JSON.stringify(service?.['spec'] ?? {})))
  );
};

const findingOf = (target: Target, name: string, fields: readonly string[]): Finding => {
  const finding = mismatch('gloo-upstream-settings', target, {
    kind: UPSTREAM.kind,
    name,
    fact: `was discovered, and somebody wrote ${fields.join(', ')} into it`,
    consequence: "discovery makes the canary's without that, so requests to the canary could fail",
    advice: `write the same into the annotation \`${CONFIG}\` of Service ${target.service}, as JSON: the canary's Service gets it too`,
  });
  return fields.some((field) => SPOKEN.includes(field)) ? finding : { ...finding, severity: 'warning' };
};

/** Settings of stable's Upstream that the canary's will not have. */
export const findUpstreams = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const service = target.service === null ? null : objectIn(cache, serviceRef(target, target.service));
  return upstreamReads(cache, target)
    .flatMap((ref) => listIn(cache, ref).map((upstream) => ({ upstream, home: ref.namespace })))
    .flatMap(({ upstream: { metadata, spec }, home }) => {
      const isWritten = (value: unknown): boolean => value != null && !(Array.isArray(value) && value.length === 0);
      const fields = KEPT.filter((field) => isWritten(fieldsOf(spec)[field]) && !isOfService(service, field));
      return fields.length === 0 ? [] : [findingOf({ ...target, namespace: home }, metadata.name, fields)];
    });
};
