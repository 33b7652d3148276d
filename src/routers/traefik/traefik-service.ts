import type { TrafficRouter } from '../../ports/traffic-router.ts';
import { fieldsOf, isFields, listOf } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import type { Dialect } from '../base/weighted/dialect.ts';
import { readEntries } from '../base/weighted/entries.ts';
import { checkTraefikService } from './check.ts';
import { describe, kindOf, leadsIn, NO_LIST, shared } from './services.ts';

/** What a TraefikService is in place of a weighted one, with what helps. */
const OTHER_FORMS: Readonly<Record<string, string>> = {
  mirroring:
    'spec.mirroring copies requests and splits none: let its `name` be a weighted TraefikService (`kind: TraefikService`) that leads to the Service, and name that',
  highestRandomWeight:
    'spec.highestRandomWeight sends each client to one service: use spec.weighted for what is released',
  failover:
    'spec.failover splits nothing: let its `service` be a weighted TraefikService (`kind: TraefikService`) that leads to the Service, and name that',
};

/** For whoever looks for a route, and finds none but this. */
export const otherForm: NonNullable<TrafficRouter['others']> = ({ kind, spec }) => {
  const [, wayOut] = Object.entries(OTHER_FORMS).find(([name]) => fieldsOf(spec)[name] !== undefined) ?? [];
  return kind === 'TraefikService' && wayOut !== undefined ? { whose: 'names it, but has no weights', wayOut } : null;
};

const rules: Dialect['rules'] = (object, sides) => {
  const spec = fieldsOf(object['spec']);
  const { weighted } = spec;
  if (!isFields(weighted)) {
    const form = Object.keys(OTHER_FORMS).find((name) => spec[name] !== undefined);
    return problem(form === undefined ? 'spec.weighted is not there' : (OTHER_FORMS[form] ?? form));
  }
  const backends = readEntries(weighted['services'] ?? [], '/spec/weighted/services', describe(object, sides));
  const text = 'spec.weighted.services';
  return backends === null
    ? problem(`${text} ${NO_LIST}`)
    : ok([{ index: 0, text, signature: 'weighted', backends, form: null }]);
};

/** Whatever form it has: what copies of requests go to (`mirroring.mirrors`) answers nobody. */
export const leadsByService: NonNullable<Dialect['leads']> = (object, sides) => {
  const { weighted, highestRandomWeight, mirroring, failover } = fieldsOf(object['spec']);
  const { service, fallback } = fieldsOf(failover);
  const lists = [weighted, highestRandomWeight].flatMap((form) => listOf(fieldsOf(form)['services']));
  return leadsIn([...lists, mirroring, service, fallback], object, sides);
};

export const traefikService: Dialect = {
  ...shared,
  kind: kindOf('TraefikService', 'traefikservices'),
  rules,
  leads: leadsByService,
  check: checkTraefikService,
};
