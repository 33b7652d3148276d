import type { KubeObject } from '../../../kube/objects/objects.ts';
import { namesService } from '../../../kube/objects/service-host.ts';
import type { StableService, TrafficRouter } from '../../../ports/traffic-router.ts';
import { isOfKind, type Unsplit } from '../kinds.ts';
import type { Dialect, DialectOf, Sides } from './dialect.ts';
import { ofRole } from './rules.ts';

/** As a route is read where nothing of a rollout is in it. */
export const sidesOf = ({ namespace, name, subsets }: StableService): Sides => ({
  namespace,
  service: name,
  canaryService: null,
  companions: [],
  ...(subsets && { subsets }),
});

/** The weights that a plan would be made of count here too; what cannot be split for its form leads to what it names. */
export const leadsBy = (
  dialect: Pick<Dialect, 'rules' | 'leads'>,
  object: KubeObject,
  service: StableService,
): boolean => {
  const sides = sidesOf(service);
  const rules = dialect.rules(object, sides);
  const isUsed = rules.ok && rules.value.some((rule) => ofRole(rule, 'stable').some(({ weight }) => weight > 0));
  const past = dialect.leads?.(object, sides) ?? null;
  return isUsed || (past ?? (!rules.ok && namesService(object, service)));
};

export const leadsToWith =
  (dialectOf: DialectOf, unsplit: readonly Unsplit[]): TrafficRouter['leadsTo'] =>
  (object, service) => {
    const other = unsplit.find(({ kind }) => isOfKind(object, kind));
    const dialect = dialectOf(object);
    if (other !== undefined) return other.leads(object, service);
    return dialect === null || dialect.isOf?.(object) === false ? null : leadsBy(dialect, object, service);
  };
