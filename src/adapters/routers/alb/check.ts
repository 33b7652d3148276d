import { type Advice, type ReportFinding, toYamlSnippet } from '../../../base/findings/finding.ts';
import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { formatNameList } from '../../../base/util/name-suggestions.ts';
import { quoteYamlString } from '../../../base/util/quote.ts';
import { asCount, asRecord, type UnknownRecord } from '../../../base/util/shape.ts';
import { aboutRoute } from '../base/findings.ts';
import { truncateQuotedText } from '../base/status.ts';
import type { RouteCheck, RouteRule, ServiceNames, WeightedRoute } from '../base/weighted/adapter.ts';
import { parseAnnotationObject } from '../base/weighted/annotation.ts';
import { hasStableBackend, listBackendsByRole } from '../base/weighted/rules.ts';
import {
  ALB_ACTIONS_PREFIX,
  ALB_ANNOTATION_PREFIX,
  type AlbIngressBackend,
  getFieldIgnoringCase,
  listAlbActionNames,
  listAlbIngressBackends,
  parseAlbActionRule,
  parseSavedAlbActionAnnotation,
} from './actions.ts';
import { findAuthAnnotationsToCopy, getAlbAnnotations, resolveAlbAuthConfig } from './service-annotations.ts';

const TARGET_TYPE_ANNOTATION = `${ALB_ANNOTATION_PREFIX}target-type`;
const MAX_QUOTED_LENGTH = 100;

const truncateForMessage = (text: string): string => truncateQuotedText(text, MAX_QUOTED_LENGTH);

/**
 * ALB annotations that are keyed by a path's backend name, and must be renamed together with it
 * (enhanced_backend_builder.go at 225f445: buildConditions, buildTransforms).
 */
const ANNOTATIONS_KEYED_BY_BACKEND = ['conditions', 'transforms'] as const;

/**
 * Formats advice with the YAML that gives an Ingress path an ALB forward action, which can hold weights. The load
 * balancer keeps its target group.
 */
const formatForwardActionAdvice = (
  route: WeightedRoute,
  { service, port }: AlbIngressBackend,
  isFirstPort: boolean,
  paths: string,
): Advice => {
  const annotations = route.object.metadata.annotations ?? {};
  // An ALB action forwards to one port of the Service. The action suggested for a second port needs a different name,
  // or its annotation would replace the first.
  const baseName = isFirstPort ? service : `${service}-${port}`;
  const name = annotations[`${ALB_ACTIONS_PREFIX}${baseName}`] === undefined ? baseName : `${baseName}-weighted`;
  const renamedAnnotations: string[] = [];
  for (const annotationName of ANNOTATIONS_KEYED_BY_BACKEND) {
    const text = annotations[`${ALB_ANNOTATION_PREFIX}${annotationName}.${service}`];
    if (name === service || text === undefined) continue;
    renamedAnnotations.push(`    ${ALB_ANNOTATION_PREFIX}${annotationName}.${name}: ${quoteYamlString(text)}`);
  }
  const targetGroups = [{ serviceName: service, servicePort: port ?? 80, weight: 100 }];
  const action = JSON.stringify({ type: 'forward', forwardConfig: { targetGroups } });
  const snippet = toYamlSnippet(
    'metadata:',
    '  annotations:',
    `    ${ALB_ACTIONS_PREFIX}${name}: ${quoteYamlString(action)}`,
    ...renamedAnnotations,
    `# and in ${paths}:`,
    `  backend: { service: { name: ${name}, port: { name: use-annotation } } }`,
  );
  return { advice: `Add a forward action for ${paths}. It does not change routing:`, snippet };
};

const checkPathsWithoutAction = (route: WeightedRoute, { service }: ServiceNames, report: ReportFinding): void => {
  const isDirectStableRule = (rule: RouteRule): boolean =>
    parseSavedAlbActionAnnotation(rule.form) === null && hasStableBackend(rule);
  const directRules = route.rules.filter(isDirectStableRule);
  const backends = listAlbIngressBackends(route.object).filter(({ fieldPath }) =>
    directRules.some((rule) => rule.fieldPath === fieldPath),
  );
  const firstBackendPerPort = backends.filter(
    (backend) => backends.find(({ port }) => port === backend.port) === backend,
  );
  for (const [index, backend] of firstBackendPerPort.entries()) {
    const paths = backends.filter(({ port }) => port === backend.port).map(({ fieldPath }) => fieldPath);
    const problem = `: ${formatNameList(paths)} ${paths.length === 1 ? 'routes' : 'route'} to Service ${service} without an action annotation, so weights cannot be set`;
    const subject = paths.length === 1 ? 'the path' : 'each of these paths';
    const advice = formatForwardActionAdvice(route, backend, index === 0, subject);
    report('alb-no-action', { ...aboutRoute(route, problem), ...advice });
  }
};

