import type { Finding } from '../../findings/finding.ts';
import { asKind } from '../../kube/objects/built-in.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { someOf } from '../../util/nearest.ts';
import { countOf, fieldsOf } from '../../util/shape.ts';
import { routeFinding } from '../base/findings.ts';
import { shortened } from '../base/status.ts';
import { decodedFrom } from '../base/weighted/annotation.ts';
import type { Dialect, Route, Rule, Sides } from '../base/weighted/dialect.ts';
import { hasStable, ofRole } from '../base/weighted/rules.ts';
import { ACTIONS, actionNames, actionRule, formOf, memberOf, PREFIX, type Use, usesOf } from './actions.ts';
import { annotationsOf, authConfigOf, carriedAuth } from './service-annotations.ts';

const TARGET_TYPE = `${PREFIX}target-type`;
const QUOTED_LIMIT = 100;

const quoted = (text: string): string => shortened(text, QUOTED_LIMIT);

/** Escapes a single-quoted YAML string. */
const inQuotes = (text: string): string => `'${text.replaceAll("'", "''")}'`;

/**
 * Annotations keyed by a path's backend name, which must follow a rename (enhanced_backend_builder.go at 225f445:
 * buildConditions, buildTransforms).
 */
const BY_NAME = ['conditions', 'transforms'] as const;

/** The lines that give a path a place for weights; the load balancer keeps its target group. */
const snippet = (route: Route, { service, port }: Use, isFirstPort: boolean, paths: string): string => {
  const annotations = route.object.metadata.annotations ?? {};
  // An action has one port: a second of the same name would take the first one's place.
  const base = isFirstPort ? service : `${service}-${port}`;
  const name = annotations[`${ACTIONS}${base}`] === undefined ? base : `${base}-weighted`;
  const renamed = BY_NAME.flatMap((what) => {
    const text = name === service ? undefined : annotations[`${PREFIX}${what}.${service}`];
    return text === undefined ? [] : [`    ${PREFIX}${what}.${name}: ${inQuotes(text)}`];
  });
  const targetGroups = [{ serviceName: service, servicePort: port ?? 80, weight: 100 }];
  const action = JSON.stringify({ type: 'forward', forwardConfig: { targetGroups } });
  return [
    `Add a forward action for ${paths}. It does not change routing:`,
    'metadata:',
    '  annotations:',
    `    ${ACTIONS}${name}: ${inQuotes(action)}`,
    ...renamed,
    `and in ${paths}:`,
    `  backend: { service: { name: ${name}, port: { name: use-annotation } } }`,
  ].join('\n');
};

const pathFindings = (route: Route, { service }: Sides): readonly Finding[] => {
  const isDirect = (rule: Rule): boolean => formOf(rule.form) === null && hasStable(rule);
  const direct = route.rules.filter(isDirect);
  const uses = usesOf(route.object).filter(({ text }) => direct.some((rule) => rule.text === text));
  const firsts = uses.filter((use) => uses.find(({ port }) => port === use.port) === use);
  return firsts.map((use, index) => {
    const paths = uses.filter(({ port }) => port === use.port).map(({ text }) => text);
    return routeFinding(
      'alb-no-action',
      route,
      `: ${someOf(paths)} ${paths.length === 1 ? 'routes' : 'route'} to Service ${service} without an action annotation, so weights cannot be set`,
      snippet(route, use, index === 0, paths.length === 1 ? 'the path' : 'each of these paths'),
    );
  });
};

/** A path that takes its action from an annotation which is not there, but for its prefix. */
const prefixFindings = (route: Route): readonly Finding[] => {
  const keys = Object.keys(route.object.metadata.annotations ?? {});
  return actionNames(route.object).flatMap((name) => {
    const other = keys.includes(`${ACTIONS}${name}`) ? undefined : keys.find((key) => key.endsWith(`/actions.${name}`));
    if (other === undefined) return [];
    return [
      routeFinding(
        'alb-annotation-prefix',
        route,
        ` defines its action in the annotation ${quoted(other)}, but only the prefix ${PREFIX} is supported`,
        'If the prefix is a typo, fix it. If your controller uses a custom prefix, use `route: replicas`.',
      ),
    ];
  });
};

const stickinessFindings = (route: Route, rule: Rule): readonly Finding[] => {
  const form = formOf(rule.form);
  if (form === null || ofRole(rule, 'stable').length === 0) return [];
  const forward = fieldsOf(memberOf(decodedFrom(route.object, form.key) ?? {}, 'forwardConfig'));
  const stickiness = fieldsOf(memberOf(forward, 'targetGroupStickinessConfig'));
  const seconds = countOf(memberOf(stickiness, 'durationSeconds'));
  if (memberOf(stickiness, 'enabled') !== true) return [];
  return [
    routeFinding(
      'route-version-affinity',
      route,
      `: ${rule.text} has target group stickiness${seconds === null ? '' : ` of ${seconds}s`}. Clients stay on the version that served their first request, even at weight 0`,
      'If the target groups are not sticky themselves, disable it or set `"durationSeconds":1`. If they are, a short duration moves users to a different stable pod. After a rollback, users return to stable when the canary target group is removed.',
    ),
  ];
};

