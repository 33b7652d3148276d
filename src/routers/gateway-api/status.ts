import { conditionOf } from '../../kube/objects/conditions.ts';
import { refText } from '../../kube/objects/objects.ts';
import type { Verification } from '../../rollout/model/traffic.ts';
import { canonical, type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { complaint, leastSure } from '../base/status.ts';
import type { Route } from '../base/weighted/dialect.ts';
import { profileOf, statusesOf } from './profiles.ts';

/** A parentRef with the API's defaults filled in: a status may name its parent more fully than the spec. */
const parentKey = (parent: Fields, namespace: string): string =>
  canonical([
    // Linkerd writes `core` where the spec may say ''.
    textOf(parent['group'])?.replace(/^core$/, '') ?? 'gateway.networking.k8s.io',
    textOf(parent['kind']) ?? 'Gateway',
    textOf(parent['namespace']) ?? namespace,
    parent['name'],
    parent['sectionName'] ?? null,
    parent['port'] ?? null,
  ]);

const parentText = (parent: Fields, namespace: string): string => {
  const section = textOf(parent['sectionName']);
  const name = `${textOf(parent['namespace']) ?? namespace}/${textOf(parent['name']) ?? '?'}`;
  return `${textOf(parent['kind']) ?? 'Gateway'} ${name}${section === null ? '' : ` (${section})`}`;
};

export interface Parent {
  readonly text: string;
  /** A Service in place of a gateway: the mesh of its callers splits. */
  readonly isMesh: boolean;
  /** One for each controller that has taken the route for this parent. */
  readonly statuses: readonly Fields[];
}

/** What the route's parents say of it; entries of parents that it does not name any more are left out. */
export const parentsOf = ({ object, ref }: Route): readonly Parent[] =>
  listOf(fieldsOf(object['spec'])['parentRefs'])
    .map(fieldsOf)
    .map((parent) => ({
      text: parentText(parent, ref.namespace),
      isMesh: parent['kind'] === 'Service',
      statuses: statusesOf(object).filter(
        ({ parentRef }) => parentKey(fieldsOf(parentRef), ref.namespace) === parentKey(parent, ref.namespace),
      ),
    }));

/** Not every implementation sets `observedGeneration`: an absent one says nothing, a smaller one is about an older spec. */
const isOld = (condition: Fields, generation: number): boolean => {
  const observed = condition['observedGeneration'];
  return typeof observed === 'number' && observed > 0 && observed < generation;
};

/** The controller says of itself that it has worked on this very spec. */
const isTaken = (condition: Fields, generation: number): boolean => {
  const observed = condition['observedGeneration'];
  return typeof observed === 'number' && observed >= generation && observed > 0;
};

const verdictOf = (route: Route, parent: string, status: Fields): Verification | null => {
  const generation = route.object.metadata.generation ?? 0;
  const accepted = conditionOf(status, 'Accepted');
  const resolved = conditionOf(status, 'ResolvedRefs');
  const partial = conditionOf(status, 'PartiallyInvalid');
  const pending = (waitingFor: string) => ({ kind: 'pending', waitingFor }) as const;
  if (accepted === null || isOld(accepted, generation)) return pending(`${parent} to accept ${refText(route.ref)}`);
  if (accepted['status'] === 'False')
    return {
      kind: 'refused',
      code: 'route-not-accepted',
      reason: `${parent} does not accept ${refText(route.ref)}: ${complaint(accepted)}`,
    };
  if (accepted['status'] !== 'True') return pending(`${parent} to accept ${refText(route.ref)}`);
  if (resolved === null || isOld(resolved, generation) || resolved['status'] !== 'True') {
    const why = resolved === null || resolved['status'] === 'True' ? '' : ` (${complaint(resolved)})`;
    const missing = pending(`${parent} to find the backends of ${refText(route.ref)}${why}`);
    const taken = resolved?.['status'] === 'False' && isTaken(resolved, generation) && isTaken(accepted, generation);
    return taken ? { ...missing, taken } : missing;
  }
  if (partial?.['status'] === 'True')
    return pending(`${parent} to take all rules of ${refText(route.ref)} (${complaint(partial)})`);
  return appliedVerdict(route, parent, status, accepted);
};

/** What an accepted route proves, by its implementation. null: the rung of the router. */
const appliedVerdict = (route: Route, parent: string, status: Fields, accepted: Fields): Verification | null => {
  const generation = route.object.metadata.generation ?? 0;
  const { accepted: rung, applied } = profileOf(status['controllerName']);
  const reported = applied.map((type) => conditionOf(status, type)).filter((one) => one !== null);
  const missing = reported.find((condition) => condition['status'] !== 'True' || isOld(condition, generation));
  if (missing !== undefined)
    return { kind: 'pending', waitingFor: `${parent} to apply ${refText(route.ref)} (${complaint(missing)})` };
  const isProven = rung === 'V1' && isTaken(accepted, generation) && reported.length === applied.length;
  return isProven ? null : { kind: 'reached', rung: 'V0' };
};

/** Whether every parent has accepted the route as it is now. null: all have, and say so of this generation. */
export const acceptance = (route: Route): Verification | null => {
  const parents = parentsOf(route);
  const verdicts = parents.flatMap(({ text, statuses }) =>
    statuses.length === 0
      ? [{ kind: 'pending', waitingFor: `a status of ${refText(route.ref)} from ${text}` } as const]
      : statuses.flatMap((status) => verdictOf(route, text, status) ?? []),
  );
  return leastSure(verdicts) ?? null;
};
