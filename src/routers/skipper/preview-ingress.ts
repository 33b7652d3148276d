import { copiedAnnotations, copiedLabels } from '../../kube/objects/tracking.ts';
import { ok, problem } from '../../util/units.ts';
import { pathsOf, specOf } from '../base/ingress.ts';
import type { PreviewRoute } from '../base/preview/dialect.ts';
import { publicAddress } from '../base/preview/dialect.ts';
import { copyOf } from '../base/weighted/entries.ts';
import { groupsOf, WEIGHTS } from './ingress.ts';
import { alreadyMatches, predicatesFor } from './predicates.ts';
import { EXTRA, isExtraOutranked, OWN } from './route-priority.ts';

/** Routes of the Ingress itself, its weights, and what makes certificates of its own for each Ingress. */
const NOT_COPIED = /^(acme\.)?cert-manager\.io\/|^kubernetes\.io\/tls-acme$/;

/**
 * Predicates in the annotation are for all paths of an Ingress, and Skipper takes the route with most of them, whichever
 * object it is from: https://github.com/zalando/skipper at v0.27.65 (dataclients/kubernetes/ingress.go,
 * applyAnnotationPredicates; routing/matcher.go, leafWeight).
 */
export const previewIngress: PreviewRoute = {
  isOf: ({ kind }) => kind === 'Ingress',
  boundBy: OWN,
  copy: (object, service, cohort) => {
    const { tls: _tls, defaultBackend: _default, ...spec } = specOf(object);
    const groups = groupsOf(object).filter(({ entries }) => entries.some((entry) => entry.service === service));
    const own = object.metadata.annotations?.[OWN] ?? '';
    const most = Math.max(0, ...groups.map(({ entries }) => entries.length));
    if (groups.length === 0) return problem(`no path leads to Service ${service}`);
    if (alreadyMatches(own, cohort)) return problem(`annotation ${OWN} asks for the header ${cohort.name} already`);
    if (isExtraOutranked(object, most + 1))
      return problem(
        `a route in annotation ${EXTRA} has hardly more predicates, and would lose the requests that meet both: add \`Weight(${most + 1})\` to it`,
      );
    const annotations = Object.entries(copiedAnnotations(object)).filter(
      ([key]) => ![WEIGHTS, EXTRA].includes(key) && !NOT_COPIED.test(key),
    );
    const rules = (spec.rules ?? []).flatMap((rule) => {
      const paths = (rule.http?.paths ?? []).filter(({ backend }) => backend.service?.name === service);
      return paths.length === 0 ? [] : [{ ...rule, http: { ...rule.http, paths } }];
    });
    const predicates = [...(own === '' ? [] : [own]), ...predicatesFor(cohort, most)].join(' && ');
    return ok({
      labels: copiedLabels(object),
      annotations: { ...Object.fromEntries(annotations), [OWN]: predicates },
      fields: { spec: copyOf({ ...spec, rules }) },
    });
  },
  address: (object, service) => {
    const path = pathsOf(object).find((one) => one.service === service);
    return publicAddress(path?.host, path?.fields.path);
  },
  names: (copy) => pathsOf(copy).map(({ at, service = '' }) => [`${at}/backend/service/name`, service] as const),
};
