// Checks what a release does to the traffic paths.

import { isListedInAllowInput } from '../../../base/findings/allow.ts';
import type { RuleId } from '../../../base/findings/catalog/index.ts';
import type { ReportFinding } from '../../../base/findings/finding.ts';
import { parseDeployment } from '../../../base/kube/deployment.ts';
import { isSameKind, toObjectKey, toRefKey, withObjectsReplaced } from '../../../base/kube/identity.ts';
import { DEPLOYMENT, type KubeObject, readLastAppliedConfig, SERVICE } from '../../../base/kube/objects.ts';
import { createObjectRef, type ObjectRef } from '../../../base/kube/refs.ts';
import { listNamedDeployments } from '../../../base/model/group.ts';
import { endsAtVerdict } from '../../../base/model/until-verdict.ts';
import type { PlannedWholeRelease } from '../../../base/model/whole-release.ts';
import { listRouteTypes } from '../../../base/traffic/backends.ts';
import { breaksWorkingPath, listPathChanges, type PathChange } from '../../../base/traffic/changes.ts';
import { aboutBrokenPath, listNamedOutages } from '../../../base/traffic/outage.ts';
import {
  followTrafficPaths,
  hasOnlyUnreadyPods,
  isPathWorking,
  isRoutedPath,
  reachesDeployment,
  type TrafficObjects,
  type TrafficPath,
  toPathId,
} from '../../../base/traffic/paths.ts';
import { ok, problem } from '../../../base/util/units.ts';
import { readTrafficObjects } from '../../../preflight/routes/read-traffic.ts';
import { toApiErrorFinding } from '../../../preflight/rules/cluster/api-errors.ts';
import type { ResultOrFindings } from '../source/manifests.ts';
import { listObjectsAfterRelease } from './cluster-view.ts';
import type { PlanningContext } from './planning.ts';
import type { WholeReleasePlan } from './release-plan.ts';

type PlannedRelease = Pick<WholeReleasePlan, 'items' | 'hooks' | 'plan' | 'canaries'>;

/** Describes how the release takes a Deployment out of service on purpose, or returns null if it does not. */
const describeEndOfService = (
  deployment: KubeObject,
  today: readonly TrafficPath[],
  after: readonly TrafficPath[],
): string | null => {
  const { name, replicas } = parseDeployment(deployment);
  if (replicas === 0) return 'is scaled to 0';
  const [oldPaths = [], newPaths = []] = [today, after].map((paths) =>
    paths.filter((path) => reachesDeployment(path, name)),
  );
  if (oldPaths.length > 0 && newPaths.length === 0) return 'has no Service any more';
  return oldPaths.some(isRoutedPath) && !newPaths.some(isRoutedPath) ? 'has no route any more' : null;
};

const toEntryRef = ({ entry }: TrafficPath, { routeKinds }: TrafficObjects): ObjectRef => {
  const type = listRouteTypes(routeKinds).find((candidate) => isSameKind(candidate, entry)) ?? SERVICE;
  return createObjectRef(type, entry.metadata.namespace ?? '', entry.metadata.name);
};

