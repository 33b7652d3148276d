// Reports Prometheus monitors, such as ServiceMonitors, that do not scrape the canary's pods. It also reports monitors
// whose labels make a metric's query miss the canary's series.

import type { ReportFinding, RollbackRisk } from '../../../base/findings/finding.ts';
import { METRIC_ALLOWANCES } from '../../../base/findings/metric-allowances.ts';
import { COPIED_RESOURCE_KINDS, MONITOR_KINDS } from '../../../base/kube/copied-kinds.ts';
import { type KubeObject, type ObjectCache, SERVICE } from '../../../base/kube/objects.ts';
import { createListRef, formatObjectRef } from '../../../base/kube/refs.ts';
import { formatMetricLocation, getMetricEntryName } from '../../../base/model/metric-label.ts';
import type { ConfiguredMetric } from '../../../base/model/metric-spec.ts';
import type { CopiedKind } from '../../../base/model/spec.ts';
import type { Target } from '../../../base/model/target.ts';
import { getWorkloadKind } from '../../../base/model/workload-kind.ts';
import { asArray, asRecord, asRecordArray, asString } from '../../../base/util/shape.ts';
import { findVersionDeployment } from '../../../core/workloads/pods.ts';
import {
  buildMetricsServiceCopyRef,
  findPolicyCoverage,
  findStableOnlyMetricsServices,
  isObjectNameTaken,
  listServiceMonitorsToCopy,
  type MetricsService,
  PROMETHEUS_SCRAPE_ANNOTATION,
} from '../../../core/workloads/policies.ts';
import { type CheckContext, defineRule } from '../define-rule.ts';
import { checkPoliciesCoverBothVersions } from './copied.ts';
import { getPolicyTargets, isObjectCreatedForCanary } from './mismatch.ts';

const NO_SERIES_RISK: RollbackRisk = { cause: 'no-series', isCertain: false };

const listMetricsServices = (cache: ObjectCache, target: Target): readonly MetricsService[] => {
  const stable = findVersionDeployment(cache, target, 'stable');
  const existingCanary =
    getWorkloadKind(target).canarySource !== 'borrowed' ? null : findVersionDeployment(cache, target, 'canary');
  return stable === null ? [] : findStableOnlyMetricsServices(cache, target, stable, existingCanary);
};

/**
 * Explains why a Service that exposes stable's metrics port cannot be copied for the canary. Rejections by the API
 * server are found later, by a dry run.
 */