/**
 * Reports an Ingress path whose action annotation has a prefix other than `alb.ingress.kubernetes.io/`, which is the
 * only supported one.
 */
const checkAlbActionAnnotationPrefix = (route: WeightedRoute, report: ReportFinding): void => {
  const keys = Object.keys(route.object.metadata.annotations ?? {});
  for (const name of listAlbActionNames(route.object)) {
    if (keys.includes(`${ALB_ACTIONS_PREFIX}${name}`)) continue;
    const misprefixedKey = keys.find((key) => key.endsWith(`/actions.${name}`));
    if (misprefixedKey === undefined) continue;
    const text = ` defines its action in the annotation ${truncateForMessage(misprefixedKey)}, but only the prefix ${ALB_ANNOTATION_PREFIX} is supported`;
    report('alb-annotation-prefix', {
      ...aboutRoute(route, text),
      advice: 'If the prefix is a typo, fix it. If your controller uses a custom prefix, use `route: replicas`.',
    });
  }
};

/** Reads the `targetGroupStickinessConfig` of a rule's action annotation. It is empty if the rule has none. */
const readGroupStickinessConfig = (object: KubeObject, { form }: Pick<RouteRule, 'form'>): UnknownRecord => {
  const annotation = parseSavedAlbActionAnnotation(form);
  if (annotation === null) return {};
  const action = parseAnnotationObject(object, annotation.key) ?? {};
  const forwardConfig = asRecord(getFieldIgnoringCase(action, 'forwardConfig'));
  return asRecord(getFieldIgnoringCase(forwardConfig, 'targetGroupStickinessConfig'));
};

const checkTargetGroupStickiness = (route: WeightedRoute, rule: RouteRule, report: ReportFinding): void => {
  const stickiness = readGroupStickinessConfig(route.object, rule);
  const seconds = asCount(getFieldIgnoringCase(stickiness, 'durationSeconds'));
  if (getFieldIgnoringCase(stickiness, 'enabled') !== true) return;
  const text = `: ${rule.fieldPath} has target group stickiness${seconds === null ? '' : ` of ${seconds}s`}. Clients stay on the version that served their first request, even at weight 0`;
  report('route-version-affinity', {
    ...aboutRoute(route, text),
    advice:
      'If the target groups are not sticky themselves, disable it or set `"durationSeconds":1`. If they are, a short duration moves users to a different stable pod. After a rollback, users return to stable when the canary target group is removed.',
    routeAffinity: 'until-backend-removed',
  });
};

const checkIngressGroup = (route: WeightedRoute, report: ReportFinding): void => {
  const group = route.object.metadata.annotations?.[`${ALB_ANNOTATION_PREFIX}group.name`];
  if (group === undefined) return;
  const text = ` is in IngressGroup ${truncateForMessage(group)}. An error in any Ingress of the group blocks weight changes for all of them`;
  report('alb-ingress-group', {
    ...aboutRoute(route, text),
    advice: "Check the group's Events before the rollout. The latest should be SuccessfullyReconciled.",
  });
};

export const checkAlbIngress: RouteCheck = (route, serviceNames, isRolloutStarted, report) => {
  if (isRolloutStarted) return;

  const stableRules = route.rules.filter(hasStableBackend);
  if (stableRules.length === 0) checkAlbActionAnnotationPrefix(route, report);
  checkPathsWithoutAction(route, serviceNames, report);
  for (const rule of stableRules) checkTargetGroupStickiness(route, rule, report);
  checkIngressGroup(route, report);
};

/**
 * Target type `instance` needs a node port, which the canary Service does not have, so the controller would stop
 * reconciling. The Service's annotation overrides the Ingress's. A ClusterIP Service works only with target type `ip`.
 * https://kubernetes-sigs.github.io/aws-load-balancer-controller/latest/guide/ingress/annotations/#target-type
 */