/** Reports the paths that the release breaks, and plans which ones are followed again after its last write. */
export const planTrafficCheck = async (
  { wholeRelease, spec, namespace }: Pick<PlanningContext, 'wholeRelease' | 'spec' | 'namespace'>,
  release: PlannedRelease,
  report: ReportFinding,
): Promise<ResultOrFindings<Pick<PlannedWholeRelease, 'trafficCheck' | 'outOfService'>>> => {
  const { items, plan, canaries } = release;
  const refs = [...items, ...plan.changes].map(({ ref }) => ref);
  const read = await readTrafficObjects(wholeRelease, namespace, { route: spec.route, refs });
  if (read.kind !== 'ok')
    return problem([toApiErrorFinding(read, `the routes in ${namespace}`, wholeRelease.cluster.server)]);
  const live = read.value;
  if (live === null) return ok({});

  const planned = listObjectsAfterRelease(release);
  const objects = withObjectsReplaced(live.objects, planned);
  const today = followTrafficPaths(live);
  const config = items.filter(({ ref }) => ref.kind === 'ConfigMap').map(({ afterRelease }) => afterRelease['data']);
  const changes = listPathChanges(live, objects, config);
  const after = changes.map(({ path }) => path);

  // A chart often keeps the Service of a component that is turned off, and `prune` deletes no route but an Ingress.
  const isLeftOver = ({ path, predecessor }: PathChange): boolean => {
    if (!predecessor?.pods.every(({ owner }) => planned.get(toObjectKey(owner)) === null)) return false;
    const isInFiles = items.some(({ ref }) => toRefKey(ref) === toObjectKey(path.entry));
    const mayHaveBeenInFiles = path.entry.kind !== 'Ingress' && readLastAppliedConfig(path.entry) !== null;
    return (
      !isRoutedPath(path) || (plan.via === 'apply' && mayHaveBeenInFiles && !isInFiles && predecessor.pods.length > 0)
    );
  };
  const broken = changes.filter((change) => breaksWorkingPath(change) && !isLeftOver(change)).map(({ path }) => path);
  const isFastRollback = spec.command === 'rollback' && spec.skipsAnalysis === true;
  for (const [, [path]] of Map.groupBy(broken, ({ fault }) => fault))
    if (path !== undefined)
      report('traffic-path-broken', {
        ...aboutBrokenPath(path, 'would fail'),
        ...(isFastRollback && { severity: 'warning' }),
      });

  // An outage that the release does not end must not stop a rollback or a hotfix, but neither may end green.
  const mustGoOn = spec.command === 'rollback' || spec.skipsAnalysis === true;
  const outage = canaries.length === 0 || mustGoOn ? listNamedOutages(after, objects, spec) : [];
  if (outage[0] !== undefined && broken.length === 0)
    report('stable-unreachable', {
      ...aboutBrokenPath(outage[0], 'would fail'),
      ...((mustGoOn || endsAtVerdict(spec)) && { severity: 'warning' }),
    });

  // A later step may create the backend of a new rule. If the app has no route, an old broken rule may be its own.
  const named = listNamedDeployments(spec);
  const hasRoute = after.some((path) => isRoutedPath(path) && named.some((name) => reachesDeployment(path, name)));
  const mayHaveLostRoute =
    mustGoOn && !hasRoute && outage.length === 0 && (spec.route?.kind ?? 'objects') === 'objects';
  for (const { path, predecessor } of changes) {
    if (path.fault === null || !isRoutedPath(path) || outage.includes(path) || broken.includes(path)) continue;
    if (predecessor === undefined || isPathWorking(predecessor) || mayHaveLostRoute)
      report('traffic-path-broken', { ...aboutBrokenPath(path, 'would fail'), severity: 'warning' });
  }

  const isAllowed = (path: TrafficPath, rule: RuleId): boolean =>
    [rule, aboutBrokenPath(path).allow].some((entry) => isListedInAllowInput(entry, spec.clusterOptions.allow));
  const failing = [
    ...broken.filter((path) => !isAllowed(path, 'traffic-path-broken')),
    ...outage.filter((path) => !broken.includes(path) && !isAllowed(path, 'stable-unreachable')),
  ];
  const changedKeys = new Set(plan.changes.map(({ ref }) => toRefKey(ref)));
  const mustWork = ({ path, predecessor }: PathChange): boolean => {
    if (!isPathWorking(path)) return failing.includes(path);
    if (named.some((name) => reachesDeployment(path, name))) return true;
    const keys = [
      toObjectKey(path.entry),
      toRefKey({ ...SERVICE, ...path.backend }),
      ...path.pods.map(({ owner }) => toObjectKey(owner)),
    ];
    return predecessor !== undefined && !hasOnlyUnreadyPods(predecessor) && keys.some((key) => changedKeys.has(key));
  };
  const checked = changes.filter(mustWork).map(({ path }) => path);
  const entries = new Map(checked.map((path) => [toObjectKey(path.entry), toEntryRef(path, live)]));
  const ignoredPaths = after
    .filter((path) => entries.has(toObjectKey(path.entry)) && !checked.includes(path))
    .map(toPathId)
    .filter((id) => !checked.some((path) => toPathId(path) === id));

  const outOfService = objects
    .filter((object) => isSameKind(object, DEPLOYMENT) && named.includes(object.metadata.name) && broken.length === 0)
    .flatMap((deployment) => {
      const why = describeEndOfService(deployment, today, after);
      return why === null ? [] : { deployment: deployment.metadata.name, why };
    });
  return ok({
    ...(entries.size > 0 && { trafficCheck: { entries: [...entries.values()], ignoredPaths } }),
    ...(outOfService.length > 0 && { outOfService }),
  });
};
