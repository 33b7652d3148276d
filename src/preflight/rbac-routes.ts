import { groupOf, type Permission } from '../kube/objects/objects.ts';
import type { TrafficRouter } from '../ports/traffic-router.ts';

/** Nothing but finding routes needs a right to list that stands alone: see `permissions` of the port. */
const isForFinding = ({ verbs }: Permission): boolean => verbs.every((verb) => verb === 'list');

/**
 * Of a router's rights, those on the kinds that the rollout is about, by their words. `found`: whether the routes were
 * looked for; what was named has to be found by nobody.
 */
export const routePermissions = (
  { kinds, permissions }: TrafficRouter,
  words: readonly string[],
  found: boolean,
): readonly Permission[] =>
  permissions.filter((permission) => {
    const ofKinds = kinds.filter((kind) => kind.plural === permission.resource && groupOf(kind) === permission.group);
    if (ofKinds.length === 0) return true;
    const isChosen = ofKinds.some(({ aliases }) => aliases.some((alias) => words.includes(alias)));
    return isChosen && (found || !isForFinding(permission));
  });
