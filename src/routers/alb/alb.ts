import type { Finding } from '../../findings/finding.ts';
import { addAt, type Operation, removeAt } from '../../kube/objects/json-patch.ts';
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
import { ok, problem, type Result } from '../../util/units.ts';
import { isClaimed } from '../base/findings.ts';
import { hasClass, ingressKind } from '../base/ingress.ts';
import { existingRoutes } from '../base/kinds.ts';
import { withPreviewRules } from '../base/preview/inline-rules.ts';
import { DECODED, encodeAnnotation, textBack, weightBack } from '../base/weighted/annotation.ts';
import type { Dialect, Route, Rule, Sides } from '../base/weighted/dialect.ts';
import { addAfter, copyOf, removeEntry } from '../base/weighted/entries.ts';
import { weightedRouter } from '../base/weighted/router.ts';
import { ACTIONS, actionNames, actionRule, formOf, pointerOf, spellingOf, type Use, usesOf } from './actions.ts';
import { checkActions, losingAuth, portFindings, singleGroupFindings, targetTypeFindings } from './check.ts';
import { previewRules } from './preview.ts';
import { carriedBy, carry, removeCarried } from './service-annotations.ts';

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
      "meanwhile, annotations `auth-…` and `target-control-port.…` that count for stable's Service alone",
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
        `${refText(losing.ref)}: a second target group would change the login that Service ${target.service} sets`,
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
