import { addAt, removeAt, testOf } from '../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { hostForService, serviceOfHost } from '../../kube/objects/service-host.ts';
import { cookiePattern } from '../../rollout/model/cohort-text.ts';
import type { Cohort } from '../../rollout/model/traffic.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import type { PreviewRules } from '../base/preview/dialect.ts';
import { copyOf } from '../base/weighted/entries.ts';
import { destinationOf } from './destinations.ts';

/** Of the names of our rules: the Service follows, for routes that several rollouts share. */
const NAME = 'canary-rollout-preview-';

export const isPreviewRule = (rule: unknown): boolean => textOf(fieldsOf(rule)['name'])?.startsWith(NAME) === true;

export const httpOf = (object: KubeObject): readonly Fields[] => listOf(fieldsOf(object['spec'])['http']).map(fieldsOf);

/** Headers are named in lower case: https://istio.io/latest/docs/reference/config/networking/virtual-service/#HTTPMatchRequest */
const conditionOf = (cohort: Cohort): readonly [name: string, match: Fields] =>
  cohort.kind === 'header'
    ? [cohort.name.toLowerCase(), { exact: cohort.value }]
    : ['cookie', { regex: cookiePattern(cohort) }];

/** A weight of 0 counts as everything where the destination is alone. */
export const stableIn = (rule: Fields, namespace: string, service: string): Fields | null => {
  const route = listOf(rule['route']).map(fieldsOf);
  const isStable = (entry: Fields): boolean => {
    const { host } = destinationOf(entry) ?? {};
    const found = host === undefined ? null : serviceOfHost(host, namespace);
    return found?.name === service && found.namespace === namespace;
  };
  return route.find((entry) => isStable(entry) && (route.length === 1 || Number(entry['weight'] ?? 0) > 0)) ?? null;
};

const ruleFor = (
  rule: Fields,
  entry: Fields,
  names: { readonly service: string; readonly to: string },
  cohort: Cohort,
): Fields => {
  const [name, match] = conditionOf(cohort);
  const matches = listOf(rule['match']).map(fieldsOf);
  const { weight: _weight, destination, ...rest } = entry;
  const mirrors = listOf(rule['mirrors']).filter((one) => fieldsOf(fieldsOf(one)['percentage'])['value'] !== 0);
  // Subsets are those of stable's host.
  const { subset: _subset, ...where } = fieldsOf(destination);
  const { mirrors: _mirrors, ...others } = rule;
  return {
    ...others,
    // Those of the rollout copy nothing yet, and never what testers send.
    ...(mirrors.length === 0 ? {} : { mirrors }),
    name: `${NAME}${names.service}`,
    match: (matches.length === 0 ? [{}] : matches).map((one) => ({
      ...one,
      headers: { ...fieldsOf(one['headers']), [name]: match },
    })),
    route: [{ ...rest, destination: { ...where, host: hostForService(textOf(where['host']) ?? '', names.to) } }],
  };
};

/** For its presence or its absence: a copy with our condition too would match nothing. */
const alreadyMatches = (rule: Fields, name: string): boolean =>
  listOf(rule['match'])
    .map(fieldsOf)
    .flatMap(({ headers, withoutHeaders }) => Object.keys({ ...fieldsOf(headers), ...fieldsOf(withoutHeaders) }))
    .some((header) => header.toLowerCase() === name);

/** The first rule that matches is used, so that ours stand before those that they are copies of. */
export const previewRules: PreviewRules = {
  open: (object, service, to, cohort) => {
    const namespace = object.metadata.namespace ?? '';
    const [name] = conditionOf(cohort);
    const found = httpOf(object).flatMap((rule, index) => {
      const entry = isPreviewRule(rule) ? null : stableIn(rule, namespace, service);
      return entry === null ? [] : [{ rule, index, entry }];
    });
    if (found.length === 0) return problem(`no rule of spec.http leads to Service ${service}`);
    if (found.some(({ rule }) => alreadyMatches(rule, name)))
      return problem(`its rules ask for the header ${name} already`);
    // From the last on, so that no index moves before it is used.
    return ok(
      [...found]
        .reverse()
        .map(({ rule, index, entry }) =>
          addAt(`/spec/http/${index}`, copyOf(ruleFor(rule, entry, { service, to }, cohort))),
        ),
    );
  },
  address: (object, service) => {
    const host = textOf(listOf(fieldsOf(object['spec'])['hosts'])[0]);
    const rule = httpOf(object).find((one) => stableIn(one, object.metadata.namespace ?? '', service) !== null);
    const uri = fieldsOf(fieldsOf(listOf(rule?.['match'])[0])['uri']);
    return host === null || host.startsWith('*')
      ? null
      : `${host}${textOf(uri['prefix']) ?? textOf(uri['exact']) ?? '/'}`;
  },
  rules: (object, service) =>
    httpOf(object).flatMap((rule, index) => {
      if (textOf(rule['name']) !== `${NAME}${service}`) return [];
      const at = `/spec/http/${index}`;
      const { host = '' } = destinationOf(listOf(rule['route'])[0]) ?? {};
      return [
        {
          service: host.split('.')[0] ?? '',
          identity: [testOf(`${at}/name`, `${NAME}${service}`)],
          point: (to) => [addAt(`${at}/route/0/destination/host`, hostForService(host, to))],
          remove: [removeAt(at)],
        },
      ];
    }),
  fields: (_object, service) => [`spec.http[${NAME}${service}]`],
};
