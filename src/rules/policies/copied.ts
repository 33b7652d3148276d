// Reports NetworkPolicies, PodDisruptionBudgets and monitors of stable that are not copied for the canary. Also reports
// monitors that miss the canary's pods, or that label its series so that a query misses them.

import type { RuleId } from '../../findings/catalog/index.ts';
import type { RollbackRisk } from '../../findings/finding.ts';
import { METRIC_ALLOWANCES } from '../../findings/metric-allowances.ts';
import { COPIED_RESOURCE_KINDS, MONITOR_KINDS } from '../../kube/objects/copied-kinds.ts';
import {
  createListRef,
  formatObjectRef,
  getCachedList,
  type KubeObject,
  type ObjectCache,
  SERVICE,
} from '../../kube/objects/objects.ts';
import type { Target } from '../../model/plan.ts';
import type { ConfiguredMetric, CopiedKind } from '../../model/spec.ts';
import { getWorkloadKind } from '../../model/workload-kind.ts';
import { asArray, asRecord, asString } from '../../util/shape.ts';
import {
  buildPeerPolicyRef,
  buildPolicyCopyRef,
  type CoverageTargets,
  getPolicyCoverage,
  listCanaryOnlyNetworkPolicies,
  listPoliciesMissingCanaryPeer,
  listPoliciesToCopy,
} from '../../workloads/deployment/canary/copied-policies.ts';
import {
  buildMetricsServiceCopyRef,
  findStableOnlyMetricsServices,
  isObjectNameTaken,
  listMonitorsToCopy,
  type MetricsService,
  PROMETHEUS_SCRAPE_ANNOTATION,
} from '../../workloads/deployment/canary/metrics-services.ts';
import {
  getNetworkPolicyDirections,
  networkPolicySelectsPods,
} from '../../workloads/deployment/canary/network-policies.ts';
import { findVersionDeployment } from '../../workloads/deployment/canary/version-objects.ts';
import { asRecordArray } from '../../workloads/deployment/read/shape.ts';
import { type CheckContext, defineRule, getListedObjects, type ReportFinding } from '../define-rule.ts';
import {
  describeSingleVersionPolicy,
  formatCopyPermissionAdvice,
  getCoverageTargets,
  isPlannedCopy,
  type PolicyMismatch,
  reportPolicyMismatch,
} from './mismatch.ts';

const NO_SERIES_RISK: RollbackRisk = { cause: 'no-series', isCertain: false };

const listMetricsServices = (cache: ObjectCache, target: Target): readonly MetricsService[] => {
  const stable = findVersionDeployment(cache, target, 'stable');
  const existingCanary =
    getWorkloadKind(target).canary !== 'borrowed' ? null : findVersionDeployment(cache, target, 'canary');
  return stable === null ? [] : findStableOnlyMetricsServices(cache, target, stable, existingCanary);
};

/** Explains why a metrics Service cannot be copied for the canary. API server rejections are left to the dry run. */
const explainServiceCopyObstacles = (
  metricsService: MetricsService,
  cache: ObjectCache,
  { namespace, companions }: Target,
): readonly string[] => {
  const ref = buildMetricsServiceCopyRef(metricsService.service, namespace);
  if (isObjectNameTaken(cache, ref))
    return [`Rename or delete ${formatObjectRef(ref)}, because the canary's copy needs that name.`];
  return listMonitorsToCopy(metricsService, namespace, companions).map(
    ({ kind, object }) =>
      `${kind} ${object.metadata.name} selects labels that a copied Service does not have, so it must be copied too. \`copy: ${kind}\` prints the Role for that.`,
  );
};

const ALTERNATIVE_SCRAPE_ADVICE =
  'scrape the pods with a PodMonitor instead, or let the action read them with `scrape`. Router metrics are not affected.';

/**
 * Helm charts often have a separate Service for the metrics port, with its own monitor. Unless that Service is copied,
 * the canary is not scraped.
 */
