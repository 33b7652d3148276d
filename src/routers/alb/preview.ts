import { fitName } from '../../kube/objects/fencing-tokens.ts';
import { addAt, annotationPath, removeAt, testOf } from '../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import type { Cohort } from '../../rollout/model/traffic.ts';
import { type Fields, fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';
import { type Json, ok, problem, type Result } from '../../util/units.ts';
import { type PathEntry, pathsOf } from '../base/ingress.ts';
import { type PreviewRule, type PreviewRules, previewSides, publicAddress } from '../base/preview/dialect.ts';
import { decodedFrom, listFrom } from '../base/weighted/annotation.ts';
import { copyOf } from '../base/weighted/entries.ts';
import { ACTIONS, actionNames, actionRule, memberOf, PREFIX, PREVIEW, type Use, usesOf } from './actions.ts';

/**
 * Texts that a rule may compare a request with, and signs `*` and `?` in them. One more, and the controller changes nothing for
 * the whole load balancer. https://docs.aws.amazon.com/elasticloadbalancing/latest/application/load-balancer-limits.html
 */
const LIMIT = 5;

/** As the controller makes them of a path (model_build_listener_rules.go, buildPathPatterns). */
const patternsOf = ({ path: text = '', pathType }: PathEntry['fields']): readonly string[] => {
  if (text === '') return [];
  if (pathType !== 'Prefix') return [text];
  const bare = text.replace(/\/$/, '');
  return bare === '' ? ['/*'] : [bare, `${bare}/*`];
};

const textsIn = (condition: Fields): readonly string[] =>
  Object.values(condition)
    .filter(isFields)
    .flatMap((config) => Object.values(config))
    .flatMap(listOf)
    .map((value) => textOf(value) ?? JSON.stringify(fieldsOf(value)));

/** The larger of the two counts for one rule. */
const evaluationsOf = ({ host, fields }: PathEntry, conditions: readonly Fields[]): number => {
  const texts = [...(host ? [host] : []), ...patternsOf(fields), ...conditions.flatMap(textsIn)];
  return Math.max(texts.length, texts.join('').replace(/[^*?]/g, '').length);
};

const CONDITIONS = `${PREFIX}conditions.`;
const TRANSFORMS = `${PREFIX}transforms.`;

/** With the longest word before it, the name of an annotation has 63 characters at most. */
const NAME_LIMIT = 48;

const baseOf = (service: string): string => fitName(`${PREVIEW}${service}`, NAME_LIMIT);
const isOf = (name: string, service: string): boolean =>
  name.startsWith(`${baseOf(service)}-`) && /^\d+$/.test(name.slice(baseOf(service).length + 1));

/**
 * What the header has to be; `*` is any text. A cookie stands alone or first, or after others. A condition takes three texts, so
 * that there are two.
 */
const headersFor = ({ kind, name, value }: Cohort): readonly Fields[] => {
  const [header, texts] =
    kind === 'header'
      ? [name, [[value]]]
      : [
          'Cookie',
          [
            [`${name}=${value}`, `${name}=${value};*`],
            [`*; ${name}=${value}`, `*; ${name}=${value};*`],
          ],
        ];
  return texts.map((values) => ({ field: 'http-header', httpHeaderConfig: { httpHeaderName: header, values } }));
};

const conditionsOf = (object: KubeObject, name: string): readonly Fields[] | null =>
  listFrom(object, `${CONDITIONS}${name}`)?.map(fieldsOf) ?? null;

const alreadyMatches = (conditions: readonly Fields[], header: string): boolean =>
  conditions.some((condition) => {
    const name = textOf(memberOf(fieldsOf(memberOf(condition, 'httpHeaderConfig')), 'httpHeaderName'));
    return name?.toLowerCase() === header.toLowerCase();
  });

const actionTo = (serviceName: string, servicePort: unknown): string =>
  JSON.stringify({ type: 'forward', forwardConfig: { targetGroups: [{ serviceName, servicePort, weight: 1 }] } });

/** Stable's port in the action; null: the action sends it nothing. */
const portOf = (object: KubeObject, name: string, service: string): unknown => {
  const rule = actionRule(object, name, 0, previewSides(object, service, ''));
  const entry = rule.ok ? rule.value?.backends.find(({ role, weight }) => role === 'stable' && weight > 0) : undefined;
  return entry === undefined ? null : (memberOf(entry.fields, 'servicePort') ?? null);
};

interface Found {
  readonly use: Use;
  readonly path: PathEntry;
  readonly port: unknown;
  readonly conditions: readonly Fields[];
}

/** Where stable gets requests by an action. The problem: one of these places can have no condition more. */
const placesIn = (object: KubeObject, service: string, cohort: Cohort): Result<readonly Found[], string> => {
  const found: Found[] = [];
  for (const use of usesOf(object)) {
    const port = use.isAction ? portOf(object, use.service, service) : null;
    if (port === null) continue;
    const { path } = use;
    const conditions = conditionsOf(object, use.service);
    if (path === undefined) return problem(`${use.text} can have no conditions: write it as a path`);
    if (conditions === null) return problem(`the annotation ${CONDITIONS}${use.service} is no list`);
    const [header] = headersFor(cohort);
    const name = String(fieldsOf(header?.['httpHeaderConfig'])['httpHeaderName']);
    if (alreadyMatches(conditions, name)) return problem(`${use.text} asks for the header ${name} already`);
    const all = headersFor(cohort).map((one) => evaluationsOf(path, [...conditions, one]));
    if (all.some((count) => count > LIMIT))
      return problem(`${use.text} has so many conditions that AWS would refuse one more, and all further changes`);
    found.push({ use, path, port, conditions });
  }
  return found.length === 0 ? problem(`no action leads to Service ${service}`) : ok(found);
};

const annotationsFor = (object: KubeObject, found: Found, name: string, to: string, header: Fields) => {
  const transforms = object.metadata.annotations?.[`${TRANSFORMS}${found.use.service}`];
  return [
    addAt(annotationPath(`${ACTIONS}${name}`), actionTo(to, found.port)),
    addAt(annotationPath(`${CONDITIONS}${name}`), JSON.stringify([...found.conditions, header])),
    ...(transforms === undefined ? [] : [addAt(annotationPath(`${TRANSFORMS}${name}`), transforms)]),
  ];
};

const pathFor = (path: Fields, name: string): Json =>
  copyOf({ ...path, backend: { service: { name, port: { name: 'use-annotation' } } } });

/** The paths of ours, from the last on. */
const pathsRule = (object: KubeObject, service: string): readonly PreviewRule[] => {
  const all = pathsOf(object).filter((path) => isOf(path.service ?? '', service));
  if (all.length === 0) return [];
  const identity = all.map((path) => testOf(`${path.at}/backend/service/name`, path.service ?? ''));
  return [{ service: null, identity, point: () => [], remove: [...all].reverse().map(({ at }) => removeAt(at)) }];
};

/**
 * Paths of one type and length stay in their order, and each is a rule of the load balancer, of which the first that matches
 * counts: https://github.com/kubernetes-sigs/aws-load-balancer-controller at v3.5.0
 * (pkg/ingress/model_build_listener_rules.go, sortIngressPaths). An Ingress of its own would have to be of the same group, and
 * come before all others in it.
 */
export const previewRules: PreviewRules = {
  open: (object, service, to, cohort) => {
    const found = placesIn(object, service, cohort);
    if (!found.ok) return found;
    const headers = headersFor(cohort);
    const names = [...new Set(found.value.map(({ use }) => use.service))];
    const nameOf = ({ use }: Found, half: number): string =>
      `${baseOf(service)}-${names.indexOf(use.service) * headers.length + half}`;
    const annotations = found.value.flatMap((one) =>
      headers.flatMap((header, half) => annotationsFor(object, one, nameOf(one, half), to, header)),
    );
    // From the last on, so that no index moves before it is used.
    const paths = [...found.value]
      .reverse()
      .flatMap((one) =>
        headers.map((_header, half) => addAt(one.path.at, pathFor(one.path.fields, nameOf(one, half)))),
      );
    return ok([...annotations, ...paths]);
  },
  address: (object, service) => {
    const use = usesOf(object).find((one) => one.isAction && portOf(object, one.service, service) !== null);
    return use?.path === undefined ? null : publicAddress(use.path.host, use.path.fields.path);
  },
  rules: (object, service) => {
    const keys = Object.keys(object.metadata.annotations ?? {});
    const actions = keys.filter((key) => key.startsWith(ACTIONS) && isOf(key.slice(ACTIONS.length), service));
    return [
      ...pathsRule(object, service),
      ...actions.map((key): PreviewRule => {
        const name = key.slice(ACTIONS.length);
        const config = fieldsOf(decodedFrom(object, key)?.['forwardConfig']);
        const entry = listOf(config['targetGroups'])
          .map(fieldsOf)
          .find(({ weight }) => weight !== 0);
        const own = [ACTIONS, CONDITIONS, TRANSFORMS].map((prefix) => `${prefix}${name}`);
        // Without its conditions the path would take everybody: it can only be closed then.
        const isBound = keys.includes(`${CONDITIONS}${name}`);
        return {
          service: isBound ? (textOf(entry?.['serviceName']) ?? '') : '',
          identity: [],
          point: (to) =>
            isBound || to === service ? [addAt(annotationPath(key), actionTo(to, entry?.['servicePort']))] : [],
          remove: own.filter((one) => keys.includes(one)).map((one) => removeAt(annotationPath(one))),
        };
      }),
    ];
  },
  fields: (object, service) => {
    const names = actionNames(object).filter((name) => portOf(object, name, service) !== null);
    return [
      'spec.rules[].http.paths[]',
      ...names.map((_name, index) => `metadata.annotations[${ACTIONS}${baseOf(service)}-${index}]`),
    ];
  },
};