const explainServiceCopyObstacles = (
  metricsService: MetricsService,
  cache: ObjectCache,
  { namespace, copiedResources }: Target,
): readonly string[] => {
  const ref = buildMetricsServiceCopyRef(metricsService.service, namespace);
  if (isObjectNameTaken(cache, ref))
    return [`Rename or delete ${formatObjectRef(ref)}, because the canary's copy needs that name.`];
  return listServiceMonitorsToCopy(metricsService, namespace, copiedResources).map(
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
    ({ service }) => !isObjectCreatedForCanary(target, buildMetricsServiceCopyRef(service, namespace)),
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
 * Lists the series labels that hold the name of the scraped Service. These are `service`, and `job` unless the Service
 * has the label named by `jobLabel` (prometheus-operator@0022663, generateServiceMonitorConfig in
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
  if (metric.kind === 'preset' || metric.provider !== undefined || metric.metricEndpoint !== undefined) return [];
  if (metric.kind === 'counted') return [metric.requests, metric.failures];
  return [metric.kind === 'latency' ? metric.histogram : metric.query];
};

interface QueryMatcher {
  readonly label: string;
  /** The value in the PromQL label matcher. A placeholder such as `{{service}}` is stored as `<service>`. */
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
  readonly canaryCopyName: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly monitors: readonly KubeObject[];
}

const listMonitoredRouteServices = (cache: ObjectCache, target: Target): readonly MonitoredService[] => {
  const coverage = getPolicyTargets(cache, target);
  if (coverage?.services == null || coverage.hosts === null) return [];
  const monitors = cache
    .list(createListRef(COPIED_RESOURCE_KINDS.ServiceMonitor, target.namespace))
    .filter((monitor) => findPolicyCoverage('ServiceMonitor', monitor, coverage) !== 'neither');
  return [
    { name: coverage.hosts.stable, canaryCopyName: coverage.hosts.canary, labels: coverage.services.stable, monitors },
  ];
};

const listMonitoredMetricsServices = (cache: ObjectCache, target: Target): readonly MonitoredService[] => {
  const monitoredServices: MonitoredService[] = [];
  for (const { service, monitors } of listMetricsServices(cache, target)) {
    const ref = buildMetricsServiceCopyRef(service, target.namespace);
    if (!isObjectCreatedForCanary(target, ref)) continue;
    const { name, labels = {} } = service.metadata;
    const serviceMonitors = monitors.filter(({ kind }) => kind === 'ServiceMonitor').map(({ object }) => object);
    monitoredServices.push({ name, canaryCopyName: ref.name, labels, monitors: serviceMonitors });
  }
  return monitoredServices;
};

/**
 * Reports a PromQL label matcher that hardcodes the name of stable's Service, and so would find no canary series. Only
 * series selectors that contain `{{pods}}` are checked, because other selectors may intentionally read stable's series
 * for both versions.
 */
const checkHardcodedServiceName = (
  { target, spec }: CheckContext,
  report: ReportFinding,
  metric: ConfiguredMetric,
  { name, canaryCopyName, labels, monitors }: MonitoredService,
): void => {
  const [monitor] = monitors;
  const holdsServiceName = (label: string): boolean =>
    monitors.every((serviceMonitor) => listLabelsHoldingServiceName(serviceMonitor, labels).includes(label));
  const matcher = listPromqlExpressions(metric)
    .flatMap(extractLabelMatchers)
    .find(({ label, value, hasPodsMatcher }) => hasPodsMatcher && value === name && holdsServiceName(label));
  if (monitor === undefined || matcher === undefined) return;
  const affectsVerdict = !metric.dryRun && spec.analysis.mode !== 'dry-run' && metric.onNoData !== 'ignore';
  // A hardcoded Service name is an error only in a `query` metric. Other metrics get a warning, because their counters
  // may also be scraped directly from the pods, without a ServiceMonitor's labels.
  const isError = metric.kind === 'measured' && affectsVerdict && spec.command !== 'rollback';
  const suggestion = name === target.service ? '="{{service}}"' : `=~"${name}|${canaryCopyName}"`;
  report('monitor-label-selects-stable', {
    where: formatMetricLocation(metric.name),
    message: `Metric "${getMetricEntryName(metric.name)}" would find no canary series, because \`${matcher.text}\` selects only stable. ServiceMonitor ${target.namespace}/${monitor.metadata.name} labels series with their Service name, and the canary's Service is ${canaryCopyName}.`,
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
 * Reports a PromQL label matcher that would count the canary's series as stable's. The label comes from the Service,
 * and the canary's copy must keep stable's labels so that a ServiceMonitor selects it. The finding is only a warning,
 * because the series may come from another scrape target.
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
    where: formatMetricLocation(metric.name),
    message: `Metric "${getMetricEntryName(metric.name)}" would count the canary's series as stable's, because of \`${matcher.text}\`. They get that label from Service ${monitoredService.canaryCopyName}, which has the same labels as ${monitoredService.name}.`,
    advice: 'Select by `pod=~"{{pods}}"` instead.',
  });
};

/**
 * Reports metrics that would miss the canary's series or count them as stable's. These metrics have data for stable, so
 * no other check would notice before the canary gets traffic.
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

/**
 * If the canary gets no copy of a monitor of these kinds, pre-flight only warns. A release that uses the router's
 * metrics, or scrapes the pods directly, does not need the monitor.
 */
const WARNING_ONLY_KINDS: readonly CopiedKind[] = ['PodMonitoring', 'VMServiceScrape', 'VMPodScrape'];

export const monitorsCheck = defineRule({
  name: 'monitors',
  lists: MONITOR_KINDS.map((kind) => ({
    kind: COPIED_RESOURCE_KINDS[kind],
    why: 'detect monitors that do not scrape the canary',
  })),
  // This check lists Services without declaring an RBAC permission, because every rollout of the workload already needs
  // `list` on Services.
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
