// Compares the traffic paths of today with those after the release.

import { isListedInAllowInput } from '../../../base/findings/allow.ts';
import type { RuleId } from '../../../base/findings/catalog/index.ts';
import type { ReportFinding } from '../../../base/findings/finding.ts';
import { parseDeployment } from '../../../base/kube/deployment.ts';
import { isSameKind, toObjectKey, toRefKey, withObjectsReplaced } from '../../../base/kube/identity.ts';
import { DEPLOYMENT, type KubeObject, SERVICE } from '../../../base/kube/objects.ts';
import { createObjectRef, type ObjectRef } from '../../../base/kube/refs.ts';
import { declaresContainerPort } from '../../../base/kube/service-ports.ts';
import { listNamedDeployments } from '../../../base/model/group.ts';
import { endsAtVerdict } from '../../../base/model/until-verdict.ts';
import type { PlannedWholeRelease } from '../../../base/model/whole-release.ts';
import { listRouteTypes } from '../../../base/traffic/backends.ts';
import { aboutBrokenPath, listNamedOutages } from '../../../base/traffic/outage.ts';
import {
  describeUnmentionedTargetPort,
  followTrafficPaths,
  hasOnlyUnreadyPods,
  hasUnmentionedTargetPort,
  isPathWorking,
  isRoutedPath,
  mentionsPort,
  reachesDeployment,
  type TrafficObjects,
  type TrafficPath,
  toPathId,
} from '../../../base/traffic/paths.ts';
import { ok, problem } from '../../../base/util/units.ts';
import { readTrafficObjects } from '../../../preflight/read-traffic.ts';
import { toApiErrorFinding } from '../../../preflight/rules/cluster/api-errors.ts';
import type { ResultOrFindings } from '../source/manifests.ts';
import { listObjectsAfterRelease } from './cluster-view.ts';
import type { PlanningContext } from './planning.ts';
import type { WholeReleasePlan } from './release-plan.ts';

type PlannedRelease = Pick<WholeReleasePlan, 'items' | 'hooks' | 'plan' | 'canaries'>;

const hasSameEntry = (a: TrafficPath, b: TrafficPath): boolean => toObjectKey(a.entry) === toObjectKey(b.entry);

const findSamePath = (paths: readonly TrafficPath[], path: TrafficPath): TrafficPath | undefined =>
  paths.find((other) => toPathId(other) === toPathId(path));

/** A new port number counts as a fault only if the pods still declare the old one, and no config mentions the new one. */
const withUnusedPortAsFault = (path: TrafficPath, today: TrafficPath | undefined, config: unknown): TrafficPath => {
  const { targetPort = '', pods } = path;
  const oldPort = today?.targetPort ?? targetPort;
  if (oldPort === targetPort || !hasUnmentionedTargetPort(path) || mentionsPort(config, targetPort)) return path;
  if (!pods.every(({ spec }) => declaresContainerPort(spec, oldPort))) return path;
  return { ...path, fault: describeUnmentionedTargetPort(path) };
};

/** True if the path works today, or if it takes the place of one that does. */
const replacesWorkingPath = (
  path: TrafficPath,
  today: readonly TrafficPath[],
  after: readonly TrafficPath[],
): boolean => {
  const same = findSamePath(today, path);
  if (same !== undefined) return isPathWorking(same);
  // A renamed route or Service is a new object, so it is compared with all of its kind.
  const isNewEntry = !today.some((other) => hasSameEntry(other, path));
  const countIntact = (paths: readonly TrafficPath[]): number =>
    paths
      .filter((other) => (isNewEntry ? isRoutedPath(other) === isRoutedPath(path) : hasSameEntry(other, path)))
      .filter(({ fault }) => fault === null).length;
  return countIntact(after) < countIntact(today);
};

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
  const after = followTrafficPaths(live, objects).map((path) =>
    withUnusedPortAsFault(path, findSamePath(today, path), config),
  );

  // A chart often keeps the Service of a component that is turned off.
  const losesItsWorkload = (path: TrafficPath): boolean =>
    !isRoutedPath(path) &&
    findSamePath(today, path)?.pods.every(({ owner }) => planned.get(toObjectKey(owner)) === null) === true;
  const broken = after.filter(
    (path) => path.fault !== null && replacesWorkingPath(path, today, after) && !losesItsWorkload(path),
  );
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

  // A later step may create the backend of a new rule.
  for (const path of after.filter((each) => each.fault !== null && isRoutedPath(each)))
    if (findSamePath(today, path) === undefined && !broken.includes(path) && !outage.includes(path))
      report('traffic-path-broken', { ...aboutBrokenPath(path, 'would fail'), severity: 'warning' });

  const isAllowed = (path: TrafficPath, rule: RuleId): boolean =>
    [rule, aboutBrokenPath(path).allow].some((entry) => isListedInAllowInput(entry, spec.clusterOptions.allow));
  const failing = [
    ...broken.filter((path) => !isAllowed(path, 'traffic-path-broken')),
    ...outage.filter((path) => !broken.includes(path) && !isAllowed(path, 'stable-unreachable')),
  ];
  const named = listNamedDeployments(spec);
  const changedKeys = new Set(plan.changes.map(({ ref }) => toRefKey(ref)));
  const mustWork = (path: TrafficPath): boolean => {
    if (!isPathWorking(path)) return failing.includes(path);
    if (named.some((name) => reachesDeployment(path, name))) return true;
    const keys = [
      toObjectKey(path.entry),
      toRefKey({ ...SERVICE, ...path.backend }),
      ...path.pods.map(({ owner }) => toObjectKey(owner)),
    ];
    const same = findSamePath(today, path) ?? today.find((other) => hasSameEntry(other, path));
    return same !== undefined && !hasOnlyUnreadyPods(same) && keys.some((key) => changedKeys.has(key));
  };
  const checked = after.filter(mustWork);
  const entries = new Map(checked.map((path) => [toObjectKey(path.entry), toEntryRef(path, live)]));
  const ignoredPaths = after
    .filter((path) => entries.has(toObjectKey(path.entry)) && !checked.includes(path))
    .map(toPathId);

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
