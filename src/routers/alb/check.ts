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

const TARGET_TYPE_ANNOTATION = `${PREFIX}target-type`;
const MAX_QUOTED_LENGTH = 100;

const truncateForMessage = (text: string): string => shortened(text, MAX_QUOTED_LENGTH);

/** Formats text as a single-quoted YAML string. */
const quoteYamlString = (text: string): string => `'${text.replaceAll("'", "''")}'`;

/**
 * ALB annotations that are keyed by a path's backend name, and must be renamed together with it
 * (enhanced_backend_builder.go at 225f445: buildConditions, buildTransforms).
 */
const ANNOTATIONS_KEYED_BY_BACKEND = ['conditions', 'transforms'] as const;

/**
 * Formats advice with the YAML that gives a path a forward action, which can hold weights. The load balancer keeps its
 * target group.
 */
const formatForwardActionAdvice = (
  route: Route,
  { service, port }: Use,
  isFirstPort: boolean,
  paths: string,
): string => {
  const annotations = route.object.metadata.annotations ?? {};
  // An action has one port, so a second port needs an action with a different name. Otherwise it would replace the
  // first.
  const baseName = isFirstPort ? service : `${service}-${port}`;
  const name = annotations[`${ACTIONS}${baseName}`] === undefined ? baseName : `${baseName}-weighted`;
  const renamedAnnotations = ANNOTATIONS_KEYED_BY_BACKEND.flatMap((annotationName) => {
    const text = name === service ? undefined : annotations[`${PREFIX}${annotationName}.${service}`];
    return text === undefined ? [] : [`    ${PREFIX}${annotationName}.${name}: ${quoteYamlString(text)}`];
  });
  const targetGroups = [{ serviceName: service, servicePort: port ?? 80, weight: 100 }];
  const action = JSON.stringify({ type: 'forward', forwardConfig: { targetGroups } });
  return [
    `Add a forward action for ${paths}. It does not change routing:`,
    'metadata:',
    '  annotations:',
    `    ${ACTIONS}${name}: ${quoteYamlString(action)}`,
    ...renamedAnnotations,
    `and in ${paths}:`,
    `  backend: { service: { name: ${name}, port: { name: use-annotation } } }`,
  ].join('\n');
};

const checkPathsWithoutAction = (route: Route, { service }: Sides): readonly Finding[] => {
  const isDirectStableRule = (rule: Rule): boolean => formOf(rule.form) === null && hasStable(rule);
  const directRules = route.rules.filter(isDirectStableRule);
  const backends = usesOf(route.object).filter(({ text }) => directRules.some((rule) => rule.text === text));
  const firstBackendPerPort = backends.filter(
    (backend) => backends.find(({ port }) => port === backend.port) === backend,
  );
  return firstBackendPerPort.map((backend, index) => {
    const paths = backends.filter(({ port }) => port === backend.port).map(({ text }) => text);
    return routeFinding(
      'alb-no-action',
      route,
      `: ${someOf(paths)} ${paths.length === 1 ? 'routes' : 'route'} to Service ${service} without an action annotation, so weights cannot be set`,
      formatForwardActionAdvice(route, backend, index === 0, paths.length === 1 ? 'the path' : 'each of these paths'),
    );
  });
};

/** Reports a path whose action annotation exists only under a different prefix. */
const checkActionAnnotationPrefix = (route: Route): readonly Finding[] => {
  const keys = Object.keys(route.object.metadata.annotations ?? {});
  return actionNames(route.object).flatMap((name) => {
    const misprefixedKey = keys.includes(`${ACTIONS}${name}`)
      ? undefined
      : keys.find((key) => key.endsWith(`/actions.${name}`));
    if (misprefixedKey === undefined) return [];
    return [
      routeFinding(
        'alb-annotation-prefix',
        route,
        ` defines its action in the annotation ${truncateForMessage(misprefixedKey)}, but only the prefix ${PREFIX} is supported`,
        'If the prefix is a typo, fix it. If your controller uses a custom prefix, use `route: replicas`.',
      ),
    ];
  });
};

