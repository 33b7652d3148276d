import type { Finding } from '../../findings/finding.ts';
import { finding } from '../../findings/finding.ts';
import { predictingRollback } from '../../findings/rollback-risk.ts';
import { type ObjectCache, refText } from '../../kube/objects/objects.ts';
import type { Situation } from '../../ports/rule.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { deploymentIn } from '../../workloads/deployment/canary/arms.ts';
import { SCRAPE, type Scraped, scrapedBeside } from '../../workloads/deployment/canary/scraped.ts';
import { isTaken, monitorsLacking, scrapedCopyRef } from '../../workloads/deployment/canary/scraped-copies.ts';
import { isMade, warningRow } from './mismatch.ts';

export const BESIDE_ROW = warningRow(
  "stable's pods are scraped only through a second Service, such as one for metrics",
  'warns where [a copy of it](policies.md#a-second-service-for-metrics) cannot be made for the canary; else copies it',
);

export const scrapedIn = (seen: ObjectCache, target: Target): readonly Scraped[] => {
  const stable = deploymentIn(seen, target, 'stable');
  const pair = target.pair === null ? null : deploymentIn(seen, target, 'canary');
  return stable === null ? [] : scrapedBeside(seen, target, stable, pair);
};

/** What the cluster refuses is told where it is asked. */
const hindrances = (scraped: Scraped, seen: ObjectCache, { namespace, companions }: Target): readonly string[] => {
  const ref = scrapedCopyRef(scraped.service, namespace);
  if (isTaken(seen, ref)) return [`rename or remove ${refText(ref)}, whose name the canary's copy needs`];
  return monitorsLacking(scraped, namespace, companions).map(
    ({ kind, object }) =>
      `${kind} ${object.metadata.name} selects by labels that no copy of a Service carries, and needs a copy too: \`copy: ${kind}\` prints the Role for that`,
  );
};

const OTHER_WAYS =
  'scrape the pods by a PodMonitor in its place, or let the action read them with `scrape`. What the router counts is not affected.';

/** Charts often have a Service for the port of metrics, and a monitor of that. Without a copy of it nothing finds the canary. */
export const findScrapedBeside = ({ target, spec }: Situation, seen: ObjectCache): readonly Finding[] => {
  const { namespace } = target;
  const all = spec.metrics.length === 0 ? [] : scrapedIn(seen, target);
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
  const [hindrance] = all.flatMap((one) => hindrances(one, seen, target));
  const advice = hindrance === undefined ? OTHER_WAYS : `${hindrance}; or ${OTHER_WAYS}`;
  return [predictingRollback(finding('monitor-second-service', where, message, advice), 'no-series')];
};
