import type { IngressRule } from '../../../base/kube/built-in.ts';
import { buildAnnotationsForCanaryObject, buildLabelsForCanaryObject } from '../../../base/kube/tracking.ts';
import { ok, problem } from '../../../base/util/units.ts';
import { getIngressSpec, listIngressPaths } from '../base/ingress.ts';
import { formatPublicAddress, type PreviewRouteAdapter } from '../base/preview/adapter.ts';
import { cloneWith } from '../base/weighted/write-backends.ts';
import { BACKEND_WEIGHTS_ANNOTATION, groupIngressBackendsByPath } from './ingress.ts';
import { buildPreviewPredicates, hasPredicateOnPreviewHeader } from './predicates.ts';
import {
  SKIPPER_PREDICATE_ANNOTATION,
  SKIPPER_ROUTES_ANNOTATION,
  wouldOutrankAnnotationRoute,
} from './route-priority.ts';

/**
 * Matches cert-manager's annotations, which request a certificate for each Ingress that has them. They are not copied
 * to the preview Ingress, and neither are Skipper's annotations for weights and custom routes.
 */
const CERT_MANAGER_ANNOTATIONS = /^(acme\.)?cert-manager\.io\/|^kubernetes\.io\/tls-acme$/;

/**
 * The preview is a separate Ingress, because the predicate annotation applies to all paths of an Ingress. Skipper picks
 * the route with the most predicates across all objects: https://github.com/zalando/skipper at v0.27.65
 * (dataclients/kubernetes/ingress.go, applyAnnotationPredicates; routing/matcher.go, leafWeight).
 */
export const skipperIngressPreviewAdapter: PreviewRouteAdapter = {
  supportedPatternTypes: ['prefix', 'regex'],
  handlesKind: ({ kind }) => kind === 'Ingress',
  conditionAnnotation: SKIPPER_PREDICATE_ANNOTATION,
  buildPreviewRoute: (object, service, headerRouting) => {
    const { tls: _tls, defaultBackend: _default, ...spec } = getIngressSpec(object);
    const groups = groupIngressBackendsByPath(object).filter(({ backends }) =>
      backends.some((entry) => entry.service === service),
    );
    const ingressPredicates = object.metadata.annotations?.[SKIPPER_PREDICATE_ANNOTATION] ?? '';
    const maxBackends = Math.max(0, ...groups.map(({ backends }) => backends.length));
    if (groups.length === 0) return problem(`no path routes to Service ${service}`);
    if (hasPredicateOnPreviewHeader(ingressPredicates, headerRouting))
      return problem(`annotation ${SKIPPER_PREDICATE_ANNOTATION} already matches on the header ${headerRouting.name}`);
    if (wouldOutrankAnnotationRoute(object, maxBackends + 1))
      return problem(
        `a route in annotation ${SKIPPER_ROUTES_ANNOTATION} would lose requests that match both routes. Add \`Weight(${maxBackends + 1})\` to it`,
      );
    const annotations = Object.entries(buildAnnotationsForCanaryObject(object)).filter(
      ([key]) =>
        ![BACKEND_WEIGHTS_ANNOTATION, SKIPPER_ROUTES_ANNOTATION].includes(key) && !CERT_MANAGER_ANNOTATIONS.test(key),
    );
    const rules: IngressRule[] = [];
    for (const rule of spec.rules ?? []) {
      const paths = (rule.http?.paths ?? []).filter(({ backend }) => backend.service?.name === service);
      if (paths.length > 0) rules.push({ ...rule, http: { ...rule.http, paths } });
    }
    const predicates = [ingressPredicates, ...buildPreviewPredicates(headerRouting, maxBackends)]
      .filter((predicate) => predicate !== '')
      .join(' && ');
    return ok({
      labels: buildLabelsForCanaryObject(object),
      annotations: { ...Object.fromEntries(annotations), [SKIPPER_PREDICATE_ANNOTATION]: predicates },
      fields: { spec: cloneWith({ ...spec, rules }) },
    });
  },
  findAddress: (object, service) => {
    const path = listIngressPaths(object).find((candidate) => candidate.service === service);
    return formatPublicAddress(path?.host, path?.rawPath.path);
  },
  listServiceFields: (copy) =>
    listIngressPaths(copy).map(({ pointer, service = '' }) => [`${pointer}/backend/service/name`, service] as const),
};
