import type { ReportFinding } from '../../../base/findings/finding.ts';
import {
  isNginxAnnotationTrue,
  isNginxCanaryIngress,
  NGINX_ANNOTATION_PREFIX,
  readIngressClass,
} from '../../../base/kube/nginx-ingress.ts';
import { aboutRoute } from '../base/findings.ts';
import type { SiblingRouteAdapter, TargetWithServices, UserRoute } from '../base/sibling/adapter.ts';
import { asRouteChangedWarnings } from '../base/sibling/router.ts';
import { describeOtherClass, hasF5Annotations, hasNginxAnnotations, NGINX_COMPATIBLE_CLASS } from './controller.ts';
import {
  formatHostAndPath,
  getDefaultBackendService,
  listIngressPathsToService,
  listNginxIngressPaths,
  type NginxIngressPath,
  toHostAndPathKey,
  truncateIngressText,
} from './ingress.ts';
import { checkSideEffects } from './side-effects.ts';
import { isServedByIngressNginx } from './version.ts';

/** Warns that ingress-nginx has been retired: https://kubernetes.io/blog/2025/11/11/ingress-nginx-retirement/ */
const reportEndOfLife = ({ ref }: UserRoute, report: ReportFinding): void =>
  report('router-end-of-life', {
    ...aboutRoute({ ref }, ': ingress-nginx was retired in March 2026 and no longer gets security patches'),
    advice:
      "Migrate to the Gateway API. Until then, Traefik's ingress-nginx provider and forks of ingress-nginx are still maintained.",
  });

const MISSING_CLASS_ADVICE = "Set spec.ingressClassName to your controller's class. ";
const CANARY_SUPPORT_ADVICE = `Check that the controller supports ${NGINX_ANNOTATION_PREFIX}canary-weight. A custom --annotations-prefix is not supported.`;

const checkIngressClass = ({ ref, object }: UserRoute, report: ReportFinding): void => {
  const name = readIngressClass(object);
  if (hasF5Annotations(object)) {
    const problem =
      ' has annotations of the F5 NGINX Ingress Controller (nginx.org, nginx.com), which does not support canary Ingresses';
    report('nginx-other-controller', {
      ...aboutRoute({ ref }, problem),
      advice: 'Use a VirtualServer (`route: virtualserver/NAME`).',
    });
    return;
  }
  if (name !== null && NGINX_COMPATIBLE_CLASS.test(name)) return;
  const otherController = describeOtherClass(object);
  if (otherController !== null) {
    report('nginx-other-controller', {
      ...aboutRoute({ ref }, ` ${otherController.clause} does not support canary annotations`),
      advice: `The canary Ingress would get requests regardless of its weight. Instead, ${otherController.advice}.`,
    });
    return;
  }
  if (hasNginxAnnotations(object) || isServedByIngressNginx(object)) return;
  const text = name === null ? ' has no ingress class' : ` has the unrecognised class ${truncateIngressText(name)}`;
  const advice = name === null ? MISSING_CLASS_ADVICE + CANARY_SUPPORT_ADVICE : CANARY_SUPPORT_ADVICE;
  report('nginx-unknown-class', { ...aboutRoute({ ref }, text), advice });
};

/**
 * Lists the paths to the Service in all non-canary Ingresses of the namespace, because the canary weight applies to all
 * of them.
 */
const listIngressPathsAffectedByCanary = (
  { object, otherRoutes }: UserRoute,
  { service }: TargetWithServices,
): readonly NginxIngressPath[] =>
  [object, ...otherRoutes.filter((ingress) => !isNginxCanaryIngress(ingress))].flatMap((ingress) =>
    listIngressPathsToService(ingress, service),
  );