const checkTargetGroupStickiness = (route: Route, rule: Rule): readonly Finding[] => {
  const form = formOf(rule.form);
  if (form === null || ofRole(rule, 'stable').length === 0) return [];
  const forwardConfig = fieldsOf(memberOf(decodedFrom(route.object, form.key) ?? {}, 'forwardConfig'));
  const stickiness = fieldsOf(memberOf(forwardConfig, 'targetGroupStickinessConfig'));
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

const checkIngressGroup = (route: Route): readonly Finding[] => {
  const group = route.object.metadata.annotations?.[`${PREFIX}group.name`];
  if (group === undefined) return [];
  return [
    routeFinding(
      'alb-ingress-group',
      route,
      ` is in IngressGroup ${truncateForMessage(group)}. An error in any Ingress of the group blocks weight changes for all of them`,
      "Check the group's Events before the rollout. The latest should be SuccessfullyReconciled.",
    ),
  ];
};

export const checkActions: NonNullable<Dialect['check']> = (route, serviceNames, isRolloutStarted) =>
  isRolloutStarted
    ? []
    : [
        ...(route.rules.some(hasStable) ? [] : checkActionAnnotationPrefix(route)),
        ...checkPathsWithoutAction(route, serviceNames),
        ...route.rules.flatMap((rule) => checkTargetGroupStickiness(route, rule)),
        ...checkIngressGroup(route),
      ];

/**
 * Target type `instance` needs a node port, which the canary Service does not have, so the controller would stop
 * reconciling. The Service's annotation overrides the Ingress's. A ClusterIP Service works only with target type `ip`.
 * https://kubernetes-sigs.github.io/aws-load-balancer-controller/latest/guide/ingress/annotations/#target-type
 */
export const targetTypeFindings = (route: Pick<Route, 'ref' | 'object'>, service: KubeObject): readonly Finding[] => {
  const type =
    service.metadata.annotations?.[TARGET_TYPE_ANNOTATION] ??
    route.object.metadata.annotations?.[TARGET_TYPE_ANNOTATION];
  if ((asKind('Service', service).spec?.type ?? 'ClusterIP') === 'ClusterIP' || type === 'ip') return [];
  const clause = type === undefined ? 'does not set a target type' : `has target type ${truncateForMessage(type)}`;
  const text = ` ${clause}. Target type \`instance\` needs a node port, and the canary Service has none`;
  const advice = `Set the annotation ${TARGET_TYPE_ANNOTATION}: ip, so that the load balancer sends requests to pods directly.`;
  return [routeFinding('alb-target-type', route, text, advice)];
};

/**
 * Reports an action whose `servicePort` is not a port of the Service. The controller builds nothing for it
 * (pkg/k8s/service_utils.go, `LookupServicePort`).
 */
export const portFindings = (route: Pick<Route, 'ref' | 'rules'>, service: KubeObject): readonly Finding[] => {
  const ports = asKind('Service', service).spec?.ports ?? [];
  const backends = route.rules.filter(({ form }) => formOf(form) !== null).flatMap((rule) => ofRole(rule, 'stable'));
  const unknownPortBackend = backends.find(
    ({ pair }) => !ports.some(({ port, name }) => pair === String(port) || pair === name),
  );
  if (unknownPortBackend === undefined || ports.length === 0) return [];
  return [
    routeFinding(
      'alb-unknown-port',
      route,
      ` has an action for port ${truncateForMessage(unknownPortBackend.pair)}, which Service ${service.metadata.name} does not expose. The controller ignores the action and its weights`,
      `Set \`servicePort\` to a port of the Service: ${someOf(ports.map(({ port }) => String(port)))}.`,
    ),
  ];
};

/**
 * Lists the actions whose only target group is stable's. Some settings apply only to actions with one target group, and
 * the canary adds a second even at weight 0. https://github.com/kubernetes-sigs/aws-load-balancer-controller at 225f445
 * (3.5), pkg/ingress
 */
const listSingleTargetGroupRules = (object: KubeObject, serviceNames: Sides): readonly Rule[] =>
  actionNames(object).flatMap((name, index) => {
    const rule = actionRule(object, name, index, serviceNames);
    if (!rule.ok || rule.value === null) return [];
    const [firstBackend, ...others] = rule.value.backends;
    return firstBackend?.role === 'stable' && others.length === 0 ? [rule.value] : [];
  });

/**
 * Lists the actions whose authentication would change for all users once the canary is added. The controller applies
 * the Service's auth annotations only with a single target group (enhanced_backend_builder.go, buildAuthConfig), and
 * they cannot be copied to this Ingress.
 */
export const losingAuth = (object: KubeObject, service: KubeObject, serviceNames: Sides): readonly Rule[] =>
  carriedAuth(object, service, serviceNames) === null ? listSingleTargetGroupRules(object, serviceNames) : [];

/**
 * An Ingress's annotations apply to all of its paths, and paths that already have authentication must keep it. Adding a
 * `group.name` is not advised, because the Ingress would get a new load balancer (docs/guide/ingress/annotations.md,
 * "Rename behavior").
 */
const formatServiceAuthAdvice = (hasIngressAuth: boolean): string =>
  hasIngressAuth
    ? `Use \`route: replicas\`. Or, if the Ingress already has the annotation ${PREFIX}group.name, move the path to its own Ingress in that group and configure authentication there.`
    : `Copy the annotations to the Ingress, where they apply to all paths. To keep a path public, set ${PREFIX}auth-type: none on its Service. Or use \`route: replicas\`.`;

const buildServiceAuthFinding = (route: Route, { text }: Rule, service: KubeObject): Finding => {
  const effectiveAuth = authConfigOf(annotationsOf(service), annotationsOf(route.object));
  const ingressAuth = authConfigOf(annotationsOf(route.object));
  const change = effectiveAuth === null ? 'require authentication from everyone' : 'change how users authenticate';
  const outcome = ingressAuth === null ? 'disable authentication' : change;
  const reason =
    ingressAuth === null ? 'they would apply to its other paths' : 'it has different authentication settings';
  return routeFinding(
    'alb-service-auth',
    route,
    `: ${text} gets its authentication from the ${PREFIX}auth-… annotations of Service ${service.metadata.name}, which apply only while the action has one target group. Adding the canary would ${outcome}, on stable too. The rollout cannot copy them to the Ingress because ${reason}`,
    formatServiceAuthAdvice(ingressAuth !== null),
  );
};

const TARGET_GROUP_ATTRIBUTES_ANNOTATION = `${PREFIX}target-group-attributes`;
/**
 * The default duration of an ALB's stickiness cookie:
 * https://docs.aws.amazon.com/elasticloadbalancing/latest/application/edit-target-group-attributes.html
 */
const DEFAULT_STICKINESS_SECONDS = 86_400;

/** Parses attributes such as `a=1,b=2` in the same way as the AWS Load Balancer Controller (annotations/parser.go). */
const parseTargetGroupAttributes = (text: string): ReadonlyMap<string, string> =>
  new Map(
    text.split(',').map((attribute) => {
      const [name = '', value = ''] = attribute.split('=');
      return [name.trim(), value.trim()];
    }),
  );

const readStickinessSeconds = (attributes: ReadonlyMap<string, string>): number => {
  const seconds = Number(attributes.get('stickiness.lb_cookie.duration_seconds') ?? DEFAULT_STICKINESS_SECONDS);
  return Number.isInteger(seconds) && seconds >= 1 && seconds <= 604_800 ? seconds : DEFAULT_STICKINESS_SECONDS;
};

/**
 * AWS rejects a rule with several sticky target groups unless group stickiness is on, and the controller then stops
 * updating the whole IngressGroup (docs/guide/ingress/annotations.md, `target-group-attributes`). The rollout cannot
 * choose the duration: a long one keeps users on the canary at weight 0, and a short one moves stable's users between
 * pods, because all groups share the `AWSALB` cookie. Application cookies stop working entirely.
 * https://docs.aws.amazon.com/elasticloadbalancing/latest/application/sticky-sessions.html
 */
const checkStickyTargets = (
  route: Route,
  rule: Pick<Rule, 'text' | 'form'>,
  service: KubeObject,
): readonly Finding[] => {
  const serviceAttributes = annotationsOf(service)[TARGET_GROUP_ATTRIBUTES_ANNOTATION];
  const attributes = parseTargetGroupAttributes(
    serviceAttributes ?? annotationsOf(route.object)[TARGET_GROUP_ATTRIBUTES_ANNOTATION] ?? '',
  );
  if (attributes.get('stickiness.enabled') !== 'true') return [];
  const where = serviceAttributes === undefined ? 'the Ingress' : `Service ${service.metadata.name}`;
  if (attributes.get('stickiness.type') === 'app_cookie')
    return [
      routeFinding(
        'alb-app-cookie',
        route,
        `: the annotation ${TARGET_GROUP_ATTRIBUTES_ANNOTATION} of ${where} has stickiness.type=app_cookie, which AWS ignores with multiple target groups. Adding the canary would break sticky sessions, on stable too`,
        'Use `route: replicas`, or set stickiness.enabled=false if the application does not need sticky sessions.',
        { allow: 'app_cookie' },
      ),
    ];
  const form = formOf(rule.form);
  const action = (form === null ? null : decodedFrom(route.object, form.key)) ?? {};
  const groupStickiness = fieldsOf(
    memberOf(fieldsOf(memberOf(action, 'forwardConfig')), 'targetGroupStickinessConfig'),
  );
  if (memberOf(groupStickiness, 'enabled') === true) return [];
  return [
    routeFinding(
      'alb-sticky-targets',
      route,
      `: the annotation ${TARGET_GROUP_ATTRIBUTES_ANNOTATION} of ${where} has stickiness.enabled=true, but ${rule.text} has no targetGroupStickinessConfig. AWS rejects that with two target groups, which would block changes to every Ingress of this load balancer`,
      `Use \`route: replicas\`, or add \`"targetGroupStickinessConfig":{"enabled":true,"durationSeconds":${readStickinessSeconds(attributes)}}\` to the action's forwardConfig. It has no effect with one target group. During a rollout, users stay on their first version until a rollback removes the canary. With a duration of 1 second they follow the weights, but may return to a different stable pod.`,
    ),
  ];
};

/**
 * Checks the authentication and stickiness of each action that forwards only to stable. If a path has no action, it
 * checks the action that the advice would suggest.
 */
export const singleGroupFindings = (
  route: Pick<Route, 'ref' | 'object'>,
  service: KubeObject,
  serviceNames: Sides,
): readonly Finding[] => {
  const rules = listSingleTargetGroupRules(route.object, serviceNames);
  const routeWithRules = { ...route, rules };
  const hasDirectBackend = usesOf(route.object).some(
    (backend) => !backend.isAction && backend.service === serviceNames.service,
  );
  const actions = rules.length === 0 && hasDirectBackend ? [{ text: 'the suggested action', form: null }] : rules;
  return [
    ...losingAuth(route.object, service, serviceNames).map((rule) =>
      buildServiceAuthFinding(routeWithRules, rule, service),
    ),
    ...actions.flatMap((rule) => checkStickyTargets(routeWithRules, rule, service)),
  ];
};
