// NetworkPolicies, PodDisruptionBudgets and monitors of stable that are not copied for the canary.
// Monitors that miss the canary's pods, or label their series so that a query misses them.

import type { RuleId } from '../../findings/catalog/index.ts';
import { type Finding, finding } from '../../findings/finding.ts';
import { METRIC_ALLOWANCES } from '../../findings/metric-allowances.ts';
import { predictingRollback } from '../../findings/rollback-risk.ts';
import { COPIED, MONITOR_KINDS } from '../../kube/objects/copied-kinds.ts';
import { type KubeObject, listIn, listRef, type ObjectCache, refText, SERVICE } from '../../kube/objects/objects.ts';
import type { ClusterRule, Situation } from '../../ports/rule.ts';
import type { Target } from '../../rollout/model/plan.ts';
import type { AskedMetric, CopiedKind } from '../../rollout/model/spec.ts';
import { kindOf } from '../../rollout/model/workload-kind.ts';
import { fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { deploymentIn } from '../../workloads/deployment/canary/arms.ts';
import {
  type Covered,
  canaryAlone,
  copyRef,
  coverageIn,
  lackingCopies,
  lackingPeers,
  peersRef,
} from '../../workloads/deployment/canary/copied-policies.ts';
import { directionsOf, selectsPods } from '../../workloads/deployment/canary/network-policies.ts';
import {
  isTaken,
  metricsServicesOf,
  monitorsLacking,
  SCRAPE,
  type Scraped,
  scrapedCopyRef,
} from '../../workloads/deployment/canary/scraped.ts';
import { items } from '../../workloads/deployment/read/shape.ts';
import { copyAdvice, coveredIn, isMade, listing, mismatch, oneSided } from './mismatch.ts';

const scrapedIn = (cache: ObjectCache, target: Target): readonly Scraped[] => {
  const stable = deploymentIn(cache, target, 'stable');
  const pair = kindOf(target).canary !== 'borrowed' ? null : deploymentIn(cache, target, 'canary');
  return stable === null ? [] : metricsServicesOf(cache, target, stable, pair);
};

/** API server rejections are reported by the dry run. */
const hindrances = (scraped: Scraped, cache: ObjectCache, { namespace, companions }: Target): readonly string[] => {
  const ref = scrapedCopyRef(scraped.service, namespace);
  if (isTaken(cache, ref)) return [`Rename or delete ${refText(ref)}, because the canary's copy needs that name.`];
  return monitorsLacking(scraped, namespace, companions).map(
    ({ kind, object }) =>
      `${kind} ${object.metadata.name} selects labels that a copied Service does not have, so it must be copied too. \`copy: ${kind}\` prints the Role for that.`,
  );
};

const OTHER_WAYS =
  'scrape the pods with a PodMonitor instead, or let the action read them with `scrape`. Router metrics are not affected.';

/** Charts often have a Service for the port of metrics, and a monitor of that. Without a copy of it nothing finds the canary. */
const findSecondServiceMonitors = ({ target, spec }: Situation, cache: ObjectCache): readonly Finding[] => {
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
  const finder = monitor === undefined ? `The scrape job for annotation ${SCRAPE}` : where;
  const message = `${finder} discovers stable's pods through Service ${name}, which does not select the canary's pods. The canary would not be scraped, and a metric that depends on it would end the release with \`metric-no-data\`.`;
  const [hindrance] = all.flatMap((one) => hindrances(one, cache, target));
  const advice = hindrance === undefined ? OTHER_WAYS : `${hindrance} Alternatively, ${OTHER_WAYS}`;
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
    `Metric "${metric.name}" would find no canary series, because \`${found.text}\` selects only stable. ServiceMonitor ${target.namespace}/${monitor.metadata.name} labels series with their Service name, and the canary's Service is ${copy}.`,
    `Remove that matcher, since \`{{pods}}\` already selects the version, or use \`${found.label}${instead}\`.`,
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
      `Metric "${metric.name}" would count the canary's series as stable's, because of \`${found.text}\`. They get that label from Service ${monitored.copy}, which has the same labels as ${monitored.name}.`,
      'Select by `pod=~"{{pods}}"` instead.',
    ),
  ];
};

/** Such a metric has data for stable, so no other check notices before the canary gets traffic without analysis. */
const findLabelsOfStable = (situation: Situation, cache: ObjectCache): readonly Finding[] => {
  const bypassing = bypassingRoute(cache, situation.target);
  const all = [...ofTheRoute(cache, situation.target), ...bypassing];
  return situation.spec.metrics.flatMap((metric) => [
    ...all.flatMap((one) => byName(situation, metric, one)),
    ...bypassing.flatMap((one) => byLabel(situation, metric, one)),
  ]);
};

type Consequence = (policy: KubeObject, all: readonly KubeObject[], covered: Covered, target: Target) => string;

/** What no policy for ingress or egress selects is open in that direction; what another one selects is closed but for its rules. */
const ofNetworkPolicy: Consequence = (policy, all, { pods }, { deployment }) => {
  const others = all.filter((other) => other !== policy && selectsPods(other, pods.canary));
  const isClosed = (direction: 'ingress' | 'egress'): boolean =>
    others.some((other) => directionsOf(other).includes(direction));
  const texts = directionsOf(policy).map((direction) =>
    direction === 'ingress'
      ? isClosed(direction)
        ? `clients that can reach ${deployment} could not reach the canary`
        : 'ingress to the canary would be unrestricted'
      : isClosed(direction)
        ? `the canary could not reach the destinations that ${deployment} can`
        : 'egress from the canary would be unrestricted',
  );
  return texts.join(', and ') || 'the two versions would run under different policies';
};

