import type { Finding } from '../../findings/finding.ts';
import { fitName } from '../../kube/objects/fencing-tokens.ts';
import { addAt, annotationPath, type Operation, removeAt, testOf } from '../../kube/objects/json-patch.ts';
import {
  type KubeObject,
  type ObjectCache,
  objectIn,
  objectRef,
  refKey,
  refText,
  SERVICE,
} from '../../kube/objects/objects.ts';
import type { TrafficRouter } from '../../ports/traffic-router.ts';
import type { Target } from '../../rollout/model/plan.ts';
import type { Cohort } from '../../rollout/model/traffic.ts';
import { type Fields, fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';
import { type Json, ok, problem, type Result } from '../../util/units.ts';
import { isClaimed } from '../base/findings.ts';
import { hasClass, ingressKind, type PathEntry, pathsOf } from '../base/ingress.ts';
import { existingRoutes } from '../base/kinds.ts';
import { type PreviewRule, type PreviewRules, previewSides, publicAddress } from '../base/preview/dialect.ts';
import { withPreviewRules } from '../base/preview/inline-rules.ts';
import { DECODED, decodedFrom, encodeAnnotation, listFrom, textBack, weightBack } from '../base/weighted/annotation.ts';
import type { Dialect, Route, Rule, Sides } from '../base/weighted/dialect.ts';
import { addAfter, copyOf, removeEntry } from '../base/weighted/entries.ts';
import { weightedRouter } from '../base/weighted/router.ts';
import {
  ACTIONS,
  actionNames,
  actionRule,
  formOf,
  memberOf,
  PREFIX,
  PREVIEW,
  pointerOf,
  spellingOf,
  type Use,
  usesOf,
} from './actions.ts';
import { checkActions, losingAuth, portFindings, singleGroupFindings, targetTypeFindings } from './check.ts';
import { carriedBy, carry, removeCarried } from './service-annotations.ts';

/**
 * Texts that a rule may compare a request with, and signs `*` and `?` in them. One more, and the controller changes nothing for
 * the whole load balancer. https://docs.aws.amazon.com/elasticloadbalancing/latest/application/load-balancer-limits.html
 */
const LIMIT = 5;

/** The patterns that the controller derives from a path (model_build_listener_rules.go, buildPathPatterns). */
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
const isPreviewOf = (name: string, service: string): boolean =>
  name.startsWith(`${baseOf(service)}-`) && /^\d+$/.test(name.slice(baseOf(service).length + 1));

/**
 * Header value patterns; `*` is a wildcard. A cookie can be alone, first or after others. A condition allows three
 * values, so two are needed.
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

/** The paths whose action forwards to stable. Fails if one of them has no room for another condition. */
const placesIn = (object: KubeObject, service: string, cohort: Cohort): Result<readonly Found[], string> => {
  const found: Found[] = [];
  for (const use of usesOf(object)) {
    const port = use.isAction ? portOf(object, use.service, service) : null;
    if (port === null) continue;
    const { path } = use;
    const conditions = conditionsOf(object, use.service);
    if (path === undefined) return problem(`${use.text} cannot have conditions. Use a path instead`);
    if (conditions === null) return problem(`the annotation ${CONDITIONS}${use.service} is not a list`);
    const [header] = headersFor(cohort);
    const name = String(fieldsOf(header?.['httpHeaderConfig'])['httpHeaderName']);
    if (alreadyMatches(conditions, name)) return problem(`${use.text} already matches on the header ${name}`);
    const all = headersFor(cohort).map((one) => evaluationsOf(path, [...conditions, one]));
    if (all.some((count) => count > LIMIT))
      return problem(`${use.text} is at the AWS limit for conditions. One more would block all further changes`);
    found.push({ use, path, port, conditions });
  }
  return found.length === 0 ? problem(`no action forwards to Service ${service}`) : ok(found);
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
  const all = pathsOf(object).filter((path) => isPreviewOf(path.service ?? '', service));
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
const previewRules: PreviewRules = {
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
    const actions = keys.filter((key) => key.startsWith(ACTIONS) && isPreviewOf(key.slice(ACTIONS.length), service));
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

/** A path that leads to stable without an action: there is no place for a weight, and `check` refuses it. */
const pathRule = ({ text, signature, service }: Use, index: number): Rule => ({
  index,
  text,
  signature,
  backends: [
    {
      role: 'stable',
      name: service,
      at: `${DECODED}/path`,
      weightAt: `${DECODED}/path`,
      weight: 1,
      written: null,
      key: text,
      pair: 'path',
      identity: [],
      fields: {},
    },
  ],
  form: null,
});

const rules = (object: KubeObject, sides: Sides): Result<readonly Rule[], string> => {
  const found: Rule[] = [];
  const uses = usesOf(object);
  for (const name of actionNames(object)) {
    const rule = actionRule(object, name, found.length, sides);
    if (!rule.ok) return rule;
    if (rule.value !== null) found.push(rule.value);
  }
  const inNamespace = (object.metadata.namespace ?? sides.namespace) === sides.namespace;
  const direct = uses.filter(({ isAction, service }) => !isAction && inNamespace && service === sides.service);
  return ok([...found, ...direct.map((use, index) => pathRule(use, found.length + index))]);
};

const isOf = (object: KubeObject): boolean =>
  hasClass(object, 'alb') || Object.keys(object.metadata.annotations ?? {}).some((key) => key.startsWith(ACTIONS));

/** The text as it was, if the annotation is what it was but for the canary's entries and the weights. */
const close: NonNullable<Dialect['close']> = (rule, record, object) => {
  const now = formOf(rule.form);
  const before = formOf(record.form);
  if (now === null || before?.key !== now.key) return null;
  const stables = rule.backends.filter(({ role }) => role === 'stable');
  const weights = rule.backends.flatMap((backend) => {
    const known =
      backend.role === 'stable'
        ? record.stable[stables.indexOf(backend)]
        : record.foreign.find(({ key }) => key === backend.key);
    return known === undefined ? [] : weightBack(backend, known);
  });
  const canaries = rule.backends.filter(({ role }) => role === 'canary');
  const changes = [...weights, ...[...canaries].reverse().map(({ at }) => removeAt(at))];
  return textBack(object, { key: now.key, root: pointerOf(now.key), before: before.text }, changes);
};

/** Each action is the text of an annotation of its own. */
const encode = (
  { object, rules: all }: Route,
  operations: readonly Operation[],
  exact: boolean,
): readonly Operation[] => {
  const outside = operations.filter(({ path }) => !path.startsWith(`${DECODED}/`));
  const written = all.flatMap(({ form }) => {
    const key = formOf(form)?.key;
    if (key === undefined) return [];
    const at = `${pointerOf(key)}/`;
    const own = operations
      .filter(({ path }) => path.startsWith(at))
      .map((operation) => ({ ...operation, path: `${DECODED}/${operation.path.slice(at.length)}` }));
    return encodeAnnotation(object, key, own, exact);
  });
  return [...outside, ...written];
};

/** `service`: stable's, as it is seen; null: it was not read. */
const dialectWith = (service: KubeObject | null): Dialect => ({
  kind: ingressKind('alb'),
  // Weights: 0 to 999. A tenth of a percent would need a total of 1000.
  // https://docs.aws.amazon.com/elasticloadbalancing/latest/application/rule-action-types.html#forward-actions
  limits: { relative: { largest: 999, parts: 100 }, maxBackends: 5 },
  zeroWeightEntry: true,
  noneIfAbsent: true,
  rules,
  isOf,
  insert: (_rule, stable, { canary }, { canaryService }) => {
    const name = spellingOf(stable.fields, 'serviceName');
    if (name === null) return [];
    const weight = spellingOf(stable.fields, 'weight') ?? 'weight';
    return [addAfter(stable, copyOf(stable.fields, { [name]: canaryService, [weight]: canary }))];
  },
  remove: removeEntry,
  close,
  rename: ({ at, fields }, { service }) => {
    const name = spellingOf(fields, 'serviceName');
    return service === null || name === null ? [] : [addAt(`${at}/${name}`, service)];
  },
  define: (route, sides) => carry(route, service, sides),
  undefine: removeCarried,
  encode,
  check: checkActions,
  fields: ({ form }: Rule) => {
    const key = formOf(form)?.key;
    return key === undefined ? [] : [`metadata.annotations[${key}]`];
  },
});

const serviceIn = (cache: ObjectCache, { namespace, service }: Target): KubeObject | null =>
  service === null ? null : objectIn(cache, objectRef(SERVICE, namespace, service));

/** Before the first write: what the controller reads from the Service as well. */
const checkService = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const service = serviceIn(cache, target);
  if (service === null) return [];
  const started = existingRoutes(cache, target).filter((route) => !isClaimed(route, target));
  return [
    ...started.flatMap((route) => targetTypeFindings(route, service)),
    ...started.flatMap(({ ref, object }) => {
      const read = dialectWith(service).rules(object, target);
      return read.ok ? portFindings({ ref, rules: read.value }, service) : [];
    }),
    ...started.flatMap((route) => singleGroupFindings(route, service, target)),
  ];
};

const routerWith = (service: KubeObject | null): TrafficRouter =>
  weightedRouter({
    name: 'alb',
    title: 'AWS Load Balancer Controller: Ingress with an action annotation',
    dialects: [dialectWith(service)],
    // An Ingress has no status of its rules, and the controller's Events name no generation.
    rung: 'V0',
    // The controller calls AWS, which then programs every node of the load balancer; users report up to minutes.
    // https://github.com/kubernetes-sigs/aws-load-balancer-controller/issues/3588
    settleMs: 120_000,
    reads: ({ namespace, service: name }) => (name === null ? [] : [objectRef(SERVICE, namespace, name)]),
    checkRelated: checkService,
    writes: [
      'the JSON of the annotations `alb.ingress.kubernetes.io/actions.<name>` that forward to the Service',
      'during the rollout, the `auth-…` and `target-control-port.…` annotations that apply only to the stable Service',
    ],
  });

const router: TrafficRouter = {
  ...routerWith(null),
  plan: (cache, target, ...rest) => {
    const service = serviceIn(cache, target);
    // Somebody may have given the Service a login since the check.
    const losing = existingRoutes(cache, target).find(
      ({ object }) => service !== null && losingAuth(object, service, target).length > 0,
    );
    if (losing !== undefined)
      return problem(
        `${refText(losing.ref)}: a second target group would change the authentication configured on Service ${target.service}`,
      );
    return routerWith(service).plan(cache, target, ...rest);
  },
  fields: (cache, target) => {
    const service = serviceIn(cache, target);
    const all = routerWith(service).fields(cache, target);
    const carried = target.routes.flatMap((ref) => {
      const object = objectIn(cache, ref);
      const keys = object === null ? [] : Object.keys(carriedBy(object, service, target));
      return [
        [refKey(ref), [...(all[refKey(ref)] ?? []), ...keys.map((key) => `metadata.annotations[${key}]`)]] as const,
      ];
    });
    return { ...all, ...Object.fromEntries(carried) };
  },
};

/** The AWS Load Balancer Controller's Ingress: weights in the JSON of an action's annotation. */
export const alb: TrafficRouter = withPreviewRules(router, previewRules);
