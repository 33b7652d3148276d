import type { Finding } from '../../../findings/finding.ts';
import { type ObjectCache, refText } from '../../../kube/objects/objects.ts';
import type { Target } from '../../../rollout/model/plan.ts';
import type { Json } from '../../../util/units.ts';
import { isClaimed, leadsElsewhere, objectFindings, routeFinding } from '../findings.ts';
import { addedPlaces, mainOf, named, type Pair, pairsIn } from './copies.ts';
import type { Named, SiblingDialect } from './dialect.ts';

/** What would have refused the start and came since: the rollout lives with it, and whoever caused it is reported. */
export const cameLater = (findings: readonly Finding[]): readonly Finding[] =>
  findings.map((one) => ({ ...one, rule: 'route-changed', severity: 'warning', code: 'route-changed' }));

const startFindings = (
  pair: Pair & { readonly main: NonNullable<Pair['main']> },
  target: Named,
  dialect: SiblingDialect,
): readonly Finding[] => {
  const places = dialect.places(pair.main, target.namespace, target.service);
  if (!places.ok) return [routeFinding('route-unreadable', pair, `: ${places.problem}`)];
  return places.value.length > 0 ? [] : [leadsElsewhere(pair, target.service, dialect.backends(pair.main))];
};

const laterFindings = (
  pair: Pair,
  target: Named,
  dialect: SiblingDialect,
  original: Json | undefined,
): readonly Finding[] =>
  (original === undefined ? [] : addedPlaces(pair, target, dialect, original)).map(({ text }) =>
    routeFinding(
      'route-changed',
      pair,
      `: ${text} was added during the rollout and is not in ${refText(pair.madeRef)}; its traffic may stay with stable`,
    ),
  );

/** Whether every route of the target can be worked with. */
export const checkPairs = (
  cache: ObjectCache,
  target: Target,
  dialect: SiblingDialect,
  original: Json | undefined,
): readonly Finding[] => {
  const known = named(target);
  if (known === null)
    return target.routes.map((ref) =>
      routeFinding('route-needs-service', { ref }, ' needs a Service that selects the stable pods'),
    );
  return pairsIn(cache, target, dialect).flatMap((pair) => {
    const { ref, main } = pair;
    if (main === null) return [routeFinding('route-missing', pair, ' does not exist')];
    const claimed = isClaimed({ object: main }, target);
    return [
      ...objectFindings({ ref, object: main }),
      ...dialect.check(mainOf(cache, ref, main), known, claimed),
      ...(claimed ? laterFindings(pair, known, dialect, original) : startFindings({ ...pair, main }, known, dialect)),
    ];
  });
};
