import type { FencingToken } from '../../../kube/objects/fencing-tokens.ts';
import { applied, type Operation } from '../../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../../kube/objects/objects.ts';
import type { BasisPoints } from '../../../util/units.ts';
import { type Dialect, limitsFor, type Route, type Sides } from './dialect.ts';
import { changeFor, forwardPatch } from './patch.ts';
import { recordOf } from './record.ts';
import { hasStable, ofRole } from './rules.ts';

/** Any: an entry's place does not depend on it. */
const SOME: BasisPoints = 100;

/**
 * The route as its first weight will leave it, where none stands in it before: whoever has to return the traffic later is
 * told how beforehand. As it is where the canary has an entry, or can have none.
 */
export const entered = (route: Route, dialect: Dialect, sides: Sides, holder: FencingToken): Route => {
  if (sides.canaryService === null || route.rules.some((rule) => ofRole(rule, 'canary').length > 0)) return route;
  const limits = limitsFor(dialect, route.object);
  const changes = route.rules.filter(hasStable).flatMap((rule) => {
    const change = changeFor(route, rule, recordOf(rule, limits), { dialect, sides, canary: SOME });
    return change.ok ? [change.value] : [];
  });
  const object: KubeObject = forwardPatch(route, dialect, sides, holder, changes).reduce(
    (now, { body }) => JSON.parse(JSON.stringify(applied(now, body as readonly Operation[]))),
    JSON.parse(JSON.stringify(route.object)),
  );
  const rules = dialect.rules(object, sides);
  return rules.ok ? { ...route, object, rules: rules.value } : route;
};