const checkMetricsServiceMonitors = ({ cache, target, spec }: CheckContext, report: ReportFinding): void => {
  if (spec.metrics.length === 0) return;
  const { namespace } = target;
  const metricsServices = listMetricsServices(cache, target);
  const uncopiedService = metricsServices.find(
    ({ service }) => !isPlannedCopy(target, buildMetricsServiceCopyRef(service, namespace)),
  );
  if (uncopiedService === undefined) return;
  const [monitor] = uncopiedService.monitors;
  const { name } = uncopiedService.service.metadata;
  const where =
    monitor === undefined
      ? `Service ${namespace}/${name}`
      : `${monitor.kind} ${namespace}/${monitor.object.metadata.name}`;
  const scraperText = monitor === undefined ? `The scrape job for annotation ${PROMETHEUS_SCRAPE_ANNOTATION}` : where;
  const message = `${scraperText} discovers stable's pods through Service ${name}, which does not select the canary's pods. The canary would not be scraped, and a metric that depends on it would end the release with \`metric-no-data\`.`;
  const [obstacle] = metricsServices.flatMap((metricsService) =>
    explainServiceCopyObstacles(metricsService, cache, target),
  );
  const advice =
    obstacle === undefined ? ALTERNATIVE_SCRAPE_ADVICE : `${obstacle} Alternatively, ${ALTERNATIVE_SCRAPE_ADVICE}`;
  report('monitor-second-service', { where, message, advice, rollbackRisk: NO_SERIES_RISK });
};

/**
 * Lists the series labels that hold the name of the scraped Service: always `service`, and `job` unless the Service has
 * the label named by `jobLabel` (prometheus-operator@0022663, generateServiceMonitorConfig in
 * pkg/prometheus/promcfg.go). Returns none if the monitor uses relabeling or `honorLabels`.
 */
const listLabelsHoldingServiceName = (
  monitor: KubeObject,
  serviceLabels: Readonly<Record<string, string>>,
): readonly string[] => {
  const spec = asRecord(monitor['spec']);
  const hasNoRelabeling = asRecordArray(spec['endpoints']).every(
    ({ honorLabels, relabelings, metricRelabelings }) =>
      honorLabels !== true && asRecordArray(relabelings).length + asRecordArray(metricRelabelings).length === 0,
  );
  if (!hasNoRelabeling) return [];
  return Object.hasOwn(serviceLabels, asString(spec['jobLabel']) ?? '') ? ['service'] : ['job', 'service'];
};

const listPromqlExpressions = (metric: ConfiguredMetric): readonly string[] => {
  if (metric.kind === 'preset' || metric.store !== undefined || metric.endpoint !== undefined) return [];
  if (metric.kind === 'counted') return [metric.requests, metric.failures];
  return [metric.kind === 'latency' ? metric.histogram : metric.query];
};

interface QueryMatcher {
  readonly label: string;
  /** The matcher's value. A placeholder is written as `<service>`. */
  readonly value: string;
  readonly text: string;
  readonly hasPodsMatcher: boolean;
}

