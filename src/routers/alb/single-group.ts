import type { Finding } from '../../findings/finding.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { fieldsOf } from '../../util/shape.ts';
import { routeFinding } from '../base/findings.ts';
import { decodedFrom } from '../base/weighted/annotation.ts';
import type { Route, Rule, Sides } from '../base/weighted/dialect.ts';
import { actionNames, actionRule, formOf, memberOf, PREFIX, usesOf } from './actions.ts';
import { annotationsOf, carriedLogin, loginBy } from './carried.ts';

/**
 * What holds for an action only as long as it forwards to one target group, and cannot be carried over to two: the canary's is
 * the second, at weight 0 too. https://github.com/kubernetes-sigs/aws-load-balancer-controller at 225f445 (3.5), pkg/ingress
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
export const losingLogin = (object: KubeObject, service: KubeObject, sides: Sides): readonly Rule[] =>
  carriedLogin(object, service, sides) === null ? alone(object, sides) : [];

/**
 * Annotations of an Ingress are for all of its paths: those that have a login already must keep theirs. An Ingress that gets a
 * `group.name` for this would get a new load balancer too (docs/guide/ingress/annotations.md, "Rename behavior").
 */
const loginAdvice = (hasIngressLogin: boolean): string =>
  hasIngressLogin
    ? `Use \`route: replicas\`. Or, where the Ingress has the annotation ${PREFIX}group.name already, give the path an Ingress of its own in that group, with the login that it shall have.`
    : `Write the same annotations on the Ingress, where they count always. They are for all of its paths then: one without a login keeps that by ${PREFIX}auth-type: none on its own Service. Or use \`route: replicas\`.`;

const loginFinding = (route: Route, { text }: Rule, service: KubeObject): Finding => {
  const ofBoth = loginBy(annotationsOf(service), annotationsOf(route.object));
  const ofIngress = loginBy(annotationsOf(route.object));
  const change = ofBoth === null ? 'everybody would have to log in' : 'users would have to log in otherwise';
  const outcome = ofIngress === null ? 'nobody would have to log in any more' : change;
  const why =
    ofIngress === null ? 'other paths of the Ingress would get that login by it' : 'the Ingress has another login';
  return routeFinding(
    'alb-service-auth',
    route,
    `: the login of ${text} is set by the annotations ${PREFIX}auth-… of Service ${service.metadata.name}, which count only while the action has one target group: with the canary's beside it, ${outcome}, on stable too. The rollout cannot write them on the Ingress: ${why}`,
    loginAdvice(ofIngress !== null),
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
 * AWS takes no rule of several target groups with sticky targets unless the groups are sticky too, and the controller then
 * changes nothing for the whole IngressGroup (docs/guide/ingress/annotations.md, `target-group-attributes`). The rollout
 * cannot choose how long for them: a group that holds users for a session holds those who met the canary at weight 0 too, and
 * one that does not sends users of stable to another pod, as there is one cookie `AWSALB` for all groups. By a cookie of the
 * application nobody is held at all. https://docs.aws.amazon.com/elasticloadbalancing/latest/application/sticky-sessions.html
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
        `: the annotation ${ATTRIBUTES} of ${where} has stickiness.type=app_cookie, which AWS does not follow with several target groups: with the canary's beside it, users would change from pod to pod, on stable too`,
        'Use `route: replicas`. Where the application works without it, set stickiness.enabled=false.',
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
      `: the annotation ${ATTRIBUTES} of ${where} has stickiness.enabled=true, and ${rule.text} no targetGroupStickinessConfig: AWS refuses that for two target groups, and the controller would change nothing more for any Ingress of this load balancer`,
      `Use \`route: replicas\`. Or write \`"targetGroupStickinessConfig":{"enabled":true,"durationSeconds":${secondsOf(attributes)}}\` into the forwardConfig of the action, which changes nothing while it has one target group: users then stay with the version that they met, with the canary until a roll back has removed it. With 1 second they follow the weights, and whoever met the canary comes back to another pod of stable.`,
    ),
  ];
};

/** Of each action that forwards to stable alone, and of the one that a path without any is told to get. */
export const singleGroupFindings = (
  route: Pick<Route, 'ref' | 'object'>,
  service: KubeObject,
  sides: Sides,
): readonly Finding[] => {
  const rules = alone(route.object, sides);
  const whole = { ...route, rules };
  const isDirect = usesOf(route.object).some((use) => !use.isAction && use.service === sides.service);
  const actions = rules.length === 0 && isDirect ? [{ text: 'the action to be written', form: null }] : rules;
  return [
    ...losingLogin(route.object, service, sides).map((rule) => loginFinding(whole, rule, service)),
    ...actions.flatMap((rule) => stickyFindings(whole, rule, service)),
  ];
};