export const checkAlbTargetType = (
  route: Pick<WeightedRoute, 'ref' | 'object'>,
  service: KubeObject,
  report: ReportFinding,
): void => {
  const type =
    service.metadata.annotations?.[TARGET_TYPE_ANNOTATION] ??
    route.object.metadata.annotations?.[TARGET_TYPE_ANNOTATION];
  if ((asBuiltInKind('Service', service).spec?.type ?? 'ClusterIP') === 'ClusterIP' || type === 'ip') return;
  const clause = type === undefined ? 'does not set a target type' : `has target type ${truncateForMessage(type)}`;
  const text = ` ${clause}. Target type \`instance\` needs a node port, and the canary Service has none`;
  const advice = `Set the annotation ${TARGET_TYPE_ANNOTATION}: ip, so that the load balancer sends requests to pods directly.`;
  report('alb-target-type', { ...aboutRoute(route, text), advice });
};

/**
 * Reports an ALB action whose `servicePort` is not a port of the Service. The AWS Load Balancer Controller cannot build
 * a target group for it (pkg/k8s/service_utils.go, `LookupServicePort`).
 */
export const checkAlbForwardActionPorts = (
  route: Pick<WeightedRoute, 'ref' | 'rules'>,
  service: KubeObject,
  report: ReportFinding,
): void => {
  const ports = asBuiltInKind('Service', service).spec?.ports ?? [];
  const backends = route.rules
    .filter(({ form }) => parseSavedAlbActionAnnotation(form) !== null)
    .flatMap((rule) => listBackendsByRole(rule, 'stable'));
  const unknownPortBackend = backends.find(
    ({ pairKey }) => !ports.some(({ port, name }) => pairKey === String(port) || pairKey === name),
  );
  if (unknownPortBackend === undefined || ports.length === 0) return;
  const text = ` has an action for port ${truncateForMessage(unknownPortBackend.pairKey)}, which Service ${service.metadata.name} does not expose. The controller ignores the action and its weights`;
  report('alb-unknown-port', {
    ...aboutRoute(route, text),
    advice: `Set \`servicePort\` to a port of the Service: ${formatNameList(ports.map(({ port }) => String(port)))}.`,
  });
};

/**
 * Lists the actions whose only target group is stable's. Some settings apply only to actions with one target group, and
 * the canary adds a second even at weight 0. https://github.com/kubernetes-sigs/aws-load-balancer-controller at 225f445
 * (3.5), pkg/ingress
 */
const listSingleTargetGroupRules = (object: KubeObject, serviceNames: ServiceNames): readonly RouteRule[] => {
  const rules: RouteRule[] = [];
  for (const [index, name] of listAlbActionNames(object).entries()) {
    const rule = parseAlbActionRule(object, name, index, serviceNames);
    if (!rule.ok || rule.value === null) continue;
    if (rule.value.backends.length === 1 && hasStableBackend(rule.value)) rules.push(rule.value);
  }
  return rules;
};

/**
 * Lists the ALB actions whose authentication would change for all users once the canary is added as a second target
 * group. The controller applies the Service's auth annotations only while an action has one target group
 * (enhanced_backend_builder.go, buildAuthConfig). Returns none if the rollout can avoid the change by copying those
 * annotations to the Ingress.
 */
export const listAlbRulesLosingAuthWithCanary = (
  object: KubeObject,
  service: KubeObject,
  serviceNames: ServiceNames,
): readonly RouteRule[] => {
  const canCopyAuth = findAuthAnnotationsToCopy(object, service, serviceNames) !== null;
  return canCopyAuth ? [] : listSingleTargetGroupRules(object, serviceNames);
};

/**
 * Formats advice on moving ALB authentication from the Service to an Ingress. An Ingress's annotations apply to all of
 * its paths, so if it already has authentication, the path needs an Ingress of its own. The advice never suggests
 * adding a `group.name`, because the Ingress would then get a new load balancer (docs/guide/ingress/annotations.md,
 * "Rename behavior").
 */
const formatServiceAuthAdvice = (hasIngressAuth: boolean): string =>
  hasIngressAuth
    ? `Use \`route: replicas\`. Or, if the Ingress already has the annotation ${ALB_ANNOTATION_PREFIX}group.name, move the path to its own Ingress in that group and configure authentication there.`
    : `Copy the annotations to the Ingress, where they apply to all paths. To keep a path public, set ${ALB_ANNOTATION_PREFIX}auth-type: none on its Service. Or use \`route: replicas\`.`;

