import type { Finding } from '../../../base/findings/finding.ts';
import {
  isNginxAnnotationTrue,
  isNginxCanaryIngress,
  NGINX_ANNOTATION_PREFIX,
  readIngressClass,
} from '../../../base/kube/objects/nginx-ingress.ts';
import { createRouteFinding } from '../base/findings.ts';
import type { SiblingRouteAdapter, TargetWithServices, UserRoute } from '../base/sibling/adapter.ts';
import { toRouteChangedWarnings } from '../base/sibling/router.ts';
import {
  describeOtherIngressController,
  hasF5Annotations,
  hasNginxAnnotations,
  NGINX_COMPATIBLE_CLASS,
} from './controller.ts';
import {
  formatHostAndPath,
  getDefaultBackendService,
  listIngressPathsToService,
  listNginxIngressPaths,
  type NginxIngressPath,
  toHostAndPathKey,
  truncateIngressText,
} from './ingress.ts';
import { checkCanaryIngressSideEffects } from './side-effects.ts';
import { isServedByIngressNginx } from './version.ts';

/** Warns that ingress-nginx has been retired: https://kubernetes.io/blog/2025/11/11/ingress-nginx-retirement/ */
const buildEndOfLifeFinding = ({ ref }: UserRoute): Finding =>
  createRouteFinding(
    'router-end-of-life',
    { ref },
    ': ingress-nginx was retired in March 2026 and no longer gets security patches',
    "Migrate to the Gateway API. Until then, Traefik's ingress-nginx provider and forks of ingress-nginx are still maintained.",
  );

const MISSING_CLASS_ADVICE = "Set spec.ingressClassName to your controller's class. ";
const CANARY_SUPPORT_ADVICE = `Check that the controller supports ${NGINX_ANNOTATION_PREFIX}canary-weight. A custom --annotations-prefix is not supported.`;

const checkIngressClass = ({ ref, object }: UserRoute): readonly Finding[] => {
  const name = readIngressClass(object);
  if (hasF5Annotations(object))
    return [
      createRouteFinding(
        'nginx-other-controller',
        { ref },
        ' has annotations of the F5 NGINX Ingress Controller (nginx.org, nginx.com), which does not support canary Ingresses',
        'Use a VirtualServer (`route: virtualserver/NAME`).',
      ),
    ];
  if (name !== null && NGINX_COMPATIBLE_CLASS.test(name)) return [];
  const otherController = describeOtherIngressController(object);
  if (otherController !== null)
    return [
      createRouteFinding(
        'nginx-other-controller',
        { ref },
        ` ${otherController.clause} does not support canary annotations`,
        `The canary Ingress would get requests regardless of its weight. Instead, ${otherController.advice}.`,
      ),
    ];
  if (hasNginxAnnotations(object) || isServedByIngressNginx(object)) return [];
  const text = name === null ? ' has no ingress class' : ` has the unrecognised class ${truncateIngressText(name)}`;
  const advice = name === null ? MISSING_CLASS_ADVICE + CANARY_SUPPORT_ADVICE : CANARY_SUPPORT_ADVICE;
  return [createRouteFinding('nginx-unknown-class', { ref }, text, advice)];
};

/**
 * Lists the paths to the Service in all non-canary Ingresses of the namespace, because the canary weight applies to all
 * of them.
 */
const listIngressPathsAffectedByCanary = (
  { object, siblings }: UserRoute,
  { service }: TargetWithServices,
): readonly NginxIngressPath[] =>
  [object, ...siblings.filter((ingress) => !isNginxCanaryIngress(ingress))].flatMap((ingress) =>
    listIngressPathsToService(ingress, service),
  );