const unscraped: Consequence = () => 'the canary would not be scraped, so its metrics could not be analysed';

/** Of the kinds that have a check here; the others tell their own (mesh.ts, services.ts). */
const CONSEQUENCES: Partial<Readonly<Record<CopiedKind, Consequence>>> = {
  NetworkPolicy: ofNetworkPolicy,
  PodDisruptionBudget: () => 'a node drain could evict all canary pods at once',
  ServiceMonitor: unscraped,
  PodMonitor: unscraped,
  PodMonitoring: unscraped,
  VMServiceScrape: unscraped,
  VMPodScrape: unscraped,
  DestinationRule: () =>
    'connections to the canary would use different TLS, load balancing and outlier detection settings',
};

const peerFindings = (target: Target, policies: readonly KubeObject[], covered: Covered): readonly Finding[] =>
  lackingPeers(policies, covered)
    .filter(({ policy }) => !isMade(target, peersRef(policy, target.namespace)))
    .map(({ policy, missing }) =>
      mismatch('network-policy-peer-mismatch', target, {
        kind: 'NetworkPolicy',
        name: policy.metadata.name,
        fact: `allows the pods of Deployment ${target.deployment} but not the canary's`,
        consequence: missing
          .map(({ direction }) =>
            direction === 'ingress'
              ? `the canary could not reach the pods that the policy protects, while ${target.deployment} can`
              : `the pods that the policy restricts could reach ${target.deployment} but not the canary`,
          )
          .join(', and '),
        advice: copyAdvice('NetworkPolicy'),
      }),
    );

/** Those that select by the Service, and not by the pods. */
const FACTS: Partial<Readonly<Record<CopiedKind, string>>> = {
  ServiceMonitor: 'selects Service',
  VMServiceScrape: 'selects Service',
  DestinationRule: 'applies to the host of Service',
};

const lackingFinding = (rule: RuleId, kind: CopiedKind, name: string, target: Target, consequence: string): Finding => {
  const verb = FACTS[kind];
  if (verb === undefined) return oneSided(rule, target, kind, name, 'stable', consequence);
  const fact = `${verb} ${target.service ?? ''} but not the canary's`;
  return mismatch(rule, target, { kind, name, fact, consequence, advice: copyAdvice(kind) });
};

/** Objects of a copied kind that cover one arm, and of which no copy is made. */
export const findOneSided = (
  rule: RuleId,
  kind: CopiedKind,
  target: Target,
  cache: ObjectCache,
): readonly Finding[] => {
  const covered = coveredIn(cache, target);
  if (covered === null) return [];
  const objects = listIn(cache, listRef(COPIED[kind], target.namespace));
  const lacking = lackingCopies(kind, objects, covered)
    .filter((object) => !isMade(target, copyRef(kind, object, covered)))
    .map((object) =>
      lackingFinding(
        rule,
        kind,
        object.metadata.name,
        target,
        CONSEQUENCES[kind]?.(object, objects, covered, target) ?? '',
      ),
    );
  if (kind !== 'NetworkPolicy') return lacking;
  const ahead = canaryAlone(objects, covered).map((object) =>
    oneSided(rule, target, kind, object.metadata.name, 'canary', ''),
  );
  return [...lacking, ...ahead, ...peerFindings(target, objects, covered)];
};

const check = (name: string, rule: RuleId, kinds: readonly CopiedKind[], why: string): ClusterRule => ({
  name,
  reads: ({ target }) => kinds.map((kind) => listRef(COPIED[kind], target.namespace)),
  permissions: kinds.map((kind) => listing(COPIED[kind], why)),
  find: ({ target }, cache) => kinds.flatMap((kind) => findOneSided(rule, kind, target, cache)),
});

export const networkPolicies = check(
  'network-policies',
  'network-policy-mismatch',
  ['NetworkPolicy'],
  'detect NetworkPolicies that do not cover the canary',
);

export const disruptionBudgets = check(
  'disruption-budgets',
  'pdb-misses-canary',
  ['PodDisruptionBudget'],
  'detect PodDisruptionBudgets that do not cover the canary',
);

const WARNED: readonly CopiedKind[] = ['PodMonitoring', 'VMServiceScrape', 'VMPodScrape'];

/** Releases that use router metrics or direct scrapes do not need a copy of these. */
const asWarning = ({ allow: _, ...finding }: Finding): Finding => ({ ...finding, severity: 'warning' });

export const monitors: ClusterRule = {
  ...check('monitors', 'monitor-misses-canary', MONITOR_KINDS, 'detect monitors that do not scrape the canary'),
  reads: ({ target }) =>
    [...MONITOR_KINDS.map((kind) => COPIED[kind]), SERVICE].map((type) => listRef(type, target.namespace)),
  find: (situation, cache) => [
    ...MONITOR_KINDS.flatMap((kind) =>
      findOneSided('monitor-misses-canary', kind, situation.target, cache).map((one) =>
        WARNED.includes(kind) ? asWarning(one) : one,
      ),
    ),
    ...findSecondServiceMonitors(situation, cache),
    ...findLabelsOfStable(situation, cache),
  ],
};