const extractLabelMatchers = (promql: string): readonly QueryMatcher[] =>
  (promql.replace(/\{\{\s*(\w+)\s*\}\}/g, '<$1>').match(/\{[^{}]*\}/g) ?? []).flatMap((selector) =>
    [...selector.matchAll(/[{,]\s*((\w+)\s*=~?\s*["']([\w-]+|<\w+>)["'])/g)].map(
      ([, text = '', label = '', value = '']) => ({
        label,
        value,
        text: text.replace(/<(\w+)>/, '{{$1}}'),
        hasPodsMatcher: selector.includes('<pods>'),
      }),
    ),
  );

/** A Service of stable that ServiceMonitors select, and the name of the canary's copy of that Service. */
interface MonitoredService {
  readonly name: string;
  readonly copy: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly monitors: readonly KubeObject[];
}

const listMonitoredRouteServices = (cache: ObjectCache, target: Target): readonly MonitoredService[] => {
  const coverage = getCoverageTargets(cache, target);
  if (coverage?.services == null || coverage.hosts === null) return [];
  const monitors = getCachedList(cache, createListRef(COPIED_RESOURCE_KINDS.ServiceMonitor, target.namespace)).filter(
    (monitor) => getPolicyCoverage('ServiceMonitor', monitor, coverage) !== 'neither',
  );
  return [{ name: coverage.hosts.stable, copy: coverage.hosts.canary, labels: coverage.services.stable, monitors }];
};

const listMonitoredMetricsServices = (cache: ObjectCache, target: Target): readonly MonitoredService[] => {
  const monitoredServices: MonitoredService[] = [];
  for (const { service, monitors } of listMetricsServices(cache, target)) {
    const ref = buildMetricsServiceCopyRef(service, target.namespace);
    if (!isPlannedCopy(target, ref)) continue;
    const { name, labels = {} } = service.metadata;
    const serviceMonitors = monitors.filter(({ kind }) => kind === 'ServiceMonitor').map(({ object }) => object);
    monitoredServices.push({ name, copy: ref.name, labels, monitors: serviceMonitors });
  }
  return monitoredServices;
};

/**
 * Reports a matcher that hardcodes stable's Service name. Only selectors with `{{pods}}` are checked, because others
 * may intentionally read stable for both versions.
 */
const checkHardcodedServiceName = (
  { target, spec }: CheckContext,
  report: ReportFinding,
  metric: ConfiguredMetric,
  { name, copy, labels, monitors }: MonitoredService,
): void => {
  const [monitor] = monitors;
  const holdsServiceName = (label: string): boolean =>
    monitors.every((serviceMonitor) => listLabelsHoldingServiceName(serviceMonitor, labels).includes(label));
  const matcher = listPromqlExpressions(metric)
    .flatMap(extractLabelMatchers)
    .find(({ label, value, hasPodsMatcher }) => hasPodsMatcher && value === name && holdsServiceName(label));
  if (monitor === undefined || matcher === undefined) return;
  const affectsVerdict = !metric.dryRun && spec.judgement.mode !== 'dry-run' && metric.onNoData !== 'ignore';
  // Only a `query` metric is rejected. Counters may also be scraped directly from the pods, without a monitor's labels.
  const isError = metric.kind === 'measured' && affectsVerdict && spec.command !== 'rollback';
  const suggestion = name === target.service ? '="{{service}}"' : `=~"${name}|${copy}"`;
  report('monitor-label-selects-stable', {
    where: `metric "${metric.name}"`,
    message: `Metric "${metric.name}" would find no canary series, because \`${matcher.text}\` selects only stable. ServiceMonitor ${target.namespace}/${monitor.metadata.name} labels series with their Service name, and the canary's Service is ${copy}.`,
    advice: `Remove that matcher, since \`{{pods}}\` already selects the version, or use \`${matcher.label}${suggestion}\`.`,
    ...(isError ? { allow: METRIC_ALLOWANCES.unseen } : { severity: 'warning' }),
    ...(affectsVerdict && { rollbackRisk: NO_SERIES_RISK }),
  });
};

/**
 * Lists the series labels that a ServiceMonitor copies from the Service's labels, through `jobLabel` and
 * `targetLabels`.
 */
const listLabelsCopiedFromService = ({
  labels,
  monitors,
}: MonitoredService): readonly (readonly [label: string, value: string | undefined])[] =>
  monitors.flatMap((monitor) => {
    const { jobLabel, targetLabels } = asRecord(monitor['spec']);
    const keys = asArray(targetLabels).flatMap((key) => asString(key) ?? []);
    return [
      ['job', labels[asString(jobLabel) ?? '']] as const,
      ...keys.map((key) => [key.replace(/\W/g, '_'), labels[key]] as const),
    ];
  });

/**
 * Reports a matcher on a label that the canary's Service shares with stable's. The copy must keep the labels, or no
 * monitor would select it. This is only a warning, because the series may come from another scrape target.
 */
const checkSharedServiceLabel = (
  { target }: CheckContext,
  report: ReportFinding,
  metric: ConfiguredMetric,
  monitoredService: MonitoredService,
): void => {
  const stableNames = new Map([
    ['<service>', target.service],
    ['<deployment>', target.deployment],
  ]);
  const matcher = listPromqlExpressions(metric)
    .flatMap(extractLabelMatchers)
    .find(({ label, value }) =>
      listLabelsCopiedFromService(monitoredService).some(
        ([key, serviceValue]) => key === label && serviceValue !== undefined && serviceValue === stableNames.get(value),
      ),
    );
  if (matcher === undefined) return;
  report('monitor-label-shared', {
    where: `metric "${metric.name}"`,
    message: `Metric "${metric.name}" would count the canary's series as stable's, because of \`${matcher.text}\`. They get that label from Service ${monitoredService.copy}, which has the same labels as ${monitoredService.name}.`,
    advice: 'Select by `pod=~"{{pods}}"` instead.',
  });
};

/**
 * Reports metrics that would miss the canary's series or count them as stable's. Such a metric has data for stable, so
 * no other check notices before the canary gets traffic.
 */
const checkMetricsAgainstMonitorLabels = (context: CheckContext, report: ReportFinding): void => {
  const { cache, spec, target } = context;
  const metricsServices = listMonitoredMetricsServices(cache, target);
  const monitoredServices = [...listMonitoredRouteServices(cache, target), ...metricsServices];
  for (const metric of spec.metrics) {
    for (const service of monitoredServices) checkHardcodedServiceName(context, report, metric, service);
    for (const service of metricsServices) checkSharedServiceLabel(context, report, metric, service);
  }
};

type ConsequenceDescriber = (
  policy: KubeObject,
  policies: readonly KubeObject[],
  coverage: CoverageTargets,
  target: Target,
) => string;

/**
 * Describes the effect of a NetworkPolicy that misses the canary. Traffic in a direction is unrestricted if no other
 * policy selects the canary, and otherwise limited to that policy's rules.
 */
const describeNetworkPolicyGap: ConsequenceDescriber = (policy, policies, { pods }, { deployment }) => {
  const canaryPolicies = policies.filter((other) => other !== policy && networkPolicySelectsPods(other, pods.canary));
  const texts = getNetworkPolicyDirections(policy).map((direction) => {
    const isCanaryIsolated = canaryPolicies.some((other) => getNetworkPolicyDirections(other).includes(direction));
    if (direction === 'ingress')
      return isCanaryIsolated
        ? `clients that can reach ${deployment} could not reach the canary`
        : 'ingress to the canary would be unrestricted';
    return isCanaryIsolated
      ? `the canary could not reach the destinations that ${deployment} can`
      : 'egress from the canary would be unrestricted';
  });
  return texts.join(', and ') || 'the two versions would run under different policies';
};

const describeUnscrapedCanary: ConsequenceDescriber = () =>
  'the canary would not be scraped, so its metrics could not be analysed';

/**
 * Describes the consequence if an object of each kind misses the canary. Other kinds are handled in mesh.ts and
 * services.ts.
 */
const CONSEQUENCE_BY_KIND: Partial<Readonly<Record<CopiedKind, ConsequenceDescriber>>> = {
  NetworkPolicy: describeNetworkPolicyGap,
  PodDisruptionBudget: () => 'a node drain could evict all canary pods at once',
  ServiceMonitor: describeUnscrapedCanary,
  PodMonitor: describeUnscrapedCanary,
  PodMonitoring: describeUnscrapedCanary,
  VMServiceScrape: describeUnscrapedCanary,
  VMPodScrape: describeUnscrapedCanary,
  DestinationRule: () =>
    'connections to the canary would use different TLS, load balancing and outlier detection settings',
};

const checkNetworkPolicyPeers = (
  { target }: CheckContext,
  report: ReportFinding,
  policies: readonly KubeObject[],
  coverage: CoverageTargets,
): void => {
  for (const { policy, missing } of listPoliciesMissingCanaryPeer(policies, coverage)) {
    if (isPlannedCopy(target, buildPeerPolicyRef(policy, target.namespace))) continue;
    const consequences = missing.map(({ direction }) =>
      direction === 'ingress'
        ? `the canary could not reach the pods that the policy protects, while ${target.deployment} can`
        : `the pods that the policy restricts could reach ${target.deployment} but not the canary`,
    );
    reportPolicyMismatch(report, 'network-policy-peer-mismatch', target, {
      kind: 'NetworkPolicy',
      name: policy.metadata.name,
      fact: `allows the pods of Deployment ${target.deployment} but not the canary's`,
      consequence: consequences.join(', and '),
      advice: formatCopyPermissionAdvice('NetworkPolicy'),
    });
  }
};

/** The message wording for kinds that select a Service rather than pods. */
const SERVICE_SELECTION_PHRASES: Partial<Readonly<Record<CopiedKind, string>>> = {
  ServiceMonitor: 'selects Service',
  VMServiceScrape: 'selects Service',
  DestinationRule: 'applies to the host of Service',
};

const describeMissingCopy = (target: Target, kind: CopiedKind, name: string, consequence: string): PolicyMismatch => {
  const verb = SERVICE_SELECTION_PHRASES[kind];
  if (verb === undefined) return describeSingleVersionPolicy(target, kind, name, 'stable', consequence);
  const fact = `${verb} ${target.service ?? ''} but not the canary's`;
  return { kind, name, fact, consequence, advice: formatCopyPermissionAdvice(kind) };
};

/** Reports objects of this kind that cover only one version and are not copied for the other. */
export const checkPoliciesCoverBothVersions = (
  context: CheckContext,
  report: ReportFinding,
  rule: RuleId,
  kind: CopiedKind,
): void => {
  const { cache, target } = context;
  const coverage = getCoverageTargets(cache, target);
  if (coverage === null) return;
  const policies = getListedObjects(context, COPIED_RESOURCE_KINDS[kind]);
  for (const policy of listPoliciesToCopy(kind, policies, coverage)) {
    if (isPlannedCopy(target, buildPolicyCopyRef(kind, policy, coverage))) continue;
    const consequence = CONSEQUENCE_BY_KIND[kind]?.(policy, policies, coverage, target) ?? '';
    reportPolicyMismatch(report, rule, target, describeMissingCopy(target, kind, policy.metadata.name, consequence));
  }
  if (kind !== 'NetworkPolicy') return;
  for (const { metadata } of listCanaryOnlyNetworkPolicies(policies, coverage))
    reportPolicyMismatch(report, rule, target, describeSingleVersionPolicy(target, kind, metadata.name, 'canary', ''));
  checkNetworkPolicyPeers(context, report, policies, coverage);
};

export const networkPoliciesCheck = defineRule({
  name: 'network-policies',
  lists: [{ kind: COPIED_RESOURCE_KINDS.NetworkPolicy, why: 'detect NetworkPolicies that do not cover the canary' }],
  check: (context, report) =>
    checkPoliciesCoverBothVersions(context, report, 'network-policy-mismatch', 'NetworkPolicy'),
});

export const disruptionBudgetsCheck = defineRule({
  name: 'disruption-budgets',
  lists: [
    {
      kind: COPIED_RESOURCE_KINDS.PodDisruptionBudget,
      why: 'detect PodDisruptionBudgets that do not cover the canary',
    },
  ],
  check: (context, report) =>
    checkPoliciesCoverBothVersions(context, report, 'pdb-misses-canary', 'PodDisruptionBudget'),
});

/**
 * A missing copy of these monitors is only a warning, because releases that use router metrics or direct scrapes do not
 * need it.
 */
const WARNING_ONLY_KINDS: readonly CopiedKind[] = ['PodMonitoring', 'VMServiceScrape', 'VMPodScrape'];

export const monitorsCheck = defineRule({
  name: 'monitors',
  lists: MONITOR_KINDS.map((kind) => ({
    kind: COPIED_RESOURCE_KINDS[kind],
    why: 'detect monitors that do not scrape the canary',
  })),
  // The workload's own RBAC permissions already include `list` on Services.
  extraReads: ({ target }) => [createListRef(SERVICE, target.namespace)],
  check: (context, report) => {
    const reportAsWarning: ReportFinding = (rule, { allow: _, ...details }) =>
      report(rule, { ...details, severity: 'warning' });
    for (const kind of MONITOR_KINDS) {
      const reportMissingCopy = WARNING_ONLY_KINDS.includes(kind) ? reportAsWarning : report;
      checkPoliciesCoverBothVersions(context, reportMissingCopy, 'monitor-misses-canary', kind);
    }
    checkMetricsServiceMonitors(context, report);
    checkMetricsAgainstMonitorLabels(context, report);
  },
});
