// Monitors that miss the canary's pods, or label their series so that a query misses them.

import { type Finding, finding } from '../../findings/finding.ts';
import { METRIC_ALLOWANCES } from '../../findings/metric-allowances.ts';
import { predictingRollback } from '../../findings/rollback-risk.ts';
import { COPIED } from '../../kube/objects/copied-kinds.ts';
import { type KubeObject, listIn, listRef, type ObjectCache, refText } from '../../kube/objects/objects.ts';
import type { Situation } from '../../ports/rule.ts';
import type { Target } from '../../rollout/model/plan.ts';
import type { AskedMetric } from '../../rollout/model/spec.ts';
import { kindOf } from '../../rollout/model/workload-kind.ts';
import { fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { deploymentIn } from '../../workloads/deployment/canary/arms.ts';
import { coverageIn } from '../../workloads/deployment/canary/copied-policies.ts';
import { metricsServicesOf, SCRAPE, type Scraped } from '../../workloads/deployment/canary/scraped.ts';
import { isTaken, monitorsLacking, scrapedCopyRef } from '../../workloads/deployment/canary/scraped-copies.ts';
import { items } from '../../workloads/deployment/read/shape.ts';
import { coveredIn, isMade } from './mismatch.ts';

const scrapedIn = (cache: ObjectCache, target: Target): readonly Scraped[] => {
  const stable = deploymentIn(cache, target, 'stable');
  const pair = kindOf(target).canary !== 'borrowed' ? null : deploymentIn(cache, target, 'canary');
  return stable === null ? [] : metricsServicesOf(cache, target, stable, pair);
};

/** What the cluster refuses is told where it is asked. */
const hindrances = (scraped: Scraped, cache: ObjectCache, { namespace, companions }: Target): readonly string[] => {
  const ref = scrapedCopyRef(scraped.service, namespace);
  if (isTaken(cache, ref)) return [`rename or remove ${refText(ref)}, whose name the canary's copy needs`];
  return monitorsLacking(scraped, namespace, companions).map(
    ({ kind, object }) =>
      `${kind} ${object.metadata.name} selects by labels that no copy of a Service carries, and needs a copy too: \`copy: ${kind}\` prints the Role for that`,
  );
};

const OTHER_WAYS =
  'scrape the pods by a PodMonitor in its place, or let the action read them with `scrape`. What the router counts is not affected.';

/** Charts often have a Service for the port of metrics, and a monitor of that. Without a copy of it nothing finds the canary. */
export const findSecondServiceMonitors = ({ target, spec }: Situation, cache: ObjectCache): readonly Finding[] => {
  const { namespace } = target;
  const all = spec.metrics.length === 0 ? [] : scrapedIn(cache, target);
  const found = all.find(({ service }) => !isMade(target, scrapedCopyRef(service, namespace)));
  if (found === undefined) return [];
  const [monitor] = found.monitors;
  const { name } = found.service.metadata;
  const where =
    monitor === undefined
      ? `Service ${namespace}/${name}`
      : `${monitor.kind} ${namespace}/${monitor.object.metadata.name}`;
  const finder = monitor === undefined ? `what reads the annotation ${SCRAPE}` : where;
  const message = `${finder} finds stable's pods through Service ${name}, which does not select the canary's: the store gets nothing of what the canary's pods count, and a metric that needs it ends the release as \`metric-no-data\``;
  const [hindrance] = all.flatMap((one) => hindrances(one, cache, target));
  const advice = hindrance === undefined ? OTHER_WAYS : `${hindrance}; or ${OTHER_WAYS}`;
  return [predictingRollback(finding('monitor-second-service', where, message, advice), 'no-series')];
};

/**
 * The labels that have the name of the Service through which a pod was found: `service` always, `job` unless the Service has
 * the label that `jobLabel` names (prometheus-operator@0022663, generateServiceMonitorConfig in pkg/prometheus/promcfg.go). Where
 * the monitor relabels, or lets the pods' own labels win, it is not known.
 */
const namedAfterService = (monitor: KubeObject, ofService: Readonly<Record<string, string>>): readonly string[] => {
  const spec = fieldsOf(monitor['spec']);
  const isPlain = items(spec['endpoints']).every(
    ({ honorLabels, relabelings, metricRelabelings }) =>
      honorLabels !== true && items(relabelings).length + items(metricRelabelings).length === 0,
  );
  if (!isPlain) return [];
  return Object.hasOwn(ofService, textOf(spec['jobLabel']) ?? '') ? ['service'] : ['job', 'service'];
};

const promqlOf = (metric: AskedMetric): readonly string[] => {
  if (metric.kind === 'preset' || metric.store !== undefined || metric.endpoint !== undefined) return [];
  if (metric.kind === 'counted') return [metric.requests, metric.failures];
  return [metric.kind === 'latency' ? metric.histogram : metric.query];
};

interface Matcher {
  readonly label: string;
  /** A placeholder as `<service>`. */
  readonly value: string;
  readonly text: string;
  readonly hasPodsMatcher: boolean;
}

const matchersOf = (promql: string): readonly Matcher[] =>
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

/** A Service of stable that ServiceMonitors select, and the name of its copy. */
interface Monitored {
  readonly name: string;
  readonly copy: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly monitors: readonly KubeObject[];
}

const ofTheRoute = (cache: ObjectCache, target: Target): readonly Monitored[] => {
  const covered = coveredIn(cache, target);
  if (covered?.services == null || covered.hosts === null) return [];
  const monitors = listIn(cache, listRef(COPIED.ServiceMonitor, target.namespace)).filter(
    (monitor) => coverageIn('ServiceMonitor', monitor, covered) !== 'neither',
  );
  return [{ name: covered.hosts.stable, copy: covered.hosts.canary, labels: covered.services.stable, monitors }];
};

const bypassingRoute = (cache: ObjectCache, target: Target): readonly Monitored[] =>
  scrapedIn(cache, target).flatMap(({ service, monitors }) => {
    const ref = scrapedCopyRef(service, target.namespace);
    const { name, labels = {} } = service.metadata;
    const own = monitors.filter(({ kind }) => kind === 'ServiceMonitor').map(({ object }) => object);
    return isMade(target, ref) ? [{ name, copy: ref.name, labels, monitors: own }] : [];
  });

/** Only in a selector that has `{{pods}}`: another one may be meant to read stable for both versions. */
const byName = ({ target, spec }: Situation, metric: AskedMetric, monitored: Monitored): readonly Finding[] => {
  const { name, copy, labels, monitors } = monitored;
  const [monitor] = monitors;
  const isOfService = (label: string): boolean =>
    monitors.every((one) => namedAfterService(one, labels).includes(label));
  const found = promqlOf(metric)
    .flatMap(matchersOf)
    .find(({ label, value, hasPodsMatcher }) => hasPodsMatcher && value === name && isOfService(label));
  if (monitor === undefined || found === undefined) return [];
  const decides = !metric.dryRun && spec.judgement.mode !== 'dry-run' && metric.onNoData !== 'ignore';
  // Counters may come from the pods' own pages too, which no monitor labels.
  const refuses = metric.kind === 'measured' && decides && spec.command !== 'rollback';
  const instead = name === target.service ? '="{{service}}"' : `=~"${name}|${copy}"`;
  const blind = finding(
    'monitor-label-selects-stable',
    `metric "${metric.name}"`,
    `metric "${metric.name}" would find nothing of the canary: \`${found.text}\` is stable. ServiceMonitor ${target.namespace}/${monitor.metadata.name} calls series after their Service, and the canary's is ${copy}`,
    `Leave it out, as \`{{pods}}\` tells whose they are, or write \`${found.label}${instead}\`.`,
    refuses ? { allow: METRIC_ALLOWANCES.unseen } : { severity: 'warning' },
  );
  return [decides ? predictingRollback(blind, 'no-series') : blind];
};

/** The labels of series whose values are those of labels of the Service, by `jobLabel` and `targetLabels` (the same source). */
const handedOn = ({ labels, monitors }: Monitored): readonly (readonly [label: string, value: string | undefined])[] =>
  monitors.flatMap((monitor) => {
    const { jobLabel, targetLabels } = fieldsOf(monitor['spec']);
    const keys = listOf(targetLabels).flatMap((key) => textOf(key) ?? []);
    return [
      ['job', labels[textOf(jobLabel) ?? '']] as const,
      ...keys.map((key) => [key.replace(/\W/g, '_'), labels[key]] as const),
    ];
  });

/** A copy has the labels of its Service, or no monitor would select it. Only a warning: the series may be of another target. */
const byLabel = ({ target }: Situation, metric: AskedMetric, monitored: Monitored): readonly Finding[] => {
  const ofStable = new Map([
    ['<service>', target.service],
    ['<deployment>', target.deployment],
  ]);
  const found = promqlOf(metric)
    .flatMap(matchersOf)
    .find(({ label, value }) =>
      handedOn(monitored).some(([key, own]) => key === label && own !== undefined && own === ofStable.get(value)),
    );
  if (found === undefined) return [];
  return [
    finding(
      'monitor-label-shared',
      `metric "${metric.name}"`,
      `metric "${metric.name}" would take the canary's series for stable's by \`${found.text}\`: they get that label from Service ${monitored.copy}, which has the labels of ${monitored.name}`,
      'Select by `pod=~"{{pods}}"` in its place.',
    ),
  ];
};

/**
 * Stable answers such a metric, so that nothing else tells before users have been on a canary that nobody judged. Like all
 * findings about metrics it has its row in docs/metrics/prometheus.md.
 */
export const findLabelsOfStable = (situation: Situation, cache: ObjectCache): readonly Finding[] => {
  const bypassing = bypassingRoute(cache, situation.target);
  const all = [...ofTheRoute(cache, situation.target), ...bypassing];
  return situation.spec.metrics.flatMap((metric) => [
    ...all.flatMap((one) => byName(situation, metric, one)),
    ...bypassing.flatMap((one) => byLabel(situation, metric, one)),
  ]);
};