const reportServiceAuth = (
  route: WeightedRoute,
  { fieldPath }: RouteRule,
  service: KubeObject,
  report: ReportFinding,
): void => {
  const effectiveAuth = resolveAlbAuthConfig(getAlbAnnotations(service), getAlbAnnotations(route.object));
  const ingressAuth = resolveAlbAuthConfig(getAlbAnnotations(route.object));
  const change = effectiveAuth === null ? 'require authentication from everyone' : 'change how users authenticate';
  const outcome = ingressAuth === null ? 'disable authentication' : change;
  const reason =
    ingressAuth === null ? 'they would apply to its other paths' : 'it has different authentication settings';
  const problem = `: ${fieldPath} gets its authentication from the ${ALB_ANNOTATION_PREFIX}auth-… annotations of Service ${service.metadata.name}, which apply only while the action has one target group. Adding the canary would ${outcome}, on stable too. The rollout cannot copy them to the Ingress because ${reason}`;
  report('alb-service-auth', { ...aboutRoute(route, problem), advice: formatServiceAuthAdvice(ingressAuth !== null) });
};

const TARGET_GROUP_ATTRIBUTES_ANNOTATION = `${ALB_ANNOTATION_PREFIX}target-group-attributes`;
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
 * Checks an ALB action whose target group has sticky sessions. AWS rejects a rule with several sticky target groups
 * unless group stickiness is on. The controller then stops updating the whole IngressGroup
 * (docs/guide/ingress/annotations.md, `target-group-attributes`).
 *
 * The rollout cannot choose the duration of group stickiness. A long one keeps users on the canary at weight 0. A short
 * one moves stable's users between pods, because all groups share the `AWSALB` cookie. Application cookies stop working
 * entirely. https://docs.aws.amazon.com/elasticloadbalancing/latest/application/sticky-sessions.html
 */
const checkAlbStickySessions = (
  route: WeightedRoute,
  rule: Pick<RouteRule, 'fieldPath' | 'form'>,
  service: KubeObject,
  report: ReportFinding,
): void => {
  const serviceAttributes = getAlbAnnotations(service)[TARGET_GROUP_ATTRIBUTES_ANNOTATION];
  const attributes = parseTargetGroupAttributes(
    serviceAttributes ?? getAlbAnnotations(route.object)[TARGET_GROUP_ATTRIBUTES_ANNOTATION] ?? '',
  );
  if (attributes.get('stickiness.enabled') !== 'true') return;
  const where = serviceAttributes === undefined ? 'the Ingress' : `Service ${service.metadata.name}`;
  if (attributes.get('stickiness.type') === 'app_cookie') {
    const text = `: the annotation ${TARGET_GROUP_ATTRIBUTES_ANNOTATION} of ${where} has stickiness.type=app_cookie, which AWS ignores with multiple target groups. Adding the canary would break sticky sessions, on stable too`;
    report('alb-app-cookie', {
      ...aboutRoute(route, text),
      advice:
        'Use `route: replicas`, or set stickiness.enabled=false if the application does not need sticky sessions.',
      allow: 'app_cookie',
    });
    return;
  }
  if (getFieldIgnoringCase(readGroupStickinessConfig(route.object, rule), 'enabled') === true) return;
  const text = `: the annotation ${TARGET_GROUP_ATTRIBUTES_ANNOTATION} of ${where} has stickiness.enabled=true, but ${rule.fieldPath} has no targetGroupStickinessConfig. AWS rejects that with two target groups, which would block changes to every Ingress of this load balancer`;
  report('alb-sticky-targets', {
    ...aboutRoute(route, text),
    advice: `Use \`route: replicas\`, or add \`"targetGroupStickinessConfig":{"enabled":true,"durationSeconds":${readStickinessSeconds(attributes)}}\` to the action's forwardConfig. It has no effect with one target group. During a rollout, users stay on their first version until a rollback removes the canary. With a duration of 1 second they follow the weights, but may return to a different stable pod.`,
  });
};

/**
 * Checks the authentication and stickiness of each ALB action that forwards only to stable. If the Ingress routes to
 * stable without an action, stickiness is checked for the action that pre-flight tells the user to add.
 */
export const checkAlbActionsWithOneTargetGroup = (
  route: Pick<WeightedRoute, 'ref' | 'object'>,
  service: KubeObject,
  serviceNames: ServiceNames,
  report: ReportFinding,
): void => {
  const rules = listSingleTargetGroupRules(route.object, serviceNames);
  const routeWithRules = { ...route, rules };
  const hasDirectBackend = listAlbIngressBackends(route.object).some(
    (backend) => !backend.isAction && backend.service === serviceNames.service,
  );
  const actions = rules.length === 0 && hasDirectBackend ? [{ fieldPath: 'the suggested action', form: null }] : rules;
  for (const rule of listAlbRulesLosingAuthWithCanary(route.object, service, serviceNames))
    reportServiceAuth(routeWithRules, rule, service, report);
  for (const rule of actions) checkAlbStickySessions(routeWithRules, rule, service, report);
};