const checkExistingCanaryIngresses = (userRoute: UserRoute, target: TargetWithServices): readonly Finding[] => {
  const stablePathKeys = new Set(listIngressPathsAffectedByCanary(userRoute, target).map(toHostAndPathKey));
  const findings: Finding[] = [];
  for (const otherIngress of userRoute.siblings.filter(isNginxCanaryIngress)) {
    const conflictingPath = listNginxIngressPaths(otherIngress).find((path) =>
      stablePathKeys.has(toHostAndPathKey(path)),
    );
    if (conflictingPath === undefined) continue;
    findings.push(
      createRouteFinding(
        'nginx-canary-exists',
        userRoute,
        `: Ingress ${otherIngress.metadata.name} is already a canary for ${formatHostAndPath(conflictingPath)}, and a rule can have only one`,
        `Delete Ingress ${otherIngress.metadata.name}. The rollout creates its own.`,
      ),
    );
  }
  return findings;
};

/**
 * Reports a regular Ingress that already routes to the canary Service, which would make ingress-nginx ignore the canary
 * weight. The first Ingress that references a Service decides whether ingress-nginx treats that Service as a canary:
 * https://github.com/kubernetes/ingress-nginx/issues/6230
 */
const checkCanaryServiceInUse = (userRoute: UserRoute, { canaryService }: TargetWithServices): readonly Finding[] =>
  userRoute.siblings
    .filter(
      (ingress) =>
        !isNginxCanaryIngress(ingress) &&
        readIngressClass(ingress) === readIngressClass(userRoute.object) &&
        listIngressPathsToService(ingress, canaryService).length > 0,
    )
    .map(({ metadata: { name } }) =>
      createRouteFinding(
        'nginx-canary-service-in-use',
        userRoute,
        `: the non-canary Ingress ${name} routes to Service ${canaryService}, so ingress-nginx would ignore the canary weight`,
        `Point Ingress ${name} at another Service, or delete it and use \`preview\`.`,
      ),
    );

const checkIngressCanBeSplit = (userRoute: UserRoute, { service }: TargetWithServices): readonly Finding[] => {
  const { object } = userRoute;
  const findings: Finding[] = [];
  if (isNginxCanaryIngress(object))
    findings.push(
      createRouteFinding(
        'nginx-canary-exists',
        userRoute,
        ' is itself a canary Ingress (annotation nginx.ingress.kubernetes.io/canary)',
        'Set `route` to the main Ingress and delete this one. If this is the only Ingress, remove its `canary` annotations.',
      ),
    );
  if (getDefaultBackendService(object) === service) {
    const rootPath = listIngressPathsToService(object, service).find(
      ({ path, fields }) => path === '/' && fields.pathType !== 'Exact',
    );
    findings.push(
      createRouteFinding(
        'route-default-backend',
        userRoute,
        `: its default backend is Service ${service}, and a canary Ingress cannot split a default backend`,
        rootPath === undefined
          ? 'Replace it with a rule for the path /.'
          : `Remove \`spec.defaultBackend\`. The rule for ${formatHostAndPath(rootPath)} already routes there. If other hosts need the Service, add a rule with the path / and no host.`,
      ),
    );
  }
  if (isNginxAnnotationTrue(object, 'ssl-passthrough'))
    findings.push(
      createRouteFinding(
        'nginx-ssl-passthrough',
        userRoute,
        ' uses TLS passthrough (annotation ssl-passthrough), which a canary Ingress cannot split',
        'Terminate TLS at the controller, use a TLSRoute or TraefikService, or split connections by pod count with `route: replicas`.',
      ),
    );
  return findings;
};

export const checkNginxIngress: SiblingRouteAdapter['check'] = (userRoute, target, isRolloutStarted) => {
  if (isRolloutStarted) return toRouteChangedWarnings(checkExistingCanaryIngresses(userRoute, target));
  return [
    ...checkIngressCanBeSplit(userRoute, target),
    ...checkIngressClass(userRoute),
    ...checkExistingCanaryIngresses(userRoute, target),
    ...checkCanaryServiceInUse(userRoute, target),
    ...checkCanaryIngressSideEffects(userRoute, target),
    buildEndOfLifeFinding(userRoute),
  ];
};