const groupFindings = (route: Route): readonly Finding[] => {
  const group = route.object.metadata.annotations?.[`${PREFIX}group.name`];
  if (group === undefined) return [];
  return [
    routeFinding(
      'alb-ingress-group',
      route,
      ` is in IngressGroup ${quoted(group)}. An error in any Ingress of the group blocks weight changes for all of them`,
      "Check the group's Events before the rollout. The latest should be SuccessfullyReconciled.",
    ),
  ];
};

export const checkActions: NonNullable<Dialect['check']> = (route, sides, claimed) =>
  claimed
    ? []
    : [
        ...(route.rules.some(hasStable) ? [] : prefixFindings(route)),
        ...pathFindings(route, sides),
        ...route.rules.flatMap((rule) => stickinessFindings(route, rule)),
        ...groupFindings(route),
      ];

/**
 * With target type `instance` the controller needs a node port, which the canary Service has not: it would reconcile
 * nothing more. The Service's annotation outranks the Ingress's; a Service of type ClusterIP works with `ip` only.
 * https://kubernetes-sigs.github.io/aws-load-balancer-controller/latest/guide/ingress/annotations/#target-type
 */
export const targetTypeFindings = (route: Pick<Route, 'ref' | 'object'>, service: KubeObject): readonly Finding[] => {
  const type = service.metadata.annotations?.[TARGET_TYPE] ?? route.object.metadata.annotations?.[TARGET_TYPE];
  if ((asKind('Service', service).spec?.type ?? 'ClusterIP') === 'ClusterIP' || type === 'ip') return [];
  const found = type === undefined ? 'does not set a target type' : `has target type ${quoted(type)}`;
  const text = ` ${found}. Target type \`instance\` needs a node port, and the canary Service has none`;
  const advice = `Set the annotation ${TARGET_TYPE}: ip, so that the load balancer sends requests to pods directly.`;
  return [routeFinding('alb-target-type', route, text, advice)];
};

/** The controller looks among the Service's own ports, and builds nothing without: pkg/k8s/service_utils.go, `LookupServicePort`. */
export const portFindings = (route: Pick<Route, 'ref' | 'rules'>, service: KubeObject): readonly Finding[] => {
  const ports = asKind('Service', service).spec?.ports ?? [];
  const backends = route.rules.filter(({ form }) => formOf(form) !== null).flatMap((rule) => ofRole(rule, 'stable'));
  const unknown = backends.find(({ pair }) => !ports.some(({ port, name }) => pair === String(port) || pair === name));
  if (unknown === undefined || ports.length === 0) return [];
  return [
    routeFinding(
      'alb-unknown-port',
      route,
      ` has an action for port ${quoted(unknown.pair)}, which Service ${service.metadata.name} does not expose. The controller ignores the action and its weights`,
      `Set \`servicePort\` to a port of the Service: ${someOf(ports.map(({ port }) => String(port)))}.`,
    ),
  ];
};

/**
 * Actions with a single target group. Some settings apply only to those, and the canary adds a second group even at
 * weight 0. https://github.com/kubernetes-sigs/aws-load-balancer-controller at 225f445 (3.5), pkg/ingress
 */
const alone = (object: KubeObject, sides: Sides): readonly Rule[] =>
  actionNames(object).flatMap((name, index) => {
    const rule = actionRule(object, name, index, sides);
    if (!rule.ok || rule.value === null) return [];
    const [only, ...others] = rule.value.backends;
    return only?.role === 'stable' && others.length === 0 ? [rule.value] : [];
  });

/**
 * The actions whose login a second target group would change for everybody: the Service's annotations are merged in for one
 * only (enhanced_backend_builder.go, buildAuthConfig), and the Ingress cannot have them too.
 */
export const losingAuth = (object: KubeObject, service: KubeObject, sides: Sides): readonly Rule[] =>
  carriedAuth(object, service, sides) === null ? alone(object, sides) : [];

/**
 * Annotations of an Ingress are for all of its paths: those that have a login already must keep theirs. An Ingress that gets a
 * `group.name` for this would get a new load balancer too (docs/guide/ingress/annotations.md, "Rename behavior").
 */
const authAdvice = (hasIngressAuth: boolean): string =>
  hasIngressAuth
    ? `Use \`route: replicas\`. Or, if the Ingress already has the annotation ${PREFIX}group.name, move the path to its own Ingress in that group and configure authentication there.`
    : `Copy the annotations to the Ingress, where they apply to all paths. To keep a path public, set ${PREFIX}auth-type: none on its Service. Or use \`route: replicas\`.`;