const checkOtherCanaries = (userRoute: UserRoute, target: TargetWithServices, report: ReportFinding): void => {
  const stablePathKeys = new Set(listIngressPathsAffectedByCanary(userRoute, target).map(toHostAndPathKey));
  for (const otherIngress of userRoute.otherRoutes.filter(isNginxCanaryIngress)) {
    const conflictingPath = listNginxIngressPaths(otherIngress).find((path) =>
      stablePathKeys.has(toHostAndPathKey(path)),
    );
    if (conflictingPath === undefined) continue;
    const text = `: Ingress ${otherIngress.metadata.name} is already a canary for ${formatHostAndPath(conflictingPath)}, and a rule can have only one`;
    report('nginx-canary-exists', {
      ...aboutRoute(userRoute, text),
      advice: `Delete Ingress ${otherIngress.metadata.name}. The rollout creates its own.`,
    });
  }
};

/**
 * Reports a regular Ingress that already routes to the canary Service, which would make ingress-nginx ignore the canary
 * weight. The first Ingress that references a Service decides whether ingress-nginx treats that Service as a canary:
 * https://github.com/kubernetes/ingress-nginx/issues/6230
 */
const checkCanaryServiceInUse = (
  userRoute: UserRoute,
  { canaryService }: TargetWithServices,
  report: ReportFinding,
): void => {
  for (const ingress of userRoute.otherRoutes) {
    if (isNginxCanaryIngress(ingress) || readIngressClass(ingress) !== readIngressClass(userRoute.object)) continue;
    if (listIngressPathsToService(ingress, canaryService).length === 0) continue;
    const { name } = ingress.metadata;
    const text = `: the non-canary Ingress ${name} routes to Service ${canaryService}, so ingress-nginx would ignore the canary weight`;
    report('nginx-canary-service-in-use', {
      ...aboutRoute(userRoute, text),
      advice: `Point Ingress ${name} at another Service, or delete it and use \`preview\`.`,
    });
  }
};

const checkIngressCanBeSplit = (userRoute: UserRoute, { service }: TargetWithServices, report: ReportFinding): void => {
  const { object } = userRoute;
  if (isNginxCanaryIngress(object))
    report('nginx-canary-exists', {
      ...aboutRoute(userRoute, ' is itself a canary Ingress (annotation nginx.ingress.kubernetes.io/canary)'),
      advice:
        'Set `route` to the main Ingress and delete this one. If this is the only Ingress, remove its `canary` annotations.',
    });
  if (getDefaultBackendService(object) === service) {
    const rootPath = listIngressPathsToService(object, service).find(
      ({ path, rawPath }) => path === '/' && rawPath.pathType !== 'Exact',
    );
    const text = `: its default backend is Service ${service}, and a canary Ingress cannot split a default backend`;
    report('route-default-backend', {
      ...aboutRoute(userRoute, text),
      advice:
        rootPath === undefined
          ? 'Replace it with a rule for the path /.'
          : `Remove \`spec.defaultBackend\`. The rule for ${formatHostAndPath(rootPath)} already routes there. If other hosts need the Service, add a rule with the path / and no host.`,
    });
  }
  if (isNginxAnnotationTrue(object, 'ssl-passthrough')) {
    const text = ' uses TLS passthrough (annotation ssl-passthrough), which a canary Ingress cannot split';
    report('nginx-ssl-passthrough', {
      ...aboutRoute(userRoute, text),
      advice:
        'Terminate TLS at the controller, use a TLSRoute or TraefikService, or split connections by pod count with `route: replicas`.',
    });
  }
};

export const checkNginxIngress: SiblingRouteAdapter['check'] = (userRoute, target, isRolloutStarted, report) => {
  if (isRolloutStarted) {
    checkOtherCanaries(userRoute, target, asRouteChangedWarnings(report));
    return;
  }
  checkIngressCanBeSplit(userRoute, target, report);
  checkIngressClass(userRoute, report);
  checkOtherCanaries(userRoute, target, report);
  checkCanaryServiceInUse(userRoute, target, report);
  checkSideEffects(userRoute, target, report);
  reportEndOfLife(userRoute, report);
};
