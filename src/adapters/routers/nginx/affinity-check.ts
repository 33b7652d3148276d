// Checks an Ingress's own cookie affinity, and whether `sticky` can add one. Source paths refer to ingress-nginx
// 1.11.0.

import type { ReportFinding } from '../../../base/findings/finding.ts';
import { listNginxAnnotationNames, readNginxAnnotation } from '../../../base/kube/nginx-ingress.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { hasMatchStep } from '../../../base/model/matched-users.ts';
import { aboutRoute } from '../base/findings.ts';
import type { TargetWithServices, UserRoute } from '../base/sibling/adapter.ts';
import { reportStickyUnsupported } from '../base/sticky/adapter.ts';
import { listIngressesForService, sharesNginxUpstream, truncateIngressText } from './ingress.ts';
import { isServedByTraefik } from './version.ts';

export const hasCookieAffinity = (ingress: KubeObject): boolean =>
  readNginxAnnotation(ingress, 'affinity') === 'cookie';

const reportOwnAffinity = (
  userRoute: UserRoute,
  ingress: KubeObject,
  target: TargetWithServices,
  report: ReportFinding,
): void => {
  const subjectClause =
    ingress === userRoute.object ? ' has' : `: Ingress ${ingress.metadata.name}, which also routes to the Service, has`;
  const advice = ["The canary's share lags behind its weight, so use steps that last as long as a typical session."];
  if (!isServedByTraefik(userRoute.object)) {
    // The cookie is read before any canary rule (lua/balancer.lua, route_to_alternative_balancer).
    if (target.preview !== undefined) advice.push("Stable's cookie also overrides `preview` and `match`.");
    // In the default mode any cookie maps to a pod, so stable never replaces it (lua/balancer/sticky.lua, balance).
    if (readNginxAnnotation(ingress, 'affinity-mode') !== 'persistent')
      advice.push(
        'Without `affinity-mode: persistent`, sessions that began on an earlier canary join this one at the first weight.',
      );
  }
  const text = `${subjectClause} cookie affinity. Each session stays on its version, and only new sessions follow the weight`;
  report('route-version-affinity', {
    ...aboutRoute(userRoute, text),
    advice: advice.join(' '),
    routeAffinity: 'until-weight-0',
  });
};

/** The rollout's cookie would overwrite these annotations, activate them, or disable them. */
const CONFLICTING_ANNOTATION = /^(?:affinity$|session-cookie-|upstream-hash-by$)/;

const checkStickyCookieCanBeAdded = (userRoute: UserRoute, target: TargetWithServices, report: ReportFinding): void => {
  const reject = (reason: string, advice: string): void => reportStickyUnsupported(userRoute, reason, advice, report);
  if (target.preview !== undefined && !hasMatchStep(target))
    reject("testers who have stable's cookie would not reach the preview", 'Remove `preview` or `sticky`.');
  const annotation = listNginxAnnotationNames(userRoute.object).find((name) => CONFLICTING_ANNOTATION.test(name));
  if (annotation !== undefined)
    reject(
      `its annotation ${truncateIngressText(annotation)} conflicts with the rollout's cookie`,
      'Remove that annotation, or set `affinity: cookie` on the Ingress to use a cookie of your own.',
    );
  for (const ingress of listIngressesForService(userRoute, target)) {
    const { name } = ingress.metadata;
    if (target.routes.some((ref) => ref.name === name)) continue;
    if (!sharesNginxUpstream(userRoute.object, ingress, { namespace: target.namespace, name: target.service }))
      continue;
    reject(`Ingress ${name} is split with it, but would set no cookie`, `Add nginx/${name} to \`route\`.`);
  }
};

/**
 * All Ingresses for a Service port share one cookie, but only those with the annotation set it (controller.go,
 * getBackendServers). A cookie of the user is never replaced, because their pods may hold the sessions' data.
 */
export const checkCookieAffinity = (userRoute: UserRoute, target: TargetWithServices, report: ReportFinding): void => {
  const ingressWithAffinity = listIngressesForService(userRoute, target).find(hasCookieAffinity);
  if (ingressWithAffinity === undefined) {
    if (target.sticky !== undefined) checkStickyCookieCanBeAdded(userRoute, target, report);
  } else if (target.sticky === undefined || ingressWithAffinity === userRoute.object) {
    reportOwnAffinity(userRoute, ingressWithAffinity, target, report);
  } else {
    reportStickyUnsupported(
      userRoute,
      `its cookie would replace that of Ingress ${ingressWithAffinity.metadata.name}, which also routes to the Service`,
      'Give both Ingresses the same affinity annotations, or remove `sticky`.',
      report,
    );
  }
};
