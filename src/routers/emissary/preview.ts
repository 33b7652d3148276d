import { copiedLabels } from '../../kube/objects/tracking.ts';
import { cookiePattern } from '../../rollout/model/cohort-text.ts';
import type { Cohort } from '../../rollout/model/traffic.ts';
import { countOf, type Fields, fieldsOf, textOf } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import type { PreviewRoute } from '../base/preview/dialect.ts';
import { publicAddress } from '../base/preview/dialect.ts';
import { copyOf } from '../base/weighted/entries.ts';
import { addressFor, addressOf, specOf } from './mapping.ts';

/** An expression has to match the whole value: Envoy's safe_regex. */
const withCondition = (spec: Fields, cohort: Cohort): Fields => {
  const [member, name, value] =
    cohort.kind === 'header'
      ? ['headers', cohort.name, cohort.value]
      : ['regex_headers', 'Cookie', cookiePattern(cohort)];
  return { ...spec, [member]: { ...fieldsOf(spec[member]), [name]: value } };
};

const alreadyMatches = ({ headers, regex_headers }: Fields, name: string): boolean =>
  [headers, regex_headers]
    .flatMap((all) => Object.keys(fieldsOf(all)))
    .some((header) => header.toLowerCase() === name.toLowerCase());

const lengthOf = (conditions: unknown, isPattern = false): number =>
  Object.entries(fieldsOf(conditions)).reduce(
    (sum, [name, value]) => sum + name.length + (textOf(value) ?? '*').length + (isPattern ? 1 : 0),
    0,
  );

const hostOf = ({ hostname, host }: Fields): string => textOf(hostname) ?? textOf(host) ?? '';

/**
 * Of Mappings with one prefix, that with the longest texts in its headers comes first, and then that with the longest query
 * parameters; host and method are headers too. https://github.com/emissary-ingress/emissary at v4.1.0
 * (ir/irhttpmapping.py, _route_weight)
 */
const rankOf = (spec: Fields): readonly [headers: number, parameters: number] => {
  const [host, method] = [hostOf(spec), textOf(spec['method'])];
  const exact = {
    ...(host === '' ? {} : { ':authority': host }),
    ...(method === null ? {} : { ':method': method }),
    ...fieldsOf(spec['headers']),
  };
  return [
    lengthOf(exact) + lengthOf(spec['regex_headers'], true),
    lengthOf(spec['query_parameters']) + lengthOf(spec['regex_query_parameters'], true),
  ];
};

const isBefore = (one: Fields, other: Fields): boolean => {
  const [a, b] = [rankOf(one), rankOf(other)];
  return a[0] > b[0] || (a[0] === b[0] && a[1] > b[1]);
};

const mayShareHost = (one: Fields, other: Fields): boolean => {
  const hosts = [hostOf(one), hostOf(other)];
  return hosts[0] === hosts[1] || hosts.some((host) => host === '' || host.includes('*'));
};

/** https://www.getambassador.io/docs/emissary/latest/topics/using/headers/headers */
export const previewRoute: PreviewRoute = {
  isOf: ({ kind }) => kind === 'Mapping',
  copy: (object, _service, cohort) => {
    const { weight: _weight, stats_name, ...spec } = specOf(object);
    const header = cohort.kind === 'header' ? cohort.name : 'Cookie';
    if (alreadyMatches(spec, header)) return problem(`it asks for the header ${header} already`);
    // Two clusters of one name would be counted as one.
    const stats = typeof stats_name === 'string' ? { stats_name: `${stats_name}_preview` } : {};
    const copy = copyOf({ ...withCondition(spec, cohort), ...stats });
    return ok({ labels: copiedLabels(object), fields: { spec: copy } });
  },
  address: (object) => {
    const spec = specOf(object);
    const isPattern = [spec['host_regex'], spec['prefix_regex']].includes(true);
    return isPattern ? null : publicAddress(hostOf(spec), spec['prefix']);
  },
  /** A Mapping that asks for something else than ours would lose the requests that have both. */
  cannot: ({ object, siblings }, cohort) => {
    const spec = specOf(object);
    const copy = withCondition(spec, cohort);
    const rival = siblings.find((one) => {
      const other = specOf(one);
      return (
        other['prefix'] === spec['prefix'] &&
        (countOf(other['precedence']) ?? 0) === (countOf(spec['precedence']) ?? 0) &&
        other['shadow'] !== true &&
        mayShareHost(spec, other) &&
        isBefore(other, spec) &&
        !isBefore(other, copy)
      );
    });
    return rival === undefined
      ? null
      : `Mapping ${rival.metadata.name} has the same prefix and conditions of its own, and would lose the requests that meet both`;
  },
  names: (copy) => {
    const address = addressOf(specOf(copy));
    return address === null
      ? []
      : [['/spec/service', address.host.split('.')[0] ?? '', (service) => addressFor(address, service)]];
  },
  status: ({ object }) => {
    const { state, reason } = fieldsOf(object['status']);
    return state === 'Inactive'
      ? { kind: 'refused', code: 'route-not-accepted', reason: `Emissary refuses the preview: ${textOf(reason) ?? ''}` }
      : null;
  },
};
