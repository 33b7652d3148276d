import { addAt, type Operation } from '../../kube/objects/json-patch.ts';
import type { Json } from '../../util/units.ts';
import type { Backend } from '../base/weighted/dialect.ts';

/**
 * Puts a value at the begin of the list that an entry is in. Skipper gives a route more predicates the more backends come after
 * it, and where several routes have the path of a request, the one with most gets it: so only the canary's may have new ones.
 * https://github.com/zalando/skipper at v0.27.65: dataclients/kubernetes/traffic.go (trafficPredicateCalculator),
 * routing/matcher.go (leafWeight)
 */
export const addFirst = ({ at }: Pick<Backend, 'at'>, value: Json): Operation =>
  addAt(`${at.slice(0, at.lastIndexOf('/'))}/0`, value);