const authFinding = (route: Route, { text }: Rule, service: KubeObject): Finding => {
  const ofBoth = authConfigOf(annotationsOf(service), annotationsOf(route.object));
  const ofIngress = authConfigOf(annotationsOf(route.object));
  const change = ofBoth === null ? 'require authentication from everyone' : 'change how users authenticate';
  const outcome = ofIngress === null ? 'disable authentication' : change;
  const why = ofIngress === null ? 'they would apply to its other paths' : 'it has different authentication settings';
  return routeFinding(
    'alb-service-auth',
    route,
    `: ${text} gets its authentication from the ${PREFIX}auth-… annotations of Service ${service.metadata.name}, which apply only while the action has one target group. Adding the canary would ${outcome}, on stable too. The rollout cannot copy them to the Ingress because ${why}`,
    authAdvice(ofIngress !== null),
  );
};

const ATTRIBUTES = `${PREFIX}target-group-attributes`;
/** https://docs.aws.amazon.com/elasticloadbalancing/latest/application/edit-target-group-attributes.html */
const SESSION_SECONDS = 86_400;

/** `a=1,b=2`, as the controller reads it (annotations/parser.go). */
const attributesIn = (text: string): ReadonlyMap<string, string> =>
  new Map(
    text.split(',').map((attribute) => {
      const [name = '', value = ''] = attribute.split('=');
      return [name.trim(), value.trim()];
    }),
  );

const secondsOf = (attributes: ReadonlyMap<string, string>): number => {
  const seconds = Number(attributes.get('stickiness.lb_cookie.duration_seconds') ?? SESSION_SECONDS);
  return Number.isInteger(seconds) && seconds >= 1 && seconds <= 604_800 ? seconds : SESSION_SECONDS;
};

/**
 * AWS rejects a rule with several sticky target groups unless group stickiness is on, and the controller then stops
 * updating the whole IngressGroup (docs/guide/ingress/annotations.md, `target-group-attributes`). The rollout cannot
 * choose the duration: a long one keeps users on the canary at weight 0, and a short one moves stable's users between
 * pods, because all groups share the `AWSALB` cookie. Application cookies stop working entirely.
 * https://docs.aws.amazon.com/elasticloadbalancing/latest/application/sticky-sessions.html
 */
const stickyFindings = (route: Route, rule: Pick<Rule, 'text' | 'form'>, service: KubeObject): readonly Finding[] => {
  const ofService = annotationsOf(service)[ATTRIBUTES];
  const attributes = attributesIn(ofService ?? annotationsOf(route.object)[ATTRIBUTES] ?? '');
  if (attributes.get('stickiness.enabled') !== 'true') return [];
  const where = ofService === undefined ? 'the Ingress' : `Service ${service.metadata.name}`;
  if (attributes.get('stickiness.type') === 'app_cookie')
    return [
      routeFinding(
        'alb-app-cookie',
        route,
        `: the annotation ${ATTRIBUTES} of ${where} has stickiness.type=app_cookie, which AWS ignores with multiple target groups. Adding the canary would break sticky sessions, on stable too`,
        'Use `route: replicas`, or set stickiness.enabled=false if the application does not need sticky sessions.',
        { allow: 'app_cookie' },
      ),
    ];
  const form = formOf(rule.form);
  const action = (form === null ? null : decodedFrom(route.object, form.key)) ?? {};
  const ofGroups = fieldsOf(memberOf(fieldsOf(memberOf(action, 'forwardConfig')), 'targetGroupStickinessConfig'));
  if (memberOf(ofGroups, 'enabled') === true) return [];
  return [
    routeFinding(
      'alb-sticky-targets',
      route,
      `: the annotation ${ATTRIBUTES} of ${where} has stickiness.enabled=true, but ${rule.text} has no targetGroupStickinessConfig. AWS rejects that with two target groups, which would block changes to every Ingress of this load balancer`,
      `Use \`route: replicas\`, or add \`"targetGroupStickinessConfig":{"enabled":true,"durationSeconds":${secondsOf(attributes)}}\` to the action's forwardConfig. It has no effect with one target group. During a rollout, users stay on their first version until a rollback removes the canary. With a duration of 1 second they follow the weights, but may return to a different stable pod.`,
    ),
  ];
};

/** Checks each action that forwards only to stable, and the action suggested for a path that has none. */
export const singleGroupFindings = (
  route: Pick<Route, 'ref' | 'object'>,
  service: KubeObject,
  sides: Sides,
): readonly Finding[] => {
  const rules = alone(route.object, sides);
  const whole = { ...route, rules };
  const isDirect = usesOf(route.object).some((use) => !use.isAction && use.service === sides.service);
  const actions = rules.length === 0 && isDirect ? [{ text: 'the suggested action', form: null }] : rules;
  return [
    ...losingAuth(route.object, service, sides).map((rule) => authFinding(whole, rule, service)),
    ...actions.flatMap((rule) => stickyFindings(whole, rule, service)),
  ];
};
